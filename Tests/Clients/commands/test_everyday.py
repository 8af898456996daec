"""Checks that the everyday commands and the Python package work with shards, child chains and services."""

import json
import os
import re
import subprocess
import unittest
from unittest import mock

import firetower

from support.client import Client, poll_command, wait_until
from support.constants import FRIEND, KLAY
from support.network import REAL_TIME, Network
from support.sharded import ShardedNetwork
from support.vyper_contracts import compiled, deploy


def through_package(network):
    firetower.program = lambda: str(network.program)
    return firetower.Network(network.folder)


def services(network):
    return {service["name"]: service["state"] for service in network.json("status")[0]["services"]}


class Shards(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.network = ShardedNetwork(shards=2, council=1, rangers=1, **REAL_TIME).__enter__()
        cls.addClassCleanup(cls.network.__exit__)
        cls.router = Client(cls.network.router.url)

    def test_the_faucet_reports_what_the_router_shows(self):
        for count, place in enumerate(([], ["--child", "shard1"], ["--child", "shard2"]), 1):
            self.assertEqual(int(self.network.json("fund", FRIEND, 5, *place)["routerBalance"]), count * 5 * KLAY)
        self.assertEqual(int(self.network.json("fund", FRIEND, 1, "--root-only")["balance"]), 6 * KLAY)
        # More than any development account has.
        self.assertEqual(int(self.network.json("fund", FRIEND, 10**6)["balance"]), (10**6 + 6) * KLAY)
        self.assertEqual(self.router("eth_getBalance", FRIEND, "latest"), hex((10**6 + 15) * KLAY))

    def test_a_moving_sender_can_estimate_a_payment(self):
        sender, *others = self.router("eth_accounts")[::-1]
        for _ in range(2):
            source = self.network.home(sender)
            neighbor = next(one for one in others if self.network.home(one) == source)
            with self.network.start("shards", "move", sender, "--to", 3 - source) as move:
                while move.poll() is None:
                    self.assertEqual(self.router("eth_estimateGas", {"from": sender, "to": neighbor, "value": "0x1"}), hex(21_000))
            self.assertEqual(move.returncode, 0)

    def test_a_call_that_fails_on_another_shard_is_traced_as_failed(self):
        contract = deploy(self.network.router, compiled("x: public(uint256)")).address
        sender = next(one for one in self.router("eth_accounts") if self.network.home(one) != self.network.home(contract))
        sent = self.router("eth_sendTransaction", {"from": sender, "to": contract, "gas": hex(100_000), "data": "0x12345678"})
        self.assertEqual(self.network.router.receipt(sent)["status"], 0)
        trace = self.network.json("trace", sent)
        self.assertEqual((trace["success"], trace["child"]), (False, f"shard{self.network.home(sender)}"))

    def test_a_gateway_serves_the_router(self):
        with self.network.start("gateway", "--router", "--port", 0) as gateway:
            try:
                self.assertEqual(Client(re.search(r"http://[\d.:]+", gateway.stdout.readline())[0])("eth_chainId"), self.router("eth_chainId"))
            finally:
                gateway.terminate()

    def test_the_package_finds_and_restarts_the_router(self):
        network = through_package(self.network)
        with network.isolated():
            network.kill("router")
            self.assertEqual(services(self.network), {"shards-router": "stopped"})
        self.assertEqual(network.rpc("eth_chainId", node="router"), hex(network.router_chain_id))

    def test_a_shard_votes(self):
        self.network.run("vote", "block.gaslimit", 50_000_000, "--child", "shard1")
        wait_until("the limit applies", lambda: self.network.ranger(1).eth.get_block("latest")["gasLimit"] == 50_000_000)

    def test_the_chains_of_a_tree_share_no_port(self):
        (self.network.directory / "large.json").write_text('{"shards": 16, "validators": 100, "rangers": 100, "basePort": 26019}')
        with mock.patch.dict(os.environ, FIRETOWER_PORTS="26000-28999"):
            self.network.run("prepare", "--manifest", "large.json", "--dir", "large")
        ports = [node["rpc"] for path in (self.network.directory / "large").rglob("network.json") for node in json.loads(path.read_text())["nodes"]]
        self.assertEqual(len(set(ports)), 200 + 16 * 7)


class PlasmaOnShard(unittest.TestCase):
    def test_a_coin_that_was_paid_can_exit(self):
        with ShardedNetwork(shards=2, council=1, rangers=1, **REAL_TIME) as network:
            for line in ("up --force", "deposit alice 2", "pay alice bob 2"):
                network.run("plasma", *line.split(), "--child", "shard1")
            for service in network.json("plasma", "status", "--child", "shard1"):
                network.json("shards", "move", service["status"]["account"], "--to", 2, code=1)
            shard, contract = Client(network.ranger(1).url), network.json("plasma", "status", "--child", "shard1")[0]["status"]["contract"]
            wait_until("the contract holds the coin", lambda: shard("eth_getBalance", contract, "latest") == hex(2 * KLAY))
            network.run("plasma", "exit", "bob", "--all", "--no-wait", "--child", "shard1")
            wait_until("the contract has paid", lambda: shard("eth_getBalance", contract, "latest") == "0x0")


class Supervised(unittest.TestCase):
    def test_status_finds_a_node_that_was_started_by_hand(self):
        with Network(council=1, rangers=0, **REAL_TIME) as network:
            network.run("down")
            self.assertEqual(network.exit_code("status", "--check"), 1)
            with subprocess.Popen([network.program, "run", "--config", network.folder / "cn1/config.json"], stderr=subprocess.DEVNULL) as node:
                try:
                    poll_command("status finds the node healthy", lambda: network.exit_code("status", "--check") == 0)
                finally:
                    node.terminate()


class ChildAndServices(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.network = Network(council=1, rangers=0, **REAL_TIME).__enter__()
        cls.addClassCleanup(cls.network.__exit__)
        for line in ("up --child shop --validators 1 --rangers 1 --block-time 500ms", "channel up --empty", "channel add alice", "plasma up"):
            cls.network.run(*line.split())

    def test_a_shared_name_needs_the_feature(self):
        self.network.json("kill", "alice", code=64)
        self.assertEqual({line.split(" | ")[0] for line in self.network.run("logs", "alice").splitlines()}, {"channel-alice", "plasma-alice"})
        self.network.run("stop", "plasma-alice")
        self.assertEqual([name for name, state in services(self.network).items() if state != "running"], ["plasma-alice"])
        self.assertEqual(self.network.json("start", "plasma-alice")["state"], "running")

    def test_a_child_with_a_used_chain_id_is_not_created(self):
        for used in (1337, 1338):
            self.network.json("up", "--child", "twin", "--chain-id", used, code=1)
        self.assertEqual(self.network.json("status")[0]["childChains"], ["shop"])

    def test_a_childs_transaction_is_traced_from_the_root(self):
        shop = through_package(self.network).child("shop")
        sent = shop.rpc("eth_sendTransaction", {"from": shop.accounts[0].address, "to": FRIEND})
        wait_until("it is in a block", lambda: shop.rpc("eth_getTransactionReceipt", sent))
        self.network.run("wait", "--child", "shop")
        self.assertEqual(self.network.json("trace", sent)["child"], "shop")

    def test_an_isolated_test_leaves_every_process_running(self):
        with through_package(self.network).isolated() as network:
            network.kill("tower")
            network.run("pause", "bob")
            network.child("shop").kill("rn1")
        self.assertEqual(set(services(self.network).values()), {"running"})
        self.assertEqual({node["state"] for node in self.network.json("status", "--child", "shop")}, {"running"})
