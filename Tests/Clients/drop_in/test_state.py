"""Tests that state files and dumps keep a chain's history, and that the chain continues from them."""

import json
import os
import time
from concurrent.futures import ThreadPoolExecutor

from drop_in.state_files import CALLER, PROBE, WithFile, block, dump, encoded, history, send
from support.anvil import ONE_NODE, start_anvil
from support.bytecode import STORE, slot_of, store
from support.client import DEADLINE, Client, wait_until, word
from support.constants import CONTRACT, DEV0, DEV1, GWEI, STRANGER
from support.origins import WithOrigin
from support.program import run

YEAR = 365 * 86_400
# Passes its call data on to CONTRACT, and returns its own slot 0.
FORWARDER = f"0x365f5f375f5f365f5f73{CONTRACT[2:]}5af1505f545f5260205ff3"


class Restarts(WithFile):
    def test_every_node_serves_the_same_history_after_each_restart(self):
        rpc = self.start()
        rpc("anvil_setCode", CONTRACT, STORE)
        rpc("anvil_setCode", CALLER, FORWARDER)
        rpc("anvil_setBalance", STRANGER, 10**18)
        rpc("anvil_impersonateAccount", STRANGER)
        store(rpc, 1, 5, sender=STRANGER)
        send(rpc, to=CALLER, data=word(2) + word(6)[2:], gasPrice=hex(GWEI), gas="0x30000")
        send(rpc, data="0x5f5ffd", gas="0x30000")
        send(rpc, data="0x33ff")
        klaytn = send(rpc, "klay_sendTransaction", **{"typeInt": 32, "from": DEV1, "key": "0x03c0"})["transactionHash"]
        rpc("anvil_mine", 3_000_000, 12)
        top = rpc.head("number")
        heights = [*range(10), 1_500_000, *range(top - 3, top + 1)]
        for size in (["--port", "0"], ONE_NODE):
            expected, head, typed = history(rpc, heights), block(rpc), rpc("klay_getTransactionReceipt", klaytn)
            self.assertLess(len(self.stop()["blocks"]), 100)
            rpc = self.start("--timestamp", "1000", size=size)
            self.expect_continuation(rpc, head)
            self.expect_block_hash(rpc, top - 100)
            for node in (Client(node["url"]) for node in rpc("testnet_network")["nodes"]):
                wait_until("the node has the head", lambda node=node, rpc=rpc: block(node) == block(rpc))
                self.assertEqual((history(node, heights), node("klay_getTransactionReceipt", klaytn)), (expected, typed))
                self.assertEqual((node("ranger_getFaults"), node("klay_getAccountKey", DEV1)["keyType"]), ([], 3))
            proof = rpc("eth_getProof", CONTRACT, ["0x2"], "latest")
            self.assertEqual((rpc("web3_sha3", proof["accountProof"][0]), proof["storageProof"][0]["value"]), (block(rpc)["stateRoot"], "0x6"))
            heights.append(rpc.head("number"))
        rpc("anvil_reset")
        self.assertEqual((rpc.head("number"), rpc("eth_getCode", CONTRACT), rpc("eth_getTransactionReceipt", klaytn)), (0, "0x", None))

    def test_fees_tags_and_earlier_states_continue(self):
        rpc = self.start("--base-fee", str(GWEI), "--gas-limit", "20000000", "--preserve-historical-states")
        rpc("anvil_setCode", CONTRACT, STORE)
        rpc("anvil_setCode", CALLER, FORWARDER)
        rpc("anvil_setStorageAt", CALLER, 0, 4)
        sent = [store(rpc, 1, value)["transactionHash"] for value in (5, 6)]
        rpc("evm_mine")
        calls = [("eth_baseFee",), ("eth_feeHistory", "0x4", "latest", [50]), ("debug_traceTransaction", sent[1])]
        calls += [("eth_getBlockByNumber", tag, False) for tag in ("earliest", "finalized", "0x0")]
        calls += [("eth_call", {"to": CALLER}, "0x1"), ("eth_getCode", CONTRACT, "0x2")]
        expected = [rpc(*call) for call in calls]
        dump(rpc, True)
        self.assertEqual([rpc(*call) for call in calls], expected)
        self.stop()
        rpc = self.start()
        self.assertEqual(([rpc(*call) for call in calls], [slot_of(rpc, 1, hex(height)) for height in range(4)]), (expected, [0, 5, 6, 6]))
        last = store(rpc, 1, 7)["transactionHash"]
        self.assertEqual((block(rpc)["baseFeePerGas"], rpc.head("gasLimit")), (expected[0], 20_000_000))
        self.stop()
        rpc = self.start()
        self.assertEqual(slot_of(rpc, 1, "0x1"), 5)
        self.assertIn("--preserve-historical-states", rpc.answer("eth_getBalance", DEV0, "0x3")["error"]["message"])
        self.assertIn("needed to replay block 4", rpc.answer("debug_traceTransaction", last)["error"]["message"])

    def test_unknown_fields_and_an_older_format_are_written_back(self):
        rpc = self.start()
        rpc("anvil_setCode", CONTRACT, STORE)
        store(rpc, 1, 5)
        expected, state = history(rpc, [0, 1]), self.stop()
        [item], [entry] = state["blocks"][1]["transactions"], state["transactions"]
        item["transaction"] = {"EIP1559": {name: value for name, value in item["transaction"].items() if name != "type"}}
        state["block"] |= {"coinbase": state["block"].pop("beneficiary"), "gas_limit": hex(30_000_000), "basefee": "0x0"}
        state |= {"best_block_number": "0x1", "blocks": state["blocks"][::-1], "historical_states": {"states": []}}
        system = "0x0000f90827f1c53a10cb7a02335b175320002935"
        state["accounts"][system] = {"nonce": 1, "balance": "0x0", "code": "0x00", "storage": {"0x1": "0x2"}}

        def objects(state):
            return [state, state["block"], state["accounts"][CONTRACT], state["accounts"][system], state["historical_states"]]

        note = {"wide": 2**100, "list": [1.5, None, "é\n"]}
        for target in [*objects(state), state["blocks"][0]["header"], item, entry["info"], entry["receipt"]["logs"][0]]:
            target["note"] = note
        self.file.write_text(json.dumps(state, indent=1))
        self.file.chmod(0o600)
        rpc = self.start()
        self.assertEqual(history(rpc, [0, 1]), expected)
        store(rpc, 2, 6)
        saved = self.stop()
        self.assertEqual([target["note"] for target in objects(saved)], [note] * 5)
        self.assertEqual((saved["blocks"][:2], saved["transactions"][:1]), (state["blocks"], [entry]))
        self.assertEqual((saved["best_block_number"], list(saved["blocks"][2]["transactions"][0]["transaction"])), ("0x2", ["EIP1559"]))
        self.assertEqual((saved["block"].keys(), self.file.stat().st_mode & 0o777), (state["block"].keys(), 0o600))

    def test_a_kill_while_saving_loses_nothing_and_leaves_nothing(self):
        rpc = self.start()
        rpc("anvil_setCode", CONTRACT, STORE)
        store(rpc, 1, 5)
        expected = history(rpc, [0, 1])
        # Writing it takes long enough to be seen.
        self.file.write_text(json.dumps(self.stop() | {"historical_states": [["x" * 2**20]] * 24}))
        self.start("--state-interval", "1")
        draft = self.folder / f"state.json.draft-{self.process.pid}"
        wait_until("a save is under way", lambda: any(draft.exists() for _ in range(20_000)))
        self.process.kill()
        self.process.wait(DEADLINE)
        # The save may have ended just before the signal.
        draft.touch()
        self.assertEqual(history(self.start(), [0, 1]), expected)
        self.assertEqual((len(self.stop()["historical_states"]), list(self.folder.glob("state.json*"))), (24, [self.file]))

    def test_a_refusal_names_its_cause_and_keeps_the_file(self):
        for text, size, cause in [
                ('{\n"accounts": {\n,}}', None, "line 3"), ("{", 3 << 30, "larger than"),
                (json.dumps({"accounts": {}, "best_block_number": 1, "blocks": 7}), None, "blocks: expected an array")]:
            self.file.write_text(text)
            os.truncate(self.file, size or len(text))
            done = run("anvil", *ONE_NODE, "--state", self.file, check=False)
            self.assertEqual((done.returncode, self.file.stat().st_size), (1, size or len(text)))
            self.assertIn(cause, done.stderr)

    def test_the_highest_gas_used_has_a_fee_history(self):
        send(self.start(), to=DEV1)
        state = self.stop()
        state["blocks"][1]["header"]["gasUsed"] = hex(2**64 - 1)
        self.file.write_text(json.dumps(state))
        self.assertEqual(self.start()("eth_feeHistory", "0x1", "0x1", [100])["reward"], [[hex(GWEI)]])

    def test_a_file_without_blocks_gets_a_lasting_head(self):
        blob = {"excess_blob_gas": 10**8, "blob_gasprice": 2**75}
        for environment in [
                {"number": "0x5", "coinbase": STRANGER, "gas_limit": hex(10**7), "basefee": hex(8 * GWEI)},
                {"number": 5, "beneficiary": STRANGER, "gas_limit": 10**7, "basefee": 8 * GWEI, "blob_excess_gas_and_price": blob}]:
            accounts = {CONTRACT: {"nonce": 0, "balance": "0x9", "code": "0x", "storage": {}}}
            self.file.write_text(json.dumps({"block": environment | {"timestamp": "0x7000", "prevrandao": word(3)}, "accounts": accounts}))
            rpc = self.start()
            self.assertEqual([rpc.head(name) for name in ("number", "timestamp", "gasLimit", "mixHash")], [5, 0x7000, 10**7, 3])
            self.expect_continuation(rpc, block(rpc), int(time.time()))
            self.assertEqual((rpc.head("baseFeePerGas"), block(rpc)["miner"], rpc("eth_getBalance", CONTRACT)), (7 * GWEI, STRANGER, "0x9"))
            blocks = [block(rpc, height) for height in range(7)]
            self.assertEqual([one["parentHash"] for one in blocks[1:]], [one["hash"] for one in blocks[:-1]])
            self.stop()
        rpc = self.start()
        self.assertEqual([block(rpc, height) for height in range(7)], blocks)


class DuringALoad(WithFile):
    def begin_load(self):
        """Returns a client, the hash of a mined transaction, and the future of a load that is under way."""
        rpc, pool = self.start(), ThreadPoolExecutor(1)
        self.addCleanup(pool.shutdown)
        sent = send(rpc, to=DEV1)["transactionHash"]
        other = Client(rpc("testnet_network")["nodes"][0]["url"])
        return rpc, sent, pool.submit(other.answer, "anvil_loadState", rpc("anvil_dumpState"))

    def test_no_accepted_payment_is_lost(self):
        (rpc, _, load), paid = self.begin_load(), 0
        while not load.done():
            paid += "result" in rpc.answer("eth_sendTransaction", {"from": DEV0, "to": PROBE, "value": "0x1"})
        self.assertEqual(rpc("eth_getBalance", PROBE), hex(paid), load.result())

    def test_a_signal_still_saves_the_state(self):
        rpc, sent, load = self.begin_load()
        while not load.done() and "result" in rpc.answer("rpc_modules"):
            pass
        self.assertEqual([entry["info"]["transaction_hash"] for entry in self.stop()["transactions"]], [sent])


class Loading(WithFile):
    def test_a_dump_replaces_a_longer_chain_and_is_dumped_unchanged(self):
        rpc = self.start("--base-fee", str(GWEI))
        rpc("anvil_setCode", CONTRACT, STORE)
        store(rpc, 1, 5)
        store(rpc, 1, 6)
        packed, state, expected, head, fee = rpc("anvil_dumpState", True), dump(rpc), history(rpc, range(3)), block(rpc), rpc("eth_baseFee")
        _, other, _ = start_anvil(self.addCleanup, *ONE_NODE)
        self.assertIs(other("anvil_loadState", packed), True)
        self.assertEqual([node("anvil_dumpState", True) for node in (rpc, other)], [packed] * 2)
        rpc("evm_mine")
        state["blocks"] = dump(rpc)["blocks"]
        # A receipt belongs to the transaction with its hash, whatever place it names.
        state["transactions"] = [entry | {"block_hash": word(1), "block_number": 9} for entry in reversed(state["transactions"])]
        other("anvil_reset")
        other("anvil_setBalance", STRANGER, 9)
        other("anvil_mine", 300, 10_000)
        other("anvil_loadState", encoded(state))
        self.assertEqual((history(other, range(3)), other("eth_getBalance", STRANGER), other("eth_baseFee")), (expected, "0x9", fee))
        self.expect_continuation(other, head)
        self.assertEqual(block(other)["baseFeePerGas"], fee)
        self.expect_block_hash(other, 1)

    def test_a_dump_replaces_the_transactions_of_the_running_chain(self):
        rpc = self.start()
        snapshot, first = rpc("evm_snapshot"), send(rpc, to=STRANGER, value="0x1")
        rpc("anvil_mine", 2)
        packed = rpc("anvil_dumpState")
        rpc("evm_revert", snapshot)
        own, watcher = send(rpc, to=STRANGER, value="0x5"), rpc("eth_newBlockFilter")
        rpc("anvil_loadState", packed)
        receipts = [rpc("eth_getTransactionReceipt", one["transactionHash"]) for one in (first, own)]
        self.assertEqual((rpc.head("number"), rpc("eth_getBalance", STRANGER), receipts), (3, "0x1", [first, None]))
        self.assertEqual(len(rpc("eth_getFilterChanges", watcher)), 3)

    def test_replaced_blocks_are_saved_but_stay_off_the_chain(self):
        rpc = self.start()
        rpc("evm_mine", rpc.head("timestamp") + YEAR)
        older, first = dump(rpc), block(rpc)
        rpc("evm_mine", rpc.head("timestamp") + YEAR)
        rpc("anvil_loadState", encoded(older))
        self.expect_continuation(rpc, first)
        second, state = block(rpc), self.stop()
        self.assertEqual([one["header"]["number"] for one in state["blocks"]].count("0x2"), 2)
        rpc = self.start()
        refusal = rpc.answer("anvil_loadState", encoded(state | {"best_block_number": 3}))
        self.assertIn("Best hash not found for best number 3", refusal["error"]["message"])
        self.expect_continuation(rpc, second)
        rpc("anvil_loadState", encoded({"block": state["block"] | {"beneficiary": STRANGER}, "accounts": {}}))
        self.assertEqual([block(rpc)[name] for name in ("number", "parentHash", "miner")], ["0x2", first["hash"], STRANGER])
        self.expect_continuation(rpc, block(rpc))

    def test_snapshots_the_mining_mode_and_the_pool_outlast_a_load(self):
        network, nodes = self.up("--like", "anvil", "--rangers", "1")
        rpc = nodes["cn1"]
        rpc("anvil_setCode", CONTRACT, STORE)
        snapshot, receipt, packed = rpc("evm_snapshot"), store(rpc, 1, 5), rpc("anvil_dumpState")
        for _ in range(2):
            self.assertIs(rpc("evm_revert", snapshot), True)
            snapshot = rpc("evm_snapshot")
            self.assertEqual({(node.head("number"), slot_of(node, 1), node("eth_getCode", CONTRACT)) for node in nodes.values()}, {(0, 0, STORE)})
            rpc("evm_setAutomine", False)
            pending = rpc.pay(DEV1)
            nodes["rn1"]("anvil_loadState", packed)
            self.assertEqual((rpc("anvil_getAutomine"), rpc.head("number"), slot_of(rpc, 1)), (False, 1, 5))
            rpc("evm_mine")
            self.assertEqual(rpc("eth_getTransactionReceipt", pending)["blockNumber"], "0x2")
        self.assertIn("cannot roll back past block 1", rpc.answer("anvil_rollback", 2)["error"]["message"])
        run("snapshot", "save", "loaded", "--dir", network)
        rpc("anvil_reset")
        run("snapshot", "restore", "loaded", "--dir", network)
        for node in self.up("--like", "anvil")[1].values():
            self.assertEqual(node("eth_getTransactionReceipt", receipt["transactionHash"]), receipt)


class Forks(WithFile, WithOrigin):
    def test_a_file_continues_its_fork_and_loads_without_the_origin(self):
        self.origin("anvil_setCode", CALLER, FORWARDER)
        self.origin("anvil_setStorageAt", CALLER, 0, 42)
        options = ["--fork-url", f"{self.proxy.url}@5"]
        rpc = self.start(*options)
        receipt = send(rpc, to=CALLER, data=word(1) + word(0)[2:], gas="0x30000")
        store(rpc, 7, 8)
        for _ in range(2):
            expected, head = history(rpc, range(4, 8)), block(rpc)
            self.stop()
            rpc = self.start(*options)
            self.assertEqual((history(rpc, range(4, 8)), [slot_of(rpc, slot) for slot in (1, 2, 7)]), (expected, [0, 12, 8]))
            self.expect_continuation(rpc, head)
            for height in (3, 6):
                self.expect_block_hash(rpc, height)
            self.assertEqual(len(rpc("eth_feeHistory", "0xa", "latest", [50])["gasUsedRatio"]), 10)
        self.stop()
        rpc = self.start()
        self.assertEqual((rpc("eth_call", {"to": CALLER}), rpc("eth_getTransactionReceipt", receipt["transactionHash"])), (word(42), receipt))

    def test_a_pinned_block_at_or_above_the_files_stays_the_head(self):
        rpc = self.start("--fork-url", f"{self.proxy.url}@3")
        rpc("evm_setNextBlockTimestamp", rpc.head("timestamp") + YEAR)
        # Stores NUMBER in slot 0.
        rpc("anvil_setCode", CONTRACT, "0x435f55")
        receipt = send(rpc, **{"from": DEV1, "to": STRANGER, "value": "0x7"})
        state = self.stop()
        # The origin's block 4 replaces the file's, at the start and in a later load.
        rpc = self.start("--fork-url", f"{self.proxy.url}@4")
        for _ in range(2):
            self.assertEqual((rpc("eth_getBalance", STRANGER), block(rpc, 4)["hash"]), ("0x7", block(self.origin, 4)["hash"]))
            self.assertIsNone(rpc("eth_getTransactionByHash", receipt["transactionHash"]))
            self.assertIsNone(rpc("eth_getBlockByHash", receipt["blockHash"], False))
            rpc("anvil_loadState", encoded(state))
        self.stop()
        del state["blocks"], state["transactions"]
        for height in (4, 5):
            self.file.write_text(json.dumps(state))
            rpc, pinned = self.start("--fork-url", f"{self.proxy.url}@{height}"), block(self.origin, height)
            self.assertEqual((rpc("eth_getBalance", STRANGER), rpc("eth_getTransactionCount", DEV1)), ("0x7", "0x1"))
            self.expect_continuation(rpc, pinned)
            self.assertEqual((store(rpc, 0, 0)["status"], slot_of(rpc, 0)), ("0x1", height + 2))
            rpc("evm_mine", rpc.head("timestamp") + YEAR)
            rpc("anvil_loadState", encoded(state))
            if height == 5:
                rpc("evm_setNextBlockTimestamp", rpc.head("timestamp") + YEAR)
                rpc("anvil_loadState", encoded({"block": None, "accounts": {}, "best_block_number": None}))
            self.expect_continuation(rpc, pinned)
            self.stop()
