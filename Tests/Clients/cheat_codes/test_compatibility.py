"""Holds the program to the tables of docs/reference/compatibility.md, and tests anvil's options and each tool's own behavior."""

import json
import re
import signal
import socket
import subprocess
import time
import unittest
import urllib.request

from support import anvil_names
from support.anvil import ONE_NODE, start_anvil
from support.bytecode import REVERTER
from support.client import DEADLINE, Client, mined, wait_until
from support.constants import CONTRACT, CREATE2_DEPLOYER, DEV0, DEV1, GWEI, STRANGER
from support.paths import REPOSITORY, temporary_folder
from support.program import program_path

MANUAL = REPOSITORY / "docs/reference/compatibility.md"
# Stores 7 in slot 1, and deploys CALLER SELFDESTRUCT.
MORTAL = "60076001556133ff5f526002601ef3"


def rows(heading):
    """For each row of the table with this first heading, the words set as code in each cell."""
    [table] = re.findall(rf"^\| {heading} \|.*\n\|.*\n((?:\|.*\n)+)", MANUAL.read_text(encoding="utf-8"), re.MULTILINE)
    return [[re.findall(r"`([^`]+)`", cell) for cell in row.split("|")[1:-1]] for row in table.splitlines()]


def first_column(heading):
    return [name for row in rows(heading) for name in row[0]]


def run(*words):
    return subprocess.run([program_path(), *words], capture_output=True, text=True, timeout=DEADLINE, check=False)


def stop(process):
    process.send_signal(signal.SIGTERM)
    return process.wait(DEADLINE)


class Tables(unittest.TestCase):
    def test_every_option_is_treated_as_listed(self):
        declared = set(re.findall(r"^  (?:-\w, )?(--[\w-]+)", run("anvil", "--help").stdout, re.MULTILINE))
        mentioned = set(re.findall(r"--[\w-]+", run("anvil", "--help").stdout))
        supported = anvil_names.OPTIONS + first_column("Option that differs")
        ignored = first_column("Ignored option")
        self.assertLessEqual(set(supported), mentioned)
        own = {"--validators", "--rangers", "--like", "--offline", "--fork-cache", "--fork-as-ethereum", "--fork-allow-gas-difference", "--help", "--version"}
        self.assertLessEqual(declared - own, {option.split()[0] for option in supported + ignored})
        # The missing file stops a command line that has passed all checks of its options.
        missing = ["anvil", "--init", str(temporary_folder(self.addCleanup) / "missing.json")]
        for option in ignored:
            name, *value = option.split()
            done = run(*missing, name, *["1"][:len(value)])
            self.assertEqual((done.returncode, "missing.json" in done.stderr), (1, True), done.stderr)
        for option in first_column("Refused option"):
            done = run(*missing, option)
            self.assertEqual(done.returncode, 64, option)
            self.assertIn(f"{option} is not supported", done.stderr)

    def test_every_method_is_treated_as_listed(self):
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE)
        supported = anvil_names.METHODS
        existing = {method["name"] for method in rpc("rpc.discover")["methods"]}
        self.assertGreater(len(supported), 170)
        self.assertEqual(supported - existing, set())
        # The page of methods also has those that only explain their absence.
        with urllib.request.urlopen(f"{rpc.url}/methods", timeout=DEADLINE) as page:
            explained = set(re.findall(r"<code>([a-z]+_\w+)\(", page.read().decode())) - existing
        self.assertEqual(explained, set(first_column("Absent method")))
        for name in explained:
            self.assertEqual(rpc.error_code(name, "0x1"), -32601, name)


class StateFiles(unittest.TestCase):
    def setUp(self):
        self.file = temporary_folder(self.addCleanup) / "state.json"

    def test_accounts_height_and_time_survive_a_restart(self):
        process, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--state", self.file, "--timestamp", "1000000")
        mined(rpc, rpc.pay())
        rpc("anvil_mine", 4)
        rpc("anvil_setCode", CONTRACT, REVERTER)
        rpc("anvil_setStorageAt", CONTRACT, "0x1", f"0x{9:064x}")
        balance, timestamp = rpc("eth_getBalance", DEV0), rpc.head("timestamp")
        self.assertEqual(stop(process), 0)
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--load-state", self.file)
        found = [rpc("eth_getBalance", DEV0), rpc("eth_getTransactionCount", DEV0), rpc("eth_getCode", CONTRACT)]
        self.assertEqual(found, [balance, "0x1", REVERTER])
        self.assertEqual((int(rpc("eth_getStorageAt", CONTRACT, "0x1"), 16), rpc.head("number")), (9, 5))
        self.assertIn(rpc.head("timestamp") - timestamp, range(DEADLINE))
        now = int(time.time())
        rpc("evm_mine")
        self.assertIn(rpc.head("timestamp") - now, range(DEADLINE))

    def test_a_state_of_several_blocks_is_loaded_and_dumped_whole(self):
        storage = {f"0x{slot:064x}": f"0x{slot + 1:064x}" for slot in range(10_000)}
        account = {"nonce": 1, "balance": "0x5", "code": "0x00", "storage": storage}
        self.file.write_text("\ufeff" + json.dumps({"accounts": {CONTRACT: account}}), encoding="utf-8")
        process, _, _ = start_anvil(self.addCleanup, *ONE_NODE, "--state", self.file)
        self.assertEqual(stop(process), 0)
        self.assertEqual(json.loads(self.file.read_text(encoding="utf-8"))["accounts"][CONTRACT], account)

    def test_the_interval_saves_the_state_of_a_process_that_is_killed(self):
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--dump-state", self.file, "--state-interval", "1")
        mined(rpc, rpc.pay())
        wait_until("a dump", lambda: self.file.exists() and STRANGER in json.loads(self.file.read_bytes())["accounts"])

    def test_emptied_accounts_of_the_genesis_stay_empty(self):
        process, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--state", self.file)
        rpc("anvil_setBalance", DEV1, 0)
        rpc("anvil_setCode", CREATE2_DEPLOYER, "0x")
        rpc("evm_mine")
        self.assertEqual(stop(process), 0)
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--state", self.file)
        self.assertEqual([rpc("eth_getBalance", DEV1), rpc("eth_getCode", CREATE2_DEPLOYER)], ["0x0", "0x"])

    def test_the_dump_has_the_latest_valid_block(self):
        process, rpc, temporary = start_anvil(self.addCleanup, "--port", "0", "--dump-state", self.file)
        [folder] = temporary.glob("firetower-*")
        second = Client(rpc("testnet_network")["nodes"][1]["url"])
        self.assertEqual(run("partition", "cn1", "/", "cn2,cn3,cn4,rn1,rn2", "--dir", folder).returncode, 0)
        mined(second, second.pay())
        self.assertEqual(stop(process), 0)
        self.assertEqual(json.loads(self.file.read_bytes())["accounts"][STRANGER]["balance"], "0x1")

        process, rpc, temporary = start_anvil(self.addCleanup, "--port", "0", "--dump-state", self.file)
        [folder] = temporary.glob("firetower-*")
        done = run("inject", "hidden-mint", "--level", "S", "--node", "cn1", "--wait", "--require", "every-ranger", "--dir", folder)
        invalid = int(Client(rpc("testnet_network")["nodes"][-1]["url"])("ranger_getFaults")[-1]["height"], 16)
        self.assertEqual((done.returncode, stop(process)), (0, 0), done.stderr)
        self.assertEqual(json.loads(self.file.read_bytes())["best_block_number"], invalid - 1)

    def test_a_damaged_file_is_refused_and_kept(self):
        for text in ["", '{"accounts": {', json.dumps({"accounts": {CONTRACT: {"balance": "much"}}})]:
            self.file.write_text(text, encoding="utf-8")
            done = run("anvil", *ONE_NODE, "--state", self.file)
            self.assertEqual((done.returncode, self.file.read_text(encoding="utf-8")), (1, text))
            self.assertIn(str(self.file), done.stderr)


class Options(unittest.TestCase):
    def test_a_genesis_file_the_configuration_and_the_socket(self):
        folder = temporary_folder(self.addCleanup)
        genesis = {"config": {"chainId": 77}, "timestamp": "0x1000", "alloc": {STRANGER[2:]: {"balance": "0x9"}}}
        (folder / "genesis.json").write_text(json.dumps(genesis), encoding="utf-8")
        _, rpc, _ = start_anvil(
            self.addCleanup, *ONE_NODE, "--init", folder / "genesis.json", "--number", "100", "--slots-in-an-epoch", "3",
            "--config-out", folder / "out.json", "--ipc", folder / "ipc")
        self.assertEqual([rpc("eth_chainId"), rpc("eth_getBalance", STRANGER)], ["0x4d", "0x9"])
        rpc("anvil_mine", 7)
        tags = [int(rpc("eth_getBlockByNumber", tag, False)["number"], 16) for tag in ("latest", "safe", "finalized")]
        self.assertEqual(tags, [107, 104, 101])
        written = json.loads((folder / "out.json").read_text(encoding="utf-8"))
        self.assertEqual((written["available_accounts"][0], written["genesis_timestamp"]), (DEV0, "4096"))
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(DEADLINE)
            connection.connect(str(folder / "ipc"))
            request = json.dumps({"jsonrpc": "2.0", "id": "}", "method": "eth_chainId"}).encode()
            connection.sendall(request + request[:20])
            connection.sendall(request[20:])
            with connection.makefile() as lines:
                self.assertEqual([json.loads(lines.readline())["result"] for _ in range(2)], ["0x4d"] * 2)

    def test_the_order_of_a_block(self):
        for order, senders in [("fifo", [DEV0, DEV1]), ("fees", [DEV1, DEV0])]:
            _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--no-mining", "--order", order)
            rpc.pay(DEV0, gasPrice=hex(GWEI))
            rpc.pay(DEV1, gasPrice=hex(2 * GWEI))
            snapshot = rpc("evm_snapshot")
            for _ in range(2):
                rpc("evm_mine")
                self.assertEqual([sent["from"] for sent in rpc("eth_getBlockByNumber", "latest", True)["transactions"]], senders)
                rpc("evm_revert", snapshot)

    def test_quick_blocks_keep_to_the_clock_and_a_high_fee_raises_no_price(self):
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--allow-equal-timestamps")
        for _ in range(100):
            rpc("eth_sendTransactionSync", {"to": STRANGER, "gasPrice": hex(100 * GWEI)})
        self.assertLessEqual(rpc.head("timestamp"), time.time())
        self.assertEqual(rpc("eth_gasPrice"), hex(int(rpc("eth_baseFee"), 16) + GWEI))


class Hardforks(unittest.TestCase):
    def test_each_has_its_opcodes_and_precompiles(self):
        # TLOAD is Cancun's, the BLS addition of two points at infinity Prague's, and CLZ Osaka's.
        for name, count in [("berlin", 0), ("Shanghai", 0), ("cancun", 1), ("prague", 2), ("osaka", 3), ("amsterdam", 3)]:
            process, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--hardfork", name)
            runs = [rpc("eth_sendTransactionSync", {"data": code})["status"] == "0x1" for code in ("0x5f5c", "0x5f1e")]
            has_bls = rpc("eth_call", {"to": f"0x{0xb:040x}", "data": "0x" + "00" * 256}) != "0x"
            self.assertEqual([runs[0], has_bls, runs[1]], [index < count for index in range(3)], name)
            stop(process)

    def test_an_unsupported_one_is_refused(self):
        for name in ("frontier", "Byzantium", "petersburg", "bpo3", "bpo5", "atlantis"):
            done = run("anvil", *ONE_NODE, "--hardfork", name)
            self.assertEqual((done.returncode, name in done.stderr, "istanbul to osaka" in done.stderr), (64, True, True), done.stderr)

    def test_shanghai_destroys_storage_on_every_node_and_in_a_proof(self):
        _, rpc, temporary = start_anvil(self.addCleanup, "--port", "0", "--hardfork", "shanghai")
        [folder] = temporary.glob("firetower-*")
        nodes = [Client(node["url"]) for node in rpc("testnet_network")["nodes"]]
        deployment = {"to": CREATE2_DEPLOYER, "data": "0x" + "00" * 32 + MORTAL}
        mortal = rpc("eth_call", deployment)
        for request, code, word in [(deployment, "0x33ff", 7), ({"to": mortal}, "0x", 0), (deployment, "0x33ff", 7)]:
            receipt = rpc("eth_sendTransactionSync", request)
            for node in nodes:
                mined(node, receipt["transactionHash"])
                self.assertEqual((node("eth_getCode", mortal), int(node("eth_getStorageAt", mortal, "0x1"), 16)), (code, word))
        self.assertEqual(run("status", "--check", "--dir", folder).returncode, 0)
        rpc("evm_setAutomine", False)
        sent = rpc("eth_sendTransaction", {"to": mortal})
        wait_until("gossip", lambda: all(node("eth_getTransactionByHash", sent) for node in nodes[:4]))
        done = run("inject", "wrong-state-root", "--level", "S", "--height", "+1", "--dir", folder)
        self.assertEqual(done.returncode, 0, done.stderr)
        rpc("evm_setAutomine", True)
        for ranger in nodes[4:]:
            wait_until("a proof", lambda ranger=ranger: ranger("ranger_getFaults"))
        fault = nodes[4]("ranger_getFaults")[-1]
        proof = temporary_folder(self.addCleanup) / "proof"
        self.assertEqual(run("faults", "save", fault["id"], proof, "--bundle", "--dir", folder).returncode, 0)
        genesis = rpc("eth_getBlockByNumber", "0x0", False)["hash"]
        self.assertEqual(run("verify-fault", proof, "--genesis-hash", genesis).returncode, 0)


class LikeHardhat(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, *ONE_NODE, "--like", "hardhat")
        cls.rpc("hardhat_setCode", CONTRACT, REVERTER)

    def test_a_failed_transaction_is_mined_and_reported(self):
        error = self.rpc.answer("eth_sendTransaction", {"from": DEV0, "to": CONTRACT, "data": "0x1234abcd"})["error"]
        self.assertEqual((error["code"], error["data"]["data"]), (-32603, "0x1234abcd"))
        self.assertEqual(self.rpc("eth_getTransactionReceipt", error["data"]["txHash"])["status"], "0x0")
        last = self.rpc("debug_traceTransaction", error["data"]["txHash"])["structLogs"][-1]
        self.assertEqual((last["stack"], last["memory"]), ([f"{4:064x}", "0" * 64], ["1234abcd" + "0" * 56]))

    def test_a_request_can_ask_for_the_errors_of_geth(self):
        body = {"jsonrpc": "2.0", "id": 1, "method": "eth_call", "params": [{"to": CONTRACT}], "dialect": "geth"}
        request = urllib.request.Request(self.rpc.url, json.dumps(body).encode(), {"content-type": "application/json"})
        with urllib.request.urlopen(request, timeout=DEADLINE) as response:
            self.assertEqual(json.load(response)["error"]["code"], 3)
        self.assertEqual(self.rpc.error_code("eth_call", {"to": CONTRACT}), -32603)

    def test_automine_refuses_a_nonce_gap(self):
        self.assertEqual(self.rpc.error_code("eth_sendTransaction", {"from": DEV1, "to": DEV0, "nonce": "0x5"}), -32000)
