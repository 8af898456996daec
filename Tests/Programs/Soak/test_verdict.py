#!/usr/bin/env python3
"""Whether the verdict of a long run sees what it has to see: each law is held against a chain that breaks it."""

import unittest

from ledger import Ledger, Offer
from verdict import (
    AGE_MIN_SECONDS,
    MEBIBYTE,
    Block,
    Fault,
    Limit,
    Sample,
    all_well,
    each_once,
    flat,
    nobody_honest_accused,
    same_chain,
    same_state,
)

OFFER = Offer(0, "cn1", "legacy", "kill")
MEMORY = Limit("memory grows", "memory", "MiB", MEBIBYTE, 40)


def chain(*blocks):
    """A genesis and blocks with these transactions."""
    return [Block("genesis", ()), *(Block(f"block {height}", tuple(found)) for height, found in enumerate(blocks, 1))]


def ledger(*accepted):
    """Sender 1 has sent these hashes, each with the next nonce; a tuple is one nonce with a replacement."""
    found = Ledger()
    for nonce, hashes in enumerate(accepted):
        for hash in [hashes] if isinstance(hashes, str) else hashes:
            found.accept(1, nonce, hash, OFFER)
    return found


def samples(per_hour, hours=2):
    """A node whose memory grows by so many MiB an hour, on top of some noise."""
    return [
        Sample(at, "cn1", AGE_MIN_SECONDS + at, 0, int((100 + per_hour * at / 3600 + at % 7) * MEBIBYTE), 50, 0)
        for at in range(0, hours * 3600, 5)]


class Chains(unittest.TestCase):
    def test_one_chain_holds(self):
        self.assertTrue(same_chain({"cn1": chain("a", "b"), "cn2": chain("a", "b")}).holds)

    def test_a_fork_is_seen(self):
        other = [*chain("a"), Block("another block 2", ("b",))]
        law = same_chain({"cn1": chain("a", "b"), "cn2": other})
        self.assertFalse(law.holds)
        self.assertIn("block 2", law.details[0])

    def test_a_missing_block_is_seen(self):
        self.assertFalse(same_chain({"cn1": chain("a"), "cn2": chain("a", "b")}).holds)

    def test_other_state_is_seen(self):
        self.assertTrue(same_state({"cn1": ["0x1"], "cn2": ["0x1"]}).holds)
        self.assertFalse(same_state({"cn1": ["0x1"], "cn2": ["0x2"]}).holds)

    def test_a_node_that_cannot_read_its_state_is_seen(self):
        self.assertFalse(same_state({"cn1": "damaged", "cn2": "damaged"}).holds)


class Transactions(unittest.TestCase):
    def test_each_once_holds(self):
        self.assertTrue(each_once(ledger("a", "b").slots, chain("a", "b")).holds)

    def test_a_lost_one_is_seen(self):
        law = each_once(ledger("a", "b").slots, chain("a"), lambda sender, nonce, hash, offer: f" from {offer.node}")
        self.assertFalse(law.holds)
        self.assertEqual(law.details, ("sender 1, nonce 1: b is missing from cn1",))

    def test_a_doubled_one_is_seen(self):
        self.assertFalse(each_once(ledger("a").slots, chain("a", "a")).holds)

    def test_of_a_replaced_one_exactly_one_is_in_the_chain(self):
        pair = ledger(("a", "b")).slots
        self.assertTrue(each_once(pair, chain("a")).holds)
        self.assertTrue(each_once(pair, chain("b")).holds)
        self.assertFalse(each_once(pair, chain("a", "b")).holds)
        self.assertFalse(each_once(pair, chain("c")).holds)

    def test_one_that_nobody_has_accepted_may_take_the_place(self):
        found = ledger("a")
        found.doubt(1, 0, "b")
        self.assertTrue(each_once(found.slots, chain("b")).holds)

    def test_what_was_to_be_forgotten_is_neither_missing_nor_back(self):
        found = ledger("a")
        found.mark()
        found.accept(1, 1, "b", OFFER)
        found.forget()
        found.accept(1, 1, "c", OFFER)
        self.assertTrue(each_once(found.slots, chain("a", "c")).holds)
        self.assertFalse(each_once(found.slots, chain("a", "b")).holds)


class Accusations(unittest.TestCase):
    fault = Fault("0x1234", 7, ("0xa", "0xb"), "signed two blocks", "rn1")

    def test_whoever_was_told_may_be_accused(self):
        self.assertTrue(nobody_honest_accused([self.fault], {(7, "0xa"), (7, "0xb")}).holds)

    def test_a_false_accusation_is_seen(self):
        self.assertFalse(nobody_honest_accused([self.fault], {(7, "0xa")}).holds)
        self.assertFalse(nobody_honest_accused([self.fault], {(7, "0xa"), (8, "0xb")}).holds)


class Slopes(unittest.TestCase):
    def test_a_leak_is_seen(self):
        self.assertTrue(flat(samples(per_hour=5), MEMORY).holds)
        self.assertFalse(flat(samples(per_hour=200), MEMORY).holds)

    def test_a_short_run_tells_nothing(self):
        self.assertIsNone(flat(samples(per_hour=200, hours=0), MEMORY).holds)


class Commands(unittest.TestCase):
    def test_a_command_that_failed_is_seen(self):
        self.assertTrue(all_well([]).holds)
        self.assertFalse(all_well(["start cn1 ended with 1"]).holds)


if __name__ == "__main__":
    unittest.main()
