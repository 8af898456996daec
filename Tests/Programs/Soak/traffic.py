"""The users of a combined soak test: their background transactions, and the test messages."""

import collections
import contextlib
import itertools
import random
import threading

from eth_keys.datatypes import PrivateKey
from eth_utils import to_checksum_address
from firetower import klaytn

from contracts import MAILBOX, calldata
from crew import Crew
from rpc import Callers, Refused, Silent
from transactions import FEE, KINDS, REVERT, Signed, Signer, account

KLAY = 10**18
SENDERS = (0, 1, 2)
# These have their own nonces: the sender of test messages, the sender of large transactions, and the fee payer.
PROBER, BULK, PAYER = "prober", "bulk", "payer"
USERS = (*SENDERS, PROBER, BULK, PAYER)
KLAYTN_KINDS = ("klaytn-transfer", "fee-delegated", "partly-fee-delegated")
# A child chain accepts no transaction above 96 KiB.
LARGE_BYTES = 70_000
LARGE_PER_SECOND = 6
SEND_SECONDS = 2


class User(Signer):
    """Adds messages, large transactions and Klaytn's types to the kinds of `Signer`."""

    def __init__(self, seed, sender, chain_id, neighbor_ids):
        super().__init__(seed, sender, chain_id)
        self.neighbor_ids = neighbor_ids

    def sign(self, kind, nonce, mark, dice, raise_by=1):
        if kind not in KLAYTN_KINDS:
            return super().sign(kind, nonce, mark, dice, raise_by)
        payment = KLAYTN_KINDS.index(kind)
        fields = {
            "nonce": nonce, "gasPrice": FEE, "gas": 60_000, "value": mark, "from": raw_address(self.account),
            "to": raw_address(account(self.seed, dice.choice(SENDERS)))}
        fields |= {"feeRatio": dice.randint(1, 99)} if payment == klaytn.SHARED else {}
        signed = klaytn.Transaction(klaytn.TRANSFER + payment, fields).signed(self.chain_id, private_key(self.account))
        if signed.is_delegated:
            payer = account(self.seed, PAYER)
            signed = signed.paid_by(raw_address(payer), self.chain_id, private_key(payer))
        return Signed(nonce, kind, signed.hash, "0x" + signed.raw.hex())

    def message(self, mark, dice):
        recipient = account(self.seed, dice.choice(SENDERS)).address
        return message_fields(dice.choice(self.neighbor_ids), recipient, dice.randrange(KLAY) + mark)

    def failing_message(self, mark, dice):
        return message_fields(dice.choice(self.neighbor_ids), REVERT, dice.randrange(KLAY) + mark, gas=50_000)

    def large(self, mark, dice):
        return {"type": 2, "to": self.account.address, "data": bytes(LARGE_BYTES), "gas": 800_000}


def raw_address(owner):
    return bytes.fromhex(owner.address[2:])


def private_key(owner):
    return PrivateKey(bytes(owner.key))


def message_fields(chain_id, recipient, value, gas=0):
    data = calldata("send", ["uint64", "address", "uint64", "bytes"], [chain_id, recipient, gas, b""])
    return {"type": 2, "to": to_checksum_address(MAILBOX), "value": value, "data": data, "gas": 300_000}


class Traffic(Crew):
    """Sends transactions to random nodes of all chains, whatever state they are in."""

    def __init__(self, tree, seed, rate, has_klaytn):
        self.tree, self.seed, self.rate, self.callers = tree, seed, rate, Callers(SEND_SECONDS)
        self.kinds = [*KINDS, *(KLAYTN_KINDS if has_klaytn else ())]
        self.users = {
            (chain, name): User(seed, name, chain.id, [other.id for other in tree.neighbors(chain)])
            for chain in tree.chains for name in USERS}
        self.marks, self.counts = itertools.count(1), collections.Counter()
        self.is_paused, self.flooded, self.error = True, None, None
        super().__init__([threading.Thread(target=self.run, daemon=True)])

    def run(self):
        dice = random.Random(f"{self.seed} traffic")
        try:
            while not self.over.wait(1 / (LARGE_PER_SECOND if self.flooded else self.rate)):
                if flooded := self.flooded:
                    self.send(flooded, BULK, "large", dice)
                if not self.is_paused:
                    chain = dice.choice(self.tree.chains)
                    is_message = len(self.tree.chains) > 1 and dice.random() < 0.5
                    kinds = ["message", "message", "failing-message"] if is_message else self.kinds
                    self.send(chain, dice.choice(SENDERS), dice.choice(kinds), dice)
        except Exception as error:  # The main thread reports it.
            self.error = error

    def send(self, chain, name, kind, dice):
        """A refusal is no violation: the node may be down, halted or behind."""
        if not (nodes := chain.present("council")):
            return
        user, caller = self.users[chain, name], self.callers(dice.choice(nodes)["rpcUrl"])
        try:
            nonce = int(caller.ask("eth_getTransactionCount", user.account.address, "pending"), 16)
            caller.ask("eth_sendRawTransaction", user.sign(kind, nonce, next(self.marks), dice).raw)
            self.counts[kind] += 1
        except (Silent, Refused):
            self.counts["refused"] += 1

    @contextlib.contextmanager
    def flooding(self, chain):
        """Fills the blocks of `chain` with large transactions."""
        self.flooded = chain
        try:
            yield
        finally:
            self.flooded = None


class TestMessage:
    """A transfer to an account that has nothing on the target chain yet."""

    __test__ = False

    def __init__(self, seed, source, target, recipient, value=1):
        self.sender, self.source, self.target = account(seed, PROBER), source, target
        self.recipient, self.value, self.hash = recipient, value, None
        self.is_delivered = False

    def poll(self):
        """Sends the transaction unless the source chain has it, and returns whether the message has arrived."""
        if not self.is_delivered:
            # The test may have disabled nodes. The caller's deadline reports a failure that lasts.
            with contextlib.suppress(Silent, Refused):
                self.send()
            self.is_delivered = any(map(self.has_arrived, self.target.present("ranger") or self.target.present()))
        return self.is_delivered

    def has_arrived(self, node):
        try:
            return int(self.target.ask(node["rpcUrl"]).ask("eth_getBalance", self.recipient, "latest"), 16) > 0
        except (Silent, Refused):
            return False

    def send(self):
        callers = [self.source.ask(node["rpcUrl"]) for node in self.source.present("council")]
        if self.hash and any(caller.ask("eth_getTransactionByHash", self.hash) for caller in callers):
            return
        # A validator that is cut off would keep the transaction to itself, so all of them get it.
        nonce = max(
            int(caller.ask("eth_getTransactionCount", self.sender.address, "pending"), 16) for caller in callers)
        signed = self.sender.sign_transaction(message_fields(self.target.id, self.recipient, self.value) | {
            "chainId": self.source.id, "nonce": nonce, "maxFeePerGas": FEE, "maxPriorityFeePerGas": 1})
        self.hash = signed.hash.to_0x_hex()
        for caller in callers:
            with contextlib.suppress(Silent, Refused):  # The node may have it from a peer already.
                caller.ask("eth_sendRawTransaction", signed.raw_transaction.to_0x_hex())
