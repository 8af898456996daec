"""Tests the trace_ and debug_ methods in anvil's place, also on a fork."""

import gzip
import json
import urllib.request

from drop_in.tracing_cases import (
    DELEGATECALL,
    DESTRUCTOR,
    REGISTER,
    STATICCALL,
    UNKNOWN,
    SharedNode,
    calling,
    deploy,
    deploying,
    new_address,
    send,
    start,
)
from support.client import DEADLINE, word
from support.constants import DEV0, DEV1
from support.paths import temporary_folder

ALL_TYPES = ["trace", "stateDiff", "vmTrace"]
IDENTITY = f"0x{4:040x}"
CALLS = {"tracer": "callTracer"}


def transfer(action):
    return action["from"], action["to"], action["value"]


def changed(old, new):
    return {"*": {"from": old, "to": new}}


def balance_change(old, new):
    return {"balance": changed(hex(old), hex(new)), "nonce": "=", "code": "=", "storage": {}}


def whole(sign, balance, nonce, code):
    """The state diff of an account that is added or deleted."""
    return {"balance": {sign: hex(balance)}, "nonce": {sign: hex(nonce)}, "code": {sign: code}, "storage": {}}


def state_diff(rpc, **call):
    return rpc("trace_call", {"from": DEV0, **call}, ["stateDiff"], "latest")["stateDiff"]


def call_tracer(**config):
    return {**CALLS, "tracerConfig": config}


class Lists(SharedNode):
    def test_a_call_is_found_by_transaction_block_and_path(self):
        rpc, leaf = self.rpc, self.install("00")
        root = self.install(calling(leaf), calling(self.install(calling(leaf))))
        sent = self.send(to=root, value="0x9")
        traces = rpc("trace_transaction", sent)
        self.assertEqual(transfer(traces[0]["action"]), (DEV0, root, "0x9"))
        self.assertEqual([trace["traceAddress"] for trace in traces], [[], [0], [1], [1, 0]])
        self.assertEqual(rpc("trace_block", "latest"), traces)
        self.assertEqual([rpc("trace_get", sent, list(map(hex, trace["traceAddress"]))) for trace in traces], traces)
        for path in [["0x2"], ["0x0", "0x0"], ["0x1", "0x1"], ["0x1", "0x0", "0x0"]]:
            self.assertIsNone(rpc("trace_get", sent, path))

    def test_inner_calls_of_precompiles_are_listed_only_with_a_value(self):
        rpc, other = self.rpc, new_address()
        delegator, both = self.install(calling(IDENTITY, DELEGATECALL)), self.install(calling(IDENTITY), calling(other))
        for target, value, inner in [
            (IDENTITY, 0, []), (self.install(calling(IDENTITY, value=2)), 2, [IDENTITY]), (delegator, 2, [IDENTITY]),
            (delegator, 0, []), (both, 0, [other]),
        ]:
            sent = self.send(to=target, value=hex(value))
            traces, replayed = rpc("trace_transaction", sent), rpc("trace_replayTransaction", sent, ["trace"])["trace"]
            self.assertEqual([trace["action"]["to"] for trace in traces], [target, *inner])
            self.assertEqual((traces[0]["subtraces"], traces[-1]["traceAddress"]), (len(inner), [0] * len(inner)))
            self.assertEqual([{key: trace[key] for key in replayed[0]} for trace in traces], replayed)
            self.assertEqual(rpc("trace_block", "latest"), traces)
        self.assertEqual([call["to"] for call in rpc("debug_traceTransaction", sent, CALLS)["calls"]], [IDENTITY, other])

    def test_a_filter_starts_at_the_latest_block(self):
        rpc, first, friend = self.rpc, self.rpc.head("number") + 1, new_address()
        contract = deploy(rpc, DESTRUCTOR)
        for sender, recipient in [(DEV0, contract), (DEV1, friend), (DEV1, DEV0)]:
            self.send(**{"from": sender, "to": recipient})
        for fields, blocks in [
            ({"fromBlock": None}, [3]), ({}, [0, 1, 1, 2, 3]), ({"after": 2, "count": 2}, [1, 2]), ({"toBlock": hex(first)}, [0]),
            ({"fromAddress": [DEV1], "toAddress": [friend], "mode": "intersection"}, [2]),
            ({"fromAddress": [DEV0, contract], "toAddress": [], "mode": "union"}, [0, 1, 1]),
        ]:
            traces = rpc("trace_filter", {"fromBlock": hex(first), **fields})
            self.assertEqual([trace["blockNumber"] - first for trace in traces], blocks, fields)
        self.assert_error(-32602, "is after toBlock", "trace_filter", {"toBlock": hex(first)})

    def test_a_filter_can_name_its_block_by_hash(self):
        block = {"blockHash": self.mine_together(*[{"to": DEV1}] * 3)[0]["blockHash"]}
        traces = self.rpc("trace_block", "latest")
        self.send(to=DEV1)
        for fields, expected in [({"fromBlock": None}, traces), ({"after": 1, "count": 1}, traces[1:2]), ({"toAddress": [DEV0]}, [])]:
            self.assertEqual(self.rpc("trace_filter", block | fields), expected)
        for bound in ("fromBlock", "toBlock"):
            self.assert_error(-32602, "blockHash", "trace_filter", block | {bound: "0x1"})

    def test_unknown_blocks_and_transactions_give_null_or_an_error(self):
        future = hex(self.rpc.head("number") + 1)
        for request in [
            ("trace_transaction", UNKNOWN), ("trace_get", UNKNOWN, []), ("trace_replayTransaction", UNKNOWN, ["trace"]),
            ("trace_transactionOpcodeGas", UNKNOWN),
        ]:
            self.assertIsNone(self.rpc(*request), request)
        for request in [
            ("trace_replayBlockTransactions", future, ["trace"]), ("trace_call", {"to": DEV1}, [], future),
            ("trace_call", {"to": DEV1}, [], word(1)), ("trace_callMany", [], future), ("trace_rawTransaction", "0x", [], future),
            ("debug_getRawBlock", future), ("debug_getRawHeader", future), ("trace_filter", {"blockHash": word(1)}),
            ("trace_filter", {"toBlock": future}), ("trace_filter", {"fromBlock": future}),
            ("trace_blockOpcodeGas", future), ("debug_traceBlockByNumber", future), ("debug_accountInfoAt", future, 0, DEV0),
        ]:
            self.assert_error(-32001, "not found", *request)
        self.assert_error(-32001, "transaction not found", "debug_traceTransaction", UNKNOWN, {})
        self.assert_error(-32001, "transaction not found", "debug_traceTransaction", word(1), CALLS)
        self.assertEqual(self.rpc("debug_traceTransaction", UNKNOWN, CALLS)["structLogs"], [], "titanoboa's probe")
        self.assert_error(-32602, "pending", "trace_block", "pending")
        self.assert_error(-32602, "pending", "trace_replayBlockTransactions", "pending", ["trace"])
        self.assert_error(-32000, "genesis", "debug_traceBlockByNumber", "0x0", CALLS)

    def test_the_pending_block_is_traced_as_the_latest(self):
        self.assertEqual(start(self.addCleanup)("debug_traceBlockByNumber", "pending", CALLS), [])
        sent = self.send(to=DEV1)
        [trace] = self.rpc("debug_traceBlockByNumber", "pending", CALLS)
        self.assertEqual((trace["txHash"], trace["result"]["to"]), (sent, DEV1))

    def test_future_blocks_and_numeric_indices_are_refused(self):
        sent = self.send(to=DEV1)
        requests = [("trace_block", "0xffff"), ("trace_get", sent, [0]), ("trace_get", sent, ["0x0"])]
        self.assertEqual([self.rpc.error_code(*request) for request in requests], [-32001, -32602, None])


class Replays(SharedNode):
    def signed(self, sender, **fields):
        fees = {"gas": hex(21_000), "maxFeePerGas": hex(10**10), "maxPriorityFeePerGas": hex(10**9)}
        return self.rpc("eth_signTransaction", {"from": sender, **fees, **fields})

    def test_a_call_returns_what_was_requested_and_changes_nothing(self):
        rpc, before = self.rpc, int(self.rpc("eth_getBalance", DEV1), 16)
        result = rpc("trace_call", {"from": DEV0, "to": DEV1, "value": "0x5"}, ALL_TYPES, "latest")
        self.assertEqual(transfer(result["trace"][0]["action"]), (DEV0, DEV1, "0x5"))
        self.assertEqual(result["stateDiff"][DEV1], balance_change(before, before + 5))
        self.assertEqual((result["vmTrace"], rpc("eth_getBalance", DEV1)), ({"code": "0x", "ops": []}, hex(before)))
        nothing = {"output": "0x00", "trace": [], "stateDiff": None, "vmTrace": None}
        self.assertEqual(rpc("trace_call", {"from": DEV0, "data": deploying("0x00")}, []), nothing)

    def test_a_state_diff_tells_new_changed_and_deleted_accounts_apart(self):
        rpc, fresh = self.rpc, new_address()
        self.assertEqual(state_diff(rpc, to=fresh, value="0x5")[fresh], whole("+", 5, 0, "0x"))
        self.assertNotIn(fresh, state_diff(rpc, to=fresh))
        creation, destruction = rpc("trace_call", {"from": DEV0, "data": DESTRUCTOR}, ["trace"])["trace"]
        self.assertEqual(destruction["type"], "suicide")
        created = creation["result"]["address"]
        for code in ["0x", "0x5b"]:
            self.assertEqual(state_diff(rpc, data=deploying(code))[created], whole("+", 0, 1, code))
        self.assertEqual(list(state_diff(rpc, data=DESTRUCTOR)), [DEV0])
        self.send(**{"from": DEV1, "to": created, "value": "0x5"})
        self.assertEqual(state_diff(rpc, data=DESTRUCTOR)[created], whole("-", 5, 0, "0x"))
        # Stores 9 in slot 0, and deploys one zero byte.
        self.assertEqual(state_diff(rpc, data="0x60095f5560015ff3")[created], {
            "balance": "=", "nonce": changed("0x0", "0x1"), "code": changed("0x", "0x00"),
            "storage": {word(0): changed(word(0), word(9))}})
        self.send(to=DEV1)  # Later deployments get an address without a balance.

    def test_a_self_destruct_deletes_an_old_account_only_before_cancun(self):
        for fork, expected in [("shanghai", whole("-", 5, 0, DESTRUCTOR)), ("cancun", balance_change(5, 0))]:
            rpc, contract = start(self.addCleanup, "--hardfork", fork), new_address()
            rpc("anvil_setCode", contract, DESTRUCTOR)
            rpc("anvil_setBalance", contract, "0x5")
            rpc("anvil_setStorageAt", contract, "0x0", word(9))
            self.assertEqual(state_diff(rpc, to=contract)[contract], expected)
            traces = rpc("trace_transaction", send(rpc, to=contract)["transactionHash"])
            self.assertEqual([trace["type"] for trace in traces], ["call", "suicide"])

    def test_each_of_many_calls_sees_the_earlier_ones(self):
        rpc, register, fresh = self.rpc, self.install(REGISTER), new_address()
        height = self.install("433d5260203df3")  # Returns the block number.
        calls = [{"to": register, "data": word(number)} for number in (4, 0, 6)] + [{"to": height}]
        calls += [{"to": fresh, "value": 5}] * 2 + [{"data": deploying("0x5b")}] * 2
        results = rpc("trace_callMany", [[{"from": DEV0, **call}, ALL_TYPES] for call in calls])
        self.assertEqual([result["output"] for result in results[:4]], [word(0), "0x", word(4), word(rpc.head("number"))])
        self.assertEqual([result["stateDiff"][fresh] for result in results[4:6]], [whole("+", 5, 0, "0x"), balance_change(5, 10)])
        self.assertEqual(len({result["trace"][0]["result"]["address"] for result in results[6:]}), 2)
        self.assertEqual(rpc("eth_getStorageAt", register, "0x0"), word(0))
        self.assertEqual(rpc("trace_callMany", [[{"to": height}, []]], "pending")[0]["output"], word(rpc.head("number") + 1))
        self.assert_error(-32602, "pairs", "trace_callMany", [calls[0]])
        self.assert_error(-32602, "simulatedCallsMax", "trace_callMany", [[{}, []]] * 5_001)

    def test_a_signed_transaction_is_validated_but_not_sent(self):
        rpc, sender, fresh = self.rpc, self.rpc("eth_accounts")[5].lower(), new_address()
        raw, before = self.signed(sender, to=fresh, value="0x5"), rpc("eth_getAccountInfo", sender)
        result = rpc("trace_rawTransaction", raw, ALL_TYPES)
        self.assertEqual(transfer(result["trace"][0]["action"]), (sender, fresh, "0x5"))
        self.assertEqual((result["stateDiff"][fresh], result["vmTrace"]["ops"]), (whole("+", 5, 0, "0x"), []))
        self.assertEqual((rpc("eth_getAccountInfo", sender, "pending"), rpc("eth_getBalance", fresh)), (before, "0x0"))
        rpc("anvil_setCode", sender, "0xef0100" + DEV1[2:])
        self.assertEqual(len(rpc("trace_rawTransaction", raw, ["trace"])["trace"]), 1)
        rpc("anvil_setCode", sender, "0x5b")
        self.assert_error(-32003, "sender not an eoa", "trace_rawTransaction", raw, [])
        self.assertEqual(rpc("eth_sendRawTransactionSync", raw)["status"], "0x1")
        rpc("anvil_setCode", sender, "0x")
        self.assert_error(-32003, "nonce too low", "trace_rawTransaction", raw, [])
        self.assertIsNotNone(rpc.error_code("trace_rawTransaction", raw[:-2], []))

    def test_a_transaction_is_replayed_after_the_earlier_ones_of_its_block(self):
        rpc, register, fresh = self.rpc, self.install(REGISTER), new_address()
        rpc("anvil_setStorageAt", register, "0x0", word(2))
        receipts = self.mine_together(
            *[{"to": register, "data": word(number)} for number in (4, 0, 6)], *[{"to": fresh, "value": "0x5"}] * 2,
            {"data": deploying("0x5b")})
        hashes = [receipt["transactionHash"] for receipt in receipts]
        for types in [[], *([name] for name in ALL_TYPES), ALL_TYPES]:
            results = rpc("trace_replayBlockTransactions", "latest", types)
            self.assertEqual(results, [rpc("trace_replayTransaction", sent, types) for sent in hashes])
            self.assertEqual([result["output"] for result in results[:3]], [word(2), "0x", word(4)])
            self.assertEqual([name for name in ALL_TYPES if results[3][name]], types)
        self.assertEqual([result["transactionHash"] for result in results], hashes)
        self.assertEqual(results[1]["trace"][0]["error"], "Reverted")
        self.assertEqual(results[2]["stateDiff"][register]["storage"], {word(0): changed(word(4), word(6))})
        self.assertEqual(transfer(results[3]["trace"][0]["action"]), (DEV0, fresh, "0x5"))
        self.assertEqual([result["stateDiff"][fresh] for result in results[3:5]], [whole("+", 5, 0, "0x"), balance_change(5, 10)])
        self.assertEqual(results[5]["stateDiff"][receipts[5]["contractAddress"]], whole("+", 0, 1, "0x5b"))
        self.assertEqual(rpc("eth_getStorageAt", register, "0x0"), word(6))

    def test_a_vm_trace_rebuilds_the_states_of_the_struct_logger(self):
        register = self.install(REGISTER)
        # The first part creates a contract from PUSH0, and the last one reads the register into memory, swaps and halts.
        root = self.install(
            "605f5f5360015f5ff0", calling(register), calling(register, STATICCALL).replace("5afa", "610ffffa"), calling(IDENTITY),
            f"60206040365f5f73{register[2:]}5af1", "90608051fe")
        call = {"to": root, "data": word(7), "gas": hex(300_000)}
        steps = self.rpc("debug_traceCall", call, "latest", {"enableMemory": True})["structLogs"]
        frames, stores, failures = [], [], []

        def check(frame):
            frames.append(frame["code"])
            memory, last = bytearray(256), None
            for operation in frame["ops"]:
                step = steps.pop(0)
                self.assertEqual((operation["pc"], operation["op"]), (step["pc"], step["op"]))
                self.assertEqual(memory.hex(), "".join(line[2:] for line in step["memory"]).ljust(512, "0"))
                if step["op"] != "CREATE":
                    self.assertEqual(operation["cost"], step["gasCost"])
                if last:
                    self.assertEqual((last["used"], last["push"]), (step["gas"], step["stack"][::-1][:len(last["push"])][::-1]))
                if operation["sub"]:
                    check(operation["sub"])
                if not (last := operation["ex"]):
                    failures.append(step["op"])
                    continue
                if count := {"PUSH0": 1, "CALL": 1, "DUP1": 2, "SWAP1": 2}.get(step["op"]):
                    self.assertEqual(len(last["push"]), count)
                if last["mem"]:
                    data = bytes.fromhex(last["mem"]["data"][2:])
                    memory[last["mem"]["off"]:last["mem"]["off"] + len(data)] = data
                if last["store"]:
                    stores.append(last["store"])

        check(self.rpc("trace_call", call, ["vmTrace"])["vmTrace"])
        self.assertEqual(frames[1:], ["0x5f", REGISTER, REGISTER, "0x", REGISTER])
        self.assertEqual((steps, failures, stores), ([], ["SSTORE", "INVALID"], [{"key": "0x0", "val": "0x7"}] * 2))

    def test_a_vm_trace_may_be_deep_but_its_size_is_limited(self):
        # Copies 64 KiB to memory in a loop.
        self.assert_error(-32003, "traceBytesMax", "trace_call", {"to": self.install("5b61ffff5f5f375f56")}, ["vmTrace"])
        # Calls itself until the gas runs out. The result is too deep for Python's parser.
        call = {"to": self.install("5f5f5f5f305af4")}
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "trace_call", "params": [call, ["vmTrace"]]}).encode()
        request = urllib.request.Request(self.rpc.url, body, {"content-type": "application/json"})
        with urllib.request.urlopen(request, timeout=DEADLINE) as response:
            self.assertGreater(response.read().count(b'"ops"'), 400)

    def test_the_gas_of_the_opcodes_adds_up_to_that_of_the_call(self):
        rpc = self.rpc
        receipt = send(rpc, to=self.install("5f5f5ff0", calling(self.install(REGISTER), value=1) * 2), data=word(3), value="0x2")
        sent = receipt["transactionHash"]
        result = rpc("trace_transactionOpcodeGas", sent)
        self.assertEqual(result["transactionHash"], sent)
        self.assertIn({"opcode": "SSTORE", "count": 2, "gasUsed": 20_100}, result["opcodeGas"])
        total = sum(row["gasUsed"] for row in result["opcodeGas"])
        self.assertEqual(hex(total), rpc("trace_get", sent, [])["result"]["gasUsed"])
        for tag, transactions in [("latest", [result]), ("earliest", [])]:
            block = rpc("eth_getBlockByNumber", tag, False)
            expected = {"blockHash": block["hash"], "blockNumber": int(block["number"], 16), "transactions": transactions}
            for name in [tag, block["number"], block["hash"], {"blockHash": block["hash"]}]:
                self.assertEqual(rpc("trace_blockOpcodeGas", name), expected)


class Debugging(SharedNode):
    def test_calls_transactions_and_blocks_have_the_same_traces(self):
        rpc, register = self.rpc, self.install(REGISTER)
        call = {"from": DEV0, "to": self.install(calling(register)), "data": word(3), "gas": hex(200_000), "value": "0x1"}
        receipts = self.mine_together(call, call)
        hashes, block = [receipt["transactionHash"] for receipt in receipts], receipts[0]["blockHash"]
        names = {"ByNumber": "latest", "ByHash": block, "": rpc("debug_getRawBlock", "latest")}
        for options in [
            {}, {"enableMemory": True, "enableReturnData": True}, {"tracer": "noopTracer"}, CALLS, call_tracer(withLog=True),
            call_tracer(onlyTopCall=True), call_tracer(onlyTopLevelCall=True),
        ]:
            traces = [{"txHash": sent, "result": rpc("debug_traceTransaction", sent, options)} for sent in hashes]
            self.assertEqual(rpc("debug_traceCall", call, "latest", options), traces[1]["result"])
            for suffix, name in names.items():
                self.assertEqual(rpc(f"debug_traceBlock{suffix}", name, options), traces)
        message = rpc.answer("debug_traceTransaction", hashes[0], call_tracer(withLog=1))["error"]["message"]
        for suffix, name in names.items():
            errors = rpc(f"debug_traceBlock{suffix}", name, call_tracer(withLog=1))
            self.assertEqual(errors, [{"txHash": sent, "error": message} for sent in hashes])
        frame = rpc("debug_traceTransaction", hashes[1], call_tracer(withLog=True))
        self.assertEqual((transfer(frame), frame["gasUsed"]), (transfer(call), receipts[1]["gasUsed"]))
        self.assertEqual([(inner["to"], len(inner["logs"])) for inner in frame["calls"]], [(register, 1)])
        self.assertEqual(len(rpc("debug_traceCall", {**call, "to": register}, "latest", call_tracer(withLog=True))["logs"]), 1)
        for flag in ["onlyTopCall", "onlyTopLevelCall"]:
            self.assertNotIn("calls", rpc("debug_traceTransaction", hashes[1], call_tracer(**{flag: True})))

    def test_steps_have_memory_whenever_it_is_requested(self):
        _, receipt = self.mine_together({"to": DEV1}, {"data": "0x60095f5200"})
        for wanted, memories in [(False, [None] * 4), (True, [[], [], [], [word(9)]])]:
            trace = self.rpc("debug_traceTransaction", receipt["transactionHash"], {"enableMemory": wanted})
            self.assertEqual((hex(trace["gas"]), trace["failed"]), (receipt["gasUsed"], False))
            self.assertEqual([step.get("memory") for step in trace["structLogs"]], memories)
            self.assertEqual([(step["pc"], step["op"], step["stack"]) for step in trace["structLogs"]], [
                (0, "PUSH1", []), (2, "PUSH0", ["0x9"]), (3, "MSTORE", ["0x9", "0x0"]), (4, "STOP", [])])
        self.assertIs(self.rpc("debug_traceCall", {"to": self.install(DESTRUCTOR)}, "latest", {})["failed"], False)

    def test_a_prestate_has_what_was_read_and_the_proposer(self):
        rpc, sender, register = self.rpc, self.rpc("eth_accounts")[6].lower(), deploy(self.rpc, REGISTER)
        self.send(to=register, data=word(2))
        rpc("anvil_addBalance", sender, hex(2**256 - 1))
        call, options = {"from": sender, "to": register, "data": word(3)}, {"tracer": "prestateTracer"}
        before = rpc("debug_traceCall", call, "latest", options)
        self.assertEqual(rpc("debug_traceTransaction", self.send(**call), options), before)
        self.assertEqual(set(before), {sender, register, rpc("eth_getBlockByNumber", "latest", False)["miner"]})
        self.assertEqual(before[sender], {"balance": hex(2**256 - 1)})
        self.assertEqual((before[register]["nonce"], before[register]["storage"]), (1, {word(0): word(2)}))

    def test_the_state_in_the_middle_of_a_block_can_be_read(self):
        rpc, register = self.rpc, self.install(REGISTER)
        receipt, *_ = self.mine_together(*[{"to": register, "data": word(number), "value": "0x1"} for number in (1, 2, 3)])
        call = {"to": register, "data": word(9)}
        for block in [receipt["blockNumber"], {"blockHash": receipt["blockHash"]}]:
            for index in range(3):
                self.assertEqual(rpc("debug_traceCall", call, block, {"txIndex": hex(index)})["returnValue"], word(index))
                account = rpc("debug_accountInfoAt", block, hex(index), register)
                self.assertEqual(account, {"balance": hex(index + 1), "nonce": "0x0", "code": REGISTER})
        # The new code returns its balance.
        overrides = {"stateOverrides": {register: {"balance": "0x08", "code": "0x473d5260203df3"}}}
        for position in [{}, {"txIndex": 2}]:
            self.assertEqual(rpc("debug_traceCall", call, "latest", overrides | position)["returnValue"], word(8))
        self.assert_error(-32602, "out of bounds", "debug_traceCall", call, "latest", {"txIndex": 3})
        self.assert_error(-32602, "pending", "debug_traceCall", call, "pending", {"txIndex": 0})
        self.assert_error(-32602, "out of bounds", "debug_accountInfoAt", "latest", 3, register)


class StateFiles(SharedNode):
    def test_loaded_blocks_keep_their_calls_but_cannot_be_replayed(self):
        sent = self.send(to=self.install(calling(IDENTITY), calling(self.install(DESTRUCTOR))), value="0x1")
        file = temporary_folder(self.addCleanup) / "state.json"
        file.write_bytes(gzip.decompress(bytes.fromhex(self.rpc("anvil_dumpState")[2:])))
        loaded = start(self.addCleanup, "--load-state", file)
        for request in [("trace_transaction", sent), ("trace_filter", {"fromBlock": "0x0"}), ("ots_getInternalOperations", sent)]:
            self.assertEqual(loaded(*request), self.rpc(*request))
        height = self.rpc.head("number")
        error = {"code": -32000, "message": f"historical state needed to replay block {height} is not available"}
        for request in [
            ("debug_traceTransaction", sent), ("debug_traceTransaction", sent, CALLS), ("trace_transactionOpcodeGas", sent),
            ("trace_replayBlockTransactions", hex(height), ["trace"]),
        ]:
            self.assertEqual(loaded.answer(*request).get("error"), error)
        self.assertEqual(loaded("trace_replayBlockTransactions", "0x0", ["trace"]), [])

    def test_a_replay_that_contradicts_a_loaded_receipt_is_refused(self):
        # It fails unless CLZ exists, which Osaka has introduced.
        receipts = self.mine_together({"to": DEV1}, {"to": self.install("5f1e")}, {"to": DEV1})
        hashes = [receipt["transactionHash"] for receipt in receipts]
        file = temporary_folder(self.addCleanup) / "state.json"
        file.write_bytes(gzip.decompress(bytes.fromhex(self.rpc("anvil_dumpState", True)[2:])))
        loaded = start(self.addCleanup, "--load-state", file, "--hardfork", "prague")
        self.assertEqual([loaded.error_code("debug_traceTransaction", sent) for sent in hashes], [None, -32000, -32000])
        self.assertIn(hashes[1], loaded.answer("trace_replayBlockTransactions", receipts[0]["blockNumber"], [])["error"]["message"])


class Forks(SharedNode):
    @classmethod
    def setUpClass(cls):
        cls.origin = origin = start(cls.addClassCleanup, "--slots-in-an-epoch", "1")
        cls.register = deploy(origin, REGISTER)
        cls.library = deploy(origin, "0x" + calling(DEV1, STATICCALL) + calling(cls.register))
        cls.proxy = deploy(origin, "0x" + calling(cls.library, DELEGATECALL))
        send(origin, to=cls.register, data=word(1), value="0x1")
        cls.pinned = send(origin, to=cls.register, data=word(2), value="0x1")
        cls.rpc = start(cls.addClassCleanup, "--fork-url", origin.url, "--slots-in-an-epoch", "1", "--no-storage-caching")
        send(origin, to=cls.register, data=word(3), value="0x1")

    def setUp(self):
        self.addCleanup(self.rpc, "evm_revert", self.rpc("evm_snapshot"))

    def test_the_origin_answers_up_to_the_pinned_block(self):
        sent, height = self.pinned["transactionHash"], int(self.pinned["blockNumber"], 16)
        call, tags = {"to": self.register, "data": word(9)}, {"latest": hex(height), "safe": hex(height - 1)}
        for request in [
            ("trace_block", "latest"), ("trace_replayBlockTransactions", "latest", ["trace"]), ("trace_blockOpcodeGas", "latest"),
            ("trace_blockOpcodeGas", hex(height)), ("debug_accountInfoAt", hex(height), "0x0", self.register),
            ("debug_traceCall", call, "latest", {"txIndex": "0x0"}), ("trace_call", call, ["stateDiff"], "safe"),
            ("trace_callMany", [[call, []]], "safe"), ("trace_replayTransaction", sent, ["trace"]), ("trace_get", sent, []),
            ("trace_transactionOpcodeGas", sent),
        ]:
            with self.subTest(request[0]):
                expected = self.origin(*[tags.get(str(part), part) for part in request])
                self.assertTrue(expected)
                self.assertEqual(self.rpc(*request), expected)
        for request in [("trace_transaction", UNKNOWN), ("trace_replayTransaction", UNKNOWN, [])]:
            self.assertIsNone(self.rpc(*request))

    def test_a_filter_spans_the_pinned_block(self):
        own = self.rpc("trace_transaction", self.send(to=self.register, data=word(5)))
        for fields in [{}, {"toAddress": [self.register]}, {"fromAddress": [DEV0], "after": 2}]:
            earlier = self.origin("trace_filter", {"fromBlock": "0x0", "toBlock": self.pinned["blockNumber"], **fields})
            self.assertEqual(self.rpc("trace_filter", {"fromBlock": "0x0", **fields}), earlier + own)
        # The origin has a block after the pinned one too.
        hashes = [self.origin("eth_getBlockByNumber", hex(height), False)["hash"] for height in (4, 5, 6)]
        self.assertEqual([self.rpc("trace_filter", {"blockHash": block}) for block in hashes[:2]], [self.origin("trace_block", height) for height in (4, 5)])
        self.assert_error(-32001, "not found", "trace_filter", {"blockHash": hashes[2]})

    def test_later_blocks_are_traced_on_the_state_of_the_origin(self):
        rpc, fresh = self.rpc, new_address()
        self.assertEqual(state_diff(rpc, to=fresh, value="0x5")[fresh], whole("+", 5, 0, "0x"))
        self.send(to=fresh, value=hex(10**18))
        self.assertEqual(rpc("debug_accountInfoAt", "latest", 0, self.register), {"balance": "0x2", "nonce": "0x1", "code": REGISTER})
        for options in [{"txIndex": 0}, {}]:
            self.assertEqual(rpc("debug_traceCall", {"to": self.register, "data": word(9)}, "latest", options)["returnValue"], word(2))
        rpc("anvil_impersonateAccount", fresh)
        traces = rpc("trace_transaction", self.send(**{"from": fresh, "to": self.proxy, "data": word(4)}))
        self.assertEqual([(trace["traceAddress"], trace["subtraces"], *transfer(trace["action"])[:2]) for trace in traces], [
            ([], 1, fresh, self.proxy), ([0], 2, self.proxy, self.library), ([0, 0], 0, self.proxy, DEV1),
            ([0, 1], 0, self.proxy, self.register)])
