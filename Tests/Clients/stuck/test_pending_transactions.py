"""Checks that no transaction blocks its sender or vanishes, and that a chain without empty blocks includes each in time."""

import itertools
import unittest

from support.client import block, mined, wait_until
from support.constants import CONTRACT, DEV0, DEV1, GWEI
from support.network import Network
from support.signing import KEYS, signed


class ChangedRules(unittest.TestCase):
    def test_a_transaction_that_a_vote_excludes_leaves_the_pool(self):
        for parameter, value, fields in (
            ("block.gaslimit", 5_000_000, {"gas": hex(9_000_000)}),
            ("kip71.lowerboundbasefee", 25 * GWEI, {"maxFeePerGas": hex(20 * GWEI), "maxPriorityFeePerGas": "0x1"}),
        ):
            with self.subTest(parameter), Network(validators=2, rangers=0) as network:
                rpc = network.clients[0]
                # A nonce gap holds both back until the vote has passed. The control fits the new rule.
                excluded = rpc.pay(DEV0, nonce="0x1", **fields)
                kept = rpc.pay(DEV1, nonce="0x1", maxFeePerGas=hex(100 * GWEI))
                network.run("vote", parameter, value)
                network.wait()
                self.assertEqual(network.everywhere("eth_getTransactionByHash", excluded), {"null"})
                for sender in (DEV0, DEV0, DEV1):
                    self.assertEqual(mined(rpc, rpc.pay(sender))["status"], "0x1")
                self.assertEqual(mined(rpc, kept)["status"], "0x1")


class OwnAuthorization(unittest.TestCase):
    def test_the_next_transactions_skip_the_nonce_that_it_uses(self):
        rpc = self.enterContext(Network(validators=1, rangers=0, like="anvil", automine=False)).clients[0]
        key = KEYS[0]
        grant = key.sign_authorization({"chainId": 31337, "address": CONTRACT, "nonce": 1})
        sent = [rpc("eth_sendRawTransaction", signed(key, to=key.address, maxFeePerGas=10 * GWEI, authorizationList=[grant]))]
        sent += [rpc.pay(DEV0), rpc.pay(DEV0)]
        self.assertEqual([rpc("eth_getTransactionByHash", one)["nonce"] for one in sent], ["0x0", "0x2", "0x3"])
        for _ in range(2):
            rpc("evm_mine")
        self.assertEqual([rpc("eth_getTransactionReceipt", one)["status"] for one in sent], ["0x1"] * 3)


class EmptyBlockPeriod(unittest.TestCase):
    def test_only_transactions_make_blocks_and_nobody_counts_as_silent(self):
        network = self.enterContext(Network(validators=4, rangers=1, blockTime="200ms", emptyBlockPeriod="1h"))
        rpc, ranger = network.clients[0], network.clients[-1]
        # More blocks than it takes to report a silent validator, each with an idle time of several block times before it.
        for _ in range(12):
            mined(rpc, rpc.pay())
            wait_until("an idle time", lambda: int(rpc("council_status")["headAgeMilliseconds"], 16) > 700)
        self.assertEqual([len(block(rpc, number)["transactions"]) for number in range(1, rpc.head("number") + 1)], [1] * 12)
        self.assertEqual([one["observed"] for one in ranger("ranger_conduct")], [[]] * 4)
        self.assertEqual(network.health(), ("healthy", set()))
        self.assertEqual(network.exit_code("status", "--check", "--rpc-url", network.url), 0)
        # A challenge period needs empty blocks, which the waiting command mines.
        network.run("inject", "double-commit", "--wait", "60s")

    def test_empty_blocks_follow_the_period(self):
        rpc = self.enterContext(Network(validators=1, rangers=0, blockTime="100ms", emptyBlockPeriod="2s")).clients[0]
        wait_until("three blocks", lambda: rpc.head("number") >= 3)
        times = [int(block(rpc, number)["timestamp"], 16) for number in (1, 2, 3)]
        self.assertGreaterEqual(min(later - earlier for earlier, later in itertools.pairwise(times)), 1)
