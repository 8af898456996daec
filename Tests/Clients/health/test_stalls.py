"""A running, connected quorum seals the blocks that are asked for, or is reported as stalled."""

import unittest

import requests

from support.client import DEADLINE, Client, mined, poll_command, wait_until
from support.network import Network


def readiness(node):
    return requests.get(f"{node.url}/ready", timeout=DEADLINE).status_code


def fail_to_fork(network):
    """cn3 and cn4 collude. cn1 seals the first block, and the second one does not reach cn2 in its round."""
    cn1, cn2 = (Client(network.nodes[name].url) for name in ("cn1", "cn2"))
    network.run("mine", 1)
    network.run("inject", "fork", "--height", 2)
    for link in ("cn2-cn3", "cn2-cn4"):
        network.run("delay", link, "60s")
    mined(cn1, cn1.pay())
    wait_until("cn2 has left round 0", lambda: cn2("council_roundSummary", "0x2")["currentRound"] != "0x0")


class Stalls(unittest.TestCase):
    def test_colluders_vote_with_a_validator_that_has_adopted_the_first_block(self):
        with Network(validators=4, rangers=1) as network:
            cn2 = Client(network.nodes["cn2"].url)
            fail_to_fork(network)
            wait_until("cn2 has the first block", lambda: cn2.head("number") >= 2)
            network.run("heal")
            network.run("stop", "cn1")
            mined(cn2, cn2.pay())

    def test_colluders_serve_the_first_block_to_a_validator_whose_rounds_have_failed(self):
        with Network(validators=4, rangers=0) as network:
            cn3 = Client(network.nodes["cn3"].url)
            fail_to_fork(network)
            network.run("stop", "cn1")
            network.run("heal")
            mined(cn3, cn3.pay())

    def test_colluders_serve_the_first_block_to_a_restarted_validator(self):
        with Network(validators=4, rangers=0) as network:
            network.run("inject", "fork", "--height", 2)
            network.run("stop", "cn2")
            network.run("mine", 2)
            network.run("stop", "cn1")
            network.run("start", "cn2")
            network.run("mine", 1)

    def test_withheld_votes_stall_a_chain_only_while_a_block_is_due(self):
        with Network(validators=4, rangers=1, chainId=31337) as network:
            cn1 = Client(network.nodes["cn1"].url)

            def is_stalled():
                return "chain.stalled chain 31337" in network.health()[1]

            for name in ("cn3", "cn4"):
                network.run("inject", "silent-validator", "--node", name, "--height", 1)
            self.assertFalse(is_stalled())
            self.assertEqual(readiness(cn1), 200)
            transfer = cn1.pay()
            poll_command("the stall is reported", is_stalled)
            self.assertIn("chain.stalled", [finding["code"] for finding in cn1("council_health")["findings"]])
            wait_until("cn1 is not ready", lambda: readiness(cn1) == 503)
            self.assertNotEqual(network.exit_code("recover"), 0)
            network.run("inject", "--cancel")
            mined(cn1, transfer)
            self.assertFalse(is_stalled())
