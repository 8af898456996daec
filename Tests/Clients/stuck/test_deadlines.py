"""Checks the outcome of cheating in channels and in the court while the honest party is censored, and while it is not."""

import subprocess
import unittest

from support.client import poll_command
from support.constants import KLAY
from support.court_programs import ECHO
from support.network import Network


class Channels(unittest.TestCase):
    def cheat(self, fault, censored):
        """What each node has lost by the fault."""
        self.network = network = self.enterContext(Network(validators=1, rangers=1, blockTime="100ms"))
        network.run("channel", "up", "--settlement-timeout", 20)
        accounts = {node["name"]: node["status"]["account"] for node in network.clients[0]("channel_nodes")}
        for name in censored:
            network.run("inject", "censorship", "--account", accounts[name])
        outcome = network.json("channel", "inject", fault, "--wait", code=1)
        network.run("inject", "--cancel")
        return {cost["node"]: int(cost["lost"]) for cost in outcome["costs"] if int(cost["lost"])}

    def assert_lasting_loss(self, name):
        self.network.run("channel", "kill", name)
        self.network.run("channel", "start", name)
        poll_command("the finding", lambda: self.network.health() == ("degraded", {f"channel.underpaid {name}"}))

    def test_an_old_balance_is_paid_out_if_the_watchtower_is_censored(self):
        self.assertEqual(self.cheat("old-balance", ["tower"]), {"hub1": KLAY})
        self.assert_lasting_loss("hub1")

    def test_a_hub_keeps_a_payment_whose_secret_cannot_be_registered(self):
        self.assertEqual(self.cheat("withhold-secret", ["bob", "tower"]), {"bob": KLAY})
        self.assert_lasting_loss("bob")


class Court(unittest.TestCase):
    def test_a_false_result_that_becomes_final_stays_a_finding_until_it_is_rolled_back(self):
        network = self.enterContext(Network(validators=1, rangers=1, blockTime="250ms", rangersChallenge=True))
        chain = network.clients[0]
        (network.directory / "echo.wasm").write_bytes(ECHO)
        post = ("task", "post", "echo.wasm", "--input", "0x01", "--challenge-period", 8, "--wait", "60s")
        self.assertNotIn("knownFalse", network.json(*post, "--solve"))
        self.assertEqual(network.health(), ("healthy", set()))

        challenger = poll_command("the challenger", lambda: network.run("logs", "rn1", "--lines", 10_000).partition(" as 0x")[2][:40])
        height = chain.head("number")
        network.run("inject", "censorship", "--account", "0x" + challenger)
        with network.start("solver", "--cheat", stdout=subprocess.DEVNULL) as cheater:
            try:
                task = network.json(*post, code=1)
            finally:
                cheater.terminate()
        self.assertEqual((task["state"], task["knownFalse"]), ("finished", True))
        network.run("inject", "--cancel")
        network.run("restart", "rn1")
        poll_command("the finding", lambda: network.health() == ("degraded", {f"task.falseResult claim {task['claim']}"}))
        network.run("rollback", height)
        poll_command("health", lambda: network.health() == ("healthy", set()))
        network.run("pause", "rn1")
        self.assertEqual(network.exit_code(*post, "--solve"), 0)
        network.run("resume", "rn1")
