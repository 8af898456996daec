#!/usr/bin/env python3
"""A web service that charges for each request, and a client that pays over a payment channel.

    python quotes.py serve BOB_URL [--port 8402]
    python quotes.py buy ALICE_URL [--port 8402]

The URLs are the APIs of two channel nodes, as `firetower channel status` shows them.
"""

import argparse
import http.server
import json
import random
import sys
import urllib.error
import urllib.request
from typing import Any

PRICE = "0.01 KLAY"
QUOTES = ["Trust, but verify.", "Measure twice, cut once.", "A chain is as strong as its weakest link."]
UNREDEEMED_MAX = 10_000


def request(url: str, body: dict[str, Any] | None = None) -> tuple[int, dict[str, Any]]:
    """A POST if there is a body, and otherwise a GET. Returns the status and the JSON of any response."""
    data = None if body is None else json.dumps(body).encode()
    try:
        with urllib.request.urlopen(url, data, timeout=60) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as response:
        return response.code, json.load(response)


def serve(node: str, port: int) -> None:
    # The invoices that have not bought a quote yet, oldest first.
    unredeemed: dict[str, None] = {}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            invoice = self.path.removeprefix("/")
            if invoice in unredeemed and request(f"{node}/v1/invoices/{invoice}")[1]["paid"]:
                del unredeemed[invoice]
                self.respond(200, {"quote": random.choice(QUOTES)})
                return
            _, offer = request(f"{node}/v1/invoices", {"amount": PRICE, "memo": "one quote"})
            unredeemed[str(offer["id"])] = None
            if len(unredeemed) > UNREDEEMED_MAX:
                del unredeemed[next(iter(unredeemed))]
            self.respond(402, offer)

        def respond(self, status: int, body: dict[str, Any]) -> None:
            self.send_response(status)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

    server = http.server.HTTPServer(("127.0.0.1", port), Handler)
    print(f"selling quotes on port {server.server_port}", flush=True)
    server.serve_forever()


def buy(node: str, port: int) -> None:
    _, offer = request(f"http://127.0.0.1:{port}/")
    status, payment = request(f"{node}/v1/payments", {"invoice": offer["invoice"]})
    if status != 200:
        sys.exit(f"the payment has not succeeded: {payment}")
    _, goods = request(f"http://127.0.0.1:{port}/{offer['id']}")
    print(f"{goods['quote']} (paid over {', '.join(payment['route'])})")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("role", choices=["serve", "buy"])
    parser.add_argument("node", help="the URL of a channel node's API")
    parser.add_argument("--port", type=int, default=8402)
    options = parser.parse_args()
    (serve if options.role == "serve" else buy)(options.node.rstrip("/"), options.port)


if __name__ == "__main__":
    main()
