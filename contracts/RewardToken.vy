# pragma version 0.4.3
# The ERC-20 token in which a child chain rewards its validators. It has the same address on the child and on its parent.
#
# Nobody deploys it. The child's genesis contains it, and the parent's registry installs it, each beside a TokenBridge.
# The bridge treats the parent's token as the original and the child's as its wrapped token, so that withdrawals and
# forced exits work as for any bridged token. The parent issues to its bridge exactly what the child's finalized blocks
# have minted, which limits what the child can withdraw.
#
# The code and the storage layout are chain rules (RewardContracts.swift), and must not change.

interface ChainRegistry:
    def finalized(child: uint64) -> (uint64, bytes32, uint64): view

event Transfer:
    sender: indexed(address)
    receiver: indexed(address)
    amount: uint256

event Approval:
    owner: indexed(address)
    spender: indexed(address)
    amount: uint256

REGISTRY: constant(address) = 0x0000000000000000000000000000000000000406
SYSTEM: constant(address) = 0xffffFFFfFFffffffffffffffFfFFFfffFFFfFFfE

decimals: public(constant(uint8)) = 18

# These three have the slots that they have in TwinToken, where a forced exit reads them.
totalSupply: public(uint256)
balanceOf: public(HashMap[address, uint256])
allowance: public(HashMap[address, HashMap[address, uint256]])

name: public(String[32])
symbol: public(String[32])
perBlock: public(uint256)
bridge: public(address)
childChain: public(uint64)
isOnParent: public(bool)

# A reward is not part of a transaction, so no log names its receiver. These list all receivers instead.
earnerCount: public(uint256)
earners: public(HashMap[uint256, address])
earned: public(HashMap[address, uint256])


@internal
def _move(sender: address, receiver: address, amount: uint256):
    assert receiver != empty(address), "transfer to the zero address"
    assert self.balanceOf[sender] >= amount, "insufficient balance"
    self.balanceOf[sender] -= amount
    self.balanceOf[receiver] += amount
    log Transfer(sender=sender, receiver=receiver, amount=amount)


@internal
def _mint(receiver: address, amount: uint256):
    self.totalSupply += amount
    self.balanceOf[receiver] += amount
    log Transfer(sender=empty(address), receiver=receiver, amount=amount)


@external
def transfer(receiver: address, amount: uint256) -> bool:
    if self.balanceOf[msg.sender] < amount and msg.sender == self.bridge and self.isOnParent:
        height: uint64 = (staticcall ChainRegistry(REGISTRY).finalized(self.childChain))[0]
        minted: uint256 = self.perBlock * convert(height, uint256)
        assert minted + self.balanceOf[msg.sender] >= self.totalSupply + amount, "the child chain has not minted that much"
        self._mint(msg.sender, minted - self.totalSupply)
    self._move(msg.sender, receiver, amount)
    return True


@external
def approve(spender: address, amount: uint256) -> bool:
    self.allowance[msg.sender][spender] = amount
    log Approval(owner=msg.sender, spender=spender, amount=amount)
    return True


@external
def transferFrom(owner: address, receiver: address, amount: uint256) -> bool:
    allowed: uint256 = self.allowance[owner][msg.sender]
    assert allowed >= amount, "insufficient allowance"
    if allowed != max_value(uint256):
        self.allowance[owner][msg.sender] = allowed - amount
    self._move(owner, receiver, amount)
    return True


@external
def reward(proposer: address):
    """The child chain calls this at the end of each block."""
    assert msg.sender == SYSTEM and not self.isOnParent, "only the child chain pays rewards"
    if self.earned[proposer] == 0:
        self.earners[self.earnerCount] = proposer
        self.earnerCount += 1
    self.earned[proposer] += self.perBlock
    self._mint(proposer, self.perBlock)


@external
def mint(receiver: address, amount: uint256):
    assert msg.sender == self.bridge and not self.isOnParent, "only the child's bridge mints"
    self._mint(receiver, amount)


@external
def burn(owner: address, amount: uint256):
    assert msg.sender == self.bridge and not self.isOnParent, "only the child's bridge burns"
    assert self.balanceOf[owner] >= amount, "insufficient balance"
    self.balanceOf[owner] -= amount
    self.totalSupply -= amount
    log Transfer(sender=owner, receiver=empty(address), amount=amount)
