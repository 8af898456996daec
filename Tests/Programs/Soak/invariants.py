"""The invariants of a chain tree. Pure: they judge what `history.py` has read.

A tree is a list of `ChainState`, the root first, in which each chain is the parent of the next. Amounts are in peb, and
addresses and hashes are lowercase hex.
"""

import collections
import itertools
from typing import NamedTuple

from contracts import MAILBOX
from verdict import DETAILS_MAX, Law, counted, nobody_honest_accused

# The default `findSplit` gives all rangers this percentage of a slashed stake.
RANGERS_PERCENT = 25
# The results of the court's `verdict`.
OPEN, UPHELD, REFUTED, FINALIZABLE = 1, 2, 3, 4
# The two proofs that a drill can cause.
DRILL_RULES = ("stateRoot", "E6")
# The kinds of proof that show that a block is invalid.
INVALID_BLOCK_PROOFS = ("EXEC", "BODY")


class Transaction(NamedTuple):
    sender: str
    recipient: str | None
    # 0 if the transaction failed.
    value: int
    fee: int
    fee_payer: str | None = None
    # The part of `fee` that the fee payer paid.
    delegated_fee: int = 0
    events: tuple = ()
    # What it has created as a cheat code. The launcher funds new nodes in this way.
    minted: int = 0


class Block(NamedTuple):
    hash: str
    reward: int = 0
    # The base fee multiplied by the gas used.
    base_fees: int = 0
    transactions: tuple = ()
    # The height and hash of the child's last finalized checkpoint after this block.
    finalized: tuple | None = None
    # How much of the stake of the child's council the registry has slashed in this block.
    slashed_bond: int = 0


class Claim(NamedTuple):
    """A claim in the court."""

    id: int
    is_true: bool
    verdict: int


class ChainState(NamedTuple):
    name: str
    id: int
    # All blocks from the genesis on.
    blocks: list
    # The balances of all accounts, in the genesis and after the last block.
    genesis: dict
    balances: dict
    has_economy: bool = False
    # The proofs that any node has had.
    faults: tuple = ()
    # (height, validator) of every injected fault, and of those that no rollback has undone.
    injected: frozenset = frozenset()
    punishable: frozenset = frozenset()
    # (height, validator) at which a drill may have happened.
    drills: frozenset = frozenset()
    claims: tuple = ()

    @property
    def transactions(self):
        return [transaction for block in self.blocks for transaction in block.transactions]

    def events(self, name, **fields):
        return [
            event for transaction in self.transactions for event in transaction.events
            if event["event"] == name and all(event[key] == value for key, value in fields.items())]


class Probe(NamedTuple):
    """A test message that was sent after `status --check` had reported a healthy network."""

    source: str
    target: str
    delivered: bool
    # True if `status` reported a problem before the deadline, during a failure that the test had caused.
    reported: bool = False


def law(name, evidence, violations):
    return Law(name, not violations, evidence, tuple(violations[:DETAILS_MAX]))


def directions(tree):
    """(source, target) of every link, in both directions."""
    return [pair for parent, child in itertools.pairwise(tree) for pair in ((parent, child), (child, parent))]


def minted(chain):
    return sum(block.reward for block in chain.blocks) + sum(transaction.minted for transaction in chain.transactions)


def burned(chain):
    """What the rules burn: fees, and parts of slashed stakes and of lost deposits."""
    total = 0
    for block in chain.blocks:
        fees = sum(transaction.fee for transaction in block.transactions)
        total += (fees - fees // 2 if chain.has_economy else block.base_fees) + block.slashed_bond
    total -= sum(event["toFinder"] for event in chain.events("WentBack"))
    for event in chain.events("Convicted"):
        total += event["lost"] - event["toFinder"] - event["lost"] * RANGERS_PERCENT // 100
    return total + sum(event["burned"] for event in chain.events("Verdict"))


def supply_is_constant(tree):
    """Requires that no message is in transit. A child then has exactly what its parent holds in escrow."""
    violations = []
    for parent, chain in zip([None, *tree], tree):
        escrow = parent.balances.get(MAILBOX, 0) if parent else 0
        expected = sum(chain.genesis.values()) + escrow + minted(chain) - burned(chain)
        if (found := sum(chain.balances.values())) != expected:
            violations.append(
                f"{chain.name} has {found:,} peb after block {len(chain.blocks) - 1}, {found - expected:+,} from the "
                f"expected amount (escrow {escrow:,}, minted {minted(chain):,}, burned {burned(chain):,})")
    evidence = f"{sum(map(minted, tree)):,} peb minted, {sum(map(burned, tree)):,} burned"
    return law("the supply is constant, apart from minting and burning", evidence, violations)


def expected_balances(chain, tree):
    """What transactions and messages have left each account with. It omits rewards and payments by contracts."""
    balances = collections.Counter(chain.genesis)
    for transaction in chain.transactions:
        balances[transaction.sender] -= transaction.value + transaction.fee - transaction.delegated_fee
        balances[transaction.fee_payer] -= transaction.delegated_fee
        balances[transaction.recipient] += transaction.value
    for source in tree:
        values = {event["number"]: event["value"] for event in source.events("Sent", chain=chain.id)}
        for event in chain.events("Delivered", chain=source.id, succeeded=True):
            balances[event["to"]] += values.get(event["number"], 0)
        sent = {event["number"]: event for event in chain.events("Sent", chain=source.id)}
        for event in chain.events("Returned", chain=source.id):
            if message := sent.get(event["number"]):
                balances[message["from"]] += message["value"]
    return balances


def balances_add_up(tree, users):
    violations = []
    for chain in tree:
        expected = expected_balances(chain, tree)
        violations += [
            f"{user} has {found:,} peb on {chain.name}, {found - expected[user]:+,} from the expected amount"
            for user in sorted(users) if (found := chain.balances.get(user, 0)) != expected[user]]
    transactions = sum(transaction.sender in users for chain in tree for transaction in chain.transactions)
    return law("the users' balances add up", f"{counted(transactions, 'transaction')} by users", violations)


def message_violations(source, target):
    sent = source.events("Sent", chain=target.id)
    messages = {event["number"]: event for event in sent if not event["answers"]}
    deliveries, refunds = collections.defaultdict(list), collections.Counter()
    for event in target.events("Delivered", chain=source.id):
        deliveries[event["number"]].append(event)
    refunds.update(event["number"] for event in source.events("Returned", chain=target.id))
    if [event["number"] for event in sent] != list(range(1, len(sent) + 1)):
        yield "the numbers of the messages are not consecutive"
    for number in sorted({*deliveries, *refunds} - set(messages)):
        yield f"message {number} was delivered or refunded, but not sent"
    for number, message in messages.items():
        found = deliveries[number]
        if len(found) != 1:
            yield f"message {number} was delivered {counted(len(found), 'time')}"
        elif found[0]["to"] != message["to"]:
            yield f"message {number} was sent to {message['to']}, but delivered to {found[0]['to']}"
        elif refunds[number] != (0 if found[0]["succeeded"] else 1):
            result = "succeeded" if found[0]["succeeded"] else "failed"
            yield f"message {number} {result}, and was refunded {counted(refunds[number], 'time')}"


def messages_arrive_once(tree):
    violations = [
        f"from {source.name} to {target.name}: {text}"
        for source, target in directions(tree) for text in message_violations(source, target)]
    delivered = sum(len(chain.events("Delivered", succeeded=True)) for chain in tree)
    refunded = sum(len(chain.events("Returned")) for chain in tree)
    evidence = f"{delivered:,} delivered, {refunded:,} refunded"
    return law("every message is delivered or refunded exactly once", evidence, violations)


def slashing_violations(chain):
    slashed = collections.Counter()
    for transaction in chain.transactions:
        height = next((event["height"] for event in transaction.events if event["event"] == "Convicted"), None)
        slashed.update((height, event["node"]) for event in transaction.events if event["event"] == "StakeLost")
    for (height, node), count in slashed.items():
        if (height, node) not in chain.punishable:
            yield f"{node} was slashed for height {height}, where it has no fault that is in force"
        if count > 1:
            yield f"{node} was slashed {count} times for height {height}"


def refutation_violations(parent, child):
    for event in parent.events("WentBack", child=child.id):
        faulty = {node for height, node in child.injected if height > event["height"]}
        for node in sorted(set(event["guilty"]) - faulty):
            yield f"{node} was slashed, but has no fault after block {event['height']}"
    # The test never makes a whole council misbehave, and never withholds a block.
    for event in parent.events("Frozen", child=child.id):
        yield f"the chain was frozen at block {event['height']}"


def is_drill(fault, drills):
    return fault.rule in DRILL_RULES and len(fault.guilty) == 1 and (fault.height, fault.guilty[0]) in drills


def honest_parties_are_safe(tree):
    violations = []
    for parent, chain in zip([None, *tree], tree):
        faults = [fault for fault in chain.faults if not is_drill(fault, chain.drills)]
        found = [*nobody_honest_accused(faults, chain.injected).details, *slashing_violations(chain)]
        found += refutation_violations(parent, chain) if parent else []
        found += [
            f"the true claim {claim.id} was refuted" for claim in chain.claims
            if claim.is_true and claim.verdict == REFUTED]
        violations += [f"{chain.name}: {text}" for text in found]
    proofs, slashings = sum(len(chain.faults) for chain in tree), sum(len(chain.events("StakeLost")) for chain in tree)
    evidence = f"{counted(proofs, 'proof')}, {counted(slashings, 'slashing')}"
    return law("no honest party is accused or punished", evidence, violations)


def forgery_violations(parent, chain):
    hashes = [block.hash for block in chain.blocks]
    for fault in chain.faults:
        if fault.kind in INVALID_BLOCK_PROOFS and fault.block in hashes[fault.height:fault.height + 1]:
            yield f"the invalid block {fault.height} ({fault.block}) is in the chain"
    for height, hash in sorted({block.finalized for block in parent.blocks if block.finalized} if parent else ()):
        if hashes[height:height + 1] != [hash]:
            yield f"{parent.name} has finalized {hash} as block {height}, which is not in the chain"
    for claim in chain.claims:
        if not claim.is_true and claim.verdict in (UPHELD, FINALIZABLE):
            yield f"the false claim {claim.id} has survived its challenge period"


def no_forgery_is_final(tree):
    violations = [
        f"{chain.name}: {text}" for parent, chain in zip([None, *tree], tree)
        for text in forgery_violations(parent, chain)]
    checkpoints = sum(len({block.finalized for block in chain.blocks} - {None}) for chain in tree)
    claims = sum(not claim.is_true for chain in tree for claim in chain.claims)
    evidence = f"{counted(checkpoints, 'finalized checkpoint')}, {counted(claims, 'false claim')}"
    return law("no forgery is final", evidence, violations)


def healthy_links_work(probes):
    violations = [
        f"`status --check` reported a healthy network, but a message from {probe.source} did not reach {probe.target}"
        for probe in probes if not probe.delivered and not probe.reported]
    evidence = f"{sum(probe.delivered for probe in probes):,} of {counted(len(probes), 'test message')} delivered"
    return law("a healthy network delivers a message on every link", evidence, violations)


def blocks_stay(discarded, rolled_back):
    """`discarded` has the number of blocks that each chain has lost since the last check, by name."""
    violations = [
        f"{name} has discarded {counted(count, 'block')}" for name, count in discarded.items()
        if count and name not in rolled_back]
    return law("only a rollback discards blocks", f"{counted(len(discarded), 'chain')} compared", violations)


def nodes_agree(hashes):
    """`hashes` has the hash that a node has and the one that was judged, by a description of node and block."""
    violations = [f"{where} is {found}, not {judged}" for where, (found, judged) in hashes.items() if found != judged]
    return law("all nodes of a chain have the same blocks", f"{counted(len(hashes), 'node')} compared", violations)
