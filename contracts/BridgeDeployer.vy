# pragma version 0.4.3
# Creates a TokenBridge and joins it to its partner, in one transaction. `firetower bridge deploy` uses it.
#
# It is deployed through the CREATE2 proxy, with the same arguments on a parent chain and on its child chain. It therefore
# has the same address on both chains, and so has the bridge that it creates. That address is determined by the code and
# the two chain ids: a client can compute it, and nobody can put other code there or join the bridge to anything else.

interface TokenBridge:
    def join(neighbour: uint64, partner: address): nonpayable

# The limit of EIP-170, which TokenBridge's creation code also fits.
CODE_MAX: constant(uint256) = 24576

bridge: public(immutable(address))


@deploy
def __init__(parent: uint64, child: uint64, token: address, collectible: address, code: Bytes[CODE_MAX]):
    """
    @param parent Chain id of the parent chain
    @param child Chain id of the child chain
    @param token Blueprint of TwinToken
    @param collectible Blueprint of TwinCollectible
    @param code Creation code of TokenBridge, without its arguments
    """
    here: uint64 = convert(chain.id, uint64)
    assert here in [parent, child], "the bridge is for two other chains"
    bridge = raw_create(code, token, collectible)
    extcall TokenBridge(bridge).join(child if here == parent else parent, bridge)
