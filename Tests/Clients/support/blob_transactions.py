"""Builds valid blob transactions without the trusted setup.

If all field elements of a blob equal c, its polynomial is constant. Its commitment is then c times the generator of G1,
and each of its proofs is the point at infinity.
"""

import dataclasses
import hashlib

import rlp
from eth_account import Account

BLOB_GAS = 1 << 17
CELLS = 128
INFINITY = "0xc0" + "00" * 47
# The field and the generator of BLS12-381's G1.
MODULUS = 0x1A0111EA397FE69A4B1BA7B6434BACD764774B84F38512BF6730D2A0F6B0F6241EABFFFEB153FFFFB9FEFFFFFFFFAAAB
GENERATOR = (0x17F1D3A73197D7942695638C4FA9AC0FC3688C4F9774B905A14E3A3F171BAC586C55E83FF97A1AEFFB3AF00ADB22C6BB,
             0x08B3F481E3AAA0F1A09E30ED741D8AE4FCF5E095D5D00AF600DB18CB2C04B3EDD03CC744A2888AE40CAA232946C5E7E1)


def add(first, second):
    (x1, y1), (x2, y2) = first, second
    rise, run = (3 * x1 * x1, 2 * y1) if first == second else (y2 - y1, x2 - x1)
    slope = rise * pow(run, -1, MODULUS)
    x = (slope * slope - x1 - x2) % MODULUS
    return x, (slope * (x1 - x) - y1) % MODULUS


def constant_commitment(value):
    if value == 0:
        return INFINITY
    point = GENERATOR
    for bit in f"{value:b}"[1:]:
        point = add(point, point)
        if bit == "1":
            point = add(point, GENERATOR)
    return hex(point[0] | 1 << 383 | (2 * point[1] > MODULUS) << 381)


@dataclasses.dataclass
class Sidecar:
    """Its lists contain hexadecimal text, as in JSON-RPC."""

    blobs: list[str]
    commitments: list[str]
    proofs: list[str]
    version: int = 0

    @classmethod
    def of(cls, *seeds, version=0):
        """Returns a sidecar with one blob for each number."""
        return cls(["0x" + f"{seed:064x}" * 4096 for seed in seeds], [constant_commitment(seed) for seed in seeds],
                   [INFINITY] * len(seeds) * (CELLS if version else 1), version)

    @property
    def hashes(self):
        return ["0x01" + hashlib.sha256(bytes.fromhex(point[2:])).hexdigest()[2:] for point in self.commitments]

    def fields(self):
        """Returns what eth_sendTransaction needs besides `from` and `to`."""
        return {"blobVersionedHashes": self.hashes, "blobs": self.blobs, "commitments": self.commitments, "proofs": self.proofs}

    def signed(self, key, chain_id, nonce, **fields):
        """Returns the argument of eth_sendRawTransaction. The fields have the names of eth-account."""
        return self.attached_to(self.bare(key, chain_id, nonce, **fields))

    def bare(self, key, chain_id, nonce, **fields):
        """Returns the signed transaction as a block has it, without the sidecar."""
        defaults = {"type": 3, "chainId": chain_id, "nonce": nonce, "to": "0x" + "42" * 20, "gas": 100_000,
                    "maxFeePerGas": 10**12, "maxPriorityFeePerGas": 10**9, "maxFeePerBlobGas": 10**10,
                    "blobVersionedHashes": self.hashes}
        return Account.sign_transaction(defaults | fields, key).raw_transaction.to_0x_hex()

    def attached_to(self, bare):
        lists = [[bytes.fromhex(item[2:]) for item in items] for items in (self.blobs, self.commitments, self.proofs)]
        return "0x03" + rlp.encode([rlp.decode(bytes.fromhex(bare[4:])), *([self.version] if self.version else []), *lists]).hex()
