"""Forks and partitions together with runs of blocks, pruning, snapshots, cheat codes and killed commands."""

from colluders.forks import COLLUDERS, HONEST, SIDES, ForkCase, balance
from support.client import block, refusal, wait_until
from support.constants import DEV0, DEV1, FRIEND, STRANGER

# One validator seals both sides.
ALONE = [["rn1"], ["rn2"]], ["cn1"]


class Runs(ForkCase):
    def check(self, lengths, *options):
        """Each side begins with a run of this length, and the first also ends with one."""
        self.send("rn1", self.nodes, value="0x0")
        height = self.nodes["rn1"].head("number") + 1
        before = balance(self.nodes["rn1"], FRIEND)
        self.partition(*ALONE)
        for name, sender, length in zip(["rn1", "rn2"], [DEV0, DEV1], lengths, strict=True):
            self.nodes[name]("anvil_mine", length)
            self.send(name, [name], sender=sender, to=FRIEND)
        self.nodes["rn1"]("anvil_mine", 100)
        for stop in self.heal(["rn1", "rn2"]):
            self.assertEqual((stop["cause"], int(stop["height"], 16)), ("fork", height))
        self.network.run("recover", "--keep-validators", *options)
        self.send("rn1", self.nodes, value="0x0")
        self.assertEqual({balance(rpc, FRIEND) for rpc in self.nodes.values()}, {before + 2})

    def test_a_fork_below_them_is_proven_and_ended(self):
        self.start(validators=1)
        for lengths, options in ((100, 1), []), ((50, 149), ["--prefer", "rn2"]), ((50, 150), ["--prefer", "rn1"]):
            with self.subTest(lengths=lengths):
                self.check(lengths, *options)


class Pruning(ForkCase):
    def has_state(self, name, height):
        return "result" in self.nodes[name].answer("eth_getBalance", DEV0, hex(height))

    def await_pruning(self, height):
        def is_pruned():
            self.nodes["rn1"]("anvil_mine", 20)
            return not any(self.has_state(name, height) for name in self.nodes)

        wait_until("pruning", is_pruned, pause=0.2)

    def test_history_is_held_until_a_fork_is_ruled_out_or_ended(self):
        self.start(validators=1, pruneHistory=16)
        self.send("rn1", self.nodes)
        self.partition(*ALONE)
        self.network.run("heal")
        self.await_pruning(1)

        self.network.run("stop", "rn2")
        common = self.nodes["rn1"].head("number")
        self.partition(*ALONE)
        self.network.run("start", "rn2")
        for name, sender in ("rn1", DEV0), ("rn2", DEV1):
            self.send(name, [name], sender=sender)
            self.nodes[name]("anvil_mine", 100)
            self.assertTrue(self.has_state(name, common), name)
        # The only node of the second branch is away when the twins end.
        self.network.run("stop", "rn2")
        self.network.run("heal")
        self.network.run("restart", "rn1")
        self.nodes["rn1"]("anvil_mine", 100)
        self.assertTrue(self.has_state("cn1", common) and self.has_state("rn1", common))
        self.network.run("start", "rn2")
        wait_until("the halt", lambda: all(self.status(name)["stopped"] for name in self.nodes))
        self.network.run("recover", "--keep-validators")
        self.await_pruning(common)

    def test_a_fork_beyond_the_margin_is_ended(self):
        self.start(validators=1, pruneHistory=16, blockTime="10ms")
        self.partition(*ALONE)
        for name, sender in ("rn1", DEV0), ("rn2", DEV1):
            self.send(name, [name], sender=sender, to=FRIEND)
        goal = self.nodes["rn1"].head("number") + 400
        wait_until("long branches", lambda: min(self.nodes[name].head("number") for name in ("rn1", "rn2")) > goal, pause=0.2)
        self.heal(["rn1", "rn2"])
        self.network.run("recover", "--keep-validators")
        wait_until("both payments", lambda: {balance(rpc, FRIEND) for rpc in self.nodes.values()} == {2})


class Snapshots(ForkCase):
    def assert_refused(self, snapshot, reason, names=("rn1", "rn2")):
        calls = [("evm_snapshot",), ("evm_revert", snapshot), ("debug_setHead", "0x0"), ("anvil_rollback", 1), ("anvil_reset",)]
        heads = {name: block(rpc)["hash"] for name, rpc in self.nodes.items()}
        for name in names:
            for call in calls:
                self.assertIn(reason, refusal(self.nodes[name], *call), (name, call))
        for line in "rollback 0", "snapshot save forked":
            self.assert_fails(line, 1, reason)
        self.assertEqual({name: block(rpc)["hash"] for name, rpc in self.nodes.items()}, heads)

    def test_they_and_rollbacks_are_refused_until_the_fork_is_ended(self):
        self.start()
        snapshot = self.nodes["cn1"]("evm_snapshot")
        self.partition()
        self.assert_refused(snapshot, "twins")
        self.network.run("heal")
        self.network.run("pause", "rn2")
        self.assertIs(self.nodes["cn1"]("evm_revert", self.nodes["cn2"]("evm_snapshot")), True)
        self.network.run("resume", "rn2")

        fork = self.fork()
        self.assert_refused(snapshot, "twins")
        # This ends the twins, and keeps the branches apart. Only the first side still has a quorum.
        self.network.run("partition", ",".join(SIDES[0] + COLLUDERS), "/", ",".join(SIDES[1]))
        self.assert_refused(snapshot, "different branches", ["rn1"])
        for name in SIDES[1]:
            self.network.run("pause", name)
        self.network.run("heal")
        for call in ("evm_snapshot",), ("evm_revert", snapshot):
            self.assertIn("cn2, rn2", refusal(self.nodes["cn1"], *call))
        for name in SIDES[1]:
            self.network.run("resume", name)
        self.heal()
        self.network.run("recover", "--prefer", "rn2")
        self.assert_kept(fork, 1)
        self.assertIs(self.nodes["cn1"]("evm_revert", self.nodes["cn2"]("evm_snapshot")), True)


class DeepSnapshots(ForkCase):
    def test_a_head_below_the_seals_in_memory_is_compared(self):
        self.start(validators=1)
        for is_forked in False, True:
            with self.subTest(is_forked=is_forked):
                self.send("rn1", self.nodes)
                self.partition(*ALONE)
                if is_forked:
                    self.send("rn2", ["rn2"], sender=DEV1)
                for _ in range(270):
                    self.nodes["cn1"]("evm_mine")
                self.network.run("partition", "cn1,rn1", "/", "rn2")
                self.assertEqual("error" in self.nodes["rn1"].answer("evm_snapshot"), is_forked)
                self.network.run("heal")


class CheatCodes(ForkCase):
    def test_heal_merges_more_than_a_client_may_make_pending(self):
        self.start(validators=1)
        self.partition(*ALONE)
        code, accounts = "0x" + "00" * 24_000, [f"0x{0xC0DE0000 + number:040x}" for number in range(880)]
        for start in range(0, len(accounts), 40):
            calls = [("anvil_setCode", account, code) for account in accounts[start : start + 40]]
            self.assertFalse(any(isinstance(result, dict) for result in self.nodes[f"rn{1 + start // 40 % 2}"].batch(calls)))
        self.assertEqual(self.network.json("heal")["absent"], [])
        self.assertIn("mine", refusal(self.nodes["rn1"], "anvil_setBalance", STRANGER, "0x1"))
        self.network.run("restart", "cn1")
        self.nodes["rn1"]("evm_mine")
        for name, rpc in self.nodes.items():
            for start in range(0, len(accounts), 40):
                found = rpc.batch([("eth_getCode", account, "latest") for account in accounts[start : start + 40]])
                self.assertTrue(set(found) == {code}, (name, start))
        self.nodes["rn1"]("anvil_setBalance", STRANGER, "0x1")


class KilledPartition(ForkCase):
    def assert_healed(self):
        self.network.run("heal")
        self.assertEqual(list(self.network.folder.glob("twin-*")), [])
        self.assertEqual(self.network.wait(), {})

    def test_heal_leaves_no_twin_and_no_paused_colluder(self):
        self.start()
        for sign in "twin-cn3", "twin-cn3/data/chain.sqlite", "twin-cn4/data/chain.sqlite", "twin-cn3/log":
            with self.subTest(sign), self.network.start("partition", "cn1,rn1", "/", "cn2,rn2", "--colluders", "cn3,cn4") as command:
                wait_until(sign, (self.network.folder / sign).exists, pause=0)
                command.kill()
                command.communicate()
                self.assert_healed()
        # What a kill during the first write leaves.
        (self.network.folder / "twin-cn3").mkdir()
        (self.network.folder / "twin-cn3/.unlisted.draft-1").touch()
        self.assert_healed()
        self.send("cn1", HONEST + COLLUDERS)

    def test_a_colluder_that_the_user_has_paused_stays_paused(self):
        self.start(validators=1)
        self.partition(*ALONE)
        self.network.run("pause", "cn1")
        self.assertEqual([(entry["name"], entry["reason"]) for entry in self.network.json("heal")["absent"]], [("cn1", "paused")])
