"""Tests that a verdict depends only on the evidence: not on the log, the way of asking, or the culprit."""

import json
import re
import unittest
import urllib.request

from support.client import wait_until
from support.network import Network
from support.paths import REPOSITORY
from support.program import run

BUILT_IN = json.loads(run("inject", "--list", "--json").stdout)
UNPROVABLE = {
    "too-few-seals": "observed", "silent-validator": "observed", "silent-proposer": "observed", "lying-ranger": "observed",
    "censorship": "observed", "unsigned-wrong-blob": "observed", "invented-override": "observed"}


def expected(name, level):
    if name == "withheld-blob":
        return "unavailable" if level == "A" else "observed"
    return UNPROVABLE.get(name, "proven")


def status(network, number, *place):
    return next(entry for entry in network.json("inject", "--status", *place) if entry["id"] == number)


class Case(unittest.TestCase):
    def check(self, faults, log_level):
        """Injects by directory and by URL in turn, and asks for the status in both ways."""
        network = self.enterContext(Network(rangers=2, logLevel=log_level))
        network.clients[0].pay()
        for index, (name, level) in enumerate(faults):
            with self.subTest(name, level=level, log=log_level):
                places = [(), ("--rpc-url", network.clients[-1].url)]
                culprit = "rn1" if name == "lying-ranger" else "cn2"
                place = places[(index + (log_level == "info")) % 2]
                answer = network.json("inject", name, "--level", level, "--node", culprit, "--wait", "60s", *place)
                verdicts = [answer["verdict"]] + [status(network, answer["id"], *one)["verdict"] for one in places]
                for node in answer["culprits"]:
                    network.run("kill", node)
                verdicts += [status(network, answer["id"], *one)["verdict"] for one in places]
                self.assertEqual(verdicts, [expected(name, level)] * 5)
                self.assertEqual(answer["name"], name)
            network.run("up")
            network.run("inject", "--cancel")
            if network.clients[-1]("council_status")["stopped"]:
                network.run("recover", "--keep-validators")
            if name == "lying-ranger":
                # This lifts the ban.
                network.run("down")
                network.run("up")
            network.run("mine", 1)


class Sample(Case):
    def test_a_quiet_log_hides_nothing(self):
        self.check(
            [("silent-proposer", "C"), ("too-few-seals", "G"), ("withheld-blob", "P"), ("wrong-gas-used", "S")], "critical")

    def test_a_silent_validator_that_is_also_told_to_commit_twice_stays_silent(self):
        self.assertEqual(run("simulate", "--feature", "verdicts", "--seed", 1599, check=False).returncode, 0)

    def test_the_silent_proposer_of_an_earlier_round_is_named(self):
        with Network(rangers=1) as network:
            answer = network.json("inject", "overspend", "--level", "P", "--round", 1, "--wait", "60s")
            entry = status(network, answer["id"])
            self.assertEqual(entry["silenced"], [network.json("explain", answer["height"])["rounds"][0]["proposer"]])
            self.assertIn({"node": "rn1"}, entry["detectedBy"])

    def test_metrics_and_the_merged_conduct_count_a_missed_turn(self):
        with Network(rangers=1) as network:
            def missed():
                with urllib.request.urlopen(network.url + "/metrics") as response:
                    pairs = re.findall(r'^firetower_validator_missed_turns{validator="(\w+)"} (\d+)', response.read().decode(), re.M)
                return {name: int(count) for name, count in pairs}

            self.assertEqual(missed(), {"cn1": 0, "cn2": 0, "cn3": 0, "cn4": 0})
            network.run("inject", "silent-proposer", "--node", "cn3", "--wait", "60s")
            wait_until("a missed turn in the metrics", lambda: missed()["cn3"] >= 1)
            conduct = network.clients[0]("council_conduct")
            self.assertEqual([network.names[node.lower()] for node in conduct["witnesses"]], ["rn1"])

    def test_an_order_that_one_node_cannot_store_is_withdrawn_from_all(self):
        with Network(rangers=1) as network:
            (network.folder / "cn3/data/injections.rlp").mkdir()
            self.assertEqual(network.exit_code("inject", "hidden-mint", "--height", 5), 1)
            self.assertEqual([(one["verdict"], one["armed"]) for one in network.json("inject", "--status")], [("cancelled", False)])
            network.run("mine", 4)
            network.clients[0].pay()
            network.run("faults", "--expect", "none")

    def test_the_manual_lists_every_fault_under_its_id(self):
        catalog = (REPOSITORY / "docs/reference/faults.md").read_text(encoding="utf-8")
        with Network(council=1, rangers=0) as network:
            for fault in network.clients[0]("testnet_listFaults"):
                self.assertRegex(catalog, rf"\n\|[^|]*\*\*{fault['id']}\*\*[^|]*\|[^|]*`{fault['fault']}`")


class EveryFault(Case):
    FAULTS = [(fault["name"], level) for fault in BUILT_IN for level in fault["levels"]] + [("invented-override", "P")]

    def test_with_the_default_log(self):
        self.check(self.FAULTS, "info")

    def test_with_a_quiet_log(self):
        self.check(self.FAULTS, "critical")
