"""Tests that `inject --list` has every fault, and that `lab` runs each of them."""

import json
import re
import unittest

from support.fault_files import FAULT_FILES
from support.paths import REPOSITORY, temporary_folder
from support.program import run

FILES = list(FAULT_FILES)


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

    def test_the_lab_sets_aside_what_its_hardfork_cannot_run(self) -> None:
        folder = temporary_folder(self.addCleanup)
        step = {"do": "nothing", "expect": [{"see": "progress", "blocks": 1, "within": "30s"}]}
        for name, settings in ("plain", {}), ("staking", {"economy": {}}):
            scenario = {"name": name, "summary": "", "validators": 1, "rangers": 1, "blockTime": "100ms", "steps": [step]}
            (folder / f"{name}.json").write_text(json.dumps(scenario | settings))
        report = json.loads(run("lab", "--json", "--scenarios", folder, "--hardfork", "shanghai").stdout)
        self.assertEqual([[row["name"] for row in report[key]] for key in ("scenarios", "notApplicable")], [["plain"], ["staking"]])
        result = run("lab", "--json", "--hardfork", "shanghai", "B38", "wrong-state-gas", check=False)
        report = json.loads(result.stdout)
        self.assertEqual((result.returncode, report["scenarios"], len(report["notApplicable"])), (2, [], 4))
        features = REPOSITORY / "configs/scenarios/features"
        result = run("lab", "--json", "--hardfork", "amsterdam", "--scenarios", features, "child-forgery", check=False)
        self.assertEqual([row["name"] for row in json.loads(result.stdout)["notApplicable"]], ["child-forgery"])


class EveryFile(unittest.TestCase):
    def test_each_is_detected_at_its_listed_levels(self) -> None:
        table = listed()
        for name in FILES:
            with self.subTest(name):
                self.assertEqual(verdicts("--only", name), [(name, level, True) for level in table[name][0].split(", ")])
