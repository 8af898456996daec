"""What happens to the network: each accident is caused, lasts a while, and is undone again."""

import contextlib
import json
import pathlib
import random
import shutil
import time

from support.disk import DATA_BYTES_MAX, byte_count, can_mount, fill, small_disk
from testbed import Trouble

# How long an accident lasts, in seconds: longer than a round of the council, shorter than a coffee.
LASTS = (1, 8)
SEALED_FAULTS = (
    "wrong-state-root", "bad-transaction-signature", "nonce-replay", "overspend", "wrong-reward", "hidden-mint",
    "wrong-storage-write", "wrong-fee-payer", "forged-fee-payer", "replaced-key", "fork", "cross-round-fork")
PROPOSAL_FAULTS = (
    "wrong-state-root", "wrong-transactions-root", "bad-transaction-signature", "nonce-replay", "overspend",
    "wrong-reward", "hidden-mint", "wrong-proposer", "wrong-storage-write", "wrong-fee-payer", "forged-fee-payer",
    "replaced-key")
CONDUCT_FAULTS = (
    "equivocating-proposer", "double-commit", "amnesia", "silent-validator", "silent-proposer", "unjustified-proposal",
    "lying-ranger", "too-few-seals")


class LeftOut(Exception):
    """This accident cannot take place here and now, and why."""


class Stage:
    """Where accidents take place."""

    # How long nodes may take to detect an injected fault.
    notice = "15s"

    def __init__(self, testbed, load, watch, witness):
        self.testbed, self.load, self.watch, self.witness = testbed, load, watch, witness

    def last(self, dice):
        """Lets the accident go on for a while."""
        time.sleep(dice.uniform(*LASTS))

    def down(self, *names):
        self.watch.silenced = frozenset(names)

    def pick(self, dice, role=None):
        return dice.choice(self.testbed.names(role))


def end(stage, dice, how):
    name = stage.pick(dice)
    stage.testbed.do(how, name)
    stage.down(name)
    stage.last(dice)
    stage.testbed.do("start", name)
    return name


def kill(stage, dice):
    return end(stage, dice, "kill")


def stop(stage, dice):
    return end(stage, dice, "stop")


def restart(stage, dice):
    name = stage.pick(dice)
    stage.testbed.do("restart", name)
    return name


def pause(stage, dice):
    name = stage.pick(dice)
    stage.down(name)
    stage.testbed.do("pause", name)
    stage.last(dice)
    stage.testbed.do("resume", name)
    return name


def kill_all(stage, dice):
    names = stage.testbed.names()
    dice.shuffle(names)
    for name in names:
        stage.testbed.do("kill", name)
    stage.testbed.do("up")
    return "all nodes"


def resync(stage, dice):
    name = stage.pick(dice)
    stage.testbed.do("resync", name)
    return name


def halves(stage, dice):
    """No side has a quorum, so nothing is sealed until the partition ends."""
    council, rangers = stage.testbed.names("council"), stage.testbed.names("ranger")
    dice.shuffle(council)
    dice.shuffle(rangers)
    sides = [",".join(council[side::2] + rangers[side::2]) for side in (0, 1)]
    stage.testbed.do("partition", sides[0], "/", sides[1])
    stage.last(dice)
    stage.testbed.do("heal")
    return " / ".join(sides)


def alone(stage, dice):
    name = stage.pick(dice)
    others = ",".join(other for other in stage.testbed.names() if other != name)
    stage.testbed.do("partition", name, "/", others)
    stage.last(dice)
    stage.testbed.do("heal")
    return name


def delay(stage, dice):
    links = dice.choice(["all", stage.pick(dice)])
    milliseconds = dice.randint(20, 400)
    stage.testbed.do("delay", links, f"{milliseconds}ms", "--jitter", f"{milliseconds // 2}ms")
    stage.last(dice)
    stage.testbed.do("heal")
    return f"{links}, {milliseconds} ms"


def loss(stage, dice):
    """The launcher has no command for it."""
    percent, seed = dice.randint(2, 30), dice.randrange(1 << 32)
    nodes = stage.testbed.nodes
    for node in nodes:
        links = [{"node": other["address"], "loss": hex(percent)} for other in nodes if other != node]
        stage.testbed.ask(node["rpcUrl"]).ask("testnet_setLinks", links, hex(seed))
    stage.last(dice)
    stage.testbed.do("heal")
    return f"{percent}%"


def full_disk(stage, dice):
    if not can_mount():
        raise LeftOut("this machine does not allow mounting a file system")
    name = stage.pick(dice)
    data = pathlib.Path(stage.testbed.path, name, "data")
    if byte_count(data) > DATA_BYTES_MAX:
        raise LeftOut("the node's data is too large for a RAM disk")
    stage.down(name)
    stage.testbed.do("stop", name)
    with small_disk(data):
        try:
            stage.testbed.do("start", name)
            filler = data.parent / "data" / "filler"
            fill(filler)
            stage.last(dice)
            url = stage.testbed.url(name)
            # It waits for room, but it has to answer.
            stage.testbed.ask(url).ask("eth_blockNumber")
            filler.unlink()
            stage.testbed.settle()
        finally:
            stage.testbed.do("stop", name)
    stage.testbed.do("start", name)
    return name


def members(stage, dice):
    """Somebody joins the council, then somebody leaves it, so that it keeps its size."""
    return change(stage, dice, "council")


def rangers(stage, dice):
    return change(stage, dice, "ranger")


def change(stage, dice, role):
    before = stage.testbed.names()
    stage.testbed.do("add", role)
    stage.testbed.refresh()
    new = next(name for name in stage.testbed.names() if name not in before)
    stage.last(dice)
    leaves = stage.pick(dice, role)
    stage.testbed.do("remove", leaves)
    stage.testbed.refresh()
    return f"{new} joined, {leaves} left"


@contextlib.contextmanager
def absent(stage, dice, role=None):
    """Every other time a node misses what happens meanwhile, and has to follow. Tells who, in words."""
    if dice.random() < 0.5:
        yield ""
        return
    name = stage.pick(dice, role)
    stage.testbed.do("kill", name)
    stage.down(name)
    yield f", without {name}"
    stage.testbed.do("start", name)


def rewind(stage, dice):
    """Back by some blocks; what they held waits again."""
    head = max(height or 0 for height, _ in stage.testbed.heads().values())
    height = max(1, head - dice.randint(1, 8))
    council = stage.testbed.ask(stage.testbed.nodes[0]["rpcUrl"]).ask("klay_getCouncil", hex(height + 1))
    # After `recover` the council was small for some blocks: there nobody of it can be missing.
    with absent(stage, dice, None if len(council) > 3 else "ranger") as missing:
        stage.testbed.do("rollback", str(height), "--keep-transactions")
    return f"from {head} to {height}{missing}"


def forgetting(stage, dice, remember, go_back):
    """Goes back to a moment at which nothing waited, and forgets all since."""
    with stage.load.held():
        if stuck := stage.load.drain():
            raise LeftOut(f"transactions are stuck in the pool, from senders {', '.join(map(str, sorted(stuck)))}")
        remembered = remember()
        stage.load.ledger.mark()
    stage.last(dice)
    with stage.load.held():
        missing = go_back(remembered)
        # Whoever has still to follow would call the next nonces too low.
        stage.testbed.settle()
        stage.load.begin_anew()
    return f"{remembered}{missing}"


def revert(stage, dice):
    """As contract tests do it."""

    def ask(*words):
        running = [name for name in stage.testbed.names() if name not in stage.watch.silenced]
        return stage.testbed.ask(stage.testbed.url(dice.choice(running))).ask(*words)

    def go_back(snapshot):
        with absent(stage, dice) as missing:
            if ask("evm_revert", snapshot) is not True:
                raise Trouble(f"evm_revert({snapshot}) did not roll back")
        return missing

    return forgetting(stage, dice, lambda: ask("evm_snapshot"), go_back)


def snapshot(stage, dice):
    """The whole network, with what its nodes have on disk."""
    name = "soak"

    def save():
        stage.testbed.do("snapshot", "save", name)
        return name

    def restore(_):
        stage.testbed.do("snapshot", "restore", name)
        stage.testbed.refresh()
        return ""

    try:
        return forgetting(stage, dice, save, restore)
    finally:
        shutil.rmtree(pathlib.Path(stage.testbed.path, "snapshots", name), ignore_errors=True)


def inject(stage, dice, faults, *level):
    fault = dice.choice(faults)
    found = stage.testbed.command(
        "inject", fault, *level, "--wait", stage.notice, "--seed", str(dice.randrange(1000)), "--json")
    stage.witness.listen()
    if "this ranger has no peers" in found.stderr:
        raise LeftOut("the ranger is still banned for its previous false report")
    if found.returncode not in (0, 1, 2) or not found.stdout:
        raise Trouble(f"inject {fault} exited with code {found.returncode}: {found.stderr.strip()}")
    answer = json.loads(found.stdout)
    if answer["didNotHappen"]:
        raise LeftOut(f"{fault} did not happen: {answer['didNotHappen']}")
    if found.returncode:
        raise Trouble(f"inject {fault}: detected: {answer['noticed']}, false accusations: {answer['wrongAccusations']}")
    return fault


def proposal(stage, dice):
    return inject(stage, dice, PROPOSAL_FAULTS, "--level", "P")


def conduct(stage, dice):
    return inject(stage, dice, CONDUCT_FAULTS)


def sealed(stage, dice):
    """A bad block with a quorum, or two; then the way out, with or without those who signed."""
    fault, keep = inject(stage, dice, SEALED_FAULTS), dice.random() < 0.5
    with absent(stage, dice, "ranger") as missing:
        stage.testbed.do("recover", *["--keep-validators"] * keep)
    if keep:
        return f"{fault}, recover --keep-validators{missing}"
    seats = stage.testbed.ask(stage.testbed.nodes[0]["rpcUrl"]).ask("klay_getCouncil", "latest")
    unseated = [
        node["name"] for node in stage.testbed.nodes
        if node["role"] == "council" and node["address"].lower() not in [seat.lower() for seat in seats]]
    for name in unseated:
        stage.testbed.do("add", "validator", name)
    stage.testbed.refresh()
    return f"{fault}, recover removed {', '.join(unseated) or 'no validator'}{missing}"


ACCIDENTS = {
    "kill": kill, "stop": stop, "restart": restart, "pause": pause, "kill-all": kill_all, "resync": resync,
    "halves": halves, "alone": alone, "delay": delay, "loss": loss, "full-disk": full_disk, "members": members,
    "rangers": rangers, "rewind": rewind, "revert": revert, "snapshot": snapshot, "proposal": proposal,
    "conduct": conduct, "sealed": sealed,
}


def plan(seed, kinds):
    """Accidents without end: each kind once, then each once more in another order. Returns (kind, its own dice)."""
    dice, number = random.Random(f"{seed} accidents"), 0
    while True:
        for kind in dice.sample(kinds, len(kinds)):
            number += 1
            yield kind, random.Random(f"{seed} accident {number}")
