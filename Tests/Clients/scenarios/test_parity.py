"""Tests that the simulator and real processes refuse the same steps, and end with the same council and verdicts.

To get the file of a seed, run `python3 generator.py SEED`.
"""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

from scenarios.generator import COMMITTEE_MAX, DrawnScenario
from support.program import program_path

SEEDS: range = range(1, 31)
SHORT_SEEDS: list[int] = [5, 6]
SIMULATOR: list[str] = ["simulate", "--scenario"]
PROCESSES: list[str] = ["run-scenario"]
ACCEPTED: set[str] = {
    "partition", "fork", "kill", "heal", "inject a double vote", "inject an invalid block", "add", "remove", "remove an absent validator",
    "recover from an invalid block", "recover from a fork", "recover on one branch", "recover from a fork with an invalid block",
    "recover and keep the validators",
}
REFUSED: set[str] = {
    "twin of a killed node", "twin after a halt", "inject into a killed node",
    "add a member", "add without a quorum", "add, leaving no quorum",
    "remove a node that is no member", "remove the last validator", "remove without a quorum", "remove, leaving no quorum",
    "remove, with a validator cut off", "remove after a halt",
    "recover without a fault", "recover while twins run", "recover, leaving no validator",
    "prefer without a fork", "prefer despite an invalid block",
}


class WithRunners(unittest.TestCase):
    maxDiff = None

    def expect(self, runners: list[list[str]], scenario: dict[str, Any], fields: dict[str, Any], code: int = 0) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        file = directory / "scenario.json"
        file.write_text(json.dumps(scenario), encoding="utf-8")
        for runner in runners:
            with self.subTest(scenario=scenario["name"], runner=runner[0]):
                process = subprocess.run([program_path(), *runner, file, "--json"], cwd=directory, capture_output=True, text=True, check=False)
                self.assertTrue(process.stdout, process.stderr)
                report = json.loads(process.stdout)
                self.assertEqual(({field: report[field] for field in fields}, process.returncode), (fields, code), report["reasons"])


class Sample(WithRunners):
    def test_the_seeds_cover_each_kind_of_step_and_refusal(self) -> None:
        scenarios = [DrawnScenario(seed) for seed in SEEDS]
        steps = [(case, step) for drawn in scenarios for case, step in zip(drawn.cases, drawn.steps, strict=True)]
        self.assertEqual({case for case, step in steps if step.get("refused")}, REFUSED)
        self.assertLessEqual(ACCEPTED, {case for case, step in steps if not step.get("refused")})
        kinds = {step["do"] for _, step in steps if not step.get("refused")}
        self.assertLessEqual({"partition", "kill", "inject", "heal", "recover", "add", "remove"}, kinds)
        self.assertGreater(max(len(drawn.council) for drawn in scenarios), COMMITTEE_MAX)

    def test_two_seeds_in_the_simulator(self) -> None:
        for drawn in map(DrawnScenario, SHORT_SEEDS):
            self.expect([SIMULATOR], drawn.file, drawn.result)

    def test_a_step_that_is_not_refused_fails_the_scenario(self) -> None:
        steps = [{"do": "rewind", "to": 1_000, "refused": True}, {"do": "partition", "sides": [["cn1"], ["rn1"]], "refused": True}]
        scenario = {"name": "accepted", "summary": "Only its first step is refused.", "validators": 1, "rangers": 1, "blockTime": "100ms"}
        self.expect([SIMULATOR, PROCESSES], scenario | {"steps": steps}, {"refusedSteps": [0], "council": ["cn1"]}, code=1)

    def test_a_recovery_waits_for_the_proof_against_a_signer_beyond_the_quorum(self) -> None:
        flagged = {"see": "flagged", "kinds": ["EXEC"], "guilty": "sealers", "within": "15s"}
        inject = {"do": "inject", "fault": "hidden-mint", "colluders": 4, "expect": [flagged]}
        recover = {"do": "recover", "refused": True}
        # Over slow links, the commit of cn4 reaches the ranger after its first proof, and before its next maintenance.
        late = [{"height": 2, "do": "delay", "links": "cn4", "by": "30ms"}, inject, recover | {"after": "100ms"}]
        for name, steps in ("early-commit", [inject | {"height": 2}, recover]), ("late-commit", late):
            scenario = {"name": name, "summary": "No validator would be left.", "rangers": 1, "blockTime": "200ms", "steps": steps}
            self.expect([SIMULATOR], scenario, {"refusedSteps": [len(steps) - 1], "council": ["cn1", "cn2", "cn3", "cn4"]})


class AllSeeds(WithRunners):
    def test_both_runners_agree(self) -> None:
        for drawn in map(DrawnScenario, SEEDS):
            self.expect([SIMULATOR, PROCESSES], drawn.file, drawn.result)
