"""Compares the sample with the program: on honest chains, on the proofs of faults, and on mutations of proofs."""

import collections
import json
import random
from argparse import Namespace
from functools import partial
from unittest import mock

import pytest

import proofs
import ranger
import votes
from follower import Follower, Verdict
from formats import (
    COMMIT,
    MIB,
    SET_BASE_FEE,
    ZERO_HASH,
    Certificate,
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
from node import NodeError, Refused, call
from python_ranger.forgery import Forger, rebound
from python_ranger.workload import ALLOC, Workload
from support import program
from support.client import mined, wait_until
from support.constants import STRANGER
from support.fault_files import OSAKA_FAULTS
from support.network import Network
from support.paths import REPOSITORY
from tries import Store, list_root
from votes import Era

INVALID, UNVERIFIED = "invalid", "unverified"


def sample_verdict(genesis, proof):
    """The fault, INVALID or UNVERIFIED, and the reason."""
    try:
        return proofs.verify(genesis, proof).fault, ""
    except Invalid as error:
        return INVALID, str(error)
    except Unverifiable as error:
        return UNVERIFIED, str(error)


def fault_of(fields):
    # `--json` prints an integer of 2**63 or more as a decimal string.
    return proofs.Fault(fields["kind"], fields["rule"], int(fields["height"]), [from_hex(one) for one in fields["guilty"]])


class RecordingFollower(Follower):
    """Keeps the blocks, verdicts and witnesses that the sample forgets, by height."""

    def __init__(self, genesis, url):
        super().__init__(genesis, self.record_call)
        self.url, self.calls, self.store, self.witnesses, self.verdicts = url, [], Store([]), {}, {}
        self.blocks = {0: SealedBlock(genesis.block, Certificate(0, 0, genesis.hash, []))}

    def record_call(self, method, *parameters):
        self.calls.append((method, *parameters))
        answer = call(self.url, method, *parameters)
        if method == "debug_executionWitness":
            self.witnesses[self.height + 1] = answer
            for item in answer["state"] + answer["codes"]:
                self.store.add(from_hex(item))
        return answer

    def advance(self):
        self.follow_record()
        self.blocks = {height: sealed for height, sealed in self.blocks.items() if height <= self.height}
        if sealed := self.fetch(height := self.height + 1):
            self.blocks[height], self.verdicts[height] = sealed, self.check(sealed)
            assert not self.verdicts[height].proof, f"a false accusation: {proofs.verify(self.genesis, self.verdicts[height].proof)}"
        return sealed

    def parent_of(self, height):
        return self.blocks[max(one for one in self.blocks if one < height)].block


class Comparison:
    def __init__(self, network, seed=1):
        self.network, self.rpc, self.dice = network, network.clients[-1], random.Random(seed)
        self.genesis = Genesis(json.loads((network.folder / "genesis.json").read_bytes()))
        self.follower = RecordingFollower(self.genesis, self.rpc.url)
        self.forger = Forger(network, self.follower)

    def catch_up(self):
        last = self.rpc.head("number")
        while self.follower.advance() and self.follower.height < last:
            pass
        return self.follower.height

    def program_verdict(self, proof):
        file = self.network.directory / "compared.proof"
        file.write_bytes(proof)
        done = program.run("verify-fault", file, "--genesis", self.network.folder / "genesis.json", "--json", check=False)
        # A valid proof gives 2 if nothing vouches for its council.
        assert done.returncode in (0, 1, 2) and done.stdout, f"exit code {done.returncode} for 0x{proof.hex()}: {done.stderr}"
        return (INVALID, done.stderr) if done.returncode == 1 else (fault_of(json.loads(done.stdout)), "")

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
        return [height for height, sealed in self.follower.blocks.items() if sealed.block.body]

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


def read_vectors():
    return json.loads((REPOSITORY / "docs/reference/specification-vectors.json").read_bytes())


def check_retries():
    """The node serves the first block of the vectors, after some failed calls."""
    vectors = read_vectors()
    answers = {
        "council_genesis": vectors["genesisRlp"], "eth_blockNumber": "0x1", "council_decision": None,
        "council_sealedBlock": vectors["sealedBlock"], "debug_executionWitness": {"state": vectors["witness"], "codes": []}}

    def follow(failures, once):
        """The exit code or exception, and the pauses. Without `--once`, the node ends the run after block 1."""
        def answer(_, method, *parameters):
            if method == "debug_executionWitness" and sleep.call_count < failures:
                raise NodeError("unreachable")
            if parameters == ("0x2",):
                raise InterruptedError
            return answers[method]

        with mock.patch("ranger.call", answer), mock.patch("time.sleep") as sleep:
            try:
                result = ranger.follow(Genesis(vectors["genesisFile"]), Namespace(url="", once=once, start="genesis"))
            except (InterruptedError, Unverifiable) as error:
                result = type(error)
        return result, [one.args[0] for one in sleep.call_args_list]

    assert follow(0, once=True) == (0, [])
    assert follow(3, once=True) == (0, [0.25, 0.5, 1])
    assert follow(50, once=True) == (Unverifiable, [0.25, 0.5, 1, 2, 4, 4, 4])
    assert follow(50, once=False) == (InterruptedError, [0.25, 0.5, 1, 2] + [4] * 46)


def check_vectors():
    vectors = read_vectors()
    genesis = Genesis(vectors["genesisFile"])
    assert (genesis.hash, genesis.encoded) == (from_hex(vectors["genesisHash"]), from_hex(vectors["genesisRlp"]))
    follower = Follower(genesis, lambda *_: {"state": vectors["witness"], "codes": []})
    assert follower.check(parse(SealedBlock, decode(from_hex(vectors["sealedBlock"])))) == Verdict()
    for vector in vectors["valid"] + vectors["invalid"]:
        assert sample_verdict(genesis, from_hex(vector["proof"]))[0] == (fault_of(vector) if "kind" in vector else INVALID), vector["name"]
    for vector in vectors["valid"]:
        conviction = proofs.verify(genesis, from_hex(vector["proof"]))
        assert (conviction.council_source, conviction.guilty_in_trusted_council) == (vector["councilSource"], vector["guiltyInTrustedCouncil"])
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

        blocks = follower.blocks.values()
        count, late = sum(len(one.block.body) for one in blocks), sum(one.certificate.round > 0 for one in blocks)
        print(f"{count} transactions in {follower.height} blocks, {late} of them after a round change")
        assert count >= transactions and late and [era.number for era in follower.eras] == [0, 1, 2]
        assert follower.first_unverified is None, follower.verdicts[follower.first_unverified]
        built = comparison.compare_witnesses([era.first_height for era in follower.eras] + comparison.busy_heights(), 0.15)
        near = list(comparison.forger.near_proofs(kept))
        assert [comparison.verdict(proof) != INVALID for proof in near].count(True) == 6
        comparison.compare_mutations(near + sorted(built, key=len)[:len(near)], mutations)
        check_extreme_heights(comparison)
        check_council_sources(comparison, near[-2])
        check_malformed_tries(comparison, decode(built[-1]))
        check_lying_node(comparison, comparison.busy_heights()[0])
        check_unusable_witnesses(comparison, comparison.busy_heights()[0])


def check_extreme_heights(comparison):
    """A validator can sign a vote for any height."""
    era = comparison.follower.eras[-1]
    culprit = era.committee(era.first_height, ZERO_HASH)[0].address
    for height in (0, 2**63 - 1, 2**63, 2**64 - 1):
        pair = [comparison.forger.vote(era, culprit, COMMIT, height, 0, block, []) for block in (b"a" * 32, b"b" * 32)]
        fault = comparison.verdict(encode([2, proofs.PAIR, *pair, era.record]))
        assert (fault.height, fault.guilty) == (height, [culprit])


def check_council_sources(comparison, bundle):
    """`bundle` has a history that starts from the genesis."""
    first, *_, last = comparison.follower.eras
    culprit = last.committee(last.first_height, ZERO_HASH)[0].address

    def double_commit(era, height):
        pair = [comparison.forger.vote(era, culprit, COMMIT, height, 0, block, []) for block in (b"a" * 32, b"b" * 32)]
        return encode([2, proofs.PAIR, *pair, era.record])

    for proof, source in (
        (double_commit(first, 1), "genesis"), (bundle, "history"), (double_commit(last, last.first_height), "recoveryRecord"),
        (double_commit(last, last.first_height - 1), "genesis"),
    ):
        conviction = proofs.verify(comparison.genesis, proof)
        assert (conviction.council_source, conviction.guilty_in_trusted_council) == (source, True)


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


def follower_before(comparison, height, answers):
    """Its node answers from `answers`, by the call's parameter, and has the true witness unless that has the key "witness"."""
    honest = comparison.follower

    def answer(method, key):
        if method == "debug_executionWitness":
            return answers["witness"]() if "witness" in answers else honest.witnesses[follower.height + 1]
        return "0x" + encode(answers[key]).hex() if key in answers else None

    follower = Follower(comparison.genesis, answer)
    follower.height, follower.head = height - 1, honest.blocks[height - 1]
    return follower


def check_unusable_witnesses(comparison, height):
    """Without the true witness, an honest block is not accused, and an invalid one is not called valid."""
    sealed, true = comparison.follower.blocks[height], comparison.follower.witnesses[height]
    invalid = comparison.forger.seal(sealed.block, state_root=keccak(b"wrong"))

    def fail(error):
        raise error

    wrong = [None, [], {}, true | {"state": []}, true | {"codes": []}, true | {"state": [7]}, true | {"codes": ["0xz"]}]
    wrong += [true | {"state": [item[:-2] + "ff" for item in true["state"]]}, comparison.follower.witnesses[height + 1]]
    for witness in (*(partial(lambda answer: answer, one) for one in wrong), partial(fail, Refused("pruned"))):
        for block in (sealed, invalid):
            follower = follower_before(comparison, height, {"witness": witness})
            verdict = follower.check(block)
            assert (verdict.proof, bool(verdict.unverified), follower.height, follower.first_unverified) == (None, True, height, height)
    # An outage is no verdict, so the block is checked again.
    answers = {"witness": partial(fail, NodeError("unreachable"))}
    follower = follower_before(comparison, height, answers)
    with pytest.raises(NodeError):
        follower.check(invalid)
    answers.clear()
    assert comparison.verdict(follower.check(invalid).proof).rule == "stateRoot"
    assert follower.check(sealed) == Verdict()


def check_lying_node(comparison, height):
    """What the validators have signed convicts them. What a node can make up convicts nobody."""
    forger, honest, answers = comparison.forger, comparison.follower, {}
    follower = follower_before(comparison, height, answers)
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
        ("BODY", "fixedFields"): forger.seal(block, optional_blob_gas_used=1 << 17),
        ("BODY", "transactionSignature"): forger.seal(unsigned, transactions_root=list_root(unsigned.envelopes())),
        ("EXEC", "gasUsed"): forger.seal(block, gas_used=1),
    }.items():
        assert comparison.verdict(follower.check(sealed).proof)[:2] == expected
    for other_form in (dict.fromkeys(block.header._fields[15:]), {"requests_hash": None}, {"block_access_list_hash": ZERO_HASH, "slot_number": 0}):
        assert comparison.verdict(follower.check(forger.seal(block, **other_form)).proof)[:2] == ("HEADER", "fixedFields")

    assert follower.check(honest.blocks[height]) == Verdict()
    rival = answers[hex(height)] = forger.seal(block, gas_used=1)
    parent_hash = rival.certificate.block
    child = forger.seal(honest.blocks[height + 1].block, parent_hash=parent_hash, prev_randao=votes.seed(parent_hash, height + 1))
    # Its committee is drawn anew, and after four rounds each member has been the proposer.
    child = forger.seal(child.block, round=4, beneficiary=honest.eras[0].committee(height + 1, parent_hash)[0].reward_address)
    assert comparison.verdict(follower.check(child).proof) == ("FORK", "fork", height, [seal.validator for seal in certificate.seals])

    era = honest.eras[1]
    seals = [[one.address, forger.sign(one.address, era.identity)] for one in comparison.genesis.council.validators]
    answers.clear()
    # It skips to the record. A checked block that its node no longer serves would count as discarded.
    follower.height = follower.start = era.record.height
    follower.checked.clear()
    answers[hex(era.first_height)] = [era.record, seals[:3] * 2]
    with pytest.raises(Invalid):
        follower.follow_record()
    answers[hex(era.first_height)] = [era.record, seals[:4]]
    assert follower.follow_record().identity == era.identity
    # After a rollback, only the block that the record names is accepted as the parent.
    answers[hex(era.record.height)] = honest.blocks[era.record.height - 1]
    with pytest.raises(Invalid):
        follower.check(honest.blocks[era.first_height])
    answers[hex(era.record.height)] = honest.blocks[era.record.height]
    assert follower.check(honest.blocks[era.first_height]) == Verdict()


def check_opcodes(share):
    with Network(validators=1, rangers=0, blockTime="100ms", alloc=ALLOC) as network:
        comparison = Comparison(network)
        Workload(comparison.rpc, 1).send_probes()
        comparison.catch_up()
        network.run("down")
        assert comparison.follower.first_unverified is None
        comparison.compare_witnesses(comparison.busy_heights(), share)


def check_scope():
    """Each action gives an unverified block. The sample then checks a transfer completely, and would prove it wrong."""
    with Network(validators=1, rangers=0) as network:
        comparison = Comparison(network)
        rpc, follower, forger = comparison.rpc, comparison.follower, comparison.forger

        def transfer():
            height = int(mined(rpc, rpc.pay())["blockNumber"], 16)
            comparison.catch_up()
            return height

        assert follower.verdicts[transfer()] == Verdict()
        for action in (
            partial(rpc.pay, to=f"0x{0x400:040x}", gas="0x20000"),
            partial(rpc.pay, to=None, data="0x5f5f5f5f6103fd5afa", gas="0x20000"),
            partial(rpc, "anvil_setBalance", STRANGER, "0x1"),
            partial(rpc, "anvil_setNextBlockBaseFeePerGas", "0x0"),
            partial(rpc, "evm_setBlockGasLimit", hex(30_000_000)),
            partial(rpc, "anvil_setNextBlockPrevRandao", "0x" + "11" * 32),
            partial(rpc, "evm_increaseTime", 3600),
            partial(rpc, "anvil_mine", hex(1000)),
            *(partial(network.run, "vote", *words) for words in (
                ("block.gaslimit", 90_000_000), ("kip71.lowerboundbasefee", 10**9), ("kip71.upperboundbasefee", 2 * 10**9),
                ("reward.mintingamount", 1001), ("reward.ratio", "50/30/20"), ("reward.mintingamount", 7, "--height", "+1000"))),
            partial(rpc, "anvil_setNextBlockBaseFeePerGas", hex(3 * 10**9)),
        ):
            start = follower.height
            action()
            transfer()
            unverified = [height for height in follower.blocks if height > start and follower.verdicts[height].unverified]
            assert unverified, action
            height = transfer()
            assert follower.verdicts[height] == Verdict(), action
            assert comparison.verdict(forger.block_proof(height)).rule == "stateRoot"
            # The base fee of an unverified block is checked too, unless a cheat code sets it.
            for one in (*unverified[:1], *unverified[-1:], height):
                is_set = follower.blocks[one].block.extension.overrides(SET_BASE_FEE)
                verdict = comparison.verdict(forger.base_fee_proof(one))
                assert verdict == UNVERIFIED if is_set else verdict.rule == "baseFee"

        # The last block that a rollback keeps may be a derived one.
        network.run("mine", 1000)
        transfer()
        network.run("rollback", max(height for height, one in follower.blocks.items() if one.block.extension.cheats.parent_run) - 1)
        transfer()
        assert follower.verdicts[transfer()] == Verdict()

        # If two rollbacks happen between two polls, the block between their records is checked too.
        kept = transfer()
        transfer()
        for height in (kept, kept + 1):
            network.run("rollback", height)
            for value in ("0x2", "0x3"):
                mined(rpc, rpc.pay(value=value))
        comparison.catch_up()
        assert follower.blocks[kept + 1] == follower.fetch(kept + 1)

        # These settings last, so no later block can be executed.
        for action in (("anvil_setCoinbase", STRANGER), ("anvil_setBlockTimestampInterval", 5)):
            rpc(*action)
            transfer()
            height = transfer()
            assert follower.verdicts[height].unverified and comparison.verdict(forger.base_fee_proof(height)).rule == "baseFee"

        # A rollback also discards what was unverified.
        network.run("rollback", follower.first_unverified - 1)
        assert (follower.verdicts[transfer()], follower.first_unverified) == (Verdict(), None)


def check_start_at_latest():
    with Network(validators=2, rangers=0) as network:
        genesis, rpc = Comparison(network).genesis, network.clients[0]
        for source, words in (
            ("genesis", ("mine", 100_000)), ("history", ("remove", "cn2")), ("recoveryRecord", ("rollback", 100_000)),
        ):
            network.run(*words)
            mined(rpc, rpc.pay())
            latest, follower = rpc.head("number"), RecordingFollower(genesis, rpc.url)
            follower.skip_to_latest()
            follower.advance()
            assert (follower.verdicts, follower.eras[-1].council_source(latest)) == ({latest: Verdict()}, source) and latest > 100_000
            fetched = {int(one[1], 16) for one in follower.calls if one[0] == "council_sealedBlock"}
            assert fetched == {latest - 1, latest} and len(follower.calls) <= 10, follower.calls


def listed_proofs(network):
    """Injects every fault of `inject --list`, and returns the ranger's proofs by the fault's name."""
    ranger, found, seen = network.clients[-1], {}, set()
    mined(ranger, ranger.pay())
    names = [fault["name"] for fault in network.json("inject", "--list")] + OSAKA_FAULTS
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
