"""Tests that `chaos` and its pytest fixture fail no correct program."""

import os
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.client import DEADLINE
from support.paths import REPOSITORY, temporary_folder
from support.program import program_path

ONE_NODE = "--validators 1 --rangers 0"
PROFILES = ("flaky", "rate-limited", "lagging", "reorgs")
SUITE = """
import os, firetower.chaos, pytest

# The package is not installed.
firetower.program = firetower.chaos.program = lambda: os.environ["FIRETOWER_NODE"]
pytestmark = pytest.mark.chaos("flaky")

def test_skipped(firetower_chaos): pytest.skip()
def test_failed(firetower_chaos): assert False
def test_idle(firetower_chaos): pass
"""


def failures(seeds):
    """Each seed gets a verdict of its own, which `--seeds` would not give."""
    def chaos(case):
        return subprocess.run(
            [program_path(), "chaos", "--up", ONE_NODE, "--profile", case[0], "--seed", str(case[1]), "--",
             sys.executable, "-B", Path(__file__).with_name("correct_client.py")],
            capture_output=True, text=True, timeout=10 * DEADLINE, check=False)

    cases = [(profile, seed) for seed in seeds for profile in PROFILES]
    # A run mostly waits for blocks and for its faults.
    with ThreadPoolExecutor(6) as pool:
        return {case: done.stderr for case, done in zip(cases, pool.map(chaos, cases), strict=True) if done.returncode != 0}


class FewSeeds(unittest.TestCase):
    def test_a_correct_client_passes_each_profile(self):
        self.assertEqual(failures(range(1, 4)), {})

    def test_the_fixture_gives_its_verdict_only_on_a_test_that_has_passed(self):
        folder = temporary_folder(self.addCleanup)
        (folder / "test_one.py").write_text(SUITE, encoding="utf-8")
        done = subprocess.run(
            [sys.executable, "-B", "-m", "pytest", "--disable-plugin-autoload", "-p", "firetower.plugin", "-p", "firetower.chaos",
             "-o", f"firetower_options={ONE_NODE}", "-rE"],
            cwd=folder, env=os.environ | {"PYTHONPATH": str(REPOSITORY / "packaging/python")},
            capture_output=True, text=True, timeout=10 * DEADLINE, check=False)
        self.assertIn("\nERROR test_one.py::test_idle", done.stdout, done.stderr)
        self.assertIn(" 1 failed, 1 passed, 1 skipped, 1 error in ", done.stdout, done.stderr)


class ManySeeds(unittest.TestCase):
    def test_a_correct_client_passes_each_profile(self):
        self.assertEqual(failures(range(1, 101)), {})
