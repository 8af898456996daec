"""Compares the sample with the program on proofs whose council comes from a recovery record."""

import json
import random
import sqlite3
from contextlib import closing

from cryptography.hazmat.primitives.asymmetric import ec, utils
from ethereum.crypto.elliptic_curve import SECP256R1N

import proofs
from formats import COMMIT, Invalid, Record, decode, encode, hash_of, keccak, parse, to_item
from genesis import Genesis
from python_ranger.forgery import ECDSA
from support.network import Network
from votes import Era


class Stranger:
    def __init__(self, dice):
        self.key = ec.derive_private_key(dice.randrange(1, int(SECP256R1N)), ec.SECP256R1())
        point = self.key.public_key().public_numbers()
        self.public = point.x.to_bytes(32) + point.y.to_bytes(32)
        self.council = [[self.public, bytes(20)]]

    def seal(self, digest):
        r, s = utils.decode_dss_signature(self.key.sign(digest, ECDSA))
        return [keccak(self.public)[12:], r.to_bytes(32) + min(s, int(SECP256R1N) - s).to_bytes(32)]

    def double_commit(self, chain_id, identity, height):
        votes = [[COMMIT, height, 0, block, []] for block in (b"a" * 32, b"b" * 32)]
        return [2, proofs.PAIR, *([vote, *self.seal(hash_of([b"firetower/vote/2", chain_id, identity, *vote]))] for vote in votes)]


def invention(number, genesis, file, real_links):
    """A valid proof against a stranger, in a bundle that tries to make that stranger a validator."""
    dice = random.Random(number)
    stranger, chain_id = Stranger(dice), genesis.rules.chain_id
    if number % 6 == 0:
        other = Genesis(file | {"council": [{"publicKey": "0x" + stranger.public.hex(), "rewardAddress": "0x" + "00" * 20}]})
        return encode([proofs.BUNDLE_TAG, stranger.double_commit(chain_id, other.hash, 1), [decode(other.encoded)], []])
    record = [dice.randint(1, 9), dice.randint(0, 50), genesis.hash, stranger.council, number, 1, genesis.hash]
    era = Era(genesis, parse(Record, to_item(record)))
    own, borrowed = [[], [record, [stranger.seal(era.identity)]]], [[], [record, real_links[-1][1][1]]]
    links = [[], [own], [own, own], real_links, [*real_links, borrowed]][number % 6 - 1]
    proof = [*stranger.double_commit(chain_id, era.identity, era.first_height), record]
    return encode([proofs.AUTHORIZED_BUNDLE_TAG, proof, [], [], links])


def exit_codes(network, genesis, data):
    """Those of the sample and of the program."""
    (network.directory / "compared").write_bytes(data)
    try:
        ours = 0 if proofs.verify(genesis, data).guilty_in_trusted_council else 2
    except Invalid:
        ours = 1
    return ours, network.exit_code("verify-fault", "compared", "--genesis", network.folder / "genesis.json")


def forget_authorities(network):
    """Leaves the databases as a release that stored no authority has written them."""
    network.run("down")
    for path in network.folder.glob("*/data/chain.sqlite"):
        with closing(sqlite3.connect(path)) as database, database:
            assert database.execute("DELETE FROM meta WHERE key GLOB 'fault_authority_*'").rowcount
    network.run("up")


def check_added_validator(inventions):
    with Network(validators=3, rangers=1, blockTime="200ms") as network:
        file = json.loads((network.folder / "genesis.json").read_bytes())
        genesis = Genesis(file)
        network.run("add", "validator")
        for _ in range(2):
            network.run("inject", "hidden-mint", "--wait", "60s", "--require", "ranger")
            network.run("recover", "--keep-validators")
        [proof] = network.json("inject", "double-commit", "--node", "cn4", "--wait", "60s")["proofs"]
        network.wait()

        def saved():
            network.run("faults", "save", proof["id"], "saved")
            return (network.directory / "saved").read_bytes()

        bundle = saved()
        _, bare, _, _, links = decode(bundle)
        assert "0x" + hash_of(bare).hex() == proof["id"]
        assert (exit_codes(network, genesis, bundle), exit_codes(network, genesis, encode(bare))) == ((0, 0), (2, 2))
        # The nodes copy the record at their start, and keep the copy when the rollback deletes the record.
        forget_authorities(network)
        network.run("rollback", 1)
        network.run("down")
        network.run("up")
        assert saved() == bundle
        network.run("down")
        for number in range(inventions):
            expected = 1 if number % 6 == 0 else 2
            assert exit_codes(network, genesis, invention(number, genesis, file, links)) == (expected, expected), number
