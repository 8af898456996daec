"""Tests that a node with warm caches answers like a restarted one after its blocks were replaced."""

import unittest
from typing import Any

from support.client import Client, block, mined, word
from support.constants import CONTRACT, DEV0, STRANGER
from support.network import Network

# Stores the call data's word in the slot of that number, and emits a log.
MARKER = "0x5f3580555f5fa0"
# A node writes its state to the file after at most 64 blocks. Only older blocks have tries that must be undone.
FLUSH_BLOCKS = 66

Request = tuple[Any, ...]


class ReplacedBlocks(unittest.TestCase):
    def start(self, **manifest: Any) -> None:
        self.network = self.enterContext(Network(**{"validators": 1, "rangers": 0} | manifest))
        self.rpc = Client(self.network.url)
        self.requests: list[Request] = []

    def mark(self, number: int) -> str:
        return str(self.rpc("eth_sendTransaction", {"from": DEV0, "to": CONTRACT, "data": word(number), "gas": hex(100_000)}))

    def grow(self, first: int) -> None:
        """Adds blocks that write slots from `first` on, and asks about them and about all earlier ones."""
        rpc = self.rpc
        rpc("anvil_setCode", CONTRACT, MARKER)
        rpc("evm_setAutomine", False)
        for number in range(first, first + 9, 3):
            rpc("anvil_setStorageAt", CONTRACT, word(number), word(1))
            sent = [self.mark(number + 1), self.mark(number + 2)]
            rpc("evm_mine")
            height = mined(rpc, sent[-1])["blockNumber"]
            self.requests += [(method, one) for one in sent for method in ("eth_getTransactionReceipt", "eth_getTransactionByHash")]
            self.requests += [("debug_storageRangeAt", height, index, CONTRACT, start, 4) for index in (0, 1) for start in ("0x", "0x80")]
            self.requests += [
                ("eth_getProof", CONTRACT, [word(number), word(number + 1)], height),
                ("eth_getAccount", CONTRACT, height),
                ("debug_executionWitness", height)]
            self.requests += [("klay_getRewardsAccumulated", height, height), ("ots_searchTransactionsBefore", CONTRACT, int(height, 16) + 1, 99)]
        rpc("evm_setAutomine", True)
        for _ in range(FLUSH_BLOCKS):
            rpc("evm_mine")
        self.assertNotIn("error", str(self.answers(self.requests[-39:])))
        self.answers(self.requests)

    def answers(self, requests: list[Request]) -> list[Any]:
        return [self.rpc.answer(*request) for request in requests]

    def assert_like_a_restarted_node(self) -> None:
        warm = self.answers(self.requests)
        self.network.run("restart", "cn1")
        # In the opposite order, the answers that fill the caches are others.
        self.assertEqual(self.answers(self.requests[::-1])[::-1], warm)
        for request, answer in zip(self.requests, warm, strict=True):
            if request[0] == "eth_getTransactionReceipt" and (receipt := answer["result"]):
                self.assertIn(receipt, self.rpc("eth_getBlockReceipts", receipt["blockNumber"]))

    def test_after_a_revert(self) -> None:
        self.start()
        self.grow(10)
        snapshot = self.rpc("evm_snapshot")
        self.grow(20)
        self.assertTrue(self.rpc("evm_revert", snapshot))
        self.grow(30)
        self.assert_like_a_restarted_node()

    def test_after_a_rollback_between_two_checkpoints(self) -> None:
        self.start()
        self.grow(10)
        self.network.run("rollback", int(self.rpc(*self.requests[0])["blockNumber"], 16))
        self.grow(20)
        self.assert_like_a_restarted_node()

    def test_after_a_recovery(self) -> None:
        self.start(validators=4, rangers=1)
        self.grow(10)
        invalid = hex(self.rpc.head("number") + 1)
        self.network.run("inject", "wrong-state-root", "--level", "S", "--node", "cn1", "--wait", "60s")
        self.requests += [("debug_storageRangeAt", invalid, 0, CONTRACT, "0x", 99), ("eth_getProof", CONTRACT, [], invalid)]
        self.answers(self.requests)
        self.network.run("recover", "--keep-validators")
        self.grow(20)
        self.assert_like_a_restarted_node()

    def test_after_a_load(self) -> None:
        self.start()
        snapshot = self.rpc("evm_snapshot")
        self.grow(10)
        dump = self.rpc("anvil_dumpState", True)
        self.assertTrue(self.rpc("evm_revert", snapshot))
        self.grow(20)
        self.grow(30)
        self.assertTrue(self.rpc("anvil_loadState", dump))
        self.grow(40)
        self.assert_like_a_restarted_node()

    def test_after_a_reset(self) -> None:
        self.start()
        self.grow(10)
        self.rpc("anvil_reset")
        self.grow(20)
        self.assert_like_a_restarted_node()

    def test_a_batch_continues_on_the_chain_that_it_has_loaded_or_reset(self) -> None:
        self.start()
        mined(self.rpc, self.rpc.pay())
        load, read = ("anvil_loadState", self.rpc("anvil_dumpState")), ("eth_getBalance", STRANGER, "latest")
        self.rpc("anvil_reset")
        write = ("anvil_setBalance", STRANGER, "0x5")
        results = self.rpc.batch([load, read, write, read, ("anvil_reset",), read, write, read])
        self.assertEqual(results, [True, "0x1", None, "0x5", None, "0x0", None, "0x5"])
        self.network.run("restart", "cn1")
        self.assertEqual(self.rpc(*read), "0x5")

    def test_queries_over_more_blocks_than_the_cache_agree_with_the_receipts(self) -> None:
        self.start(like="anvil")
        self.rpc("anvil_setCode", CONTRACT, MARKER)
        self.rpc("evm_setAutomine", False)
        receipts = []
        for number in range(FLUSH_BLOCKS + 4):
            self.mark(number)
            self.rpc.pay(to=f"0x{number + 1:08x}{'0' * 32}", gas=hex(21_000))
            self.mark(number + 1000)
            self.rpc("evm_mine")
            receipts += self.rpc("eth_getBlockReceipts", "latest")
        self.assertEqual(self.rpc("eth_getLogs", {"fromBlock": "0x0"}), [log for receipt in receipts for log in receipt["logs"]])
        # The recipients differ only in their first bytes.
        for receipt in (receipts[1], receipts[-2]):
            found = self.rpc("ots_searchTransactionsBefore", receipt["to"], 0, 25)["txs"]
            self.assertEqual([transaction["hash"] for transaction in found], [receipt["transactionHash"]])
        fees = sum(int(receipt["gasUsed"], 16) * int(receipt["effectiveGasPrice"], 16) for receipt in receipts)
        for _ in range(2):
            self.assertEqual(int(self.rpc("klay_getRewardsAccumulated", "0x1", "latest")["totalTxFee"]), fees)

    def test_cheat_codes_show_without_a_new_block(self) -> None:
        self.start(like="anvil")
        self.rpc("anvil_setCode", CONTRACT, MARKER)
        mined(self.rpc, self.mark(1))
        call = {"from": DEV0, "to": CONTRACT, "data": word(2)}
        simulation = {"blockStateCalls": [{"blockOverrides": {"time": hex(2**40)}, "calls": [call]}, {"calls": [call | {"data": word(3)}]}]}
        self.requests = [("eth_getProof", CONTRACT, [word(2)], "latest"), ("eth_simulateV1", simulation, "latest")]
        head, before = block(self.rpc), self.answers(self.requests)
        self.rpc("anvil_setStorageAt", CONTRACT, word(2), word(7))
        self.rpc("anvil_setBalance", STRANGER, "0x5")
        proof, blocks = (answer["result"] for answer in self.answers(self.requests))
        self.assertEqual((block(self.rpc), proof["storageProof"][0]["value"]), (head, "0x7"))
        self.assertNotEqual(blocks[1]["stateRoot"], before[1]["result"][1]["stateRoot"])
        self.assert_like_a_restarted_node()
