"""Tests a child chain's reward token on networks of its own: earning, bridging, rollbacks, faults and forced exits."""

import collections
import json
import re
import subprocess
import sys

from eth_account import Account
from web3 import Web3

from support.bridge_case import IN_FLIGHT, REFUNDED, SMALL, USAGE, Networks
from support.dashboard import Dashboard
from support.paths import CONTRACTS, STORES
from support.vyper_contracts import compiled

SOURCE = (CONTRACTS / "RewardToken.vy").read_text(encoding="utf-8")
VAULT = """
from ethereum.ercs import IERC20

@external
def pay(token: IERC20, receiver: address, amount: uint256):
    extcall token.transfer(receiver, amount)
"""
ONE = 10**18
REWARD = 25 * ONE // 10
TOKEN = ("--reward-token", "2.5 SHOP")


class RewardNetworks(Networks):
    def create(self, name, *options):
        """Returns the child's last node, and the address of its token."""
        self.firetower("up", "--child", name, *SMALL, *options)
        node = self.node("children/" + name.replace("/", "/children/"), -1)
        return node, Web3.to_checksum_address(node.ask("council_parent")["rewardToken"]["address"])

    def manifest(self, **settings):
        (self.directory / "child.json").write_text(json.dumps(settings), encoding="utf-8")
        return "--manifest", "child.json"

    def functions(self, node, token):
        return node.eth.contract(token, abi=compiled(SOURCE)["abi"]).functions

    def record(self, token):
        """What the parent knows about the child with this token."""
        [found] = [one for one in self.parent.ask("council_children") if one["rewardToken"]["address"] == token.lower()]
        return found

    def withdraw(self, name, token, amount, *options):
        return self.bridge("send", token, amount, "--child", name, "--to", "parent", "--validator", "cn1", *options)

    def assert_supply(self, child, token):
        """Nothing may be in transit."""
        height = child.eth.block_number
        below = self.functions(child, token).totalSupply().call(block_identifier=height)
        self.assertEqual(below + int(self.record(token)["rewardToken"]["circulating"], 16), height * REWARD)

    def assert_all_withdrawn(self, token):
        above = self.functions(self.parent, token)
        self.assertEqual(above.totalSupply().call(), int(self.record(token)["committed"], 16) * REWARD)
        self.assertEqual(above.balanceOf(above.bridge().call()).call(), 0)


class Earning(RewardNetworks):
    def test_four_validators_earn_withdraw_and_are_convicted_for_a_wrong_reward(self):
        manifest = self.manifest(rewardToken={"name": "Café Points", "symbol": "SHOP", "perBlock": 2.5})
        child, token = self.create("shop", *manifest, "--validators", "4")
        for node in (child, self.parent):
            on = self.functions(node, token)
            self.assertEqual([on.name().call(), on.symbol().call(), on.decimals().call()], ["Café Points", "SHOP", 18])
        first = self.bridge("status", "--child", "shop")["rewardToken"]["holders"][0]["account"]
        child.wait("cn1 has earned", lambda: self.balance(child, token, first))
        height = child.eth.block_number
        for miner, count in collections.Counter(child.eth.get_block(n + 1)["miner"] for n in range(height)).items():
            self.assertEqual(self.functions(child, token).balanceOf(miner).call(block_identifier=height), count * REWARD)
            self.assertEqual(child.eth.get_balance(miner), 0)

        self.withdraw("shop", "shop", 2, "--recipient", self.owner)
        snapshot = self.parent.ask("evm_snapshot")
        self.bridge("send", token, "0.5", "--child", "shop", "--to", "child")
        self.assertEqual((self.balance(self.parent, token), self.balance(child, token)), (3 * ONE // 2, ONE // 2))
        self.assertIn(f"2.5 SHOP per block ({token}), and accounts on this chain hold 1.5 SHOP", self.firetower("status")[0])
        self.assertTrue(self.parent.ask("evm_revert", snapshot))
        child.wait("the deposit is undone", lambda: self.balance(child, token) == 0)
        self.assert_supply(child, token)

        self.parent.wait("the parent knows of the rollback", lambda: self.record(token)["era"] != "0x0")
        era, bond = self.record(token)["era"], self.record(token)["bond"]
        self.firetower("inject", "wrong-reward", "--child", "shop", "--level", "sealed")
        self.parent.wait("the council is convicted", lambda: self.record(token)["era"] != era)
        self.assertLess(int(self.record(token)["bond"], 16), int(bond, 16))
        kept = self.record(token)["committed"]
        self.parent.wait("the child continues", lambda: self.record(token)["committed"] != kept)
        self.assert_supply(child, token)
        self.firetower("reset", "--child", "shop")
        self.assert_all_withdrawn(token)


class Limits(RewardNetworks):
    def test_a_child_cannot_withdraw_more_than_it_has_minted(self):
        child, token = self.create("cheat", *self.manifest(development=True), *TOKEN)
        validator = self.node("children/cheat")
        for node in (self.parent, validator):
            node.ask("anvil_mine", hex(100))
        self.assert_supply(validator, token)
        forged = "0x" + (10**6 * ONE).to_bytes(32, "big").hex()
        balance = Web3.solidity_keccak(["uint256", "uint256"], [1, int(self.owner, 16)]).to_0x_hex()
        for slot in ("0x0", balance):
            validator.ask("anvil_setStorageAt", token, slot, forged)
        sent = self.bridge("send", "SHOP", 100_000, "--child", "cheat", "--to", "parent", code=REFUNDED)
        self.assertEqual(sent["state"], "refunded")
        self.assertIn("has not minted that much", sent["reason"])
        self.assertEqual(self.functions(self.parent, token).totalSupply().call(), 0)
        child.wait("the ranger has the refund", lambda: self.balance(child, token) == 10**6 * ONE)

        self.refused("or SHOP", "send", "GOLD", 1, "--child", "cheat", "--to", "parent", code=USAGE)
        self.refused("not a validator", "send", "SHOP", 1, "--child", "cheat", "--to", "parent", "--validator", "rn1")
        self.firetower("down", "--child", "cheat")
        self.assertIn("2.5 SHOP", self.firetower("up", "--child", "cheat", "--reward-token", "3 SHOP", code=1)[1])
        self.firetower("up", "--child", "cheat", *self.manifest(development=True, alloc={}), *TOKEN)

    def test_invalid_tokens_are_refused(self):
        for text in ("SHOP", "0 SHOP", "1 klay", "1e3 SHOP", "2,5 SHOP", f"{ONE + 1} SHOP"):
            self.assertIn("2.5 SHOP", self.firetower("up", "--child", "bad", "--reward-token", text, code=USAGE)[1])
        for words, settings in (
                ("the symbol must", {"rewardToken": {"name": "Shop Points", "perBlock": 1}}),
                ("turns off", {"rewardToken": "1 SHOP", "features": {"chainTree": False}})):
            self.assertIn(words, self.firetower("up", "--child", "bad", *self.manifest(**settings), code=1)[1])

    def test_a_root_and_a_child_of_an_older_parent_are_refused(self):
        old = ("--dir", "old", *SMALL)
        self.addCleanup(self.firetower, "reset", "--force", "--dir", "old")
        self.assertIn("only a child chain", self.firetower("up", *old, *TOKEN, code=1)[1])
        self.firetower("up", *old, *self.manifest(features={"rewardTokens": False}))
        self.assertIn("lacks the rewardTokens amendment", self.firetower("up", *old, "--child", "shop", *TOKEN, code=1)[1])


class Exits(RewardNetworks):
    def exit(self, parent, child, account):
        key = self.directory / "payer.key"
        key.touch(mode=0o600)
        key.write_text(re.findall(r"PRIVATE_KEY_2=(\w+)", (self.directory / ".testnet/.env").read_text())[0])
        urls = ("--parent", parent.url, "--child-url", child.url)
        return "".join(self.firetower("exit", *urls, "--key", key, account))

    def test_a_frozen_child_and_its_child_pay_every_token_once(self):
        child, token = self.create("shop", *TOKEN)
        till, other = self.create("shop/till", *TOKEN)
        validator, stranger = child.eth.get_block(1)["miner"], Account.create().address
        self.refused("both chains", "send", "SHOP", 1, "--child", "shop/till", "--to", "parent", code=USAGE)
        self.bridge("deploy", "--child", "shop/till")
        # The first validators of all chains have the same reward account.
        self.bridge("send", token, 1, "--child", "shop/till", "--to", "child", "--validator", "cn1", "--recipient", stranger)
        self.withdraw("shop/till", other, 2, "--recipient", self.friend)
        self.withdraw("shop", token, 2, "--recipient", self.owner)
        self.assertEqual([self.balance(child, one, self.friend) for one in (other, token)], [2 * ONE, 0])

        # Without a relayer, this deposit is still in transit at the last good checkpoint.
        self.firetower("stop", "rn1", "--child", "shop")
        self.bridge("send", token, "0.5", "--child", "shop", "--to", "child", "--timeout", "100ms", code=IN_FLIGHT)
        self.assertEqual(len(self.bridge("status", "--child", "shop")["rewardToken"]["transfers"]), 1)
        self.firetower("inject", "wrong-reward", "--child", "shop", "--level", "sealed")
        self.firetower("start", "rn1", "--child", "shop")
        self.parent.wait("the child is frozen", lambda: self.record(token)["frozen"])

        self.exit(self.parent, child, validator)
        self.assertIn("nothing to withdraw", self.exit(self.parent, child, validator))
        minted = int(self.record(token)["committed"], 16) * REWARD
        self.assertEqual(self.balance(self.parent, token, validator), minted - 3 * ONE)
        shown = self.bridge("status", "--child", "shop")["rewardToken"]["holders"][0]
        self.assertEqual([int(shown[key]) for key in ("earned", "child", "parent")], [minted, 0, minted - 3 * ONE])
        self.assertIn("cannot be withdrawn", self.exit(child, till, stranger))
        self.assertEqual(self.balance(self.parent, token, stranger), ONE)
        self.firetower("reset", "--child", "shop")
        self.assertEqual(self.balance(self.parent, token), 2 * ONE)
        self.assert_all_withdrawn(token)


class Deletion(RewardNetworks):
    def test_a_contract_keeps_the_chain_open_and_burned_tokens_do_not(self):
        """The grandchild's token survives the refused attempt, and both attempts warn that the deletion destroys it."""
        child, token = self.create("shop", *TOKEN)
        till, lost = self.create("shop/till", "--reward-token", "1 TILL")
        till.reach(1)
        earner = till.eth.get_block(1)["miner"]
        self.withdraw("shop", token, 2)
        self.bridge("send", token, 2, "--to", "child", "--validator", "cn1", "--recipient", self.owner)
        child.wait("the ranger has the deposit", lambda: self.balance(child, token))
        vault, below = self.deploy(child, VAULT), self.functions(child, token)
        for receiver in (vault.address, token, below.bridge().call()):
            self.transact(child, below.transfer(receiver, ONE // 2))
        refused, reason = self.firetower("reset", "--child", "shop", code=1)
        self.assertIn(vault.address, reason)
        child.wait("the ranger has the grandchild's token", lambda: self.balance(child, lost, earner))
        self.assertFalse(self.record(token)["frozen"])
        self.transact(child, vault.functions.pay(token, self.friend, ONE // 2))
        deleted = self.firetower("reset", "--child", "shop")[0]
        self.assertIn("except 1 SHOP", deleted)
        for output in (refused, deleted):
            self.assertEqual(re.findall(r"warning: .*(TILL|SHOP)", output), ["TILL"])
            self.assertNotRegex(output, "till: .*tokens were withdrawn")
        self.assertEqual(self.balance(self.parent, token, self.friend), ONE // 2)


class Stored(RewardNetworks):
    def test_a_stored_network_with_a_partner_and_a_reward_token_replays_and_continues(self):
        """It is like Kaia. Block 20 has paid a partner, and account 0 has withdrawn 2 SHOP."""
        # An existing network gets no free ports by itself, so each stored chain takes those of a new one.
        child = self.add_child("shop")
        self.firetower("reset", "--force")
        root = self.directory / ".testnet"
        subprocess.run([sys.executable, "-m", "tarfile", "-e", STORES / "5d66030-rewards/network.tar.xz", root], check=True)
        children = (root / "children").rename(self.directory / "children")
        self.firetower("up", "--base-port", self.parent.url.rpartition(":")[2])
        children.rename(root / "children")
        self.firetower("up", "--child", "shop", "--base-port", child.url.rpartition(":")[2])
        for path, options in ((".", ()), ("children/shop", ("--child", "shop"))):
            self.firetower("resync", "rn1", *options)
            self.node(path, -1).reach(self.node(path).eth.block_number)
        token = self.withdraw("shop", "SHOP", 1, "--recipient", self.owner)["token"]
        self.assertEqual(self.balance(self.parent, token), 3 * ONE)
        self.assert_supply(child, token)
        payee = "0x00000000000000000000000000000000000A11cE"
        self.assertEqual(self.node(".", -1).eth.get_balance(payee, 20), 20_739_920_321_538_000_000)
        self.assertEqual([self.node(path, -1).ask("ranger_getFaults") for path in (".", "children/shop")], [[], []])


class Page(RewardNetworks):
    def test_the_dashboard_shows_the_token_and_a_balance_without_transfers(self):
        child, token = self.create("shop", *TOKEN)
        child.reach(1)
        with Dashboard() as page:
            for node in (self.parent, child):
                page.open(f"{node.url}/#/chains")
                page.wait("the token", lambda: page.rows("#reward-tokens")[0][:4] == ["shop", "SHOP", "SHOP", "2.5"])
            page.go(f"address/{child.eth.get_block(1)['miner']}")
            holding = f"[data-token='{token.lower()}']"
            page.find(holding)
            self.assertIn(int(page.attribute(holding, "data-balance")), range(REWARD, (child.eth.block_number + 1) * REWARD, REWARD))
