"""Tests clients that close their sending side and then wait for the responses, as `nc -N` and `socat` do, and requests beyond a limit."""

import json
import re
import socket
import unittest

from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect as open_websocket

from support.anvil import ONE_NODE, start_anvil
from support.client import DEADLINE, request
from support.constants import DEV0, STRANGER
from support.gateways import gateway
from support.paths import temporary_folder
from support.program import program_path

PAYMENT = json.dumps(request("eth_sendTransaction", {"from": DEV0, "to": STRANGER, "value": "0x1"})).encode()


def post(body):
    return b"POST / HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)


def last_words(client, data):
    """All that the server sends until it closes the connection."""
    client.sendall(data)
    client.shutdown(socket.SHUT_WR)
    return b"".join(iter(lambda: client.recv(1 << 16), b""))


class HalfClose(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.path = temporary_folder(cls.addClassCleanup) / "ipc"
        cls.rpc = start_anvil(cls.addClassCleanup, *ONE_NODE, "--ipc", cls.path)[1]
        cls.front = cls.enterClassContext(gateway(program_path(), "--upstream", cls.rpc.url))

    def http(self, server):
        return self.enterContext(socket.create_connection(("127.0.0.1", int(server.url.split(":")[2])), DEADLINE))

    def ipc(self):
        client = self.enterContext(socket.socket(socket.AF_UNIX))
        client.settimeout(DEADLINE)
        client.connect(str(self.path))
        return client

    def test_each_of_twenty_payments_is_answered_and_made(self):
        for connect, data in (lambda: self.http(self.rpc), post(PAYMENT)), (lambda: self.http(self.front), post(PAYMENT)), (self.ipc, PAYMENT):
            before = int(self.rpc("eth_getBalance", STRANGER), 16)
            single = sum(last_words(connect(), data).count(b'"result"') for _ in range(20))
            pipelined = last_words(connect(), data * 20).count(b'"result"')
            self.assertEqual((single, pipelined, int(self.rpc("eth_getBalance", STRANGER), 16) - before), (20, 20, 40))

    def test_calls_that_repeat_an_answered_one_are_answered(self):
        for server in (self.rpc, self.front):
            for count in (1, 3):
                client = self.http(server)
                client.sendall(post(PAYMENT))
                while not client.recv(1 << 16).rstrip().endswith(b"}"):
                    pass
                client.sendall(post(PAYMENT))
                self.assertEqual(last_words(client, post(PAYMENT) * (count - 1)).count(b'"result"'), count)

    def test_a_response_beyond_the_socket_buffers_arrives_whole(self):
        # The code returns 1 MiB.
        call = request("eth_call", {"to": DEV0}, "latest", {DEV0: {"code": "0x621000005ff3"}})
        body = json.dumps([call] * 4).encode()
        for client, data in (self.http(self.rpc), post(body)), (self.ipc(), body):
            self.assertEqual([len(found) for found in re.findall(rb'"0x(0+)"', last_words(client, data))], [2 << 20] * 4)

    def test_a_request_whose_id_cannot_be_read_ends_the_connection(self):
        for parameters in ("[" * 100 + "]" * 100, '["a' + "\u0301" * 200 + '"]', f"[{'1' * 200}]", f"[{'0,' * 1_000_000}0]"):
            text = '{"jsonrpc":"2.0","id":7,"method":"web3_sha3","params":' + parameters + "}"
            for server in (self.rpc, self.front):
                with open_websocket(server.url.replace("http", "ws")) as client:
                    client.send(text)
                    self.assertIn("error", json.loads(client.recv(DEADLINE)))
                    self.assertEqual(self.close_code(client), 1009)
            client = self.ipc()
            client.sendall(text.encode())
            with client.makefile() as lines:
                self.assertIn("error", json.loads(lines.read()))

    def close_code(self, client):
        with self.assertRaises(ConnectionClosed) as closed:
            client.recv(DEADLINE)
        return closed.exception.rcvd.code

    def test_a_batch_that_is_too_large_is_refused_under_each_id_except_over_http(self):
        text = json.dumps([request("eth_chainId") | {"id": number} for number in range(1001)])
        found = [last_words(self.ipc(), text.encode())]
        for server in (self.rpc, self.front):
            with open_websocket(server.url.replace("http", "ws")) as client:
                client.send(text)
                found.append(client.recv(DEADLINE))
        for body in found:
            self.assertEqual([one["id"] for one in json.loads(body) if "error" in one], list(range(1001)))
        self.assertEqual(last_words(self.http(self.rpc), post(text.encode())).count(b"batch too large"), 1)

    def test_a_cut_request_gets_a_parse_error_over_ipc(self):
        client, cut = self.ipc(), b'{"id":1,"method":"eth_ch'
        client.sendall(cut + b"\n" + json.dumps(request("eth_chainId")).encode())
        with client.makefile() as lines:
            found = [json.loads(lines.readline()) for _ in range(2)]
        self.assertEqual((found[0]["error"]["code"], found[1]["result"]), (-32700, "0x7a69"))
        self.assertEqual(json.loads(last_words(client, cut))["error"]["code"], -32700)
