"""What the tests of `rpcToken` share."""

import json
import re
from dataclasses import replace

import rlp
from eth_account import Account
from eth_keys.datatypes import PrivateKey
from eth_utils import keccak
from firetower import klaytn

from support.constants import DEV0, STRANGER

TOKEN = "a-token-for-the-access-tests"
DEVELOPMENT = f"0x{0x402:040x}"


def restart_with(network, name, remove=(), **settings):
    network.run("stop", name)
    path = network.folder / name / "config.json"
    kept = {key: value for key, value in json.loads(path.read_text("utf-8")).items() if key not in remove}
    path.write_text(json.dumps(kept | settings), "utf-8")
    network.run("start", name)


def transfer(network, key, **fields):
    node = network.nodes["cn1"].eth
    fields = {"to": STRANGER, "gas": 100_000, "maxFeePerGas": 10**12, "maxPriorityFeePerGas": 10**9} | fields
    fields |= {"chainId": node.chain_id, "nonce": node.get_transaction_count(Account.from_key(key).address, "pending")}
    return Account.sign_transaction(fields, key).raw_transaction


def own_key(network):
    return bytes.fromhex(re.search(r"PRIVATE_KEY_0=0x(\w+)", (network.folder / ".env").read_text("utf-8"))[1])


def privileged_transactions(network):
    """Raw transactions that impersonate an account, or that use the accounts or the contract of cheat codes."""
    key, operator, chain = own_key(network), keccak(b"firetower/operator/0"), network.nodes["cn1"].eth.chain_id
    sender, payer = bytes.fromhex(DEV0[2:]), PrivateKey(operator)
    delegation = Account.sign_authorization({"chainId": chain, "address": STRANGER, "nonce": 0}, operator)
    fields = {"nonce": 0, "gasPrice": 10**12, "gas": 100_000, "to": sender, "value": 1, "from": sender}
    claim = ((2 * chain + 35, int(DEV0, 16), 0),)
    delegated = klaytn.Transaction(klaytn.TRANSFER + klaytn.DELEGATED, fields).signed(chain, PrivateKey(key))
    transactions = [
        b"\x02" + rlp.encode([*rlp.decode(bytes(transfer(network, key))[1:])[:-3], 0, sender, 0]),
        transfer(network, operator),
        transfer(network, key, to=DEVELOPMENT),
        transfer(network, key, authorizationList=[delegation]),
        klaytn.Transaction(klaytn.TRANSFER, fields, claim).raw,
        replace(delegated, fee_payer=sender, fee_payer_signatures=claim).raw,
        delegated.paid_by(payer.public_key.to_canonical_address(), chain, payer).raw,
    ]
    return ["0x" + bytes(raw).hex() for raw in transactions]
