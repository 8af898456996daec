"""Runs the everyday commands and scenarios by URL alone."""

import json
import os
import signal
import unittest
from unittest.mock import patch

from nodes import Node
from support.network import Network
from support.remote import Machines, Remote

MNEMONIC = "abandon " * 11 + "about"
ALICE = "0x" + "a1" * 20
LOAD = ["load", "--tps", 4, "--duration", "1s", "--senders", 2]
PROGRESS = {"see": "progress", "blocks": 1, "within": "30s"}
QUIET = {"see": "nothing-flagged", "for": "300ms"}
DELAY = {"do": "delay", "links": "cn4", "by": "5ms", "expect": [QUIET]}
SEALED = {
    "do": "inject",
    "fault": "wrong-state-root",
    "level": "S",
    "expect": [
        {"see": "flagged", "kinds": ["EXEC"], "guilty": "sealers", "within": "30s"},
        {"see": "notice", "notice": "stopped-following", "within": "30s"},
    ],
}


def scenario(network, *steps, **keys):
    """Writes a scenario file, and returns the command that runs it."""
    path = network.directory / "scenario.json"
    path.write_text(json.dumps({"name": "a", "summary": "", "rangers": 1, "blockTime": "300ms", "steps": steps} | keys))
    return "run-scenario", path


def send(node, **fields):
    sent = node.ask("eth_sendTransaction", {"from": node.ask("eth_accounts")[0], "to": ALICE} | fields)
    node.wait("it has a receipt", lambda: node.ask("eth_getTransactionReceipt", sent))
    return sent


class OneChain(unittest.TestCase):
    def test_locked_accounts_of_another_mnemonic(self):
        with Network(council=1, rangers=1, mnemonic=MNEMONIC, unlockAccounts=False) as network:
            remote = Remote(network, network.nodes["rn1"].url)
            self.assertEqual(remote.json("fund", ALICE, "5 peb")["balance"], "5")
            self.assertEqual(remote.json("fund", 1, 1)["address"], network.json("fund", 1, 1)["address"])
            self.assertEqual(remote.json("mine")["height"] + 2, remote.json("mine", 2)["height"])
            for words in (["fund", 30, 1], ["vote", "block.gaslimit", 70_000_000], LOAD):
                self.assertEqual(remote.exit_code(*words), 2 if words is LOAD else 1)
                with patch.dict(os.environ, FIRETOWER_MNEMONIC=MNEMONIC):
                    remote.run(*words)

    def test_a_deep_trace(self):
        calls_itself = "0x5f5f5f5f5f305af1"
        with Network(council=1, rangers=1, alloc={ALICE: {"code": calls_itself}}) as network:
            sent = send(network.nodes["cn1"], gas=hex(500_000))
            network.wait()
            self.assertEqual(Remote(network, network.nodes["rn1"].url).run("trace", sent), network.run("trace", sent))

    def test_a_scenario_is_refused_untouched_or_runs_twice(self):
        with Network(rangers=1) as network:
            remote = Remote(network, network.url)
            heights = network.everywhere("eth_blockNumber")
            alive = {"see": "alive", "node": "cn1", "growthMax": 1 << 30, "for": "1s"}
            for step in (
                {"do": "kill", "nodes": ["cn2"]},
                {"do": "create-child", "child": "a"},
                {"do": "nothing", "expect": [alive]},
            ):
                self.assertFalse(remote.json(*scenario(network, DELAY, step), code=2)["green"])
            for keys in ({"validators": 5}, {"chainId": 7}, {"economy": True}, {"recoverByItself": True}):
                self.assertFalse(remote.json(*scenario(network, DELAY, **keys), code=2)["green"])
            for disturb, undo in (("delay cn1 1ms", "heal"), ("inject double-commit --height +99", "inject --cancel")):
                remote.run(*disturb.split())
                remote.json(*scenario(network, DELAY), code=2)
                remote.run(*undo.split())
            with patch.dict(os.environ, FIRETOWER_RPC_URL=network.url):
                network.run(*scenario(network, {"do": "nothing", "expect": [QUIET]}, validators=1))
            self.assertEqual(network.everywhere("eth_blockNumber"), heights)
            for _ in range(2):
                remote.run(*scenario(network, DELAY | {"height": 1}, SEALED, chainId=1337))
            self.assertEqual(network.nodes["cn1"].ask("council_links")["faults"], [])
            self.assertFalse(remote.json("recover")["recovered"])
            # The proofs and log lines of those runs meet no later expectation.
            for expectation in SEALED["expect"]:
                remote.json(
                    *scenario(network, {"do": "nothing", "expect": [expectation | {"within": "300ms"}]}), code=1
                )


class Features(unittest.TestCase):
    def test_scenarios_restore_nodes_that_share_no_file(self):
        with Network(rangers=1) as network, Machines(network):
            remote, node = Remote(network, network.url), network.nodes["cn1"]
            for _ in range(2):
                remote.run(*scenario(network, SEALED, {"do": "recover", "expect": [PROGRESS, QUIET]}))
                self.assertEqual(len(node.ask("council_members")["members"]), 4)
            repeated = {"do": "inject", "fault": "double-commit", "level": "C", "by": "cn2", "repeat": True}
            split = {"do": "partition", "sides": [["cn1", "cn2"], ["cn3", "cn4", "rn1"]]}
            process = remote.start(*scenario(network, repeated, split, DELAY | {"height": 999}))
            node.wait("links are cut", lambda: node.ask("council_links")["faults"])
            process.send_signal(signal.SIGINT)
            process.communicate()
            self.assertEqual(process.returncode, 130)
            remote.run(*scenario(network, {"do": "remove", "node": "cn3", "expect": [PROGRESS, QUIET]}))

    def test_a_child_chain(self):
        with (
            Network(council=1, rangers=1, mnemonic=MNEMONIC) as network,
            patch.dict(os.environ, FIRETOWER_MNEMONIC=MNEMONIC),
        ):
            (network.directory / "shop.json").write_text(json.dumps({"council": 1, "rangers": 1}))
            child = network.json("up", "--child", "shop", "--manifest", "shop.json", "--base-port", 0)
            node = Node(child["nodes"][0]["rpcUrl"])
            root, shop = Remote(network, network.url), Remote(network, node.url)
            self.assertEqual(root.json("fund", ALICE, "5 peb", "--child", "shop")["balance"], "5")
            self.assertEqual(shop.json("fund", ALICE, "5 peb")["balance"], "10")
            self.assertEqual(root.json("trace", send(node))["child"], "shop")
            root.run("vote", "block.gaslimit", 70_000_000, "--child", "shop")
            root.run("mine", "--child", "shop")
            # A child's node has no cheat codes, and passes none on.
            self.assertEqual(shop.exit_code("mine"), 1)
            root.run("bridge", "deploy")
            self.assertEqual(shop.json("bridge", "status", "--child", "shop")["state"], "open")

    def test_shards(self):
        with Network(council=1, rangers=1, shards=2, blockTime="1s") as network:
            remote = Remote(network, network.url)
            # No development account has that much, so it is deposited first.
            self.assertEqual(remote.json("fund", ALICE, 20_000)["routerBalance"], str(20_000 * 10**18))
            self.assertTrue(remote.json("trace", send(Node(remote.json("shards")["url"])))["success"])
            self.assertTrue(remote.json("shards", "pin", ALICE)["isPinned"])
            remote.run(*LOAD)
