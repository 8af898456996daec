#!/usr/bin/env python3
"""Measures the dashboard: first paint, size, memory under load, and its effect on the network's throughput.

    dashboard_costs.py --program .build/release/node [--minutes 10] [--pairs 6]

It prints the figures and judges nothing. Run it on an idle machine.
"""

import argparse
import gzip
import statistics
import subprocess
import time

from dashboard import Dashboard, Network

LOADS = 5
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


def measure_throughput(page, network, pairs):
    """The order within a pair alternates, because a growing database slows the later runs."""
    rates = {"about:blank": [], network.url: []}
    for pair in range(pairs):
        for url in sorted(rates, reverse=pair % 2 == 1):
            page.open(url)
            rates[url].append(round(throughput(network)))
    closed, opened = rates.values()
    print(f"transfers per second: {closed} without the dashboard, {opened} with it")
    print(f"cost: {100 * (1 - statistics.mean(opened) / statistics.mean(closed)):.1f} %")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", required=True)
    parser.add_argument("--minutes", type=int, default=10, help="of load for the memory measurement; 0 skips it")
    parser.add_argument("--pairs", type=int, default=6, help="of throughput runs; 0 skips them")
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
