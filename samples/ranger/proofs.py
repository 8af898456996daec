"""Verifies fault proofs with nothing but the genesis. Each form is a tuple, whose `verify` returns the proven fault."""

from typing import Annotated, NamedTuple, TypeAlias

from claims import ClaimedState
from execution import Execution
from formats import (
    MIB,
    PREPARE,
    PROPOSAL,
    ROUND_CHANGE,
    TRANSACTIONS_MAX,
    VALIDATORS_MAX,
    Block,
    Certificate,
    Council,
    Extension,
    Header,
    Invalid,
    Item,
    Number,
    Record,
    SignedRecord,
    SignedVote,
    Transaction,
    Unverifiable,
    Validator,
    Vote,
    ascends,
    decode,
    encode,
    hash_of,
    parse,
    require,
    to_item,
)
from genesis import Genesis
from rules import Signers, check_body, check_header, check_succession, check_transaction
from state import ParentState, State
from tries import Store, list_root
from votes import Era, conflict, quorum

VERSION: int = 2
BUNDLE_TAG: bytes = b"firetower/fault-bundle/1"
AUTHORIZED_BUNDLE_TAG: bytes = b"firetower/fault-bundle/2"
LINKS_MAX: int = 64
CHANGES_MAX: int = 256
PROOF_BYTES_MAX: int = 16_711_680
WITNESS_BYTES_MAX: int = 12 * MIB
NODES_BYTES_MAX: int = 4 * MIB
POSITION_MAX: int = 2**20
ROUND_MAX: int = 2**32
PAIR, HEADER, BODY, EXECUTION, JUSTIFICATION, FORK, TRANSACTION, BLOB = range(8)

Witness: TypeAlias = Annotated[list[Annotated[bytes, 0, 131_072]], 0, 65_536]
Branch: TypeAlias = Annotated[list[Annotated[bytes, 0, 2 * MIB + 64]], 0, 8]
Votes: TypeAlias = Annotated[list[SignedVote], 0, VALIDATORS_MAX]


class Fault(NamedTuple):
    kind: str
    rule: str
    height: int
    guilty: list[bytes]


def convict(kind: str, rule: str | None, signers: Signers) -> Fault:
    if rule is None:
        raise Invalid("the evidence breaks no rule")
    return Fault(kind, rule, signers.vote.height, signers.addresses)


def require_parent(header: Header, parent: Header, extension: Extension) -> None:
    require(header.parent_hash == extension.last_hash(parent) and extension.is_bound_to(parent), "the parent is not the header's")


def limited_store(items: list[bytes], bytes_max: int) -> Store:
    require(sum(map(len, items)) <= bytes_max, f"nodes and code have more than {bytes_max} bytes")
    return Store(items)


class Accusation(NamedTuple):
    is_proposal: Number
    signed: Item

    def signers(self, era: Era, header: Header) -> Signers:
        if not self.is_proposal:
            certificate = parse(Certificate, self.signed)
            return Signers(certificate.commit, era.signers(header, certificate))
        signed = parse(SignedVote, self.signed)
        require(self.is_proposal == 1 and signed.vote.kind == PROPOSAL, "the accusation is no proposal")
        require(signed.vote.block == hash_of(header), "the proposal is for another block")
        require(era.is_cast(signed, era.committee(signed.vote.height, header.parent_hash)), "the proposal's signature is invalid")
        return Signers(signed.vote, [signed.validator])

    def bound_signers(self, era: Era, header: Header, extension: Extension) -> Signers:
        """Adds the requirements that most forms have."""
        signers = self.signers(era, header)
        require(signers.vote.height == header.number, "the header was signed for another height")
        require(extension.is_bound_to(header), "the extension is not the header's")
        return signers


class PairProof(NamedTuple):
    first: SignedVote
    second: SignedVote

    def verify(self, era: Era) -> Fault:
        first, second = self.first.vote, self.second.vote
        require(self.first.validator == self.second.validator, "the votes are of two validators")
        for signed in self:
            require(era.is_cast(signed, era.council(first.height).validators), "a vote's signature is invalid")
            require(signed.vote.details[:1] != [signed.vote.block], "a proposal is a drill")
        order = [(vote.kind, vote.block, vote.prepared_round, vote.details) for vote in (first, second)]
        require(order[0] < order[1], "the votes do not ascend")
        return convict("PAIR", conflict(first, second), Signers(first, [self.first.validator]))


class HeaderProof(NamedTuple):
    header: Header
    extension: Extension
    accusation: Accusation
    relation: list[Item]

    def verify(self, era: Era) -> Fault:
        if self.relation == [b""]:
            signers = self.accusation.signers(era, self.header)
            require(self.extension.is_bound_to(self.header), "the extension is not the header's")
            require(self.extension.council_hash == era.council(signers.vote.height).hash, "the header names another council")
            return convict("HEADER", check_header(era, self.header, self.extension, signers), signers)
        require(len(self.relation) == 3 and self.relation[0] == b"\x01", "the relation is malformed")
        parent = parse(Header, self.relation[1]), parse(Extension, self.relation[2])
        signers = self.accusation.bound_signers(era, self.header, self.extension)
        require_parent(self.header, *parent)
        return convict("HEADER", check_succession(era, self.header, self.extension, *parent), signers)


class BodyProof(NamedTuple):
    block: Block
    accusation: Accusation

    def verify(self, era: Era) -> Fault:
        header = self.block.header
        signers = self.accusation.signers(era, header)
        require(signers.vote.height == header.number, "the header was signed for another height")
        is_bound = self.block.extension.is_bound_to(header) and header.transactions_root == list_root(self.block.envelopes())
        require(is_bound or signers.vote.details[:1] == [hash_of(self.block)], "nobody has signed this body")
        return convict("BODY", check_body(era.genesis, self.block), signers)


class ExecutionProof(NamedTuple):
    parent: Header
    parent_extension: Extension
    block: Block
    accusation: Accusation
    witness: Witness

    def verify(self, era: Era) -> Fault:
        header, extension = self.block.header, self.block.extension
        signers = self.accusation.bound_signers(era, header, extension)
        require_parent(header, self.parent, self.parent_extension)
        require(not (
            check_header(era, header, extension, signers)
            or check_succession(era, header, extension, self.parent, self.parent_extension)
            or check_body(era.genesis, self.block)
            or any(check_transaction(era.genesis, header, one) for one in self.block.transactions())
        ), "the block is invalid before its execution")
        store = limited_store(self.witness, WITNESS_BYTES_MAX)
        execution = Execution(era.genesis, header, State(ParentState(store, self.parent.state_root)))
        rule = execution.run_block(era, self.block, self.parent_extension)
        store.require_used(self.witness)
        return convict("EXEC", rule, signers)


class Justification(NamedTuple):
    round_changes: Votes
    prepares: Votes

    def justifies(self, proposal: Vote, era: Era, committee: list[Validator]) -> bool:
        def is_quorum(votes: list[SignedVote], kind: int, round: int) -> bool:
            are_valid = all(one.vote[:3] == (kind, proposal.height, round) and era.is_cast(one, committee) for one in votes)
            return are_valid and round <= ROUND_MAX and len({one.validator for one in votes}) == len(votes) >= quorum(committee)

        if not is_quorum(self.round_changes, ROUND_CHANGE, proposal.round):
            return False
        highest = max((one.vote for one in self.round_changes), key=lambda vote: vote.prepared_round)
        if highest.prepared_round < 0:
            return not self.prepares
        blocks = {highest.block, *(one.vote.block for one in self.prepares)}
        return blocks == {proposal.block} and is_quorum(self.prepares, PREPARE, highest.prepared_round)


class JustificationProof(NamedTuple):
    proposal: Item
    header: Header
    extension: Extension
    justification: Justification

    def verify(self, era: Era) -> Fault:
        signers = Accusation(1, self.proposal).bound_signers(era, self.header, self.extension)
        require(signers.vote.details[1:] == [hash_of(self.justification)], "the proposer has not signed this justification")
        require(self.extension.council_hash == era.council(self.header.number).hash, "the header names another council")
        committee = era.committee(self.header.number, self.header.parent_hash)
        require(not self.justification.justifies(signers.vote, era, committee), "the proposal is justified")
        return convict("JUSTIFICATION", "justification", signers)


class SealedHeader(NamedTuple):
    header: Header
    certificate: Certificate

    def signers(self, era: Era) -> set[bytes]:
        require(self.certificate.height == self.header.number, "the header was sealed for another height")
        return set(era.signers(self.header, self.certificate))


class ForkProof(NamedTuple):
    first: SealedHeader
    second: SealedHeader
    votes: Votes

    def verify(self, era: Era) -> Fault:
        height = self.first.header.number
        require(height == self.second.header.number, "the headers have different numbers")
        require(hash_of(self.first.header) < hash_of(self.second.header), "the headers do not ascend")
        earlier, later = sorted([self.first, self.second], key=lambda side: side.certificate.round)
        earlier_signers, later_signers, commit = earlier.signers(era), later.signers(era), earlier.certificate.commit
        if commit.round == later.certificate.round:
            require(not self.votes, "a fork within one round has votes")
            return Fault("FORK", "fork", height, sorted(earlier_signers & later_signers))
        guilty = [signed.validator for signed in self.votes]
        require(ascends(guilty) and set(guilty) <= earlier_signers, "the voters are not sorted signers of the earlier round")
        for signed in self.votes:
            require(era.is_cast(signed, era.council(height).validators), "a vote's signature is invalid")
            require(conflict(commit, signed.vote) or conflict(signed.vote, commit), "a vote does not conflict with its seal")
        return Fault("FORK", "fork", height, guilty)


class TransactionProof(NamedTuple):
    header: Header
    extension: Extension
    accusation: Accusation
    position: Number
    branch: Branch

    def open(self, era: Era) -> tuple[Signers, Transaction]:
        signers, store = self.accusation.bound_signers(era, self.header, self.extension), Store(self.branch)
        require(self.position < TRANSACTIONS_MAX, "the transaction's position is too high")
        envelope = store.get(self.header.transactions_root, encode(self.position))
        store.require_used(self.branch)
        return signers, Transaction(envelope)

    def verify(self, era: Era) -> Fault:
        signers, transaction = self.open(era)
        return convict("BODY", check_transaction(era.genesis, self.header, transaction), signers)


class StepProof(NamedTuple):
    """Form 6 with ten items, of which `subject` has the first five."""

    subject: TransactionProof
    parent: Header
    parent_extension: Extension
    witness: Witness
    positions: Annotated[list[Number], 0, 65_536]
    nodes: Annotated[list[Annotated[bytes, 0, 131_200]], 0, 131_072]

    def verify(self, era: Era) -> Fault:
        header, extension = self.subject.header, self.subject.extension
        signers, transaction = self.subject.open(era)
        require_parent(header, self.parent, self.parent_extension)
        require(not (
            check_header(era, header, extension, signers)
            or check_succession(era, header, extension, self.parent, self.parent_extension)
            or check_transaction(era.genesis, header, transaction)
        ), "the block is invalid before its execution")
        require(ascends([*self.positions, POSITION_MAX + 1]), "the positions do not ascend, or are too high")
        nodes, store = limited_store(self.nodes, NODES_BYTES_MAX), limited_store(self.witness, WITNESS_BYTES_MAX)
        proven = {position: nodes.get(extension.access_list_root, encode(position)) for position in self.positions}
        nodes.require_used(self.nodes)
        claimed = ClaimedState(store, self.parent.state_root, self.subject.position + 1, proven)
        rule = claimed.run(era.genesis, header, transaction)
        store.require_used(self.witness)
        require(claimed.used_positions == proven.keys(), "a position of the access list is unused")
        return convict("EXEC", rule, signers)


class CouncilChange(NamedTuple):
    sealed: SealedHeader
    extension: Extension

    def apply(self, era: Era) -> None:
        height, council = self.sealed.header.number, Council(self.extension.next_council or [])
        require(max(era.first_height, *era.councils) <= height < 2**64 - 1, "the history does not ascend")
        require(self.extension.is_bound_to(self.sealed.header), "an extension of the history is not its header's")
        require(council.hash != era.council(height).hash, "a block of the history keeps the council")
        self.sealed.signers(era)
        era.councils[height + 1] = council
        era.history.append(self)


class Link(NamedTuple):
    """A signed recovery record, after the changes of the council since the link before it."""

    history: Annotated[list[CouncilChange], 0, CHANGES_MAX]
    signed: SignedRecord


def is_authorized(era: Era, authority: list[Link]) -> bool:
    """Whether the links lead from the genesis to the era's record."""
    if not authority or sum(len(link.history) for link in authority) > CHANGES_MAX:
        return False
    before = Era(era.genesis)
    for history, (record, seals) in authority:
        try:
            for change in history:
                change.apply(before)
        except Invalid:
            return False
        after = Era(era.genesis, record)
        keeps_council = after.council(after.first_height).hash == before.council(after.first_height).hash
        if not keeps_council and not before.authorizes(after, seals):
            return False
        before = after
    return before.identity == era.identity


class Bundle(NamedTuple):
    tag: bytes
    proof: list[Item]
    genesis: Annotated[list[Item], 0, 1]
    history: Annotated[list[CouncilChange], 0, CHANGES_MAX]
    authority: Annotated[list[Link], 0, LINKS_MAX] | None = None


class Proof(NamedTuple):
    version: Number
    form: Number
    evidence: list[Item]
    record: Record | None = None


Evidence: TypeAlias = PairProof | HeaderProof | BodyProof | ExecutionProof | JustificationProof | ForkProof | TransactionProof
FORMS: dict[int, type[Evidence]] = {
    PAIR: PairProof, HEADER: HeaderProof, BODY: BodyProof, EXECUTION: ExecutionProof, JUSTIFICATION: JustificationProof,
    FORK: ForkProof, TRANSACTION: TransactionProof}


class Conviction(NamedTuple):
    """A fault, the era whose council has judged it, and its proof without a bundle."""

    fault: Fault
    era: Era
    proof: bytes
    authority: list[Link]

    @property
    def council_source(self) -> str:
        return self.era.council_source(self.fault.height)

    @property
    def guilty_in_trusted_council(self) -> bool:
        """Anybody can write a recovery record that names their own keys."""
        trusted = {one.address for one in self.era.genesis.council.validators}
        return self.council_source != "recoveryRecord" or set() < set(self.fault.guilty) <= trusted or is_authorized(self.era, self.authority)


def verify(genesis: Genesis, data: bytes) -> Conviction:
    """Takes a proof or a bundle. Raises `Invalid` or `Unverifiable` unless it proves a fault."""
    require(len(data) <= 3 * PROOF_BYTES_MAX, "the file is too large")
    items, history, authority = parse(list[Item], decode(data)), list[CouncilChange](), list[Link]()
    if items[:1] in ([BUNDLE_TAG], [AUTHORIZED_BUNDLE_TAG]):
        tag, items, included, history, links = parse(Bundle, items)
        require((links is None) == (tag == BUNDLE_TAG), "the bundle's items do not match its version")
        authority = links or []
        require(all(encode(one) == genesis.encoded for one in included), "the bundle has another genesis")
    proof = encode(items)
    require(len(proof) <= PROOF_BYTES_MAX, "the proof is too large")
    if items[1:2] == [to_item(PAIR)]:
        items[2:4] = [items[2:4]]
    version, form, evidence, record = parse(Proof, items)
    require(version == VERSION and form <= BLOB, f"version {version} with form {form} is unknown")
    era = Era(genesis, record)
    for change in history:
        change.apply(era)
    if form == BLOB:
        raise Unverifiable("a proof of a wrong blob needs KZG verification")
    if form == TRANSACTION and len(evidence) > 5:
        return Conviction(parse(StepProof, [evidence[:5], *evidence[5:]]).verify(era), era, proof, authority)
    parsed: Evidence = parse(FORMS[form], evidence)
    return Conviction(parsed.verify(era), era, proof, authority)
