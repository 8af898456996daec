# pragma version 0.4.3
# pragma nonreentrancy on
"""
@title A stablecoin that is backed by a basket of tokens
@notice Named dealers mint the coin against the basket, and burn it for their share. The tokens stay in this contract, so
        anybody can check the backing (docs/reserve.md).
"""

from ethereum.ercs import IERC20

implements: IERC20

struct Asset:
    token: IERC20
    # How many of the token's smallest units back one whole coin.
    weight: uint256

event Transfer:
    sender: indexed(address)
    receiver: indexed(address)
    value: uint256

event Approval:
    owner: indexed(address)
    spender: indexed(address)
    value: uint256

event MintingStopped:
    token: indexed(address)
    held: uint256
    required: uint256

event MintingResumed:
    dealer: indexed(address)

ASSETS_MAX: constant(uint256) = 8
DEALERS_MAX: constant(uint256) = 32
COIN: constant(uint256) = 10**18

name: public(constant(String[12])) = "Reserve Coin"
symbol: public(constant(String[3])) = "RSV"
decimals: public(constant(uint8)) = 18

totalSupply: public(uint256)
balanceOf: public(HashMap[address, uint256])
allowance: public(HashMap[address, HashMap[address, uint256]])
isDealer: public(HashMap[address, bool])
isStopped: public(bool)
basket: DynArray[Asset, ASSETS_MAX]


@deploy
def __init__(
    dealers: DynArray[address, DEALERS_MAX], tokens: DynArray[address, ASSETS_MAX], weights: DynArray[uint256, ASSETS_MAX]
):
    assert len(tokens) != 0 and len(tokens) == len(weights), "Reserve: expected a weight for each token"
    seen: DynArray[address, ASSETS_MAX] = []
    for index: uint256 in range(len(tokens), bound=ASSETS_MAX):
        # One balance would otherwise back two parts of the basket.
        assert tokens[index] not in seen, "Reserve: a token is listed twice"
        assert weights[index] != 0, "Reserve: a weight is 0"
        seen.append(tokens[index])
        self.basket.append(Asset(token=IERC20(tokens[index]), weight=weights[index]))
    for dealer: address in dealers:
        self.isDealer[dealer] = True


@external
@view
def backing() -> (DynArray[address, ASSETS_MAX], DynArray[uint256, ASSETS_MAX], DynArray[uint256, ASSETS_MAX]):
    """
    @return The tokens, how much of each the reserve holds, and how much it must hold.
    """
    tokens: DynArray[address, ASSETS_MAX] = []
    held: DynArray[uint256, ASSETS_MAX] = []
    required: DynArray[uint256, ASSETS_MAX] = []
    for asset: Asset in self.basket:
        tokens.append(asset.token.address)
        held.append(staticcall asset.token.balanceOf(self))
        required.append(self._cost(self.totalSupply, asset))
    return tokens, held, required


@external
def check() -> bool:
    """
    @notice Stops minting if the reserve is short of any token. Anybody may call it.
    @return Whether the coin is fully backed.
    """
    for asset: Asset in self.basket:
        held: uint256 = staticcall asset.token.balanceOf(self)
        required: uint256 = self._cost(self.totalSupply, asset)
        if held < required:
            self.isStopped = True
            log MintingStopped(token=asset.token.address, held=held, required=required)
            return False
    return True


@external
def resume():
    """
    @notice Allows minting again, once somebody has sent the reserve what it lacked.
    """
    assert self.isDealer[msg.sender], "Reserve: only dealers resume"
    self._requireBacking()
    self.isStopped = False
    log MintingResumed(dealer=msg.sender)


@external
def mint(amount: uint256, least: uint256) -> uint256:
    """
    @notice Takes the basket for `amount`, rounded up, and mints as much as the tokens that arrive can back.
    @param least The call reverts if it would mint less, as it does with a token that charges a fee.
    """
    assert self.isDealer[msg.sender], "Reserve: only dealers mint"
    assert not self.isStopped, "Reserve: minting is stopped"
    self._requireBacking()
    minted: uint256 = amount
    for asset: Asset in self.basket:
        before: uint256 = staticcall asset.token.balanceOf(self)
        assert extcall asset.token.transferFrom(msg.sender, self, self._cost(amount, asset), default_return_value=True), (
            "Reserve: a token was not transferred")
        minted = min(minted, (staticcall asset.token.balanceOf(self) - before) * COIN // asset.weight)
    assert minted >= least, "Reserve: too few tokens have arrived"
    self.totalSupply += minted
    self.balanceOf[msg.sender] += minted
    # One token's code may have taken from another's balance.
    self._requireBacking()
    log Transfer(sender=empty(address), receiver=msg.sender, value=minted)
    return minted


@external
def burn(amount: uint256, waived: DynArray[address, ASSETS_MAX]):
    """
    @notice Pays the basket for `amount`, rounded down. If a token is short, all holders bear that in proportion.
    @param waived Tokens that the dealer does without, so that one that refuses transfers cannot lock up the others.
    """
    assert self.isDealer[msg.sender], "Reserve: only dealers burn"
    assert amount != 0 and self.balanceOf[msg.sender] >= amount, "Reserve: expected an amount from 1 to the balance"
    supply: uint256 = self.totalSupply
    self.totalSupply = supply - amount
    self.balanceOf[msg.sender] -= amount
    log Transfer(sender=msg.sender, receiver=empty(address), value=amount)
    for asset: Asset in self.basket:
        if asset.token.address in waived:
            continue
        held: uint256 = staticcall asset.token.balanceOf(self)
        share: uint256 = min(amount * asset.weight // COIN, held * amount // supply)
        if share == 0:
            continue
        assert extcall asset.token.transfer(msg.sender, share, default_return_value=True), "Reserve: a token was not transferred"
        assert staticcall asset.token.balanceOf(self) >= min(held - share, self._cost(supply - amount, asset)), (
            "Reserve: a token charges the other holders")


@external
def transfer(receiver: address, amount: uint256) -> bool:
    self._move(msg.sender, receiver, amount)
    return True


@external
def transferFrom(owner: address, receiver: address, amount: uint256) -> bool:
    assert self.allowance[owner][msg.sender] >= amount, "Reserve: allowance too low"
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
    assert self.balanceOf[owner] >= amount, "Reserve: balance too low"
    self.balanceOf[owner] -= amount
    self.balanceOf[receiver] += amount
    log Transfer(sender=owner, receiver=receiver, value=amount)


@internal
@pure
def _cost(amount: uint256, asset: Asset) -> uint256:
    return (amount * asset.weight + COIN - 1) // COIN


@internal
@view
def _requireBacking():
    for asset: Asset in self.basket:
        assert staticcall asset.token.balanceOf(self) >= self._cost(self.totalSupply, asset), "Reserve: the backing is short"
