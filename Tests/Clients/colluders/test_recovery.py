"""`recover` after a partition with colluders, with and without `--prefer`."""

from colluders.forks import AMOUNTS, COLLUDERS, PAYEES, SIDES, VALIDATORS, ForkCase, balance, hashes
from support.client import Client, mined, wait_until
from support.constants import DEV1
from support.gateways import gateway
from support.program import program_path

CHEATED = ["0x" + "c3" * 20, "0x" + "d4" * 20]


class Recovery(ForkCase):
    def prefer(self, fork, side, node):
        expected = {"height": len(fork.chains[side]) - 1, "removed": COLLUDERS, "dropped": [fork.spends[1 - side]]}
        for options, is_done in (["--dry-run"], False), ([], True):
            result = self.network.json("recover", "--prefer", node, *options)
            self.assertEqual({key: result[key] for key in [*expected, "recovered"]}, expected | {"recovered": is_done})

    def check_side(self, side, node):
        self.start()
        fork = self.fork()
        self.assert_fails(f"recover --prefer {node}", 1, "heal")
        self.heal()
        self.prefer(fork, side, node)
        self.assertEqual(mined(self.nodes["rn1"], fork.extra)["status"], "0x1")
        self.assert_kept(fork, side)
        self.assertEqual(self.council(), ["cn1", "cn2"])
        self.assert_fails(f"recover --prefer {node}", 1, "no proven fork")
        self.network.run("add", "ranger")
        self.assertIn("rn3", self.nodes)
        self.assert_kept(fork, side)
        self.network.run("down")
        self.network.run("up")
        self.assert_kept(fork, side)


class Prefer(Recovery):
    def test_the_shorter_branch_of_the_colluders(self):
        self.check_side(0, "cn1")

    def test_the_longer_branch_of_the_twins(self):
        self.check_side(1, "rn2")


class Branches(Recovery):
    def test_only_the_kept_side_keeps_its_pending_cheat_codes_and_a_gateway_follows(self):
        self.start()
        fork = self.fork()
        for node, account, peb in ("cn1", CHEATED[0], 1), ("cn2", CHEATED[0], 2), ("cn2", CHEATED[1], 3):
            self.nodes[node]("anvil_setBalance", account, hex(peb))
        self.heal()
        with gateway(program_path(), "--validated-by", "2", directory=self.network.directory) as safe:
            self.prefer(fork, 0, "cn1")
            self.assert_kept(fork, 0)
            mined(Client(safe.url), fork.spends[0])
        for name, rpc in self.nodes.items():
            self.assertEqual([balance(rpc, account) for account in CHEATED], [1, 0], name)

    def test_a_validator_of_the_kept_branch_must_remain(self):
        self.start()
        for member in self.nodes["cn1"]("council_members")["members"]:
            self.network.run("fund", member["rewardAddress"], "10")
        self.fork()
        [leaving] = [address for address, name in self.network.names.items() if name == "cn2"]
        for name in "cn1", *COLLUDERS:
            self.nodes[name]("istanbul_propose", leaving, False)
        wait_until("a council without cn2", lambda: self.council() == ["cn1", *COLLUDERS])
        self.heal()
        for node, code in ("cn1", 1), ("rn2", 0):
            self.assertEqual(self.network.exit_code("recover", "--prefer", node, "--without", "cn1", "--dry-run"), code, node)

    def test_no_branch_is_kept_after_an_invalid_block(self):
        self.start()
        fork = self.fork()
        self.network.run("inject", "hidden-mint", "--colluders", "cn1,cn3,cn4", "--wait", "60s")
        self.heal(["cn2", "rn2"])
        for options in ["cn1"], ["cn1", "--dry-run"], ["rn2"]:
            self.assertEqual(self.network.exit_code("recover", "--prefer", *options), 1, options)
        order = {"block": hex(fork.height - 1), "keepBranch": True}
        self.assertIn("invalid", self.nodes["cn1"].answer("testnet_goOn", order)["error"]["message"])
        result = self.network.json("recover")
        self.assertEqual((result["height"], sorted(result["removed"])), (fork.height - 1, ["cn1", *COLLUDERS]))


class StoppedNodes(Recovery):
    def test_a_node_of_each_branch_misses_the_recovery(self):
        self.start(rangers=3)
        fork = self.fork([SIDES[0], [*SIDES[1], "rn3"]])
        self.heal()
        for name in "rn1", "rn3":
            self.network.run("stop", name)
        self.assert_fails("recover --prefer rn1", 1, "rn1")
        self.prefer(fork, 1, "cn2")
        for name in "rn1", "rn3":
            self.network.run("start", name)
        self.assert_kept(fork, 1)


class Plain(ForkCase):
    def test_it_returns_to_the_common_block_and_keeps_one_half_of_the_double_spend(self):
        self.start()
        fork = self.fork()
        self.heal()
        result = self.network.json("recover")
        self.assertEqual((result["height"], result["removed"]), (fork.height - 1, COLLUDERS))
        rpc = self.nodes["rn1"]
        mined(rpc, fork.extra)
        [winner] = wait_until("a winner", lambda: [side for side in (0, 1) if rpc("eth_getTransactionReceipt", fork.spends[side])])
        self.assertEqual((result["dropped"], result["keptTransactions"]), ([fork.spends[1 - winner]], 2))
        self.assert_continues(fork.chains[0][: fork.height])
        self.assertNotIn(hashes(rpc)[fork.height], [chain[fork.height] for chain in fork.chains])
        self.assertEqual([balance(rpc, PAYEES[winner]), balance(rpc, PAYEES[1 - winner])], [AMOUNTS[winner], 0])


class DeepForks(ForkCase):
    """Both branches are longer than the 256 seals that a node keeps in memory."""

    DEPTH = 270

    def seal(self, sides):
        nodes = self.nodes
        for _ in range(self.DEPTH):
            for side, sent in zip(sides, [nodes[side[0]].pay(DEV1) for side in sides], strict=True):
                mined(nodes[side[-1]], sent)

    def skip(self, sides):
        for side in sides:
            self.nodes[side[0]]("anvil_mine", self.DEPTH)
            self.send(side[0], side, sender=DEV1)

    def check(self, grow, sides, colluders, *options):
        fork = self.fork(sides, colluders)
        grow(sides)
        fork.chains = [hashes(self.nodes[side[-1]]) for side in sides]
        self.assertGreater(min(map(len, fork.chains)), fork.height + self.DEPTH)
        self.assertEqual(self.network.json("conflicts", code=1)["height"], fork.height)
        for stop in self.heal(sides[0] + sides[1]):
            self.assertEqual((stop["cause"], int(stop["height"], 16)), ("fork", fork.height))
        self.assertEqual(self.network.json("conflicts", code=1)["signedBoth"], colluders)
        result = self.network.json("recover", "--prefer", "rn2", *options)
        self.assertEqual(result["height"], len(fork.chains[1]) - 1)
        self.assertIn(fork.spends[0], result["dropped"])
        self.assert_kept(fork, 1)

    def test_skipped_blocks(self):
        self.start(validators=1)
        self.check(self.skip, [["rn1"], ["rn2"]], ["cn1"], "--keep-validators")

    def test_one_validator(self):
        self.start(validators=1)
        self.check(self.seal, [["rn1"], ["rn2"]], ["cn1"], "--keep-validators")

    def test_four_validators(self):
        self.start()
        self.check(self.seal, SIDES, COLLUDERS)
        self.assertEqual(self.council(), VALIDATORS[:2])
