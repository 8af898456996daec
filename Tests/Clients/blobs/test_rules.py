"""Tests the schedules and fees of blobs, on new chains, forks and loaded states. evm/test_specification.py tests their execution."""

import json
import os
import unittest
from unittest import mock

from nodes import Difference
from support.anvil import start_anvil
from support.blob_transactions import BLOB_GAS, Sidecar
from support.client import Client, wait_until
from support.constants import CONTRACT, DEV0, STRANGER
from support.network import Network

# With this schedule, each blob above the target multiplies the fee by e.
STEEP = {"target": 1, "max": 6, "baseFeeUpdateFraction": BLOB_GAS}
# Logs and returns BLOBBASEFEE.
PROBE = "0x4a5f5260205fa060205ff3"


def send(rpc, count):
    return rpc("eth_sendTransactionSync", {"from": DEV0, "to": CONTRACT} | Sidecar.of(*range(count)).fields())


def excess(rpc, tag="latest"):
    """In blobs."""
    return int(rpc("eth_getBlockByNumber", tag, False)["excessBlobGas"], 16) / BLOB_GAS


def block_limit(folder):
    """None if the chain has no blobs."""
    entry = json.loads((folder / "genesis.json").read_text("utf-8"))["rules"]["features"].get("blobs")
    return entry and int(entry["parameters"]["max"])


class BlobRules(unittest.TestCase):
    def start(self, **manifest):
        network = self.enterContext(Network(**{"council": 1, "rangers": 1} | manifest))
        return network, *network.clients

    def assert_agreed(self, network):
        self.assertEqual((network.wait(), network.faults(), len(network.everywhere("eth_blockNumber"))), ({}, [], 1))

    def test_a_schedule_is_fixed_and_only_root_chains_have_one(self):
        network, rpc = self.start(rangers=0, features={"blobs": False})
        self.assertIn("error", rpc.answer("eth_sendTransaction", {"from": DEV0, "to": STRANGER} | Sidecar.of(1).fields()))
        network.run("down")
        self.assertIn("no blobs", network.start("up", "--hardfork", "bpo1").communicate()[1])
        self.assertIsNone(block_limit(network.folder))
        for hardfork, limit in ("shanghai", None), ("cancun", 6), ("BPO1", 15), ("bpo2", 21):
            network.run("reset")
            network.run("up", "--hardfork", hardfork, "--validators", 1, "--rangers", 0, "--base-port", 0, "--block-time", "200ms")
            self.assertEqual(block_limit(network.folder), limit)
        network.run("up", "--child", "shop", "--validators", 1, "--rangers", 0)
        self.assertEqual([block_limit(path.parent) for path in network.folder.glob("**/shop/genesis.json")], [None])
        network.run("down")
        self.assertIn("another blob schedule", network.start("up", "--hardfork", "bpo1").communicate()[1])
        with self.assertRaisesRegex(Difference, "a max from the target to 21"):
            self.start(blobSchedule=STEEP | {"max": 22})

    def test_the_fee_follows_derived_blocks_reverts_and_state_files(self):
        network, rpc, ranger = self.start(like="anvil", baseFeePerGas="0", blobSchedule=STEEP)
        rpc("anvil_setCode", CONTRACT, PROBE)
        first, second = send(rpc, 6), send(rpc, 3)
        self.assertEqual([int(one["logs"][0]["data"], 16) for one in (first, second)], [1, 148])
        self.assertEqual(int(rpc("debug_traceTransaction", second["transactionHash"])["returnValue"], 16), 148)
        self.assertEqual((excess(rpc, "pending"), int(rpc("eth_call", {"to": CONTRACT}, "pending"), 16)), (7, 1096))
        simulated = rpc("eth_simulateV1", {"blockStateCalls": [{"calls": [{"to": CONTRACT}]}] * 2}, "latest")
        self.assertEqual([int(block["calls"][0]["returnData"], 16) for block in simulated], [1096, 403])
        dump, snapshot = rpc("anvil_dumpState"), rpc("evm_snapshot")
        rpc("anvil_mine", 100_000)
        self.assertEqual(send(rpc, 1)["blobGasPrice"], "0x1")
        self.assert_agreed(network)
        self.assertEqual([excess(ranger, hex(height)) for height in range(3, 12)], [7, 6, 5, 4, 3, 2, 1, 0, 0])
        self.assertEqual(int(ranger("eth_call", {"to": CONTRACT}, "0x5"), 16), 148)
        rpc("evm_revert", snapshot)
        self.assertEqual(send(rpc, 1)["blobGasPrice"], hex(1096))
        rpc("anvil_reset")
        rpc("anvil_loadState", dump)
        self.assertEqual(rpc("eth_getTransactionReceipt", second["transactionHash"]), second)
        self.assertEqual(send(rpc, 1)["blobGasPrice"], hex(1096))
        self.assert_agreed(network)
        rpc("anvil_reset")
        self.assertEqual([send(rpc, count)["blobGasPrice"] for count in (2, 1)], ["0x1", "0x2"])

    def test_an_economy_burns_the_whole_blob_fee(self):
        network, rpc, _ = self.start(economy={}, hardfork="prague", blobSchedule=STEEP)
        send(rpc, 6)
        receipt = send(rpc, 2)
        height, blob_fee = receipt["blockNumber"], int(receipt["blobGasPrice"], 16) * 2 * BLOB_GAS
        fees = sum(int(one["gasUsed"], 16) * int(one["effectiveGasPrice"], 16) for one in rpc("eth_getBlockReceipts", height))
        before, after = (rpc("klay_getTotalSupply", hex(int(height, 16) - back)) for back in (1, 0))
        rewards, burned = rpc("klay_getRewards", height), fees - fees // 2 + blob_fee
        self.assertEqual([int(after[name], 16) - int(before[name], 16) for name in ("totalBurnt", "burntFee")], [burned] * 2)
        self.assertEqual([rewards[name] for name in ("totalFee", "burntFee")], [fees + blob_fee, burned])
        self.assert_agreed(network)

    def test_a_fork_continues_the_fee_and_replays_blob_transactions(self):
        source, origin = self.start(like="anvil", baseFeePerGas="0", rangers=0, blobSchedule=STEEP)
        origin("anvil_setCode", CONTRACT, PROBE)
        send(origin, 6)
        receipt = send(origin, 3)

        def fork(*options):
            common = ["--fork-url", origin.url, "--no-storage-caching", "--port", "0", "--validators", "2", "--rangers", "1"]
            return start_anvil(self.addCleanup, *common, *options)[1]

        self.enterContext(mock.patch.dict(os.environ, FIRETOWER_CACHE=str(source.directory / "cache")))
        rpc = fork("--fork-transaction-hash", receipt["transactionHash"])
        ranger = Client(rpc("testnet_network")["nodes"][-1]["url"])
        replayed = ranger("eth_getTransactionReceipt", receipt["transactionHash"])
        self.assertEqual((replayed["blobGasPrice"], replayed["blobGasUsed"]), (hex(148), hex(3 * BLOB_GAS)))
        self.assertEqual(send(rpc, 1)["blobGasPrice"], hex(1096))
        rpc("anvil_reset", {"forking": {"blockNumber": 2}})
        self.assertEqual([send(rpc, count)["blobGasPrice"] for count in (2, 1)], [hex(1096), hex(2980)])
        self.assertEqual(send(fork("--hardfork", "cancun"), 1)["blobGasPrice"], hex(1096))

    def test_a_stored_network_keeps_its_blobs_and_its_fee(self):
        """It has the steep schedule. Block 1 has six blobs, and block 5, after three empty ones, has two of version 1."""
        network, *_ = self.start()
        network.replace_with_stored("730d798-blobs")
        network.run("resync", "rn1")
        rpc, ranger = network.clients
        self.assertEqual(send(rpc, 1)["blobGasPrice"], hex(20))
        self.assert_agreed(network)
        self.assertEqual(ranger("eth_getBlockByNumber", "0x5", False)["hash"], "0x91b119e6219124b290a0ace5609141c7eb09ebcca3400d529e744fad67a1aa86")
        stored = Sidecar.of(5, 8)
        wait_until("the blobs", lambda: [ranger.answer("anvil_getBlobByHash", one).get("result") for one in stored.hashes] == stored.blobs)
