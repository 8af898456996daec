"""Networks, transactions and state that several groups start from."""

import itertools
from typing import Any

import firetower

from breadth.testnet import Endpoint
from breadth.trial import expect
from large_state import words
from network import Unsupported
from storage import CONTRACT, FILLER_CODE
from support.constants import DEV0, FRIEND

EMITTER = "0x" + "e2" * 20
# Emits a log whose topic is the first word of the calldata.
EMITTER_CODE = "0x5f355f5fa100"
AUTOMINE = {"like": "anvil"}
CONTRACTS = {"alloc": {CONTRACT: {"balance": "0x0", "code": FILLER_CODE}, EMITTER: {"balance": "0x0", "code": EMITTER_CODE}}}
ONE_NODE = AUTOMINE | CONTRACTS | {"council": 1, "rangers": 0}
TRANSFER = {"from": DEV0, "to": FRIEND, "value": "0x1", "gas": hex(21_000)}
LOG_GAS = 25_000
SLOTS_PER_TRANSACTION = 500
FILLER_GAS = 12_000_000
SLOT_VALUE = 7
TRANSACTIONS_PER_BLOCK = 100
FITS_CACHE = "only the small chain fits in the caches of blocks and accounts"
# Numbers for accounts and topics that no earlier row has used.
unused = itertools.count(1 << 32)


def address(number: int) -> str:
    return f"0xb7{number:038x}"


def transactions(node: Endpoint, count: int, with_logs: bool = True) -> list[list[dict[str, str]]]:
    """The parameters of eth_sendTransaction. Each pays a new account, or every second one emits a new topic instead."""
    def fields(index: int) -> dict[str, str]:
        if with_logs and index % 2:
            return {"to": EMITTER, "data": words(next(unused)), "gas": hex(LOG_GAS)}
        return TRANSFER | {"to": address(next(unused))}

    senders = itertools.cycle(node("eth_accounts"))
    return [[fields(index) | {"from": next(senders)}] for index in range(count)]


def fill_chain(node: Endpoint, count: int, per_block: int = TRANSACTIONS_PER_BLOCK, with_logs: bool = True) -> list[str]:
    """Mines so many transactions on a network with automine, and returns their hashes."""
    node("evm_setAutomine", False)
    hashes: list[str] = []
    while len(hashes) < count:
        sent = node.batch("eth_sendTransaction", transactions(node, min(per_block, count - len(hashes)), with_logs))
        node("evm_mine")
        mined = int(node("eth_getBlockTransactionCountByNumber", "latest"), 16)
        expect(mined == len(sent), f"a block has {mined} of {len(sent)} transactions")
        hashes += sent
    node("evm_setAutomine", True)
    return hashes


def storing(first: int, end: int) -> dict[str, str]:
    """A call that sets these slots of CONTRACT."""
    return {"from": DEV0, "to": CONTRACT, "data": words(first, end, SLOT_VALUE)}


def fill_storage(node: Endpoint, slots: int) -> list[dict[str, Any]]:
    """Returns the receipts, each of which has a block of its own."""
    return [
        node.transact(storing(first, min(slots, first + SLOTS_PER_TRANSACTION)) | {"gas": hex(FILLER_GAS)})
        for first in range(0, slots, SLOTS_PER_TRANSACTION)]


def set_balance(node: Endpoint) -> None:
    node("anvil_setBalance", FRIEND, hex(next(unused)))


def isolated_test(package: firetower.Network) -> None:
    try:
        with package.isolated():
            package.rpc("evm_mine")
    except firetower.FiretowerError as error:
        # The package is always this checkout's, also for a baseline.
        if any(method["name"] == "testnet_savepoint" for method in package.rpc("rpc.discover")["methods"]):
            raise
        raise Unsupported("the Python package needs testnet_savepoint") from error


def with_accounts(count: int) -> dict[str, Any]:
    """The manifest of one node whose genesis has so many further accounts."""
    return ONE_NODE | {"alloc": {address(number): "1 KLAY" for number in range(count)}}
