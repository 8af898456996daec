"""Every kind of transaction that the load sends, signed."""

from typing import NamedTuple

from eth_account import Account
from eth_utils import keccak, to_checksum_address

GWEI = 10**9
FEE, TIP = 50 * GWEI, GWEI
# Contracts that stand in the genesis: one stores its second word under its first, one reverts, one never ends.
STORE_CODE = bytes.fromhex("6020355f355500")
STORE, REVERT, ENDLESS = ("0x" + str(number).zfill(40) for number in (5001, 5002, 5003))
CONTRACTS = {STORE: STORE_CODE, REVERT: b"\x5f\x5f\xfd", ENDLESS: b"\x5b\x5f\x56"}
# Few enough that the state does not grow by them, enough that tries have some depth.
STORE_SLOTS = 512


class Signed(NamedTuple):
    nonce: int
    kind: str
    hash: str
    raw: str


def account(seed, *words):
    """An account that only this run knows."""
    return Account.from_key(keccak(text=f"firetower soak {seed} {words}"))


def words(*numbers):
    return b"".join(number.to_bytes(32, "big") for number in numbers)


class Signer:
    """Transactions of one sender. `mark` makes each unlike all others, also where a nonce comes again."""

    def __init__(self, seed, sender, chain_id):
        self.seed, self.sender, self.chain_id = seed, sender, chain_id
        self.account = account(seed, sender)

    def sign(self, kind, nonce, mark, dice, raise_by=1):
        """`raise_by` times the usual price: whoever pays more takes the place of another."""
        fields = {"chainId": self.chain_id, "nonce": nonce, "value": mark, "gas": 21_000}
        fields |= getattr(self, kind.replace("-", "_"))(mark, dice)
        if fields.get("type", 0) < 2:
            fields["gasPrice"] = FEE * raise_by
        else:
            fields |= {"maxFeePerGas": FEE * raise_by, "maxPriorityFeePerGas": TIP * raise_by}
        signed = self.account.sign_transaction(fields)
        return Signed(nonce, kind, signed.hash.to_0x_hex(), signed.raw_transaction.to_0x_hex())

    def legacy(self, mark, dice):
        return {"to": account(self.seed, dice.randrange(100)).address}

    def access_list(self, mark, dice):
        slot = dice.randrange(STORE_SLOTS)
        listed = {"address": STORE, "storageKeys": ["0x" + words(slot).hex()]}
        return {"type": 1, "to": STORE, "data": words(slot, mark), "accessList": [listed], "gas": 80_000}

    def new_account(self, mark, dice):
        return {"type": 2, "to": to_checksum_address(keccak(text=f"{self.seed} {self.sender} {mark}")[12:])}

    def set_code(self, mark, dice):
        """Lends code to an account that has never sent anything, and calls it."""
        authority = account(self.seed, self.sender, mark)
        lent = authority.sign_authorization({"chainId": self.chain_id, "address": STORE, "nonce": 0})
        return {"type": 4, "to": authority.address, "data": words(1, mark), "authorizationList": [lent], "gas": 150_000}

    def creation(self, mark, dice):
        """PUSH7 the code, PUSH0 MSTORE, PUSH1 7 PUSH1 25 RETURN; what follows makes it differ from all others."""
        return {"type": 2, "value": 0, "data": b"\x66" + STORE_CODE + bytes.fromhex("5f5260076019f3") + words(mark), "gas": 120_000}

    def storage(self, mark, dice):
        return {"type": 2, "to": STORE, "data": words(dice.randrange(STORE_SLOTS), mark), "gas": 80_000}

    def revert(self, mark, dice):
        return {"type": 2, "to": REVERT, "gas": 60_000}

    def out_of_gas(self, mark, dice):
        return {"type": 2, "to": ENDLESS, "gas": 60_000}


KINDS = ("legacy", "access-list", "new-account", "set-code", "creation", "storage", "revert", "out-of-gas")
