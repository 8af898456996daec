"""Tests that users' text stays text in `.env` and in Markdown."""

import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.constants import MNEMONIC
from support.program import run

HOSTILE = ["$(>made)", "`>made`", "$HOME", ";>made", "&", "|", "'", '"', "\\", "~", " ", "\n>made\n", "!", "*", "(", "#", "{a,b}", "%", "=", "é"]
VALID_TOKEN = "a-token_for-the-text-test"


class Case(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="firetower-test-")))


class Environment(Case):
    def read_back(self, name, **settings):
        """What `sh` reads, and the network's record. None if the manifest is refused."""
        folder, manifest = self.directory / name, self.directory / "manifest.json"
        manifest.write_text(json.dumps({"validators": 1, "rangers": 1, "accounts": 1} | settings))
        if run("prepare", "--dir", folder, "--manifest", manifest, check=False).returncode:
            return None
        shell = subprocess.run(["sh", "-ec", "set -a; . ./.env; env -0"], cwd=folder, capture_output=True, text=True, check=True)
        self.assertEqual((shell.stderr, (folder / "made").exists()), ("", False))
        return dict(entry.split("=", 1) for entry in shell.stdout.split("\0")[:-1]), json.loads((folder / "network.json").read_text())

    def expect_exact(self, found, settings):
        variables, record = found
        self.assertEqual([variables["RPC_URL"], variables["RN1_RPC_URL"]], [node["rpcUrl"] for node in record["nodes"]])
        self.assertEqual((variables["COUNCIL"], variables["RANGERS"]), ("cn1", "rn1"))
        if "rpcToken" in settings:
            self.assertEqual(variables["FIRETOWER_RPC_TOKEN"], settings["rpcToken"].strip())
        if "mnemonic" in settings:
            self.assertEqual(variables.get("FIRETOWER_MNEMONIC", MNEMONIC), record["mnemonic"])

    def test_unusual_values_are_read_back(self):
        for number, settings in enumerate([
            {"rpcToken": VALID_TOKEN}, {"hosts": "{node}.my_site.test"}, {"hosts": {"cn1": "::1", "rn1": "fe80::1%eth0"}}, {"rpcHost": "::1"},
            {"mnemonic": f"{MNEMONIC} m/44'/60'/1'/0"},
        ]):
            with self.subTest(settings):
                self.expect_exact(self.read_back(f"network{number}", **settings), settings)

    def test_hostile_values_are_refused_or_read_back(self):
        for number, text in enumerate(HOSTILE):
            for key, value in [
                ("hosts", f"a{text}b"), ("hosts", {"cn1": f"::{text}", "rn1": "b"}), ("rpcHost", f"a{text}b"),
                ("rpcToken", text + VALID_TOKEN), ("rpcToken", VALID_TOKEN + text), ("mnemonic", f"{MNEMONIC} {text}"),
            ]:
                with self.subTest(value, key=key):
                    if found := self.read_back(f"network{number}-{len(list(self.directory.iterdir()))}", **{key: value}):
                        self.expect_exact(found, {key: value})


class Markdown(Case):
    def test_a_name_stays_in_its_cell(self):
        name = "slow | fast\n<b>../`a`\\"
        step = {"do": "nothing", "expect": [{"see": "progress", "blocks": 1, "within": "60s"}]}
        scenario = {"name": name, "summary": "The chain grows.", "validators": 1, "rangers": 1, "blockTime": "200ms", "steps": [step]}
        (self.directory / "one.json").write_text(json.dumps(scenario))
        lines = [line for line in run("lab", "--scenarios", self.directory, "--markdown").stdout.splitlines() if line.startswith("|")]
        rows = [re.findall(r"((?:\\.|[^\\|])+)\|", line) for line in lines]
        self.assertEqual([len(row) for row in rows], [len(rows[0])] * 3)
        self.assertEqual(re.sub(r"\\(.)", r"\1", rows[2][0].strip()), name.replace("\n", "\\n"))
        self.assertNotRegex(re.sub(r"\\.", "", rows[2][0]), "[<`]")
