#!/usr/bin/env python3
"""Plays a game with collectible animals on a child chain, and measures what its parent notices.

    game.py --network .testnet/network.json --child .testnet/children/shop/network.json --program PATH

Players buy animals on the parent, take them and some KLAY to the child, feed and race them there while many others do the
same, and go home with both. Prints each step that holds, and how long transfers took on the parent before and meanwhile.
Exits with 1 where somebody has lost something, or a move has failed; not for any time.
"""

import argparse
import os
import pathlib
import statistics
import subprocess
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "Clients"))

from nodes import Difference, expect, fees, rangers, validated
from support.chain_pair import Chain, Family, join
from support.constants import KLAY
from support.paths import CONTRACTS

# Between two transfers on the parent, in seconds: no divisor of a usual block time, so that they come at all moments.
PAUSE = 0.073
GATE_FEE = 5 * KLAY


def pin(network, core):
    """Keeps all threads of a network's nodes on one core."""
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            words = (process / "cmdline").read_bytes().decode().split("\0")
        except OSError:
            continue
        if any(word.startswith(f"{network}/") for word in words):
            for thread in (process / "task").iterdir():
                os.sched_setaffinity(int(thread.name), {core})


class Watch:
    """Sends small transfers to a chain all the time, and notes when blocks have them."""

    def __init__(self, chain, seconds):
        self.chain, self.seconds = chain, seconds
        self.sent, self.blocks = {}, []

    def run(self):
        chain, account = self.chain, self.chain.friend
        nonce = chain.eth.get_transaction_count(account.address)
        count = int(self.seconds / PAUSE)
        common = {"to": account.address, "value": 0, "gas": 21_000, "chainId": chain.id} | fees(chain.node)
        signed = [account.sign_transaction(common | {"nonce": nonce + place}) for place in range(count)]
        over = threading.Event()
        listener = threading.Thread(target=self.listen, args=(over,))
        listener.start()
        for transaction in signed:
            self.sent[transaction.hash] = time.monotonic()
            chain.eth.send_raw_transaction(transaction.raw_transaction)
            time.sleep(max(0, self.sent[transaction.hash] + PAUSE - time.monotonic()))
        chain.node.receipt(signed[-1].hash)
        over.set()
        listener.join()
        return self.sum_up()

    def listen(self, over):
        """Notes when each block is there. A question answers itself soon enough: the nodes of this chain have little to do."""
        last = self.chain.eth.block_number
        while not over.is_set():
            head = self.chain.eth.block_number
            self.blocks += [(height, time.monotonic()) for height in range(last + 1, head + 1)]
            last = head
            time.sleep(0.005)

    def sum_up(self):
        """The mean time from sending to the block and between blocks, in seconds, and the base fee at the end."""
        times = []
        for height, seen in self.blocks:
            block = self.chain.eth.get_block(height)
            times += [seen - self.sent[hash] for hash in block["transactions"] if hash in self.sent]
        seen = [moment for _, moment in self.blocks]
        return statistics.mean(times), (seen[-1] - seen[0]) / (len(seen) - 1), block["baseFeePerGas"]


def arrive(family):
    """Players have animals and KLAY on the child."""
    above, below = family.above, family.below
    source = (CONTRACTS / "TwinCollectible.vy").read_text(encoding="utf-8")
    above.animals = above.deploy(source, "Animals of the meadow", "MOO")
    for id, player in enumerate((above.owner, above.stranger), 1):
        above.send(above.deployer, above.animals.functions.mint(player.address, id, f"ipfs://animal/{id}"))
        above.send(player, above.animals.functions.setApprovalForAll(above.bridge.address, True))
        above.send(player, above.bridge.functions.requestERC721Transfer(
            above.animals.address, player.address, id, b""))
        above.send(player, above.bridge.functions.requestKLAYTransfer(player.address, GATE_FEE, b""), GATE_FEE)
    family.settle()
    below.animals = below.stand_in(above.animals, "TwinCollectible.vy")
    below.meadow = below.deploy((CONTRACTS / "Meadow.vy").read_text(encoding="utf-8"), below.animals.address)
    below.refuse("somebody else's", below.meadow.functions.race(1, 2), below.stranger)


def play(family, options):
    """Everybody plays, and each move counts."""
    below = family.below
    before = Watch(family.above, options.seconds).run()
    load = subprocess.Popen(
        [options.program, "load", "--dir", str(options.child.parent), "--kind", "call", "--to", below.meadow.address,
         "--data", below.meadow.encode_abi("feed", (1,)), "--tps", str(options.tps),
         "--duration", f"{2 * options.seconds}s"],
        stdout=subprocess.PIPE, text=True, preexec_fn=(lambda: os.sched_setaffinity(0, {1})) if options.apart else None)
    preparations = []
    for line in load.stdout:
        preparations.append(line)
        if line.startswith("sending"):
            break
    # The first seconds are not like the others.
    time.sleep(options.seconds / 4)
    meanwhile = Watch(family.above, options.seconds).run()
    report = load.stdout.read().rstrip()
    expect(load.wait() == 0, "the moves have not all come:\n" + "".join(preparations) + report)
    below.send(below.owner, below.meadow.functions.race(1, 2))
    expect(below.meadow.functions.wins(1).call() + below.meadow.functions.wins(2).call() == 1, "nobody has won")
    return report, before, meanwhile


def leave(family):
    """Players are home with their animals and their KLAY, and an animal that comes back is as strong as before."""
    above, below = family.above, family.below
    strength = below.meadow.functions.strength(1).call()
    for id, player in enumerate((below.owner, below.stranger), 1):
        money = above.eth.get_balance(player.address)
        below.send(player, below.bridge.functions.requestERC721Transfer(below.animals.address, player.address, id, b""))
        below.send(player, below.bridge.functions.requestKLAYTransfer(player.address, GATE_FEE, b""), GATE_FEE)
        family.settle()
        expect(above.animals.functions.ownerOf(id).call() == player.address, f"animal {id} has not come home")
        expect(above.eth.get_balance(player.address) == money + GATE_FEE, f"{player.address} misses KLAY")
    below.refuse("no such token", below.meadow.functions.feed(1), below.owner)
    above.send(above.owner, above.bridge.functions.requestERC721Transfer(
        above.animals.address, above.owner.address, 1, b""))
    family.settle()
    expect(below.meadow.functions.strength(1).call() == strength > 0, "the animal is weaker than it was")


def keep(options):
    """An animal is on the child again, so the launcher does not remove it."""
    folder = options.child.resolve().parent
    words = [options.program, "reset", "--dir", folder.parents[1], "--child", folder.name]
    reset = subprocess.run(words, capture_output=True, text=True)
    expect(reset.returncode == 1 and "tokens of" in reset.stderr, f"reset says: {reset.stdout}{reset.stderr}")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--network", type=pathlib.Path, required=True, help="the network.json of the chain above")
    parser.add_argument("--child", type=pathlib.Path, required=True, help="that of the chain below it")
    parser.add_argument("--program", required=True, help="firetower, which sends the moves")
    parser.add_argument("--tps", type=int, default=1_000, help="moves a second (default: 1000)")
    parser.add_argument("--seconds", type=int, default=20, help="how long each measurement takes (default: 20)")
    parser.add_argument("--apart", action="store_true", help="keep the parent on core 0, all else on core 1")
    options = parser.parse_args()
    if options.apart:
        for path, core in ((options.network, 0), (options.child, 1)):
            pin(path.resolve().parent, core)
    try:
        family = Family(Chain(options.network), Chain(options.child))
        join(family)
        arrive(family)
        print(arrive.__doc__, flush=True)
        report, before, meanwhile = play(family, options)
        print(f"{play.__doc__}\n{report}", flush=True)
        for words, one, other in zip(("a transfer", "a block"), before, meanwhile):
            print(f"{words} takes {one:.3f} s on the parent before, {other:.3f} s meanwhile: {other / one:.2f} times")
        print(f"the base fee there is {before[2]} peb before, {meanwhile[2]} peb meanwhile")
        leave(family)
        print(leave.__doc__, flush=True)
        keep(options)
        for chain in (family.above, family.below):
            validated(rangers(chain.nodes, chain.network), chain.eth.block_number)
    except Difference as difference:
        sys.exit(f"{parser.prog}: {difference}")


if __name__ == "__main__":
    main()
