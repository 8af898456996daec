"""A token that breaks the conventions of ERC-20."""

ODD_TOKEN = """
# Keeps a tenth of each transfer, returns nothing, has too long a name and neither symbol nor decimals. On demand it
# refuses to move, or asks the bridge for a second transfer amid the first.

interface Bridge:
    def requestERC20Transfer(
        token: address, to: address, amount: uint256, feeLimit: uint256, extraData: Bytes[32]): nonpayable

name: public(constant(String[80])) = "A token whose name is a whole sentence, and so longer than any list has room for"
balanceOf: public(HashMap[address, uint256])
isShut: bool
greedy: address

@deploy
def __init__():
    self.balanceOf[msg.sender] = 10**6
    self.balanceOf[self] = 10**6

@external
def shut(isShut: bool):
    self.isShut = isShut

@external
def nest(bridge: address):
    self.greedy = bridge

@internal
def _move(sender: address, receiver: address, amount: uint256):
    assert not self.isShut, "closed on Sundays"
    self.balanceOf[sender] -= amount
    self.balanceOf[receiver] += amount - amount // 10

@external
def transfer(receiver: address, amount: uint256):
    self._move(msg.sender, receiver, amount)

@external
def transferFrom(owner: address, receiver: address, amount: uint256):
    bridge: address = self.greedy
    if bridge != empty(address):
        self.greedy = empty(address)
        extcall Bridge(bridge).requestERC20Transfer(self, owner, amount, 0, b"")
    self._move(owner, receiver, amount)
"""
