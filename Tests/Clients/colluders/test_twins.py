"""`partition --colluders` and `conflicts`."""

import json
import re

from colluders.forks import AMOUNTS, COLLUDERS, NO_FORK, PAYEES, SIDES, ForkCase, balance
from support.client import wait_until
from support.constants import DEV0, DEV1, FRIEND, STRANGER


class Twins(ForkCase):
    def listed(self):
        return [(twin["name"], twin["url"]) for twin in self.network.json("status")[0]["twins"]]

    def assert_deleted(self, twins):
        for name, rpc in twins.items():
            self.assertFalse((self.network.folder / name).exists(), name)
            self.assertRaises(OSError, rpc, "eth_blockNumber")

    def test_each_side_has_its_own_transactions_and_cheat_codes(self):
        self.start()
        twins = self.partition()
        self.assertEqual(list(twins), ["twin-cn3", "twin-cn4"])
        self.assertEqual(self.listed(), [(name, rpc.url) for name, rpc in twins.items()])
        self.assertRegex(self.network.run("status"), r"twin-cn3 +running")
        groups = [[self.nodes[name] for name in SIDES[0] + COLLUDERS], [*(self.nodes[name] for name in SIDES[1]), *twins.values()]]
        for peb, group in enumerate(groups, 1):
            group[0]("anvil_setBalance", FRIEND, hex(peb))
        spends = self.double_spend()
        for side, group in enumerate(groups):
            for rpc in group:
                wait_until("the payment", lambda rpc=rpc, side=side: rpc("eth_getTransactionReceipt", spends[side]))
                self.assertIsNone(rpc("eth_getTransactionByHash", spends[1 - side]))
                self.assertEqual([balance(rpc, one) for one in (FRIEND, PAYEES[side], PAYEES[1 - side])], [side + 1, AMOUNTS[side], 0])
        self.heal()
        self.assert_deleted(twins)
        self.network.run("recover", "--prefer", "cn1")
        self.send("cn1", self.nodes)
        self.assertEqual(self.network.everywhere("eth_getBalance", FRIEND, "latest"), {'"0x1"'})

    def test_commands_that_end_the_partition_delete_them(self):
        self.start(validators=2)
        sides = [["cn1", "rn1"], ["rn2"]]
        for line in "heal", "partition cn1 / cn2", "partition cn2,rn1 / rn2 --colluders cn1", "down", "reset --force":
            with self.subTest(line):
                twins = self.partition(sides, ["cn2"])
                self.network.run(*line.split())
                if "--colluders" in line:
                    # The new twin may have the port of the old one.
                    self.assertEqual([name for name, _ in self.listed()], ["twin-cn1"])
                    self.assertFalse((self.network.folder / "twin-cn2").exists())
                    continue
                self.assert_deleted(twins)
                if line == "down":
                    self.network.run("up")
                if line != "reset --force":
                    self.assertEqual(self.listed(), [])


class Votes(ForkCase):
    def test_they_are_refused_until_the_partition_has_ended(self):
        self.start()
        self.partition()
        self.send("cn2", SIDES[1])
        head = self.nodes["cn1"].head("number")
        for line in "remove cn2", "add validator", "vote block.gaslimit 50000000":
            self.assert_fails(line, 1, "heal")
        self.assertEqual((self.nodes["cn1"].head("number"), len(self.nodes)), (head, 6))
        self.network.run("heal")
        self.network.wait()
        self.network.run("remove", "cn2")
        self.assertEqual(self.council(), ["cn1", *COLLUDERS])


class Conflicts(ForkCase):
    def both(self, code):
        """The command's document, which each side's ranger must return too. Only commands print addresses with a checksum."""
        document = self.network.json("conflicts", code=code)
        document = json.loads(re.sub(r"0x\w{40}\b", lambda address: address[0].lower(), json.dumps(document)))
        for name in "rn1", "rn2":
            self.assertEqual(self.nodes[name]("testnet_conflicts"), document, name)
        return document

    def test_without_a_fork_during_the_partition_and_after_the_halt(self):
        self.start()
        self.assertEqual(self.both(0), NO_FORK)
        self.network.run("stop", "rn2")
        self.assertEqual(self.network.json("conflicts", code=2), NO_FORK | {"unchecked": ["rn2"], "outcome": "unknown"})
        self.network.run("start", "rn2")

        fork = self.fork()
        accounts = [DEV0, DEV1, STRANGER, *PAYEES]
        balances = {account: [str(balance(self.nodes[side[0]], account)) for side in SIDES] for account in accounts}
        during = self.both(1)
        self.assertTrue(self.network.run("conflicts", check=False).lower().startswith(f"double spend by {DEV0}, nonce 1"))
        self.assertEqual((during["forked"], during["height"], during["unchecked"], during["complete"]), (True, fork.height, [], True))
        self.assertEqual(during["branches"], [
            {"nodes": ["cn1", "cn3", "cn4", "rn1"], "block": fork.chains[0][2], "head": 2, "transactions": [fork.spends[0]]},
            {"nodes": ["cn2", "rn2"], "block": fork.chains[1][2], "head": 3, "transactions": [fork.spends[1], fork.extra]},
        ])
        [spend] = during["doubleSpends"]
        self.assertEqual((spend["from"], spend["nonce"], spend["transactions"]), (DEV0, 1, fork.spends))
        self.assertEqual({entry["account"]: entry["values"] for entry in during["balances"]}, balances)
        # A colluder proposes block 2, so both sides seal it in the first round.
        self.assertEqual(during["signedBoth"], COLLUDERS)
        self.send("cn1", SIDES[0], sender=DEV1, to=FRIEND)
        self.assertEqual(self.network.json("explain")["height"], fork.height)
        self.assertEqual(self.network.json("explain", fork.height + 1)["ending"], "untrusted")
        during = self.both(1)

        for stop in self.heal():
            self.assertEqual((stop["cause"], int(stop["lastGoodHeight"], 16)), ("fork", fork.height - 1))
        self.assertEqual(self.both(1), during)
        self.assertNotIn("internal error", str(self.nodes["cn1"].answer("eth_sendTransaction", {"from": DEV0, "to": STRANGER})))
        self.assert_fails("partition cn1 / cn2 --colluders cn3", 1, "recover")

    def test_the_fork_is_expected_also_if_an_honest_validator_has_the_first_turn(self):
        self.start()
        self.partition()
        self.assertEqual(self.network.exit_code("faults", "--expect", "fork"), 1)
        # It is cn2's turn, so the colluders commit on its side and ask for the next round on the other one.
        self.double_spend()
        self.heal()
        wait_until("a proof about a round change", lambda: "E4" in [fault["rule"] for fault in self.network.json("faults")])
        self.assertEqual([self.network.exit_code("faults", "--expect", name) for name in ("fork", "none")], [0, 1])

    def test_no_check_passes_until_a_fork_is_ruled_out(self):
        self.start(rangers=1)
        sides = [["cn1", "rn1"], ["cn2"]]
        self.partition(sides)
        self.assertEqual(self.network.exit_code("faults", "--expect", "none"), 2)
        self.network.run("heal")
        self.network.run("stop", "cn2")
        self.assertEqual(self.network.exit_code("faults", "--expect", "none"), 0)
        self.network.run("start", "cn2")

        fork = self.fork(sides)
        self.assertIn(f"height {fork.height}", self.network.run("faults"))
        self.network.run("stop", "cn2")
        self.network.run("heal")
        self.assert_fails("rollback 0", 1, "cn2")
        self.assert_fails("faults --expect none", 2, "cn2")
        [chain] = [check for check in self.nodes["rn1"]("council_health")["checks"] if check["name"] == "chain"]
        self.assertIn("cn2", chain["inconclusive"])
        self.network.run("start", "cn2")
        self.assertEqual(self.network.exit_code("faults", "--expect", "fork", "--wait", "15s"), 0)


class Refusals(ForkCase):
    def assert_refused(self, reason, *options):
        self.assert_fails(" ".join(["partition cn1 / rn1 --colluders cn2", *options]), 1, reason)
        self.assertEqual(list(self.network.folder.glob("**/twin-*")), [])
        self.assertEqual(self.nodes["cn1"]("council_links")["faults"], [])

    def test_a_child_chain_and_its_parent(self):
        self.start(validators=2, rangers=1)
        self.network.run("up", "--child", "shop", "--validators", 2, "--rangers", 1, "--base-port", 0)
        self.assert_refused("both branches of a child chain", "--child", "shop")
        self.assert_refused("shop follows this chain")

    def test_an_economy(self):
        self.start(validators=2, rangers=1, economy=True)
        self.assert_refused("on a chain with an economy")
