#!/usr/bin/env python3
"""An HTTP service that pays the fees for calls to one contract, with the private key in $FEE_PAYER_KEY.

POST {"senderRawTransaction": "0x…"} returns {"hash": …, "senderTxHash": …}, or {"error": reason}.
"""

import argparse
import json
import os
import sqlite3
import threading
import time
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from budget import Budget, Exhausted
from eth_keys.datatypes import PrivateKey
from eth_keys.exceptions import ValidationError
from eth_utils import decode_hex, encode_hex, to_canonical_address
from firetower import klaytn
from web3 import HTTPProvider

BODY_MAX = 16_384


class Refusal(Exception):
    def __init__(self, status: int, words: str) -> None:
        super().__init__(words)
        self.status = status


class Declined(Refusal):
    """The node returned an error."""


def today() -> str:
    return time.strftime("%Y-%m-%d", time.gmtime())


def highest_fee(transaction: klaytn.Transaction) -> int:
    """The fee payer's share of the fee if all gas is used."""
    fields = transaction.fields
    return fields["gas"] * fields["gasPrice"] * fields.get("feeRatio", 100) // 100


class FeePayer:
    """Signs and sends the transactions that its rules and its budget allow."""

    def __init__(self, url: str, key: PrivateKey, contract: bytes, gas_price_max: int, budget: Budget) -> None:
        self.node = HTTPProvider(url, exception_retry_configuration=None)
        self.key, self.contract, self.gas_price_max, self.budget = key, contract, gas_price_max, budget
        self.chain_id = int(self._ask("eth_chainId"), 16)
        # One at a time, or a request could count on a reservation that another is about to give back.
        self.turn = threading.Lock()

    def pay(self, transaction: klaytn.Transaction) -> klaytn.Transaction:
        with self.turn:
            if objection := self._objection(transaction):
                raise Refusal(HTTPStatus.FORBIDDEN, objection)
            paid = transaction.paid_by(self.key.public_key.to_canonical_address(), self.chain_id, self.key)
            try:
                is_new = self.budget.reserve(paid.sender_hash, paid.fields["from"], today(), highest_fee(paid))
            except Exhausted as error:
                raise Refusal(HTTPStatus.TOO_MANY_REQUESTS, str(error)) from error
            self._send(paid, is_new)
            return paid

    def _objection(self, transaction: klaytn.Transaction) -> str | None:
        fields = transaction.fields
        if not transaction.is_delegated:
            return "this transaction type has no fee payer"
        if transaction.kind not in (klaytn.EXECUTE, klaytn.UPDATE):
            return "only calls and account updates are sponsored"
        if transaction.kind == klaytn.EXECUTE and fields["to"] != self.contract:
            return f"only calls to {encode_hex(self.contract)} are sponsored"
        if transaction.kind == klaytn.UPDATE and not self.budget.knows(fields["from"]):
            return "only account updates of existing customers are sponsored"
        if fields["gasPrice"] > self.gas_price_max:
            return f"the gas price of {fields['gasPrice']:,} peb exceeds the maximum of {self.gas_price_max:,} peb"
        # What waits for a lower fee, or behind a gap, would take from the budget and might never run.
        if fields["gasPrice"] < int(self._ask("eth_baseFee"), 16):
            return "the gas price is below the base fee"
        if fields["nonce"] > int(self._ask("eth_getTransactionCount", encode_hex(fields["from"]), "pending"), 16):
            return "the nonce is too high and would leave a gap"
        return None

    def _send(self, paid: klaytn.Transaction, is_new: bool) -> None:
        """The node checks the signatures. The fee stays reserved if the node may have received the transaction."""
        try:
            self._ask("klay_sendRawTransaction", encode_hex(paid.raw))
        except Declined:
            # Signing gives the same bytes each time, so a repeated request finds its transaction.
            if self._ask("klay_getTransactionByHash", paid.hash):
                return
            if is_new:
                self.budget.release(paid.sender_hash)
            raise

    def _ask(self, method: str, *parameters: Any) -> Any:
        try:
            answer = self.node.make_request(method, parameters)
        except (OSError, ValueError) as error:
            raise Refusal(HTTPStatus.SERVICE_UNAVAILABLE, "the node is not responding") from error
        if "error" in answer:
            raise Declined(HTTPStatus.UNPROCESSABLE_ENTITY, f"the node rejected the transaction: {answer['error']['message']}")
        return answer["result"]


def parse(body: bytes) -> klaytn.Transaction:
    try:
        raw = decode_hex(json.loads(body)["senderRawTransaction"])
    except (ValueError, TypeError, KeyError, RecursionError) as error:
        raise Refusal(HTTPStatus.BAD_REQUEST, "expected JSON with senderRawTransaction in hex") from error
    try:
        return klaytn.decode(raw)
    except ValueError as error:
        raise Refusal(HTTPStatus.BAD_REQUEST, str(error)) from error


class Handler(BaseHTTPRequestHandler):
    # Seconds for which a client may be silent.
    timeout = 30

    def do_POST(self) -> None:
        try:
            paid = self.server.payer.pay(parse(self._body()))
        except Refusal as refusal:
            self._answer(refusal.status, error=str(refusal))
        except sqlite3.Error:
            self._answer(HTTPStatus.SERVICE_UNAVAILABLE, error="cannot read or write the budget database")
        else:
            self._answer(HTTPStatus.OK, hash=paid.hash, senderTxHash=paid.sender_hash)

    def _body(self) -> bytes:
        length = self.headers.get("Content-Length", "")
        if not length.isdecimal():
            raise Refusal(HTTPStatus.LENGTH_REQUIRED, "expected a Content-Length header")
        if len(length) > 20 or int(length) > BODY_MAX:
            raise Refusal(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, f"the request exceeds the maximum of {BODY_MAX:,} bytes")
        return self.rfile.read(int(length))

    def _answer(self, status: int, **members: str) -> None:
        body = json.dumps(members).encode() + b"\n"
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_request(self, *_: Any) -> None:
        """The budget has a row for each payment."""


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, payer: FeePayer, port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.payer, self.url = payer, f"http://127.0.0.1:{self.server_port}"


def command_line() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("contract", type=to_canonical_address, help="address of the contract whose calls are sponsored")
    parser.add_argument("--node", default="http://127.0.0.1:8545", help="JSON-RPC URL of a node")
    parser.add_argument("--port", type=int, default=8700, help="port to listen on; 0 picks a free one")
    parser.add_argument("--budget", default="budget.sqlite", help="SQLite file that records the reserved fees")
    parser.add_argument("--gas-price-max", type=int, default=50 * 10**9, help="maximum gas price, in peb")
    parser.add_argument("--per-customer", type=int, default=10**16, help="daily limit for each customer, in peb")
    parser.add_argument("--in-all", type=int, default=10**18, help="daily limit for all customers together, in peb")
    return parser


def main() -> None:
    parser = command_line()
    options = parser.parse_args()
    try:
        key = PrivateKey(decode_hex(os.environ["FEE_PAYER_KEY"]))
    except (KeyError, ValueError, ValidationError):
        parser.error("$FEE_PAYER_KEY must be a private key in hex")
    try:
        budget = Budget(options.budget, options.per_customer, options.in_all)
        server = Server(FeePayer(options.node, key, options.contract, options.gas_price_max, budget), options.port)
    except (Refusal, OSError, OverflowError, sqlite3.Error) as error:
        parser.exit(1, f"{parser.prog}: {error}\n")
    print(f"Fee payer {key.public_key.to_checksum_address()} is listening on {server.url}", flush=True)
    with server, suppress(KeyboardInterrupt):
        server.serve_forever()


if __name__ == "__main__":
    main()
