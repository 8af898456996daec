"""Makes and mutates proofs with the keys of a test network's validators, so that they get past the signature checks."""

import contextlib

from cryptography.hazmat.primitives.asymmetric import ec, utils
from cryptography.hazmat.primitives.hashes import SHA256
from ethereum.crypto.elliptic_curve import SECP256R1N

import proofs
from claims import ClaimedState, parse_entry
from execution import Execution
from formats import (
    COMMIT,
    PREPARE,
    PROPOSAL,
    ROUND_CHANGE,
    ZERO_HASH,
    Certificate,
    Invalid,
    Record,
    Seal,
    SealedBlock,
    SignedVote,
    Vote,
    decode,
    encode,
    from_hex,
    hash_of,
    keccak,
    parse,
    to_item,
)
from state import ParentState, State
from tries import Store, list_root
from votes import Era, seed

ECDSA = ec.ECDSA(utils.Prehashed(SHA256()), deterministic_signing=True)


def is_list(item, *lengths):
    return isinstance(item, list) and len(item) in lengths


def places(item, path=()):
    yield path
    for position, part in enumerate(item if isinstance(item, list) else ()):
        yield from places(part, (*path, position))


def commitments(item):
    """The hashes by which other parts of a proof can refer to this item."""
    if isinstance(item, bytes):
        return [keccak(item)]
    if len(item) == 21 and isinstance(item[0], bytes) and isinstance(item[8], bytes):
        return [hash_of(item), seed(item[0], int.from_bytes(item[8][:8]))]
    if len(item) == 5 and is_list(item[0], 21) and item[1] and isinstance(item[1], list):
        return [hash_of(item), list_root([one if one and isinstance(one, bytes) else encode(one) for one in item[1]])]
    return [hash_of(item)]


def changed_hashes(old, new):
    if old == new or not old:
        return {}
    changes = {before: after for before, after in zip(commitments(old), commitments(new)) if before != after}
    if isinstance(old, list) and is_list(new, len(old)):
        for pair in zip(old, new):
            changes |= changed_hashes(*pair)
    return changes


def replaced(item, changes):
    if isinstance(item, list):
        return [replaced(part, changes) for part in item]
    for before, after in changes.items():
        item = item.replace(before, after)
    return item


def rebound(old, new):
    """Updates the hashes of whatever has changed, through tries, headers and votes."""
    for _ in range(16):
        old, new = new, replaced(new, changed_hashes(old, new))
    return new


def altered(item, dice):
    if dice.random() < 0.06:
        return dice.choice([b"", [], [item], encode(item)])
    if isinstance(item, list):
        at = dice.randrange(len(item) + 1)
        return dice.choice([
            item[:at] + item[at + 1:], item[:at + 1] + item[at:], item[:at] + item[at:at + 2][::-1] + item[at + 2:],
            item[:at], [*item, dice.choice([b"", b"\x01", [], bytes(32)])]])
    # Trie nodes, their values and typed transactions are RLP themselves.
    for start in (0, 1) if len(item) > 20 and dice.random() < 0.9 else ():
        with contextlib.suppress(Invalid):
            return item[:start] + encode(mutated(decode(item[start:]), dice))
    number = int.from_bytes(item)
    if len(item) < 20:
        return to_item(dice.choice([*[number + 1, abs(number - 1)] * 3, 0, 2 * number, 2**17, 2**32 + 1, 2**64 - 1, 2**64, b"\0" + item]))
    flipped = (number ^ 1 << dice.randrange(8 * len(item))).to_bytes(len(item))
    return dice.choice([*[flipped] * 5, bytes(len(item)), item[1:], item + b"\0"])


def mutated(item, dice, path=None):
    if path is None:
        path = dice.choice(list(places(item)))
        # Headers have most of the places, so lists need a better chance.
        path = path[:-1] if dice.random() < 0.15 else path
    if not path:
        return altered(item, dice)
    return [mutated(part, dice, path[1:]) if position == path[0] else part for position, part in enumerate(item)]


class Forger:
    def __init__(self, network, follower):
        self.follower, self.genesis = follower, follower.genesis
        self.keys = {
            from_hex(address): ec.derive_private_key(int((network.folder / name / "key").read_text(), 16), ec.SECP256R1())
            for address, name in network.names.items()}

    def sign(self, validator, digest):
        r, s = utils.decode_dss_signature(self.keys[validator].sign(digest, ECDSA))
        return r.to_bytes(32) + min(s, int(SECP256R1N) - s).to_bytes(32)

    def vote(self, era, validator, *fields):
        return SignedVote(Vote(*fields), validator, self.sign(validator, era.digest(Vote(*fields))))

    def seal(self, block, round=None, **fields):
        """The block with these header fields, sealed by its whole committee."""
        header = block.header._replace(extra_data=hash_of(block.extension), **fields)
        era, round = self.follower.era_at(header.number), round or self.follower.blocks[header.number].certificate.round
        certificate = Certificate(header.number, round, hash_of(header), [])
        for one in era.committee(header.number, header.parent_hash):
            certificate.seals.append(Seal(one.address, self.sign(one.address, era.digest(certificate.commit))))
        return SealedBlock(block._replace(header=header), certificate)

    def execute(self, height):
        """The era, the parent, the block, its witness and its access list."""
        era, store = self.follower.era_at(height), self.follower.store
        parent, block = self.follower.parent_of(height), self.follower.blocks[height].block
        store.used.clear()
        state = State(ParentState(store, parent.header.state_root))
        assert Execution(self.genesis, block.header, state).run_block(era, block, parent.extension) is None
        return era, parent, block, store.witness(), state.access_list()

    def base_fee_proof(self, height):
        parent, block = self.follower.parent_of(height), self.follower.blocks[height].block
        block, certificate = self.seal(block, optional_base_fee=block.header.base_fee + 1)
        evidence = [block.header, block.extension, [0, certificate], [1, parent.header, parent.extension]]
        return encode([2, proofs.HEADER, evidence, self.follower.era_at(height).record])

    def block_proof(self, height):
        """Of a wrong state root, which needs the complete witness."""
        era, parent, block, witness, _ = self.execute(height)
        block, certificate = self.seal(block, state_root=keccak(b"wrong"))
        return encode([2, proofs.EXECUTION, [parent.header, parent.extension, block, [0, certificate], witness], era.record])

    def step_proofs(self, height, dice, share):
        """For that share of the transactions, the proof of an access list with a missing or an invented write."""
        era, parent, block, _, honest = self.execute(height)
        keyed, store = {parse_entry(entry)[0]: entry for entry in honest}, self.follower.store
        for position, transaction in enumerate(block.transactions()):
            if dice.random() >= share:
                continue
            forged, index, stranger = dict(keyed), position + 1, dice.randbytes(20)
            if dice.random() < 0.5:
                del forged[dice.choice([key for key in keyed if key[3] == index])]
            else:
                forged[stranger, 2, 0, index] = encode([stranger, 2, index, 1])
            entries, nodes, branch = [forged[key] for key in sorted(forged)], Store([]), Store([])
            extension = block.extension._replace(access_list_root=nodes.add_list(entries))
            wrong, certificate = self.seal(block._replace(extension=extension))
            store.used.clear()
            claimed = ClaimedState(store, parent.header.state_root, index, dict(enumerate([*entries, b""])))
            claimed.run(self.genesis, wrong.header, transaction)
            for used in sorted(claimed.used_positions):
                nodes.get(extension.access_list_root, encode(used))
            branch.get(branch.add_list(block.envelopes()), encode(position))
            yield encode([2, proofs.TRANSACTION, [
                wrong.header, extension, [0, certificate], position, branch.witness(), parent.header, parent.extension,
                store.witness(), sorted(claimed.used_positions), nodes.witness()], era.record])

    def near_proofs(self, height):
        """Valid and almost valid proofs of the shapes that no injected fault has."""
        era, parent, block, _, _ = self.execute(height)
        header, certificate = block.header, self.follower.blocks[height].certificate
        committee = era.committee(height, header.parent_hash)
        first, (low, high) = committee[0].address, sorted([certificate.block, keccak(b"other")])

        def vote(kind, round, block, *details, by=first):
            return self.vote(era, by, kind, height, round, block, to_item(details))

        for pair in (
            (vote(PREPARE, 0, low), vote(PREPARE, 0, high)), (vote(PREPARE, 1, high), vote(COMMIT, 1, low)),
            (vote(COMMIT, 1, low), vote(ROUND_CHANGE, 3, low, 1)), (vote(ROUND_CHANGE, 3, low, 0), vote(ROUND_CHANGE, 3, low, 1)),
            (vote(PROPOSAL, 1, low, high, low), vote(PROPOSAL, 1, low, high, high)), (vote(PROPOSAL, 0, low, low), vote(PROPOSAL, 0, high)),
        ):
            yield encode([2, proofs.PAIR, *pair, era.record])
        for relation in ([0], [1, parent.header, parent.extension]):
            yield encode([2, proofs.HEADER, [header, block.extension, [0, certificate], relation], era.record])
        justification = [
            [vote(ROUND_CHANGE, 3, certificate.block, 1, by=one.address) for one in committee],
            [vote(PREPARE, 1, certificate.block, by=one.address) for one in committee]]
        proposal = vote(PROPOSAL, 3, certificate.block, hash_of(block), hash_of(justification))
        yield encode([2, proofs.JUSTIFICATION, [proposal, header, block.extension, justification], era.record])
        rival = self.seal(block, round=50, state_root=high)
        sides = sorted([[header, certificate], [rival.block.header, rival.certificate]], key=lambda side: side[1].block)
        denials = [vote(ROUND_CHANGE, 50, ZERO_HASH, by=seal.validator) for seal in certificate.seals]
        yield encode([2, proofs.FORK, [*sides, denials], era.record])
        change, seals = self.seal(block._replace(extension=block.extension._replace(version=2, next_council=[committee[0], 1], rules_version=0)))
        yield encode([2, proofs.HEADER, [change.header, change.extension, [0, seals], [1, parent.header, parent.extension]], era.record])
        for one in committee[:2]:
            pair = [self.vote(era, one.address, COMMIT, height + 1, 0, voted, []) for voted in (low, high)]
            yield encode([proofs.BUNDLE_TAG, [2, proofs.PAIR, *pair, era.record], [], [[[change.header, seals], change.extension]]])

    def signed_again(self, item, era):
        def signature(vote, validator, old):
            if not all(isinstance(part, bytes) for part in (vote[1], validator)) or validator not in self.keys:
                return old
            return self.sign(validator, era.digest(Vote(vote[0], int.from_bytes(vote[1]), *vote[2:])))

        if is_list(item, 3) and is_list(item[0], 5):
            return [*item[:2], signature(*item)]
        if is_list(item, 4) and isinstance(item[1], bytes) and item[3] and all(is_list(seal, 2) and len(seal[0]) == 20 for seal in item[3]):
            return [*item[:3], [[seal[0], signature([COMMIT, *item[:3], []], *seal)] for seal in item[3]]]
        return [self.signed_again(part, era) for part in item] if isinstance(item, list) else item

    def mutation(self, proof, dice):
        """A tenth change the bytes, and the others the structure. Most of those are then hashed and signed again."""
        style, old = dice.random(), decode(proof)
        if style < 0.1:
            at = dice.randrange(len(proof))
            return proof[:at] + dice.randbytes(dice.randrange(3)) + proof[at + 1:]
        new = mutated(old, dice)
        if style < 0.3 or not new or isinstance(new, bytes):
            return encode(new)
        era = Era(self.genesis)
        with contextlib.suppress(Invalid):
            era = Era(self.genesis, parse(Record, (old[1] if old[0] == proofs.BUNDLE_TAG else new)[-1]))
        # A proposal signs the hash of its justification, which has signatures itself.
        for _ in range(2):
            old = rebound(old, new)
            new = self.signed_again(old, era)
        return encode(new)
