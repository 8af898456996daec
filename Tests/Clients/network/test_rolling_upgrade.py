"""Replaces the nodes of the latest release one at a time (docs/reference/upgrading.md)."""

import json
import os
import unittest

from support.access import TOKEN
from support.client import Client, mined
from support.constants import FRIEND, KLAY
from support.network import Network
from support.program import program_path

RELEASED = os.environ.get("FIRETOWER_RELEASED_NODE")


@unittest.skipUnless(RELEASED, "FIRETOWER_RELEASED_NODE does not name the program of the latest release")
class RollingUpgrade(unittest.TestCase):
    def use_cheat_codes(self, network, node):
        before, snapshot = network.everywhere("eth_getBalance", FRIEND, "latest"), node("evm_snapshot")
        node("anvil_setBalance", FRIEND, hex(KLAY))
        self.assertEqual(network.everywhere("eth_getBalance", FRIEND, "latest"), {json.dumps(hex(KLAY))})
        node("anvil_impersonateAccount", FRIEND)
        sent = node.pay(FRIEND)
        self.assertEqual(len({mined(other, sent)["blockHash"] for other in network.clients}), 1)
        self.assertTrue(node("evm_revert", snapshot))
        self.assertEqual(network.everywhere("eth_getBalance", FRIEND, "latest"), before)

    def upgrade(self, **manifest):
        # Each block needs both validators. In this order, each version's ranger meets the other version's validator.
        network = self.enterContext(Network(RELEASED, council=2, rangers=1, **manifest))
        network.program = program_path()
        for name in ("cn1", "rn1", "cn2"):
            network.run("restart", name, "--executable", network.program)
            for node in network.clients:
                self.use_cheat_codes(network, Client(node.url, manifest.get("rpcToken")))
            self.assertEqual(network.health(), ("healthy", set()))
            self.assertEqual({int(node("ranger_status")["penalisedPeers"], 16) for node in network.clients}, {0})

    def test_without_a_token(self):
        self.upgrade()

    def test_with_a_token(self):
        self.upgrade(rpcToken=TOKEN)
