"""Compares the Python ranger with the program at length. `pytest -s` prints the counts, and `--seed` varies the input."""

from python_ranger.sample import load

KLAYTN_TYPES = {"execution-without-code", "forged-fee-payer", "no-account-key", "poor-fee-payer", "replaced-key", "wrong-fee-payer", "wrong-fee-ratio"}
CHEAT_CODES = {"contract-as-sender"}
WITHOUT_PROOF = {
    "censorship", "invented-override", "lying-ranger", "silent-proposer", "silent-validator", "too-few-seals", "unsigned-wrong-blob", "withheld-blob"}


def test_each_edge_of_each_opcode_has_the_same_witness():
    load("comparison").check_opcodes(share=1)


def test_it_accuses_nobody_on_an_honest_chain(option):
    load("comparison").check_honest_chain(transactions=2000, mutations=500, seed=option("seed", 1), blobs=30)


def test_both_verifiers_agree_on_the_listed_faults_and_their_mutations(option):
    uncovered = load("comparison").check_listed_faults(mutations=5000, seed=option("seed", 1))
    assert uncovered == (KLAYTN_TYPES | CHEAT_CODES | {"wrong-blob"}, WITHOUT_PROOF), uncovered


def test_both_reject_a_thousand_invented_councils_records_and_geneses():
    load("authority").check_added_validator(inventions=1000)
