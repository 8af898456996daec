#!/usr/bin/env python3
"""Measures the CPU time, over all processes, of what a contract test suite does under `anvil`. Linux only.

With --baseline, two programs run in turn, and each row also has the ratio of their medians.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

from cheats import Client
from network import Failure
from usage import cpu_seconds

# Longer than a node holds a message back, so that a call is charged for all that it causes.
SETTLE_SECONDS = 0.08
IDLE_SECONDS = 4
# Processes count as idle while they use less than this share of a core.
IDLE_SHARE = 0.05
BUSY_SECONDS_MAX = 300
ONE_VALIDATOR = ("--validators", "1", "--rangers", "0")
EARLIER_REVERTS = 300
LATER_REVERT = f"revert after {EARLIER_REVERTS} others, against the first"


class Anvil:
    def __init__(self, address: str, start_seconds: float, pids: list[int]) -> None:
        self.rpc, self.start_seconds, self.pids = Client(f"http://{address}"), start_seconds, pids
        self.at_start = self.cpu()
        self.sender, self.recipient = self.call("eth_accounts")[:2]

    def call(self, method: str, *parameters: Any) -> Any:
        if not (result := self.rpc(method, *parameters)):
            raise Failure(f"{method} returned {result}")
        return result

    @property
    def node(self) -> int:
        """The process id of the first validator."""
        return next(pid for pid in self.pids if b"cn1/config.json" in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes())

    def cpu(self) -> float:
        """Milliseconds so far."""
        return 1e3 * sum(map(cpu_seconds, self.pids))

    def cpu_rate(self, seconds: float) -> float:
        """Milliseconds per second."""
        before = self.cpu()
        time.sleep(seconds)
        return (self.cpu() - before) / seconds

    def wait_until_idle(self) -> None:
        if not any(self.cpu_rate(1) < 1e3 * IDLE_SHARE for _ in range(BUSY_SECONDS_MAX)):
            raise Failure(f"the processes are still busy after {BUSY_SECONDS_MAX} s")
        # The node may have closed the unused connection.
        self.rpc.connection.close()

    def cost(self, work: Callable[[], object], times: int = 1) -> float:
        """Milliseconds for each of so many calls in a row, less what the processes would have used idling."""
        before, start = self.cpu(), time.monotonic()
        for _ in range(times):
            work()
        time.sleep(SETTLE_SECONDS)
        return (self.cpu() - before - self.idle_rate * (time.monotonic() - start)) / times

    def measure_idling(self, seconds: float = IDLE_SECONDS) -> float:
        self.wait_until_idle()
        self.idle_rate = self.cpu_rate(seconds)
        return self.idle_rate

    def send(self) -> None:
        sent = self.call("eth_sendTransaction", {"from": self.sender, "to": self.recipient, "value": "0x1"})
        self.call("eth_getTransactionReceipt", sent)

    def revert_cost(self, times: int) -> float:
        """The median for reverting one block."""
        samples = []
        for _ in range(times):
            snapshot = self.call("evm_snapshot")
            self.cost(self.send)
            samples.append(self.cost(lambda: self.call("evm_revert", snapshot)))
        return statistics.median(samples)

    def test(self) -> None:
        snapshot = self.call("evm_snapshot")
        self.send()
        self.call("evm_revert", snapshot)


def processes(folder: str) -> list[int]:
    """The nodes and the watchdog."""
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if f"{folder}/".encode() in path.read_bytes():
                found.append(int(path.parent.name))
    return found


@contextlib.contextmanager
def started(program: str, *options: str, **variables: str) -> Iterator[Anvil]:
    with tempfile.TemporaryDirectory(prefix="firetower-bench-") as folder:
        command = [program, "anvil", "--port", "0", *options]
        environment, start = os.environ | variables | {"TMPDIR": folder}, time.perf_counter()
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment) as owner:
            try:
                line = next((line for line in owner.stdout or [] if line.startswith("Listening on")), None)
                if line is None:
                    raise Failure(f"{program} ended before it listened")
                yield Anvil(line.split()[-1], time.perf_counter() - start, [owner.pid, *processes(os.path.realpath(folder))])
            finally:
                owner.terminate()
                owner.communicate()


def measure(program: str, times: int) -> dict[str, float]:
    rows = {}
    with started(program) as anvil:
        rows["start, ms"], rows["idling, ms/s"] = anvil.at_start, anvil.measure_idling()
        anvil.cost(anvil.send, 8)
        rows["send, six nodes, ms"] = anvil.cost(anvil.send, 4 * times)
        rows["send with pauses, six nodes, ms"] = statistics.median(anvil.cost(anvil.send) for _ in range(times))
        rows["snapshot, send and revert, ms"] = anvil.cost(anvil.test, times)
        rows["revert, ms"] = anvil.revert_cost(times)
        for _ in range(EARLIER_REVERTS):
            anvil.send()
            anvil.call("evm_revert", anvil.call("evm_snapshot"))
        rows[LATER_REVERT] = anvil.revert_cost(times) / rows["revert, ms"]
    with started(program, *ONE_VALIDATOR) as anvil:
        anvil.measure_idling()
        anvil.cost(anvil.send, 8)
        rows["send, one validator, ms"] = anvil.cost(anvil.send, 4 * times)
    return rows


def in_turn(programs: list[str], rounds: int, run: Callable[[str], dict[str, float]]) -> list[tuple[str, list[float | None]]]:
    """Returns each figure's label, and its median for each program. The programs take turns at going first."""
    samples: dict[str, list[list[float]]] = {}
    order = list(enumerate(programs))
    for _ in range(rounds):
        for index, program in order:
            for label, value in run(program).items():
                samples.setdefault(label, [[] for _ in programs])[index].append(value)
        order.reverse()
    return [(label, [statistics.median(each) if each else None for each in values]) for label, values in samples.items()]


def print_table(rows: list[tuple[str, list[float | None]]]) -> None:
    has_baseline = any(len(values) > 1 for _, values in rows)
    print(f"{'':48}{'this build':>12}" + (f"{'baseline':>12}{'ratio':>8}" if has_baseline else ""))
    for label, values in rows:
        ratio = f"{values[0] / values[1]:8.2f}" if has_baseline and values[0] is not None and values[1] else ""
        print(f"{label:48}" + "".join(f"{'failed':>12}" if value is None else f"{value:12.2f}" for value in values) + ratio)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", required=True)
    parser.add_argument("--baseline", help="another build of the program")
    parser.add_argument("--rounds", type=int, default=3, help="networks for each program (default 3)")
    parser.add_argument("--times", type=int, default=25, help="calls of each kind in a round (default 25)")
    arguments = parser.parse_args()
    programs = [arguments.node, *filter(None, [arguments.baseline])]
    print_table(in_turn(programs, arguments.rounds, lambda program: measure(program, arguments.times)))


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        raise SystemExit(f"nothing was measured: {failure}") from failure
