#!/usr/bin/env python3
"""Measures Plasma Cash beside one validator: the operator's rate and memory, what a wallet downloads, and a mass exit.

A transfer counts once its block's root is on chain. Transfers are signed before the clock starts.
"""

import argparse
import http.client
import json
import sys
import time
from collections.abc import Callable
from typing import Any

from coincurve import PrivateKey
from eth_hash.auto import keccak

from cheats import resident_mib
from network import Failure, Network, ask

COINS_PER_DEPOSIT = 128
TRANSFER_BYTES = 8 + 93
WALLET_COINS = 10
TIMEOUT_SECONDS = 300


def word(number: int) -> bytes:
    return number.to_bytes(32, "big")


def wait(what: str, condition: Callable[[], Any]) -> None:
    end = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > end:
            raise Failure(f"timed out waiting for {what}")
        time.sleep(0.01)


class Service:
    def __init__(self, report: dict[str, Any]) -> None:
        self.connection = http.client.HTTPConnection(report["url"].removeprefix("http://"), timeout=60)

    def request(self, path: str, body: bytes | None = None) -> Any:
        self.connection.request("POST" if body else "GET", f"/v1/{path}", body)
        return json.load(self.connection.getresponse())


class Sender:
    """Development account 0, which deposits coins without a wallet and transfers them to itself."""

    def __init__(self, network: Network, contract: str, count: int) -> None:
        account, url = network.record["accounts"][0], network.url("cn1")
        self.key, self.owner = PrivateKey.from_hex(account["privateKey"][2:]), int(account["address"], 16)
        self.domain = word(int(ask(url, "eth_chainId"), 16)) + word(int(contract, 16))
        self.coins: list[int] = []
        for salt in range(0, count, COINS_PER_DEPOSIT):
            size = min(COINS_PER_DEPOSIT, count - salt)
            data = keccak(b"deposit(uint64,uint64,uint64)")[:4] + word(salt) + word(0) + word(size)
            ask(url, "eth_sendTransaction", {
                "from": account["address"], "to": contract, "value": hex(size), "data": "0x" + data.hex(),
                "gas": hex(7_000_000), "gasPrice": hex(10**12)})
            terms = word(self.owner) + word(1) + word(0) + word(salt)
            self.coins += [int.from_bytes(keccak(terms + word(index))[:8], "big") for index in range(size)]

    def request(self, coins: list[int], previous: int) -> bytes:
        tail, transfers = previous.to_bytes(8, "big") + self.owner.to_bytes(20, "big"), []
        for coin in coins:
            signed = self.key.sign_recoverable(keccak(self.domain + word(coin) + word(previous) + word(self.owner)), hasher=None)
            transfers.append("0x" + (coin.to_bytes(8, "big") + tail + signed[:64] + bytes([27 + signed[64]])).hex())
        return json.dumps({"transfers": transfers}).encode()


def measure_operator(network: Network, coins: int, rounds: int) -> None:
    reports = {report["name"]: report for report in network.json("plasma", "up")}
    operator, alice = Service(reports["operator"]), Service(reports["alice"])
    network.json("plasma", "deposit", "alice", str(WALLET_COINS), "--coins", str(WALLET_COINS))
    sender = Sender(network, reports["operator"]["status"]["contract"], coins)
    wait("the deposits", lambda: operator.request("status")["coins"] == coins + WALLET_COINS)

    def transfer(part: list[int], previous: int) -> tuple[int, float]:
        """Returns the block, and the seconds that it has taken."""
        body, block = sender.request(part, previous), operator.request("status")["blocks"] + 1
        start = time.monotonic()
        if set(operator.request("transfers", body)["responses"]) != {"queued"}:
            raise Failure("the operator has refused a transfer")
        wait("the root", lambda: operator.request("status")["submitted"] == block)
        return block, time.monotonic() - start

    print(f"{coins:,} coins, each transferred in every block\n  blocks  transfers per second  operator MiB")
    block, seconds = 0, 0.0
    for number in range(1, rounds + 1):
        block, taken = transfer(sender.coins, block)
        seconds += taken
        if number % max(1, rounds // 5) == 0:
            print(f"{block:8} {number * coins / seconds:21,.0f} {resident_mib(network.pid('plasma-operator')):13.1f}", flush=True)
    wait("the wallet", lambda: alice.request("status")["blocks"] == block)
    downloaded = alice.request("status")["downloadedBytes"] + 32 * block
    print(f"a wallet with {WALLET_COINS} coins has downloaded {downloaded:,} bytes of roots and proofs")
    print(f"the transfers of the whole Plasma chain have {rounds * coins * TRANSFER_BYTES:,} bytes")


def measure_exits(network: Network, count: int) -> None:
    contract = network.json("plasma", "up")[0]["status"]["contract"]
    network.json("plasma", "deposit", "alice", str(count), "--coins", str(count))
    network.json("plasma", "pay", "alice", "bob", str(count))
    first = int(ask(network.url("cn1"), "eth_blockNumber"), 16) + 1
    network.json("plasma", "exit", "bob", "--all")
    query = {"address": contract, "fromBlock": hex(first), "topics": ["0x" + keccak(b"ExitPaid(uint64,address,uint256)").hex()]}
    heights = [int(log["blockNumber"], 16) for log in ask(network.url("cn1"), "eth_getLogs", query)]
    print(f"{len(heights):,} exits were paid within {max(heights) - first + 1} blocks of the command")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", required=True, help="the release program")
    parser.add_argument("--coins", type=int, default=16_384, help="transfers in each block (default 16,384)")
    parser.add_argument("--blocks", type=int, default=20, help="Plasma blocks (default 20)")
    parser.add_argument("--exits", type=int, default=1_000, help="coins that exit at once (default 1,000)")
    options = parser.parse_args()
    measurements: list[Callable[[Network], None]] = [
        lambda network: measure_operator(network, options.coins, options.blocks),
        lambda network: measure_exits(network, options.exits)]
    try:
        for measure in measurements:
            network = Network(options.node, council=1, rangers=0)
            try:
                measure(network)
            finally:
                network.remove()
    except Failure as failure:
        sys.exit(f"plasma.py: {failure}")


if __name__ == "__main__":
    main()
