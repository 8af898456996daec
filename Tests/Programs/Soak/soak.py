#!/usr/bin/env python3
"""Runs a network under load and injected failures, then checks its invariants.

    soak.py --node .build/scripts/release/node --minutes 60 [--seed N] [--only kill,halves] [--kills-only N] [--json]

Exit code: 0 if every check passes, 1 if one fails, 2 for invalid usage, 130 after Ctrl-C.
"""

import argparse
import collections
import csv
import json
import pathlib
import random
import shlex
import shutil
import sys
import tempfile
import time
import traceback
from types import SimpleNamespace

import verdict
from accidents import ACCIDENTS, LeftOut, Stage, plan
from console import allow_interrupts, ignore_interrupts, say, show_laws
from kills import Votes, kill_and_time, percentile
from ledger import Ledger
from load import BALANCE, SENDERS, Load
from network import Failure
from rpc import Refused, Silent
from support.disk import MountError, enter_own_view
from testbed import Testbed, Trouble
from transactions import CONTRACTS, STORE, STORE_SLOTS, account
from watch import CALM, Watch
from witness import Witness

# What a transaction takes on disk, with all that its block and its state need: twice of what was measured.
TRANSACTION_KIB = 2
# An empty block, and how many there may be in a second.
BLOCK_KIB, BLOCKS_MAX = 1, 10


def limits(rate):
    """What processes may take more and more of, where so many transactions come in a second."""
    hour = 3600 * (rate * TRANSACTION_KIB + BLOCKS_MAX * BLOCK_KIB) / 1024
    return (
        # Caches fill for hours: 26 MiB were measured in the first. A leak of a KiB a transaction would bring 70 more.
        verdict.Limit("memory grows", "memory", "MiB", verdict.MEBIBYTE, 48),
        # Nothing opens a file for good but the start. Connections come and go.
        verdict.Limit("open files grow", "files", "files", 1, 4),
        verdict.Limit("disk grows", "disk", "MiB", verdict.MEBIBYTE, round(hour)),
        # Blocks wait for one another after an accident, so that some have more than a second's transactions.
        verdict.Limit("disk grows", "disk", "KiB", 1024, 2 * rate * TRANSACTION_KIB + BLOCK_KIB, by_block=True),
    )


def options():
    parser = argparse.ArgumentParser(
        prog="scripts/soak", description=__doc__.split("\n")[0], formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog="kinds of failure: " + ", ".join(ACCIDENTS) + "\nother modes: --combined --help, --messages N --help")
    parser.add_argument("--minutes", type=float, help="how long to inject failures")
    parser.add_argument("--kills-only", type=int, metavar="N", help="only kill validators, N times, and time their recovery")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32), help="random seed for failures and load")
    parser.add_argument("--only", help="comma-separated kinds of failure (default: all)")
    parser.add_argument("--rate", type=float, default=20, help="transactions per second (default 20; signing limits it to about 50)")
    parser.add_argument("--calm", type=float, default=3, help="seconds between failures (default 3)")
    parser.add_argument("--council", type=int, default=4, help="validators (default 4)")
    parser.add_argument("--rangers", type=int, default=2, help="rangers (default 2)")
    parser.add_argument("--block-time", default="1s", help="minimum time between blocks (default 1s)")
    parser.add_argument("--node", metavar="PATH", required=True, help="the program to test, instead of building one")
    parser.add_argument("--dir", type=pathlib.Path, help="an empty directory for the network (default: a temporary one)")
    parser.add_argument("--base-port", type=int, help="same as for `up` (default: any free port)")
    parser.add_argument("--keep", action="store_true", help="keep the network's directory even if every check passes")
    parser.add_argument("--json", action="store_true", help="print the result as JSON")
    found = parser.parse_args()
    found.kinds = found.only.split(",") if found.only else list(ACCIDENTS)
    if unknown := [kind for kind in found.kinds if kind not in ACCIDENTS]:
        parser.error(f"unknown kind of failure {unknown[0]}: expected one of {', '.join(ACCIDENTS)}")
    if (found.minutes is None) == (found.kills_only is None):
        parser.error("specify either --minutes or --kills-only")
    if (found.minutes or found.kills_only) <= 0 or found.rate <= 0 or found.council < 4 or found.rangers < 1:
        parser.error("time and rate must be above 0, and the network needs at least 4 validators and 1 ranger")
    if found.dir and found.dir.exists() and any(found.dir.iterdir()):
        parser.error(f"{found.dir} is not empty")
    return found


class Soak:
    """One run, from the first block to the verdict."""

    def __init__(self, testbed, options):
        self.testbed, self.options = testbed, options
        self.ledger, self.watch, self.witness = Ledger(), Watch(testbed), Witness(testbed)
        self.load = Load(testbed, self.ledger, options.seed, options.rate, lambda: self.watch.accident)
        self.stage = Stage(testbed, self.load, self.watch, self.witness)
        self.troubles, self.left_out = [], []
        self.counts, self.returns, self.votes = collections.Counter(), {}, []

    def run(self):
        self.watch.start()
        self.load.start()
        try:
            if self.options.kills_only:
                self.kill_validators()
            else:
                self.cause_accidents()
            self.watch.accident = CALM
            self.load.stop()
            return self.judge()
        except (Trouble, Silent, Refused) as error:
            # Where no node can be asked there is nothing else to judge by.
            self.note("the network did not recover", error)
            return [verdict.all_well(self.troubles)]
        finally:
            self.load.stop()
            self.watch.stop()

    def cause_accidents(self):
        end = time.monotonic() + self.options.minutes * 60
        for kind, dice in plan(self.options.seed, self.options.kinds):
            if time.monotonic() >= end or self.load.failure:
                return
            self.cause(kind, dice)
            # Between two accidents the network is as it usually is.
            time.sleep(self.options.calm)

    def cause(self, kind, dice):
        begin, self.watch.accident = time.monotonic(), kind
        try:
            detail = ACCIDENTS[kind](self.stage, dice)
            self.counts[kind] += 1
        except LeftOut as reason:
            self.left_out.append(f"{kind}: {reason}")
            detail = f"skipped: {reason}"
        except (Trouble, Silent, Refused, MountError) as error:
            detail = f"FAILED: {error}"
            self.note(kind, error)
            self.testbed.mend()
        undone = time.monotonic()
        self.stage.down()
        try:
            self.testbed.settle()
        except Trouble as error:
            self.note(f"after {kind}", error)
            self.testbed.mend()
            # A network that does not come back now never will: there is nothing left to try.
            self.testbed.settle()
        well = time.monotonic() - undone
        self.returns[kind] = max(self.returns.get(kind, 0), well)
        self.watch.accident = CALM
        say(f"{kind} ({detail}): {undone - begin:.1f} s, all nodes healthy {well:.1f} s later")

    def note(self, what, error):
        self.troubles.append(f"{time.strftime('%H:%M:%S')} {what}: {error}")

    def kill_validators(self):
        dice = random.Random(f"{self.options.seed} kills")
        votes = Votes(next(node["wsUrl"] for node in self.testbed.nodes if node["role"] == "ranger"))
        self.watch.accident = "kill"
        try:
            for count in range(1, self.options.kills_only + 1):
                name = self.stage.pick(dice, "council")
                self.votes.append(kill_and_time(self.testbed, votes, name))
                self.counts["kill"] += 1
                vote, commit = self.votes[-1]
                say(f"{count}: {name} voted {vote:.2f} s after its process started, and committed after {commit:.2f} s")
        except (Trouble, OSError) as error:
            self.note(f"kill {self.counts['kill'] + 1}", error)
            self.testbed.mend()
        finally:
            votes.close()

    def judge(self):
        """Everything is healed by now."""
        say("waiting for the accepted transactions to be included")
        self.testbed.settle()
        self.load.drain()
        self.testbed.settle()
        self.witness.listen()
        chains = self.witness.chains()
        chain = next(iter(chains.values()))
        senders = [sender.account.address for sender in self.load.senders]
        if self.load.failure:
            self.troubles.append(self.load.failure)
        return [
            verdict.same_chain(chains),
            verdict.same_state(self.witness.states(senders, STORE, STORE_SLOTS, len(chain) - 1)),
            verdict.each_once(self.ledger.slots, chain, self.befell),
            verdict.nobody_honest_accused(self.witness.faults.values(), self.witness.told),
            verdict.all_well(self.troubles),
            *(verdict.flat(self.watch.samples, limit) for limit in limits(self.options.rate)),
        ]

    def befell(self, sender, nonce, hash, offer):
        behind = self.load.senders[sender].sealed
        gap = f"; it is queued behind nonce {behind}" if nonce > behind else ""
        at = time.strftime("%H:%M:%S", time.localtime(offer.at))
        return f": {offer.kind}, accepted by {offer.node} at {at} during {offer.accident}; {self.witness.whereabouts(hash)}{gap}"


def write_manifest(folder, seed):
    manifest = folder / "manifest.json"
    alloc = {account(seed, number).address: str(BALANCE) for number in range(SENDERS)}
    alloc |= {address: {"balance": "0", "code": "0x" + code.hex()} for address, code in CONTRACTS.items()}
    manifest.write_text(json.dumps({"alloc": alloc}, indent=2), encoding="utf-8")
    return manifest


def report(soak, laws, again):
    """What the run has to tell, as one value."""
    found = {
        "holds": all(law.holds is not False for law in laws),
        "seed": soak.options.seed, "again": again,
        "laws": [law._asdict() for law in laws],
        "accidents": dict(soak.counts), "leftOut": soak.left_out,
        "longestPause": {kind: round(seconds, 2) for kind, seconds in soak.watch.pauses.items()},
        "longestReturn": {kind: round(seconds, 2) for kind, seconds in soak.returns.items()},
        "longestCommand": {word: round(seconds, 2) for word, seconds in soak.testbed.longest.items()},
        "accepted": dict(soak.load.kinds), "refused": dict(soak.load.refusals.most_common(20)),
    }
    for name, times in zip(("firstVote", "firstCommit"), zip(*soak.votes)):
        found[name] = {
            word: round(percentile(times, hundredth), 3) for word, hundredth in (("p50", 50), ("p95", 95), ("max", 100))}
    return found


def show(found):
    show_laws(found["laws"])
    for name, words in (("firstVote", "first vote"), ("firstCommit", "first commit received by a peer")):
        if name in found:
            times = ", ".join(f"{word} {seconds:.2f} s" for word, seconds in found[name].items())
            print(f"from the restart of a killed validator to its {words}: {times}")
    print("\nfailure      count  longest pause between blocks     all nodes healthy")
    for kind, count in sorted(found["accidents"].items()):
        pause, well = found["longestPause"].get(kind, 0), found["longestReturn"].get(kind, 0)
        print(f"{kind:<12} {count:>5} {pause:>27.1f} s {well:>19.1f} s")
    slow = sorted(found["longestCommand"].items(), key=lambda item: -item[1])[:5]
    print("\nslowest commands: " + ", ".join(f"{word} {seconds:.1f} s" for word, seconds in slow))
    for reason in found["leftOut"]:
        print(f"skipped: {reason}")


def call_again(chosen):
    """The command that does the same, wherever it is called."""
    words = ["scripts/soak", "--seed", str(chosen.seed)]
    for name in ("minutes", "kills_only", "only", "rate", "calm", "council", "rangers", "block_time"):
        if (value := getattr(chosen, name)) is not None:
            words += ["--" + name.replace("_", "-"), f"{value:g}" if isinstance(value, float) else str(value)]
    return shlex.join(words)


def main():
    enter_own_view()
    chosen = options()
    allow_interrupts()
    folder = chosen.dir or pathlib.Path(tempfile.mkdtemp(prefix="firetower-soak-"))
    folder.mkdir(parents=True, exist_ok=True)
    again = call_again(chosen)
    say(f"seed {chosen.seed}; the network is in {folder}/net")
    testbed, holds = None, None
    try:
        shape = SimpleNamespace(block_time=chosen.block_time, council=chosen.council, rangers=chosen.rangers)
        testbed = Testbed(chosen.node, str(folder), chosen.base_port, write_manifest(folder, chosen.seed), shape)
        soak = Soak(testbed, chosen)
        found = report(soak, soak.run(), again)
        holds = found["holds"]
        (folder / "verdict.json").write_text(json.dumps(found, indent=2), encoding="utf-8")
        with open(folder / "samples.csv", "w", encoding="utf-8", newline="") as file:
            csv.writer(file).writerows([verdict.Sample._fields, *soak.watch.samples])
        if chosen.json:
            print(json.dumps(found, indent=2))
        else:
            show(found)
    except Failure as error:
        holds = False
        print(f"FAILED {error}", file=sys.stderr)
    except Exception:  # a mistake of this script, or an answer that it did not foresee: what there is to see stays
        holds = False
        traceback.print_exc()
    except KeyboardInterrupt:
        say("interrupted: there is no result")
        sys.exit(130)
    finally:
        ignore_interrupts()
        stays = holds is False or (holds and chosen.keep)
        if testbed and stays:
            testbed.command("down")
        elif testbed:
            testbed.reset()
        if not stays:
            shutil.rmtree(folder, ignore_errors=True)
    if not holds:
        print(f"the network's directory was kept: {folder}\nto reproduce: {again}", file=sys.stderr)
        sys.exit(1)


if __name__ == "__main__":
    main()
