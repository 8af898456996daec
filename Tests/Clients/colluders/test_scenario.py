"""A scenario with `colluders`, `failed` and `prefer` has the same result in the simulator and on processes."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.program import program_path

SCENARIO = Path(__file__).with_name("thresholds.json")


class Scenario(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def result(self, *words):
        process = subprocess.run([program_path(), *words, "--json"], cwd=self.directory, capture_output=True, text=True, check=False)
        self.assertTrue(process.stdout, process.stderr)
        report = json.loads(process.stdout)
        return process.returncode, report["reasons"], report["convicted"]

    def test_in_the_simulator(self):
        self.assertEqual(self.result("simulate", "--scenario", SCENARIO), (0, [], ["cn3", "cn4"]))

    def test_on_processes(self):
        self.assertEqual(self.result("run-scenario", SCENARIO), (0, [], ["cn3", "cn4"]))

    def test_first_is_the_number_of_colluders(self):
        scenario = json.loads(SCENARIO.read_text(encoding="utf-8"))
        step = scenario["steps"][0]
        del step["colluders"]
        # The simulator's clock is virtual, so a short deadline only saves work.
        step["expect"] = [expectation | {"within": "4s"} for expectation in step["expect"]]
        for count, code in (2, 0), (3, 1):
            file = self.directory / "first.json"
            file.write_text(json.dumps(scenario | {"steps": [step | {"by": {"first": count}}]}), encoding="utf-8")
            found, _, convicted = self.result("simulate", "--scenario", file)
            self.assertEqual((found, len(convicted)), (code, 3 if code else 1))
