"""Makes, reads and removes forks with the Python package."""

import socket
import subprocess
import sys
import unittest
import urllib.parse
from typing import Any
from unittest import mock

import firetower

from support.client import Client, mined, poll_command, wait_until
from support.constants import DEV1, FRIEND, STRANGER
from support.network import Network
from support.paths import REPOSITORY

SIDES = (["cn1", "rn1"], ["cn2", "rn2"])
COLLUDERS = ["cn3", "cn4"]


def is_listening(url: str) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", urllib.parse.urlparse(url).port)) == 0


class Forks(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        # The block time of the pytest fixture.
        cls.network = cls.enterClassContext(Network(blockTime="0s"))
        cls.enterClassContext(mock.patch.object(firetower, "program", lambda: str(cls.network.program)))
        cls.package = firetower.Network(cls.network.folder)
        cls.nodes = {name: Client(url) for name, url in cls.package.nodes.items()}

    def double_spend(self) -> list[str]:
        """Pays STRANGER on the first side and FRIEND on the second, and returns the hashes."""
        nonce = self.nodes["cn1"]("eth_getTransactionCount", DEV1, "latest")
        self.twins = self.package.partition(*SIDES, colluders=COLLUDERS)
        return [
            mined(node, node.pay(DEV1, to=to, nonce=nonce))["transactionHash"]
            for node, to in ((self.nodes["cn1"], STRANGER), (self.nodes["cn2"], FRIEND))]

    def status(self) -> dict[str, Any]:
        return self.network.json("status")[0]

    def assert_restored(self) -> None:
        self.assertEqual((self.status()["twins"], self.package.conflicts()["forked"]), ([], False))
        mined(self.nodes["cn2"], self.nodes["cn2"].pay(to=DEV1))
        self.assertEqual(self.package.wait(), {})
        self.assertEqual({node("eth_getBalance", to, "latest") for node in self.nodes.values() for to in (STRANGER, FRIEND)}, {"0x0"})
        self.assertEqual(len(self.nodes["cn1"]("council_status")["council"]), 4)
        self.package.run("faults", "--expect", "none")

    def test_isolation_removes_a_fork_and_its_twins(self) -> None:
        with self.package.isolated():
            payments = self.double_spend()
            self.assertEqual(list(self.twins), ["twin-cn3", "twin-cn4"])
            self.assertEqual(mined(Client(self.twins["twin-cn3"]), payments[1])["to"], FRIEND.lower())
            conflicts = self.package.conflicts()
            self.assertTrue(conflicts["forked"])
            self.assertEqual([spend["transactions"] for spend in conflicts["doubleSpends"]], [payments])
        self.assert_restored()

    def test_isolation_removes_a_fork_that_has_halted_the_nodes(self) -> None:
        with self.package.isolated():
            self.double_spend()
            self.package.heal()
            wait_until("the halt", lambda: all(self.nodes[name]("ranger_status")["stopped"] for side in SIDES for name in side))
        self.assert_restored()

    def test_isolation_restarts_a_node_that_was_killed_on_a_branch(self) -> None:
        with self.package.isolated():
            self.double_spend()
            self.package.kill("cn2")
        self.assert_restored()

    def test_a_gateway_serves_only_the_branch_that_the_recovery_keeps(self) -> None:
        with self.package.isolated(), self.package.gateway(validated_by=2) as url:
            lost, kept = self.double_spend()
            self.assertEqual([Client(url)("eth_getTransactionReceipt", sent) for sent in (lost, kept)], [None, None])
            # The branches' first blocks may be of different rounds, which convicts nobody.
            poll_command("both have sealed twice in one round", lambda: self.package.conflicts()["signedBoth"] == COLLUDERS)
            self.package.heal()
            result = self.package.recover(prefer="cn2")
            self.assertEqual((result["removed"], result["dropped"]), (COLLUDERS, [lost]))
            self.assertEqual((mined(Client(url), kept)["status"], Client(url)("eth_getTransactionReceipt", lost)), ("0x1", None))
        self.assertFalse(is_listening(url))
        self.assert_restored()

    def test_a_fork_needs_two_colluders(self) -> None:
        with self.package.isolated():
            self.assertIn("it needs 2 colluders", self.package.inject("fork", colluders=1))
            self.assertFalse(self.package.conflicts()["forked"])
            self.package.inject("fork", colluders=COLLUDERS)
            self.assertEqual(self.package.conflicts()["signedBoth"], COLLUDERS)
            result = self.package.recover(keep_validators=True)
            self.assertEqual((result["recovered"], result["removed"]), (True, []))
        self.assert_restored()

    def test_a_partition_without_colluders_has_no_twins(self) -> None:
        with self.package.isolated():
            self.assertEqual(self.package.partition("cn1,cn2,cn3,rn1,rn2", ["cn4"]), {})
            self.assertEqual(len(self.package.rpc("testnet_network")["links"]), 5)

    def test_a_failure_differs_from_an_unknown_outcome(self) -> None:
        with self.assertRaises(firetower.FiretowerError) as caught:
            self.package.recover(prefer="cn1")
        self.assertEqual((type(caught.exception), caught.exception.exit_code), (firetower.FiretowerError, 1))
        with self.package.isolated():
            self.package.stop("rn2")
            with self.assertRaises(firetower.UnknownOutcomeError) as caught:
                self.package.conflicts()
            self.assertEqual(caught.exception.exit_code, 2)

    def test_a_gateway_that_cannot_start_says_why(self) -> None:
        with self.assertRaisesRegex(firetower.FiretowerError, "ranger") as caught, self.package.gateway(validated_by=3):
            self.fail("the gateway has started")
        self.assertEqual(caught.exception.exit_code, 1)

    def test_a_gateway_ends_with_a_process_that_is_killed(self) -> None:
        script = (
            "import firetower, pathlib, sys\n"
            "firetower.program = lambda: sys.argv[1]\n"
            "with firetower.Network(pathlib.Path(sys.argv[2])).gateway() as url: input(url + '\\n')")
        with subprocess.Popen(
            [sys.executable, "-B", "-c", script, self.network.program, self.network.folder], cwd=REPOSITORY / "packaging/python",
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
        ) as process:
            url = process.stdout.readline().strip()
            self.assertEqual(Client(url)("eth_chainId"), hex(self.package.chain_id))
            process.kill()
        wait_until("the gateway has ended", lambda: not is_listening(url))
