#!/usr/bin/env python3
"""Measures a fork of a recorded mainnet block: a send with a warm cache, and a Uniswap swap with a cold one.

Each is measured in turn with its reference: the same send without a fork, and pyrevm forking the same origin.
"""

import argparse
import contextlib
import gzip
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

import pyrevm

from network import Failure, Network, ask

RECORDING = "mainnet-24647139"
LATENCY_SECONDS = 0.05
CASES = pathlib.Path(os.environ.get("FIRETOWER_FIXTURES", "../shared/fixtures")).resolve().parent / "cases/fork"


@contextlib.contextmanager
def origin(delay: float) -> Iterator[str]:
    command = [sys.executable, "-B", str(CASES / "origin.py"), RECORDING, "--delay", str(delay)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process.stdout.readline().strip() if process.stdout else ""
        finally:
            process.kill()


@contextlib.contextmanager
def anvil(node: str, fork_url: str | None) -> Iterator[str]:
    fork = ["--fork-url", fork_url, "--no-storage-caching"] if fork_url else []
    network = Network(node, block_time="0", settings=["--like", "anvil", *fork])
    try:
        yield network.url("cn1")
    finally:
        network.remove()


def send(url: str, call: dict[str, Any]) -> float:
    """Seconds until the receipt."""
    start = time.perf_counter()
    receipt = ask(url, "eth_getTransactionReceipt", ask(url, "eth_sendTransaction", call | {"gas": hex(2_000_000)}))
    if not receipt or receipt["status"] != "0x1":
        raise Failure(f"the transaction did not succeed: {receipt}")
    return time.perf_counter() - start


def warm_sends(node: str, recording: Any, times: int) -> tuple[float, float]:
    """Wraps ether, with the same code on a chain that is no fork."""
    call = recording["steps"][0]["call"]
    with origin(0) as url, anvil(node, url) as forked, anvil(node, None) as plain:
        ask(plain, "anvil_setCode", call["to"], recording["accounts"][call["to"]]["code"])
        pairs = [(send(forked, call), send(plain, call)) for _ in range(10 + times)][10:]
    return statistics.median(pair[0] for pair in pairs), statistics.median(pair[1] for pair in pairs)


def swap_on_pyrevm(url: str, recording: Any, step: Any) -> float:
    call = step["call"]
    evm = pyrevm.EVM(fork_url=url, fork_block=recording["pinned"]["number"], spec_id="CANCUN")
    evm.set_block_env(pyrevm.BlockEnv(number=int(recording["pinned"]["number"], 16) + 1, timestamp=int(step["timestamp"], 16),
                                      prevrandao=bytes(32), excess_blob_gas=0))
    evm.insert_account_info(call["from"], pyrevm.AccountInfo(balance=10**22))
    start = time.perf_counter()
    evm.message_call(call["from"], call["to"], calldata=bytes.fromhex(call["data"][2:]), value=int(call["value"], 16), gas=2_000_000)
    return time.perf_counter() - start


def cold_swaps(node: str, recording: Any, times: int) -> tuple[float, float]:
    step, ours, theirs = recording["steps"][-1], [], []
    with origin(LATENCY_SECONDS) as url:
        for _ in range(times):
            with anvil(node, url) as forked:
                ours.append(send(forked, step["call"]))
            theirs.append(swap_on_pyrevm(url, recording, step))
    return statistics.median(ours), statistics.median(theirs)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--node", required=True)
    parser.add_argument("--sends", type=int, default=200)
    parser.add_argument("--swaps", type=int, default=5)
    given = parser.parse_args()
    recording = json.loads(gzip.decompress((CASES / f"data/{RECORDING}.json.gz").read_bytes()))
    for what, reference, (ours, other) in [
            ("a send with a warm cache", "without a fork", warm_sends(given.node, recording, given.sends)),
            ("a cold swap with 50 ms of latency", "on pyrevm", cold_swaps(given.node, recording, given.swaps))]:
        print(f"{what}: {ours * 1000:.1f} ms; {reference}: {other * 1000:.1f} ms; ratio {ours / other:.2f}")


if __name__ == "__main__":
    main()
