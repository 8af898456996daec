"""Tests which settings a chain takes from its origin at the start and after a reset, and what a failed reset leaves."""

import json
import math
import subprocess

from drop_in.state_files import send
from support.anvil import ONE_NODE, start_anvil
from support.client import DEADLINE
from support.constants import DEV0, GWEI, STRANGER
from support.origins import Proxy, WithCache
from support.ports import free_port
from support.program import program_path


def settings(rpc):
    """The chain id, gas limit and base fee of the next block."""
    environment = rpc("anvil_nodeInfo")["environment"]
    return int(rpc("eth_chainId"), 16), int(environment["gasLimit"], 16), int(environment["baseFee"], 16)


def forking(origin, **fields):
    return {"forking": {"jsonRpcUrl": origin.url, **fields}}


class Resets(WithCache):
    @classmethod
    def setUpClass(cls):
        """Block 1 of each origin is empty, so the base fee after it is an eighth lower."""
        def origin(chain, gas, fee, *options):
            options = ["--chain-id", chain, "--gas-limit", gas, "--base-fee", fee, "--fund-accounts", f"{STRANGER}:{chain}", *options]
            _, rpc, _ = start_anvil(cls.addClassCleanup, *ONE_NODE, *map(str, options))
            rpc("evm_mine")
            return rpc

        cls.first, cls.second = origin(71, 21_000_000, 800, "--timestamp", 5000), origin(72, 40_000_000, 1600, "--hardfork", "cancun")
        send(cls.first, to=DEV0)
        cls.first("evm_mine")

    def start(self, *options):
        return start_anvil(self.addCleanup, *ONE_NODE, *map(str, options))[1]

    def expect(self, rpc, height, expected, balance):
        """Sends a transaction."""
        self.assertEqual((rpc.head("number"), settings(rpc), int(rpc("eth_getBalance", STRANGER), 16)), (height, expected, balance * 10**18))
        time = rpc.head("timestamp")
        receipt = send(rpc, to=STRANGER, value="0x1")
        self.assertEqual((receipt["status"], rpc.head("gasLimit"), rpc.head("baseFeePerGas")), ("0x1", *expected[1:]))
        self.assertIn(rpc.head("timestamp") - time, range(DEADLINE))
        return receipt

    def test_settings_follow_each_origin_and_return_without_one(self):
        rpc = self.start()
        for options, height, expected, hardfork in [
                ([], 0, (31337, 30_000_000, GWEI), "osaka"),
                ([forking(self.first, blockNumber=1)], 1, (71, 21_000_000, 700), "osaka"),
                ([{"forking": {"blockNumber": 1}}], 1, (71, 21_000_000, 700), "osaka"),
                ([{"jsonRpcUrl": None, "blockNumber": None}], 3, settings(self.first), "osaka"),
                ([{}], 3, settings(self.first), "osaka"),
                ([{"blockNumber": 2}], 2, (71, 21_000_000, self.first.head("baseFeePerGas")), "osaka"),
                ([{"blockNumber": 0}], 0, (71, 21_000_000, 700), "osaka"),
                ([forking(self.second, blockNumber=0, other=1)], 0, (72, 40_000_000, 1400), "cancun"),
                ([], 0, (31337, 30_000_000, GWEI), "osaka")]:
            sent, snapshot, before = send(rpc, to=STRANGER, value="0x5")["transactionHash"], rpc("evm_snapshot"), rpc("anvil_metadata")
            self.assertIn(snapshot, before["snapshots"])
            rpc("anvil_setNextBlockBaseFeePerGas", 999)
            rpc("anvil_reset", *options)
            after, source = rpc("anvil_metadata"), expected[0] if options else 0
            self.assertNotEqual(after["instanceId"], before["instanceId"])
            self.assertEqual((after["snapshots"], rpc("evm_revert", snapshot), rpc("eth_getTransactionByHash", sent)), ({}, False, None))
            self.assertEqual(((after["forkedNetwork"] or {}).get("chainId", 0), rpc("anvil_nodeInfo")["hardFork"].lower()), (source, hardfork))
            self.assertEqual((rpc("eth_getTransactionCount", DEV0), rpc("eth_getBalance", DEV0)), (hex(height >= 2), hex(10**22)))
            self.expect(rpc, height, expected, source)
        rpc("anvil_setRpcUrl", self.first.url)
        rpc("evm_setAutomine", False)
        rpc("anvil_reset", {"blockNumber": 2})
        self.assertEqual((rpc("eth_getBalance", STRANGER), rpc("anvil_getAutomine")), (hex(71 * 10**18), False))

    def test_what_the_user_has_chosen_stays_and_time_does_not_go_back(self):
        chosen = (9, 31_000_000, GWEI)
        rpc = self.start("--fork-url", self.first.url, "--chain-id", 9, "--gas-limit", chosen[1], "--base-fee", GWEI, "--timestamp", 1)
        self.expect(rpc, 3, chosen, 71)
        for options, height, balance in [([{}], 3, 71), ([forking(self.second)], 1, 72), ([], 0, 0), ([], 0, 0)]:
            rpc("anvil_setNextBlockBaseFeePerGas", 999)
            rpc("anvil_reset", *options)
            self.expect(rpc, height, chosen, balance)
        self.assertEqual(rpc("eth_feeHistory", "0x1", "0x0", [])["baseFeePerGas"], [hex(GWEI)] * 2)

    def test_a_genesis_file_outlasts_a_fork_and_its_chain_id_does_not(self):
        genesis = self.folder / "genesis.json"
        genesis.write_text(json.dumps({"alloc": {}, "baseFeePerGas": "0x0"}))
        rpc = self.start("--fork-url", f"{self.first.url}@1", "--fork-chain-id", 5, "--init", genesis)
        for options, chain in [([{"blockNumber": 1}], 5), ([forking(self.second)], 72), ([], 31337), ([], 31337)]:
            rpc("anvil_setNextBlockBaseFeePerGas", 999)
            self.assertEqual(settings(rpc)[2], 999)
            rpc("anvil_reset", *options)
            self.assertEqual(settings(rpc)[0], chain)
        self.assertEqual((rpc.head("baseFeePerGas"), rpc("eth_baseFee")), (0, "0x0"))
        self.assertEqual((send(rpc, to=DEV0, gasPrice="0x0")["status"], rpc.head("baseFeePerGas")), ("0x1", 0))

    def test_hardhat_keeps_its_chain_id_and_sends_its_headers(self):
        rpc, proxy = self.start("--like", "hardhat"), Proxy(self.second)
        self.addCleanup(proxy.close)
        self.assertIs(rpc("hardhat_reset", forking(proxy, enabled=True, httpHeaders={"x-key": "one"})), True)
        self.assertEqual((rpc("eth_chainId"), rpc("eth_baseFee"), proxy.keys), (hex(31337), hex(1400), {"one"}))
        rpc("hardhat_reset", {})
        self.assertEqual(rpc("eth_getBalance", STRANGER), "0x0")

    def test_a_failed_reset_changes_nothing(self):
        foreign = self.start("--chain-id", 324)
        for options in ([], ["--fork-url", self.first.url, "--retries", 0]):
            rpc = self.start(*options)
            send(rpc, to=STRANGER, value="0x1")
            calls = [("anvil_metadata",), ("anvil_nodeInfo",), ("eth_getBalance", STRANGER)]
            before, closed = [rpc(*call) for call in calls], f"127.0.0.1:{free_port()}"
            refusals = [(forking(self.first, blockNumber=1000), "Failed to get block"), (forking(foreign), "EraVM bytecode")]
            refusals += [({"jsonRpcUrl": url}, "own RPC endpoint") for url in (rpc.url, rpc.url.replace("http", "ws"))]
            for argument, cause in refusals + ([({"jsonRpcUrl": f"http://{closed}"}, closed)] if options else []):
                self.assertIn(cause, rpc.answer("anvil_reset", argument)["error"]["message"])
                self.assertEqual([rpc(*call) for call in calls], before)
            self.assertEqual(send(rpc, to=DEV0)["status"], "0x1")

    def test_an_origin_that_was_reset_is_read_again(self):
        origin = self.start()
        rpc = self.start("--fork-url", origin.url)
        self.assertEqual(rpc("eth_getBalance", STRANGER), "0x0")
        for balance in ("0x1", "0x2"):
            origin("anvil_reset")
            origin("anvil_setBalance", STRANGER, balance)
            rpc("anvil_reset", forking(origin, blockNumber=0))
            self.assertEqual(rpc("eth_getBalance", STRANGER), balance)
            rpc("anvil_reset")


class NodeInfoLimit:
    """An origin that refuses anvil_nodeInfo after a number of answers."""

    def __init__(self, origin, answers):
        self.origin, self.answers = origin, answers

    def answer(self, method, *parameters):
        if method == "anvil_nodeInfo":
            self.answers -= 1
            if self.answers < 0:
                return {"error": {"code": -32601, "message": "method not allowed"}}
        return self.origin.answer(method, *parameters)


class ExactResets(WithCache):
    UNIDENTIFIED = "failed to determine network family from fork endpoint"

    @classmethod
    def setUpClass(cls):
        cls.origin, cls.other = (start_anvil(cls.addClassCleanup, *ONE_NODE, "--chain-id", chain)[1] for chain in ("71", "56"))

    def start(self, *options):
        return start_anvil(self.addCleanup, *ONE_NODE, *options)[1]

    def proxy(self, origin, answers=math.inf):
        proxy = Proxy(NodeInfoLimit(origin, answers))
        self.addCleanup(proxy.close)
        return proxy

    def expect_refusal(self, rpc, *call):
        before = rpc("anvil_metadata"), rpc("anvil_nodeInfo")
        self.assertIn(self.UNIDENTIFIED, rpc.answer(*call)["error"]["message"])
        self.assertEqual((rpc("anvil_metadata"), rpc("anvil_nodeInfo")), before)

    def test_block_0_gets_a_pending_base_fee_unless_one_was_chosen(self):
        genesis = self.folder / "genesis.json"
        genesis.write_text(json.dumps({"alloc": {}, "baseFeePerGas": hex(500)}))
        for options, initial, kept in [([], GWEI, 77), (["--base-fee", str(GWEI)], GWEI, GWEI), (["--init", genesis], 500, 500)]:
            rpc = self.start(*options)
            self.assertEqual(rpc("eth_feeHistory", "0x1", "0x0", [])["baseFeePerGas"][0], hex(initial))
            rpc("anvil_setNextBlockBaseFeePerGas", 77)
            for fee in (kept, initial):
                rpc("anvil_reset")
                self.assertEqual((rpc.head("number"), rpc.head("baseFeePerGas"), rpc("eth_baseFee")), (0, fee, hex(initial)))
                self.assertEqual(rpc("eth_feeHistory", "0x1", "0x0", [])["baseFeePerGas"], [hex(fee), hex(initial)])
                rpc("evm_mine")
                self.assertEqual(rpc.head("baseFeePerGas"), initial)

    def test_some_starts_are_refused(self):
        proxy = self.proxy(self.origin)
        several = ["--fork-url", self.origin.url, "--fork-chain-id", "71"]
        for more, cause in [([], self.UNIDENTIFIED), (several, "multiple fork URLs cannot be validated")]:
            options, proxy.origin.answers = ["--fork-url", proxy.url, *more], 1
            command = [program_path(), "anvil", *ONE_NODE, *options]
            result = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE, check=False)
            self.assertNotEqual(result.returncode, 0)
            self.assertIn(cause, result.stderr)
        proxy.origin.answers = 1
        self.start("--fork-url", proxy.url, "--no-fork-node-info")
        self.assertEqual(proxy.origin.answers, 1)

    def test_a_url_that_has_answered_node_info_must_keep_answering(self):
        first, mirror, later = (self.proxy(self.origin) for _ in range(3))
        rpc = self.start("--fork-url", first.url, "--fork-url", mirror.url)
        self.expect_refusal(rpc, "anvil_reset", forking(self.proxy(self.other, 1)))
        self.expect_refusal(rpc, "anvil_setRpcUrl", self.proxy(self.other, 1).url)
        rpc("anvil_reset", {})
        self.assertEqual(rpc("eth_chainId"), hex(71))
        mirror.origin.answers = 0
        self.expect_refusal(rpc, "anvil_reset", forking(mirror))
        rpc("anvil_setRpcUrl", later.url)
        later.origin.answers = 0
        self.expect_refusal(rpc, "anvil_reset", {})
        rpc("anvil_reset", forking(self.proxy(self.other, 0)))
        self.assertEqual(rpc("eth_chainId"), hex(56))
        rpc("anvil_reset")
        first.origin.answers = 0
        self.expect_refusal(rpc, "anvil_reset", forking(first))
