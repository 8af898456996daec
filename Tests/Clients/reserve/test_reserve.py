"""Checks contracts/Reserve.vy with random operations and odd tokens, and uses the `reserve` commands and demo."""

import json
import random
import subprocess
from pathlib import Path

from web3.exceptions import ContractLogicError

from nodes import expect
from support.compiler import build_script
from support.network import Network
from support.paths import REPOSITORY
from support.program import program_path
from support.vyper_contracts import compiled, deploy, shipped, source_of

COIN = 10**18
OPERATIONS_PER_RUN = 500
# The fee, the surcharge, and whether transfers return a value.
KINDS = [(0, 0, True), (0, 0, False), (3, 0, True), (250, 0, False), (0, 10, True)]
WEIGHTS = [1, 3, 10**6 // 3, COIN // 7, COIN, 30 * COIN + 1]
# Each must make the random operations fail.
MISTAKES = [
    [("self._cost(amount, asset), default", "amount * asset.weight // COIN, default"), ("minted = min(minted,", "before = min(minted,")],
    [("minted = min(minted,", "before = min(minted,")],
    [("min(amount * asset.weight // COIN, held * amount // supply)", "self._cost(amount, asset)")],
    [(">= min(held - share, self._cost(supply - amount, asset))", ">= 0")],
]


def helper(name):
    return compiled((Path(__file__).parent / f"{name}.vy").read_text(encoding="utf-8"))


def reverts(call, **fields):
    try:
        call.call(fields)
    except ContractLogicError:
        return True
    return False


def random_operations(node, code, count):
    """Each run starts from an empty reserve, in one call. Returns how many mints, burns and transfers have succeeded."""
    choices, dealer = random.Random(1), deploy(node, helper("RandomDealer"))
    tokens, totals = [deploy(node, helper("OddToken"), *kind).address for kind in KINDS], [0, 0, 0]
    for seed in range(count // OPERATIONS_PER_RUN):
        if seed < 10 or seed % 10 == 0:
            basket = choices.sample(tokens, choices.randint(1, 3))
            weights = [choices.choice(WEIGHTS) for _ in basket]
            reserve = deploy(node, code, [dealer.address], basket, weights)
        run = dealer.functions.run(reserve.address, basket, weights, seed, OPERATIONS_PER_RUN)
        totals = [sum(pair) for pair in zip(totals, run.call({"from": node.eth.accounts[0]}), strict=True)]
    return totals


def backing_survives_random_operations(node, count):
    mints, burns, transfers = random_operations(node, shipped("Reserve"), count)
    expect(min(mints, burns, transfers) > count // 8, f"too few operations have succeeded: {mints}, {burns}, {transfers}")
    print(f"{count:,} operations, of which {mints:,} mints, {burns:,} burns and {transfers:,} transfers succeeded")
    for mistake in MISTAKES:
        source = source_of("Reserve").replace("balance.\n    self._requireBacking()", "balance.")
        for right, wrong in mistake:
            expect(right in source, f"the contract has no {right}")
            source = source.replace(right, wrong)
        try:
            random_operations(node, compiled(source), 10 * OPERATIONS_PER_RUN)
            reason = ""
        except ContractLogicError as error:
            reason = error.message
        expect("under-backed" in reason, f"{mistake} is not noticed: {reason}")


def shortfall_is_shared_and_stops_minting(node):
    dealer, stranger = node.eth.accounts[:2]
    plain, other = (deploy(node, helper("OddToken"), *KINDS[0]) for _ in range(2))
    reserve = deploy(node, shipped("Reserve"), [dealer], [plain.address, other.address], [COIN, 2 * COIN]).functions

    def send(call, sender=dealer):
        expect(node.receipt(call.transact({"from": sender}))["status"], "a transaction has failed")

    for token in (plain, other):
        send(token.functions.setBalance(dealer, 1000))
    send(reserve.mint(100, 100))
    send(reserve.transfer(stranger, 10))
    for call in (reserve.mint(1, 0), reserve.burn(1, []), reserve.resume()):
        expect(reverts(call, **{"from": stranger}), f"a stranger may {call.fn_name}")
    send(plain.functions.setBalance(reserve.address, 50))
    expect(reverts(reserve.mint(1, 0), **{"from": dealer}), "a short reserve mints until somebody checks it")
    send(reserve.check(), stranger)
    send(reserve.burn(40, []))
    expect(reserve.backing().call()[1:] == [[30, 120], [60, 120]], "the first to redeem does not share the loss")
    expect(reverts(reserve.resume(), **{"from": dealer}), "a short reserve resumes")
    send(reserve.burn(10, [plain.address]))
    send(plain.functions.setBalance(reserve.address, 50))
    expect(reserve.backing().call()[1] == [50, 100] and reverts(reserve.mint(1, 0), **{"from": dealer}), "the stop has ended")
    send(reserve.resume())
    send(reserve.mint(1, 1))


def commands_work(network):
    def run(*words, code=0):
        return network.json("reserve", *words, code=code)

    run("status", code=1)
    expect(run("up") == run("up"), "the second `up` changes the reserve")
    expect(run("mint", "100.000000000000000001")["assets"][0]["held"] == str(50 * COIN + 1), "the cost is not rounded up")
    expect(run("pay", "20", "10")["feePayer"] is None, "the dealer has a fee payer")
    paid = run("pay", "21", "4", "--account", "20")
    expect(paid["feePayer"] and (paid["senderBalance"], paid["recipientBalance"]) == (str(6 * COIN), str(4 * COIN)), paid)
    run("pay", "21", "7", "--account", "20", code=1)
    run("pay", "0x" + "00" * 20, "1", code=1)
    run("check")
    run("confiscate", "eur", "1")
    expect("reserve.short EUR" in network.health()[1], network.health())
    expect(run("check", code=1)["stopped"], "the check does not stop minting")
    run("mint", "1", code=1)
    run("refill")
    expect(run("burn", "90")["backed"] and "reserve.short EUR" not in network.health()[1], "the reserve is still short")


def test_embedded_contracts_match_their_sources():
    embedded = json.loads((REPOSITORY / "configs/reserve/contracts.json").read_text(encoding="utf-8"))
    expect(embedded == build_script()["reserve"](), "run samples/court/build.py reserve")


def test_contracts_and_commands(option):
    with Network(council=1, rangers=1) as network:
        backing_survives_random_operations(network.nodes["cn1"], option("operations", 20_000))
        shortfall_is_shared_and_stops_minting(network.nodes["cn1"])
        commands_work(network)


def test_demo():
    subprocess.run([program_path(), "demo", "reserve"], check=True)
