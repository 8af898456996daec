"""For `brownie test`, which starts the program named anvil."""

import json
import pathlib

import brownie
import pytest

OWNER = "0x" + "77" * 20


@pytest.fixture(scope="module")
def vault(module_isolation, accounts):
    built = json.loads(pathlib.Path("contracts/Vault.json").read_text(encoding="utf-8"))
    receipt = accounts[0].transfer(data=built["deploymentBytecode"]["bytecode"])
    return brownie.Contract.from_abi("Vault", receipt.contract_address, built["abi"])


@pytest.fixture(autouse=True)
def isolation(fn_isolation):
    pass


class TestVault:
    def test_the_owner_opens_it_a_day_later(self, vault, accounts, chain):
        owner = accounts.at(OWNER, force=True)
        with brownie.reverts("still locked"):
            vault.open({"from": owner})
        chain.sleep(86_400)
        assert vault.open({"from": owner}).timestamp >= vault.opens()
        assert vault.is_open()

    def test_the_snapshot_has_restored_the_state_and_the_time(self, vault, accounts, chain):
        chain.mine()
        assert not vault.is_open() and chain[-1].timestamp < vault.opens()
        with brownie.reverts("not the owner"):
            vault.open({"from": accounts[1]})


class TestVaultWithAValidatorKilled(TestVault):
    @pytest.fixture(scope="class", autouse=True)
    def killed(self, web3):
        assert web3.provider.make_request("testnet_command", [["kill", "cn2"]])["result"]["exitCode"] == "0x0"
