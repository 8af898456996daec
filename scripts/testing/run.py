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

from features import FEATURES, GROUPS
from plan import STEPS, Plan, UnknownNameError
from scheduler import STOP_SIGNALS, Lane, Part, Scheduler
from tiers import DEFAULT_COSTS, ONLY_WITH_ALL

LOGS = Path(".build/test-logs")
CPU_QUOTA: Path = Path("/sys/fs/cgroup/cpu.max")
MORE_ADDS: str = (
    "`scripts/test more` adds the rest of what CI runs: linters, the other Swift tests, conformance suites, older stored "
    "networks, and each feature in depth.")
ALL_ADDS: str = (
    "`scripts/test all` runs everything on the optimized program, and adds all seeds, packages, third-party frameworks, "
    "demos, and the client scripts of the latest release.")


def usable_cores(quota_file: Path = CPU_QUOTA) -> int:
    """A container may see all of its host's cores, and be allowed to use only a few."""
    cores = len(os.sched_getaffinity(0)) if sys.platform == "linux" else os.cpu_count() or 1
    quota, period = quota_file.read_text(encoding="ascii").split() if quota_file.exists() else ("max", "")
    return cores if quota == "max" else max(1, min(cores, int(quota) // int(period)))


def slots(is_optimized: bool) -> dict[Lane, int]:
    # Optimized nodes mostly wait, so there can be more timed parts than cores. A Swift test run uses all cores, and the
    # second CPU slot fills its gaps.
    return {Lane.TIMED: usable_cores() + is_optimized, Lane.CPU: 2, Lane.SETUP: 1, Lane.INSTALL: 1}


def interrupt(number: int, _: FrameType | None) -> None:
    # A second signal must not interrupt the cleanup.
    for other in STOP_SIGNALS:
        signal.signal(other, signal.SIG_IGN)
    sys.exit(128 + number)


def install_in_foreground(parts: list[Part]) -> None:
    """sudo may ask for a password, which a part cannot read."""
    programs = {name for part in parts if not part.skip_reason for name in part.installs if not name.endswith(".txt")}
    if subprocess.run([STEPS, "install_programs", "ensurepip", *sorted(programs)], check=False).returncode != 0:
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
    left_out = plan.left_out(selected)
    advice = f"`scripts/test all {' '.join(selected)}` also runs: {', '.join(left_out)}"
    return plan.selection(selected), [advice] if left_out else []


def run(names: list[str], directory: Path) -> bool:
    plan = Plan(directory, is_full="all" in names)
    if names == ["list"]:
        tiers = {"the default run": list(DEFAULT_COSTS), "only with `all`": ONLY_WITH_ALL, "all parts": plan.script_names()}
        for name, entries in (FEATURES | GROUPS | tiers).items():
            print(name, *entries, sep="\n    ")
        return True
    parts, advice = choose(plan, names)
    if os.geteuid() != 0:
        install_in_foreground(parts)
    LOGS.mkdir(parents=True, exist_ok=True)
    passed = Scheduler(parts, slots(is_optimized="all" in names), LOGS).run()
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
    finally:
        kill_leftovers(directory)
        shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    main()
