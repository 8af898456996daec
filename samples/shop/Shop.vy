# pragma version ~=0.4.3
"""
@title A shop whose customers need no KLAY
@notice Goods cost points. A customer gets 100 points with the first purchase that the shop's sponsor pays the fee for.
"""

event Bought:
    customer: indexed(address)
    item: indexed(uint256)
    feePayer: address

FEE_PAYER: constant(address) = 0x00000000000000000000000000000000000003FE
WELCOME: constant(uint256) = 100
PRICE: constant(uint256) = 5
ITEMS: constant(uint256) = 3

sponsor: public(immutable(address))
welcomed: public(HashMap[address, bool])
points: public(HashMap[address, uint256])
goods: public(HashMap[address, uint256[ITEMS]])


@deploy
def __init__(payer: address):
    sponsor = payer


@internal
@view
def _fee_payer() -> address:
    # The result has 20 bytes and no padding, so no interface can describe it.
    answer: Bytes[20] = raw_call(FEE_PAYER, b"", max_outsize=20, is_static_call=True)
    return convert(convert(answer, bytes20), address)


@external
def buy(item: uint256):
    assert item < ITEMS, "no such item"
    payer: address = self._fee_payer()
    if payer == sponsor and not self.welcomed[msg.sender]:
        self.welcomed[msg.sender] = True
        self.points[msg.sender] = WELCOME
    assert self.points[msg.sender] >= PRICE, "too few points"
    self.points[msg.sender] -= PRICE
    self.goods[msg.sender][item] += 1
    log Bought(customer=msg.sender, item=item, feePayer=payer)
