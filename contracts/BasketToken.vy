# pragma version 0.4.3
"""
@title A sample token for the basket of the reserve
@notice Like the tokens of real issuers, it lets its issuer confiscate any balance (docs/reserve.md).
"""

from ethereum.ercs import IERC20

implements: IERC20

event Transfer:
    sender: indexed(address)
    receiver: indexed(address)
    value: uint256

event Approval:
    owner: indexed(address)
    spender: indexed(address)
    value: uint256

decimals: public(constant(uint8)) = 18
symbol: public(immutable(String[8]))
issuer: public(immutable(address))
totalSupply: public(immutable(uint256))

balanceOf: public(HashMap[address, uint256])
allowance: public(HashMap[address, HashMap[address, uint256]])


@deploy
def __init__(_symbol: String[8], _issuer: address, supply: uint256):
    symbol = _symbol
    issuer = _issuer
    totalSupply = supply
    self.balanceOf[_issuer] = supply
    log Transfer(sender=empty(address), receiver=_issuer, value=supply)


@external
def confiscate(owner: address, amount: uint256):
    assert msg.sender == issuer, "BasketToken: only the issuer confiscates"
    self._move(owner, issuer, amount)


@external
def transfer(receiver: address, amount: uint256) -> bool:
    self._move(msg.sender, receiver, amount)
    return True


@external
def transferFrom(owner: address, receiver: address, amount: uint256) -> bool:
    assert self.allowance[owner][msg.sender] >= amount, "BasketToken: allowance too low"
    self.allowance[owner][msg.sender] -= amount
    self._move(owner, receiver, amount)
    return True


@external
def approve(spender: address, amount: uint256) -> bool:
    self.allowance[msg.sender][spender] = amount
    log Approval(owner=msg.sender, spender=spender, value=amount)
    return True


@internal
def _move(owner: address, receiver: address, amount: uint256):
    assert self.balanceOf[owner] >= amount, "BasketToken: balance too low"
    self.balanceOf[owner] -= amount
    self.balanceOf[receiver] += amount
    log Transfer(sender=owner, receiver=receiver, value=amount)
