"""Builds and seals Klaytn blocks in the JSON of `klay_getBlockByNumber`, and serves them on loopback."""

import contextlib
import http.server
import json
import threading

import rlp
from eth_keys import keys
from eth_utils import keccak

KEYS = [keys.PrivateKey(keccak(text=f"validator {index}")) for index in range(7)]
ADDRESSES = [key.public_key.to_address() for key in KEYS]
FIELDS = [
    "parentHash", "reward", "stateRoot", "transactionsRoot", "receiptsRoot", "logsBloom", "blockScore", "blockscore",
    "number", "gasUsed", "timestamp", "timestampFoS", "extraData", "governanceData", "voteData", "baseFeePerGas",
    "randomReveal", "mixHash", "blobGasUsed", "excessBlobGas", "vrank", "future"]
NUMBERS = {"blockScore", "blockscore", "number", "gasUsed", "timestamp", "timestampFoS", "baseFeePerGas", "blobGasUsed", "excessBlobGas"}


def raw(text):
    return bytes.fromhex(text[2:])


def text(data):
    return "0x" + data.hex()


def commits(digest, committers, signed_round=None):
    message = digest + b"\2" + (b"" if signed_round is None else bytes([signed_round]))
    return [KEYS[index].sign_msg(message).to_bytes() for index in committers]


def seal(block, committers, proposer=None, listed=None, signed_round=None):
    """Replaces the committers' seals. With `proposer`, the header is signed again too, as it must be after a change."""
    extra = raw(block["extraData"])
    validators, signature, _ = rlp.decode(extra[32:])
    if listed is not None:
        validators = [raw(ADDRESSES[index]) for index in listed]

    def digest(signed):
        header = {**block, "extraData": text(extra[:31] + b"\0" + rlp.encode([validators, signed, []]))}
        if header.get("vrank") == "0x":
            del header["vrank"]
        return keccak(rlp.encode([int(header[key], 16) if key in NUMBERS else raw(header[key]) for key in FIELDS if key in header]))

    if proposer is not None:
        signature = KEYS[proposer].sign_msg(digest(b"")).to_bytes()
    seals = commits(digest(signature), committers, signed_round)
    vanity = extra[:32] if signed_round is None else extra[:31] + bytes([signed_round])
    block.update(hash=text(digest(signature)), extraData=text(vanity + rlp.encode([validators, signature, seals])))


def vote(voter, action, *targets):
    value = b"".join(raw(ADDRESSES[index]) for index in targets)
    return {"proposer": voter, "voteData": text(rlp.encode([raw(ADDRESSES[voter]), f"governance.{action}validator", value]))}


def announcement(parameters):
    return {"governanceData": text(rlp.encode(json.dumps(parameters)))}


class Node:
    """What one node answers. `answers` has the other methods, by name or by name and first parameter."""

    def __init__(self, genesis, blocks, answers):
        self.genesis, self.blocks, self.answers, self.namespace = genesis, blocks, answers, "klay"

    @classmethod
    def new(cls, mode="single", policy=0, governance=None, **config):
        """A chain of validators 0 to 3, which validator 0 governs."""
        node = cls({}, [], {})
        first = node.add([], proposer=None)
        node.genesis = {"extraData": first["extraData"], "timestamp": first["timestamp"], "config": {
            "chainId": 7, "deriveShaImpl": 2, "istanbul": {"epoch": 4, "policy": policy, "sub": 22},
            "governance": {"governanceMode": mode, "governingNode": ADDRESSES[0], **(governance or {})}, **config}}
        return node

    def add(self, committers=(0, 1, 2), proposer=0, listed=range(4), gas=None, signed_round=None, **fields):
        """Appends a block. With `gas`, it has one transfer that uses so much."""
        height, empty, bloom = len(self.blocks), text(keccak(b"")), text(bytes(256))
        block = {
            "parentHash": self.blocks[-1]["hash"] if height else text(bytes(32)), "reward": ADDRESSES[0], "stateRoot": empty,
            "transactionsRoot": empty, "receiptsRoot": empty, "logsBloom": bloom, "blockScore": "0x1", "number": hex(height),
            "gasUsed": hex(gas or 0), "timestamp": hex(100 + height), "timestampFoS": "0x0", "governanceData": "0x",
            "voteData": "0x", "extraData": text(bytes(32) + rlp.encode([[], b"", []])), "transactions": []}
        if gas:
            root = text(keccak(b"\x08" + rlp.encode([height, 1, gas, raw(ADDRESSES[1]), 5, raw(ADDRESSES[0]), [[49, 1, 1]]])))
            block.update(transactionsRoot=root, receiptsRoot=text(keccak(rlp.encode([1, gas, bytes(256), []]))), transactions=[{
                "typeInt": 8, "nonce": hex(height), "gasPrice": "0x1", "gas": hex(gas), "to": ADDRESSES[1], "value": "0x5",
                "from": ADDRESSES[0], "signatures": [{"V": "0x31", "R": "0x1", "S": "0x1"}], "hash": root}])
            self.answers["klay_getTransactionReceipt", root] = {"status": "0x1", "gasUsed": hex(gas), "logsBloom": bloom, "logs": []}
        block.update(fields)
        seal(block, committers, proposer, listed, signed_round)
        self.blocks.append(block)
        return block

    def answer(self, call):
        method, first = call["method"], (call.get("params") or [None])[0]
        if method == f"{self.namespace}_blockNumber":
            return {"result": hex(len(self.blocks) - 1)}
        if method == f"{self.namespace}_getBlockByNumber":
            return {"result": self.blocks[int(first, 16)] if int(first, 16) < len(self.blocks) else None}
        result = self.answers.get((method, first), self.answers.get(method))
        return {"error": {"code": -32601, "message": "the method does not exist"}} if result is None else {"result": result}

    @contextlib.contextmanager
    def serving(self):
        def reply(call):
            return {"jsonrpc": "2.0", "id": call["id"], **self.answer(call)}

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def log_message(self, *_):
                pass

            def do_POST(self):
                calls = json.loads(self.rfile.read(int(self.headers["content-length"])))
                body = json.dumps([reply(call) for call in calls] if isinstance(calls, list) else reply(calls)).encode()
                self.send_response(200)
                self.send_header("content-length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
            threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
            try:
                yield f"http://127.0.0.1:{server.server_port}"
            finally:
                server.shutdown()
