# pragma version 0.4.3
"""
@title A dealer that makes random operations on a reserve, and checks the backing after each by its own arithmetic
"""

interface Token:
    def balanceOf(owner: address) -> uint256: view
    def setBalance(owner: address, amount: uint256): nonpayable

interface Reserve:
    def totalSupply() -> uint256: view
    def balanceOf(owner: address) -> uint256: view

COIN: constant(uint256) = 10**18


@external
def run(
    reserve: Reserve, tokens: DynArray[Token, 8], weights: DynArray[uint256, 8], seed: uint256, count: uint256
) -> uint256[3]:
    """
    @return How many mints, burns and transfers have succeeded.
    """
    for token: Token in tokens:
        extcall token.setBalance(self, 2**200)
    succeeded: uint256[3] = [0, 0, 0]
    for step: uint256 in range(count, bound=100_000):
        random: uint256 = convert(keccak256(abi_encode(seed, step)), uint256)
        kind: uint256 = [0, 0, 1, 1, 2][random % 5]
        # Most amounts are small, because rounding matters most there.
        amount: uint256 = (random >> 128) % [4, 1000, COIN, 10**24][(random >> 8) % 4]
        if kind != 0:
            own: uint256 = staticcall reserve.balanceOf(self)
            amount = own if (random >> 16) % 16 == 0 else amount % (own + 1)
        data: Bytes[132] = abi_encode(amount, empty(uint256), method_id=method_id("mint(uint256,uint256)"))
        if kind == 1:
            data = abi_encode(amount, empty(DynArray[address, 1]), method_id=method_id("burn(uint256,address[])"))
        elif kind == 2:
            data = abi_encode(msg.sender, amount % 7, method_id=method_id("transfer(address,uint256)"))
        if raw_call(reserve.address, data, revert_on_failure=False):
            succeeded[kind] += 1
        supply: uint256 = staticcall reserve.totalSupply()
        assert supply == staticcall reserve.balanceOf(self) + staticcall reserve.balanceOf(msg.sender), "the supply is wrong"
        for index: uint256 in range(len(tokens), bound=8):
            assert staticcall tokens[index].balanceOf(reserve.address) * COIN >= supply * weights[index], "under-backed"
    return succeeded
