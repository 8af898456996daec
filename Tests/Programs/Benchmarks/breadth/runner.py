"""Runs the trials of a group, for both sizes and both programs, and collects their figures."""

import argparse
import contextlib
import dataclasses
import functools
import os
import pathlib
import sys
import tempfile
import time
from collections.abc import Iterator
from unittest import mock

import firetower.chaos

from breadth.processes import ending_descendants
from breadth.trial import Group, Row, Trial, is_unsupported
from calls import in_turn

SIZE_FACTOR = 10
SMALL, LARGE = "small", "large"
# Separates a row's name from a figure's in the labels of `in_turn`.
SEPARATOR = "\t"
Figures = dict[str, float]


@dataclasses.dataclass
class Measurement:
    """`figures` and `baseline` have an entry for each size at which the row was measured."""

    group: str
    row: Row
    sizes: dict[str, int]
    figures: dict[str, Figures] = dataclasses.field(default_factory=dict)
    baseline: dict[str, Figures] = dataclasses.field(default_factory=dict)


def sizes_of(group: Group, scale: float) -> dict[str, int]:
    if group.size is None:
        return {LARGE: 1}
    large = max(round(group.size * scale), group.minimum * SIZE_FACTOR)
    large = min(large, group.maximum or large)
    return {SMALL: round(large / SIZE_FACTOR), LARGE: large}


@contextlib.contextmanager
def environment(program: str, scratch: str) -> Iterator[None]:
    """The Python package runs this program, and commands keep their temporary files and caches in `scratch`."""
    with (
        mock.patch.dict(os.environ, TMPDIR=scratch, FIRETOWER_CACHE=f"{scratch}/cache"),
        mock.patch.object(firetower, "program", lambda: program), mock.patch.object(firetower.chaos, "program", lambda: program),
    ):
        # It would direct commands to a network of the user's.
        os.environ.pop("FIRETOWER_RPC_URL", None)
        yield


def run_trial(group: Group, program: str, size: int, options: argparse.Namespace) -> Trial:
    with tempfile.TemporaryDirectory(prefix="firetower-bench-") as scratch, ending_descendants():
        trial = Trial(group, program, size, options.filter, pathlib.Path(scratch).resolve())
        try:
            with environment(program, scratch), trial.cleanup:
                group.run(trial)
        except Exception as error:
            trial.errors.append((f"{trial.current_step or 'a preparation'} and all later rows", error))
    return trial


class Runner:
    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.programs = [options.node, *filter(None, [options.baseline])]
        self.measurements: list[Measurement] = []
        self.failures: list[str] = []
        # Groups in which the baseline has failed for another reason than a missing feature.
        self.failed_baselines: set[str] = set()

    def measure(self, group: Group) -> None:
        sizes, rows = sizes_of(group, self.options.scale), dict[str, Row]()
        found: dict[str, Measurement] = {}
        for label, size in sizes.items():
            if group.size and self.options.only not in (None, label):
                continue
            for key, values in in_turn(self.programs, self.options.rounds, functools.partial(self.figures, group, size, rows)):
                name, figure = key.split(SEPARATOR)
                measurement = found.setdefault(name, Measurement(group.name, rows[name], sizes))
                for by_size, value in zip((measurement.figures, measurement.baseline), values):
                    if value is not None:
                        by_size.setdefault(label, {})[figure] = value
        self.measurements += found.values()

    def figures(self, group: Group, size: int, rows: dict[str, Row], program: str) -> Figures:
        """Runs one trial, and adds its rows to `rows`."""
        is_baseline, start = program != self.options.node, time.monotonic()
        title = group.name + (f", {size:,} {group.unit}" if group.size else "") + (", baseline" if is_baseline else "")
        trial = run_trial(group, program, size, self.options)
        print(f"{title}: {len(trial.figures)} rows in {time.monotonic() - start:.1f} s", file=sys.stderr, flush=True)
        for name, error in trial.errors:
            if is_baseline and is_unsupported(error):
                print(f"  the baseline lacks {name}", file=sys.stderr, flush=True)
                continue
            if is_baseline:
                self.failed_baselines.add(group.name)
            self.failures.append(f"{title}: {name}: {type(error).__name__}: {' '.join(str(error).split())}")
            print(f"  FAILED: {self.failures[-1]}", file=sys.stderr, flush=True)
        rows.update({row.name: row for row in trial.figures})
        return {row.name + SEPARATOR + key: value for row, each in trial.figures.items() for key, value in each.items()}
