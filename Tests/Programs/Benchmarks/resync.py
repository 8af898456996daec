#!/usr/bin/env python3
"""Deletes the data of one validator after another while transfers run: nobody may be accused, and each votes again.

    resync.py --node .build/scripts/release/node [--times 50] [--seed N]

Starts a council of four and a ranger with blocks of half a second. Each time a random validator is stopped, its data is
deleted, and it is started again; then one of its seals must stand in a new block. Exits with 1 at the first fault that
anybody records, and where a validator does not vote again within --patience seconds.
"""

import argparse
import pathlib
import random
import shutil
import statistics
import sys
import threading
import time

from network import Failure, Network, ask


class Transfers:
    """A transfer of one peb every few milliseconds through the nodes that are up."""

    def __init__(self, network):
        self.urls = [node["rpcUrl"] for node in network.record["nodes"]]
        self.accounts = [account["address"] for account in network.record["accounts"]]
        self.sent, self.over = 0, threading.Event()
        self.thread = threading.Thread(target=self.run)

    def run(self):
        while not self.over.wait(0.01):
            sender = self.sent % len(self.accounts)
            transfer = {"from": self.accounts[sender], "to": self.accounts[sender - 1], "value": "0x1"}
            try:
                # An account keeps to one node: two nodes would give two transactions the same nonce.
                ask(self.urls[sender % len(self.urls)], "eth_sendTransaction", transfer)
            except (OSError, Failure):
                pass  # That node is being synced anew.
            self.sent += 1

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        self.thread.join()


def votes_again(network, name, patience):
    """Seconds until a ranger has heard a commit of `name` for a block that was made after now.

    A certificate alone does not tell: a quorum is enough for it, so whoever is last may be missing in many.
    """
    address = next(node["address"] for node in network.record["nodes"] if node["name"] == name).lower()
    url = network.url("rn1")
    begin, height = time.monotonic(), int(ask(url, "eth_blockNumber"), 16)
    while time.monotonic() - begin < patience:
        time.sleep(0.05)
        score = next(s for s in ask(url, "council_scores") if s["validator"].lower() == address)
        # Of the newest block commits may still be under way.
        last = int(ask(url, "eth_blockNumber"), 16) - 2
        if last > height and int(score["lastUnheard"] or "0x0", 16) < last:
            return time.monotonic() - begin
    raise Failure(f"{name} has not voted within {patience} s: {ask(network.url(name), 'council_status')}")


def faults(network):
    return [fault for node in network.record["nodes"] for fault in ask(node["rpcUrl"], "ranger_getFaults")]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", required=True, help="the release program")
    parser.add_argument("--times", type=int, default=50, help="how often (default 50)")
    parser.add_argument("--patience", type=float, default=60, help="seconds for a validator to vote again (default 60)")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32), help="draws who is next")
    options = parser.parse_args()
    generator = random.Random(options.seed)
    network, times = None, []
    try:
        network = Network(options.node, block_time="500ms", rangers=1)
        with Transfers(network) as transfers:
            for _ in range(options.times):
                name = f"cn{generator.randint(1, 4)}"
                network.command("stop", name)
                shutil.rmtree(pathlib.Path(network.path, name, "data"))
                started = network.command("start", name)
                if started.returncode != 0:
                    raise Failure(f"{name} does not start: {started.stderr}")
                times.append(votes_again(network, name, options.patience))
                if found := faults(network):
                    raise Failure(f"after {name} was synced anew, time {len(times)}: {found}")
    except Failure as failure:
        sys.exit(f"resync.py: seed {options.seed}: {failure}")
    finally:
        if network:
            network.remove()
    print(
        f"{len(times)} times a validator lost its data under {transfers.sent} transfers: no fault, it voted again "
        f"after {statistics.median(times):.1f} s (longest {max(times):.1f} s)")


if __name__ == "__main__":
    main()
