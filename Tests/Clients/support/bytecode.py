"""Small contracts in EVM bytecode, and calls to them."""

from support.client import mined, word
from support.constants import CONTRACT, DEV0

# Reads slot 0, like a proxy, and returns the slot keccak256(calldata): a token for any getter.
TOKEN = "0x5f5450365f5f37365f20545f5260205ff3"
# Reverts with its call data.
REVERTER = "0x365f5f37365ffd"
# Stores its call data in slot 0 if there is any, and returns that slot.
REGISTER = "3615600b576000356000555b60005460005260206000f3"
# Stores 7 in slot 0, and deploys the register.
DEPLOYMENT = {"data": f"0x600760005576{REGISTER}60005260176009f3"}
# Stores its second word in the slot that the first names, and logs that word.
STORE = "0x6020355f35556020355f5fa1"


def returning(code):
    """A contract that returns the word which `code` puts on the stack."""
    return f"0x{code}5f52595ff3"


def store(rpc, slot, value, sender=DEV0):
    sent = rpc("eth_sendTransaction", {"from": sender, "to": CONTRACT, "data": word(slot) + word(value)[2:]})
    return mined(rpc, sent)


def slot_of(rpc, slot, block="latest"):
    return int(rpc("eth_getStorageAt", CONTRACT, hex(slot), block), 16)
