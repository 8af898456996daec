#!/usr/bin/env python3
"""Times payments over channel nodes: alice, two hubs in a row, bob and a watchtower, beside one validator.

A time includes the HTTP request to the payer's API.
"""

import argparse
import functools
import http.client
import itertools
import selectors
import socket
import sys
import time

from cheats import durable_write_ms, median_ms, resident_mib
from network import Failure, Network

NODES = {"alice": "user", "hub1": "hub", "hub2": "hub", "bob": "user"}
# A payer has no more payments in progress at once.
CONCURRENCY = 64
PAUSE_SECONDS = 0.01
# Lines with the rate and the memory.
SAMPLES = 10
identifiers = itertools.count(1)


def payment(target: str) -> bytes:
    return b'{"target":"%s","amount":"1000","id":%d}' % (target.encode(), next(identifiers))


def pay(connection: http.client.HTTPConnection, target: str) -> None:
    connection.request("POST", "/v1/payments", payment(target))
    response = connection.getresponse()
    body = response.read()
    if response.status != 200:
        raise Failure(f"a payment has failed: {body.decode()}")


def pay_many(host: str, port: int, count: int) -> None:
    """Keeps CONCURRENCY payments to bob in progress. It uses bare sockets, because it shares the cores with the nodes."""
    def send(connection: socket.socket) -> None:
        body = payment("bob")
        connection.sendall(b"POST /v1/payments HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

    with selectors.DefaultSelector() as selector:
        connections = [socket.create_connection((host, port)) for _ in range(min(count, CONCURRENCY))]
        for connection in connections:
            selector.register(connection, selectors.EVENT_READ, (connection, bytearray()))
            send(connection)
        unsent, open_count = count - len(connections), len(connections)
        while open_count:
            for key, _ in selector.select():
                connection, response = key.data
                part = connection.recv(4096)
                response += part
                head, _, body = response.partition(b"\r\n\r\n")
                if part and b"content-length: %d" % len(body) not in head.split(b"\r\n"):
                    continue
                if not part or not response.startswith(b"HTTP/1.1 200"):
                    raise Failure(f"a payment has failed: {response.decode()}")
                response.clear()
                if unsent:
                    unsent -= 1
                    send(connection)
                else:
                    open_count -= 1
        for connection in connections:
            connection.close()


def measure(network: Network, times: int, payments: int) -> None:
    network.json("channel", "up", "--empty")
    for name, role in NODES.items():
        network.json("channel", "add", name, "--role", role)
    for one, other in itertools.pairwise(NODES):
        network.json("channel", "open", one, other, "100")
    url = next(node["url"] for node in network.json("channel", "status") if node["name"] == "alice")
    connection = http.client.HTTPConnection(url.removeprefix("http://"), timeout=60)
    # The pause lets the hubs finish the previous payment. A disk that has been idle can be slower, so writes get it too.
    pause = functools.partial(time.sleep, PAUSE_SECONDS)
    print(f"a durable write          {durable_write_ms(network.folder, times, pause):6.2f} ms")
    print(f"the same without a pause {durable_write_ms(network.folder, times):6.2f} ms")
    for title, target in (("a direct payment", "hub1"), ("a payment over two hubs", "bob")):
        taken = median_ms(times, functools.partial(pay, connection, target), pause)
        print(f"{title:<24} {taken:6.2f} ms", flush=True)
    print("payments  per second  MiB: " + " ".join(f"{name:>6}" for name in [*NODES, "tower"]))
    for sample in range(1, SAMPLES + 1):
        start = time.monotonic()
        pay_many(connection.host, connection.port, payments // SAMPLES)
        rate = payments // SAMPLES / (time.monotonic() - start)
        memory = " ".join(f"{resident_mib(network.pid(f'channel-{name}')):6.1f}" for name in [*NODES, "tower"])
        print(f"{sample * (payments // SAMPLES):8} {rate:11.0f}       {memory}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--node", required=True, help="the release program")
    parser.add_argument("--times", type=int, default=300, help="how often each payment is timed (default 300)")
    parser.add_argument("--payments", type=int, default=20_000, help="for the rate and the memory (default 20,000)")
    options = parser.parse_args()
    try:
        network = Network(options.node, council=1, rangers=0)
        try:
            measure(network, options.times, options.payments)
        finally:
            network.remove()
    except Failure as failure:
        sys.exit(f"channels.py: {failure}")


if __name__ == "__main__":
    main()
