"""Protocol tests: plain requests that restate what viem, ethers, Hardhat, Wake and web3.py rely on. No client runs here."""

import unittest

from support.anvil import ONE_NODE, start_anvil
from support.client import mined, word
from support.constants import CONTRACT, DEV0, DEV1, GWEI


class ExactNode(unittest.TestCase):
    tool = "anvil"

    @classmethod
    def setUpClass(cls):
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, *ONE_NODE, "--like", cls.tool, "--exact")

    def setUp(self):
        self.addCleanup(self.rpc, "evm_revert", self.rpc("evm_snapshot"))

    def base_fee_after_a_full_free_block(self):
        self.rpc("anvil_setNextBlockBaseFeePerGas", "0x0")
        self.rpc.answer("eth_sendTransaction", {"from": DEV0, "data": "0xfe", "gas": hex(30_000_000), "gasPrice": "0x0"})
        self.assertEqual(self.rpc.head("gasUsed"), 30_000_000)
        self.rpc("evm_mine")
        return self.rpc.head("baseFeePerGas")


class Anvil(ExactNode):
    def test_a_base_fee_of_zero_stays_zero(self):
        self.assertEqual(self.base_fee_after_a_full_free_block(), 0)
