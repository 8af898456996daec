"""Makes up an Ethereum chain of transfers, as geth would export it. It is past the merge, and has no fees."""

import functools
from typing import Any

import rlp
from eth_account import Account
from eth_utils import keccak
from trie import HexaryTrie

CHAIN_ID = 77
GAS_LIMIT = 30_000_000
TRANSFER_GAS = 21_000
BLOCK_SECONDS = 12
BALANCE = 10**18
FORKS = ("homestead", "eip150", "eip155", "eip158", "byzantium", "constantinople", "petersburg", "istanbul", "berlin", "london")
SENDER = Account.from_key(keccak(b"sender"))
EMPTY_BLOOM = bytes(256)


def root_of(encodings: list[bytes]) -> bytes:
    trie = HexaryTrie({})
    for index, encoding in enumerate(encodings):
        trie[rlp.encode(index)] = encoding
    return trie.root_hash


def set_account(state: HexaryTrie, address: bytes, nonce: int, balance: int) -> None:
    state[keccak(address)] = rlp.encode([nonce, balance, root_of([]), keccak(b"")])


def header(parent: bytes, height: int, state_root: bytes, transfers: list[bytes]) -> list[Any]:
    receipts = [rlp.encode([1, TRANSFER_GAS * (index + 1), EMPTY_BLOOM, []]) for index in range(len(transfers))]
    no_ommers, coinbase, difficulty, base_fee = keccak(rlp.encode([])), bytes(20), 0, 0
    return [
        parent, no_ommers, coinbase, state_root, root_of(transfers), root_of(receipts), EMPTY_BLOOM, difficulty, height,
        GAS_LIMIT, TRANSFER_GAS * len(transfers), BLOCK_SECONDS * height, b"", bytes(32), bytes(8), base_fee]


@functools.cache
def exported_chain(blocks: int, transfers_per_block: int) -> tuple[dict[str, Any], bytes]:
    """The genesis, and the encoded blocks after it. Each transfer pays 1 wei to a new account."""
    genesis = {
        "config": {"chainId": CHAIN_ID, "terminalTotalDifficulty": 0} | {f"{name}Block": 0 for name in FORKS},
        "gasLimit": hex(GAS_LIMIT), "difficulty": "0x0", "baseFeePerGas": "0x0", "alloc": {SENDER.address: {"balance": hex(BALANCE)}}}
    state, sender = HexaryTrie({}), bytes.fromhex(SENDER.address.removeprefix("0x"))
    set_account(state, sender, 0, BALANCE)
    last, encodings = header(bytes(32), 0, state.root_hash, []), []
    for height in range(1, blocks + 1):
        sent, transfers = height * transfers_per_block, []
        for nonce in range(sent - transfers_per_block, sent):
            recipient = keccak(nonce)[:20]
            fields = {"chainId": CHAIN_ID, "nonce": nonce, "to": recipient, "value": 1, "gas": TRANSFER_GAS, "gasPrice": 0}
            transfers.append(bytes(SENDER.sign_transaction(fields).raw_transaction))
            set_account(state, recipient, 0, 1)
        set_account(state, sender, sent, BALANCE - sent)
        last = header(keccak(rlp.encode(last)), height, state.root_hash, transfers)
        encodings.append(rlp.encode([last, [rlp.decode(one) for one in transfers], []]))
    return genesis, b"".join(encodings)
