#!/usr/bin/env python3
"""Shows that each invariant of a chain tree holds for a correct tree, and fails for every way of breaking it."""

import unittest

from contracts import MAILBOX
from invariants import (
    FINALIZABLE,
    OPEN,
    REFUTED,
    UPHELD,
    Block,
    ChainState,
    Claim,
    Probe,
    Transaction,
    balances_add_up,
    blocks_stay,
    healthy_links_work,
    honest_parties_are_safe,
    messages_arrive_once,
    no_forgery_is_final,
    nodes_agree,
    supply_is_constant,
)
from verdict import Fault

ROOT, CHILD = 1, 2
USERS = {"alice", "bob", "payer"}


def event(name, **fields):
    return {"event": name} | fields


def emitting(*events):
    """A transaction of a relayer or ranger that costs nothing."""
    return Transaction("agent", None, 0, 0, events=events)


def sent(chain, number, to, value, sender="alice", answers=0):
    return event("Sent", chain=chain, number=number, to=to, value=value, answers=answers) | {"from": sender}


def delivered(number, to, succeeded=True):
    return event("Delivered", chain=ROOT, number=number, to=to, succeeded=succeeded)


def returned(number):
    return event("Returned", chain=CHILD, number=number)


def tree(deliveries=None, refunds=(2,)):
    """Alice sends Bob 100 on the child, and 30 to a contract that rejects them. Each block of the root mints 10."""
    deposits = (
        Transaction("alice", MAILBOX, 100, 5, events=(sent(CHILD, 1, "bob", 100),)),
        Transaction("alice", MAILBOX, 30, 4, "payer", 3, (sent(CHILD, 2, "contract", 30),)))
    root_blocks = [
        Block("r0"), Block("r1", 10, 6, deposits, (0, "c0")),
        Block("r2", 10, 0, (emitting(*map(returned, refunds)),), (1, "c1"))]
    deliveries = [delivered(1, "bob"), delivered(2, "contract", False)] if deliveries is None else deliveries
    answer = sent(ROOT, 1, "alice", 30, MAILBOX, answers=2)
    child_blocks = [Block("c0"), Block("c1", transactions=(emitting(*deliveries, answer),))]
    return [
        ChainState(
            "root", ROOT, root_blocks, {"alice": 1000, "payer": 50},
            {"alice": 894, "payer": 47, MAILBOX: 100, "proposer": 23}),
        ChainState("shop", CHILD, child_blocks, {}, {"bob": 100})]


def changed(place, chains=None, **fields):
    chains = chains or tree()
    chains[place] = chains[place]._replace(**fields)
    return chains


def paid(place, amounts, chains=None):
    chains = chains or tree()
    balances = chains[place].balances
    return changed(place, chains, balances=balances | {name: balances.get(name, 0) + amounts[name] for name in amounts})


def with_root_block(*transactions, chains=None, **fields):
    chains = chains or tree()
    return changed(0, chains, blocks=[*chains[0].blocks, Block("next", transactions=transactions, **fields)])


def slashing(node="cn1", height=7):
    return emitting(event("StakeLost", node=node), event("Convicted", height=height, lost=1000, toFinder=500))


def refutation(*guilty):
    return emitting(event("WentBack", child=CHILD, height=5, guilty=guilty, toFinder=150))


def fault(*guilty, height=7, kind="EXEC", rule="stateRoot", block="forged"):
    return Fault("0x01", height, guilty, "a summary", "rn1", kind, rule, block)


class Case(unittest.TestCase):
    def check(self, law, violations):
        self.assertEqual((law.holds, len(law.details)), (violations == 0, violations), law)


class Supply(Case):
    def test_a_correct_tree_passes(self):
        self.check(supply_is_constant(tree()), 0)

    def test_one_peb_more_or_less_fails_on_any_chain(self):
        for place in (0, 1):
            for amount in (1, -1):
                self.check(supply_is_constant(paid(place, {"stranger": amount})), 1)

    def test_a_deposit_that_only_the_parent_has_undone_fails(self):
        self.check(supply_is_constant(paid(0, {MAILBOX: -100, "alice": 100})), 1)

    def test_an_economy_burns_half_of_the_fees_rounded_up(self):
        self.check(supply_is_constant(changed(0, has_economy=True)), 1)
        self.check(supply_is_constant(paid(0, {"proposer": 1}, changed(0, has_economy=True))), 0)

    def test_penalties_and_the_faucet_count_exactly(self):
        for transaction, fields, change in (
                (slashing(), {}, -250), (refutation("cn1"), {"slashed_bond": 301}, -151),
                (emitting(event("Verdict", burned=7)), {}, -7), (emitting()._replace(minted=90), {}, 90)):
            with self.subTest(transaction):
                self.check(supply_is_constant(with_root_block(transaction, **fields)), 1)
                self.check(supply_is_constant(paid(0, {"other": change}, with_root_block(transaction, **fields))), 0)


class Balances(Case):
    def test_a_correct_tree_passes(self):
        self.check(balances_add_up(tree(), USERS), 0)

    def test_a_fee_that_the_wrong_account_paid_fails(self):
        self.check(balances_add_up(paid(0, {"alice": -3, "payer": 3}), USERS), 2)

    def test_a_refund_to_another_account_fails(self):
        self.check(balances_add_up(paid(0, {"alice": -30, "stranger": 30}), USERS), 1)

    def test_a_delivery_of_another_amount_fails(self):
        self.check(balances_add_up(paid(1, {"bob": -1}), USERS), 1)


class Messages(Case):
    def test_a_correct_tree_passes(self):
        self.check(messages_arrive_once(tree()), 0)

    def test_wrong_deliveries_fail(self):
        first, second = delivered(1, "bob"), delivered(2, "contract", False)
        for name, deliveries in {
                "lost": [second], "twice": [first, first, second], "not sent": [first, second, delivered(3, "bob")],
                "wrong recipient": [delivered(1, "eve"), second]}.items():
            with self.subTest(name):
                self.check(messages_arrive_once(tree(deliveries)), 1)

    def test_wrong_refunds_fail(self):
        for name, refunds in {"lost": (), "twice": (2, 2), "also delivered": (1, 2), "not sent": (2, 3)}.items():
            with self.subTest(name):
                self.check(messages_arrive_once(tree(refunds=refunds)), 1)

    def test_a_reused_number_fails(self):
        self.check(messages_arrive_once(with_root_block(emitting(sent(CHILD, 1, "bob", 100)))), 1)

    def test_a_lost_withdrawal_fails(self):
        blocks = [*tree()[1].blocks, Block("c2", transactions=(emitting(sent(ROOT, 2, "bob", 1, "bob")),))]
        self.check(messages_arrive_once(changed(1, blocks=blocks)), 1)


class HonestParties(Case):
    GUILTY = frozenset({(7, "cn1")})

    def test_a_guilty_validator_may_be_accused_and_slashed(self):
        chains = changed(0, faults=(fault("cn1"),), injected=self.GUILTY, punishable=self.GUILTY)
        self.check(honest_parties_are_safe(with_root_block(slashing(), chains=chains)), 0)

    def test_an_accusation_of_another_validator_or_height_fails(self):
        for wrong in (fault("cn1", "cn2"), fault("cn1", height=8)):
            self.check(honest_parties_are_safe(changed(1, faults=(wrong,), injected=self.GUILTY)), 1)

    def test_a_drill_excuses_only_the_proofs_that_it_can_cause(self):
        for rule, violations in (("stateRoot", 0), ("E6", 0), ("E1", 1)):
            chains = changed(0, faults=(fault("cn1", rule=rule),), drills=self.GUILTY)
            self.check(honest_parties_are_safe(chains), violations)

    def test_a_slashing_for_a_drill_or_an_undone_fault_fails(self):
        for fields in ({"drills": self.GUILTY}, {"injected": self.GUILTY}):
            self.check(honest_parties_are_safe(with_root_block(slashing(), chains=changed(0, **fields))), 1)

    def test_a_second_slashing_for_one_fault_fails(self):
        chains = with_root_block(slashing(), slashing(), chains=changed(0, punishable=self.GUILTY))
        self.check(honest_parties_are_safe(chains), 1)

    def test_a_parent_may_slash_only_guilty_validators_of_its_child(self):
        for guilty, violations in ((("cn1",), 0), (("cn1", "cn2"), 1)):
            chains = with_root_block(refutation(*guilty), chains=changed(1, injected=self.GUILTY))
            self.check(honest_parties_are_safe(chains), violations)

    def test_a_frozen_child_fails(self):
        self.check(honest_parties_are_safe(with_root_block(emitting(event("Frozen", child=CHILD, height=1)))), 1)

    def test_only_false_claims_may_be_refuted(self):
        self.check(honest_parties_are_safe(changed(0, claims=(Claim(1, False, REFUTED),))), 0)
        self.check(honest_parties_are_safe(changed(0, claims=(Claim(1, True, REFUTED),))), 1)


class Forgeries(Case):
    def test_a_discarded_forgery_passes(self):
        self.check(no_forgery_is_final(changed(1, faults=(fault("cn1", height=1),))), 0)

    def test_an_invalid_block_in_the_chain_fails(self):
        self.check(no_forgery_is_final(changed(1, faults=(fault("cn1", height=1, block="c1"),))), 1)

    def test_a_valid_block_with_a_double_vote_passes(self):
        self.check(no_forgery_is_final(changed(1, faults=(fault("cn1", height=1, kind="PAIR", block="c1"),))), 0)

    def test_a_finalized_checkpoint_outside_the_chain_fails_even_if_it_was_replaced(self):
        for checkpoint in ((1, "forged"), (2, "forged")):
            chains = with_root_block(finalized=(1, "c1"), chains=with_root_block(finalized=checkpoint))
            self.check(no_forgery_is_final(chains), 1)

    def test_a_false_claim_must_not_survive(self):
        for verdict, violations in ((OPEN, 0), (REFUTED, 0), (FINALIZABLE, 1), (UPHELD, 1)):
            claims = (Claim(1, False, verdict), Claim(2, True, UPHELD))
            self.check(no_forgery_is_final(changed(0, claims=claims)), violations)


class Others(Case):
    def test_a_test_message_must_arrive_unless_a_problem_is_reported(self):
        self.check(healthy_links_work([Probe("root", "shop", True), Probe("shop", "root", False, reported=True)]), 0)
        self.check(healthy_links_work([Probe("root", "shop", True), Probe("shop", "root", False)]), 1)

    def test_only_a_chain_that_was_rolled_back_may_discard_blocks(self):
        self.check(blocks_stay({"root": 0, "shop": 3}, {"shop"}), 0)
        self.check(blocks_stay({"root": 1, "shop": 3}, {"shop"}), 1)

    def test_a_node_with_another_block_fails(self):
        self.check(nodes_agree({"cn1": ("a", "a")}), 0)
        self.check(nodes_agree({"cn1": ("a", "a"), "cn2": ("b", "a")}), 1)


if __name__ == "__main__":
    unittest.main()
