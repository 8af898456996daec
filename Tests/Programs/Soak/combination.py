"""What a seed selects for one network of a combined soak test: its features, manifests and operations. Pure."""

import random

from accidents import plan
from operations import OPERATIONS
from solvers import COURT_USERS
from traffic import USERS
from transactions import CONTRACTS, account

FEATURES = ("economy", "court", "child", "grandchild", "klaytn", "council", "votes")
FEATURE_PROBABILITY = 0.7
# The operations that discard blocks are drawn this many times as often as the others.
ROLLBACK_WEIGHT = 3
# Every slashed validator stakes again from the development accounts.
BALANCE = "1000000 KLAY"
EPOCH_BLOCKS = 50


def complete(features):
    """The features in their standard order. A grandchild needs a child."""
    return [name for name in FEATURES if name in features or (name == "child" and "grandchild" in features)]


def draw_features(seed, kinds=()):
    """The result includes the features that the operations `kinds` require."""
    dice = random.Random(f"{seed} features")
    drawn = {name for name in FEATURES if dice.random() < FEATURE_PROBABILITY}
    if "child" not in drawn:
        drawn.discard("grandchild")
    return complete(drawn | {OPERATIONS[kind].feature for kind in kinds})


def possible(kinds, features):
    return [kind for kind in kinds if OPERATIONS[kind].feature in (None, *features)]


def steps(seed, kinds):
    """An endless sequence of (operation, its random generator)."""
    return plan(seed, [kind for kind in kinds for _ in range(ROLLBACK_WEIGHT if OPERATIONS[kind].nests else 1)])


def draw_nested(dice, kinds):
    """The operation for a rollback to discard, or None. Those that leave something on a chain are preferred."""
    kinds = [kind for kind in kinds if not OPERATIONS[kind].nests]
    weights = [
        ROLLBACK_WEIGHT if OPERATIONS[kind].feature or kind in ("recover", "proposal", "conduct") else 1
        for kind in kinds]
    return dice.choices(kinds, weights)[0] if kinds else None


def manifest(seed, features, block_time, child):
    """The manifest of the root, or of the descendant with the name `child`."""
    dice = random.Random(f"{seed} manifest {child}")
    alloc = {address: {"balance": "0", "code": "0x" + code.hex()} for address, code in CONTRACTS.items()}
    common = {"council": 4, "blockTime": block_time, "klaytnTransactions": "klaytn" in features, "alloc": alloc}
    if child:
        return common | {"rangers": dice.choice([1, 2]), "court": False}
    return common | {
        # One of them can challenge and claim while the other one is down.
        "rangers": 2, "accountBalance": BALANCE,
        "alloc": alloc | {account(seed, name).address: BALANCE for name in (*USERS, *COURT_USERS)},
        "economy": "economy" in features and {"epochLength": EPOCH_BLOCKS},
        "court": "court" in features,
        "rangersChallenge": dice.choice(["fallback", True]) if "court" in features else False}
