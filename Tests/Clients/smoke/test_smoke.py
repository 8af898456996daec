"""One short scenario for each feature, on real processes. The scenarios of a class share a network."""

import json
import unittest
import urllib.request

from web3 import Web3

from nodes import Node
from support.client import Client, wait_until
from support.constants import DEV0, KLAY
from support.court_programs import ECHO
from support.gateways import gateway
from support.network import Network
from support.paths import REPOSITORY
from support.sharded import REGISTRY, ShardedNetwork
from support.vyper_contracts import deploy

# Stored, because the default run does not install Vyper. test_token.py compares it with the compiler's output.
TOKEN = json.loads((REPOSITORY / "Tests/Clients/smoke/token.json").read_bytes())


def account(number):
    """An address that only one scenario uses."""
    return Web3.to_checksum_address(f"0x{number:040x}".replace("0x00", "0x5a"))


def deploy_token(node):
    return deploy(node, TOKEN, "Gold", "GOLD", 0, 1_000)


class MinedOnRequest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.network = cls.enterClassContext(Network(council=4, rangers=1))
        cls.node, cls.rpc = cls.network.nodes["cn1"], Client(cls.network.url)

    def tearDown(self):
        self.assertEqual((self.network.wait(), self.network.faults()), ({}, []))

    def balances(self, address):
        self.network.wait()
        return {node.eth.get_balance(address) for node in self.network.nodes.values()}

    def test_a_contract_call_reaches_the_ranger_and_can_be_traced(self):
        token = deploy_token(self.node)
        sent = token.functions.transfer(account(1), 7).transact({"from": self.node.eth.accounts[0]})
        [event] = token.events.Transfer().process_receipt(self.network.nodes["rn1"].receipt(sent))
        self.assertEqual(list(event["args"].values())[1:], [account(1), 7])
        self.assertTrue(self.network.json("trace", sent.to_0x_hex())["success"])

    def test_a_revert_undoes_cheat_codes_on_every_node(self):
        snapshot = self.rpc("evm_snapshot")
        self.network.set_balance(account(2), 5)
        self.assertEqual(self.balances(account(2)), {5})
        self.assertTrue(self.rpc("evm_revert", snapshot))
        self.assertEqual(self.balances(account(2)), {0})

    def test_a_killed_validator_is_reported_and_catches_up(self):
        self.network.run("kill", "cn4")
        self.assertEqual(self.network.health()[0], "degraded")
        self.node.receipt(self.rpc.pay(to=account(3)))
        self.network.run("start", "cn4")
        self.assertEqual(self.balances(account(3)), {1})

    def test_a_fee_payer_lets_an_account_without_klay_pay_in_stablecoins(self):
        for line in ("up", "mint 100", "pay 20 10"):
            self.network.run("reserve", *line.split())
        paid = self.network.json("reserve", "pay", 21, 4, "--account", 20)
        self.assertEqual((paid["feePayer"].lower(), paid["recipientBalance"]), (DEV0, str(4 * KLAY)))

    def test_the_dogecoin_bridge_posts_a_task_for_each_header(self):
        self.network.run("example", "dogecoin")
        self.network.run("dogecoin", "deploy", "--checkpoint", "dogecoin/checkpoint.hex", "--payee", "0x51")
        self.network.json("dogecoin", "submit", "dogecoin/headers.hex", "--timeout", 0, code=2)
        self.assertEqual(len(self.network.json("dogecoin", "status")["pendingTasks"]), 3)

    def test_a_channel_payment_crosses_a_hub(self):
        self.network.run("channel", "up")
        self.addCleanup(self.network.run, "channel", "down")
        self.network.run("channel", "pay", "alice", "bob", 1)
        [bob] = [node["status"] for node in self.network.json("channel", "status") if node["name"] == "bob"]
        self.assertEqual(sum(int(channel["net"]) for channel in bob["channels"]), KLAY)

    def test_a_gateway_lags_as_configured(self):
        self.rpc("anvil_mine", "0x5")
        with gateway(self.network.program, "--upstream", self.network.url, "--fault", "lag blocks=3 rate=100%") as provider:
            self.assertEqual(provider.eth.block_number, self.node.eth.block_number - 3)

    def test_anvil_forks_the_network_and_leaves_it_unchanged(self):
        self.node.receipt(self.rpc.pay(to=account(4)))
        options = ["--port", 0, "--validators", 1, "--rangers", 0, "--fork-url", self.network.url, "--fork-cache", "fork.sqlite"]
        process = self.network.start("anvil", *options)
        self.addCleanup(process.communicate)
        self.addCleanup(process.terminate)
        fork = Node("http://" + next(line for line in process.stdout if line.startswith("Listening on ")).split()[-1])
        fork.receipt(Client(fork.url).pay(to=account(4)))
        self.assertEqual((fork.eth.get_balance(account(4)), self.balances(account(4))), (2, {1}))

    def test_an_audit_executes_the_same_chain(self):
        height = self.node.receipt(self.rpc.pay(to=account(5)))["blockNumber"]
        process = self.network.start(
            "follow", self.network.url, "--genesis", self.network.folder / "genesis.json", "--dir", "audit", "--listen", "127.0.0.1:0")
        self.addCleanup(process.communicate)
        self.addCleanup(process.terminate)
        audit = Node(next(line for line in process.stderr if "serving JSON-RPC" in line).split()[-1])
        audit.reach(height)
        self.assertEqual(audit.eth.get_balance(account(5)), 1)

    def test_the_dashboard_is_served(self):
        with urllib.request.urlopen(f"{self.network.url}/main.js") as response:
            self.assertEqual(response.read(), (REPOSITORY / "Sources/Process/Page/Files/main.js").read_bytes())


class WithChallengePeriods(unittest.TestCase):
    """These features wait for blocks to pass."""

    @classmethod
    def setUpClass(cls):
        cls.network = cls.enterClassContext(Network(council=1, rangers=1, blockTime="250ms"))
        cls.node = cls.network.nodes["cn1"]

    def test_the_court_returns_the_result_of_a_task(self):
        (self.network.directory / "echo.wasm").write_bytes(ECHO)
        task = self.network.json("task", "post", "echo.wasm", "--input", "0xc0ffee", "--solve", "--challenge-period", 4)
        self.assertEqual(task["output"], "0xc0ffee")

    def test_a_plasma_coin_is_paid_and_exits(self):
        self.addCleanup(self.network.run, "plasma", "down")
        for line in ("up", "deposit alice 2", "pay alice bob 2"):
            self.network.run("plasma", *line.split())
        self.assertEqual(self.network.json("plasma", "exit", "bob", "--all")["amount"], str(2 * KLAY))

    def test_tokens_cross_to_a_child_chain_and_return_in_a_forced_exit(self):
        self.network.run("up", "--child", "shop", "--validators", 1, "--rangers", 1, "--block-time", "250ms", "--base-port", 0)
        self.network.run("bridge", "deploy")
        token = deploy_token(self.node)
        balance = token.functions.balanceOf(self.node.eth.accounts[0])
        self.network.run("bridge", "send", token.address, 100, "--to", "child")
        self.assertEqual(balance.call(), 900)
        # An invalid block of its only validator freezes the child.
        self.network.run("inject", "hidden-mint", "--level", "S", "--child", "shop")
        [abi] = [one["abi"] for one in self.node.ask("council_contracts") if one["name"] == "ChainRegistry"]
        child = self.node.eth.contract(REGISTRY, abi=abi).functions.child(self.node.eth.chain_id + 1)
        wait_until("the child is frozen", lambda: child.call()[5])
        self.network.run("reset", "--child", "shop")
        self.assertEqual(balance.call(), 1_000)

    def test_the_council_votes(self):
        self.network.run("vote", "block.gaslimit", 50_000_000)
        wait_until("the limit applies", lambda: self.node.eth.get_block("latest")["gasLimit"] == 50_000_000)

    def test_a_scenario_sees_a_double_vote_slashed(self):
        step = {"do": "inject", "fault": "double-commit", "level": "C", "by": "cn3"}
        step["expect"] = [{"see": "slashed", "nodes": ["cn3"], "within": "60s"}]
        scenario = {"name": "smoke", "summary": "", "economy": True, "rangers": 1, "blockTime": "400ms", "steps": [step]}
        (self.network.directory / "slashing.json").write_text(json.dumps(scenario), encoding="utf-8")
        self.assertEqual([finding["met"] for finding in self.network.json("run-scenario", "slashing.json")["findings"]], [True])


class Shards(unittest.TestCase):
    def test_a_transfer_crosses_shards(self):
        network = self.enterContext(ShardedNetwork(shards=2, council=1, rangers=1, blockTime="500ms"))
        recipient = next(one for one in map(account, range(64)) if network.home(one) != network.home(DEV0))
        self.assertEqual(network.router.receipt(Client(network.router.url).pay(to=recipient))["status"], 1)
        self.assertEqual(network.router.eth.get_balance(recipient), 1)
