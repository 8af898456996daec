#!/usr/bin/env python3
"""Tests the scheduler of scripts/test with stand-in parts."""

import contextlib
import io
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from unittest import mock

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(REPOSITORY / "scripts/testing"))

from costs import Cost  # noqa: E402
from logs import causes, ran_no_test, unfinished_tests  # noqa: E402
from run import usable_cores  # noqa: E402
from scheduler import Lane, Part, Scheduler  # noqa: E402

DEADLINE_SECONDS = 60
# Passes only if the other part runs at the same time.
MEET = "touch {}; for _ in $(seq 600); do [ ! -e {} ] || exit 0; sleep 0.1; done; exit 1"
# Runs one part that starts a child, and a detached process as `firetower up` does. Both write their process id.
INTERRUPTED_RUN = """
import sys, plan, run
from scheduler import Lane, Part
sleeper = "import os, sys, time; print(os.getpid(), file=open(sys.argv[1], 'w'), flush=True); time.sleep(600)"
def default(self):
    script = '"$0" -c "$1" child & "$0" -c "import os; os.setsid(); $1" detached "$2" & wait'
    return [Part("long", Lane.TIMED, ["sh", "-c", script, sys.executable, sleeper, self._program])]
plan.Plan.default = default
run.install_in_foreground = lambda parts: None
run.main()
"""


def shell(name, script, lane=Lane.TIMED, **settings):
    return Part(name, lane, ["sh", "-ec", script], **settings)


def is_running(process):
    state = subprocess.run(["ps", "-o", "stat=", "-p", process], capture_output=True, text=True, check=False).stdout
    return state.strip()[:1] not in ("", "Z")


class SchedulerTests(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = pathlib.Path(directory.name)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.directory)

    def run_parts(self, *parts, slots=2, **options):
        with contextlib.redirect_stdout(io.StringIO()) as output:
            passed = Scheduler(parts, dict.fromkeys(Lane, slots), self.directory, **options).run()
        return passed, output.getvalue()

    def test_summary_has_the_whole_comment_of_a_failed_expectation(self):
        log = ["✘ Test recorded an issue", "↳ status 1", "  output: no", "✔ Test passed", *["  later"] * 50]
        self.assertEqual(causes(log), [log[0], "↳ status 1 output: no", "  later"])

    def wait_until(self, condition):
        deadline = time.monotonic() + DEADLINE_SECONDS
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.02)

    def test_independent_parts_run_at_the_same_time(self):
        passed, output = self.run_parts(shell("a", MEET.format("a", "b")), shell("b", MEET.format("b", "a")))
        self.assertTrue(passed, output)
        self.assertTrue(output.endswith("\n2 passed, 0 failed\n"), output)

    def test_parts_share_a_core_only_if_their_recorded_use_fits(self):
        waiting = [shell(a, MEET.format(a, b), cost=Cost(20, 5)) for a, b in ("ab", "ba")]
        self.assertTrue(self.run_parts(*waiting, slots=1)[0])
        busy = [shell(name, "mkdir lock; sleep 0.2; rmdir lock", cost=Cost(20, 6)) for name in "ab"]
        self.assertTrue(self.run_parts(*busy, slots=1)[0])

    def test_a_run_can_stop_at_its_first_failure(self):
        parts = [shell("a", "false"), shell("b", "sleep 600"), shell("c", "touch ran")]
        self.assertFalse(self.run_parts(*parts, stops_at_failure=True)[0])
        self.assertFalse((self.directory / "ran").exists())

    def test_a_hung_part_fails_with_its_unfinished_tests_and_the_run_continues(self):
        log = [
            "◇ Test run started.", '◇ Test "hangs" started.', '◇ Test "has cases" started.', "◇ Test plain(size:) started.",
            '◇ Test case passing 1 argument size → 1 to "has cases" started.', '◇ Test "fails" started.',
            '✔ Test "has cases" with 2 test cases passed after 0.1 seconds.', '✘ Test "fails" failed after 1 seconds with 1 issue.']
        self.assertEqual(unfinished_tests(log), ['"hangs"', "plain(size:)"])
        (self.directory / "text").write_text("\n".join(log))
        hung = shell("a", "cat text; trap 'exit 0' INT; touch ready; sleep 600", seconds_max=DEADLINE_SECONDS)
        # The scheduler's clock jumps once the part hangs.
        with mock.patch.object(Scheduler, "_now", lambda _: 2 * DEADLINE_SECONDS * (self.directory / "ready").exists()):
            passed, output = self.run_parts(hung, shell("b", "true", seconds_max=DEADLINE_SECONDS), slots=1)
        self.assertFalse(passed)
        self.assertEqual(output.count('a| error: still running: "hangs"\n'), 2, output)
        self.assertTrue(output.endswith("\n1 passed, 1 failed\n"), output)

    @unittest.skipUnless(sys.platform == "linux", "macOS writes its own crash reports")
    def test_a_crash_that_no_test_notices_fails_its_part_with_the_backtrace(self):
        (self.directory / "node.swift").write_text("func planted() { precondition(CommandLine.argc == 1) }\nplanted()\n")
        subprocess.run(["swiftc", "node.swift"], check=True)
        for words, is_expected_to_pass in {"": True, "crash": False}.items():
            passed, output = self.run_parts(shell("a", f"./node {words} 2>/dev/null || true", reports_crashes=True))
            self.assertEqual((passed, "planted()" not in output), (is_expected_to_pass,) * 2, output)

    def test_a_part_waits_for_what_it_needs(self):
        passed, output = self.run_parts(shell("use", "test -e built", needs=["build"]), shell("build", "touch built"))
        self.assertTrue(passed, output)

    def test_parts_take_turns_in_a_full_lane_with_swiftpm_and_if_large(self):
        alone = "mkdir lock; sleep 0.2; rmdir lock"
        self.assertTrue(self.run_parts(shell("a", alone), shell("b", alone), slots=1)[0])
        builds = [shell(lane.name, alone, lane, uses_swiftpm=True) for lane in Lane]
        self.assertTrue(self.run_parts(*builds)[0])
        self.assertTrue(self.run_parts(shell("a", alone, is_large=True), shell("b", alone))[0])
        self.assertTrue(self.run_parts(shell("a", alone), shell("b", alone, is_large=True))[0])

    def test_parts_with_deadlines_wait_for_all_builds(self):
        builds = [shell(name, f"sleep 0.2; touch {name}", Lane.SETUP, uses_swiftpm=True) for name in "ab"]
        passed, output = self.run_parts(shell("timed", "test -e a -a -e b"), *builds)
        self.assertTrue(passed, output)

    def test_parts_that_run_together_have_separate_ports(self):
        script = 'mkdir "$FIRETOWER_PORTS"; sleep 0.3; rmdir "$FIRETOWER_PORTS"'
        passed, output = self.run_parts(*(shell(str(n), script) for n in range(10)), slots=10)
        self.assertTrue(passed, output)

    def test_a_failure_fails_the_run_prints_its_log_and_stops_only_its_dependents(self):
        passed, output = self.run_parts(
            shell("build", "echo 'error: early'; seq 100; exit 3"), shell("use", "touch used", needs=["build"]),
            shell("other", "true"), Part("typo", Lane.TIMED, ["./missing"]))
        self.assertFalse(passed)
        for text in ("build| error: early\n", "build| 100\n", "exit code 3", "needs build", "\n1 passed, 2 failed, 1 skipped\n"):
            self.assertIn(text, output)
        self.assertFalse((self.directory / "used").exists())

    def test_the_summary_repeats_an_exception_and_the_end_of_the_log(self):
        _, output = self.run_parts(shell("a", "python3 -c 'raise TimeoutError(7)' || seq 100; false"))
        self.assertEqual([output.count(text) for text in ("a| TimeoutError: 7\n", "a| 100\n")], [2, 2], output)

    def test_whatever_was_left_out_is_in_the_summary(self):
        passed, output = self.run_parts(
            shell("a", "echo no fixtures; exit 77"), shell("b", "false", skip_reason="requires root"),
            shell("c", "echo '*** NO RUST ***'; echo done"))
        self.assertTrue(passed, output)
        for text in ("SKIPPED  no fixtures", "SKIPPED  requires root", "passed  *** NO RUST ***", "1 passed, 0 failed"):
            self.assertIn(text, output)

    def test_a_part_whose_tests_were_all_skipped_is_skipped(self):
        (self.directory / "sample.py").write_text(
            "import unittest\nclass A(unittest.TestCase):\n  def test_a(self): self.skipTest('')\n  def test_b(self): pass\n")
        passed, output = self.run_parts(*(shell(name, f"python3 -m unittest {name}") for name in ("sample.A.test_a", "sample")))
        self.assertTrue(passed and output.endswith("\n1 passed, 0 failed, 1 skipped\n"), output)
        self.assertIn("sample.A.test_a SKIPPED", output)
        pytest = [sys.executable, "-m", "pytest"]
        _, output = self.run_parts(*(Part(name, Lane.TIMED, [*pytest, name]) for name in ("sample.py::A::test_a", "sample.py")))
        self.assertTrue(output.endswith("\n1 passed, 0 failed, 1 skipped\n"), output)
        swift = ["➜ Test a() skipped.", "✔ Test run with 1 test in 0 suites passed after 0.001 seconds."]
        self.assertEqual([ran_no_test(swift), ran_no_test(["✔ Test b() passed after 0.001 seconds.", *swift])], [True, False])

    def test_only_our_own_variable_makes_third_party_data_mandatory(self):
        command = [sys.executable, "-m", "pytest", str(REPOSITORY / "Tests/Clients/follow/test_recordings.py"), "--program", sys.executable]
        for required, summary in {"": "0 failed, 1 skipped", "1": "1 failed"}.items():
            variables = {"CI": "true", "FIRETOWER_FIXTURES": "/nowhere/fixtures", "FIRETOWER_REQUIRE_FIXTURES": required}
            _, output = self.run_parts(Part("a", Lane.TIMED, command, environment=variables))
            self.assertTrue(output.endswith(f"\n0 passed, {summary}\n"), output)

    @unittest.skipUnless(sys.platform == "linux", "needs a subreaper")
    def test_the_cpu_time_of_a_detached_process_counts(self):
        burn = "python3 -c 'import time\nwhile time.process_time() < 1: pass'"
        _, output = self.run_parts(shell("a", f"(setsid {burn} & echo $! >pid); while kill -0 $(cat pid); do sleep 0.1; done"))
        self.assertRegex(output, r"\na +\d+ +\d+ +[1-9]\d* +passed")

    def test_a_cpu_quota_limits_the_cores(self):
        file = self.directory / "cpu.max"
        for quota, cores in {"50000 100000": 1, "max 100000": usable_cores(file)}.items():
            file.write_text(quota)
            self.assertEqual(usable_cores(file), cores)

    def test_a_part_that_can_never_start_is_an_error(self):
        with self.assertRaisesRegex(ValueError, "orphan"):
            self.run_parts(shell("orphan", "true", needs=["missing"]))

    def test_a_signal_does_not_interrupt_polling(self):
        completed = []

        def poll(process):
            signal.raise_signal(signal.SIGTERM)
            completed.append(process)

        self.addCleanup(signal.signal, signal.SIGTERM, signal.signal(signal.SIGTERM, lambda *_: sys.exit(1)))
        with mock.patch.object(subprocess.Popen, "poll", poll), self.assertRaises(SystemExit):
            self.run_parts(shell("short", "true"))
        self.assertEqual(len(completed), 1)

    def test_a_signal_ends_children_and_detached_processes(self):
        environment = os.environ | {"PYTHONPATH": str(REPOSITORY / "scripts/testing")}
        files = [self.directory / "child", self.directory / "detached"]
        for number in (signal.SIGINT, signal.SIGTERM):
            with subprocess.Popen([sys.executable, "-c", INTERRUPTED_RUN], env=environment) as run:
                try:
                    self.wait_until(lambda: all(file.exists() and file.read_text() for file in files))
                finally:
                    run.send_signal(number)
            self.assertEqual(run.returncode, 128 + number)
            for file in files:
                self.wait_until(lambda: not is_running(file.read_text().strip()))
                file.unlink()


if __name__ == "__main__":
    unittest.main()
