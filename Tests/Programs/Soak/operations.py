"""The operations of a combined soak test. Each takes the run and its own random generator, and returns what it did."""

import contextlib
import shutil
import time
from collections.abc import Callable
from typing import NamedTuple

import accidents
from accidents import PROPOSAL_FAULTS, SEALED_FAULTS, LeftOut
from contracts import REWARDS, view
from testbed import Trouble
from transactions import GWEI
from tree import DEADLINE_SECONDS

KLAYTN_FAULTS = ("wrong-fee-payer", "forged-fee-payer", "replaced-key")
# Silence has no proof, and the other faults of conduct get a node banned for a minute.
PROVABLE_CONDUCT = ("equivocating-proposer", "double-commit", "amnesia", "unjustified-proposal")
# The pause before the next action, so that it finds claims, refutations and messages at any stage.
PAUSE_SECONDS = (0, 6)
# A drill waits for the validator's previous one, and is announced again if it misses its height.
DRILL_BLOCKS = 120
SNAPSHOT = "soak"
# The users offer a fee of 50 gwei.
VOTES = {
    "kip71.lowerboundbasefee": (0, GWEI, 25 * GWEI), "block.gaslimit": (30_000_000, 60_000_000, 90_000_000),
    "reward.mintingamount": (0, 10**18 + 7, 96 * 10**17), "reward.ratio": ("34/54/12", "50/20/30")}


class Stage(accidents.Stage):
    """Lets the failures of `accidents.py` act on one chain of the tree."""

    notice = "120s"

    def __init__(self, run, chain):
        super().__init__(chain, None, None, chain.witness)
        self.run = run

    def last(self, dice):
        super().last(dice)
        self.run.probe_during_failure()

    def down(self, *names):
        self.testbed.absent = frozenset(names)


def pause(dice):
    time.sleep(dice.uniform(*PAUSE_SECONDS))


def on_any_chain(accident):
    def operation(run, dice):
        stage = Stage(run, dice.choice(run.tree.chains))
        detail = accident(stage, dice)
        stage.down()
        return f"{stage.testbed.label}: {detail}"

    return operation


def restart_tree(run, dice):
    run.tree.root.do("down")
    run.tree.root.do("up")
    return "down, up"


def kill_tree(run, dice):
    nodes = [(chain, name) for chain in run.tree.chains for name in chain.names()]
    for chain, name in dice.sample(nodes, len(nodes)):
        chain.do("kill", name)
    run.tree.root.do("up")
    return f"{len(nodes)} nodes"


def large_blocks(run, dice):
    chain = dice.choice(run.tree.chains)
    with run.traffic.flooding(chain):
        time.sleep(3)
    return chain.label


def vote(run, dice):
    name = dice.choice(sorted(VOTES))
    # A child chain has no fees and no rewards.
    chain = dice.choice(run.tree.chains) if name == "block.gaslimit" else run.tree.root
    value = dice.choice(VOTES[name])
    chain.do("vote", name, str(value))
    return f"{chain.label}: {name} {value}"


def task(run, dice):
    return run.solvers.post(dice)


def drill(run, dice):
    """Either completes a drill, or starts one and restarts its validator."""
    root = run.tree.root
    address, name = dice.choice(sorted(root.validators().items(), key=lambda item: item[1]))
    root.drills |= {(height, address) for height in range(run.rollback_floor, root.head() + DRILL_BLOCKS)}
    if dice.random() < 0.5:
        found = root.command("drill", name)
        # On a busy machine the rangers can be too late, which the command reports with code 1 and no error.
        if found.returncode not in (0, 1) or (found.returncode and found.stderr):
            raise Trouble(f"`drill {name}` exited with code {found.returncode}: {found.stderr.strip()}")
        return f"{name}, not flagged in time" if found.returncode else name
    root.ask(root.url(name)).ask("testnet_drill")
    pause(dice)
    root.do("restart", name)
    return f"{name}, restarted"


def inject(run, chain, dice, faults, *level):
    """Injects one of `faults`, with the given probability into a large block."""
    if not chain.has_full_council():
        raise LeftOut("a validator has just left the council")
    faults = [fault for fault in faults if "klaytn" in run.features or fault not in KLAYTN_FAULTS]
    head, is_large = chain.head(), dice.random() < 1 / 3
    if int(chain.read(*view(REWARDS, head, "blockReward")), 16) == 0:
        faults = [fault for fault in faults if fault != "wrong-reward"]
    with run.traffic.flooding(chain if is_large else None):
        try:
            fault = accidents.inject(Stage(run, chain), dice, faults, "--height", "+4", *level)
        finally:
            chain.punishable |= {(height, node) for height, node in chain.witness.told if height > head}
    return f"{chain.label}: {fault}{' in a large block' * is_large}"


def proposal(run, dice):
    return inject(run, dice.choice(run.tree.chains), dice, PROPOSAL_FAULTS, "--level", "P")


def conduct(run, dice):
    return inject(run, dice.choice(run.tree.chains), dice, PROVABLE_CONDUCT)


def child_fault(run, dice):
    """A child's quorum seals an invalid block or a fork. Its parent has to roll it back without any command."""
    chain = dice.choice(run.tree.chains[1:])
    run.rolled_back |= {other.label for other in [chain, *run.tree.descendants(chain)]}
    return inject(run, chain, dice, SEALED_FAULTS)


@contextlib.contextmanager
def rolling_back(run, dice, height):
    """Surrounds a rollback that keeps the root's block `height`. Half of the time a node misses it; yields which."""
    tree = run.tree
    run.rolled_back |= {chain.label for chain in tree.chains}
    chain, role, is_absent = dice.choice(tree.chains), dice.choice(["council", "ranger"]), dice.random() < 0.5
    # A council that is not at full strength, or is about to be slashed, needs all its validators.
    has_faults = any(at > run.rollback_floor for at, _ in tree.root.punishable)
    if chain is tree.root and (has_faults or not chain.has_full_council() or not chain.has_full_council(height + 1)):
        role = "ranger"
    name = dice.choice(chain.names(role))
    if is_absent:
        chain.absent = frozenset([name])
        chain.do("kill", name)
    yield f", without {name} of {chain.label}" * is_absent
    if is_absent:
        chain.do("start", name)
        chain.absent = frozenset()


def undo_faults(root, height):
    """A fault in a discarded block must not be punished any more."""
    root.punishable -= {(at, node) for at, node in root.punishable if at > height + 1}


def nested(run, dice):
    """Performs the operation that a rollback then discards, completely or in part."""
    kind, detail = run.perform_nested(dice)
    pause(dice)
    return kind, f"{kind} ({detail})" if kind else "traffic"


def after_rollback(run, kind, height):
    undo_faults(run.tree.root, height)
    if kind == "rangers":
        # The manual prescribes this if the registration of a ranger was discarded.
        run.tree.root.do("up")


def recover(run, dice):
    root, keep = run.tree.root, dice.random() < 0.5
    height, fault = root.head(), inject(run, root, dice, SEALED_FAULTS)
    pause(dice)
    with rolling_back(run, dice, height) as absent:
        root.do("recover", *["--keep-validators"] * keep)
    return f"{fault}{', --keep-validators' * keep}{absent}"


def revert(run, dice):
    root = run.tree.root
    snapshot = root.read("evm_snapshot")
    height = root.head()
    kind, detail = nested(run, dice)
    with rolling_back(run, dice, height) as absent:
        url = dice.choice(root.present())["rpcUrl"]
        if run.patient_callers(url).ask("evm_revert", snapshot) is not True:
            raise Trouble(f"evm_revert({snapshot}) did not roll back")
    after_rollback(run, kind, height)
    return f"to {height} after {detail}{absent}"


def rewind(run, dice):
    root, keep, fraction = run.tree.root, dice.random() < 0.5, dice.random()
    kind, detail = nested(run, dice)
    root.settle(blocks=1, patience=DEADLINE_SECONDS)
    head = root.head()
    height = run.rollback_floor + int(fraction * (head - run.rollback_floor))
    with rolling_back(run, dice, height) as absent:
        root.do("rollback", str(height), *["--keep-transactions"] * keep)
    after_rollback(run, kind, height)
    return f"from {head} to {height}{', --keep-transactions' * keep} after {detail}{absent}"


def snapshot(run, dice):
    root = run.tree.root
    root.do("snapshot", "save", SNAPSHOT)
    height = root.head()
    _, detail = nested(run, dice)
    run.rolled_back |= {chain.label for chain in run.tree.chains}
    root.do("snapshot", "restore", SNAPSHOT)
    run.tree.refresh()
    undo_faults(root, height)
    shutil.rmtree(root.directory / "snapshots" / SNAPSHOT)
    return f"to {height} after {detail}"


class Operation(NamedTuple):
    perform: Callable
    # The feature that it requires.
    feature: str | None = None
    # Whether it performs another operation first, and then rolls back.
    nests: bool = False


OPERATIONS = {
    "revert": Operation(revert, nests=True),
    "rewind": Operation(rewind, nests=True),
    "snapshot": Operation(snapshot, nests=True),
    "recover": Operation(recover),
    "child-fault": Operation(child_fault, "child"),
    "proposal": Operation(proposal),
    "conduct": Operation(conduct),
    "drill": Operation(drill, "economy"),
    "task": Operation(task, "court"),
    "vote": Operation(vote, "votes"),
    "members": Operation(on_any_chain(accidents.members), "council"),
    "rangers": Operation(on_any_chain(accidents.rangers), "council"),
    "large-blocks": Operation(large_blocks),
    "restart-tree": Operation(restart_tree),
    "kill-tree": Operation(kill_tree),
    **{
        kind: Operation(on_any_chain(accidents.ACCIDENTS[kind]))
        for kind in ("kill", "restart", "pause", "resync", "kill-all", "halves", "alone", "delay")},
}
