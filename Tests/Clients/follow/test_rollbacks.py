"""An audit of a Firetower network follows its rollbacks and recoveries, and blames no honest node for them."""

import re
import shutil
import signal
import unittest

from support.client import DEV0, STRANGER, Client, block, wait_until
from support.network import Network


def height(node):
    return int(node("eth_blockNumber"), 16)


class Case(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Network(council=4, rangers=1))
        self.node = self.network.clients[4]

    def pay(self, count, value=1):
        for _ in range(count):
            sent = self.node.pay(value=hex(value))
            wait_until("the payment", lambda sent=sent: self.node("eth_getTransactionReceipt", sent))

    def follow(self, *options, folder="audit"):
        return ["follow", self.node.url, "--genesis", self.network.folder / "genesis.json", "--dir", folder, *options]

    def audit(self, folder="audit"):
        """The report of an audit up to the head, which must pass."""
        return self.network.run(*self.follow("--until", height(self.node), "--listen", "none", "--compare", "all", folder=folder))

    def expect_the_report_of_a_new_audit(self):
        shutil.rmtree(self.network.directory / "new", ignore_errors=True)
        self.assertEqual(*(self.audit(folder).partition("checked ")[2] for folder in ("audit", "new")))


class Resumed(Case):
    def test_a_recovery_that_changes_the_council(self):
        self.pay(2)
        self.audit()
        self.network.run("inject", "hidden-mint", "--wait", "60s")
        self.network.run("recover")
        # The second audit starts inside the new era.
        for _ in range(2):
            self.pay(2)
            self.expect_the_report_of_a_new_audit()

    def test_rollbacks_to_a_shorter_a_longer_and_an_empty_chain(self):
        self.pay(4)
        self.audit()
        for kept, payments in ((3, 0), (2, 4), (4, 2), (1, 1), (0, 2)):
            with self.subTest(kept=kept):
                self.network.run("rollback", kept)
                self.pay(payments, value=10 + kept)
                self.expect_the_report_of_a_new_audit()

    def test_a_recovery_that_keeps_the_other_branch_of_a_fork(self):
        self.network.run("partition", "cn1,rn1", "/", "cn2", "--colluders", "cn3,cn4")
        self.pay(2)
        other = self.network.clients[1]
        for _ in range(3):
            sent = other.pay(value="0x7")
            wait_until("the payment", lambda sent=sent: other("eth_getTransactionReceipt", sent))
        self.audit()
        self.network.run("heal")
        wait_until("the halt", lambda: self.node("council_status")["stopped"] and other("council_status")["stopped"])
        self.network.run("recover", "--prefer", "cn2")
        self.expect_the_report_of_a_new_audit()

    def test_a_node_that_has_missed_a_rollback_is_not_blamed(self):
        self.pay(3)
        self.audit()
        self.network.run("partition", "cn1,cn2,cn3,rn1", "/", "cn4")
        self.network.run("rollback", 1)
        self.pay(3, value=5)
        words = self.follow("--until", height(self.node), "--listen", "none")
        # A finding would give 1.
        self.assertEqual(self.network.exit_code(*words[:2], self.network.clients[3].url, *words[2:]), 2)


class Running(Case):
    def start(self, *other_urls):
        words = self.follow("--listen", "127.0.0.1:0")
        self.process = self.network.start(*words[:2], *other_urls, *words[2:])
        self.addCleanup(self.process.communicate)
        self.addCleanup(self.process.kill)
        self.served = Client(next(found[1] for line in self.process.stderr if (found := re.search(r"JSON-RPC at (\S+)", line))))

    def expect_the_same_chain(self):
        head = block(self.node, height(self.node))["hash"]
        wait_until("the audit", lambda: self.served("eth_getBlockByNumber", "latest", False)["hash"] == head)
        for account in (DEV0, STRANGER):
            self.assertEqual(*(node("eth_getBalance", account, "latest") for node in (self.served, self.node)))

    def stop(self):
        self.process.send_signal(signal.SIGINT)
        return self.process.wait()

    def test_it_serves_the_new_chain_after_each_rollback(self):
        self.pay(3)
        self.start()
        for kept, payments in ((2, 0), (1, 3), (2, 1)):
            self.expect_the_same_chain()
            discarded = block(self.node, kept + 1)["transactions"][0]
            self.network.run("rollback", kept)
            self.pay(payments, value=10 + kept)
            self.expect_the_same_chain()
            self.assertIsNone(self.served("eth_getTransactionReceipt", discarded))
        self.assertEqual(self.stop(), 0)

    def test_it_proves_an_invalid_block_in_each_era_and_resumes_after_the_recovery(self):
        self.pay(1)
        self.start(*(validator.url for validator in self.network.clients[:4]))
        folder = self.network.directory / "audit"
        for count, options in ((1, ["--keep-validators"]), (2, [])):
            self.network.run("inject", "hidden-mint", "--wait", "60s")
            wait_until("the evidence", lambda count=count: len(list(folder.glob("*.bundle"))) == count)
            self.network.run("recover", *options)
            self.pay(1)
            self.expect_the_same_chain()
        self.stop()
        self.assertEqual(len((folder / "findings.jsonl").read_text(encoding="utf-8").splitlines()), 2)
        for bundle in folder.glob("*.bundle"):
            self.network.run("verify-fault", bundle, "--genesis", self.network.folder / "genesis.json")
