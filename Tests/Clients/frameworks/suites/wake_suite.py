"""For `wake test`, which starts the program named anvil. Wake compiles only Solidity, so the calls are encoded here."""

import json
import pathlib

import pytest
from wake.testing import Abi, Account, UnknownTransactionRevertedError, chain

OWNER = "0x" + "77" * 20
CODE = json.loads(pathlib.Path("contracts/Vault.json").read_text(encoding="utf-8"))["deploymentBytecode"]["bytecode"]
OPEN = Abi.encode_with_signature("open()", [], [])


def read(vault, name):
    return int.from_bytes(vault.call(Abi.encode_with_signature(f"{name}()", [], [])), "big")


def revert_message(vault, sender):
    with pytest.raises(Exception) as caught:
        vault.transact(OPEN, from_=sender)
    error = caught.value
    # Without generated types, Wake leaves Error(string) undecoded.
    return Abi.decode(["string"], error.data[4:])[0] if isinstance(error, UnknownTransactionRevertedError) else error.message


@pytest.mark.parametrize("killed", [[], ["cn2"]])
def test_the_owner_opens_the_vault_a_day_later(killed):
    with chain.connect():
        for name in killed:
            assert chain.chain_interface._communicator.send_request("testnet_command", [["kill", name]])["exitCode"] == "0x0"
        vault, owner = chain.deploy(bytes.fromhex(CODE[2:])), Account(OWNER)
        with chain.snapshot_and_revert():
            chain.mine(lambda timestamp: timestamp + 86_400)
            assert vault.transact(OPEN, from_=owner).block.timestamp >= read(vault, "opens")
            assert read(vault, "is_open")
        assert not read(vault, "is_open")
        assert revert_message(vault, owner) == "still locked"
        assert revert_message(vault, chain.accounts[1]) == "not the owner"
