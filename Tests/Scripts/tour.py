#!/usr/bin/env python3
"""Runs the README's tour and docs/start/tutorial-faults.md as they are written, each in an empty directory.

The only change is that the network gets free ports. The tutorial needs web3.py in this Python. transcripts.py compares the
output of these pages; this test checks the resulting chain, and needs no network namespace.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
# $FIRETOWER_NODE selects another build of the program.
PROGRAM = pathlib.Path(os.environ.get("FIRETOWER_NODE", REPOSITORY / ".build/scripts/debug/node")).resolve()
DEFAULT_BASE_PORT = 8545
STEP_SECONDS_MAX = 120


def blocks(text):
    """The shell and Python blocks of a page, in order, each as (language, code)."""
    return re.findall(r"^```(sh|python)\n(.*?)^```$", text, re.DOTALL | re.MULTILINE)


class TourTests(unittest.TestCase):
    def setUp(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.directory, programs = pathlib.Path(temporary.name, "work"), pathlib.Path(temporary.name, "bin")
        self.directory.mkdir()
        programs.mkdir()
        (programs / "firetower").symlink_to(PROGRAM)
        # The real script would build the program first.
        (self.directory / "scripts").mkdir()
        (self.directory / "scripts/testnet").symlink_to(PROGRAM)
        self.environment = {**os.environ, "PATH": f"{programs}{os.pathsep}{os.environ['PATH']}"}
        self.addCleanup(self.shell, "if [ -e .testnet ]; then firetower reset; fi")

    def execute(self, *command):
        result = subprocess.run(
            command, cwd=self.directory, env=self.environment, capture_output=True, text=True, check=False,
            timeout=STEP_SECONDS_MAX)
        self.assertEqual(0, result.returncode, f"{command[-1]}\n{result.stdout}{result.stderr}")
        return result.stdout

    def nodes(self):
        return json.loads((self.directory / ".testnet/network.json").read_text(encoding="utf-8"))["nodes"]

    def with_real_ports(self, code):
        """Replaces each node's default address with the one that it has in this network."""
        return re.sub(
            r"(?:http://)?127\.0\.0\.1:(\d+)", lambda match: self.nodes()[int(match[1]) - DEFAULT_BASE_PORT]["rpcUrl"], code)

    def shell(self, script):
        script = re.sub(r"^(firetower|scripts/testnet) up\b", r"\g<0> --base-port 0", script, flags=re.MULTILINE)
        return self.execute("bash", "-euo", "pipefail", "-c", self.with_real_ports(script))

    def python(self, code):
        return self.execute(sys.executable, "-c", self.with_real_ports(code))

    def expect_honest_council(self, validators, remaining):
        """All but `remaining` validators are convicted, and those are the whole council of a live chain."""
        faults = json.loads(self.shell("firetower faults --json"))
        names = {f"cn{number + 1}" for number in range(validators)}
        honest = names - {name for fault in faults for name in fault["guiltyNames"]}
        self.assertEqual(remaining, len(honest), faults)
        status = json.loads(self.shell("firetower status --json"))
        self.assertTrue(status[0]["chain"]["goesOn"], status)
        self.assertEqual(honest, {node["name"] for node in status if node["hasSeat"]}, status)

    def test_the_tour_of_the_readme_leaves_two_honest_validators(self):
        readme = (REPOSITORY / "README.md").read_text(encoding="utf-8")
        # The commands before the tour include the one that runs this test.
        printed = "".join(self.shell(code) for _, code in blocks(readme.partition("\n## ")[2]))
        self.assertIn('"rule": "stateRoot"', printed)
        self.shell("firetower faults --expect hidden-mint")
        self.expect_honest_council(validators=7, remaining=2)
        self.shell(re.search(r"`(scripts/testnet reset)`", readme)[1])
        self.assertFalse((self.directory / ".testnet").exists())

    def test_the_tutorial_runs_and_leaves_one_honest_validator(self):
        *steps, (_, last) = blocks((REPOSITORY / "docs/start/tutorial-faults.md").read_text(encoding="utf-8"))
        for language, code in steps:
            if language == "python":
                self.assertIn("'status': 1", self.python(code))
            else:
                self.shell(code)
        self.expect_honest_council(validators=4, remaining=1)
        self.shell(last)
        self.assertFalse((self.directory / ".testnet").exists())


if __name__ == "__main__":
    unittest.main()
