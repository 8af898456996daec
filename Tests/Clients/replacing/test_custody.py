"""Tests that `anvil_loadState` neither loses nor duplicates the money of services and child chains, and loads all else."""

import gzip
import json
import unittest

from smoke.test_smoke import deploy_token
from support.bytecode import STORE, slot_of, store
from support.client import Client, mined
from support.constants import CONTRACT, DEV0, DEV1, KLAY, STRANGER
from support.network import Network

CHILD = ("--validators", 1, "--rangers", 1, "--block-time", "100ms", "--base-port", 0)


def dump_accounts(rpc, *addresses):
    """A dump without blocks, which would replace the chain. It has all accounts unless some are named."""
    state = json.loads(gzip.decompress(bytes.fromhex(rpc("anvil_dumpState")[2:])))
    del state["blocks"], state["transactions"]
    if addresses:
        state["accounts"] = {address: state["accounts"][address] for address in (one.lower() for one in addresses)}
    return "0x" + json.dumps(state).encode().hex()


class Custody(unittest.TestCase):
    def start(self, **manifest):
        self.network = self.enterContext(Network(validators=1, rangers=1, blockTime="100ms", **manifest))
        self.rpc = Client(self.network.url)
        self.rpc("anvil_setCode", CONTRACT, STORE)
        store(self.rpc, 1, 7)
        return self.network

    def expect_refused(self, dump, rpc=None):
        rpc = rpc or self.rpc
        mined(rpc, rpc.pay(DEV0))
        paid = rpc("eth_getBalance", STRANGER, "latest")
        self.assertIn("snapshot restore", rpc.answer("anvil_loadState", dump)["error"]["message"])
        self.assertEqual(rpc("eth_getBalance", STRANGER, "latest"), paid)

    def expect_other_contracts_to_load(self):
        """Also with the contracts of the custody in the dump, as long as they have not changed."""
        self.network.wait()
        dump = dump_accounts(self.rpc)
        store(self.rpc, 1, 8, sender=DEV1)
        self.assertEqual((self.rpc("anvil_loadState", dump), slot_of(self.rpc, 1)), (True, 7))

    def test_a_plasma_payout(self):
        network = self.start()
        for line in ("up --challenge-period 8", "deposit alice 15 --coins 3", "pay alice bob 15"):
            network.run("plasma", *line.split())
        dump = dump_accounts(self.rpc)
        network.run("plasma", "exit", "bob", "--all")
        self.expect_refused(dump)
        self.expect_other_contracts_to_load()

    def test_a_channel_payout_on_a_network_like_anvil(self):
        network = self.start(like="anvil")
        network.run("channel", "up")
        network.run("channel", "pay", "alice", "bob", 1)
        dump = dump_accounts(self.rpc)
        network.run("channel", "close", "bob", "hub2")
        self.expect_refused(dump)
        self.expect_other_contracts_to_load()

    def test_bridged_tokens_on_both_chains(self):
        network = self.start()
        token = deploy_token(network.nodes["cn1"])
        before_the_bridge = dump_accounts(self.rpc, token.address)
        (network.directory / "child.json").write_text('{"development": true}')
        network.run("up", "--child", "shop", "--manifest", "child.json", *CHILD)
        network.run("bridge", "deploy")
        network.run("bridge", "send", token.address, 100, "--to", "child")
        child = Client(json.loads((network.folder / "children/shop/network.json").read_text())["nodes"][0]["rpcUrl"])
        on_the_child = dump_accounts(child)
        self.expect_refused(before_the_bridge)
        network.run("bridge", "send", token.address, 40, "--to", "parent")
        self.expect_refused(on_the_child, child)
        self.assertEqual(token.functions.balanceOf(network.nodes["cn1"].eth.accounts[0]).call(), 940)
        self.expect_other_contracts_to_load()

    def test_a_deposit_of_klay_until_its_chain_is_closed(self):
        network = self.start()
        network.run("up", "--child", "shop", *CHILD)
        dump = dump_accounts(self.rpc)
        node = network.nodes["cn1"]
        [mailbox] = [node.eth.contract(one["address"], abi=one["abi"]) for one in self.rpc("council_contracts") if one["name"] == "Mailbox"]
        deposit = mailbox.functions.send(node.eth.chain_id + 1, node.eth.accounts[1], 0, b"")
        self.assertEqual(mined(self.rpc, deposit.transact({"from": node.eth.accounts[1], "value": 100 * KLAY}).to_0x_hex())["status"], "0x1")
        self.expect_refused(dump)
        network.run("reset", "--child", "shop")
        self.assertIs(self.rpc("anvil_loadState", dump), True)

    def test_a_longer_dump_of_another_chain(self):
        network = self.start(like="anvil")
        self.rpc("anvil_mine", hex(1000))
        dump = dump_accounts(self.rpc)
        self.rpc("anvil_reset")
        network.run("channel", "up")
        self.expect_refused(dump)

    def test_a_child_in_another_directory_keeps_its_parent_from_being_replaced(self):
        network = self.start(like="anvil")
        self.addCleanup(network.exit_code, "reset", "--force", "--dir", "apart")
        network.run("up", "--dir", "apart", "--parent", network.url, *CHILD)
        genesis = (network.folder / "genesis.json").read_bytes()
        self.expect_refused(self.rpc("anvil_dumpState"))
        self.expect_other_contracts_to_load()
        self.assertEqual((network.folder / "genesis.json").read_bytes(), genesis)
