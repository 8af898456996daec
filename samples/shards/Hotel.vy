# pragma version ~=0.4.0
"""Sells rooms. It knows nothing about shards: a call from another one arrives with its original sender and value."""

event Reserved:
    guest: indexed(address)
    room: uint256

price: public(constant(uint256)) = 10**18
rooms: public(uint256)
guests: public(HashMap[uint256, address])
taken: public(uint256)


@deploy
def __init__(rooms: uint256):
    self.rooms = rooms


@external
@payable
def reserve(guest: address) -> uint256:
    assert msg.value == price, "a room costs 1 KLAY"
    assert self.taken < self.rooms, "the hotel is full"
    self.taken += 1
    self.guests[self.taken] = guest
    log Reserved(guest=guest, room=self.taken)
    return self.taken
