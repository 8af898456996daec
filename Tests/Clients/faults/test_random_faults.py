"""Injects the faults of the first 100 seeds of `simulate --mutate` into real processes."""

import collections
import json
import unittest

from support.client import wait_until
from support.network import Network

SEEDS = range(1, 101)


class RandomFaults(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Network())
        self.validators, self.rangers = self.network.clients[:4], self.network.clients[4:]

    def test_each_is_proven_at_every_ranger_or_accuses_nobody(self):
        results = collections.Counter()
        for seed in SEEDS:
            with self.subTest(seed=seed):
                results[self.check(seed)] += 1
            self.network.run("inject", "--cancel")
            # A new era, in which a forged vote for a later height conflicts with nothing.
            self.network.run("recover", "--keep-validators")
            self.network.run("rollback", 0)
        print(dict(results))
        self.assertGreater(results["proven"], len(SEEDS) // 3)

    def check(self, seed):
        cn1 = self.validators[0]
        earlier = {proof["id"] for proof in self.network.faults()}
        cn1("anvil_mine", 1 + seed % 4)
        fault = json.loads(self.network.run("inject", "random", "--seed", seed, "--print")) | {"seed": hex(seed)}
        verdict = cn1.answer("testnet_dryRun", fault).get("result", {}).get("verdict")
        if verdict:
            self.rangers[0].answer("testnet_proposeBlock", fault)
        else:
            self.network.run("inject", "random", "--seed", seed, "--height", "+1")
            cn1("evm_mine")
        wait_until("the fault has ended", lambda: all(node("testnet_injections")[-1]["status"] != "waiting" for node in self.validators))
        parts = [node("testnet_injections")[-1] for node in self.validators]
        culprits = {f"cn{n}" for n, part in enumerate(parts, 1) if part["status"] == "applied" or part.get("proposed")}

        def proofs(node):
            return [proof for proof in node("ranger_getFaults") if proof["id"] not in earlier]

        def guilty(*nodes):
            return {self.network.names[address.lower()] for node in nodes for proof in proofs(node) for address in proof["guilty"]}

        if verdict == "provable":
            wait_until("a proof", lambda: guilty(*self.rangers))
        # This waits until every node has checked what it has received.
        self.network.exit_code("faults", "--expect", "none")
        wait_until("every ranger knows all", lambda: all(guilty(node) == guilty(*self.network.clients) for node in self.rangers))
        self.assertLessEqual(guilty(*self.rangers), set() if verdict == "valid" else culprits)
        for proof in proofs(self.rangers[0]):
            self.network.run("faults", "save", proof["id"], "proof")
            self.network.run("verify-fault", "proof", "--genesis", self.network.folder / "genesis.json")
        return "proven" if guilty(*self.rangers) else verdict or "no faulty block"
