"""Tests answers in which anvil differs from geth."""

from drop_in.tracing_cases import start
from support.client import word
from support.constants import DEV0, DEV1, GWEI, STRANGER
from support.origins import WithCache


class Defaults(WithCache):
    def answers(self) -> dict:
        rpc, found = start(self.addCleanup, "--no-mining"), {}
        names = {
            rpc.pay(DEV0, maxFeePerGas=9 * GWEI, maxPriorityFeePerGas=GWEI): "cap",
            rpc.pay(DEV1, maxFeePerGas=5 * GWEI, maxPriorityFeePerGas=2 * GWEI): "tip"}
        rpc("evm_mine")
        block = rpc("eth_getBlockByNumber", "latest", False)
        found["order"] = names[block["transactions"][0]]
        found["witness header"] = type(rpc("debug_executionWitness", "0x1")["headers"][0])
        rpc("anvil_setBalance", DEV1, 1)
        found["proof fits"] = rpc("web3_sha3", rpc("eth_getProof", DEV1, [], "latest")["accountProof"][0]) == block["stateRoot"]
        found["unknown bytes"] = {rpc("eth_getRawTransactionByHash", word(1)), rpc("eth_getRawTransactionByBlockNumberAndIndex", "0x1", "0x2")}
        requests = [(method, "0x99") for method in ("debug_getRawReceipts", "trace_block", "eth_getUncleCountByBlockNumber")]
        found["unknown block"] = [rpc.error_code(*request) for request in [*requests, ("eth_getUncleCountByBlockHash", word(1))]]
        rpc("anvil_impersonateAccount", STRANGER)
        found["further accounts"] = rpc("eth_accounts")[10:]
        rpc.pay(rpc("eth_accounts")[2], gasPrice=9 * GWEI)
        rpc("anvil_rollback")
        found["pending"] = rpc("txpool_status")["pending"]
        found["excess gas"] = rpc.error_code("eth_sendTransaction", {"from": DEV0, "to": DEV1, "gas": hex(30_000_001)})
        return found | {"repeated percentile": rpc.error_code("eth_feeHistory", 1, "latest", [1, 1])}

    def test_the_answers_are_anvils(self):
        self.assertEqual(self.answers(), {
            "order": "tip", "witness header": str, "proof fits": False, "unknown bytes": {None},
            "unknown block": [-32000, -32001, -32001, -32001], "further accounts": [STRANGER], "pending": "0x1",
            "excess gas": -32000, "repeated percentile": -32602})

    def test_a_fee_history_crosses_the_pinned_block(self):
        rpc = start(self.addCleanup, "--fork-url", start(self.addCleanup, "--number", "4").url)
        rpc("evm_mine")
        self.assertEqual([rpc("eth_feeHistory", 4, "latest", asked)["oldestBlock"] for asked in ([], [50])], ["0x2", "0x2"])
