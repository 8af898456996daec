"""Runs the parts of a test run, as many at a time as their dependencies and the machine allow."""

import contextlib
import enum
import math
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from costs import UNKNOWN, Cost
from crashes import CrashReports
from logs import NOTICE_LINE, causes, excerpt, ran_no_test, unfinished_tests

# The exit code of a part that cannot run on this machine. The last line of its log says why.
SKIPPED = 77
REAPER: list[str] = [sys.executable, "-S", str(Path(__file__).with_name("reaper.py"))]
POLL_SECONDS = 0.1
# How long an interrupted part has to remove its networks before it is killed.
CLEANUP_SECONDS_MAX = 15
STOP_SIGNALS: list[signal.Signals] = [signal.SIGINT, signal.SIGTERM, signal.SIGHUP]
# Each running part with deadlines gets one of these as FIRETOWER_PORTS, which also limits their number.
PORT_RANGES: list[str] = [f"{first}-{first + 2_999}" for first in range(14_000, 32_000, 3_000)]


class Lane(enum.Enum):
    """What a part spends its time on."""

    # Computes and has no deadlines. Runs at the lowest priority, so that it never delays a node.
    CPU = enum.auto()
    # Mostly waits for sockets, processes and blocks, and has deadlines.
    TIMED = enum.auto()
    # Builds what other parts wait for.
    SETUP = enum.auto()
    # Runs apt-get or pip, neither of which can run twice at once.
    INSTALL = enum.auto()


@dataclass(frozen=True)
class Part:
    name: str
    lane: Lane
    command: Sequence[str]
    # The parts that must pass first.
    needs: Sequence[str] = ()
    # Programs and pip requirements files.
    installs: Sequence[str] = ()
    # Requirements files that it installs by itself.
    pins: Sequence[str] = ()
    # The test modules and test tools that `build-tests` must compile for it.
    targets: Sequence[str] = ()
    # SwiftPM locks .build, so only one such part runs at a time. Parts with deadlines wait for all of them.
    uses_swiftpm: bool = False
    # It starts dozens of nodes. On a small machine they starve others, so no other part with deadlines runs beside it.
    is_large: bool = False
    environment: Mapping[str, str] = field(default_factory=dict)
    # Why it cannot run on this machine.
    skip_reason: str | None = None
    cost: Cost | None = None
    # Whether it fails if a Swift program crashes, even one whose end no test notices.
    reports_crashes: bool = False
    # After this long it is stopped as hung, and fails.
    seconds_max: float = math.inf

    @property
    def load(self) -> float:
        """How much of its lane it takes."""
        return (self.cost or UNKNOWN).cores if self.lane is Lane.TIMED else 1


class Outcome(enum.Enum):
    PASSED = "passed"
    FAILED = "FAILED"
    SKIPPED = "SKIPPED"


@dataclass(frozen=True)
class Result:
    outcome: Outcome
    started: float = 0
    seconds: float = 0
    cpu_seconds: float = 0
    note: str = ""


@dataclass(frozen=True)
class Job:
    part: Part
    process: subprocess.Popen[bytes]
    started: float
    ports: str | None
    crashes: CrashReports | None


class Scheduler:
    """Starts each part as soon as it can run. Among those that can, the earlier one in the list goes first."""

    def __init__(self, parts: Sequence[Part], slots: Mapping[Lane, int], logs: Path, stops_at_failure: bool = False) -> None:
        """The slots of the lane with deadlines are cores, which parts share by their recorded CPU use."""
        self._parts: dict[str, Part] = {part.name: part for part in parts}
        self._stops_at_failure: bool = stops_at_failure
        self._waiting = list(parts)
        self._slots = slots
        self._logs = logs
        self._running: list[Job] = []
        self._results: dict[str, Result] = {}
        self._causes: list[str] = []
        self._epoch = time.monotonic()

    def run(self) -> bool:
        """Returns whether no part failed. Whatever ends the run also ends the running parts."""
        try:
            while (self._waiting or self._running) and not (self._stops_at_failure and self._count(Outcome.FAILED)):
                waiting = len(self._waiting)
                with signals_deferred():
                    self._start_ready_parts()
                if not self._running and len(self._waiting) == waiting:
                    raise ValueError(f"these parts can never start: {[part.name for part in self._waiting]}")
                results = len(self._results)
                while self._running and len(self._results) == results:
                    time.sleep(POLL_SECONDS)
                    self._collect_finished_jobs()
        finally:
            stop(self._running)
        self._print_summary()
        return self._count(Outcome.FAILED) == 0

    def measured(self) -> dict[str, Cost]:
        """The times of the tests that have passed."""
        return {
            name: Cost(result.seconds, result.cpu_seconds) for name, result in self._results.items()
            if result.outcome is Outcome.PASSED and self._parts[name].lane in (Lane.CPU, Lane.TIMED)}

    def _now(self) -> float:
        return time.monotonic() - self._epoch

    def _log(self, name: str) -> Path:
        return self._logs / f"{name}.log"

    def _lines(self, name: str) -> list[str]:
        return self._log(name).read_text(encoding="utf-8", errors="replace").splitlines()

    def _count(self, outcome: Outcome) -> int:
        return sum(result.outcome is outcome for result in self._results.values())

    def _start_ready_parts(self) -> None:
        for part in list(self._waiting):
            finished = [name for name in part.needs if name in self._results]
            unmet = [name for name in finished if self._results[name].outcome is not Outcome.PASSED]
            if part.skip_reason or unmet:
                self._record(part, Result(Outcome.SKIPPED, note=part.skip_reason or f"needs {unmet[0]}"))
            elif len(finished) == len(part.needs) and self._has_room(part):
                self._start(part)
            else:
                continue
            self._waiting.remove(part)

    def _has_room(self, part: Part) -> bool:
        running = [job.part for job in self._running]
        if part.uses_swiftpm and any(other.uses_swiftpm for other in running):
            return False
        if part.lane is Lane.TIMED:
            if any(other.lane is Lane.TIMED and (part.is_large or other.is_large) for other in running):
                return False
            is_building = any(other.uses_swiftpm for other in running + self._waiting)
            if (is_building and not part.uses_swiftpm) or not self._free_ports():
                return False
        return sum(other.load for other in running if other.lane is part.lane) + part.load <= self._slots[part.lane]

    def _free_ports(self) -> str | None:
        return next((ports for ports in PORT_RANGES if all(job.ports != ports for job in self._running)), None)

    def _start(self, part: Part) -> None:
        # `env` reports a missing program in the log, like any other failure.
        prefix = lowest_priority() if part.lane is Lane.CPU else ["env"]
        ports = self._free_ports() if part.lane is Lane.TIMED else None
        environment = {**os.environ, **part.environment, **({"FIRETOWER_PORTS": ports} if ports else {})}
        crashes = CrashReports(environment.get("TMPDIR")) if part.reports_crashes else None
        environment |= crashes.environment if crashes else {}
        with self._log(part.name).open("wb") as log:
            # A process group, not a session: Linux compares nice values only within a session.
            process = subprocess.Popen(
                [*REAPER, *prefix, *part.command], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env=environment, preexec_fn=prepare_child)
        self._running.append(Job(part, process, self._now(), ports, crashes))
        print(f"{self._now():5.0f} s  {part.name} started", flush=True)

    def _collect_finished_jobs(self) -> None:
        for job in list(self._running):
            cpu_before = children_cpu_seconds()
            with signals_deferred():
                code = job.process.poll()
            is_hung = code is None and self._now() - job.started > job.part.seconds_max
            if is_hung:
                code = self._stop_hung_job(job)
            if code is None:
                continue
            self._running.remove(job)
            reports = job.crashes.take() if job.crashes else []
            with self._log(job.part.name).open("ab") as log:
                log.writelines(reports)
            lines = self._lines(job.part.name)
            if code == 0 and ran_no_test(lines):
                code, lines = SKIPPED, [" ".join(["no test ran", *dict.fromkeys(filter(NOTICE_LINE.search, lines))])]
            outcome = Outcome.FAILED if reports else {0: Outcome.PASSED, SKIPPED: Outcome.SKIPPED}.get(code, Outcome.FAILED)
            cause = "it hung," if is_hung else "a process crashed," if reports else f"exit code {code},"
            notes = {
                Outcome.PASSED: list(dict.fromkeys(filter(NOTICE_LINE.search, lines))),
                Outcome.SKIPPED: lines[-1:],
                Outcome.FAILED: [cause, f"see {self._log(job.part.name)}"],
            }[outcome]
            seconds, cpu_seconds = self._now() - job.started, children_cpu_seconds() - cpu_before
            self._record(job.part, Result(outcome, job.started, seconds, cpu_seconds, " ".join(notes)))
            if outcome is Outcome.FAILED:
                print("".join(f"{job.part.name}| {line}\n" for line in excerpt(lines)), end="", flush=True)
                self._causes += [f"{job.part.name}| {line}" for line in causes(lines)]

    def _record(self, part: Part, result: Result) -> None:
        self._results[part.name] = result
        note = f": {result.note}" if result.note else ""
        print(f"{self._now():5.0f} s  {part.name} {result.outcome.value}{note}", flush=True)

    def _stop_hung_job(self, job: Job) -> int:
        """Ends the job's log with the tests that it was running, and returns a failure's exit code."""
        stop([job])
        lines = [f"error: stopped after {job.part.seconds_max:.0f} s"]
        lines += [f"error: still running: {test}" for test in unfinished_tests(self._lines(job.part.name))]
        with self._log(job.part.name).open("a", encoding="utf-8") as log:
            print("", *lines, sep="\n", file=log)
        return 1

    def _print_summary(self) -> None:
        width = max(len(name) for name in ["part", *self._results])
        print(f"\n{'part':{width}}  start  seconds    CPU  recorded  result")
        for name, result in sorted(self._results.items(), key=lambda item: item[1].started):
            cost = self._parts[name].cost
            print(
                f"{name:{width}}  {result.started:5.0f}  {result.seconds:7.0f}  {result.cpu_seconds:5.0f}",
                f"{cost.cpu_seconds:9.0f}" if cost else " " * 9, f" {result.outcome.value}  {result.note}".rstrip())
        print(f"{'total':{width}}  {'':5}  {self._now():7.0f}  {children_cpu_seconds():5.0f}\n")
        # After the table, which is longer than the end of the output that a CI service keeps.
        print("".join(f"{line}\n" for line in self._causes), end="")
        skipped = f", {self._count(Outcome.SKIPPED)} skipped" if self._count(Outcome.SKIPPED) else ""
        unfinished = len(self._parts) - len(self._results)
        rest = f", {unfinished} not run" if unfinished else ""
        print(f"{self._count(Outcome.PASSED)} passed, {self._count(Outcome.FAILED)} failed{skipped}{rest}", flush=True)


@contextlib.contextmanager
def signals_deferred() -> Iterator[None]:
    """An exception from a signal handler could lose a new process, or leave the lock of `Popen.poll` held forever."""
    signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)


def prepare_child() -> None:
    os.setpgrp()
    signal.pthread_sigmask(signal.SIG_UNBLOCK, STOP_SIGNALS)


def lowest_priority() -> list[str]:
    """A command prefix. `nice` is not enough for root: Swift's thread pool raises the priority of its threads again."""
    return ["chrt", "--idle", "0"] if shutil.which("chrt") else ["nice", "-n", "19"]


def children_cpu_seconds() -> float:
    """CPU time of the finished parts. On Linux, it includes their detached nodes."""
    times = os.times()
    return times.children_user + times.children_system


def stop(jobs: Sequence[Job]) -> None:
    # SIGINT, because Python then runs its `finally` blocks, and pytest prints where it was.
    for job in jobs:
        signal_group(job, signal.SIGINT)
    deadline = time.monotonic() + CLEANUP_SECONDS_MAX
    for job in jobs:
        with contextlib.suppress(subprocess.TimeoutExpired):
            job.process.wait(max(0, deadline - time.monotonic()))
        signal_group(job, signal.SIGKILL)
        job.process.wait()


def signal_group(job: Job, number: signal.Signals) -> None:
    # The group may have ended already.
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(job.process.pid, number)
