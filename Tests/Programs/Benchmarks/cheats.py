#!/usr/bin/env python3
"""Times the calls that a contract test suite makes, on four validators and two rangers with automine.

With --tests, it runs that many tests that each use cheat codes, send a transaction and revert, and prints the memory and
disk space of all nodes along the way.
"""

import argparse
import http.client
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Callable, Sequence
from typing import Any

from network import Failure, Network, Unsupported

STRANGER = "0x" + "77" * 20
# Lines that --tests prints.
SAMPLES = 10
RECEIPT_SECONDS = 120
BATCH_CALLS_MAX = 1_000
METHOD_NOT_FOUND = -32601


def result_of(method: str, answer: dict[str, Any]) -> Any:
    if "result" not in answer:
        error = answer.get("error", {})
        raise (Unsupported if error.get("code") == METHOD_NOT_FOUND else Failure)(f"{method}: {error}")
    return answer["result"]


class Client:
    """JSON-RPC over one connection, as test frameworks use it."""

    def __init__(self, url: str) -> None:
        self.connection = http.client.HTTPConnection(urllib.parse.urlsplit(url).netloc, timeout=120)

    def __call__(self, method: str, *parameters: Any) -> Any:
        return result_of(method, self.post({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}))

    def request(self, verb: str, path: str, body: bytes | None = None) -> http.client.HTTPResponse:
        self.connection.request(verb, path, body, {"content-type": "application/json"})
        return self.connection.getresponse()

    def post(self, content: object) -> Any:
        return json.load(self.request("POST", "/", json.dumps(content).encode()))

    def batch(self, method: str, parameters: Sequence[Sequence[object]]) -> list[Any]:
        """Calls a method once for each list of parameters, in as few batches as possible."""
        calls = [{"jsonrpc": "2.0", "id": index, "method": method, "params": one} for index, one in enumerate(parameters)]
        answers = []
        for first in range(0, len(calls), BATCH_CALLS_MAX):
            found = self.post(calls[first:first + BATCH_CALLS_MAX])
            if not isinstance(found, list):
                raise Failure(f"a batch of {method}: {found}")
            answers += sorted(found, key=lambda answer: answer["id"])
        return [result_of(method, answer) for answer in answers]

    def wait_for_start(self, node: subprocess.Popen[bytes], seconds: float) -> int:
        """Returns the node's height."""
        deadline = time.monotonic() + seconds
        while node.poll() is None and time.monotonic() < deadline:
            try:
                return int(self("eth_blockNumber"), 16)
            except ConnectionError:
                self.connection.close()
                time.sleep(0.05)
        raise Failure("the node did not start")

    def transact(self, call: dict[str, str], poll_seconds: float = 0.002) -> dict[str, Any]:
        return self.receipt(self("eth_sendTransaction", call), poll_seconds)

    def receipt(self, sent: str, poll_seconds: float = 0.002) -> dict[str, Any]:
        """Waits until the transaction has succeeded."""
        deadline = time.monotonic() + RECEIPT_SECONDS
        while not (receipt := self("eth_getTransactionReceipt", sent)) and time.monotonic() < deadline:
            time.sleep(poll_seconds)
        if not receipt or receipt["status"] != "0x1":
            raise Failure(f"a transaction did not succeed; its receipt is {receipt}")
        return receipt

    def pay(self, sender: str) -> None:
        sent = self("eth_sendTransaction", {"from": sender, "to": STRANGER, "value": "0x1", "gas": "0x5208"})
        if self("eth_getTransactionReceipt", sent) is None:
            raise Failure("the transaction has no receipt")

    def revert(self, snapshot: str) -> None:
        if self("evm_revert", snapshot) is not True:
            raise Failure("the snapshot is gone")


def median_ms(times: int, work: Callable[[], object], before: Callable[[], object] = lambda: None) -> float:
    taken = []
    for _ in range(times):
        before()
        start = time.perf_counter()
        work()
        taken.append(time.perf_counter() - start)
    return statistics.median(taken) * 1_000


def durable_write_ms(folder: str, times: int, before: Callable[[], object] = lambda: None) -> float:
    with pathlib.Path(folder, "probe").open("ab", buffering=0) as file:
        return median_ms(times, lambda: (file.write(bytes(128)), os.fsync(file.fileno())), before)


def measure_latency(network: Network, rpc: Client, times: int, blocks: int) -> None:
    def report(name: str, milliseconds: float) -> None:
        print(f"{name:<40} {milliseconds:8.2f} ms", flush=True)

    sender = rpc("eth_accounts")[0]
    report("a durable write", durable_write_ms(network.folder, times))
    report("send to receipt", median_ms(times, lambda: rpc.pay(sender)))
    report("evm_mine", median_ms(times, lambda: rpc("evm_mine")))
    report("anvil_setBalance", median_ms(times, lambda: rpc("anvil_setBalance", STRANGER, "0x5")))
    rpc("evm_mine")
    snapshot = rpc("evm_snapshot")
    report("evm_snapshot", median_ms(times, lambda: rpc("evm_snapshot")))
    report("evm_revert of one block", median_ms(times, lambda: rpc.revert(snapshot), lambda: rpc.pay(sender)))
    report(f"hardhat_mine of {blocks:,} blocks", median_ms(5, lambda: rpc("hardhat_mine", hex(blocks))))


def resident_mib(pid: int) -> float:
    pages = int(pathlib.Path(f"/proc/{pid}/statm").read_text(encoding="utf-8").split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE") / 2**20


def measure_growth(network: Network, rpc: Client, tests: int) -> None:
    sender, start = rpc("eth_accounts")[0], time.monotonic()
    rpc("anvil_setBalance", STRANGER, "0x5")
    print("   tests  seconds  memory MiB  data MiB  logs MiB")
    for number in range(1, tests + 1):
        snapshot = rpc("evm_snapshot")
        rpc("anvil_setBalance", f"0x{number + 2**32:040x}", "0x5")
        rpc.pay(sender)
        rpc.revert(snapshot)
        if number % max(1, tests // SAMPLES) == 0:
            memory = sum(resident_mib(network.pid(node["name"])) for node in network.record["nodes"])
            files = [file for file in pathlib.Path(network.path).rglob("*") if file.is_file()]
            data = sum(file.stat().st_size for file in files if "data" in file.parts[-3:]) / 2**20
            logs = sum(file.stat().st_size for file in files) / 2**20 - data
            print(f"{number:8} {time.monotonic() - start:8.0f} {memory:11.0f} {data:9.1f} {logs:9.1f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", required=True, help="the release program")
    parser.add_argument("--times", type=int, default=200, help="how often each call is timed (default 200)")
    parser.add_argument("--blocks", type=int, default=1_000_000, help="blocks of one hardhat_mine (default 1,000,000)")
    parser.add_argument("--tests", type=int, help="measure memory and disk over this many tests instead")
    options = parser.parse_args()
    try:
        network = Network(options.node)
        try:
            rpc = Client(network.url("cn1"))
            rpc("evm_setAutomine", True)
            if options.tests:
                measure_growth(network, rpc, options.tests)
            else:
                measure_latency(network, rpc, options.times, options.blocks)
        finally:
            network.remove()
    except Failure as failure:
        sys.exit(f"cheats.py: {failure}")


if __name__ == "__main__":
    main()
