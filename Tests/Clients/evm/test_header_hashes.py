"""Recomputes the hashes of blocks from their JSON with `rlp` and eth-hash, as rollup nodes and indexers do."""

import unittest

import rlp
from eth_hash.auto import keccak

from support.anvil import ONE_NODE, start_anvil
from support.client import block
from support.constants import DEV0, STRANGER
from support.network import Network

FIELDS = [
    "parentHash", "sha3Uncles", "miner", "stateRoot", "transactionsRoot", "receiptsRoot", "logsBloom", "difficulty", "number", "gasLimit",
    "gasUsed", "timestamp", "extraData", "mixHash", "nonce", "baseFeePerGas", "withdrawalsRoot", "blobGasUsed", "excessBlobGas",
    "parentBeaconBlockRoot", "requestsHash", "blockAccessListHash", "slotNumber"]
NUMBERS = {"difficulty", "number", "gasLimit", "gasUsed", "timestamp", "baseFeePerGas", "blobGasUsed", "excessBlobGas", "slotNumber"}
FIELD_COUNTS = {
    "istanbul": 15, "berlin": 15, "london": 16, "paris": 16, "shanghai": 17, "cancun": 20, "prague": 21, "osaka": 21, "amsterdam": 23}


def encoded(header):
    return rlp.encode([int(header[name], 16) if name in NUMBERS else bytes.fromhex(header[name][2:]) for name in FIELDS if name in header])


class HeaderHashes(unittest.TestCase):
    def check_fields(self, found, hardfork):
        fields = FIELDS[:FIELD_COUNTS[hardfork]]
        self.assertEqual([name for name in FIELDS if name in found], fields, found["number"])
        self.assertEqual("withdrawals" in found, "withdrawalsRoot" in fields, found["number"])

    def check_blocks(self, rpc, hardfork, heights):
        for height in heights:
            found = block(rpc, height)
            self.check_fields(found, hardfork)
            self.assertEqual("0x" + keccak(encoded(found)).hex(), found["hash"], height)
            raw = bytes.fromhex(rpc("debug_getRawBlock", hex(height))[2:])
            header, *body = rlp.decode(raw)
            self.assertEqual((rlp.encode(header), len(body), len(raw)), (encoded(found), 2 + ("withdrawals" in found), int(found["size"], 16)))

    def test_every_hardfork_shows_what_it_hashes(self):
        for hardfork in FIELD_COUNTS:
            with self.subTest(hardfork), Network(council=1, rangers=0, hardfork=hardfork) as network:
                [rpc] = network.clients
                rpc("eth_sendTransactionSync", {"from": DEV0, "to": STRANGER, "value": "0x1"})
                rpc("anvil_mine", 100)
                self.check_blocks(rpc, hardfork, [0, 1, 2, 101])
                self.assertIn("runEnd", block(rpc, 10))
                for unsealed in (block(rpc, 10), block(rpc, "pending"), *rpc("eth_simulateV1", {"blockStateCalls": [{}]})):
                    self.check_fields(unsealed, hardfork)

    def test_a_fork_a_load_and_a_reset_keep_that(self):
        for hardfork in ("berlin", "amsterdam"):
            with self.subTest(hardfork):
                _, origin, _ = start_anvil(self.addCleanup, *ONE_NODE, "--hardfork", hardfork)
                origin("anvil_mine", 2)
                _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE)
                rpc("anvil_reset", {"forking": {"jsonRpcUrl": origin.url}})
                rpc("evm_mine")
                self.check_blocks(rpc, hardfork, range(4))
                origin("anvil_mine", 200)
                dump = origin("anvil_dumpState")
                origin("anvil_reset")
                origin("anvil_loadState", dump)
                origin("evm_mine")
                self.check_blocks(origin, hardfork, [0, 1, 2, 202, 203])
                self.assertIn("runEnd", block(origin, 10))
                self.check_fields(block(origin, 10), hardfork)
            self.doCleanups()

    def test_blocks_of_a_later_hardfork_load_unchanged(self):
        _, origin, _ = start_anvil(self.addCleanup, *ONE_NODE, "--hardfork", "amsterdam")
        origin("eth_sendTransactionSync", {"from": DEV0, "to": STRANGER, "value": "0x1"})
        origin("evm_mine")
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--hardfork", "istanbul")
        rpc("anvil_loadState", origin("anvil_dumpState"))
        rpc("evm_mine")
        for height in range(3):
            self.assertEqual("0x" + keccak(encoded(block(rpc, height))).hex(), block(origin, height)["hash"], height)
        self.check_blocks(rpc, "istanbul", [3])

    def test_a_header_with_a_later_field_is_proven_invalid(self):
        with Network(rangers=1, hardfork="london") as network:
            network.run("inject", "custom", "--level", "S", "--set", "header.requestsHash=1", "--wait", "60s", "--require", "ranger")
            fault = network.clients[-1]("ranger_getFaults")[-1]
            self.assertEqual(fault["rule"], "fixedFields")
            network.run("faults", "save", fault["id"], "proof", "--bundle")
            network.run("verify-fault", "proof", "--genesis", network.folder / "genesis.json")

    def test_stored_networks_keep_their_hashes_and_continue(self):
        """Each has two blocks with a transaction, and 100 mined ones. The ranger executes them all again."""
        for name, hardfork, last in (
            ("exact-headers", "berlin", "0x5384711e97384fdba6ef88cc682123bff10bd14e5b925e7fa5fe405088eb32a4"),
            ("amsterdam", "amsterdam", "0xfeedad88aa17c61272f56788393a6653de23d7b5a59aa9bee3d5b05319a54f5b"),
        ):
            with self.subTest(name), Network(council=1, rangers=1) as network:
                network.replace_with_stored(name)
                network.run("resync", "rn1")
                network.clients[0]("eth_sendTransactionSync", {"from": DEV0, "to": STRANGER, "value": "0x1"})
                self.assertEqual((network.wait(), network.faults()), ({}, []))
                for rpc in network.clients:
                    self.assertEqual(block(rpc, 103)["parentHash"], last)
                    self.check_blocks(rpc, hardfork, [0, 1, 2, 102, 103])
