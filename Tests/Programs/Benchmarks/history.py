#!/usr/bin/env python3
"""Measures what a long chain costs: disk space per empty block and node, and eth_getLogs for one log.

The network seals one block with a log, and then empty blocks. Both figures compare --blocks with ten times as many.
With --accounts, it measures the CPU time of changing an account in a state of that size instead.
"""

import argparse
import contextlib
import json
import os
import pathlib
import sqlite3
import subprocess
import sys
import tempfile
import time

from cheats import Client, median_ms
from network import Failure, Network

EMITTER = "0x" + "e1" * 20
# LOG0 without data.
CODE = "0x5f5fa0"
QUERIES = 200
START_SECONDS = 60
PAYER = "0x" + "c7" * 20
# Sends 1 peb to the address keccak256(i), for each i from the first word of the calldata up to the second.
PAYER_CODE = "0x5f355b805f525f5f5f5f600160205f205ff150600101806020351160025700"
PAYMENTS_PER_BLOCK = 5_000
GAS_LIMIT = 200_000_000
# Enough for five flushes of a large state.
MEASURED_BLOCKS = 42
RECEIPT_SECONDS = 120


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
            deadline = time.monotonic() + START_SECONDS
            while True:
                try:
                    rpc = Client(network.url("cn1"))
                    head = int(rpc("eth_blockNumber"), 16)
                    break
                except ConnectionError:
                    if node.poll() is not None or time.monotonic() > deadline:
                        raise Failure("the node did not start on the extended chain") from None
                    time.sleep(0.05)
            print(f"{head:>9,} blocks: eth_getLogs {query_ms(rpc):.2f} ms, database {size:,} bytes")
        finally:
            node.terminate()


def measure_state(network: Network, accounts: int) -> None:
    """A contract pays the accounts, so that signatures play no part."""
    rpc = Client(network.url("cn1"))
    rpc("anvil_setCode", PAYER, PAYER_CODE)
    rpc("anvil_setBalance", PAYER, hex(10**18))
    call = {"from": rpc("eth_accounts")[0], "to": PAYER, "gas": hex(GAS_LIMIT)}
    starts = range(0, accounts, PAYMENTS_PER_BLOCK)

    def pay(start: int) -> None:
        sent = rpc("eth_sendTransaction", call | {"data": f"0x{start:064x}{start + PAYMENTS_PER_BLOCK:064x}"})
        deadline = time.monotonic() + RECEIPT_SECONDS
        while not (receipt := rpc("eth_getTransactionReceipt", sent)) and time.monotonic() < deadline:
            time.sleep(0.05)
        if not receipt or receipt["status"] != "0x1":
            raise Failure("a payment has failed")

    def cpu_seconds() -> float:
        fields = pathlib.Path(f"/proc/{network.pid('cn1')}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    for start in starts:
        pay(start)
    before = cpu_seconds()
    for block in range(MEASURED_BLOCKS):
        pay(starts[block % len(starts)])
    microseconds = (cpu_seconds() - before) * 1e6 / (MEASURED_BLOCKS * PAYMENTS_PER_BLOCK)
    print(f"{accounts:,} accounts: {microseconds:.0f} µs of CPU time per changed account")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", required=True, help="the release program")
    parser.add_argument("--benchmarks", help="the program `benchmarks`, for --extend")
    parser.add_argument("--blocks", type=int, default=400, help="the length of the shorter chain (default 400)")
    parser.add_argument("--validators", type=int, default=1, help="the number of validators (default 1)")
    parser.add_argument("--extend", type=int, metavar="HEIGHT", help="also query a chain that is written up to this height")
    parser.add_argument("--accounts", type=int, help="measure a state with this many accounts instead")
    options = parser.parse_args()
    if options.extend and (options.validators != 1 or not options.benchmarks):
        parser.error("--extend needs one validator and --benchmarks")
    with tempfile.NamedTemporaryFile("w", suffix=".json") as manifest:
        print(json.dumps({"like": "anvil", "gasLimit": GAS_LIMIT}), file=manifest, flush=True)
        network = Network(options.node, "0s", options.validators, 0, settings=("--manifest", manifest.name))
    try:
        if options.accounts:
            measure_state(network, options.accounts)
            return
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
