"""Tests that the vote methods give a validator one vote per subject."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from support.anvil import start_anvil
from support.client import Client, refusal, wait_until
from support.constants import DEV0, DEV1, KLAY


class Votes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, "--port", "0", "--validators", "4", "--rangers", "1", "--no-mining")
        cls.records = cls.rpc("testnet_network")["nodes"]
        cls.nodes = [Client(node["url"]) for node in cls.records]
        for member in cls.rpc("council_members")["members"]:
            cls.rpc("anvil_setBalance", member["rewardAddress"], hex(100 * KLAY))
        wait_until("all peers", lambda: all(node("net_peerCount") == "0x4" for node in cls.nodes))

    def setUp(self):
        self.addCleanup(self.rpc, "evm_revert", self.rpc("evm_snapshot"))

    def proposals(self, field):
        self.rpc("evm_mine")
        return sorted((vote[field], len(vote["agreeing"])) for vote in self.rpc("governance_votes"))

    def test_a_vote_is_discarded_whether_or_not_it_is_sealed(self):
        target = self.records[3]["address"]
        for is_sealed in (True, False):
            self.rpc("istanbul_propose", target, False)
            if is_sealed:
                self.assertEqual(self.proposals("Key"), [("governance.removevalidator", 1)])
            self.rpc("istanbul_discard", target)
            self.assertEqual(self.proposals("Key"), [])

    def test_an_unfunded_vote_names_the_voting_account(self):
        [voter] = [one["rewardAddress"] for one in self.rpc("council_members")["members"] if self.records[0]["address"] in one.values()]
        self.rpc("anvil_setBalance", voter, "0x0")
        self.assertIn(f"voting account {voter}".lower(), refusal(self.rpc, "governance_vote", "block.gaslimit", 5_000_000).lower())

    def test_a_second_vote_replaces_the_first_on_its_parameter_and_height(self):
        self.rpc("governance_vote", "block.gaslimit", 5_000_000)
        self.rpc("governance_vote", "block.gaslimit", 7_000_000, 1000)
        self.assertEqual(self.proposals("Value"), [(5_000_000, 1), (7_000_000, 1)])
        self.assertIsNotNone(self.rpc.error_code("governance_vote", "block.gaslimit", 1))
        self.assertEqual(self.proposals("Value"), [(5_000_000, 1), (7_000_000, 1)])
        with ThreadPoolExecutor(3) as pool:
            list(pool.map(lambda limit: self.rpc("governance_vote", "block.gaslimit", limit), [8_000_000, 9_000_000, 10_000_000]))
        self.assertEqual(len(self.proposals("Value")), 2)
        self.rpc("governance_vote", "block.gaslimit", 50_000_000)
        for node in self.nodes[1:3]:
            node("governance_vote", "block.gaslimit", 5_000_000)
        self.assertEqual(self.proposals("Value"), [(5_000_000, 2), (7_000_000, 1), (50_000_000, 1)])

    def test_proposals_show_their_reward_address_and_an_outdated_one_blocks_no_vote(self):
        target = self.records[4]["address"]
        for node, reward in zip(self.nodes, (DEV0, DEV1), strict=False):
            node("istanbul_propose", target, True, reward)
        self.assertEqual(self.proposals("rewardAddress"), sorted([(DEV0.lower(), 1), (DEV1.lower(), 1)]))
        for node in self.nodes[2:4]:
            node("istanbul_propose", target, True, DEV1)
        for _ in range(2):
            self.rpc("evm_mine")
        self.rpc("istanbul_propose", target, False)
        self.assertIn(("governance.removevalidator", 1), self.proposals("Key"))
