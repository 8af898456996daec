"""Puts a fault-free gateway in front of real nodes behind unreliable providers, which are gateways with faults."""

import http.server
import json
import re
import subprocess
import threading
import unittest
import urllib.request

import requests
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

from support.client import DEADLINE, Client, wait_until
from support.constants import DEV0, STRANGER
from support.gateways import gateway
from support.network import Network
from support.paths import temporary_folder
from support.program import program_path

# Emits one log.
LOGGER = "0x60006000a0"


def call(method, *parameters, number=1):
    return {"jsonrpc": "2.0", "id": number, "method": method, "params": parameters}


class Providers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.network = cls.enterClassContext(Network(council=1, rangers=1))
        cls.node = Client(cls.network.url)
        cls.node("anvil_setCode", STRANGER, LOGGER)
        cls.node("evm_mine")

    def gateway(self, *upstreams, options=()):
        words = [word for upstream in upstreams for word in ("--upstream", upstream.url)]
        return Client(self.enterContext(gateway(program_path(), *words, *options)).url)

    def provider(self, *faults):
        return self.gateway(self.node, options=[word for fault in faults for word in ("--fault", fault)])

    def proxy(self, change):
        """A provider whose responses pass through `change(headers, call, response)`."""
        node = self.node

        class Handler(http.server.BaseHTTPRequestHandler):
            def log_message(self, *_):
                pass

            def do_POST(self):
                body = self.rfile.read(int(self.headers["content-length"]))
                with urllib.request.urlopen(node.url, body, DEADLINE) as response:
                    data = json.dumps(change(self.headers, json.loads(body), json.load(response))).encode()
                self.send_response(200)
                self.send_header("content-length", len(data))
                self.end_headers()
                self.wfile.write(data)

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return Client(f"http://127.0.0.1:{server.server_port}")

    def test_upstreams_with_another_genesis_are_refused(self):
        other = self.enterContext(Network(council=1, rangers=0))
        done = subprocess.run(
            [program_path(), "gateway", "--port", "0", "--upstream", self.node.url, "--upstream", other.url],
            capture_output=True, timeout=DEADLINE, check=False)
        self.assertEqual(done.returncode, 1)
        # One that comes up later is never used, although it is further ahead.
        other.run("down")
        first = self.provider()
        front = self.gateway(first, other)
        other.run("up")
        Client(other.url)("anvil_mine", 500)
        wait_until("it is recognized", lambda: front("gateway_status")["upstreams"][1]["isOtherChain"])
        first("gateway_setFaults", "rate-limit")
        self.assertEqual(requests.post(front.url, json=call("eth_blockNumber"), timeout=DEADLINE).status_code, 429)

    def test_throttling_and_server_errors_cause_a_failover_or_are_passed_on(self):
        for fault, status in (("rate-limit delay=7s", 429), ("bad-gateway", 502)):
            first, second = (self.provider() for _ in range(2))
            front = self.gateway(first, second)
            first("gateway_setFaults", f"{fault} methods=eth_getBalance")
            self.assertEqual(front("eth_getBalance", DEV0, "latest"), self.node("eth_getBalance", DEV0, "latest"))
            second("gateway_setFaults", f"{fault} methods=eth_getBalance")
            response = requests.post(front.url, json=call("eth_getBalance", DEV0, "latest"), timeout=DEADLINE)
            self.assertEqual((response.status_code, response.headers.get("retry-after")), (status, "7" if status == 429 else None))

    def test_no_failover_goes_below_a_receipt_that_a_client_has_seen(self):
        first, behind = self.provider(), self.provider("lag blocks=1")
        front = self.gateway(first, behind, options=["--poll", "30m"])
        height = front("eth_getTransactionReceipt", self.node.pay())["blockNumber"]
        first("gateway_setFaults", "rate-limit")
        self.assertEqual(requests.post(front.url, json=call("eth_blockNumber"), timeout=DEADLINE).status_code, 429)
        behind("gateway_setFaults", "")
        self.assertEqual(front("eth_blockNumber"), height)

    def test_the_start_waits_for_a_provider_that_throttles(self):
        provider = self.provider()
        provider("gateway_setFaults", "rate-limit delay=0 at=1,2,3 methods=eth_blockNumber")
        self.assertEqual(self.gateway(provider)("eth_chainId"), self.node("eth_chainId"))

    def test_a_filter_gets_every_log_within_a_free_plan(self):
        front = self.gateway(self.provider("rate-limit delay=0 rate=30%", "batch-limit limit=2"))
        found = []
        wait_until("a filter is made", lambda: found.append(front.answer("eth_newFilter", {}).get("result")) or found[-1])
        identifier, sent, logs = found[-1], [self.node.pay() for _ in range(20)], []
        wait_until("all logs have come", lambda: logs.extend(front("eth_getFilterChanges", identifier)) or len(logs) >= len(sent))
        self.assertEqual([log["transactionHash"] for log in logs], sent)

    def test_logs_that_do_not_match_the_bloom_are_fetched_elsewhere(self):
        def without_logs(_, request, response):
            return response | {"result": []} if "eth_getLogs" in str(request) else response

        front, logs = self.gateway(self.proxy(without_logs), self.node), []
        identifier, sent = front("eth_newFilter", {}), self.node.pay()
        wait_until("the log has come", lambda: logs.extend(front("eth_getFilterChanges", identifier)) or logs)
        self.assertEqual([log["transactionHash"] for log in logs], [sent])

    def test_an_internal_error_causes_a_failover_or_ends_readiness(self):
        def failing(_, request, response):
            error = {"code": -32603, "message": "internal error"}
            return {"jsonrpc": "2.0", "id": response["id"], "error": error} if re.search("getLogs|Receipt", str(request)) else response

        broken = self.proxy(failing)
        self.assertEqual(self.gateway(broken, self.node)("eth_getLogs", {}), self.node("eth_getLogs", {}))
        alone = self.gateway(broken)
        alone("eth_newFilter", {})
        self.node.pay()
        wait_until("it is not ready", lambda: requests.get(f"{alone.url}/ready", timeout=DEADLINE).status_code == 503)

    def test_the_height_of_another_chain_does_not_rule_out_the_other_upstreams(self):
        other, is_swapped = {"eth_chainId": "0x999", "eth_blockNumber": "0xffffff"}, threading.Event()

        def swapped(_, request, response):
            if not is_swapped.is_set():
                return response
            if isinstance(request, list):
                return [swapped(_, *pair) for pair in zip(request, response)]
            return response | {"result": other[request["method"]]} if request["method"] in other else response

        front = self.gateway(self.proxy(swapped), self.node)
        is_swapped.set()
        front("eth_blockNumber")
        wait_until("it is recognized", lambda: front("gateway_status")["upstreams"][0]["isOtherChain"])
        self.assertEqual(front("eth_blockNumber"), self.node("eth_blockNumber"))

    def test_a_header_goes_only_where_it_should(self):
        seen = [set(), set()]
        proxies = [self.proxy(lambda headers, _, response, own=own: own.add((headers["a"], headers["b"])) or response) for own in seen]
        self.gateway(*proxies, options=["--header", "A: 1", "--header", "2=B: x=y"])
        self.assertEqual(seen, [{("1", None)}, {("1", "x=y")}])

    def test_a_subscription_that_it_cannot_follow_is_passed_on_until_its_upstream_ends(self):
        with connect(self.gateway(self.network.nodes["rn1"]).url.replace("http", "ws")) as socket:
            def ask(*words):
                socket.send(json.dumps(call(*words)))
                return json.loads(socket.recv(DEADLINE))

            self.assertEqual(ask("ranger_subscribe", "nonsense")["error"]["code"], -32601)
            identifier = ask("eth_subscribe", "newPendingTransactions", True)["result"]
            sent = Client(self.network.nodes["rn1"].url).pay()
            news = json.loads(socket.recv(DEADLINE))["params"]
            self.assertEqual((news["subscription"], news["result"]["hash"]), (identifier, sent))
            self.network.run("restart", "rn1")
            self.assertRaises(ConnectionClosed, socket.recv, DEADLINE)


class Verdicts(unittest.TestCase):
    ASK = 'curl -sf --noproxy "*" -d \'{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}\' $RPC_URL'

    def chaos(self, script, *options):
        return subprocess.run(
            [program_path(), "chaos", "--up", "--validators 1 --rangers 0", "--seed", "1", *options, "--", "sh", "-c", script],
            capture_output=True, text=True, timeout=10 * DEADLINE, check=False)

    def test_a_run_that_has_tested_nothing_fails(self):
        for script, fault, code in (("true", "latency delay=0", 125), (self.ASK, "null-receipt", 125), (self.ASK, "latency delay=0", 0)):
            self.assertEqual(self.chaos(script, "--fault", fault).returncode, code)

    def test_shrinking_names_no_cause_for_a_failure_that_does_not_repeat(self):
        folder = temporary_folder(self.addCleanup)
        done = self.chaos(f"{self.ASK}; ! mkdir {folder}/once 2>/dev/null", "--fault", "latency delay=0", "--shrink")
        self.assertEqual((done.returncode, "--fault" in done.stderr), (1, False), done.stderr)
