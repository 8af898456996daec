"""Tests requests of a legal size whose shape could make them cost far more time or memory than their size suggests."""

import gzip
import json
import unittest
import urllib.request

from support.anvil import ONE_NODE, start_anvil
from support.client import DEADLINE, refusal, request
from support.constants import DEV0, GWEI, STRANGER


class Requests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, *ONE_NODE)

    def post(self, method, argument):
        body = f'{{"jsonrpc":"2.0","id":1,"method":"{method}","params":[{argument}]}}'.encode()
        message = urllib.request.Request(self.rpc.url, body, {"content-type": "application/json"})
        with urllib.request.urlopen(message, timeout=DEADLINE) as response:
            return json.load(response)

    def test_the_values_of_a_request_and_of_its_dump_have_a_memory_limit(self):
        nested = '{"":' * 50 + "0" + "}" * 50 + ","
        self.assertEqual(self.post("eth_call", f"[{nested * 7_000}0]")["error"]["code"], -32600)
        dump = gzip.compress(f'{{"accounts":{{}},"other":[{nested * 53_000}0]}}'.encode(), 1)
        self.assertIn("treeBytesMax", refusal(self.rpc, "anvil_loadState", "0x" + dump.hex()))

    def test_a_stack_of_combining_marks_is_refused(self):
        self.assertEqual(self.rpc.error_code("a" + "\u0301\u0316" * 50, DEV0), -32600)

    def test_typed_data_cannot_multiply_its_values(self):
        name = "a" * 1_000
        types = {"EIP712Domain": [], "A": [{"name": name, "type": "A"}] * 20}
        # Each level multiplies the searches through the innermost object.
        message = {name: {name: {str(key): 0 for key in range(10)}}}
        data = {"types": types, "primaryType": "A", "message": message}
        self.assertIn("typedDataBytesMax", refusal(self.rpc, "eth_signTypedData_v4", DEV0, data))

    def test_repeated_keys_and_long_paths_do_not_time_out(self):
        self.assertEqual(self.post("eth_call", "{" + '"data":"",' * 150_000 + f'"to":"{DEV0}"}}').get("result"), "0x")
        self.assertEqual(self.rpc.error_code("council_relay", "a/" * 100_000, request("eth_chainId")), -32602)

    def test_calls_are_counted_before_they_are_decoded(self):
        invalid = [0] * 5_001
        for method, argument in [
            ("eth_simulateV1", {"blockStateCalls": invalid}), ("eth_simulateV1", {"blockStateCalls": [{"calls": invalid}]}),
            ("eth_callMany", [{"transactions": invalid}]),
        ]:
            self.assertEqual(self.rpc.error_code(method, argument), -38026)

    def test_a_simulated_withdrawal_is_paid(self):
        withdrawal = {"index": "0x0", "validatorIndex": "0x0", "address": STRANGER, "amount": "0x2"}
        returns_balance = {"data": f"0x73{STRANGER[2:]}315f52595ff3"}
        blocks = [{"blockOverrides": {"withdrawals": [withdrawal]}}, {"calls": [returns_balance]}]
        [call] = self.rpc("eth_simulateV1", {"blockStateCalls": blocks})[1]["calls"]
        self.assertEqual(int(call["returnData"], 16), 2 * GWEI)
