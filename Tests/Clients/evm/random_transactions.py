"""Random transactions that make contracts create, call, destroy and recreate each other."""

import random

from eth_account import Account
from eth_utils import keccak, to_checksum_address

from support.blob_transactions import Sidecar

# The only slots that the programs use.
SLOTS = range(4)
SENDERS = [Account.from_key(keccak(text=f"sender {number}")) for number in range(12)]
# They send nothing, because pools limit what a delegated account may have pending.
AUTHORITIES = [Account.from_key(keccak(text=f"authority {number}")) for number in range(3)]
# The pairings and the point evaluation take seconds in Python.
PRECOMPILES = [number.to_bytes(20) for number in (1, 2, 3, 4, 6, 9, 0x0B, 0x100)]
WORDS = [0, 1, 2, 8, 255, 256, 1 << 64, (1 << 255) - 1, 1 << 255, (1 << 256) - 1]
ARITHMETIC = [*range(0x01, 0x0C), *range(0x10, 0x1E)]
CONTEXT = bytes.fromhex("30 32 33 34 36 38 3a 3d 41 42 43 44 45 46 47 48 59 5a")
# PUSH0, TLOAD, TSTORE, MCOPY, BLOBHASH, BLOBBASEFEE and CLZ are invalid before their hardforks.
RECENT_OPCODES = [bytes.fromhex(text) for text in ("5f", "5f5c", "345f5d5f5c", "60205f60085e59", "5f49", "4a", "341e")]
# Logs the top of the stack, so that the receipts root depends on it.
EMIT = bytes.fromhex("600080a1")
# Runs its calldata as initcode with CREATE2.
FACTORY = bytes.fromhex("363d3d37 3d363d34f5") + EMIT
# Adds 1 to the slot that the call's value names. With calldata, it destroys itself instead.
COUNTER = bytes.fromhex("36601057 6003341680546001019055 00 5b33ff")


def pushed(*values):
    """The last value ends on top of the stack."""
    return b"".join(b"\x73" + value if isinstance(value, bytes) else b"\x7f" + value.to_bytes(32) if value > 255 else bytes([0x60, value]) for value in values)


def initcode(runtime, constructor=b""):
    size, start = len(runtime).to_bytes(2), (len(constructor) + 13).to_bytes(2)
    return constructor + b"\x61" + size + b"\x80\x61" + start + b"\x60\x00\x39\x60\x00\xf3" + runtime


class RandomTransactions:
    def __init__(self, seed, reference, factory):
        self.dice, self.reference, self.factory = random.Random(seed), reference, factory
        # The factory deploys these again and again, at the same addresses.
        codes = [initcode(COUNTER), initcode(COUNTER, pushed(7, 1) + b"\x55")]
        self.counters = {keccak(b"\xff" + factory + bytes(32) + keccak(code))[12:]: code for code in codes}
        self.contracts = [factory]
        # By the envelopes of their transactions.
        self.sidecars = {}

    def address(self):
        people = [bytes.fromhex(account.address[2:]) for account in [*AUTHORITIES, SENDERS[0]]]
        groups = [self.contracts[-20:], list(self.counters), people, PRECOMPILES, [self.dice.randbytes(20)]]
        return self.dice.choice(self.dice.choices(groups, [6, 3, 2, 1, 1])[0])

    def word(self):
        return self.dice.choice([*WORDS, self.dice.getrandbits(256)])

    def statement(self):
        choice = self.dice.choice
        match self.dice.randrange(20):
            case 0 | 1 | 2:
                return pushed(self.word(), self.word(), self.word()) + bytes([choice(ARITHMETIC)]) + EMIT
            case 3 | 4 | 5 | 6:
                return choice([pushed(0), pushed(5), b"\x34", b"\x43"]) + pushed(choice(SLOTS)) + b"\x55"
            case 7 | 8:
                return pushed(choice(SLOTS)) + b"\x54" + EMIT
            case 9 | 10:
                return bytes([choice(CONTEXT)]) + EMIT
            case 11:
                return pushed(choice([0, 1, 3, 256, 257])) + b"\x43\x03\x40" + EMIT
            case 12 | 13:
                return pushed(self.address()) + choice([b"\x31", b"\x3b", b"\x3f"]) + EMIT
            case 14:
                return choice(RECENT_OPCODES) + EMIT
            case 15:
                code = initcode(COUNTER)
                copy = pushed(int.from_bytes(code.ljust(32, b"\0")), 0) + b"\x52"
                return copy + pushed(choice([0, 1]), len(code), 0, choice([0, 1])) + choice([b"\xf0", b"\xf5"]) + EMIT
        opcode = choice(b"\xf1\xf1\xf2\xf4\xfa")
        value = [choice([0, 0, 1, 2])] * (opcode <= 0xF2)
        call = pushed(32, 0, choice([0, 0, 1, 64]), 0, *value, self.address(), choice([0, 5_000, 90_000])) + bytes([opcode])
        return call + EMIT + b"\x60\x00\x51" + EMIT

    def statements(self, most):
        return b"".join(self.statement() for _ in range(self.dice.randint(0, most)))

    def program(self):
        endings = [b"\x00", pushed(32, 0) + b"\xf3", pushed(32, 0) + b"\xfd", b"\xfe", pushed(self.address()) + b"\xff"]
        return self.statements(8) + self.dice.choices(endings, [5, 5, 1, 1, 2])[0]

    def content(self):
        """The recipient, or None, and the data."""
        counter = self.dice.choice(list(self.counters))
        match self.dice.randrange(10):
            case 0 | 1:
                return None, self.dice.choice([self.program(), *[initcode(self.program(), self.statements(2))] * 4])
            case 2:
                return self.factory, self.counters[counter]
            case 3 | 4 | 5:
                return counter, self.dice.choice([b"", b"", b"", b"\x01"])
        return self.address(), bytes(self.dice.choice([0, 0, 1, 300]))

    def authorization(self):
        authority = self.dice.choice(AUTHORITIES)
        nonce = self.nonce(authority) + self.dice.choice([0, 0, 0, 1])
        target = to_checksum_address(self.dice.choice([self.address(), self.address(), bytes(20)]))
        return authority.sign_authorization({"chainId": self.dice.choice([0, self.reference.chain_id, 5]), "address": target, "nonce": nonce})

    def nonce(self, account):
        return int(self.reference.account(bytes.fromhex(account.address[2:])).nonce)

    def blob_transaction(self, sender, price, count):
        """The envelope. It often has the factory log a blob hash and the blob base fee."""
        sidecar = Sidecar.of(*self.dice.sample(range(100), count), version=self.dice.randrange(2))
        probe = pushed(self.dice.randint(0, count)) + b"\x49" + EMIT + b"\x4a" + EMIT + pushed(self.dice.getrandbits(64))
        to, data = self.dice.choice([(self.factory, probe), self.content()])
        envelope = bytes.fromhex(sidecar.bare(
            sender.key, self.reference.chain_id, self.nonce(sender), to=to_checksum_address(to or self.factory), data=data,
            gas=900_000, maxFeePerGas=price, maxFeePerBlobGas=self.dice.choice([price] * 9 + [1 << 200]))[2:])
        self.sidecars[envelope] = sidecar
        return envelope

    def block(self, price):
        """The envelopes for one block, each from another sender. Their blobs fit into it."""
        envelopes, room = [], self.reference.blobs_max and self.dice.choice([0, 0, 1, self.reference.blobs_max])
        for sender in self.dice.sample(SENDERS, self.dice.randint(1, len(SENDERS))):
            count = room and min(room, self.dice.choice([2, 6, 7]))
            envelopes.append(self.blob_transaction(sender, price, count) if count else self.transaction(sender, price))
            room -= count
        return envelopes

    def as_sent(self, envelope):
        """The argument of eth_sendRawTransaction."""
        text = "0x" + envelope.hex()
        return self.sidecars.pop(envelope).attached_to(text) if envelope in self.sidecars else text

    def transaction(self, sender, price):
        """The envelope. Some are invalid, by their gas, their nonce or their type."""
        dice, (to, data) = self.dice, self.content()
        fields = {
            "chainId": self.reference.chain_id, "nonce": max(0, self.nonce(sender) - (dice.random() < 0.02)), "data": data,
            "value": dice.randrange(4), "gas": dice.randrange(20_000, 90_000) if dice.random() < 0.15 else 900_000}
        fields |= {"to": to_checksum_address(to)} if to else {}
        kind = dice.choices([0, 1, 2, 4], [2, 3, 3, bool(to)])[0]
        fields |= {"gasPrice": price} if kind < 2 else {"maxFeePerGas": price, "maxPriorityFeePerGas": dice.choice([1, price])}
        if kind:
            fields |= {"type": kind, "accessList": [
                {"address": to_checksum_address(address), "storageKeys": [f"0x{slot:064x}" for slot in dice.sample(SLOTS, dice.randrange(4))]}
                for address in [to or self.address(), self.address()][:dice.randrange(3)]]}
        if kind == 4:
            fields["authorizationList"] = [self.authorization() for _ in range(dice.randint(1, 2))]
        return bytes(sender.sign_transaction(fields).raw_transaction)
