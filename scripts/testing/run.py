"""Runs a tier of `scripts/test`, or those of the named features. scripts/test starts it in the repository's root."""

import contextlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from types import FrameType

from catalog import DeclarationError
from changes import ChangeError, Impact, changed_files, output_of
from costs import UNKNOWN, read_costs, write_costs
from plan import SHARES, Plan, UnknownNameError
from pythons import PythonError
from scheduler import STOP_SIGNALS, Lane, Part, Scheduler
from swift_parts import STEPS, without_subsets

LOGS = Path(".build/test-logs")
CPU_QUOTA: Path = Path("/sys/fs/cgroup/cpu.max")
MORE_ADDS: str = (
    "`scripts/test more` adds linters, the other Swift tests, conformance suites, older stored "
    "networks, and each feature in depth.")
ALL_ADDS: str = (
    "`scripts/test all` runs everything on the optimized program, and adds all seeds, packages, third-party frameworks, "
    "demos, and long scenarios.")


def usable_cores(quota_file: Path = CPU_QUOTA) -> int:
    """A container may see all of its host's cores, and be allowed to use only a few."""
    cores = len(os.sched_getaffinity(0)) if sys.platform == "linux" else os.cpu_count() or 1
    quota, period = quota_file.read_text(encoding="ascii").split() if quota_file.exists() else ("max", "")
    return cores if quota == "max" else max(1, min(cores, int(quota) // int(period)))


def slots(is_optimized: bool) -> dict[Lane, int]:
    # The recorded costs are those of the quick program, and the optimized one needs less. A Swift test run uses all cores,
    # and the second CPU slot fills its gaps.
    return {Lane.TIMED: usable_cores() + is_optimized, Lane.CPU: 2, Lane.SETUP: 1, Lane.INSTALL: 1}


def interrupt(number: int, _: FrameType | None) -> None:
    # A second signal must not interrupt the cleanup.
    for other in STOP_SIGNALS:
        signal.signal(other, signal.SIG_IGN)
    sys.exit(128 + number)


def install_in_foreground(parts: list[Part]) -> None:
    """sudo may ask for a password, which a part cannot read."""
    programs = {name for part in parts if not part.skip_reason for name in part.installs if not name.endswith(".txt")}
    if subprocess.run([STEPS, "install_programs", *sorted(programs)], check=False).returncode != 0:
        sys.exit(1)


def kill_leftovers(directory: Path) -> None:
    """Nodes detach from the part that started them, but their command lines name this run's private directory."""
    listing = subprocess.run(
        ["ps", "-Aww", "-o", "pid=", "-o", "args="], capture_output=True, text=True, errors="replace", check=True)
    for line in listing.stdout.splitlines():
        if f"{directory}/" in line:
            # It may have ended since it was listed.
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(line.split()[0]), signal.SIGKILL)


def share(plan: Plan, words: list[str]) -> list[Part]:
    numbers = [str(number) for number in range(1, SHARES + 1)]
    words = words or [numbers[int(output_of("git", "rev-parse", "HEAD"), 16) % SHARES]]
    if len(words) > 1 or words[0] not in numbers:
        sys.exit(f"firetower: usage: scripts/test share [NUMBER from 1 to {SHARES}]")
    names = plan.shares()[int(words[0]) - 1]
    print(f"`scripts/test share {words[0]}` (of {SHARES}) runs: {' '.join(names)}", flush=True)
    return plan.parts_of(names)


def changed(plan: Plan, words: list[str], is_full: bool) -> tuple[list[Part], list[str]]:
    commits = [word for word in words if word != "--list"] or ["HEAD"]
    if len(commits) > 1:
        sys.exit("firetower: usage: scripts/test [all] changed [COMMIT] [--list]")
    files = changed_files(commits[0])
    if not files:
        sys.exit(f"firetower: nothing has changed since {commits[0]}; name an earlier commit, as in `scripts/test changed HEAD~1`")
    impact = Impact(plan.catalog)
    affected = {entry for file in files for entry in impact.of(file)} - set(plan.tier("by-name"))
    # A changed test runs even if it belongs to `all`, provided that the quick build is enough for it.
    edited = {name for names in plan.shares() for name in names if impact.is_edited(name, files)}
    left_out = set() if is_full else affected.intersection(plan.tier("all")) - edited
    advice = [f"`scripts/test all changed {commits[0]}` also runs: {', '.join(sorted(left_out))}"] if left_out else []
    if "--list" in words:
        print(*without_subsets(sorted(affected - left_out)), *advice, sep="\n")
        sys.exit()
    # The run stops at its first failure, so the short parts go first.
    parts = sorted(plan.parts_of(sorted(affected - left_out)), key=lambda part: (part.cost or UNKNOWN).seconds)
    return parts, advice


def print_names(plan: Plan) -> None:
    for name, feature in sorted(plan.catalog.features.items()):
        print(f"{name}: {feature.about}" if feature.about else name, *plan.catalog.entries(name), sep="\n    ")
    print("the default run", *(part.name for part in plan.default() if part.lane in (Lane.CPU, Lane.TIMED)), sep="\n    ")
    print("only with `all`", *plan.tier("all"), sep="\n    ")
    for number, names in enumerate(plan.shares(), 1):
        print(f"share {number}", *names, sep="\n    ")
    print("all parts", *sorted(plan.catalog.parts), sep="\n    ")


def choose(plan: Plan, names: list[str]) -> tuple[list[Part], list[str]]:
    """The parts to run, and the lines that say what longer runs add."""
    if not names:
        return plan.default(), [MORE_ADDS, ALL_ADDS]
    if "more" in names:
        if len(names) > 1:
            sys.exit("firetower: `more` cannot be combined with other names; a feature's name alone runs what CI runs for it")
        return plan.more(), [ALL_ADDS]
    selected = [name for name in names if name != "all"]
    if not selected:
        return plan.everything(), []
    if selected[0] == "share":
        return share(plan, selected[1:]), []
    if selected[0] == "changed":
        return changed(plan, selected[1:], is_full="all" in names)
    left_out = plan.left_out(selected)
    advice = f"`scripts/test all {' '.join(selected)}` also runs: {', '.join(left_out)}"
    return plan.selection(selected), [advice] if left_out else []


def run(names: list[str], directory: Path) -> bool:
    plan = Plan(directory, is_full="all" in names)
    if names == ["list"]:
        print_names(plan)
        return True
    parts, advice = choose(plan, names)
    if os.geteuid() != 0:
        install_in_foreground(parts)
    plan.write_launchers()
    LOGS.mkdir(parents=True, exist_ok=True)
    scheduler = Scheduler(parts, slots(is_optimized="all" in names), LOGS, stops_at_failure="changed" in names)
    passed = scheduler.run()
    if "all" not in names:
        # In a selection, a Swift part has only some of its tests.
        measured = {name: cost for name, cost in scheduler.measured().items() if name in plan.catalog.parts or names in ([], ["more"])}
        write_costs(read_costs() | measured, LOGS / "costs.tsv")
    for line in advice:
        print(line)
    return passed


def main() -> None:
    for number in STOP_SIGNALS:
        # `nohup` keeps its effect.
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, interrupt)
    # A short path, because the paths of Unix sockets below it are limited to about 100 bytes.
    directory = Path(tempfile.mkdtemp(prefix="ft-", dir="/tmp")).resolve()
    # Some tests run the program as the user nobody, who needs temporary files too.
    directory.chmod(0o1777 if os.geteuid() == 0 else 0o700)
    try:
        sys.exit(0 if run(sys.argv[1:], directory) else 1)
    except UnknownNameError as error:
        sys.exit(f"firetower: there is no feature or part named {error}; `scripts/test list` prints them")
    except (ChangeError, DeclarationError, PythonError) as error:
        sys.exit(f"firetower: {error}")
    finally:
        kill_leftovers(directory)
        shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    main()
