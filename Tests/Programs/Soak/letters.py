#!/usr/bin/env python3
"""Sends cross-chain messages in both directions between a parent and a child chain while killing their nodes.

    scripts/soak --messages 100000 [--seed N]

One node is the relayer; it is killed as often as all other nodes together. Exits with 0 if every message was delivered
exactly once and the KLAY supply is conserved at every height, and with 1 otherwise.
"""

import argparse
import json
import pathlib
import random
import shutil
import sys
import tempfile
import threading
import time
from types import SimpleNamespace

from eth_account import Account
from eth_utils import keccak

import verdict
from console import say, show_laws
from contracts import MAILBOX, REGISTRY, event_topic
from crew import Crew
from rpc import Refused, Silent
from support.compiler import compile_code
from testbed import Testbed, Trouble
from transactions import words

CONTRACT = "0x" + "5001".zfill(40)
SOURCE = pathlib.Path(__file__).with_name("Burst.vy")
# Letters of one transaction, which may have 16,777,216 gas. Each takes some 80,000.
BURST = 150
BURST_GAS = 16_000_000
# So many transactions of one sender wait together: as much as a block takes.
WINDOW = 3
# After the last letter was sent, with all nodes running.
ARRIVAL_SECONDS = 1_800
# Between two kills.
CALM = (2, 5)
# A node answers 10,000 logs at most, and a block has up to 2,000 letters.
BLOCKS_ASKED = 4


class Chain(Testbed):
    """One of the two networks."""

    def patiently(self, ask):
        """What `ask` gets from the first node that answers: some may be down."""
        while True:
            for node in self.nodes:
                try:
                    return ask(self.ask(node["rpcUrl"]))
                except (Silent, Refused):
                    continue
            time.sleep(0.1)

    def read(self, method, *parameters):
        return self.patiently(lambda caller: caller.ask(method, *parameters))

    def call(self, *data):
        return int(self.read("eth_call", {"to": CONTRACT, "data": "0x" + b"".join(data).hex()}, "latest"), 16)

    def head(self):
        return int(self.read("eth_blockNumber"), 16)


class Contract:
    """What `Burst.vy` compiles to. It stands in the genesis of both chains."""

    def __init__(self):
        compiled = compile_code(SOURCE.read_text(encoding="utf-8"), output_formats=["bytecode_runtime", "method_identifiers"])
        self.code = compiled["bytecode_runtime"]
        ids = {name.split("(")[0]: bytes.fromhex(found[2:].zfill(8)) for name, found in compiled["method_identifiers"].items()}
        self.burst, self.came, self.count = ids["burst"], ids["came"], ids["count"]


class Sender:
    """Sends letters number 1 to `count` from one chain to the other."""

    def __init__(self, contract, source, target, count):
        self.contract, self.source, self.target, self.count = contract, source, target, count
        self.account = Account.from_key(source.record["accounts"][1]["privateKey"])

    def run(self):
        nonce, first = self.sealed(), 1
        while first <= self.count:
            batch = []
            while first <= self.count and len(batch) < WINDOW:
                letters = min(BURST, self.count - first + 1)
                batch.append(self.sign(nonce + len(batch), first, letters))
                first += letters
            nonce += len(batch)
            while self.sealed() < nonce:
                for raw in batch:
                    self.offer(raw)
                time.sleep(0.1)

    def sealed(self):
        return int(self.source.read("eth_getTransactionCount", self.account.address, "latest"), 16)

    def sign(self, nonce, first, letters):
        return self.account.sign_transaction({
            "type": 2, "chainId": self.source.id, "nonce": nonce, "to": CONTRACT, "value": letters, "gas": BURST_GAS,
            "maxFeePerGas": 0, "maxPriorityFeePerGas": 0, "data": self.contract.burst + words(self.target.id, first, letters),
        }).raw_transaction.to_0x_hex()

    def offer(self, raw):
        """Whoever has it already, or has it in a block, refuses it: the next look at the chain tells."""
        for node in self.source.nodes:
            try:
                self.source.ask(node["rpcUrl"]).ask("eth_sendRawTransaction", raw)
                return
            except (Silent, Refused):
                continue

    def arrived(self):
        return self.target.call(self.contract.count)

    def law(self):
        """Each number has come, and all together are no more than were sent: so each has come once."""
        found = self.arrived()
        calls = [
            ("eth_call", {"to": CONTRACT, "data": "0x" + (self.contract.came + words(number)).hex()}, "latest")
            for number in range(1, self.count + 1)]
        times = [int(answer, 16) for answer in self.target.patiently(lambda caller: caller.ask_all(calls))]
        wrong = [f"message {number} was delivered {came} times" for number, came in enumerate(times, 1) if came != 1]
        return verdict.Law(
            f"every message from chain {self.source.id} to chain {self.target.id} is delivered exactly once",
            not wrong and found == self.count, f"{self.count:,} sent, {found:,} delivered", wrong[:verdict.DETAILS_MAX])


class Killer(Crew):
    """Kills one node after the other, and starts it again."""

    def __init__(self, chains, seed):
        self.chains, self.dice = chains, random.Random(f"{seed} kills")
        self.kills, self.troubles = 0, []
        super().__init__([threading.Thread(target=self.run, daemon=True)])

    def run(self):
        while not self.over.wait(self.dice.uniform(*CALM)):
            chain = self.dice.choice(self.chains)
            # The first ranger of a child carries the letters.
            name = "rn1" if chain is self.chains[1] and self.dice.random() < 0.9 else self.dice.choice(chain.names())
            try:
                chain.do("kill", name)
                self.over.wait(self.dice.uniform(0, 1))
                chain.do("start", name)
                self.kills += 1
            except Trouble as trouble:
                self.troubles.append(str(trouble))
                return


def supply(chain, relay):
    """All peb of a chain after each block."""
    people = [account["address"] for account in chain.record["accounts"]]
    people += [node["rewardAddress"] for node in chain.nodes if node.get("rewardAddress")]
    people = sorted({address.lower() for address in [*people, relay, CONTRACT, REGISTRY, MAILBOX]})
    found = []
    for height in range(chain.head() + 1):
        calls = [("eth_getBalance", address, hex(height)) for address in people]
        found.append(sum(int(balance, 16) for balance in chain.patiently(lambda caller, calls=calls: caller.ask_all(calls))))
    return found


def sent(chain, other):
    """What all letters to another chain have held together, after each of them, in peb."""
    topic, sums = None, [0]
    for contract in chain.read("council_contracts"):
        for entry in contract["abi"]:
            if entry["type"] == "event" and entry["name"] == "Sent":
                topic = event_topic(entry)
    head = chain.head()
    for start in range(0, head + 1, BLOCKS_ASKED):
        log_filter = {
            "address": MAILBOX, "topics": [topic, "0x" + words(other.id).hex()], "fromBlock": hex(start),
            "toBlock": hex(min(head, start + BLOCKS_ASKED - 1))}
        for log in chain.read("eth_getLogs", log_filter):
            # number, to, value
            sums.append(sums[-1] + int(log["data"][2 + 128:2 + 192], 16))
    return sums


def lanes(chain, other):
    """How many letters have left for another chain, and come from it, after each block."""
    data = "0x" + (keccak(text="lane(uint64)")[:4] + words(other.id)).hex()
    calls = [("eth_call", {"to": MAILBOX, "data": data}, hex(height)) for height in range(chain.head() + 1)]
    answers = chain.patiently(lambda caller: caller.ask_all(calls))
    return [(int(answer[2:66], 16), int(answer[66:130], 16)) for answer in answers]


def money(parent, child):
    """No KLAY comes or goes: above there is always as much, and below what has come down and not gone up again."""
    relay = Account.from_key(json.loads(
        pathlib.Path(child.path, "rn1", "config.json").read_text(encoding="utf-8"))["relayKey"]).address
    above = supply(parent, relay)
    wrong = [f"chain {parent.id} has {peb:,} peb after block {height}" for height, peb in enumerate(above) if peb != above[0]]
    down, up = sent(parent, child), sent(child, parent)
    for height, (peb, (left, come)) in enumerate(zip(supply(child, relay), lanes(child, parent))):
        if peb != down[come] - up[left]:
            wrong.append(f"chain {child.id} has {peb:,} peb after block {height}, expected {down[come] - up[left]:,}")
    return verdict.Law(
        "the KLAY supply is conserved at every height", not wrong, f"{len(above):,} parent blocks, {height + 1:,} child blocks",
        wrong[:verdict.DETAILS_MAX])


def launch(node, folder, contract):
    """A chain without fees and rewards, and one below it."""
    alloc = {CONTRACT: {"balance": "0", "code": contract.code}}
    shape = SimpleNamespace(block_time="500ms", council=4, rangers=1)
    chains = []
    for name, manifest in (("parent", {"blockReward": "0", "baseFeePerGas": "0", "children": True}), ("child", {})):
        place = folder / name
        place.mkdir()
        (place / "manifest.json").write_text(json.dumps(manifest | {"alloc": alloc}), encoding="utf-8")
        above = ("--parent", chains[0].nodes[0]["rpcUrl"]) if chains else ()
        chains.append(Chain(node, str(place), None, place / "manifest.json", shape, *above))
    return chains


def judge(chains, options):
    contract = options.contract
    parent, child = chains
    half = options.letters // 2
    senders = [Sender(contract, parent, child, options.letters - half), Sender(contract, child, parent, half)]
    while child.call(contract.count) == 0 and int(
            child.read("eth_getBalance", senders[1].account.address, "latest"), 16) == 0:
        time.sleep(0.2)
    killer = Killer(chains, options.seed)
    killer.start()
    begin, threads = time.monotonic(), [threading.Thread(target=sender.run, daemon=True) for sender in senders]
    for thread in threads:
        thread.start()
    end, told = None, 0
    while (counts := [sender.arrived() for sender in senders]) != [sender.count for sender in senders]:
        if end is None and not any(thread.is_alive() for thread in threads):
            end = time.monotonic() + ARRIVAL_SECONDS
        if killer.troubles or (end and time.monotonic() > end):
            break
        if time.monotonic() - told > 30:
            told = time.monotonic()
            say(f"delivered: {counts[0]:,} to the child, {counts[1]:,} to the parent; {verdict.counted(killer.kills, 'kill')}")
        time.sleep(1)
    seconds = time.monotonic() - begin
    killer.stop()
    say(f"{sum(counts):,} messages in {seconds:,.0f} s, {verdict.counted(killer.kills, 'kill')}; verifying each message")
    return [*(sender.law() for sender in senders), money(parent, child), verdict.all_well(killer.troubles)]


def main():
    parser = argparse.ArgumentParser(prog="scripts/soak", description=__doc__.split("\n")[0])
    parser.add_argument(
        "--messages", "--letters", dest="letters", metavar="N", type=int, required=True,
        help="number of messages, half in each direction")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32), help="random seed that selects the nodes to kill")
    parser.add_argument("--node", metavar="PATH", required=True, help="the program to test, instead of building one")
    options = parser.parse_args()
    if options.letters < 2:
        parser.error("--messages: expected 2 or more")
    options.contract = Contract()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="firetower-letters-"))
    say(f"seed {options.seed}; the networks are in {folder}")
    chains = []
    try:
        chains = launch(options.node, folder, options.contract)
        laws = judge(chains, options)
    finally:
        for chain in reversed(chains):
            chain.reset()
        shutil.rmtree(folder, ignore_errors=True)
    show_laws(law._asdict() for law in laws)
    sys.exit(0 if all(law.holds for law in laws) else 1)


if __name__ == "__main__":
    main()
