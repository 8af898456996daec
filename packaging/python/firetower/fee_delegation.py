"""Fee delegation: a user without KLAY signs a transaction, and a fee payer signs it too, sends it and pays for its gas.

    raw = sign_as_sender(w3, {"to": token.address, "data": token.encode_abi("transfer", [friend, 5])}, user_key)
    receipt = send_as_fee_payer(w3, raw, sponsor_key)

The two steps share only `raw`, so they can run on different machines, and the node sees neither private key.
Needs the package's `klaytn` extra.
"""

from __future__ import annotations

from typing import Any, TypedDict, cast

# First, because it explains how to install the packages below.
from . import klaytn

# isort: split
from eth_keys.datatypes import PrivateKey
from eth_utils.address import to_canonical_address, to_checksum_address
from eth_utils.hexadecimal import decode_hex
from web3 import Web3
from web3.types import TxParams, TxReceipt

__all__ = ["Key", "Request", "send_as_fee_payer", "sign_as_fee_payer", "sign_as_sender"]

# 32 bytes, the same in hex, or an eth_keys object.
Key = bytes | str | PrivateKey

# What the sender wants to do. Every field is optional.
Request = TypedDict("Request", {
    "to": str,  # Without it, `data` is deployed as a contract.
    "data": bytes | str,
    "value": int,  # In peb. The sender pays it.
    "from": str,  # Default: the address of the key. Needed after an account update has changed the key.
    "nonce": int,  # Default: the sender's next one, counting pending transactions.
    "gas": int,  # Default: the node's estimate, which includes the surcharge for fee delegation.
    "gasPrice": int,  # Default: eth_gasPrice. All of it is paid.
    "feeRatio": int,  # The fee payer's share, 1 to 99 percent. Default: it pays the whole fee.
    "feePayer": str,  # Used only to estimate gas, for contracts that check who pays. It is not signed.
}, total=False)
_NUMBERS = ("value", "nonce", "gas", "gasPrice", "feeRatio")


def sign_as_sender(w3: Web3, request: Request, key: Key) -> bytes:
    """Signs a fee-delegated transaction, and returns the bytes to pass to a fee payer. Sends nothing.

    The type follows from the request: a deployment without `to`, a contract call if `to` has code, and otherwise a value
    transfer, with a memo if there is `data`. Raises ValueError for a malformed request, and web3.py's
    ContractLogicError if the gas estimate shows that the call would revert.
    """
    if unknown := sorted(set(request) - set(Request.__annotations__)):
        raise ValueError(f"unknown fields: {', '.join(unknown)}; expected some of {', '.join(Request.__annotations__)}")
    for name, value in request.items():
        if name in _NUMBERS and (not isinstance(value, int) or value < 0):
            raise ValueError(f"{name}: expected an integer that is not negative, found {value!r}")
    signer, data = _private_key(key), _bytes(request.get("data", b""))
    sender = to_checksum_address(request.get("from", signer.public_key.to_address()))
    kind = _kind(w3, request.get("to"), data)
    number = kind + (klaytn.SHARED if "feeRatio" in request else klaytn.DELEGATED)
    known = {
        "nonce": request["nonce"] if "nonce" in request else w3.eth.get_transaction_count(sender, "pending"),
        "gasPrice": request.get("gasPrice", w3.eth.gas_price),
        "gas": request.get("gas", 0),
        "to": to_canonical_address(request["to"]) if "to" in request else b"",
        "value": request.get("value", 0),
        "from": to_canonical_address(sender),
        "input": data,
        "humanReadable": False,
        "codeFormat": 0,
        "feeRatio": request.get("feeRatio"),
    }
    transaction = klaytn.Transaction(number, {name: known[name] for name in klaytn.field_names(number)})
    if "gas" not in request:
        gas = _estimate_gas(w3, transaction, request.get("feePayer"))
        transaction = klaytn.Transaction(number, transaction.fields | {"gas": gas})
    return transaction.signed(w3.eth.chain_id, signer).sender_raw


def sign_as_fee_payer(w3: Web3, sender_raw: bytes | str, key: Key, *, address: str | None = None) -> bytes:
    """Adds the fee payer's signature to what a sender has signed, and returns bytes for `eth_sendRawTransaction`.

    It signs whatever it is given: a service should first inspect `klaytn.decode(sender_raw).fields`. `address` is the fee
    payer's account, if an account update has changed its key. Raises ValueError unless the bytes are a fee-delegated
    transaction.
    """
    signer = _private_key(key)
    payer = to_canonical_address(address or signer.public_key.to_address())
    return klaytn.decode(_bytes(sender_raw)).paid_by(payer, w3.eth.chain_id, signer).raw


def send_as_fee_payer(
    w3: Web3, sender_raw: bytes | str, key: Key, *, address: str | None = None, timeout: float = 120
) -> TxReceipt:
    """Signs as `sign_as_fee_payer` does, sends the transaction, and waits up to `timeout` seconds for its receipt.

    As with any receipt, `status` is 0 if the call reverted. The fee payer pays in that case too.
    """
    sent = w3.eth.send_raw_transaction(sign_as_fee_payer(w3, sender_raw, key, address=address))
    return w3.eth.wait_for_transaction_receipt(sent, timeout)


def _kind(w3: Web3, to: str | None, data: bytes) -> int:
    if to is None:
        if not data:
            raise ValueError("expected `to`, or `data` with a contract's creation code; found neither")
        return klaytn.DEPLOY
    if w3.eth.get_code(to_checksum_address(to)):
        return klaytn.EXECUTE
    return klaytn.MEMO if data else klaytn.TRANSFER


def _estimate_gas(w3: Web3, transaction: klaytn.Transaction, fee_payer: str | None) -> int:
    fields = transaction.fields
    call: dict[str, Any] = {"typeInt": transaction.type, "value": fields["value"], "data": fields.get("input", b"")}
    call |= {name: to_checksum_address(fields[name]) for name in ("from", "to") if fields[name]}
    if fee_payer:
        call["feePayer"] = fee_payer
    return w3.eth.estimate_gas(cast(TxParams, call), "pending")


def _bytes(value: bytes | str) -> bytes:
    return decode_hex(value) if isinstance(value, str) else bytes(value)


def _private_key(key: Key) -> PrivateKey:
    if isinstance(key, PrivateKey):
        return key
    secret = _bytes(key)
    if len(secret) != 32:
        raise ValueError(f"expected a private key of 32 bytes, found {len(secret)}")
    return PrivateKey(secret)
