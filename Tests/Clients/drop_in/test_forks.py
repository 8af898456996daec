"""Tests what a running fork answers in anvil's place. The origin is one of our networks, behind a proxy that imitates providers."""

import concurrent.futures
import json
import math
import os
import time
import types
import unittest
from unittest import mock

from support.anvil import ONE_NODE, start_anvil
from support.bytecode import STORE, TOKEN, slot_of, store
from support.client import Client, block, mined, wait_until, word
from support.constants import CONTRACT, DEV0, DEV1, STRANGER
from support.origins import Proxy
from support.paths import temporary_folder
from support.program import run

PIN, START, GWEI = 12, 1_720_000_000, 10**9
COIN, REVERTER, PROBE, HOLDER, NEWCOMER = ("0x" + byte * 20 for byte in ("c1", "c2", "c3", "a1", "a2"))
ARB_SYS = {"to": f"0x{0x64:040x}", "data": "0xa3b1b31d"}
BEACON_ROOTS = "0x000f3df6d732807ef1319fb7b8bb8522d0beac02"
HISTORY = "0x0000f90827f1c53a10cb7a02335b175320002935"
# What a free plan serves.
BASIC = {
    "eth_chainId", "eth_blockNumber", "eth_getBlockByNumber", "eth_getBlockByHash", "eth_getTransactionByHash", "eth_getLogs",
    "eth_getTransactionReceipt", "eth_getBalance", "eth_getTransactionCount", "eth_getCode", "eth_getStorageAt", "eth_getProof"}
origin = Client("")


def probing(code):
    """A contract that stores the value of `code` in slot 0, logs it, and returns it."""
    return f"0x{code}805f555f5260205fa060205ff3"


def setUpModule():
    """Block N sets slot N to N + 10, up to the pinned block. The next has four transactions whose tips rise; the third fails."""
    unittest.enterModuleContext(mock.patch.dict(os.environ, FIRETOWER_CACHE=str(temporary_folder(unittest.addModuleCleanup))))
    options = ["--chain-id", "77", "--timestamp", str(START), "--base-fee", str(GWEI), "--order", "fifo"]
    origin.url = start_anvil(unittest.addModuleCleanup, *ONE_NODE, *options)[1].url
    for address, code in [(CONTRACT, STORE), (COIN, TOKEN), (REVERTER, "0x365f5f37365ffd"), (PROBE, probing("43"))]:
        origin("anvil_setCode", address, code)
    origin("anvil_setBalance", HOLDER, hex(10**18))
    for number in range(1, PIN + 1):
        store(origin, number, number + 10)
    origin("evm_setAutomine", False)
    origin("evm_setNextBlockTimestamp", START + 1000)
    for tip, (sender, to) in enumerate([(DEV0, NEWCOMER), (DEV1, NEWCOMER), (DEV0, REVERTER), (DEV1, NEWCOMER)]):
        origin.pay(sender, to=to, gas="0x10000", maxPriorityFeePerGas=hex(tip), maxFeePerGas=hex(GWEI))
    origin("evm_mine")


def provider(add_cleanup, methods=None, header=None, edit=None, **results):
    """The origin with only these methods, other fields in its blocks (None removes one), and fixed results."""
    def answer(method, *parameters):
        if method in results:
            return {"result": results[method]}
        if methods and method not in methods:
            return {"error": {"code": -32601, "message": "method not found"}}
        found = origin.answer(method, *parameters)
        if method.startswith("eth_getBlockBy") and found.get("result"):
            found["result"] = {name: value for name, value in (found["result"] | (header or {})).items() if value is not None}
            if edit and parameters[1]:
                edit(found["result"]["transactions"])
        return found

    proxy = Proxy(types.SimpleNamespace(answer=answer))
    add_cleanup(proxy.close)
    return proxy


class WithForks(unittest.TestCase):
    def start(self, *options, size=ONE_NODE):
        return start_anvil(self.addCleanup, *size, *map(str, options))[1]

    def fork(self, *options, size=ONE_NODE, **changes):
        return self.start("-f", f"{provider(self.addCleanup, **changes).url}@{PIN}", "--no-storage-caching", *options, size=size)

    def assert_same(self, rpc, *calls):
        for call in calls:
            self.assertEqual(rpc(*call), origin(*call), call)

    def assert_joined_fees(self, rpc):
        rpc("anvil_mine", 3)
        fees, earlier = rpc("eth_feeHistory", "0xa", "latest", [50]), origin("eth_feeHistory", "0x7", hex(PIN), [50])
        self.assertEqual(fees.pop("oldestBlock"), hex(PIN - 6))
        lengths = {"reward": 10, "gasUsedRatio": 10, "blobGasUsedRatio": 10, "baseFeePerGas": 11, "baseFeePerBlobGas": 11}
        self.assertEqual({name: len(column) for name, column in fees.items()}, lengths)
        self.assertEqual((fees["reward"][:7], fees["gasUsedRatio"][:7]), (earlier["reward"], earlier["gasUsedRatio"]))
        self.assertEqual(fees["baseFeePerGas"][:10], [block(rpc, number)["baseFeePerGas"] for number in range(PIN - 6, PIN + 4)])


class Running(WithForks):
    @classmethod
    def setUpClass(cls):
        cls.proxy = provider(cls.addClassCleanup)
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, *ONE_NODE, "-f", f"{cls.proxy.url}@{PIN}", "--fork-header", "x-key: one")

    def tearDown(self):
        self.rpc("evm_setAutomine", True)
        self.rpc("anvil_reset", {"forking": {"blockNumber": PIN}})

    def test_earlier_blocks_are_fetched_once(self):
        rpc, pinned = self.rpc, block(origin, PIN)
        [sent], tracer = pinned["transactions"], {"tracer": "callTracer"}
        calls = [
            ("eth_getTransactionReceipt", sent), ("eth_getBlockReceipts", hex(PIN)), ("eth_getBlockReceipts", pinned["hash"]),
            ("debug_traceTransaction", sent, {}), ("debug_traceTransaction", sent, tracer),
            ("debug_traceBlockByHash", pinned["hash"], {}), ("debug_traceBlockByHash", pinned["hash"], tracer),
            ("trace_replayBlockTransactions", 3, ["trace", "stateDiff"]), ("debug_accountInfoAt", hex(PIN), "0x0", DEV0),
            ("eth_getBlockTransactionCountByNumber", "0x3"), ("eth_getBlockTransactionCountByHash", pinned["hash"]),
            ("eth_getCode", CONTRACT, "0x1"), ("eth_getCode", CONTRACT, "latest"), ("eth_call", {"to": PROBE}, hex(PIN))]
        self.assert_same(rpc, *calls)
        self.proxy.calls.clear()
        self.assert_same(rpc, *calls)
        self.assertEqual(self.proxy.calls, [])
        self.assertEqual(rpc("debug_accountInfoAt", "latest", "0x0", DEV0)["nonce"], hex(PIN))
        self.assertIsNone(rpc("eth_getTransactionReceipt", block(origin)["transactions"][0]))
        self.assertIsNone(rpc("eth_getBlockReceipts", hex(PIN + 1)))
        self.assertEqual((rpc("eth_blockNumber"), rpc("anvil_nodeInfo")["forkConfig"]["forkBlockNumber"]), (hex(PIN), PIN))
        rpc("evm_mine")
        self.assert_same(rpc, *calls)

    def test_fees_continue_across_the_pinned_block(self):
        rpc = self.rpc
        self.assertEqual(rpc("eth_feeHistory", "0xa", "latest", []), origin("eth_feeHistory", "0xa", hex(PIN), []))
        self.assert_same(rpc, ("eth_feeHistory", "0x9", "0x3", [10, 90]))
        self.assertIsNotNone(rpc.error_code("eth_feeHistory", "0x9", "0x3", [90, 10]))
        self.assert_joined_fees(rpc)
        self.assertEqual(block(rpc, PIN + 1)["baseFeePerGas"], block(origin)["baseFeePerGas"])
        rpc("anvil_setNextBlockBaseFeePerGas", "0x0")
        self.assertEqual((mined(rpc, rpc.pay())["status"], rpc.head("baseFeePerGas")), ("0x1", 0))

    def test_a_filter_begins_before_the_pinned_block(self):
        wanted = self.rpc("eth_newFilter", {"fromBlock": hex(PIN - 1), "address": CONTRACT})
        store(self.rpc, 1, 5)
        for expected in ([21, 22, 5], []):
            self.assertEqual([int(log["topics"][0], 16) for log in self.rpc("eth_getFilterChanges", wanted)], expected)

    def test_the_pending_block_is_the_forks_own(self):
        rpc = self.rpc
        self.assertEqual([len(rpc("eth_getBlockReceipts", tag)) for tag in ("latest", "pending")], [1, 0])
        self.assertEqual([block(rpc, "pending")[name] for name in ("number", "transactions")], [hex(PIN + 1), []])
        rpc("evm_setAutomine", False)
        rpc("eth_sendTransaction", {"from": DEV0, "value": "0x2", "gas": "0x20000"})
        self.assertEqual(rpc("eth_getBlockTransactionCountByNumber", "pending"), "0x1")
        rpc("anvil_mine")
        self.assertEqual([rpc("eth_getBlockTransactionCountByNumber", tag) for tag in ("latest", "pending")], ["0x1", "0x0"])
        self.assertEqual(rpc("eth_getBlockTransactionCountByHash", block(rpc)["hash"]), "0x1")

    def test_accounts_are_read_whole(self):
        rpc = self.rpc
        before = rpc("eth_getAccount", DEV0, "latest")
        self.assertEqual((before["balance"], before["nonce"]), (rpc("eth_getBalance", DEV0), hex(PIN)))
        self.assert_same(rpc, ("eth_getAccount", CONTRACT, "latest"), ("eth_getAccountInfo", HOLDER, hex(PIN)))
        receipt = store(rpc, 1, 5)
        left = int(before["balance"], 16) - int(receipt["gasUsed"], 16) * int(receipt["effectiveGasPrice"], 16)
        self.assertEqual(rpc("eth_getAccount", DEV0, "latest"), before | {"balance": hex(left), "nonce": hex(PIN + 1)})
        self.assertEqual(rpc("eth_getAccount", DEV0, hex(PIN)), before)
        self.assertIn("error", rpc.answer("eth_getAccount", CONTRACT, "latest"))
        self.assert_same(rpc, ("eth_getAccountInfo", HOLDER, hex(PIN + 1)), ("eth_getAccountInfo", DEV0, "0x2"))

    def test_only_an_unchanged_account_has_the_origins_proof(self):
        rpc, expected = self.rpc, origin("eth_getProof", CONTRACT, ["0x1"], hex(PIN))
        self.assertEqual(rpc("eth_getProof", CONTRACT, ["0x1"], "latest"), expected)
        rpc("evm_mine")
        store(rpc, 1, 0)
        self.assertEqual(rpc("eth_getProof", CONTRACT, ["0x1"], hex(PIN + 1)), expected)
        rpc("anvil_setBalance", HOLDER, "0x1")
        rpc("anvil_setNonce", COIN, "0x9")
        rpc("anvil_setCode", PROBE, STORE)
        for changed in (CONTRACT, HOLDER, COIN, PROBE):
            self.assertEqual(rpc.error_code("eth_getProof", changed, [], "latest"), -32000, changed)
        for unchanged in (REVERTER, NEWCOMER):
            self.assertEqual(rpc("eth_getProof", unchanged, [], "latest"), origin("eth_getProof", unchanged, [], hex(PIN)))

    def test_a_sender_and_a_nonce_find_a_transaction_on_both_sides_of_the_pinned_block(self):
        rpc, method = self.rpc, "eth_getTransactionBySenderAndNonce"
        self.assert_same(rpc, *[(method, DEV0, hex(nonce)) for nonce in (0, 5, PIN - 1)])
        self.assertIsNone(rpc(method, DEV0, hex(PIN)))
        sent = store(rpc, 1, 5)["transactionHash"]
        self.assertEqual(rpc(method, DEV0, hex(PIN))["hash"], sent)

    def test_a_fee_history_takes_any_count(self):
        self.rpc("evm_mine")
        for newest in ("0x3", "latest"):
            self.assertEqual(self.rpc("eth_feeHistory", hex(2**200), newest, []), self.rpc("eth_feeHistory", "0x20", newest, []))

    def test_headers_go_only_to_the_server_that_they_were_given_for(self):
        other = provider(self.addCleanup)
        self.rpc("anvil_setRpcUrl", other.url)
        self.proxy.keys.clear()
        self.rpc("anvil_setRpcUrl", self.proxy.url)
        self.assertEqual((other.keys, self.proxy.keys), ({None}, {"one"}))

    def test_state_is_listed_completely_or_not_at_all(self):
        rpc = self.rpc
        self.assertEqual(rpc("klay_getAccount", CONTRACT, "latest")["account"]["storageRoot"], origin("eth_getAccount", CONTRACT, hex(PIN))["storageRoot"])
        rpc("anvil_setCode", STRANGER, STORE)
        for number in range(1, PIN + 1):
            rpc("anvil_setStorageAt", STRANGER, hex(number), word(number + 10))
        self.assertEqual(rpc("eth_getAccount", STRANGER, "latest"), origin("eth_getAccount", CONTRACT, hex(PIN)))
        rpc("anvil_mine", 2)
        self.assertEqual(len(rpc("debug_storageRangeAt", "latest", 0, STRANGER, word(0), 99)["storage"]), PIN)
        self.assertIn("error", rpc.answer("debug_storageRangeAt", "latest", 0, CONTRACT, word(0), 99))
        self.assertIn("error", rpc.answer("debug_getBalances", "latest"))

    def test_a_search_fails_where_it_reaches_the_origins_blocks(self):
        rpc = self.rpc
        sent = store(rpc, 1, 5)["transactionHash"]
        page = rpc("ots_searchTransactionsBefore", DEV0, 0, 25)
        self.assertEqual(([one["hash"] for one in page["txs"]], page["lastPage"]), ([sent], False))
        self.assertEqual(rpc("ots_searchTransactionsAfter", DEV0, PIN, 25), page)
        self.assertEqual([rpc("ots_getTransactionBySenderAndNonce", DEV0, nonce) for nonce in (PIN, PIN + 1)], [sent, None])
        for request in [("ots_searchTransactionsBefore", DEV0, PIN + 1, 25), ("ots_searchTransactionsAfter", DEV0, 0, 25),
                        ("ots_getTransactionBySenderAndNonce", DEV0, 0), ("ots_getContractCreator", CONTRACT)]:
            self.assertIn("error", rpc.answer(*request))

    def test_beacon_roots_and_block_hashes_include_the_origins(self):
        def ask(node, contract, number):
            answer = node.answer("eth_call", {"to": contract, "data": word(number)}, "latest")
            return answer.get("result") or answer["error"]["code"]

        roots, chain = {}, [origin]
        for root in word(7), word(8):
            chain.append(self.start("-f", chain[-1].url, "--fork-block-number", PIN + len(roots), "--no-storage-caching"))
            time = START + 2000 + len(roots)
            chain[-1]("anvil_setNextBlockParentBeaconBlockRoot", root)
            chain[-1]("evm_mine", time)
            roots[time] = root
        rpc = chain[-1]
        expected = roots | {int(block(origin, hex(PIN))["timestamp"], 16): word(0), START + 3000: 3}
        self.assertEqual({time: ask(rpc, BEACON_ROOTS, time) for time in expected}, expected)
        heights = [1, PIN, PIN + 1]
        self.assertEqual([ask(rpc, HISTORY, height) for height in heights], [block(rpc, hex(height))["hash"] for height in heights])
        self.assertEqual(ask(rpc, HISTORY, PIN + 9), 3)

    def test_cheat_codes_change_the_origins_accounts_from_now_on(self):
        rpc = self.rpc
        rpc("evm_mine")
        rpc("anvil_setBalance", HOLDER, "0x5")
        rpc("anvil_addBalance", HOLDER, "0x2")
        rpc("anvil_setCode", REVERTER, "0x")
        self.assertEqual([rpc("eth_getBalance", HOLDER), rpc("eth_getCode", REVERTER)], ["0x7", "0x"])
        self.assert_same(rpc, ("eth_getBalance", HOLDER, hex(PIN)), ("eth_getCode", REVERTER, hex(PIN)))
        rpc("anvil_dealERC20", DEV0, COIN, "0x8")
        rpc("anvil_setERC20Allowance", DEV0, DEV1, COIN, "0x9")
        self.assertIs(rpc("anvil_setStorageAt", COIN, rpc("web3_sha3", "0x01"), word(10)), True)
        self.assertEqual([rpc("eth_getStorageAt", COIN, rpc("web3_sha3", data)) for data in ("0x01", "0x02")], [word(10), word(0)])
        getters = [f"0x70a08231{DEV0[2:]:0>64}", f"0xdd62ed3e{DEV0[2:]:0>64}{DEV1[2:]:0>64}", "0x01"]
        self.assertEqual([int(rpc("eth_call", {"to": COIN, "data": data}), 16) for data in getters], [8, 9, 10])

    def test_an_account_of_the_origin_sends_while_it_is_impersonated(self):
        rpc, payment = self.rpc, {"from": HOLDER, "to": STRANGER, "value": "0x3"}
        self.assertIsNotNone(rpc.error_code("eth_sendTransaction", payment))
        rpc("anvil_impersonateAccount", HOLDER)
        self.assertEqual((mined(rpc, rpc("eth_sendTransaction", payment))["from"], rpc("eth_getBalance", STRANGER)), (HOLDER, "0x3"))
        rpc("anvil_stopImpersonatingAccount", HOLDER)
        self.assertIsNotNone(rpc.error_code("eth_sendTransaction", payment))

    def test_snapshots_and_rollbacks_return_to_the_pinned_block(self):
        rpc = self.rpc
        for undo in [("evm_revert", rpc("evm_snapshot")), ("anvil_rollback", 1)]:
            sent = mined(rpc, rpc.pay())["transactionHash"]
            self.assertEqual((block(rpc)["parentHash"], rpc("eth_getBalance", STRANGER)), (block(origin, PIN)["hash"], "0x1"))
            later, timestamp = rpc("evm_snapshot"), rpc.head("timestamp")
            rpc(*undo)
            self.assertEqual((block(rpc), rpc("eth_getTransactionReceipt", sent), rpc("evm_revert", later)), (block(origin, PIN), None, False))
            found = [rpc("eth_getBalance", STRANGER), rpc("eth_getBalance", DEV0), rpc("eth_getTransactionCount", DEV0)]
            self.assertEqual(found, ["0x0", hex(10**22), hex(PIN)])
            rpc("evm_setNextBlockTimestamp", timestamp)
        rpc("evm_mine")
        self.assertEqual(rpc.head("timestamp"), timestamp)

    def test_the_clock_starts_again_at_each_reset(self):
        rpc, pinned = self.rpc, self.rpc.head("timestamp")
        for step in (0, 1):
            start = time.monotonic()
            self.tearDown()
            if step:
                rpc("evm_setNextBlockTimestamp", pinned + step)
                mined(rpc, rpc.pay())
                self.assertEqual(rpc.head("timestamp"), pinned + step)
            mined(rpc, rpc.pay())
            self.assertIn(rpc.head("timestamp") - pinned - step, range(int(time.monotonic() - start) + 2))

    def test_uncached_reads_run_at_the_same_time(self):
        self.rpc("anvil_mine", 2)
        calls = [call for number in range(5000, 5008) for call in [
            ("eth_getBalance", f"0x{number:040x}"), ("eth_getTransactionCount", f"0x{number:040x}"), ("eth_getCode", f"0x{number:040x}"),
            ("eth_call", {"to": COIN, "data": word(number)}, hex(PIN + 1)), ("eth_getStorageAt", COIN, hex(number), hex(PIN + 1)),
            ("eth_getLogs", {"fromBlock": "0x0", "toBlock": hex(number - 5000)})]]
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda call: self.assert_same(self.rpc, call), calls))

    def test_another_url_must_serve_the_same_block(self):
        rpc, metadata, config = self.rpc, self.rpc("anvil_metadata"), self.rpc("anvil_nodeInfo")["forkConfig"]
        self.addCleanup(rpc, "anvil_setRpcUrl", self.proxy.url)
        for url, reason in [
                (rpc.url, "own RPC endpoint"), (provider(self.addCleanup, eth_chainId="0x5").url, "id 77"),
                (provider(self.addCleanup, eth_chainId=hex(324)).url, "EraVM"),
                (provider(self.addCleanup, header={"hash": word(1)}).url, "pinned block")]:
            self.assertIn(reason, rpc.answer("anvil_setRpcUrl", url)["error"]["message"])
            self.assertEqual(rpc("anvil_nodeInfo")["forkConfig"], config)
        mirror = provider(self.addCleanup)
        self.assertIsNone(rpc("anvil_setRpcUrl", mirror.url))
        self.assertEqual(rpc("anvil_metadata"), metadata)
        self.tearDown()
        slot_of(rpc, 6000)
        self.assertIn("eth_getStorageAt", "".join(mirror.calls))


class Providers(WithForks):
    def test_missing_methods_are_derived_from_blocks_and_receipts(self):
        rpc, old = self.fork(methods=BASIC), block(origin, 3)
        for name in ("0x3", old["hash"]):
            methods = ("debug_getRawReceipts", "debug_getRawTransactions", "debug_getRawHeader", "eth_getBlockReceipts")
            self.assert_same(rpc, *[(method, name) for method in methods])
        self.assert_same(
            rpc, ("debug_getRawTransaction", old["transactions"][0]), ("eth_getUncleCountByBlockNumber", "0x3"),
            ("eth_getTransactionByBlockNumberAndIndex", "0x3", "0x0"), ("eth_getTransactionByBlockNumberAndIndex", "0x3", "0x1"),
            ("eth_getUncleByBlockNumberAndIndex", "0x3", "0x0"), ("eth_getAccountInfo", CONTRACT, "0x3"), ("eth_getAccount", CONTRACT, "0x3"))
        self.assertEqual(rpc.error_code("trace_block", "0x3"), -32601)
        self.assert_joined_fees(rpc)

    def test_an_offline_run_repeats_errors_and_assumes_nothing(self):
        cache = temporary_folder(self.addCleanup) / "run.sqlite"
        calls = [("eth_call", {"to": REVERTER, "data": "0x1234"}, "0x3"), ("eth_getTransactionReceipt", word(1))]
        online = self.start("-f", f"{origin.url}@{PIN}", "--fork-cache", cache)
        expected = [online.answer(*call) for call in calls]
        self.assertIn("execution reverted", expected[0]["error"]["message"])
        self.assertEqual((expected[0]["error"]["data"], expected[1]["result"]), ("0x1234", None))
        rpc = self.start("--offline", "--fork-cache", cache)
        self.assertEqual([rpc.answer(*call) for call in calls], expected)
        self.assertIn(word(2), rpc.answer("eth_getTransactionReceipt", word(2))["error"]["message"])
        self.assertEqual(rpc("eth_feeHistory", "0xa", "latest", [])["oldestBlock"], hex(PIN))
        rpc("evm_mine")
        self.assertEqual(rpc("eth_feeHistory", "0xa", "latest", [20])["oldestBlock"], hex(PIN + 1))

    def test_old_blocks_have_uncles_and_no_base_fee(self):
        uncle = {"hash": word(9)}
        header = {"uncles": [word(9)], "timestamp": hex(1_600_000_000), "baseFeePerGas": None, "excessBlobGas": None, "blobGasUsed": None}
        rpc = self.fork(
            "--hardfork", "istanbul", methods=BASIC, header=header, eth_chainId="0x1",
            eth_getUncleByBlockNumberAndIndex=uncle, eth_getUncleByBlockHashAndIndex=uncle)
        for kind, name in [("Number", "0x3"), ("Hash", block(rpc, 3)["hash"])]:
            self.assertEqual((rpc(f"eth_getUncleCountByBlock{kind}", name), rpc(f"eth_getUncleByBlock{kind}AndIndex", name, "0x0")), ("0x1", uncle))
        self.assertIsNone(rpc("eth_baseFee"))

    def test_a_block_with_unsupported_rules_needs_a_chosen_hardfork(self):
        early = {"eth_chainId": "0x1", "header": {"timestamp": hex(1_500_000_000)}}
        for changes, reason in [
                (early, "unsupported hardfork homestead"),
                ({"header": {"tideRoot": word(7), "gasUsed": "0x1"}}, "tideRoot"),
                ({"anvil_nodeInfo": {"hardFork": "Byzantium"}}, "unsupported hardfork byzantium")]:
            done = run("anvil", *ONE_NODE, "-f", provider(self.addCleanup, **changes).url, check=False)
            self.assertEqual((done.returncode, reason in done.stderr, "--hardfork" in done.stderr), (1, True, True), done.stderr)
            self.assertEqual(self.fork("--hardfork", "cancun", **changes)("anvil_nodeInfo")["hardFork"], "Cancun")
        self.assertEqual(self.fork(anvil_nodeInfo={"hardFork": "GrayGlacier"})("anvil_nodeInfo")["hardFork"], "London")

    def test_a_field_that_the_hash_does_not_cover_is_no_hardfork(self):
        self.assertEqual(self.fork(header={"tideRoot": word(7)})("anvil_nodeInfo")["hardFork"], "Osaka")
        # The known fields do not give the hash of a block in a run either.
        self.assertEqual(self.fork(header={"runEnd": hex(PIN), "gasUsed": "0x1"})("anvil_nodeInfo")["hardFork"], "Osaka")

    def test_the_schedule_of_a_public_chain_decides_on_amsterdam(self):
        for chain, activation in (1, 1_800_974_423), (560_048, 1_797_361_944), (11_155_111, 1_791_294_816):
            public, later = {"methods": BASIC, "eth_chainId": hex(chain), "web3_clientVersion": "Geth"}, {"timestamp": hex(activation)}
            self.assertEqual(self.fork(header=later, **public)("anvil_nodeInfo")["hardFork"], "Amsterdam")
        self.assertEqual(self.fork(header={"timestamp": hex(activation - 12)}, **public)("anvil_nodeInfo")["hardFork"], "Osaka")
        # A test chain with mainnet's id, at a time when mainnet ran Homestead.
        early = {"timestamp": hex(1_500_000_000), "blockAccessListHash": word(7), "slotNumber": "0x1"}
        self.assertEqual(self.fork(header=early, **public | {"eth_chainId": "0x1"})("anvil_nodeInfo")["hardFork"], "Amsterdam")
        # A development node with that chain's id keeps its own hardfork.
        self.assertEqual(self.fork(header=later, eth_chainId=hex(chain))("anvil_nodeInfo")["hardFork"], "Osaka")

    def test_arbitrum_has_the_hardfork_of_its_arbos_version(self):
        for version, hardfork in (32, "Cancun"), (40, "Prague"), (51, "Osaka"):
            rpc = self.fork(methods=BASIC, eth_chainId=hex(42161), header={"mixHash": word(5 << 128 | version << 64)})
            self.assertEqual(rpc("anvil_nodeInfo")["hardFork"], hardfork)

    def test_a_genesis_file_does_not_name_the_origins_hardfork(self):
        genesis = temporary_folder(self.addCleanup) / "genesis.json"
        genesis.write_text(json.dumps({"config": {"chainId": 77, "londonBlock": 0}, "alloc": {}}))
        self.assertEqual(self.fork("--init", genesis, methods=BASIC)("anvil_nodeInfo")["hardFork"], "Osaka")

    def test_zksync_is_refused_whatever_the_forks_own_id(self):
        for chain in (300, 324):
            done = run("anvil", *ONE_NODE, "--chain-id", 5, "-f", provider(self.addCleanup, eth_chainId=hex(chain)).url, check=False)
            self.assertEqual((done.returncode, "anvil-zksync" in done.stderr), (1, True), done.stderr)


class Environment(WithForks):
    def test_options_outlast_rollbacks_to_the_pinned_block(self):
        for option, limit in [(f"--gas-limit={10**8}", 10**8), ("--disable-block-gas-limit", 2**64 - 1)]:
            self.assert_free_after_rollbacks(self.fork("--base-fee", 0, option, "--no-mining"), limit)

    def assert_free_after_rollbacks(self, rpc, limit):
        free = {"from": DEV0, "to": STRANGER, "gasPrice": "0x0", "gas": hex(6 * 10**7)}
        rpc("evm_mine")
        rpc("anvil_setNextBlockBaseFeePerGas", "0x77")
        for depth in (1, 0):
            rpc("anvil_rollback", depth)
        sent = rpc("eth_sendTransaction", free)
        for call in [("evm_mine",), ("anvil_reorg", 1, [[free, 0]])]:
            rpc(*call)
            self.assertEqual((rpc.head("baseFeePerGas"), rpc.head("gasLimit"), block(rpc)["transactions"]), (0, limit, [sent]))

    def test_timed_blocks_run_the_origins_contracts_under_another_chain_id(self):
        header = {"excessBlobGas": None, "blobGasUsed": None}
        rpc = self.fork("--chain-id", 324, "--block-time", 0.3, "--gas-limit", 10**7, "--hardfork", "prague", header=header)
        rpc("anvil_setBalance", HOLDER, hex(2**256 - 1))
        rpc("anvil_impersonateAccount", HOLDER)
        self.assertEqual(rpc("eth_getBalance", HOLDER), hex(2**256 - 1))
        self.assertEqual((store(rpc, 1, 5, HOLDER)["status"], slot_of(rpc, 1), rpc.head("gasLimit")), ("0x1", 5, 10**7))
        mined(rpc, rpc.pay(HOLDER, gasPrice=hex(GWEI)))
        # Deploys a contract that returns CHAINID.
        created = mined(rpc, rpc("eth_sendTransaction", {"from": DEV0, "data": "0x66465f5260205ff35f5260076019f3"}))["contractAddress"]
        self.assertEqual([int(rpc(*call), 16) for call in [("eth_call", {"to": created}), ("eth_chainId",), ("eth_getBalance", STRANGER)]], [324, 324, 1])

    def test_the_blob_fee_follows_the_pinned_block(self):
        rpc = self.fork("--base-fee", 7, header={"excessBlobGas": hex(10**8), "blobGasUsed": hex(9 << 17)})
        fee = int(rpc("eth_blobBaseFee"), 16)
        self.assertAlmostEqual(fee / math.exp((10**8 + (3 << 17)) / 5_007_716), 1, places=5)
        rpc("anvil_setCode", CONTRACT, probing("4a"))
        mined(rpc, rpc.pay(to=CONTRACT))
        self.assertEqual((slot_of(rpc, 0), rpc("eth_feeHistory", "0x1", "latest", [])["baseFeePerBlobGas"][0]), (fee, hex(fee)))

    def test_code_on_arbitrum_sees_the_height_of_the_parent_chain(self):
        rpc = self.fork("--chain-id", 1, size=["--port", "0"], eth_chainId=hex(42161), header={"l1BlockNumber": "0x5"})
        calls, snapshot = [{"to": PROBE}, ARB_SYS], rpc("evm_snapshot")

        def expect(tag, distance):
            found = [rpc("eth_call", call, tag) for call in calls] + [block(rpc, tag)["l1BlockNumber"]]
            self.assertEqual([int(value, 16) for value in found], [5 + distance, PIN + distance, 5 + distance], tag)

        rpc("evm_mine")
        self.assertEqual(mined(rpc, rpc.pay(to=PROBE))["logs"][0]["data"], word(7))
        for tag, distance in [(hex(PIN), 0), (hex(PIN + 1), 1), ("latest", 2), ("pending", 3)]:
            expect(tag, distance)
        for tag, distance in [(hex(PIN + 1), 2), ("latest", 3), ("pending", 4)]:
            wanted = [{"calls": calls}, {"calls": calls, "blockOverrides": {"number": hex(PIN + distance + 2)}}]
            blocks = rpc("eth_simulateV1", {"blockStateCalls": wanted}, tag)
            self.assertEqual([found["l1BlockNumber"] for found in blocks], [hex(5 + distance + step) for step in range(3)])
            self.assertEqual([call["returnData"] for call in blocks[2]["calls"]], [word(7 + distance), word(PIN + distance + 2)])
            self.assertEqual(blocks[2]["calls"][0]["logs"][0]["blockNumber"], hex(PIN + distance + 2))
        # Logs BLOCKHASH(NUMBER - 2), which blocks read from the history contract.
        sent = rpc("eth_sendTransaction", {"from": DEV0, "data": "0x60024303405f5260205fa0"})
        for node in rpc("testnet_network")["nodes"]:
            self.assertEqual(mined(Client(node["url"]), sent)["logs"][0]["data"], block(rpc, PIN + 1)["hash"])
        self.assertEqual(rpc.error_code("eth_call", ARB_SYS | {"data": "0x12345678"}), 3)
        # Returns the gas between two GAS opcodes. The call takes 100 and Nitro's 803, and the other opcodes 19.
        self.assertEqual(rpc("eth_call", {"data": "0x63a3b1b31d5f525a5f5f6004601c60645afa505a90035f5260205ff3"}), word(100 + 803 + 19))
        dump = rpc("anvil_dumpState")
        rpc("evm_revert", snapshot)
        expect("latest", 0)
        rpc("anvil_loadState", dump)
        rpc("evm_mine")
        expect("latest", 4)
        rpc("anvil_reset", {"forking": {"blockNumber": PIN - 2}})
        self.assertEqual([rpc("eth_call", call, "latest") for call in calls], [word(5), word(PIN - 2)])

    def test_the_configuration_describes_ethereums_hardfork(self):
        for rpc, target, precompiles, contracts in [(self.start("--hardfork", "cancun"), 3, 10, 1), (origin, 6, 18, 5)]:
            config = rpc("eth_config")
            current = config.pop("current")
            self.assertEqual((config, current["forkId"], current["activationTime"]), ({"next": None, "last": None}, "0x00000000", 0))
            found = (current["blobSchedule"]["target"], len(current["precompiles"]), len(current["systemContracts"]))
            self.assertEqual(found, (target, precompiles, contracts))


class AtTransaction(WithForks):
    def setUp(self):
        self.sent = block(origin)["transactions"]

    def test_a_council_repeats_the_block_in_its_order(self):
        url = provider(self.addCleanup, header={"parentBeaconBlockRoot": word(7)}).url
        rpc = self.start("-f", url, "--fork-transaction-hash", self.sent[2], "--no-storage-caching", size=["--port", "0"])
        expected = {name: block(origin)[name] for name in ("number", "parentHash", "timestamp", "miner", "mixHash", "baseFeePerGas")}
        expected |= {"transactions": self.sent[:3], "parentBeaconBlockRoot": word(7)}
        for node in rpc("testnet_network")["nodes"]:
            found = block(Client(node["url"]))
            self.assertEqual({name: found[name] for name in expected}, expected)
        self.assertEqual([receipt["status"] for receipt in rpc("eth_getBlockReceipts", "latest")], ["0x1", "0x1", "0x0"])
        self.assertEqual(rpc("eth_call", {"to": BEACON_ROOTS, "data": word(START + 1000)}), word(7))
        self.assertEqual((rpc("eth_getBalance", NEWCOMER), rpc("eth_getTransactionReceipt", self.sent[3])), ("0x2", None))
        self.assertEqual(rpc("txpool_status"), {"pending": "0x0", "queued": "0x0"})
        rpc("evm_mine")
        self.assertGreater(rpc.head("timestamp"), START + 1000)
        rpc("anvil_rollback", 2)
        self.assertEqual((rpc("eth_getBalance", NEWCOMER), rpc("eth_getTransactionReceipt", self.sent[0])), ("0x0", None))
        self.assertEqual(mined(rpc, rpc.pay())["blockNumber"], hex(PIN + 1))

    def test_the_run_repeats_offline_with_timed_blocks(self):
        options = ["--fork-transaction-hash", self.sent[1], "--fork-cache", temporary_folder(self.addCleanup) / "run.sqlite"]
        manual, timed = self.start("-f", origin.url, "--no-mining", *options), self.start("--offline", "--block-time", 0.05, *options)
        for rpc in (manual, timed):
            self.assertEqual(block(rpc, PIN + 1)["transactions"], self.sent[:2])
        manual.pay()
        self.assertEqual(manual("txpool_status")["pending"], "0x1")
        wait_until("later blocks", lambda: timed.head("number") > PIN + 2)

    def replay_deposits(self, deposits, *options, size=ONE_NODE):
        """Replaces the block's transactions. Its receipts say that the third fails, and that the others succeed."""
        def edit(transactions):
            for nonce, fields in enumerate(deposits):
                own = {name: hex(value) if isinstance(value, int) else value for name, value in fields.items()}
                transactions[nonce] = {
                    "type": "0x7e", "hash": self.sent[nonce], "sourceHash": word(nonce), "from": STRANGER, "to": NEWCOMER,
                    "nonce": hex(nonce), "value": "0x0", "gas": hex(10**6), "gasPrice": "0x0", "input": "0x"} | own

        url = provider(self.addCleanup, edit=edit).url
        return self.start("-f", url, "--fork-transaction-hash", self.sent[len(deposits) - 1], *options, size=size)

    def test_deposits_mint_in_their_order_and_pay_no_fee(self):
        # Logs the balance of ORIGIN, and GASPRICE.
        reporter = {"to": None, "input": "0x32315f523a60205260405fa0"}
        deposits = [{"mint": 100, "value": 30}, reporter, {"mint": 5, "value": 76}, {"mint": 1000, "value": 20, "gas": 20_000_000}]
        rpc = self.replay_deposits(deposits, "--enable-tx-gas-limit", size=["--port", "0", "--validators", "2", "--rangers", "1"])
        self.assertEqual((rpc.head("number"), rpc.head("baseFeePerGas")), (PIN + 1, origin.head("baseFeePerGas")))
        receipts = rpc("eth_getBlockReceipts", "latest")
        self.assertEqual(receipts[1]["logs"][0]["data"], word(70) + word(0)[2:])
        self.assertEqual([int(receipts[index]["gasUsed"], 16) for index in (0, 2, 3)], [21_000, 10**6, 21_000])
        self.assertEqual({receipt["effectiveGasPrice"] for receipt in receipts}, {"0x0"})
        traces = rpc("debug_traceBlockByNumber", "latest", {"tracer": "callTracer"})
        self.assertEqual(["error" in trace["result"] for trace in traces], [False, False, True, False])
        rpc("evm_mine")
        for node in rpc("testnet_network")["nodes"]:
            client = Client(node["url"])
            self.assertEqual([int(client("eth_getBalance", account), 16) for account in (STRANGER, NEWCOMER)], [1055, 50])
            self.assertEqual(client("eth_getTransactionCount", STRANGER), "0x4")

    def test_a_deposit_below_its_intrinsic_gas_fails_and_keeps_its_mint(self):
        for hardfork in ("osaka", "amsterdam"):
            rpc = self.replay_deposits([{}, {}, {"mint": 7, "value": 1, "gas": 100}, {}], "--hardfork", hardfork)
            self.assertEqual(rpc("eth_getBlockReceipts", "latest")[2]["gasUsed"], hex(100))
            self.assertEqual([rpc(method, STRANGER) for method in ("eth_getBalance", "eth_getTransactionCount")], ["0x7", "0x4"])

    def test_the_copy_of_a_deposit_mints_nothing_on_other_chains(self):
        rpc = self.fork("--base-fee", 0, "--auto-impersonate")
        marker = [{"address": f"0x{0x7e:040x}", "storageKeys": [word(1), word(100)]}]
        sent = rpc.pay(STRANGER, to=NEWCOMER, value="0x0", gas=hex(10**5), maxFeePerGas="0x0", maxPriorityFeePerGas="0x0", accessList=marker)
        self.assertEqual((mined(rpc, sent)["status"], rpc("eth_getBalance", STRANGER)), ("0x1", "0x0"))

    def test_an_earlier_transaction_of_an_unknown_type_is_refused(self):
        # Arbitrum's internal type is skipped unless it is the requested transaction.
        for kind, target in ("0x69", self.sent[1]), ("0x6a", self.sent[0]):
            url = provider(self.addCleanup, edit=lambda transactions, kind=kind: transactions[0].update(type=kind)).url
            done = run("anvil", *ONE_NODE, "-f", url, "--fork-transaction-hash", target, check=False)
            self.assertEqual((done.returncode, f"cannot replay transaction {self.sent[0]}" in done.stderr), (1, True), done.stderr)

    def test_a_block_of_arbitrum_is_replayed_without_its_internal_transaction(self):
        def answer(method, *parameters):
            found = origin.answer(method, *parameters)
            result = found.get("result")
            if method == "eth_getTransactionReceipt":
                result |= {"gasUsed": hex(int(result["gasUsed"], 16) + 900), "gasUsedForL1": hex(900)}
            if method.startswith("eth_getBlockBy") and result:
                result["l1BlockNumber"] = "0x9" if result["number"] == hex(PIN + 1) else "0x5"
                if parameters[1]:
                    result["transactions"][0]["type"] = "0x6a"
            return found

        proxy = Proxy(types.SimpleNamespace(answer=answer))
        self.addCleanup(proxy.close)
        rpc = self.start("-f", proxy.url, "--fork-transaction-hash", self.sent[1], "--enable-tx-gas-limit")
        self.assertEqual((block(rpc)["transactions"], rpc.head("l1BlockNumber")), ([self.sent[1]], 9))
        self.assertEqual([rpc("eth_call", call, "latest") for call in ({"to": PROBE}, ARB_SYS)], [word(9), word(PIN + 1)])
        self.assertEqual(mined(rpc, rpc.pay(gas=hex(20_000_000)))["status"], "0x1")

    def test_only_the_replayed_block_has_the_origins_coinbase_and_gas_limit(self):
        url = provider(self.addCleanup, header={"miner": HOLDER}).url
        rpc = self.start("-f", url, "--fork-transaction-hash", self.sent[1], "--gas-limit", 20_000)
        self.assertEqual((block(rpc)["miner"], rpc.head("gasLimit")), (HOLDER, origin.head("gasLimit")))
        rpc("evm_mine")
        self.assertEqual((block(rpc)["miner"], rpc.head("gasLimit")), (block(origin)["miner"], 20_000))

    def test_no_rollback_passes_the_origins_coinbase_and_gas_limit_on(self):
        url = provider(self.addCleanup, header={"miner": HOLDER}).url
        options = ["-f", url, "--fork-transaction-hash", self.sent[1], "--gas-limit", 100_000]

        def next_block(rpc):
            rpc("evm_mine")
            return rpc.head("number"), block(rpc)["miner"], rpc.head("gasLimit")

        own, rpc = (block(origin)["miner"], 100_000), self.start(*options)
        # This one discards the pending overrides that follow the replayed block.
        rpc("testnet_goOn", {"block": hex(PIN + 1)})
        self.assertEqual(next_block(rpc), (PIN + 2, *own))
        rpc("anvil_rollback", 2)
        self.assertEqual(next_block(rpc), (PIN + 1, *own))
        # A client's own cheat codes survive, also in a block that replaces the replayed one.
        rpc("anvil_rollback", 1)
        rpc("anvil_setCoinbase", HOLDER)
        rpc("evm_mine")
        rpc("anvil_rollback", 1)
        self.assertEqual(next_block(rpc), (PIN + 1, HOLDER, 100_000))

        rpc = self.start(*options)
        rpc("anvil_reorg", 1, [])
        self.assertEqual(next_block(rpc), (PIN + 2, *own))

        rpc = self.fork("--gas-limit", 100_000)
        rpc("anvil_setCoinbase", HOLDER)
        rpc("evm_mine")
        rpc("anvil_rollback", 1)
        self.assertEqual(next_block(rpc), (PIN + 1, HOLDER, 100_000))

    def test_the_replayed_blocks_time_decides_on_the_hardfork(self):
        # Mainnet activated Prague at this time. The pinned block is many slots earlier.
        def answer(method, *parameters):
            found = origin.answer(method, *parameters) if method in BASIC else {"error": {"code": -32601, "message": "method not found"}}
            if method.startswith("eth_getBlockBy") and found.get("result", {})["number"] == hex(PIN + 1):
                found["result"]["timestamp"] = hex(1_746_612_311)
            return {"result": "0x1"} if method == "eth_chainId" else found

        proxy = Proxy(types.SimpleNamespace(answer=answer))
        self.addCleanup(proxy.close)
        rpc = self.start("-f", proxy.url, "--fork-transaction-hash", self.sent[0], "--no-storage-caching")
        self.assertEqual(rpc("anvil_nodeInfo")["hardFork"], "Prague")

    def test_another_status_than_the_origins_fails_and_leaves_no_network(self):
        # Without its code, the third transaction succeeds.
        url, network = provider(self.addCleanup, eth_getCode="0x").url, temporary_folder(self.addCleanup) / "network"
        self.addCleanup(run, "reset", "--dir", network, check=False)
        lasting = ["up", "--dir", network, "--base-port", 0, "--like", "anvil", "--validators", 1, "--rangers", 0]
        for command, target in (["anvil", *ONE_NODE], self.sent[2]), (lasting, self.sent[3]):
            done = run(*command, "-f", url, "--fork-transaction-hash", target, check=False)
            self.assertEqual((done.returncode, f"{self.sent[2]} has another status" in done.stderr), (1, True), done.stderr)
        self.assertFalse(network.exists())

    def test_other_gas_than_the_origins_fails_unless_it_is_allowed(self):
        def answer(method, *parameters):
            found = origin.answer(method, *parameters)
            if (method, parameters) == ("eth_getTransactionReceipt", (self.sent[0],)):
                found["result"]["gasUsed"] = hex(21_001)
            return found

        proxy = Proxy(types.SimpleNamespace(answer=answer))
        self.addCleanup(proxy.close)
        for target in self.sent[:2]:
            done = run("anvil", *ONE_NODE, "-f", proxy.url, "--fork-transaction-hash", target, check=False)
            self.assertEqual((done.returncode, self.sent[0] in done.stderr, "21,001" in done.stderr), (1, True, True), done.stderr)
        rpc = self.start("-f", proxy.url, "--fork-transaction-hash", self.sent[1], "--fork-allow-gas-difference")
        self.assertEqual(block(rpc)["transactions"], self.sent[:2])

    def test_another_chain_id_keeps_the_effects(self):
        rpc = self.start("-f", origin.url, "--fork-transaction-hash", self.sent[3], "--chain-id", 5)
        self.assertEqual((rpc("eth_getBalance", NEWCOMER), rpc.head("gasUsed")), ("0x3", origin.head("gasUsed")))

    def test_a_start_that_cannot_reach_the_transaction_fails(self):
        gap = provider(self.addCleanup, edit=lambda transactions: transactions.pop(0)).url
        small = provider(self.addCleanup, header={"gasLimit": hex(20_000)}).url
        for url, target in [(origin.url, word(1)), (gap, self.sent[2]), (small, self.sent[0])]:
            done = run("anvil", *ONE_NODE, "-f", url, "--fork-transaction-hash", target, check=False)
            self.assertEqual((done.returncode, target in done.stderr), (1, True), done.stderr)
