"""Tests that what a node caches for JSON-RPC is never stale."""

import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.anvil import ONE_NODE, start_anvil
from support.bytecode import REGISTER
from support.client import mined, word
from support.constants import CONTRACT, DEV0, DEV1, GWEI, PAYMENT, STRANGER

SLOTS = 300
# With input, it stores the input's word in the slots from 0 to 299. It always returns their sum.
ARRAY = "0x5f5f5b3615600c575f3581555b908154019060010180" + f"61{SLOTS:04x}" + "11600257505f5260205ff3"


def total(rpc, block="latest"):
    return int(rpc("eth_call", {"to": CONTRACT}, block), 16)


def fill(rpc, value):
    return mined(rpc, rpc("eth_sendTransaction", {"from": DEV0, "to": CONTRACT, "data": word(value), "gas": hex(10**7)}))


class CachedReads(unittest.TestCase):
    def start(self, *options):
        rpc = start_anvil(self.addCleanup, *ONE_NODE, *options)[1]
        rpc("anvil_setCode", CONTRACT, ARRAY)
        return rpc

    def check_changes(self, rpc):
        before = total(rpc)
        for value in (5, 0, 6):
            snapshot = rpc("evm_snapshot")
            receipt = fill(rpc, value)
            self.assertEqual(total(rpc), SLOTS * value)
            rpc("anvil_setStorageAt", CONTRACT, 20, word(value + 1))
            for _ in range(2):
                self.assertEqual([total(rpc), total(rpc, "pending")], [SLOTS * value + 1] * 2)
                rpc("evm_mine")
            self.assertEqual(total(rpc, hex(int(receipt["blockNumber"], 16) - 1)), before)
            self.assertTrue(rpc("evm_revert", snapshot))
            self.assertIsNone(rpc("eth_getTransactionReceipt", receipt["transactionHash"]))
        self.assertEqual(total(rpc), before)

    def test_calls_follow_blocks_cheat_codes_reverts_and_a_reset(self):
        rpc = self.start()
        receipt = fill(rpc, 2)
        # These blocks move the slots and the transaction from memory to the file.
        for _ in range(70):
            rpc("evm_mine")
        self.assertEqual(total(rpc), 2 * SLOTS)
        self.assertEqual(rpc("eth_getTransactionReceipt", receipt["transactionHash"]), receipt)
        self.check_changes(rpc)
        rpc("anvil_reset")
        self.assertEqual(rpc("eth_call", {"to": CONTRACT}), "0x")
        self.assertEqual(rpc("eth_getStorageAt", CONTRACT, "0x0"), word(0))

    def test_a_fork_shows_its_origin_again_after_a_revert(self):
        origin = self.start()
        fill(origin, 3)
        fork = self.start("--fork-url", origin.url, "--no-storage-caching", "--no-rate-limit")
        self.assertEqual(total(fork), 3 * SLOTS)
        self.check_changes(fork)

    def test_pruned_state_is_refused_although_it_was_cached(self):
        rpc = self.start("--prune-history", "2")
        block = fill(rpc, 1)["blockNumber"]
        self.assertEqual(total(rpc, block), SLOTS)
        rpc("anvil_mine", 1000)
        self.assertIn("error", rpc.answer("eth_call", {"to": CONTRACT}, block))
        self.assertEqual(total(rpc), SLOTS)

    def test_concurrent_calls_leave_nothing_stale_behind(self):
        rpc, done = self.start(), threading.Event()

        def read():
            # A call may fail if a revert discards its block.
            answers = []
            while not done.is_set():
                answers.append(rpc.answer("eth_call", {"to": CONTRACT}))
            return {answer["result"] for answer in answers if "result" in answer}

        with ThreadPoolExecutor() as pool:
            readers = [pool.submit(read) for _ in range(3)]
            try:
                for value in range(1, 16):
                    snapshot = rpc("evm_snapshot")
                    fill(rpc, 100 + value)
                    self.assertEqual(total(rpc), SLOTS * (100 + value))
                    rpc("evm_revert", snapshot)
                    fill(rpc, value)
                    self.assertEqual(total(rpc), SLOTS * value)
            finally:
                done.set()
        for reader in readers:
            self.assertGreater(len(reader.result()), 1)

    def test_the_estimate_of_a_transfer_agrees_with_the_pending_block(self):
        rpc = self.start()
        poor = {"from": STRANGER, "to": DEV1, "value": "0x1"}
        calls = [PAYMENT, poor, poor | {"gasPrice": hex(2 * GWEI)}, PAYMENT | {"gasPrice": hex(2 * GWEI)}]
        calls += [PAYMENT | {"to": f"0x{number:040x}"} for number in (1, 4, 0x100, 0x3FD)]
        calls += [PAYMENT | {"accessList": [{"address": DEV1, "storageKeys": []}]}, PAYMENT | {"chainId": "0x5"}]
        for step in [
            ("anvil_impersonateAccount", STRANGER),
            ("anvil_setBalance", STRANGER, hex(42_000 * GWEI + 1)),
            ("evm_setAutomine", False),
            ("eth_sendTransaction", poor | {"gasPrice": hex(2 * GWEI)}),
            ("evm_mine",),
            ("anvil_setNextBlockBaseFeePerGas", hex(3 * GWEI)),
            ("anvil_setCode", STRANGER, REGISTER),
        ]:
            rpc(*step)
            for call in calls[1:] + calls:
                # With state overrides, the node always builds the pending block.
                short, full = rpc.answer("eth_estimateGas", call), rpc.answer("eth_estimateGas", call, "pending", {})
                self.assertEqual(short, full, (step, call))
