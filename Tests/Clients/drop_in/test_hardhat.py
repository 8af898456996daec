"""Tests what Hardhat's tools expect of a node, with plain requests."""

from support.anvil import ONE_NODE, start_anvil
from support.client import mined, word
from support.origins import WithCache
from support.program import run

OPTIONS = ("--like", "hardhat", "--validators", "1", "--rangers", "1")


class Hardhat(WithCache):
    def instance(self, nodes):
        found = {node("hardhat_metadata")["instanceId"] for node in nodes.values()}
        self.assertEqual(len(found), 1)
        return found.pop()

    def test_only_a_reset_changes_the_instance_id(self):
        network, nodes = self.up(*OPTIONS)
        first, snapshot = self.instance(nodes), nodes["cn1"]("evm_snapshot")
        nodes["cn1"]("evm_mine")
        nodes["cn1"]("evm_revert", snapshot)
        run("down", "--dir", network)
        _, nodes = self.up()
        self.assertEqual(self.instance(nodes), first)
        nodes["rn1"]("hardhat_reset")
        second = self.instance(nodes)
        run("reset", "--dir", network)
        _, nodes = self.up(*OPTIONS)
        self.assertEqual(len({first, second, self.instance(nodes)}), 3)

    def test_a_mined_transaction_cannot_be_dropped(self):
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--like", "hardhat")
        sent = mined(rpc, rpc.pay())["transactionHash"]
        self.assertEqual([rpc("hardhat_dropTransaction", word(1)), rpc("anvil_dropTransaction", sent)], [False, None])
        self.assertEqual(rpc.error_code("hardhat_dropTransaction", sent), -32602)
