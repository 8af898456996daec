"""Reads a chain into the values that `invariants.py` judges, and follows its rollbacks."""

import contextlib
import sqlite3

from contracts import COURT, DEVELOPMENT, REGISTRY, REWARDS, Events, decode, selector, view
from invariants import Block, ChainState, Claim, Transaction
from testbed import Trouble

# The response for a large block has megabytes.
BLOCKS_AT_ONCE = 10


def number(text):
    return int(text, 16)


class History:
    def __init__(self, chain, child):
        self.chain, self.child = chain, child
        contracts = chain.read("council_contracts")
        self.events = Events(contracts)
        self.blocks = [Block(chain.read("eth_getBlockByNumber", "0x0", False)["hash"])]
        # Every account that may have a balance.
        self.accounts = {contract["address"].lower() for contract in contracts} | self.stored_accounts()
        self.accounts |= {address.lower() for address in decode(
            ["address", "address"], chain.read(*view(REWARDS, 0, "funds")))}
        self.genesis = self.balances(0)
        # How many blocks that had been read were discarded. The caller resets it.
        self.discarded = 0

    def stored_accounts(self):
        """The accounts in a ranger's database, which lags the chain but also has accounts that no block names."""
        file = self.chain.directory.resolve() / self.chain.names("ranger")[0] / "data/chain.sqlite"
        with contextlib.closing(sqlite3.connect(f"{file.as_uri()}?mode=ro", uri=True, timeout=60)) as database:
            return {"0x" + address.hex() for (address,) in database.execute("SELECT address FROM accounts")}

    def balances(self, height):
        accounts = sorted(self.accounts)
        found = self.chain.read_all([("eth_getBalance", account, hex(height)) for account in accounts])
        return {account: number(balance) for account, balance in zip(accounts, found)}

    def update(self):
        """Forgets the blocks that a rollback has discarded, and reads the new ones."""
        while True:
            header = self.chain.read("eth_getBlockByNumber", hex(len(self.blocks) - 1), False)
            if header and header["hash"] == self.blocks[-1].hash:
                break
            self.blocks.pop()
            self.discarded += 1
        head = self.chain.head()
        for first in range(len(self.blocks), head + 1, BLOCKS_AT_ONCE):
            self.read_blocks(range(first, min(first + BLOCKS_AT_ONCE, head + 1)))

    def read_blocks(self, heights):
        calls = []
        for height in heights:
            calls += [
                ("eth_getBlockByNumber", hex(height), True), ("klay_getBlockReceipts", hex(height)),
                view(REWARDS, height, "blockReward")]
        answers = self.chain.read_all(calls)
        for height, header, receipts, reward in zip(heights, answers[::3], answers[1::3], answers[2::3]):
            if not header or header["parentHash"] != self.blocks[-1].hash:
                raise Trouble(f"{self.chain.label} rolled back below block {height} after it was reported healthy")
            self.accounts.add(header["miner"].lower())
            transactions = tuple(map(self.transaction, header["transactions"], receipts))
            events = [event for transaction in transactions for event in transaction.events]
            is_refuted = any(event["event"] == "WentBack" for event in events)
            self.blocks.append(Block(
                header["hash"], number(reward), number(header["baseFeePerGas"]) * number(header["gasUsed"]),
                transactions, self.finalized(height, events),
                self.bond(height - 1) - self.bond(height) if is_refuted else 0))

    def transaction(self, sent, receipt):
        fee = number(receipt["gasUsed"]) * number(receipt["effectiveGasPrice"])
        payer = receipt.get("feePayer")
        percent = number(receipt.get("feeRatio") or "0x64") if payer else 0
        recipient = receipt.get("to") or receipt.get("contractAddress")
        found = Transaction(
            receipt["from"].lower(), recipient and recipient.lower(),
            number(sent["value"]) if number(receipt["status"]) == 1 else 0,
            fee, payer and payer.lower(), fee * percent // 100, tuple(self.events.decode(receipt["logs"])))
        types = ["address", "uint256"]
        is_faucet = found.recipient == DEVELOPMENT and sent["input"][2:10] == selector("addBalance", types).hex()
        if is_faucet and number(receipt["status"]) == 1:
            funded, amount = decode(types, "0x" + sent["input"][10:])
            found = found._replace(minted=amount)
            self.accounts.add(funded)
        self.accounts |= {found.sender, found.recipient} - {None}
        self.accounts |= {event["to"] for event in found.events if event["event"] == "Delivered"}
        return found

    def finalized(self, height, events):
        # The Rangers contract also has an event of this name, but without the field.
        registers = any(event["event"] == "Registered" and "child" in event for event in events)
        if not (registers or self.blocks[-1].finalized):
            return None
        answer = self.chain.read(*view(REGISTRY, height, "finalized", ["uint64"], [self.child.id]))
        checkpoint, hash, _ = decode(["uint64", "bytes32", "uint64"], answer)
        return checkpoint, "0x" + hash.hex()

    def bond(self, height):
        answer = self.chain.read(*view(REGISTRY, height, "child", ["uint64"], [self.child.id]))
        return decode(["address", "uint256"], answer)[1]

    def bare_state(self):
        """The blocks alone, without anything that needs another request."""
        return ChainState(self.chain.label, self.chain.id, list(self.blocks), self.genesis, {}, self.chain.has_economy)

    def state(self):
        """The chain as of the last `update`."""
        self.accounts |= self.stored_accounts()
        state, witness = self.bare_state(), self.chain.witness
        witness.listen()
        return state._replace(
            balances=self.balances(len(self.blocks) - 1), faults=tuple(witness.faults.values()),
            injected=frozenset(witness.told), punishable=frozenset(self.chain.punishable),
            drills=frozenset(self.chain.drills), claims=tuple(map(self.claim, state.events("Claimed"))))

    def claim(self, event):
        """The only program of the test returns its input."""
        verdict, given = self.chain.read_all([
            view(COURT, len(self.blocks) - 1, name, ["uint64"], [event["id"]]) for name in ("verdict", "input")])
        is_true = event["status"] == 0 and event["output"] == decode(["bytes"], given)[0]
        return Claim(event["id"], is_true, number(verdict))
