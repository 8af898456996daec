"""Tests that a network that was prepared for Compose belongs to it only while containers hold its databases."""

import fcntl
import json
import unittest

from support.client import mined
from support.constants import STRANGER
from support.network import Network


class StoppedContainers(unittest.TestCase):
    def start(self, **manifest):
        self.network = self.enterContext(Network(validators=1, rangers=0, **manifest))
        self.rpc = self.network.clients[0]
        mined(self.rpc, self.rpc.pay(to=STRANGER, value="0x5"))

    def prepare(self):
        self.network.run("down")
        self.network.run("prepare", "--compose", "compose.yaml")

    def configurations(self):
        paths = [*self.network.folder.glob("cn1/config.json"), *self.network.folder.glob("children/*/?n1/config.json")]
        return {path: json.loads(path.read_text("utf-8")) for path in paths}

    def test_up_takes_back_a_tree_with_services_unless_a_database_is_locked(self):
        self.start(blockTime="100ms")
        self.network.run("up", "--child", "shop", "--validators", 1, "--rangers", 1, "--block-time", "100ms", "--base-port", 0)
        self.network.run("channel", "up", "--empty")
        self.network.run("channel", "add", "alice")
        before = self.configurations()
        self.assertEqual(len(before), 3)
        self.prepare()
        prepared = self.configurations()
        with (self.network.folder / "children/shop/cn1/data/chain.sqlite.lock").open() as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertEqual([self.network.exit_code(*line.split()) for line in ("up", "snapshot save early")], [1, 1])
        self.assertEqual(self.configurations(), prepared)
        self.network.run("up")
        self.assertEqual((self.configurations(), self.rpc("eth_getBalance", STRANGER)), (before, "0x5"))
        self.assertEqual(self.network.wait(), {})
        self.network.run("channel", "status")

    def test_snapshots_from_before_and_after_are_restored_on_loopback(self):
        self.start()
        before = self.configurations()
        self.network.run("snapshot", "save", "before")
        self.prepare()
        self.network.run("snapshot", "save", "after")
        for name in ("before", "after"):
            self.network.run("snapshot", "restore", name)
            self.assertEqual((self.configurations(), self.rpc("eth_getBalance", STRANGER)), (before, "0x5"))
            self.prepare()
