"""The encodings of blocks, votes and recovery records. Each tuple is an RLP list, and its annotations are its schema."""

from typing import Annotated, Any, NamedTuple, TypeAlias, TypeVar, cast, get_args, get_origin

from ethereum.crypto.elliptic_curve import is_on_curve_secp256r1
from ethereum.crypto.hash import keccak256
from ethereum.forks.osaka import transactions as osaka
from ethereum_rlp import rlp
from ethereum_rlp.exceptions import DecodingError


class Invalid(Exception):
    """The data is malformed or proves nothing. It accuses nobody."""


class Unverifiable(Exception):
    """The result depends on something that this ranger does not implement."""


def require(condition: object, reason: str) -> None:
    if not condition:
        raise Invalid(reason)


MIB: int = 1 << 20
VALIDATORS_MAX: int = 100
TRANSACTIONS_MAX: int = 131_072
CHAIN_ID_MAX: int = 2**63 - 37
NONCE_MAX: int = 2**64 - 1
OVERRIDES_MAX: int = 8192
FORK_GENESIS_VERSION: int = 6
ZERO_HASH: bytes = bytes(32)
KLAYTN_TYPES: set[int] = {base + variant for base in (0x08, 0x10, 0x20, 0x28, 0x30, 0x38, 0x48) for variant in range(3)}
PROPOSAL, PREPARE, COMMIT, ROUND_CHANGE = range(4)
# The kinds of override that replace a rule of the header.
SET_BASE_FEE, SET_GAS_LIMIT, SET_PREV_RANDAO, MINE = 10, 11, 13, 14

T = TypeVar("T")
# Any RLP item: bytes, or a list of items.
Item: TypeAlias = Any
# The two numbers are the minimum and maximum length of the item.
Number: TypeAlias = Annotated[int, 0, 8]
Word: TypeAlias = Annotated[int, 0, 32]
Hash: TypeAlias = Annotated[bytes, 32, 32]
Address: TypeAlias = Annotated[bytes, 20, 20]
Signature: TypeAlias = Annotated[bytes, 64, 64]


def keccak(data: bytes) -> bytes:
    return bytes(keccak256(data))


def from_hex(text: str) -> bytes:
    return bytes.fromhex(text.removeprefix("0x"))


def to_address(number: int) -> bytes:
    return (number % 2**160).to_bytes(20, "big")


def ascends(values: list[Any]) -> bool:
    return values == sorted(set(values))


def to_item(value: Any) -> Item:
    """None stands for an optional field that is left out."""
    if isinstance(value, int):
        return value.to_bytes((value.bit_length() + 7) // 8, "big")
    return value if isinstance(value, bytes) else [to_item(part) for part in value if part is not None]


def encode(value: object) -> bytes:
    return bytes(rlp.encode(to_item(value)))


def hash_of(value: object) -> bytes:
    """The specification's H."""
    return keccak(encode(value))


def decode(data: bytes) -> Item:
    try:
        return rlp.decode(data)
    except (DecodingError, RecursionError) as error:
        raise Invalid(f"malformed RLP: {error!r}") from error


def parse(schema: type[T], item: Item) -> T:
    """Converts an item strictly. A tuple's method `validate` adds the conditions that its types cannot express."""
    return cast(T, _parse(schema, item))


def _parse(schema: Any, item: Item) -> Any:
    origin, arguments = get_origin(schema), get_args(schema)
    if schema is Item:
        return item
    if origin is Annotated:
        require(arguments[1] <= len(item) <= arguments[2], f"a length is {len(item)}, not {arguments[1]} to {arguments[2]}")
    if origin not in (None, list):  # Annotated or optional.
        return _parse(arguments[0], item)
    require(isinstance(item, bytes) == (schema in (int, bytes)), "a list is in place of a string, or the reverse")
    if schema is bytes:
        return item
    if schema is int:
        require(item[:1] != b"\0", "an integer has a leading zero")
        return int.from_bytes(item, "big")
    if origin is list:
        return [_parse(arguments[0], part) for part in item]
    if schema is Extension and item and parse(Number, item[0]) == FORK_GENESIS_VERSION:
        raise Unverifiable("an extension has the version of a fork's genesis")
    require(0 <= len(schema._fields) - len(item) <= len(schema._field_defaults), f"{schema.__name__} has {len(item)} items")
    value = schema(*map(_parse, schema.__annotations__.values(), item))
    if hasattr(value, "validate"):
        value.validate()
    return value


class Validator(NamedTuple):
    public_key: Annotated[bytes, 64, 64]
    reward_address: Address

    @property
    def address(self) -> bytes:
        return keccak(self.public_key)[12:]

    def validate(self) -> None:
        require(is_on_curve_secp256r1(*halves(self.public_key)), "a public key is not on P-256")


def halves(data: bytes) -> tuple[int, int]:
    """The x and y of a public key, or the r and s of a signature."""
    return int.from_bytes(data[:32], "big"), int.from_bytes(data[32:], "big")


class Council:
    def __init__(self, item: Item) -> None:
        members = parse(list[Item], item)
        self.encoded: bytes = encode(item)
        self.hash: bytes = hash_of(item)
        self.committee_size: int | None = None
        if members and isinstance(members[-1], bytes):
            self.committee_size = parse(Number, members.pop())
            require(1 <= self.committee_size <= VALIDATORS_MAX, "the committee size is out of range")
        require(1 <= len(members) <= VALIDATORS_MAX, f"a council has {len(members)} validators")
        self.validators: list[Validator] = parse(list[Validator], members)
        require(ascends([one.address for one in self.validators]), "a council is not sorted")


class Vote(NamedTuple):
    kind: Number
    height: Number
    round: Number
    block: Hash
    details: list[bytes]

    @property
    def prepared_round(self) -> int:
        """-1 if there is none."""
        return parse(Number, self.details[0]) if self.kind == ROUND_CHANGE and self.details else -1

    def validate(self) -> None:
        if self.kind == ROUND_CHANGE:
            fits = len(self.details) == int(self.block != ZERO_HASH) and self.round > max(self.prepared_round, 0)
        else:
            details_max = 0 if self.kind != PROPOSAL else 2 if self.round else 1
            fits = self.kind <= COMMIT and self.block != ZERO_HASH and len(parse(list[Hash], self.details)) <= details_max
        require(fits, "a vote's fields do not fit its kind")


class SignedVote(NamedTuple):
    vote: Vote
    validator: Address
    signature: Signature


class Seal(NamedTuple):
    validator: Address
    signature: Signature


class Certificate(NamedTuple):
    height: Number
    round: Number
    block: Hash
    seals: Annotated[list[Seal], 0, VALIDATORS_MAX]

    @property
    def commit(self) -> Vote:
        return Vote(COMMIT, self.height, self.round, self.block, [])


class Record(NamedTuple):
    """A recovery record, which starts an era."""

    era: Number
    height: Number
    block: Hash
    council: Item
    stamp: Number
    keeps_transactions: Number
    previous: Hash

    def validate(self) -> None:
        require(self.era >= 1 and self.height < 2**64 - 1 and self.keeps_transactions <= 1, "a record is out of range")
        Council(self.council)


class SignedRecord(NamedTuple):
    record: Record
    seals: Annotated[list[Seal], 0, VALIDATORS_MAX]


class Header(NamedTuple):
    parent_hash: Hash
    ommers_hash: Hash
    beneficiary: Address
    state_root: Hash
    transactions_root: Hash
    receipts_root: Hash
    logs_bloom: Annotated[bytes, 256, 256]
    difficulty: Word
    number: Number
    gas_limit: Number
    gas_used: Number
    timestamp: Number
    extra_data: Annotated[bytes, 0, 32]
    prev_randao: Hash
    nonce: Annotated[bytes, 8, 8]
    optional_base_fee: Word | None = None
    withdrawals_root: Hash | None = None
    optional_blob_gas_used: Number | None = None
    optional_excess_blob_gas: Number | None = None
    optional_beacon_root: Hash | None = None
    requests_hash: Hash | None = None
    block_access_list_hash: Hash | None = None
    slot_number: Number | None = None

    @property
    def base_fee(self) -> int:
        return self.optional_base_fee or 0

    @property
    def blob_gas_used(self) -> int:
        return self.optional_blob_gas_used or 0

    @property
    def excess_blob_gas(self) -> int:
        return self.optional_excess_blob_gas or 0

    @property
    def parent_beacon_root(self) -> bytes:
        return self.optional_beacon_root or ZERO_HASH

    def validate(self) -> None:
        require(len(to_item(self)) in (15, 16, 17, 20, 21, 23), "a header has the fields of no hardfork")


class GasSettings(NamedTuple):
    """What the council has voted for the next block."""

    gas_limit: Annotated[list[Number], 0, 1]
    base_fee_min: Annotated[list[Word], 0, 1]
    base_fee_max: Annotated[list[Word], 0, 1]


class Override(NamedTuple):
    """A cheat code. `change` has its kind and its values."""

    id: Number
    change: Annotated[list[Item], 2, 4]


class Cheats(NamedTuple):
    overrides: Annotated[list[Override], 0, OVERRIDES_MAX]
    coinbase: Annotated[list[Address], 0, 1]
    timestamp_interval: Annotated[list[Number], 0, 1]
    parent_run: Number
    clock_offset: Number


class Extension(NamedTuple):
    version: Number
    council_hash: Hash
    access_list_root: Hash
    milliseconds: Number
    next_council: list[Item] | None = None
    rules_version: Number | None = None
    clock: Annotated[list[Number], 5, 5] | None = None
    optional_gas: GasSettings | None = None
    optional_cheats: Cheats | None = None

    @property
    def gas(self) -> GasSettings:
        return self.optional_gas or GasSettings([], [], [])

    @property
    def cheats(self) -> Cheats:
        return self.optional_cheats or Cheats([], [], [], 0, 0)

    @property
    def lowest_version(self) -> int:
        needs = {5: self.cheats, 4: self.gas, 3: self.clock or [], 2: [self.next_council, self.rules_version]}
        return next((version for version, fields in needs.items() if any(fields)), 1)

    @property
    def has_lasting_cheats(self) -> bool:
        return bool(any(self.clock or []) or self.cheats.coinbase or self.cheats.timestamp_interval)

    @property
    def has_cheats(self) -> bool:
        """The clock offset does not count, because no rule depends on it."""
        return bool(self.has_lasting_cheats or self.cheats.overrides or self.cheats.parent_run)

    @property
    def run_length(self) -> int:
        """The number of empty blocks that are derived from this one, and have no seals."""
        changes = [one.change for one in self.cheats.overrides]
        return parse(Number, changes[-1][-1]) if changes and changes[-1][0] == to_item(MINE) else 0

    def validate(self) -> None:
        lengths = {0: [4], 1: [4], 2: [6], 3: [7], 4: [8]}.get(self.version, [8, 9 if any(self.cheats) else 8])
        require(len(to_item(self)) in lengths, "an extension does not fit its version")
        if self.next_council:
            Council(self.next_council)

    def overrides(self, kind: int) -> bool:
        return any(one.change[0] == to_item(kind) for one in self.cheats.overrides)

    def is_bound_to(self, header: Header) -> bool:
        return header.extra_data == hash_of(self)

    def last_hash(self, header: Header) -> bytes:
        """The hash that the next sealed block names as its parent."""
        digest = hash_of(header)
        return digest[:24] + ((int.from_bytes(digest[24:], "big") + self.run_length) % 2**64).to_bytes(8, "big")


class Transaction:
    """One view of Ethereum's five types. `fields` is the value that `ethereum-execution` works with."""

    def __init__(self, envelope: bytes) -> None:
        require(0 < len(envelope) <= 2 * MIB, f"a transaction has {len(envelope)} bytes")
        self.type: int = 0 if envelope[0] >= 0xC0 else envelope[0]
        if self.type in KLAYTN_TYPES:
            raise Unverifiable(f"a transaction has Klaytn's type {self.type:#04x}")
        require(self.type <= 4, f"a transaction has the unknown type {self.type:#04x}")
        try:
            fields = osaka.decode_transaction(envelope) if self.type else rlp.decode_to(osaka.LegacyTransaction, envelope)
        except (DecodingError, RecursionError) as error:
            raise Invalid(f"malformed transaction: {error}") from error
        self.fields: Any = fields
        self.nonce: int = int(fields.nonce)
        self.gas: int = int(fields.gas)
        self.fee_cap: int = int(fields.gas_price if self.type < 2 else fields.max_fee_per_gas)
        self.tip_cap: int = int(fields.gas_price if self.type < 2 else fields.max_priority_fee_per_gas)
        self.blob_fee_cap: int = int(fields.max_fee_per_blob_gas) if self.type == 3 else 0
        self.blob_hashes: tuple[bytes, ...] = fields.blob_versioned_hashes if self.type == 3 else ()
        self.chain_id: int | None
        self.y_parity: int
        if self.type:
            self.chain_id, self.y_parity = int(fields.chain_id), int(fields.y_parity)
        else:
            v = int(fields.v)
            self.chain_id, self.y_parity = divmod(v - 35, 2) if v >= 35 else (None, v - 27)
        require(self.y_parity in (0, 1) and (self.chain_id or 0) <= CHAIN_ID_MAX, "a y parity or chain id is out of range")
        require(max(self.nonce, self.gas) < 2**64 and max(self.fee_cap, self.tip_cap) < 2**256, "a number is too large")


class Block(NamedTuple):
    header: Header
    body: Annotated[list[Item], 0, TRANSACTIONS_MAX]
    ommers: Annotated[list[Item], 0, 0]
    withdrawals: Annotated[list[Item], 0, 0]
    extension: Extension

    def envelopes(self) -> list[bytes]:
        return [item if isinstance(item, bytes) else encode(item) for item in self.body]

    def transactions(self) -> list[Transaction]:
        return [Transaction(envelope) for envelope in self.envelopes()]

    def validate(self) -> None:
        require(all(isinstance(item, list) or item < b"\xc0" for item in self.body), "a legacy transaction is a string")


class SealedBlock(NamedTuple):
    block: Block
    certificate: Certificate
