"""The options and the table of a benchmark whose rows measure two programs in turn."""

import argparse
import functools
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Callable, Mapping
from typing import TypeVar

from calls import in_turn, print_table
from network import Failure

Figures = dict[str, float]
Rows = TypeVar("Rows")
Row = Callable[[Rows, str], Figures]


def row_parser(name: str, description: str, rows: Mapping[str, object]) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog=f"scripts/bench {name}", description=description, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="rows:\n" + "\n".join(f"  {name:11}{row.__doc__}" for name, row in rows.items()))
    parser.add_argument("rows", nargs="*", metavar="ROW", help="default: all")
    parser.add_argument("--node", required=True, help="the program to measure, which also generates any load")
    parser.add_argument("--baseline", help="an earlier build of the program")
    parser.add_argument("--keep", type=pathlib.Path, metavar="DIR", help="keep the large networks here, and reuse them")
    parser.add_argument("--rounds", type=int, help="runs of each program (default 1 or 3, by row)")
    return parser


def parse_rows(parser: argparse.ArgumentParser, rows: Mapping[str, object]) -> argparse.Namespace:
    options = parser.parse_intermixed_args()
    if unknown := [name for name in options.rows if name not in rows]:
        parser.error(f"there is no row {unknown[0]}; choose from {', '.join(rows)}")
    if any(type(value) is int and value < 1 for value in vars(options).values()):
        parser.error("numbers must be positive")
    return options


def compare(
    options: argparse.Namespace, make_rows: Callable[[argparse.Namespace, pathlib.Path], Rows], rounds: Mapping[Row[Rows], int],
) -> None:
    """`make_rows` gets a scratch directory. `rounds` has the methods that measure, with their default numbers of rounds."""
    with tempfile.TemporaryDirectory(prefix="bench-") as scratch:
        rows = make_rows(options, pathlib.Path(scratch))
        measure_rows(options, {row.__name__: (functools.partial(row, rows), count) for row, count in rounds.items()})


def measure_rows(options: argparse.Namespace, rows: Mapping[str, tuple[Callable[[str], Figures], int]]) -> None:
    programs = [options.node, *filter(None, [options.baseline])]
    table: list[tuple[str, list[float | None]]] = []
    failed: list[str] = []

    def measure(name: str, program: str) -> Figures:
        """A failure leaves a gap in the table, so that the other results are not lost."""
        print(f"{name}, {program}", flush=True)
        try:
            figures = rows[name][0](program)
        except (Failure, OSError, subprocess.CalledProcessError) as error:
            failed.append(f"{name} of {program}")
            print(f"  NOT MEASURED: {error}", flush=True)
            return {}
        print("  " + "; ".join(f"{label.strip()}: {value:.2f}" for label, value in figures.items()), flush=True)
        return figures

    for name in options.rows or rows:
        table += in_turn(programs, options.rounds or rows[name][1], functools.partial(measure, name))
    print_table(table)
    if failed:
        sys.exit(f"not measured: {', '.join(failed)}")
