"""Runs the Python ranger across a recovery that keeps one branch of a fork."""

import json
import re
import unittest
from typing import Any

from python_ranger import sample
from support.client import Client, mined, wait_until
from support.constants import DEV0, DEV1, FRIEND, STRANGER
from support.network import Network


class PreferredBranch(unittest.TestCase):
    def start_ranger(self, name: str) -> None:
        log = self.enterContext((self.network.directory / f"{name}.log").open("w"))
        ranger = self.enterContext(sample.start(self.network.directory, "follow", self.nodes[name].url, stdout=log))
        self.addCleanup(ranger.kill)
        self.addCleanup(lambda: print(f"the ranger at {name}:\n{self.log(name)}"))

    def log(self, name: str) -> str:
        return (self.network.directory / f"{name}.log").read_text()

    def valid_blocks(self, output: str) -> dict[int, int]:
        """The number of transactions in the block that was checked last at each height."""
        return {int(height): int(count) for height, count in re.findall(r"^block (\d+) is valid .*: (\d+)\)", output, re.MULTILINE)}

    def pay(self, name: str, to: str, count: int, sender: str = DEV1) -> int:
        """Makes a block for each payment, and returns the last height."""
        node = self.nodes[name]
        return max(int(mined(node, node.pay(sender, to=to))["blockNumber"], 16) for _ in range(count))

    def follow_through_recovery(self, kept_length: int, lost_length: int) -> None:
        network = self.network = self.enterContext(Network())
        self.nodes = {name: Client(node.url) for name, node in network.nodes.items()}
        common = self.pay("cn1", STRANGER, 1)
        network.wait()
        network.run("partition", "cn1,rn1", "/", "cn2,rn2", "--colluders", "cn3,cn4")
        heads = {"cn1": self.pay("cn1", STRANGER, kept_length), "cn2": self.pay("cn2", FRIEND, lost_length)}
        for name in heads:
            self.start_ranger(name)
        wait_until("both branches are checked", lambda: all(head in self.valid_blocks(self.log(name)) for name, head in heads.items()))
        before = len(self.log("cn2"))
        lost = {hex(height): self.nodes["cn2"]("council_sealedBlock", hex(height)) for height in range(1, heads["cn2"] + 1)}
        network.run("heal")
        self.assertEqual(network.json("recover", "--prefer", "cn1")["height"], heads["cn1"])
        last = self.pay("cn1", STRANGER, 1, sender=DEV0)
        network.wait()
        chain = {height: int(self.nodes["cn1"]("eth_getBlockTransactionCountByNumber", hex(height)), 16) for height in range(1, last + 1)}

        def has_followed(name: str) -> bool:
            return last in self.valid_blocks(self.log(name).partition(f"era 1 starts at block {heads['cn1'] + 1}\n")[2])

        wait_until("both rangers are in the new era", lambda: all(map(has_followed, heads)))
        self.assertLessEqual(chain.items(), self.valid_blocks(self.log("cn1")).items())
        self.assertEqual(min(checked := self.valid_blocks(self.log("cn2")[before:])), common + 1)
        self.assertLessEqual({height: count for height, count in chain.items() if height > common}.items(), checked.items())
        code, output = sample.run(network.directory, "follow", self.nodes["cn2"].url, "--once")
        self.assertEqual(code, 0, output)
        self.assertLessEqual(chain.items(), self.valid_blocks(output).items())
        self.check_late_rollback(lost, common, heads["cn1"])
        self.check_replaced_record(lost, common, heads["cn1"] - 1)

    def follower(self, lost: dict[str, str], knows_records: bool) -> Any:
        """Its node serves the `lost` blocks until the caller clears them."""
        def rpc(method: str, key: str) -> Any:
            if lost and method == "council_sealedBlock":
                return lost.get(key)
            return module.call(self.nodes["cn2"].url, method, key) if knows_records or not lost or method != "council_decision" else None

        module = sample.load("comparison")
        return module.Follower(module.Genesis(json.loads((self.network.folder / "genesis.json").read_text())), rpc)

    def check_late_rollback(self, lost: dict[str, str], common: int, kept_head: int) -> None:
        """The node reports the recovery record while it still serves the `lost` blocks."""
        follower = self.follower(served := dict(lost), knows_records=True)
        for _ in range(min(len(lost), kept_head)):
            follower.follow_record()
            follower.check(follower.fetch(follower.height + 1))
        served.clear()
        self.assertEqual((follower.follow_record(), follower.height), (None, common))

    def check_replaced_record(self, lost: dict[str, str], common: int, height: int) -> None:
        """A rollback to a block of the kept branch has replaced the record before the ranger sees it."""
        self.network.run("rollback", str(height))
        follower = self.follower(served := dict(lost), knows_records=False)
        for _ in lost:
            follower.follow_record()
            follower.check(follower.fetch(follower.height + 1))
        served.clear()
        self.assertEqual((follower.follow_record(), follower.height), (None, common))
        while not follower.follow_record():
            self.assertIsNone(follower.check(follower.fetch(follower.height + 1)).proof)
        self.assertEqual(follower.height, height)

    def test_it_leaves_a_losing_branch_that_is_shorter(self) -> None:
        self.follow_through_recovery(kept_length=4, lost_length=2)

    def test_it_checks_the_kept_blocks_after_a_losing_branch_that_is_longer(self) -> None:
        self.follow_through_recovery(kept_length=2, lost_length=4)
