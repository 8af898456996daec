#!/usr/bin/env python3
"""Has Klaytn's and Kaia's own Python tools, unmodified, sign for a running network and export from it.

    klaytn_tools.py --network .testnet/network.json [URL ...]

Their dependencies exclude each other, so each gets an environment .venv/tools/NAME with what KlaytnTools/NAME.txt pins.
They ask the first node, and send from fresh accounts, which the first development account funds.
Exits with 1 if a tool fails, if it reads or exports anything but what was sent, or if a ranger has found a fault.
"""

import os
import pathlib
import subprocess
import sys
import time
import venv

from eth_account import Account

from KlaytnTools import exports
from nodes import Difference, expect, fees, main, rangers, validated

FOLDER = pathlib.Path(__file__).resolve().with_name("KlaytnTools")
ENVIRONMENTS = FOLDER.parents[2] / ".venv/tools"
# A program has this long, in seconds.
PATIENCE = 600
# Most of pip's time would go into compiling modules that are never imported. Python compiles the others on first use.
VARIABLES = os.environ | {"PYTHONDONTWRITEBYTECODE": "", "PYTHONPYCACHEPREFIX": str(ENVIRONMENTS / "bytecode")}


def execute(*words, folder=None):
    words = [str(word) for word in words]
    try:
        done = subprocess.run(words, cwd=folder, env=VARIABLES, capture_output=True, text=True, timeout=PATIENCE)
    except subprocess.TimeoutExpired as error:
        raise Difference(str(error)) from error
    expect(done.returncode == 0, f"{' '.join(words)} fails:\n{done.stderr[-4000:]}")


def environment(name):
    """The Python that has this tool. It is made anew where the pins have changed, or our own Python."""
    home, pins = ENVIRONMENTS / name, FOLDER / f"{name}.txt"
    python, record = home / "bin/python", home / "installed"
    wanted = f"{sys.version}\n{pins.read_text(encoding='utf-8')}"
    if python.exists() and record.exists() and record.read_text(encoding="utf-8") == wanted:
        return python
    start = time.monotonic()
    venv.create(home, clear=True, symlinks=True)
    # The pins are complete, and some override what a package asks for.
    execute(sys.executable, "-m", "pip", "--python", python, "install", "--no-deps", "--no-compile", "-r", pins)
    record.write_text(wanted, encoding="utf-8")
    print(f"{name}: installed in {time.monotonic() - start:.0f} s", flush=True)
    return python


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
            python, start = environment(name), time.monotonic()
            check(python, node, funded(node, network), payer)
            print(f"{name}: agrees, {time.monotonic() - start:.0f} s", flush=True)
        except Difference as difference:
            failures.append(f"{name}: {difference}")
    expect(not failures, "\n".join(failures))
    validated(rangers(nodes, network), node.eth.block_number)


if __name__ == "__main__":
    main(__doc__, run)
