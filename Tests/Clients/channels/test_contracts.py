"""Makes the same calls on our channel contracts and on Raiden's, and compares outcomes, events, balances and gas.

The calls are drawn from a seed, and about a third of them are invalid. It also checks what only our contracts do.
"""

import collections
import hashlib
import json
import random

from eth_account import Account
from eth_account.messages import encode_defunct
from eth_utils import keccak
from web3.exceptions import ContractLogicError
from web3.logs import DISCARD

from nodes import expect
from support.compiler import build_script
from support.environments import environment
from support.network import Network
from support.paths import REPOSITORY
from support.vyper_contracts import shipped

TIMEOUT, MAXIMUM, ZERO = 5_000, 2**256 - 1, bytes(32)
GAS_RATIO_MAX = 1.1
EVENTS = ["ChannelOpened", "ChannelNewDeposit", "ChannelWithdraw", "ChannelClosed", "NonClosingBalanceProofUpdated",
          "ChannelSettled", "ChannelUnlocked"]


def word(number):
    return number.to_bytes(32, "big")


def sign(account, message):
    return bytes(account.sign_message(encode_defunct(message)).signature)


def raidens():
    home = environment(REPOSITORY / "Tests/Clients/channels/raiden-contracts.txt").parents[1]
    file = next(home.glob("lib/*/site-packages/raiden_contracts/data/contracts.json"))
    contracts = json.loads(file.read_text(encoding="utf-8"))["contracts"]
    return {name: {"abi": one["abi"], "bytecode": one["bin"]} for name, one in contracts.items()}


class Proof:
    """What a participant has transferred and locked. A lock is (expiration, amount, secret)."""

    def __init__(self, nonce=0, transferred=0, locks=()):
        self.nonce, self.transferred, self.locks = nonce, transferred, locks
        self.packed = b"".join(
            word(expiration) + word(amount) + hashlib.sha256(secret).digest() for expiration, amount, secret in locks)
        self.locked, self.root = sum(lock[1] for lock in locks), keccak(self.packed)
        self.hash = keccak(word(transferred) + word(self.locked) + self.root) if transferred or self.locked else ZERO


class Deployment:
    """One implementation. Both are called through Raiden's ABI, and hold Raiden's test token."""

    def __init__(self, node, reference, code, timeout=TIMEOUT):
        self.node, self.owner, self.channel = node, node.eth.accounts[0], 0
        self.chain_id = node.eth.chain_id
        self.token = self.deploy(reference["CustomToken"], 10**30, 0, "Test", "TST")
        self.registry = self.deploy(code["SecretRegistry"] | {"abi": reference["SecretRegistry"]["abi"]})
        self.network = self.deploy(
            code["TokenNetwork"] | {"abi": reference["TokenNetwork"]["abi"]},
            self.token.address, self.registry.address, timeout, self.owner, 10**9, MAXIMUM)
        self.send(self.token.functions.approve(self.network.address, 10**29))

    def deploy(self, compiled, *arguments):
        receipt = self.send(self.node.eth.contract(**compiled).constructor(*arguments))
        return self.node.eth.contract(receipt["contractAddress"], abi=compiled["abi"])

    def send(self, call, **fields):
        """The receipt, or None if the call fails."""
        fees = {"from": self.owner, "gas": 8_000_000, "gasPrice": 10**11, "chainId": self.chain_id}
        try:
            receipt = self.node.receipt(call.transact(fees | fields))
        except ContractLogicError:
            return None
        return receipt if receipt["status"] else None

    def header(self, kind):
        return bytes.fromhex(self.network.address[2:]) + word(self.chain_id) + word(kind) + word(self.channel)

    def countersigned(self, kind, proof, signer, countersigner):
        contents = proof.hash + word(proof.nonce) + keccak(b"message")
        signature = sign(signer, self.header(1) + contents) if proof.nonce else bytes(65)
        return proof.hash, proof.nonce, keccak(b"message"), signature, sign(
            countersigner, self.header(kind) + contents + signature)

    def withdrawal(self, participant, cosigner, total, until):
        message = self.header(3) + bytes.fromhex(participant.address[2:]) + word(total) + word(until)
        return participant.address, total, until, sign(participant, message), sign(cosigner, message)

    def call(self, name, *arguments):
        return self.send(self.network.functions[name](self.channel, *arguments))

    def open(self, one, other, deposit=None):
        functions = self.network.functions
        receipt = self.send(functions.openChannelWithDeposit(one.address, other.address, deposit) if deposit is not None
                            else functions.openChannel(one.address, other.address))
        self.channel = functions.getChannelIdentifier(one.address, other.address).call() or self.channel
        return receipt

    def events(self, receipt):
        logs = sorted((log for name in EVENTS for log in self.network.events[name].process_receipt(receipt, DISCARD)),
                      key=lambda log: log.logIndex)
        expect(all(log.args.channel_identifier == self.channel for log in logs), f"another channel is named: {logs}")
        return [(log.event, dict(log.args) | {"channel_identifier": 0}) for log in logs]

    def state(self, one, other):
        functions = self.network.functions
        return (
            [self.token.functions.balanceOf(address).call() for address in (one, other, self.network.address)],
            [functions.getChannelParticipantInfo(self.channel, *pair).call() for pair in ((one, other), (other, one))],
            functions.getChannelState(self.channel, one, other).call())


class Comparison:
    def __init__(self, node, deployments):
        self.node, self.deployments = node, deployments
        self.ratios, self.outcomes = collections.defaultdict(list), collections.Counter()

    def both(self, name, action):
        """Runs the action on both implementations, and returns whether it has succeeded."""
        receipts = [action(deployment) for deployment in self.deployments]
        addresses = [party.address for party in self.parties]
        results = [receipt and (deployment.events(receipt), deployment.state(*addresses))
                   for deployment, receipt in zip(self.deployments, receipts, strict=True)]
        expect(results[0] == results[1], f"seed {self.seed}, {name}:\n  ours   {results[0]}\n  Raiden {results[1]}")
        self.outcomes[name, bool(receipts[0])] += 1
        if receipts[0]:
            self.ratios[name].append(receipts[0]["gasUsed"] / receipts[1]["gasUsed"])
        return bool(receipts[0])

    def now(self):
        return self.node.eth.get_block("latest")["timestamp"]

    def mostly(self, usual, *others):
        return self.random.choice(others) if self.random.random() < 0.2 else usual

    def run(self, seed):
        self.seed, self.random = seed, random.Random(seed)
        self.parties = [Account.from_key(self.random.randbytes(32)) for _ in range(2)]
        self.stranger = Account.from_key(self.random.randbytes(32))
        # The second channel of a pair must not inherit anything from the first.
        for _ in range(2):
            self.fund()
            if not (self.random.random() < 0.3 and self.settle_cooperatively()):
                self.dispute()

    def fund(self):
        self.deposits, self.withdrawn = [self.random.choice([0, self.random.randrange(1, 500)]), 0], [0, 0]
        first = self.deposits[0] or None
        self.both("openChannelWithDeposit" if first else "openChannel", lambda one: one.open(*self.parties, first))
        self.both("openChannel", lambda one: one.open(*self.parties[::-1]))
        for index in (1, 0, self.random.randrange(2)):
            self.deposit(index, self.mostly(self.deposits[index] + self.random.randrange(1, 500), 0, 1, 10**9 + 1))
        for _ in range(2):
            index = self.random.randrange(2)
            self.withdraw(index, self.mostly(self.withdrawn[index] + self.random.randrange(1, 150), 0, 5_000))

    def deposit(self, index, total):
        own, partner = self.parties[index].address, self.mostly(self.parties[1 - index], self.stranger).address
        if self.both("setTotalDeposit", lambda one: one.call("setTotalDeposit", own, total, partner)):
            self.deposits[index] = total

    def withdraw(self, index, total):
        own, cosigner = self.parties[index], self.mostly(self.parties[1 - index], self.stranger, self.parties[index])
        until = self.now() + self.mostly(1_000, -1)
        if self.both("setTotalWithdraw", lambda one: one.call(
                "setTotalWithdraw", *one.withdrawal(own, cosigner, total, until))):
            self.withdrawn[index] = total

    def settle_cooperatively(self):
        left = sum(self.deposits) - sum(self.withdrawn)
        if left < 2:
            return False
        # Raiden fails if a participant has withdrawn all that it is due, so both get something more.
        first = self.withdrawn[0] + self.random.randrange(1, left)
        (alice, bob), until = self.parties, self.now() + 1_000

        def attempt(total, cosigner):
            return self.both("cooperativeSettle", lambda one: one.call(
                "cooperativeSettle", one.withdrawal(alice, cosigner, first, until), one.withdrawal(bob, alice, total, until)))

        rest = sum(self.deposits) - first
        return attempt(rest + 1, bob) or attempt(rest, self.stranger) or attempt(rest, bob)

    def draw_proof(self, nonce):
        locks = tuple(
            (self.now() + self.random.choice([-1, 2_000, 2_000]), self.random.randrange(1, 80), self.random.randbytes(32))
            for _ in range(self.random.choice([0, 1, 1, 6])))
        return Proof(nonce, self.mostly(self.random.randrange(400), 0, 5_000, MAXIMUM), locks)

    def dispute(self):
        self.random.shuffle(self.parties)
        closer, partner = self.parties
        proofs = [Proof(), self.mostly(self.draw_proof(self.random.randrange(1, 99)), Proof())]
        for signer, countersigner in ((partner, self.stranger), (self.mostly(partner, closer), closer), (partner, closer)):
            self.both("closeChannel", lambda one, signers=(signer, countersigner): one.call(
                "closeChannel", partner.address, closer.address, *one.countersigned(1, proofs[1], *signers)))
        self.deposit(0, 2_000)
        for nonce in self.random.sample([3, 5, 5, 8], self.random.randrange(4)):
            proof, order = self.draw_proof(nonce), self.mostly((closer, partner), (partner, closer))
            if self.both("updateNonClosingBalanceProof", lambda one, proof=proof, order=order: one.call(
                    "updateNonClosingBalanceProof", order[0].address, order[1].address, *one.countersigned(2, proof, *order))):
                proofs[0] = proof
        for *_, secret in proofs[0].locks + proofs[1].locks:
            if self.random.random() < 0.5:
                self.both("registerSecret", lambda one, secret=secret: one.send(one.registry.functions.registerSecret(secret)))
        self.settle(proofs)

    def settle(self, proofs):
        def attempt(order, extra=0):
            arguments = [value for index in order for value in (
                self.parties[index].address, proofs[index].transferred ^ extra, proofs[index].locked, proofs[index].root)]
            return self.both("settleChannel", lambda one: one.call("settleChannel", *arguments))

        expect(not attempt([0, 1]), "a channel was settled before its timeout")
        self.node.ask("evm_increaseTime", TIMEOUT + 1)
        expect(not attempt([0, 1], extra=1), "a channel was settled with other amounts")
        expect(attempt([0, 1]) or attempt([1, 0]), f"seed {self.seed}: the channel cannot be settled")
        for index in (0, 1):
            receiver, sender = self.parties[1 - index].address, self.parties[index].address
            for locks in (proofs[index].packed[96:], proofs[index].packed, proofs[index].packed):
                self.both("unlock", lambda one, arguments=(receiver, sender, locks): one.call("unlock", *arguments))


def compare(node, reference, code, seeds):
    comparison = Comparison(node, [Deployment(node, reference, code), Deployment(node, reference, reference)])
    for seed in range(seeds):
        comparison.run(seed)
    print(f"{'call':30} succeeded  failed  gas relative to Raiden")
    for name, ratios in comparison.ratios.items():
        print(f"{name:30} {len(ratios):9} {comparison.outcomes[name, False]:7}  {min(ratios):.2f} to {max(ratios):.2f}")
    expect(len(comparison.ratios) == 10, f"some calls have never succeeded: {comparison.outcomes}")
    expect(max(map(max, comparison.ratios.values())) <= GAS_RATIO_MAX, "a call takes too much gas")


def check_deadlines(node, reference, code):
    """A deadline passes only when both its block and its second have."""
    deployment = Deployment(node, reference, code, timeout=20 << 64 | 1_000)
    alice, bob = Account.create(), Account.create()
    deployment.open(alice, bob, 100)
    head = node.eth.get_block("latest")
    past, future = (head["number"], head["timestamp"]), (head["number"] + 999, head["timestamp"] + 99_999)
    expirations = [past[0] << 64 | past[1], future[0] << 64 | past[1], past[0] << 64 | future[1]]
    for total, until in enumerate(expirations, 1):
        receipt = deployment.call("setTotalWithdraw", *deployment.withdrawal(alice, bob, total, until))
        expect(bool(receipt) == (total > 1), f"withdrawal {total}: {receipt}")
    proof = Proof(1, 0, tuple((until, 2**index, word(index)) for index, until in enumerate(expirations)))
    deployment.send(deployment.registry.functions.registerSecretBatch([word(index) for index in range(3)]))
    deployment.call("closeChannel", alice.address, bob.address, *deployment.countersigned(1, proof, alice, bob))
    settlement = ("settleChannel", bob.address, 0, 0, ZERO, alice.address, 0, proof.locked, proof.root)
    delays = [("evm_increaseTime", 2_000), ("hardhat_mine", "0x20")]
    for delay in delays:
        snapshot = node.ask("evm_snapshot")
        node.ask(*delay)
        expect(not deployment.call(*settlement), f"{delay[0]} alone has ended the settlement timeout")
        node.ask("evm_revert", snapshot)
    for delay in delays:
        node.ask(*delay)
    expect(deployment.call(*settlement) and deployment.call("unlock", bob.address, alice.address, proof.packed), "no payout")
    expect(deployment.token.functions.balanceOf(bob.address).call() == 2 + 4, "other locks were paid")


def check_wrapper(node, reference, code):
    """A channel is funded exactly once, keeps its identifier across a rollback, and pays out KLAY."""
    tools = Deployment(node, reference, code)
    wrapper, partner = tools.deploy(code["WrappedKLAY"]), Account.create().address
    network = tools.deploy(code["TokenNetwork"], wrapper.address, tools.registry.address, 1, tools.owner, MAXIMUM, MAXIMUM)
    channel = int.from_bytes(network.functions.getParticipantsHash(tools.owner, partner).call()[:28] + word(1)[28:], "big")

    def fund(total, value, identifier=channel):
        return bool(tools.send(wrapper.functions.fundChannel(network.address, identifier, partner, total), value=value))

    snapshot = node.ask("evm_snapshot")
    expect(fund(5, 5), "the channel was not funded")
    node.ask("evm_revert", snapshot)
    tools.send(network.functions.openChannel(partner, Account.create().address))
    outcomes = [fund(5, 5, channel + 1), fund(5, 5), fund(5, 5), fund(8, 2), fund(8, 4), fund(8, 3)]
    expect(outcomes == [False, True, False, False, False, True], f"the outcomes are {outcomes}")
    held = [wrapper.functions.balanceOf(network.address).call(), node.eth.get_balance(wrapper.address)]
    expect(held == [8, 8], f"expected 8 tokens and 8 peb, found {held}")
    tools.send(wrapper.functions.deposit(), value=7)
    outcomes = [bool(tools.send(wrapper.functions.withdraw(amount))) for amount in (8, 7, 1)]
    expect(outcomes == [False, True, False] and wrapper.functions.totalSupply().call() == 8, f"withdrawals: {outcomes}")


def test_contracts_match_raidens(option):
    build = build_script()
    code = {name: shipped(name) for name in build["CHANNEL_FORMATS"]}
    embedded = json.loads(build["CHANNELS"].read_text(encoding="utf-8"))
    expect(embedded == {name: one["bytecode"] for name, one in code.items()}, "run samples/court/build.py channels")
    reference = raidens()
    with Network(council=1, rangers=0) as network:
        node = network.nodes["cn1"]
        check_deadlines(node, reference, code)
        check_wrapper(node, reference, code)
        compare(node, reference, code, option("seeds", 5))
