"""Tests that each model of a public incident passes in the simulator and on processes, with the same culprits."""

import json
import subprocess
import unittest

from support.paths import REPOSITORY
from support.program import program_path

INCIDENTS = REPOSITORY / "configs/scenarios/incidents"


def result(*words):
    process = subprocess.run([program_path(), *words, "--json"], capture_output=True, text=True, check=False)
    report = json.loads(process.stdout)
    return process.returncode, report["reasons"], report["convicted"]


class Incidents(unittest.TestCase):
    def test_both_runners_agree(self):
        names = sorted(file.stem for file in INCIDENTS.glob("*.json"))
        self.assertIn("committee-down", names)
        for name in names:
            with self.subTest(name):
                simulated = result("simulate", "--scenario", name)
                self.assertEqual(simulated[:2], (0, []))
                self.assertEqual(result("run-scenario", name), simulated)
