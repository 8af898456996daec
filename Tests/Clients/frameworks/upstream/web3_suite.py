"""web3.py's integration tests for geth. This file runs beside their fixtures, and replaces those that need geth."""

import json
import subprocess

import pytest
from web3 import Web3
from web3._utils import module_testing
from web3._utils.contract_sources.contract_data.emitter_contract import EMITTER_CONTRACT_DATA
from web3._utils.contract_sources.contract_data.math_contract import MATH_CONTRACT_DATA
from web3._utils.contract_sources.contract_data.offchain_lookup import OFFCHAIN_LOOKUP_DATA
from web3._utils.contract_sources.contract_data.panic_errors_contract import PANIC_ERRORS_CONTRACT_DATA
from web3._utils.contract_sources.contract_data.revert_contract import REVERT_CONTRACT_DATA
from web3._utils.contract_sources.contract_data.storage_contract import STORAGE_CONTRACT_DATA

CONTRACTS = {
    "emitter": EMITTER_CONTRACT_DATA,
    "math": MATH_CONTRACT_DATA,
    "offchain_lookup": OFFCHAIN_LOOKUP_DATA,
    "panic_errors_contract": PANIC_ERRORS_CONTRACT_DATA,
    "revert": REVERT_CONTRACT_DATA,
    "storage_contract": STORAGE_CONTRACT_DATA,
}
# The tests expect the chain id of their geth.
CHAIN_ID = 131277322940537
KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"
LOG_DOUBLE_WITH_INDEX = 9


def connect():
    """Mines only when a test waits for a receipt, so that tests of pending transactions do not race with a timer."""
    w3 = Web3(Web3.HTTPProvider("http://127.0.0.1:8545"))
    wait = w3.eth.wait_for_transaction_receipt

    def mine_and_wait(sent, timeout=120, **options):
        # A short wait is meant to time out.
        if timeout > 2:
            w3.manager.request_blocking("evm_mine", [])
        return wait(sent, timeout, **options)

    w3.eth.wait_for_transaction_receipt = mine_and_wait
    return w3


@pytest.fixture(scope="session")
def geth_fixture_data(tmp_path_factory):
    folder = tmp_path_factory.mktemp("network")
    (folder / "manifest.json").write_text(json.dumps({"chainId": CHAIN_ID, "automine": False}), encoding="utf-8")
    subprocess.run(["firetower", "up", "--validators", "1", "--rangers", "0", "--manifest", "manifest.json"], cwd=folder, check=True)
    w3 = connect()
    mined = w3.eth.wait_for_transaction_receipt
    sender = w3.eth.default_account = w3.eth.accounts[0]
    data = {"keyfile_account_address": sender, "keyfile_account_pkey": KEY}
    for name, contract in CONTRACTS.items():
        receipt = mined(w3.eth.contract(**contract).constructor().transact())
        data |= {f"{name}_address": receipt.contractAddress, f"{name}_deploy_txn_hash": receipt.transactionHash.to_0x_hex()}
    # In geth, the miner of block 0 earns the tips, and a test expects its balance to change.
    mined(w3.eth.send_transaction({"to": w3.eth.get_block(0).miner, "value": 1}))
    emitter = w3.eth.contract(data["emitter_address"], **CONTRACTS["emitter"])
    logged = mined(emitter.functions.logDouble(LOG_DOUBLE_WITH_INDEX, 12345, 54321).transact())
    w3.manager.request_blocking("evm_mine", [])
    empty = w3.eth.get_block("latest")
    paid = mined(w3.eth.send_transaction({"to": sender, "value": 1, "gas": 21_000, "gasPrice": w3.eth.gas_price}))
    return data | {
        "txn_hash_with_log": logged.transactionHash.to_0x_hex(), "block_hash_with_log": logged.blockHash,
        "mined_txn_hash": paid.transactionHash.to_0x_hex(), "block_with_txn_hash": paid.blockHash, "empty_block_hash": empty.hash}


@pytest.fixture
def w3(geth_fixture_data):
    call = connect().manager.request_blocking
    snapshot = call("evm_snapshot", [])
    yield connect()
    assert call("evm_revert", [snapshot])


class TestEth(module_testing.EthModuleTest):
    pass


class TestNet(module_testing.NetModuleTest):
    pass


class TestDebug(module_testing.GoEthereumDebugModuleTest):
    pass


class TestTxPool(module_testing.GoEthereumTxPoolModuleTest):
    pass
