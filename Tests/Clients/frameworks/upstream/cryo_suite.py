"""Extracts cryo's datasets from a small chain. cryo decodes every response into the types of a Rust client."""

import json
import urllib.request

import cryo
import pytest

URL = "http://127.0.0.1:8545"
TRANSFER = "ddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef"
# Stores 7 in slot 0, logs a transfer of ERC-20 and one of ERC-721, and returns 7.
CODE = f"60075f555f545f5230337f{TRANSFER}60205fa3600730337f{TRANSFER}5f5fa460205ff3"
DEPLOYMENT = f"0x60{len(CODE) // 2:02x}8060095f395ff3{CODE}"
PLAIN = [
    "address_appearances", "balance_diffs", "balance_reads", "blocks", "code_diffs", "code_reads", "contracts",
    "erc20_transfers", "erc721_transfers", "four_byte_counts", "geth_balance_diffs", "geth_calls", "geth_code_diffs",
    "geth_nonce_diffs", "geth_opcodes", "geth_storage_diffs", "logs", "native_transfers", "nonce_diffs", "nonce_reads",
    "storage_diffs", "storage_reads", "traces", "transactions", "vm_traces",
]
# The arguments that each dataset needs.
DATASETS = dict.fromkeys(PLAIN, ()) | {
    "balances": ("address",), "codes": ("address",), "nonces": ("address",), "slots": ("address", "slot"),
    "erc20_balances": ("contract", "address"), "erc20_supplies": ("address",),
    "eth_calls": ("contract", "call_data"), "trace_calls": ("contract", "call_data"),
}


def send(**fields):
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "eth_sendTransactionSync", "params": [fields]}).encode()
    with urllib.request.urlopen(urllib.request.Request(URL, body, {"content-type": "application/json"})) as response:
        receipt = json.load(response)["result"]
    assert receipt["status"] == "0x1"
    return receipt


@pytest.fixture(scope="session")
def arguments():
    contract = send(data=DEPLOYMENT)["contractAddress"]
    send(to=contract, data="0x12345678", value="0x5")
    return {"address": contract, "contract": contract, "slot": "0x" + "00" * 32, "call_data": "0x12345678"}


@pytest.mark.parametrize("dataset", DATASETS)
def test_dataset(dataset, arguments, tmp_path):
    summary = cryo.freeze(
        dataset, blocks=["1:3"], rpc=URL, output_dir=str(tmp_path), file_format="json", verbose=False,
        **{name: [arguments[name]] for name in DATASETS[dataset]})
    assert (summary["n_completed"], summary["n_errored"]) == (1, 0)
    [output] = tmp_path.glob("*.json")
    assert json.loads(output.read_text(encoding="utf-8"))
