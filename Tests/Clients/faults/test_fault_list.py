"""Tests that `inject --list` has every fault, and that `lab` runs each of them."""

import json
import re
import unittest

from support.paths import REPOSITORY
from support.program import run

FILES = sorted(path.stem for path in REPOSITORY.glob("configs/faults/*.json"))


def listed() -> dict[str, list[str]]:
    """The levels, the proof and the summary of each fault."""
    rows = run("inject", "--list").stdout.split("\n\n")[0].splitlines()[1:]
    return {name: cells for name, *cells in (re.split(r" {2,}", row) for row in rows)}


def verdicts(*words: str) -> list[tuple[str, str, bool]]:
    report = json.loads(run("lab", "--json", *words).stdout)
    return [(row["fault"], row["level"], row["green"]) for row in report["scenarios"]]


class Names(unittest.TestCase):
    def test_one_table_has_every_fault(self) -> None:
        table = listed()
        built_in = [fault["name"] for fault in json.loads(run("inject", "--list", "--json").stdout)]
        self.assertCountEqual(table, built_in + FILES)
        self.assertEqual(table["wrong-gas-used"], ["S, P", "gasUsed", "the header overstates the gas used"])
        self.assertEqual(table["wrong-parent"][:2], ["P", "fixedFields"])

    def test_the_lab_knows_every_name(self) -> None:
        # The lab reports the first name that it does not know, before it starts anything.
        for option in ([], ["--only"]):
            result = run("lab", *option, *listed(), "wrong-gas-usde", check=False)
            self.assertEqual(result.returncode, 64)
            self.assertIn("unknown scenario wrong-gas-usde; did you mean wrong-gas-used?", result.stderr)

    def test_the_lab_runs_a_fault_file_at_each_level(self) -> None:
        self.assertEqual(verdicts("wrong-gas-used"), [("wrong-gas-used", "S", True), ("wrong-gas-used", "P", True)])


class EveryFile(unittest.TestCase):
    def test_each_is_detected_at_its_listed_levels(self) -> None:
        table = listed()
        for name in FILES:
            with self.subTest(name):
                self.assertEqual(verdicts("--only", name), [(name, level, True) for level in table[name][0].split(", ")])
