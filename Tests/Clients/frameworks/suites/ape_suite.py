"""For `ape test` with ape-foundry, which starts the program named anvil."""

import ape
import pytest

OWNER = "0x" + "77" * 20


@pytest.fixture(scope="module")
def vault(project, accounts):
    return project.Vault.deploy(sender=accounts[0])


class TestVault:
    def test_the_owner_opens_it_a_day_later(self, vault, accounts, chain):
        owner = accounts[OWNER]
        owner.balance += 10**18
        with ape.reverts("still locked"):
            vault.open(sender=owner)
        chain.pending_timestamp += 86_400
        assert vault.open(sender=owner).timestamp >= vault.opens()
        assert vault.is_open()

    def test_the_snapshot_has_restored_the_state_and_the_time(self, vault, accounts, chain):
        chain.mine()
        assert not vault.is_open() and chain.blocks.head.timestamp < vault.opens()
        with ape.reverts("not the owner"):
            vault.open(sender=accounts[1])


class TestVaultWithAValidatorKilled(TestVault):
    @pytest.fixture(scope="class", autouse=True)
    def killed(self, chain):
        assert chain.provider.make_request("testnet_command", [["kill", "cn2"]])["exitCode"] == "0x0"
