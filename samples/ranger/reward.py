"""Claims the reward for a fault from the Rangers contract of a chain with an economy."""

import time
from collections.abc import Callable, Iterator
from typing import Any

from coincurve import PrivateKey

from formats import Unverifiable, Validator, encode, halves, keccak
from genesis import RANGERS, STAKING
from node import POLL_SECONDS, NodeError, as_bytes
from proofs import Conviction

WAIT_SECONDS_MAX: int = 600
# The base fee can rise before the transaction is in a block.
GAS_PRICE_FACTOR: int = 2
# These proofs can name a valid block.
VOTE_KINDS: tuple[str, ...] = ("PAIR", "JUSTIFICATION")


def word(number: int) -> bytes:
    return number.to_bytes(32, "big")


def abi_bytes(data: bytes) -> bytes:
    return word(len(data)) + data + bytes(-len(data) % 32)


def wait_for(what: str, condition: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise NodeError(f"waited {WAIT_SECONDS_MAX} s for {what}")
        time.sleep(POLL_SECONDS)
    return result


class Reporter:
    def __init__(self, chain_id: int, rpc: Callable[..., Any], private_key: bytes) -> None:
        self.chain_id: int = chain_id
        self.rpc: Callable[..., Any] = rpc
        self.key: PrivateKey = PrivateKey(private_key)
        self.address: bytes = keccak(self.key.public_key.format(compressed=False)[1:])[12:]

    def claim(self, conviction: Conviction) -> Iterator[str]:
        """Describes each step. It skips the steps that an earlier run has made."""
        if not (economy := conviction.era.genesis.economy):
            raise Unverifiable("only a chain with an economy pays rewards")
        # The accusation in a proof contains the block's hash.
        block = self.rpc("eth_getBlockByNumber", hex(conviction.fault.height), False)
        if conviction.fault.kind not in VOTE_KINDS and block and as_bytes(block["hash"]) in conviction.proof:
            raise NodeError("its chain still has the block that the proof is about, so a recovery would undo the payment; recover first")
        council = conviction.era.council(conviction.fault.height)
        if not any(self._seizable(one, conviction.fault.height) for one in council.validators if one.address in conviction.fault.guilty):
            raise NodeError("the guilty validators have no stake left to slash for this fault")
        account = self.address.rjust(32, b"\0")
        yield f"balance before: {self._quantity('eth_getBalance', 'latest')} peb"
        if not self._view("ranger(address)", account)[1]:
            [bond] = self._view("bond()", b"")
            yield f"registered with a bond of {bond} peb in block {self._send('register()', b'', bond)}"
        # Whoever copies the proof from the claim has no commitment that is old enough.
        digest = keccak(self.address + keccak(conviction.proof))
        committed = self._view("commitment(address,bytes32)", account + digest)[0] or self._send("commit(bytes32)", digest)
        yield f"committed in block {committed}"
        wait_for("the claim delay", lambda: int(self.rpc("eth_blockNumber"), 16) >= committed + economy.claim_delay)
        proof, members = abi_bytes(conviction.proof), abi_bytes(council.encoded)
        yield f"claimed in block {self._send('claim(bytes,bytes)', word(64) + word(64 + len(proof)) + proof + members)}"
        yield f"balance after: {self._quantity('eth_getBalance', 'latest')} peb"

    def _seizable(self, validator: Validator, height: int) -> int:
        arguments = validator.address.rjust(32, b"\0") + validator.reward_address.rjust(32, b"\0") + word(height)
        return self._view("seizable(address,address,uint64)", arguments, STAKING)[0]

    def _quantity(self, method: str, block: str) -> int:
        return int(self.rpc(method, "0x" + self.address.hex(), block), 16)

    def _request(self, signature: str, arguments: bytes, value: int = 0, to: bytes = RANGERS) -> dict[str, str]:
        data = keccak(signature.encode())[:4] + arguments
        return {"from": "0x" + self.address.hex(), "to": "0x" + to.hex(), "value": hex(value), "data": "0x" + data.hex()}

    def _view(self, signature: str, arguments: bytes, to: bytes = RANGERS) -> list[int]:
        output = as_bytes(self.rpc("eth_call", self._request(signature, arguments, to=to), "latest"))
        return [int.from_bytes(output[start:start + 32], "big") for start in range(0, len(output), 32)]

    def _send(self, signature: str, arguments: bytes, value: int = 0) -> int:
        """Signs a legacy transaction (EIP-155), and returns its block. The estimate fails if the call would revert."""
        request = self._request(signature, arguments, value)
        gas, price = int(self.rpc("eth_estimateGas", request), 16), GAS_PRICE_FACTOR * int(self.rpc("eth_gasPrice"), 16)
        fields = [self._quantity("eth_getTransactionCount", "pending"), price, gas, RANGERS, value, as_bytes(request["data"])]
        signed = self.key.sign_recoverable(encode([*fields, self.chain_id, 0, 0]), hasher=keccak)
        envelope = encode([*fields, 35 + 2 * self.chain_id + signed[64], *halves(signed[:64])])
        sent = self.rpc("eth_sendRawTransaction", "0x" + envelope.hex())
        receipt = wait_for(f"a receipt of {sent}", lambda: self.rpc("eth_getTransactionReceipt", sent))
        if receipt["status"] != "0x1":
            raise NodeError(f"the transaction {sent} has reverted")
        return int(receipt["blockNumber"], 16)
