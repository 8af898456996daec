"""Tests fees, gas limits, estimates and access lists in anvil's place."""

import unittest

from support.anvil import ONE_NODE, start_anvil
from support.bytecode import DEPLOYMENT, REGISTER
from support.client import Client, mined, refusal, word
from support.constants import CONTRACT, DEV0, DEV1, GWEI, PAYMENT, STRANGER
from support.shared_anvil import SharedNetwork
from support.signing import KEYS, signed

NO_FUNDS = "Insufficient funds for gas * price + value"
CALL = {"from": DEV0, "to": CONTRACT}
GASPRICE, TIMESTAMP, NUMBER, BASEFEE, GAS = "3a", "42", "43", "48", "5a"


def returning(opcode):
    return f"0x{opcode}5f52595ff3"


def call_and_trace(rpc, call):
    return [rpc("eth_call", call, "latest"), rpc("trace_call", call, ["trace"], "latest")["output"]]


class Estimates(SharedNetwork):
    def estimate(self, *parameters):
        return int(self.rpc("eth_estimateGas", *parameters), 16)

    def test_a_payment_needs_funds_only_if_it_names_its_sender(self):
        for call in [PAYMENT, PAYMENT | {"data": "0x"}, {"to": DEV1, "value": 1}, {"to": DEV1, "gasPrice": GWEI}]:
            self.assertEqual(self.estimate(call), 21_000)
        unfunded = {"from": STRANGER, "to": DEV1, "value": 1}
        for fields in [{}, {"data": "0x01"}, {"feeToken": CONTRACT}]:
            self.assertEqual(refusal(self.rpc, "eth_estimateGas", unfunded | fields), NO_FUNDS)
        self.assertEqual(self.estimate(unfunded | {"data": "0x01"}, None, {STRANGER: {"balance": "0x1"}}), 21_040)
        self.rpc("evm_setAutomine", False)
        self.rpc.pay()
        self.assertEqual(self.estimate(unfunded | {"data": "0x01"}), 21_040)

    def test_an_estimate_is_the_least_limit_that_succeeds(self):
        rpc = self.rpc
        self.assertEqual(self.estimate({"to": f"0x{4:040x}", "gasPrice": GWEI}), 21_015)
        rpc("anvil_setCode", CONTRACT, REGISTER)
        rpc("anvil_setStorageAt", CONTRACT, 0, word(3))
        # Clearing the slot earns a refund, and storing its own value needs more gas than it uses.
        for call in [PAYMENT, DEPLOYMENT, *[CALL | {"data": word(value)} for value in (0, 3, 4)]]:
            gas = self.estimate(call)
            self.assertEqual(self.estimate(call | {"gas": gas}), gas)
            rpc("eth_call", call | {"gas": gas})
            for method in ("eth_call", "eth_estimateGas"):
                self.assertIsNotNone(rpc.error_code(method, call | {"gas": gas - 1}), (method, call))

    def test_a_priced_call_gets_the_gas_that_its_sender_can_pay_for(self):
        rpc, call = self.rpc, {"from": STRANGER, "to": CONTRACT, "gasPrice": GWEI}
        rpc("anvil_setCode", CONTRACT, returning(GAS))
        self.assertEqual(rpc.answer("eth_call", call)["error"], {"code": -32003, "message": NO_FUNDS})
        rpc("anvil_setBalance", STRANGER, 90_000 * GWEI)
        for spent in (0, 30_000):
            self.assertEqual(call_and_trace(rpc, call | {"value": spent * GWEI}), [word(90_000 - spent - 21_002)] * 2)
        self.assertEqual(refusal(rpc, "eth_call", call | {"gas": 90_001}), NO_FUNDS)

    def test_a_call_sees_the_block_that_it_names(self):
        rpc = self.rpc
        self.assertEqual(rpc("eth_call", CALL, None, {CONTRACT: {"code": returning(NUMBER)}}, {"number": "0x40"}), word(64))
        rpc("anvil_setCode", CONTRACT, returning(TIMESTAMP))
        self.mine()
        now = rpc.head("timestamp")
        rpc("evm_setNextBlockTimestamp", now + 500)
        self.assertEqual([rpc("eth_call", CALL, block) for block in ["latest", "pending"] * 2], [word(now), word(now + 500)] * 2)

    def test_an_access_list_has_what_the_call_touches_even_if_it_reverts(self):
        self.rpc("anvil_setCode", CONTRACT, "0x5f5460075560095400")
        for code, address, slots, error in [
                ("600554", DEV1, [5], None), ("6005545f80fd", DEV1, [5], "execution reverted"),
                (f"73{DEV0[2:]}31", DEV0, [], None), (f"5f5f5f5f5f73{CONTRACT[2:]}5af1", CONTRACT, [0, 7, 9], None)]:
            result = self.rpc("eth_createAccessList", {"from": STRANGER, "to": DEV1}, None, {DEV1: {"code": "0x" + code}})
            self.assertEqual(result["accessList"], [{"address": address, "storageKeys": [word(slot) for slot in slots]}])
            self.assertEqual((result.get("error"), int(result["gasUsed"], 16) > 21_000), (error, True))

    def test_an_access_list_keeps_the_slots_of_every_run(self):
        # Reads slot 1 with more than 77,000 gas left, and otherwise slot 0. The list itself costs enough to change that.
        listing = self.rpc("eth_createAccessList", CALL | {"gas": 100_000}, None, {CONTRACT: {"code": "0x62012cc85a1154"}})
        self.assertEqual(listing["accessList"], [{"address": CONTRACT, "storageKeys": [word(0), word(1)]}])

    def test_the_default_gas_suffices_ahead_of_other_senders(self):
        rpc = self.rpc
        rpc("anvil_setCode", CONTRACT, REGISTER)
        rpc("evm_setAutomine", False)
        # Only the first of them to run pays for a new slot.
        sent = [
            rpc("eth_sendTransaction", CALL | {"from": sender, "data": word(price), "gasPrice": price * GWEI})
            for sender, price in [(DEV1, 2), (DEV0, 3)]]
        self.assertEqual(self.mine(), sent[::-1])
        self.assertEqual([mined(rpc, each)["status"] for each in sent], ["0x1"] * 2)

    def test_an_estimate_sets_the_blob_fee_aside(self):
        call = {"from": STRANGER, "to": CONTRACT, "maxFeePerGas": 2 * GWEI, "maxFeePerBlobGas": GWEI, "blobVersionedHashes": [word(1 << 248)]}
        state = {CONTRACT: {"code": "0x5b"}, STRANGER: {"balance": (2**17 + 60_000) * GWEI}}
        self.assertEqual(self.estimate(call, "latest", state), 21_001)
        self.assertEqual(refusal(self.rpc, "eth_estimateGas", call | {"maxFeePerBlobGas": 2 * GWEI}, "latest", state), NO_FUNDS)

    def test_a_blob_fee_cap_needs_blobs(self):
        for method in ("eth_call", "eth_estimateGas", "eth_createAccessList"):
            self.assertEqual([self.rpc.error_code(method, PAYMENT | {"maxFeePerBlobGas": cap}) for cap in (1, None)], [-32602, None])

    def test_too_little_gas_for_the_calldata_and_a_foreign_chain_have_the_errors_that_clients_know(self):
        cheap = PAYMENT | {"data": "0x" + "01" * 100, "gas": 24_999}
        for method in ("eth_call", "eth_sendTransaction"):
            for call in (cheap, PAYMENT | {"gas": 20_999}):
                error = self.rpc.answer(method, call)["error"]
                self.assertEqual(error, {"code": -32000, "message": "intrinsic gas too low"})
        legacy = KEYS[0].sign_transaction({"chainId": 5, "nonce": 0, "gas": 100_000, "gasPrice": GWEI}).raw_transaction.to_0x_hex()
        for raw, message in [(legacy, "EIP-155"), (signed(KEYS[0], chainId=5), "invalid chain id")]:
            self.assertIn(message, refusal(self.rpc, "eth_sendRawTransaction", raw))

    def test_bundles_can_start_inside_a_block(self):
        rpc, bundles = self.rpc, [{"transactions": [CALL]}]
        rpc("anvil_setCode", CONTRACT, REGISTER)
        rpc("evm_setAutomine", False)
        for value in (5, 6):
            rpc("eth_sendTransaction", CALL | {"data": word(value)})
        self.mine()
        found = [rpc("eth_callMany", bundles, {"transactionIndex": index}) for index in (0, 1, 2, 9, -1)]
        self.assertEqual(found, [[[{"value": word(value)}]] for value in (0, 5, 6, 6, 6)])
        self.assertEqual(rpc.error_code("eth_callMany", bundles, {"blockNumber": "pending", "transactionIndex": 0}), -32602)

    def test_the_fee_history_ends_with_the_fee_of_the_following_block(self):
        rpc = self.rpc
        for fee in (11, 22, 33):
            rpc("anvil_setNextBlockBaseFeePerGas", fee)
            self.mine()
        history = rpc("eth_feeHistory", 1, "0x1", [])
        self.assertEqual((history["baseFeePerGas"], history["reward"]), ([hex(11), hex(22)], []))
        lists = {name: [] for name in ("baseFeePerGas", "gasUsedRatio", "baseFeePerBlobGas", "blobGasUsedRatio")}
        self.assertEqual(rpc("eth_feeHistory", 0, "latest", [50]), {"oldestBlock": "0x0"} | lists)
        for percentiles in ([101], [2, 1]):
            self.assertEqual(rpc.error_code("eth_feeHistory", 1, "latest", percentiles), -32602)

    def test_a_block_without_gas_has_a_ratio_of_zero(self):
        self.assertTrue(self.rpc("evm_setBlockGasLimit", 0))
        self.mine()
        self.assertEqual((self.rpc.head("gasLimit"), self.rpc("eth_feeHistory", 1, "latest", [])["gasUsedRatio"]), (0, [0]))


class BaseFee(SharedNetwork):
    options = (*ONE_NODE, "--base-fee", str(GWEI))

    def test_a_transaction_must_offer_the_next_base_fee(self):
        rpc = self.rpc
        for _ in range(10):
            fee = int(rpc("eth_feeHistory", 1, "latest", [])["baseFeePerGas"][-1], 16)
            self.assertEqual(rpc("eth_gasPrice"), hex(fee + GWEI))
            for price in (0, fee - 1):
                message = refusal(rpc, "eth_sendTransaction", PAYMENT | {"gasPrice": price})
                self.assertEqual(message, "max fee per gas less than block base fee")
            self.assertEqual((mined(rpc, rpc.pay(gasPrice=fee))["status"], rpc.head("baseFeePerGas")), ("0x1", fee))
            self.assertEqual(rpc("eth_feeHistory", 1, "latest", [])["baseFeePerGas"][0], hex(fee))
        message = refusal(rpc, "eth_sendTransaction", PAYMENT | {"maxFeePerGas": GWEI, "maxPriorityFeePerGas": GWEI + 1})
        self.assertEqual(message, "max priority fee per gas higher than max fee per gas")
        self.mine()
        self.assertLess(rpc.head("baseFeePerGas"), fee)

    def test_a_call_sees_the_base_fee_only_if_it_names_a_price(self):
        rpc = self.rpc
        for opcode, fees, result in [
                (GASPRICE, {"maxFeePerGas": 3 * GWEI}, GWEI), (GASPRICE, {"maxFeePerGas": 3 * GWEI, "maxPriorityFeePerGas": 2}, GWEI + 2),
                (BASEFEE, {}, 0), (BASEFEE, {"maxFeePerGas": 0, "maxPriorityFeePerGas": 0}, 0), (BASEFEE, {"gasPrice": GWEI}, GWEI)]:
            rpc("anvil_setCode", CONTRACT, returning(opcode))
            self.assertEqual(call_and_trace(rpc, CALL | fees), [word(result)] * 2, fees)
        traces = rpc("trace_callMany", [[call, ["trace"]] for call in (CALL, CALL | {"gasPrice": GWEI}, CALL)], "latest")
        self.assertEqual([trace["output"] for trace in traces], [word(0), word(GWEI), word(0)])

    def test_a_tip_without_a_fee_cap_is_added_to_the_base_fee(self):
        rpc, call = self.rpc, CALL | {"maxPriorityFeePerGas": 3 * GWEI}
        rpc("anvil_setCode", CONTRACT, returning(GASPRICE))
        [simulated] = rpc("eth_simulateV1", {"blockStateCalls": [{"calls": [call]}], "validation": True})
        [[bundled]] = rpc("eth_callMany", [{"transactions": [call]}])
        self.assertEqual([*call_and_trace(rpc, call), simulated["calls"][0]["returnData"], bundled["value"]], [word(4 * GWEI)] * 4)
        self.assertEqual(rpc("eth_estimateGas", call), rpc("eth_estimateGas", CALL))
        caps = [rpc("eth_fillTransaction", CALL | {"maxPriorityFeePerGas": tip})["tx"]["maxFeePerGas"] for tip in (1, 3 * GWEI)]
        self.assertEqual(caps, [rpc("eth_gasPrice"), hex(4 * GWEI)])

    def test_a_bundled_call_must_offer_the_base_fee_and_gets_the_gas_that_it_can_pay_for(self):
        call, state = {"from": STRANGER, "to": CONTRACT}, {CONTRACT: {"code": returning(GAS)}, STRANGER: {"balance": 90_000 * GWEI}}
        found = self.rpc("eth_callMany", [{"transactions": [call | {"gasPrice": GWEI}]}], None, state)
        self.assertEqual(found, [[{"value": word(90_000 - 21_002)}]])
        self.assertEqual(self.rpc.error_code("eth_callMany", [{"transactions": [call | {"gasPrice": GWEI - 1}]}], None, state), -32003)

    def test_an_access_list_always_sees_the_base_fee(self):
        self.rpc("anvil_setCode", CONTRACT, f"0x{BASEFEE}54")
        for fields in [{}, {"from": STRANGER}, {"from": None, "value": 1}, {"gasPrice": GWEI}]:
            self.assertEqual(self.rpc("eth_createAccessList", CALL | fields)["accessList"][0]["storageKeys"], [word(GWEI)])


class GasLimits(unittest.TestCase):
    def test_the_base_fee_follows_how_full_a_block_is(self):
        for limit, fee in [(21_000, GWEI * 9 // 8), (42_000, GWEI)]:
            _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--base-fee", str(GWEI), "--gas-limit", str(limit))
            for expected in (GWEI, fee):
                mined(rpc, rpc.pay())
                self.assertEqual((rpc.head("gasLimit"), rpc.head("baseFeePerGas")), (limit, expected))

    def test_rangers_accept_blocks_without_a_limit(self):
        _, rpc, _ = start_anvil(self.addCleanup, "--port", "0", "--base-fee", "0", "--disable-block-gas-limit")
        ranger = Client(rpc("testnet_network")["nodes"][-1]["url"])
        self.assertEqual(rpc("anvil_nodeInfo")["environment"]["gasLimit"], hex(2**64 - 1))
        rpc("anvil_mine", 100)
        for fields in [{}, {"gas": 30_000_000}, {"gas": hex(2**64 - 1), "gasPrice": 0}]:
            self.assertEqual(mined(ranger, rpc.pay(**fields))["gasUsed"], hex(21_000))
        self.assertEqual((ranger.head("gasLimit"), ranger("ranger_getFaults")), (2**64 - 1, []))

    def test_the_limit_per_transaction_does_not_apply_to_calls(self):
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--base-fee", "0", "--enable-tx-gas-limit", "--gas-limit", "100000000")
        for gas in (2**24 - 1, 2**24):
            self.assertEqual(mined(rpc, rpc.pay(gas=gas))["status"], "0x1")
        self.assertRegex(refusal(rpc, "eth_sendTransaction", PAYMENT | {"gas": 2**24 + 1}), "gas too high.*limit cap")
        self.assertEqual(rpc("eth_sendTransactionSync", {"data": "0xfe"})["gasUsed"], hex(2**24))
        rpc("anvil_setCode", CONTRACT, returning(GAS))
        self.assertEqual(rpc("eth_call", CALL | {"gas": 70_000_000}), word(70_000_000 - 21_002))


class BeforeLondon(unittest.TestCase):
    def test_all_nodes_fill_in_legacy_transactions_at_one_price(self):
        _, rpc, _ = start_anvil(self.addCleanup, "--port", "0", "--hardfork", "berlin")
        ranger = Client(rpc("testnet_network")["nodes"][-1]["url"])
        self.assertEqual((rpc("eth_gasPrice"), rpc("eth_baseFee")), (hex(1_875_000_000), None))
        self.assertIsNone(ranger("anvil_setMinGasPrice", 12))
        for fields, kind in [({}, "0x0"), ({"accessList": [{"address": DEV1}]}, "0x1"), ({"gas": 30_000_000, "gasPrice": 12}, "0x0")]:
            receipt = mined(ranger, rpc("eth_sendTransaction", DEPLOYMENT | fields))
            self.assertEqual((receipt["type"], receipt["effectiveGasPrice"]), (kind, hex(12)))
            self.assertEqual(ranger("eth_call", {"from": DEV0, "to": receipt["contractAddress"], "gasPrice": 1}), word(7))
        self.assertEqual(rpc("eth_estimateGas", PAYMENT | {"gasPrice": 1}), hex(21_000))
        for call in [("eth_sendTransaction", PAYMENT | {"maxFeePerGas": GWEI}), ("eth_sendRawTransaction", signed(KEYS[1]))]:
            self.assertIn("not supported by the current hardfork", refusal(rpc, *call))

    def test_istanbul_takes_the_price_of_the_option_and_no_access_list(self):
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--hardfork", "istanbul", "--gas-price", "5")
        self.assertEqual((rpc("eth_gasPrice"), mined(rpc, rpc.pay())["effectiveGasPrice"]), ("0x5", "0x5"))
        self.assertIn("--hardfork berlin", refusal(rpc, "eth_sendTransaction", PAYMENT | {"accessList": [{"address": DEV1}]}))
