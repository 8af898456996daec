"""Tests that the gateway neither repeats nor cuts off a call that may have an effect."""

import collections
import contextlib
import http.client
import http.server
import itertools
import json
import os
import signal
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from websockets.exceptions import ConnectionClosed

from support.anvil import ONE_NODE, start_anvil
from support.blob_transactions import Sidecar
from support.client import DEADLINE, Client, mined, request, wait_until
from support.constants import DEV0, DEV1, STRANGER
from support.gateways import gateway
from support.network import Network
from support.program import program_path, run
from support.subscribers import subscriber

# Emits one log.
LOGGER = "0x60006000a0"
# The faults strike only these. No node has wallet_sendCalls.
DISTURBED = ("wallet_sendCalls", "eth_sendTransaction", "anvil_addBalance", "eth_getCode", "eth_getLogs", "eth_getTransactionReceipt",
             "eth_getBlobSidecars", "newHeads")
# The methods of the other clients. The last one is a read.
SPARED = ("eth_sendPrivateTransaction", "klay_sendTransaction", "evm_increaseTime", "eth_getBalance")
SETTINGS = {
    "latency": "delay=5ms", "rate-limit": "delay=0 rate=50%", "bad-gateway": "rate=50%", "timeout": "delay=5ms rate=50%",
    "truncate": "rate=50%", "timeout-after-send": "delay=5ms rate=50%", "log-range": "limit=1", "log-count": "limit=1",
    "batch-limit": "limit=1", "ws-silence": "delay=5ms"}
# These have no methods, and change the chain for all gateways.
CHAIN_FAULTS = {"reorg": "depth=1 transactions=keep at=1", "fee-spike": "delay=5ms at=1", "finality-lag": ""}


class Recorder(http.server.ThreadingHTTPServer):
    """Counts the calls whose id is a text, and holds those of `SPARED` until `release`. It answers these and unknown methods itself."""

    request_queue_size = 128

    def __init__(self, node):
        super().__init__(("127.0.0.1", 0), RecorderHandler)
        self.node, self.url, self.arrivals, self.release = node, f"http://127.0.0.1:{self.server_port}", [], threading.Event()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def answer(self, call):
        if isinstance(call["id"], str):
            self.arrivals.append(call["id"])
            if call["method"] in SPARED:
                self.release.wait()
            if call["method"] in (*SPARED, "wallet_sendCalls"):
                return {"jsonrpc": "2.0", "id": call["id"], "result": call["id"]}
        if call["method"] == "council_relay":
            return {"jsonrpc": "2.0", "id": call["id"], "error": {"code": -32603, "message": "internal error"}}
        return self.node.post(call)


class RecorderHandler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def handle(self):
        # Gateways end while they are connected.
        with contextlib.suppress(ConnectionError):
            super().handle()

    def log_message(self, *_):
        pass

    def do_POST(self):
        calls = json.loads(self.rfile.read(int(self.headers["content-length"])))
        body = json.dumps(list(map(self.server.answer, calls)) if isinstance(calls, list) else self.server.answer(calls)).encode()
        self.send_response(200)
        self.send_header("content-length", len(body))
        self.end_headers()
        self.wfile.write(body)


class Effects(unittest.TestCase):
    """The gateway under test has two providers, which are gateways in front of one recorder."""

    @classmethod
    def setUpClass(cls):
        cls.node = start_anvil(cls.addClassCleanup, *ONE_NODE)[1]
        cls.node("anvil_setCode", STRANGER, LOGGER)
        cls.with_blob = mined(cls.node, cls.node.pay(**Sidecar.of(1).fields()))
        cls.node("anvil_mine", 10)

    def setUp(self):
        self.recorder = self.enterContext(Recorder(self.node))
        self.addCleanup(self.recorder.shutdown)
        started = [self.enterContext(gateway(program_path(), "--upstream", self.recorder.url)) for _ in range(2)]
        self.providers, self.first_pid = [Client(one.url) for one in started], started[0].pid
        upstreams = ["--upstream", started[0].url, "--upstream", started[1].url]
        self.front = Client(self.enterContext(gateway(program_path(), *upstreams)).url)
        self.clients, self.numbers = self.enterContext(ThreadPoolExecutor(20)), itertools.count()
        self.addCleanup(self.recorder.release.set)

    def call(self, method, *parameters):
        return request(method, *parameters) | {"id": f"{method} {next(self.numbers)}"}

    def attempt(self, content):
        # The fault may fail this request.
        with contextlib.suppress(OSError, http.client.HTTPException):
            self.front.post(content)

    def disturbed_client(self):
        self.attempt(self.call("wallet_sendCalls"))
        self.attempt(self.call("eth_sendTransaction", {"from": DEV0, "to": STRANGER, "gas": "0x10000"}))
        self.attempt([request("eth_getCode", STRANGER, "latest"), self.call("anvil_addBalance", DEV1, "0x1")])
        self.attempt(request("eth_getLogs", {"fromBlock": "finalized" if self.fault == "finality-lag" else "0x0"}))
        self.attempt(request("eth_getTransactionReceipt", self.with_blob["transactionHash"]))
        if "blobs" in self.fault:
            self.attempt(request("eth_getBlobSidecars", self.with_blob["blockNumber"]))

    def subscribing_client(self):
        with contextlib.suppress(ConnectionClosed), subscriber(self.front.url) as socket:
            socket("eth_subscribe", "newHeads")
            self.node.pay(DEV1, gas="0x10000")
            if self.fault.startswith("ws-"):
                wait_until("the fault", self.has_struck)

    def has_struck(self):
        return any(entry["fault"] == self.fault for one in (self.front, *self.providers) for entry in one("gateway_log"))

    @contextlib.contextmanager
    def bystanders(self, count):
        """Their calls are under way during the block, and must succeed after it."""
        self.recorder.release.clear()
        self.recorder.arrivals.clear()
        calls = [self.call(method) for method in itertools.islice(itertools.cycle(SPARED), count)]
        answers = [self.clients.submit(self.front.post, call) for call in calls]
        try:
            wait_until("the calls have arrived", lambda: {call["id"] for call in calls} <= set(self.recorder.arrivals), pause=0.005)
            yield
        finally:
            self.recorder.release.set()
        self.assertEqual([answer.result().get("result") for answer in answers], [call["id"] for call in calls])
        counts = collections.Counter(name for name in self.recorder.arrivals if not name.startswith("eth_getBalance"))
        self.assertEqual([name for name, count in counts.items() if count > 1], [])

    def test_20_clients_under_every_fault(self):
        for self.fault in [fault["name"] for fault in json.loads(run("gateway", "faults", "--json").stdout)]:
            with self.subTest(self.fault):
                if self.fault in CHAIN_FAULTS:
                    rules = [f"{self.fault} {CHAIN_FAULTS[self.fault]}", "", ""]
                else:
                    rules = [f"{self.fault} {SETTINGS.get(self.fault, '')} methods={','.join(DISTURBED)}"] * 3
                with self.bystanders(10):
                    for seed, (one, rule) in enumerate(zip((self.front, *self.providers), rules, strict=True)):
                        one("gateway_setFaults", rule, seed)
                    for client in [self.clients.submit(work) for work in [self.subscribing_client, *[self.disturbed_client] * 9]]:
                        client.result()
                # A lag of finality has no entry in the log.
                if self.fault != "finality-lag":
                    wait_until("the fault", self.has_struck)

    def test_a_provider_that_hangs_keeps_only_the_calls_that_may_have_an_effect(self):
        with self.bystanders(20):
            os.kill(self.first_pid, signal.SIGSTOP)
            try:
                wait_until("the reads have moved", lambda: sum(name.startswith("eth_getBalance") for name in self.recorder.arrivals) >= 10)
            finally:
                os.kill(self.first_pid, signal.SIGCONT)

    def test_the_calls_at_a_provider_that_dies_fail_unless_they_are_reads(self):
        calls = [self.call(method) for method in SPARED * 5]
        answers = [self.clients.submit(self.front.post, call) for call in calls]
        wait_until("the calls have arrived", lambda: len(self.recorder.arrivals) == len(calls))
        os.kill(self.first_pid, signal.SIGKILL)
        self.recorder.release.set()
        for call, answer in zip(calls, answers, strict=True):
            is_read = call["method"] == "eth_getBalance"
            self.assertEqual((answer.exception(DEADLINE) is None, self.recorder.arrivals.count(call["id"])), (is_read, 1 + is_read), call)

    def test_a_relayed_payment_is_not_tried_elsewhere_after_an_internal_error(self):
        call = self.call("council_relay", "cn1", request("eth_sendTransaction", {"from": DEV0, "to": STRANGER}))
        self.assertEqual((self.front.post(call)["error"]["code"], self.recorder.arrivals), (-32603, [call["id"]]))


class OwnNodes(unittest.TestCase):
    def test_loading_a_state_succeeds(self):
        with Network(council=1, rangers=1) as network, gateway(program_path(), directory=network.directory) as started:
            front = Client(started.url)
            front("anvil_setBalance", STRANGER, "0x7")
            front("evm_mine")
            state = front("anvil_dumpState")
            front("anvil_setBalance", STRANGER, "0x8")
            self.assertEqual((front("anvil_loadState", state), front("eth_getBalance", STRANGER, "latest")), (True, "0x7"))
