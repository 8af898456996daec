# pragma version 0.4.3
"""
@title Wrapped KLAY
@notice KLAY as an ERC-20 token with the interface of WETH, so that payment channels can hold it (docs/channels.md).
"""

interface TokenNetwork:
    def getChannelIdentifier(participant: address, partner: address) -> uint256: view
    def openChannel(participant1: address, participant2: address) -> uint256: nonpayable
    def setTotalDeposit(channel: uint256, participant: address, total: uint256, partner: address): nonpayable

event Transfer:
    sender: indexed(address)
    receiver: indexed(address)
    value: uint256

event Approval:
    owner: indexed(address)
    spender: indexed(address)
    value: uint256

event Deposit:
    owner: indexed(address)
    value: uint256

event Withdrawal:
    owner: indexed(address)
    value: uint256

name: public(constant(String[12])) = "Wrapped KLAY"
symbol: public(constant(String[5])) = "WKLAY"
decimals: public(constant(uint8)) = 18

balanceOf: public(HashMap[address, uint256])
allowance: public(HashMap[address, HashMap[address, uint256]])


@external
@view
def totalSupply() -> uint256:
    return self.balance


@external
@payable
def deposit():
    self._wrap()


@external
def withdraw(amount: uint256):
    assert self.balanceOf[msg.sender] >= amount, "WKLAY: balance too low"
    self.balanceOf[msg.sender] -= amount
    log Withdrawal(owner=msg.sender, value=amount)
    raw_call(msg.sender, b"", value=amount)


@external
@payable
def fundChannel(network: TokenNetwork, channel: uint256, partner: address, total: uint256):
    """
    @notice Opens the caller's channel with `partner` if necessary, and raises the caller's deposit to `total`.
    @dev Reverts unless the channel has this identifier and the KLAY sent is exactly what the deposit lacks. A
         transaction that is sent twice, or replayed after a rollback, therefore cannot deposit twice.
    """
    found: uint256 = staticcall network.getChannelIdentifier(msg.sender, partner)
    if found == 0:
        found = extcall network.openChannel(msg.sender, partner)
    assert found == channel, "WKLAY: the channel has another identifier"
    if msg.value == 0:
        return
    self._wrap()
    self._move(msg.sender, self, msg.value)
    self.allowance[self][network.address] = msg.value
    extcall network.setTotalDeposit(channel, msg.sender, total, partner)
    assert self.allowance[self][network.address] == 0, "WKLAY: more was sent than the deposit lacks"


@external
def transfer(receiver: address, amount: uint256) -> bool:
    self._move(msg.sender, receiver, amount)
    return True


@external
def transferFrom(owner: address, receiver: address, amount: uint256) -> bool:
    allowed: uint256 = self.allowance[owner][msg.sender]
    assert allowed >= amount, "WKLAY: allowance too low"
    if allowed != max_value(uint256):
        self.allowance[owner][msg.sender] = allowed - amount
    self._move(owner, receiver, amount)
    return True


@external
def approve(spender: address, amount: uint256) -> bool:
    self.allowance[msg.sender][spender] = amount
    log Approval(owner=msg.sender, spender=spender, value=amount)
    return True


@internal
@payable
def _wrap():
    self.balanceOf[msg.sender] += msg.value
    log Deposit(owner=msg.sender, value=msg.value)


@internal
def _move(owner: address, receiver: address, amount: uint256):
    assert self.balanceOf[owner] >= amount, "WKLAY: balance too low"
    self.balanceOf[owner] -= amount
    self.balanceOf[receiver] += amount
    log Transfer(sender=owner, receiver=receiver, value=amount)
