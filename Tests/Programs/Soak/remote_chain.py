"""A chain whose commands know only the URL of one node."""

import pathlib
import random

from tree import Chain

# These start or stop processes, or use the files of services, as a supervisor would.
STOPPING = {"stop", "kill", "pause"}
STARTING = {"start", "resume"}
SUPERVISING = {*STOPPING, *STARTING, "up", "down", "restart", "resync", "remove", "channel", "plasma"}


class RemoteChain(Chain):
    """Runs each command in an empty directory, through a running node that is chosen at random."""

    def __init__(self, run, *arguments):
        super().__init__(*arguments)
        self.walk, self.dice, self.stopped = run, random.Random(f"{run.seed} entries"), set()
        self.elsewhere = pathlib.Path(self.folder, "elsewhere")
        self.elsewhere.mkdir(exist_ok=True)

    def selection(self, words):
        creates_node = words[0] == "add" and len(words) == 2
        if words[0] in SUPERVISING or creates_node:
            return super().selection(words)
        chain = self.dice.choice([self, self.walk.root])
        chain.refresh()
        node = self.dice.choice([node for node in chain.nodes if node["name"] not in chain.stopped])
        self.walk.note("#", words[0], "through", chain.label, node["name"])
        return ["--rpc-url", node["rpcUrl"]], self.elsewhere

    def command(self, *words, **options):
        if words[0] in STOPPING:
            self.stopped.add(words[1])
        result = super().command(*words, **options)
        if words[0] in STARTING:
            self.stopped.discard(words[1])
        elif words[0] == "up":
            self.stopped.clear()
        return result
