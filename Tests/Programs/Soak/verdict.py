"""The laws that a network has to keep, whatever happens to it. Pure: it judges what others have collected."""

import collections
import statistics
from typing import NamedTuple

# Processes fill their caches and pools first.
WARM_UP_SECONDS = 600
# A process that has just started takes less than it will.
AGE_MIN_SECONDS = 60
# Over less time a slope says more about the last accident than about the hours to come.
SPAN_MIN_SECONDS = 900
# Samples are taken together by this time; of each the lowest counts, since a peak is no leak.
WINDOW_SECONDS = 60
MEBIBYTE = 1 << 20
DETAILS_MAX = 20


class Block(NamedTuple):
    hash: str
    transactions: tuple


class Fault(NamedTuple):
    """A proven fault, as `node` tells it."""

    id: str
    height: int
    guilty: tuple
    summary: str
    node: str
    kind: str = ""
    rule: str = ""
    block: str | None = None


class Sample(NamedTuple):
    """One node at one moment. `age` is that of its process, all times in seconds."""

    at: float
    node: str
    age: float
    height: int
    memory: int
    files: int
    disk: int


class Law(NamedTuple):
    """`holds` is None where there was too little to judge by."""

    name: str
    holds: bool | None
    evidence: str
    details: tuple = ()


class Limit(NamedTuple):
    """The steepest that the slope of a field of `Sample` may be, in `unit`, each of `scale`."""

    name: str
    field: str
    unit: str
    scale: int
    steepest: float
    # By the hour otherwise.
    by_block: bool = False


def counted(count: int, noun: str) -> str:
    """The count with a noun that agrees with it: "1 block", "1,000 blocks"."""
    return f"{count:,} {noun}{'' if count == 1 else 's'}"


def listed(inclusions: list[tuple[str, int]]) -> str:
    """Pairs of transaction hash and height, as text."""
    return ", ".join(f"{hash} in block {height}" for hash, height in inclusions)


def same_chain(chains):
    """The same hash at every height of every node."""
    first = next(iter(chains))
    forks = []
    for height in range(max(map(len, chains.values()))):
        found = {name: chain[height].hash if height < len(chain) else "missing" for name, chain in chains.items()}
        if len(set(found.values())) > 1:
            forks.append(f"block {height}: " + ", ".join(f"{name} {hash[:10]}" for name, hash in found.items()))
    evidence = f"{counted(len(chains[first]) - 1, 'block')} on {counted(len(chains), 'node')}"
    if forks:
        evidence += f", which differ at {counted(len(forks), 'height')}"
    return Law("every node has the same chain", not forks, evidence, tuple(forks[:DETAILS_MAX]))


def same_state(states):
    """`states` has a list of answers for each node, or a text where it could not answer."""
    mute = [f"{name}: {answer}" for name, answer in states.items() if isinstance(answer, str)]
    groups = collections.defaultdict(list)
    for name, answer in states.items():
        groups[repr(answer)].append(name)
    differ = [] if len(groups) == 1 else [f"a different state on {', '.join(names)}" for names in groups.values()]
    count = len(next(iter(states.values())))
    return Law(
        "every node has the same state", not mute and not differ, f"{counted(count, 'response')} from each of {counted(len(states), 'node')}",
        tuple(mute or differ))


def each_once(slots, chain, befell=lambda sender, nonce, hash, offer: ""):
    """Of what was accepted for one nonce exactly one is in the chain, once; nothing that was to be forgotten is.

    `befell` says what has happened to a missing one.
    """
    places = collections.defaultdict(list)
    for height, block in enumerate(chain):
        for hash in block.transactions:
            places[hash].append(height)
    wrong, lost = [], 0
    for (sender, nonce), slot in sorted(slots.items()):
        found = [(hash, height) for hash in [*slot.accepted, *slot.unsure] for height in places.get(hash, ())]
        back = [(hash, height) for hash in slot.forgotten for height in places.get(hash, ())]
        where = f"sender {sender}, nonce {nonce}"
        if slot.accepted and not found:
            lost += 1
            if lost <= DETAILS_MAX:
                # The last one has taken the place of those before.
                hash, offer = list(slot.accepted.items())[-1]
                wrong.append(f"{where}: {hash} is missing{befell(sender, nonce, hash, offer)}")
        if len(found) > 1:
            wrong.append(f"{where}: included more than once: {listed(found)}")
        if back:
            wrong.append(f"{where}: included again after a rollback discarded it: {listed(back)}")
    accepted = sum(len(slot.accepted) for slot in slots.values())
    replaced = accepted - sum(1 for slot in slots.values() if slot.accepted)
    evidence = f"{accepted:,} accepted, including {counted(replaced, 'replacement')}; {counted(lost, 'nonce')} lost"
    return Law("every accepted transaction is included exactly once", not wrong, evidence, tuple(wrong[:2 * DETAILS_MAX]))


def nobody_honest_accused(faults, told):
    """`told` holds (height, address) of whoever was told to misbehave."""
    wrong = [
        f"{fault.node} has {fault.id[:10]}: {fault.summary}" for fault in faults
        if any((fault.height, address) not in told for address in fault.guilty)]
    evidence = f"{counted(len(faults), 'proof')}, {counted(len(told), 'injected fault')}"
    return Law("no honest validator is accused", not wrong, evidence, tuple(wrong[:DETAILS_MAX]))


def all_well(troubles):
    """`troubles` are the commands and waits that failed."""
    return Law(
        "every command succeeded and every node recovered", not troubles, f"{len(troubles)} failed",
        tuple(troubles[:DETAILS_MAX]))


def slope(points):
    """The median of the slopes between all pairs of points (Theil and Sen): some wild ones do not bend it."""
    pairs = [
        (later - former) / (end - start) for place, (start, former) in enumerate(points)
        for end, later in points[place + 1:] if end > start]
    return statistics.median(pairs) if pairs else 0


def flat(samples, limit):
    """No node takes more and more of something."""
    windows = collections.defaultdict(dict)
    for sample in samples:
        if sample.at >= WARM_UP_SECONDS and sample.age >= AGE_MIN_SECONDS:
            window, value = int(sample.at // WINDOW_SECONDS), getattr(sample, limit.field) / limit.scale
            former = windows[sample.node].get(window)
            if former is None or value < former[1]:
                windows[sample.node][window] = (sample.height if limit.by_block else sample.at / 3600, value)
    slopes = {}
    for node, found in windows.items():
        if (max(found) - min(found)) * WINDOW_SECONDS >= SPAN_MIN_SECONDS:
            # So many points at most that their pairs stay few.
            slopes[node] = slope(sorted(found.values())[::len(found) // 500 + 1])
    every = "per block" if limit.by_block else "per hour"
    name = f"{limit.name} by at most {limit.steepest:,g} {limit.unit} {every}"
    if not slopes:
        return Law(name, None, f"the run is too short to measure this: {(WARM_UP_SECONDS + SPAN_MIN_SECONDS) // 60} minutes are needed")
    steep = [f"{node}: {value:+.1f} {limit.unit} {every}" for node, value in slopes.items() if value > limit.steepest]
    worst = max(slopes, key=slopes.get)
    return Law(name, not steep, f"{slopes[worst]:+.1f} {limit.unit} {every} on {worst}, the highest of all nodes", tuple(steep))
