#!/usr/bin/env python3
"""How the cost of a fault file grows with its state edits, from `inject` until `faults show` has the forgery."""

import argparse
import json
import os
import pathlib
import resource
import statistics
import sys
import time

from network import Failure, Network

COUNTS = (400, 4000)


def processor_seconds(network: Network) -> float:
    """Of the nodes, and of the commands that have ended."""
    ticks = 0
    for node in network.record["nodes"]:
        fields = pathlib.Path(f"/proc/{network.pid(node['name'])}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
        ticks += int(fields[11]) + int(fields[12])
    commands = resource.getrusage(resource.RUSAGE_CHILDREN)
    return ticks / os.sysconf("SC_CLK_TCK") + commands.ru_utime + commands.ru_stime


def measure(node: str, count: int) -> tuple[float, float]:
    """The elapsed time and the processor's time, in seconds."""
    network = Network(node, block_time="100ms")
    try:
        file = pathlib.Path(network.folder, "fault.json")
        edits = [{"address": f"0x{0xabc00000 + number:040x}", "balance": "+1"} for number in range(count)]
        file.write_text(json.dumps({"state": edits}), encoding="utf-8")
        start, used = time.monotonic(), processor_seconds(network)
        proof = network.json("inject", "--file", str(file), "--wait", "60s")["proofs"][0]["id"]
        if (outcome := network.json("faults", "show", proof)["forgery"]["outcome"]) != "confirmed":
            raise Failure(f"the forgery of {count} edits is {outcome}")
        return time.monotonic() - start, processor_seconds(network) - used
    finally:
        network.remove()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--node", required=True, help="the release program")
    parser.add_argument("--times", type=int, default=5, help="how often each, in turn (default 5)")
    options = parser.parse_args()
    try:
        rounds = [[measure(options.node, count) for count in COUNTS] for _ in range(options.times)]
    except Failure as failure:
        sys.exit(f"edits.py: {failure}")
    for column, title in enumerate(("elapsed", "CPU")):
        small, large = (statistics.median(one[size][column] for one in rounds) for size in range(len(COUNTS)))
        print(f"{title}: {small:.2f} s for {COUNTS[0]:,} edits, {large:.2f} s for {COUNTS[1]:,}: {large / small:.1f} times")


if __name__ == "__main__":
    main()
