"""Origins for forks: a proxy that counts calls, and base classes with an origin and a private cache."""

import contextlib
import http.server
import json
import os
import ssl
import threading
import unittest
from unittest import mock

from support.anvil import ONE_NODE, start_anvil
from support.bytecode import STORE, store
from support.client import Client
from support.constants import CONTRACT
from support.paths import temporary_folder
from support.program import run

SECRET = "k3y0fthe0r1g1n"
# Only the values of an origin that is no development node go to the shared cache.
GETH = "Geth/v1.16.0"


class Proxy(http.server.ThreadingHTTPServer):
    """Counts the calls to an origin. It can be switched off, serve HTTPS, refuse blocks by hash, and pass for another client."""

    def __init__(self, origin, certificate=None):
        super().__init__(("127.0.0.1", 0), ProxyHandler)
        self.origin, self.calls, self.keys, self.is_down, self.takes_hashes = origin, [], set(), False, True
        self.client_version, self.request_count = None, 0
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.server_port}/v3/{SECRET}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class ProxyHandler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True

    def handle(self):
        # Forks are killed while they are connected.
        with contextlib.suppress(ConnectionError):
            super().handle()

    def log_message(self, *_):
        pass

    def answer(self, call):
        if self.server.is_down:
            return {"id": call["id"], "error": {"code": -32000, "message": f"{SECRET} cannot be served at this time"}}
        if not self.server.takes_hashes and any(isinstance(value, dict) and "blockHash" in value for value in call["params"]):
            return {"id": call["id"], "error": {"code": -32602, "message": "invalid argument"}}
        self.server.calls.append(json.dumps([call["method"], call["params"]]))
        if call["method"] == "web3_clientVersion" and self.server.client_version:
            return {"id": call["id"], "result": self.server.client_version}
        if call["method"].endswith("_metadata") and self.server.client_version == GETH:
            return {"id": call["id"], "error": {"code": -32601, "message": "method not found"}}
        return self.server.origin.answer(call["method"], *call["params"]) | {"id": call["id"]}

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["content-length"])))
        self.server.request_count += 1
        self.server.keys.add(self.headers["x-key"])
        body = json.dumps([self.answer(call) for call in request] if isinstance(request, list) else self.answer(request)).encode()
        self.send_response(200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class WithCache(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder(self.addCleanup)
        self.enterContext(mock.patch.dict(os.environ, FIRETOWER_CACHE=str(self.folder / "cache")))

    def up(self, *options):
        """Starts a lasting network, and returns its directory and clients."""
        network = self.folder / "network"
        if not network.exists():
            self.addCleanup(run, "reset", "--dir", network, check=False)
        run("up", "--dir", network, "--base-port", "0", *options)
        return network, self.clients(network)

    def clients(self, network):
        return {node["name"]: Client(node["url"]) for node in Client(self.first_url(network))("testnet_network")["nodes"]}

    def first_url(self, network):
        [line] = [line for line in (network / ".env").read_text().splitlines() if line.startswith("RPC_URL=")]
        return line.split("=")[1].strip("\"'")


class WithOrigin(WithCache):
    """The origin has slot N set to N + 10 in block N, for blocks 1 to 5. Forks pin block 4."""

    def setUp(self):
        super().setUp()
        _, self.origin, _ = start_anvil(self.addCleanup, *ONE_NODE, "--chain-id", "77")
        self.origin("anvil_setCode", CONTRACT, STORE)
        self.receipts = [store(self.origin, number, number + 10) for number in range(1, 6)]
        self.proxy = Proxy(self.origin)
        self.addCleanup(self.proxy.close)

    def fork(self, *options):
        return start_anvil(self.addCleanup, *ONE_NODE, "--fork-url", f"{self.proxy.url}@4", "--fork-retry-backoff", "1", *options)
