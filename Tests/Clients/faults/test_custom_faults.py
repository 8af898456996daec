"""Tests faults that users write, and that every ranger ends up with their proofs."""

import json
import re
import types
import unittest

from support.bytecode import TOKEN
from support.client import wait_until
from support.constants import CONTRACT, STRANGER
from support.fault_files import AMSTERDAM_FAULTS, FAULT_FILES, OSAKA_FAULTS
from support.network import Network
from support.paths import REPOSITORY

MANUAL = (REPOSITORY / "docs/guides/custom-faults.md").read_text("utf-8")
_, THEFT, RULES = (json.loads(text) for text in re.findall(r"```json\n(.*?)```", MANUAL, re.S))


class Case(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Network(rangers=1))
        self.cn1, *_, self.ranger = self.network.clients
        self.cn1.pay()

    def inject(self, fault, *options, code=0):
        (self.network.directory / "fault.json").write_text(json.dumps(fault), "utf-8-sig")
        return self.network.json("inject", "--file", "fault.json", *(options or ("--wait", "60s")), code=code)

    def expect_proof(self, rule):
        """Returns the ranger's proof, which has verified offline."""
        def found():
            return [fault for fault in self.ranger("ranger_getFaults") if fault["rule"] == rule]

        wait_until(f"a proof of {rule}", found)
        path = self.network.directory / "proof"
        path.write_bytes(bytes.fromhex(self.ranger("ranger_getFault", found()[-1]["id"])["evidence"][2:]))
        self.network.run("verify-fault", path, "--genesis", self.network.folder / "genesis.json")
        return found()[-1]


class Edits(Case):
    def test_every_block_rule_has_a_fault_or_a_reason(self):
        source = (REPOSITORY / "Sources/Blocks/Validation/BlockRule.swift").read_text("utf-8").split("\n}")[0]
        rules = set(", ".join(re.findall(r"^ +case (.*)", source, re.M)).split(", "))
        broken = set(re.findall(r"^\| `(\w+)`", MANUAL.split("| Rule | Why |")[1].split("##")[0], re.M))
        amsterdam = self.enterContext(Network(validators=1, rangers=0, hardfork="amsterdam")).clients[0]
        for node, name in [(self.cn1, name) for name in OSAKA_FAULTS] + [(amsterdam, name) for name in FAULT_FILES]:
            fault = FAULT_FILES[name]
            with self.subTest(name, is_amsterdam=node is amsterdam):
                result = node("testnet_dryRun", fault)
                broken.add(result["rule"])
                if "expect" in fault:
                    self.assertEqual((result["rule"], result["verdict"]), (fault["expect"]["rule"], "provable"), result)
        for fault in self.cn1("testnet_listFaults"):
            broken.add(self.cn1.answer("testnet_dryRun", {"fault": fault["fault"]}).get("result", {}).get("rule"))
        self.assertEqual(rules - broken, set())

    def test_the_faults_of_amsterdam_are_refused(self):
        for fault in [*(FAULT_FILES[name] for name in AMSTERDAM_FAULTS), {"header": {"slotNumber": 1}}]:
            for method, parameter in ("testnet_dryRun", fault), ("testnet_inject", fault | {"height": "+2"}):
                self.assertIn("amsterdam", self.cn1.answer(method, parameter)["error"]["message"])

    def test_the_proof_of_a_theft_names_the_slot(self):
        # The explanation names the lowest slot that differs.
        edit = min(THEFT["state"], key=lambda edit: int(edit["slot"], 16))
        self.cn1("anvil_setCode", edit["address"], TOKEN)
        self.assertEqual(len(self.inject(THEFT)["convicted"]), 3)
        self.assertIn(f"slot {edit['slot']} of {edit['address']}", self.network.run("faults", "show").lower())
        self.network.run("faults", "--expect", "accessListRoot")
        self.network.run("recover")
        self.assertEqual(int(self.ranger("eth_getStorageAt", edit["address"], edit["slot"], "latest"), 16), 0)

    def test_a_client_edits_the_next_block(self):
        self.cn1("evm_setAutomine", False)
        sent = self.ranger.pay()
        stale = self.cn1("testnet_buildBlock")
        self.cn1("anvil_setBalance", STRANGER, 5)
        self.assertEqual(self.cn1.error_code("testnet_proposeBlock", stale), -32000)
        self.assertEqual(self.ranger("testnet_proposeBlock", self.cn1("testnet_buildBlock"))["verdict"], "valid")
        self.network.run("faults", "--expect", "none")
        self.assertEqual(self.ranger("eth_getTransactionReceipt", sent)["status"], "0x1")
        block = self.cn1("testnet_buildBlock") | {"signers": ["cn1", "cn2", "cn3", "cn4"]}
        block["header"]["gasUsed"] = "0x1"
        self.assertEqual(self.cn1("testnet_proposeBlock", block, "sealed")["rule"], "gasUsed")
        wait_until("all four are convicted", lambda: len({name for fault in self.ranger("ranger_getFaults") for name in fault["guilty"]}) == 4)
        self.expect_proof("gasUsed")

    def test_the_python_of_the_manual(self):
        *_, code = re.findall(r"```python\n(.*?)```", MANUAL, re.S)
        exec(code, {"firetower": types.SimpleNamespace(rpc=self.cn1)})
        self.expect_proof("gasUsed")

    def test_the_scenarios_with_edits_and_twins(self):
        for name in ("invented-override", "partitioned-twins"):
            self.network.run("run-scenario", name)

    def test_an_invalid_file_injects_nothing(self):
        for fault in ({"header": {"gasUsd": 1}}, {"header": {"gasUsed": "1.5"}}, {"state": [{"address": CONTRACT}]},
                      {"messages": [{"node": "cn9", "do": "drop"}]}, {"level": "sealed", "header": {"number": "+1"}}):
            self.inject(fault, code=2)
            self.assertRegex(self.network.start("inject", "--file", "fault.json").communicate()[1], r"line 1, column \d+")
        self.assertEqual(self.network.everywhere("testnet_injections"), {"[]"})

    def test_a_dropped_message_is_described_and_promises_no_proof(self):
        rule = {"node": "cn2", "when": {"kind": "commit", "round": 0, "to": ["cn1", "cn3"]}, "do": "drop"}
        for expectation in ({}, {"expect": {"rule": "none"}}):
            (self.network.directory / "fault.json").write_text(json.dumps({"messages": [rule]} | expectation), "utf-8")
            first, *_, last = self.network.run("inject", "--file", "fault.json", "--height", "+9").splitlines()
            self.assertEqual(first.split(": ")[1], "commit messages from cn2 to cn1, cn3 in round 0 are dropped")
            self.assertEqual(last.split("; ")[0], "no fault proof is expected")
            self.network.run("inject", "--cancel")

    def test_a_message_rule_must_match(self):
        # Without a fourth validator, every vote is needed.
        self.network.run("stop", "cn4")
        rule = RULES["messages"][0]
        self.assertEqual(self.inject({"messages": [rule | {"when": {"kind": "prepare"}}]})["convicted"], ["cn2"])
        forgery = {"node": "cn3", "when": {"kind": "commit"}, "do": {"both": {"height": "-1", "round": 0}}}
        earlier = {"messages": [forgery], "expect": {"rule": "none"}}
        self.assertEqual(self.inject(earlier, code=1)["convicted"], ["cn3"])
        unmatched = {"messages": [rule | {"when": {"round": 99}}], "expect": {"rule": "none"}}
        self.assertEqual(self.inject(unmatched, code=1)["unmatchedRules"], ["messages.0 at cn2"])


class Detection(Case):
    def test_a_late_proposal_reaches_a_ranger_across_a_run_a_rollback_and_restarts(self):
        self.network.run("stop", "rn1")
        self.network.run("inject", "late-proposal", "--height", 500)
        self.cn1("hardhat_mine", hex(10_000))
        wait_until("a validator has the proof", lambda: self.cn1("ranger_getFaults"))
        for command in (("rollback", "0"), ("down",), ("start", "rn1")):
            self.network.run(*command)
        self.assertEqual(self.network.exit_code("faults", "--expect", "none"), 2)
        self.network.run("up")
        self.expect_proof("stateRoot")

    def test_a_proof_outlasts_the_council_that_it_convicts(self):
        for command in (("stop", "rn1"), ("add", "validator"), ("inject", "double-commit", "--node", "cn5", "--wait", "60s"),
                        ("rollback", "0"), ("down",), ("up",)):
            self.network.run(*command)
        self.expect_proof("E1")

    def test_the_check_counts_what_only_validators_know(self):
        self.network.wait()
        self.network.run("partition", "rn1", "/", "cn1,cn2,cn3,cn4")
        self.network.run("inject", "fork", "--height", "+1")
        self.cn1.answer("evm_mine")
        wait_until("the fork is proven", lambda: self.cn1("ranger_getFaults"))
        self.assertNotEqual(self.network.exit_code("faults", "--expect", "none"), 0)

    def test_overrides_are_visible_and_checked(self):
        self.cn1("anvil_setBalance", STRANGER, 5)
        self.cn1("evm_mine")
        self.assertEqual(self.ranger("eth_getBlockByNumber", "latest", False)["overrides"],
                         [{"kind": "balance", "address": STRANGER, "value": "0x5"}])
        for native in (0x1, 0x400):
            self.assertEqual(self.cn1.error_code("anvil_setCode", f"0x{native:040x}", TOKEN), -32000)
        self.assertEqual(self.network.json("inject", "invented-override", "--wait", "60s", "--require", "ranger")["convicted"], [])
        self.assertEqual((self.network.folder / "rn1/log").read_text("utf-8").count("no client requested"), 1)


class EarlierEras(unittest.TestCase):
    def test_a_proof_that_a_node_learns_late_is_no_false_accusation(self):
        with Network(rangers=2, blockTime="250ms") as network:
            network.run("partition", "cn1,cn2,cn3,cn4,rn1", "/", "rn2")
            network.run("inject", "double-commit", "--node", "cn4", "--height", "+4")
            wait_until("it is proven", network.faults)
            network.run("rollback", 1)
            with network.start("inject", "double-commit", "--node", "cn1", "--height", "+20", "--wait") as trial:
                trial.stdout.readline()
                network.run("heal")
                output = trial.communicate()
            self.assertEqual(trial.returncode, 0, output)
