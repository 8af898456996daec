"""Tests calls, bundles, proofs and other queries in the place of anvil."""

import concurrent.futures
import unittest

import rlp
from eth_account import Account
from eth_utils import keccak, to_bytes, to_checksum_address, to_hex
from trie import HexaryTrie

from drop_in.expressions import (
    COINBASE,
    GASLIMIT,
    GENESIS_HASH,
    HELPER,
    NUMBER,
    POOR,
    REVERT,
    SLOT_ZERO,
    TIMESTAMP,
    returning,
    words,
)
from support.anvil import ONE_NODE, start_anvil
from support.client import wait_until, word
from support.constants import CONTRACT, DEV0, DEV1, GWEI, STRANGER
from support.origins import Proxy, WithCache

SIGNER = Account.from_key(word(78))
# Adds one to slot 0, and returns it.
COUNTER = SLOT_ZERO + "600101600055" + returning(SLOT_ZERO)


def signed(nonce=0, to=STRANGER, **fields):
    defaults = {"chainId": 31337, "gas": 50_000, "maxFeePerGas": 9 * GWEI, "maxPriorityFeePerGas": 2 * GWEI}
    return to_hex(SIGNER.sign_transaction(defaults | {"nonce": nonce, "to": to_checksum_address(to)} | fields).raw_transaction)


def hashed(data):
    return to_hex(keccak(hexstr=data))


def deployment(code):
    return {"from": DEV0, "data": f"0x60{len(code) // 2:02x}8060095f395ff3{code}"}


def proven(root, key, nodes):
    return HexaryTrie.get_from_proof(to_bytes(hexstr=root), keccak(hexstr=key), [rlp.decode(to_bytes(hexstr=node)) for node in nodes])


def access_lists(rpc, block):
    forms = {"": "number", "Raw": "number", "ByBlockNumber": "number", "ByBlockHash": "hash"}
    return [rpc("eth_getBlockAccessList" + suffix, block[field]) for suffix, field in forms.items()]


class Queries(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, *ONE_NODE, "--slots-in-an-epoch", "2")

    def setUp(self):
        self.addCleanup(self.rpc, "anvil_setAutomine", True)
        self.addCleanup(self.rpc, "evm_revert", self.rpc("evm_snapshot"))
        self.rpc("anvil_setBalance", SIGNER.address, hex(10**18))

    def block(self, tag, is_whole=False):
        return self.rpc("eth_getBlockByNumber", tag, is_whole)

    def message(self, method, *parameters):
        return self.rpc.answer(method, *parameters)["error"]["message"]

    def test_a_new_chain_describes_itself(self):
        rpc = self.rpc
        found = [rpc(method) for method in ("eth_blockNumber", "eth_chainId", "net_version", "eth_networkId")]
        self.assertEqual(found, ["0x0", hex(31337), "31337", "31337"])
        self.assertRegex(rpc("web3_clientVersion"), "^anvil/v")
        self.assertGreater(int(rpc("eth_gasPrice"), 16), 0)
        self.assertEqual([int(rpc("eth_getBalance", account), 16) for account in rpc("eth_accounts")], [10**22] * 10)
        self.assertEqual([rpc("debug_freeOSMemory"), rpc("debug_getModifiedAccountsByNumber", 0, 1)], [None, None])

    def test_concurrent_cheat_codes_add_up(self):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda amount: self.rpc("anvil_addBalance", POOR, amount), ["0x3", "0x4"]))
            list(pool.map(lambda count: self.rpc("anvil_mine", count), [100, 100]))
        self.assertEqual((self.rpc("eth_getBalance", POOR), self.rpc.head("number")), ("0x7", 200))
        self.assertEqual(self.block(hex(200)), self.block("latest"))

    def test_blocks_and_headers_agree_and_missing_ones_are_null(self):
        rpc = self.rpc
        rpc("eth_sendTransactionSync", {"to": STRANGER, "value": "0x1"})
        block = self.block("0x1", True)
        self.assertEqual((len(block["transactions"]), rpc("eth_getBlockByHash", block["hash"], True)), (1, block))
        for header in (rpc("eth_getHeaderByNumber", "0x1"), rpc("eth_getHeaderByHash", block["hash"])):
            self.assertEqual((header["hash"], block | header), (block["hash"], block))
        self.assertEqual(access_lists(rpc, block), [None] * 4)
        for method in ("eth_getHeaderByNumber", "eth_getBlockTransactionCountByNumber"):
            self.assertIsNone(rpc(method, "0x2"))
        for method in ("eth_getHeaderByHash", "eth_getBlockAccessListByBlockHash", "debug_codeByHash"):
            self.assertIsNone(rpc(method, word(0)))
        for request in (["eth_getBlockAccessList"], ["eth_getBlockAccessListRaw"], ["eth_getBalance", DEV0]):
            self.assertRegex(self.message(*request, "0x9"), "^BlockOutOfRangeError.* 1 .* 9$")

    def test_safe_and_finalized_trail_the_head_by_epochs(self):
        for count, heights in [(1, {"safe": "0x0", "finalized": "0x0"}), (4, {"safe": "0x3", "finalized": "0x1"})]:
            self.rpc("anvil_mine", count)
            for tag, height in heights.items():
                self.assertEqual((self.block(tag), self.rpc("eth_feeHistory", "0x1", tag, [])["oldestBlock"]), (self.block(height), height))

    def test_calls_see_the_header_of_pending_and_past_blocks(self):
        rpc = self.rpc
        self.assertEqual(self.block("pending")["number"], "0x1")
        rpc("anvil_setAutomine", False)
        # Otherwise the pending block's hash would change with the clock.
        rpc("evm_setNextBlockTimestamp", rpc.head("timestamp") + 100)
        sent = rpc("eth_sendTransaction", deployment(returning(NUMBER, TIMESTAMP, GASLIMIT, COINBASE)))
        wait_until("a pending transaction", lambda: self.block("pending")["transactions"] == [sent])
        [receipt], [transaction] = rpc("eth_getBlockReceipts", "pending"), self.block("pending", True)["transactions"]
        self.assertEqual((receipt["transactionHash"], transaction["hash"], rpc.head("number")), (sent, sent, 0))
        self.assertEqual((receipt["blockNumber"], receipt["blockHash"]), ("0x1", self.block("pending")["hash"]))

        def check(tag):
            header = [int(self.block(tag)[name], 16) for name in ("number", "timestamp", "gasLimit", "miner")]
            self.assertEqual(words(rpc("eth_call", {"to": receipt["contractAddress"]}, tag)), header)
        check("pending")
        for extra, coinbase in enumerate([DEV0, DEV1, POOR], 1):
            rpc("anvil_setCoinbase", coinbase)
            rpc("evm_setBlockGasLimit", hex(30_000_000 + extra))
            rpc("anvil_mine", 1)
        for height in (1, 2, 3):
            check(hex(height))

    def test_a_call_takes_overrides_in_the_forms_of_alloy(self):
        self.rpc("anvil_setCode", CONTRACT, "0x" + returning(SLOT_ZERO, "600154", "47", GENESIS_HASH, COINBASE))
        self.rpc("anvil_setStorageAt", CONTRACT, "0x1", word(2))
        header = {"blockNumber": 1, "blockHash": {"0": word(8)}, "coinbase": POOR}
        for account, expected in [
                ({}, [0, 2, 0]), ({"balance": 3}, [0, 2, 3]), ({"stateDiff": {word(0): word(1)}}, [1, 2, 0]),
                ({"state": {word(0): word(1)}}, [1, 0, 0])]:
            found = self.rpc("eth_call", {"to": CONTRACT}, "latest", {CONTRACT: account}, header)
            self.assertEqual(words(found), [*expected, 8, int(POOR, 16)])

    def test_bundles_of_calls_share_their_state_and_advance_the_block(self):
        rpc, count, clock = self.rpc, {"from": DEV0, "to": CONTRACT}, {"to": HELPER}
        rpc("anvil_setCode", CONTRACT, "0x" + COUNTER)
        rpc("anvil_setCode", HELPER, "0x" + returning(NUMBER, TIMESTAMP))
        bundles = [
            {"transactions": [count, count, clock], "blockOverride": {"number": "0x14", "time": 500}}, {"transactions": []},
            {"transactions": [count, clock]}]
        found = [[words(result["value"]) for result in bundle] for bundle in rpc("eth_callMany", bundles)]
        self.assertEqual(found, [[[1], [2], [20, 500]], [], [[3], [22, 502]]])
        self.assertEqual(rpc("eth_getStorageAt", CONTRACT, "0x0"), word(0))
        reason = "0x08c379a0" + word(32)[2:] + word(2)[2:] + b"no".hex().ljust(64, "0")
        failing, echo = [{"transactions": [count, count | {"data": reason}]}], {CONTRACT: {"code": "0x365f5f37365ffd"}}
        found = rpc("eth_callMany", failing, {"blockNumber": "pending", "transactionIndex": -1}, echo)
        self.assertEqual(found, [[{"error": "execution failed"}, {"error": "no"}]])
        self.assertIn("empty", self.message("eth_callMany", []))
        self.assertIn("too many calls", self.message("eth_callMany", [{}] * 5_001))

    def test_a_signed_bundle_reports_the_income_of_the_coinbase(self):
        rpc, tips, transactions = self.rpc, 42_000 * 2 * GWEI, [signed(0, value=50_000), signed(1, value=34_000)]
        bundle = {"txs": transactions, "blockNumber": "0x1", "stateBlockNumber": "latest", "coinbase": STRANGER}
        found = rpc("eth_callBundle", bundle)
        results = [(each["fromAddress"], each["toAddress"], each["ethSentToCoinbase"], each["value"]) for each in found.pop("results")]
        self.assertEqual(results, [(SIGNER.address.lower(), STRANGER, amount, "0x") for amount in ("50000", "34000")])
        self.assertEqual(found, {
            "bundleHash": hashed("".join(hashed(raw)[2:] for raw in transactions)), "stateBlockNumber": 0, "totalGasUsed": 42_000,
            "gasFees": str(tips), "ethSentToCoinbase": "84000", "coinbaseDiff": str(tips + 84_000), "bundleGasPrice": str(2 * GWEI + 2)})
        self.assertEqual(rpc("eth_getBalance", STRANGER), "0x0")
        rpc("anvil_setCode", CONTRACT, "0x" + REVERT)
        [result] = rpc("eth_callBundle", bundle | {"txs": [signed(to=CONTRACT)], "baseFee": 8 * GWEI})["results"]
        self.assertEqual((result["revert"], "value" in result, result["gasPrice"]), ("0x", False, str(GWEI)))
        for change, cause in [
                ({"txs": []}, "bundle missing txs"), ({"blockNumber": "0x0"}, "bundle missing blockNumber"),
                ({"txs": [signed(), signed()]}, "nonce too low"), ({"txs": [signed(chainId=5)]}, "chain id"),
                ({"baseFee": 10 * GWEI}, "base fee"), ({"gasLimit": 30_000}, "30,000 gas")]:
            self.assertIn(cause, self.message("eth_callBundle", bundle | change))

    def test_sending_can_wait_for_the_receipt_and_refuses_conditions(self):
        rpc, never = self.rpc, {"blockNumberMin": hex(2**64 - 1)}
        first = rpc("eth_sendRawTransactionSync", signed(0))
        for conditions in never, {"knownAccounts": {STRANGER: word(1)}}, [never]:
            self.assertEqual(rpc.answer("eth_sendRawTransactionConditional", signed(1), conditions)["error"]["code"], -32602)
        self.assertIsNone(rpc("eth_getTransactionByHash", hashed(signed(1))))
        second = rpc("eth_sendRawTransactionConditional", signed(1), {"knownAccounts": {}, "timestampMax": None})
        wait_until("a receipt", lambda: rpc("eth_getTransactionReceipt", second))
        for receipt in (first, rpc("eth_getTransactionReceipt", second)):
            self.assertEqual((receipt["from"], receipt["to"]), (SIGNER.address.lower(), STRANGER))
        self.assertEqual(rpc("eth_sendTransactionSync", deployment(COUNTER) | {"nonce": "0x0"})["from"], DEV0)
        for form, *rest in (["Sync"], ["Sync", None], ["Sync", 1], ["Conditional", {}]):
            self.assertEqual(self.message("eth_sendRawTransaction" + form, "0x", *rest), "Empty transaction data")
        rpc("anvil_setAutomine", False)
        error = rpc.answer("eth_sendRawTransactionSync", signed(2), 1)["error"]
        self.assertEqual(error, {"code": 4, "message": "Transaction confirmation timeout", "data": hashed(signed(2))})

    def test_filling_adds_only_what_is_missing_and_reports_a_revert(self):
        rpc, request = self.rpc, {"from": DEV0, "to": CONTRACT}
        rpc("eth_sendTransactionSync", request)
        defaults = {"chainId": hex(31337), "nonce": "0x1", "gas": hex(21_000), "type": "0x2", "maxPriorityFeePerGas": hex(GWEI)}
        for given in ({}, {"type": "0x2"}, {"nonce": "0x30", "gas": "0x9000"}):
            filled = rpc("eth_fillTransaction", request | given)["tx"]
            self.assertEqual(filled, filled | request | defaults | given)
            self.assertEqual((int(filled["maxFeePerGas"], 16) >= GWEI, "maxFeePerBlobGas" in filled), (True, False))
        rpc("anvil_setCode", CONTRACT, "0x" + REVERT)
        self.assertIn("execution reverted", self.message("eth_fillTransaction", request))

    def test_a_witness_has_encoded_ancestors_and_all_addresses(self):
        rpc = self.rpc = start_anvil(self.addCleanup, *ONE_NODE)[1]
        rpc("eth_sendTransactionSync", {"to": rpc("eth_sendTransactionSync", deployment(COUNTER))["contractAddress"]})
        witness, parent = rpc("debug_executionWitness", "0x2"), self.block("0x1")
        self.assertEqual([hashed(header) for header in witness["headers"]], [parent["hash"], parent["parentHash"]])
        self.assertIn(parent["stateRoot"], map(hashed, witness["state"]))
        self.assertLessEqual({DEV0, DEV1, word(0)}, set(witness["keys"]))
        self.assertIn("0x" + COUNTER, witness["codes"])
        rpc("eth_sendTransactionSync", {"to": DEV1, "value": "0x1"})
        self.assertEqual(rpc("debug_executionWitness", "0x2"), witness)
        self.assertIn("parent", self.message("debug_executionWitness", "0x0"))

    def test_only_proofs_of_the_latest_state_include_cheat_codes(self):
        self.rpc = start_anvil(self.addCleanup, *ONE_NODE)[1]
        rpc, trie = self.rpc, HexaryTrie({})
        for slot in range(24):
            if slot == 12:
                rpc("evm_mine")
            rpc("anvil_setStorageAt", CONTRACT, hex(slot), word(2**200 + slot))
            trie[keccak(hexstr=word(slot))] = rlp.encode(2**200 + slot)
        proof = rpc("eth_getProof", CONTRACT, [word(slot) for slot in (3, 20, 99)], None)
        self.assertEqual([int(entry["value"], 16) for entry in proof["storageProof"]], [2**200 + 3, 2**200 + 20, 0])
        for entry in proof["storageProof"]:
            self.assertEqual(entry["proof"], [to_hex(rlp.encode(node)) for node in trie.get_proof(keccak(hexstr=entry["key"]))])
        root = hashed(proof["accountProof"][0])
        self.assertEqual(rlp.decode(proven(root, CONTRACT, proof["accountProof"]))[2], trie.root_hash)
        self.assertEqual(proven(root, POOR, rpc("eth_getProof", POOR, [], "latest")["accountProof"]), b"")
        self.assertEqual(hashed(rpc("eth_getProof", CONTRACT, [], "0x1")["accountProof"][0]), self.block("0x1")["stateRoot"])

    def test_an_absent_account_has_zero_hashes_and_keys_keep_their_form(self):
        proof = self.rpc("eth_getProof", POOR, ["0x01", "0x" + "0" * 62 + "1", word(1)], "latest")
        self.assertEqual((proof["codeHash"], proof["storageHash"]), (word(0), word(0)))
        self.assertEqual(proof["storageProof"], [{"key": key, "value": "0x0", "proof": []} for key in ("0x1", word(1), word(1))])
        self.assertIsNone(self.rpc("debug_codeByHash", hashed("0x")))

    def test_the_pending_state_has_proofs_and_storage_roots(self):
        rpc = self.rpc
        rpc("evm_setAutomine", False)
        # The code stores the value of the call in slot 0.
        rpc("anvil_setCode", CONTRACT, "0x345f55")
        rpc("anvil_setStorageAt", CONTRACT, "0x1", word(7))
        rpc("eth_sendTransaction", {"from": DEV0, "to": CONTRACT, "value": "0x5"})
        trie, pending = HexaryTrie({}), rpc("eth_getBlockByNumber", "pending", True)
        for block, slot, value, balance in [("latest", 1, 7, "0x0"), ("pending", 0, 5, "0x5")]:
            trie[keccak(hexstr=word(slot))] = rlp.encode(value)
            account, proof = rpc("eth_getAccount", CONTRACT, block), rpc("eth_getProof", CONTRACT, [word(slot)], block)
            self.assertEqual([account["storageRoot"], proof["storageHash"]], [to_hex(trie.root_hash)] * 2)
            self.assertEqual([account["balance"], proof["balance"], proof["storageProof"][0]["value"]], [balance, balance, hex(value)])
        self.assertEqual(rlp.decode(proven(hashed(proof["accountProof"][0]), CONTRACT, proof["accountProof"]))[2], trie.root_hash)
        self.assertEqual(rpc("eth_getProof", DEV1, [], "pending")["balance"], rpc("eth_getBalance", DEV1, "pending"))
        self.assertEqual(rpc("eth_getTransactionByBlockNumberAndIndex", "pending", "0x0")["transactionIndex"], pending["transactions"][0]["transactionIndex"])

    def test_storage_is_read_in_batches_of_limited_size(self):
        rpc, slots = self.rpc, {CONTRACT: [word(1), word(2), word(3)], HELPER: [word(1)]}
        for account, slot in [(CONTRACT, 1), (HELPER, 1), (CONTRACT, 2)]:
            rpc("anvil_setStorageAt", account, hex(slot), word(slot + 6))
            rpc("evm_mine")
        self.assertEqual(rpc("eth_getStorageValues", slots, None), {CONTRACT: [word(7), word(8), word(0)], HELPER: [word(7)]})
        for block in ("0x0", "0x1", "latest", "pending"):
            single = {account: [rpc("eth_getStorageAt", account, key, block) for key in keys] for account, keys in slots.items()}
            self.assertEqual(rpc("eth_getStorageValues", slots, block), single)
        self.assertEqual([rpc.error_code("eth_getStorageValues", empty, "latest") for empty in ({}, {POOR: []})], [-32602, None])
        full = {POOR: [word(slot) for slot in range(1024)]}
        self.assertEqual(rpc("eth_getStorageValues", full, "latest"), {POOR: [word(0)] * 1024})
        self.assertEqual(self.message("eth_getStorageValues", full | slots, "latest"), "total slot count 1028 exceeds limit 1024")


class WithAccessLists:
    """An origin that answers every request for an access list with the request's own parameters."""

    def __init__(self, rpc):
        self.rpc = rpc

    def answer(self, method, *parameters):
        return {"result": parameters} if "AccessList" in method else self.rpc.answer(method, *parameters)


class WithOptions(WithCache):
    def start(self, *options):
        return start_anvil(self.addCleanup, *ONE_NODE, *options)[1]

    def test_calls_need_no_price_and_a_failing_send_fits_the_gas_cap(self):
        rpc = self.start("--chain-id", "78", "--base-fee", str(GWEI), "--hardfork", "osaka", "--enable-tx-gas-limit")
        self.assertEqual((rpc("eth_chainId"), rpc("net_version")), (hex(78), "78"))
        free = {"from": DEV0, "to": rpc("eth_sendTransactionSync", deployment(COUNTER))["contractAddress"]}
        self.assertGreater(rpc.head("baseFeePerGas"), 1)
        self.assertEqual(rpc("eth_call", free), word(1))
        self.assertGreater(int(rpc("eth_estimateGas", free), 16), 40_000)
        rpc("anvil_setCode", CONTRACT, "0x" + REVERT)
        self.assertEqual(rpc("eth_sendTransactionSync", {"to": CONTRACT})["status"], "0x0")

    def test_the_next_base_fee_exists_from_london_on(self):
        london, berlin = self.start("--hardfork", "london"), self.start("--hardfork", "berlin")
        self.assertIsNotNone(london("eth_baseFee"))
        london("anvil_setNextBlockBaseFeePerGas", "0x4e")
        self.assertEqual((london("eth_baseFee"), berlin("eth_baseFee")), ("0x4e", None))
        berlin("anvil_reset")
        self.assertIsNone(berlin("eth_baseFee"))
        self.assertNotIn("baseFeePerGas", berlin("eth_getBlockByNumber", "0x0", False))

    def test_a_fork_asks_its_origin_only_about_the_past(self):
        origin, code = self.start(), "0x" + COUNTER
        origin("anvil_setCode", CONTRACT, code)
        origin("anvil_setBalance", SIGNER.address, hex(10**18))
        self.assertEqual([origin("debug_codeByHash", hashed(code)), origin("debug_dbGet", "0x63" + hashed(code)[2:])], [code, code])
        self.assertEqual(origin.error_code("debug_dbGet", hashed(code)), -32602)
        for _ in range(2):
            origin("eth_sendTransactionSync", {"to": CONTRACT})
        proxy = Proxy(WithAccessLists(origin))
        self.addCleanup(proxy.close)
        rpc, pinned = self.start("--fork-url", proxy.url), origin("eth_getBlockByNumber", "0x2", False)
        self.assertEqual([rpc("debug_codeByHash", key, None) for key in (hashed(code), word(1))], [code, None])
        self.assertEqual(access_lists(rpc, pinned), [["0x2"]] * 3 + [[pinned["hash"]]])
        self.assertEqual(rpc("eth_getBlockAccessListByBlockHash", word(1)), [word(1)])
        self.assertEqual(sum("AccessList" in call for call in proxy.calls), 5)
        for height in (1, 2):
            self.assertEqual(rpc("eth_getStorageValues", {CONTRACT: [word(0)]}, hex(height)), {CONTRACT: [word(height)]})
            found = rpc("eth_callMany", [{"transactions": [{"to": CONTRACT}]}], {"blockNumber": hex(height)})
            self.assertEqual(found, [[{"value": word(height + 1)}]])
            found = rpc("eth_callBundle", {"txs": [signed(to=CONTRACT)], "blockNumber": "0x9", "stateBlockNumber": hex(height)})
            self.assertEqual(found["results"][0]["value"], word(height + 1))
        rpc("anvil_setStorageAt", HELPER, "0x0", word(9))
        rpc("evm_mine")
        proxy.calls.clear()
        self.assertEqual(rpc("eth_getStorageValues", {HELPER: [word(0)]}, "latest"), {HELPER: [word(9)]})
        self.assertEqual(access_lists(rpc, rpc("eth_getBlockByNumber", "0x3", False)), [None] * 4)
        self.assertEqual([call for call in proxy.calls if "AccessList" in call or HELPER in call], [])
