"""Tests anvil's cheat codes on a network with four validators and a ranger."""

import itertools
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.anvil import start_anvil
from support.bytecode import REVERTER, returning
from support.client import DEADLINE, Client, block, mined, wait_until, word
from support.constants import CONTRACT, DEV0, DEV1, STRANGER

OTHER = "0x" + "88" * 20
ECRECOVER = f"0x{1:040x}"
BEACON_ROOTS = "0x000f3df6d732807ef1319fb7b8bb8522d0beac02"
HISTORY = "0x0000f90827f1c53a10cb7a02335b175320002935"
WITHDRAWALS = "0x00000961ef480eb55e80d19ad83579a64c007002"
DEPOSITS = "0x00000000219ab540356cbb839cbe05303d7705fa"
# Stores the first word of its call data in slot 0.
KEEPER = "0x5f355f55"


def forwarding(target):
    """A contract that passes its call data to `target`, and stores the result in slot 0."""
    return f"0x365f5f3760205f365f73{target[2:]}5afa5f515f55"


def setUpModule():
    _, Council.rpc, _ = start_anvil(unittest.addModuleCleanup, "--port", "0", "--rangers", "1", "--hardfork", "prague")
    Council.ranger = Client(Council.rpc("testnet_network")["nodes"][-1]["url"])


class Council(unittest.TestCase):
    rpc: Client
    ranger: Client

    def tearDown(self):
        self.addCleanup(self.rpc, "anvil_reset")
        self.addCleanup(self.rpc, "evm_setAutomine", True)
        head = self.mine()
        self.assertEqual(block(self.ranger)["hash"], head["hash"], "the ranger accepts every block")

    def mine(self, *options):
        self.rpc("evm_mine", *options)
        return block(self.rpc)

    def mine_time(self, *options):
        return int(self.mine(*options)["timestamp"], 16)

    def expect_error(self, code, text, method, *parameters):
        error = self.rpc.answer(method, *parameters).get("error", {})
        self.assertEqual(error.get("code"), code, error)
        self.assertIn(text, error["message"])


class Impersonation(Council):
    def test_an_account_sends_only_while_it_is_impersonated(self):
        rpc, own = self.rpc, self.rpc("eth_accounts")
        rpc("anvil_setCode", CONTRACT, returning("6007"))
        for sender in OTHER, CONTRACT:
            rpc("anvil_setBalance", sender, 10**18)
            self.expect_error(-32602, "No Signer", "eth_sendTransaction", {"from": sender, "to": DEV0})
            rpc("anvil_impersonateAccount", sender)
        for sender in OTHER, CONTRACT:
            self.assertEqual((mined(rpc, rpc.pay(sender))["from"], rpc("eth_getTransactionCount", sender)), (sender, "0x1"))
            rpc("anvil_stopImpersonatingAccount", sender)
            self.expect_error(-32602, "No Signer", "eth_sendTransaction", {"from": sender, "to": DEV0})
        rpc("anvil_autoImpersonateAccount", True)
        self.assertEqual((mined(rpc, rpc.pay(OTHER))["from"], rpc("eth_accounts")), (OTHER, own))
        rpc("anvil_autoImpersonateAccount", False)
        self.expect_error(-32602, "No Signer", "eth_sendTransaction", {"from": OTHER, "to": DEV0})
        self.assertEqual([rpc("eth_getBalance", STRANGER), rpc("eth_call", {"to": CONTRACT})], ["0x3", word(7)])

    def test_an_unsigned_transaction_needs_only_a_sender(self):
        rpc, payment = self.rpc, {"to": STRANGER, "value": "0x5"}
        self.expect_error(-32602, "No Signer available", "eth_sendUnsignedTransaction", payment)
        rpc("anvil_setBalance", OTHER, 10**18)
        self.assertEqual(mined(rpc, rpc("eth_sendUnsignedTransaction", payment | {"from": OTHER}))["from"], OTHER)
        self.assertEqual([rpc("eth_getBalance", STRANGER), rpc("eth_getTransactionCount", OTHER)], ["0x5", "0x1"])

    def test_a_signature_is_assigned_in_calls_and_blocks_and_others_still_recover(self):
        def recovery(signature):
            return {"to": ECRECOVER, "data": word(9) + signature[130:].zfill(64) + signature[2:130]}

        rpc, made_up, valid = self.rpc, "0x" + "5a" * 65, recovery(self.rpc("eth_sign", DEV0, "0x"))
        usual = [rpc("eth_call", valid), rpc("eth_estimateGas", valid)]
        self.assertEqual((rpc("eth_call", recovery(made_up)), len(usual[0])), ("0x", 66))
        self.expect_error(-32602, "65 bytes", "anvil_impersonateSignature", "0x5a", OTHER)
        rpc("anvil_impersonateSignature", made_up, OTHER)
        self.assertEqual([rpc("eth_call", valid), rpc("eth_estimateGas", valid)], usual)
        rpc("anvil_setCode", CONTRACT, forwarding(ECRECOVER))
        mined(rpc, rpc.pay(**recovery(made_up) | {"to": CONTRACT}))
        mined(rpc, rpc("eth_sendTransaction", {"data": "0xfe"}))
        found = [rpc("eth_call", recovery(made_up)), rpc("eth_getStorageAt", CONTRACT, "0x0")]
        self.assertEqual(found, [word(int(OTHER, 16))] * 2)

    def test_an_assigned_signature_authorizes_a_delegation(self):
        rpc = self.rpc
        authorization = {"chainId": "0x0", "address": CONTRACT, "nonce": "0x0", "yParity": "0x1", "r": "0x0", "s": "0x3"}
        for code in "0x", "0xef0100" + CONTRACT[2:]:
            mined(rpc, rpc.pay(authorizationList=[authorization]))
            self.assertEqual(rpc("eth_getCode", OTHER), code)
            rpc("anvil_impersonateSignature", f"0x{3:0128x}1c", OTHER)


class Time(Council):
    def steps(self, *options):
        """The seconds from its parent to each block that anvil_mine mines."""
        first = self.rpc.head("number")
        self.rpc("anvil_mine", *options)
        times = [int(block(self.rpc, first + offset)["timestamp"], 16) for offset in range(options[0] + 1)]
        return [later - earlier for earlier, later in itertools.pairwise(times)]

    def test_requested_blocks_get_later_seconds_unless_the_interval_is_zero(self):
        first, second = self.steps(2, 600)
        self.assertIn(first, range(600, 600 + DEADLINE))
        self.assertEqual(second, 600)
        self.assertGreaterEqual(min(self.steps(DEADLINE)), 1)
        # The chain is now ahead of its clock.
        self.assertEqual(self.steps(4, 0) + self.steps(1), [0, 0, 0, 0, 1])

    def test_automined_blocks_get_later_seconds(self):
        times = [int(block(self.rpc, mined(self.rpc, self.rpc.pay())["blockNumber"])["timestamp"], 16) for _ in range(5)]
        self.assertEqual(times, sorted(set(times)))

    def test_a_time_increase_is_added_to_the_timestamp_interval(self):
        rpc, start = self.rpc, self.mine_time()
        rpc("evm_increaseTime", 100)
        rpc("anvil_setBlockTimestampInterval", 7)
        rpc("evm_increaseTime", 1_000)
        snapshot = rpc("evm_snapshot")
        self.assertEqual([self.mine_time() - start for _ in range(2)], [1_107, 1_114])
        rpc("evm_revert", snapshot)
        self.assertEqual([self.mine_time() - start, *self.steps(2, 50), *self.steps(2, 0)], [1_107, 57, 57, 7, 7])
        rpc("evm_setNextBlockTimestamp", start + 5_000)
        rpc("evm_increaseTime", 100)
        self.assertEqual(self.mine_time(), start + 5_000)
        rpc("evm_setTime", start + 9_000)
        self.assertEqual(self.mine_time(), start + 9_007)
        with ThreadPoolExecutor(6) as pool:
            list(pool.map(lambda _: Client(rpc.url)("evm_increaseTime", 1_000), range(6)))
        self.assertEqual(self.mine_time(), start + 15_014)

    def test_a_revert_and_a_reset_keep_to_real_time_but_a_rollback_does_not(self):
        rpc, first = self.rpc, self.rpc.head("timestamp")
        wait_until("block 0 is in the past", lambda: time.time() > first + 3)
        for undo in ["evm_revert", rpc("evm_snapshot")], ["anvil_reset"]:
            rpc("evm_increaseTime", 1_000)
            self.mine()
            rpc(*undo)
            self.assertEqual(rpc("evm_increaseTime", 0), 0)
        self.mine()
        start = time.time()
        rpc("anvil_rollback", 1)
        self.assertLessEqual(rpc("evm_increaseTime", 0), first - start + 2)

    def test_a_pause_holds_back_blocks_and_outlasts_other_changes(self):
        def state(node):
            return [node(f"anvil_get{name}") for name in ("MiningPaused", "Automine", "IntervalMining")]

        rpc, snapshot = self.rpc, self.rpc("evm_snapshot")
        self.addCleanup(rpc, "anvil_setMiningPaused", False)
        self.assertIsNone(rpc("anvil_setMiningPaused", True))
        rpc("evm_setIntervalMining", 900)
        self.assertEqual(state(self.ranger), [True, False, 900])
        rpc("evm_setAutomine", True)
        for change in ["evm_revert", snapshot], ["evm_mine"], ["anvil_reorg", 1, []], ["anvil_rollback", 1], ["anvil_reset"]:
            rpc(*change)
            self.assertEqual(state(rpc), [True, True, None], change)
        sent = [rpc.pay(), rpc.pay()]
        self.assertEqual(self.mine()["transactions"], sent)
        waiting = rpc.pay()
        self.assertEqual(rpc.head("number"), 1)
        rpc("anvil_setMiningPaused", False)
        self.assertEqual([mined(rpc, waiting)["blockNumber"], *state(rpc)], ["0x2", False, True, None])

    def test_timestamps_are_set_repeated_and_spaced(self):
        rpc, start = self.rpc, self.rpc.head("timestamp")
        rpc("evm_setNextBlockTimestamp", start)
        self.assertEqual([self.mine_time(), self.mine_time(start)], [start, start])
        self.assertGreater(self.mine_time(), start)
        rpc("evm_setTime", start + 500)
        self.assertIn(self.mine_time() - start, range(500, 500 + DEADLINE))
        far = 400_000_000_000
        rpc("anvil_setBlockTimestampInterval", 100)
        rpc("evm_setNextBlockTimestamp", far)
        self.assertEqual([self.mine_time() - far for _ in range(3)], [0, 100, 200])
        self.assertIs(rpc("anvil_removeBlockTimestampInterval"), True)
        self.assertIn(self.mine_time() - far, range(201, 300))

    def test_a_revert_restores_the_offset_and_ends_later_snapshots(self):
        rpc, genesis = self.rpc, block(self.rpc)
        rpc("evm_increaseTime", 1_000)
        first = rpc("evm_snapshot")
        rpc("evm_increaseTime", 1_000)
        self.mine()
        second = rpc("evm_snapshot")
        self.assertEqual([rpc("evm_revert", first), rpc("evm_revert", second), block(rpc)], [True, False, genesis])
        self.assertIn(self.mine_time() - int(genesis["timestamp"], 16), range(1_000, 2_000))

    def test_the_wall_time_changes_only_with_a_block(self):
        first = self.rpc("anvil_getLastBlockWallTime")
        self.rpc("evm_setTime", self.rpc.head("timestamp") + 5_000)
        self.assertEqual(self.rpc("anvil_getLastBlockWallTime"), first)
        before = int(time.time() * 1_000)
        self.mine()
        self.assertIn(self.rpc("anvil_getLastBlockWallTime"), range(before - 1, int(time.time() * 1_000) + 1))

    def test_an_interval_replaces_automine_and_starts_with_a_whole_period(self):
        rpc = self.rpc
        for method, value, mode in [
            ("evm_setAutomine", False, [False, None]), ("evm_setIntervalMining", 900, [False, 900]),
            ("evm_setAutomine", True, [True, None]), ("evm_setIntervalMining", 0, [False, None]),
        ]:
            rpc(method, value)
            self.assertEqual([rpc("anvil_getAutomine"), rpc("anvil_getIntervalMining"), rpc.head("number")], [*mode, 0])
        rpc("evm_setIntervalMining", 1)
        wait_until("a timed block", lambda: rpc.head("number"))
        rpc("evm_setIntervalMining", 0)


class Blocks(Council):
    def test_a_field_is_set_for_one_block_and_follows_reverts_and_resets(self):
        rpc = self.rpc
        for name, field, value in [
            ("PrevRandao", "mixHash", word(5)), ("ParentBeaconBlockRoot", "parentBeaconBlockRoot", word(6)),
            ("Timestamp", "timestamp", hex(2**33)), ("BaseFeePerGas", "baseFeePerGas", "0x700"),
        ]:
            unset = rpc("evm_snapshot")
            rpc(f"anvil_setNextBlock{name}", value)
            pending = rpc("evm_snapshot")
            self.assertEqual([block(rpc, "pending")[field], self.mine()[field]], [value, value])
            self.assertNotIn(value, [self.mine()[field], block(rpc, "pending")[field]])
            self.assertEqual([rpc("evm_revert", pending), self.mine()[field]], [True, value])
            for undo in ["evm_revert", unset], ["anvil_reset"]:
                rpc(f"anvil_setNextBlock{name}", value)
                rpc(*undo)
                self.assertNotEqual(self.mine()[field], value)

    def test_contracts_see_the_beacon_root_and_the_randomness(self):
        rpc, query = self.rpc, {"to": BEACON_ROOTS, "data": word(2**33)}
        rpc("anvil_setCode", CONTRACT, returning("44"))
        rpc("anvil_setPrevRandao", word(5))
        rpc("anvil_setNextBlockParentBeaconBlockRoot", word(6))
        rpc("evm_setNextBlockTimestamp", 2**33)
        for tag in "pending", "latest":
            self.assertEqual([rpc("eth_call", {"to": CONTRACT}, tag), rpc("eth_call", query, tag)], [word(5), word(6)])
            self.mine()
        self.assertEqual(block(rpc)["parentBeaconBlockRoot"], word(0))

    def test_the_gas_limit_may_be_too_low_for_any_transaction(self):
        rpc = self.rpc
        rpc("evm_setAutomine", False)
        for limit in 2_000, 0:
            self.assertIs(rpc("evm_setBlockGasLimit", limit), True)
            self.assertEqual([self.mine()["gasLimit"], self.mine()["gasLimit"]], [hex(limit)] * 2)
        rpc("evm_setBlockGasLimit", 100_000)
        self.assertEqual([rpc.pay()], self.mine()["transactions"])

    def test_a_receipt_keeps_the_price_of_its_block(self):
        rpc = self.rpc
        rpc("anvil_setNextBlockBaseFeePerGas", 900)
        rpc("anvil_setCoinbase", OTHER)
        receipt = mined(rpc, rpc("eth_sendTransaction", {"to": STRANGER}))
        self.assertEqual([rpc.head("baseFeePerGas"), self.mine()["miner"], rpc("eth_coinbase")], [900, OTHER, OTHER])
        self.assertEqual(mined(rpc, receipt["transactionHash"]), receipt)

    def test_detailed_blocks_have_outputs_and_revert_reasons(self):
        rpc, reason = self.rpc, f"0x08c379a0{32:064x}{2:064x}{b'no'.hex():0<64}"
        rpc("evm_setAutomine", False)
        for address, code in (CONTRACT, returning("6007")), (OTHER, REVERTER), (STRANGER, "0xfe"):
            rpc("anvil_setCode", address, code)
            rpc.pay(to=address, data=reason, gas=hex(100_000))
        [full] = rpc("evm_mine_detailed")
        found = [(entry.get("output"), entry.get("revertReason")) for entry in full["transactions"]]
        self.assertEqual(found, [(word(7), None), (reason, "no"), (None, None)])

    def test_transactions_and_uncles_by_index(self):
        rpc = self.rpc
        rpc("evm_setAutomine", False)
        sent = rpc.pay()
        raw = rpc("eth_getRawTransactionByHash", sent)
        self.assertEqual(rpc("eth_getTransactionByBlockNumberAndIndex", "pending", "0x0")["hash"], sent)
        self.assertEqual(rpc("eth_getRawTransactionByBlockNumberAndIndex", "pending", "0x0"), raw)
        for kind, known in ("Hash", self.mine()["hash"]), ("Number", "0x1"):
            self.assertEqual(rpc(f"eth_getTransactionByBlock{kind}AndIndex", known, "0x0")["hash"], sent)
            self.assertEqual(rpc(f"eth_getRawTransactionByBlock{kind}AndIndex", known, "0x0"), raw)
            for name, index in ("Transaction", "0x1"), ("Uncle", "0x0"):
                self.assertIsNone(rpc(f"eth_get{name}ByBlock{kind}AndIndex", known, index))
            self.assertEqual(rpc(f"eth_getUncleCountByBlock{kind}", known), "0x0")
        self.assertIsNone(rpc("eth_getTransactionByBlockHashAndIndex", word(1), "0x0"))

    def test_the_history_contract_has_the_parent_in_calls_and_replays(self):
        rpc = self.rpc
        self.assertEqual(rpc("eth_getStorageAt", HISTORY, "0x0"), word(0))
        self.assertNotEqual(rpc("eth_getCode", HISTORY), "0x")
        rpc("evm_setAutomine", False)
        rpc("anvil_setCode", CONTRACT, forwarding(HISTORY))
        parent = self.mine()["hash"]
        sent = [rpc.pay(to=CONTRACT, data=word(1)) for _ in range(2)]
        self.mine()
        self.assertEqual(rpc("eth_call", {"to": HISTORY, "data": word(1)}), parent)
        changes = rpc("trace_replayBlockTransactions", "0x2", ["stateDiff"])[0]["stateDiff"][CONTRACT]["storage"]
        self.assertEqual(changes, {word(0): {"*": {"from": word(0), "to": parent}}})
        tracer = {"tracer": "callTracer"}
        traces = [{"txHash": one, "result": rpc("debug_traceTransaction", one, tracer)} for one in sent]
        self.assertEqual(rpc("debug_traceBlockByNumber", "0x2", tracer), traces)
        self.assertIn("SSTORE", str(rpc("trace_blockOpcodeGas", "0x2")))

    def test_the_metadata_lists_snapshots_and_names_a_new_instance_after_a_reset(self):
        rpc = self.rpc
        first, head, second = rpc("evm_snapshot"), self.mine(), rpc("evm_snapshot")
        before = rpc("anvil_metadata")
        self.assertEqual(before["snapshots"], {first: [0, head["parentHash"]], second: [1, head["hash"]]})
        fields = ["latestBlockHash", "latestBlockNumber", "chainId", "forkedNetwork", "clientVersion"]
        self.assertEqual([before[field] for field in fields], [head["hash"], 1, 31337, None, rpc("web3_clientVersion")])
        self.assertRegex(before["clientSemver"], r"^\d+\.\d+\.\d+$")
        rpc("evm_revert", second)
        self.assertEqual(rpc("anvil_metadata"), before | {"snapshots": {first: before["snapshots"][first]}})
        rpc("anvil_reset")
        self.assertNotEqual(rpc("anvil_metadata")["instanceId"], before["instanceId"])
        self.assertEqual(rpc("anvil_metadata")["snapshots"], {})

    def test_dropping_transactions_mines_nothing(self):
        rpc = self.rpc
        rpc("evm_setIntervalMining", 900)
        for drop in ["anvil_removePoolTransactions", DEV0], ["anvil_dropAllTransactions"]:
            rpc.pay()
            self.assertEqual(len(rpc("txpool_inspect")["pending"]), 1)
            self.assertEqual([rpc(*drop), rpc(*drop), rpc.head("number")], [None, None, 0])
            self.assertEqual(rpc("txpool_status"), {"pending": "0x0", "queued": "0x0"})


class ExecutionRequests(Council):
    def test_mining_fails_without_effect_while_a_request_contract_reverts(self):
        rpc, start = self.rpc, self.rpc.head("timestamp")
        rpc("evm_setAutomine", False)
        for setting, value, expected in ("BlockTimestampInterval", 9, 9), ("NextBlockTimestamp", start + 300, 300):
            head, sent = block(rpc), rpc.pay()
            rpc("anvil_setCode", WITHDRAWALS, REVERTER)
            rpc(f"anvil_set{setting}", value)
            rpc("anvil_setNextBlockPrevRandao", word(5))
            for request in ["anvil_mine", 3, 1_000], ["evm_mine", {"blocks": 1}], ["evm_mine_detailed"]:
                self.expect_error(-32603, "execution reverted", *request)
            self.assertEqual(block(rpc), head)
            rpc("anvil_setCode", WITHDRAWALS, "0x")
            head = self.mine()
            self.assertEqual([head["timestamp"], head["mixHash"], head["transactions"]], [hex(start + expected), word(5), [sent]])

    def test_a_malformed_deposit_stays_pending(self):
        rpc = self.rpc
        topic = rpc("web3_sha3", "0x" + b"DepositEvent(bytes,bytes,bytes,bytes,bytes)".hex())
        rpc("evm_setAutomine", False)
        rpc("anvil_setCode", DEPOSITS, f"0x7f{topic[2:]}60205fa1")
        sent = rpc.pay(to=DEPOSITS)
        self.expect_error(-32603, "malformed deposit", "eth_getBlockByNumber", "pending", False)
        self.expect_error(-32603, "malformed deposit", "evm_mine")
        self.assertEqual([rpc.head("number"), rpc("eth_getTransactionCount", DEV0)], [0, "0x0"])
        rpc("anvil_setCode", DEPOSITS, "0x00")
        self.assertEqual(self.mine()["transactions"], [sent])


class Reorgs(Council):
    def test_the_new_blocks_have_the_given_transactions_and_automine_goes_on(self):
        rpc, payment = self.rpc, {"from": DEV0, "to": OTHER, "value": "0x1"}
        rpc("evm_setAutomine", False)
        rpc("anvil_setCode", CONTRACT, KEEPER)
        for value in range(1, 6):
            rpc.pay(to=CONTRACT, data=word(value))
            self.mine()
        rpc("evm_setAutomine", True)
        created = mined(rpc, rpc("eth_sendTransaction", {"data": returning("5f")}))["contractAddress"]
        kept, raw = block(rpc, 1), rpc("eth_signTransaction", payment | {"from": DEV1})
        rpc("anvil_reorg", 5, [[payment, 3], [payment, 1], [raw, 1], [payment, 1]])
        self.assertEqual([len(block(rpc, number)["transactions"]) for number in range(2, 7)], [0, 3, 0, 1, 0])
        self.assertEqual([block(rpc, 1), rpc.head("number"), rpc("eth_getBalance", OTHER)], [kept, 6, "0x4"])
        self.assertEqual([rpc("eth_getStorageAt", CONTRACT, "0x0"), rpc("eth_getCode", created)], [word(1), "0x"])
        self.assertEqual(mined(rpc, rpc.pay())["blockNumber"], "0x7")

    def test_a_revert_waits_for_a_mining_call(self):
        rpc, snapshot = self.rpc, self.rpc("evm_snapshot")
        with ThreadPoolExecutor() as pool:
            mining = pool.submit(Client(rpc.url), "evm_mine_detailed", {"blocks": 30})
            wait_until("the first block", lambda: rpc.head("number"))
            self.assertEqual([rpc("evm_revert", snapshot), len(mining.result()), rpc.head("number")], [True, 30, 0])

    def test_wrong_arguments_discard_nothing(self):
        head = self.mine()
        for depth, pairs, text in [
            (2, [], "depth"), (0, [[{}, 0]], "depth must be at least 1"), (1, [[{}, 1]], "must not exceed (depth-1) 0"),
            (1, [[{}, 0], ["0x12", 0]], "transaction 1"), (1, [[{"from": OTHER}, 0]], "unknown account"), (1, [7], "expected"),
        ]:
            self.expect_error(-32602, text, "anvil_reorg", depth, pairs)
        self.assertEqual(block(self.rpc), head)

    def test_a_transaction_that_cannot_be_paid_is_reported_after_the_reorg(self):
        self.rpc("anvil_mine", 2)
        self.expect_error(-32000, "transaction 0 was refused", "anvil_reorg", 2, [[{"to": OTHER, "value": hex(10**40)}, 0]])
        self.assertEqual([self.rpc.head("number"), self.rpc("anvil_getAutomine")], [2, True])

    def test_pending_transactions_and_the_mining_mode_stay(self):
        _, self.rpc, _ = start_anvil(self.addCleanup, "--port", "0", "--rangers", "1")
        self.ranger = Client(self.rpc("testnet_network")["nodes"][-1]["url"])
        rpc, blocks = self.rpc, [self.mine() for _ in range(5)]
        rpc("evm_setAutomine", False)
        sent = rpc.pay()
        for depth, kept in (None, blocks[3]), (3, blocks[0]):
            rpc("anvil_rollback", depth)
            self.assertEqual([block(rpc), rpc("anvil_getAutomine")], [kept, False])
        rpc("anvil_reorg", {"depth": 1, "tx_block_pairs": []})
        self.assertEqual([block(rpc)["transactions"], self.mine()["transactions"]], [[], [sent]])

    def test_the_end_of_many_blocks_can_be_replaced(self):
        def hashes():
            found = [block(rpc, number)["hash"] for number in numbers]
            self.assertEqual([rpc("eth_call", {"to": CONTRACT, "data": word(number)}) for number in numbers], found)
            return found

        rpc, numbers = self.rpc, [146, 300, 350, 351, 395, 396, 399]
        rpc("anvil_setCode", CONTRACT, returning("5f3540"))
        self.mine({"blocks": 400})
        for depth in 5, 50:
            before = hashes()
            rpc("anvil_reorg", depth, [[{}, 0]])
            same = [old == new for old, new in zip(before, hashes(), strict=True)]
            self.assertEqual(same, [number <= 400 - depth for number in numbers])
        self.assertEqual(rpc("eth_call", {"to": CONTRACT, "data": word(143)}), word(0))
