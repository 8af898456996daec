"""Small contracts and a shared node for the tests of anvil's tracing methods."""

import itertools
import unittest

from support.anvil import ONE_NODE, start_anvil
from support.client import Client, mined
from support.constants import DEV0

UNKNOWN = "0x" + "00" * 32
CALL, DELEGATECALL, STATICCALL = "f1", "f4", "fa"
# Stores the first word of its input in slot 0, emits a log, and returns the old word. It reverts if the new word is 0.
REGISTER = "0x5f545f525f35805f555f5fa06012575f5ffd5b60205ff3"
# ORIGIN SELFDESTRUCT.
DESTRUCTOR = "0x32ff"
_addresses = itertools.count(0xA0000)


def new_address() -> str:
    return f"0x{next(_addresses):040x}"


def calling(target: str, opcode: str = CALL, value: int = 0) -> str:
    """Code that passes its input to `target`, and ignores the result."""
    return "365f5f37" + "5f5f365f" + (f"60{value:02x}" if opcode == CALL else "") + f"73{target[2:]}5a{opcode}50"


def deploying(code: str) -> str:
    """Init code that returns `code`, under any hardfork."""
    return f"0x60{len(code) // 2 - 1:02x}8060093d393df3{code[2:]}"


def start(add_cleanup, *options: str) -> Client:
    return start_anvil(add_cleanup, *ONE_NODE, *options)[1]


def send(rpc: Client, **fields) -> dict:
    """Returns the receipt."""
    return mined(rpc, rpc("eth_sendTransaction", {"from": DEV0, "gas": hex(500_000), **fields}))


def deploy(rpc: Client, code: str, **fields) -> str:
    return send(rpc, data=deploying(code), **fields)["contractAddress"]


class SharedNode(unittest.TestCase):
    rpc: Client

    @classmethod
    def setUpClass(cls):
        cls.rpc = start(cls.addClassCleanup)

    def install(self, *parts: str) -> str:
        address = new_address()
        self.rpc("anvil_setCode", address, "0x" + "".join(parts).removeprefix("0x"))
        return address

    def send(self, **fields) -> str:
        return send(self.rpc, **fields)["transactionHash"]

    def mine_together(self, *transactions: dict) -> list[dict]:
        """Returns the receipts."""
        self.rpc("evm_setAutomine", False)
        try:
            hashes = [self.rpc("eth_sendTransaction", {"from": DEV0, "gas": hex(500_000), **one}) for one in transactions]
            self.rpc("evm_mine")
        finally:
            self.rpc("evm_setAutomine", True)
        receipts = [mined(self.rpc, sent) for sent in hashes]
        self.assertEqual([int(receipt["transactionIndex"], 16) for receipt in receipts], list(range(len(hashes))))
        return receipts

    def assert_error(self, code: int, text: str, *request) -> None:
        error = self.rpc.answer(*request).get("error", {})
        self.assertEqual(error.get("code"), code, (request[0], error))
        self.assertIn(text, error["message"])
