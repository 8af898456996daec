"""Runs the shop of samples/shop on a network with an economy of short epochs, and tries the rules of its fee payer.

Fails if nodes disagree, a customer has held KLAY, the fee payer pays what it must not or counts a fee twice, or
the shop is not paid for its users.
"""

import json
import os
import pathlib
import sqlite3
import subprocess
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from dataclasses import replace
from http.client import HTTPConnection
from urllib.parse import urlsplit

import fee_payer
from budget import Budget, Exhausted
from firetower import klaytn
from story import GAS, SEEDS, Person, Story, hand_in, new_key

from nodes import DEADLINE, expect, rangers, same, validated
from support.web3_helpers import equal

PACKAGE = pathlib.Path(klaytn.__file__).parents[1]
# Their number among those whom an epoch pays.
SERVICES = 1


def outcome(url, transaction):
    try:
        return 200, hand_in(url, transaction)
    except fee_payer.Refusal as refusal:
        return refusal.status, str(refusal)


def at_once(url, transactions):
    with ThreadPoolExecutor(len(transactions)) as pool:
        return list(pool.map(lambda one: outcome(url, one), transactions))


def promises(file):
    with closing(sqlite3.connect(file)) as database:
        return database.execute("SELECT count(*) FROM promises").fetchone()[0]


@contextmanager
def program(story, file):
    """The fee payer as a process, with two fees a day for each customer and five in all. It is ended without warning."""
    fee = GAS * story.price
    words = [
        sys.executable, fee_payer.__file__, story.shop.address, "--node", story.url, "--port", 0, "--budget", file,
        "--gas-price-max", story.price, "--per-customer", 2 * fee, "--in-all", 5 * fee]
    environment = os.environ | {"FEE_PAYER_KEY": story.sponsor.key.to_hex(), "PYTHONPATH": str(PACKAGE)}
    with subprocess.Popen(list(map(str, words)), env=environment, stdout=subprocess.PIPE, text=True) as process:
        try:
            line = process.stdout.readline()
            expect(line, "the fee payer has not started")
            yield line.split()[-1]
        finally:
            process.kill()


def refuse_bad_input(url):
    raws = [None, 7, "0xzz", "0x", "0x31", "0x31c0", "0x3180", "0x02c0", "0x39c5c0c0c0c0c0", "0x31f9ffff"]
    bodies = [b"", b"\xff", b"[]", b"{}", b"[" * 9000, *(json.dumps({"senderRawTransaction": raw}) for raw in raws)]
    cases = [(body, len(body), 400) for body in bodies] + [(b"", fee_payer.BODY_MAX + 1, 413), (b"", -1, 411)]
    for body, length, status in cases:
        with closing(HTTPConnection(urlsplit(url).netloc, timeout=DEADLINE)) as connection:
            connection.request("POST", "/", body, {"Content-Length": str(length)})
            answer = connection.getresponse()
            equal(f"the answer to {body[:60]}", (answer.status, list(json.load(answer))), (status, ["error"]))


def refuse_by_rules(story, url):
    person = Person()
    good = story.purchase(person, SEEDS)
    for transaction, status, words in [
        (replace(good, type=klaytn.EXECUTE), 403, "no fee payer"),
        (story.sign(person, klaytn.CANCEL + klaytn.DELEGATED), 403, "only calls and"),
        (story.purchase(person, SEEDS, to=bytes(20)), 403, "only calls to"),
        (story.purchase(person, SEEDS, gasPrice=story.price + 1), 403, "gas price"),
        (story.purchase(person, SEEDS, gasPrice=1), 403, "base fee"),
        (story.purchase(person, SEEDS, nonce=1), 403, "gap"),
        (story.purchase(person, SEEDS, gas=2 * GAS + 1), 429, "this customer"),
        (story.purchase(person, SEEDS, gas=21_000), 422, "gas"),
        (story.purchase(person, SEEDS, value=1), 422, "funds"),
        (replace(good, signatures=()).signed(story.chain_id, new_key()), 422, "node rejected"),
        (story.update(person, klaytn.FAIL), 403, "of existing customers"),
    ]:
        found = outcome(url, transaction)
        expect(found[0] == status and words in found[1], f"{transaction}: {found}, expected {status} and {words!r}")


def try_the_program(story, file):
    day, first = fee_payer.today(), story.purchase(Person(), SEEDS)
    with program(story, file) as url:
        refuse_bad_input(url)
        refuse_by_rules(story, url)
        equal("fees reserved for what was refused", promises(file), 0)
        repeated = at_once(url, [first] * 6)
        equal("the answers to one request, six times", repeated, [(200, repeated[0][1])] * 6)
        equal("fees reserved for it", promises(file), 1)
        crowd = at_once(url, [story.purchase(Person(), SEEDS) for _ in range(8)])
    story.sealed([repeated[0][1]])
    with program(story, file) as url:
        equal("the answer to a sealed request after a restart", outcome(url, first), repeated[0])
        crowd.append(outcome(url, story.purchase(Person(), SEEDS)))
    story.receipts += story.sealed([hash for status, hash in [repeated[0], *crowd] if status == 200])
    if fee_payer.today() == day:
        equal("the answers to nine who want four fees", Counter(status for status, _ in crowd), {200: 4, 429: 5})


def begin_a_new_day(file):
    much = 10**20
    budget = Budget(file, much, much)
    expect(budget.reserve("a", b"ann", "monday", much), "a budget does not reach to its limit")
    expect(budget.reserve("b", b"ann", "tuesday", much), "a new day has no new budget")
    try:
        budget.reserve("c", b"bob", "tuesday", 1)
    except Exhausted:
        return
    expect(False, "a budget reaches a peb beyond its limit")


def buy_through_each(nodes, story, file):
    sent = []
    for node in nodes:
        node.reach(story.receipts[0]["blockNumber"])
        with story.fee_payer(node.url, file) as url:
            sent.append(hand_in(url, story.purchase(Person(), SEEDS)))
    story.receipts += story.sealed(sent)


def compare(nodes, story, height):
    """The sponsor has paid for everything, and the shop has seen that."""

    def agreed(method, *parameters):
        return same(nodes, f"{method}{parameters}", lambda node: node.ask(method, *parameters))

    same(nodes, f"block {height}", lambda node: node.eth.get_block(height)["hash"])
    sponsor = story.sponsor.address
    for receipt in story.receipts:
        told = agreed("klay_getTransactionReceipt", receipt["transactionHash"].to_0x_hex())
        equal("the fee payer", told["feePayer"], sponsor.lower())
        equal("a customer's balance", agreed("eth_getBalance", told["from"], hex(height)), "0x0")
        seen = [event["args"]["feePayer"] for event in story.shop.events.Bought().process_receipt(receipt)]
        equal("the fee payer that the shop saw", seen, [sponsor] if receipt["to"] == story.shop.address else [])
    first = min(receipt["blockNumber"] for receipt in story.receipts)
    before, after = (int(agreed("eth_getBalance", sponsor, hex(at)), 16) for at in (first - 1, height))
    equal("what the sponsor has spent", before - after, story.price * sum(one["gasUsed"] for one in story.receipts))
    key = agreed("klay_getAccountKey", story.ann.address, hex(height))
    equal("Ann's key", klaytn.encode_key(key["key"][0]), klaytn.encode_key(klaytn.public(story.ann.key.public_key)))
    equal("Ann's goods", [story.shop.functions.goods(story.ann.address, item).call() for item in range(3)], [1, 0, 1])
    call = {"from": Person().address, "to": story.shop.address, "input": story.shop.encode_abi("buy", [SEEDS])}
    answer = story.web3.provider.make_request("eth_call", [call, "latest"])
    expect("too few points" in str(answer), f"the shop welcomes somebody who comes without its sponsor: {answer}")


def purchases_by_epoch(story):
    """The receipts of the shop, by the last block of their epoch."""
    epoch, last = story.contributions.epoch().call()
    length, found = last // (epoch + 1), {}
    for receipt in story.receipts:
        if receipt["to"] == story.shop.address:
            found.setdefault(-(-receipt["blockNumber"] // length) * length, []).append(receipt)
    return found


def reward(story, last, receipts):
    """What an epoch has paid the owner: it counts the customers, not their one fee payer."""
    owner = story.owner.address
    rows = {row[0]: row[1:] for row in zip(*story.contributions.payments(SERVICES).call(block_identifier=last))}
    users, fees, paid = rows.get(owner, (0, 0, 0))
    equal(f"the users by block {last}", users, len({one["from"] for one in receipts}))
    equal(f"their fees by block {last}", fees, story.price * sum(one["gasUsed"] for one in receipts))
    expect(0 < paid <= fees // 2, f"the shop is paid {paid} peb for fees of {fees}")
    equal("the owner's gain", story.eth.get_balance(owner, last) - story.eth.get_balance(owner, last - 1), paid)
    return paid


def run(nodes, network, _):
    nodes[-1].reach(max(node.eth.block_number for node in nodes))
    story = Story(nodes[-1].url, say=lambda sentence: None)
    story.tell()
    expect(story.contributions, "the network has no economy")
    with tempfile.TemporaryDirectory() as folder:
        buy_through_each(nodes, story, f"{folder}/each")
        try_the_program(story, f"{folder}/program")
        begin_a_new_day(f"{folder}/days")
    epochs = purchases_by_epoch(story)
    for node in nodes:
        node.reach(max(epochs))
    compare(nodes, story, max(epochs))
    paid = sum(reward(story, last, receipts) for last, receipts in epochs.items())
    validated(rangers(nodes, network), max(epochs))
    print(f"shop: {len(story.receipts)} transactions of people without KLAY have brought {paid} peb; {len(nodes)} nodes agree")
