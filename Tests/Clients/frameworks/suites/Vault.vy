# pragma version 0.4.3
"""@notice A time lock whose owner has no known private key."""

OWNER: constant(address) = 0x7777777777777777777777777777777777777777
opens: public(uint256)
is_open: public(bool)


@deploy
def __init__():
    self.opens = block.timestamp + 86400


@external
def open():
    assert msg.sender == OWNER, "not the owner"
    assert block.timestamp >= self.opens, "still locked"
    self.is_open = True
