"""Runs the EVM of `ethereum-execution` on our state.

That package keeps a complete state in memory, and has no interface for another. Importing this module therefore replaces
its state functions in the whole process, which ties the sample to one version of the package.
"""

from typing import Any

import ethereum
from ethereum import trace
from ethereum.forks.osaka import vm
from ethereum.forks.osaka.trie import copy_trie
from ethereum.forks.osaka.utils import message as messages
from ethereum.forks.osaka.vm import eoa_delegation, gas, interpreter
from ethereum.forks.osaka.vm.exceptions import ExceptionalHalt
from ethereum.forks.osaka.vm.instructions import Ops, environment, op_implementation, storage, system
from ethereum_types.numeric import U64, U256, Uint

from formats import (
    Header,
    Unverifiable,
    to_address,
)
from genesis import HISTORY, Genesis
from state import BALANCE, CODE, NO_CODE, NONCE, STORAGE, Cell, State
from tries import EMPTY_ROOT

LIBRARY_VERSION: str = "2.20.0"
NATIVE_CONTRACTS: set[bytes] = {to_address(number) for number in (*range(0x3FD, 0x403), *range(0x406, 0x40A))}
HISTORY_SLOTS: int = 8191
WARM_GAS, COLD_SLOT_GAS, SELFDESTRUCT_GAS = 100, 2100, 5000
OPERAND_COUNTS: dict[str, int] = {
    "BALANCE": 1, "EXTCODEHASH": 1, "EXTCODESIZE": 1, "EXTCODECOPY": 4, "SLOAD": 1, "SSTORE": 2, "SELFDESTRUCT": 1,
    "CALL": 7, "CALLCODE": 7, "DELEGATECALL": 6, "STATICCALL": 6}


class LazyAccount:
    """Its code enters the witness only if the EVM reads it."""

    def __init__(self, state: State, address: bytes) -> None:
        self.state: State = state
        self.address: bytes = address
        self.nonce: Uint = Uint(state.load(address, NONCE))
        self.balance: U256 = U256(state.load(address, BALANCE))

    @property
    def code(self) -> bytes:
        return self.state.code(self.address)


class Host:
    """The state of one transaction. Each method replaces the function of that name in `ethereum.forks.osaka.state`."""

    def __init__(self, state: State) -> None:
        self.state: State = state
        self.created_accounts: set[bytes] = set()
        self.snapshots: list[tuple[dict[Cell, int], Any]] = []

    def begin_transaction(self, transient: Any) -> None:
        self.snapshots.append((dict(self.state.current), {key: copy_trie(trie) for key, trie in transient._tries.items()}))

    def commit_transaction(self, transient: Any) -> None:
        self.snapshots.pop()

    def rollback_transaction(self, transient: Any) -> None:
        self.state.current, transient._tries = self.snapshots.pop()

    def get_account(self, address: bytes) -> LazyAccount:
        return LazyAccount(self.state, address)

    def is_account_alive(self, address: bytes) -> bool:
        return self.state.exists(address)

    def account_has_code_or_nonce(self, address: bytes) -> bool:
        return self.state.access(address, NONCE) != 0 or self.state.load(address, CODE) != NO_CODE

    def account_has_storage(self, address: bytes) -> bool:
        return self.state.parent.leaf(address).storage_root != EMPTY_ROOT

    def destroy_storage(self, address: bytes) -> None:
        """The EVM calls this only for a new account, which has none."""

    def increment_nonce(self, address: bytes) -> None:
        self.state.add(address, NONCE, 1)

    def move_ether(self, sender: bytes, recipient: bytes, amount: U256) -> None:
        self.state.add(sender, BALANCE, -int(amount))
        self.state.add(recipient, BALANCE, int(amount))

    def set_account_balance(self, address: bytes, amount: U256) -> None:
        self.state.write(address, BALANCE, int(amount))

    def set_code(self, address: bytes, code: bytes) -> None:
        self.state.write(address, CODE, self.state.parent.add_code(bytes(code)))

    def get_storage(self, address: bytes, key: bytes) -> U256:
        return U256(self.state.load(address, STORAGE, int.from_bytes(key, "big")))

    def get_storage_original(self, address: bytes, key: bytes) -> U256:
        return U256(self.state.before_step((address, STORAGE, int.from_bytes(key, "big"))))

    def set_storage(self, address: bytes, key: bytes, value: U256) -> None:
        self.state.write(address, STORAGE, int(value), int.from_bytes(key, "big"))


class BlockHashes:
    """Stands for the list of recent hashes, which BLOCKHASH indexes from the end."""

    def __init__(self, state: State, header: Header) -> None:
        self.state: State = state
        self.header: Header = header

    def __getitem__(self, offset: int) -> bytes:
        if offset == -1:
            return self.header.parent_hash
        return self.state.parent.stored_slot(HISTORY, (self.header.number + offset) % HISTORY_SLOTS).to_bytes(32, "big")


def block_environment(genesis: Genesis, header: Header, state: State) -> Any:
    interpreter.MAX_CODE_SIZE = genesis.rules.code_bytes_max
    interpreter.MAX_INIT_CODE_SIZE = 2 * genesis.rules.code_bytes_max
    gas.BLOB_BASE_FEE_UPDATE_FRACTION = Uint(genesis.blobs["baseFeeUpdateFraction"])
    return vm.BlockEnvironment(
        chain_id=U64(genesis.rules.chain_id), state=Host(state), block_gas_limit=Uint(header.gas_limit),
        block_hashes=BlockHashes(state, header), coinbase=header.beneficiary, number=Uint(header.number),
        base_fee_per_gas=Uint(header.base_fee), time=U256(header.timestamp), prev_randao=header.prev_randao,
        excess_blob_gas=U64(header.excess_blob_gas), parent_beacon_block_root=header.parent_beacon_root)


def load_callee(state: State, address: bytes) -> set[bytes]:
    """Returns the accounts that it has loaded: the target and its delegate."""
    delegate = eoa_delegation.get_delegated_code_address(state.code(address)) or address
    state.code(delegate)
    return {address, delegate}


def before_opcode(evm: Any, event: Any) -> None:
    """The specification's table of what opcodes load and access, as far as `Host` does not already follow it."""
    if not isinstance(event, trace.OpStart) or not 0 < OPERAND_COUNTS.get(event.op.name, 0) <= len(evm.stack):
        return
    name, state, gas_left = event.op.name, evm.message.block_env.state.state, int(evm.gas_left)
    operands = [int(word) for word in reversed(evm.stack[-OPERAND_COUNTS[name]:])]
    if "CALL" in name:
        callees = load_callee(state, to_address(operands[1]))
        if all(size == 0 or max(offset, size) <= 2**32 for offset, size in (operands[-4:-2], operands[-2:])):
            state.accessed_accounts |= callees
        return
    is_forbidden = evm.message.is_static and name in ("SSTORE", "SELFDESTRUCT")
    if is_forbidden or gas_left < (SELFDESTRUCT_GAS if name == "SELFDESTRUCT" else WARM_GAS):
        # The opcode would fail too, but could load something first.
        raise ExceptionalHalt
    if name == "SLOAD":
        address, slot = evm.message.current_target, operands[0]
        state.load(address, STORAGE, slot)
        if gas_left >= COLD_SLOT_GAS or (address, slot.to_bytes(32, "big")) in evm.accessed_storage_keys:
            state.access(address, STORAGE, slot)
    elif name != "SSTORE":
        state.access(to_address(operands[0]))
        if name in ("EXTCODESIZE", "EXTCODECOPY"):
            state.code(to_address(operands[0]))


def extcodehash(evm: Any) -> None:
    """The original hashes the code, which the witness need not have. BALANCE has the same operand and cost."""
    state, operands = evm.message.block_env.state.state, evm.stack[-1:]
    environment.balance(evm)
    address = to_address(int(operands[0]))
    evm.stack[-1] = U256(state.load(address, CODE) if state.exists(address) else 0)


def install() -> None:
    if ethereum.__version__ != LIBRARY_VERSION:
        raise ImportError(f"this sample needs ethereum-execution {LIBRARY_VERSION}, not {ethereum.__version__}")
    original_create, original_process = system.generic_create, interpreter.process_message

    def generic_create(evm: Any, endowment: U256, address: bytes, offset: U256, size: U256) -> None:
        if not evm.message.is_static and int(size) <= interpreter.MAX_INIT_CODE_SIZE:
            evm.message.block_env.state.state.load(address)
        original_create(evm, endowment, address, offset, size)

    def process_message(message: Any) -> Any:
        if message.code_address in NATIVE_CONTRACTS and not message.disable_precompiles:
            raise Unverifiable(f"a transaction calls the native contract 0x{message.code_address.hex().lstrip('0')}")
        return original_process(message)

    system.generic_create, interpreter.process_message = generic_create, process_message
    op_implementation[Ops.EXTCODEHASH] = extcodehash
    trace.set_evm_trace(before_opcode)
    for module in (environment, eoa_delegation, interpreter, messages, storage, system):
        for name, method in vars(Host).items():
            if not name.startswith("_") and hasattr(module, name):
                setattr(module, name, method)


install()
