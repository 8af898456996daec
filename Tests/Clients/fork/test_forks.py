"""Tests forks. The origin is one of our networks, directly or behind a gateway, or a recording of mainnet."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import random
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
from unittest import mock

from websockets.sync.client import connect

from support import fixtures
from support.anvil import ONE_NODE, expect_no_remains, start_anvil
from support.blob_transactions import Sidecar
from support.bytecode import slot_of, store
from support.client import DEADLINE, Client, request, wait_until, word
from support.constants import CONTRACT, DEV0, DEV1, PAYMENT, STRANGER
from support.gateways import gateway
from support.origins import GETH, SECRET, Proxy, WithCache, WithOrigin
from support.paths import REPOSITORY, STORES
from support.ports import free_port
from support.program import program_path, run

CASES = fixtures.CASES / "fork"


class History(WithOrigin):
    def test_the_past_is_the_origins_up_to_the_pinned_block(self):
        _, rpc, _ = self.fork()
        self.assertEqual((rpc("eth_chainId"), rpc("eth_getTransactionCount", DEV0)), ("0x4d", "0x4"))
        self.assertEqual(rpc("klay_getBlockByNumber", "latest", False), self.origin("klay_getBlockByNumber", "0x4", False))
        for percentiles in ([], [50]):
            fees, real = rpc("eth_feeHistory", "0x1", "latest", percentiles), self.origin("eth_feeHistory", "0x1", "0x4", percentiles)
            self.assertEqual((fees["gasUsedRatio"], fees.get("reward")), (real["gasUsedRatio"], real.get("reward")))
        old, later, own = self.receipts[1], self.receipts[4], store(rpc, 1, 0)
        for method, *parameters in [
                ("eth_getBlockByNumber", "0x0", False), ("eth_getBlockByNumber", "0x4", True),
                ("eth_getBlockByHash", old["blockHash"], False), ("eth_getTransactionReceipt", old["transactionHash"]),
                ("eth_getTransactionByHash", old["transactionHash"]), ("eth_getLogs", {"blockHash": old["blockHash"]}),
                ("debug_traceTransaction", old["transactionHash"]), ("eth_getProof", CONTRACT, [], "0x4")]:
            self.assertEqual(rpc(method, *parameters), self.origin(method, *parameters), method)
        for method in ("ots_getInternalOperations", "ots_getTransactionError", "kaia_getTransactionBySenderTxHash",
                       "klay_getTransactionReceiptBySenderTxHash"):
            self.assertEqual(rpc(method, old["transactionHash"]), self.origin(method, old["transactionHash"]), method)
            self.assertIsNotNone(rpc(method, own["transactionHash"]), method)
        self.assertIsNone(rpc("eth_getTransactionReceipt", later["transactionHash"]))
        self.assertIsNone(rpc("eth_getBlockByHash", later["blockHash"], False))
        self.assertEqual([slot_of(rpc, 2, block) for block in ("0x1", {"blockHash": old["blockHash"]}, "0x4")], [0, 12, 12])
        self.assertEqual([slot_of(rpc, 1, "0x4"), slot_of(rpc, 1), slot_of(rpc, 5)], [11, 0, 0])
        self.assertEqual(rpc("eth_feeHistory", "0x4", "latest", [])["oldestBlock"], "0x2")
        logs = rpc("eth_getLogs", {"fromBlock": "0x3", "address": CONTRACT})
        self.assertEqual([int(log["topics"][0], 16) for log in logs], [13, 14, 0])
        self.assertEqual(rpc("eth_getFilterLogs", rpc("eth_newFilter", {"fromBlock": "0x3"})), logs)
        self.assertEqual(rpc("eth_getBlockByHash", own["blockHash"], False)["parentHash"], self.receipts[3]["blockHash"])
        for method, *parameters in [("eth_getProof", CONTRACT, [], "latest"), ("ots_getBlockDetails", 4), ("anvil_rollback", 2)]:
            self.assertIsNotNone(rpc.error_code(method, *parameters), method)

    def test_a_reorganized_origin_is_an_error_and_never_another_state(self):
        for takes_hashes in (True, False):
            self.proxy.takes_hashes = takes_hashes
            _, rpc, _ = self.fork("--no-storage-caching")
            self.assertEqual(slot_of(rpc, 1), 11)
            self.origin("anvil_rollback", self.origin.head("number") - 3)
            store(self.origin, 4, 99 + takes_hashes)
            self.assertEqual(slot_of(rpc, 1), 11)
            self.assertEqual(rpc.error_code("eth_getStorageAt", CONTRACT, "0x4", "latest"), -32000)
            self.assertEqual(rpc.error_code("eth_getBlockByNumber", "0x3", False), -32000)

    def test_the_first_block_of_a_chain_can_be_pinned(self):
        network, nodes = self.up("--validators", 1, "--rangers", 0, "--like", "anvil", "--fork-url", f"{self.proxy.url}@0")
        nodes["cn1"]("evm_mine")
        run("down", "--dir", network)
        rpc = self.up()[1]["cn1"]
        first = self.origin("eth_getBlockByNumber", "0x0", False)["hash"]
        self.assertEqual(rpc("eth_getBlockByNumber", "0x1", False)["parentHash"], first)
        rpc("anvil_rollback", 1)
        rpc("evm_mine")
        self.assertEqual(rpc.head("number"), 1)


class Cache(WithOrigin):
    def test_parallel_runs_fetch_each_value_once_and_survive_being_killed(self):
        self.proxy.client_version = GETH
        forks = [self.fork() for _ in range(2)]
        self.proxy.calls.clear()
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            found = list(pool.map(lambda index: slot_of(forks[index % 2][1], index // 4), range(80)))
        self.assertEqual(found, [slot + 10 if 1 <= slot <= 4 else 0 for slot in range(20) for _ in range(4)])
        self.assertEqual(len(self.proxy.calls), len(set(self.proxy.calls)))
        for process, _, temporary in forks:
            process.send_signal(signal.SIGKILL)
            expect_no_remains(temporary)
        self.proxy.calls.clear()
        _, rpc, _ = self.fork("--offline")
        rpc("evm_mine")
        self.assertEqual((slot_of(rpc, 3), rpc("council_health")["status"]), (13, "healthy"))
        self.assertIn(hex(1234), rpc.answer("eth_getStorageAt", CONTRACT, hex(1234), "latest")["error"]["message"])
        self.assertEqual(self.proxy.calls, [])

    def test_a_recorded_run_repeats_from_its_file_alone(self):
        file, copy = self.folder / "run.sqlite", self.folder / "copy.sqlite"
        _, rpc, _ = self.fork("--fork-cache", file)
        expected = store(rpc, 2, 0)["gasUsed"], rpc("eth_getLogs", {"fromBlock": "0x1", "toBlock": "0x4"})
        shutil.copy(file, copy)
        self.assertNotIn(SECRET.encode(), copy.read_bytes())
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--offline", "--fork-cache", copy)
        self.assertEqual((store(rpc, 2, 0)["gasUsed"], rpc("eth_getLogs", {"fromBlock": "0x1", "toBlock": "0x4"})), expected)

    def test_a_state_file_keeps_what_was_cleared(self):
        state = self.folder / "state.json"
        self.origin("anvil_rollback", 2)
        self.origin.pay()
        process, rpc, _ = self.fork("--state", state)
        self.assertEqual(rpc("eth_getBalance", STRANGER), "0x1")
        rpc("anvil_setBalance", STRANGER, "0x0")
        store(rpc, 1, 0)
        process.terminate()
        self.assertEqual(process.wait(DEADLINE), 0)
        _, rpc, _ = self.fork("--load-state", state)
        self.assertEqual((rpc("eth_getBalance", STRANGER), slot_of(rpc, 1), slot_of(rpc, 2)), ("0x0", 0, 12))

    def test_another_file_is_refused_and_left_alone(self):
        file = self.folder / "notes.txt"
        file.write_text("not a database, and long enough to have a header" * 10)
        before = file.read_bytes()
        self.assertEqual(run("anvil", *ONE_NODE, "--fork-url", self.proxy.url, "--fork-cache", file, check=False).returncode, 1)
        self.assertEqual(file.read_bytes(), before)


class DevelopmentOrigin(WithCache):
    """After each reset of the origin, block 0 has the same hash, but a cheat code gives the stranger another balance there."""

    def setUp(self):
        super().setUp()
        self.proxy = Proxy(start_anvil(self.addCleanup, *ONE_NODE)[1])
        self.addCleanup(self.proxy.close)
        self.restart(1)

    def restart(self, balance):
        self.proxy.origin("anvil_reset")
        self.proxy.origin("anvil_setBalance", STRANGER, hex(balance))

    def fork(self, *options):
        return start_anvil(self.addCleanup, *ONE_NODE, "--fork-url", f"{self.proxy.url}@0", *options)[1]

    def refusal(self, *options):
        done = run("anvil", *ONE_NODE, "--fork-url", f"{self.proxy.url}@0", *options, check=False)
        self.assertEqual(done.returncode, 1, done.stderr)
        return done.stderr

    def test_a_new_fork_and_a_reset_have_the_present_state(self):
        pinned = self.proxy.origin("eth_getBlockByNumber", "0x0", False)["hash"]
        for client in (None, "HardhatNetwork/2.22.0", "Firetower/1.0.0", "Unknown/1.0"):
            self.proxy.client_version = client
            self.restart(1)
            first = self.fork("--fork-chain-id", "31337")
            self.assertEqual(first("eth_getBalance", STRANGER), "0x1")
            self.restart(2)
            first("anvil_reset", {"forking": {"blockNumber": 0}})
            found = [(rpc("eth_getBalance", STRANGER), rpc("fork_status")["hash"]) for rpc in (first, self.fork("--fork-chain-id", "31337"))]
            self.assertEqual(found, [("0x2", pinned)] * 2, client)
        self.assertEqual(list((self.folder / "cache").glob("31337-*")), [])

    def test_a_reset_shows_what_a_cheat_code_has_changed_and_leaves_two_caches(self):
        _, rpc, temporary = start_anvil(self.addCleanup, *ONE_NODE, "--fork-url", f"{self.proxy.url}@0")
        for balance in ("0x2", "0x3", "0x4"):
            self.proxy.origin("anvil_setBalance", STRANGER, balance)
            rpc("anvil_reset", {"forking": {"blockNumber": 0}})
            self.assertEqual(rpc("eth_getBalance", STRANGER), balance)
        self.assertEqual(len(list(temporary.glob("**/origin-caches/*"))), 2)

    def test_its_entries_in_the_shared_cache_are_ignored(self):
        self.proxy.client_version = GETH
        for options in ([], ["--offline"]):
            self.assertEqual(self.fork(*options)("eth_getBalance", STRANGER), "0x1")
        [file] = (self.folder / "cache").glob("31337-*.sqlite")
        with contextlib.closing(sqlite3.connect(file)) as database, database:
            [(record,)] = database.execute("SELECT value FROM records WHERE key = 'pin'")
            database.execute("UPDATE records SET value = ? WHERE key = 'pin'", (record.replace(b"Geth", b"anvil"),))
        self.proxy.client_version = None
        self.restart(2)
        self.assertEqual(self.fork("--fork-chain-id", "31337")("eth_getBalance", STRANGER), "0x2")
        self.assertIn("--fork-cache", self.refusal("--offline"))

    def test_a_cache_file_records_the_present_state_and_serves_only_offline(self):
        options = ("--fork-cache", self.folder / "run.sqlite")
        self.assertEqual(self.fork(*options)("eth_getBalance", CONTRACT), "0x0")
        for balance, more in (("0x1", []), ("0x2", []), ("0x3", ["--fork-chain-id", "31337"])):
            self.proxy.origin("anvil_setBalance", STRANGER, balance)
            self.assertEqual(self.fork(*options, *more)("eth_getBalance", STRANGER), balance)
        self.restart(4)
        self.assertEqual(self.fork(*options)("eth_getBalance", STRANGER), "0x4")
        rpc = self.fork(*options, "--offline")
        self.assertEqual([rpc("eth_getBalance", account) for account in (STRANGER, CONTRACT)], ["0x4", "0x0"])

    def test_a_lasting_fork_resumes_from_its_own_cache(self):
        options = ("--validators", 1, "--rangers", 0, "--like", "anvil", "--fork-url", self.proxy.url)
        network, nodes = self.up(*options)
        self.assertEqual(nodes["cn1"]("eth_getBalance", STRANGER), "0x1")
        run("down", "--dir", network)
        self.proxy.is_down = True
        self.assertEqual(self.up(*options)[1]["cn1"]("eth_getBalance", STRANGER), "0x1")


class BadOrigin(WithOrigin):
    def test_an_outage_fails_only_what_needs_the_origin(self):
        _, rpc, _ = self.fork()
        store(rpc, 1, 5)
        self.proxy.is_down = True
        unreadable = {"from": DEV0, "to": CONTRACT, "data": word(2) + word(0)[2:], "gas": "0x20000"}
        for call in [("eth_sendTransaction", unreadable), ("anvil_setBalance", STRANGER, "0x1"), ("eth_getBalance", STRANGER)]:
            self.assertNotIn(SECRET, rpc.answer(*call)["error"]["message"])
        self.assertIn("fork.originFailing", [finding["code"] for finding in rpc("council_health")["findings"]])
        self.assertEqual(store(rpc, 1, 6, DEV1)["status"], "0x1")
        rpc("anvil_setRpcUrl", self.origin.url)
        self.assertEqual((slot_of(rpc, 2), rpc("council_health")["findings"]), (12, []))

    def test_a_transaction_that_cannot_be_read_waits_and_holds_up_no_other(self):
        _, rpc, _ = self.fork("--no-mining")
        # Adds 1 to slot 0, and reads the slot of that number. So only a block finds out what the second call reads.
        rpc("anvil_setCode", CONTRACT, "0x5f54600101805f5554")
        other = rpc.pay(DEV1)
        first, second = (rpc.pay(to=CONTRACT, gas="0x20000", nonce=hex(nonce)) for nonce in (4, 5))
        self.proxy.is_down = True
        rpc("evm_mine")
        self.assertEqual(set(rpc("eth_getBlockByNumber", "latest", False)["transactions"]), {first, other})
        rpc("evm_setAutomine", True)
        self.proxy.is_down = False
        wait_until("the second call is mined", lambda: rpc("eth_getTransactionReceipt", second))
        self.assertEqual(slot_of(rpc, 0), 2)
        self.assertLess(rpc.head("number"), 20)

    def test_a_node_without_the_values_waits_and_accuses_nobody(self):
        network, nodes = self.up("--validators", 1, "--rangers", 1, "--like", "anvil", "--fork-url", f"{self.proxy.url}@4")
        nodes["cn1"]("evm_mine")
        run("stop", "rn1", "--dir", network)
        store(nodes["cn1"], 2, 0)
        shutil.rmtree(network / "origin-caches")
        self.proxy.is_down = True
        start = subprocess.Popen([program_path(), "start", "rn1", "--dir", network], stdout=subprocess.DEVNULL)
        self.addCleanup(start.wait)
        self.addCleanup(start.kill)
        wait_until("a finding", lambda: "fork.blocked" in run("status", "--json", "--dir", network, check=False).stdout)
        self.proxy.is_down = False
        wait_until("the ranger has the block", lambda: nodes["rn1"].head("number") == 6)
        self.assertEqual((slot_of(nodes["rn1"], 2), json.loads(run("faults", "--json", "--dir", network).stdout)), (0, []))

    def test_each_profile_of_the_gateway_gives_the_same_values(self):
        self.origin("anvil_mine", 20)
        faults = ["--fault", "batch-limit limit=2", "--fault", "reorder-batch"]
        for options in [["--profile", name] for name in ("flaky", "rate-limited", "lagging", "reorgs")] + [faults]:
            port = free_port()
            command = [program_path(), "gateway", "--upstream", self.origin.url, "--port", str(port), "--seed", "1", *options]
            with self.subTest(options), subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
                try:
                    _, rpc, _ = start_anvil(
                        self.addCleanup, *ONE_NODE, "--fork-url", f"http://127.0.0.1:{port}@4", "--no-storage-caching",
                        "--timeout", "1000", "--retries", "20")
                    self.assertEqual([slot_of(rpc, slot) for slot in range(6)], [0, 11, 12, 13, 14, 0])
                    self.assertEqual(store(rpc, 7, 1)["status"], "0x1")
                finally:
                    process.terminate()

    def test_every_value_is_the_origins_under_each_fault_of_a_provider(self):
        """The first URL has the faults, and the second is honest. The offline run shows what was cached."""
        faults = ["lag blocks=2", "null-receipt", "missing-logs", "latency delay=5ms", "rate-limit delay=0", "bad-gateway",
                  "timeout delay=10ms", "truncate", "log-range limit=2", "log-range limit=1 like=quicknode", "log-count limit=1",
                  "batch-limit limit=2", "reorder-batch", "finality-lag"]
        # These need other traffic: a fork sends no transaction, subscribes to nothing, and reads no blob.
        indirect = ["lost-transaction", "timeout-after-send delay=10ms", "late-blobs", "missing-blobs", "ws-drop", "ws-silence delay=10ms",
                    "ws-skip", "ws-repeat", "reorg depth=2", "fee-spike delay=50ms"]
        faults += indirect
        [names] = re.findall(r'^\| `fault` \|(.*"lag".*?)\|', (REPOSITORY / "docs/reference/json-rpc-objects.md").read_text("utf-8"), re.M)
        self.assertEqual({fault.split()[0] for fault in faults}, set(re.findall(r'"([a-z-]+)"', names)))
        self.origin.pay(**Sidecar.of(1).fields())
        # No reorganization reaches the blob or the pinned block.
        for _ in range(8):
            self.origin("evm_mine")
        calls = [("eth_getLogs", {"fromBlock": hex(first), "toBlock": "0x5"}) for first in (0, 3, 5)]
        for number, receipt in enumerate(self.receipts, start=1):
            calls += [("eth_getStorageAt", CONTRACT, hex(number), "0x5"), ("eth_getStorageAt", CONTRACT, "0x3", hex(number)),
                      ("eth_getBlockReceipts", hex(number)), ("eth_getLogs", {"blockHash": receipt["blockHash"]}),
                      ("eth_getBlockByNumber", hex(number), True), ("eth_getTransactionReceipt", receipt["transactionHash"]),
                      ("eth_getTransactionByHash", receipt["transactionHash"]), ("eth_getTransactionCount", DEV0, hex(number)),
                      ("eth_call", {"to": STRANGER}, hex(number)), ("eth_getCode", CONTRACT, hex(number))]
        expected = [self.origin(*call) for call in calls]
        mixed = [fault if fault == "finality-lag" else f"{fault} rate=20%" for fault in faults]
        for seed, rules in enumerate([[fault] for fault in faults] + [mixed] * 4):
            with self.subTest(seed=seed, rules=rules), contextlib.ExitStack() as stack:
                options = [f"--fault={rule}" for rule in rules]
                front = stack.enter_context(gateway(program_path(), "--upstream", self.origin.url, "--seed", str(seed), *options))
                uses_websocket = rules[0].startswith("ws-") or (rules is mixed and seed % 2 == 0)
                online = ["-f", front.url.replace("http", "ws") if uses_websocket else front.url, "-f", self.origin.url, "--fork-block-number", "5", "--fork-retry-backoff", "1"]
                for mode in (online, ["--offline"]):
                    rpc = start_anvil(stack.callback, *ONE_NODE, "--fork-cache", self.folder / f"{seed}.sqlite", *mode)[1]
                    for turn, index in enumerate(random.Random(seed).sample(range(len(calls)), len(calls))):
                        if mode is online and (rules is mixed or rules[0] in indirect) and turn % 20 == 0:
                            self.disturb(front, stack, rules[0].split()[0] if len(rules) == 1 else None)
                        self.assertEqual(rpc(*calls[index]), expected[index], calls[index])

    def disturb(self, front, stack, fault):
        """Subscribes, sends a transaction and reads a blob through the gateway, and mines until the fault, if any, has struck."""
        socket, control = stack.enter_context(connect(front.url.replace("http", "ws"), close_timeout=0, max_queue=None)), Client(front.url)
        socket.send(json.dumps(request("eth_subscribe", "newHeads")))
        for call in (("eth_sendTransaction", PAYMENT), ("eth_getBlobSidecars", "0x6")):
            with contextlib.suppress(OSError, http.client.HTTPException):
                control.answer(*call)

        def has_struck():
            self.origin("evm_mine")
            return fault is None or fault in [entry["fault"] for entry in control("gateway_log")]

        wait_until("the fault", has_struck)

    def test_https_needs_a_trusted_certificate(self):
        file = self.folder / "origin.pem"
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=origin", "-addext",
             "subjectAltName=IP:127.0.0.1", "-keyout", file, "-out", file], capture_output=True, check=True)
        self.proxy = Proxy(self.origin, file)
        self.addCleanup(self.proxy.close)
        self.assertEqual(run("anvil", *ONE_NODE, "--fork-url", self.proxy.url, "--retries", 0, check=False).returncode, 1)
        with mock.patch.dict(os.environ, SSL_CERT_FILE=str(file)):
            self.assertEqual(slot_of(self.fork("--fork-header", "X-Key: abc")[1], 3), 13)
        self.assertEqual(self.proxy.keys, {"abc"})


class Network(WithOrigin):
    def test_a_reset_moves_to_another_block_behind_the_same_connection(self):
        _, rpc, _ = start_anvil(self.addCleanup, "--port", "0", "--rangers", "1")
        connection = http.client.HTTPConnection(rpc.url.removeprefix("http://"), timeout=DEADLINE)
        self.addCleanup(connection.close)

        def reset(*options):
            body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "hardhat_reset", "params": options})
            connection.request("POST", "/", body, {"content-type": "application/json"})
            return json.load(connection.getresponse()).get("result")

        nodes = [Client(node["url"]) for node in rpc("testnet_network")["nodes"]]
        for number, forking in [(4, {"jsonRpcUrl": self.proxy.url, "blockNumber": 4}), (4, {"blockNumber": 4}),
                                (2, {"blockNumber": "0x2"}), (5, {})]:
            self.assertTrue(reset({"forking": forking}))
            self.assertEqual({node.head("number") for node in nodes}, {number})
            self.assertEqual([slot_of(node, 3) for node in nodes], [13 if number >= 3 else 0] * len(nodes))
            self.assertEqual(store(rpc, 3, 7)["blockNumber"], hex(number + 1))
        for refused in ({"forking": {"blockNumber": 1000}}, {"forking": {"blocknumber": 2}}, {"fork": {"blockNumber": 2}}):
            self.assertIsNone(reset(refused), refused)
        self.assertEqual(slot_of(rpc, 3), 7)
        self.assertTrue(reset())
        self.assertEqual((rpc.head("number"), rpc("eth_getCode", CONTRACT), rpc("eth_getTransactionCount", DEV0)), (0, "0x", "0x0"))

    def test_restarts_new_nodes_rollbacks_and_snapshots_keep_the_state_and_no_key(self):
        manifest = self.folder / "manifest.json"
        manifest.write_text(json.dumps({"like": "anvil", "rangers": 1, "fork": {"url": self.proxy.url, "blockNumber": 4}}))
        network, nodes = self.up("--manifest", manifest)
        rpc = nodes["cn1"]
        store(rpc, 1, 0)
        snapshot = rpc("evm_snapshot")
        store(rpc, 1, 11)
        store(rpc, 2, 5)
        self.assertTrue(rpc("evm_revert", snapshot))
        store(rpc, 3, 0)
        run("kill", "cn2", "--dir", network)
        run("snapshot", "save", "one", "--dir", network)
        run("down", "--dir", network)
        _, other, _ = start_anvil(self.addCleanup, *ONE_NODE, "--number", "4")
        self.assertEqual(run("up", "--dir", network, "--fork-url", other.url, check=False).returncode, 1)
        self.up("--like", "anvil")
        run("add", "ranger", "--dir", network)
        run("wait", "--dir", network)
        for name, node in self.clients(network).items():
            self.assertEqual([slot_of(node, 1), slot_of(node, 2)], [0, 12], name)
        secret = [path.name for path in self.folder.rglob("*") if path.is_file() and SECRET.encode() in path.read_bytes()]
        self.assertEqual(sorted(secret), ["manifest.json", "origin.json"])
        run("down", "--dir", network)
        shutil.rmtree(network / "origin-caches")
        copy = self.folder / "copy"
        self.addCleanup(run, "reset", "--dir", copy, check=False)
        run("snapshot", "restore", "one", "--dir", network, "--to", copy)
        restored = Client(self.first_url(copy))
        self.assertEqual((slot_of(restored, 1), slot_of(restored, 2), store(restored, 2, 1)["status"]), (0, 12, "0x1"))

    def test_services_do_not_search_the_origins_logs(self):
        network, _ = self.up("--validators", 1, "--rangers", 1, "--block-time", "200ms", "--fork-url", self.proxy.url)
        run("plasma", "up", "--dir", network)
        self.assertEqual([call for call in self.proxy.calls if "eth_getLogs" in call], [])
        self.assertIn("fork", run("up", "--dir", network, "--child", "shop", check=False).stderr)

    def test_features_that_verify_witnesses_are_refused_at_the_start(self):
        for option in (["--economy"], ["--children"], ["--shards", "2"]):
            done = run("up", "--dir", self.folder / "refused", "--base-port", "0", "--fork-url", self.proxy.url, *option, check=False)
            self.assertEqual((done.returncode, self.proxy.calls), (1, []), done.stderr)


class Stored(WithCache):
    def test_a_stored_fork_opens_and_its_blocks_execute_again(self):
        """It pins block 4 of the origin above, has cleared slot 1 and set slot 2 to 5, and has only its own cache."""
        archive = STORES / "9ac4a95/network.tar.xz"
        # A network that exists gets no free ports by itself, so it takes those of a new one.
        network, _ = self.up("--validators", 1, "--rangers", 1, "--like", "anvil")
        port = self.first_url(network).rpartition(":")[2]
        run("reset", "--dir", network)
        subprocess.run([sys.executable, "-m", "tarfile", "-e", archive, network], check=True)
        run("up", "--dir", network, "--base-port", port)
        run("resync", "rn1", "--dir", network)
        nodes = self.clients(network)
        self.assertEqual(store(nodes["cn1"], 2, 6)["blockNumber"], "0x7")
        run("wait", "--dir", network)
        self.assertEqual([slot_of(nodes["rn1"], slot) for slot in (1, 2, 3)], [0, 6, 13])
        self.assertEqual([slot_of(nodes["rn1"], 2, block) for block in ("0x2", "0x4", "0x6")], [12, 12, 5])


@fixtures.skip_unless_available(CASES)
class Mainnet(WithCache):
    USDC = "0xa0b86991c6218b36c1d19d4a2e9eb0ce3606eb48"
    WETH = "0xc02aaa39b223fe8d0a0e5c4f27ead9083c756cc2"
    # keccak256(abi.encode(DEV0, 9))
    BALANCE = "0xcb8911fb82c2d10f6cf1d31d1e521ad3f4e3f42615f6ba67c454a9a2fdb9b6a7"

    def start_origin(self):
        origin = subprocess.Popen([sys.executable, "-B", CASES / "origin.py", "mainnet-24647139"], stdout=subprocess.PIPE, text=True)
        self.addCleanup(origin.communicate)
        self.addCleanup(origin.kill)
        return origin, origin.stdout.readline().strip()

    def verify(self, network, proof):
        file = self.folder / "proof"
        file.unlink(missing_ok=True)
        saved = json.loads(run("faults", "save", proof["id"], file, "--bundle", "--json", "--dir", network).stdout)
        with mock.patch.dict(os.environ, FIRETOWER_CACHE=os.devnull):
            return json.loads(run("verify-fault", file, "--genesis-hash", saved["genesisHash"], "--json").stdout)

    def test_a_forged_usdc_balance_is_proven_without_origin_or_cache(self):
        origin, url = self.start_origin()
        network, nodes = self.up("--block-time", "200ms", "--fork-url", url)
        edits = [f"--set=state.0.{edit}" for edit in (f"address={self.USDC}", f"slot={self.BALANCE}", "set=+1000000000000")]
        report = json.loads(run("inject", "custom", *edits, "--wait", "60s", "--require", "every-ranger", "--json", "--dir", network).stdout)
        balance = {"to": self.USDC, "data": "0x70a08231" + word(int(DEV0, 16))[2:]}
        seen = {int(node("eth_call", balance, "latest"), 16) for name, node in nodes.items() if name in report["convicted"]}
        self.assertEqual((seen, int(nodes["rn1"]("eth_call", balance, "latest"), 16)), ({10**12}, 0))
        origin.kill()
        shutil.rmtree(self.folder / "cache")
        verdict = self.verify(network, report["proofs"][0])
        self.assertEqual((verdict["sealed"], len(verdict["guilty"]), verdict["origin"]["number"]), (True, 3, 24647139))
        self.assertGreater(verdict["origin"]["trustedValues"], 0)

    def test_every_fault_that_can_be_sealed_is_proven(self):
        network, nodes = self.up("--block-time", "100ms", "--fork-url", self.start_origin()[1])
        faults = [fault["name"] for fault in json.loads(run("inject", "--list", "--json").stdout) if "S" in fault["levels"]]
        self.assertGreaterEqual(len(faults), 10)
        for name in [*faults, "wrong-receipt", "wrong-gas-used", "wrong-bloom"]:
            with self.subTest(name):
                # Some faults need an earlier transaction.
                nodes["cn1"]("eth_sendTransactionSync", {"from": DEV1, "to": self.WETH, "value": "0x1"})
                options = ["--level", "sealed", "--wait", "60s", "--require", "every-ranger", "--json", "--dir", network]
                self.assertTrue(self.verify(network, json.loads(run("inject", name, *options).stdout)["proofs"][0])["success"])
                run("recover", "--keep-validators", "--dir", network)

    def test_real_blocks_get_their_real_roots(self):
        command = [sys.executable, "-B", CASES / "fork.py", "mainnet-19426586", "mainnet-25229956", "--only", "start,replay"]
        subprocess.run(command, env=os.environ | {"FIRETOWER": str(program_path())}, check=True)
