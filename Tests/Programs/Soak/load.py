"""Transactions of all kinds to all nodes, at a steady rate, whatever happens to the nodes."""

import collections
import contextlib
import random
import threading
import time

from crew import Crew
from ledger import Offer
from rpc import Callers, Refused, Silent
from testbed import Trouble
from transactions import KINDS, Signer

# A paused node holds up a thread for as long as its patience: enough of them that the others keep the rate.
THREADS = 12
SENDERS = 2 * THREADS
PATIENCE_SECONDS = 2
# More of one sender do not wait at once. Nodes take 1,024.
OUTSTANDING_MAX = 150
# Nodes that a transaction is offered to before it has to wait for its next turn.
TRIES = 3
# All that was accepted has this long to get into a block once all nodes are well.
DRAIN_SECONDS = 60
KLAY = 10**18
BALANCE = 10_000 * KLAY


class Sender(Signer):
    """One account, which one thread alone speaks for."""

    def __init__(self, seed, number, chain_id):
        super().__init__(seed, number, chain_id)
        self.next, self.sealed = 0, 0
        # Signed, and accepted by nobody yet. Nothing new is made while one waits: it would stand behind a gap.
        self.unsent = []


class Load(Crew):
    """`accident` tells what is going on when a transaction is accepted."""

    def __init__(self, testbed, ledger, seed, rate, accident):
        self.testbed, self.ledger, self.rate, self.accident = testbed, ledger, rate, accident
        self.callers = Callers(PATIENCE_SECONDS)
        self.senders = [Sender(seed, number, testbed.record["chainId"]) for number in range(SENDERS)]
        self.turns = [threading.Lock() for _ in range(THREADS)]
        self.marks = iter(range(1, 1 << 60))
        self.refusals, self.kinds = collections.Counter(), collections.Counter()
        self.failure = None
        super().__init__([
            threading.Thread(target=self.run, args=(place, random.Random(f"{seed} load {place}")), daemon=True)
            for place in range(THREADS)])

    def run(self, place, dice):
        mine, due = self.senders[place::THREADS], time.monotonic() + place / self.rate
        try:
            while not self.over.wait(max(0, due - time.monotonic())):
                with self.turns[place]:
                    sent = self.turn(dice.choice(mine), dice)
                # What was missed is not made up for: a burst after each accident would be another test.
                due = max(due + sent * THREADS / self.rate, time.monotonic() - 1)
        except Exception as error:  # a thread has nobody to raise it to; the verdict tells it
            self.failure = f"the load generator stopped: {type(error).__name__}: {error}"
            raise

    def turn(self, sender, dice):
        """Sends what waits, or something new; returns how many transactions."""
        if sender.unsent:
            tried = len(sender.unsent)
            sender.unsent = [signed for signed in sender.unsent if not self.offer(sender, signed, dice)]
            return tried
        if sender.next - sender.sealed >= OUTSTANDING_MAX:
            self.look(sender, dice)
            if sender.next - sender.sealed >= OUTSTANDING_MAX:
                return 1
        way = dice.random()
        if way < 0.1:
            return self.replace(sender, dice)
        count = dice.randint(3, 6) if way < 0.2 else 1
        made = [
            sender.sign(dice.choice(KINDS), sender.next + place, next(self.marks), dice) for place in range(count)]
        sender.next += count
        dice.shuffle(made)
        sender.unsent = [signed for signed in made if not self.offer(sender, signed, dice)]
        return count

    def replace(self, sender, dice):
        """The same nonce twice, the second time for a higher fee. Either may win, if a block comes in between."""
        first = sender.sign(dice.choice(KINDS), sender.next, next(self.marks), dice)
        second = sender.sign(dice.choice(KINDS), sender.next, next(self.marks), dice, raise_by=2)
        sender.next += 1
        if self.offer(sender, first, dice):
            # Where nobody takes it the first one stands.
            self.offer(sender, second._replace(kind=f"{second.kind}, a replacement"), dice)
        else:
            sender.unsent = [first]
        return 2

    def offer(self, sender, signed, dice):
        """Whether somebody has it, or its nonce is taken."""
        nodes = self.testbed.nodes
        for node in dice.sample(nodes, min(TRIES, len(nodes))):
            try:
                found = self.callers(node["rpcUrl"]).ask("eth_sendRawTransaction", signed.raw)
                if found != signed.hash:
                    raise Trouble(f"{node['name']} returned the hash {found}, expected {signed.hash}")
            except Silent:
                self.ledger.doubt(sender.sender, signed.nonce, signed.hash)
                continue
            except Refused as refusal:
                text = str(refusal)
                if any(words in text for words in ("nonce too low", "replacement transaction underpriced", "has the same nonce")):
                    self.ledger.doubt(sender.sender, signed.nonce, signed.hash)
                    return True
                if "already known" not in text and "known transaction" not in text:
                    self.refusals[text] += 1
                    continue
            offer = Offer(time.time(), node["name"], signed.kind, self.accident())
            self.ledger.accept(sender.sender, signed.nonce, signed.hash, offer)
            self.kinds[signed.kind.split(",")[-1].strip()] += 1
            return True
        return False

    def look(self, sender, dice):
        """How many of a sender's transactions stand in the chain."""
        try:
            url = dice.choice(self.testbed.nodes)["rpcUrl"]
            sender.sealed = int(self.callers(url).ask("eth_getTransactionCount", sender.account.address, "latest"), 16)
        except (Silent, Refused):
            pass  # Another node is asked next time.

    @contextlib.contextmanager
    def held(self):
        """Nothing is sent meanwhile, and nothing is under way."""
        with contextlib.ExitStack() as stack:
            for turn in self.turns:
                stack.enter_context(turn)
            yield

    def drain(self, patience=DRAIN_SECONDS):
        """While held: waits until every nonce that was used stands in the chain. Returns those that do not."""
        end, dice = time.monotonic() + patience, random.Random(0)
        while True:
            for sender in self.senders:
                sender.unsent = [signed for signed in sender.unsent if not self.offer(sender, signed, dice)]
            self.align()
            stuck = {sender.sender: sender.sealed for sender in self.senders if sender.sealed < sender.next}
            if not stuck or time.monotonic() > end:
                return stuck
            time.sleep(0.2)

    def align(self):
        """Reads from the chain how far each sender is."""
        calls = [("eth_getTransactionCount", sender.account.address, "latest") for sender in self.senders]
        for node in self.testbed.nodes:
            try:
                found = self.testbed.ask(node["rpcUrl"]).ask_all(calls)
            except (Silent, Refused):
                continue
            for sender, count in zip(self.senders, found):
                sender.sealed = int(count, 16)
            return
        raise Trouble("no node returned the senders' nonces")

    def begin_anew(self):
        """While held: the network was told to forget what it had not kept; each sender goes on from the chain."""
        self.ledger.forget()
        self.align()
        for sender in self.senders:
            sender.next, sender.unsent = sender.sealed, []
