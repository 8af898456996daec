"""For each way in which a chain or a node stops moving, runs the command that Firetower advises, and checks that it moves again."""

import json
import re
import shlex
import shutil
import subprocess
import unittest

from support.client import Client, mined, poll_command, wait_until
from support.constants import STRANGER
from support.network import Network
from support.ports import free_port


class Case(unittest.TestCase):
    def start(self, **manifest):
        self.network = self.enterContext(Network(**{"blockTime": "250ms"} | manifest))
        self.rpc = self.network.clients[0]

    def said(self, *words, code=0):
        process = self.network.start(*words)
        text = "".join(process.communicate())
        self.assertEqual(process.returncode, code, text)
        return text

    def follow(self, text, command):
        """Runs the first command of that name that the text advises, and returns its output."""
        advised = [shlex.split(line)[1:] for line in re.findall(r"`([^`]+)`", text) + re.findall(r": (\S+ [^`\n]+)$", text, re.MULTILINE)]
        words = next((words for words in advised if words[:1] == [command]), None)
        self.assertIsNotNone(words, text)
        return self.said(*words)

    def assert_moves(self, node=None):
        node = node or self.rpc
        height = node.head("number")
        wait_until("new blocks", lambda: node.head("number") > height + 2)

    def is_live(self):
        return self.network.json("status")[0]["chain"]["goesOn"]

    def council_size(self):
        return len(self.rpc("council_members")["members"])

    def run_by_hand(self, config):
        process = self.network.start("run", "--config", config, stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        node = Client("http://" + json.loads(config.read_text("utf-8"))["rpc"])

        def responds():
            try:
                return node("eth_chainId")
            except OSError:
                return None

        wait_until("the node responds", responds)
        return node


class Quorum(Case):
    def test_a_removal_that_would_break_the_quorum_is_refused(self):
        for way_out, size in (("start", 3), ("remove", 2)):
            with self.subTest(way_out), Network(validators=5, rangers=0, blockTime="250ms") as self.network:
                self.rpc = self.network.clients[0]
                self.network.run("stop", "cn5")
                self.network.run("remove", "cn4")
                refusal = self.said("remove", "cn3", code=1)
                self.assertEqual((self.council_size(), (self.network.folder / "cn3/key").exists()), (4, True))
                self.follow(refusal, way_out)
                self.network.run("remove", "cn3")
                self.assert_moves()
                self.assertEqual(self.council_size(), size)

    def test_a_validator_behind_a_partition_does_not_count_for_a_removal(self):
        self.start(validators=4, rangers=1)
        self.network.run("partition", "cn1,cn2,cn3,rn1", "/", "cn4")
        refusal = self.said("remove", "rn1", "cn2", code=1)
        self.assertEqual([(self.network.folder / name / "key").exists() for name in ("rn1", "cn2")], [True, True])
        self.follow(refusal, "heal")
        self.network.run("remove", "cn2")
        self.assert_moves()
        self.assertEqual(self.council_size(), 3)

    def test_a_quorum_that_is_lost_with_its_directories(self):
        self.start(validators=4, rangers=1)
        sent = mined(self.rpc, self.rpc.pay())
        self.said("recover", "--without", "cn4", code=1)
        for name in ("cn3", "cn4"):
            self.network.run("kill", name)
            shutil.rmtree(self.network.folder / name)
        self.said("recover", "--without", "cn4", code=1)
        self.said("snapshot", "save", "lost", code=1)
        self.follow(self.said("status"), "recover")
        self.assert_moves()
        self.assertEqual(self.rpc("eth_getTransactionReceipt", sent["transactionHash"]), sent)
        self.network.run("down")
        self.network.run("up")
        self.assertEqual((self.network.health(), self.council_size()), (("healthy", set()), 2))

    def test_a_stopped_validator_is_started_when_it_is_added_again(self):
        self.start(validators=2, rangers=0)
        self.network.run("kill", "cn2")
        self.follow(self.said("recover", "--without", "cn2"), "add")
        self.assert_moves()
        self.assertEqual(self.council_size(), 2)

    def test_a_forged_block_is_not_kept_if_the_honest_nodes_are_lost(self):
        self.start(validators=4, rangers=1)
        injected = self.network.json("inject", "hidden-mint", "--node", "cn1", "--wait", "60s")
        nodes = dict(zip(("cn1", "cn2", "cn3", "cn4"), self.network.clients, strict=False))
        [honest] = wait_until("a halt", lambda: [name for name, node in nodes.items() if node("council_status")["stopped"]])
        wait_until("a proof at the proposer", lambda: self.rpc("ranger_getFaults"))
        lost = [honest, next(name for name in nodes if name not in ("cn1", honest))]
        self.network.run("kill", lost[1])
        self.said("recover", "--without", ",".join(lost), "--dry-run", code=1)
        for name in (honest, "rn1"):
            self.network.run("kill", name)
        shutil.rmtree(self.network.folder / "rn1")
        result = self.network.json("recover", "--keep-validators", "--without", ",".join(lost))
        self.assertEqual((result["height"], sorted(result["removed"])), (injected["height"] - 1, sorted(lost)))
        self.assert_moves()

    def test_a_recovery_does_not_leave_the_chain_to_a_lost_validator(self):
        self.start(validators=4, rangers=1)
        self.network.run("inject", "hidden-mint", "--colluders", "cn1,cn2,cn3", "--wait", "60s")
        self.network.run("kill", "cn4")
        shutil.rmtree(self.network.folder / "cn4")
        self.said("recover", "--dry-run", code=1)
        self.follow(self.said("recover", code=1), "recover")
        self.assert_moves(self.network.clients[-1])
        self.assertEqual(self.council_size(), 3)

    def test_a_base_fee_that_no_block_reward_pays_is_voted_down_again(self):
        self.start(validators=4, rangers=0)
        self.network.run("vote", "kip71.lowerboundbasefee", 10**24)
        wait_until("the high base fee", lambda: self.rpc.head("baseFeePerGas") == 10**24)
        self.network.run("vote", "kip71.lowerboundbasefee", 0)
        wait_until("a lower base fee", lambda: self.rpc.head("baseFeePerGas") < 10**24)

    def test_a_vote_that_nobody_can_pay_names_the_base_fee(self):
        self.start(validators=1, rangers=0, development=False)
        self.network.run("vote", "kip71.lowerboundbasefee", 10**24)
        wait_until("the high base fee", lambda: self.rpc.head("baseFeePerGas") == 10**24)
        self.assertIn(str(10**24), self.said("vote", "kip71.lowerboundbasefee", "0", code=1))

    def test_a_lost_directory_stops_no_command_halfway(self):
        self.start(validators=4, rangers=1)
        self.network.run("kill", "cn1")
        shutil.rmtree(self.network.folder / "cn1")
        self.network.run("add", "ranger")
        self.network.run("remove", "rn1")
        self.assertEqual((self.network.folder / "rn1").exists(), False)
        self.network.run("down")
        before = (self.network.folder / "cn2/config.json").read_bytes()
        refusal = self.said("up", "--block-time", "1s", code=1)
        self.assertEqual((self.network.folder / "cn2/config.json").read_bytes(), before)
        for name in ("cn2", "cn3", "cn4"):
            self.network.run("start", name)
        self.follow(refusal, "remove")
        self.network.run("up")
        self.assert_moves(self.network.clients[0])

    def test_an_injection_into_a_removed_validator(self):
        self.start(validators=4, rangers=1)
        self.network.run("inject", "hidden-mint", "--node", "cn4", "--wait", "60s")
        self.network.run("recover")
        self.follow(self.said("inject", "double-commit", "--node", "cn4", code=1), "add")
        self.assertEqual(self.council_size(), 2)


class Nodes(Case):
    def test_a_node_with_another_genesis(self):
        self.start(validators=1, rangers=1)
        config = self.network.folder / "rn1/config.json"
        original = config.read_text("utf-8")
        genesis = json.loads((self.network.folder / "genesis.json").read_text("utf-8"))
        genesis["alloc"][STRANGER] = next(iter(genesis["alloc"].values()))
        (self.network.folder / "other.json").write_text(json.dumps(genesis), "utf-8")
        config.write_text(json.dumps(json.loads(original) | {"genesis": "../other.json"}), "utf-8")
        self.assertIn("resync rn1", self.said("resync", "rn1", code=1))
        ranger = self.network.clients[1]
        refusals = wait_until("a refusal", lambda: ranger("council_status").get("refusals"))
        self.assertEqual([one["peer"] for one in refusals], json.loads(original)["peers"])
        self.assertEqual(self.network.health(), ("degraded", {"ranger.cutOff rn1"}))
        advice = self.said("status")
        self.assertIn(self.rpc("eth_getBlockByNumber", "0x0", False)["hash"], advice)
        config.write_text(original, "utf-8")
        self.follow(advice, "resync")
        self.assert_moves(ranger)
        self.assertNotIn("refusals", ranger("council_status"))

    def test_a_validator_that_was_started_by_hand(self):
        self.start(validators=2, rangers=1)
        self.network.run("stop", "cn2")
        self.assertFalse(self.is_live())
        self.run_by_hand(self.network.folder / "cn2/config.json")
        self.assert_moves()
        poll_command("health", lambda: self.network.health() == ("healthy", set()))
        for place in ((), ("--rpc-url", self.network.url)):
            self.assertEqual([node["state"] for node in self.network.json("status", *place)], ["running"] * 3)
        self.assertEqual(self.network.wait(), {})

    def test_a_check_by_the_url_of_a_stopped_node_has_checked_nothing(self):
        self.start(validators=1, rangers=0)
        self.network.run("down")
        self.said("status", "--check", "--rpc-url", self.network.url, code=2)


class OutsideRanger(Case):
    def setUp(self):
        self.start(validators=1, rangers=1)
        home = self.network.directory / "outsider"
        home.mkdir()
        # A key from another network, so that the ranger is in no roster.
        self.network.run("prepare", "--dir", "spare", "--validators", 1, "--rangers", 0)
        shutil.copy(self.network.directory / "spare/cn1/key", home)
        self.settings = json.loads((self.network.folder / "rn1/config.json").read_text("utf-8"))
        self.settings.pop("webSocket", None)
        self.settings |= {"name": "outsider", "genesis": str(self.network.folder / "genesis.json")}
        self.settings |= {key: f"127.0.0.1:{free_port()}" for key in ("rpc", "listen")}
        self.config = home / "config.json"

    def join(self, **settings):
        self.config.write_text(json.dumps(self.settings | settings), "utf-8")
        ranger = self.run_by_hand(self.config)
        self.assert_moves(ranger)
        return ranger

    def revert(self, ranger):
        snapshot = ranger("evm_snapshot")
        self.assert_moves(ranger)
        return ranger.answer("evm_revert", snapshot)

    def test_a_revert_with_a_key_of_its_own_is_refused_and_changes_nothing(self):
        ranger = self.join(decisionKey="0x" + "11" * 32)
        self.assertIn("error", self.revert(ranger))
        self.assertIsNone(ranger("council_decision", "pending"))
        self.assert_moves(ranger)

    def test_a_revert_with_the_key_of_the_network_works(self):
        self.assertEqual(self.revert(self.join()).get("result"), True)
        self.assertIsNotNone(self.rpc("council_decision", "pending"))

    def test_wait_says_that_it_has_halted(self):
        self.network.run("remove", "rn1")
        ranger = self.join()
        self.network.run("inject", "hidden-mint")
        wait_until("the halt", lambda: ranger("council_status")["stopped"])
        self.assert_moves()
        code, absent = self.network.try_wait()
        self.assertEqual(code, 1)
        self.assertRegex(absent["outsider"], "halted")
