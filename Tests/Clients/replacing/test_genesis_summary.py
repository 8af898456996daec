"""A network with a large genesis behaves the same with and without `genesis-summary.json`."""

import json
import unittest

from support.client import block
from support.constants import STRANGER
from support.network import Network

# Together they make a genesis file of more than 1 MiB.
CONTRACTS = {f"0x{0xabc000 + index:040x}": {"balance": "5", "code": "0x" + "00" * 24_000} for index in range(23)}
CONTRACT = next(iter(CONTRACTS))


class LargeGenesis(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Network(validators=1, rangers=1, like="anvil", alloc=CONTRACTS))
        self.rpc, self.summary = self.network.clients[0], self.network.folder / "genesis-summary.json"

    def observed(self):
        self.network.wait()
        return [
            (node("council_genesis"), block(node, "0x0")["hash"], node("eth_getProof", CONTRACT, [], "latest"))
            for node in self.network.clients]

    def restart(self):
        for name in self.network.nodes:
            self.network.run("restart", name)

    def expect_the_same_without_the_summary(self):
        written = self.summary.read_bytes()
        self.assertEqual(json.loads(written)["hash"], json.loads((self.network.folder / "network.json").read_bytes())["genesisHash"])
        self.restart()
        summarized = self.observed()
        self.summary.unlink()
        self.restart()
        self.assertEqual(self.observed(), summarized)
        self.network.run("up")
        self.assertEqual(self.summary.read_bytes(), written)

    def test_after_a_revert_and_a_recovery(self):
        snapshot = self.rpc("evm_snapshot")
        self.rpc.pay()
        self.assertTrue(self.rpc("evm_revert", snapshot))
        self.expect_the_same_without_the_summary()
        self.network.run("inject", "wrong-state-root", "--wait", "60s")
        self.network.run("recover", "--keep-validators")
        self.expect_the_same_without_the_summary()

    def test_after_a_load_a_revert_of_it_and_a_reset(self):
        first = self.summary.read_bytes()
        self.rpc.pay()
        snapshot, state = self.rpc("evm_snapshot"), self.rpc("anvil_dumpState")
        self.rpc("anvil_loadState", state)
        self.assertNotEqual(self.summary.read_bytes(), first)
        self.assertTrue(self.rpc("evm_revert", snapshot))
        self.assertEqual(self.summary.read_bytes(), first)
        self.rpc("anvil_loadState", state)
        self.expect_the_same_without_the_summary()
        self.rpc("anvil_reset")
        self.expect_the_same_without_the_summary()
        self.assertEqual(self.rpc("eth_getBalance", STRANGER, "latest"), "0x0")

    def test_an_edited_genesis_is_noticed(self):
        genesis = self.network.folder / "genesis.json"
        genesis.write_text(genesis.read_text("utf-8").replace(CONTRACT, CONTRACT.replace("abc", "abd")), "utf-8")
        refused = self.network.start("up")
        self.assertIn("genesis.json was edited", refused.communicate()[1])
        self.assertEqual(self.network.exit_code("restart", "rn1"), 1)

    def test_snapshots_git_and_reset_know_the_file(self):
        self.assertIn(self.summary.name, (self.network.folder / ".gitignore").read_text("utf-8"))
        self.network.run("snapshot", "save", "one")
        self.summary.unlink()
        self.network.run("snapshot", "restore", "one")
        self.assertTrue(self.summary.exists())
        self.network.run("reset", "--force", "--snapshots")
        self.assertFalse(self.summary.exists())
