"""Runs native contracts, cheat codes and the optional features on an Amsterdam chain."""

import unittest

from nodes import Difference
from support.blob_transactions import BLOB_GAS, Sidecar
from support.client import block, mined, poll_command, word
from support.constants import CONTRACT, CREATE2_DEPLOYER, DEV0, KLAY, STRANGER
from support.network import Network

SYSTEM = "0x" + "ff" * 19 + "fe"
PAYEE = "neofi1wcdMutakbqrUob1ydpXAfQU8K4H1"


def transfers(logs):
    """The payer, the recipient and the amount of each transfer log."""
    return [(*("0x" + topic[-40:] for topic in log["topics"][1:]), int(log["data"], 16)) for log in logs if log["address"] == SYSTEM]


class Case(unittest.TestCase):
    def start(self, **manifest):
        return self.enterContext(Network(**{"council": 1, "rangers": 1, "hardfork": "amsterdam"} | manifest))

    def assert_agreed(self, network):
        self.assertEqual((network.wait(), network.faults(), len(network.everywhere("eth_getBlockByNumber", "0x1", False))), ({}, [], 1))


class Chain(Case):
    def test_only_payments_leave_logs(self):
        network = self.start()
        rpc = network.clients[0]
        self.assertNotEqual(rpc("eth_getCode", CREATE2_DEPLOYER, "latest"), "0x")
        receipt = mined(rpc, rpc.pay(gas=hex(204_600)))
        self.assertEqual([int(found["gasUsed"], 16) for found in (receipt, block(rpc))], [204_600, 183_600])
        network.set_balance(CONTRACT, KLAY)
        rpc("anvil_setStorageAt", CONTRACT, "0x0", word(1))
        rpc("anvil_mine", hex(5000))
        mined(rpc, rpc.pay(gas=hex(21_000)))
        self.assertEqual({block(rpc, number)["slotNumber"] for number in (0, 1, 2500, "latest")}, {"0x0"})
        self.assertEqual(transfers(rpc("eth_getLogs", {"fromBlock": "0x0", "address": SYSTEM})), [(DEV0, STRANGER, 1)] * 2)
        self.assert_agreed(network)
        child = network.start("up", "--child", "shop")
        self.assertIn("Osaka", child.communicate()[1])
        self.assertEqual(child.returncode, 1)

    def test_child_chains_and_shards_are_refused(self):
        for manifest in {"children": True}, {"shards": 2, "blockTime": "500ms"}:
            with self.assertRaisesRegex(Difference, "Osaka"):
                self.start(**manifest)


class Features(Case):
    def test_a_channel_pays_and_settles(self):
        network = self.start(blockTime="200ms")
        network.run("channel", "up")
        self.assertEqual(network.json("channel", "pay", "alice", "bob", 1)["route"], ["hub1", "bob"])
        network.run("channel", "close", "bob", "hub1")
        self.assert_agreed(network)

    def test_a_plasma_coin_exits(self):
        network = self.start(blockTime="200ms")
        network.run("plasma", "up")
        network.run("plasma", "deposit", "alice", 3)
        network.run("plasma", "pay", "alice", "bob", 3)
        self.assertEqual(network.json("plasma", "exit", "bob", "--all")["amount"], str(3 * KLAY))
        self.assert_agreed(network)

    def test_the_court_pays_the_challenger_with_a_log(self):
        network = self.start(blockTime="200ms")
        network.run("task", "dispute")
        rpc = network.clients[0]
        [court] = (entry["address"].lower() for entry in rpc("council_contracts") if entry["name"] == "Court")
        self.assertIn(court, [payer for payer, *_ in transfers(rpc("eth_getLogs", {"fromBlock": "0x0", "address": SYSTEM}))])
        self.assert_agreed(network)

    def test_the_dogecoin_bridge_links_headers_and_mints(self):
        """The market's callback has too little gas for a header's slots, so `submit` links them afterwards."""
        network = self.start(blockTime="200ms")
        network.run("example", "dogecoin")
        network.run("dogecoin", "deploy", "--checkpoint", "dogecoin/checkpoint.hex", "--payee", PAYEE, "--challenge-period", 8)
        network.run("dogecoin", "submit", "dogecoin/headers.hex")
        self.assertIn("42 DOGE", network.run("dogecoin", "mint", "dogecoin/block.hex"))

    def test_the_reserve_pays_with_a_fee_payer(self):
        network = self.start()
        for words in ["up"], ["mint", 100], ["pay", 20, 10]:
            network.run("reserve", *words)
        paid = network.json("reserve", "pay", 21, 4, "--account", 20)
        self.assertEqual((bool(paid["feePayer"]), paid["recipientBalance"]), (True, str(4 * KLAY)))
        self.assert_agreed(network)

    def test_an_economy_slashes_for_a_proven_fault(self):
        network = self.start(council=4, economy=True, blockTime="300ms")
        network.run("inject", "wrong-state-root", "--node", "cn2", "--level", "proposal", "--wait", "60s")
        poll_command("the penalty", lambda: "slashed by" in network.run("status", check=False))

    def test_a_block_has_blobs(self):
        network = self.start()
        receipt = network.clients[0]("eth_sendTransactionSync", {"from": DEV0, "to": CONTRACT} | Sidecar.of(1).fields())
        self.assertEqual((receipt["status"], int(receipt["blobGasUsed"], 16)), ("0x1", BLOB_GAS))
        self.assert_agreed(network)
