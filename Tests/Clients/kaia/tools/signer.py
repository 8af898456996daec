"""Signs transactions and messages with eth-account-klaytn, for a node to check. Runs in that tool's environment.

    signer.py URL KEY RECIPIENT

All that it adds to eth-account is to recover messages with Klaytn's prefix: it has none of Klaytn's types.
"""

import json
import sys
import time
from urllib.request import Request, urlopen

from eth_account import Account
from eth_account.messages import encode_defunct
from eth_utils import keccak

url, key, recipient = sys.argv[1:]
account = Account.from_key(key)


def ask(method, *parameters):
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}).encode()
    with urlopen(Request(url, body, {"Content-Type": "application/json"}), timeout=60) as response:
        answer = json.load(response)
    assert "result" in answer, f"{method}: {answer}"
    return answer["result"]


def receipt(transaction):
    end = time.monotonic() + 60
    while not (found := ask("klay_getTransactionReceipt", transaction)):
        assert time.monotonic() < end, f"no receipt of {transaction}"
        time.sleep(0.1)
    return found


def transactions():
    price = 2 * int(ask("klay_gasPrice"), 16)
    common = {"to": recipient, "value": 1, "gas": 21_000, "chainId": int(ask("klay_chainId"), 16)}
    kinds = {
        0: {"gasPrice": price},
        0x7801: {"type": 1, "gasPrice": price, "accessList": []},
        0x7802: {"type": 2, "maxFeePerGas": price, "maxPriorityFeePerGas": price},
    }
    for nonce, (kind, fields) in enumerate(kinds.items()):
        signed = account.sign_transaction(common | fields | {"nonce": nonce})
        ask("klay_sendRawTransaction", signed.rawTransaction.hex())
        found = receipt(signed.hash.hex())
        assert (found["status"], found["typeInt"], found["from"]) == ("0x1", kind, account.address.lower()), found


def messages():
    text = b"Firetower"
    message = encode_defunct(text)
    # It has no function that signs with Klaytn's prefix.
    prefixed = account.signHash(keccak(b"\x19Klaytn Signed Message:\n%d%s" % (len(text), text)))
    assert Account.recover_message_klaytn(message, signature=prefixed.signature) == account.address
    for signed in prefixed, account.sign_message(message):
        found = ask("klay_recoverFromMessage", account.address, "0x" + text.hex(), signed.signature.hex(), "latest")
        assert found == account.address.lower(), found


def message_of_the_node():
    signer = ask("klay_accounts")[0]
    signature = ask("klay_sign", signer, "0x6869")
    message = encode_defunct(hexstr="0x6869")
    assert Account.recover_message(message, signature=signature).lower() == signer.lower()


transactions()
messages()
message_of_the_node()
