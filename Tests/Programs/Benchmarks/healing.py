#!/usr/bin/env python3
"""How soon blocks come again after a member has died, and after two halves of the council have been apart.

    healing.py --node .build/scripts/release/node [--times 5] [--apart 60]

Starts a council of four and two rangers with blocks of a second. Each time a validator is killed for twelve blocks, so
that it was to propose some of them, and started again; then two validators and a ranger are cut off from the others for
`--apart` seconds, and the links are healed.
"""

import argparse
import itertools
import random
import sys
import time

from network import Failure, Network, ask

# Whoever proposes next is drawn: of twelve blocks a member of four misses some nearly always.
BLOCKS = 12
PATIENCE = 60


def wait_for_blocks(url, count):
    """The moments at which the next blocks are heard of, the first being that of the call."""
    moments, height = [time.monotonic()], int(ask(url, "eth_blockNumber"), 16)
    while len(moments) <= count:
        if time.monotonic() - moments[-1] > PATIENCE:
            raise Failure(f"no block follows {height} within {PATIENCE} s")
        time.sleep(0.005)
        if (found := int(ask(url, "eth_blockNumber"), 16)) > height:
            moments.append(time.monotonic())
            height = found
    return moments


def act(network, *words):
    done = network.command(*words)
    if done.returncode != 0:
        raise Failure(f"{' '.join(words)}: {done.stderr.strip()}")


def longest_wait(network, name):
    """Seconds that the slowest of the next blocks took without this validator."""
    act(network, "kill", name)
    moments = wait_for_blocks(network.url("rn1"), BLOCKS)
    act(network, "start", name)
    return max(later - earlier for earlier, later in itertools.pairwise(moments))


def wait_after_halves(network, generator, apart):
    """Seconds from the healing of the links to the next block."""
    council = generator.sample(["cn1", "cn2", "cn3", "cn4"], 4)
    act(network, "partition", f"{council[0]},{council[1]},rn1", "/", f"{council[2]},{council[3]},rn2")
    time.sleep(apart)
    height = int(ask(network.url("rn1"), "eth_blockNumber"), 16)
    time.sleep(2)
    if int(ask(network.url("rn1"), "eth_blockNumber"), 16) != height:
        raise Failure("a half has sealed a block by itself")
    act(network, "heal")
    first, second = wait_for_blocks(network.url("rn1"), 1)
    return second - first


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", required=True, help="the release program")
    parser.add_argument("--times", type=int, default=5, help="how often each (default 5)")
    parser.add_argument("--apart", type=float, default=60, help="seconds that the halves are apart (default 60)")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32), help="draws who dies and who parts")
    options = parser.parse_args()
    generator = random.Random(options.seed)
    network = None
    try:
        network = Network(options.node)
        wait_for_blocks(network.url("rn1"), 3)
        dead = [longest_wait(network, f"cn{generator.randint(1, 4)}") for _ in range(options.times)]
        halves = [wait_after_halves(network, generator, options.apart) for _ in range(options.times)]
    except Failure as failure:
        sys.exit(f"healing.py: seed {options.seed}: {failure}")
    finally:
        if network:
            network.remove()
    for what, waits in [("the slowest block without a member of four", dead),
                        (f"the next block after halves were apart for {options.apart:g} s", halves)]:
        print(f"{what}: {', '.join(f'{wait:.2f}' for wait in sorted(waits))} s")


if __name__ == "__main__":
    main()
