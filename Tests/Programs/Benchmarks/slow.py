#!/usr/bin/env python3
"""Measures how long a council pauses under transactions that are legal and as slow as gas allows.

    slow.py --node .build/scripts/release/node --fixtures ../shared/fixtures [--council 4] [--rangers 0] [--transactions 20]

Each transaction has 2^24 gas, the most that one may have, and spends it in a loop over point evaluation (EIP-4844),
the slowest thing for its gas. Starts a network of its own, sends them all at once through several nodes, watches every
block until all are in, and exits with 1 where a pause was longer than --longest seconds.
"""

import argparse
import gzip
import json
import os
import pathlib
import sys
import time

from network import Failure, Network, ask

GAS = 1 << 24
# Copies the input from behind the code, then calls 0x0a with it until the gas is gone.
LOOP = "60c060145f395b5f5f60c05f600a5afa50600656"
INFINITY = "c0" + "00" * 47


def evaluation(fixtures):
    """The input of a point evaluation that holds, and that no special case makes fast."""
    path = pathlib.Path(fixtures, "precompiles/eels/0x000a.json.gz")
    if not path.exists():
        raise Failure(f"{path} is missing: --fixtures names the folder of third-party vectors")
    with gzip.open(path, "rt", encoding="utf-8") as file:
        vectors = json.load(file)["vectors"]
    return next(v["input"][2:] for v in vectors if v.get("output") and v["input"][194:290] != INFINITY)


def send(network, count, data):
    """One transaction an account and node in turn, so that no pool has them all at first."""
    accounts = [account["address"] for account in network.record["accounts"]]
    urls = [node["rpcUrl"] for node in network.record["nodes"]]
    fields = {"data": "0x" + LOOP + data, "gas": hex(GAS)}
    return [
        ask(urls[index % len(urls)], "eth_sendTransaction", {"from": accounts[index % len(accounts)], **fields})
        for index in range(count)
    ]


def watch(url, count, patience):
    """Seconds between blocks until `count` transactions are in, and how many blocks hold them."""
    height, since, included, holding, gaps = int(ask(url, "eth_blockNumber"), 16), time.monotonic(), 0, 0, []
    while included < count:
        now = int(ask(url, "eth_blockNumber"), 16)
        if now == height:
            if time.monotonic() - since > patience:
                raise Failure(f"no block after {height} within {patience} s; {included} of {count} transactions are in")
            time.sleep(0.02)
            continue
        gaps.append((time.monotonic() - since) / (now - height))
        since = time.monotonic()
        for number in range(height + 1, now + 1):
            inside = len(ask(url, "eth_getBlockByNumber", hex(number), False)["transactions"])
            included, holding = included + inside, holding + (inside > 0)
        height = now
    return gaps, holding


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", required=True, help="the release program")
    parser.add_argument("--fixtures", default=os.environ.get("FIRETOWER_FIXTURES", "../shared/fixtures"))
    parser.add_argument("--council", type=int, default=4, help="validators (default 4)")
    parser.add_argument("--rangers", type=int, default=0, help="rangers beside them (default 0)")
    parser.add_argument("--transactions", type=int, default=20, help="how many (default 20)")
    parser.add_argument("--longest", type=float, help="the longest pause that is fine, in seconds")
    parser.add_argument("--json", action="store_true", help="print an object instead of a sentence")
    options = parser.parse_args()
    network = None
    try:
        data = evaluation(options.fixtures)
        network = Network(options.node, council=options.council, rangers=options.rangers)
        begin = time.monotonic()
        send(network, options.transactions, data)
        gaps, holding = watch(network.url("cn1"), options.transactions, patience=120)
        seconds = time.monotonic() - begin
    except Failure as failure:
        sys.exit(f"slow.py: {failure}")
    finally:
        if network:
            network.remove()
    found = {
        "council": options.council, "rangers": options.rangers, "transactions": options.transactions,
        "blocks": holding, "seconds": round(seconds, 1), "longestPauseSeconds": round(max(gaps), 2),
    }
    print(json.dumps(found) if options.json else (
        f"{options.council} validators, {options.rangers} rangers: {options.transactions} slow transactions in "
        f"{holding} blocks after {seconds:.1f} s, longest pause {max(gaps):.2f} s"))
    if options.longest and max(gaps) > options.longest:
        sys.exit(f"slow.py: the longest pause is above {options.longest} s")


if __name__ == "__main__":
    main()
