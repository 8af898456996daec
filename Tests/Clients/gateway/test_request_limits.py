"""Sends one table of bad requests to every kind of port, whose processes have a memory cap. Linux only."""

import base64
import concurrent.futures
import contextlib
import http.client
import json
import re
import resource
import socket
import struct
import unittest
import urllib.parse
from pathlib import Path

import requests

from support.client import DEADLINE, wait_until
from support.gateways import gateway
from support.network import REAL_TIME, Network

# Beyond what a process has when the test begins. The unfinished requests alone are twice as much.
ROOM = 160 << 20
CLIENTS, PART = 80, b" " * 4_000_000
CALL = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_chainId"}).encode()


class Port:
    def __init__(self, url, pid, path=None):
        self.port, self.pid, self.path = urllib.parse.urlsplit(url).port, pid, path
        used = int(re.search(r"VmData:\s*(\d+)", Path(f"/proc/{pid}/status").read_text("utf-8"))[1]) << 10
        resource.prlimit(pid, resource.RLIMIT_DATA, (used + ROOM, used + ROOM))

    def open(self, data):
        connection = socket.create_connection(("127.0.0.1", self.port), DEADLINE)
        # The server may refuse before it has read everything.
        with contextlib.suppress(ConnectionError):
            connection.sendall(data)
        return connection

    def head(self, *fields):
        return "\r\n".join([f"POST {self.path or '/'} HTTP/1.1", "host: localhost", *fields, "", ""]).encode()

    def post(self, body, *fields):
        return self.head(f"content-length: {len(body)}", *fields) + body

    def response(self, data):
        with self.open(data) as connection:
            response = http.client.HTTPResponse(connection)
            response.begin()
            return response.status, response.read()

    def status(self, data):
        return self.response(data)[0]

    def get(self, path):
        return self.status(f"GET {path} HTTP/1.1\r\nhost: localhost\r\n\r\n".encode())

    def is_serving(self):
        return self.get("/v1/status") == 200 if self.path else b'"result"' in self.response(self.post(CALL))[1]


def is_closed(connection):
    with connection, contextlib.suppress(ConnectionError):
        while connection.recv(1 << 16):
            pass
    return True


def oversized(port):
    return port.status(port.head("content-length: 1000000000")) == 413


def oversized_in_chunks(port):
    return port.status(port.head("transfer-encoding: chunked") + (b"%x\r\n%s\r\n" % (len(PART), PART)) * 6 + b"0\r\n\r\n") == 413


def oversized_head(port):
    return port.status(port.post(CALL, "x: " + "y" * 100_000)) == 400


def deeply_nested(port):
    status, body = port.response(port.post(b"[" * 16_000))
    return status == (400 if port.path else 200) and "error" in json.loads(body)


def foreign_page(port):
    return (port.status(port.post(CALL, "origin: https://elsewhere.example", "content-type: text/plain")),
            port.status(port.post(CALL).replace(b"localhost", b"elsewhere.example"))) == (415, 403)


def unfinished_bodies(port):
    connections = [port.open(port.head("content-length: 5000000") + PART) for _ in range(CLIENTS)]
    for connection in connections:
        connection.close()
    return True


def unfinished_frames(port):
    key = base64.b64encode(bytes(16)).decode()
    handshake = f"GET / HTTP/1.1\r\nhost: localhost\r\nupgrade: websocket\r\nconnection: upgrade\r\nsec-websocket-version: 13\r\nsec-websocket-key: {key}\r\n\r\n"
    with contextlib.ExitStack() as stack:
        for _ in range(0 if port.path else CLIENTS):
            connection = stack.enter_context(port.open(handshake.encode()))
            if not connection.recv(1 << 10).startswith(b"HTTP/1.1 101"):
                return False
            with contextlib.suppress(ConnectionError):
                connection.sendall(b"\x81\xff" + struct.pack(">Q", 5_000_000) + bytes(4) + PART)
    return True


def slow(port):
    connections = [port.open(data) for data in (b"", port.head()[:20], port.post(CALL)[:-1])]
    return port.is_serving() and all(map(is_closed, connections))


TABLE = [oversized, oversized_in_chunks, oversized_head, deeply_nested, foreign_page, unfinished_bodies, unfinished_frames, slow]


class EveryPort(unittest.TestCase):
    def test_bad_requests_are_refused_and_the_process_keeps_serving(self):
        network = self.enterContext(Network(council=1, rangers=0, **REAL_TIME))
        sharded = self.enterContext(Network(shards=2, council=1, rangers=1, **REAL_TIME))
        for line in ("channel up --empty", "channel add alice", "plasma up"):
            network.run(*line.split())
        front = self.enterContext(gateway(network.program, directory=network.directory))

        def port(owner, name, url, path=None):
            return Port(url, int((owner.folder / name / "pid").read_text("utf-8").split()[0]), path)

        def service(feature, path):
            return port(network, f"{feature}-alice", next(one["url"] for one in network.json(feature, "status") if one["name"] == "alice"), path)

        ports = {
            "node": port(network, "cn1", network.url), "gateway": Port(front.url, front.pid),
            "router": port(sharded, "shards-router", sharded.json("shards")["url"]),
            "channel": service("channel", "/v1/payments"), "plasma": service("plasma", "/v1/position")}

        def failures(name):
            found = []
            for case in TABLE:
                if not case(ports[name]):
                    found.append(f"{name}: {case.__name__}")
                wait_until(f"{name} serves after {case.__name__}", ports[name].is_serving)
            wait_until(f"{name} is ready", lambda: ports[name].get("/ready") == 200)
            return found

        with concurrent.futures.ThreadPoolExecutor(len(ports)) as pool:
            self.assertEqual([failure for found in pool.map(failures, ports) for failure in found], [])
        network.run("kill", "cn1")
        self.assertEqual([ports[name].get("/ready") for name in ("gateway", "channel", "plasma")], [503] * 3)


class Readiness(unittest.TestCase):
    def expect(self, status, urls):
        for url in urls:
            wait_until(f"{url} responds with {status}", lambda url=url: requests.get(f"{url}/ready", timeout=DEADLINE).status_code == status)

    def check(self, network, urls, meanwhile=lambda: None):
        self.expect(200, urls)
        network.run("inject", "wrong-state-root", "--wait", "60s", "--require", "ranger")
        self.expect(503, urls)
        meanwhile()
        network.run("recover", "--keep-validators")
        self.expect(200, urls)

    def test_services_are_not_ready_while_their_chain_has_a_proven_fault(self):
        network = self.enterContext(Network(rangers=1, **REAL_TIME))
        for line in ("channel up --empty", "channel add alice", "plasma up"):
            network.run(*line.split())
        self.check(network, [one["url"] for feature in ("channel", "plasma") for one in network.json(feature, "status")])

    def test_the_router_and_its_gateway_are_not_ready_while_the_root_has_a_proven_fault(self):
        network = self.enterContext(Network(shards=2, council=1, rangers=1, **REAL_TIME))
        front = self.enterContext(gateway(network.program, "--router", directory=network.directory))
        self.check(network, [network.json("shards")["url"], front.url], meanwhile=lambda: network.run("up"))
