"""A JSON-RPC client for WebSocket and IPC that keeps notifications until a test asks for them."""

import collections
import contextlib
import json
import socket

from websockets.sync.client import connect

from support.client import DEADLINE, Client


class Subscriber(Client):
    def __init__(self, url, send, receive):
        super().__init__(url)
        self.send, self.receive, self.queues = send, receive, collections.defaultdict(list)

    def read(self):
        message = json.loads(self.receive())
        if "id" not in message:
            self.queues[message["params"]["subscription"]].append(message["params"]["result"])
        return message

    def answer(self, method, *parameters):
        self.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}))
        return next(message for message in iter(self.read, None) if "id" in message)

    def take(self, identifier, count=1):
        """Waits for the next notifications of a subscription."""
        queue = self.queues[identifier]
        while len(queue) < count:
            self.read()
        return [queue.pop(0) for _ in range(count)]

    def received(self, identifier):
        """The notifications that the server has sent so far, and that were not taken."""
        self("eth_chainId")
        return self.queues[identifier]


@contextlib.contextmanager
def subscriber(url):
    with connect(url.replace("http", "ws"), max_queue=None) as connection:
        yield Subscriber(url, connection.send, lambda: connection.recv(DEADLINE))


@contextlib.contextmanager
def ipc_subscriber(path):
    with socket.socket(socket.AF_UNIX) as connection, connection.makefile("rb") as stream:
        connection.settimeout(DEADLINE)
        connection.connect(str(path))
        yield Subscriber(path, lambda text: connection.sendall(text.encode()), stream.readline)
