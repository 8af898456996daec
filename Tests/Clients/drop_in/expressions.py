"""Pieces of EVM code and accounts for calls and simulations."""

HELPER, POOR, ELSEWHERE, TRANSFERS = ("0x" + byte * 20 for byte in ("a1", "a2", "a3", "ee"))
# Pieces of code. They avoid PUSH0, so that they run before Shanghai.
LOG, REVERT, LOOP = "600080a0", "600080fd", "5b600056"
COINBASE, TIMESTAMP, NUMBER, PREVRANDAO, GASLIMIT, BASEFEE, BLOBBASEFEE = "41", "42", "43", "44", "45", "48", "4a"
PARENT_HASH, GENESIS_HASH, SLOT_ZERO = "6001430340", "600040", "600054"


def returning(*expressions):
    """Code that returns one word for each piece of code."""
    stores = "".join(f"{code}60{32 * index:02x}52" for index, code in enumerate(expressions))
    return f"{stores}60{32 * len(expressions):02x}6000f3"


def words(data):
    return [int(data[start:start + 64], 16) for start in range(2, len(data), 64)]
