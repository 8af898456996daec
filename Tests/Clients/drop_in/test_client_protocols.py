"""Protocol tests: plain requests that restate what viem, ethers, Hardhat, Wake and web3.py rely on. No client runs here."""

import unittest

from support.anvil import ONE_NODE, start_anvil
from support.client import mined, word
from support.constants import CONTRACT, DEV0, DEV1, GWEI


class ToolNode(unittest.TestCase):
    tool = "anvil"

    @classmethod
    def setUpClass(cls):
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, *ONE_NODE, "--like", cls.tool)

    def setUp(self):
        self.addCleanup(self.rpc, "evm_revert", self.rpc("evm_snapshot"))

    def base_fee_after_a_full_free_block(self):
        self.rpc("anvil_setNextBlockBaseFeePerGas", "0x0")
        self.rpc.answer("eth_sendTransaction", {"from": DEV0, "data": "0xfe", "gas": hex(30_000_000), "gasPrice": "0x0"})
        self.assertEqual(self.rpc.head("gasUsed"), 30_000_000)
        self.rpc("evm_mine")
        return self.rpc.head("baseFeePerGas")


class Anvil(ToolNode):
    def test_a_base_fee_of_zero_stays_zero(self):
        self.assertEqual(self.base_fee_after_a_full_free_block(), 0)

    def test_hashes_addresses_and_bytes_need_no_prefix(self):
        rpc = self.rpc
        rpc("anvil_setCode", CONTRACT[2:], "60075f5fa1")
        receipt = mined(rpc, rpc.pay(DEV0[2:], to=CONTRACT[2:])[2:])
        block = receipt["blockHash"][2:]
        self.assertEqual(rpc("eth_getBalance", CONTRACT[2:], block), "0x1")
        self.assertEqual(len(rpc("eth_getLogs", {"blockHash": block, "address": [CONTRACT[2:]], "topics": [word(7)[2:]]})), 1)
        self.assertEqual(len(rpc("trace_filter", {"toAddress": [CONTRACT[2:]]})), 1)
        # The code adds its balance to slot 0. The decimal balance is as long as an address.
        account = {"code": "5f5447015f52595ff3", "balance": str(10**39), "state": {word(0)[2:]: word(5)[2:]}}
        self.assertEqual(rpc("eth_call", {"to": DEV1}, "latest", {DEV1[2:]: account}), word(10**39 + 5))

    def test_a_receipt_has_neither_a_time_nor_blob_fields(self):
        receipt = mined(self.rpc, self.rpc.pay())
        found = [receipt.get(name) for name in ("blockTimestamp", "blobGasPrice", "blobGasUsed")]
        self.assertEqual(found, [None] * 3)

    def test_a_block_drops_what_cannot_pay_its_base_fee(self):
        rpc = self.rpc
        rpc("evm_setAutomine", False)
        self.addCleanup(rpc, "evm_setAutomine", True)
        dropped = [rpc.pay(gasPrice=hex(price * GWEI)) for price in (2, 20)]
        kept = rpc.pay(DEV1, gasPrice=hex(9 * GWEI))
        rpc("anvil_setNextBlockBaseFeePerGas", 10 * GWEI)
        rpc("evm_mine")
        self.assertEqual([rpc("eth_getTransactionByHash", sent) for sent in dropped], [None, None])
        later = rpc.pay()
        rpc("evm_mine")
        self.assertCountEqual(rpc("eth_getBlockByNumber", "latest", False)["transactions"], [kept, later])


class Hardhat(ToolNode):
    tool = "hardhat"

    def test_the_base_fee_follows_eip_1559(self):
        self.assertEqual(self.rpc.head("baseFeePerGas"), GWEI)
        self.rpc("evm_mine")
        self.assertEqual(self.rpc.head("baseFeePerGas"), GWEI * 7 // 8)
        self.assertEqual(self.base_fee_after_a_full_free_block(), 1)

    def test_a_revert_invalidates_later_snapshots(self):
        earlier, later = self.rpc("evm_snapshot"), self.rpc("evm_snapshot")
        self.assertEqual([self.rpc("evm_revert", name) for name in (earlier, later, earlier)], [True, False, False])

    def test_a_gas_price_excludes_a_fee_cap(self):
        payment = {"from": DEV0, "to": DEV1, "gasPrice": hex(9 * GWEI), "maxFeePerGas": hex(9 * GWEI)}
        self.assertEqual(self.rpc.error_code("eth_sendTransaction", payment), -32602)

    def test_the_rules_of_anvil_alone_do_not_apply(self):
        self.assertEqual(self.rpc("eth_getLogs", {"toBlock": "0xffff"}), [])
        self.assertEqual(self.rpc.error_code("eth_getBalance", DEV0[2:]), -32602)
        self.assertNotIn("blobGasPrice", mined(self.rpc, self.rpc.pay()))

    def test_an_estimate_needs_no_fee_cap_beside_its_tip(self):
        self.assertEqual(self.rpc("eth_estimateGas", {"from": DEV0, "to": DEV1, "maxPriorityFeePerGas": hex(GWEI)}), hex(21_000))
