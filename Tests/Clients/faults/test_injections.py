"""Tests that injections occur away from the defaults, and that each verdict and explanation is about the right one."""

import re
import unittest

from support.client import poll_command, wait_until
from support.constants import STRANGER
from support.network import Network

VALIDATORS = ["cn1", "cn2", "cn3", "cn4"]


class Case(unittest.TestCase):
    def start(self, **manifest):
        self.network = self.enterContext(Network(rangers=1, **manifest))
        self.cn1, *_, self.ranger = self.network.clients

    def inject(self, *words, wait="60s", code=0):
        return self.network.json("inject", *words, "--wait", wait, code=code)

    def status(self):
        return self.network.json("inject", "--status")

    def head(self):
        return int(self.ranger("eth_blockNumber"), 16)

    def mine(self, count):
        for _ in range(count):
            self.ranger("evm_mine")


class Verdicts(Case):
    def test_a_halted_validator_that_was_chosen_to_collude_is_no_culprit(self):
        self.network = self.enterContext(Network(rangers=0, blockTime="250ms"))
        signers = self.inject("hidden-mint", "--node", "cn2")["convicted"]
        self.assertEqual(signers, ["cn2", "cn3", "cn4"])
        self.network.run("inject", "hidden-mint", "--node", "cn4")
        wait_until("the second block is signed", lambda: all(one["blocks"] for one in self.status()))
        self.assertEqual([set(one["culprits"]) - set(signers) for one in self.status()], [set(), set()])

    def test_requests_without_an_id_are_judged_apart(self):
        self.start()
        for offset, fault in enumerate(("double-commit", "amnesia")):
            for node in self.network.clients:
                node("testnet_inject", {"fault": fault, "height": hex(100 + offset)})
        ids = [[record["id"] for record in node("testnet_injectionRecords")] for node in self.network.clients]
        self.assertEqual(ids, [ids[0]] * len(ids))
        self.assertEqual([(one["fault"], one["verdict"]) for one in self.status()], [("amnesia", "armed"), ("double-commit", "armed")])
        self.assertEqual(self.cn1("testnet_callOff", ids[0][0]), "0x1")
        self.assertEqual([one["status"] for one in self.cn1("testnet_injections")], ["missed", "waiting"])

    def test_the_second_experiment_is_reported_first(self):
        self.start()
        self.cn1.pay()
        first = self.inject("wrong-state-root")
        for command in (("recover", "--keep-validators"), ("down",), ("up",)):
            self.network.run(*command)
        second = self.inject("nonce-replay")
        self.assertEqual(
            [(one["id"], one["verdict"], one["discarded"], one["blocks"]) for one in self.status()],
            [(second["id"], "proven", False, second["blocks"]), (first["id"], "proven", True, first["blocks"])])
        self.assertIn(second["proofs"][0]["id"], self.network.run("faults", "show"))
        self.assertEqual(
            [line[:10] for line in self.network.run("faults").splitlines() if line.startswith("0x")],
            [one["proofs"][0]["id"][:10] for one in (second, first)])
        for explanation in (self.network.json("explain"), self.ranger("testnet_explain")):
            self.assertEqual(
                (explanation["height"], explanation["ending"], explanation["rounds"][0]["proposer"]),
                (second["height"], "invalid", second["culprits"][0]))
        colluder = self.network.nodes[second["culprits"][0]]
        wait_until("a colluder admits it", lambda: colluder.ask("ranger_verdict", hex(second["height"]))["verdict"] == "invalid")

    def test_harmless_unexpected_and_undetected_are_different_answers(self):
        self.start()
        for level in ("proposal", "sealed"):
            self.assertEqual(self.inject("--set", "header.gasUsed=0", "--level", level, code=1)["verdict"], "harmless")
        silent = ("--set", "messages.0.node=cn1", "--set", "messages.0.do.repeat=1")
        self.assertEqual(self.inject(*silent, wait="1s", code=1)["verdict"], "undetected")
        self.inject("wrong-gas-used", "--level", "proposal", "--set", "expect.rule=stateRoot", wait="1s", code=1)
        poll_command("it is proven", lambda: self.status()[0]["proofs"])
        self.assertEqual([one["verdict"] for one in self.status()], ["provenOtherwise", "occurred", "harmless", "harmless"])

    def test_state_gas_is_wrong_after_an_earlier_fault_has_paid_the_recipient(self):
        self.start(council=1, hardfork="amsterdam", like="anvil")
        self.assertEqual(self.inject("missing-transfer-log")["verdict"], "proven")
        self.network.run("recover", "--keep-validators")
        self.assertEqual(self.inject("wrong-state-gas")["verdict"], "proven")

    def test_a_fault_that_the_rules_allow_is_refused_by_its_name(self):
        self.start(council=1, hardfork="istanbul", like="anvil")
        for fault, cause in ("contract-as-sender", "sendersWithCode"), ("wrong-base-fee", "london"), ("wrong-reward", "tips"):
            with self.subTest(fault):
                process = self.network.start("inject", fault)
                self.assertRegex(process.communicate()[1], f"cannot inject {fault}: .*{cause}")
                self.assertEqual(process.returncode, 1)

    def test_a_sole_validator_tells_faults_without_effect_apart(self):
        self.start(council=1, like="anvil")
        self.assertEqual(self.inject("--set", "header.gasUsed=0", code=1)["verdict"], "harmless")
        self.assertIn("no block reward", self.network.start("inject", "wrong-reward").communicate()[1])
        self.network.run("vote", "reward.mintingamount", str(10**18))
        self.assertEqual(self.inject("wrong-reward")["verdict"], "proven")

    def test_a_file_takes_units_and_names(self):
        self.start()
        report = self.inject("--set", "header.miner=CN2", "--node", "cn1", "--level", "proposal")
        account = self.cn1("testnet_network")["nodes"][1]["account"]
        self.assertEqual(self.ranger("ranger_getFault", report["proofs"][0]["id"])["found"].lower(), account.lower())
        self.inject("--set", "header.miner=cn9", code=2)
        self.inject("--set", f"state.0.address={STRANGER}", "--set", "state.0.balance=+5 KLAY", "--node", "cn1")
        wait_until("the colluder shows it", lambda: int(self.cn1("eth_getBalance", STRANGER, "latest"), 16) == 5 * 10**18)


class Occurrence(Case):
    def test_a_validator_is_away(self):
        self.start()
        self.network.run("partition", "cn4", "/", "cn1,cn2,cn3,rn1")
        self.assertEqual(self.inject("hidden-mint", "--node", "cn3")["convicted"], VALIDATORS[:3])
        for command in (("recover", "--keep-validators"), ("kill", "cn4")):
            self.network.run(*command)
        for words in (("overspend", "--height", 1003), ("fork",), ("wrong-proposer", "--node", "cn1", "--height", 1000)):
            self.inject(*words, code=2)
        self.assertEqual(self.inject("hidden-mint", "--node", "cn2")["convicted"], VALIDATORS[:3])

    def test_load_avoids_a_validator_behind_a_partition(self):
        self.start()
        self.network.run("partition", "cn2", "/", "cn1,cn3,cn4,rn1")
        report = self.network.json("load", "--tps", 8, "--duration", "1s", "--senders", 4)
        self.assertEqual(report["included"], report["sent"])

    def test_committees_are_drawn(self):
        self.start(council=7, committeeSizeMax=4)
        for fault in ("double-commit", "wrong-transactions-root", "hidden-mint"):
            report = self.inject(fault, "--node", "cn5")
            explanation = self.network.json("explain", report["height"])
            self.assertEqual(report["culprits"][0], "cn5")
            self.assertLessEqual(set(report["convicted"]), set(explanation["committee"]))
        self.network.run("recover", "--keep-validators")
        self.network.wait()
        stopped = self.network.json("explain", self.head() + 1)["committee"][:2]
        for name in stopped:
            self.network.run("kill", name)
        stall = self.network.json("explain")
        self.assertEqual((stall["ending"], stall["unavailable"]), ("noQuorum", [{"node": name, "reason": "stopped"} for name in stopped]))

    def test_a_fault_for_the_next_block_can_be_cancelled(self):
        self.start(automine=False)
        for fault in ("hidden-mint", "fork", "double-commit"):
            self.network.wait()
            self.network.run("inject", fault, "--height", "+1")
            self.assertEqual(self.network.json("inject", "--cancel"), {"cancelled": 1, "underWay": [], "absent": []})
            self.mine(1)
        self.network.run("faults", "--expect", "none")
        self.assertEqual([one["verdict"] for one in self.status()], ["cancelled"] * 3)

    def test_a_relative_height_moves_past_a_block_that_is_under_way(self):
        self.start()
        first = self.network.json("inject", "wrong-transactions-root", "--height", "+1")
        second = ("inject", "equivocating-proposer", "--height")
        self.assertEqual(self.network.exit_code(*second, "+1"), 1)
        # The validators take seconds to refuse the faulty proposal and agree on another.
        self.network.run("delay", "all", "1s")
        self.cn1("eth_sendTransaction", {"from": self.cn1("eth_accounts")[0], "to": STRANGER})
        wait_until("the ranger has a proof", lambda: self.ranger("ranger_getFaults"))
        self.assertEqual(self.network.exit_code(*second, first["height"]), 1)
        self.assertGreater(self.network.json(*second, "+1")["height"], first["height"])

    def test_a_fault_repeats_until_it_is_cancelled(self):
        self.start(automine=False)
        self.inject("hidden-mint", "--repeat", code=2)
        first = self.network.json("inject", "double-commit", "--node", "cn2", "--height", "+1", "--repeat")["height"]
        self.mine(2)
        self.network.run("restart", "cn2")
        self.network.wait()
        self.mine(2)
        self.assertEqual(self.network.json("inject", "--cancel")["cancelled"], 1)
        self.network.run("restart", "cn2")
        self.mine(2)
        self.network.run("faults", "--expect", "double-commit")
        self.assertEqual({int(fault["height"], 16) for fault in self.network.faults()}, set(range(first, first + 4)))
        self.assertEqual([one["occurrences"] for one in self.status()], [list(range(first, first + 4))])
        self.assertEqual(sum(line.startswith("0x") for line in self.network.run("faults").splitlines()), 1)

    def test_a_missed_turn_is_tried_again_after_the_command_has_ended(self):
        self.start(automine=False)
        armed = self.network.json("inject", "overspend", "--level", "proposal", "--node", "cn3")
        self.network.run("pause", "cn3")
        self.mine(armed["height"] + 4 - self.head())
        self.network.run("resume", "cn3")
        wait_until("it is armed again", lambda: self.status()[0]["height"] > armed["height"])
        self.mine(8)
        self.network.run("faults", "--expect", "overspend")
        self.assertEqual([(one["id"], one["verdict"], one["culprits"]) for one in self.status()], [(armed["id"], "proven", ["cn3"])])

    def test_a_recovery_without_a_new_block_names_the_head(self):
        self.start()
        kept = self.inject("fork")["height"] - 1
        self.assertEqual(re.findall(r"block (\d+)", self.network.run("recover", "--keep-validators"))[-1], str(kept))
        # A node that saw the fork before either block still has the request to mine, and a recovery keeps that.
        self.assertIn(self.head(), (kept, kept + 1))

    def test_a_recovery_without_a_quorum_names_the_command_that_completes_it(self):
        self.start()
        [honest] = set(VALIDATORS) - set(self.inject("hidden-mint")["culprits"])
        self.network.run("stop", honest)
        process = self.network.start("recover")
        _, errors = process.communicate()
        self.assertEqual((process.returncode, re.findall(r"`[^`\n]* start (cn\d)", errors)), (2, [honest]))
        self.network.run("start", honest)
        self.mine(1)
        self.assertEqual(self.network.json("explain", self.head())["committee"], [honest])

    def test_a_recovery_does_not_repeat_the_empty_blocks_above_an_invalid_one(self):
        self.start()
        fault = self.inject("hidden-mint")
        culprit = self.network.clients[VALIDATORS.index(fault["culprits"][0])]
        for _ in range(3):
            culprit("evm_mine")
        last = {culprit("eth_blockNumber")}
        wait_until("all nodes have the branch", lambda: {node("ranger_status")["followedHeight"] for node in self.network.clients} == last)
        self.network.run("recover", "--keep-validators")
        # Requests to mine are served in order, so this block follows any that are repeated.
        self.mine(1)
        self.assertEqual(self.head(), fault["height"] + 1)

    def test_a_culprit_is_voted_in_again_before_any_new_block(self):
        self.start()
        self.network.run("fund", STRANGER, 1)
        self.mine(8)
        culprit = self.inject("fork")["culprits"][0]
        self.network.run("recover")
        self.network.run("add", "validator", culprit)
        self.assertIn(culprit, self.network.json("explain", self.head() + 1)["committee"])

    def test_the_blocks_of_a_validator_with_a_fast_clock_are_rejected(self):
        self.start()

        def rejected_proposers():
            self.mine(4)
            rounds = [one for back in range(4) for one in self.ranger("testnet_explain", hex(self.head() - back))["rounds"]]
            return {one["proposer"] for one in rounds if one["rejections"]}

        self.network.run("skew", "cn2", "--ahead", "60s")
        self.assertEqual(rejected_proposers(), {"cn2"})
        self.assertEqual([node("testnet_clockSkew") for node in self.network.clients[:2]], [0, 60_000])
        self.assertIn("cn2", self.network.run("inject", "--status"))
        self.network.run("inject", "--cancel")
        self.assertEqual(rejected_proposers(), set())
        self.assertEqual(self.network.faults(), [])
