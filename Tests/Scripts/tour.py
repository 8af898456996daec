#!/usr/bin/env python3
"""Runs the README's tour and docs/start/tutorial-faults.md as they are written, each in an empty directory.

The only change is that the network gets free ports. The tutorial needs web3.py in this Python.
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
DEFAULT_URL = "http://127.0.0.1:8545"
VALIDATORS = {"cn1", "cn2", "cn3", "cn4"}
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
        self.environment = {**os.environ, "PATH": f"{programs}{os.pathsep}{os.environ['PATH']}"}
        self.addCleanup(self.shell, "if [ -e .testnet ]; then firetower reset; fi")

    def execute(self, *command):
        result = subprocess.run(
            command, cwd=self.directory, env=self.environment, capture_output=True, text=True, check=False,
            timeout=STEP_SECONDS_MAX)
        self.assertEqual(0, result.returncode, f"{command[-1]}\n{result.stdout}{result.stderr}")
        return result.stdout

    def shell(self, script):
        script = re.sub(r"^firetower up\b", "firetower up --base-port 0", script, flags=re.MULTILINE)
        return self.execute("bash", "-euo", "pipefail", "-c", script)

    def python(self, code):
        url = self.shell('. .testnet/.env && echo "$RPC_URL"').strip()
        return self.execute(sys.executable, "-c", code.replace(DEFAULT_URL, url))

    def expect_one_honest_validator(self):
        """Three validators are convicted, and the fourth is the whole council of a live chain."""
        faults = json.loads(self.shell("firetower faults --json"))
        honest = VALIDATORS - {name for fault in faults for name in fault["guiltyNames"]}
        self.assertEqual(1, len(honest), faults)
        status = json.loads(self.shell("firetower status --json"))
        self.assertTrue(status[0]["chain"]["goesOn"], status)
        self.assertEqual(honest, {node["name"] for node in status if node["hasSeat"]}, status)

    def test_the_tour_of_the_readme_leaves_one_honest_validator(self):
        readme = (REPOSITORY / "README.md").read_text(encoding="utf-8")
        ((_, tour),) = blocks(readme.partition("## Break a council\n")[2].partition("\n## ")[0])
        *steps, last = tour.splitlines()
        self.shell("firetower up")
        for step in steps:
            self.shell(step)
        self.shell("firetower faults --expect double-commit wrong-state-root")
        self.expect_one_honest_validator()
        self.shell(last)
        self.assertFalse((self.directory / ".testnet").exists())

    def test_the_tutorial_runs_and_leaves_one_honest_validator(self):
        *steps, (_, last) = blocks((REPOSITORY / "docs/start/tutorial-faults.md").read_text(encoding="utf-8"))
        for language, code in steps:
            if language == "python":
                self.assertIn("'status': 1", self.python(code))
            else:
                self.shell(code)
        self.expect_one_honest_validator()
        self.shell(last)
        self.assertFalse((self.directory / ".testnet").exists())


if __name__ == "__main__":
    unittest.main()
