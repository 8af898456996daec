#!/usr/bin/env python3
"""Measures a round trip from a parent chain to its child and back, and evm_revert of that parent.

    tree.py --node .build/scripts/release/node [--times 5]

Each chain has four validators, a ranger and 1 s blocks. A round trip counts the parent's blocks from the one with the
deposit to the one that pays the withdrawal. Each revert discards a deposit that the child has received.
"""

import argparse
import json
import pathlib
import sys
import time
from collections.abc import Callable
from typing import Any

from network import Failure, Network, ask

MAILBOX = "0x" + "00" * 18 + "0407"
# send(uint64,address,uint64,bytes)
SEND = "0x51774985"
AMOUNT = 10**18
# In seconds.
TIMEOUT, POLL_INTERVAL = 60, 0.01


def wait_for(what: str, read: Callable[[], Any]) -> Any:
    end = time.monotonic() + TIMEOUT
    while not (found := read()):
        if time.monotonic() > end:
            raise Failure(f"not within {TIMEOUT} s: {what}")
        time.sleep(POLL_INTERVAL)
    return found


class Chain:
    def __init__(self, folder: pathlib.Path) -> None:
        record = json.loads((folder / "network.json").read_text(encoding="utf-8"))
        self.url: str = record["nodes"][0]["rpcUrl"]
        self.user: str = record["accounts"][-1]["address"]
        self.id = int(ask(self.url, "eth_chainId"), 16)

    def height(self) -> int:
        return int(ask(self.url, "eth_blockNumber"), 16)

    def balance(self, account: str, height: int | None = None) -> int:
        return int(ask(self.url, "eth_getBalance", account, "latest" if height is None else hex(height)), 16)

    def send(self, account: str, target: "Chain") -> tuple[int, int]:
        """Pays `account` on `target`. Returns the heights of the blocks that send and deliver the message."""
        before = target.balance(account)
        data = SEND + "".join(f"{word:064x}" for word in (target.id, int(account, 16), 0, 128, 0))
        sent = ask(self.url, "eth_sendTransaction", {"from": self.user, "to": MAILBOX, "value": hex(AMOUNT), "data": data})
        receipt = wait_for("a receipt", lambda: ask(self.url, "eth_getTransactionReceipt", sent))
        wait_for("the delivery", lambda: target.balance(account) > before)
        height = target.height()
        while target.balance(account, height - 1) > before:
            height -= 1
        return int(receipt["blockNumber"], 16), height


def round_trip(parent: Chain, child: Chain, account: str) -> int:
    first, _ = parent.send(account, child)
    _, last = child.send(account, parent)
    return last - first


def revert_seconds(parent: Chain, child: Chain, account: str) -> float:
    snapshot, before = ask(parent.url, "evm_snapshot"), child.balance(account)
    parent.send(account, child)
    start = time.monotonic()
    is_reverted = ask(parent.url, "evm_revert", snapshot)
    seconds = time.monotonic() - start
    if not is_reverted or child.balance(account) != before:
        raise Failure("the child has not followed the revert")
    return seconds


def measure(network: Network, times: int) -> None:
    done = network.command("up", "--child", "shop", "--validators", "4", "--rangers", "1")
    if done.returncode != 0:
        raise Failure(f"the child did not come up: {done.stderr}")
    parent, child = Chain(pathlib.Path(network.path)), Chain(pathlib.Path(network.path, "children/shop"))
    wait_for("the first deposits", lambda: child.balance(child.user))
    account = "0x" + "77" * 20
    trips = sorted(round_trip(parent, child, account) for _ in range(times))
    print(f"round trip: {', '.join(map(str, trips))} blocks", flush=True)
    reverts = sorted(revert_seconds(parent, child, account) for _ in range(times))
    print(f"evm_revert: {', '.join(f'{seconds:.2f}' for seconds in reverts)} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", required=True, help="the release program")
    parser.add_argument("--times", type=int, default=5, help="how often each is measured (default 5)")
    options = parser.parse_args()
    try:
        network = Network(options.node, rangers=1)
        try:
            measure(network, options.times)
        finally:
            network.command("reset", "--force")
            network.remove()
    except Failure as failure:
        sys.exit(f"tree.py: {failure}")


if __name__ == "__main__":
    main()
