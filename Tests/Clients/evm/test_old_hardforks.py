"""Tests the commands, the rangers and the proofs on chains from Istanbul to Paris. test_specification.py tests their EVM."""

import unittest

from support.constants import STRANGER
from support.network import Network

# Returns a zero byte and the hash of the previous block. The result is a contract's code, which must not start with 0xef.
PARENT_HASH = "0x600143034060015260216000f3"
DIFFICULTY = "0x4460005260206000f3"


class OldHardforks(unittest.TestCase):
    def test_commands_send_the_type_that_the_chain_takes(self):
        for hardfork, kind in ("istanbul", "0x0"), ("london", "0x2"):
            with self.subTest(hardfork), Network(council=1, rangers=1, hardfork=hardfork, development=False, blockTime="250ms") as network:
                rpc = network.clients[0]
                network.run("fund", STRANGER, 2)
                network.run("load", "--tps", 20, "--duration", "1s")
                blocks = [rpc("eth_getBlockByNumber", hex(height), True) for height in range(rpc.head("number") + 1)]
                self.assertEqual({sent["type"] for block in blocks for sent in block["transactions"]}, {kind})
                self.assertEqual({"baseFeePerGas" in block for block in blocks}, {hardfork == "london"})
                self.assertEqual(rpc("eth_call", {"data": PARENT_HASH}, blocks[-1]["number"]), "0x00" + blocks[-2]["hash"][2:])
                for overrides, expected in ({}, blocks[-1]["difficulty"]), ({"difficulty": "0x7"}, "0x7"):
                    seen = rpc("eth_call", {"data": DIFFICULTY}, blocks[-1]["number"], {}, overrides)
                    self.assertEqual(hex(int(seen, 16)), expected)
                self.assertIn("error", rpc.answer("eth_call", {"data": "0x5f"}, "latest"))
                self.assertEqual(network.faults(), [])

    def test_a_fault_is_proven_for_its_own_rule_after_a_restart(self):
        with Network(rangers=1, hardfork="berlin") as network:
            network.run("down")
            network.run("up", "--manifest", "manifest.json")
            network.run("inject", "overspend", "--level", "S", "--wait", "60s", "--require", "ranger")
            fault = network.clients[-1]("ranger_getFaults")[-1]
            self.assertEqual(fault["rule"], "balance")
            network.run("faults", "save", fault["id"], "proof", "--bundle")
            network.run("verify-fault", "proof", "--genesis", network.folder / "genesis.json")

    def test_a_chain_resumes_only_under_its_own_hardfork(self):
        with Network(council=1, rangers=0, hardfork="shanghai") as network:
            network.run("down")
            for name, code, reason in ("london", 1, "the hardfork shanghai"), ("byzantium", 64, "byzantium"):
                process = network.start("up", "--hardfork", name)
                self.assertEqual((reason in process.communicate()[1], process.returncode), (True, code), name)
            network.run("up", "--hardfork", "shanghai")
            self.assertEqual(network.clients[0]("eth_call", {"data": "0x5f"}, "latest"), "0x")

    def test_an_audit_finds_nothing(self):
        with Network(council=1, rangers=0, hardfork="berlin") as network:
            rpc = network.clients[0]
            height = int(rpc("eth_sendTransactionSync", {"from": rpc("eth_accounts")[0], "data": PARENT_HASH})["blockNumber"], 16)
            network.run("follow", network.url, "--until", height, "--compare", "all", "--genesis", network.folder / "genesis.json", "--listen", "none")

    def test_a_stored_network_with_loaded_blocks_opens_and_continues(self):
        """It runs Berlin in anvil's place. It has two loaded blocks and a sealed one, each with a log."""
        with Network(council=1, rangers=1) as network:
            network.replace_with_stored("caad21d-loaded")
            network.run("resync", "rn1")
            validator, ranger = network.clients
            validator("eth_sendTransactionSync", {"data": "0x43600080a1"})
            self.assertEqual((network.wait(), network.faults()), ({}, []))
            logs = ranger("eth_getLogs", {"fromBlock": "0x0"})
            self.assertEqual([int(log["topics"][0], 16) for log in logs], [1, 2, 3, 4])
            for nonce, log in enumerate(logs):
                found = ranger("ots_searchTransactionsBefore", log["address"], 0, 25)["txs"]
                self.assertEqual([(one["hash"], one["nonce"]) for one in found], [(log["transactionHash"], hex(nonce))])
            self.assertEqual(logs[2]["blockHash"], "0x1cb412281156f1618bb612f0723acea1dec3378ffef631f3e75a26bb5d4857c2")
