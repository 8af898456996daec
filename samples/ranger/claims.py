"""Runs one transaction on the state that the block's own access list claims for it, as proofs of form 6 require."""

from bisect import bisect_left
from typing import Annotated, Any

from execution import Execution
from formats import (
    Address,
    Header,
    Item,
    Number,
    Transaction,
    Unverifiable,
    Word,
    decode,
    parse,
    require,
)
from genesis import Genesis
from state import ACCOUNT_READ, BALANCE, CODE, NONCE, STORAGE, STORAGE_READ, Key, ParentState, State
from tries import Store

Index = Annotated[int, 0, 4]
AMSTERDAM_RESULT: int = 6
ENTRY_FIELDS: dict[int, dict[str, Any]] = {
    STORAGE: {"slot": Word, "index": Index, "value": Word},
    STORAGE_READ: {"slot": Word},
    BALANCE: {"index": Index, "value": Word},
    NONCE: {"index": Index, "value": Number},
    CODE: {"index": Index, "value": bytes},
    ACCOUNT_READ: {},
}


def parse_entry(data: bytes) -> tuple[Key, int | bytes]:
    items = parse(list[Item], decode(data))
    kind = parse(Number, items[1]) if len(items) >= 2 else -1
    if kind == AMSTERDAM_RESULT:
        raise Unverifiable("the access list has an entry of Amsterdam")
    require(kind in ENTRY_FIELDS and len(items) == 2 + len(ENTRY_FIELDS[kind]), "an entry of the access list is malformed")
    fields = {name: parse(schema, item) for (name, schema), item in zip(ENTRY_FIELDS[kind].items(), items[2:])}
    return (parse(Address, items[0]), kind, fields.get("slot", 0), fields.get("index", 0)), fields.get("value", 0)


class ClaimedState(ParentState):
    def __init__(self, store: Store, root: bytes, index: int, proven: dict[int, bytes]) -> None:
        """`proven` has entries of the access list by ascending position. No bytes mark the end of the list."""
        super().__init__(store, root)
        require(all(list(proven.values())[:-1]), "a position is beyond the end of the access list")
        self.index: int = index
        self.positions: list[int] = list(proven)
        self.entries: list[tuple[Key, int | bytes]] = [parse_entry(data) for data in proven.values() if data]
        self.used_positions: set[int] = set()

    def search(self, key: Key) -> tuple[int, int] | None:
        """The index and value of the last write to the key's cell before the key's index."""
        lower = bisect_left(self.entries, key, key=lambda entry: entry[0])
        position = self.positions[lower - 1] + 1 if lower else 0
        require(self.positions[lower:lower + 1] == [position], f"position {position} of the access list is missing")
        self.used_positions |= {position, max(position - 1, 0)}
        if not lower or self.entries[lower - 1][0][:3] != key[:3]:
            return None
        found, value = self.entries[lower - 1]
        return found[3], self.add_code(value) if isinstance(value, bytes) else value

    def account(self, address: bytes) -> dict[int, int]:
        stored = super().account(address)
        return stored | {kind: found[1] for kind in stored if (found := self.search((address, kind, 0, self.index)))}

    def slot(self, address: bytes, slot: int) -> int:
        found = self.search((address, STORAGE, slot, self.index))
        return found[1] if found else self.stored_slot(address, slot)

    def run(self, genesis: Genesis, header: Header, transaction: Transaction) -> str | None:
        """Returns the broken rule, or None."""
        state = State(self)
        if rule := Execution(genesis, header, state).run_transaction(transaction, self.index):
            return rule
        for key, value in sorted(state.writes.items()):
            if self.search((*key[:3], self.index + 1)) != (self.index, value):
                return "accessListRoot"
        for key, _ in self.entries:
            if key[3] == self.index and key not in state.writes:
                self.search((*key[:3], self.index + 1))
                return "accessListRoot"
        return None
