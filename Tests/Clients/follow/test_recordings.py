"""Runs `follow` against the recorded networks of other clients, which are read in place beside the fixtures."""

import contextlib
import importlib.util
import json
import os
import pathlib
import sqlite3
import subprocess
import sys
import tempfile
import unittest

from support.fixtures import CASES, skip_unless_available
from support.program import program_path

REPLAY = CASES / "follow.py"
NETWORKS = CASES.parent / "clients/networks"


@skip_unless_available(REPLAY)
class RecordingTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        specification = importlib.util.spec_from_file_location("replay", REPLAY)
        cls.replay = importlib.util.module_from_spec(specification)
        specification.loader.exec_module(cls.replay)

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def run_program(self, *words):
        return subprocess.run([program_path(), *map(str, words)], capture_output=True, text=True, timeout=120, check=False)

    def follow(self, name, *options, config=None, answers=None):
        """Audits a recording to its head. `config` changes the genesis' config, `answers` the node's answers."""
        recorded, head = self.replay.load(NETWORKS / name)
        if answers:
            answers(recorded)
        genesis = json.loads((NETWORKS / name / "genesis.json").read_text(encoding="utf-8"))
        if config:
            config(genesis["config"])
        (self.folder / "genesis.json").write_text("// a comment\n" + json.dumps(genesis), encoding="utf-8")
        server = self.replay.serve(recorded)
        try:
            return self.run_program(
                "follow", f"http://127.0.0.1:{server.server_port}", "--genesis", self.folder / "genesis.json",
                "--until", head, "--dir", self.folder / "audit", "--listen", "none", "--timeout", "3s", *options)
        finally:
            server.shutdown()
            server.server_close()

    def status(self, *options):
        return self.run_program("status", "--dir", self.folder / "audit", *options)

    def expect_unverified(self, run, cause):
        output = run.stdout + run.stderr
        self.assertEqual(2, run.returncode, output)
        self.assertIn("could not verify", output)
        self.assertIn(cause, output)
        self.assertEqual([], list(self.folder.glob("audit/*.bundle")))
        findings = self.folder / "audit/findings.jsonl"
        self.assertFalse(findings.exists() and findings.read_text(encoding="utf-8"))

    def test_every_honest_network_is_audited_correctly(self):
        run = subprocess.run(
            [sys.executable, REPLAY], env={**os.environ, "FIRETOWER": program_path()}, capture_output=True, text=True,
            check=False)
        self.assertEqual(0, run.returncode, run.stdout + run.stderr)
        self.assertGreaterEqual(int(run.stdout.split()[0]), 33)

    def test_the_report_names_the_profile(self):
        run = self.follow("goquorum-qbft-slow-links")
        self.assertEqual(0, run.returncode, run.stdout + run.stderr)
        self.assertIn("goquorum@24.4.1", run.stdout)
        self.assertEqual(0, self.status("--check").returncode)

    def test_the_wrong_client_accuses_nobody_and_the_right_one_resumes(self):
        self.expect_unverified(self.follow("goquorum-empty-account", "--client", "besu"), "--client goquorum")
        self.assertEqual(2, self.status("--check").returncode)
        self.assertIn("could not verify", json.loads(self.status("--json").stdout)["unverified"])
        self.assertEqual(0, self.follow("goquorum-empty-account").returncode)
        self.assertEqual(0, self.status("--check").returncode)

    def test_an_audit_of_version_0_1_0_loses_its_stale_slots_and_no_others(self):
        self.assertEqual(0, self.follow("goquorum-qbft-contract").returncode)
        [path] = self.folder.glob("audit/**/chain.sqlite")
        with contextlib.closing(sqlite3.connect(path)) as store, store:
            slots = store.execute("SELECT * FROM storage").fetchall()
            store.execute("DELETE FROM meta WHERE key = 'stale_slots'")
            number = store.execute("INSERT INTO slots(address, slot) VALUES (?, ?)", (b"\x77" * 20, slots[0][1])).lastrowid
            store.execute("INSERT INTO slot_values VALUES (?, ?, ?)", (number, *slots[0][2:]))
        self.assertEqual(0, self.follow("goquorum-qbft-contract").returncode)
        with contextlib.closing(sqlite3.connect(path)) as store:
            self.assertEqual(slots, store.execute("SELECT * FROM storage").fetchall())

    def test_another_chain_id(self):
        self.expect_unverified(self.follow("goquorum-qbft-a", config=lambda config: config.update(chainId=10)), "1337")
        self.assertFalse((self.folder / "audit").exists())

    def test_another_chain_id_at_a_node_that_does_not_report_its_own(self):
        run = self.follow(
            "goquorum-qbft-a", config=lambda config: config.update(chainId=10),
            answers=lambda answers: answers.pop('["eth_chainId", []]'))
        self.expect_unverified(run, "1337")

    def test_another_seal_format(self):
        run = self.follow("goquorum-qbft-a", config=lambda config: config.update(istanbul=config.pop("qbft")))
        self.expect_unverified(run, "QBFT")

    def test_an_unknown_key_is_reported_at_the_start_and_is_no_obstacle(self):
        run = self.follow("goquorum-private", config=lambda config: config.update(turboMode=True))
        self.assertEqual(0, run.returncode, run.stdout + run.stderr)
        self.assertIn("config.turboMode", run.stderr)

    def test_an_incomplete_audit_fails_the_check_of_status(self):
        # The recordings have no balances to compare.
        self.assertEqual(2, self.follow("goquorum-private", "--compare", "all").returncode)
        self.assertEqual(2, self.status("--check").returncode)

    def follow_with_receipts(self, edit, *options):
        """The recording has all of its transactions in block 5 of 6."""
        def change(answers):
            for call, answer in answers.items():
                if "eth_getTransactionReceipt" in call:
                    answer["result"] = edit(answer["result"])

        return self.follow("goquorum-precompile-twice", *options, answers=change).returncode

    def test_a_wrong_receipt_before_the_newest_block_is_a_finding(self):
        self.assertEqual(1, self.follow_with_receipts(lambda receipt: receipt | {"status": hex(1 - int(receipt["status"], 16))}))

    def test_missing_receipts_leave_the_audit_incomplete_also_when_it_is_resumed(self):
        self.assertEqual(2, self.follow_with_receipts(lambda _: None))
        self.assertEqual(2, self.follow_with_receipts(lambda receipt: receipt))
        self.assertEqual(0, self.follow_with_receipts(lambda _: None, "--compare", "none"))

    def test_a_finding_from_a_wrong_genesis_is_kept_once_and_withdrawn_with_the_right_one(self):
        def add_reward(config):
            config["transitions"] = [{"block": 5, "blockReward": "7"}]

        for _ in range(2):
            self.assertEqual(1, self.follow("goquorum-qbft-slow-links", config=add_reward).returncode)
        (finding,) = json.loads(self.status("--json").stdout)["findings"]
        self.assertEqual(0, self.run_program("verify-fault", finding["bundle"], "--genesis", self.folder / "genesis.json").returncode)
        genesis = NETWORKS / "goquorum-qbft-slow-links/genesis.json"
        self.assertEqual(1, self.run_program("verify-fault", finding["bundle"], "--genesis", genesis).returncode)
        self.assertEqual(0, self.follow("goquorum-qbft-slow-links").returncode)
        self.assertEqual(0, self.status("--check").returncode)
        self.assertFalse(pathlib.Path(finding["bundle"]).exists())

    def test_findings_about_seals_are_judged_again_under_another_genesis_only(self):
        def slow_down(block):
            return lambda config: config.update(transitions=[{"block": block, "blockperiodseconds": 3600}])

        def audit(config=None):
            run = self.follow("goquorum-qbft-slow-links", config=config)
            findings = json.loads(self.status("--json").stdout)["findings"]
            return run.returncode, min((found["height"] for found in findings), default=None), "starts again" in run.stderr

        self.assertEqual(
            [audit(config) for config in (slow_down(5), slow_down(7), slow_down(7), None)],
            [(1, 6, False), (1, 8, True), (1, 8, False), (0, None, True)])

    def test_an_audit_that_has_missed_a_change_of_validators_agrees_with_the_right_genesis(self):
        name = "goquorum-qbft-transition-validators"
        self.assertEqual(1, self.follow(name, config=lambda config: config.pop("transitions")).returncode)
        self.assertEqual((0, 0), (self.follow(name).returncode, self.status("--check").returncode))

    def test_a_finding_sets_the_exit_code_of_status_on_request(self):
        def alter(answers):
            answers['["eth_getBlockByNumber", ["0x5", true]]']["result"]["gasUsed"] = "0x1"

        self.assertEqual(1, self.follow("goquorum-private", answers=alter).returncode)
        self.assertEqual((0, 1), (self.status().returncode, self.status("--check").returncode))
        (finding,) = json.loads(self.status("--json").stdout)["findings"]
        self.assertEqual((5, [], "goquorum@21.1.0"), (finding["height"], finding["guilty"], finding["client"]))
