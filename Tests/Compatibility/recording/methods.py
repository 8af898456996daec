"""Calls the methods that rpc.discover lists, with arguments that are chosen by the parameters' names."""

import copy
import json
import re
from collections.abc import Iterator
from typing import Any

from support.constants import CONTRACT, DEV0, DEV1, STRANGER

from .recorder import Recorder

OURS: str = r"(council|ranger|testnet|economy|governance|istanbul|subbridge|shard|channel|plasma|gateway)_"
# These change something, wait, or need a WebSocket, so the sections call them one by one.
ACTIVE: str = (
    r"(anvil|evm|tenderly)_(?!get|metadata|nodeInfo|dumpState)|.*(_send|_resend|subscribe|_set|_follow|Filter)|rpc\."
    r"|debug_clear|governance_vote$|istanbul_(propose|discard)|gateway_(reorg|feeSpike)"
    r"|testnet_(callOff|command|drill|drop|goOn|inject$|propose|repeat)"
)
HASH: str = "0x" + "ab" * 32
TRANSFER: dict[str, str] = {"from": DEV0, "to": DEV1, "value": "0x1"}
CUSTOM_FAULT: dict[str, Any] = {"name": "extra-gas", "level": "proposal", "header": {"gasUsed": "+1"}}
TYPED_DATA: dict[str, Any] = {
    "types": {"EIP712Domain": [{"name": "name", "type": "string"}], "Note": [{"name": "n", "type": "uint256"}]},
    "primaryType": "Note",
    "domain": {"name": "test"},
    "message": {"n": 1},
}
# The first pattern that is found in "METHOD PARAMETER SCHEMA" gives the argument. The default is "0x1".
ARGUMENTS: dict[str, Any] = {
    r"(Block(?!ing)|Header|AtHash).* hash ": "$blockHash",
    r" hash ": "$transaction",
    r"Fault id ": "$fault",
    r" token ": CONTRACT,
    r"^(anvil|evm|tenderly).*/Address": STRANGER,
    r"/Address": DEV0,
    r"/Hash": HASH,
    r"boolean": True,
    r"eth_signTransaction ": TRANSFER | {"gas": "0x5208", "gasPrice": "0xffffffff", "nonce": "0x0"},
    r"TransactionObject": TRANSFER,
    r"Overrides | (options|conditions) ": {},
    r" (index|start|round|page|epoch|fromHeight|since|after) .*Quantity": "0x0",
    r" limit ": "0x10",
    r"(eth|trace)_.* filter ": {"fromBlock": "0x1", "toBlock": "0x2"},
    r" filter ": {"from": DEV0},
    r" percentiles ": [50],
    r" keys ": ["0x0"],
    r" requests ": {DEV0: ["0x0"]},
    r" traceTypes ": ["trace", "stateDiff"],
    r" (traceAddress|transactions|links|cheatCodes) ": [],
    r" payload ": {"blockStateCalls": [{"calls": [TRANSFER]}]},
    r"TypedData.* data ": TYPED_DATA,
    r" kind ": "block",
    r" request ": {"targets": []},
    r"dumpState cursor ": None,
    r" accounts ": [STRANGER],
    r" fault |proposeBlock block": CUSTOM_FAULT,
    r" wallet ": "alice",
    r" coin ": "$coin",
    r"testnet_wait timeout": 20000,
    r"encodeAccountKey": {"keyType": 1, "key": {}},
    r"traceBlock block": "$rawBlock",
    r"FeePayer": TRANSFER | {"typeInt": 9, "feePayer": DEV1, "gas": "0x20000"},
    r" signature ": "$signature",
    r" transaction ": "$raw",
    r"/Bytes": "0x01c0",
}


def arguments(method: dict[str, Any]) -> list[Any]:
    # The fields of an object's schema are left out, so that describing them does not change the requests.
    texts = [
        f"{method['name']} {each['name']} {[each['schema'].get(key) for key in ('$ref', 'type', 'anyOf')]}"
        for each in method["params"]
    ]
    return [next((value for key, value in ARGUMENTS.items() if re.search(key, text)), "0x1") for text in texts]


def transact(r: Recorder, node: str = "cn1") -> None:
    """Mines a transfer and a creation with a log and a storage write, and defines the variables of ARGUMENTS."""
    for transaction in (TRANSFER, {"from": DEV0, "data": "0x60015f55600760205fa160015ff3"}):
        r.variables["transaction"] = r.call(node, "eth_sendTransaction", transaction)
        r.until("a receipt", lambda: r.ask(node, "eth_getTransactionReceipt", "$transaction"))
    r.variables |= {
        "blockHash": r.ask(node, "eth_getTransactionReceipt", "$transaction")["blockHash"],
        "raw": r.ask(node, "eth_getRawTransactionByHash", "$transaction"),
        "rawBlock": r.ask(node, "debug_getRawBlock", "0x1"),
        "signature": r.ask(node, "klay_sign", DEV0, "0x01c0"),
        "fault": HASH,
    }
    r.run("wait")


def read_all(r: Recorder, node: str, pattern: str = OURS, listed_by: str = "") -> None:
    """Calls each passive method without and with its optional arguments."""
    for name, method in sorted(r.methods(listed_by or node).items()):
        if re.match(pattern, name) and not re.match(ACTIVE, name):
            good = arguments(method)
            for count in sorted({sum(bool(each.get("required")) for each in method["params"]), len(good)}):
                r.call(node, name, *good[:count])


def misuse_all(r: Recorder, node: str, pattern: str, listed_by: str = "") -> None:
    """Calls each method with too few, too many and wrong arguments, and keeps its declaration."""
    for name, method in sorted(r.methods(listed_by or node).items()):
        if not re.match(pattern, name):
            continue
        parameters = [[each["name"], each.get("required"), each.get("description")] for each in method["params"]]
        r.keep(f"{node} declaration of {name}", result={"summary": method.get("summary"), "parameters": parameters})
        good, is_active = arguments(method), re.match(ACTIVE + "|.*_wait", name)
        r.call(node, name, *good, 1, 1)
        for index, parameter in enumerate(method["params"]):
            wrong = ["nonsense", 1.5, [1]] + ([] if is_active else [-1, 1, {}, "0x01", "0xffffff"])
            if parameter.get("required"):
                r.call(node, name, *good[:index])
            for value in wrong + ([None] if parameter.get("required") or not is_active else []):
                r.call(node, name, *good[:index], value, *good[index + 1 :])


def mutations(document: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Copies with one change each: a value is null, of another type or out of range, or a key is absent or unknown."""
    if isinstance(document, dict):
        yield f"{path}.unknown", document | {"unknown": 1}
        for key in document:
            yield f"{path}.{key} absent", {name: value for name, value in document.items() if name != key}
    elif not isinstance(document, list):
        return
    for key, value in document.items() if isinstance(document, dict) else enumerate(document):
        wrong = {bool: ["true"], int: [True, -1, 2**62, str(value)], str: [7, "?"]}.get(type(value), [7])
        changes = [(f"{path}.{key} = {json.dumps(each)}", each) for each in [None, *wrong]]
        for label, replacement in [*changes, *mutations(value, f"{path}.{key}")]:
            changed = copy.copy(document)
            changed[key] = replacement
            yield label, changed


def misuse_fields(r: Recorder, node: str, method: str, document: Any) -> None:
    r.call(node, method, document)
    for _, changed in mutations(document):
        r.call(node, method, changed)
