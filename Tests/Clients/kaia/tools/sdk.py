"""Sends each type and kind of key that web3py-ext can sign, and reads them back. Runs in that tool's environment.

    sdk.py URL SENDER_KEY PAYER_KEY

The sender can never send again. The SDK names the types with a fee ratio, but has no encoding for them.
"""

import copy
import sys
import traceback
from collections import UserList

import web3py_ext.extend  # noqa: F401 (importing it is what extends web3.py)
from eth_account import Account
from eth_account.messages import encode_defunct
from hexbytes import HexBytes
from web3 import HTTPProvider, Web3
from web3.exceptions import Web3Exception
from web3py_ext.klaytn_account.account_store import AccountStore
from web3py_ext.klaytn_account.middleware import construct_sign_and_send_raw_middleware
from web3py_ext.klaytn_account.utils import compressed_key, compressed_key_from_xy
from web3py_ext.transaction.transaction import TX_TYPE_HEX_TO_STRING, TxType, empty_tx, fill_transaction

# Deploys a contract that stops at once.
CODE = "0x60016000f3"
# Deploys a contract that logs its argument and returns it.
ECHO = "0x6f6004355f5260205fa060205ff30000005f5260106010f3"
WORD = [{"name": "word", "type": "uint256"}]
ECHO_ABI = [{"type": "function", "name": "echo", "inputs": WORD, "outputs": WORD, "stateMutability": "nonpayable"}]
ROLES = ["roleTransactionKey", "roleAccountUpdateKey", "roleFeePayerKey"]
LEGACY, NIL = {"type": 1, "key": []}, 0
# The SDK insists on an empty list here, and eth-account would turn a plain one into a tuple.
FAIL = {"type": 3, "key": UserList()}

w3 = Web3(HTTPProvider(sys.argv[1], request_kwargs={"timeout": 60}))
sender, payer = (Account.from_key(key) for key in sys.argv[2:])
TRANSFER = {"to": Account.create().address, "value": 1}


def equal(found, wanted):
    assert found == wanted, f"{found}, not {wanted}"


def fill(transaction):
    """The SDK does it unless gas is given."""
    if transaction.get("gas") is None:
        # A copy, since the lists in a key become tuples on the way.
        return fill_transaction(copy.deepcopy(transaction), w3)
    nonce = w3.eth.get_transaction_count(transaction["from"])
    return transaction | {"nonce": nonce, "gasPrice": w3.eth.gas_price, "chainId": w3.eth.chain_id}


def sign(kind, fields, signers, payers):
    transaction = fill(({} if kind is None else empty_tx(kind)) | {"from": signers[0].address} | fields)
    for signer in signers:
        transaction = Account.sign_transaction(transaction, signer.key).rawTransaction
    handed = transaction
    for signer in payers:
        transaction = Account.sign_transaction_as_feepayer(transaction, signer.address, signer.key).rawTransaction
    return handed, transaction


def send(kind, fields, signers, payers=()):
    """Fills, signs and sends as the SDK's users do, and compares the receipt."""
    handed, raw = sign(kind, fields, signers, payers)
    equal(w3.klay.recover_from_transaction(raw.hex(), "latest"), signers[0].address.lower())
    sent = HexBytes(w3.eth.send_raw_transaction(raw))
    equal(sent, w3.keccak(raw))
    equal(w3.eth.wait_for_transaction_receipt(sent).status, 1)
    equal(w3.eth.get_transaction(sent)["from"], signers[0].address)
    equal(w3.eth.get_raw_transaction(sent), raw)
    receipt = w3.klay.get_transaction_receipt_by_sender_tx_hash(w3.keccak(handed).hex())
    equal(receipt["transactionHash"], sent.hex())
    equal(receipt.get("feePayer"), payers[0].address.lower() if payers else None)
    equal((len(receipt["signatures"]), len(receipt.get("feePayerSignatures", []))), (len(signers), len(payers)))
    if kind and kind >= TxType.VALUE_TRANSFER:
        equal((receipt["typeInt"], receipt["type"]), (kind, TX_TYPE_HEX_TO_STRING[kind]))
    return receipt


def ethereum_types():
    send(TxType.LEGACY_TRANSACTION, TRANSFER, [sender])
    send(TxType.ETHEREUM_ACCESS_LIST, TRANSFER | {"type": 1, "accessList": []}, [sender])
    # The SDK sets the tip to 0, whatever it is given.
    send(TxType.ETHEREUM_DYNAMIC_FEE, TRANSFER, [sender])


def untyped_transfer():
    """The first example of the SDK's manual has no type and no price."""
    send(None, TRANSFER, [sender])


def contracts():
    signing = Web3(w3.provider)
    signing.middleware_onion.add(construct_sign_and_send_raw_middleware(sender))
    created = signing.eth.contract(abi=ECHO_ABI, bytecode=ECHO).constructor().transact({"from": sender.address})
    address = w3.eth.wait_for_transaction_receipt(created).contractAddress
    contract = w3.eth.contract(address, abi=ECHO_ABI)
    equal(contract.functions.echo(7).call(), 7)
    kind = TxType.FEE_DELEGATED_SMART_CONTRACT_EXECUTION
    receipt = send(kind, {"to": address, "data": contract.encodeABI("echo", [7])}, [sender], [payer])
    height = int(receipt["blockNumber"], 16)
    wanted = {"fromBlock": height, "toBlock": height, "address": address}
    for logs in (w3.kaia.get_logs(wanted), w3.kaia.get_filter_logs(w3.kaia.new_filter(wanted))):
        equal([int(log["data"], 16) for log in logs], [7])


def generated_calls():
    """The generated methods pass integers on as they are."""
    height, account = int(send(TxType.VALUE_TRANSFER, TRANSFER, [sender])["blockNumber"], 16), sender.address

    def answers(block):
        kaia = w3.kaia
        plain = [
            kaia.get_header_by_number, kaia.get_block_receipts, kaia.get_block_transaction_count_by_number, kaia.get_council,
            kaia.get_committee, kaia.get_council_size, kaia.get_committee_size, kaia.get_chain_config, kaia.get_params,
            kaia.get_rewards, kaia.get_block_with_consensus_info_by_number, w3.governance.get_params]
        of_account = [
            kaia.get_balance, kaia.get_code, kaia.get_account, kaia.get_account_key, kaia.account_created,
            kaia.is_contract_account, kaia.get_transaction_count]
        return [ask(block) for ask in plain] + [ask(account, block) for ask in of_account] + [
            kaia.get_block_by_number(block, True), kaia.get_storage_at(account, "0x0", block), kaia.fee_history(1, block, [50]),
            kaia.get_transaction_by_block_number_and_index(block, "0x0"), kaia.call({"to": account}, block),
            kaia.get_proof(account, [], block), w3.governance.get_rewards_accumulated(block, block)]

    found = answers(height)
    assert None not in found, found
    equal(found, answers(hex(height)))


def recovers_message(signer):
    signature = Account.sign_message(encode_defunct(b"hi"), signer.key).signature.hex()
    equal(w3.kaia.recover_from_message(signer.address, "0x6869", signature, "latest"), Account.from_key(signer.key).address.lower())


def klaytn_types(payers):
    def one(kind, fields):
        return send(kind + bool(payers), fields, [sender], payers)

    equal(one(TxType.VALUE_TRANSFER, TRANSFER)["value"], "0x1")
    equal(one(TxType.VALUE_TRANSFER_MEMO, TRANSFER | {"data": "0x6869"})["input"], "0x6869")
    equal(one(TxType.ACCOUNT_UPDATE, {"key": LEGACY})["key"], "0x01c0")
    contract = w3.to_checksum_address(one(TxType.SMART_CONTRACT_DEPLOY, {"data": CODE})["contractAddress"])
    equal(one(TxType.SMART_CONTRACT_EXECUTION, {"to": contract, "data": "0x01"})["to"], contract.lower())
    one(TxType.CANCEL, {})
    # The SDK's estimate would run the data as the code of a new contract.
    equal(one(TxType.CHAIN_DATA_ANCHORING, {"data": "0xc3808180"})["input"], "0xc3808180")


def sender_without_klay():
    # The SDK's estimate would ask the sender for the fee.
    send(TxType.FEE_DELEGATED_VALUE_TRANSFER, TRANSFER | {"value": 0}, [Account.create()], [payer])


def public(signer):
    return {"type": 2, "key": compressed_key(signer)}


def multisig(*signers):
    return {"type": 4, "threshold": 2, "keys": [{"weight": 1, "key": compressed_key(one)} for one in signers]}


def roles(*keys):
    return {"type": 5, "keys": dict(zip(ROLES, keys))}


def as_written(told):
    """A key that the node tells, in the form that the SDK takes."""
    kind, key = told["keyType"], told["key"]
    if kind == 2:
        return {"type": 2, "key": "0x" + compressed_key_from_xy(**key)}
    if kind == 4:
        keys = [{"weight": one["weight"], "key": "0x" + compressed_key_from_xy(**one["key"])} for one in key["keys"]]
        return {"type": 4, "threshold": key["threshold"], "keys": keys}
    return roles(*map(as_written, key)) if kind == 5 else {"type": kind, "key": []}


def update(key, signers, outcome=None, gas=None):
    send(TxType.ACCOUNT_UPDATE, {"key": key, "gas": gas}, signers)
    equal(as_written(w3.klay.get_account_key(sender.address, "latest")), outcome or key)
    # The SDK's store stumbles over its own record of a fail key.
    if key != FAIL:
        store = AccountStore()
        store.refresh(w3, signers)
        equal(store.get_account_info(sender.address)["key"]["type"], key["type"])


def refused(signers):
    _, raw = sign(TxType.VALUE_TRANSFER, TRANSFER, signers, [])
    try:
        w3.eth.send_raw_transaction(raw)
    except ValueError as error:
        assert "sender" in str(error), error
    else:
        raise AssertionError("the node takes what the account's key has not signed")


def kinds_of_keys():
    first, second, third = (Account.from_key_pair(sender.address, Account.create().key) for _ in range(3))
    update(public(first), [sender])
    refused([sender])
    update(multisig(first, second, third), [first])
    refused([first])
    # One key for fees: the SDK cannot add a second signature of a fee payer.
    update(roles(multisig(first, third), public(second), public(third)), [second, third])
    for signer in (first, second, third):
        recovers_message(signer)
    send(TxType.FEE_DELEGATED_VALUE_TRANSFER, TRANSFER, [first, third], [payer])
    send(TxType.FEE_DELEGATED_VALUE_TRANSFER, TRANSFER, [payer], [third])
    update(roles(public(first), NIL, NIL), [second], roles(public(first), public(second), public(third)))
    update(LEGACY, [second])
    update(FAIL, [sender], gas=21_000)
    refused([sender])


def fails(part):
    try:
        part()
    except (AssertionError, ValueError, Web3Exception):
        traceback.print_exc(limit=4)
        return True
    return False


if __name__ == "__main__":
    parts = [
        untyped_transfer, ethereum_types, contracts, generated_calls, lambda: klaytn_types([]),
        lambda: klaytn_types([payer]), sender_without_klay, kinds_of_keys]
    sys.exit(sum(map(fails, parts)))
