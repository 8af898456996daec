"""Tests eth_simulateV1 in the place of anvil: on its own chain, under several hardforks, and on a fork."""

import hashlib
import itertools
import unittest

from drop_in.expressions import (
    BASEFEE,
    BLOBBASEFEE,
    COINBASE,
    ELSEWHERE,
    GASLIMIT,
    GENESIS_HASH,
    HELPER,
    LOG,
    LOOP,
    NUMBER,
    PARENT_HASH,
    POOR,
    PREVRANDAO,
    REVERT,
    SLOT_ZERO,
    TRANSFERS,
    returning,
    words,
)
from support.anvil import ONE_NODE, start_anvil
from support.client import word
from support.constants import CONTRACT, DEV0, STRANGER
from support.origins import Proxy, WithCache

SHA256, IDENTITY = f"0x{2:040x}", f"0x{4:040x}"
TRANSFER_TOPIC = "ddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef"
WITHDRAWALS, CONSOLIDATIONS = "0x00000961ef480eb55e80d19ad83579a64c007002", "0x0000bbddc7ce488642fb579f8b00f3a590007251"
NONCE_MAX = 2**64 - 1


def calling(target, value=0, opcode="f1"):
    return f"600080808060{value:02x}73{target[2:]}5a{opcode}50"


def block(*calls, state=None, **overrides):
    numbers = {name: hex(value) for name, value in overrides.items() if isinstance(value, int)}
    return {"calls": calls, "stateOverrides": state or {}, "blockOverrides": overrides | numbers}


def running(code, account=None, state=None, **overrides):
    """A block with one call of this code."""
    return block({"to": CONTRACT}, state={CONTRACT: {"code": "0x" + code} | (account or {})} | (state or {}), **overrides)


def column(items, field):
    return [int(item[field], 16) for item in items]


def outputs(blocks):
    return [words(call["returnData"]) for simulated in blocks for call in simulated["calls"]]


class Simulating(unittest.TestCase):
    def start(self, *options):
        _, self.rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, *options)
        return self.rpc

    def simulate(self, *blocks, base="latest", **options):
        return self.rpc("eth_simulateV1", {"blockStateCalls": blocks, "returnFullTransactions": True} | options, base)

    def refusal(self, *blocks, base="latest", **options):
        return self.rpc.answer("eth_simulateV1", {"blockStateCalls": blocks} | options, base)["error"]

    def delays(self, *blocks, base="latest"):
        """The seconds from the base to each simulated block, after checking that they form a chain."""
        parent = self.rpc("eth_getBlockByNumber", base, False)
        chain = [parent, *self.simulate(*blocks, base=base)]
        for earlier, later in itertools.pairwise(chain):
            self.assertEqual((later["parentHash"], int(later["number"], 16)), (earlier["hash"], int(earlier["number"], 16) + 1))
        return [time - int(parent["timestamp"], 16) for time in column(chain[1:], "timestamp")]

    def expect_order_errors(self, base, interval):
        parent = self.rpc("eth_getBlockByNumber", base, False)
        number, time = int(parent["number"], 16), int(parent["timestamp"], 16)
        wrong = [block(number=number), block(time=time), block(number=number + 2, time=time + interval), block(number=number + 257)]
        self.assertEqual([self.refusal(each, base=base)["code"] for each in wrong], [-38020, -38021, -38021, -38026])


class OnGenesis(Simulating):
    @classmethod
    def setUpClass(cls):
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, *ONE_NODE)

    def logs(self, simulated, transfers=True):
        """For each call, the index and the source of each log. For a transfer, that is its parties and amount."""
        def source(log):
            if log["address"] != TRANSFERS:
                return log["address"]
            return *("0x" + topic[26:] for topic in log["topics"][1:]), int(log["data"], 16)
        [result] = self.simulate(simulated, traceTransfers=transfers)
        return [{int(log["logIndex"], 16): source(log) for log in call["logs"]} for call in result["calls"]]

    def test_gaps_are_filled_and_bad_sequences_are_refused(self):
        blocks = block(number=2, time=self.rpc.head("timestamp") + 50), {}, block(number=5)
        self.assertEqual(self.delays(*blocks), [12, 50, 62, 74, 86])
        self.assertEqual([(each["calls"], each["transactions"]) for each in self.simulate(*blocks)], [([], [])] * 5)
        self.expect_order_errors("latest", 12)
        self.assertEqual(len(self.simulate(*[{}] * 256)), 256)
        self.assertEqual(self.refusal(*[{}] * 257), {"code": -38026, "message": "too many blocks"})
        self.assertEqual(self.refusal(), {"code": -32602, "message": "empty input"})
        self.assertEqual(self.refusal({}, base="0x1"), {"code": -32000, "message": "header not found"})

    def test_code_sees_simulated_hashes_and_overridden_ones_for_one_block(self):
        code, genesis = returning(GENESIS_HASH, PARENT_HASH), self.rpc.head("hash")
        blocks = self.simulate(running(code, prevRandao=word(5)), running(code, blockHash={"0": word(8), "1": word(9)}), running(code))
        self.assertEqual(outputs(blocks), [[genesis, genesis], [8, 9], [genesis, int(blocks[1]["hash"], 16)]])
        self.assertEqual(outputs(self.simulate(running(code, blockHash={"0": word(8)}), running(code)))[1][0], genesis)
        self.assertEqual(column(blocks, "mixHash"), [5, 0, 0])
        self.assertNotEqual(self.simulate(running(code, prevRandao=word(6)))[0]["hash"], blocks[0]["hash"])

    def test_fee_overrides_last_one_block_and_validation_derives_the_next_fee(self):
        code = returning(PREVRANDAO, BASEFEE, BLOBBASEFEE)
        blocks = self.simulate({}, running(code, random=word(3), baseFee=4, blobBaseFee=5), running(code))
        self.assertEqual((outputs(blocks), column(blocks, "baseFeePerGas")), ([[3, 4, 5], [0, 0, 1]], [0, 4, 0]))
        self.assertEqual(column(self.simulate(block(baseFeePerGas=800), {}, validation=True), "baseFeePerGas"), [800, 700])
        cheap = block({"from": DEV0, "to": STRANGER, "gasPrice": 1}, baseFeePerGas=800)
        self.assertEqual(self.simulate(cheap)[0]["calls"][0]["status"], "0x1")

    def test_the_state_root_follows_the_beacon_root_but_not_empty_overrides(self):
        [plain], [rooted] = self.simulate({}), self.simulate(block(beaconRoot=word(7)))
        self.assertEqual(column([plain, rooted], "parentBeaconBlockRoot"), [0, 7])
        self.assertNotEqual(plain["stateRoot"], rooted["stateRoot"])
        for nothing in ({}, {"stateDiff": {}}):
            self.assertEqual(self.simulate(block(state={POOR: nothing}))[0]["stateRoot"], plain["stateRoot"])

    def test_each_block_collects_its_own_requests_or_fails(self):
        def commitment(*requests):
            return "0x" + hashlib.sha256(b"".join(hashlib.sha256(bytes.fromhex(data)).digest() for data in requests)).hexdigest()
        queues = {WITHDRAWALS: {"code": "0x" + returning(NUMBER)}, CONSOLIDATIONS: {"code": "0x" + returning("6009")}}
        blocks = self.simulate({}, block(state=queues, beaconRoot=word(1)), block(beaconRoot=word(2)))
        expected = [commitment(f"01{number:064x}", f"02{9:064x}") for number in (2, 3)]
        self.assertEqual([each["requestsHash"] for each in blocks], [commitment(), *expected])
        self.assertEqual((column(blocks, "parentBeaconBlockRoot"), len(set(column(blocks, "stateRoot")))), ([0, 1, 2], 3))
        error = self.refusal(block(state={WITHDRAWALS: {"code": "0x" + REVERT}, POOR: {"balance": 1}}))
        self.assertIn(f"{WITHDRAWALS} failed: execution reverted", error["message"].lower())
        self.assertEqual(self.simulate({}), blocks[:1])

    def test_a_precompile_moves_for_one_block_and_stays_warm_at_home(self):
        calls = [{"to": target, "input": word(1)} for target in (IDENTITY, ELSEWHERE)]
        moved = {IDENTITY: {"movePrecompileToAddress": ELSEWHERE, "code": "0x" + returning("6002")}}
        blocks = self.simulate(block(*calls, state=moved), block(*calls, state={IDENTITY: {"balance": 1}}))
        self.assertEqual(outputs(blocks), [[2], [1], [1], []])
        # GAS, then EXTCODESIZE of the address, then the difference to another GAS.
        costs = running(returning(*[f"5a73{target[2:]}3b505a9003" for target in (IDENTITY, ELSEWHERE, ELSEWHERE)]), state=moved)
        for blobs in ({}, {"blobVersionedHashes": [word(1 << 248)], "maxFeePerBlobGas": "0x0"}):
            self.assertEqual(outputs(self.simulate(costs | {"calls": [{"to": CONTRACT} | blobs]})), [[107, 2607, 107]])

    def test_calls_and_simulations_override_precompiles_alike(self):
        move = {"movePrecompileToAddress": ELSEWHERE}
        for state, target, output in [
                ({IDENTITY: {"code": "0x" + returning("6002")}}, IDENTITY, 2), ({IDENTITY: {"balance": 1}}, IDENTITY, 1),
                ({IDENTITY: move, SHA256: move}, ELSEWHERE, 1), ({SHA256: move, IDENTITY: move}, ELSEWHERE, 1)]:
            call = {"to": target, "input": word(1)}
            traced = self.rpc("debug_traceCall", call, "latest", {"stateOverrides": state, "tracer": "callTracer"})["output"]
            found = [words(self.rpc("eth_call", call, "latest", state)), words(traced), *outputs(self.simulate(block(call, state=state)))]
            self.assertEqual(found, [[output]] * 3, state)

    def test_the_difficulty_cannot_be_overridden_after_the_merge(self):
        self.assertEqual(self.refusal({}, block(difficulty=1))["code"], -32602)

    def test_each_bad_precompile_move_has_its_code(self):
        for moves, code in [
                ({POOR: POOR}, -32000), ({POOR: ELSEWHERE, HELPER: ELSEWHERE}, -32000), ({SHA256: SHA256}, -38022),
                ({SHA256: IDENTITY, IDENTITY: ELSEWHERE}, -32000)]:
            state = {source: {"movePrecompileToAddress": target} for source, target in moves.items()}
            self.assertEqual(self.refusal(block(state=state))["code"], code, moves)

    def test_transactions_name_their_block_and_calls_their_gas(self):
        [result] = self.simulate(block(*[{"from": DEV0, "to": POOR, "gasPrice": "0x9", "gas": gas} for gas in (50_000, 90_000)]))
        for index, found in enumerate(result["transactions"]):
            fields = [found[name] for name in ("blockHash", "blockNumber", "blockTimestamp", "transactionIndex", "gasPrice")]
            self.assertEqual(fields, [result["hash"], "0x1", result["timestamp"], hex(index), "0x9"])
        self.assertEqual((int(result["gasUsed"], 16), len(result["transactions"])), (42_000, 2))
        self.assertGreater(int(result["size"], 16), 500)
        floor, refund = self.simulate(block({"to": POOR, "input": "0x" + "01" * 100}), running("60008055", {"state": {word(0): word(1)}}))
        calls = result["calls"] + floor["calls"] + refund["calls"]
        self.assertEqual(column(calls, "maxUsedGas"), [21_000, 21_000, 25_000, 26_006])
        self.assertEqual(column(calls, "gasUsed"), [21_000, 21_000, 25_000, 26_006 - 4_800])

    def test_calls_share_the_gas_of_their_block(self):
        [result] = self.simulate(running(LOOP, gasLimit=60_000) | {"calls": [{"to": POOR}, {"to": CONTRACT}]})
        self.assertEqual(column([*result["calls"], result], "gasUsed"), [21_000, 39_000, 60_000])
        self.assertEqual([call.get("error") for call in result["calls"]], [None, {"code": -32015, "message": "out of gas"}])
        self.assertEqual(self.refusal(block({"to": POOR}, {"to": POOR, "gas": 60_000}, gasLimit=60_000))["code"], -38015)

    def test_creations_return_their_code_or_their_failure(self):
        inputs = returning("6007"), "60076000526020" + "6000fd", "fe"
        [result] = self.simulate(block({}, {"from": POOR}, *[{"input": "0x" + code} for code in inputs]))
        self.assertEqual((column(result["calls"], "status"), outputs([result])), ([1, 1, 1, 0, 0], [[], [], [7], [], []]))
        self.assertEqual([found["to"] for found in result["transactions"]], [None] * 5)
        reverted, halted = (call["error"] for call in result["calls"][3:])
        self.assertEqual((reverted["code"], reverted["data"], halted["code"]), (3, word(7), -32015))
        self.assertRegex(halted["message"], "^vm execution error: ")

    def test_every_movement_of_value_is_logged_on_request(self):
        funded = {"balance": "0x5"}
        relay = running(calling(POOR, 2)) | {"calls": [{"from": DEV0, "to": CONTRACT, "value": "0x3"}]}
        self.assertEqual(self.logs(relay), [{0: (DEV0, CONTRACT, 3), 1: (CONTRACT, POOR, 2)}])
        self.assertEqual(self.logs(relay, transfers=False), [{}])
        self.assertEqual(column(self.simulate(relay, traceTransfers=True), "logsBloom"), [0])
        self.assertEqual(self.logs(running(calling(POOR, 2, opcode="f2") + LOG, funded)), [{0: CONTRACT}])
        for create in ("6000806004f0", "600080806004f5"):
            [(sender, child, amount)] = self.logs(running(create, funded))[0].values()
            self.assertEqual((sender, int(child, 16) > 0, amount), (CONTRACT, True, 4))
        heir = running(LOG + calling(HELPER) + LOG, state={HELPER: funded | {"code": f"0x73{POOR[2:]}ff"}})
        self.assertEqual(self.logs(heir), [{0: CONTRACT, 1: (HELPER, POOR, 5), 2: CONTRACT}])

    def test_reverted_logs_use_no_index(self):
        for transfers in (False, True):
            for code in (LOG + LOG + REVERT, "a0"):
                nested = running(LOG + calling(HELPER) + LOG, state={HELPER: {"code": "0x" + code}})
                self.assertEqual(self.logs(nested, transfers), [{0: CONTRACT, 1: CONTRACT}])
        payment = {"from": DEV0, "to": CONTRACT, "value": "0x1"}
        self.assertEqual(self.logs(running("5b") | {"calls": [payment | {"gas": 21_000}, payment]}), [{}, {0: (DEV0, CONTRACT, 1)}])
        self.assertEqual(self.logs(running(LOG) | {"calls": [payment] * 2}, transfers=False), [{0: CONTRACT}, {1: CONTRACT}])
        self.assertEqual(self.logs(running("6000806001f0" + LOG, {"balance": "0x1", "nonce": hex(NONCE_MAX)})), [{0: CONTRACT}])

    def test_a_real_log_from_the_address_of_transfers_stays_in_the_receipt(self):
        imitation = block({"to": TRANSFERS}, state={TRANSFERS: {"code": f"0x7f{TRANSFER_TOPIC}600080a1"}})
        [traced] = self.simulate(imitation, traceTransfers=True)
        self.assertEqual([traced], self.simulate(imitation))
        self.assertEqual((len(traced["calls"][0]["logs"]), int(traced["logsBloom"], 16) > 0), (1, True))

    def test_nonces_come_from_the_state(self):
        call = {"from": POOR, "to": STRANGER}
        for nonces in ([3, 4], [NONCE_MAX - 2, NONCE_MAX - 1]):
            state = {POOR: {"nonce": hex(nonces[0]), "code": "0x5b"}}
            [result] = self.simulate(block(call, call, state=state, baseFeePerGas=0), validation=nonces[0] == 3)
            self.assertEqual((column(result["transactions"], "nonce"), column(result["calls"], "status")), (nonces, [1, 1]))
        for last in (call, {"from": POOR}):
            self.assertEqual(self.refusal(block(call, call, last, state=state))["code"], -32603)

    def test_each_invalid_call_has_its_code(self):
        for fields, nonce, fee, code in [
                ({"nonce": 4}, 5, 0, -38010), ({"nonce": 6}, 5, 0, -38011), ({}, NONCE_MAX, 0, -32603),
                ({"maxFeePerGas": 0}, 0, 1, -38012), ({"gas": 0}, 0, 0, -38013), ({"value": 1}, 0, 0, -38014)]:
            invalid = block({"from": POOR, "to": STRANGER} | fields, state={POOR: {"nonce": hex(nonce)}}, baseFeePerGas=fee)
            self.assertEqual(self.refusal(invalid, validation=code not in (-38013, -38014))["code"], code)


class WithOptions(Simulating):
    def test_the_base_may_be_old_or_pending_and_gas_has_a_budget(self):
        rpc = self.start("--no-mining", "--gas-limit", "80000000", "--base-fee", "0")
        rpc("evm_mine")
        self.assertEqual(self.delays({}, base="0x0"), [12])
        rpc("anvil_setBlockTimestampInterval", 9)
        rpc.pay()
        self.assertEqual(self.delays({}, base="pending"), [9])
        balance = running(returning(f"73{STRANGER[2:]}31"))
        self.assertEqual([outputs(self.simulate(balance, base=base)) for base in ("latest", "pending")], [[[0]], [[1]]])
        blocks = self.simulate(running(REVERT), block({"to": POOR}), validation=True)
        self.assertEqual(column([each["transactions"][0] for each in blocks], "gas"), [50_000_000, 50_000_000 - 21_006])

    def test_blocks_follow_the_timestamp_interval_or_else_the_mining_interval(self):
        for mixed in ([], ["--mixed-mining"]):
            rpc = self.start("--block-time", "4.5", *mixed)
            self.assertEqual(self.delays({}, {}, base="0x0"), [5, 10])
            rpc("anvil_setBlockTimestampInterval", 9)
            self.assertEqual(self.delays({}, {}, base="0x0"), [9, 18])
            self.assertTrue(rpc("anvil_removeBlockTimestampInterval"))
            rpc("anvil_setIntervalMining", 20)
            self.assertEqual(self.delays({}, base="0x0"), [20])

    def test_an_empty_block_changes_no_state_before_cancun(self):
        rpc = self.start("--hardfork", "shanghai")
        [empty] = self.simulate({})
        self.assertEqual(int(empty["stateRoot"], 16), rpc.head("stateRoot"))
        self.assertEqual((empty["withdrawals"], empty["withdrawalsRoot"]), ([], empty["transactionsRoot"]))
        rpc("anvil_setCode", CONTRACT, "0x33ff")
        rpc("eth_sendTransactionSync", {"to": CONTRACT})
        rpc("anvil_setStorageAt", CONTRACT, "0x3", word(4))
        payment = block({"from": DEV0, "to": CONTRACT, "value": "0x1"})
        [at_once], [before, later] = (column(self.simulate(*blocks), "stateRoot") for blocks in ([payment], [{}, payment]))
        self.assertEqual((at_once == later, before == later), (True, False))

    def test_london_has_difficulty_and_destroys_storage(self):
        rpc, code = self.start("--hardfork", "london", "--base-fee", "0"), returning(GASLIMIT, COINBASE, PREVRANDAO)
        blocks = self.simulate(running(code, gasLimit=99_000, feeRecipient=POOR, difficulty=6), running(code))
        headers = [[int(each[name], 16) for name in ("gasLimit", "miner", "difficulty")] for each in blocks]
        self.assertEqual(outputs(blocks) + headers, [[99_000, int(POOR, 16), 6]] * 4)
        rpc("anvil_setCode", CONTRACT, "0x33ff")
        rpc("anvil_setStorageAt", CONTRACT, "0x0", word(4))
        rpc("evm_mine")
        kept, cleared = (
            self.simulate(block({"to": CONTRACT}), running(returning(SLOT_ZERO), account), validation=True) for account in ({}, {"state": {}}))
        self.assertEqual((outputs(kept), kept), ([[], [0]], cleared))

    def test_berlin_has_no_base_fee(self):
        self.start("--hardfork", "berlin")
        self.assertEqual(["baseFeePerGas" in each for each in self.simulate({}, {}, validation=True)], [False, False])


class TwoBranches:
    """An origin that still serves one block of a discarded branch by its hash."""

    def __init__(self, canonical, discarded):
        self.canonical, self.discarded, self.orphan = canonical, discarded, discarded("eth_getBlockByNumber", "0x1", False)

    def answer(self, method, *parameters):
        return (self.discarded if self.orphan["hash"] in parameters else self.canonical).answer(method, *parameters)


class OnFork(Simulating, WithCache):
    def test_the_origin_simulates_on_its_blocks_with_the_interval_of_the_fork(self):
        origin, discarded = self.start("--timestamp", "5000", "--slots-in-an-epoch", "1"), self.start("--timestamp", "9000")
        origin("anvil_setCode", CONTRACT, "0x" + returning(PARENT_HASH, PREVRANDAO))
        origin("anvil_mine", 6, 1)
        discarded("evm_mine")
        branches = TwoBranches(origin, discarded)
        proxy = Proxy(branches)
        self.addCleanup(proxy.close)
        rpc = self.start("--fork-url", f"{proxy.url}@3", "--slots-in-an-epoch", "1")
        payments = [{"from": DEV0, "to": target, "value": "0x1"} for target in (POOR, HELPER)]
        blocks = self.simulate(block(*payments, {"to": CONTRACT}), block({"to": CONTRACT}))
        self.assertEqual(outputs(blocks), [[], [], [rpc.head("hash"), 0], [int(blocks[0]["hash"], 16), 0]])
        self.assertEqual(column(blocks, "difficulty") + column(blocks, "mixHash"), [0] * 4)
        self.assertFalse([call for call in proxy.calls if "eth_simulateV1" in call])
        rpc("anvil_setBlockTimestampInterval", 9)
        rpc("eth_getBlockByHash", branches.orphan["hash"], False)
        self.assertEqual(self.delays(block(number=4), base="0x1"), [9, 18, 27])
        [child] = self.simulate({}, base={"blockHash": branches.orphan["hash"]})
        self.assertEqual(int(child["timestamp"], 16), int(branches.orphan["timestamp"], 16) + 9)
        self.expect_order_errors("0x1", 9)
        self.assertEqual(column(self.simulate({}, base="safe"), "number"), [3])
        self.assertEqual(outputs(self.simulate(block({"to": CONTRACT}, blockHash={"1": word(8)}), base="0x1")), [[8, 0]])
