"""What nodes have accepted, by sender and nonce: one of these must be in the chain in the end."""

import threading
from typing import NamedTuple


class Offer(NamedTuple):
    """A transaction that a node has answered with its hash."""

    at: float
    node: str
    kind: str
    accident: str


class Slot:
    """One nonce of one sender."""

    __slots__ = ("accepted", "forgotten", "unsure")

    def __init__(self):
        self.accepted = {}
        # Sent, but no node has said that it took them.
        self.unsure = set()
        # Accepted before the network went back to a time without them, by our own order.
        self.forgotten = set()


class Ledger:
    """Filled by many threads."""

    def __init__(self):
        self.slots = {}
        self.since = []
        self.lock = threading.Lock()

    def accept(self, sender, nonce, hash, offer):
        with self.lock:
            slot = self.slots.setdefault((sender, nonce), Slot())
            slot.accepted.setdefault(hash, offer)
            slot.unsure.discard(hash)
            self.since.append((sender, nonce))

    def doubt(self, sender, nonce, hash):
        with self.lock:
            slot = self.slots.setdefault((sender, nonce), Slot())
            if hash not in slot.accepted:
                slot.unsure.add(hash)
                self.since.append((sender, nonce))

    def mark(self):
        """From now on `forget` counts."""
        with self.lock:
            self.since.clear()

    def forget(self):
        """The network has gone back to the last `mark` and was told to forget what came after."""
        with self.lock:
            for place in self.since:
                slot = self.slots[place]
                slot.forgotten |= slot.accepted.keys() | slot.unsure
                slot.accepted, slot.unsure = {}, set()
            self.since.clear()

    def count(self):
        with self.lock:
            return sum(len(slot.accepted) for slot in self.slots.values())
