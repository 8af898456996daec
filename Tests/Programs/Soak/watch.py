"""What is measured while everything goes on: pauses between blocks, and what the processes take."""

import os
import pathlib
import threading
import time

from crew import Crew
from rpc import Callers, Refused, Silent
from support.disk import byte_count
from verdict import Sample

LOOK_SECONDS = 0.2
SAMPLE_SECONDS = 5
# A node that does not answer within this time shows no new block, so others do.
PATIENCE_SECONDS = 1
CALM = "no failure"


def process_age(pid):
    """Seconds since a process started, by Linux."""
    # The name of the program may have spaces; what follows its bracket has none.
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
    return time.clock_gettime(time.CLOCK_BOOTTIME) - int(fields[19]) / os.sysconf("SC_CLK_TCK")


class Watch(Crew):
    """`accident` is set by whoever causes one."""

    def __init__(self, testbed):
        self.testbed, self.callers = testbed, Callers(PATIENCE_SECONDS)
        self.accident = CALM
        # Nodes that cannot answer now: nobody waits for them.
        self.silenced = frozenset()
        self.pauses, self.samples = {}, []
        self.height = 0
        self.begin = time.monotonic()
        super().__init__([threading.Thread(target=run, daemon=True) for run in (self.watch_blocks, self.take_samples)])

    def watch_blocks(self):
        """The longest time without a new block at any node, for each kind of accident that fell into it."""
        last, hash, meanwhile = time.monotonic(), None, set()
        while not self.over.wait(LOOK_SECONDS):
            meanwhile.add(self.accident)
            found = max(filter(None, map(self.head, self.testbed.nodes)), default=None)
            now = time.monotonic()
            if found and found[1] != hash:
                for accident in meanwhile - {CALM} or meanwhile:
                    self.pauses[accident] = max(self.pauses.get(accident, 0), now - last)
                (self.height, hash), last, meanwhile = found, now, set()

    def head(self, node):
        if node["name"] in self.silenced:
            return None
        try:
            block = self.callers(node["rpcUrl"]).ask("eth_getBlockByNumber", "latest", False)
            return (int(block["number"], 16), block["hash"]) if block else None
        except (Silent, Refused):
            return None

    def take_samples(self):
        while not self.over.wait(SAMPLE_SECONDS):
            for node in self.testbed.nodes:
                try:
                    self.samples.append(self.sample(node["name"]))
                except (OSError, ValueError, IndexError):
                    pass  # Its process has ended, or is about to begin.

    def sample(self, name):
        folder = pathlib.Path(self.testbed.path, name)
        pid = self.testbed.pid(name)
        resident = int(pathlib.Path(f"/proc/{pid}/statm").read_text(encoding="utf-8").split()[1])
        return Sample(
            time.monotonic() - self.begin, name, process_age(pid), self.height, resident * os.sysconf("SC_PAGE_SIZE"),
            len(os.listdir(f"/proc/{pid}/fd")), byte_count(folder))
