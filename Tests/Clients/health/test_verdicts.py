"""No command or node vouches for a block that is invalid, forked or unchecked."""

import unittest

from support.client import Client, wait_until
from support.network import Network


def expect_no_faults(network):
    return network.exit_code("faults", "--expect", "none")


def validated_height(rpc):
    return int(rpc("ranger_status")["validatedHeight"], 16)


class Verdicts(unittest.TestCase):
    def test_a_ranger_of_an_earlier_era_vouches_for_nothing(self):
        with Network(validators=1, rangers=1) as network:
            validator, ranger = network.clients
            network.run("mine", 8)
            network.wait()
            self.assertEqual(expect_no_faults(network), 0)
            network.run("partition", "cn1", "/", "rn1")
            network.run("rollback", 1)
            network.run("inject", "hidden-mint", "--height", 3)
            network.run("mine", 2)
            self.assertEqual((validator.head("number"), ranger.head("number")), (3, 8))
            self.assertNotEqual(expect_no_faults(network), 0)

    def test_the_validated_height_stays_below_an_invalid_or_forked_block(self):
        with Network(validators=4, rangers=1) as network:
            signer, ranger = (Client(network.nodes[name].url) for name in ("cn1", "rn1"))
            invalid = network.json("inject", "hidden-mint", "--node", "cn1", "--wait", "30s")["height"]
            wait_until("the signer has a proof", lambda: signer("ranger_getFaults"))
            self.assertGreaterEqual(signer.head("number"), invalid)
            self.assertEqual([validated_height(node) for node in (signer, ranger)], [invalid - 1] * 2)

            network.run("recover", "--keep-validators")
            forked = network.json("inject", "fork", "--wait", "30s")["height"]
            for node in network.clients:
                wait_until("the node has halted", lambda: node("council_status")["stopped"])
                self.assertEqual(validated_height(node), forked - 1)

    def test_a_restored_incident_stays_a_fault(self):
        with Network(validators=4, rangers=1) as network:
            network.run("mine", 1)
            network.run("snapshot", "save", "before")
            network.run("inject", "hidden-mint", "--height", 3, "--wait", "30s")
            network.run("snapshot", "save", "incident")
            network.run("snapshot", "restore", "incident")
            self.assertEqual(expect_no_faults(network), 1)
            self.assertEqual(network.health(), ("healthy", set()))
            network.run("snapshot", "restore", "before")
            self.assertEqual(expect_no_faults(network), 0)

    def test_a_wrong_parent_can_be_expected(self):
        with Network(validators=4, rangers=1) as network:
            self.assertEqual(network.exit_code("faults", "--expect", "wrong-parent"), 1)
            network.run("inject", "wrong-parent", "--wait", "30s")
            network.run("faults", "--expect", "wrong-parent")
            self.assertEqual({(one["kind"], one["rule"]) for one in network.faults()}, {("HEADER", "fixedFields")})
