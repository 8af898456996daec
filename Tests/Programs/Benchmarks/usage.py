"""The CPU time and memory of other processes, from /proc."""

import contextlib
import os
import pathlib
import re
import resource
import threading
import time
from collections.abc import Callable, Iterator

SAMPLE_SECONDS = 0.25
THREADS_SHOWN = 6


def cpu_seconds(pid: int) -> float:
    """Includes threads that have ended. The clock id is that of clock_getcpuclockid(3)."""
    return time.clock_gettime(~pid << 3 | 2)


def ended_children_cpu() -> float:
    """The CPU seconds of the commands that have ended."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


@contextlib.contextmanager
def sampling(sample: Callable[[], None], seconds: float) -> Iterator[None]:
    """Calls `sample` at the start, at this interval, and at the end."""
    done = threading.Event()
    errors: list[Exception] = []

    def repeat() -> None:
        try:
            while not done.wait(seconds):
                sample()
        except Exception as error:
            errors.append(error)

    sample()
    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    if errors:
        raise errors[0]
    sample()


class Usage:
    """What one process uses from now on, or since its start."""

    def __init__(self, pid: int, since_start: bool = False) -> None:
        self.folder = pathlib.Path(f"/proc/{pid}")
        self.threads: dict[int, tuple[str, int]] = {}
        self.pid, self.peak_kib = pid, 0
        self.seconds_before = 0 if since_start else cpu_seconds(pid)
        if not since_start:
            # Resets the peak of resident memory: see proc_pid_clear_refs(5).
            (self.folder / "clear_refs").write_text("5")
        self.sample()
        self.before = {} if since_start else {thread: ticks for thread, (_, ticks) in self.threads.items()}

    def sample(self) -> None:
        for task in (self.folder / "task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                name, _, rest = (task / "stat").read_text().partition("(")[2].rpartition(")")
                self.threads[int(task.name)] = name, sum(map(int, rest.split()[11:13]))
                if peak := re.search(r"VmHWM:\s*(\d+)", (task / "status").read_text()):
                    self.peak_kib = max(self.peak_kib, int(peak[1]))

    def __str__(self) -> str:
        """Names repeat, so each thread also has its number in the order of creation."""
        used = [
            ((ticks - self.before.get(thread, 0)) / os.sysconf("SC_CLK_TCK"), f"{name}[{number}]")
            for number, (thread, (name, ticks)) in enumerate(self.threads.items())]
        used.sort(reverse=True)
        threads = ", ".join(f"{name} {seconds:.2f}" for seconds, name in used[:THREADS_SHOWN] if seconds)
        # The total also covers threads that ended before a sample.
        total = cpu_seconds(self.pid) - self.seconds_before
        return f"peak {self.peak_kib >> 10} MiB; {total:.2f} CPU seconds" + (f", of which {threads}" if threads else "")


@contextlib.contextmanager
def profiled(phase: str, pid: int) -> Iterator[None]:
    """Prints the duration of a phase, and the process's peak memory and CPU time by thread."""
    usage, start = Usage(pid), time.monotonic()
    with sampling(usage.sample, SAMPLE_SECONDS):
        yield
    print(f"  {phase}: {time.monotonic() - start:.1f} s; {usage}", flush=True)
