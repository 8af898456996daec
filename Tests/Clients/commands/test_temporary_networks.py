"""The processes of a temporary network end with its command, however that ends."""

import json
import os
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.anvil import processes_naming
from support.client import DEADLINE, poll_command
from support.program import program_path


def reset_signals():
    """A test runner may ignore these, which its children would inherit."""
    for number in (signal.SIGINT, signal.SIGHUP):
        signal.signal(number, signal.SIG_DFL)


class Case(unittest.TestCase):
    def setUp(self):
        self.temporary = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.scenarios = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.addCleanup(self.reset_remains)

    def reset_remains(self):
        for folder in self.folders():
            subprocess.run([program_path(), "reset", "--dir", folder], capture_output=True, check=False)

    def folders(self):
        return [entry for entry in self.temporary.iterdir() if entry.is_dir()]

    def scenario(self, duration="600s"):
        steps = [{"do": "nothing", "expect": [{"see": "nothing-flagged", "for": duration}]}]
        file = self.scenarios / "quiet.json"
        content = {"name": "quiet", "summary": "Nothing happens.", "validators": 1, "rangers": 1, "timeout": "900s", "steps": steps}
        file.write_text(json.dumps(content), encoding="utf-8")
        return file

    def start(self, *words):
        process = subprocess.Popen(
            [program_path(), *map(str, words)], env=os.environ | {"TMPDIR": str(self.temporary)}, stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL, start_new_session=True, preexec_fn=reset_signals)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def running(self, part):
        return [line for line in processes_naming(self.temporary) if part in line]

    def end(self, process, number, once=" run --config ", count=1):
        """Sends the signal to the whole process group, as a terminal does."""
        poll_command("the processes have started", lambda: len(self.running(once)) >= count)
        os.killpg(process.pid, number)
        process.wait(DEADLINE)
        poll_command("all processes have ended", lambda: not processes_naming(self.temporary))


class Signals(Case):
    def test_nothing_remains_of_any_command(self):
        scenario = self.scenario()
        for number, words in (
            (signal.SIGHUP, ["run-scenario", scenario]),
            (signal.SIGKILL, ["run-scenario", scenario]),
            (signal.SIGKILL, ["run-scenario", scenario, "--seeds", 2]),
            (signal.SIGKILL, ["lab", "--scenarios", self.scenarios]),
            (signal.SIGKILL, ["demo", "consensus"]),
            (signal.SIGINT, ["bench", "--base-port", 0, "--dir", self.temporary / "bench"]),
        ):
            with self.subTest(words=words, signal=number):
                self.end(self.start(*words), number, count=2)
                self.assertEqual(self.folders(), [])

    def test_a_killed_scenario_keeps_its_directory_if_asked_to(self):
        self.end(self.start("run-scenario", self.scenario(), "--keep"), signal.SIGKILL, count=2)
        [folder] = self.folders()
        self.assertTrue((folder / "cn1/log").exists())

    def test_each_run_of_a_sweep_dismisses_its_watchdog(self):
        process = self.start("run-scenario", self.scenario("1s"), "--seeds", 3, "--keep")
        poll_command("the third run", lambda: len(self.folders()) == 3)
        first = min(self.folders())
        self.assertEqual(self.running(str(first)), [])
        self.assertEqual((process.wait(DEADLINE), len(self.folders())), (0, 3))


class Demos(Case):
    def test_services_child_chains_and_solvers_end_too(self):
        for name, process in (("channels", "/channel-"), ("service-chain", "/children/"), ("truebit", " solver ")):
            with self.subTest(name):
                self.end(self.start("demo", name), signal.SIGKILL, once=process)
                self.assertEqual(self.folders(), [])
