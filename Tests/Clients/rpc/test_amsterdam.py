"""Tests estimates, calls, traces, access lists and the program's own transactions on an Amsterdam chain."""

import json
import random
import subprocess
import unittest
import warnings

import rlp
from eth_account import Account
from eth_utils import keccak, to_bytes, to_checksum_address, to_hex
from web3 import Web3

from rpc.amsterdam_programs import FACTORY, creating, leaving, paying, random_transaction, storing
from support.client import Client, block, mined, refusal, word
from support.compiler import compile_code
from support.constants import DEV0, DEV1, GWEI, KLAY
from support.court_programs import ECHO
from support.network import Network
from support.paths import temporary_folder
from support.ports import free_port
from support.program import program_path, run

SYSTEM = "0x" + "ff" * 19 + "fe"
NEW_ACCOUNT, NEW_SLOT, EXECUTION_MAX = 183_600, 97_920, 2**24
# Uses 100,000 words of memory, which cost almost 20,000,000 gas.
EXPENSIVE = "5f6230d40052"
# Deploys 64 KiB, which needs 100,504,388 gas.
LARGEST = {"from": DEV0, "data": "0x620100006000f3"}
# In the order of their encoding. Numbers are marked with #.
HEADER_FIELDS = """parentHash sha3Uncles miner stateRoot transactionsRoot receiptsRoot logsBloom #difficulty #number #gasLimit #gasUsed
    #timestamp extraData mixHash nonce #baseFeePerGas withdrawalsRoot #blobGasUsed #excessBlobGas parentBeaconBlockRoot requestsHash
    blockAccessListHash #slotNumber"""


def address(number):
    return f"0x{0xA0000 + number:040x}"


def encoded(access_list):
    """The RLP of EIP-7928, from the JSON."""
    def changes(entries):
        return [[int(one["index"], 16), to_bytes(hexstr=one["code"]) if "code" in one else int(one["value"], 16)] for one in entries]

    return rlp.encode([
        [
            to_bytes(hexstr=account["address"]),
            [[int(slot["key"], 16), changes(slot["changes"])] for slot in account["storageChanges"]],
            [int(slot, 16) for slot in account["storageReads"]],
            *(changes(account[field]) for field in ("balanceChanges", "nonceChanges", "codeChanges")),
        ]
        for account in access_list
    ])


def events(logs):
    return [(log["address"], log["topics"], log["data"]) for log in logs]


def logs(frame):
    """The logs of a result of callTracer, in the order of execution."""
    inner = [logs(call) for call in frame.get("calls", [])] + [[]]
    own = frame.get("logs", [])
    return [log for place, part in enumerate(inner) for log in [one for one in own if int(one["position"], 16) == place] + part]


class AmsterdamCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.network = cls.enterClassContext(Network(validators=1, rangers=0, hardfork="amsterdam"))
        cls.rpc = Client(cls.network.url)

    def send(self, **fields):
        return mined(self.rpc, self.rpc("eth_sendTransaction", {"from": DEV0} | fields))

    def install(self, number, code):
        self.rpc("anvil_setCode", address(number), "0x" + code)
        return address(number)

    def succeeds(self, transaction, gas):
        answer = self.rpc.answer("eth_sendTransaction", transaction | {"gas": hex(gas)})
        if "error" in answer:
            self.assertRegex(answer["error"]["message"], "intrinsic gas|calldata costs|floor")
            return False
        return mined(self.rpc, answer["result"])["status"] == "0x1"

    def check_estimates(self, seeds):
        factory, estimates = self.install(0, FACTORY), []
        for seed in seeds:
            transaction = random_transaction(random.Random(seed), DEV0, factory)
            estimates.append(int(self.rpc("eth_estimateGas", transaction), 16))
            self.assertFalse(self.succeeds(transaction, estimates[-1] * 100 // 102), f"seed {seed}")
            self.assertTrue(self.succeeds(transaction, estimates[-1]), f"seed {seed}")
        self.assertLess(min(estimates), 21_000)
        self.assertGreater(max(estimates), EXECUTION_MAX)


class LargeWork(AmsterdamCase):
    def test_500_estimates_succeed_and_are_within_two_percent_of_the_least(self):
        self.check_estimates(range(500))

    def test_web3_deploys_and_calls_a_vyper_contract_of_more_than_24_kib(self):
        text = "".join(random.Random(0).choices("abcdefgh", k=22_000))
        source = f'count: public(uint256)\n@external\n@pure\ndef text() -> String[22000]:\n    return "{text}"\n'
        source += "@external\ndef raise_count():\n    self.count += 1\n"
        with warnings.catch_warnings(action="ignore"):  # Vyper warns about the size.
            compiled = compile_code(source, output_formats=["abi", "bytecode"])
        w3, options = Web3(Web3.HTTPProvider(self.network.url)), {"from": to_checksum_address(DEV0)}
        creation = w3.eth.contract(abi=compiled["abi"], bytecode=compiled["bytecode"]).constructor().transact(options)
        contract = w3.eth.contract(w3.eth.wait_for_transaction_receipt(creation)["contractAddress"], abi=compiled["abi"])
        self.assertGreater(len(w3.eth.get_code(contract.address)), 24 * 1024)
        w3.eth.wait_for_transaction_receipt(contract.functions.raise_count().transact(options))
        self.assertEqual(contract.functions.count().call(), 1)
        self.assertEqual(contract.functions.text().call(), text)


class Amsterdam(AmsterdamCase):
    def test_estimates_succeed_and_are_within_two_percent_of_the_least(self):
        self.check_estimates(range(20, 34))

    def test_a_transfer_is_estimated_exactly_and_the_pool_refuses_less(self):
        for recipient, value, gas in ((DEV0, 1, 12_000), (DEV1, 0, 15_000), (DEV1, 1, 21_000), (address(1), 1, 21_000 + NEW_ACCOUNT)):
            transfer = {"from": DEV0, "to": recipient, "value": hex(value)}
            self.assertEqual(int(self.rpc("eth_estimateGas", transfer), 16), gas)
            self.assertFalse(self.succeeds(transfer, gas - 1))
            self.assertEqual(int(self.send(**transfer)["gasUsed"], 16), gas)

    def test_a_klaytn_transfer_is_estimated_with_its_new_account(self):
        for recipient, gas in ((DEV1, 21_000), (address(12), 21_000 + NEW_ACCOUNT)):
            transfer = {"typeInt": 8, "from": DEV0, "to": recipient, "value": "0x1"}
            estimate = self.rpc("klay_estimateGas", transfer)
            receipt = mined(self.rpc, self.rpc("klay_sendTransaction", transfer | {"gas": estimate}))
            self.assertEqual([int(estimate, 16), receipt["gasUsed"], receipt["status"]], [gas, estimate, "0x1"])

    def test_a_call_may_execute_more_than_a_transaction(self):
        call = {"from": DEV0, "to": self.install(2, EXPENSIVE)}
        self.assertEqual(self.rpc("eth_call", call), "0x")
        self.assertIn("error", self.rpc.answer("eth_estimateGas", call))
        for is_validated, status in ((False, "0x1"), (True, "0x0")):
            calls = [call | {"maxFeePerGas": hex(100 * GWEI), "gas": hex(30_000_000)}]
            [simulated] = self.rpc("eth_simulateV1", {"blockStateCalls": [{"calls": calls}], "validation": is_validated})
            self.assertEqual(simulated["calls"][0]["status"], status)

    def test_a_simulated_block_has_the_gas_and_the_logs_of_a_real_one(self):
        call = {"from": DEV0, "to": self.install(3, storing(0) + paying(address(4))), "value": "0x2"}
        [simulated] = self.rpc("eth_simulateV1", {"blockStateCalls": [{"calls": [call]}], "traceTransfers": True})
        [empty] = self.rpc("eth_simulateV1", {"blockStateCalls": [{}]})
        listed = self.rpc("eth_createAccessList", call)
        receipt = self.send(**call)
        real = block(self.rpc, receipt["blockNumber"])
        self.assertEqual([log["address"] for log in receipt["logs"]], [SYSTEM, SYSTEM])
        self.assertEqual(events(simulated["calls"][0]["logs"]), events(receipt["logs"]))
        self.assertEqual(int(real["gasUsed"], 16), NEW_ACCOUNT + NEW_SLOT)
        for field in ("gasUsed", "receiptsRoot", "logsBloom", "slotNumber"):
            self.assertEqual(simulated[field], real[field], field)
        self.assertNotEqual(simulated["blockAccessListHash"], empty["blockAccessListHash"])
        self.assertEqual({entry["address"] for entry in listed["accessList"]}, {address(3), address(4)})
        fees = self.rpc("ots_getBlockDetails", int(real["number"], 16))["totalFees"]
        self.assertEqual(int(fees, 16), int(receipt["gasUsed"], 16) * int(receipt["effectiveGasPrice"], 16))

    def test_an_opcode_trace_names_the_new_opcodes_and_shows_state_gas(self):
        code = "5f" * 17 + "4b" + "e680" + "e780" + "e88e" + storing(0) + storing(0, 0) + storing(1) + paying(address(6))
        call = {"from": DEV0, "to": self.install(5, code), "value": "0x1"}
        self.assertEqual(self.rpc("debug_traceCall", call, "latest")["stateGasUsed"], NEW_SLOT + NEW_ACCOUNT)
        sent = self.send(**call, gas=hex(EXECUTION_MAX + 1_000_000))
        trace = self.rpc("debug_traceTransaction", sent["transactionHash"])
        steps, names = trace["structLogs"], ["SLOTNUM", "DUPN", "SWAPN", "EXCHANGE"]
        self.assertEqual([step["op"] for step in steps[17:21]], names)
        self.assertEqual(
            [(step["op"], step["stateGasCost"]) for step in steps if "stateGasCost" in step],
            [("SSTORE", NEW_SLOT), ("SSTORE", -NEW_SLOT), ("SSTORE", NEW_SLOT), ("CALL", NEW_ACCOUNT)],
        )
        self.assertEqual([steps[0]["stateGasReservoir"], steps[-1]["stateGasReservoir"]], [1_000_000, 1_000_000 - NEW_SLOT - NEW_ACCOUNT])
        self.assertEqual(trace["executionGasUsed"] + trace["stateGasUsed"] - trace["gasRefund"], int(sent["gasUsed"], 16))
        replay = self.rpc("trace_replayTransaction", sent["transactionHash"], ["vmTrace"])
        self.assertEqual([step["op"] for step in replay["vmTrace"]["ops"][17:21]], names)
        totals = self.rpc("trace_transactionOpcodeGas", sent["transactionHash"])["opcodeGas"]
        self.assertLessEqual(set(names), {row["opcode"] for row in totals})

    def test_a_call_trace_has_each_transfer_log_of_the_receipt(self):
        reverting = self.install(7, "5f5ffd")
        # The payment to `reverting` leaves no log, and SELFDESTRUCT leaves one.
        code = paying(address(9)) + f"5f5f5f5f600173{reverting[2:]}5af1" + "33ff"
        receipt = self.send(to=self.install(8, code), value="0x9")
        trace = self.rpc("debug_traceTransaction", receipt["transactionHash"], {"tracer": "callTracer", "tracerConfig": {"withLog": True}})
        self.assertEqual([int(log["data"], 16) for log in receipt["logs"]], [9, 1, 8])
        self.assertEqual(events(logs(trace)), events(receipt["logs"]))
        printed = self.network.json("trace", receipt["transactionHash"])
        self.assertEqual(json.dumps(printed).lower().count(SYSTEM), 3)

    def test_a_call_trace_has_the_events_and_transfers_of_a_native_contract(self):
        found = next(contract for contract in self.rpc("council_contracts") if contract["name"] == "Court")
        court, owner = Web3().eth.contract(abi=found["abi"]), to_checksum_address(DEV0)

        def traced(function, *arguments, **fields):
            receipt = self.send(to=found["address"], data=court.encode_abi(function, arguments), **fields)
            trace = self.rpc("debug_traceTransaction", receipt["transactionHash"], {"tracer": "callTracer", "tracerConfig": {"withLog": True}})
            self.assertEqual(events(logs(trace)), events(receipt["logs"]))
            return receipt["logs"]

        program = traced("deploy", 1, ECHO)[0]["topics"][1]
        traced("claim", program, b"hi", 5, 0, b"no", [], 8, owner, value=hex(KLAY))
        self.rpc("anvil_mine", "0x9", "0xa")
        self.assertEqual({log["address"] for log in traced("finalize", 1)}, {SYSTEM, found["address"].lower()})

    def test_the_access_list_of_each_block_hashes_to_its_header(self):
        self.send(data="0x" + storing(0) + "600154" + paying(address(10)) + creating(leaving(5)) + leaving(9), value="0x1")
        latest = block(self.rpc)
        self.rpc("anvil_mine", "0x100")
        for number in (0, 1, int(latest["number"], 16), int(latest["number"], 16) + 100, "latest"):
            header = block(self.rpc, number)
            listed = self.rpc("eth_getBlockAccessList", header["number"])
            self.assertEqual(to_hex(keccak(encoded(listed))), header["blockAccessListHash"], number)
            self.assertEqual(self.rpc("eth_getBlockAccessListByBlockHash", header["hash"]), listed)
            self.assertEqual(self.rpc("eth_getBlockAccessListRaw", header["hash"]), to_hex(encoded(listed)))
        for missing in ("pending", "0xffffff", word(1)):
            self.assertIsNone(self.rpc("eth_getBlockAccessList", missing))

    def test_fund_and_load_pay_for_the_accounts_and_slots_that_they_create(self):
        self.network.run("fund", address(11), "3")
        self.assertEqual(int(self.rpc("eth_getBalance", address(11), "latest"), 16), 3 * KLAY)
        first = self.rpc.head("number") + 1
        for options in (["--recipients", 4], ["--kind", "erc20"]):
            self.network.run("load", *options, "--tps", 20, "--duration", "200ms", "--senders", 2)
        receipts = [one for number in range(first, self.rpc.head("number") + 1) for one in self.rpc("eth_getBlockReceipts", hex(number))]
        self.assertEqual({receipt["status"] for receipt in receipts}, {"0x1"})


class GasLimits(unittest.TestCase):
    def start(self, **manifest):
        network = self.enterContext(Network(validators=1, rangers=0, hardfork="amsterdam", **manifest))
        return network, Client(network.url)

    def test_calls_estimates_and_default_gas_follow_a_raised_block_gas_limit(self):
        _, rpc = self.start(like="anvil")
        self.assertIn("error", rpc.answer("eth_estimateGas", LARGEST))
        rpc("anvil_setBlockGasLimit", hex(120_000_000))
        self.assertGreaterEqual(int(rpc("eth_estimateGas", LARGEST), 16), 100_504_388)
        self.assertEqual(mined(rpc, rpc("eth_sendTransaction", LARGEST))["status"], "0x1")
        self.assertEqual(len(rpc("eth_call", LARGEST, "latest")), 2 + 2 * 65_536)
        self.assertIn("error", rpc.answer("eth_call", LARGEST, "0x0"))
        [simulated] = rpc("eth_simulateV1", {"blockStateCalls": [{"calls": [LARGEST | {"gas": hex(110_000_000)}]}]})
        self.assertEqual(simulated["calls"][0]["status"], "0x1")

    def test_an_estimate_follows_a_vote_before_the_next_block(self):
        network, rpc = self.start()
        network.run("vote", "block.gaslimit", 120_000_000)
        self.assertEqual(block(rpc, "pending")["gasLimit"], hex(120_000_000))
        self.assertGreaterEqual(int(rpc("eth_estimateGas", LARGEST), 16), 100_504_388)

    def test_a_configured_cap_stays(self):
        _, rpc = self.start(gasLimit=120_000_000, limits={"callGasMax": 70_000_000})
        self.assertIn("70000000", refusal(rpc, "eth_estimateGas", LARGEST))

    def test_a_deployment_that_fits_no_block_fails_and_names_the_limit(self):
        network, _ = self.start(gasLimit=8_000_000)
        done = run("reserve", "up", "--dir", network.folder, check=False)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("8,000,000", done.stderr)

    def test_calldata_above_the_execution_cap_is_refused_with_that_cap(self):
        _, rpc = self.start(like="anvil")
        call = {"from": DEV0, "to": DEV1, "data": "0x" + "01" * 270_000}
        self.assertIn(f"capped at {EXECUTION_MAX}", refusal(rpc, "eth_sendTransaction", call | {"gas": hex(30_000_000)}))
        short = call | {"data": "0x" + "01" * 1000, "gas": hex(50_000)}
        self.assertNotIn("capped", refusal(rpc, "eth_sendTransaction", short))


class ImportedAmsterdam(unittest.TestCase):
    SENDER = Account.from_key(word(78))
    # The request contracts of EIP-7002, EIP-7251 and EIP-8282, which every block calls.
    REQUEST_CONTRACTS = (
        "0x00000961ef480eb55e80d19ad83579a64c007002", "0x0000bbddc7ce488642fb579f8b00f3a590007251",
        "0x0000bff46984e3725691fa540a8c7589300d8282", "0x000064d678505ad48f8ccb093bc65613800e8282",
    )

    def imported(self, blocks):
        forks = "homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london"
        config = {f"{name}Block": 0 for name in forks.split()} | {"chainId": 7, "terminalTotalDifficulty": 0}
        config |= {f"{name}Time": 0 for name in ("shanghai", "cancun", "prague", "osaka", "bpo1", "bpo2", "amsterdam")}
        alloc = {contract: {"balance": "0x0", "code": "0x00"} for contract in self.REQUEST_CONTRACTS}
        alloc[self.SENDER.address] = {"balance": hex(KLAY)}
        folder = temporary_folder(self.addCleanup)
        (folder / "genesis.json").write_text(json.dumps({"config": config, "alloc": alloc, "gasLimit": hex(60_000_000), "difficulty": "0x0"}))
        (folder / "chain.rlp").write_bytes(b"".join(blocks))
        endpoint = f"127.0.0.1:{free_port()}"
        words = ["import", "chain.rlp", "--genesis", "genesis.json", "--trust-seals", "--listen", endpoint]
        process = subprocess.Popen([program_path(), *words], cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        lines = []
        for line in process.stdout:
            lines.append(line)
            if "serving JSON-RPC" in line:
                return Client(f"http://{endpoint}")
        raise AssertionError("".join(lines))

    def test_a_built_block_equals_its_simulation_and_serves_its_access_list_after_an_import(self):
        rpc = self.imported([])
        self.assertLessEqual(set(self.REQUEST_CONTRACTS), set(rpc("eth_config")["current"]["systemContracts"].values()))
        fields = {"chainId": 7, "nonce": 0, "to": to_checksum_address(address(1)), "value": 1, "maxFeePerGas": GWEI, "maxPriorityFeePerGas": 1}
        too_cheap = self.SENDER.sign_transaction(fields | {"gas": 20_999})
        self.assertIn("intrinsic gas", refusal(rpc, "eth_sendRawTransaction", to_hex(too_cheap.raw_transaction)))
        envelope = to_hex(self.SENDER.sign_transaction(fields | {"gas": 300_000}).raw_transaction)
        attributes = {"timestamp": "0xc", "prevRandao": word(0), "suggestedFeeRecipient": DEV1, "withdrawals": [], "slotNumber": "0x1"}
        payload = rpc("testing_buildBlockV1", block(rpc)["hash"], attributes, [envelope])["executionPayload"]
        call = {name: hex(value) if isinstance(value, int) else value for name, value in fields.items()}
        request = {"calls": [call | {"from": self.SENDER.address, "gas": hex(300_000)}], "blockOverrides": {"feeRecipient": DEV1}}
        [simulated] = rpc("eth_simulateV1", {"blockStateCalls": [request], "validation": True})
        self.assertEqual(simulated["blockAccessListHash"], to_hex(keccak(hexstr=payload["blockAccessList"])))
        self.assertEqual([simulated["slotNumber"], simulated["gasUsed"]], ["0x1", hex(NEW_ACCOUNT)])

        # Only its signature sets the real transaction apart from the simulated one.
        only_leaf = [b"\x20" + rlp.encode(0), to_bytes(hexstr=envelope)]
        header = simulated | {"transactionsRoot": to_hex(keccak(rlp.encode(only_leaf)))}
        values = [int(header[name[1:]], 16) if name[0] == "#" else to_bytes(hexstr=header[name]) for name in HEADER_FIELDS.split()]
        rpc = self.imported([rlp.encode([values, [to_bytes(hexstr=envelope)], [], []])])
        self.assertEqual(block(rpc)["hash"], payload["blockHash"])
        self.assertEqual(to_hex(encoded(rpc("eth_getBlockAccessList", "latest"))), payload["blockAccessList"])
