# pragma version 0.4.3
"""
@title Secret registry
@notice Records when the secret of a hash lock became public (docs/channels.md). It has Raiden's interface.
"""

event SecretRevealed:
    secrethash: indexed(bytes32)
    secret: bytes32

BATCH_MAX: constant(uint256) = 160

# The block number times 2^64 plus the timestamp of the registration; 0 if there is none.
getSecretRevealMoment: public(HashMap[bytes32, uint256])


@external
def registerSecret(secret: bytes32) -> bool:
    """@return False if the secret was registered before."""
    return self._register(secret)


@external
def registerSecretBatch(secrets: DynArray[bytes32, BATCH_MAX]) -> bool:
    """@return False if any of the secrets was registered before."""
    all_new: bool = True
    for secret: bytes32 in secrets:
        all_new = self._register(secret) and all_new
    return all_new


@external
@view
def getSecretRevealBlockTime(secrethash: bytes32) -> uint256:
    return self.getSecretRevealMoment[secrethash] % 2**64


@internal
def _register(secret: bytes32) -> bool:
    secrethash: bytes32 = sha256(secret)
    if self.getSecretRevealMoment[secrethash] != 0:
        return False
    self.getSecretRevealMoment[secrethash] = block.number << 64 | block.timestamp
    log SecretRevealed(secrethash=secrethash, secret=secret)
    return True
