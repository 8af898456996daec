"""One run of a group of rows, with one program at one size."""

import contextlib
import dataclasses
import enum
import functools
import pathlib
import re
import shlex
import statistics
import tempfile
import time
from collections.abc import Callable
from typing import Any, TypeVar

import firetower

from breadth.processes import total_cpu_seconds
from breadth.testnet import USAGE_ERROR, Endpoint, Testnet
from network import Failure, Unsupported

REPETITIONS_MAX = 5
# A row is not repeated once it has taken this long.
REPETITION_SECONDS = 0.6
Result = TypeVar("Result")


class Job(enum.Enum):
    """How the work that a row asks for depends on its group's size. The value is the exponent."""

    CONSTANT = 0
    LINEAR = 1


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    job: Job
    # Why the row may grow faster than its job.
    reason: str | None


@dataclasses.dataclass(frozen=True)
class Group:
    """`size` is the large size, in `unit`. A group without one runs once, and has no growth."""

    run: Callable[["Trial"], None]
    size: int | None = None
    unit: str = ""
    # What the product or the rows permit, whatever the scale.
    minimum: int = 1
    maximum: int | None = None

    @property
    def name(self) -> str:
        return self.run.__name__


def is_unsupported(error: Exception) -> bool:
    return isinstance(error, Unsupported) or (isinstance(error, firetower.FiretowerError) and error.exit_code == USAGE_ERROR)


def expect(condition: object, problem: str) -> None:
    """A fast wrong answer is no result."""
    if not condition:
        raise Failure(problem)


def timed(action: Callable[[], Result]) -> tuple[Result, dict[str, float]]:
    """The figures are in milliseconds. Waiting is the time that neither the program's nor the client's CPU time explains."""
    cpu_before = total_cpu_seconds()
    client_before, start = time.process_time(), time.perf_counter()
    result = action()
    wall, client = time.perf_counter() - start, time.process_time() - client_before
    cpu = max(0, total_cpu_seconds() - cpu_before)
    return result, {"cpu": 1e3 * cpu, "wall": 1e3 * wall, "waiting": 1e3 * max(0, wall - cpu - client)}


class Trial:
    """A group calls `repeat` for a row that no other depends on, and `step` for one that changes what later rows see."""

    def __init__(self, group: Group, program: str, size: int, pattern: re.Pattern[str], scratch: pathlib.Path) -> None:
        self.group, self.program, self.size, self.pattern, self.scratch = group, program, size, pattern, scratch
        self.cleanup = contextlib.ExitStack()
        self.figures: dict[Row, dict[str, float]] = {}
        # Whatever a row raises is reported at the end, so that the other results are not lost.
        self.errors: list[tuple[str, Exception]] = []
        # The step that is running, to name it if it ends the group.
        self.current_step: str | None = None

    def new_path(self, name: str) -> pathlib.Path:
        """A path that does not exist yet, and is removed after the trial."""
        return pathlib.Path(tempfile.mkdtemp(dir=self.scratch), name)

    def file(self, name: str, content: str | bytes) -> pathlib.Path:
        path = self.new_path(name)
        path.write_bytes(content.encode() if isinstance(content, str) else content)
        return path

    def start(self, manifest: dict[str, Any], *options: str) -> Testnet:
        """Starts a network on free ports, which runs until the end of the trial."""
        network = Testnet(self.program, self.new_path("net"))
        self.cleanup.enter_context(network.running(manifest, *options))
        return network

    def selects(self, name: str) -> bool:
        return self.pattern.search(f"{self.group.name}: {name}") is not None

    def record(self, row: Row, figures: dict[str, float]) -> None:
        if row in self.figures:
            raise ValueError(f"the group {self.group.name} has the row {row.name} twice")
        if self.selects(row.name):
            self.figures[row] = figures

    def repeat(
        self, name: str, action: Callable[[], object], job: Job = Job.CONSTANT, *, reason: str | None = None,
        undo: Callable[[], object] | None = None, at_least: int = 1,
    ) -> None:
        """Records the median of several runs. `undo` follows each, and is not timed. A failure affects only this row."""
        if not self.selects(name):
            return
        runs: list[dict[str, float]] = []
        deadline = time.monotonic() + REPETITION_SECONDS
        try:
            while len(runs) < at_least or (len(runs) < REPETITIONS_MAX and time.monotonic() < deadline):
                runs.append(timed(action)[1])
                if undo:
                    undo()
        except Exception as error:
            self.errors.append((name, error))
        else:
            self.record(Row(name, job, reason), {key: statistics.median_low(run[key] for run in runs) for key in runs[0]})

    def step(self, name: str, action: Callable[[], Result], job: Job = Job.CONSTANT, *, reason: str | None = None) -> Result:
        """Runs once, even if the filter excludes the row. A failure ends the group."""
        self.current_step = name
        result, figures = timed(action)
        self.current_step = None
        self.record(Row(name, job, reason), figures)
        return result

    def method(
        self, node: Endpoint, method: str, *parameters: object, job: Job = Job.CONSTANT, note: str = "",
        reason: str | None = None,
    ) -> None:
        """A repeated row for a JSON-RPC call."""
        self.repeat(f"{method}, {note}" if note else method, lambda: node(method, *parameters), job, reason=reason)

    def queries(self, network: Testnet, *lines: str, job: Job = Job.CONSTANT, reason: str | None = None) -> None:
        """A repeated row for each command line."""
        for line in lines:
            self.repeat(f"$ {line}", functools.partial(network.run, *shlex.split(line)), job, reason=reason)

    def commands(self, network: Testnet, *lines: str, job: Job = Job.CONSTANT, reason: str | None = None) -> None:
        """A step for each command line."""
        for line in lines:
            self.step(f"$ {line}", functools.partial(network.run, *shlex.split(line)), job, reason=reason)
