#!/usr/bin/env python3
"""Measures what a long chain costs: disk space per empty block and node, and eth_getLogs for one log.

The network seals one block with a log, and then empty blocks. Both figures compare --blocks with ten times as many.
"""

import argparse
import contextlib
import sqlite3
import subprocess
import sys

from cheats import Client, median_ms
from network import Failure, Network

EMITTER = "0x" + "e1" * 20
# LOG0 without data.
CODE = "0x5f5fa0"
QUERIES = 200
START_SECONDS = 60


def checked(network: Network, *words: str) -> None:
    done = network.command(*words)
    if done.returncode != 0:
        raise Failure(f"{words[0]}: {done.stderr}")


def query_ms(rpc: Client) -> float:
    def query() -> None:
        if len(rpc("eth_getLogs", {"address": EMITTER, "fromBlock": "0x0"})) != 1:
            raise Failure("expected one log")

    return median_ms(QUERIES, query)


def stored_bytes(network: Network) -> int:
    """Without the write-ahead log, whose size is bounded."""
    with contextlib.closing(sqlite3.connect(f"file:{network.path}/cn1/data/chain.sqlite?mode=ro", uri=True)) as database:
        return int(database.execute("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size").fetchone()[0])


def measure(network: Network, height: int) -> tuple[float, int]:
    """Mines up to `height`. Returns the time of the query, and the size of the stopped node's database."""
    rpc = Client(network.url("cn1"))
    for _ in range(height - int(rpc("eth_blockNumber"), 16)):
        rpc("evm_mine")
    milliseconds = query_ms(rpc)
    checked(network, "down")
    size = stored_bytes(network)
    print(f"{height:>9,} blocks: eth_getLogs {milliseconds:.2f} ms, database {size:,} bytes", flush=True)
    return milliseconds, size


def measure_extended(network: Network, benchmarks: str, height: int) -> None:
    subprocess.run([benchmarks, "extend", "--dir", network.path, "--height", str(height)], check=True)
    size = stored_bytes(network)
    # `up` would wait for a new block, and the timestamps of these may be ahead of the clock.
    command = [network.node, "run", "--config", f"{network.path}/cn1/config.json"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as node:
        try:
            rpc = Client(network.url("cn1"))
            head = rpc.wait_for_start(node, START_SECONDS)
            print(f"{head:>9,} blocks: eth_getLogs {query_ms(rpc):.2f} ms, database {size:,} bytes")
        finally:
            node.terminate()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", required=True, help="the release program")
    parser.add_argument("--benchmarks", help="the program `benchmarks`, for --extend")
    parser.add_argument("--blocks", type=int, default=400, help="the length of the shorter chain (default 400)")
    parser.add_argument("--validators", type=int, default=1, help="the number of validators (default 1)")
    parser.add_argument("--extend", type=int, metavar="HEIGHT", help="also query a chain that is written up to this height")
    options = parser.parse_args()
    if options.extend and (options.validators != 1 or not options.benchmarks):
        parser.error("--extend needs one validator and --benchmarks")
    network = Network(options.node, "0s", options.validators, 0, settings=("--like", "anvil"))
    try:
        rpc = Client(network.url("cn1"))
        rpc("anvil_setCode", EMITTER, CODE)
        rpc("eth_sendTransaction", {"from": rpc("eth_accounts")[0], "to": EMITTER})
        short_ms, short_size = measure(network, options.blocks)
        checked(network, "up")
        long_ms, long_size = measure(network, 10 * options.blocks)
        print(f"eth_getLogs for one log, on a chain ten times as long: {long_ms / short_ms:.2f}x")
        print(f"disk per empty block and node: {(long_size - short_size) / (9 * options.blocks):,.0f} bytes", flush=True)
        if options.extend:
            measure_extended(network, options.benchmarks, options.extend)
    finally:
        network.remove()


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(str(failure))
