"""Signs transactions with the keys of the first development accounts."""

from eth_account import Account

from support.constants import GWEI

Account.enable_unaudited_hdwallet_features()
KEYS = [Account.from_mnemonic("test " * 11 + "junk", account_path=f"m/44'/60'/0'/0/{index}") for index in range(2)]


def signed(key, **fields):
    defaults = {"chainId": 31337, "nonce": 0, "gas": 100_000, "maxFeePerGas": GWEI, "maxPriorityFeePerGas": 1}
    return key.sign_transaction(defaults | fields).raw_transaction.to_0x_hex()
