"""A workload whose state is known at every height, and checks of a node and its database against it."""

import collections
import contextlib
import dataclasses
import itertools
import random
import sqlite3
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import rlp
from eth_account import Account
from eth_utils import keccak, to_checksum_address

from nodes import Node, expect
from roots import check_proof
from support.client import Client, wait_until
from support.constants import CONTRACT

# With the words a to e as calldata, stores c in the slots from a up to b, pays 1 peb to the addresses from d up to e, and logs.
CODE = "0x5f355b60403581556001018060203511600257" + "6060355b5f5f5f5f6001855ff15060010180608035116016575f5fa0"
SENDER = Account.from_key(keccak(b"state model"))
MANIFEST = {"chainId": 1337, "alloc": {CONTRACT: {"balance": hex(10**18), "code": CODE}, SENDER.address: "1000000 KLAY"}}
SLOTS, SLOTS_PER_BLOCK = 4_000, 200
PAYEES, PAYEES_PER_BLOCK, FIRST_PAYEE = 800, 20, 1 << 100
LOG_BLOCKS_MAX = 1_000


def trie_node(leaves: list[tuple[str, bytes]], depth: int) -> list[Any]:
    """The node above sorted leaves whose hexadecimal keys share `depth` digits (Yellow Paper, appendix D)."""

    def path(digits: str, flag: int) -> bytes:
        return bytes.fromhex(f"{flag + 1}{digits}" if len(digits) % 2 else f"{flag}0{digits}")

    def reference(node: list[Any]) -> Any:
        encoded = rlp.codec.encode_raw(node)
        return node if len(encoded) < 32 else keccak(encoded)

    (first, value), (last, _) = leaves[0], leaves[-1]
    if first == last:
        return [path(first[depth:], 2), value]
    split = next(index for index in itertools.count(depth) if first[index] != last[index])
    branch = [b""] * 17
    for digit, group in itertools.groupby(leaves, lambda leaf: leaf[0][split]):
        branch[int(digit, 16)] = reference(trie_node(list(group), split + 1))
    return branch if split == depth else [path(first[depth:split], 0), reference(branch)]


def trie_root(values: dict[bytes, bytes]) -> bytes:
    """Hashes each node once. Inserting the values into py-trie would take longer than the rest of a test."""
    leaves = sorted((keccak(key).hex(), value) for key, value in values.items())
    return keccak(rlp.encode(trie_node(leaves, 0) if leaves else b""))


@contextlib.contextmanager
def opened(node_folder: Path) -> Iterator[sqlite3.Connection]:
    with contextlib.closing(sqlite3.connect(f"file:{node_folder}/data/chain.sqlite?mode=ro", uri=True)) as store:
        yield store


def payee(number: int) -> str:
    return f"0x{FIRST_PAYEE + number:040x}"


@dataclasses.dataclass
class Write:
    slot: int
    value: int
    payee: int
    signed: Any
    receipt: Any = None

    @property
    def height(self) -> int:
        return int(self.receipt["blockNumber"], 16)


class StateModel:
    def __init__(self, dice: random.Random) -> None:
        self.dice = dice
        self.confirmed: list[Write] = []
        self.discarded: list[Write] = []
        # Sent without an answer: a node that was killed may or may not have it.
        self.unconfirmed: Write | None = None

    def draw(self) -> Write:
        """Writes overlap, and a quarter of them delete slots."""
        slot, first = self.dice.randrange(SLOTS - SLOTS_PER_BLOCK), self.dice.randrange(PAYEES - PAYEES_PER_BLOCK)
        value = self.dice.getrandbits(self.dice.choice([0, 7, 64, 256]))
        words = [slot, slot + SLOTS_PER_BLOCK, value, FIRST_PAYEE + first, FIRST_PAYEE + first + PAYEES_PER_BLOCK]
        return Write(slot, value, first, SENDER.sign_transaction({
            "chainId": MANIFEST["chainId"], "nonce": len(self.confirmed), "gas": 8_000_000, "gasPrice": 10**10,
            "to": to_checksum_address(CONTRACT), "data": b"".join(word.to_bytes(32, "big") for word in words)}))

    def send(self, node: Client) -> None:
        """Gets one more write confirmed."""
        is_repeated = self.unconfirmed is not None
        write = self.unconfirmed = self.unconfirmed or self.draw()
        answer = node.answer("eth_sendRawTransaction", write.signed.raw_transaction.to_0x_hex())
        expect(is_repeated or "result" in answer, answer)

        def has_receipt() -> bool:
            write.receipt = node("eth_getTransactionReceipt", write.signed.hash.to_0x_hex())
            return write.receipt is not None

        wait_until(f"a receipt after the answer {answer}", has_receipt)
        expect(write.receipt["status"] == "0x1", write.receipt)
        self.confirmed.append(write)
        self.unconfirmed = None

    def discard_above(self, height: int) -> None:
        self.discarded = [write for write in self.confirmed if write.height > height]
        del self.confirmed[len(self.confirmed) - len(self.discarded):]

    def state(self, height: int) -> tuple[list[int], collections.Counter[int]]:
        """The contract's slots, and the payees' balances."""
        slots, balances = [0] * SLOTS, collections.Counter[int]()
        for write in itertools.takewhile(lambda write: write.height <= height, self.confirmed):
            slots[write.slot:write.slot + SLOTS_PER_BLOCK] = [write.value] * SLOTS_PER_BLOCK
            balances.update(range(write.payee, write.payee + PAYEES_PER_BLOCK))
        return slots, balances

    def check_tables(self, node_folder: Path) -> tuple[int, str]:
        """Checks the documented tables against the model, and returns their height and the root that they hash to."""
        with opened(node_folder) as store:
            store.execute("BEGIN")
            meta = dict(store.execute("SELECT key, value FROM meta"))
            accounts = store.execute("SELECT address, nonce, balance, code_hash FROM accounts").fetchall()
            rows = store.execute("SELECT address, slot, value FROM storage").fetchall()
        height, storage = int(meta["state_height"]), collections.defaultdict(dict)
        for address, slot, value in rows:
            storage[address][slot.rjust(32, b"\0")] = rlp.codec.encode_raw(value)
        slots, balances = self.state(height)
        found = [
            (int.from_bytes(slot, "big"), int.from_bytes(value, "big"))
            for address, slot, value in rows if address.hex() == CONTRACT[2:]]
        expect(sorted(found) == [entry for entry in enumerate(slots) if entry[1]], f"the table storage at block {height}")
        found = [(int.from_bytes(row[0], "big") - FIRST_PAYEE, int.from_bytes(row[2], "big")) for row in accounts]
        found = [entry for entry in found if 0 <= entry[0] < PAYEES]
        expect(sorted(found) == sorted(balances.items()), f"the table accounts at block {height}")
        root = "0x" + trie_root({
            address: rlp.encode([nonce, balance, trie_root(storage[address]), code_hash or keccak(b"")])
            for address, nonce, balance, code_hash in accounts}).hex()
        expect(root == meta["state_root"], f"the tables at block {height} hash to {root}, not to {meta['state_root']}")
        return height, root

    def check_transactions(self, node: Client, receipts: int) -> None:
        """Every confirmed transaction must be in its block. So many of the latest are also looked up by hash."""
        head = node.head("number")
        logs = [
            log for first in range(0, head + 1, LOG_BLOCKS_MAX) for log in node(
                "eth_getLogs", {"address": CONTRACT, "fromBlock": hex(first), "toBlock": hex(min(head, first + LOG_BLOCKS_MAX - 1))})]
        expect(logs == [write.receipt["logs"][0] for write in self.confirmed], "the logs of the confirmed transactions")
        for write in self.confirmed[-receipts:]:
            found = node("eth_getTransactionReceipt", write.receipt["transactionHash"])
            expect(found == write.receipt, f"the receipt in block {write.height} is now {found}")
        for write in self.discarded[:1] + self.discarded[-1:]:
            expect(node("eth_getTransactionReceipt", write.receipt["transactionHash"]) is None, "a discarded receipt is back")

    def check_height(self, node: Node, height: int) -> None:
        """Checks values and proofs of keys that the writes just before and after the height have changed."""
        rpc, (slots, balances) = Client(node.url), self.state(height)
        count = sum(write.height <= height for write in self.confirmed)
        near = self.confirmed[max(0, count - 1):count + 1]
        keys = [self.dice.randrange(SLOTS), *(write.slot + self.dice.randrange(SLOTS_PER_BLOCK) for write in near)]
        for slot in keys:
            found = int(rpc("eth_getStorageAt", CONTRACT, hex(slot), hex(height)), 16)
            expect(found == slots[slot], f"slot {slot} at block {height} is {found}, not {slots[slot]}")
        for write in near:
            found = int(rpc("eth_getBalance", payee(write.payee), hex(height)), 16)
            expect(found == balances[write.payee], f"payee {write.payee} at block {height} has {found}")
        expect(rpc("eth_getTransactionCount", SENDER.address, hex(height)) == hex(count), f"the nonce at block {height}")
        check_proof(node, to_checksum_address(CONTRACT), keys, height)
        check_proof(node, to_checksum_address(payee(near[-1].payee)), [], height)
