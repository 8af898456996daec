"""Refused transactions, failed calls, wrong arguments and cheat codes, as geth, anvil and Hardhat word them."""

import re
from typing import Any

from eth_abi import encode
from eth_account import Account

from support.bytecode import TOKEN
from support.constants import CONTRACT, DEV0, DEV1, STRANGER

from .methods import ACTIVE, TRANSFER, arguments, misuse_all, misuse_fields, read_all, transact
from .recorder import Recorder

GWEI: int = 10**9
REVERTS: dict[str, str] = {
    "empty": "",
    "short": "01",
    "custom": "12345678",
    "custom with arguments": "12345678" + "00" * 32,
    "reason": "08c379a0" + encode(["string"], ["nonce too low 7"]).hex(),
} | {f"panic {code}": f"4e487b71{code:064x}" for code in (1, 0x11, 0x12, 0x21, 0x22, 0x31, 0x32, 0x41, 0x51, 0x99)}
# Creation code that fails. The last kind reverts with the bytes that follow its ten bytes of instructions.
FAILURES: dict[str, str] = {
    "out of gas": "5f630fffffff52",
    "INVALID": "fe",
    "unknown opcode": "0c",
    "jump": "5f56",
    "underflow": "01",
    "overflow": "5b5f5f56",
    "code size": "6170005ff3",
    "code prefix": "60ef5f5360015ff3",
    "return data": "60015f5f3e",
} | {name: f"60{len(data) // 2:02x}600a5f3960{len(data) // 2:02x}5ffd{data}" for name, data in REVERTS.items()}
REFUSALS: dict[str, dict[str, Any]] = {
    "nonce too low": {"nonce": 0},
    "nonce too high": {"nonce": 500},
    "funds": {"value": 10**30},
    "funds for gas": {"maxFeePerGas": 10**20},
    "fee cap": {"maxFeePerGas": 2, "maxPriorityFeePerGas": 1},
    "tip": {"maxPriorityFeePerGas": 99 * GWEI},
    "no tip": {"maxPriorityFeePerGas": 0},
    "chain id": {"chainId": 5},
    "intrinsic gas": {"gas": 20000},
    "floor gas": {"gas": 23000, "data": b"\1" * 100},
    "block gas": {"gas": 10**9},
    "transaction gas": {"gas": 20000000},
    "initcode": {"to": None, "gas": 5000000, "data": bytes(50000)},
    "size": {"gas": 5000000, "data": bytes(140000)},
}


def submit(r: Recorder, changes: dict[str, Any], methods: str) -> None:
    fields = {"to": bytes.fromhex(DEV1[2:]), "gas": 21000, "maxFeePerGas": 9 * GWEI, "maxPriorityFeePerGas": GWEI}
    fields |= {"chainId": 1337, "nonce": int(r.ask("cn1", "eth_getTransactionCount", DEV0, "latest"), 16)} | changes
    fields = {key: value for key, value in fields.items() if value is not None}
    key = r.read(".testnet/network.json")["accounts"][0]["privateKey"]
    r.variables["signed"] = Account.sign_transaction(fields, key).raw_transaction.to_0x_hex()
    texts = {key: hex(value) if isinstance(value, int) else "0x" + value.hex() for key, value in fields.items()}
    r.variables["fields"] = texts | {"from": DEV0}
    for method in methods.split():
        r.call("cn1", method, "$signed" if "Raw" in method else "$fields")


def transactions(r: Recorder, profile: str) -> None:
    for name, changes in REFUSALS.items():
        with r.during(f"{profile} refuses {name}"):
            for methods in ("eth_call eth_estimateGas klay_call eth_sendRawTransaction", "eth_sendTransaction"):
                submit(r, changes, methods)
                r.ask("cn1", "testnet_wait")
                r.ask("cn1", "anvil_dropAllTransactions")
    for name, code in FAILURES.items():
        with r.during(f"{profile} refuses {name}"):
            creation = {"to": None, "gas": 9000000, "data": bytes.fromhex(code)}
            submit(r, creation, "eth_call eth_estimateGas eth_createAccessList eth_sendRawTransaction")
            r.ask("cn1", "testnet_wait")
            r.call("cn1", "eth_sendTransaction", {"from": DEV0, "data": "0x" + code})
            r.ask("cn1", "testnet_wait")
    with r.during(f"{profile} refuses others"):
        for method in ("eth_call", "eth_estimateGas", "eth_sendTransaction", "eth_signTransaction"):
            r.call("cn1", method, TRANSFER | {"from": STRANGER})
            r.call("cn1", method, TRANSFER | {"from": STRANGER, "gasPrice": hex(9 * GWEI)})
        r.call("cn1", "eth_sign", STRANGER, "0x01")
        for raw in ("0x", "0x02c0", "0x03c0", "0x7fc0", "0xc0"):
            r.call("cn1", "eth_sendRawTransaction", raw)
        r.call("cn1", "evm_setBlockGasLimit", 6000000)
        r.call("cn1", "evm_mine", 4000000000)
        submit(r, {"gas": 7000000}, "eth_sendRawTransaction eth_sendTransaction")
        r.call("cn1", "evm_mine", 5)
        r.call("cn1", "evm_setNextBlockTimestamp", 5)
        r.call("cn1", "evm_setAutomine", False)
        for changes in ({}, {}, {"value": 1}, REFUSALS["nonce too high"]):
            submit(r, changes, "eth_sendRawTransaction")
        read_all(r, "cn1", "txpool|eth_pending")
        r.call("cn1", "eth_resend", "$fields", hex(99 * GWEI))
        submit(r, {"nonce": 501}, "")
        r.call("cn1", "eth_sendRawTransactionSync", "$signed", 1)
        r.call("cn1", "klay_sendRawTransactions", ["$signed"])
        r.call("cn1", "klay_sendRawTransactions", [])
        r.call("cn1", "debug_clearTxpool")
        r.call("cn1", "evm_setAutomine", True)


def dialect(r: Recorder) -> None:
    for block in (
        1,
        "1",
        "0x",
        "0x01",
        "safe",
        "finalized",
        "pending",
        {"blockNumber": 1},
        {"blockHash": "$blockHash"},
    ):
        r.call("cn1", "eth_getTransactionCount", DEV0, block)
        r.call("cn1", "eth_getLogs", {"fromBlock": block, "toBlock": block})
    for fields in ({"data": "00"}, {"data": "0x00", "input": "0x01"}, {"gasPrice": "0x1", "maxFeePerGas": hex(GWEI)}):
        r.call("cn1", "eth_estimateGas", TRANSFER | fields)
    r.call("cn1", "web3_sha3", "00")
    r.call("cn1", "no_method")
    access = [{"address": DEV1, "storageKeys": []}]
    misuse_fields(r, "cn1", "eth_call", TRANSFER | {"gas": "0xffff", "data": "0x", "accessList": access})
    misuse_fields(r, "cn1", "eth_getLogs", {"fromBlock": "0x1", "address": [DEV0], "topics": []})
    request = {"jsonrpc": "2.0", "id": 1, "method": "eth_chainId"}
    for body in (b"{", [], [1, request], {}, request | {"params": {}}, request | {"id": 1.5}):
        r.http("cn1", "/", body)
    r.http("cn1", "/other", request)


def cheat_codes(r: Recorder) -> None:
    r.call("cn1", "eth_sendUnsignedTransaction", TRANSFER)
    for method in ("eth_sendRawTransactionConditional", "eth_sendRawTransactionSync"):
        r.ask("cn1", "testnet_wait")
        submit(r, {}, method)
    r.variables["dump"] = r.call("cn1", "anvil_dumpState")
    special = {"loadState": ["$dump"], "GasLimit": [40000000], "ChainId": [1337], "IntervalMining": [0], "_mine": []}
    for index, (name, method) in enumerate(sorted(r.methods("cn1").items())):
        if re.match("anvil|evm|tenderly", name) and re.match(ACTIVE, name):
            special["setTime|Timestamp$"] = [4100000000 + 1000 * index]
            r.ask("cn1", "anvil_setCode", CONTRACT, TOKEN)
            r.ask("cn1", "evm_mine")
            chosen = (value for key, value in special.items() if re.search(key, name))
            r.call("cn1", name, *next(chosen, arguments(method)))


def record(r: Recorder) -> None:
    for profile in ("geth", "anvil", "hardhat"):
        with r.during(f"{profile} arguments"):
            r.up(rangers=0, chainId=1337, baseFeePerGas=str(GWEI), **({} if profile == "geth" else {"like": profile}))
            transact(r)
            read_all(r, "cn1", "" if profile == "geth" else "eth|anvil|web3")
            dialect(r)
            misuse_all(r, "cn1", "" if profile == "geth" else "eth|evm|anvil|council|ranger|testnet")
        transactions(r, profile)
        with r.during(f"{profile} cheat codes"):
            cheat_codes(r)
