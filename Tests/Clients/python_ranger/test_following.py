"""Runs the Python ranger as a program, through what it cannot check, and up to its reward."""

import re
import unittest

from python_ranger import sample
from support.client import mined, wait_until
from support.constants import DEV1, KLAY, STRANGER
from support.network import REAL_TIME, Network

# The private keys of DEV1 and DEV2, from the public development mnemonic.
REPORTER_KEY = "0x59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d"
LATE_REPORTER_KEY = "0x5de4111afa1a4b94908f83103eb1f1706367c2e68ca870fc3fb9a804cdab365a"
DEV2 = "0x3c44cdddb6a900fa2b585dd299e03d12fa4293bc"


class Following(unittest.TestCase):
    def start(self, **manifest):
        self.network = self.enterContext(Network(**manifest, **REAL_TIME))
        self.node, self.log = self.network.clients[0], self.network.directory / "ranger.log"
        self.ranger = self.enterContext(sample.start(
            self.network.directory, "follow", self.network.url, stdout=self.enterContext(self.log.open("w"))))
        self.addCleanup(self.ranger.kill)

    def verdicts(self):
        """The latest verdict on each height."""
        return {int(height): verdict for height, verdict in re.findall(r"^block (\d+) is (\w+)", self.log.read_text(), re.MULTILINE)}

    def proofs(self):
        return set(self.network.directory.glob("proofs/*"))

    def follow_once(self, *options):
        return sample.run(self.network.directory, "follow", self.network.url, "--once", *options)[0]

    def await_valid_block(self):
        head = self.node.head("number")
        wait_until("a new valid block", lambda: any(height > head and verdict == "valid" for height, verdict in self.verdicts().items()))

    def prove_and_recover(self, name, rule, guilty, *options):
        """Returns the file of the proof."""
        network, known, count = self.network, self.proofs(), self.log.read_text().count("submitted")
        injected = network.json("inject", name, "--node", "cn1", "--wait", "60s")
        wait_until("the proof", lambda: self.log.read_text().count("submitted") > count)
        [file] = self.proofs() - known
        fault = network.json("verify-fault", file, "--genesis", network.folder / "genesis.json")
        self.assertEqual((fault["rule"], fault["height"], len(fault["guilty"])), (rule, injected["height"], guilty))
        if guilty == 3 and not options:
            code, output = sample.run(network.directory, "claim", network.url, file, "--private-key", REPORTER_KEY)
            self.assertEqual((code, self.node("eth_getTransactionCount", DEV1, "pending")), (2, "0x0"), output)
        network.run("recover", *options)
        return file

    def test_it_proves_faults_after_unverified_blocks_a_recovery_and_an_outage(self):
        self.start(validators=3, rangers=1)
        network, node = self.network, self.node
        self.await_valid_block()
        self.assertEqual(self.follow_once(), 0)
        for action in (
            lambda: network.run("fund", STRANGER, 5), lambda: network.run("mine", 1000),
            lambda: network.run("vote", "block.gaslimit", 90_000_000), lambda: network.run("remove", "cn3"),
            lambda: mined(node, node.pay(to=f"0x{0x400:040x}", gas="0x20000")),
        ):
            start = node.head("number")
            action()
            self.await_valid_block()
            self.assertIn("unverified", [verdict for height, verdict in self.verdicts().items() if height > start])
        self.assertEqual((self.follow_once(), self.follow_once("--from", "latest"), self.proofs()), (2, 0, set()))

        # Only the history in this proof's bundle shows that two validators are a quorum.
        self.prove_and_recover("wrong-state-root", "stateRoot", 2, "--keep-validators")
        self.await_valid_block()
        retries = self.log.read_text().count("retrying")
        network.run("stop", "cn1")
        wait_until("a failed call", lambda: self.log.read_text().count("retrying") > retries)
        network.run("start", "cn1")
        self.await_valid_block()

        for name, rule in (("wrong-state-root", "stateRoot"), ("wrong-base-fee", "baseFee")):
            self.prove_and_recover(name, rule, 2, "--keep-validators")
            self.await_valid_block()
        self.assertEqual((self.ranger.poll(), len(self.proofs())), (None, 3))

    def test_it_claims_the_reward_once(self):
        self.start(validators=4, rangers=0, economy=True)
        file = self.prove_and_recover("wrong-base-fee", "baseFee", 3)
        # Three stakes of 1,000 KLAY are slashed. The reporter gets half, and pays a bond of 10 KLAY and the fees.
        # A later reporter pays no bond.
        for account, key, expected_code, gain in (
            (DEV1, REPORTER_KEY, 0, 1490 * KLAY), (DEV1, REPORTER_KEY, 2, 0), (DEV2, LATE_REPORTER_KEY, 2, 0),
        ):
            before = int(self.node("eth_getBalance", account, "latest"), 16)
            code, output = sample.run(self.network.directory, "claim", self.network.url, file, "--private-key", key)
            self.assertEqual(code, expected_code, output)
            self.assertAlmostEqual(int(self.node("eth_getBalance", account, "latest"), 16) - before, gain, delta=KLAY // 10)
