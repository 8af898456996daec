"""Has Klaytn's and Kaia's own Python tools, unmodified, sign for a running network and export from it.

Their dependencies exclude each other, so each gets an environment .venv/tools/NAME with what tools/NAME.txt pins.
They ask the first node, and send from fresh accounts, which the first development account funds.
Fails if a tool fails, if it reads or exports anything but what was sent, or if a ranger has found a fault.
"""

import pathlib
import time

import pytest
from eth_account import Account

from kaia.tools import exports
from nodes import Difference, expect, fees, rangers, validated
from support.client_network import ClientNetwork
from support.environments import environment, execute

FOLDER = pathlib.Path(__file__).resolve().with_name("tools")


def funded(node, network):
    """A fresh account with 10 KLAY."""
    rich, fresh = Account.from_key(network["accounts"][0]["privateKey"]), Account.create()
    fields = {"to": fresh.address, "value": 10**19, "gas": 21_000, "chainId": node.eth.chain_id} | fees(node)
    signed = rich.sign_transaction(fields | {"nonce": node.eth.get_transaction_count(rich.address, "pending")})
    node.receipt(node.eth.send_raw_transaction(signed.raw_transaction))
    return fresh


def with_sdk(python, node, sender, payer):
    execute(python, FOLDER / "sdk.py", node.url, sender.key.hex(), payer.key.hex())


def with_signer(python, node, sender, payer):
    execute(python, FOLDER / "signer.py", node.url, sender.key.hex(), payer.address)


def with_exporter(python, node, sender, payer):
    exports.check(lambda words, folder: execute(python, "-m", "klaytnetl", *words, folder=folder), node, sender, payer)


TOOLS = {"web3py-ext": with_sdk, "eth-account-klaytn": with_signer, "klaytn-etl-cli": with_exporter}


def run(nodes, network, _):
    node, failures = nodes[0], []
    payer = funded(node, network)
    for name, check in TOOLS.items():
        try:
            python, start = environment(FOLDER / f"{name}.txt"), time.monotonic()
            check(python, node, funded(node, network), payer)
            print(f"{name}: agrees, {time.monotonic() - start:.0f} s", flush=True)
        except Difference as difference:
            failures.append(f"{name}: {difference}")
    expect(not failures, "\n".join(failures))
    validated(rangers(nodes, network), node.eth.block_number)


@pytest.mark.parametrize("manifest", [{}, {"like": "kaia"}], ids=["klaytn", "kaia"])
def test_tools(manifest):
    with ClientNetwork(council=1, rangers=1, **manifest) as network:
        network.check(run)
