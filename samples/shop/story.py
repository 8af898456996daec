#!/usr/bin/env python3
"""Deploys a shop on a running network, and shows customers without KLAY buying from it through a fee payer."""

import argparse
import json
import pathlib
import secrets
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from http import HTTPStatus
from http.client import HTTPConnection
from typing import Any
from urllib.parse import urlsplit

from budget import Budget
from eth_keys.datatypes import PrivateKey
from eth_utils import decode_hex, encode_hex
from fee_payer import FeePayer, Refusal, Server
from firetower import klaytn
from vyper import compile_code
from web3 import HTTPProvider, Web3
from web3.types import TxReceipt

GAS = 150_000
# Transactions a day that the budget of one customer is enough for.
ALLOWANCE = 4
SEEDS, SPADE, LAMP = range(3)


class Surprise(Exception):
    """A step did not have the expected result."""


def counted(number: int, noun: str) -> str:
    return f"{number:,} {noun}{'' if number == 1 else 's'}"


def in_klay(peb: int) -> str:
    """Rounded down to four decimals; in peb if that would give zero."""
    whole, decimals = divmod(peb // 10**14, 10**4)
    return f"{whole:,}.{decimals:04}".rstrip("0").rstrip(".") + " KLAY" if whole or decimals else f"{peb:,} peb"


def new_key() -> PrivateKey:
    return PrivateKey(secrets.token_bytes(32))


class Person:
    """A new account. Its key can change, its address cannot."""

    def __init__(self) -> None:
        self.key = new_key()
        self.address = self.key.public_key.to_checksum_address()


def hand_in(url: str, transaction: klaytn.Transaction) -> str:
    """Posts a customer's signed transaction to a fee payer. Returns the transaction's hash, or raises Refusal."""
    with closing(HTTPConnection(urlsplit(url).netloc, timeout=60)) as connection:
        connection.request("POST", "/", json.dumps({"senderRawTransaction": encode_hex(transaction.sender_raw)}))
        response = connection.getresponse()
        answer = json.load(response)
    if response.status != HTTPStatus.OK:
        raise Refusal(response.status, answer["error"])
    return answer["hash"]


class Story:
    def __init__(self, url: str, say: Callable[[str], None] = print) -> None:
        self.url, self.say, self.web3 = url, say, Web3(HTTPProvider(url))
        self.eth = self.web3.eth
        self.chain_id, self.price = self.eth.chain_id, 2 * self.eth.gas_price
        self.owner, self.sponsor, self.ann, self.bob, self.cleo = (Person() for _ in range(5))
        self.shop = self.contributions = self.payer_url = None
        # Of all that the sponsor has paid for.
        self.receipts: list[TxReceipt] = []

    def tell(self) -> None:
        self.open_shop()
        self.register()
        with tempfile.TemporaryDirectory() as folder, self.fee_payer(self.url, f"{folder}/budget") as self.payer_url:
            self.say(f"The fee payer is listening on {self.payer_url} and pays from {self.sponsor.address}.")
            self.first_purchases()
            self.meet_the_rules()
            self.lose_a_key()
        self.count()

    def open_shop(self) -> None:
        if not (rich := self.eth.accounts):
            raise Surprise("the node has no unlocked account to fund the shop from; start the network without --locked")
        gift = {"from": rich[0], "value": 100 * GAS * self.price}
        self.sealed([self.eth.send_transaction(gift | {"to": one.address}) for one in (self.owner, self.sponsor)])
        source = pathlib.Path(__file__).with_name("Shop.vy").read_text(encoding="utf-8")
        factory = self.eth.contract(**compile_code(source, output_formats=["abi", "bytecode"]))
        self.shop = factory(self.as_owner(factory.constructor(self.sponsor.address))["contractAddress"])
        self.say(f"The shop is deployed at {self.shop.address}.")

    def register(self) -> None:
        listed = self.web3.provider.make_request("council_contracts", [])["result"]
        found = next((one for one in listed if one["name"] == "Contributions"), None)
        if not found:
            self.say("This network has no economy, so the shop runs without Proof of Contribution rewards.")
            return
        self.contributions = self.eth.contract(Web3.to_checksum_address(found["address"]), abi=found["abi"]).functions
        self.as_owner(self.contributions.registerService(self.shop.address, 0))
        self.say("The owner registers the shop for Proof of Contribution rewards.")

    def first_purchases(self) -> None:
        customers = (self.ann, self.bob, self.cleo)
        self.submit(*(self.purchase(one, SEEDS) for one in customers))
        held = sum(self.eth.get_balance(one.address) for one in customers)
        self.say(f"Ann, Bob and Cleo each buy seeds, although they have {held:,} peb between them.")

    def meet_the_rules(self) -> None:
        elsewhere = self.purchase(self.cleo, SEEDS, to=(0x400).to_bytes(20, "big"))
        self.say(f"Cleo calls another contract, and the fee payer refuses: {self.refused(elsewhere, HTTPStatus.FORBIDDEN)}.")
        # Midnight may come in between, and with it a second allowance.
        for nonce in range(1, 2 * ALLOWANCE + 1):
            try:
                self.submit(self.purchase(self.bob, SPADE))
            except Refusal as refusal:
                if refusal.status != HTTPStatus.TOO_MANY_REQUESTS:
                    raise
                self.say(f"Bob buys {counted(nonce - 1, 'spade')}, and the fee payer refuses the next one: {refusal}.")
                return
        raise Surprise("Bob never reached his daily limit")

    def lose_a_key(self) -> None:
        ann, everyday, recovery, fresh = self.ann, new_key(), new_key(), new_key()
        self.submit(self.update(ann, klaytn.roles(klaytn.public(everyday.public_key), klaytn.public(recovery.public_key))))
        self.say("Ann gives her account two keys: one for transactions, and a recovery key that alone can change keys.")
        ann.key = recovery
        self.submit(self.update(ann, klaytn.roles(klaytn.public(fresh.public_key), klaytn.NIL)))
        self.say("She loses the phone with her transaction key, and uses the recovery key to replace it.")
        ann.key = everyday
        self.say(f"Someone finds the phone and tries the old key: {self.refused(self.purchase(ann, LAMP), HTTPStatus.UNPROCESSABLE_ENTITY)}.")
        ann.key = fresh
        self.submit(self.purchase(ann, LAMP))
        seeds, lamps = (self.shop.functions.goods(ann.address, item).call() for item in (SEEDS, LAMP))
        self.say(
            f"Ann buys {counted(lamps, 'lamp')} with the new key. She keeps her address and {counted(seeds, 'bag')} of seeds.")

    def count(self) -> None:
        spent = sum(receipt["gasUsed"] for receipt in self.receipts) * self.price
        self.say(f"The fee payer spent {in_klay(spent)} on {counted(len(self.receipts), 'transaction')}.")
        if self.contributions:
            # The counts are reset with each epoch, and one may have ended in the meantime.
            service = self.contributions.service(self.shop.address)
            users, fees = max(service.call(block_identifier=one["blockNumber"])[1:] for one in self.receipts)
            self.say(
                f"The chain credits the shop with {counted(users, 'user')} and {in_klay(fees)} in fees. "
                "The owner is rewarded at the end of the epoch.")

    @contextmanager
    def fee_payer(self, node: str, file: str) -> Iterator[str]:
        """Runs a fee payer for the duration of the `with` block, and yields its URL."""
        budget = Budget(file, per_customer=ALLOWANCE * GAS * self.price, in_all=20 * GAS * self.price)
        with Server(FeePayer(node, self.sponsor.key, decode_hex(self.shop.address), self.price, budget)) as server:
            threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
            try:
                yield server.url
            finally:
                server.shutdown()

    def sign(self, person: Person, number: int, **fields: Any) -> klaytn.Transaction:
        nonce = self.eth.get_transaction_count(person.address, "pending")
        common = {"nonce": nonce, "gasPrice": self.price, "gas": GAS, "from": decode_hex(person.address)}
        return klaytn.Transaction(number, common | fields).signed(self.chain_id, person.key)

    def purchase(self, person: Person, item: int, **fields: Any) -> klaytn.Transaction:
        call = {"to": decode_hex(self.shop.address), "value": 0, "input": decode_hex(self.shop.encode_abi("buy", [item]))}
        return self.sign(person, klaytn.EXECUTE + klaytn.DELEGATED, **call | fields)

    def update(self, person: Person, key: klaytn.AccountKey) -> klaytn.Transaction:
        return self.sign(person, klaytn.UPDATE + klaytn.DELEGATED, key=klaytn.encode_key(key))

    def submit(self, *transactions: klaytn.Transaction) -> None:
        self.receipts += self.sealed([hand_in(self.payer_url, one) for one in transactions])

    def refused(self, transaction: klaytn.Transaction, status: int) -> Refusal:
        try:
            hash = hand_in(self.payer_url, transaction)
        except Refusal as refusal:
            if refusal.status != status:
                raise
            return refusal
        raise Surprise(f"transaction {hash} should have been refused")

    def as_owner(self, call: Any) -> TxReceipt:
        nonce = self.eth.get_transaction_count(self.owner.address)
        fields = call.build_transaction({"from": self.owner.address, "nonce": nonce, "gasPrice": self.price})
        raw = self.eth.account.sign_transaction(fields, self.owner.key).raw_transaction
        return self.sealed([self.eth.send_raw_transaction(raw)])[0]

    def sealed(self, hashes: list[Any]) -> list[TxReceipt]:
        receipts = [self.eth.wait_for_transaction_receipt(hash) for hash in hashes]
        for receipt in receipts:
            if not receipt["status"]:
                raise Surprise(f"transaction {encode_hex(receipt['transactionHash'])} failed")
        return receipts


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--node", default="http://127.0.0.1:8545", help="JSON-RPC URL of a node (default: %(default)s)")
    url = parser.parse_args().node
    if not Web3(HTTPProvider(url)).is_connected():
        sys.exit(f"{parser.prog}: no node is responding at {url}; start a network with `firetower up --economy`")
    try:
        Story(url).tell()
    except (Refusal, Surprise) as error:
        sys.exit(f"{parser.prog}: {error}")


if __name__ == "__main__":
    main()
