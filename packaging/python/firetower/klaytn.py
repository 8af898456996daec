"""Encodes, decodes and signs Klaytn's 21 transaction types, and encodes and decodes its account keys (docs/features/klaytn.md).

`firetower.fee_delegation` is a simpler interface for sponsored transactions. Both need the package's `klaytn` extra.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

try:
    import rlp
    from eth_keys.datatypes import PrivateKey, PublicKey
    from eth_utils.crypto import keccak
    from eth_utils.exceptions import ValidationError
    from rlp.sedes import Binary, CountableList, List, big_endian_int, binary, boolean
except ModuleNotFoundError as error:
    raise ModuleNotFoundError(
        f"firetower.klaytn needs the module {error.name}. Install the wheel with its extra, [klaytn], or run "
        "`pip install web3`",
        name=error.name) from error

TRANSFER, MEMO, UPDATE, DEPLOY, EXECUTE, CANCEL, ANCHOR = 0x08, 0x10, 0x20, 0x28, 0x30, 0x38, 0x48
# Add one of these to a type: a fee payer pays the whole fee, or `feeRatio` percent of it.
DELEGATED, SHARED = 1, 2
FIELDS = {
    TRANSFER: ("to", "value", "from"),
    MEMO: ("to", "value", "from", "input"),
    UPDATE: ("from", "key"),
    DEPLOY: ("to", "value", "from", "input", "humanReadable", "codeFormat"),
    EXECUTE: ("to", "value", "from", "input"),
    CANCEL: ("from",),
    ANCHOR: ("from", "input"),
}
TYPES = [kind + payment for kind in FIELDS for payment in (0, DELEGATED, SHARED)]

ADDRESS = Binary.fixed_length(20)
OPTIONAL_ADDRESS = Binary.fixed_length(20, allow_empty=True)
SIGNATURES = CountableList(List([big_endian_int] * 3))
# All other fields are numbers.
FORMS = {"to": OPTIONAL_ADDRESS, "from": ADDRESS, "input": binary, "key": binary, "humanReadable": boolean}

Signatures = tuple[tuple[int, int, int], ...]


def field_names(number: int) -> list[str]:
    """The fields of a type, in the order in which they are encoded."""
    if number not in TYPES:
        raise ValueError(f"{number:#04x} is not a Klaytn transaction type")
    kind = number & ~7
    names = ["nonce", "gasPrice", "gas", *FIELDS[kind]]
    if number == kind + SHARED:
        names.insert(-1 if kind == DEPLOY else len(names), "feeRatio")
    return names


def _forms(number: int) -> list[Any]:
    return [FORMS.get(name, big_endian_int) for name in field_names(number)]


@dataclass(frozen=True)
class Transaction:
    """The keys of `fields` are those of `field_names(type)`; addresses, `input` and `key` are bytes."""

    type: int
    fields: dict[str, Any]
    signatures: Signatures = ()
    fee_payer: bytes = b""
    fee_payer_signatures: Signatures = ()

    def __post_init__(self) -> None:
        names = field_names(self.type)
        if set(self.fields) != set(names):
            raise ValueError(
                f"type {self.type:#04x} has the fields {', '.join(names)}; found {', '.join(self.fields) or 'none'}")
        if not 1 <= self.fields.get("feeRatio", 1) <= 99:
            raise ValueError(f"feeRatio: expected 1 to 99, found {self.fields['feeRatio']}")
        if self.fee_payer and not self.is_delegated:
            raise ValueError(f"type {self.type:#04x} is not fee-delegated, so it has no fee payer")

    @property
    def kind(self) -> int:
        """The basic type, without fee delegation."""
        return self.type & ~7

    @property
    def is_delegated(self) -> bool:
        return self.type != self.kind

    @property
    def sender_raw(self) -> bytes:
        """The encoding that the sender passes to a fee payer."""
        return self._encode(self.signatures)

    @property
    def raw(self) -> bytes:
        """The encoding that is sent to a node."""
        payer = (self.fee_payer, self.fee_payer_signatures) if self.fee_payer else ()
        return self._encode(self.signatures, *payer)

    @property
    def sender_hash(self) -> str:
        return "0x" + keccak(self.sender_raw).hex()

    @property
    def hash(self) -> str:
        return "0x" + keccak(self.raw).hex()

    def signed(self, chain_id: int, *keys: PrivateKey) -> Transaction:
        """A copy with a signature by each of these keys added to the sender's signatures."""
        return replace(self, signatures=self.signatures + self._sign([], chain_id, keys))

    def paid_by(self, payer: bytes, chain_id: int, *keys: PrivateKey) -> Transaction:
        """A copy with this fee payer, signed by these keys. It replaces any previous fee payer."""
        return replace(self, fee_payer=payer, fee_payer_signatures=self._sign([payer], chain_id, keys))

    def _items(self) -> list[bytes]:
        return list(List(_forms(self.type)).serialize([self.fields[name] for name in field_names(self.type)]))

    def _encode(self, *rest: Any) -> bytes:
        return bytes([self.type, *rlp.encode([*self._items(), *rest])])

    def _sign(self, payer: list[bytes], chain_id: int, keys: tuple[PrivateKey, ...]) -> Signatures:
        digest = keccak(rlp.encode([rlp.encode([self.type, *self._items()]), *payer, chain_id, 0, 0]))
        signatures = (key.sign_msg_hash(digest) for key in keys)
        return tuple((35 + 2 * chain_id + one.v, one.r, one.s) for one in signatures)


def decode(raw: bytes) -> Transaction:
    """Decodes a transaction, with or without its fee payer's part. Raises ValueError for anything else."""
    if not raw:
        raise ValueError("expected a transaction, found no bytes")
    names, forms = field_names(raw[0]), [*_forms(raw[0]), SIGNATURES]
    try:
        items = rlp.decode(raw[1:])
        if raw[0] not in FIELDS and len(items) > len(forms):
            forms += [OPTIONAL_ADDRESS, SIGNATURES]
        values = List(forms).deserialize(items)
    except (rlp.RLPException, RecursionError, TypeError) as error:
        raise ValueError(f"invalid RLP for a transaction of type {raw[0]:#04x}") from error
    found = Transaction(raw[0], dict(zip(names, values)), *values[len(names):])
    # rlp takes an empty list for the number 0.
    if found._encode(*values[len(names):]) != raw:
        raise ValueError(f"invalid RLP for a transaction of type {raw[0]:#04x}")
    return found


# Account keys have the same form as in JSON-RPC.

AccountKey = dict[str, Any]
NIL: AccountKey = {"keyType": 0, "key": {}}
LEGACY: AccountKey = {"keyType": 1, "key": {}}
FAIL: AccountKey = {"keyType": 3, "key": {}}
PUBLIC, MULTISIG, ROLES = 2, 4, 5
BARE_KEYS = {b"\x80": NIL, b"\x01\xc0": LEGACY, b"\x03\xc0": FAIL}
WEIGHTED = List([big_endian_int, CountableList(List([big_endian_int, binary]))])


def _point(key: PublicKey) -> dict[str, str]:
    return {"x": "0x" + key.to_bytes()[:32].hex(), "y": "0x" + key.to_bytes()[32:].hex()}


def _compress(point: dict[str, str]) -> bytes:
    return bytes([2 + int(point["y"], 16) % 2]) + int(point["x"], 16).to_bytes(32, "big")


def public(key: PublicKey) -> AccountKey:
    return {"keyType": PUBLIC, "key": _point(key)}


def multisig(threshold: int, *weighted: tuple[int, PublicKey]) -> AccountKey:
    keys = [{"weight": weight, "key": _point(key)} for weight, key in weighted]
    return {"keyType": MULTISIG, "key": {"threshold": threshold, "keys": keys}}


def roles(*keys: AccountKey) -> AccountKey:
    """One key each for transactions, for updates and for paying fees."""
    return {"keyType": ROLES, "key": list(keys)}


def encode_key(key: AccountKey) -> bytes:
    number, content = key["keyType"], key["key"]
    body: bytes | list[Any]
    if number == PUBLIC:
        body = _compress(content)
    elif number == MULTISIG:
        body = [content["threshold"], [[one["weight"], _compress(one["key"])] for one in content["keys"]]]
    elif number == ROLES:
        body = [encode_key(role) for role in content]
    elif key in BARE_KEYS.values():
        return next(raw for raw, bare in BARE_KEYS.items() if bare == key)
    else:
        raise ValueError(f"not an account key: {key}")
    return bytes([number, *rlp.encode(body)])


def decode_key(raw: bytes) -> AccountKey:
    """Decodes an account key, or raises ValueError. Only a node can check whether an account may be given it."""
    if raw in BARE_KEYS:
        return BARE_KEYS[raw]
    expand = PublicKey.from_compressed_bytes
    try:
        if raw[0] == PUBLIC:
            return public(expand(rlp.decode(raw[1:], binary)))
        if raw[0] == MULTISIG:
            threshold, keys = rlp.decode(raw[1:], WEIGHTED)
            return multisig(threshold, *((weight, expand(key)) for weight, key in keys))
        if raw[0] == ROLES:
            return roles(*map(decode_key, rlp.decode(raw[1:], CountableList(binary))))
    except (rlp.RLPException, ValidationError, IndexError, RecursionError, TypeError) as error:
        raise ValueError("invalid encoding of an account key") from error
    raise ValueError("invalid encoding of an account key")
