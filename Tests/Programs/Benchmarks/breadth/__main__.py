"""Times every feature through the command line, JSON-RPC and the Python package, and ranks the rows. Linux only.

A group runs at a small and at a ten times larger size. A row's CPU time is that of all nodes, services and commands.
Its growth is the ratio of the two CPU times, and its excess is that growth divided by the growth of its job: 10 if the
input or the answer grows with the size, and otherwise 1. Waiting is wall time that CPU time does not explain, so a busy
machine adds to it. A row that can be repeated has the median of several runs. Commands start with `$`.

With --baseline, two programs run in turn, and the tables have their ratios at the larger size.
The exit code is 1 if a row has failed.
"""

import argparse
import math
import os
import re
import shutil
import signal
import sys

from breadth import report
from breadth.groups import FOCUSED, GROUPS
from breadth.processes import STOP_SIGNALS, adopt_orphans
from breadth.runner import LARGE, SMALL, Runner
from breadth.trial import Group

ALL_FOCUSED = "focused"
INTERRUPTED = 130


def program(text: str) -> str:
    if not (path := shutil.which(text)):
        raise argparse.ArgumentTypeError(f"{text} is no executable file")
    return os.path.abspath(path)


def pattern(text: str) -> re.Pattern[str]:
    try:
        return re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(f"{text} is no regular expression: {error}") from error


def describe(group: Group) -> str:
    return f"  {group.name:12}{group.run.__doc__}" + (f" ({group.size:,} {group.unit})" if group.size else "")


def parse() -> tuple[argparse.Namespace, list[Group]]:
    parser = argparse.ArgumentParser(
        prog="scripts/bench breadth", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="\n".join([
            "groups, with their larger size:", *(describe(group) for group in GROUPS if group not in FOCUSED),
            f"\ngroups for one operation each, which `{ALL_FOCUSED}` selects together:", *map(describe, FOCUSED)]))
    parser.add_argument("groups", nargs="*", metavar="GROUP", help="default: all")
    # The last one counts, so the default that scripts/bench passes need not exist.
    parser.add_argument("--node", required=True, metavar="PROGRAM", help="the program to measure; nothing is built")
    parser.add_argument("--baseline", type=program, metavar="PROGRAM", help="an earlier build of the program")
    parser.add_argument("--filter", type=pattern, default="", metavar="REGEX", help=(
        "report only the rows whose `group: name` matches; each group is still prepared, so name the groups too"))
    parser.add_argument("--scale", type=float, default=1, help="multiplies the sizes, as far as a group's limits allow")
    parser.add_argument("--only", choices=(SMALL, LARGE), help="run one of the two sizes, which gives no growth")
    parser.add_argument("--rounds", type=int, default=1, help="runs of each group and program, for a median (default 1)")
    parser.add_argument("--json", action="store_true", help="print the results as JSON, with times in milliseconds")
    options = parser.parse_intermixed_args()
    try:
        options.node = program(options.node)
    except argparse.ArgumentTypeError as error:
        parser.error(f"argument --node: {error}")
    if options.rounds < 1 or not 0 < options.scale < math.inf:
        parser.error("numbers must be positive")
    choices = {group.name: [group] for group in GROUPS} | {ALL_FOCUSED: FOCUSED}
    if unknown := [name for name in options.groups if name not in choices]:
        parser.error(f"there is no group {unknown[0]}; choose from {', '.join(choices)}")
    return options, list(dict.fromkeys(group for name in options.groups for group in choices[name])) or GROUPS


def main() -> None:
    options, groups = parse()
    for number in STOP_SIGNALS:
        signal.signal(number, signal.default_int_handler)
    adopt_orphans()
    runner = Runner(options)
    try:
        for group in groups:
            runner.measure(group)
    except KeyboardInterrupt:
        sys.exit(INTERRUPTED)
    if not runner.measurements and not runner.failures:
        sys.exit("no row matches the filter")
    (report.print_json if options.json else report.print_tables)(runner)
    sys.exit(1 if runner.failures else 0)


if __name__ == "__main__":
    main()
