#!/usr/bin/env python3
"""Measures four shards on real processes. docs/reference/measurements.md has the results.

    shards.py --node PATH start|latency|cost|balance|messages|forgeries [--count N]
"""

import argparse
import os
import random
import re
import sys
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Clients"))

from eth_account import Account
from web3 import Web3

from nodes import expect
from support.network import Network
from support.sharded import ShardedNetwork


def processes(network: Any) -> dict[str, Path]:
    """By the name of their directories."""
    return {str(path.parent.relative_to(network.directory)): Path("/proc", path.read_text(encoding="utf-8").split()[0])
            for path in network.directory.rglob("pid")}


def processor_seconds(network: Any) -> dict[str, float]:
    """By kind of process."""
    seconds: dict[str, float] = {}
    for name, process in processes(network).items():
        fields = (process / "stat").read_text(encoding="utf-8").rpartition(")")[2].split()
        kind = "router" if "router" in name else ("shard " if "children" in name else "root ") + Path(name).name[:2]
        seconds[kind] = seconds.get(kind, 0) + (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
    return seconds


def mebibytes(network: Any, field: str) -> float:
    texts = [(process / "smaps_rollup").read_text(encoding="utf-8") for process in processes(network).values()]
    return sum(int(re.findall(rf"^{field}: +(\d+)", text, re.MULTILINE)[0]) for text in texts) / 1024


def spent(network: Any, *load: object) -> tuple[dict[str, float], str]:
    """Processor seconds by kind of process during a load, or during ten idle seconds."""
    before = processor_seconds(network)
    output = network.run("load", *load) if load else str(time.sleep(10))
    return {kind: round(value - before[kind], 2) for kind, value in processor_seconds(network).items()}, output


def start(program: str, _: int) -> None:
    begin = time.monotonic()
    with ShardedNetwork(program, shards=4, blockTime="1s") as network:
        print(f"started in {time.monotonic() - begin:.1f} s; ten idle seconds take {spent(network)[0]}")
        print(f"{len(processes(network))} processes: {mebibytes(network, 'Pss'):.0f} MiB, "
              f"or {mebibytes(network, 'Rss'):.0f} if each counts the shared program")


def latency(program: str, count: int) -> None:
    """The result depends on how the chains' blocks are offset, so it is measured on several networks."""
    for _ in range(count or 3):
        with ShardedNetwork(program, shards=4, blockTime="1s") as network:
            print(network.run("load", "--tps", 50, "--duration", "20s", "--senders", 40, "--crossing", 50))


def cost(program: str, count: int) -> None:
    rate, seconds = count or 1_500, 20
    load = ("--tps", rate, "--duration", f"{seconds}s")

    def report(name: str, network: Any, *options: object) -> float:
        network.run("load", "--tps", rate, "--duration", "2s")
        begin = time.monotonic()
        used, _ = spent(network, *load, *options)
        each = sum(used.values()) / (rate * seconds) * 1e6
        print(f"{name}: {each:.0f} microseconds per transfer; in {time.monotonic() - begin:.0f} s: {used}", flush=True)
        return each

    with Network(program, rangers=3, blockTime="1s") as network:
        single = report("one chain of seven nodes", network)
    with ShardedNetwork(program, shards=4, blockTime="1s") as network:
        network.run("shards", "balancer", "off")
        print(f"ten idle seconds: {spent(network)[0]}")
        for name, options in [("none crossing", ["--crossing", 0]), ("a tenth crossing", ["--crossing", 10]), ("random", [])]:
            print(f"  {report(name, network, *options) / single:.2f} times")


def balance(program: str, _: int) -> None:
    with ShardedNetwork(program, shards=4, blockTime="1s") as network:
        network.run("shards", "balancer", "off")
        network.run("load", "--tps", 1, "--duration", "1s", "--senders", 10_000, "--zipf", 1.1)
        # Two epochs without load, so that the funding is forgotten.
        network.router.reach((network.router.eth.block_number // 20 + 2) * 20 - 4)
        network.run("shards", "balancer", "on")
        first = network.router.eth.block_number // 20 + 1
        print(network.run("load", "--tps", 400, "--duration", "145s", "--senders", 10_000, "--zipf", 1.1))
        for epoch in network.json("shards")["epochs"][first:-1]:
            loads = epoch["loads"]
            ratio = max(loads) * len(loads) / max(1, sum(loads))
            print(f"after {epoch['number'] - first} epochs: {loads}, busiest {ratio:.2f} of the mean")


def load_accounts(network: Any, count: int) -> list[str]:
    """A superset of those that `load` derives."""
    seed, accounts = Web3.keccak(text="load " + network.record(1)["mnemonic"]), []
    for _ in range(count + 60):
        seed = Web3.keccak(seed)
        accounts.append(Account.from_key(seed).address)
    return accounts


def disturb(network: Any) -> None:
    """Kills a node or the router, or partitions a chain, for a moment."""
    chain = random.choice([[]] + [["--child", f"shard{shard}"] for shard in network.ids])
    node, *others = random.sample(["cn1", "cn2", "cn3", "cn4", "rn1", "rn2", "rn3"][:7 if chain else 6], k=7 if chain else 6)
    steps = random.choice([
        (["kill", node, *chain], ["start", node, *chain]), (["kill", node, *chain], ["start", node, *chain]),
        (["partition", f"{node},{others[0]}", "/", ",".join(others[1:]), *chain], ["heal", *chain]),
        (["shards", "kill-router"], ["up"])])
    for words in steps:
        network.run(*words)
        time.sleep(random.uniform(0.5, 2.5))


def messages(program: str, count: int) -> None:
    """Every transfer crosses, under disturbances. A machine that cannot keep the rate needs several rounds."""
    rate, senders, disturbances, rounds_max, count = 600, 40, 0, 20, count or 100_000
    with ShardedNetwork(program, shards=4, blockTime="1s") as network:
        for _ in range(rounds_max):
            missing = count - sum(shard["delivered"] for shard in network.json("shards")["shards"])
            if missing <= 0:
                break
            load = network.start("load", "--tps", rate, "--duration", f"{missing // rate + 30}s", "--senders", senders, "--crossing", 100)
            time.sleep(12)
            while load.poll() is None:
                disturb(network)
                disturbances += 1
            print(*load.communicate())
            expect(load.returncode == 0, "the load has failed")
        last = network.router.eth.block_number
        delivered = network.audit(network.router.eth.accounts + load_accounts(network, senders), range(5, last + 1))
        expect(delivered >= count, f"only {delivered:,} of {count:,} messages were sent")
        print(f"{delivered:,} messages under {disturbances} kills and partitions; the supply is right at all {last} root blocks")


def forgeries(program: str, count: int) -> None:
    with ShardedNetwork(program, shards=4, blockTime="500ms") as network:
        accounts, times = network.router.eth.accounts, []
        for turn in range(count or 100):
            sent = [network.router.eth.send_transaction({"from": one, "to": random.choice(accounts), "value": 1}) for one in accounts]
            begin = time.monotonic()
            network.forge(turn % len(network.ids) + 1)
            times.append(time.monotonic() - begin)
            expect(all(network.router.receipt(one)["status"] for one in sent), "a transfer has failed")
        network.audit(accounts, range(5, network.router.eth.block_number + 1))
        print(f"{len(times)} forgeries contained; from the order to the reserve's first final block: "
              f"median {sorted(times)[len(times) // 2]:.1f} s, longest {max(times):.1f} s")


def main() -> None:
    measurements = {function.__name__: function for function in (start, latency, cost, balance, messages, forgeries)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--node", required=True)
    parser.add_argument("measurement", choices=measurements)
    parser.add_argument("--count", type=int, default=0, help="of networks, transfers per second, messages or forgeries")
    options = parser.parse_args()
    measurements[options.measurement](options.node, options.count)


if __name__ == "__main__":
    main()
