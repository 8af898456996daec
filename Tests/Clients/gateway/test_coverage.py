"""Tests that the gateway's faults fit real clients: batches, every method with a fault's data, and the faults that `chaos` requires."""

import contextlib
import re
import subprocess
import unittest

import requests
from eth_account import Account

from support.anvil import start_anvil
from support.client import DEADLINE, Client, wait_until
from support.constants import DEV0, DEV1, STRANGER
from support.gateways import gateway
from support.paths import temporary_folder
from support.program import program_path
from support.subscribers import subscriber

# Emits one log.
LOGGER = "0x60006000a0"


class Coverage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        _, cls.node, _ = start_anvil(
            cls.addClassCleanup, "--port", "0", "--validators", "1", "--rangers", "0", "--slots-in-an-epoch", "2")
        cls.node("anvil_setCode", STRANGER, LOGGER)
        cls.node("anvil_mine", 10)

    def setUp(self):
        self.client = self.enterContext(gateway(program_path(), "--upstream", self.node.url))
        self.rpc = Client(self.client.url)

    def faults(self, text):
        self.rpc("gateway_setFaults", text, 1)

    def emit(self):
        return self.node("eth_sendTransactionSync", {"from": DEV0, "to": STRANGER})

    def test_most_batches_of_web3_pass_a_profile_and_none_passes_a_rule_per_call(self):
        def passes():
            with contextlib.suppress(requests.RequestException), self.client.web3.batch_requests() as batch:
                for index in range(100):
                    batch.add(self.client.eth.get_block(index % 10))
                self.assertEqual([block["number"] for block in batch.execute()], list(range(10)) * 10)
                return True
            return False

        for text, expected in [("flaky", range(15, 21)), ("bad-gateway rate=30% per=request", range(8, 20)), ("bad-gateway rate=30%", [0])]:
            self.faults(text)
            self.assertIn(sum(passes() for _ in range(20)), expected, text)

    def test_only_a_fault_of_whole_requests_has_a_unit(self):
        for text in ("lag per=request", "timeout per=batch"):
            self.assertIn("per", self.rpc.answer("gateway_setFaults", text)["error"]["message"])

    def test_lag_hides_the_head_from_every_method_with_a_block_parameter(self):
        head, shown, count = self.emit()["blockNumber"], [], 0
        self.faults("lag blocks=1")
        for method in self.node("rpc.discover")["methods"]:
            places = [index for index, parameter in enumerate(method["params"]) if "BlockNumberOrTag" in str(parameter["schema"])]
            if places and re.match("(eth|klay|kaia|debug|trace|ots|erigon)_(?!setHead)", method["name"]):
                response = self.rpc.answer(method["name"], *[head] * (places[-1] + 1))
                count += 1
                if response.get("result", response.get("error", {}).get("message")) not in (None, "header not found"):
                    shown.append(method["name"])
        self.assertEqual(shown, [])
        self.assertGreater(count, 80)

    def test_lag_hides_what_is_named_by_hash(self):
        def calls(receipt):
            block, sent = receipt["blockHash"], receipt["transactionHash"]
            return [
                ("eth_getBlockReceipts", block), ("kaia_getBlockTransactionCountByHash", block), ("debug_traceBlockByHash", block),
                ("eth_getBalance", DEV0, {"blockHash": block}), ("eth_getLogs", {"blockHash": block, "address": DEV1}),
                ("debug_traceTransaction", sent), ("trace_transaction", sent), ("klay_getTransactionReceiptBySenderTxHash", sent),
                ("ots_getTransactionBySenderAndNonce", DEV0, self.node("eth_getTransactionByHash", sent)["nonce"])]

        old, new = self.emit(), self.emit()
        self.faults("lag blocks=1")
        for known, hidden in zip(calls(old), calls(new), strict=True):
            self.assertEqual(self.rpc(*known), self.node(*known))
            self.assertIsNotNone(self.node(*hidden))
            self.assertIsNone(self.rpc.answer(*hidden).get("result"), hidden)
        traces = self.rpc("trace_filter", {"fromBlock": old["blockNumber"]})
        self.assertEqual({trace["blockHash"] for trace in traces}, {old["blockHash"]})
        self.assertEqual(self.rpc("ots_searchTransactionsBefore", DEV0, 0, 5)["txs"][0]["hash"], old["transactionHash"])
        self.assertEqual(self.rpc("eth_getLogs", {"fromBlock": new["blockNumber"]}), [])

    def test_any_receipt_that_was_returned_can_vanish(self):
        self.faults("null-receipt")
        for method, field in [("eth_getBlockReceipts", "blockNumber"), ("klay_getBlockReceipts", "blockHash"),
                              ("debug_getRawReceipts", "blockNumber"), ("kaia_getTransactionReceiptBySenderTxHash", "transactionHash")]:
            key = self.emit()[field]
            self.assertEqual([self.rpc(method, key), self.rpc(method, key)], [self.node(method, key), None])
        receipt = self.rpc("eth_sendTransactionSync", {"from": DEV0, "to": STRANGER})
        self.assertIsNone(self.rpc("eth_getTransactionReceipt", receipt["transactionHash"]))

    def test_faults_of_logs_cover_filter_logs_and_block_receipts(self):
        old, new = self.emit(), self.emit()
        watched = self.rpc("eth_newFilter", {"fromBlock": old["blockNumber"]})
        for text in ("lag blocks=1", "missing-logs"):
            self.faults(text)
            self.assertEqual(self.rpc("klay_getFilterLogs", watched), old["logs"])
        self.assertEqual([self.rpc("eth_getBlockReceipts", one["blockNumber"]) for one in (old, new)], [[old], []])
        self.faults("log-count limit=1")
        self.assertEqual(self.rpc.error_code("eth_getFilterLogs", watched), -32005)
        self.faults("log-range limit=1")
        self.assertRaisesRegex(requests.HTTPError, "^400", self.client.eth.get_filter_logs, watched)

    def test_the_changes_of_a_filter_are_delayed_and_not_lost(self):
        logs, blocks = self.rpc("eth_newFilter", {}), self.rpc("eth_newBlockFilter")
        for text, block_count in [("lag blocks=1", 1), ("missing-logs", 2), ("log-count limit=1", 2)]:
            self.faults(text)
            old, new = self.emit(), self.emit()
            hashes = [old["blockHash"], new["blockHash"]]
            self.assertEqual([self.rpc("eth_getFilterChanges", one) for one in (logs, blocks)], [old["logs"], hashes[:block_count]])
            self.faults("")
            self.assertEqual([self.rpc("eth_getFilterChanges", one) for one in (logs, blocks)], [new["logs"], hashes[block_count:]])

    def test_notifications_are_delayed_and_not_lost(self):
        for text, topic in [("lag blocks=1", "newHeads"), ("missing-logs", "logs"), ("lag blocks=1", "transactionReceipts")]:
            with self.subTest(topic), subscriber(self.rpc.url) as socket:
                self.faults(text)
                identifier, old = socket("eth_subscribe", topic), self.emit()
                wait_until("the delay", lambda topic=topic: topic in [entry["method"] for entry in self.rpc("gateway_log")])
                self.assertEqual(socket.received(identifier), [])
                new = self.emit()
                self.assertIn(old["blockHash"], str(socket.take(identifier)))
                self.faults("")
                self.assertIn(new["blockHash"], str(socket.take(identifier)))

    def sends(self):
        """A call of each method that sends, and its sender."""
        for method in ("eth_sendRawTransactionSync", "eth_sendRawTransactionConditional", "kaia_sendRawTransactions"):
            key = Account.create()
            self.node("anvil_setBalance", key.address, hex(10**18))
            raw = key.sign_transaction({"to": key.address, "gas": 21_000, "gasPrice": 10**10, "nonce": 0, "chainId": 31337}).raw_transaction.to_0x_hex()
            yield key.address, (method, [raw] if method.endswith("s") else raw, *[50] * method.endswith("Sync"))
        for method in ("klay_sendTransaction", "eth_sendUnsignedTransaction"):
            yield DEV1, (method, {"from": DEV1, "to": DEV0})
        yield DEV1, ("kaia_sendTransaction", {"from": DEV1, "to": DEV0, "typeInt": 8, "value": "0x1"})
        delegated = self.node("klay_signTransaction", {"from": DEV1, "to": DEV0, "typeInt": 9, "value": "0x1"})["tx"]
        yield DEV1, ("klay_sendTransactionAsFeePayer", delegated | {"feePayer": DEV0})

    def test_a_lost_transaction_has_the_hash_that_a_node_gives_it(self):
        self.faults("lost-transaction")
        fields = {"from": DEV1, "to": DEV0}
        raw = "0x78" + self.node("eth_signTransaction", fields)[2:]
        lost = {self.rpc("klay_sendRawTransaction", raw), self.rpc("eth_sendTransaction", fields)}
        self.assertEqual(lost, {self.node("klay_sendRawTransaction", raw)})

    def test_every_way_to_send_can_lose_the_transaction_or_the_response(self):
        for sender, (method, *parameters) in self.sends():
            with self.subTest(method):
                nonce = self.node("eth_getTransactionCount", sender, "pending")
                self.faults("lost-transaction")
                self.assertEqual(self.rpc.error_code(method, *parameters), 4 if method.endswith("Sync") else None)
                self.assertEqual(self.node("eth_getTransactionCount", sender, "pending"), nonce)
                self.faults("timeout-after-send delay=0")
                self.assertRaisesRegex(requests.HTTPError, "^504", self.client.web3.provider.make_request, method, parameters)
                wait_until("it is mined", lambda sender=sender, nonce=nonce: self.node("eth_getTransactionCount", sender, "latest") != nonce)

    def test_only_the_block_that_the_upstream_calls_finalized_is_protected(self):
        block, balance = ("eth_getBlockByNumber", "finalized", False), ("eth_getBalance", DEV0, "finalized")
        for text, call in [("", block), ("", balance), ("lag blocks=1", block)]:
            self.node("anvil_mine", 8)
            self.faults(text)
            self.assertEqual(self.rpc(*call), self.node(*call))
            self.assertIn("is finalized", self.rpc.answer("gateway_reorg", 5, "keep")["error"]["message"])
            self.assertIn("replaced 4 blocks", self.rpc("gateway_reorg", 4, "keep"))


class RequiredFaults(unittest.TestCase):
    def chaos(self, profile, body, up=""):
        path = temporary_folder(self.addCleanup) / "faults"
        path.write_text(profile, encoding="utf-8")
        done = subprocess.run(
            [program_path(), "chaos", "--up", f"--validators 1 --rangers 0 {up}", "--profile", path, "--",
             "sh", "-c", 'curl -sf --noproxy "*" -d "$0" $RPC_URL', body],
            capture_output=True, text=True, timeout=10 * DEADLINE, check=False)
        return done.returncode, done.stderr.splitlines()

    def test_a_profile_needs_only_the_faults_that_could_have_had_an_effect(self):
        call = '{"jsonrpc":"2.0","id":1,"method":"eth_getLogs","params":[{"fromBlock":"0x0","toBlock":"0x0"}]}'
        profile = "latency delay=0\nws-drop\nlost-transaction\nlog-range\nmissing-logs\nlag\nbatch-limit limit=2 rate=0"
        code, lines = self.chaos(profile, f"[{call},{call}]")
        self.assertEqual((code, len(lines)), (0, 1), lines)
        code, lines = self.chaos(profile, f"[{call},{call},{call}]")
        self.assertEqual((code, len(lines)), (125, 2), lines)
        self.assertIn("never struck: batch-limit", lines[1])

    def test_a_run_without_any_fault_fails(self):
        code, lines = self.chaos("lag\nbad-gateway after=600s", '{"jsonrpc":"2.0","id":1,"method":"eth_chainId"}')
        self.assertEqual((code, sum("never struck" in line for line in lines)), (125, 2), lines)

    def test_a_fee_spike_is_refused_before_london(self):
        code, lines = self.chaos("fee-spike", "", up="--hardfork berlin")
        self.assertEqual((code, len(lines)), (125, 1), lines)
        self.assertIn("London", lines[0])
