"""Tests that a fork fetches the values of a batch together, and only those that the batch needs."""

from support.bytecode import STORE
from support.client import wait_until, word
from support.constants import CONTRACT, DEV0, STRANGER
from support.origins import WithOrigin

COUNT = 40
# Reads the slot that its input names, and returns the slot that this one names.
POINTER = "0x5f3554545f5260205ff3"
# Passes its input to console.log, and then reads the slot that the input's argument names.
LOGGER = "0x365f5f375f5f365f6a636f6e736f6c652e6c6f675afa6004355400"
LOG_UINT = "0xf82c50f1"


class Batches(WithOrigin):
    def read(self, rpc, calls):
        """The results, and how many HTTP requests the origin has received for them."""
        before = self.proxy.request_count
        return rpc.batch(calls), self.proxy.request_count - before

    def test_slots_are_fetched_together_and_in_the_order_of_the_batch(self):
        _, rpc, _ = self.fork()
        self.proxy.calls.clear()
        reads = [("eth_getStorageAt", CONTRACT, hex(slot), "latest") for slot in range(COUNT)]
        results, requests = self.read(rpc, [*reads, ("anvil_setStorageAt", CONTRACT, "0x2", word(7)), reads[2]])
        self.assertEqual(results[:COUNT], [word(slot + 10 if 1 <= slot <= 4 else 0) for slot in range(COUNT)])
        self.assertEqual(results[-1], word(7))
        self.assertLessEqual(requests, COUNT // 4)
        self.assertEqual(len(self.proxy.calls), len(set(self.proxy.calls)))
        self.assertEqual(self.read(rpc, reads)[1], 0)

    def test_calls_fetch_their_dependent_values_in_rounds(self):
        _, rpc, _ = self.fork()
        rpc("anvil_setCode", CONTRACT, POINTER)
        rpc("anvil_setStorageAt", CONTRACT, hex(100), word(3))
        calls = [("eth_call", {"from": DEV0, "to": CONTRACT, "data": word(slot)}, "latest") for slot in range(61, 61 + COUNT)]
        results, requests = self.read(rpc, calls)
        self.assertEqual(results, [word(0)] * (COUNT - 1) + [word(13)])
        self.assertLessEqual(requests, COUNT // 3)

    def test_the_storage_of_a_local_contract_is_not_fetched(self):
        _, rpc, _ = self.fork()
        rpc("anvil_setCode", STRANGER, STORE)
        self.proxy.calls.clear()
        rpc.batch([("eth_getBalance", CONTRACT, "latest"), *(("eth_getStorageAt", STRANGER, hex(slot), "latest") for slot in range(COUNT))])
        self.assertEqual([call for call in self.proxy.calls if "eth_getStorageAt" in call], [])
        self.assertTrue(self.proxy.calls)

    def test_a_failing_origin_fails_only_the_calls_that_need_it(self):
        _, rpc, _ = self.fork()
        cached, *missing = (("eth_getStorageAt", CONTRACT, hex(slot), "latest") for slot in range(1, 5))
        rpc(*cached)
        self.proxy.is_down = True
        results = rpc.batch([*missing, cached])
        self.assertEqual([error["code"] for error in results[:-1]], [-32000] * len(missing))
        self.assertEqual(results[-1], word(11))

    def test_each_call_logs_to_the_console_once(self):
        _, rpc, _ = self.fork()
        rpc("anvil_setCode", CONTRACT, LOGGER)
        rpc.batch([("eth_call", {"from": DEV0, "to": CONTRACT, "data": LOG_UINT + word(slot)[2:]}, "latest") for slot in range(5)])
        rpc("eth_call", {"from": DEV0, "to": CONTRACT, "data": LOG_UINT + word(5)[2:]}, "latest")

        def messages():
            return [line["message"] for line in rpc("debug_getConsoleLogs")["lines"]]

        wait_until("the last call's line", lambda: "5" in messages())
        self.assertEqual(messages(), [str(slot) for slot in range(6)])
