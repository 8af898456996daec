"""Tests what filters, absent nodes, `status` and `follow` make of `anvil_loadState`."""

import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

from drop_in.state_files import BLOCK_HASH, PROBE, WithFile, block, dump, encoded, send
from support.blob_transactions import Sidecar
from support.bytecode import STORE, store
from support.client import DEADLINE, Client, word
from support.constants import CONTRACT, DEV0, DEV1, STRANGER
from support.ports import free_port
from support.program import program_path, run
from support.subscribers import subscriber

ONE_VALIDATOR = ("--validators", "1", "--rangers", "0")


def changes(logs):
    return [(int(log["topics"][0], 16), log["removed"]) for log in logs]


def notes(network):
    """Also checks that the network is healthy."""
    return "".join(line for line in run("status", "--check", "--dir", network).stdout.splitlines() if "loaded state" in line)


class Listeners(WithFile):
    def test_filters_and_subscriptions_follow_a_load_and_its_revert(self):
        rpc = self.start()
        rpc("anvil_setCode", CONTRACT, STORE)
        socket = self.enterContext(subscriber(rpc.url))
        logs, stream = rpc("eth_newFilter", {}), socket("eth_subscribe", "logs", {})

        def expect(*expected):
            self.assertEqual(changes(rpc("eth_getFilterChanges", logs)), list(expected))
            self.assertEqual(changes(socket.take(stream, len(expected))), list(expected))

        store(rpc, 1, 1)
        snapshot, pending = rpc("evm_snapshot"), rpc("eth_newPendingTransactionFilter")
        receipt, packed = store(rpc, 1, 2), rpc("anvil_dumpState")
        expect((1, False), (2, False))
        rpc("evm_revert", snapshot)
        snapshot = rpc("evm_snapshot")
        expect((2, True))
        blocks, sent = rpc("eth_newBlockFilter"), [receipt["transactionHash"]]
        for value in (3, 4):
            rpc("anvil_loadState", packed)
            self.assertEqual(rpc("eth_getTransactionReceipt", receipt["transactionHash"]), receipt)
            self.assertEqual(rpc("eth_getFilterChanges", blocks), [receipt["blockHash"]])
            expect((2, False))
            sent.append(store(rpc, 1, value)["transactionHash"])
            expect((value, False))
            rpc("evm_revert", snapshot)
            snapshot = rpc("evm_snapshot")
            expect((2, True), (value, True))
        self.assertEqual(rpc("eth_getFilterChanges", pending), sent)
        rpc("anvil_mine", 10_000_000)
        store(rpc, 1, 5)
        expect((5, False))
        packed = rpc("anvil_dumpState")
        for _ in range(2):
            rpc("anvil_reset")
            expect((1, True), (5, True))
            rpc("anvil_loadState", packed)
            expect((1, False), (5, False))

    def test_clients_of_the_other_nodes_stay_connected_and_see_no_error(self):
        network, nodes = self.up("--like", "anvil", "--rangers", "1")
        rpc = nodes["cn1"]
        self.assertIsNotNone(nodes["cn2"].error_code("testnet_suspendForReplacement"))
        rpc("anvil_setCode", CONTRACT, STORE)
        snapshot = rpc("evm_snapshot")
        store(rpc, 1, 1)
        packed = rpc("anvil_dumpState")
        rpc("evm_revert", snapshot)
        snapshot = rpc("evm_snapshot")
        sockets = [self.enterContext(subscriber(nodes[name].url)) for name in ("cn2", "cn4", "rn1")]
        listeners = [(socket, socket("eth_newFilter", {}), socket("eth_subscribe", "logs", {})) for socket in sockets]

        def expect(*expected):
            for socket, logs, stream in listeners:
                self.assertEqual(changes(socket.take(stream, len(expected))), list(expected))
                self.assertEqual(changes(socket("eth_getFilterChanges", logs)), list(expected))

        pending = nodes["rn1"]("eth_newPendingTransactionFilter")
        for value, name in [(2, "cn1"), (3, "cn3")]:
            if name == "cn3":
                run("pause", "cn4", "--dir", network)
            with ThreadPoolExecutor(1) as pool:
                load = pool.submit(nodes[name], "anvil_loadState", packed)
                while not load.done():
                    nodes["rn1"]("eth_getFilterChanges", pending)
                    sockets[0]("eth_blockNumber")
                self.assertIs(load.result(), True)
            expect((1, False))
            store(rpc, 1, value)
            expect((value, False))
            self.assertIs(rpc("evm_revert", snapshot), True)
            snapshot = rpc("evm_snapshot")
            expect((1, True), (value, True))
        self.assertEqual(notes(network), "")


class LargeRequests(WithFile):
    def test_an_option_admits_a_dump_above_the_usual_limit(self):
        rpc = self.start("--no-request-size-limit")
        accounts = {STRANGER: {"nonce": 0, "balance": "0x7", "code": "0x", "storage": {}}}
        rpc("anvil_loadState", encoded({"accounts": accounts}) + b" ".hex() * (3 << 20))
        self.assertEqual(rpc("eth_getBalance", STRANGER), "0x7")


class Blobs(WithFile):
    def test_a_state_file_keeps_sidecars_of_both_versions(self):
        rpc, sent = self.start(), {}
        for version in (0, 1):
            sidecar = Sidecar.of(version + 1, version=version)
            sent[send(rpc, to=DEV1, **sidecar.fields())["transactionHash"]] = sidecar
            expected = [rpc("eth_getBlobSidecarByTxHash", one) for one in sent]
            self.stop()
            rpc = self.start()
            self.assertEqual([rpc("eth_getBlobSidecarByTxHash", one) for one in sent], expected)
        for one, sidecar in sent.items():
            # assertEqual would take minutes to describe a difference.
            self.assertTrue(rpc("anvil_getBlobsByTransactionHash", one) == [rpc("anvil_getBlobByHash", sidecar.hashes[0])] == sidecar.blobs)


class Notes(WithFile):
    def test_status_says_what_a_load_has_left_out(self):
        network, nodes = self.up("--like", "anvil", *ONE_VALIDATOR)
        rpc = nodes["cn1"]
        receipt = send(rpc, to=DEV1)
        packed, state = rpc("anvil_dumpState"), dump(rpc)
        [entry] = state["transactions"]
        replaced = entry | {"block_hash": word(5), "info": entry["info"] | {"transaction_hash": word(6)}}
        rpc("anvil_loadState", packed)
        self.assertEqual(notes(network), "")
        rpc("anvil_reset")
        rpc("anvil_mine", 2, 1_000)
        rpc("anvil_loadState", packed)
        self.assertEqual((rpc("eth_getTransactionReceipt", receipt["transactionHash"]), rpc.head("number"), notes(network)), (receipt, 1, ""))
        rpc("anvil_reset")
        rpc("anvil_loadState", encoded(state | {"transactions": [*state["transactions"], replaced]}))
        self.assertIn("replaced blocks", notes(network))
        rpc("anvil_reset")
        self.assertEqual(notes(network), "")

    def test_a_load_that_loses_a_pending_transaction_is_an_error(self):
        rpc = self.start()
        send(rpc, to=DEV1)
        state = dump(rpc)
        rpc("anvil_reset")
        rpc("evm_setAutomine", False)
        poor = state["accounts"] | {DEV1.lower(): {"nonce": 0, "balance": "0x0", "code": "0x", "storage": {}}}
        for sender, change in ((DEV0, {}), (DEV1, {"accounts": poor})):
            pending = rpc.pay(sender)
            self.assertIn(pending, rpc.answer("anvil_loadState", encoded(state | change))["error"]["message"])
            self.assertEqual((rpc.head("number"), rpc("eth_getTransactionByHash", pending)["hash"]), (0, pending))
            rpc("anvil_dropTransaction", pending)
        pending = rpc.pay(DEV1, gas=hex(20_000_000))
        self.assertIs(rpc("anvil_loadState", encoded(state)), True)
        self.assertEqual((rpc.head("number"), rpc("eth_getTransactionByHash", pending)["hash"]), (1, pending))
        small = state | {"block": state["block"] | {"gas_limit": 1_000_000}}
        self.assertIn(pending, rpc.answer("anvil_loadState", encoded(small))["error"]["message"])


class WithoutATool(WithFile):
    def test_a_dump_has_the_blocks_and_a_load_serves_them(self):
        rpc = self.up(*ONE_VALIDATOR, "--block-time", "200ms")[1]["cn1"]
        snapshot, receipt, packed = rpc("evm_snapshot"), send(rpc, to=STRANGER, value="0x5"), rpc("anvil_dumpState")
        rpc("evm_revert", snapshot)
        self.assertIsNone(rpc("eth_getTransactionReceipt", receipt["transactionHash"]))
        self.assertIs(rpc("anvil_loadState", packed), True)
        self.assertEqual(rpc("eth_getTransactionReceipt", receipt["transactionHash"]), receipt)
        send(rpc, to=STRANGER, value="0x1")
        self.assertEqual(rpc("eth_getBalance", STRANGER), "0x6")

    def test_a_chain_that_cannot_be_replaced_takes_only_a_dump_without_blocks(self):
        rpc = self.up(*ONE_VALIDATOR, "--economy", "--block-time", "200ms")[1]["cn1"]
        sent, state = send(rpc, to=STRANGER, value="0x5")["transactionHash"], dump(rpc)
        self.assertIn(sent, [entry["info"]["transaction_hash"] for entry in state["transactions"]])
        send(rpc, to=STRANGER, value="0x1")
        self.assertRegex(rpc.answer("anvil_loadState", encoded(state))["error"]["message"], "nothing was loaded.*economy")
        self.assertEqual(rpc("eth_getBalance", STRANGER), "0x6")
        del state["blocks"], state["transactions"]
        self.assertIs(rpc("anvil_loadState", encoded(state)), True)
        self.assertEqual(rpc("eth_getBalance", STRANGER), "0x5")


class AbsentNodes(WithFile):
    def test_their_transactions_outlast_a_load_unless_they_were_reverted(self):
        network, nodes = self.up("--like", "anvil", "--rangers", "1")
        rpc, absent = nodes["cn1"], nodes["cn4"]
        rpc("anvil_setBalance", PROBE, hex(10**18))
        rpc("anvil_impersonateAccount", PROBE)
        send(absent, to=DEV1)
        for is_stopped, is_reverted in [(False, False), (True, False), (True, True)]:
            rpc("evm_setAutomine", False)
            rpc("evm_revert", rpc("evm_snapshot"))
            snapshot = rpc("evm_snapshot")
            run("partition", "cn4", "/", "cn1,cn2,cn3,rn1", "--dir", network)
            sent = [absent.pay(sender) for sender in (DEV0, DEV0, PROBE)]
            if is_stopped:
                run("kill", "cn4", "--dir", network)
            if is_reverted:
                rpc("evm_revert", snapshot)
            self.assertIs(rpc("anvil_loadState", rpc("anvil_dumpState")), True)
            if is_stopped:
                run("start", "cn4", "--dir", network)
            run("heal", "--dir", network)
            rpc("evm_mine")
            self.assertCountEqual([one["hash"] for one in block(rpc)["transactions"]], [] if is_reverted else sent)
        self.assertEqual(absent("eth_getBalance", STRANGER), "0x6")


class Audit(WithFile):
    def test_follow_checks_the_blocks_after_the_loaded_ones(self):
        network, nodes = self.up("--like", "anvil", "--rangers", "1")
        rpc, genesis = nodes["cn1"], self.folder / "genesis.json"

        def follow(height, code, folder="audit"):
            done = run("follow", rpc.url, "--genesis", genesis, "--until", height, "--dir", self.folder / folder, check=False)
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)
            return done.stdout + done.stderr

        rpc("anvil_setCode", PROBE, BLOCK_HASH)
        rpc("anvil_mine", 3)
        rpc("anvil_loadState", rpc("anvil_dumpState"))
        shutil.copy(network / "genesis.json", genesis)
        self.assertIn("nothing was checked", follow(2, 2))
        for height in (4, 5, 6):
            send(rpc, to=PROBE, data=word(height - 2))
            self.assertRegex(follow(height, 0), f"(?s)blocks 4 to {height}.*blocks up to 3.*everything agrees")
        address = f"127.0.0.1:{free_port()}"
        words = ["follow", rpc.url, "--genesis", genesis, "--dir", self.folder / "audit", "--listen", address]
        with subprocess.Popen([program_path(), *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            try:
                self.assertTrue(any("serving JSON-RPC" in line for line in process.stdout))
                served = Client(f"http://{address}")
                self.assertIsNone(served("eth_getBlockByNumber", "0x3", False))
                self.assertEqual(served("eth_getBlockReceipts", "0x4")[0]["logs"][0]["data"], block(rpc, 2)["hash"])
            finally:
                process.kill()
        rpc("anvil_loadState", rpc("anvil_dumpState"))
        rpc("evm_mine")
        self.assertIn("another network", follow(7, 2))
        shutil.copy(network / "genesis.json", genesis)
        run("inject", "custom", "--node", "cn1", "--set", f"state.0.address={STRANGER}", "--set", "state.0.balance=+1000",
            "--wait", f"{DEADLINE}s", "--dir", network)
        follow(rpc.head("number"), 1, "forged")
        [bundle] = (self.folder / "forged").glob("*.bundle")
        run("verify-fault", bundle, "--genesis", genesis)
