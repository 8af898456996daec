"""Dogecoin's transactions, headers and auxpows, mined at easy targets with hashlib; and other people's headers."""

import gzip
import hashlib
import itertools
import json
import struct

from support.fixtures import FIXTURES, is_available
from support.lazy_nodes import expect

# By their numbers, in the fixture's words where it has one.
VERDICTS = ("holds", "malformed", "missing", "chain", "coinbase", "commitment", "index", "target", "pow")
PLAIN, MERGED = 0x620004, 0x620104
# Targets that every 2nd, 16th and 256th hash meets.
TRIVIAL, EASY, HARD = 0x207FFFFF, 0x200FFFFF, 0x2000FFFF
MARK = b"\xfa\xbemm"


def unhex(text):
    return bytes.fromhex(text.removeprefix("0x"))


def records(path):
    data = path.read_bytes()
    return json.loads(gzip.decompress(data) if path.suffix == ".gz" else data)


def fixture(name):
    """Its records; none, and a loud word, where it is absent."""
    path = FIXTURES / "dogecoin" / name
    return records(path) if is_available(path) else []


def input_of(record):
    return unhex(record["header"]) + unhex(record.get("auxpow") or "")


def expect_judged(record, output):
    """The program's output says what the record does."""
    verdict, own, previous, root, _, work = struct.unpack("32s" * 6, output)
    reason = VERDICTS[int.from_bytes(verdict, "big")]
    found = {"valid": reason == "holds", "reason": reason, "hash": "0x" + own.hex(), "powHash": "0x" + work.hex()}
    expect("valid" in record, f"{record['header']}: the record does not say whether it is valid")
    for key, value in found.items():
        expect(record.get(key) in (None, value), f"{record['header']}: {key} should be {record.get(key)}: {found}")
    expect(previous[::-1] + root == unhex(record["header"])[4:68], f"{record['header']}: wrong previous block or root")


def digest(data):
    return hashlib.sha256(hashlib.sha256(data).digest()).digest()


def name_of(header):
    """Its hash as explorers show it."""
    return digest(header[:80])[::-1]


def count(number):
    return bytes([number]) if number < 0xFD else struct.pack("<BH", 0xFD, number)


def transaction(scripts, outputs):
    """With an input for each of `scripts`. Outputs are amounts and their scripts."""
    spent = [bytes(32) + b"\xff" * 4 + count(len(script)) + script + b"\xff" * 4 for script in scripts]
    paid = [struct.pack("<Q", amount) + count(len(script)) + script for amount, script in outputs]
    return b"".join([b"\1\0\0\0", count(len(spent)), *spent, count(len(paid)), *paid, bytes(4)])


def branch_of(transactions, index):
    level, branch = [digest(one) for one in transactions], []
    while len(level) > 1:
        level += level[-1:] * (len(level) % 2)
        branch.append(level[index ^ 1])
        level, index = [digest(left + right) for left, right in zip(level[::2], level[1::2])], index // 2
    return branch


def root_of(data, index, branch):
    node = digest(data)
    for level, sibling in enumerate(branch):
        node = digest(sibling + node if index >> level & 1 else node + sibling)
    return node


def header(version=PLAIN, previous=bytes(32), root=bytes(32), bits=EASY):
    """Not mined yet."""
    return struct.pack("<I32s32sIII", version, previous[::-1], root, 1_700_000_000, bits, 0)


def mine(unmined, bits=None, meets=True):
    """The header with the first nonce at which it meets, or misses, the target of `bits` or its own."""
    bits = bits or int.from_bytes(unmined[72:76], "little")
    target = (bits & 0xFFFFFF) << 8 * ((bits >> 24) - 3)
    tries = (unmined[:76] + struct.pack("<I", nonce) for nonce in itertools.count())
    return next(one for one in tries if (work_hash(one) <= target) == meets)


class Block:
    """A block with a coinbase transaction before the given ones. `seal` does the work."""

    def __init__(self, previous, transactions=(), seal=mine, **fields):
        self.transactions = [transaction([previous], [(10_000, b"\x51")]), *transactions]
        root = root_of(self.transactions[0], 0, branch_of(self.transactions, 0))
        self.header = seal(header(previous=previous, root=root, **fields))
        self.hash = name_of(self.header)
        self.raw = b"".join([self.header, count(len(self.transactions)), *self.transactions])

    def proof(self, payment):
        """The arguments of the contract's `mint`."""
        index = self.transactions.index(payment)
        return {
            "hash": self.hash, "payment": payment, "index": index, "branch": branch_of(self.transactions, index),
            "coinbaseHashedOnce": hashlib.sha256(self.transactions[0]).digest(),
            "coinbaseBranch": branch_of(self.transactions, 0)}

    def txoutproof(self, *indices):
        """What `gettxoutproof` returns: the header and a partial Merkle tree (BIP 37)."""
        flags, hashes, total = [], [], len(self.transactions)

        def visit(level, position):
            flags.append(any(index >> level == position for index in indices))
            if level and flags[-1]:
                for child in (2 * position, 2 * position + 1):
                    if child << level - 1 < total:
                        visit(level - 1, child)
            else:
                first = position << level
                hashes.append(root_of(self.transactions[first], first, branch_of(self.transactions, first)[:level]))

        visit((total - 1).bit_length(), 0)
        bits = sum(flag << place for place, flag in enumerate(flags)).to_bytes((len(flags) + 7) // 8, "little")
        return b"".join([self.header, struct.pack("<I", total), count(len(hashes)), *hashes, count(len(bits)), bits])


def work_hash(data):
    return int.from_bytes(hashlib.scrypt(data, salt=data, n=1024, r=1, p=1, dklen=32), "little")


def merge(child, script=lambda commitment: MARK + commitment, depth=3, slots=None, shift=0, position=0, version=2,
          write=lambda coinbase: coinbase):
    """The header with an auxpow. Each argument can break one rule, and leaves the others kept."""
    nonce, siblings = 0xC0FFEE42, [digest(bytes([level])) for level in range(depth)]
    slot = ((nonce * 1103515245 + 12345 + 0x62) * 1103515245 + 12345) % 2**depth + shift
    commitment = root_of(child, slot, siblings)[::-1] + struct.pack("<II", slots or 2**depth, nonce)
    coinbase, neighbour = transaction([script(commitment)], [(50, b"\x51")]), digest(b"neighbour")
    parent = header(version, root=root_of(coinbase, position, [neighbour]), bits=0x1A0FFFFF)
    return b"".join([
        child, write(coinbase), bytes(32), count(1), neighbour, struct.pack("<I", position), count(depth), *siblings,
        struct.pack("<I", slot), mine(parent, int.from_bytes(child[72:76], "little"))])
