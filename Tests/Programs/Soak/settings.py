"""The settings of a network, and configurations that cover every pair of them. Pure.

A configuration is a set of names: one from each of `CHOICES`, and any of `SWITCHES`.
"""

import itertools
import random

BEFORE_LONDON = ("berlin", "istanbul")
BEFORE_CANCUN = ("shanghai", "paris", "london", *BEFORE_LONDON)
# The first of each is the default.
CHOICES = (
    ("geth", "anvil", "hardhat", "kaia"), ("timed", "automine", "manual"), ("osaka", "prague", "cancun", *BEFORE_CANCUN),
    ("council-4", "council-1", "council-6"), ("fees", "no-fees"))
SWITCHES = (
    "pruning", "fork", "state-file", "economy", "court", "child", "klaytn", "channels", "plasma", "reserve", "shards", "gateway",
    "blobs")
NAMES = (*itertools.chain(*CHOICES), *SWITCHES)
# The program refuses these pairs at the start. Its error must have the given word.
CONFLICTS = {
    frozenset({one, other}): word for one, others, word in (
        *((hardfork, "economy court channels plasma reserve", "Cancun") for hardfork in BEFORE_CANCUN),
        ("pruning", "economy shards", "prune"),
        ("fork", "economy child shards", "fork"), ("shards", "anvil hardhat automine manual", "interval"),
        ("shards", " ".join(["prague", "cancun", *BEFORE_CANCUN]), "Osaka"),
        ("state-file", "geth kaia", "like"), ("state-file", "economy", "economy"), ("state-file", "shards", "shards"))
    for other in others.split()}
# Each switch adds processes or steps. With more of them, a walk would seldom use each one.
SWITCHES_MAX = 6
CANDIDATES = 2_000
PRUNED_BLOCKS = 16


def ordered(names):
    return [name for name in NAMES if name in names]


def complete(names):
    """Adds the defaults. Only the command `anvil` has state files."""
    names = set(names) | ({"anvil"} if "state-file" in names and not set(names) & set(CHOICES[0]) else set())
    return ordered(names | {choice[0] for choice in CHOICES if not names & set(choice)})


def pairs(names):
    return set(map(frozenset, itertools.combinations(names, 2)))


def allowed_pairs():
    return pairs(NAMES) - CONFLICTS.keys() - set().union(*map(pairs, CHOICES))


def draw(dice):
    names = [dice.choice(choice) for choice in CHOICES]
    for switch in dice.sample(SWITCHES, SWITCHES_MAX):
        if not any(frozenset({switch, name}) in CONFLICTS for name in names):
            names.append(switch)
    return ordered(names)


def covering(seed):
    """Configurations in which every allowed pair occurs. Each is the best of many random ones."""
    dice, missing, chosen = random.Random(f"{seed} settings"), allowed_pairs(), []
    while missing:
        chosen.append(max((draw(dice) for _ in range(CANDIDATES)), key=lambda names: len(pairs(names) & missing)))
        missing -= pairs(chosen[-1])
    return chosen


def chosen(names):
    """The tool profile, mining mode, hardfork, council size and base fee."""
    profile, mining, hardfork, council, fees = (next(name for name in choice if name in names) for choice in CHOICES)
    return profile, mining, hardfork, int(council.removeprefix("council-")), str(10**9 * (fees == "fees"))


def sends_blobs(names):
    """Otherwise, the switch "blobs" only checks that the chain refuses them."""
    return "blobs" in names and not set(names) & set(BEFORE_CANCUN)


def manifest(names, block_time, origin):
    profile, mining, hardfork, council, base_fee = chosen(names)
    optional = {
        "pruning": {"pruneHistory": PRUNED_BLOCKS}, "fork": {"fork": origin}, "economy": {"economy": True}, "shards": {"shards": 2}}
    fields = {
        "council": council, "rangers": 2, "hardfork": hardfork, "baseFeePerGas": base_fee, "accountBalance": "1000000 KLAY",
        "klaytnTransactions": "klaytn" in names or profile == "kaia"}
    fields |= {"blockTime": block_time} if mining == "timed" else {"automine": mining == "automine"}
    fields |= {} if profile == "geth" else {"like": profile}
    return fields | {key: value for name in names for key, value in optional.get(name, {}).items()}


def anvil_options(names, origin):
    """The same for the command `anvil`, which refuses the options that it lacks."""
    profile, _, hardfork, council, base_fee = chosen(names)
    optional = {
        "timed": "--block-time 1", "manual": "--no-mining", "pruning": f"--prune-history {PRUNED_BLOCKS}",
        "fork": f"--fork-url {origin}", "economy": "--economy", "shards": "--shards 2"}
    common = f"--like {profile} --hardfork {hardfork} --validators {council} --base-fee {base_fee} --balance 1000000"
    return " ".join([common, *(optional.get(name, "") for name in names)]).split()
