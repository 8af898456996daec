"""Honest transactions: random ones, and those at the edges of the specification's table of opcodes."""

from types import SimpleNamespace

import rlp
from eth_utils import keccak, to_checksum_address

from evm.random_transactions import AUTHORITIES, COUNTER, FACTORY, SENDERS, RandomTransactions, initcode, pushed
from support.client import mined

ALLOC = {sender.address: "1000000 KLAY" for sender in SENDERS}
PRICE = 10**10
# Pushes the first word of the calldata for 5 gas. Each other operand costs 3.
ARGUMENT = b"\x5f\x35"
# Code, the gas that its operands cost, and the amounts of gas at which its last opcode starts to behave differently.
PROBES = [
    *((ARGUMENT + bytes([opcode]), 5, [100, 2600]) for opcode in b"\x31\x3b\x3f"),
    *((pushed(size, 0, 0) + ARGUMENT + b"\x3c", 14, [100, 2600]) for size in (0, 1 << 40)),
    (ARGUMENT + b"\x54", 5, [100, 2100]),
    (pushed(1) + ARGUMENT + b"\x55", 8, [2301, 22100]),
    (ARGUMENT + b"\xff", 5, [5000, 7600]),
    (pushed(2) + b"\x43\x03\x40", 8, [20]),
    *((pushed(0, 0, 0, 0, 1) + ARGUMENT + pushed(0) + bytes([opcode]), 23, [100, 2600]) for opcode in b"\xf1\xf2"),
    *((pushed(0, 0, 0, 0) + ARGUMENT + pushed(0) + bytes([opcode]), 20, [100]) for opcode in b"\xf4\xfa"),
    *((pushed(*ranges) + ARGUMENT + pushed(0) + b"\xfa", 20, []) for ranges in (
        (1 << 32, 1 << 32, 0, 0), (1, (1 << 32) + 1, 0, 0), (0, 0, (1 << 32) + 1, 0), (0, 1 << 99, 0, 1 << 99))),
    *((ARGUMENT + pushed(size, 0, value) + b"\xf5", 14, [32011]) for size, value in ((32, 0), (32, 1), (49153, 0))),
    (pushed(32, 0, 0) + b"\xf0", 9, [32005]),
    *((ARGUMENT * count + bytes([opcode]), 0, []) for count, opcode in ((3, 0x3C), (1, 0x55), (6, 0xF1))),
]
# Sets the slots from calldata word 0 down to word 1, exclusive, to the call's value.
FILLER = bytes.fromhex("5f35 5b 348155 60019003 80602035 10 600257")


class Workload:
    def __init__(self, rpc, seed):
        self.rpc, self.chain_id, self.blobs_max = rpc, int(rpc("eth_chainId"), 16), 0
        self.pending = []
        self.generator = RandomTransactions(seed, self, self.deploy(FACTORY))
        self.dice = self.generator.dice

    def account(self, address):
        return SimpleNamespace(nonce=int(self.rpc("eth_getTransactionCount", "0x" + address.hex(), "pending"), 16))

    def send(self, to, data, **fields):
        """Returns the address that a creation gets."""
        sender = bytes.fromhex(SENDERS[0].address[2:])
        nonce = self.account(sender).nonce
        signed = SENDERS[0].sign_transaction(fields | {
            "chainId": self.chain_id, "nonce": nonce, "gas": 2_000_000, "maxFeePerGas": PRICE, "maxPriorityFeePerGas": 0,
            "to": to and to_checksum_address(to), "data": data})
        self.pending.append(self.rpc("eth_sendRawTransaction", signed.raw_transaction.to_0x_hex()))
        return keccak(rlp.encode([sender, nonce]))[12:]

    def deploy(self, code):
        """The contract has storage, so that loading any slot shows in a witness."""
        return self.send(b"", initcode(code, pushed(1, 1) + b"\x55"))

    def settle(self):
        receipts, self.pending = [mined(self.rpc, sent) for sent in self.pending], []
        return receipts

    def send_random(self, count):
        while count > 0:
            for _ in range(3):
                for envelope in self.generator.block(PRICE):
                    answer = self.rpc.answer("eth_sendRawTransaction", self.generator.as_sent(envelope))
                    # Some are invalid on purpose.
                    self.pending += [answer["result"]] if "result" in answer else []
            # A replaced transaction gets no receipt.
            self.pending = [sent for sent in self.pending if self.rpc("eth_getTransactionByHash", sent)]
            for receipt in self.settle():
                count -= 1
                if receipt["contractAddress"] and receipt["status"] == "0x1":
                    self.generator.contracts.append(bytes.fromhex(receipt["contractAddress"][2:]))

    def send_probes(self):
        """A new address shows in the access list, and the code of a delegated account and its delegate in the witness."""
        authority, delegate = AUTHORITIES[0], self.deploy(COUNTER)
        self.send(delegate, b"", authorizationList=[authority.sign_authorization(
            {"chainId": 0, "address": to_checksum_address(delegate), "nonce": self.generator.nonce(authority)})])
        for code, operands_gas, limits in PROBES:
            probe = self.deploy(code)
            edges = [(operands_gas + limit - short, False) for limit in limits for short in (1, 0)]
            for gas, is_static in [*edges, (200_000, True), (200_000, False)]:
                call = pushed(0, 0, 32, 0) + (pushed(probe, gas) + b"\xfa" if is_static else pushed(0, probe, gas) + b"\xf1")
                arguments = self.dice.randbytes(20), bytes.fromhex(authority.address[2:])
                self.send(b"", b"".join(pushed(argument, 0) + b"\x52" + call for argument in arguments))
            self.settle()

    def send_deletions(self, blocks):
        """Each block sets and clears ranges of slots in two contracts, so that branch nodes collapse."""
        fillers = [self.deploy(FILLER), self.deploy(FILLER)]
        for _ in range(blocks):
            for filler in fillers:
                for value in (1, 0):
                    low, high = sorted(self.dice.sample(range(60), 2))
                    self.send(filler, high.to_bytes(32) + low.to_bytes(32), value=value)
            self.settle()
