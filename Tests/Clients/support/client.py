"""A plain JSON-RPC client, and common queries with it. It needs only the standard library."""

import json
import time
import urllib.request

from support.constants import DEV0, STRANGER

# In seconds.
DEADLINE = 60


def wait_until(what, condition, pause=0.02):
    end = time.monotonic() + DEADLINE
    while not (answer := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not within {DEADLINE} s: {what}")
        time.sleep(pause)
    return answer


def poll_command(what, condition):
    """For a condition that starts a process, and stays true once it is. Asking without a long pause would fill a core."""
    return wait_until(what, condition, pause=0.25)


class Client:
    def __init__(self, url, token=None):
        self.url = url
        self.authorization = {"authorization": f"Bearer {token}"} if token else {}

    def post(self, content):
        request = urllib.request.Request(self.url, json.dumps(content).encode(), {"content-type": "application/json"} | self.authorization)
        with urllib.request.urlopen(request, timeout=DEADLINE) as response:
            return json.load(response)

    def answer(self, method, *parameters):
        return self.post(request(method, *parameters))

    def batch(self, calls):
        """The result or the error of each call, which is a method and its parameters."""
        answers = self.post([request(*call) | {"id": index} for index, call in enumerate(calls)])
        return [answer.get("result", answer.get("error")) for answer in answers]

    def __call__(self, method, *parameters):
        answer = self.answer(method, *parameters)
        if "result" not in answer:
            raise AssertionError(f"{method}: {answer['error']}")
        return answer["result"]

    def error_code(self, method, *parameters):
        return self.answer(method, *parameters).get("error", {}).get("code")

    def head(self, field):
        return int(self("eth_getBlockByNumber", "latest", False)[field], 16)

    def pay(self, sender=DEV0, **fields):
        return self("eth_sendTransaction", {"from": sender, "to": STRANGER, "value": "0x1", **fields})


def word(number):
    return f"0x{number:064x}"


def block(rpc, number="latest"):
    return rpc("eth_getBlockByNumber", hex(number) if isinstance(number, int) else number, False)


def mined(rpc, sent):
    wait_until("a receipt", lambda: rpc("eth_getTransactionReceipt", sent))
    return rpc("eth_getTransactionReceipt", sent)


def request(method, *parameters):
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}


def refusal(rpc, method, *parameters):
    return rpc.answer(method, *parameters)["error"]["message"]
