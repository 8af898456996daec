"""Resumes two networks on which account 1 has set three roles in block 1, and only the first in block 2."""

import unittest

from support.constants import DEV1
from support.network import Network


class StoredRoles(unittest.TestCase):
    def test_only_the_chain_with_the_amendment_has_removed_the_other_roles(self):
        for name, roles in ("roles-kept", 3), ("role-removal", 1):
            with self.subTest(name), Network(council=1, rangers=1) as network:
                network.replace_with_stored(name)
                network.run("resync", "rn1")
                network.nodes["rn1"].reach(2)
                self.assertEqual(len(network.clients[1]("klay_getAccountKey", DEV1, "0x2")["key"]), roles)
                self.assertEqual(network.clients[1]("ranger_getFaults"), [])
