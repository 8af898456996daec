"""Compares the Python ranger with the program on small samples."""

from python_ranger.sample import load


def test_it_reproduces_the_vectors_of_the_specification():
    load("comparison").check_vectors()


def test_only_a_single_run_gives_up_on_its_node():
    load("comparison").check_retries()


def test_it_starts_at_the_head_of_a_long_chain_with_two_blocks():
    load("comparison").check_start_at_latest()


def test_it_continues_after_blocks_outside_its_scope():
    load("comparison").check_scope()


def test_opcodes_load_and_access_what_the_specification_says():
    load("comparison").check_opcodes(share=0.05)


def test_it_accuses_only_those_who_have_signed_a_fault():
    load("comparison").check_honest_chain(transactions=30, mutations=30, seed=1, blobs=0)


def test_both_accept_a_proof_against_an_added_validator_and_no_invented_one():
    load("authority").check_added_validator(inventions=18)
