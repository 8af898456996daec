"""Resumes networks that the latest two releases stored. The Swift suite "A stored network" has those of earlier versions."""

import gzip
import json
import unittest

from support.network import Network
from support.paths import STORES


def restricted(found, recorded):
    """`found` without the fields that were added after the recording."""
    if isinstance(found, dict) and isinstance(recorded, dict):
        return {key: restricted(value, recorded[key]) for key, value in found.items() if key in recorded}
    if isinstance(found, list) and isinstance(recorded, list) and len(found) == len(recorded):
        return list(map(restricted, found, recorded))
    return found


class Case(unittest.TestCase):
    def resume(self, release, answers):
        """Returns the network, and a transaction that it has sealed since."""
        [recording] = json.loads(gzip.decompress((STORES / release / "expected.json.gz").read_bytes())).values()
        network = self.enterContext(Network(council=4, rangers=1))
        network.replace_with_stored(release)
        validator, *_, ranger = network.clients
        self.assertEqual(len(recording["answers"]), answers)
        for node in (validator, ranger):
            for call in recording["answers"]:
                self.assertEqual(restricted(node(call["method"], *call["params"]), call["result"]), call["result"], call["params"])
        self.assertLessEqual(set(recording["faults"]), {fault["id"] for fault in ranger("ranger_getFaults")})

        off_chain = json.loads((STORES / release / "off-chain.json").read_text(encoding="utf-8"))
        self.assertCountEqual(off_chain["channels"], [
            [node["name"], channel["partner"], channel["net"], channel["deposit"]]
            for node in network.json("channel", "up") for channel in node["status"].get("channels", [])])
        network.run("channel", "pay", "alice", "bob", 1)
        network.run("plasma", "up")
        self.assertCountEqual(off_chain["coins"], [
            [coin["id"], coin["wallet"], coin["amount"], coin["status"]] for coin in network.json("plasma", "coins")])
        self.assertEqual(network.json("plasma", "exit", "bob", "--all")["amount"], str(4 * 10**18))

        sent = validator.pay()
        self.assertEqual(network.nodes["rn1"].receipt(sent)["status"], 1)
        return network, sent


class LatestRelease(Case):
    def test_blocks_faults_channels_and_coins_are_kept(self):
        self.resume("52e008e", answers=206)


class PreviousRelease(Case):
    def test_blocks_faults_channels_coins_and_a_snapshot_are_kept(self):
        network, sent = self.resume("5d1ee48", answers=262)
        ranger = network.clients[-1]
        saved = ranger("eth_getBlockByNumber", hex(76), False)["hash"]
        network.run("snapshot", "restore", "early", "--base-port", network.url.rpartition(":")[2])
        self.assertEqual(ranger("eth_getBlockByNumber", hex(76), False)["hash"], saved)
        self.assertIsNone(ranger("eth_getTransactionReceipt", sent))
