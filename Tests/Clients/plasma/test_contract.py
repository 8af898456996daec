"""Plays the exit game of contracts/PlasmaCash.vy through web3.py, with a Merkle tree of its own, and measures its gas."""

import gzip
import json
import random

import pytest
from eth_abi import encode
from eth_account import Account
from eth_utils import keccak
from web3.exceptions import ContractLogicError
from web3.logs import DISCARD

from nodes import expect
from support.compiler import build_script
from support.fixtures import FIXTURES, is_available
from support.network import Network
from support.paths import REPOSITORY
from support.vyper_contracts import deploy, shipped

PERIOD, BOND, AMOUNT = 30, 1_000, 10**18
EMPTY = [keccak(bytes(32))]
for _ in range(64):
    EMPTY.append(keccak(EMPTY[-1] * 2))
choices = random.Random(1)


class Game:
    """One contract with one coin of Alice's. A proof from a block with 5,000 transfers has 13 siblings."""

    def __init__(self, node, accounts, siblings=13):
        self.node, self.entries, self.roots, self.lowest = node, {}, [], 64 - siblings
        self.operator, self.alice, self.bob, self.carol = accounts
        self.contract = deploy(node, shipped("PlasmaCash"), self.operator.address, PERIOD, BOND)
        receipt = self.send(self.alice, "deposit", 1, 0, 1, value=AMOUNT)
        self.coin = self.contract.events.Deposited().process_receipt(receipt)[0].args.coin
        self.chain_id = node.eth.chain_id

    def send(self, sender, name, *arguments, value=0):
        """The receipt, or None if the call reverts."""
        try:
            transaction = self.contract.functions[name](*arguments).transact({"from": sender.address, "value": value})
        except ContractLogicError:
            return None
        return self.node.receipt(transaction)

    def transfer(self, signer, previous, owner):
        fields = [self.chain_id, self.contract.address, self.coin, previous, owner.address]
        digest = keccak(encode(["uint256", "address", "uint64", "uint64", "address"], fields))
        return previous.to_bytes(8, "big") + bytes.fromhex(owner.address[2:]) + signer.unsafe_sign_hash(digest).signature

    def block(self, *transfer):
        """Adds a block with this transfer of the coin, or with none. `submit` puts it on chain."""
        packed = self.transfer(*transfer) if transfer else b""
        node, siblings = keccak(packed) if packed else EMPTY[0], b""
        for level in range(64):
            sibling = choices.randbytes(32) if level >= self.lowest else EMPTY[level]
            siblings += sibling if level >= self.lowest else b""
            node = keccak(sibling + node if self.coin >> level & 1 else node + sibling)
        self.roots.append(node)
        self.entries[len(self.roots)] = bytes([bool(packed)]) + packed + (2**64 - 2**self.lowest).to_bytes(8, "big") + siblings

    def submit(self):
        while (count := self.contract.functions.blockCount().call()) < len(self.roots):
            expect(self.send(self.operator, "submitBlocks", count + 1, self.roots[count:count + 200]), "roots are refused")

    def blocks(self, *transfers):
        for transfer in transfers:
            self.block(*transfer)
        self.submit()

    def start(self, claimant, parent, received):
        entries = self.entries.get(parent, b"") + self.entries.get(received, b"")
        return self.send(claimant, "startExit", self.coin, parent, received, entries, value=BOND)

    def prove(self, sender, first, last):
        return self.send(sender, "prove", self.coin, first, b"".join(self.entries[n] for n in range(first, last + 1)))

    def show(self, sender, name, number):
        value = BOND if name == "challengeBefore" else 0
        return self.send(sender, name, self.coin, number, self.entries.get(number, b""), value=value)

    def finish(self):
        self.node.ask("hardhat_mine", hex(PERIOD))
        self.node.ask("evm_increaseTime", PERIOD)
        return self.send(self.carol, "finishExit", self.coin)

    def gains(self, account, receipt):
        balances = [self.node.eth.get_balance(account.address, receipt["blockNumber"] + step) for step in (-1, 0)]
        fee = receipt["gasUsed"] * receipt["effectiveGasPrice"] if receipt["from"] == account.address else 0
        return balances[1] - balances[0] + fee

    def expect_paid(self, account, receipt):
        expect(receipt and self.gains(account, receipt) == AMOUNT + BOND, "the owner is not paid")
        expect(self.node.eth.get_balance(self.contract.address) == 0, "KLAY is left in the contract")
        expect(not self.start(account, 0, 0), "the coin can exit twice")

    def expect_refuted(self, receipt, winner, gain):
        expect(receipt, "the challenge is refused")
        event = self.contract.events.ExitRefuted().process_receipt(receipt, errors=DISCARD)[0]
        expect((event.args.challenger, self.gains(winner, receipt)) == (winner.address, gain), event)
        expect(self.node.eth.get_balance(self.contract.address) == AMOUNT, "the contract holds more or less than the coin")


def reference_proofs_are_judged(game):
    file = FIXTURES / "plasma/smt.json.gz"
    if not is_available(file):
        pytest.skip(f"{file} is missing")
    cases = json.loads(gzip.decompress(file.read_bytes()))
    for case in cases:
        try:
            game.contract.functions.verifyProof(case["root"], int(case["slot"]), case["leaf"], case["proof"]).call()
            reason = None
        except ContractLogicError as error:
            reason = error.message
            expect("Plasma: " in reason, f"no reason for {case}")
        expect((reason is None) == (case["valid"] and case["canonical"]), f"{reason}: {case}")
    print(f"{len(cases)} reference proofs are judged correctly")


def roots_are_append_only(game):
    game.blocks(())
    other = [keccak(b"other")]
    for sender, first, roots in [(game.operator, 1, other), (game.operator, 3, other), (game.alice, 2, other),
                                 (game.operator, 2, [EMPTY[64]])]:
        expect(not game.send(sender, "submitBlocks", first, roots), f"block {first} was accepted")
    expect(not game.send(game.alice, "deposit", 1, 0, 1, value=AMOUNT), "the same deposit was accepted twice")


def wrong_transfers_are_skipped(game):
    alice, bob, carol = game.alice, game.bob, game.carol
    game.blocks((carol, 0, carol), (alice, 1, carol), (alice, 0, bob), (alice, 0, carol), ())
    expect(not game.start(carol, 0, 1) and not game.start(carol, 0, 3), "an exit without a signature has started")
    expect(game.start(bob, 0, 3), "the owner cannot start")
    expect(not game.prove(carol, 1, 5) and not game.prove(bob, 2, 5), "another caller or start was accepted")
    game.blocks((bob, 3, carol))
    expect(not game.prove(bob, 1, 6) and not game.show(carol, "challengeAfter", 6), "a block after the start counts")
    game.expect_paid(bob, game.prove(bob, 1, 5))


def spent_coin_is_refuted(game):
    game.blocks((game.alice, 0, game.bob))
    expect(game.start(game.alice, 0, 0) and not game.prove(game.alice, 1, 1), "the history does not contradict the exit")
    game.expect_refuted(game.show(game.bob, "challengeAfter", 1), game.bob, BOND // 2)


def double_spend_is_refuted(game):
    game.blocks((game.alice, 0, game.bob), (game.alice, 0, game.carol))
    expect(game.start(game.carol, 0, 2) and not game.show(game.bob, "challengeBetween", 2), "a spend refutes itself")
    game.expect_refuted(game.show(game.bob, "challengeBetween", 1), game.bob, BOND // 2)


def forged_history_is_refuted_and_cannot_be_cancelled(game):
    bob, carol = game.bob, game.carol
    game.blocks((game.alice, 0, bob), (carol, 1, carol), (carol, 2, carol), (carol, 3, carol))
    expect(game.start(carol, 2, 3) and game.show(bob, "challengeBefore", 1), "the challenge is refused")
    expect(not game.show(carol, "respond", 2) and not game.prove(carol, 1, 3), "the forgery answers the challenge")
    expect(not game.send(bob, "finishExit", game.coin), "the exit has ended early")
    game.expect_refuted(game.finish(), bob, BOND + BOND // 2)
    expect(game.start(carol, 2, 3) and game.send(bob, "challengeBefore", game.coin, 1, b"", value=BOND) is None, "no entry")
    expect(game.show(bob, "challengeBefore", 1), "the second challenge is refused")
    game.expect_refuted(game.show(carol, "challengeAfter", 4), bob, BOND + BOND // 2)


def withheld_block_needs_the_challenge_period(game):
    alice, bob, carol = game.alice, game.bob, game.carol
    game.blocks((carol, 0, carol), (alice, 0, carol), (carol, 2, bob), ())
    expect(game.start(bob, 2, 3) and game.show(alice, "challengeBefore", 0), "the old owner cannot challenge")
    expect(game.gains(bob, game.show(bob, "respond", 2)) == BOND // 2, "the response is not rewarded")
    expect(game.show(carol, "challengeBefore", 1), "an invalid transfer cannot challenge")
    expect(game.gains(bob, game.prove(bob, 1, 3)) == BOND // 2, "the history does not dismiss the challenge")
    expect(not game.show(carol, "challengeBefore", 1), "a proven claim can be challenged")
    game.node.ask("evm_increaseTime", 10 * PERIOD)
    expect(not game.send(bob, "finishExit", game.coin), "a jump of the clock ends the period")
    game.expect_paid(bob, game.finish())


def history_is_truncated(game):
    game.blocks((game.alice, 0, game.bob), ())
    expect(game.prove(game.carol, 1, 2) and not game.start(game.alice, 0, 0), "the old owner can still exit")
    game.blocks((game.bob, 1, game.carol))
    del game.entries[1]
    expect(game.start(game.carol, 1, 3), "the checkpoint does not replace the parent's entry")
    game.expect_paid(game.carol, game.prove(game.carol, 3, 3))


def malformed_entries_are_refused(game):
    game.blocks((game.alice, 0, game.bob))
    good = game.entries[1]
    for entry in [good[:-1], good[:50], good + b"\0", b"\2" + good[1:], b"\0" + good[94:], good[:-1] + bytes([good[-1] ^ 1])]:
        expect(not game.send(game.bob, "prove", game.coin, 1, entry), f"{entry.hex()} was accepted")
    expect(game.prove(game.bob, 1, 1), "the good entry is refused")


def exit_gas(game, count, transfers):
    owners = [game.alice, game.bob]
    for number in range(count):
        game.block(*((owners[number % 2], number, owners[(number + 1) % 2]) if number < transfers else ()))
    game.submit()
    owner = owners[transfers % 2]
    receipts = [game.start(owner, transfers - 1, transfers)]
    # A transaction has at most 128 KiB.
    step = 300 if sum(map(len, game.entries.values())) < 130_000 else 250
    receipts += [game.prove(owner, first, min(first + step - 1, count)) for first in range(1, count + 1, step)]
    game.expect_paid(owner, receipts[-1])
    gas = sum(receipt["gasUsed"] for receipt in receipts)
    print(f"an exit with {count} blocks, {transfers} transfers and {64 - game.lowest} siblings takes {gas:,} gas")
    return gas


def test_embedded_contract_matches_its_source():
    embedded = json.loads((REPOSITORY / "configs/plasma/contracts.json").read_text(encoding="utf-8"))
    expect(embedded == build_script()["plasma"](), "run samples/court/build.py plasma")


@pytest.fixture(scope="module")
def chain():
    """A node and four accounts."""
    with Network(council=1, rangers=0) as network:
        node = network.nodes["cn1"]
        record = json.loads((network.directory / ".testnet/network.json").read_text(encoding="utf-8"))
        yield node, [Account.from_key(account["privateKey"]) for account in record["accounts"][:4]]


@pytest.mark.parametrize("check", [
    reference_proofs_are_judged, roots_are_append_only, wrong_transfers_are_skipped, spent_coin_is_refuted,
    double_spend_is_refuted, forged_history_is_refuted_and_cannot_be_cancelled,
    withheld_block_needs_the_challenge_period, history_is_truncated, malformed_entries_are_refused])
def test_exit_game(chain, check):
    check(Game(*chain))


def test_exit_gas(chain):
    node, accounts = chain
    for siblings, count, transfers in [(13, 1, 1), (13, 2, 2), (13, 300, 2), (13, 300, 100), (1, 10, 10), (1, 300, 300)]:
        gas = exit_gas(Game(node, accounts, siblings), count, transfers)
        expect(gas <= 250_000 + 25_000 * count, "that is more than 250,000 gas plus 25,000 per block")
    expect(exit_gas(Game(node, accounts), 300, 300) <= 37_000 * 300, "the worst case has become more expensive")
