"""Tests that a recovery repeats what users sent, and nothing that only the signers of an invalid block have asserted."""

import json
import shutil
import unittest

import rlp

from faults.test_forgery import Case, rows
from support.client import wait_until
from support.constants import DEV1, FRIEND, GWEI, KLAY, STRANGER
from support.network import REAL_TIME, Network
from support.program import run

USER, IMPERSONATED = "0x" + "55" * 20, "0x" + "66" * 20


def theft():
    """A transaction that names its sender in place of a signature."""
    fields = [1337, 0, GWEI, 100 * GWEI, 21_000, bytes.fromhex(FRIEND[2:]), KLAY, b"", [], 0, int(DEV1, 16), 0]
    return "0x02" + rlp.encode(fields).hex()


class Recovery(Case):
    def setUp(self):
        self.start()
        self.rpc("anvil_setBalance", IMPERSONATED, hex(KLAY))
        self.rpc("anvil_impersonateAccount", IMPERSONATED)
        self.rpc("evm_mine")
        # It is pending until the invalid block includes it.
        self.rpc("anvil_addBalance", USER, "0x1")
        mint = {"address": FRIEND, "balance": "+1000000 KLAY", "as": "override"}
        self.differences = self.forge(mint, transactions=[{"insert": theft()}], header={"gasUsed": "+1"})[1]
        signer = next(node for node in self.network.clients if node("eth_getBalance", FRIEND, "latest") != "0x0")
        self.assertEqual(signer("eth_getBalance", FRIEND, "latest"), hex(1_000_001 * KLAY))
        signer("anvil_addBalance", USER, "0x2")
        sent = signer.pay(IMPERSONATED, value="0x7")
        wait_until("the signers have built on their block", lambda: signer("eth_getTransactionReceipt", sent))

    def expect_only_what_users_sent(self):
        self.network.run("up")
        self.network.clients[-1]("evm_mine")
        self.assertEqual(self.network.wait(), {})
        balances = [self.network.everywhere("eth_getBalance", account, "latest") for account in (FRIEND, USER, STRANGER)]
        self.assertEqual(balances, [{'"0x0"'}, {'"0x3"'}, {'"0x7"'}])

    def test_the_mint_is_shown_as_forged_and_is_not_repeated(self):
        self.assertEqual(self.differences, [(FRIEND, "balance", None, KLAY, 1_000_001 * KLAY)])
        self.network.run("recover")
        self.expect_only_what_users_sent()

    def test_after_a_restart_of_all_nodes(self):
        self.network.run("down")
        self.network.run("up", check=False)
        self.recover()
        self.expect_only_what_users_sent()

    def test_a_signer_that_misses_the_recovery_does_not_bring_it_back(self):
        self.network.run("kill", "cn1")
        self.recover()
        self.expect_only_what_users_sent()

    def test_a_rollback_that_keeps_transactions(self):
        self.network.run("rollback", 0, "--keep-transactions")
        self.expect_only_what_users_sent()


class LargeFault(Case):
    def test_4000_state_edits_are_proven_and_shown(self):
        self.start()
        edits = [{"address": f"0x{0xabc00000 + number:040x}", "balance": "+1"} for number in range(4000)]
        answer, differences = self.forge(*edits)
        self.assertEqual((answer["verdict"], differences), ("proven", [(edit["address"], "balance", None, 0, 1) for edit in edits[:1000]]))
        self.assertEqual(rows(self.shown()), differences)
        self.recover()
        self.assertLess(len(self.network.run("inject", "--file", "fault.json").splitlines()[0]), 1000)


class LostValidator(unittest.TestCase):
    def test_it_is_taken_off_the_list_of_nodes(self):
        network = self.enterContext(Network(validators=3, rangers=1, **REAL_TIME))
        network.run("kill", "cn3")
        shutil.rmtree(network.folder / "cn3")
        network.run("recover", "--without", "cn3")
        self.assertEqual([node["name"] for node in json.loads((network.folder / "network.json").read_text())["nodes"]], ["cn1", "cn2", "rn1"])
        for line in ("snapshot save later", "down", "up"):
            network.run(*line.split())


class Simulated(unittest.TestCase):
    def test_every_channel_is_forged_and_undone(self):
        output = run("simulate", "--feature", "recoveries", "--count", 40).stdout
        for channel in ("state", "overrides", "rewards", "messages", "blobs", "transactions"):
            self.assertIn(f"forged {channel}", output)
