"""Tests console.log, `firetower trace` and web3.py's `tracing` module on a network of its own."""

import json
import queue
import shutil
import threading

from eth_utils import keccak, to_checksum_address
from web3.exceptions import ContractLogicError

from nodes import DEADLINE
from support.bridge_case import USAGE, Networks
from support.vyper_contracts import compiled

SHOP = """
from ethereum.ercs import IERC20

event Paid:
    amount: uint256

@external
def pay(token: IERC20, amount: uint256):
    print("paying", amount)
    extcall token.transfer(msg.sender, amount)
    log Paid(amount=amount)

@external
@view
def say(text: String[40]):
    print("<%s>", text, hardhat_compat=True)

@external
def chatter():
    for number: uint256 in range(1001):
        print(number, hardhat_compat=True)
"""
# Calls itself with all its gas.
RECURSION = "0x5f5f5f5f5f305af100"


class Traces(Networks):
    def setUp(self):
        self.shop = self.deploy(self.parent, SHOP)

    def send(self, call, gas=500_000):
        return self.parent.receipt(call.transact({"from": self.owner, "gas": gas}))

    def logged(self, text, node="cn1"):
        """The lines of a node's log with `text`, once there is one."""
        def lines():
            log = (self.directory / ".testnet" / node / "log").read_text(encoding="utf-8")
            return [line for line in log.split("\n") if text in line]

        return self.parent.wait(f"{node} logs {text}", lines)

    def pay(self, amount):
        """The shop has 10 tokens."""
        token = self.token()
        self.transact(self.parent, token.functions.transfer(self.shop.address, 10))
        return token, self.send(self.shop.functions.pay(token.address, amount))["transactionHash"].to_0x_hex()

    def test_console_lines_of_reverted_transactions_and_calls(self):
        token, sent = self.pay(11)
        for node in ("cn1", "rn1"):
            self.assertEqual(len(self.logged(f"{sent}]: paying 11", node)), 1)
        with self.assertRaises(ContractLogicError):
            self.shop.functions.pay(token.address, 12).call()
        self.shop.functions.say("a\n\x1b[2J").call()
        self.logged("[eth_call]: paying 12")
        self.logged(r"[eth_call]: <a\n\u{1B}[2J>")

    def test_watch_shows_each_line_once(self):
        watch, lines = self.start("watch"), queue.Queue()
        reader = threading.Thread(target=lambda: [lines.put(line) for line in watch.stdout])
        reader.start()
        for cleanup in (watch.communicate, reader.join, watch.terminate):
            self.addCleanup(cleanup)
        seen = [lines.get(timeout=DEADLINE)]
        self.send(self.shop.functions.say("watch-sent"))
        self.logged("<watch-sent>", "rn1")
        for text in ("watch-called", "watch-last"):
            self.shop.functions.say(text).call()
            while text not in seen[-1]:
                seen.append(lines.get(timeout=DEADLINE))
        shown = sorted(line.split()[-1] for line in seen if "<watch-" in line)
        self.assertEqual(shown, ["<watch-called>", "<watch-last>", "<watch-sent>"])

    def test_lines_survive_a_rollback_and_are_not_repeated_by_a_restart(self):
        snapshot = self.parent.ask("evm_snapshot")
        self.send(self.shop.functions.say("discarded"))
        self.assertTrue(self.parent.ask("evm_revert", snapshot))
        self.send(self.shop.functions.say("kept"))
        self.logged("<kept>")
        self.firetower("kill", "cn1")
        self.firetower("start", "cn1")
        self.send(self.shop.functions.say("restarted"))
        self.assertEqual([len(self.logged(text)) for text in ("<restarted>", "<kept>", "<discarded>")], [1, 1, 1])

    def test_a_block_logs_a_limited_number_of_lines(self):
        since = self.parent.ask("debug_getConsoleLogs")["next"]
        receipt = self.send(self.shop.functions.chatter(), 3_000_000)
        lines = self.parent.wait("lines", lambda: [
            line["message"] for line in self.parent.ask("debug_getConsoleLogs", since)["lines"]
            if line["address"] == self.shop.address.lower()])
        self.assertEqual(lines, [str(number) for number in range(1000)])
        self.logged(f"console.log of block {receipt['blockNumber']} ")

    def test_trace_decodes_with_artifacts(self):
        token, sent = self.pay(7)
        artifacts = self.directory / "out" / "Shop.vy"
        artifacts.mkdir(parents=True)
        text = json.dumps({"abi": compiled(SHOP)["abi"]}, indent=1).replace("\n", "\r\n")
        (artifacts / "Shop.json").write_bytes(text.encode("utf-8-sig"))
        (artifacts / "Shop.dbg.json").write_text('{"buildInfo": ""}')
        (artifacts / "broken.json").write_text("{")
        output, errors = self.firetower("trace", sent, "--abi", "out", "--json")
        self.assertIn("broken.json", errors)
        call = json.loads(output)["call"]
        self.assertEqual([one["value"] for one in call["function"]["arguments"]], [token.address, "7"])
        message, transfer, event = call["steps"]
        self.assertEqual((message["message"], transfer["function"]["name"]), ("paying 7", "transfer"))
        self.assertEqual([step["event"]["name"] for step in (transfer["steps"][0], event)], ["Transfer", "Paid"])
        self.assertIn(f"{token.address}::transfer(to: {self.owner}, value: 7)", self.firetower("trace", sent)[0])
        for path in ("out/Shop.vy/Shop.dbg.json", "out/Shop.vy/broken.json", "absent"):
            self.assertIn(path, self.firetower("trace", sent, "--abi", path, code=1)[1])
        self.firetower("trace", "0x" + "00" * 32, code=1)
        self.firetower("trace", "0x12", code=USAGE)

    def test_trace_names_a_contract_after_the_artifact_with_its_code(self):
        token, sent = self.pay(7)
        code = self.parent.ask("eth_getCode", self.shop.address, "latest")
        (artifacts := self.directory / "artifacts").mkdir()
        self.addCleanup(shutil.rmtree, artifacts)
        # The zeros stand for an immutable value.
        for name, runtime in (("Till", code[:20] + "00" * 32 + code[84:]), ("Other", "0xfe" + code[4:]), ("Interface", "0x")):
            (artifacts / f"{name}.json").write_text(json.dumps({"abi": self.shop.abi, "deployedBytecode": {"object": runtime}}))
        output = self.firetower("trace", sent)[0]
        self.assertIn("Till::pay(", output)
        self.assertIn(f"{token.address}::transfer(", output)

    def test_trace_shows_reverts_and_deep_calls(self):
        result = json.loads(self.firetower("trace", self.pay(11)[1], "--json")[0])
        self.assertEqual((result["success"], result["call"]["revert"]["name"]), (False, "Error"))
        self.parent.ask("anvil_setCode", self.shop.address, RECURSION)
        sent = self.send(self.shop.functions.chatter(), 16_000_000)["transactionHash"].to_0x_hex()
        calls = len(self.parent.web3.tracing.trace_transaction(sent))
        self.assertGreater(calls, 400)
        self.assertEqual(self.firetower("trace", sent)[0].count("←"), calls)
        self.assertEqual(self.firetower("trace", sent, "--json")[0].count('"steps"'), calls)

    def test_trace_knows_native_contracts(self):
        [council] = [one for one in self.parent.ask("council_contracts") if one["name"] == "Council"]
        validator = json.loads((self.directory / ".testnet/network.json").read_text())["nodes"][0]
        address, voter = (to_checksum_address(validator[key]) for key in ("address", "rewardAddress"))
        self.parent.ask("anvil_impersonateAccount", voter)
        self.firetower("fund", voter, 1)
        contract = self.parent.eth.contract(to_checksum_address(council["address"]), abi=council["abi"])
        receipt = self.parent.receipt(contract.functions.setVoter(address, voter).transact({"from": voter}))
        call = json.loads(self.firetower("trace", receipt["transactionHash"].to_0x_hex(), "--json")[0])["call"]
        self.assertEqual(
            (call["contract"], call["function"]["name"], [step["event"]["name"] for step in call["steps"]]),
            ("Council", "setVoter", ["VoterSet"]))

    def test_web3_reads_the_trace_methods(self):
        token, sent = self.pay(7)
        tracing, receipt = self.parent.web3.tracing, self.parent.receipt(sent)
        height, calls = receipt["blockNumber"], tracing.trace_transaction(sent)
        self.assertEqual([call["traceAddress"] for call in calls], [[], [0], [1]])
        self.assertEqual((calls[2]["action"]["to"], calls[2]["result"]["output"][-1]), (token.address, 1))
        self.assertEqual(tracing.trace_block(height), calls)
        self.assertEqual(tracing.trace_filter({"fromBlock": height, "toAddress": [token.address]}), calls[2:])
        replay = tracing.trace_replay_transaction(sent, ["trace", "stateDiff"])
        self.assertEqual(tracing.trace_replay_block_transactions(height, ["trace", "stateDiff"]), [replay])
        balance = replay["stateDiff"][self.owner.lower()]["balance"]["*"]
        self.assertEqual(
            [int(balance[side], 16) for side in ("from", "to")],
            [self.parent.eth.get_balance(self.owner, block) for block in (height - 1, height)])
        supply = tracing.trace_call({"to": token.address, "data": keccak(text="totalSupply()")[:4]})
        self.assertEqual(int.from_bytes(supply["output"], "big"), token.functions.totalSupply().call())
