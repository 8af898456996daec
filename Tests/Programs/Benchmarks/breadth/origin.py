"""A made-up chain to fork, behind a proxy with the latency of a distant provider."""

import contextlib
import time
from collections.abc import Iterator
from typing import Any

from cheats import METHOD_NOT_FOUND
from large_state import words
from support.constants import GWEI, STRANGER
from support.origins import GETH, Proxy, ProxyHandler

HEAD = {
    "number": hex(5_000), "hash": words(5_000), "parentHash": words(4_999), "timestamp": hex(1_760_000_000), "miner": STRANGER,
    "gasLimit": hex(30_000_000), "gasUsed": "0x0", "baseFeePerGas": hex(GWEI), "mixHash": words(0), "transactions": []}
CONSTANT_RESULTS = {
    "web3_clientVersion": GETH, "eth_chainId": hex(77), "eth_blockNumber": HEAD["number"], "eth_gasPrice": hex(GWEI),
    "eth_getBlockByNumber": HEAD, "eth_getBlockByHash": HEAD, "eth_getCode": "0x", "eth_getTransactionCount": "0x1"}


def value_at(key: str) -> int:
    """The balance of an address, or the value of a slot."""
    return int(key, 16) % 1_000_003


class Chain:
    def answer(self, method: str, *parameters: Any) -> dict[str, Any]:
        if method == "eth_getBalance":
            return {"result": hex(value_at(parameters[0]))}
        if method == "eth_getStorageAt":
            return {"result": words(value_at(parameters[1]))}
        if method in CONSTANT_RESULTS:
            return {"result": CONSTANT_RESULTS[method]}
        return {"error": {"code": METHOD_NOT_FOUND, "message": "method not found"}}


class DelayingHandler(ProxyHandler):
    def do_POST(self) -> None:
        time.sleep(self.server.delay)
        super().do_POST()


class DelayingProxy(Proxy):
    """`delay` is in seconds, for each HTTP request."""

    # A fork may open many connections at once.
    request_queue_size = 256
    delay = 0.0


@contextlib.contextmanager
def delayed_origin() -> Iterator[DelayingProxy]:
    with contextlib.closing(DelayingProxy(Chain())) as proxy:
        proxy.RequestHandlerClass = DelayingHandler
        yield proxy
