"""Tests the program in the place of anvil and Hardhat: its process, cheat codes and `up --like`."""

import json
import signal
import subprocess
import time
import unittest

from support.anvil import expect_no_remains, processes_naming, start_anvil
from support.bytecode import TOKEN
from support.client import DEADLINE, Client, wait_until
from support.constants import CONTRACT, DEV0, DEV1, STRANGER
from support.paths import temporary_folder
from support.ports import free_port
from support.program import program_path


class Process(unittest.TestCase):
    def test_options_apply_and_nothing_remains_after_a_signal(self):
        port = free_port()
        options = [
            "-p", str(port), "--chain-id", "5", "-a", "3", "--balance", "7", "--gas-limit", "40000000", "--no-mining",
            "--auto-impersonate", "--base-fee", "0", "--validators", "1", "--rangers", "0"]
        for number, code in [(signal.SIGKILL, -signal.SIGKILL), (signal.SIGTERM, 0)]:
            process, rpc, temporary = start_anvil(self.addCleanup, *options)
            self.assertEqual(rpc.url, f"http://127.0.0.1:{port}")
            self.assertEqual((rpc("eth_chainId"), len(rpc("eth_accounts"))), ("0x5", 3))
            self.assertEqual(int(rpc("eth_getBalance", DEV0, "latest"), 16), 7 * 10**18)
            sent = rpc.pay(STRANGER, value="0x0", gas=hex(40_000_000))
            self.assertEqual(rpc("eth_getTransactionByHash", sent)["gas"], hex(40_000_000))
            self.assertEqual((rpc("anvil_getAutomine"), rpc.head("number")), (False, 0))
            self.assertEqual(len(processes_naming(temporary)), 2, "a node and the watchdog")
            [folder] = temporary.glob("firetower-*")
            subprocess.run([program_path(), "add", "ranger", "--dir", folder], capture_output=True, timeout=DEADLINE, check=True)
            process.send_signal(number)
            self.assertEqual(process.wait(DEADLINE), code)
            expect_no_remains(temporary)


class LikeAnvil(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, "--port", "0", "--rangers", "1", "--base-fee", "0")
        cls.nodes = [Client(node["url"]) for node in cls.rpc("testnet_network")["nodes"]]

    def tearDown(self):
        self.rpc("evm_setAutomine", True)
        self.assertIsNone(self.rpc("anvil_reset"))
        self.assertEqual((self.rpc.head("number"), self.rpc("anvil_getAutomine")), (0, True))

    def test_it_starts_with_automine_and_a_base_fee_of_0_stays(self):
        rpc = self.rpc
        self.assertRegex(rpc("web3_clientVersion"), "^anvil/.*Firetower")
        for number, fees in enumerate([{"gasPrice": "0x0"}, {"maxFeePerGas": "0x0"}], 1):
            sent = rpc.pay(**fees)
            wait_until("a receipt", lambda: rpc("eth_getTransactionReceipt", sent))
            self.assertEqual(rpc.head("number"), number)
        info = rpc("anvil_nodeInfo")
        self.assertEqual(
            info["environment"], {"baseFee": "0x0", "chainId": 31337, "gasLimit": hex(30_000_000), "gasPrice": hex(10**9)})
        self.assertIsNone(info["forkConfig"]["forkUrl"])
        self.assertEqual(rpc("anvil_metadata")["snapshots"], {})
        self.assertNotIn("forkedNetwork", rpc("hardhat_metadata"))

    def test_results_are_those_of_the_tool_in_the_prefix(self):
        for method, parameters, result in [
            ("anvil_setBalance", [STRANGER, "12"], None), ("hardhat_setNonce", [STRANGER, "0x03"], True),
            ("evm_setAccountCode", [CONTRACT, "0x00"], None), ("anvil_setStorageAt", [CONTRACT, 1, "0x02"], True),
            ("anvil_impersonateAccount", [STRANGER], None), ("hardhat_stopImpersonatingAccount", [STRANGER], True),
            ("anvil_stopImpersonatingAccount", [STRANGER], None), ("anvil_mine", [], None), ("hardhat_mine", [], True),
            ("evm_mine", [], "0x0"), ("evm_setAutomine", [True], None), ("anvil_getIntervalMining", [], None),
            ("evm_setBlockGasLimit", [30_000_000], True), ("anvil_setNextBlockBaseFeePerGas", ["0x0"], None),
            ("evm_setIntervalMining", [600], None), ("anvil_getIntervalMining", [], 600),
            ("eth_getBalance", [STRANGER], "0xc"), ("eth_getTransactionCount", [STRANGER], "0x3"),
            ("eth_getStorageAt", [CONTRACT, "0x1"], f"0x{2:064x}"),
        ]:
            self.assertIs(type(found := self.rpc(method, *parameters)), type(result), method)
            self.assertEqual(found, result, method)

    def test_what_cannot_be_done_is_an_error(self):
        for method, parameters, code in [
            ("evm_setBlockGasLimit", [1], -32000), ("hardhat_mine", [2**40], -32000),
            ("anvil_setChainId", [1], -32000), ("anvil_setTime", [1], -32000), ("anvil_rollback", [1], -32602),
            ("anvil_reset", [{"forking": {"blockNumber": 1}}], -32602), ("anvil_reorg", [0, [["0x", 0]]], -32602),
            ("anvil_setIntervalMining", [2**63], -32602), ("anvil_dealERC20", [DEV0, STRANGER, 1], -32000),
            ("testnet_selectTransactions", [{"sender": DEV0}], -32602),
        ]:
            self.assertEqual(self.rpc.error_code(method, *parameters), code, method)

    def test_an_estimate_sees_the_time_of_the_next_block(self):
        rpc, opens = self.rpc, self.rpc.head("timestamp") + 50_000
        # It reverts before that time.
        rpc("anvil_setCode", CONTRACT, f"0x63{opens:08x}4210600b57005b5f5ffd")
        self.assertEqual(rpc.error_code("eth_estimateGas", {"to": CONTRACT}), 3)
        self.assertGreater(rpc("anvil_setTime", opens + 10), 40_000)
        self.assertEqual(rpc.error_code("eth_estimateGas", {"to": CONTRACT}, "latest"), 3)
        self.assertIsNone(rpc.error_code("eth_estimateGas", {"to": CONTRACT}))
        [block] = rpc("anvil_mine_detailed")
        self.assertIn(int(block["timestamp"], 16) - opens, range(9, 10 + DEADLINE))

    def test_token_balances_and_allowances_are_set(self):
        def read(selector, *accounts):
            data = selector + "".join(account[2:].zfill(64) for account in accounts)
            return int(self.rpc("eth_call", {"to": CONTRACT, "data": data}), 16)

        self.rpc("anvil_setCode", CONTRACT, TOKEN)
        self.rpc("anvil_dealERC20", DEV0, CONTRACT, 10**30)
        self.rpc("anvil_setERC20Allowance", DEV0, DEV1, CONTRACT, "0x5")
        self.assertEqual([read("0x70a08231", DEV0), read("0x70a08231", DEV1), read("0xdd62ed3e", DEV0, DEV1)], [10**30, 0, 5])
        self.assertEqual(int(self.rpc("eth_getStorageAt", CONTRACT, "0x0"), 16), 0)

    def test_a_token_slot_that_does_not_hold_the_balance_is_not_written(self):
        # Every balance is the product of slots 0 and 1, like shares at an exchange rate.
        self.rpc("anvil_setCode", CONTRACT, "0x5f54600154025f5260205ff3")
        for slot, value in enumerate([2, 3]):
            self.rpc("anvil_setStorageAt", CONTRACT, hex(slot), f"0x{value:064x}")
        self.assertEqual(self.rpc.error_code("anvil_dealERC20", DEV0, CONTRACT, 0), -32000)
        self.assertEqual(int(self.rpc("eth_call", {"to": CONTRACT}), 16), 6)

    def test_rollback_and_reorg_discard_the_latest_blocks(self):
        rpc = self.rpc
        rpc("anvil_mine", 2)
        sent = rpc("eth_sendUnsignedTransaction", {"from": STRANGER, "to": DEV0})
        wait_until("a receipt", lambda: rpc("eth_getTransactionReceipt", sent))
        rpc("anvil_reorg", 2, [])
        self.assertEqual((rpc.head("number"), rpc("eth_getTransactionReceipt", sent)), (3, None))
        rpc("anvil_rollback")
        self.assertEqual(rpc.head("number"), 2)
        rpc("anvil_setBalance", STRANGER, 1)
        rpc("anvil_mine", 2)
        rpc("anvil_rollback", 2)
        self.assertEqual((rpc.head("number"), rpc("eth_getBalance", STRANGER)), (2, "0x1"))

    def test_dropped_transactions_leave_every_pool(self):
        def holders(transaction):
            return [node.url for node in self.nodes if node("eth_getTransactionByHash", transaction)]

        rpc = self.rpc
        rpc("evm_setAutomine", False)
        kept, dropped = rpc.pay(DEV1), rpc.pay()
        self.assertEqual([rpc("anvil_dropTransaction", dropped), rpc("hardhat_dropTransaction", dropped)], [dropped, False])
        self.assertEqual(holders(dropped), [])
        # The same transaction can be sent again, and dropped by another node.
        self.assertEqual(rpc.pay(), dropped)
        self.nodes[-1]("anvil_removePoolTransactions", DEV0)
        self.assertEqual(holders(dropped), [])
        self.assertIn(rpc.url, holders(kept))
        rpc("anvil_dropAllTransactions")
        rpc("anvil_mine", 4)
        self.assertEqual(holders(kept), [])


class Up(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder(self.addCleanup) / "net"
        self.addCleanup(self.command, "reset")

    def command(self, *words):
        return subprocess.run([program_path(), *words, "--dir", self.folder], capture_output=True, text=True, timeout=2 * DEADLINE)

    def up(self, *options):
        done = self.command("up", "--base-port", "0", "--validators", "1", "--rangers", "0", *options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return Client(json.loads((self.folder / "network.json").read_text(encoding="utf-8"))["nodes"][0]["rpcUrl"])

    def test_like_hardhat_survives_a_restart(self):
        self.up("--like", "hardhat")
        self.command("down")
        rpc = self.up()
        self.assertRegex(rpc("web3_clientVersion"), "^HardhatNetwork/.*Firetower")
        self.assertEqual((rpc("eth_chainId"), len(rpc("eth_accounts")), rpc.head("number")), (hex(31337), 20, 0))
        self.assertEqual([rpc("evm_setIntervalMining", 0), rpc("hardhat_getAutomine")], [True, True])
        self.assertEqual([rpc("evm_increaseTime", 100), rpc("evm_mine")], ["100", "0"])
        later = rpc.head("timestamp") + 1_000
        self.assertEqual(rpc("evm_setNextBlockTimestamp", later), str(later))
        rpc("evm_setIntervalMining", 600_000)
        self.assertEqual(rpc("anvil_getIntervalMining"), 600)

    def test_an_idle_chain_takes_a_child_and_a_fault(self):
        self.up("--like", "anvil", "--rangers", "1")
        self.addCleanup(self.command, "reset", "--force")
        for words in [
            ("up", "--child", "shop", "--validators", "1", "--rangers", "1"), ("reset", "--child", "shop"),
            ("inject", "hidden-mint", "--wait", "30s"),
        ]:
            done = self.command(*words)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_a_default_network_keeps_its_answers_and_its_interval(self):
        rpc = self.up("--block-time", "100ms")
        self.assertRegex(rpc("web3_clientVersion"), "^Firetower/")
        self.assertEqual(rpc.error_code("eth_sendTransaction", {"from": DEV0, "to": DEV1, "gasPrice": "0x0"}), -32000)
        for _ in range(8):
            # A chain that waits for a transaction takes 10 seconds every time. A loaded machine may be slow once.
            later, start = rpc.head("timestamp") + 1_000, time.monotonic()
            self.assertIsNone(rpc("evm_setNextBlockTimestamp", later))
            wait_until("a block with that timestamp", lambda: rpc.head("timestamp") >= later)
            if time.monotonic() - start < 9:
                break
        else:
            self.fail("evm_setNextBlockTimestamp delays the next block")
        self.assertIs(rpc("evm_setAutomine", True), True)
        rpc("anvil_setIntervalMining", 600)
        self.assertEqual(rpc("council_status")["clock"]["blocks"], "every 600000 ms")
        self.command("down")
        self.assertEqual(self.command("up", "--like", "anvil").returncode, 1, "the chain id cannot change")

    def test_one_high_tip_does_not_pin_the_gas_price_of_a_default_network(self):
        rpc = self.up()
        # Timed blocks would move the transaction out of the 20 blocks that the suggestion is taken from.
        rpc("evm_setAutomine", True)
        usual, price = int(rpc("eth_gasPrice"), 16), 10**13
        # After the first transaction, each one pays what is suggested, as wallets do.
        for _ in range(5):
            receipt = rpc("eth_sendTransactionSync", {"from": DEV0, "to": STRANGER, "gasPrice": hex(price)})
            self.assertEqual(receipt["effectiveGasPrice"], hex(price))
            price = int(rpc("eth_gasPrice"), 16)
            self.assertLessEqual(price, usual)
