#!/usr/bin/env python3
"""Measures the dashboard: first paint, size, memory under load, and its effect on the network's throughput.

    dashboard_costs.py --program .build/scripts/release/node [--minutes 10] [--pairs 6]

It prints the figures and judges nothing. Run it on an idle machine.
"""

import argparse
import gzip
import os
import statistics
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Clients"))

from support.dashboard import Dashboard
from support.network import Network

LOADS = 5
LOADING_SECONDS = 2
SATURATION_SECONDS = 15
FIRST_PAINT = "performance.getEntriesByName('first-contentful-paint')[0]?.startTime"
RESOURCES = "performance.getEntriesByType('resource').map((e) => e.name).filter((name) => /\\.(js|css)$/.test(name))"


def measure_loading(page, network):
    paints, contents = [], []
    page.command("Network.enable")
    page.command("Network.setCacheDisabled", cacheDisabled=True)
    for _ in range(LOADS):
        page.open(network.url)
        contents.append(page.wait("the headline", lambda: page.run("window.headline && performance.now()")))
        paints.append(page.wait("the first paint", lambda: page.run(FIRST_PAINT)))
    files = [page.source(name).encode() for name in ["index.html", *page.run(RESOURCES)]]
    page.command("Network.disable")
    print(f"first paint: {statistics.median(paints):.0f} ms; headline: {statistics.median(contents):.0f} ms")
    size, compressed = sum(map(len, files)), sum(len(gzip.compress(file)) for file in files)
    print(f"{len(files)} files: {size / 1000:.0f} KB, {compressed / 1000:.0f} KB with gzip")


def measure_memory(page, network, minutes):
    page.command("Performance.enable")
    with network.start("load", "--tps", 1000, "--duration", f"{60 * minutes}s", stdout=subprocess.DEVNULL):
        for minute in range(minutes):
            time.sleep(60)
            page.command("HeapProfiler.collectGarbage")
            metrics = {metric["name"]: metric["value"] for metric in page.command("Performance.getMetrics")["metrics"]}
            print(f"minute {minute + 1}: heap {metrics['JSHeapUsedSize'] / 1e6:.2f} MB, "
                  f"{metrics['Nodes']:.0f} DOM nodes, {metrics['ProcessTime']:.1f} s of CPU time so far, "
                  f"{page.text('#throughput strong')} transfers per second", flush=True)


def throughput(network):
    node = network.nodes["cn1"]
    first = node.eth.block_number + 1
    network.run("load", "--tps", 0, "--duration", f"{SATURATION_SECONDS}s")
    return sum(map(node.eth.get_block_transaction_count, range(first, node.eth.block_number + 1))) / SATURATION_SECONDS


def browser_seconds(page):
    """The CPU time of all processes of the browser so far."""
    def seconds(pid):
        fields = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
        children = [child for path in Path(f"/proc/{pid}/task").glob("*/children")
                    for child in path.read_text(encoding="utf-8").split()]
        # The four fields are the user and system time of the process, and those of its children that have ended.
        return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK") + sum(map(seconds, children))

    return seconds(page.process.pid)


def measure_throughput(page, network, pairs):
    """The order within a pair alternates, because a growing database slows the later runs."""
    rates, shares = {"about:blank": [], network.url: []}, {"about:blank": [], network.url: []}
    for pair in range(pairs):
        for url in sorted(rates, reverse=pair % 2 == 1):
            page.open(url)
            time.sleep(LOADING_SECONDS)
            used, start = browser_seconds(page), time.monotonic()
            rates[url].append(round(throughput(network)))
            shares[url].append(100 * (browser_seconds(page) - used) / (time.monotonic() - start) / os.cpu_count())
    closed, opened = rates.values()
    costs = [100 * (1 - with_page / without) for without, with_page in zip(closed, opened, strict=True)]
    print(f"transfers per second: {closed} without the dashboard, {opened} with it")
    print(f"cost: {statistics.mean(costs):.1f} %, with a standard error of {statistics.stdev(costs) / pairs ** 0.5:.1f}")
    print("the browser's share of the processors: {:.1f} % without it, {:.1f} % with it".format(
        *map(statistics.mean, shares.values())))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", required=True)
    parser.add_argument("--minutes", type=int, default=10, help="of load for the memory measurement; 0 skips it")
    parser.add_argument("--pairs", type=int, default=6, help="of throughput runs; at least 2, or 0 to skip them")
    options = parser.parse_args()
    # With the default gas limit, blocks would be full before the processors are busy.
    with Network(options.program, blockTime="1s", gasLimit=600_000_000) as network, Dashboard() as page:
        measure_loading(page, network)
        if options.minutes:
            measure_memory(page, network, options.minutes)
        if options.pairs:
            measure_throughput(page, network, options.pairs)


if __name__ == "__main__":
    main()
