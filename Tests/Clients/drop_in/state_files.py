"""Saves, loads and compares the states of chains."""

import gzip
import json

from support.anvil import ONE_NODE, start_anvil
from support.client import DEADLINE, mined, word
from support.constants import DEV0
from support.origins import WithCache

PROBE, CALLER = "0x" + "b1" * 20, "0x" + "ca" * 20
# Logs and returns the hash of the block that the call data names.
BLOCK_HASH = "0x5f35405f5260205fa060205ff3"


def block(rpc, number="latest"):
    """Without the cheat codes, which belong to the council's part of a block."""
    found = rpc("eth_getBlockByNumber", number if isinstance(number, str) else hex(number), True)
    return {name: value for name, value in found.items() if name != "overrides"}


def send(rpc, method="eth_sendTransaction", **fields):
    return mined(rpc, rpc(method, {"from": DEV0, **fields}))


def dump(rpc, *options):
    return json.loads(gzip.decompress(bytes.fromhex(rpc("anvil_dumpState", *options)[2:])))


def encoded(state):
    return "0x" + json.dumps(state).encode().hex()


def history(rpc, heights):
    """What an indexer reads of these blocks."""
    found = [rpc("eth_getLogs", {"fromBlock": "0x0", "toBlock": hex(max(heights))})]
    for height in heights:
        one = block(rpc, height)
        found += [one, rpc("eth_getBlockByHash", one["hash"], False)["number"], rpc("eth_getLogs", {"blockHash": one["hash"]})]
        found += [rpc(method, hex(height)) for method in ("eth_getBlockReceipts", "trace_block", "debug_getRawReceipts")]
        for sent in one["transactions"]:
            methods = ("eth_getTransactionByHash", "eth_getTransactionReceipt", "eth_getRawTransactionByHash", "trace_transaction")
            found += [rpc(method, sent["hash"]) for method in methods]
    return found


class WithFile(WithCache):
    def setUp(self):
        super().setUp()
        self.file = self.folder / "state.json"

    def start(self, *options, size=ONE_NODE):
        self.process, rpc, _ = start_anvil(self.addCleanup, *size, "--state", self.file, *options)
        return rpc

    def stop(self):
        self.process.terminate()
        self.assertEqual(self.process.wait(DEADLINE), 0)
        return json.loads(self.file.read_bytes())

    def expect_continuation(self, rpc, head, timestamp=None):
        """Mines a block, which must have about this timestamp or else the head's."""
        self.assertEqual((block(rpc), rpc("eth_blockNumber")), (head, head["number"]))
        rpc("evm_mine")
        self.assertEqual((block(rpc)["parentHash"], rpc.head("number")), (head["hash"], int(head["number"], 16) + 1))
        self.assertIn(rpc.head("timestamp") - (timestamp or int(head["timestamp"], 16)), range(5 * DEADLINE))

    def expect_block_hash(self, rpc, height):
        call, expected = {"to": PROBE, "data": word(height)}, block(rpc, height)["hash"]
        rpc("anvil_setCode", PROBE, BLOCK_HASH)
        self.assertEqual((rpc("eth_call", call), send(rpc, **call)["logs"][0]["data"]), (expected, expected))
