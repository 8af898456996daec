"""Runs `follow` against the nodes of `kaia_chains`."""

import contextlib
import json
import pathlib
import subprocess
import tempfile
import unittest

from support.kaia_chains import ADDRESSES
from support.program import program_path

AGREES, DOUBT = (0, []), (2, [])


class AuditCase(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.genesis = self.folder / "genesis.json"

    def run_program(self, *words):
        run = subprocess.run([program_path(), *map(str, words)], capture_output=True, text=True, timeout=120, check=False)
        print(run.stdout, run.stderr)
        return run

    def follow(self, *nodes, options=(), until=None, resumes=False):
        """Returns the exit code, and each finding's height, kind, rule and guilty validators. `until=0` sets no end."""
        if not resumes:
            self.audit = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        self.genesis.write_text(json.dumps(nodes[0].genesis), encoding="utf-8")
        end = [] if until == 0 else ["--until", until or len(nodes[0].blocks) - 1]
        with contextlib.ExitStack() as stack:
            urls = self.urls = [stack.enter_context(node.serving()) for node in nodes]
            run = self.run_program("follow", *urls, "--genesis", self.genesis, "--dir", self.audit, "--listen", "none", *end, *options)
        self.report, self.log, path = run.stdout, run.stderr, self.audit / "findings.jsonl"
        self.findings = [json.loads(line) for line in path.read_bytes().splitlines()] if path.exists() else []
        return run.returncode, [
            (found["height"], found["kind"], found["rule"], sorted(map(ADDRESSES.index, found["guilty"]))) for found in self.findings]

    def expect_in_both_orders(self, expected, honest, other, **arguments):
        """Only a conflict may name the honest node. Findings are compared in sorted order."""
        for nodes in [(honest, other), (other, honest)]:
            code, found = self.follow(*nodes, **arguments)
            self.assertEqual(expected, (code, sorted(found)))
            self.assertNotIn(self.urls[nodes.index(honest)], [found["node"] for found in self.findings if found["rule"] != "conflict"])

    def verify(self, index=0):
        return self.run_program("verify-fault", self.findings[index]["bundle"], "--genesis", self.genesis, "--json")

    def expect_proof(self, proves_council=True, index=0):
        done, finding = self.verify(index), self.findings[index]
        verdict = json.loads(done.stdout)
        self.assertEqual(
            (proves_council, finding["rule"], finding["guilty"], proves_council),
            (verdict["success"], verdict["rule"], [signer.lower() for signer in verdict["signers"]], verdict["councilProven"]))
        self.assertEqual(0 if proves_council else 2, done.returncode)
