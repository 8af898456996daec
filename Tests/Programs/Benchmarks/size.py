#!/usr/bin/env python3
"""Measures what councils of several sizes cost, as processes and in the simulator. Linux only.

Each network has two rangers. With --baseline, two programs run in turn, and the table has their ratios.
"""

import argparse
import json
import pathlib
import re
import statistics
import subprocess
import tempfile
import time

from calls import ONE_VALIDATOR, started
from comparison import Figures, compare, parse_rows, row_parser
from large_state import StoredNetwork
from network import Failure
from usage import cpu_seconds, ended_children_cpu

RANGERS = 2
BLOCKS = 5
POLL_SECONDS = 0.05
BLOCK_TIMEOUT_SECONDS = 120
SIMULATED_BLOCKS = 20
LOOP = "0x" + "c1" * 20
# Counts down from 250,000, and multiplies, adds and combines bits in each turn. Every hardfork has these opcodes.
LOOP_CODE = "0x6203d0905b8080026003016007185060019003806100045700"
LOOP_CALLS = 40


def block_time(validators: int) -> int:
    """In seconds. Two cores can keep it."""
    return 1 if validators <= 22 else 2 if validators <= 50 else 5


def proportional_mib(pid: int) -> float:
    found = re.search(r"^Pss:\s*(\d+)", pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text(), re.MULTILINE)
    if not found:
        raise Failure(f"process {pid} has ended")
    return int(found[1]) / 1024


class Rows:
    """Each row measures one program once."""

    def __init__(self, options: argparse.Namespace, scratch: pathlib.Path) -> None:
        self.options, self.scratch = options, scratch

    def council(self, program: str, size: int) -> Figures:
        with tempfile.TemporaryDirectory(dir=self.scratch) as folder:
            network, start, launcher = StoredNetwork(program, pathlib.Path(folder, "net")), time.monotonic(), ended_children_cpu()
            with network.running({"council": size, "rangers": RANGERS, "blockTime": f"{block_time(size)}s"}):
                seconds, launcher = time.monotonic() - start, ended_children_cpu() - launcher
                pids = [network.pid(file.parent.name) for file in network.folder.glob("*/pid")]
                at_start, rpc = sum(map(cpu_seconds, pids)), network.client()

                def cpu_at(height: int) -> float:
                    end = time.monotonic() + BLOCK_TIMEOUT_SECONDS
                    while int(rpc("eth_blockNumber"), 16) < height:
                        if time.monotonic() > end:
                            raise Failure(f"block {height} did not come")
                        time.sleep(POLL_SECONDS)
                    return sum(map(cpu_seconds, pids))

                first = int(rpc("eth_blockNumber"), 16) + 1
                before, after = cpu_at(first), cpu_at(first + BLOCKS)
                memory = statistics.median(map(proportional_mib, pids))
        return {
            f"{size} validators: start, s": seconds, f"  CPU time of the start of {size}, s": at_start + launcher,
            f"  CPU time per {block_time(size)} s block of {size}, ms": 1e3 * (after - before) / BLOCKS,
            f"  proportional memory of one of {size}, MiB": memory}

    def processes(self, program: str) -> Figures:
        """the start, the CPU time of all nodes for an empty block, and a node's share of memory"""
        return {label: value for size in self.options.sizes for label, value in self.council(program, size).items()}

    def simulator(self, program: str) -> Figures:
        """the CPU time of a scenario that waits for 20 blocks"""
        figures = {}
        for size in self.options.sizes:
            file = self.scratch / "scenario.json"
            file.write_text(json.dumps({
                "name": "size", "summary": "An honest council.", "council": size, "rangers": RANGERS, "blockTime": "1s",
                "steps": [{"do": "nothing", "expect": [{"see": "progress", "blocks": SIMULATED_BLOCKS, "within": "50s"}]}]}))
            start = ended_children_cpu()
            subprocess.run([program, "simulate", "--scenario", file], check=True, stdout=subprocess.DEVNULL)
            figures[f"CPU time of the simulator with {size} validators, ms"] = 1e3 * (ended_children_cpu() - start)
        return figures

    def early(self, program: str) -> Figures:
        """a loop of arithmetic before Shanghai, against the same on Osaka"""

        def fastest(hardfork: str) -> float:
            with started(program, *ONE_VALIDATOR, "--hardfork", hardfork) as anvil:
                anvil.rpc("anvil_setCode", LOOP, LOOP_CODE)
                taken = []
                for _ in range(LOOP_CALLS):
                    start = time.perf_counter()
                    anvil.call("eth_call", {"to": LOOP, "gas": hex(16_000_000)}, "latest")
                    taken.append(time.perf_counter() - start)
                return min(taken)

        london, osaka = fastest("london"), fastest("osaka")
        return {"arithmetic on London against Osaka": london / osaka, "  on Osaka, ms": 1e3 * osaka}


# The rows, and their default numbers of rounds.
ROUNDS = {Rows.processes: 1, Rows.simulator: 1, Rows.early: 3}
ROWS = {row.__name__: row for row in ROUNDS}


def main() -> None:
    parser = row_parser("size", __doc__, ROWS)
    parser.add_argument(
        "--sizes", type=lambda text: [int(size) for size in text.split(",")], default=[4, 22, 50, 100],
        help="numbers of validators (default 4,22,50,100)")
    compare(parse_rows(parser, ROWS), Rows, ROUNDS)


if __name__ == "__main__":
    main()
