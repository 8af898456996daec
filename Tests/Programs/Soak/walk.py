"""What all networks of a combined soak test share: a seeded sequence of operations, with a check after each."""

import collections
import itertools
import time

import verdict
from accidents import LeftOut
from console import say
from rpc import Refused, Silent
from testbed import Trouble


class Tally:
    """The counters of all networks of a test."""

    def __init__(self):
        self.operations, self.nested, self.features = (collections.Counter() for _ in range(3))
        self.activity, self.checks, self.left_out = collections.Counter(), 0, []


class Walk:
    """A subclass has `operations`, a `tree`, and the methods `start`, `steps`, `check`, `finish` and `stop`."""

    def __init__(self, options, seed, features, tally):
        self.options, self.seed, self.features, self.tally = options, seed, features, tally
        self.kinds = [kind for kind in options.kinds if self.operations[kind].feature in (None, *features)]
        self.step, self.kind, self.laws = 0, "start", []

    def run(self, end):
        """Stops after the last step, at the time `end`, or at the first violation. Returns the invariants' results."""
        troubles = []
        try:
            if not self.kinds:
                raise Trouble("these features allow none of the selected operations")
            self.start()
            self.check()
            for kind, dice in itertools.islice(self.steps(), self.options.steps):
                if not self.holds or (self.step and time.monotonic() >= end):
                    break
                self.take_step(kind, dice)
            if self.holds:
                self.finish()
        except (Trouble, Silent, Refused) as error:
            troubles.append(f"step {self.step} ({self.kind}): {error}")
        return [*self.laws, verdict.all_well(troubles)]

    @property
    def holds(self):
        return all(law.holds for law in self.laws)

    def prepare_step(self, dice):
        """Runs before each operation."""

    def take_step(self, kind, dice):
        self.step, self.kind, begin = self.step + 1, kind, time.monotonic()
        self.prepare_step(dice)
        say(f"step {self.step}: {kind}")
        detail = self.perform(kind, dice)
        performed = time.monotonic()
        say(f"  {detail or 'done'}: {performed - begin:.1f} s")
        self.check()
        self.tally.features.update(self.features)
        say(f"  {'checked' if self.holds else 'VIOLATION'} after {time.monotonic() - performed:.1f} s")

    def perform(self, kind, dice, outer=None):
        try:
            detail = self.operations[kind].perform(self, dice)
        except LeftOut as reason:
            self.tally.left_out.append(f"{kind}: {reason}")
            return f"skipped: {reason}"
        self.tally.operations[kind] += 1
        if outer:
            self.tally.nested[f"{outer} after {kind}"] += 1
        return detail
