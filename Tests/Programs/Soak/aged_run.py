"""The walk over the commands, on a network with a long history behind it."""

import pathlib
import random

import commands
import settings
from console import say
from large_state import StoredNetwork
from long_chain import wait_for_height
from settings_run import SettingsRun

BLOCKS_PER_SNAPSHOT = 50
BLOCKS_PER_RECOVERY = 3_333
BLOCKS_PER_REPEATED_FAULT = 100
FULL_SYNCS = ("resync", "members")


class AgedRun(SettingsRun):
    """One validator seals most blocks alone. The other nodes get copies of its store, and three of them join the council."""

    def start(self):
        root, blocks, dice = self.root, self.options.aged, random.Random(self.seed)
        root.start(settings.manifest(self.features, "1ms", None) | {"council": 1, "rangers": 5}, self.options.base_port)
        for name in root.names("ranger"):
            self.do("stop", name)
        self.seal(blocks)
        self.do("down")
        StoredNetwork(self.options.node, pathlib.Path(root.path)).share_chain()
        self.do("up", "--block-time", "20ms")
        self.do("add", "validator", "rn1", "rn2", "rn3")
        self.tree.refresh()
        say("repeating a fault")
        self.culprits.add("rn1")
        self.do("inject", "double-commit", "--node", "rn1", "--repeat")
        self.seal(blocks // BLOCKS_PER_REPEATED_FAULT)
        self.do("inject", "--cancel")
        say("taking snapshots")
        for _ in range(blocks // BLOCKS_PER_SNAPSHOT):
            self.ask(dice.choice(root.nodes), "evm_snapshot")
        self.do("down")
        self.do("up", "--block-time", self.options.block_time)
        for _ in range(blocks // BLOCKS_PER_RECOVERY):
            say(f"recovered from {commands.recover(self, dice)}")

    def seal(self, count):
        say(f"sealing {count:,} blocks")
        caller = self.callers(self.root.url("cn1"))
        wait_for_height(lambda: caller.ask("eth_blockNumber"), int(caller.ask("eth_blockNumber"), 16) + count)

    def perform(self, kind, dice, outer=None):
        result = super().perform(kind, dice, outer)
        if kind == "resync":
            # The others must serve their clients meanwhile.
            super().perform("fund", dice, kind)
        return result

    def steps(self):
        """An operation that syncs the whole chain takes minutes, and comes only once."""
        return ((kind, dice) for kind, dice in super().steps() if kind not in FULL_SYNCS or not self.tally.operations[kind])
