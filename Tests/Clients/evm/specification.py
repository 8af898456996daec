"""Executes the blocks of a running network again with Ethereum's executable specification.

It compares which transactions are valid, their gas, blob gas and receipts, and every changed account with its stored slots, because
a correct state root can hide a stale row. Between blocks, it reverts to snapshots and restarts or kills the nodes.
"""

import collections

import rlp
from eth_utils import keccak

from evm.random_transactions import FACTORY, SENDERS, SLOTS, RandomTransactions, initcode
from evm.reference_chain import ReferenceChain, raw
from support.lazy_nodes import expect
from support.network import Network

PRICE = 10**10
# How often a run reverts and restarts, whatever its length.
DISRUPTIONS = 4
EMPTY_ACCOUNT = {"nonce": "0x0", "balance": "0x0", "codeHash": "0x" + keccak(b"").hex(), "storageRoot": "0x" + keccak(b"\x80").hex()}


class Comparison:
    def __init__(self, network, hardfork, seed):
        self.network, (self.validator, self.ranger), self.counts = network, network.clients, collections.Counter()
        genesis = self.validator("eth_getBlockByNumber", "0x0", False)
        self.reference = ReferenceChain(hardfork, int(self.validator("eth_chainId"), 16), [genesis["hash"]])
        for sender in SENDERS:
            self.reference.set_balance(raw(sender.address), int(self.validator("eth_getBalance", sender.address, "latest"), 16))
        self.generator = RandomTransactions(f"{hardfork} {seed}", self.reference, keccak(rlp.encode([raw(SENDERS[0].address), 0]))[12:])
        self.compared, self.addresses = {}, set()
        fields = {"chainId": self.reference.chain_id, "nonce": 0, "gas": 200_000, "gasPrice": PRICE, "data": initcode(FACTORY)}
        self.mine([bytes(SENDERS[0].sign_transaction(fields).raw_transaction)])

    def same(self, what, found, expected):
        expect(found == expected, f"block {len(self.reference.hashes) - 1}: {what} is {found}, and {expected} by the specification")

    def mine(self, envelopes):
        sent = {"0x" + keccak(one).hex(): (one, self.validator.answer("eth_sendRawTransaction", self.generator.as_sent(one))) for one in envelopes}
        self.validator("evm_mine")
        block = self.validator("eth_getBlockByNumber", "latest", False)
        self.reference.begin_block(block)
        for name, (envelope, answer) in sent.items():
            self.same(f"the inclusion of 0x{envelope.hex()} ({answer})", name in block["transactions"], self.reference.is_valid(envelope))
        for index, receipt in enumerate(self.validator("eth_getBlockReceipts", block["number"])):
            envelope, _ = sent[receipt["transactionHash"]]
            self.same(f"the gas after 0x{envelope.hex()}", int(receipt["cumulativeGasUsed"], 16), self.reference.execute(envelope, index))
            if receipt["contractAddress"] and receipt["status"] == "0x1":
                self.generator.contracts.append(raw(receipt["contractAddress"]))
            self.counts.update(executed=1, failed=receipt["status"] == "0x0")
        self.same("the receipts root", block["receiptsRoot"], "0x" + self.reference.receipts_root().hex())
        if self.reference.blobs_max:
            parent = self.validator("eth_getBlockByHash", block["parentHash"], False)
            self.same("the excess blob gas", int(block["excessBlobGas"], 16), self.reference.excess_blob_gas(parent))
            self.same("the blob gas", int(block["blobGasUsed"], 16), int(self.reference.output.blob_gas_used))
            self.counts["blobs"] += int(block["blobGasUsed"], 16) >> 17
        self.counts["refused"] += len(sent) - len(block["transactions"])
        self.proposer = raw(block["miner"])
        self.counts["destroyed"] += self.compare_changes()

    def compare_changes(self):
        """Returns the number of accounts that no longer exist."""
        before, self.compared = self.compared, self.reference.contents()
        del self.compared[self.proposer]
        self.addresses |= self.compared.keys()
        self.compare(self.validator, [one for one in self.addresses if before.get(one) != self.compared.get(one)])
        return len(before.keys() - self.compared.keys())

    def compare(self, node, addresses):
        for address in sorted(addresses):
            name, account = "0x" + address.hex(), self.reference.account(address)
            expected = {
                "nonce": hex(int(account.nonce)), "balance": hex(int(account.balance)), "codeHash": "0x" + keccak(account.code).hex(),
                "storageRoot": "0x" + self.reference.storage_root(address).hex()}
            found = node("eth_getAccount", name, "latest") or EMPTY_ACCOUNT
            self.same(f"account {name}", {key: found[key] for key in expected}, expected)
            for slot in () if any(name == sender.address.lower() for sender in SENDERS) else SLOTS:
                self.same(f"slot {slot} of {name}", int(node("eth_getStorageAt", name, hex(slot), "latest"), 16), self.reference.slot(address, slot))

    def mine_until(self, count):
        while self.counts["executed"] < count:
            self.mine(self.generator.block(PRICE))

    def run(self, count):
        for turn in range(DISRUPTIONS):
            self.mine_until(count * (turn + 0.7) / DISRUPTIONS)
            ours, theirs = self.validator("evm_snapshot"), self.reference.snapshot()
            self.mine_until(count * (turn + 1) / DISRUPTIONS)
            # A stopped node has written its state, and a killed one executes its last blocks again.
            self.network.run("kill" if turn % 2 else "stop", "cn1")
            self.network.run("start", "cn1")
            self.same("the result of evm_revert", self.validator("evm_revert", ours), True)
            self.reference.restore(theirs)
            self.compare_changes()
        self.same("who is absent or accused", (self.network.wait(), self.network.faults()), ({}, []))
        self.compare(self.ranger, self.addresses)


def compare(hardfork, transactions, seed):
    alloc = {sender.address: "1000000 KLAY" for sender in SENDERS}
    with Network(council=1, rangers=1, automine=False, hardfork=hardfork, alloc=alloc) as network:
        comparison = Comparison(network, hardfork, seed)
        comparison.run(transactions)
    print(f"{hardfork}: " + ", ".join(f"{count:,} {name}" for name, count in comparison.counts.items()), flush=True)
    wanted = "blobs" if hardfork in ("cancun", "prague", "osaka") else "destroyed"
    expect(comparison.counts[wanted], f"the run has 0 {wanted}")
