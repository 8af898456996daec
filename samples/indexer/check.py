"""Sends token transfers while an indexer follows them through RPC_URL, and compares its balances with the chain's.

    firetower chaos --profile lagging -- python check.py naive
"""

import contextlib
import functools
import importlib
import os
import random
import sys
import time
from pathlib import Path
from typing import Any

from vyper import compile_code
from web3 import Web3
from web3.contract import Contract
from web3.exceptions import TimeExhausted, TransactionNotFound, Web3RPCError
from web3.types import Wei

# So many blocks later, no reorganization of the built-in profiles can reach a block.
SETTLED = 7
TRANSFERS = 30


@functools.cache
def token_code() -> Any:
    here = Path(__file__).parent
    source = next(path for path in (here / "Token.vy", here.parent / "token/Token.vy") if path.exists())
    return compile_code(source.read_text(encoding="utf-8"), output_formats=["abi", "bytecode"])


def deploy(node: Web3) -> tuple[Contract, int]:
    """Returns a token that no reorganization can take away, and a block before its first event."""
    while True:
        first = max(1, node.eth.block_number - SETTLED)
        creation = node.eth.contract(**token_code()).constructor("Token", "TOK", 0, 1_000_000)
        with contextlib.suppress(TimeExhausted, TransactionNotFound, Web3RPCError):
            sent = creation.transact({"from": node.eth.accounts[0], "gas": 2_000_000})
            while node.eth.block_number < node.eth.wait_for_transaction_receipt(sent, 2, 0.02)["blockNumber"] + SETTLED:
                time.sleep(0.05)
            if address := node.eth.get_transaction_receipt(sent)["contractAddress"]:
                return node.eth.contract(address, abi=token_code()["abi"]), first


def wrong_balances(name: str, url: str, node_url: str) -> list[str]:
    # The transfers go straight to a node, so that only the indexer meets the provider's faults.
    node = Web3(Web3.HTTPProvider(node_url))
    (token, first), accounts, numbers = deploy(node), node.eth.accounts[:5], random.Random(1)
    followed = Web3(Web3.HTTPProvider(url)).eth.contract(token.address, abi=token.abi)
    indexer = importlib.import_module(name).Indexer(followed, first)
    price = Wei(max(10**10, 2 * node.eth.gas_price))
    for _ in range(TRANSFERS):
        # A reorganization may have just changed the nonce.
        with contextlib.suppress(Web3RPCError):
            token.functions.transfer(numbers.choice(accounts[1:]), numbers.randint(1, 99)).transact(
                {"from": accounts[0], "gas": 100_000, "gasPrice": price})
        indexer.poll()
        time.sleep(0.05)
    last = node.eth.block_number + SETTLED
    while indexer.block < last:
        indexer.poll()
        time.sleep(0.05)
    # Until then a reorganization could discard the block while its balances are read.
    while node.eth.block_number < last + SETTLED:
        time.sleep(0.05)
    actual = {account: token.functions.balanceOf(account).call(block_identifier=last) for account in accounts}
    return [f"{account} has {balance}, and the indexer says {indexer.balances[account]}"
            for account, balance in actual.items() if indexer.balances[account] != balance]


if __name__ == "__main__":
    wrong = wrong_balances(sys.argv[1], os.environ["RPC_URL"], os.environ["NODE_RPC_URL"])
    print("\n".join(wrong) or "all balances are right")
    sys.exit(1 if wrong else 0)
