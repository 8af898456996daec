# pragma version 0.4.3
"""
@title A token that may charge a fee, and may return no value. Anybody can create and destroy it.
"""

# In thousandths: what the receiver does not get, and what the sender pays on top.
fee: immutable(uint256)
surcharge: immutable(uint256)
returnsValue: immutable(bool)

balanceOf: public(HashMap[address, uint256])


@deploy
def __init__(_fee: uint256, _surcharge: uint256, _returnsValue: bool):
    fee = _fee
    surcharge = _surcharge
    returnsValue = _returnsValue


@external
def setBalance(owner: address, amount: uint256):
    self.balanceOf[owner] = amount


@external
@raw_return
def transfer(receiver: address, amount: uint256) -> Bytes[32]:
    return self._move(msg.sender, receiver, amount)


@external
@raw_return
def transferFrom(owner: address, receiver: address, amount: uint256) -> Bytes[32]:
    return self._move(owner, receiver, amount)


@internal
def _move(owner: address, receiver: address, amount: uint256) -> Bytes[32]:
    self.balanceOf[owner] -= amount + amount * surcharge // 1000
    self.balanceOf[receiver] += amount - (amount * fee + 999) // 1000
    return abi_encode(True) if returnsValue else b""
