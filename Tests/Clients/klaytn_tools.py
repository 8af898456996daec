#!/usr/bin/env python3
"""Has Klaytn's and Kaia's own Python tools, unmodified, sign for a running network and export from it.

    klaytn_tools.py --network .testnet/network.json [URL ...]

Their dependencies exclude each other, so each gets an environment .venv/tools/NAME with what KlaytnTools/NAME.txt pins.
They ask the first node, and send from fresh accounts, which the first development account funds.
Exits with 1 if a tool fails, if it reads or exports anything but what was sent, or if a ranger has found a fault.
"""

import pathlib
import time

from eth_account import Account

from environments import environment, execute
from KlaytnTools import exports
from nodes import Difference, expect, fees, main, rangers, validated

FOLDER = pathlib.Path(__file__).resolve().with_name("KlaytnTools")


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


if __name__ == "__main__":
    main(__doc__, run)
