"""What each number of colluders achieves among four validators (docs/reference/injections.md)."""

import json

from colluders.forks import NO_FORK, VALIDATORS, ForkCase, hashes
from support.client import wait_until

NEEDED = {"hidden-mint": 3, "fork": 2}


class Injections(ForkCase):
    def inject(self, fault, colluders, *options):
        """Checks the outcome against the threshold, recovers if necessary, and returns the result."""
        names = colluders.split(",") if isinstance(colluders, str) else None
        count = len(names) if names else colluders
        succeeds = count >= NEEDED[fault]
        result = self.network.json("inject", fault, "--colluders", colluders, *options, "--wait", "60s")
        expected = {"verdict": "proven" if succeeds else "failed", "needed": NEEDED[fault]}
        self.assertEqual({key: result[key] for key in expected}, expected, result)
        self.assertEqual(len(set(result["culprits"])), count, result)
        self.assertEqual(sorted(result["culprits"]), sorted(names or result["culprits"]))
        self.assertLessEqual(set(result["convicted"]), set(result["culprits"]))
        self.assertEqual(result["wrongAccusations"], [])
        [listed] = [one for one in self.network.json("inject", "--status") if one["id"] == result["id"]]
        self.assertEqual({key: listed[key] for key in expected}, expected)
        if succeeds:
            stop = wait_until("the halt", lambda: self.status("rn1")["stopped"])
            self.assertEqual((stop["cause"], int(stop["height"], 16)), ("fork" if fault == "fork" else "invalidBlock", result["height"]))
            self.assertGreaterEqual(len(result["convicted"]), NEEDED[fault], result)
            self.assertEqual(self.network.json("recover", "--keep-validators")["height"], result["height"] - 1)
        else:
            self.send("cn1", self.nodes)
            self.assertEqual([name for name in self.nodes if self.status(name)["stopped"]], [])
        return result


class Counts(Injections):
    def test_an_invalid_block_needs_three(self):
        self.start(rangers=1)
        for count in range(1, 5):
            self.inject("hidden-mint", count)

    def test_a_fork_needs_two(self):
        self.start()
        for count in range(1, 5):
            self.inject("fork", count)


class Names(Injections):
    def test_exactly_the_named_validators_take_part(self):
        self.start()
        self.assertEqual(self.inject("hidden-mint", "cn4,cn2")["convicted"], ["cn4"])
        self.assertEqual(self.inject("hidden-mint", "cn4,cn2", "--node", "cn2")["convicted"], ["cn2"])
        self.assertEqual(sorted(self.inject("hidden-mint", "cn1,cn2,cn4")["convicted"]), ["cn1", "cn2", "cn4"])
        self.assertEqual(self.inject("fork", "cn3")["convicted"], ["cn3"])
        self.assertEqual(sorted(self.inject("fork", "cn1,cn3")["convicted"]), ["cn1", "cn3"])


class Partitions(ForkCase):
    def test_with_one_colluder_only_one_side_seals(self):
        self.start()
        self.partition([["cn1", "rn1"], ["cn2", "cn3", "rn2"]], ["cn4"])
        pending = self.nodes["cn1"].pay(value="0x2")
        wait_until("the colluder has the transaction", lambda: self.nodes["cn4"]("eth_getTransactionByHash", pending))
        # One of these heights is the turn of cn1, so a round times out meanwhile.
        for _ in range(4):
            self.send("cn2", ["cn2", "cn3", "rn2"])
        self.assertEqual([self.nodes[name].head("number") for name in ("cn1", "cn4", "rn1")], [0, 0, 0])
        self.assertEqual(self.network.json("conflicts"), NO_FORK)
        chain = hashes(self.nodes["cn2"])
        self.network.run("heal")
        wait_until("the first side has caught up", lambda: self.nodes["rn1"].head("number"))
        self.assertEqual(hashes(self.nodes["rn1"])[: len(chain)], chain)

    def test_with_three_or_four_even_a_side_of_rangers_seals(self):
        for sides, colluders in ([["cn1", "rn1"], ["rn2"]], VALIDATORS[1:]), ([["rn1"], ["rn2"]], VALIDATORS):
            with self.subTest(colluders=colluders):
                self.start()
                fork = self.fork(sides, colluders)
                branches = self.network.json("conflicts", code=1)["branches"]
                self.assertEqual(
                    [(sorted(branch["nodes"]), branch["block"]) for branch in branches],
                    [([*VALIDATORS, "rn1"], fork.chains[0][fork.height]), (["rn2"], fork.chains[1][fork.height])])
                self.heal(sides[0] + sides[1])
                self.network.run("recover", "--prefer", "rn2", "--keep-validators")
                self.assert_continues(fork.chains[1])
                self.doCleanups()


class Usage(ForkCase):
    def test_what_is_refused_changes_nothing(self):
        self.start(rangers=1)
        signed = {"name": "signed", "level": "sealed", "header": {"gasUsed": "+1"}, "signers": ["cn1", "cn2"]}
        (self.network.directory / "signed.json").write_text(json.dumps(signed), encoding="utf-8")
        for line, code, text in [
            ("inject overspend --level proposal --colluders 2", 64, "only the levels sealed, availability and fork"),
            ("inject double-commit --colluders cn1", 64, "only the levels sealed, availability and fork"),
            ("inject --file signed.json --colluders 3", 64, "has chosen its colluders already"),
            ("inject fork --colluders 0", 64, "--colluders"),
            ("inject --status --colluders 2", 64, "--colluders requires a fault name"),
            ("inject fork --colluders 5", 1, "there cannot be 5 colluders"),
            ("inject fork --colluders cn1,rn1", 1, "validator"),
            ("inject fork --colluders cn1,cn9", 1, "cn9"),
            ("inject fork --colluders cn1,cn1", 1, "listed more than once"),
            ("inject fork --colluders cn1,cn2 --node cn3", 1, "must be one of the colluders"),
            ("partition cn1 / cn2 / rn1 --colluders cn3,cn4", 64, "exactly two sides"),
            ("partition cn1,cn3 / cn2 --colluders cn3,cn4", 64, "list it in neither"),
            ("partition cn1 / cn2 --colluders cn3,cn3", 64, "listed more than once"),
            ("partition cn1 / cn2 --colluders rn1", 1, "rn1 is not a validator"),
            ("partition cn1 / cn2 --colluders cn9", 1, "cn9"),
            (f"partition cn1 / cn2 --colluders cn3 --rpc-url {self.network.url}", 1, "needs --dir"),
            ("recover --prefer cn1", 1, "no proven fork"),
            ("recover --prefer cn9", 1, "cn9"),
        ]:
            with self.subTest(line):
                self.assert_fails(line, code, text)
        self.assertEqual(self.network.json("inject", "--status"), [])
        self.assertEqual(self.nodes["cn1"]("council_links")["faults"], [])
        self.assertEqual(list(self.network.folder.glob("twin-*")), [])
        self.assertEqual(self.network.everywhere("eth_blockNumber"), {'"0x0"'})
