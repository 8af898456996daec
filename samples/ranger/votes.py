"""Who may vote at a height, which signatures count, and which votes conflict."""

from ethereum.crypto.elliptic_curve import SECP256R1N, secp256r1_verify
from ethereum.exceptions import InvalidSignatureError

from formats import (
    COMMIT,
    PREPARE,
    PROPOSAL,
    ROUND_CHANGE,
    Certificate,
    Council,
    Header,
    Record,
    Seal,
    SignedVote,
    Validator,
    Vote,
    ascends,
    halves,
    hash_of,
    keccak,
    require,
)
from genesis import Genesis


def is_signed(public_key: bytes, digest: bytes, signature: bytes) -> bool:
    r, s = halves(signature)
    try:
        secp256r1_verify(r, s, *halves(public_key), digest)
    except InvalidSignatureError:
        return False
    return s <= int(SECP256R1N) // 2


def quorum(validators: list[Validator]) -> int:
    return len(validators) if len(validators) < 4 else (2 * len(validators) + 2) // 3


def proposer(committee: list[Validator], height: int, round: int) -> Validator:
    return committee[(height + round) % len(committee)]


def seed(parent_hash: bytes, height: int) -> bytes:
    return keccak(parent_hash + height.to_bytes(8, "big"))


class Era:
    """The chain since its genesis, or since a recovery record."""

    def __init__(self, genesis: Genesis, record: Record | None = None) -> None:
        self.genesis: Genesis = genesis
        self.record: Record | None = record
        self.number: int = record.era if record else 0
        self.first_height: int = record.height + 1 if record else 1
        self.identity: bytes = genesis.hash
        # By the first height at which each is in force.
        self.councils: dict[int, Council] = {0: genesis.council}
        # The sealed headers that have changed the council, as a bundle lists them.
        self.history: list[object] = []
        # The links that lead from the genesis to the record, as a bundle lists them.
        self.authority: list[object] = []
        if record:
            self.identity = hash_of([b"firetower/continuation/1", genesis.rules.chain_id, genesis.hash, record])
            self.councils[self.first_height] = Council(record.council)

    def through(self, height: int) -> "Era":
        """A copy without the changes of the council that the blocks above `height` have made."""
        era = Era(self.genesis, self.record)
        era.councils = {start: council for start, council in self.councils.items() if start <= height + 1}
        era.history, era.authority = self.history[:sum(start > self.first_height for start in era.councils)], self.authority
        return era

    def record_starting(self, height: int) -> Record | None:
        return self.record if height == self.first_height else None

    def council(self, height: int) -> Council:
        return self.councils[max(start for start in self.councils if start <= height)]

    def council_source(self, height: int) -> str:
        if self.record and height >= self.first_height:
            return "recoveryRecord"
        return "genesis" if self.council(height) is self.genesis.council else "history"

    def committee(self, height: int, parent_hash: bytes) -> list[Validator]:
        council = self.council(height)
        members, word = list(council.validators), seed(parent_hash, height)
        size = min(len(members), council.committee_size or self.genesis.rules.committee_size_max)
        for position in range(size):
            other = position + int.from_bytes(word[:8], "big") % (len(members) - position)
            members[position], members[other] = members[other], members[position]
            word = keccak(word)
        return sorted(members[:size], key=lambda one: one.address)

    def digest(self, vote: Vote) -> bytes:
        identity = self.identity if vote.height >= self.first_height else self.genesis.hash
        return hash_of([b"firetower/vote/2", self.genesis.rules.chain_id, identity, *vote])

    def is_cast(self, signed: SignedVote, voters: list[Validator]) -> bool:
        keys = [one.public_key for one in voters if one.address == signed.validator]
        return any(is_signed(key, self.digest(signed.vote), signed.signature) for key in keys)

    def signers(self, header: Header, certificate: Certificate) -> list[bytes]:
        """Requires a valid certificate for the header's hash."""
        committee = self.committee(certificate.height, header.parent_hash)
        signers = [seal.validator for seal in certificate.seals]
        require(certificate.block == hash_of(header), "the certificate is for another block")
        require(ascends(signers) and len(signers) >= quorum(committee), "the seals are not a sorted quorum")
        for seal in certificate.seals:
            require(self.is_cast(SignedVote(certificate.commit, *seal), committee), "a seal is invalid")
        return signers

    def authorizes(self, successor: "Era", seals: list[Seal]) -> bool:
        def has_sealed(key: bytes) -> bool:
            return any(seal.validator == keccak(key)[12:] and is_signed(key, successor.identity, seal.signature) for seal in seals)

        validators = self.council(successor.first_height).validators
        votes = sum(has_sealed(one.public_key) for one in validators)
        return votes >= quorum(validators) or any(map(has_sealed, self.genesis.recovery_keys))


def conflict(first: Vote, second: Vote) -> str | None:
    """The rule that a validator breaks by signing both votes."""
    kinds, blocks_differ = (first.kind, second.kind), first.block != second.block
    if first.height != second.height:
        return None
    if kinds == (COMMIT, ROUND_CHANGE):
        denies = second.prepared_round < first.round or (second.prepared_round == first.round and blocks_differ)
        return "E4" if second.round > first.round and denies else None
    details_differ = any(one != other for one, other in zip(first.details, second.details))
    if first.round != second.round or not (blocks_differ or details_differ):
        return None
    return {
        (COMMIT, COMMIT): "E1", (PREPARE, PREPARE): "E2", (PREPARE, COMMIT): "E3", (ROUND_CHANGE, ROUND_CHANGE): "E5",
        (PROPOSAL, PROPOSAL): "E6"}.get(kinds)
