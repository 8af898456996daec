"""Tests how forks and the gateway reach providers: limits, failover, WebSockets, redirects, proxies and aliases."""

import base64
import contextlib
import http.server
import itertools
import json
import os
import select
import socket
import sqlite3
import ssl
import subprocess
import threading
import time
import unittest
from unittest import mock

import requests
from websockets.sync.client import connect

from support.anvil import ONE_NODE, start_anvil
from support.bytecode import STORE, slot_of, store
from support.client import DEADLINE, Client, wait_until
from support.constants import CONTRACT, DEV0
from support.gateways import gateway
from support.origins import GETH, SECRET, Proxy
from support.paths import temporary_folder
from support.program import program_path, run

ALL_LOGS = {"fromBlock": "0x0", "toBlock": "0x5"}


def refusal(call, code, message):
    return {"jsonrpc": "2.0", "id": call.get("id"), "error": {"code": code, "message": message}}


def basic(credentials):
    return "Basic " + base64.b64encode(credentials.encode()).decode()


class Provider(http.server.ThreadingHTTPServer):
    """Passes calls to a node, unless `on_request` or `on_call` returns something. As a proxy, it connects to that node."""

    request_queue_size = 128

    def __init__(self, node, on_request=lambda *_: None, on_call=lambda _: None, tls=None):
        super().__init__(("127.0.0.1", 0), ProviderHandler)
        self.node, self.on_request, self.on_call, self.tls = node, on_request, on_call, tls
        self.url, self.seen, self.methods = f"http://127.0.0.1:{self.server_port}", [], set()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def answer(self, call):
        self.methods.add(call["method"])
        return (self.on_call(call) or self.node.answer(call["method"], *call["params"])) | {"id": call["id"]}

    def header(self, name):
        return {headers[name] for _, headers in self.seen}


class ProviderHandler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def handle(self):
        # Forks are killed while they are connected.
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            super().handle()

    def log_message(self, *_):
        pass

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["content-length"] or 0)) or "{}")
        self.server.seen.append((self.path, self.headers))
        status, headers, document = self.server.on_request(self.path, request) or (
            200, {}, [self.server.answer(call) for call in request] if isinstance(request, list) else self.server.answer(request))
        body = document if isinstance(document, bytes) else json.dumps(document).encode()
        self.send_response(status)
        for header in (headers | {"content-length": len(body)}).items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST

    def do_CONNECT(self):
        self.server.seen.append((self.path, self.headers))
        self.wfile.write(b"HTTP/1.0 200 Connected\r\n\r\n")
        self.close_connection = True
        client = self.server.tls.wrap_socket(self.connection, server_side=True) if self.path.endswith(":443") else self.connection
        with client, socket.create_connection(("127.0.0.1", int(self.server.node.url.split(":")[2]))) as node:
            while data := (source := select.select([client, node], [], [])[0][0]).recv(1 << 16):
                (node if source is client else client).sendall(data.replace(b"Host: origin.invalid", b"Host: localhost"))


class Providers(unittest.TestCase):
    """The origin has slot N set to N + 10 in block N, for blocks 1 to 5."""

    @classmethod
    def setUpClass(cls):
        plain = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        cls.enterClassContext(mock.patch.dict(os.environ, plain, clear=True))
        cls.origin = start_anvil(cls.addClassCleanup, *ONE_NODE, "--chain-id", "1")[1]
        cls.origin("anvil_setCode", CONTRACT, STORE)
        cls.hashes = [store(cls.origin, number, number + 10)["transactionHash"] for number in range(1, 6)]

    def provider(self, node=None, **options):
        server = self.enterContext(Provider(node or self.origin, **options))
        self.addCleanup(server.shutdown)
        return server

    def redirect(self, status, location):
        return self.provider(on_request=lambda path, _: None if path == "/new" else (status, {"location": location}, ""))

    def options(self, urls):
        return [*ONE_NODE, "--no-storage-caching", "--fork-retry-backoff", "1", *[f"--fork-url={url}" for url in urls]]

    def fork(self, *urls, options=()):
        return start_anvil(self.addCleanup, *self.options(urls), *options)[1]

    def complaint(self, *urls, options=()):
        done = run("anvil", *self.options(urls), *options, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertNotIn(SECRET, done.stdout + done.stderr)
        return done.stderr

    def gateway(self, *urls):
        return Client(self.enterContext(gateway(program_path(), *[f"--upstream={url}" for url in urls])).url)

    def expect_logs(self, rpc):
        self.assertEqual([log["transactionHash"] for log in rpc("eth_getLogs", ALL_LOGS)], self.hashes)

    def test_batches_and_ranges_fit_a_free_plan_without_retries(self):
        def batch(_, request):
            return (200, {}, refusal({}, -32005, "limit exceeded")) if isinstance(request, list) and len(request) > 3 else None

        def logs(call):
            query = call["params"][0] if call["method"] == "eth_getLogs" else {}
            if "toBlock" not in query or int(query["toBlock"], 16) - int(query["fromBlock"], 16) < 2:
                return None
            return refusal(call, -32600, "the block range is too wide")

        url = self.provider(on_request=batch, on_call=logs).url
        calls = [{"jsonrpc": "2.0", "id": f"n{slot}", "method": "eth_getStorageAt", "params": [CONTRACT, hex(slot), "latest"]}
                 for slot in range(1, 6)]
        for rpc in (self.fork(url, options=["--retries", "0"]), self.gateway(url)):
            self.expect_logs(rpc)
            found = {one["id"]: int(one["result"], 16) for one in requests.post(rpc.url, json=calls, timeout=DEADLINE).json()}
            self.assertEqual(found, {f"n{slot}": slot + 10 for slot in range(1, 6)})

    def test_the_gateway_splits_a_range_with_any_tag_and_alias(self):
        node = start_anvil(self.addCleanup, *ONE_NODE, "--slots-in-an-epoch", "1")[1]
        node("anvil_setCode", CONTRACT, STORE)
        for number in range(6):
            store(node, number, 1)
        limited = self.enterContext(gateway(program_path(), "--upstream", node.url, "--fault", "log-range limit=2"))
        front = self.gateway(limited.url)
        for method, tag in itertools.product(("eth_getLogs", "kaia_getLogs"), ("safe", "finalized", "pending")):
            query = {"fromBlock": "earliest", "toBlock": tag}
            self.assertEqual(front(method, query), node(method, query), (method, tag))

    def test_limits_and_throttling_are_outlasted_whatever_their_code_and_text(self):
        for code in (-32000, -32008, -32012, -32603):
            def limited(call, code=code):
                query = call["params"][0] if call["method"] == "eth_getLogs" else {}
                return refusal(call, code, "execution reverted") if query.get("fromBlock") != query.get("toBlock") else None

            provider = self.provider(on_call=limited)
            rpc = self.fork(provider.url)
            for client in (rpc, self.gateway(provider.url)):
                self.expect_logs(client)
            turns = itertools.count()
            provider.on_call = lambda call, code=code, turns=turns: refusal(call, code, "purple zebra") if next(turns) < 4 else None
            self.assertEqual(slot_of(rpc, 2, "0x3"), 12)
            provider.on_call = lambda call, code=code: refusal(call, code, "purple zebra")
            for call in (("eth_getStorageAt", CONTRACT, "0x1", "latest"), ("eth_getLogs", ALL_LOGS | {"fromBlock": "0x1"})):
                self.assertIn("purple zebra", rpc.answer(*call)["error"]["message"])

    def test_the_gateway_leaves_an_upstream_only_for_a_read_that_another_serves(self):
        refused = {"eth_getCode", "eth_sendRawTransaction"}
        first = self.provider(on_call=lambda call: refusal(call, -32005, "no") if call["method"] in refused else None)
        front = self.gateway(first.url, self.origin.url)
        for call, code, is_left in [(("eth_sendRawTransaction", "0x00"), -32005, False), (("eth_getBalance", "nobody"), -32602, False),
                                    (("eth_getCode", CONTRACT, "latest"), None, True)]:
            self.assertEqual((front.error_code(*call), front("gateway_status")["upstreams"][1]["isServing"]), (code, is_left), call)

    def test_a_websocket_call_gets_an_error_with_its_id_whatever_the_upstream_returns(self):
        provider = self.provider()
        calls = [{"jsonrpc": "2.0", "id": number, "method": "eth_getBalance", "params": [DEV0, "latest"]} for number in (7, 8)]
        with connect(self.gateway(provider.url).url.replace("http", "ws")) as client:
            for status, body in (504, "<html>"), (503, None), (200, "<html>"), (429, refusal({}, -32005, "slow down")):
                provider.on_request = lambda _, request, answer=(status, {}, body): answer if "getBalance" in str(request) else None
                for message in (calls[0], calls):
                    client.send(json.dumps(message))
                    found = json.loads(client.recv(DEADLINE))
                    errors = [one["id"] for one in (found if message is calls else [found]) if "error" in one]
                    self.assertEqual(errors, [7, 8] if message is calls else [7], status)

    def test_the_gateway_passes_no_invalid_response_on_and_leaves_its_upstream(self):
        call, provider = {"jsonrpc": "2.0", "id": 7, "method": "eth_getCode", "params": [CONTRACT, "latest"]}, self.provider()
        alone = self.gateway(provider.url)
        for status, body in [(200, b"<html>"), (200, b""), (200, {}), (200, None), (200, {"id": 999, "result": "0x"}), (200, {"id": 7}), (401, b"no")]:
            with self.subTest(status=status, body=body):
                provider.on_request = lambda _, request, answer=(status, {}, body): answer if "getCode" in str(request) else None
                paired = self.gateway(provider.url, self.origin.url)
                self.assertEqual(requests.post(paired.url, json=call, timeout=DEADLINE).json()["result"], self.origin("eth_getCode", CONTRACT))
                found = requests.post(alone.url, json=call, timeout=DEADLINE)
                self.assertEqual(found.status_code, 502 if status == 200 else status)
                self.assertTrue(status == 401 or (found.json()["id"], found.json()["error"]["code"]) == (7, -32603))

    def test_the_gateway_completes_a_short_batch(self):
        provider = self.provider()
        front = self.gateway(provider.url)
        provider.on_request = lambda _, request: (200, {}, list(map(provider.answer, request[:-1]))) if isinstance(request, list) else None
        # Reads are repeated in parts, and other calls get an error.
        for method, last in (("eth_chainId", "result"), ("evm_snapshot", "error")):
            calls = [{"jsonrpc": "2.0", "id": number, "method": method, "params": []} for number in range(3)]
            found = requests.post(front.url, json=calls, timeout=DEADLINE).json()
            self.assertEqual(([one["id"] for one in found], "result" in found[0], last in found[2]), ([0, 1, 2], True, True))

    def test_a_fork_tries_the_next_url_whatever_the_code_of_a_failed_read(self):
        for code in (-32601, 3, -32015):
            provider = self.provider()
            rpc = self.fork(provider.url, self.origin.url, options=["--mnemonic-random", "12"])
            provider.on_call = lambda call, code=code: refusal(call, code, "no") if call["method"] == "eth_getBalance" else None
            self.assertEqual(rpc("eth_getBalance", DEV0), self.origin("eth_getBalance", DEV0))

    def test_a_bare_0x_is_an_empty_slot_only_if_the_origin_always_writes_it_so(self):
        def like_old_ganache(call):
            is_empty = call["method"] == "eth_getStorageAt" and int(self.origin(call["method"], *call["params"]), 16) == 0
            return {"result": "0x"} if is_empty else None

        rpc = self.fork(self.provider(on_call=like_old_ganache).url)
        self.assertEqual([slot_of(rpc, slot) for slot in (1, 9)], [11, 0])
        provider, turns = self.provider(), itertools.count()
        rpc = self.fork(provider.url)
        provider.on_call = lambda call: {"result": "0x"} if call["method"] == "eth_getStorageAt" else None
        self.assertEqual([rpc.error_code("eth_getStorageAt", CONTRACT, "0x1", tag) for tag in ("latest", "0x3")], [-32000] * 2)
        provider.on_call = lambda call: {"result": "0x"} if call["method"] == "eth_getStorageAt" and next(turns) == 0 else None
        self.assertEqual([slot_of(rpc, 1), slot_of(rpc, 1, "0x3")], [11, 11])

    def test_receipts_supply_the_logs_that_a_provider_leaves_out(self):
        provider, receipt = self.long_origin()
        later = store(provider.node, 2, 2)
        provider.node("anvil_mine", 40)
        for answer in ([], later["logs"]):
            provider.on_call = lambda call, answer=answer: {"result": answer} if call["method"] == "eth_getLogs" else None
            rpc = self.fork(provider.url)
            self.assertEqual(rpc("eth_getLogs", {"fromBlock": "0x0", "toBlock": "latest"}), receipt["logs"] + later["logs"])
            self.assertEqual(rpc("eth_getLogs", {"blockHash": later["blockHash"]}), later["logs"])

    def test_a_part_of_a_blocks_logs_is_completed_before_it_is_cached(self):
        node, cache = start_anvil(self.addCleanup, *ONE_NODE, "--no-mining")[1], temporary_folder(self.addCleanup) / "cache.sqlite"
        # Both logs have the same bits in the bloom.
        node("anvil_setCode", CONTRACT, "0x60006000a0")
        for _ in range(2):
            node.pay(to=CONTRACT)
        node("evm_mine")
        logs = node("eth_getLogs", {"fromBlock": "0x0"})
        provider = self.provider(node, on_call=lambda call: {"result": logs[:1]} if call["method"] == "eth_getLogs" else None)
        for options in (["-f", provider.url], ["--offline"]):
            rpc = self.cached_fork(cache, *options)
            for query in ({"fromBlock": "0x0", "toBlock": "0x1"}, {"blockHash": logs[1]["blockHash"]}):
                self.assertEqual(rpc("eth_getLogs", query), logs, (options, query))

    def test_a_short_key_is_removed_from_errors(self):
        provider = self.provider()
        front = self.gateway(f"{provider.url}/1?key=k3y")
        for status in (200, 401):
            provider.on_request = lambda path, call, status=status: (status, {}, refusal(call, -32000, path)) if "getCode" in str(call) else None
            found = requests.post(front.url, json={"id": 1, "method": "eth_getCode", "params": []}, timeout=DEADLINE).json()
            self.assertEqual((found["id"], found["error"]["message"]), (1, "/…?key=…"))

    def test_the_nonce_of_a_pruned_node_is_neither_returned_nor_cached(self):
        provider, calls = self.provider(), [("eth_getTransactionCount", DEV0, tag) for tag in ("latest", "0x2")]
        # With other development accounts, the sender is not read at the start.
        alone, paired = (self.fork(*urls, options=["--mnemonic-random", "12"]) for urls in ([provider.url], [provider.url, self.origin.url]))
        besu = {"eth_getBalance": None, "eth_getCode": None, "eth_getTransactionCount": "0x0"}
        provider.on_call = lambda call: {"result": besu[call["method"]]} if call["method"] in besu else None
        self.assertEqual([alone.error_code(*call) for call in calls], [-32000] * 2)
        self.assertEqual([paired(*call) for call in calls], ["0x5", "0x2"])
        provider.on_call = lambda _: None
        self.assertEqual([alone(*call) for call in calls], ["0x5", "0x2"])

    def test_the_lone_nonces_in_an_older_cache_are_replaced(self):
        cache, calls = temporary_folder(self.addCleanup) / "cache.sqlite", [("eth_getTransactionCount", DEV0, tag) for tag in ("latest", "0x2")]
        url = self.public_url()
        for options in (["-f", url], ["-f", url], ["--offline"]):
            is_new = not cache.exists()
            rpc = self.cached_fork(cache, *options)
            self.assertEqual([rpc(*call) for call in calls], ["0x5", "0x2"])
            if is_new:
                with contextlib.closing(sqlite3.connect(cache)) as database, database:
                    self.assertEqual(database.execute("DELETE FROM records WHERE key = ?", (f"balance {DEV0.lower()}",)).rowcount, 1)
                    for pattern, value in ((f"nonce {DEV0}", bytes(32)), ("eth_getTransactionCount %", b'"0x0"')):
                        self.assertEqual(database.execute("UPDATE records SET value = ? WHERE key LIKE ?", (value, pattern)).rowcount, 1)

    def test_a_wrong_bloom_neither_hides_logs_nor_stops_them(self):
        node = start_anvil(self.addCleanup, *ONE_NODE)[1]
        node("anvil_setCode", CONTRACT, STORE)
        for bloom in ("00", "11"):
            def changed(call, bloom=bloom):
                if call["method"] == "eth_getLogs":
                    return {"result": []}
                found = node.answer(call["method"], *call["params"])
                return {"result": found["result"] | {"logsBloom": "0x" + bloom * 256}} if "getBlockBy" in call["method"] else found

            provider, logs = self.provider(node, on_call=changed), []
            front = self.gateway(provider.url)
            wanted, query = front("eth_newFilter", {}), {"fromBlock": hex(node.head("number") + 1)}
            node.pay()
            expected = store(node, 1, 1)["logs"]
            wait_until("the log", lambda logs=logs, front=front, wanted=wanted: logs.extend(front("eth_getFilterChanges", wanted)) or logs)
            rpc = self.fork(provider.url)
            self.assertEqual((logs, rpc("eth_getLogs", query)), (expected, expected))

    def test_a_lagging_server_is_asked_again_also_for_its_logs(self):
        turns = itertools.cycle([True, False])

        def lagging(_, request):
            if "eth_getLogs" not in str(request) or not next(turns):
                return None
            return 200, {}, [{"id": call["id"], "result": [] if call["method"] == "eth_getLogs" else None} for call in request]

        self.expect_logs(self.fork(self.provider(on_request=lagging).url))

    def history(self, rpc):
        calls = [("eth_getLogs", ALL_LOGS), ("eth_getTransactionReceipt", self.hashes[4]), ("eth_getTransactionByHash", self.hashes[3]),
                 ("eth_getRawTransactionByHash", self.hashes[2]), ("eth_getTransactionByBlockNumberAndIndex", "0x4", "0x0")]
        return [rpc.answer(*call).get("result", "error") for call in calls]

    def public_url(self):
        """The origin under geth's name, because a fork of a development node reads no earlier cache."""
        proxy = Proxy(self.origin)
        proxy.client_version = GETH
        self.addCleanup(proxy.close)
        return proxy.url

    def cached_fork(self, cache, *options):
        return start_anvil(self.addCleanup, *ONE_NODE, "--fork-retry-backoff", "1", "--fork-cache", cache, *options)[1]

    def test_calls_that_lag_within_a_batch_fail_or_move_on_and_are_not_cached(self):
        front, expected = self.gateway(self.origin.url), self.history(self.origin)
        alone, paired = self.fork(front.url), self.fork(front.url, self.origin.url, options=["--retries", "0"])
        front("gateway_setFaults", "lag blocks=3 methods=eth_getLogs,eth_getBlockReceipts,eth_getTransaction*,eth_getRaw*")
        # The last one is derived from the block.
        self.assertEqual(self.history(alone), ["error"] * 4 + expected[4:])
        self.assertEqual(self.history(paired), expected)
        self.assertIsNone(alone("eth_getTransactionReceipt", "0x" + "12" * 32))
        front("gateway_setFaults", "missing-logs")
        self.expect_logs(alone)
        front("gateway_setFaults", "")
        self.assertEqual(self.history(alone), expected)

    def test_each_empty_answer_about_a_recent_block_is_retried(self):
        empty = {"eth_getLogs": [], "eth_getTransactionReceipt": None, "eth_getTransactionByHash": None,
                 "eth_getRawTransactionByHash": "0x", "eth_getTransactionByBlockNumberAndIndex": None}
        provider = self.provider(on_call=lambda call: {"result": empty.pop(call["method"])} if call["method"] in empty else None)
        rpc = self.fork(provider.url)
        self.assertEqual((self.history(rpc), empty), (self.history(self.origin), {}))
        provider.methods.clear()
        self.assertEqual((self.history(rpc), provider.methods), (self.history(self.origin), set()))

    def long_origin(self, distance=80):
        """A provider whose only log is in block 1, far below its head, and the receipt of that log."""
        node = start_anvil(self.addCleanup, *ONE_NODE)[1]
        node("anvil_setCode", CONTRACT, STORE)
        receipt = store(node, 1, 1)
        node("anvil_mine", distance)
        return self.provider(node), receipt

    def test_lag_is_noticed_at_any_distance_from_the_head(self):
        provider, receipt = self.long_origin()
        empty = {"eth_getLogs": [], "eth_getBlockReceipts": [], "eth_getTransactionReceipt": None}
        calls = [("eth_getLogs", ALL_LOGS), ("eth_getLogs", {"blockHash": receipt["blockHash"]}),
                 ("eth_getBlockReceipts", "0x1"), ("eth_getTransactionReceipt", receipt["transactionHash"])]
        expected = [provider.node(*call) for call in calls]
        for pin in (5, 81):
            rpc = self.fork(f"{provider.url}@{pin}")
            provider.on_call = lambda call: {"result": empty[call["method"]]} if call["method"] in empty else None
            for call in calls:
                self.assertRegex(str(rpc.answer(*call).get("error")), "it lags|receipt .* is not available", call)
            provider.on_call = lambda _: None
            self.assertEqual([rpc(*call) for call in calls], expected)
            provider.methods.clear()
            self.assertEqual(([rpc(*call) for call in calls], provider.methods), (expected, set()))

    def test_logs_of_a_range_too_wide_to_check_are_repaired_and_never_lost(self):
        provider, receipt = self.long_origin(300)
        cache, wide = temporary_folder(self.addCleanup) / "cache.sqlite", {"fromBlock": "0x0", "toBlock": hex(301)}
        rpc, found = self.cached_fork(cache, "-f", provider.url), []
        for lags in (True, False, True):
            provider.on_call = lambda call, lags=lags: {"result": []} if lags and call["method"] == "eth_getLogs" else None
            found.append(rpc("eth_getLogs", wide))
        found.append(self.cached_fork(cache, "--offline")("eth_getLogs", wide))
        self.assertEqual(found[1:], [receipt["logs"]] * 3)

    def test_cached_logs_of_a_wide_range_do_not_depend_on_the_origin(self):
        provider, _ = self.long_origin(300)
        store(provider.node, 2, 2)
        wide, released = {"fromBlock": "0x0", "toBlock": hex(302)}, threading.Event()
        self.addCleanup(released.set)
        rpc, expected = self.fork(provider.url), provider.node("eth_getLogs", wide)
        self.assertEqual(rpc("eth_getLogs", wide), expected)
        for answer in ({"result": []}, {"error": {"code": -32601, "message": "method not found"}}):
            provider.on_call = lambda call, answer=answer: answer if call["method"] == "eth_getLogs" else None
            with self.subTest(answer):
                self.assertEqual(rpc("eth_getLogs", wide), expected)
        provider.on_call = lambda _: released.wait() and {"result": None}
        self.assertEqual(rpc("eth_getLogs", wide), expected)
        provider.methods.clear()
        self.assertEqual((rpc("eth_getLogs", wide), provider.methods), (expected, set()))

    def test_an_origin_behind_the_pinned_block_is_not_called_another_chain(self):
        provider = self.provider()
        rpc = self.fork(provider.url)
        provider.on_call = lambda call: {"result": None} if call["params"][:1] == ["0x5"] else None
        for call in (("eth_getLogs", ALL_LOGS), ("eth_getBlockByNumber", "0x2", False), ("anvil_setRpcUrl", provider.url)):
            message = rpc.answer(*call)["error"]["message"]
            self.assertRegex(message, "pinned block 5 .* is behind")
            self.assertNotIn("another chain", message)
        provider.on_call = lambda _: None
        self.expect_logs(rpc)

    def test_the_lagging_answers_in_an_older_cache_are_replaced(self):
        cache, url = temporary_folder(self.addCleanup) / "cache.sqlite", self.public_url()
        expected = self.history(self.cached_fork(cache, "-f", url))
        with contextlib.closing(sqlite3.connect(cache)) as database, database:
            for pattern, value in (("confirmed eth_getLogs %", b"[]"), ("eth_getTransactionByHash %", b'{"blockNumber":null}')):
                database.execute("UPDATE records SET key = replace(key, 'confirmed ', ''), value = ? WHERE key LIKE ?", (value, pattern))
        self.assertEqual(self.history(self.cached_fork(cache, "--offline"))[:2], [[], None])
        for options in (["-f", url], ["--offline"]):
            self.assertEqual(self.history(self.cached_fork(cache, *options)), expected)

    def test_a_send_that_a_failed_upstream_has_passed_on_succeeds(self):
        node = start_anvil(self.addCleanup, *ONE_NODE, "--no-mining")[1]
        sent = node.pay()
        raw = node("eth_getRawTransactionByHash", sent)

        def send(method, option, on_call=lambda _: None):
            failing = self.provider(node, on_request=lambda _, request: (502, {}, "") if method in str(request) else None)
            return self.gateway(failing.url, self.provider(node, on_call=on_call).url).answer(method, raw, option)

        def mining(call):
            if call["method"] == "eth_getTransactionReceipt" and next(polls) == 1:
                node("evm_mine")

        polls = itertools.count()
        self.assertEqual(send("eth_sendRawTransactionConditional", {}).get("result"), sent)
        error = send("eth_sendRawTransactionSync", 50)["error"]
        self.assertEqual((error["code"], error.get("data")), (4, sent))
        self.assertEqual(send("eth_sendRawTransactionSync", 20000, mining)["result"]["transactionHash"], sent)

    def test_an_origin_may_refuse_unknown_fields(self):
        def strict(call):
            return refusal(call, -32600, "Invalid request") if set(call) - {"jsonrpc", "id", "method", "params"} else None

        self.assertEqual(slot_of(self.fork(self.provider(on_call=strict).url), 2), 12)

    def test_a_start_does_not_depend_on_anvils_own_methods(self):
        ended = threading.Event()
        # Without a code, the call hangs.
        for method, code in (("anvil_nodeInfo", None), ("anvil_metadata", None), ("anvil_nodeInfo", -32005),
                             ("anvil_nodeInfo", -32603), ("anvil_nodeInfo", -32601)):
            def failing(call, method=method, code=code):
                if call["method"] != method or not (code or ended.wait()):
                    return None
                return refusal(call, code, "rate limit" if code == -32005 else "no")

            provider, start = self.provider(on_call=failing), time.monotonic()
            self.addCleanup(ended.set)
            rpc = self.fork(provider.url, options=["--timeout", "60000", "--fork-retry-backoff", "60000"])
            self.assertEqual((rpc("eth_chainId"), method in provider.methods), ("0x1", True))
            self.assertLess(time.monotonic() - start, 60)
        provider = self.provider()
        self.assertEqual(self.fork(provider.url, options=["--no-fork-node-info"])("eth_chainId"), "0x1")
        self.assertNotIn("anvil_nodeInfo", provider.methods)

    def test_a_failover_skips_another_chain_with_the_same_id(self):
        stranger = start_anvil(self.addCleanup, *ONE_NODE, "--chain-id", "1")[1]
        stranger("anvil_mine", 9)
        first, other, last = self.provider(), self.provider(stranger), self.provider()
        rpc = self.fork(first.url, other.url, last.url, options=["--fork-header", "X-Key: a"])
        first.on_request = lambda *_: (503, {}, "")
        self.assertEqual((slot_of(rpc, 1), last.header("x-key")), (11, {"a"}))
        last.on_request = first.on_request
        self.assertIn("another chain", rpc.answer("eth_getStorageAt", CONTRACT, "0x2", "latest")["error"]["message"])
        self.assertEqual(other.methods, {"anvil_nodeInfo", "eth_chainId", "eth_getBlockByNumber"})

    def test_urls_of_different_chains_are_refused(self):
        for chain, text in ((11155111, "same chain ID"), (324, "cannot execute native EraVM bytecode")):
            other = self.provider(on_call=lambda _, chain=chain: {"result": hex(chain)})
            self.assertIn(text, self.complaint(self.origin.url, other.url))

    def test_a_url_that_hangs_is_left_after_the_timeout(self):
        port = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        self.assertIn("no response", self.complaint(f"ws://127.0.0.1:{port}", options=["--timeout", "50"]))
        self.assertEqual(slot_of(self.fork(f"http://127.0.0.1:{port}", self.origin.url, options=["--timeout", "1000"]), 3), 13)

    def test_a_websocket_follows_a_redirect(self):
        url = self.redirect(307, self.origin.url).url.replace("http", "ws")
        for rpc in (self.fork(url), self.gateway(url)):
            self.expect_logs(rpc)
            self.assertEqual(slot_of(rpc, 4), 14)

    def test_credentials_follow_a_redirect_only_to_the_same_server(self):
        same, other = self.redirect(308, "/new"), self.provider()
        for server in (same, self.redirect(302, other.url)):
            rpc = self.fork(server.url.replace("//", "//me:word@"), options=["--fork-header", "X-Key: a"])
            self.assertEqual((slot_of(rpc, 1), server.header("authorization"), server.header("x-key")), (11, {basic("me:word")}, {"a"}))
        self.assertIn("with your key", self.complaint(f"{self.redirect(307, f'{other.url}/{SECRET}').url}/{SECRET}"))
        self.assertEqual((other.header("authorization"), other.header("x-key"), {path for path, _ in other.seen}), ({None}, {None}, {"/"}))
        self.assertIn("more than 10 times", self.complaint(self.redirect(301, "/again").url))

    def test_headers_do_not_move_to_another_websocket(self):
        other = self.redirect(307, self.origin.url)
        rpc = self.fork(self.origin.url.replace("http", "ws"), options=["--fork-header", "X-Key: a"])
        rpc("anvil_setRpcUrl", other.url.replace("http", "ws"))
        self.assertEqual((slot_of(rpc, 1), other.header("x-key")), (11, {None}))

    def test_no_error_repeats_a_key(self):
        def refusing(call):
            return refusal(call, -32000, f"the API key {SECRET} has expired") if call["method"] == "eth_getBalance" else None

        url = f"{self.provider(on_call=refusing).url}/v3/{SECRET}"
        self.assertIn("has expired", self.complaint(url))
        self.assertEqual(self.gateway(url).answer("eth_getBalance", DEV0, "latest")["error"]["message"], "the API key … has expired")

    def test_each_scheme_goes_through_its_proxy_and_nothing_else_does(self):
        file = temporary_folder(self.addCleanup) / "origin.pem"
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=origin", "-addext",
             "subjectAltName=DNS:origin.invalid", "-keyout", file, "-out", file], capture_output=True, check=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(file)
        for scheme, variable, target in (("http", "HTTP_PROXY", "http://origin.invalid/"), ("ws", "http_proxy", "origin.invalid:80"),
                                         ("https", "https_proxy", "origin.invalid:443"), ("wss", "HTTPS_PROXY", "origin.invalid:443")):
            proxy = self.provider(tls=tls)
            with mock.patch.dict(os.environ, {variable: proxy.url.replace("//", "//me:p%40ss@"), "SSL_CERT_FILE": str(file)}):
                rpc = self.fork(f"{scheme}://origin.invalid")
            self.assertEqual(slot_of(rpc, 5), 15)
            self.assertEqual(({path for path, _ in proxy.seen}, proxy.header("proxy-authorization")), ({target}, {basic("me:p@ss")}))
        with mock.patch.dict(os.environ, HTTPS_PROXY=proxy.url):
            self.assertIn("certificate", self.complaint("https://origin.invalid"))

    def test_an_alias_comes_from_foundry_toml(self):
        folder = temporary_folder(self.addCleanup)
        (folder / "foundry.toml").write_text('[rpc_endpoints]\nmainnet = "${ORIGIN_URL}"\n')
        with contextlib.chdir(folder):
            self.assertIn("needs ORIGIN_URL", self.complaint("mainnet"))
            (folder / ".env").write_text(f"ORIGIN_URL={self.origin.url}\n")
            self.assertEqual((self.fork("mainnet@3").head("number"), self.gateway("mainnet").head("number")), (3, 5))

    def test_the_gateway_passes_on_a_revert_that_sounds_like_throttling(self):
        node = start_anvil(self.addCleanup, *ONE_NODE)[1]
        sent = node.pay()
        wait_until("a receipt", lambda: node("eth_getTransactionReceipt", sent))
        message = "VM Exception while processing transaction: reverted with reason string 'Mint limit reached'"

        def reverting(call):
            return refusal(call, -32603, message) if call["method"] == "eth_sendRawTransaction" else None

        front = self.gateway(self.provider(node, on_call=reverting).url, node.url)
        self.assertEqual(front.answer("eth_sendRawTransaction", node("eth_getRawTransactionByHash", sent))["error"]["message"], message)
