"""Sweeps, regions and reports, through the command line and in a real browser."""

import csv
import json
import os
import pty
import signal
import statistics
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.browser import Browser
from support.network import Network
from support.program import program_path

MARKUP = "<script>alert(1)</script><img src=x onerror=alert(2)> & 'more'"
PROGRESS = {"do": "nothing", "expect": [{"see": "progress", "blocks": 4, "within": "6s"}]}
FAULT = {"height": 4, "do": "inject", "fault": "wrong-gas-used", "level": "P",
         "expect": [{"see": "flagged", "kinds": ["EXEC"], "guilty": "proposer", "within": "5s"}]}
# The labels of a plot that leave it or touch each other.
MISPLACED_LABELS = """[...document.querySelectorAll("svg[role=img]")].flatMap((plot) => {
    const frame = plot.getBoundingClientRect();
    const labels = [...plot.querySelectorAll("text")].map((label) => [label.textContent, label.getBoundingClientRect()]);
    const meet = (a, b) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
    return labels
        .filter(([, box]) => box.left < frame.left || box.right > frame.right || labels.some(([, other]) => meet(box, other)))
        .map(([text]) => text);
})"""


class Case(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def save(self, *steps, **keys):
        scenario = {"name": "study", "summary": "A study.", "steps": steps} | keys
        (self.directory / "study.json").write_text(json.dumps(scenario), encoding="utf-8")

    def command(self, *words):
        return subprocess.run([program_path(), *map(str, words)], cwd=self.directory, capture_output=True, text=True, check=False)

    def rows(self):
        with (self.directory / "runs.csv").open(newline="", encoding="utf-8") as file:
            return list(csv.DictReader(file))

    def sweep(self, *words, code=0, command=("simulate", "--scenario")):
        process = self.command(*command, "study.json", *words, "--csv", "runs.csv", "--json")
        self.assertEqual(process.returncode, code, process.stderr)
        return json.loads(process.stdout)["runs"]

    def open_report(self, file):
        page = self.enterContext(Browser())
        page.open(file.as_uri())
        page.wait("the report", lambda: page.text("footer"))
        self.assertEqual(page.run("document.querySelectorAll('script, img').length"), 0)
        self.assertEqual((page.run(MISPLACED_LABELS), page.complaints), ([], []))
        return page


class Sweeps(Case):
    def test_times_follow_the_delay_and_do_not_depend_on_jobs(self):
        self.save(FAULT, PROGRESS)
        words = "--vary", "validators=4,7", "--vary", "links.all=20ms,100ms", "--seeds", 2
        runs, rows = self.sweep(*words), self.rows()
        self.assertEqual([(run["validators"], run["links.all"], run["seed"]) for run in runs],
                         [(size, delay, seed) for size in (4, 7) for delay in ("20ms", "100ms") for seed in (1, 2)])
        for run, row in zip(runs, rows, strict=True):
            delay = int(row["links.all"].removesuffix("ms"))
            self.assertIn(int(row["finalityMedianMs"]), range(3 * delay, 3 * delay + 30))
            self.assertIn(int(row["detectionAllMs"]), range(delay, 2 * delay + 30))
            self.assertEqual([height["height"] for height in run["heights"] if height["round"]], [4])
        self.assertEqual((self.sweep(*words, "--jobs", 3), self.rows()), (runs, rows))

    def test_a_longer_round_timeout_avoids_round_changes(self):
        self.save(PROGRESS | {"expect": [{"see": "progress", "blocks": 4, "within": "30s"}]}, links={"all": "400ms"})
        short, long = self.sweep("--vary", "roundTimeout=500ms,2s")
        self.assertEqual((short["roundChanges"] > 0, long["roundChanges"]), (True, 0))

    def test_a_slow_start_may_take_as_long_as_the_scenario(self):
        self.save(PROGRESS | {"expect": [{"see": "progress", "blocks": 1, "within": "120s"}]}, timeout="300s")
        [run] = self.sweep("--vary", "links.all=3s")
        self.assertGreater(run["finalityMedianMs"], 9000)

    def test_a_stall_is_no_detection(self):
        stall = {"see": "stall", "by": "every-ranger", "for": "2s"}
        self.save({"height": 3, "do": "kill", "nodes": ["cn1", "cn2"], "expect": [stall]})
        [run] = self.sweep()
        self.assertEqual((run["green"], run["detectionFirstMs"]), (True, None))

    def test_red_runs_are_written_and_marked_and_text_stays_text(self):
        self.save(PROGRESS, name=MARKUP)
        runs = self.sweep("--vary", f"summary==1+1,{MARKUP}", "--vary", "links.all=10ms,900ms", "--report", "runs.html", code=1)
        self.assertEqual([(run["green"], bool(run["reason"])) for run in runs], [(True, False), (False, True)] * 2)
        self.assertEqual([row["summary"] for row in self.rows()], ["'=1+1", "'=1+1", MARKUP, MARKUP])
        page = self.open_report(self.directory / "runs.html")
        self.assertEqual(page.text("h1"), MARKUP)
        self.assertEqual(page.run("[...document.querySelectorAll('tr.red')].map((row) => row.rowIndex)"), [2, 4])
        self.assertEqual(page.run("document.querySelectorAll('svg[role=img] path[fill=\"#cf1322\"]').length"), 2)

    def test_nothing_is_written_after_a_mistake(self):
        self.save(PROGRESS)
        before = (self.directory / "study.json").read_bytes()
        for words in (
                "--csv runs.csv --vary validators=4,0", "--csv runs.csv --vary economy=false,true", "--csv ./study.json",
                "--csv runs.csv --report ./runs.csv", "--csv runs.csv --report missing/runs.html", "--csv runs.csv --report .",
                "--csv runs.csv --vary links.all=1ms --vary links.ALL=2ms"):
            with self.subTest(words):
                self.assertIn(self.command("simulate", "--scenario", "study.json", *words.split()).returncode, (2, 64))
                self.assertEqual({file.name: file.read_bytes() for file in self.directory.iterdir()}, {"study.json": before})

    def test_a_terminal_shows_progress_and_ctrl_c_keeps_the_finished_runs(self):
        self.save(PROGRESS)
        master, terminal = pty.openpty()
        words = ["simulate", "--scenario", "study.json", "--seeds", "10000", "--jobs", "8", "--csv", "runs.csv"]
        with subprocess.Popen([program_path(), *words], cwd=self.directory, stdout=subprocess.DEVNULL, stderr=terminal,
                              env=os.environ | {"TERM": "xterm"}) as process, open(master, "rb", buffering=0) as screen:
            os.close(terminal)
            shown = b""
            while b" 3 of 10000" not in shown:
                shown += screen.read(4096)
            process.send_signal(signal.SIGINT)
            self.assertEqual(process.wait(), 130)
        self.assertIn(len(self.rows()), range(3, 10000))
        self.assertEqual({row["green"] for row in self.rows()}, {"true"})


class Processes(Case):
    def test_a_sweep_has_the_latency_of_its_regions(self):
        # A busy machine only adds time.
        self.save(PROGRESS | {"expect": [{"see": "progress", "blocks": 4, "within": "40s"}]}, rangers=1, regions=["east", "west"])
        near, far = self.sweep("--vary", "links.east-west=0ms,120ms", command=["run-scenario"])
        self.assertLess(min(height["finalityMs"] for height in near["heights"]), 360)
        self.assertGreaterEqual(min(height["finalityMs"] for height in far["heights"]), 360)

    def test_blocks_from_before_the_first_step_are_not_its_progress(self):
        cut = {"do": "partition", "sides": [["cn1", "cn2"], ["cn3", "cn4"]], "expect": [{"see": "progress", "blocks": 1, "within": "2s"}]}
        # The next block is too far away to be sealed before the links are cut.
        self.save(cut, rangers=1, blockTime="9s")
        for command in (["run-scenario"], ["simulate", "--scenario"]):
            self.assertEqual([run["green"] for run in self.sweep(command=command, code=1)], [False])

    def test_regions_outlast_heal_and_a_restart_and_an_incident_has_a_report(self):
        with Network(up_options=("--regions", "virginia,tokyo"), blockTime="1s", rangers=1) as network:
            network.run("delay", "all", "20ms")
            network.run("heal")
            network.run("restart", "cn2")
            fault = self.directory / "fault.json"
            fault.write_text(json.dumps({"name": MARKUP, "level": "sealed", "header": {"gasUsed": "+1"}}), encoding="utf-8")
            network.nodes["cn1"].reach(network.clients[0].head("number") + 4)
            timings = network.clients[4]("testnet_timings", hex(4))
            # Each quorum needs both regions three times.
            self.assertGreaterEqual(statistics.median(one["finalityMs"] for one in timings if one["finalityMs"]), 3 * 76)

            injected = network.json("inject", "--file", fault, "--wait", "60s")
            timing = network.json("explain", injected["height"], "--report", self.directory / "incident.html")["timing"]

            # The others' times would count from their receipt of the proposal.
            known = next(one for one in timings if one["finalityMs"] and one["round"] == 0)
            network.run("stop", known["proposer"])
            self.assertIsNone(network.json("explain", known["height"])["timing"]["finalityMs"])
        page = self.open_report(self.directory / "incident.html")
        for text in (MARKUP, "cn2 (tokyo)", "rn1 (virginia)", injected["proofs"][0]["id"], f"{timing['detectionMs']:,} ms"):
            self.assertIn(text, page.text("body"))
        convicted = page.run("[...document.querySelectorAll('td:nth-child(4)')].flatMap((cell) => cell.textContent.split(', '))")
        self.assertEqual(set(convicted), set(injected["convicted"]))
