"""Tests the options of anvil that decide on the accounts and the first block."""

import json
import socket
import subprocess
import time
import unittest

from eth_account import Account

from support.anvil import ONE_NODE, start_anvil
from support.bytecode import returning
from support.client import DEADLINE, block, mined, word
from support.constants import CONTRACT, DEV0, DEV1, GWEI, STRANGER
from support.paths import temporary_folder
from support.program import program_path, run

WORDS = "test " * 11 + "junk"


class Start(unittest.TestCase):
    def start(self, *options):
        self.process, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, *options)
        return rpc

    def test_a_derivation_path_gives_the_accounts_of_other_wallets(self):
        file, path = temporary_folder(self.addCleanup) / "out.json", "m/44'/8217'/3/1'/"
        rpc = self.start("--derivation-path", path, "--accounts", "2", "--config-out", file)
        Account.enable_unaudited_hdwallet_features()
        expected = [Account.from_mnemonic(WORDS, account_path=f"{path}{index}").address.lower() for index in range(2)]
        self.assertEqual(rpc("eth_accounts"), expected)
        self.assertEqual(mined(rpc, rpc.pay(expected[1]))["status"], "0x1")
        self.assertEqual(json.loads(file.read_bytes())["wallet"], {"derivation_path": path, "mnemonic": WORDS})

    def test_a_seed_gives_the_accounts_of_anvil_and_random_words_give_others(self):
        self.assertEqual(self.start("--mnemonic-seed-unsafe", "2")("eth_accounts")[0], "0x8995e44a22e303a79bdd2e6e41674fb92d620863")
        self.assertNotIn(DEV0, self.start("--mnemonic-random", "24")("eth_accounts"))

    def test_wrong_values_are_refused(self):
        for options in [
            ["--derivation-path", "44/60"], ["--derivation-path", "m//1"], ["--derivation-path", f"m/{2**31}"],
            ["--mnemonic-seed-unsafe", "1", "--mnemonic-random"], ["--network", "optimism"],
        ]:
            done = subprocess.run([program_path(), "anvil", *options], capture_output=True, text=True, timeout=DEADLINE)
            self.assertEqual((done.returncode, options[0] in done.stderr), (64, True), done.stderr)

    def test_the_node_describes_itself_and_frees_its_port(self):
        before = int(time.time())
        rpc = self.start("--base-fee", str(GWEI), "--network", "ethereum", "--slots-in-an-epoch", "2")
        self.assertIn(rpc("anvil_getLastBlockWallTime") // 1_000, range(before, int(time.time()) + 1))
        self.assertGreaterEqual(rpc.head("timestamp"), before)
        self.assertEqual(rpc("eth_accounts")[:2], [DEV0, DEV1])
        self.assertEqual(rpc("anvil_nodeInfo"), {
            "currentBlockNumber": "0x0", "currentBlockTimestamp": rpc.head("timestamp"), "currentBlockHash": block(rpc, 0)["hash"],
            "hardFork": "Osaka", "transactionOrder": "fees", "network": "ethereum",
            "environment": {"baseFee": hex(GWEI), "chainId": 31337, "gasLimit": hex(30_000_000), "gasPrice": hex(2 * GWEI)},
            "blobParams": {
                "targetBlobCount": 6, "maxBlobCount": 9, "updateFraction": hex(5_007_716), "minBlobFee": "0x1", "maxBlobsPerTx": 6,
                "blobBaseCost": 8192},
            "forkConfig": {"forkUrl": None, "forkBlockNumber": None, "forkRetryBackoff": None}})
        for _ in range(2):
            snapshot = rpc("evm_snapshot")
            rpc("anvil_mine", 5)
            self.assertEqual(block(rpc, 1)["baseFeePerGas"], hex(GWEI))
            self.assertLess(int(rpc("eth_baseFee"), 16), GWEI)
            for tag, number in ("safe", "0x3"), ("finalized", "0x1"):
                self.assertEqual([block(rpc, tag)["number"], rpc("eth_feeHistory", 1, tag, [])["oldestBlock"]], [number] * 2)
            self.assertEqual([rpc("evm_revert", snapshot), rpc("eth_baseFee")], [True, hex(GWEI)])
        self.process.terminate()
        self.process.wait(DEADLINE)
        socket.create_server(("127.0.0.1", int(rpc.url.rsplit(":", 1)[1]))).close()

    def test_a_beacon_root_is_set_only_from_cancun_on(self):
        for hardfork, expected in ("shanghai", [None] * 3), ("cancun", ["0x0", "0x0", word(6)]):
            rpc = self.start("--hardfork", hardfork, "--timestamp", "5000")
            rpc("anvil_setNextBlockParentBeaconBlockRoot", word(6))
            rpc("evm_mine")
            head = block(rpc)
            self.assertEqual([head.get(name) for name in ("blobGasUsed", "excessBlobGas", "parentBeaconBlockRoot")], expected)
            self.assertEqual([head["withdrawals"], head["withdrawalsRoot"]], [[], head["transactionsRoot"]])
            self.assertEqual(block(rpc, 0)["timestamp"], hex(5000))

    def test_a_chain_before_london_and_its_fork_have_no_base_fee(self):
        rpc = self.start("--hardfork", "berlin")
        self.assertEqual(rpc.error_code("anvil_setNextBlockBaseFeePerGas", 1), -32602)
        rpc("anvil_setMinGasPrice", 77)
        rpc("evm_setBlockGasLimit", 1_100)
        rpc("evm_mine")
        self.assertEqual([rpc("eth_gasPrice"), rpc.head("gasLimit")], [hex(77), 1_100])
        fork = self.start("--fork-url", rpc.url, "--fork-block-number", "0", "--base-fee", str(GWEI), "--no-storage-caching")
        info = fork("anvil_nodeInfo")
        self.assertEqual([info["hardFork"], info["environment"]["baseFee"], fork("eth_baseFee")], ["Berlin", "0x0", None])

    def test_contracts_see_the_first_number(self):
        rpc = self.start("--number", "700")
        rpc("anvil_setCode", CONTRACT, returning("43"))
        self.assertEqual([rpc.head("number"), rpc("eth_call", {"to": CONTRACT}, "pending")], [700, word(701)])
        self.assertEqual(block(rpc, 700), block(rpc))

    def test_the_option_decides_on_the_chain_id_before_a_fork_and_a_genesis_file(self):
        file = temporary_folder(self.addCleanup) / "genesis.json"
        file.write_text(json.dumps({
            "config": {"chainId": 11, "byzantiumBlock": 0, "ethash": {}}, "number": 40, "timestamp": "0x0", "difficulty": "0x100",
            "baseFeePerGas": None, "excessBlobGas": None,
            "gasLimit": hex(2**31), "alloc": {STRANGER[2:]: {"balance": hex(2**110)}}}), encoding="utf-8")
        origin = self.start("--init", file, "--chain-id", "12")
        fork = ["--fork-url", origin.url, "--no-storage-caching"]
        origin("anvil_setBalance", STRANGER, 1)
        origin("evm_mine")
        for options, chain, height in ([], 11, 40), (fork, 12, 41), ([*fork, "--chain-id", "13"], 13, 41):
            rpc = self.start("--init", file, *options)
            found = [rpc("eth_chainId"), rpc.head("number"), rpc("eth_getBalance", STRANGER)]
            self.assertEqual(found, [hex(chain), height, hex(2**110)])

    def test_a_genesis_file_sets_the_hardfork_of_its_first_block(self):
        file = temporary_folder(self.addCleanup) / "genesis.json"

        def init(**config):
            file.write_text(json.dumps({"config": {"londonBlock": 0} | config, "timestamp": "0x10", "alloc": {}}), encoding="utf-8")
            return "--init", file

        for config, options, hardfork in [
                ({"shanghaiTime": 16, "cancunTime": 17, "atlantisTime": 17}, [], "Shanghai"), ({"terminalTotalDifficulty": 0}, [], "Paris"),
                ({"berlinBlock": 0, "londonBlock": 1}, [], "Osaka"), ({"atlantisTime": 16}, ["--hardfork", "cancun"], "Cancun")]:
            self.assertEqual(self.start(*init(**config), *options)("anvil_nodeInfo")["hardFork"], hardfork, config)
        self.assertEqual(self.start(*init(bpo1Time=0))("eth_config")["current"]["blobSchedule"]["max"], 15)
        done = run("anvil", *ONE_NODE, *init(atlantisTime=16), check=False)
        self.assertEqual((done.returncode, "atlantis" in done.stderr), (1, True), done.stderr)

    def test_a_genesis_file_of_besu_sets_the_fee_and_the_code_size_and_cannot_replace_the_council(self):
        file, council = temporary_folder(self.addCleanup) / "genesis.json", f"0x{0x400:040x}"
        config = {"londonBlock": 0, "zeroBaseFee": True, "contractSizeLimit": 2**31 - 1}
        file.write_text(json.dumps({"config": config, "alloc": {council: {"code": "0x6000"}}}), encoding="utf-8")
        # The code returns 32 KiB.
        creation, rpc = {"data": "0x6180006000f3"}, self.start("--init", file)
        self.assertEqual((mined(rpc, rpc.pay(gasPrice="0x0"))["status"], rpc.error_code("eth_call", creation)), ("0x1", None))
        rpc = self.start("--init", file, "--base-fee", "7", "--code-size-limit", "24576")
        self.assertEqual((rpc.head("baseFeePerGas"), rpc.error_code("eth_call", creation) is None), (7, False))
        with subprocess.Popen([program_path(), "anvil", *ONE_NODE, "--init", file], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True) as process:
            line = next(line for line in process.stdout if council in line or line.startswith("Listening on"))
            process.terminate()
            process.communicate()
        self.assertIn(f"{council} is ignored", line)

    def test_cheat_codes_apply_to_the_contracts_of_an_origin(self):
        origin, origin_process = self.start(), self.process
        # It returns TIMESTAMP, GASLIMIT, COINBASE and slot 0.
        code = "0x4259524559524159525f545952595ff3"
        origin("anvil_setCode", CONTRACT, code)
        origin("evm_mine")
        rpc = self.start("--fork-url", origin.url, "--no-storage-caching")
        pinned, metadata = block(origin)["hash"], rpc("anvil_metadata")
        self.assertEqual(metadata["forkedNetwork"], {"chainId": 31337, "forkBlockNumber": 1, "forkBlockHash": pinned})
        self.assertEqual([metadata["latestBlockNumber"], metadata["latestBlockHash"]], [1, pinned])
        rpc("hardhat_setStorageAt", CONTRACT, word(0), word(8))
        rpc("anvil_setBalance", CONTRACT, 9)
        rpc("anvil_setCode", STRANGER, "0x")
        self.assertEqual([rpc("eth_getStorageAt", CONTRACT, "0x0"), rpc("eth_getCode", STRANGER)], [word(8), "0x"])
        for method in "anvil_impersonateAccount", "anvil_stopImpersonatingAccount":
            rpc(method, CONTRACT)
            self.assertEqual([rpc("eth_getCode", CONTRACT), rpc("eth_getBalance", CONTRACT)], [code, "0x9"])
        rpc("evm_mine")
        head, snapshot = block(rpc), rpc("evm_snapshot")
        rpc("evm_mine")
        self.assertEqual([rpc("evm_revert", snapshot), block(rpc)], [True, head])
        fields = "".join(head[name][2:].zfill(64) for name in ("timestamp", "gasLimit", "miner"))
        self.assertEqual(rpc("eth_call", {"to": CONTRACT}), f"0x{fields}{8:064x}")
        rpc("evm_mine")
        self.assertGreater(rpc.head("timestamp"), int(head["timestamp"], 16))
        origin_process.terminate()
        origin_process.wait(DEADLINE)
        self.assertIsNone(rpc("eth_getUncleByBlockNumberAndIndex", "0x2", "0x0"))

    def test_a_chain_without_the_new_overrides_refuses_them(self):
        rpc = self.start("--like", "hardhat")
        for request in [
            ["anvil_setNextBlockParentBeaconBlockRoot", word(6)], ["anvil_impersonateSignature", "0x" + "5a" * 65, DEV0],
            ["evm_setBlockGasLimit", 2_000], ["evm_setBlockGasLimit", 0],
        ]:
            self.assertEqual(rpc.error_code(*request), -32000, request)
