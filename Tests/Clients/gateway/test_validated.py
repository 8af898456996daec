"""What the gateway serves while rangers lag behind, and after validators have sealed an invalid block."""

import json
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

import requests

from support.client import Client, block, mined, request, wait_until
from support.constants import DEV0, DEV1, STRANGER
from support.gateways import gateway
from support.network import Network
from support.program import program_path
from support.subscribers import subscriber

# Creation code that emits one log.
LOGGING = {"from": DEV0, "data": "0x60015f5fa1", "gas": hex(100_000)}


def readiness(url):
    response = requests.get(url + "/ready", timeout=60)
    return response.ok, response.text


def balance(rpc):
    """The whole response, also if it has HTTP status 502."""
    return requests.post(rpc.url, json=request("eth_getBalance", STRANGER, "latest"), timeout=60).json()


def upstream_options(*urls):
    return [word for url in urls for word in ("--upstream", url)]


class LaggingRanger(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.network = cls.enterClassContext(Network(council=1, rangers=2, blockTime="0", emptyBlockPeriod="60m"))
        cls.client = cls.enterClassContext(
            gateway(program_path(), "--validated-by", "2", directory=cls.network.directory))
        cls.rpc, cls.node = Client(cls.client.url), Client(cls.network.nodes["rn1"].url)

    def evidence(self, rpc, receipt):
        """For each way of reading, whether it shows the block of this receipt."""
        def result(method, *parameters):
            return rpc.answer(method, *parameters).get("result")

        number, block_hash, sent = receipt["blockNumber"], receipt["blockHash"], receipt["transactionHash"]
        contract, nonce = receipt["contractAddress"], self.node("eth_getTransactionByHash", sent)["nonce"]
        batch = requests.post(rpc.url, json=[request("eth_chainId"), request("eth_getBlockByNumber", number, False)], timeout=60)
        shown = {
            "height": result("eth_blockNumber") == number,
            "batch": batch.json()[1]["result"],
            "by number": result("klay_getBlockByNumber", int(number, 16), False),
            "by hash": result("eth_getBlockByHash", block_hash, False),
            "count by hash": result("eth_getBlockTransactionCountByHash", block_hash),
            "state by hash": result("eth_getBalance", DEV0, {"blockHash": block_hash}),
            "state by number": result("eth_getBalance", DEV0, number),
            "receipt": result("eth_getTransactionReceipt", sent),
            "block receipts": result("eth_getBlockReceipts", block_hash),
            "mined": result("eth_getTransactionByHash", sent)["blockHash"],
            "by nonce": result("ots_getTransactionBySenderAndNonce", DEV0, int(nonce, 16)),
            "trace": result("debug_traceTransaction", sent),
            "logs": result("eth_getLogs", {"fromBlock": "earliest", "address": contract}),
            "logs by hash": result("eth_getLogs", {"blockHash": block_hash}),
            "fee history": result("eth_feeHistory", "0x1", "latest", [])["oldestBlock"] == number,
            "beacon": requests.get(f"{rpc.url}/eth/v1/beacon/blobs/{block_hash}", timeout=60).ok,
        }
        for tag in "latest", "safe", "finalized":
            shown[tag] = block(rpc, tag)["hash"] == block_hash
            shown[f"state at {tag}"] = result("eth_getTransactionCount", contract, tag) == "0x1"
        return {name: bool(value) for name, value in shown.items()}

    def test_a_block_is_hidden_until_both_rangers_have_it(self):
        self.network.wait()
        with subscriber(self.client.url) as socket:
            topics = [socket("eth_subscribe", "newHeads"), socket("eth_subscribe", "logs", {})]
            filters = [self.rpc("eth_newBlockFilter"), self.rpc("eth_newFilter", {})]
            self.network.run("stop", "rn2")
            try:
                receipt = mined(self.node, self.rpc("eth_sendTransaction", LOGGING))
                with gateway(program_path(), "--upstream", self.node.url) as plain:
                    everything = self.evidence(Client(plain.url), receipt)
                self.assertEqual(everything, dict.fromkeys(everything, True))
                for rpc in self.rpc, socket:
                    self.assertEqual(self.evidence(rpc, receipt), dict.fromkeys(everything, False))
                self.assertEqual([self.rpc("eth_getFilterChanges", one) for one in filters], [[], []])
                self.assertEqual([socket.received(one) for one in topics], [[], []])
                self.assertIn("needs 2 rangers, and has 1", readiness(self.client.url)[1])
            finally:
                self.network.run("start", "rn2")
            self.assertEqual(socket.take(topics[0])[0]["hash"], receipt["blockHash"])
            self.assertEqual(socket.take(topics[1]), receipt["logs"])
        self.assertEqual([self.rpc("eth_getFilterChanges", one) for one in filters], [[receipt["blockHash"]], receipt["logs"]])
        self.assertEqual(self.evidence(self.rpc, receipt), everything)
        wait_until("readiness", lambda: readiness(self.client.url)[0])

    def test_clients_can_send_while_the_head_stays(self):
        eth, payment = self.client.eth, {"from": DEV1, "to": STRANGER, "value": "0x1"}
        sender = eth.accounts[1]
        self.network.wait()
        first = eth.get_transaction_count(sender)
        with ThreadPoolExecutor() as pool:
            self.network.run("stop", "rn2")
            try:
                for _ in range(2):
                    nonce = eth.get_transaction_count(sender, "pending")
                    mined(self.node, eth.send_transaction({"from": sender, "to": sender, "nonce": nonce}).to_0x_hex())
                self.assertEqual([eth.get_transaction_count(sender, tag) for tag in ("latest", "pending")], [first, first + 2])
                self.assertEqual(block(self.rpc, "pending"), block(self.rpc))
                raw = self.rpc("eth_fillTransaction", payment)["tx"]
                raw = self.rpc("eth_signTransaction", raw | {"from": DEV1, "gasPrice": None})["raw"]
                self.assertEqual(self.rpc.error_code("eth_sendRawTransactionSync", raw, 500), 4)
                waiting = pool.submit(self.rpc, "eth_sendTransactionSync", payment)
            finally:
                self.network.run("start", "rn2")
            self.assertEqual(waiting.result()["status"], "0x1")
        self.assertEqual(eth.get_transaction_count(sender), first + 4)

    def test_a_lag_counts_from_the_validated_head(self):
        height = int(mined(self.rpc, self.rpc.pay())["blockNumber"], 16)
        self.rpc("gateway_setFaults", "lag blocks=1")
        self.addCleanup(self.rpc, "gateway_setFaults", "")
        self.assertEqual(self.rpc.head("number"), height - 1)

    def test_it_follows_a_rollback(self):
        snapshot = self.rpc("evm_snapshot")
        receipt = mined(self.rpc, self.rpc.pay())
        self.rpc("evm_revert", snapshot)
        self.assertIsNone(self.rpc("eth_getBlockByHash", receipt["blockHash"], False))
        self.assertEqual(mined(self.rpc, self.rpc.pay())["blockNumber"], receipt["blockNumber"])

    def test_reports_on_a_node_are_refused(self):
        self.assertIn("not available with --validated-by", self.rpc.answer("council_sealedBlock", "latest")["error"]["message"])
        with subscriber(self.client.url) as socket:
            self.assertEqual(socket.error_code("eth_subscribe", "transactionReceipts"), -32601)

    def test_it_needs_enough_distinct_rangers(self):
        cn1, rn1, rn2 = (self.network.nodes[name].url for name in ("cn1", "rn1", "rn2"))
        words = ["gateway", "--port", 0, "--validated-by", 2, *upstream_options(cn1, rn1, rn1)]
        with self.network.start(*words) as process:
            self.addCleanup(process.kill)
            self.assertIn("needs 2 rangers, but the upstreams include 1", process.communicate(timeout=60)[1])
        with gateway(program_path(), "--validated-by", "2", *upstream_options(cn1, rn1, rn2)) as client:
            mined(Client(client.url), self.rpc.pay())
        self.assertEqual(self.network.exit_code("gateway", "--validated-by", 0), 64)

    def test_chaos_has_the_option(self):
        def chaos(count):
            words = ["chaos", "--up", "--validators 1 --rangers 1", "--validated-by", count, "--", "sh", "-c", "exit 7"]
            return subprocess.run([program_path(), *words], capture_output=True, check=False).returncode

        self.assertEqual([chaos("1"), chaos("2")], [7, 125])


class InvalidBlock(unittest.TestCase):
    def test_signers_are_not_served_until_the_recovery(self):
        network = self.enterContext(Network(rangers=1, blockTime="300ms"))
        urls = {name: node.url for name, node in network.nodes.items()}
        plain = Client(self.enterContext(gateway(program_path(), directory=network.directory)).url)
        validated = Client(self.enterContext(gateway(program_path(), "--validated-by", "1", *upstream_options(*urls.values()))).url)
        signer = Client(urls["cn1"])

        # Without a fault, both continue without the same two nodes.
        for name in "rn1", "cn4":
            network.run("kill", name)
        self.assertEqual([balance(rpc)["result"] for rpc in (plain, validated)], ["0x0", "0x0"])
        for name in "rn1", "cn4":
            network.run("start", name)

        mint = {"level": "sealed", "signers": ["cn2", "cn3"], "state": [{"address": STRANGER, "balance": "+1 KLAY", "as": "hidden"}]}
        (network.directory / "mint.json").write_text(json.dumps(mint), encoding="utf-8")
        network.run("inject", "--file", "mint.json", "--node", "cn1", "--wait", "30s")
        wait_until("the forged balance", lambda: balance(signer)["result"] != "0x0")
        for rpc in plain, validated:
            wait_until("the fault", lambda rpc=rpc: "proven fault" in readiness(rpc.url)[1])
            self.assertEqual(balance(rpc)["result"], "0x0")

        for name in "rn1", "cn4":
            network.run("kill", name)
        with ThreadPoolExecutor() as pool:
            self.assertEqual(["error" in answer for answer in pool.map(balance, (plain, validated))], [True, True])
        self.assertEqual([readiness(rpc.url)[0] for rpc in (plain, validated)], [False, False])

        for name in "rn1", "cn4":
            network.run("start", name)
        network.run("recover", "--keep-validators")
        for rpc in plain, validated:
            wait_until("readiness", lambda rpc=rpc: readiness(rpc.url)[0])
            mined(rpc, rpc.pay(to=DEV1))
            self.assertEqual(balance(rpc)["result"], "0x0")
