#!/usr/bin/env python3
"""Measures the CPU time, over all processes, of what a contract test suite does under `anvil`. Linux only.

With --baseline, two programs run in turn, and each row also has the ratio of their medians.
"""

import argparse
import contextlib
import http.client
import json
import os
import pathlib
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

from network import Failure

# Longer than a node holds a message back, so that a call is charged for all that it causes.
SETTLE_SECONDS = 0.08
IDLE_SECONDS = 4
EARLIER_REVERTS = 300
LATER_REVERT = f"revert after {EARLIER_REVERTS} others, against the first"


class Anvil:
    def __init__(self, address: str, pids: list[int]) -> None:
        self.connection, self.pids = http.client.HTTPConnection(address, timeout=60), pids
        self.at_start = self.cpu()
        self.sender, self.recipient = self.call("eth_accounts")[:2]

    def call(self, method: str, *parameters: Any) -> Any:
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}).encode()
        self.connection.request("POST", "/", body, {"content-type": "application/json"})
        answer = json.load(self.connection.getresponse())
        if not answer.get("result"):
            raise Failure(f"{method}: {answer}")
        return answer["result"]

    def cpu(self) -> float:
        """Milliseconds so far. The clock id is that of clock_getcpuclockid(3)."""
        return 1e3 * sum(time.clock_gettime(~pid << 3 | 2) for pid in self.pids)

    def cost(self, work: Callable[[], object], times: int = 1) -> float:
        """Milliseconds for each of so many calls in a row, less what the processes would have used idling."""
        before, start = self.cpu(), time.monotonic()
        for _ in range(times):
            work()
        time.sleep(SETTLE_SECONDS)
        return (self.cpu() - before - self.idle_rate * (time.monotonic() - start)) / times

    def measure_idling(self) -> float:
        time.sleep(1)
        before = self.cpu()
        time.sleep(IDLE_SECONDS)
        self.idle_rate = (self.cpu() - before) / IDLE_SECONDS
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
def started(program: str, *options: str) -> Iterator[Anvil]:
    with tempfile.TemporaryDirectory(prefix="firetower-bench-") as folder:
        command = [program, "anvil", "--port", "0", *options]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=os.environ | {"TMPDIR": folder}) as owner:
            try:
                line = next((line for line in owner.stdout or [] if line.startswith("Listening on")), None)
                if line is None:
                    raise Failure(f"{program} ended before it listened")
                yield Anvil(line.split()[-1], [owner.pid, *processes(os.path.realpath(folder))])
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
    with started(program, "--validators", "1", "--rangers", "0") as anvil:
        anvil.measure_idling()
        anvil.cost(anvil.send, 8)
        rows["send, one validator, ms"] = anvil.cost(anvil.send, 4 * times)
    return rows


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", required=True)
    parser.add_argument("--baseline", help="another build of the program")
    parser.add_argument("--rounds", type=int, default=3, help="networks for each program (default 3)")
    parser.add_argument("--times", type=int, default=25, help="calls of each kind in a round (default 25)")
    arguments = parser.parse_args()
    programs = [arguments.node, *filter(None, [arguments.baseline])]
    rounds = [[measure(program, arguments.times) for program in programs] for _ in range(arguments.rounds)]
    print(f"{'':46}{'this build':>12}" + (f"{'baseline':>12}{'ratio':>8}" if arguments.baseline else ""))
    for row in rounds[0][0]:
        values = [statistics.median(results[index][row] for results in rounds) for index in range(len(programs))]
        ratio = f"{values[0] / values[1]:8.2f}" if arguments.baseline and row != LATER_REVERT else ""
        print(f"{row:46}" + "".join(f"{value:12.2f}" for value in values) + ratio)


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        raise SystemExit(f"nothing was measured: {failure}") from failure
