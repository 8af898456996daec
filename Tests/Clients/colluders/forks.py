"""A network that colluders can fork, and the checks that its tests share."""

import json
import unittest
from dataclasses import dataclass

from support.client import DEADLINE, Client, block, mined, wait_until
from support.constants import DEV0, DEV1, KLAY
from support.network import Network

VALIDATORS = ["cn1", "cn2", "cn3", "cn4"]
SIDES = [["cn1", "rn1"], ["cn2", "rn2"]]
COLLUDERS = ["cn3", "cn4"]
HONEST = ["cn1", "cn2", "rn1", "rn2"]
# What each side pays with the same nonce, and to whom.
PAYEES, AMOUNTS = ["0x" + "a1" * 20, "0x" + "b2" * 20], [3 * KLAY, 5 * KLAY]
NO_FORK = {
    "forked": False, "height": None, "signedBoth": [], "branches": [], "doubleSpends": [], "balances": [], "unchecked": [],
    "complete": True,
}


@dataclass
class Fork:
    """`chains` has the block hashes of each side from the genesis, and `spends` each side's half of the double spend."""

    height: int
    chains: list[list[str]]
    spends: list[str]
    # A transaction of the second side that conflicts with nothing.
    extra: str


def hashes(rpc):
    return [block(rpc, number)["hash"] for number in range(rpc.head("number") + 1)]


def balance(rpc, account):
    return int(rpc("eth_getBalance", account, "latest"), 16)


class ForkCase(unittest.TestCase):
    maxDiff = None

    def start(self, **manifest):
        self.network = self.enterContext(Network(**{"rangers": 2} | manifest))

    @property
    def nodes(self):
        record = json.loads((self.network.folder / "network.json").read_text(encoding="utf-8"))
        return {node["name"]: Client(node["rpcUrl"]) for node in record["nodes"]}

    def status(self, name):
        return self.nodes[name]("council_status")

    def council(self):
        return sorted(self.network.names[address.lower()] for address in self.status("rn1")["council"])

    def attempt(self, *words):
        """Returns the exit code and the standard error."""
        process = self.network.start(*words)
        errors = process.communicate(timeout=2 * DEADLINE)[1]
        return process.returncode, errors

    def assert_fails(self, line, code, text):
        found, errors = self.attempt(*line.split())
        self.assertEqual(found, code, f"{line}: {errors}")
        self.assertIn(text, errors, line)

    def partition(self, sides=SIDES, colluders=COLLUDERS):
        """Returns a client for each twin."""
        result = self.network.json("partition", ",".join(sides[0]), "/", ",".join(sides[1]), "--colluders", ",".join(colluders))
        return {twin["name"]: Client(twin["url"]) for twin in result["twins"]}

    def send(self, node, witnesses, **fields):
        """Returns the hash once all witnesses have the receipt."""
        sent = self.nodes[node].pay(**fields)
        for name in witnesses:
            mined(self.nodes[name], sent)
        return sent

    def double_spend(self, sides=SIDES, colluders=COLLUDERS):
        nonce = self.nodes[sides[0][0]]("eth_getTransactionCount", DEV0, "latest")
        return [
            self.send(side[0], side + others, nonce=nonce, to=payee, value=hex(amount))
            for side, others, payee, amount in zip(sides, [colluders, []], PAYEES, AMOUNTS, strict=True)
        ]

    def fork(self, sides=SIDES, colluders=COLLUDERS):
        """Seals a common block, one more on the first side and two more on the second. The partition stays."""
        self.send("cn1", self.nodes)
        height = self.nodes["cn1"].head("number") + 1
        self.partition(sides, colluders)
        spends = self.double_spend(sides, colluders)
        extra = self.send(sides[1][0], sides[1], sender=DEV1)
        return Fork(height, [hashes(self.nodes[side[0]]) for side in sides], spends, extra)

    def heal(self, honest=HONEST):
        """Returns what each honest node has halted at."""
        self.network.run("heal")
        return [wait_until(f"the halt of {name}", lambda name=name: self.status(name)["stopped"]) for name in honest]

    def assert_continues(self, chain):
        """Every node has these blocks, no open fault, and a new block after them."""
        nodes = self.nodes
        wait_until("one era, and no halt", lambda: len({self.status(name)["eraId"] for name in nodes}) == 1 and not any(
            self.status(name)["stopped"] for name in nodes))
        self.send("rn1", nodes, value="0x0")
        self.assertEqual(self.network.wait(), {})
        for name, rpc in nodes.items():
            self.assertEqual(hashes(rpc)[: len(chain)], chain, name)
            status = rpc("council_status")
            self.assertEqual((status["stopped"], status["halted"]), (None, None), name)
        self.assertEqual(self.network.json("conflicts"), NO_FORK)
        self.assertEqual(self.network.health(), ("healthy", set()))

    def assert_kept(self, fork, side):
        """The branch of this side stays, with its half of the double spend."""
        self.assert_continues(fork.chains[side])
        for name, rpc in self.nodes.items():
            self.assertEqual([balance(rpc, payee) for payee in PAYEES], [AMOUNTS[0] * (1 - side), AMOUNTS[1] * side], name)
            self.assertIsNone(rpc("eth_getTransactionReceipt", fork.spends[1 - side]), name)
