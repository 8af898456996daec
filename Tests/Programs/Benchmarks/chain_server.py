#!/usr/bin/env python3
"""Serves the blocks of a file by JSON-RPC, as fast as Python can: eth_blockNumber, debug_getRawBlock, the hash of the last.

    chain_server.py chain.rlp --port 8547

The file is what `geth export` or `benchmarks chain` writes: the encodings of blocks, one behind the other.
"""

import argparse
import json
import mmap
from array import array
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def starts(data):
    """Where each block begins, and where the last ends."""
    places, position = array("Q", [0]), 0
    while position < len(data):
        # A block is a list of more than 55 bytes: 0xf7 and the length of its length, then its length.
        size = data[position] - 0xF7
        position += 1 + size + int.from_bytes(data[position + 1 : position + 1 + size], "big")
        places.append(position)
    return places


class Server(ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self, file, port):
        with open(file, "rb") as source:
            self.data = mmap.mmap(source.fileno(), 0, access=mmap.ACCESS_READ)
        self.starts = starts(self.data)
        super().__init__(("127.0.0.1", port), Handler)

    def answer(self, call):
        method, parameters = call["method"], call["params"]
        head = len(self.starts) - 1
        if method == "eth_blockNumber":
            return f'"{head:#x}"'
        height = int(parameters[0], 16)
        if method != "debug_getRawBlock":
            return None
        if not 0 < height <= head:
            return "null"
        return f'"0x{self.data[self.starts[height - 1] : self.starts[height]].hex()}"'


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        calls = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        answers = [self.answer(call) for call in (calls if isinstance(calls, list) else [calls])]
        body = (f"[{','.join(answers)}]" if isinstance(calls, list) else answers[0]).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def answer(self, call):
        result = self.server.answer(call)
        if result is None:
            error = '{"code":-32601,"message":"this server has blocks alone"}'
            return f'{{"jsonrpc":"2.0","id":{call["id"]},"error":{error}}}'
        return f'{{"jsonrpc":"2.0","id":{call["id"]},"result":{result}}}'

    def log_message(self, *_):
        """Nothing: a line for each of thousands of requests is no help."""


if __name__ == "__main__":
    options = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    options.add_argument("file")
    options.add_argument("--port", type=int, default=8547)
    arguments = options.parse_args()
    server = Server(arguments.file, arguments.port)
    print(f"{len(server.starts) - 1} blocks on port {server.server_port}", flush=True)
    server.serve_forever()
