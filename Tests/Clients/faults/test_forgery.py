"""Tests that `faults show` lists exactly what a sealed invalid block has forged, whatever its signers answer."""

import json
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import rlp

from support.bytecode import STORE, store
from support.client import Client, wait_until, word
from support.constants import CONTRACT, DEV0, FRIEND, KLAY, STRANGER
from support.network import Network
from support.program import run

SEALED = [fault["name"] for fault in json.loads(run("inject", "--list", "--json").stdout) if "S" in fault["levels"]]
TOKEN = "a-token-for-the-forgery-test"
SELF_DESTRUCT = "0x61beefff"
READERS = {"balance": "eth_getBalance", "nonce": "eth_getTransactionCount"}


def rows(forgery):
    return [
        (one["account"].lower(), one["field"], one["slot"] and int(one["slot"], 16), int(one["correct"], 16), int(one["signed"], 16))
        for one in forgery["differences"]]


class Case(unittest.TestCase):
    place = ()

    def start(self, **manifest):
        self.network = self.enterContext(Network(rangers=1, **manifest))
        self.rpc = Client(self.network.url, manifest.get("rpcToken"))

    def inject(self, *words):
        """The result of `inject --wait`, and what `faults show` says was forged."""
        answer = self.network.json("inject", *words, "--level", "S", "--node", "cn1", "--wait", "60s", *self.place)
        self.proof = answer["proofs"][0]["id"]
        return answer, self.shown()

    def shown(self):
        return self.network.json("faults", "show", self.proof, *self.place)["forgery"]

    def forge(self, *edits, **keys):
        (self.network.directory / "fault.json").write_text(json.dumps({"state": edits, **keys}), encoding="utf-8")
        answer, forgery = self.inject("--file", "fault.json")
        self.assertEqual(forgery["outcome"], "confirmed")
        return answer, rows(forgery)

    def recover(self):
        self.network.run("recover", "--keep-validators")


class Forgeries(Case):
    def test_each_field_is_shown_whether_or_not_it_is_hidden(self):
        self.start()
        self.rpc("anvil_setCode", CONTRACT, STORE)
        store(self.rpc, 1, 7)
        self.rpc.pay(value="0x9")
        old_code, new_code = (int(self.rpc("web3_sha3", code), 16) for code in (STORE, "0x6001"))
        cases = [
            ({"address": STRANGER, "balance": "-4"}, [(STRANGER, "balance", None, 9, 5)]),
            ({"address": STRANGER, "nonce": "+3"}, [(STRANGER, "nonce", None, 0, 3)]),
            ({"address": CONTRACT, "slot": "1", "set": "0"}, [(CONTRACT, "storage", 1, 7, 0)]),
            ({"address": CONTRACT, "code": "0x6001"}, [(CONTRACT, "code", None, old_code, new_code)]),
            ({"address": FRIEND, "balance": "+2"}, [(FRIEND, "balance", None, 0, 2)]),
            ({"address": STRANGER, "balance": "0"}, [(STRANGER, "balance", None, 9, 0), (STRANGER, "existence", None, 1, 0)])]
        for edit, expected in cases:
            for way in ("hidden", "accessList"):
                with self.subTest(edit, way=way):
                    self.assertEqual(self.forge(edit | {"as": way})[1], expected)
                self.recover()

    def test_the_result_outlives_a_recovery_and_a_restart_with_a_token(self):
        self.start(rpcToken=TOKEN)
        answer, forgery = self.inject("hidden-mint")
        self.assertEqual([row[1:] for row in rows(forgery)], [("balance", None, 0, 1000 * KLAY)])
        self.assertEqual(rows(answer["forgery"] or forgery), rows(forgery))
        for words in ("recover", "--keep-validators"), ("down",), ("up",):
            self.network.run(*words)
        self.assertEqual(self.shown(), forgery)
        self.assertEqual(rows(Client(self.network.clients[-1].url, TOKEN)("ranger_getForgery", self.proof)), rows(forgery))

    def test_a_recovery_that_comes_at_once_asks_first(self):
        self.start(blockTime="300ms")
        self.network.run("inject", "hidden-mint", "--node", "cn1")
        # A ranger halts before it has built the proof.
        fault = wait_until("the proof", lambda: (self.network.clients[-1]("council_status")["stopped"] or {}).get("fault"))
        self.recover()
        self.assertEqual(self.network.json("faults", "show", fault)["forgery"]["outcome"], "confirmed")

    def test_a_root_without_a_state_shows_nothing_and_blames_no_disk(self):
        self.start()
        answer, forgery = self.inject("wrong-state-root")
        self.assertEqual((forgery["outcome"], forgery["differences"]), ("unconfirmed", []))
        wait_until("the signer's block", lambda: self.rpc.head("number") >= answer["height"])
        self.assertEqual(self.rpc.error_code("eth_getProof", DEV0, [], hex(answer["height"])), -32000)

    def test_a_proposal_has_forged_nothing(self):
        self.start()
        answer = self.network.json("inject", "hidden-mint", "--level", "P", "--wait", "60s")
        self.assertIsNone(answer["forgery"])
        self.assertIsNone(self.network.clients[-1]("ranger_getForgery", answer["proofs"][0]["id"]))

    def test_one_difference_among_2000_transfers(self):
        self.start()
        answer, found = self.forge(
            {"address": FRIEND, "balance": "+5", "as": "hidden"}, transactions=[{"insert": "transfer", "copies": 250}] * 8)
        self.assertEqual(found, [(FRIEND, "balance", None, 0, 5)])
        self.assertEqual(self.rpc("eth_getBlockTransactionCountByNumber", hex(answer["height"])), hex(2000))

    def test_on_a_fork_the_loss_of_the_storage_of_the_origin_is_shown(self):
        origin = Client(self.enterContext(Network(validators=1, rangers=0, like="anvil", hardfork="shanghai")).url)
        origin("anvil_setCode", CONTRACT, SELF_DESTRUCT)
        origin("anvil_setStorageAt", CONTRACT, "0x2", word(8))
        origin("evm_mine")
        self.start(hardfork="shanghai", up_options=("--fork-url", origin.url))
        invalid_call = {"insert": "transfer", "set": {"to": CONTRACT, "gas": "200000", "nonce": "+1"}}
        _, found = self.forge({"address": CONTRACT, "code": SELF_DESTRUCT, "as": "hidden"}, transactions=[invalid_call])
        self.assertEqual([row for row in found if row[1] in ("storage", "originStorage")], [(CONTRACT, "originStorage", None, 1, 0)])

    def test_on_a_child_chain(self):
        self.start(blockTime="300ms")
        self.network.run("up", "--child", "shop", "--validators", 4, "--rangers", 1, "--block-time", "300ms", "--base-port", 0)
        self.place = ("--child", "shop")
        self.assertEqual(self.forge({"address": FRIEND, "balance": "+5", "as": "hidden"})[1], [(FRIEND, "balance", None, 0, 5)])


class EveryFault(Case):
    def expect_amounts(self, name, found, height):
        excess = sorted(signed - correct for _, field, _, correct, signed in found if field == "balance")
        if name == "hidden-mint":
            self.assertEqual((len(found), excess), (1, [1000 * KLAY]))
        elif name in ("wrong-reward", "wrong-fee-payer"):
            self.assertEqual((len(found), sum(excess)), (2, 0))
        elif name == "wrong-storage-write":
            self.assertEqual([row[1] for row in found], ["storage"])
        elif name == "unpaid-blob-fee":
            block = self.rpc("eth_getBlockByNumber", height, False)
            receipt = self.rpc("eth_getTransactionReceipt", block["transactions"][0])
            self.assertEqual((len(found), excess), (1, [int(receipt["blobGasUsed"], 16) * int(receipt["blobGasPrice"], 16)]))
        elif name in ("wrong-bloom", "wrong-gas-used", "wrong-receipt", "wrong-council", "wrong-blob-gas"):
            self.assertEqual(found, [])

    def test_the_signed_values_are_those_of_the_signers(self):
        self.start()
        self.rpc.pay()
        for name in SEALED:
            with self.subTest(name):
                answer, forgery = self.inject(name)
                self.assertEqual(forgery["outcome"], "unconfirmed" if name == "wrong-state-root" else "confirmed")
                wait_until("the signer's block", lambda answer=answer: self.rpc.head("number") >= answer["height"])
                height = hex(answer["height"])
                for account, field, slot, _, signed in rows(forgery):
                    asked = ("eth_getStorageAt", account, hex(slot)) if field == "storage" else (READERS.get(field), account)
                    if asked[0]:
                        self.assertEqual(int(self.rpc(*asked, height), 16), signed)
                self.expect_amounts(name, rows(forgery), height)
            self.recover()


class Signer(ThreadingHTTPServer):
    """Stands in for a stopped signer. With no `changes`, it never answers."""

    def __init__(self, url, changes):
        self.changes, self.ended = changes, threading.Event()
        super().__init__(("127.0.0.1", int(url.rpartition(":")[2])), Answer)
        threading.Thread(target=self.serve_forever, args=(0.01,)).start()

    def __exit__(self, *_):
        self.ended.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """The node hangs up on an answer that is too large."""


class Answer(BaseHTTPRequestHandler):
    def do_POST(self):
        [request] = json.loads(self.rfile.read(int(self.headers["content-length"])))
        if self.server.changes is None:
            self.server.ended.wait()
            return
        body = json.dumps([{"jsonrpc": "2.0", "id": request["id"], "result": "0x" + self.server.changes.hex()}]).encode()
        self.send_response(200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class LyingSigners(Case):
    def test_only_the_truth_is_shown_and_one_truthful_signer_is_enough(self):
        self.start()
        self.rpc.pay()
        # The ranger must meet the liars before the truth.
        self.network.run("kill", "rn1")
        answer, forgery = self.inject("hidden-mint")
        wait_until("the signer's block", lambda: self.rpc.head("number") >= answer["height"])
        hashes = [self.rpc("eth_getBlockByNumber", hex(height), False)["hash"] for height in (answer["height"], 1)]
        truth, other_block = (bytes.fromhex(self.rpc("council_stateChanges", one)[2:]) for one in hashes)
        accounts, slots, code = rlp.decode(truth)
        minted = bytes.fromhex(forgery["differences"][0]["account"][2:])
        omitting = rlp.encode([[one for one in accounts if one[0] != minted], slots, code])
        inventing = rlp.encode([[*accounts, [b"\xff" * 20, *accounts[0][1:]]], slots, code])
        too_large = rlp.encode([accounts * 100_000, slots, code])
        signers = [self.network.nodes[name].url for name in answer["convicted"]]
        for name in answer["convicted"]:
            self.network.run("kill", name)
        self.network.run("restart", "rn1")
        ranger = self.network.clients[-1]
        stop = wait_until("the ranger's halt", lambda: ranger("council_status")["stopped"])

        def result(*answers):
            with Signer(signers[0], answers[0]), Signer(signers[1], answers[1]), Signer(signers[2], answers[2]):
                found = ranger("ranger_getForgery", stop["fault"])
                return found["outcome"], rows(found)

        self.assertEqual(result(None, None, None), ("unanswered", []))
        self.assertEqual(result(omitting, inventing, other_block), ("unconfirmed", []))
        self.assertEqual(result(too_large, b"\x01", None), ("unconfirmed", []))
        self.assertEqual(result(None, inventing, truth), ("confirmed", rows(forgery)))
