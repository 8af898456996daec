"""A chain's state according to Ethereum's executable specification (PyPI: ethereum-execution)."""

import dataclasses
import importlib
import site
from pathlib import Path

from support.environments import environment

PYTHON = environment(Path(__file__).parent / "execution-specs.txt")
site.addsitedir(next(PYTHON.parents[1].glob("lib/*/site-packages")))

from ethereum.exceptions import EthereumException  # noqa: E402
from ethereum_rlp import rlp  # noqa: E402
from ethereum_types.bytes import Bytes20, Bytes32  # noqa: E402
from ethereum_types.numeric import U64, U256, Uint  # noqa: E402


def raw(text):
    return bytes.fromhex(text[2:])


class ReferenceChain:
    """It executes only transactions. Block rewards and system contracts are Firetower's own."""

    def __init__(self, hardfork, chain_id, block_hashes):
        self.rules, self.states, self.tries, self.vm, self.transactions = (
            importlib.import_module(f"ethereum.forks.{hardfork}.{name}") for name in ("fork", "state", "trie", "vm", "transactions"))
        self.chain_id, self.hashes, self.state = chain_id, [Bytes32(raw(one)) for one in block_hashes], self.states.State()

    @property
    def blobs_max(self):
        """How many blobs a block can have."""
        return int(getattr(self.rules, "MAX_BLOB_GAS_PER_BLOCK", 0)) >> 17

    def excess_blob_gas(self, parent):
        """`parent` is the node's JSON."""
        fields = dict.fromkeys(field.name for field in dataclasses.fields(self.rules.Header)) | {
            "excess_blob_gas": U64(int(parent["excessBlobGas"], 16)), "blob_gas_used": U64(int(parent["blobGasUsed"], 16)),
            "base_fee_per_gas": Uint(int(parent["baseFeePerGas"], 16))}
        return int(self.rules.calculate_excess_blob_gas(self.rules.Header(**fields)))

    def snapshot(self):
        storage = {address: self.tries.copy_trie(trie) for address, trie in self.state._storage_tries.items()}
        return self.tries.copy_trie(self.state._main_trie), storage, list(self.hashes)

    def restore(self, snapshot):
        self.state._main_trie, self.state._storage_tries, self.hashes = snapshot

    def set_balance(self, address, amount):
        self.states.set_account_balance(self.state, Bytes20(address), U256(amount))

    def account(self, address):
        return self.states.get_account(self.state, Bytes20(address))

    def contents(self):
        """The nonce, balance, code and slots of every account."""
        storage = {address: dict(trie._data) for address, trie in self.state._storage_tries.items()}
        return {
            address: (account.nonce, account.balance, account.code, storage.get(address, {}))
            for address, account in self.state._main_trie._data.items()}

    def slot(self, address, number):
        return int(self.states.get_storage(self.state, Bytes20(address), U256(number).to_be_bytes32()))

    def storage_root(self, address):
        return self.states.storage_root(self.state, Bytes20(address))

    def begin_block(self, block):
        """`block` is the node's JSON."""
        values = {
            "chain_id": U64(self.chain_id), "state": self.state, "block_hashes": self.hashes[-256:],
            "coinbase": Bytes20(raw(block["miner"])), "prev_randao": Bytes32(raw(block["mixHash"])),
            "time": U256(int(block["timestamp"], 16)), "excess_blob_gas": U64(int(block.get("excessBlobGas", "0x0"), 16)),
            "parent_beacon_block_root": Bytes32(bytes(32))}
        for ours, theirs in ("number", "number"), ("gasLimit", "block_gas_limit"), ("baseFeePerGas", "base_fee_per_gas"):
            values[theirs] = Uint(int(block.get(ours, "0x0"), 16))
        values["difficulty"] = Uint(int(block["difficulty"], 16))
        names = [field.name for field in dataclasses.fields(self.vm.BlockEnvironment)]
        self.block, self.output = self.vm.BlockEnvironment(**{name: values[name] for name in names}), self.vm.BlockOutput()
        self.hashes.append(Bytes32(raw(block["hash"])))

    def decoded(self, envelope):
        is_legacy = envelope[0] >= 0xC0
        legacy = getattr(self.transactions, "LegacyTransaction", self.transactions.Transaction)
        return rlp.decode_to(legacy, envelope) if is_legacy else self.transactions.decode_transaction(envelope)

    def is_valid(self, envelope):
        if envelope[0] < 0xC0 and not hasattr(self.transactions, "decode_transaction"):
            return False
        try:
            self.transactions.validate_transaction(transaction := self.decoded(envelope))
            self.rules.check_transaction(self.block, self.output, transaction)
        except EthereumException:
            return False
        return True

    def execute(self, envelope, index):
        """Returns the block's gas so far."""
        self.rules.process_transaction(self.block, self.output, self.decoded(envelope), Uint(index))
        return int(self.output.block_gas_used)

    def receipts_root(self):
        return self.tries.root(self.output.receipts_trie)
