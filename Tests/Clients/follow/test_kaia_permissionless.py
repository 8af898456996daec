"""Audits generated Kaia chains across the Permissionless hardfork."""

import copy

import rlp
from eth_utils import keccak

from support.kaia_audits import AGREES, DOUBT, AuditCase
from support.kaia_chains import ADDRESSES, Node, commits, raw, text, vote

FEE, REVEAL = 1000, bytes(range(96))
FEES = {"lowerboundbasefee": FEE, "upperboundbasefee": FEE, "gastarget": 100, "maxblockgasusedforbasefee": 200, "basefeedenominator": 8}
TRUSTS_NODE, TRUSTS_LIST = "without which block", "that contracts chose the committees"


def add(node, committers=(0, 1, 2), signed_round=0, vrank="0x", **fields):
    """Appends a block with the fields of all hardforks. Its first committer proposes it."""
    mix = bytes(a ^ b for a, b in zip(raw(node.blocks[-1].get("mixHash", text(bytes(32)))), keccak(REVEAL), strict=True))
    fields = {"proposer": committers[0], **fields, **({} if vrank is None else {"vrank": vrank})}
    return node.add(
        committers, signed_round=signed_round, baseFeePerGas=hex(FEE), randomReveal=text(REVEAL), mixHash=text(mix), blobGasUsed="0x0",
        excessBlobGas="0x0", **fields)


def chain():
    """Its next block is the first of the hardfork."""
    node = Node.new(magmaCompatibleBlock=1, randaoCompatibleBlock=1, permissionlessCompatibleBlock=2, governance={"kip71": FEES})
    node.answers["klay_getCouncil", "0x1"] = ADDRESSES[:4]
    add(node, signed_round=None, vrank=None)
    return node


def rank(parent, claimed, committers, signed_round):
    return text(rlp.encode([[raw(ADDRESSES[6])], claimed, commits(raw(parent["hash"]), committers, signed_round)]))


class PermissionlessTests(AuditCase):
    def test_honest_blocks_pass_with_later_rounds_and_changes_of_the_committee(self):
        node = chain()
        add(node)
        parent = add(node, [3, 1, 2], signed_round=2)
        add(node, [4, 0, 1, 2], listed=range(5), vrank=rank(parent, 2, [0, 1, 2], 2))
        add(node, [1, 2, 3, 4], signed_round=255, listed=range(1, 5))
        add(node, [2, 3, 4], listed=range(1, 5))
        self.assertEqual(AGREES, self.follow(node, until=1))
        self.assertNotIn(TRUSTS_LIST, self.report)
        self.assertEqual(AGREES, self.follow(node, until=4, resumes=True))
        self.assertEqual(AGREES, self.follow(node, node, resumes=True))
        self.assertEqual((True, False), (TRUSTS_LIST in self.report, TRUSTS_NODE in self.report))
        for start in [1, 3]:
            self.assertEqual(AGREES, self.follow(node, options=["--from", start]))

    def test_invalid_seals_are_blamed_on_the_node(self):
        node = chain()
        add(node, range(4), listed=range(5))
        other_round = add(node, range(4), signed_round=1, listed=range(5))
        other_round["extraData"] = text(bytes(32) + raw(other_round["extraData"])[32:])
        # Three of five were a quorum before the hardfork.
        for committers in [[0, 1, 2], [0, 1, 2, 3, 5], [0, 1, 2, 2], range(4)]:
            add(node, committers, listed=range(5))
        expected = [(height, "seals", rule, []) for height, rule in enumerate(["seal", "quorum", "seal", "seal"], 3)]
        for options in [[], ["--from", 2]]:
            self.assertEqual((1, expected), self.follow(node, options=options))

    def test_a_vote_adds_no_validator(self):
        node = chain()
        add(node, **vote(0, "add", 4))
        add(node, [0, 1, 2, 4])
        add(node)
        self.assertEqual((1, [(3, "seals", "seal", [])]), self.follow(node))

    def test_a_new_committee_needs_seals_of_the_previous_one(self):
        for committers, reported, expected in [
            ([2, 3, 4], [2, 3, 4, 5], AGREES), ([2, 3, 4], range(4), DOUBT), ([2, 3, 4], None, DOUBT), ([3, 4, 5], [2, 3, 4, 5], DOUBT),
        ]:
            node = chain()
            add(node)
            add(node, committers, listed=range(2, 6))
            add(node, [3, 4, 5], listed=range(2, 6))
            node.answers["klay_getCommittee"] = reported and [ADDRESSES[index] for index in reported]
            self.assertEqual(expected, self.follow(node), (committers, reported))
            self.assertEqual(expected == AGREES, TRUSTS_NODE in self.report)

    def test_an_invented_committee_cannot_frame_the_honest_node(self):
        for forgers, expected in [([4, 5, 6], (1, [(3, "history", "history", [])])), ([2, 3], DOUBT)]:
            honest = chain()
            add(honest)
            liar = copy.deepcopy(honest)
            add(honest)
            add(liar, forgers, listed=forgers)
            liar.answers["klay_getCommittee"] = [ADDRESSES[index] for index in forgers]
            self.expect_in_both_orders(expected, honest, liar)
        self.assertEqual(AGREES, self.follow(liar))
        self.assertEqual(DOUBT, self.follow(honest, resumes=True))

    def test_a_wrong_height_of_the_hardfork_blames_nobody(self):
        node = chain()
        add(node)
        for height in [None, 1, 3]:
            node.genesis["config"]["permissionlessCompatibleBlock"] = height
            self.assertEqual(DOUBT, self.follow(node))
            self.assertIn("permissionlessCompatibleBlock", self.report)

    def test_a_false_round_of_the_parent_is_proven(self):
        for claimed, committers, signed_round in [(2, [0, 1, 2], 1), (1, [0, 1], 1), (0, [0, 1, 2], 0)]:
            node = chain()
            parent = add(node, range(4), signed_round=1)
            add(node, [0, 1, 2, 4], listed=range(5), vrank=rank(parent, claimed, committers, signed_round))
            self.assertEqual((1, [(3, "rules", "vrank", [0, 1, 2, 4])]), self.follow(node))
        self.expect_proof()

    def test_a_conflict_is_proven(self):
        first = chain()
        add(first, range(4), listed=range(5))
        second = copy.deepcopy(first)
        add(first, range(4), listed=range(5))
        add(second, range(1, 5), signed_round=1, listed=range(5))
        self.assertEqual((1, [(3, "history", "conflict", [1, 2, 3])]), self.follow(first, second))
        self.expect_proof()
