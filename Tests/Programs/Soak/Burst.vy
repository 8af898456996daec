# pragma version 0.4.3
# Sends many letters at once, and counts how often each has come.

interface Mailbox:
    def send(to_chain: uint64, to: address, allowance: uint64, data: Bytes[64]) -> uint64: payable

MAILBOX: constant(address) = 0x0000000000000000000000000000000000000407
# What `take` uses at most.
LETTER_GAS: constant(uint64) = 60_000

came: public(HashMap[uint256, uint256])
count: public(uint256)


@external
@payable
def burst(other: uint64, first: uint256, letters: uint256):
    """Sends one peb with each letter, to the contract of the same address."""
    for index: uint256 in range(letters, bound=256):
        call: Bytes[64] = abi_encode(first + index, method_id=method_id("take(uint256)"))
        extcall Mailbox(MAILBOX).send(other, self, LETTER_GAS, call, value=1)


@external
@payable
def take(number: uint256):
    assert msg.sender == MAILBOX
    self.came[number] += 1
    self.count += 1
