"""The processes that the benchmark has started, directly or not: their CPU time, and their end."""

import contextlib
import ctypes
import os
import pathlib
import signal
from collections.abc import Iterator

from reaper import PR_SET_CHILD_SUBREAPER
from usage import cpu_seconds, ended_children_cpu

TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")
STOP_SIGNALS = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP}


def adopt_orphans() -> None:
    """Nodes outlive the command that starts them. From now on they become children of this process, instead of init."""
    if ctypes.CDLL(None, use_errno=True).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "cannot adopt detached processes")


def descendants() -> dict[int, float]:
    """Maps the id of each descendant to the CPU seconds of the children that it has waited for."""
    children: dict[int, dict[int, float]] = {}
    for name in filter(str.isdigit, os.listdir("/proc")):
        # Any process may end during the scan.
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            fields = pathlib.Path("/proc", name, "stat").read_bytes().rpartition(b")")[2].split()
            children.setdefault(int(fields[1]), {})[int(name)] = (int(fields[13]) + int(fields[14])) / TICKS_PER_SECOND
    found: dict[int, float] = {}
    parents = [os.getpid()]
    while parents:
        generation = children.pop(parents.pop(), {})
        found |= generation
        parents += generation
    return found


def total_cpu_seconds() -> float:
    """Of all descendants so far. A stopped node still counts, because it stays a zombie until `ending_descendants` ends."""
    total = ended_children_cpu()
    for pid, of_children in descendants().items():
        try:
            total += cpu_seconds(pid) + of_children
        except OSError:
            # Only a process that has gone since the scan may lack a clock.
            if os.path.exists(f"/proc/{pid}"):
                raise
    return total


@contextlib.contextmanager
def ending_descendants() -> Iterator[None]:
    """Kills and reaps all descendants on exit. A second Ctrl-C waits until that is done."""
    try:
        yield
    finally:
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
        while pids := descendants():
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            for pid in pids:
                # A grandchild is not ours to wait for until its parent has ended.
                with contextlib.suppress(ChildProcessError):
                    os.waitpid(pid, 0)
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
