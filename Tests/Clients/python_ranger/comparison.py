"""Compares the sample with the program: on honest chains, on the proofs of faults, and on mutations of proofs."""

import collections
import json
import random

import pytest

import proofs
import votes
from follower import Follower
from formats import (
    COMMIT,
    MIB,
    ZERO_HASH,
    Header,
    Invalid,
    SealedBlock,
    Unverifiable,
    decode,
    encode,
    from_hex,
    keccak,
    parse,
    to_item,
)
from genesis import Genesis
from python_ranger.forgery import Forger, rebound
from python_ranger.workload import ALLOC, Workload
from support import program
from support.client import mined, wait_until
from support.network import Network
from support.paths import REPOSITORY
from tries import list_root
from votes import Era

INVALID, UNVERIFIED = "invalid", "unverified"


def sample_verdict(genesis, proof):
    """The fault, INVALID or UNVERIFIED, and the reason."""
    try:
        return proofs.verify(genesis, proof), ""
    except Invalid as error:
        return INVALID, str(error)
    except Unverifiable as error:
        return UNVERIFIED, str(error)


def fault_of(fields):
    # `--json` prints an integer of 2**63 or more as a decimal string.
    return proofs.Fault(fields["kind"], fields["rule"], int(fields["height"]), [from_hex(one) for one in fields["guilty"]])


class Comparison:
    def __init__(self, network, seed=1):
        self.network, self.rpc, self.dice = network, network.clients[-1], random.Random(seed)
        self.genesis = Genesis(json.loads((network.folder / "genesis.json").read_bytes()))
        self.follower = Follower(self.genesis, self.rpc)
        self.forger = Forger(network, self.follower)

    def catch_up(self):
        self.follower.follow_records()
        for height in range(self.follower.height + 1, self.rpc.head("number") + 1):
            proof = self.follower.check(self.follower.fetch(height))
            assert proof is None, f"a false accusation: {proofs.verify(self.genesis, proof)}"
        return self.follower.height

    def program_verdict(self, proof):
        file = self.network.directory / "compared.proof"
        file.write_bytes(proof)
        done = program.run("verify-fault", file, "--genesis", self.network.folder / "genesis.json", "--json", check=False)
        assert done.returncode in (0, 1), f"exit code {done.returncode} for 0x{proof.hex()}: {done.stderr}"
        return (INVALID, done.stderr) if done.returncode else (fault_of(json.loads(done.stdout)), "")

    def verdict(self, proof):
        """The sample's, which must be the program's unless it is UNVERIFIED."""
        ours, theirs = sample_verdict(self.genesis, proof), self.program_verdict(proof)
        assert ours[0] in (UNVERIFIED, theirs[0]), (
            f"the sample says {ours}, and the program {theirs}\nproof: 0x{proof.hex()}\ngenesis: 0x{self.genesis.encoded.hex()}")
        return ours[0]

    def compare_witnesses(self, heights, share):
        """Returns the proofs that it has built for these blocks, and for that share of their transactions."""
        blocks = [self.forger.block_proof(height) for height in heights]
        steps = [proof for height in heights for proof in self.forger.step_proofs(height, self.dice, share)]
        assert {self.verdict(proof)[1] for proof in blocks} == {"stateRoot"}
        assert {self.verdict(proof)[1] for proof in steps} == {"accessListRoot"}
        print(f"the witnesses of {len(blocks)} blocks and {len(steps)} transactions agree")
        return blocks + steps

    def busy_heights(self):
        return [height for height, sealed in enumerate(self.follower.blocks) if sealed.block.body]

    def compare_mutations(self, originals, count):
        """Goes on until the sample has a verdict on `count` distinct mutations."""
        seen, counts = set(map(keccak, originals)), collections.Counter()
        while counts["valid"] + counts[INVALID] < count:
            proof = self.forger.mutation(self.dice.choice(originals), self.dice)
            if keccak(proof) not in seen:
                seen.add(keccak(proof))
                verdict = self.verdict(proof)
                counts[verdict if verdict in (INVALID, UNVERIFIED) else "valid"] += 1
            assert counts[UNVERIFIED] < 10 + count / 10, counts
        print(f"mutations of {len(originals)} proofs: {dict(counts)}")
        assert min(counts["valid"], counts[INVALID]) >= count // 50, counts


def check_vectors():
    vectors = json.loads((REPOSITORY / "docs/reference/specification-vectors.json").read_bytes())
    genesis = Genesis(vectors["genesisFile"])
    assert (genesis.hash, genesis.encoded) == (from_hex(vectors["genesisHash"]), from_hex(vectors["genesisRlp"]))
    assert Follower(genesis, None).check(parse(SealedBlock, decode(from_hex(vectors["sealedBlock"])))) is None
    for vector in vectors["valid"] + vectors["invalid"]:
        assert sample_verdict(genesis, from_hex(vector["proof"]))[0] == (fault_of(vector) if "kind" in vector else INVALID), vector["name"]
    genesis.rules = genesis.rules._replace(committee_size_max=2)
    drawn = [["0x" + one.address.hex() for one in Era(genesis).committee(height, genesis.hash)] for height in range(1, 5)]
    assert drawn == vectors["committees"]
    vectors["genesisFile"]["rules"]["fixedBaseFee"] = True
    with pytest.raises(Unverifiable, match="fixedBaseFee"):
        Genesis(vectors["genesisFile"])


def check_honest_chain(transactions, mutations, seed, blobs):
    """Committees are drawn, rounds change, and a rollback and a recovery each start an era."""
    with Network(validators=5, committeeSizeMax=4, rangers=1, blockTime="400ms", alloc=ALLOC) as network:
        comparison = Comparison(network, seed)
        workload, follower, rpc = Workload(comparison.rpc, seed), comparison.follower, comparison.rpc
        network.run("inject", "silent-proposer", "--node", "cn2", "--repeat", "--wait", "60s")
        workload.send_random(transactions // 2)
        kept = rpc.head("number")
        wait_until("a block to discard", lambda: comparison.catch_up() > kept)
        network.run("rollback", kept)
        network.run("inject", "hidden-mint", "--wait", "60s", "--require", "ranger")
        network.run("recover")
        workload.send_random(transactions // 2)
        workload.blobs_max = 2
        workload.send_random(blobs)
        workload.send_deletions(3 + transactions // 100)
        comparison.catch_up()
        network.run("down")

        count, late = sum(len(one.block.body) for one in follower.blocks), sum(one.certificate.round > 0 for one in follower.blocks)
        print(f"{count} transactions in {follower.height} blocks, {late} of them after a round change")
        assert count >= transactions and late and [era.number for era in follower.eras] == [0, 1, 2]
        built = comparison.compare_witnesses([era.first_height for era in follower.eras] + comparison.busy_heights(), 0.15)
        near = list(comparison.forger.near_proofs(kept))
        assert [comparison.verdict(proof) != INVALID for proof in near].count(True) == 6
        comparison.compare_mutations(near + sorted(built, key=len)[:len(near)], mutations)
        check_extreme_heights(comparison)
        check_malformed_tries(comparison, decode(built[-1]))
        check_lying_node(comparison, comparison.busy_heights()[0])


def check_extreme_heights(comparison):
    """A validator can sign a vote for any height."""
    era = comparison.follower.eras[-1]
    culprit = era.committee(era.first_height, ZERO_HASH)[0].address
    for height in (2**63 - 1, 2**63, 2**64 - 1):
        pair = [comparison.forger.vote(era, culprit, COMMIT, height, 0, block, []) for block in (b"a" * 32, b"b" * 32)]
        fault = comparison.verdict(encode([2, proofs.PAIR, *pair, era.record]))
        assert (fault.height, fault.guilty) == (height, [culprit])


def check_malformed_tries(comparison, proof):
    """Changes the root nodes in a proof about one transaction. Only the trie of a list may have a value in a branch."""
    witness, access_list = 7, 9
    era = comparison.follower.era_at(parse(Header, proof[2][0]).number)
    for trie, position, is_valid in ((witness, 16, False), (access_list, 16, True), (access_list, 15, False)):
        changed = decode(encode(proof))
        root = decode(changed[2][trie][0])
        root[position] = b"a"
        changed[2][trie][0] = encode(root)
        signed = comparison.forger.signed_again(rebound(proof, changed), era)
        assert (comparison.verdict(encode(signed)) != INVALID) == is_valid


def check_lying_node(comparison, height):
    """What the validators have signed convicts them. What a node can make up convicts nobody."""
    forger, honest, answers = comparison.forger, comparison.follower, {}
    follower = Follower(comparison.genesis, lambda _, key: "0x" + encode(answers[key]).hex() if key in answers else None)
    for sealed in honest.blocks[1:height]:
        follower.check(sealed)
    block, certificate = honest.blocks[height]
    other_council = block._replace(extension=block.extension._replace(council_hash=ZERO_HASH))
    for sealed in (
        (block._replace(body=[]), certificate), (other_council, certificate), honest.blocks[height + 1],
        (block, certificate._replace(seals=certificate.seals[:2])), (block, certificate._replace(round=99)),
    ):
        with pytest.raises(Invalid):
            follower.check(SealedBlock(*sealed))
    unsigned = block._replace(body=[to_item([0, 10**10, 21_000, bytes(20), 0, b"", 27, 0, 1])])
    for expected, sealed in {
        ("HEADER", "fixedFields"): forger.seal(block, difficulty=1),
        ("HEADER", "nextCouncil"): forger.seal(other_council),
        ("BODY", "fixedFields"): forger.seal(block, blob_gas_used=1 << 17),
        ("BODY", "transactionSignature"): forger.seal(unsigned, transactions_root=list_root(unsigned.envelopes())),
        ("EXEC", "gasUsed"): forger.seal(block, gas_used=1),
    }.items():
        assert comparison.verdict(follower.check(sealed))[:2] == expected

    assert follower.check(honest.blocks[height]) is None
    rival = answers[hex(height)] = forger.seal(block, gas_used=1)
    parent_hash = rival.certificate.block
    child = forger.seal(honest.blocks[height + 1].block, parent_hash=parent_hash, prev_randao=votes.seed(parent_hash, height + 1))
    # Its committee is drawn anew, and after four rounds each member has been the proposer.
    child = forger.seal(child.block, round=4, beneficiary=honest.eras[0].committee(height + 1, parent_hash)[0].reward_address)
    assert comparison.verdict(follower.check(child)) == ("FORK", "fork", height, [seal.validator for seal in certificate.seals])

    era = honest.eras[1]
    seals = [[one.address, forger.sign(one.address, era.identity)] for one in comparison.genesis.council.validators]
    answers.clear()
    answers["pending"] = [era.record, seals[:3] * 2]
    with pytest.raises(Invalid):
        follower.follow_records()
    answers["pending"] = [era.record, seals[:4]]
    assert [one.identity for one in follower.follow_records()] == [era.identity]


def check_opcodes(share):
    with Network(validators=1, rangers=0, blockTime="100ms", alloc=ALLOC) as network:
        comparison = Comparison(network)
        Workload(comparison.rpc, 1).send_probes()
        comparison.catch_up()
        network.run("down")
        comparison.compare_witnesses(comparison.busy_heights(), share)


def check_scope():
    with Network(validators=1, rangers=0, blockTime="200ms") as network:
        comparison = Comparison(network)
        rpc, kept = comparison.rpc, comparison.catch_up()
        for reason, action in {
            "native contract 0x400": lambda: rpc.pay(to=f"0x{0x400:040x}", gas="0x20000"),
            "native contract 0x3fd": lambda: rpc.pay(to=None, data="0x5f5f5f5f6103fd5afa", gas="0x20000"),
            "cheat codes": lambda: rpc("anvil_setBalance", "0x" + "11" * 20, "0x1"),
        }.items():
            action()
            mined(rpc, rpc.pay())
            with pytest.raises(Unverifiable, match=reason):
                comparison.catch_up()
            network.run("rollback", kept)


def listed_proofs(network):
    """Injects every fault of `inject --list`, and returns the ranger's proofs by the fault's name."""
    ranger, found, seen = network.clients[-1], {}, set()
    mined(ranger, ranger.pay())
    names = [fault["name"] for fault in network.json("inject", "--list")] + sorted(path.stem for path in REPOSITORY.glob("configs/faults/*.json"))
    # The lying ranger gets banned, and an override changes the extension of later blocks.
    for name in sorted(names, key=lambda name: (name == "lying-ranger", name == "invented-override")):
        answer = network.json("inject", name, "--wait", "5s" if name == "invented-override" else "60s")
        network.run("inject", "--cancel")
        if answer["proofs"]:
            wait_until(f"a proof of {name}", lambda: {one["id"] for one in ranger("ranger_getFaults")} - seen)
        if any(node("council_status")["stopped"] for node in network.clients):
            network.run("recover", "--keep-validators")
        new = {one["id"] for one in ranger("ranger_getFaults")} - seen
        found[name] = [from_hex(ranger("ranger_getFault", one)["proof"]) for one in sorted(new)]
        seen |= new
    return found


def check_listed_faults(mutations, seed):
    """Returns the names of the faults that the sample cannot verify, and of those that have no proof."""
    with Network(validators=4, rangers=1, blockTime="300ms") as network:
        comparison, found = Comparison(network, seed), listed_proofs(network)
        network.run("down")
        verdicts = {name: [comparison.verdict(proof) for proof in found[name]] for name in found}
        assert not [name for name in found if INVALID in verdicts[name]]
        unverified, unproven = {name for name in found if UNVERIFIED in verdicts[name]}, {name for name in found if not found[name]}
        covered = found.keys() - unverified - unproven
        print(f"{len(covered)} faults are covered; unverified: {sorted(unverified)}; without a proof: {sorted(unproven)}")
        # A mutation of the oversized block's 8 MiB would take seconds.
        comparison.compare_mutations([proof for name in sorted(covered) for proof in found[name] if len(proof) < MIB], mutations)
        return unverified, unproven
