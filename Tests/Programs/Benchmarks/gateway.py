#!/usr/bin/env python3
"""Measures a gateway without faults beside its node, in turn, with wrk. docs/reference/measurements.md has the results.

    gateway.py --node PATH [--requests N]
"""

import argparse
import re
import statistics
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Clients"))

from nodes import expect
from support.gateways import gateway
from support.network import Network

SCRIPT = """
wrk.method, wrk.headers["content-type"] = "POST", "application/json"
wrk.body = '{"jsonrpc":"2.0","id":1,"method":"eth_getBalance","params":["%s","latest"]}'
function done(summary, latency)
  local errors = summary.errors
  print("result", summary.requests, summary.duration, latency:percentile(50), errors.status + errors.read + errors.timeout)
end
"""


def load(script: Path, url: str, connections: int) -> tuple[int, float, float]:
    """The number of requests in three seconds, their rate, and the median in microseconds."""
    command = ["wrk", "-t1", f"-c{connections}", "-d3s", "-s", str(script), url]
    output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    count, duration, median, errors = map(int, output.partition("result")[2].split())
    expect(errors == 0, output)
    return count, count / duration * 1e6, median


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--node", required=True)
    parser.add_argument("--requests", type=int, default=1_000_000, help="for the measurement of memory")
    options = parser.parse_args()
    with Network(options.node, rangers=1, blockTime="1s") as network, gateway(options.node, directory=network.directory) as client:
        script, urls = network.directory / "wrk.lua", [network.nodes["rn1"].url, client.url]
        script.write_text(SCRIPT % client.eth.accounts[0], encoding="utf-8")
        for connections in (1, 32):
            runs = [[load(script, url, connections) for url in urls] for _ in range(3)]
            rates, medians = ([statistics.median(run[way][field] for run in runs) for way in (0, 1)] for field in (1, 2))
            print(f"{connections} connections: median {medians[0]:.0f} microseconds direct, {medians[1]:.0f} through the gateway; "
                  f"{rates[0]:,.0f} and {rates[1]:,.0f} requests per second, {rates[1] / rates[0]:.2f} times", flush=True)
        count, sizes = 0, []
        while count < options.requests:
            count += load(script, client.url, 32)[0]
            sizes.append(int(re.findall(r"VmRSS:\s+(\d+)", Path(f"/proc/{client.pid}/status").read_text(encoding="utf-8"))[0]) / 1024)
        print(f"memory over {count:,} requests: {sizes[0]:.1f} MiB at first, {max(sizes):.1f} at most, {sizes[-1]:.1f} at the end")


if __name__ == "__main__":
    main()
