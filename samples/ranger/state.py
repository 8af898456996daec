"""The state during a block. It loads values on demand, so the same code builds a witness and runs on one."""

from typing import NamedTuple, TypeAlias

from formats import (
    Hash,
    Number,
    Unverifiable,
    Word,
    decode,
    encode,
    keccak,
    parse,
)
from genesis import slot_key
from tries import EMPTY_ROOT, Store

# The kinds of entries in the access list.
STORAGE, STORAGE_READ, BALANCE, NONCE, CODE, ACCOUNT_READ = range(6)
# The state holds only integers, so the value of CODE is the code's hash as an integer.
NO_CODE: int = int.from_bytes(keccak(b""), "big")
EMPTY_ACCOUNT: dict[int, int] = {BALANCE: 0, NONCE: 0, CODE: NO_CODE}

# An address, a kind, and a slot or 0.
Cell: TypeAlias = tuple[bytes, int, int]
# A cell and the index of a step.
Key: TypeAlias = tuple[bytes, int, int, int]


class Leaf(NamedTuple):
    nonce: Number
    balance: Word
    storage_root: Hash
    code_hash: Hash


class ParentState:
    """Reads the tries of the parent block."""

    def __init__(self, store: Store, root: bytes) -> None:
        self.store: Store = store
        self.root: bytes = root
        # Code that is known without the witness.
        self.codes: dict[int, bytes] = {NO_CODE: b""}

    def leaf(self, address: bytes) -> Leaf:
        if not (data := self.store.get(self.root, keccak(address))):
            return Leaf(0, 0, EMPTY_ROOT, keccak(b""))
        leaf = parse(Leaf, decode(data))
        if leaf.nonce == 0 and leaf.code_hash == keccak(b"") and (leaf.balance == 0 or leaf.storage_root != EMPTY_ROOT):
            raise Unverifiable(f"0x{address.hex()} is stored although it is empty, or has storage without a nonce or code")
        return leaf

    def account(self, address: bytes) -> dict[int, int]:
        leaf = self.leaf(address)
        return {BALANCE: leaf.balance, NONCE: leaf.nonce, CODE: int.from_bytes(leaf.code_hash, "big")}

    def stored_slot(self, address: bytes, slot: int) -> int:
        data = self.store.get(self.leaf(address).storage_root, slot_key(slot))
        return parse(Word, decode(data)) if data else 0

    def slot(self, address: bytes, slot: int) -> int:
        return self.stored_slot(address, slot)

    def code(self, digest: int) -> bytes:
        return self.codes[digest] if digest in self.codes else self.store.use(digest.to_bytes(32, "big"))

    def add_code(self, code: bytes) -> int:
        self.codes[digest := int.from_bytes(self.store.add(code), "big")] = code
        return digest


class State:
    """Three layers of values: the parent's, those of the finished steps, and those of the current step."""

    def __init__(self, parent: ParentState) -> None:
        self.parent: ParentState = parent
        self.loaded: dict[Cell, int] = {}
        self.finished: dict[Cell, int] = {}
        self.current: dict[Cell, int] = {}
        self.writes: dict[Key, int] = {}
        self.accessed_accounts: set[bytes] = set()
        self.accessed_slots: set[tuple[bytes, int]] = set()

    def before_step(self, cell: Cell) -> int:
        address, kind, slot = cell
        if cell not in self.loaded:
            values = {STORAGE: self.parent.slot(address, slot)} if kind == STORAGE else self.parent.account(address)
            self.loaded |= {(address, field, slot): value for field, value in values.items()}
        return self.finished.get(cell, self.loaded[cell])

    def load(self, address: bytes, kind: int = BALANCE, slot: int = 0) -> int:
        return self.current.get((address, kind, slot), self.before_step((address, kind, slot)))

    def access(self, address: bytes, kind: int = BALANCE, slot: int = 0) -> int:
        self.accessed_accounts.add(address)
        if kind == STORAGE:
            self.accessed_slots.add((address, slot))
        return self.load(address, kind, slot)

    def write(self, address: bytes, kind: int, value: int, slot: int = 0) -> None:
        if value >= 2**256:
            raise Unverifiable(f"the balance of 0x{address.hex()} overflows")
        self.access(address, kind, slot)
        self.current[address, kind, slot] = value

    def add(self, address: bytes, kind: int, amount: int) -> None:
        self.write(address, kind, self.load(address, kind) + amount)

    def code(self, address: bytes) -> bytes:
        return self.parent.code(self.load(address, CODE))

    def exists(self, address: bytes) -> bool:
        return any(self.load(address, kind) != empty for kind, empty in EMPTY_ACCOUNT.items())

    def destroy(self, address: bytes) -> None:
        """Only the step that created an account can destroy it (EIP-6780), so all its storage is in `current`."""
        self.current = {cell: value for cell, value in self.current.items() if cell[0] != address}
        self.write(address, BALANCE, 0)

    def finish_step(self, index: int) -> None:
        self.writes |= {(*cell, index): value for cell, value in self.current.items() if value != self.before_step(cell)}
        self.finished |= self.current
        self.current = {}

    def access_list(self) -> list[bytes]:
        entries: dict[Key, list[int | bytes]] = {}
        for key, value in self.writes.items():
            _, kind, slot, index = key
            entries[key] = [slot, index, value] if kind == STORAGE else [index, self.parent.code(value) if kind == CODE else value]
        for address, slot in self.accessed_slots - {(key[0], key[2]) for key in entries if key[1] == STORAGE}:
            entries[address, STORAGE_READ, slot, 0] = [slot]
        for address in self.accessed_accounts - {key[0] for key in entries}:
            entries[address, ACCOUNT_READ, 0, 0] = []
        return [encode([*key[:2], *entries[key]]) for key in sorted(entries)]

    def update_tries(self) -> bytes:
        """Returns the new state root."""
        changed: dict[bytes, dict[bytes, bytes]] = {}
        for (address, kind, slot), value in sorted(self.finished.items()):
            if value != self.loaded[address, kind, slot]:
                slots = changed.setdefault(address, {})
                if kind == STORAGE:
                    slots[slot_key(slot)] = encode(value) if value else b""
        leaves = {}
        for address, slots in changed.items():
            root = self.parent.store.update(self.parent.leaf(address).storage_root, slots)
            leaf = Leaf(self.load(address, NONCE), self.load(address, BALANCE), root, self.load(address, CODE).to_bytes(32, "big"))
            leaves[keccak(address)] = encode(leaf) if self.exists(address) else b""
        return self.parent.store.update(self.parent.root, leaves)
