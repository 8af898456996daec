"""Tests the features that wait for blocks, on chains that produce no empty ones."""

import json
import re
import time
import unittest

from eth_abi import encode
from eth_utils import keccak

from support.client import Client, poll_command, wait_until
from support.constants import DEV0, MAILBOX, STRANGER
from support.court_programs import ECHO
from support.network import Network

DAY = 86_400


def blocks_needed(node):
    """The number of blocks that health advises to mine, by subject."""
    findings = [one for one in node("council_health")["findings"] if one["code"] == "mining.blocksNeeded"]
    return {one["subject"]: int(re.search(r"mine (\d+)", one["advice"])[1]) for one in findings}


class Case(unittest.TestCase):
    def start(self, **manifest):
        self.network = self.enterContext(Network(**{"council": 1, "rangers": 1} | manifest))
        self.rpc = self.network.clients[-1]
        (self.network.directory / "echo.wasm").write_bytes(ECHO)


class Automine(Case):
    def test_a_task_mines_its_challenge_period(self):
        self.start(like="anvil")
        task = self.network.json("task", "post", "echo.wasm", "--input", "0xc0ffee", "--solve", "--challenge-period", 4)
        self.assertEqual((task["output"], blocks_needed(self.rpc)), ("0xc0ffee", {}))
        # The ranger's challenger now takes part in mining, unless it is cut off.
        self.network.run("partition", "rn1", "/", "cn1")
        self.network.run("mine", 2)

    def test_a_command_that_has_only_a_url_mines_too(self):
        self.start(like="anvil")
        words = ["task", "post", "echo.wasm", "--input", "0x01", "--solve", "--challenge-period", "4", "--rpc-url"]
        self.assertEqual(self.network.json(*words, self.rpc.url)["output"], "0x01")

    def test_concurrent_commands_do_not_shorten_a_challenge_period(self):
        self.start(like="anvil")
        self.network.run("channel", "up", "--settlement-timeout", 32)
        begin = time.monotonic()
        commands = [self.network.start("channel", "close", user, hub, "--force") for user in ("alice", "bob") for hub in ("hub1", "hub2")]
        for command in commands:
            self.addCleanup(command.kill)
        for command in commands:
            output = command.communicate()
            self.assertEqual(command.returncode, 0, output)
        # At most two blocks per second, if all four happen to mine at the same moment. A slow machine only takes longer.
        self.assertGreater(time.monotonic() - begin, 14)

    def test_a_drill_mines_until_it_is_flagged(self):
        self.start(economy=True)
        self.assertEqual(self.network.json("drill")["flaggedBy"], ["rn1"])

    def test_a_plasma_exit_mines_its_challenge_period(self):
        self.start()
        for line in ("up --challenge-period 8", "deposit alice 2"):
            self.network.run("plasma", *line.split())
        self.assertEqual(self.network.json("plasma", "exit", "alice", "--all")["amount"], str(2 * 10**18))

    def test_a_closed_channel_is_paid_out_by_the_command_or_after_the_advised_blocks(self):
        self.start(like="anvil")
        self.network.run("channel", "up", "--settlement-timeout", 16)
        self.assertEqual(self.network.json("channel", "close", "alice", "hub1", "--force")["state"], "settled")
        self.network.run("channel", "close", "bob", "hub2", "--force", "--no-wait")
        self.network.wait()
        self.assertEqual(self.network.health(), ("healthy", set()))
        self.network.run("mine", blocks_needed(self.rpc)["channel node bob"])

        def state():
            [bob] = [node["status"] for node in self.network.json("channel", "status") if node["name"] == "bob"]
            return next(one["state"] for one in bob["channels"] if one["partner"] == "hub2")

        poll_command("the channel is settled", lambda: state() == "settled")

    def test_channel_payments_stop_during_a_proven_fault(self):
        self.start(like="anvil")
        # With this timeout, a reading of the chain would stay current for hours.
        self.network.run("channel", "up", "--settlement-timeout", 100_000)
        self.network.run("inject", "hidden-mint", "--wait", "60s")
        poll_command("alice knows of the fault", lambda: "channel.chainUnavailable alice" in self.network.health()[1])
        self.assertEqual(self.network.exit_code("channel", "pay", "alice", "bob", 1), 1)
        self.network.run("recover", "--keep-validators")
        self.network.run("channel", "pay", "alice", "bob", 1)

    def test_a_child_follows_a_time_jump_and_another_after_a_revert(self):
        self.start()
        child = self.start_child()
        for _ in range(2):
            self.network.wait()
            snapshot, start = self.rpc("evm_snapshot"), child.head("timestamp")
            self.rpc("evm_increaseTime", DAY)
            wait_until("the child's clock has jumped", lambda: child.head("timestamp") >= start + DAY)
            self.network.run("status", "--check", "--child", "shop")
            self.assertLess(child.head("timestamp"), start + 2 * DAY)
            self.assertIs(self.rpc("evm_revert", snapshot), True)

    def start_child(self):
        record = self.network.json("up", "--child", "shop", "--validators", 1, "--rangers", 1, "--base-port", 0)
        child = Client(record["nodes"][-1]["rpcUrl"])
        wait_until("the first deposit arrives", lambda: child("eth_getBalance", DEV0, "latest") != "0x0")
        return child

    def test_a_withdrawal_asks_for_blocks_of_a_parent_under_cancun(self):
        self.start(hardfork="cancun")
        child = self.start_child()
        self.rpc("evm_setAutomine", False)
        data = keccak(b"send(uint64,address,uint64,bytes)")[:4] + encode(["uint64", "address", "uint64", "bytes"], [1337, STRANGER, 0, b""])
        child.pay(to=MAILBOX, data="0x" + data.hex())
        wait_until("health asks for blocks", lambda: blocks_needed(child) == {"parent chain": 3})
        wait_until("the withdrawal arrives", lambda: self.network.run("mine") and self.rpc("eth_getBalance", STRANGER, "latest") == "0x1")


class Manual(Case):
    def test_the_command_derives_many_blocks(self):
        self.start(automine=False)
        self.assertEqual(self.network.json("mine", 1_000), {"blocks": 1_000, "height": 1_000})
        self.assertIn("runEnd", self.rpc("eth_getBlockByNumber", hex(500), False))

    def test_following_the_advice_finishes_a_task(self):
        self.start(automine=False)
        process = self.network.start("task", "post", "echo.wasm", "--input", "0x01", "--solve", "--challenge-period", 30, "--json")
        self.addCleanup(process.kill)
        advice, mined = {}, 0

        def follow_advice():
            nonlocal mined
            if needed := blocks_needed(self.rpc):
                advice.update(needed)
                mined += self.network.json("mine", max(needed.values()))["blocks"]
            return process.poll() is not None

        wait_until("the task is finished", follow_advice)
        self.assertEqual(json.loads(process.communicate()[0])["output"], "0x01")
        self.assertEqual(advice, {"chain 1337": 1, "court": 31})
        self.assertEqual(self.rpc.head("number"), mined, "the command mines nothing")
