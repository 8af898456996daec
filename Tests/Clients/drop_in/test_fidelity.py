"""Tests that a network follows anvil where that differs from geth: in fees, snapshots and the checks of requests."""

import json
import os
import subprocess
import unittest
from unittest import mock

from support.anvil import ONE_NODE, start_anvil
from support.client import DEADLINE, Client, mined, wait_until, word
from support.constants import CONTRACT, DEV0, DEV1, GWEI, STRANGER
from support.paths import temporary_folder
from support.program import program_path

GASPRICE, DIFFICULTY = "3a", "44"
CALL = {"from": DEV0, "to": CONTRACT}
UNDERPRICED = {"code": -32003, "message": "max fee per gas less than block base fee"}


def returning(opcode):
    return f"0x{opcode}600052596000f3"


def block(rpc, name="latest"):
    return rpc("eth_getBlockByNumber", name, False)


def start(add_cleanup, *options):
    return start_anvil(add_cleanup, *ONE_NODE, *options)[1]


def run(*words):
    return subprocess.run([program_path(), *words], capture_output=True, text=True, timeout=2 * DEADLINE)


class Requests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.rpc = start(cls.addClassCleanup)

    def tearDown(self):
        self.rpc("anvil_reset")

    def refusal(self, *request):
        return self.rpc.answer(*request)["error"]

    def test_a_priced_call_must_offer_the_base_fee(self):
        self.rpc("anvil_setCode", CONTRACT, returning(GASPRICE))
        for fields in [{"gasPrice": hex(GWEI - 1)}, {"maxFeePerGas": hex(GWEI - 1)}, {"to": DEV1, "gasPrice": "0x1"}]:
            call = CALL | fields
            for request in [
                ("eth_call", call), ("eth_estimateGas", call), ("trace_call", call, ["trace"]),
                ("trace_callMany", [[CALL, ["trace"]], [call, ["trace"]]]),
            ]:
                self.assertEqual(self.refusal(*request, "latest"), UNDERPRICED, request)
        for call, price in [(CALL, 0), (CALL | {"maxFeePerGas": GWEI, "maxPriorityFeePerGas": 5}, GWEI)]:
            self.assertEqual(self.rpc("eth_call", call, "latest"), word(price))
            self.assertEqual(self.rpc("trace_call", call, ["trace"], "latest")["output"], word(price))

    def test_the_fields_of_a_call_must_not_conflict(self):
        data = 'both "data" and "input" are set and not equal. Please use "input" to pass transaction call data'
        fees = "both gasPrice and (maxFeePerGas or maxPriorityFeePerGas) specified"
        for fields, message in [
            ({"data": "0x01", "input": "0x02"}, data), ({"gasPrice": "0x1", "maxFeePerGas": hex(3 * GWEI)}, fees),
            ({"gasPrice": "0x1", "maxPriorityFeePerGas": "0x0"}, fees),
        ]:
            call = CALL | fields
            for request in [
                ("eth_call", call), ("eth_estimateGas", call), ("trace_call", call, ["trace"]), ("eth_sendTransaction", call),
                ("eth_simulateV1", {"blockStateCalls": [{"calls": [call]}]}),
            ]:
                self.assertEqual(self.refusal(*request), {"code": -32602, "message": message}, request)
        same = CALL | {"data": "0xAB", "input": "0xab"}
        self.assertEqual([self.rpc("eth_call", same), self.rpc("trace_call", same, ["trace"])["output"]], ["0x"] * 2)

    def test_only_a_filter_may_reach_beyond_the_head(self):
        for span in [{"fromBlock": "0x0", "toBlock": "0x1"}, {"fromBlock": "0x1"}]:
            self.assertEqual(self.refusal("eth_getLogs", span)["code"], -32602)
            self.assertEqual(self.rpc("eth_getFilterLogs", self.rpc("eth_newFilter", span)), [])
        self.assertEqual(self.rpc("eth_getLogs", {"fromBlock": "0x0", "toBlock": "0x0"}), [])

    def test_parameters_have_anvils_forms(self):
        slots = {CONTRACT: [word(0)]}
        self.assertEqual(self.rpc("eth_getStorageValues", slots), slots)
        self.assertEqual(self.rpc("eth_getStorageValues", slots, None), slots)
        sent = mined(self.rpc, self.rpc.pay())["transactionHash"]
        self.assertEqual(self.refusal("trace_get", sent, [0])["code"], -32602)
        self.assertIsNone(self.rpc("trace_get", sent, ["0x0"]))
        self.assertEqual(self.rpc("trace_get", sent, [])["action"]["to"], STRANGER)


class Council(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, "--port", "0")
        cls.nodes = [Client(node["url"]) for node in cls.rpc("testnet_network")["nodes"]]

    def tearDown(self):
        self.rpc("evm_setAutomine", True)
        self.rpc("anvil_reset")

    def test_the_base_fee_starts_at_one_gwei_and_blocks_pay_no_reward(self):
        self.rpc("anvil_mine", 2)
        for node in self.nodes:
            blocks = [block(node, hex(height)) for height in range(3)]
            self.assertEqual([int(each["baseFeePerGas"], 16) for each in blocks], [GWEI, GWEI, GWEI * 7 // 8])
            self.assertEqual(node("eth_getBalance", blocks[1]["miner"]), node("eth_getBalance", blocks[1]["miner"], "0x0"))

    def test_all_nodes_share_snapshot_numbers_that_are_used_once(self):
        ids = [node("evm_snapshot") for node in self.nodes[:4]]
        self.assertEqual([int(each, 16) - int(ids[0], 16) for each in ids], [0, 1, 2, 3])
        self.assertEqual(list(self.rpc("anvil_metadata")["snapshots"]), ids[:1])
        mined(self.rpc, self.rpc.pay())
        self.assertEqual([self.nodes[-1]("evm_revert", ids[1]), self.rpc.head("number")], [True, 0])
        self.assertEqual([self.rpc("anvil_revert", each) for each in reversed(ids)], [False, False, False, True])
        self.assertEqual(self.rpc("anvil_metadata")["snapshots"], {})
        last = self.rpc("anvil_snapshot")
        self.assertEqual(int(last, 16), int(ids[-1], 16) + 1)
        self.rpc("anvil_reset")
        self.assertEqual([self.rpc("evm_revert", last), self.rpc.error_code("evm_revert", "last")], [False, -32602])

    def test_a_revert_restores_the_pool_and_keeps_the_mining_mode(self):
        rpc, first = self.rpc, self.rpc("evm_snapshot")
        rpc("evm_setAutomine", False)
        for is_sealed in (False, True):
            if is_sealed:
                rpc("evm_mine")
            sent, outer, inner = rpc.pay(), rpc("evm_snapshot"), rpc("evm_snapshot")
            rpc.pay()
            later = rpc("evm_snapshot")
            rpc("evm_mine")
            self.assertEqual([rpc("evm_revert", inner), rpc("evm_revert", later)], [True, False])
            self.assertEqual([each["hash"] for each in rpc("eth_pendingTransactions")], [sent])
            rpc("evm_mine")
            rpc("evm_setAutomine", True)
            self.assertEqual([rpc("evm_revert", outer), rpc("anvil_getAutomine")], [True, True])
            wait_until("the restored transaction is mined", lambda sent=sent: rpc("eth_getTransactionReceipt", sent))
            rpc("evm_setAutomine", False)
        self.assertTrue(rpc("evm_revert", first))
        self.assertEqual([node("anvil_getAutomine") for node in self.nodes], [False] * len(self.nodes))


class Chains(unittest.TestCase):
    def test_blocks_have_only_the_fields_of_their_hardfork(self):
        added = {
            "london": {"baseFeePerGas"}, "shanghai": {"withdrawals", "withdrawalsRoot"},
            "cancun": {"blobGasUsed", "excessBlobGas", "parentBeaconBlockRoot"}, "prague": {"requestsHash"}}
        optional, expected = set().union(*added.values()), set()
        for hardfork, fields in added.items():
            rpc = start(self.addCleanup, "--hardfork", hardfork)
            expected |= fields
            rpc("anvil_setNextBlockParentBeaconBlockRoot", word(3))
            rpc("evm_mine")
            for name in ("earliest", "latest", "pending"):
                self.assertEqual(optional & set(block(rpc, name)), expected, (hardfork, name))
            self.assertEqual(optional & set(rpc("eth_getHeaderByNumber", "latest")), expected - {"withdrawals"})
            self.doCleanups()

    def test_a_simulated_block_has_the_state_root_of_the_mined_one(self):
        for hardfork in ("cancun", "prague"):
            rpc = start(self.addCleanup, "--hardfork", hardfork)
            [simulated] = rpc("eth_simulateV1", {"blockStateCalls": [{}]})
            rpc("evm_setNextBlockTimestamp", simulated["timestamp"])
            rpc("evm_mine")
            for name in ("stateRoot", "parentBeaconBlockRoot", "requestsHash"):
                self.assertEqual(simulated.get(name), block(rpc).get(name), (hardfork, name))

    def test_a_loaded_state_keeps_block_hashes_and_snapshot_numbers(self):
        rpc = start(self.addCleanup, "--hardfork", "london")
        empty = rpc("evm_snapshot")
        mined(rpc, rpc.pay())
        head, dump = block(rpc), rpc("anvil_dumpState")
        self.assertEqual([empty, rpc("evm_revert", empty), rpc("evm_snapshot")], ["0x0", True, "0x1"])
        rpc("anvil_loadState", dump)
        self.assertEqual([block(rpc)["hash"], rpc("evm_snapshot")], [head["hash"], "0x2"])
        self.assertEqual([rpc("evm_revert", each) for each in ("0x1", "0x1", "0x2")], [True, False, False])
        self.assertEqual(rpc.head("number"), 0)

    def test_a_snapshot_outlasts_the_pruning_of_its_state(self):
        rpc = start(self.addCleanup, "--prune-history", "16")
        mined(rpc, rpc.pay())
        for is_automining in (True, False):
            snapshot = rpc("evm_snapshot")
            mined(rpc, rpc.pay())
            rpc("anvil_mine", 200)
            rpc("evm_setAutomine", is_automining)
            self.assertIs(rpc("evm_revert", snapshot), True)
            self.assertEqual([rpc.head("number"), rpc("eth_getBalance", STRANGER), rpc("anvil_getAutomine")], [1, "0x1", is_automining])

    def test_no_tag_means_a_block_below_the_first_number(self):
        rpc = start(self.addCleanup, "--number", "500")
        for count, expected in [(3, [500, 500, 500]), (37, [500, 508, 500])]:
            rpc("anvil_mine", count)
            for tag, height in zip(("earliest", "safe", "finalized"), expected, strict=True):
                self.assertEqual(block(rpc, tag)["number"], hex(height))
                self.assertEqual(rpc("eth_getBalance", DEV0, tag), rpc("eth_getBalance", DEV0))

    def test_a_chosen_base_fee_counts(self):
        rpc, call = start(self.addCleanup, "--base-fee", "0"), CALL | {"gasPrice": "0x1"}
        self.assertEqual(rpc("eth_call", call, "latest"), "0x")
        rpc("anvil_setNextBlockBaseFeePerGas", GWEI)
        rpc("evm_mine")
        self.assertEqual(rpc.answer("eth_call", call, "latest")["error"], UNDERPRICED)


class Forks(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        _, cls.origin, _ = start_anvil(cls.addClassCleanup, *ONE_NODE, "--hardfork", "london")
        cls.origin("anvil_setCode", CONTRACT, returning(DIFFICULTY))
        mined(cls.origin, cls.origin.pay())
        cls.rpc = start(cls.addClassCleanup, "--fork-url", cls.origin.url, "--no-storage-caching")

    def setUp(self):
        self.addCleanup(self.rpc, "evm_revert", self.rpc("evm_snapshot"))

    def test_a_used_snapshot_reverts_nothing(self):
        rpc, snapshot = self.rpc, self.rpc("evm_snapshot")
        for result, count in [(True, "0x1"), (False, "0x2")]:
            mined(rpc, rpc.pay())
            self.assertIs(rpc("evm_revert", snapshot), result)
            self.assertEqual([rpc("eth_blockNumber"), rpc("eth_getTransactionCount", DEV0), rpc("eth_getBalance", STRANGER)], [count] * 3)

    def test_the_account_at_the_pinned_block_has_no_cheat_codes(self):
        self.rpc("anvil_setNonce", STRANGER, 8)
        for later in ("latest", "0x2"):
            self.assertEqual([self.rpc("eth_getAccountInfo", STRANGER, name) for name in ("0x0", "0x1", later)], [
                {"balance": hex(balance), "nonce": hex(nonce), "code": "0x"} for balance, nonce in [(0, 0), (1, 0), (1, 8)]])
            self.rpc("evm_mine")

    def test_a_later_transaction_of_the_origin_has_a_trace_once_it_is_mined(self):
        self.addCleanup(self.origin, "evm_revert", self.origin("evm_snapshot"))
        self.origin("evm_setAutomine", False)
        sent = self.origin.pay(DEV1)
        self.assertEqual([self.rpc("trace_transaction", each) for each in (word(0), sent)], [None, None])
        self.origin("evm_mine")
        [trace] = self.rpc("trace_transaction", sent)
        self.assertEqual([trace], self.origin("trace_transaction", sent))
        self.assertIsNone(self.rpc("eth_getTransactionReceipt", sent))

    def test_code_sees_the_difficulty_that_the_block_shows(self):
        for rpc in (self.rpc, self.origin):
            rpc("evm_mine")
            rpc("anvil_setNextBlockPrevRandao", word(9))
            rpc("evm_mine")
            snapshot = rpc("evm_snapshot")
            rpc("evm_mine")
            self.assertEqual([rpc("evm_revert", snapshot), rpc.head("difficulty")], [True, 9])
            for name in ("0x1", "0x2", "latest"):
                self.assertEqual(rpc("eth_call", CALL, name), word(int(block(rpc, name)["difficulty"], 16)), name)


class Starting(unittest.TestCase):
    def setUp(self):
        root = temporary_folder(self.addCleanup)
        self.folder, self.manifest = root / "net", root / "manifest.json"
        self.addCleanup(run, "reset", "--dir", self.folder)

    def up(self, *options):
        return run("up", "--dir", self.folder, "--base-port", "0", "--validators", "1", "--rangers", "0", *options)

    def connect(self, *options):
        done = self.up(*options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return Client(json.loads((self.folder / "network.json").read_text(encoding="utf-8"))["nodes"][0]["rpcUrl"])

    def fee_and_reward(self, rpc):
        """Of a new empty block."""
        rpc("evm_mine")
        return rpc.head("baseFeePerGas"), rpc("kaia_getRewards", "latest")["minted"]

    def test_the_switches_of_the_former_exact_mode_are_refused(self):
        self.manifest.write_text(json.dumps({"like": "anvil", "exact": True}), encoding="utf-8")
        with mock.patch.dict(os.environ, FIRETOWER_EXACT="0"):
            from_environment = run("anvil", *ONE_NODE)
        for done, cause in [
            (from_environment, "FIRETOWER_EXACT is not supported"), (run("anvil", *ONE_NODE, "--exact"), "--exact"),
            (self.up("--like", "anvil", "--exact"), "--exact"), (self.up("--manifest", self.manifest), "unknown key exact"),
        ]:
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(cause, done.stderr)
        self.assertFalse(self.folder.exists())

    def test_up_gives_each_tool_its_fees(self):
        for tool, fee in [("anvil", GWEI), ("hardhat", GWEI * 7 // 8)]:
            self.assertEqual(self.fee_and_reward(self.connect("--like", tool)), (fee, 0))
            run("reset", "--dir", self.folder)

    def test_an_existing_network_keeps_the_fee_and_reward_of_its_genesis(self):
        self.manifest.write_text(json.dumps({"like": "anvil", "baseFeePerGas": "0", "blockReward": "7"}), encoding="utf-8")
        self.connect("--manifest", self.manifest)
        # Only the genesis is left to say that the chain differs from the defaults.
        (self.folder / "manifest.json").unlink()
        run("down", "--dir", self.folder)
        rpc = self.connect("--like", "anvil")
        self.assertEqual(self.fee_and_reward(rpc), (0, 7))
        rpc("anvil_loadState", rpc("anvil_dumpState"))
        self.assertEqual(self.fee_and_reward(rpc), (0, 7))
        rpc("anvil_reset")
        self.assertEqual(self.fee_and_reward(rpc), (0, 7))

    def test_a_child_chain_starts_without_fees(self):
        self.connect("--like", "anvil")
        self.manifest.write_text(json.dumps({"like": "anvil", "development": True}), encoding="utf-8")
        done = self.up("--child", "shop", "--manifest", self.manifest, "--rangers", "1")
        self.assertEqual(done.returncode, 0, done.stderr)
        record = json.loads((self.folder / "children/shop/network.json").read_text(encoding="utf-8"))
        self.assertEqual(Client(record["nodes"][0]["rpcUrl"]).head("baseFeePerGas"), 0)
