"""Tests Kaia's parsing and defaults on any network, and the fees, transactions and errors of `up --like kaia`."""

import base64
import json
import re
import unittest

from eth_utils import keccak
from websockets.sync.client import connect

from support.client import DEADLINE, Client, refusal, wait_until
from support.constants import DEV0, DEV1, STRANGER
from support.gateways import gateway
from support.network import Network
from support.program import program_path

GKEI = 10**9
TRANSFER = {"from": DEV0, "to": STRANGER, "value": "0x1"}
# Creation code that emits a log.
LOGGING = {"from": DEV0, "input": "0x5f5fa0"}


def start(enter_context, *options, **manifest):
    network = enter_context(Network(up_options=options, **{"council": 1, "rangers": 0, "blockTime": "200ms"} | manifest))
    network.rpc = Client(network.url)
    return network


def mined(rpc, fields):
    sent = rpc("kaia_sendTransaction", fields)
    wait_until("a receipt", lambda: rpc("kaia_getTransactionReceipt", sent))
    return rpc("kaia_getTransactionReceipt", sent)


def fees(rpc):
    """In gkei: the bounds of the base fee, the next base fee, the suggested price and the suggested tip."""
    names = ["lowerBoundGasPrice", "upperBoundGasPrice", "baseFee", "gasPrice", "maxPriorityFeePerGas"]
    return [int(rpc(f"kaia_{name}"), 16) / GKEI for name in names]


class Case(unittest.TestCase):
    def check_integers(self, rpc):
        with connect(rpc.url.replace("http", "ws")) as socket:
            socket.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": "kaia_subscribe", "params": ["logs", {"fromBlock": 0}]}))
            self.assertIn("result", json.loads(socket.recv(DEADLINE)))
            receipt = mined(rpc, LOGGING)
            self.assertEqual(json.loads(socket.recv(DEADLINE))["method"], "kaia_subscription")
        height = int(receipt["blockNumber"], 16)
        span = {"fromBlock": height, "toBlock": height}
        self.assertEqual(rpc("klay_getBlockByNumber", height, False)["hash"], receipt["blockHash"])
        self.assertEqual(rpc("kaia_getTransactionByBlockNumberAndIndex", height, 0)["hash"], receipt["transactionHash"])
        self.assertEqual(rpc("kaia_getTransactionCount", DEV0, {"blockNumber": 0}), "0x0")
        self.assertEqual(rpc("kaia_getLogs", span), receipt["logs"])
        self.assertEqual(rpc("kaia_getFilterLogs", rpc("kaia_newFilter", span)), receipt["logs"])
        for invalid in (-1, 1.5, 2**64):
            self.assertEqual(rpc.error_code("kaia_getBalance", DEV0, invalid), -32602)


class AnyNetwork(Case):
    @classmethod
    def setUpClass(cls):
        cls.network = start(cls.enterClassContext)
        cls.rpc = cls.network.rpc

    def test_a_reverted_call_has_only_geths_fields(self):
        trace = self.rpc("debug_traceCall", {"from": DEV0, "input": "0x5f5ffd"}, "latest", {"tracer": "callTracer"})
        self.assertEqual((trace["error"], "reverted" in trace), ("execution reverted", False))

    def test_only_kaias_names_take_integers(self):
        self.check_integers(self.rpc)
        self.assertEqual(self.rpc("istanbul_getValidators", 1), self.rpc("klay_getCouncil", "0x1"))
        self.assertEqual(self.rpc.error_code("eth_getBalance", DEV0, 0), -32602)

    def test_the_gateway_takes_integers(self):
        with gateway(program_path(), f"--upstream={self.rpc.url}") as front:
            self.check_integers(Client(front.url))

    def test_a_transaction_needs_no_tip(self):
        self.assertEqual(mined(self.rpc, TRANSFER | {"maxPriorityFeePerGas": "0x0"})["status"], "0x1")

    def test_results_have_kaias_form_with_and_without_klaytns_types(self):
        for rpc in (self.rpc, start(self.enterContext, klaytnTransactions=False).rpc):
            receipt = mined(rpc, TRANSFER)
            self.assertEqual((receipt["type"], {"hash", "v", "cumulativeGasUsed"} & receipt.keys()), ("TxTypeEthereumDynamicFee", set()))
            raw = rpc("kaia_getRawTransactionByHash", receipt["transactionHash"])
            self.assertEqual(raw, "0x78" + rpc("eth_getRawTransactionByHash", receipt["transactionHash"])[2:])
            self.assertIn("nonce too low", refusal(rpc, "kaia_sendRawTransaction", raw))
            self.assertEqual(rpc("klay_getRewards", 1)["minted"], 96 * 10**17)
            self.assertEqual(refusal(rpc, "kaia_getBlockByNumber", 99_999, False), "the block does not exist (block number: 99999)")

    def test_signing_fills_in_ethereums_types(self):
        for fields, number in [({}, 0), ({"typeInt": 0x7801}, 0x7801), ({"type": "TxTypeEthereumDynamicFee"}, 0x7802)]:
            signed = self.rpc("kaia_signTransaction", TRANSFER | fields)
            self.assertEqual((signed["tx"]["typeInt"], signed["tx"]["gas"]), (number, hex(90_000)))
            self.assertEqual(self.rpc("eth_sendRawTransactionSync", signed["raw"])["status"], "0x1")
        large = self.rpc("kaia_signTransaction", TRANSFER | {"input": "0x" + "ff" * 4_000})
        self.assertEqual(self.rpc("eth_sendRawTransactionSync", large["raw"])["status"], "0x1")

    def test_an_existing_chain_cannot_get_kaias_fees(self):
        process = self.network.start("up", "--like", "kaia")
        self.assertIn("base fee", "".join(process.communicate()))
        self.assertEqual(process.returncode, 1)


class LikeKaia(Case):
    @classmethod
    def setUpClass(cls):
        cls.rpc = start(cls.enterClassContext, "--like", "kaia").rpc

    def test_a_reverted_call_names_its_contract_and_message(self):
        def trace(**call):
            return self.rpc("debug_traceCall", {"from": DEV0, **call}, "latest", {"tracer": "callTracer", "stateOverrides": overrides})

        # The stranger reverts with its input. The other contract calls it without input, and succeeds.
        overrides = {STRANGER: {"code": "0x365f5f37365ffd"}, DEV1: {"code": f"0x5f5f5f5f5f73{STRANGER[2:]}5af1"}}
        error = f"0x08c379a0{32:064x}{2:064x}{b'no'.hex():0<64}"
        self.assertEqual(trace(to=STRANGER, input=error)["reverted"], {"contract": STRANGER, "message": "no"})
        outer = trace(to=DEV1)
        self.assertEqual([call.get("reverted") for call in (outer, *outer["calls"])], [None, {"contract": STRANGER}])
        self.assertEqual([trace(input=code).get("reverted") for code in ("0x5f5ffd", "0xfe")], [{}, None])

    def test_the_base_fee_stays_at_the_minimum(self):
        self.rpc("anvil_mine", 10_000)
        self.assertEqual(fees(self.rpc), [25, 750, 25, 27.5, 0])
        for block in (0, 1, 5_000, "latest"):
            self.assertEqual(self.rpc("eth_getBlockByNumber", block, False)["baseFeePerGas"], hex(25 * GKEI))
        self.assertEqual(self.rpc("governance_getParams", 0)["kip71.lowerboundbasefee"], 25 * GKEI)
        self.assertEqual((self.rpc("eth_chainId"), self.rpc("anvil_getAutomine")), (hex(1337), False))

    def test_transactions_and_receipts_have_kaias_fields(self):
        common = {
            "blockHash", "blockNumber", "from", "gas", "gasPrice", "nonce", "senderTxHash", "signatures", "to",
            "transactionIndex", "type", "typeInt", "value"}
        results = {"contractAddress", "effectiveGasPrice", "gasUsed", "logs", "logsBloom", "status", "transactionHash"}
        for fields, name, prefix, own in [
            ({}, "LegacyTransaction", "0xf8", "input"), ({"typeInt": 8}, "ValueTransfer", "0x08", ""),
            ({"typeInt": 0x7802}, "EthereumDynamicFee", "0x7802", "input chainId accessList maxFeePerGas maxPriorityFeePerGas"),
        ]:
            raw, receipt = self.rpc("kaia_signTransaction", TRANSFER | fields)["raw"], mined(self.rpc, TRANSFER | fields)
            sent = receipt["transactionHash"]
            self.assertEqual((receipt["type"], receipt.get("maxFeePerGas", receipt["gasPrice"])), (f"TxType{name}", hex(55 * GKEI // 2)))
            self.assertEqual(set(receipt), common | set(own.split()) | results)
            self.assertEqual(set(self.rpc("kaia_getTransactionByHash", sent)), common | set(own.split()) | {"hash"})
            self.assertEqual((self.rpc("kaia_getRawTransactionByHash", sent), raw[:len(prefix)]), (raw, prefix))
            self.assertRegex(self.rpc("eth_getTransactionReceipt", sent)["type"], "^0x[02]$")
        self.assertEqual(base64.b64decode(self.rpc("kaia_getAccount", DEV0, 0)["account"]["codeHash"]), keccak(b""))

    def test_the_pool_has_kaias_rules_and_messages(self):
        queued = TRANSFER | {"from": DEV1, "nonce": "0x9", "gasPrice": hex(30 * GKEI)}
        sent = self.rpc("kaia_sendTransaction", queued)
        pending = self.rpc("kaia_getTransactionByHash", sent)
        self.assertEqual((pending["blockNumber"], list(self.rpc("txpool_content")["queued"].values())), ("0x0", [{"9": pending}]))
        for fields, message in [
            ({}, f"known transaction: {sent[2:]}"), ({"value": "0x2"}, "there is another tx"), ({"gas": "0x1"}, "intrinsic gas too low$"),
            ({"gasPrice": hex(25 * GKEI - 1)}, "invalid gas price"), ({"gasPrice": "0x1", "typeInt": 8}, "invalid gas price"),
            ({"gasPrice": None, "maxFeePerGas": "0x1"}, "invalid gas fee cap"), ({"value": hex(10**30)}, "insufficient funds of the sender"),
        ]:
            self.assertRegex(refusal(self.rpc, "kaia_sendTransaction", queued | fields), f"^{message}")
        self.rpc("kaia_sendTransaction", queued | {"gasPrice": hex(30 * GKEI + 1)})
        self.assertIsNone(self.rpc("kaia_getTransactionByHash", sent))

    def test_estimates_take_the_requests_of_the_javascript_sdks(self):
        zero = "0x" + "00" * 20
        for fields, least in [
            ({"type": "0x20", "to": zero}, 41_000), ({"type": 33, "key": {"type": 1}}, 31_000), ({"type": "0x38", "to": zero}, 21_000),
            ({"type": 10, "to": STRANGER}, 36_000), ({"type": "FEE_DELEGATED_VALUE_TRANSFER", "to": STRANGER, "feePayer": DEV1}, 21_000),
        ]:
            for family in ("eth", "klay"):
                self.assertGreaterEqual(int(self.rpc(f"{family}_estimateGas", {"from": DEV0} | fields), 16), least)

    def test_a_transaction_may_have_kaias_gas_limit(self):
        receipt = mined(self.rpc, TRANSFER | {"typeInt": 8, "gas": hex(500_000_000)})
        self.assertEqual((receipt["status"], receipt["gas"]), ("0x1", hex(500_000_000)))
        self.assertIsNotNone(self.rpc.error_code("kaia_sendTransaction", TRANSFER | {"typeInt": 8, "gas": hex(500_000_001)}))

    def test_a_fork_keeps_the_minimum_and_takes_integers(self):
        fork = start(self.enterContext, like="kaia", fork=self.rpc.url).rpc
        self.check_integers(fork)
        self.assertEqual(fork("kaia_getBlockByNumber", 1, False)["hash"], self.rpc("kaia_getBlockByNumber", 1, False)["hash"])
        self.assertEqual(fees(fork), [25, 750, 25, 27.5, 0])


class WithFeatures(Case):
    def test_the_bounds_survive_votes_recovery_and_a_restart(self):
        network = start(self.enterContext, "--like", "kaia", "--chain-id", "1001", council=4, rangers=1, blockTime="500ms")
        network.run("vote", "kip71.upperboundbasefee", str(100 * GKEI))
        network.run("inject", "hidden-mint", "--wait", "60s")
        network.run("recover")
        network.run("down")
        network.run("up", "--like", "kaia")
        self.assertEqual(fees(network.rpc), [25, 100, 25, 27.5, 0])
        network.run("vote", "kip71.lowerboundbasefee", str(50 * GKEI))
        wait_until("the new minimum", lambda: fees(network.rpc) == [50, 100, 50, 55, 0])

    def test_it_needs_no_cheat_codes_and_respects_the_manifest(self):
        network = start(self.enterContext, like="kaia", development=False, baseFeePerGas=10 * GKEI, limits={"poolTipMin": GKEI})
        self.assertEqual(fees(network.rpc), [10, 750, 10, 12.5, 1])
        self.assertIn("underpriced", refusal(network.rpc, "eth_sendTransaction", TRANSFER | {"maxPriorityFeePerGas": "0x0"}))
        for _ in range(2):
            output = network.run("up", "--child", "shop", "--like", "kaia", "--validators", "1", "--rangers", "1")
        child = Client(re.search(r"http://[\d.:]+", output)[0])
        self.assertEqual(mined(child, TRANSFER | {"value": "0x0"})["effectiveGasPrice"], "0x0")
        self.assertEqual((network.rpc.head("gasLimit"), child.head("gasLimit")), (500_000_000, 60_000_000))

    def test_the_router_of_shards_has_kaias_names(self):
        network = start(self.enterContext, like="kaia", shards=2, blockTime="500ms")
        host, port = network.rpc.url.rsplit(":", 1)
        router = Client(f"{host}:{int(port) - 1}")
        self.check_integers(router)
        self.assertIn("not supported", refusal(router, "kaia_sendTransaction", TRANSFER | {"typeInt": 9, "feePayer": DEV1}))
