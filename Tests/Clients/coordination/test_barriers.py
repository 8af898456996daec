"""Tests that commands and cheat codes return when they have taken effect. No test sleeps or asks twice."""

import json
import os
import re
import signal
import unittest
import urllib.request

import requests
from eth_account import Account

from support.client import DEADLINE
from support.constants import DEV0, DEV1, STRANGER
from support.network import Network

MINORITY = ("partition", "cn1", "/", "cn2,cn3,cn4,rn1")


def call_count(nodes, method):
    """How often these nodes have served the method."""
    metrics = "".join(requests.get(f"{node.url}/metrics", timeout=DEADLINE).text for node in nodes)
    return sum(map(int, re.findall(rf'^firetower_rpc_requests_total{{.*method="{method}".*}} (\d+)', metrics, re.MULTILINE)))


class Case(unittest.TestCase):
    def expect_balance(self, nodes, amount):
        self.assertEqual([int(node("eth_getBalance", STRANGER, "latest"), 16) for node in nodes], [amount] * len(nodes))


class IdleChain(Case):
    def test_a_rollback_waits_for_no_block_that_is_not_due(self):
        with Network(blockTime="0s", emptyBlockPeriod="3600s", council=1, rangers=0) as network:
            network.run("mine", 2)
            network.run("rollback", 1)
            self.assertEqual(network.everywhere("eth_blockNumber"), {'"0x1"'})

    def test_commands_request_the_blocks_that_they_await(self):
        with Network(blockTime="0s", emptyBlockPeriod="10s", rangers=1) as network:
            self.assertEqual(call_count(network.clients, "evm_mine"), 1)
            network.run("rollback", 0)
            self.assertEqual(call_count(network.clients, "evm_mine"), 2)
            self.assertEqual(network.everywhere("eth_blockNumber"), {'"0x1"'})
            network.run("inject", "wrong-state-root", "--wait", "30s")
            self.assertGreater(call_count(network.clients, "evm_mine"), 2)

    def test_commands_request_no_block_from_a_paced_chain(self):
        for manifest, interval in (({"blockTime": "200ms"}, None), ({"blockTime": "0s"}, 1)):
            with Network(rangers=1, **manifest) as network:
                if interval:
                    network.clients[0]("evm_setIntervalMining", interval)
                before = call_count(network.clients, "evm_mine") if interval else 0
                network.run("inject", "wrong-state-root", "--wait", "30s")
                network.run("recover", "--keep-validators")
                self.assertEqual(call_count(network.clients, "evm_mine"), before)


class Partitions(Case):
    def expect_the_later_cheat_code_to_win(self, batch_size):
        with Network(council=4, rangers=0) as network:
            cn1, _, cn3, _ = nodes = network.clients
            for amount in range(2, 10):
                network.run("partition", "cn1,cn2", "/", "cn3,cn4")
                cn1.batch([("anvil_setBalance", STRANGER, "0x1")] * batch_size)
                cn3("anvil_setBalance", STRANGER, hex(amount))
                network.run("heal")
                cn1("evm_mine")
                self.expect_balance(nodes, amount)

    def test_the_later_cheat_code_wins_on_an_idle_node(self):
        self.expect_the_later_cheat_code_to_win(batch_size=1)

    def test_the_later_cheat_code_wins_after_a_burst(self):
        """Only an optimized program is fast enough for its ids to be ahead of the clock."""
        self.expect_the_later_cheat_code_to_win(batch_size=1_000)


class Nodes(Case):
    def setUp(self):
        self.network = self.enterContext(Network(like="anvil", rangers=1))
        self.nodes = self.network.clients

    def test_only_the_side_with_a_quorum_can_revert(self):
        cn1, cn2, *_ = self.nodes
        snapshot = cn1("evm_snapshot")
        cn1("anvil_setBalance", STRANGER, 5)
        self.network.run(*MINORITY)
        for call in (("evm_revert", snapshot), ("evm_snapshot",)):
            self.assertEqual(cn1.answer(*call)["error"]["data"], "refused")
        self.expect_balance(self.nodes, 5)
        self.assertTrue(cn2("evm_revert", snapshot))
        self.expect_balance(self.nodes[1:], 0)
        self.assertEqual(cn1.answer("anvil_setBalance", STRANGER, 9)["error"]["data"], "incomplete")
        cn2("anvil_setBalance", STRANGER, 7)
        self.assertEqual(self.network.wait(), {"cn1": "partitioned"})
        self.network.run("heal")
        self.expect_balance(self.nodes, 7)

    def test_a_node_that_returns_has_what_it_missed(self):
        cn1, cn2, *_ = self.nodes
        for command in (MINORITY, ("pause", "cn1"), ("stop", "rn1"), ("heal",)):
            self.network.run(*command)
        cn2("anvil_setBalance", STRANGER, hex(10**18))
        cn2("anvil_impersonateAccount", STRANGER)
        self.assertEqual(self.network.wait(), {"cn1": "paused", "rn1": "stopped"})
        self.network.run("resume", "cn1")
        self.expect_balance([cn1], 10**18)
        self.network.run("start", "rn1")
        self.expect_balance(self.nodes, 10**18)
        self.assertIsNotNone(self.nodes[-1].pay(STRANGER))

    def test_a_paused_node_is_not_asked_and_is_awaited_again_once_it_runs(self):
        cn1, *_, ranger = self.nodes
        pid = next(node["pid"] for node in self.network.json("status") if node["name"] == "rn1")
        before = call_count([ranger], "council_position")
        for amount in range(0, 600, 200):
            # No command tells the nodes about these signals.
            os.kill(pid, signal.SIGSTOP)
            self.assertEqual(cn1.batch([("anvil_setBalance", STRANGER, amount + step) for step in range(100)]), [None] * 100)
            cn1.pay()
            os.kill(pid, signal.SIGCONT)
            cn1("anvil_addBalance", STRANGER, 1)
            self.expect_balance(self.nodes, amount + 101)
        # A node that is still catching up may be asked a few times.
        self.assertLess(call_count([ranger], "council_position") - before, 100)

    def test_a_batch_of_cheat_codes_is_read_in_order_and_survives_a_crash(self):
        calls = [call for amount in range(50) for call in (("anvil_setBalance", STRANGER, amount), ("eth_getBalance", STRANGER, "latest"))]
        self.assertEqual(self.nodes[0].batch(calls)[1::2], [hex(amount) for amount in range(50)])
        for node in self.network.json("status"):
            os.kill(node["pid"], signal.SIGKILL)
        self.network.run("down")
        self.network.run("up")
        self.expect_balance(self.nodes, 49)

    def test_a_delay_that_can_stall_the_chain_causes_a_warning(self):
        for words, warns in ("all 4s", False), ("rn1 6s", False), ("all 5s", True), ("all 4s --jitter 2s", True):
            process = self.network.start("delay", *words.split())
            _, errors = process.communicate()
            self.assertEqual((process.returncode, bool(errors)), (0, warns), words)

    def test_commands_avoid_a_node_behind_very_slow_links(self):
        self.network.run("delay", "cn1", "10s")
        self.nodes[1]("anvil_setBalance", STRANGER, 5)
        self.assertEqual(self.network.wait(), {"cn1": "partitioned"})
        self.network.run("rollback", "0")
        self.expect_balance(self.nodes[1:], 0)

    def test_a_revert_does_not_need_the_node_that_took_the_snapshot(self):
        cn1, cn2, *_ = self.nodes
        cn1("anvil_setBalance", STRANGER, 5)
        snapshot = cn1("evm_snapshot")
        cn1.pay()
        self.network.run("pause", "cn1")
        self.assertTrue(cn2("evm_revert", snapshot))
        self.expect_balance(self.nodes[1:], 5)

    def test_a_snapshot_at_a_slow_node_has_the_confirmed_blocks(self):
        cn1, *_, ranger = self.nodes
        self.network.run("delay", "rn1", "700ms")
        cn1.pay()
        self.assertTrue(cn1("evm_revert", ranger("evm_snapshot")))
        self.expect_balance(self.nodes, 1)

    def test_kept_transactions_and_cheat_codes_keep_their_order_across_a_restart(self):
        cn1 = self.nodes[0]
        first = cn1.pay(DEV0, maxPriorityFeePerGas=hex(10**9))
        cn1("anvil_setBalance", STRANGER, 10)
        second = cn1.pay(DEV1, maxPriorityFeePerGas=hex(9 * 10**9))
        self.network.run("rollback", "0", "--keep-transactions")
        self.expect_balance(self.nodes, 11)
        cn1("evm_setAutomine", False)
        for command in (("rollback", "0", "--keep-transactions"), ("down",), ("up",)):
            self.network.run(*command)
        cn1("evm_mine")
        self.expect_balance(self.nodes, 11)
        self.assertEqual([cn1("eth_getTransactionReceipt", sent)["blockNumber"] for sent in (first, second)], ["0x1", "0x2"])

    def test_a_validator_that_missed_the_discarded_blocks_cannot_reorder_them(self):
        cn1 = self.nodes[0]
        self.network.run("stop", "cn2")
        for turn in range(5):
            cn1("anvil_setBalance", STRANGER, 10 * turn)
            cn1.pay()
        cn1("evm_setAutomine", False)
        for command in (("rollback", "0", "--keep-transactions"), ("start", "cn2")):
            self.network.run(*command)
        cn1("evm_mine")
        # A block shows the cheat codes that were called while it was the head.
        self.assertEqual([int(cn1("eth_getBalance", STRANGER, hex(height)), 16) for height in range(1, 6)], [10, 20, 30, 40, 41])

    def test_mining_and_dropping_cover_what_a_slow_node_has_accepted(self):
        cn1, *_, ranger = self.nodes
        cn1("evm_setAutomine", False)
        self.network.run("delay", "rn1", "700ms")
        ranger.pay()
        cn1("evm_mine")
        self.expect_balance(self.nodes, 1)
        ranger.pay()
        cn1("anvil_dropAllTransactions")
        cn1("evm_mine")
        self.expect_balance(self.nodes, 1)

    def test_an_absent_validator_cannot_bring_back_a_dropped_transaction(self):
        cn1, _, _, cn4, _ = self.nodes
        cn1("evm_setAutomine", False)
        fees = {"maxFeePerGas": hex(10**12), "maxPriorityFeePerGas": hex(10**9)}
        for leave, comes_back in ((("pause", "cn4"), [("resume", "cn4")]), (("stop", "cn4"), [("down",), ("up",)])):
            sent = cn4.pay(**fees)
            self.network.run("wait")
            self.network.run(*leave)
            self.assertEqual(cn1("anvil_dropTransaction", sent), sent)
            for command in comes_back:
                self.network.run(*command)
            cn1("anvil_mine", 4)
            self.expect_balance(self.nodes, 0)
        self.assertEqual(cn4.pay(**fees), sent)
        cn1("evm_mine")
        self.expect_balance(self.nodes, 1)
        self.network.run("status", "--check")

    def test_drops_cover_the_journal_of_a_stopped_validator(self):
        cn1, _, _, cn4, _ = self.nodes
        cn1("evm_setAutomine", False)
        self.network.run("partition", "cn4", "/", "cn1,cn2,cn3,rn1")
        cn4.pay()
        self.network.run("stop", "cn4")
        self.network.run("heal")
        cn1("anvil_dropAllTransactions")
        # A load takes along what absent nodes have pending.
        cn1("anvil_loadState", cn1("anvil_dumpState"))
        self.network.run("up")
        cn1("anvil_mine", 4)
        self.expect_balance(self.nodes, 0)

    def test_a_node_that_is_cut_off_promises_nothing_and_overwrites_nothing(self):
        cn1, cn2, *_ = self.nodes
        cn1("evm_setAutomine", False)
        sent = cn1.pay(to=DEV1)
        self.network.run(*MINORITY)
        for call in (("anvil_dropTransaction", sent), ("anvil_setBalance", STRANGER, 1)):
            self.assertEqual(cn1.answer(*call)["error"]["data"], "incomplete")
        cn2("anvil_setBalance", STRANGER, 2)
        cn2("evm_mine")
        for command in (("restart", "cn1"), ("heal",), ("restart", "cn1")):
            self.network.run(*command)
        self.expect_balance(self.nodes, 2)
        cn1("evm_mine")
        self.expect_balance(self.nodes, 2)

    def test_a_transaction_is_dropped_from_the_replay_queue_of_a_stopped_validator(self):
        cn1 = self.nodes[0]
        sent = cn1.pay()
        cn1.pay(DEV1)
        cn1("evm_setAutomine", False)
        self.network.run("rollback", "0", "--keep-transactions")
        self.network.run("stop", "cn2")
        self.assertEqual(cn1("anvil_dropTransaction", sent), sent)
        self.network.run("start", "cn2")
        cn1("anvil_mine", 4)
        self.expect_balance(self.nodes, 1)

    def test_commands_fail_without_an_answer(self):
        self.network.run("delay", "rn1", "3s")
        self.nodes[0].pay()
        self.assertEqual(self.network.exit_code("wait", "--timeout", "200ms"), 2)
        self.network.run("down")
        self.assertEqual([self.network.exit_code(name) for name in ("recover", "wait", "heal")], [1, 2, 1])


class Order(unittest.TestCase):
    def test_a_small_batch_of_gossip_does_not_overtake_a_large_one(self):
        """Paused validators receive both batches at once. Each validator proposes one block."""
        network = self.enterContext(Network(rangers=0, transactionOrder="fifo"))
        node, others = network.clients[0], ("cn2", "cn3", "cn4")
        node("evm_setAutomine", False)

        def transfers(count):
            sender = Account.create()
            node("anvil_setBalance", sender.address, hex(10**20))
            fields = {"to": sender.address, "gas": 21_000, "gasPrice": 10**12, "chainId": int(node("eth_chainId"), 16)}
            return [sender.sign_transaction(fields | {"nonce": nonce}) for nonce in range(count)]

        for _ in range(4):
            batches = [transfers(50), transfers(1)]
            for name in others:
                network.run("pause", name)
            for batch in batches:
                call = {"jsonrpc": "2.0", "id": 1, "method": "eth_sendRawTransaction"}
                calls = [call | {"params": [signed.raw_transaction.to_0x_hex()]} for signed in batch]
                requests.post(node.url, json=calls, timeout=DEADLINE).raise_for_status()
                network.wait()
            for name in others:
                network.run("resume", name)
            node("evm_mine")
            sealed = node("eth_getBlockByNumber", "latest", False)["transactions"]
            self.assertEqual(sealed, [signed.hash.to_0x_hex() for batch in batches for signed in batch])


class Services(Case):
    def test_a_silent_gateway_is_late_and_a_killed_one_is_absent(self):
        network = self.enterContext(Network(council=1, rangers=0))
        gateway = self.enterContext(network.start("gateway", "--port", 0))
        self.addCleanup(gateway.kill)
        gateway.stdout.readline()
        self.assertEqual(network.wait(), {})
        gateway.send_signal(signal.SIGSTOP)
        self.assertEqual(network.exit_code("wait", "--timeout", "3s"), 2)
        gateway.kill()
        gateway.wait()
        self.assertEqual(network.wait(), {"the gateway": "stopped"})

    def test_a_hub_answers_a_close_inside_a_time_jump(self):
        network = self.enterContext(Network(like="anvil", council=1, rangers=0))
        [rpc] = network.clients
        network.run("channel", "up")
        network.run("channel", "pay", "alice", "hub1", "10")
        rpc("evm_setAutomine", False)

        def service(name):
            return next(node for node in rpc("channel_nodes") if node["name"] == name)

        close = urllib.request.Request(service("alice")["url"] + "/v1/channels/hub1/close", json.dumps({"force": True}).encode())
        urllib.request.urlopen(close, timeout=DEADLINE).close()
        rpc("hardhat_mine", hex(1_000))
        rpc("hardhat_mine", hex(5))
        [settled] = [channel for channel in service("hub1")["status"]["channels"] if channel["state"] == "settled"]
        self.assertEqual(int(settled["net"]), 10 * 10**18)
