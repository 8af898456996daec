"""Executes a block that has passed the checks of rules.py, and compares the result with its header."""

from typing import Any

from ethereum.exceptions import InvalidSignatureError
from ethereum.forks.osaka import vm
from ethereum.forks.osaka.bloom import logs_bloom
from ethereum.forks.osaka.state import TransientStorage
from ethereum.forks.osaka.transactions import calculate_intrinsic_cost
from ethereum.forks.osaka.utils.message import prepare_message
from ethereum.forks.osaka.vm.eoa_delegation import EOA_DELEGATION_MARKER, is_valid_delegation, recover_authority
from ethereum.forks.osaka.vm.interpreter import process_message_call
from ethereum_types.numeric import Uint

from formats import (
    NONCE_MAX,
    VALIDATORS_MAX,
    Block,
    Council,
    Extension,
    Header,
    Record,
    Transaction,
    Unverifiable,
    Validator,
    encode,
    halves,
    keccak,
    to_address,
    to_item,
)
from genesis import (
    ACCOUNT_KEYS,
    BEACON_ROOTS,
    CODE_HASHES,
    COUNCIL,
    FIRST_VALIDATOR_SLOT,
    HISTORY,
    PARAMETERS,
    REWARDS,
    Genesis,
    validator_words,
)
from machine import HISTORY_SLOTS, block_environment, load_callee
from rules import GAS_PER_BLOB, blob_base_fee, first_broken, sender_of
from state import BALANCE, CODE, NONCE, STORAGE, State
from tries import list_root
from votes import Era

SYSTEM_CALLER: bytes = to_address(2**160 - 2)
ALWAYS_WARM: set[bytes] = {to_address(number) for number in (0x3FD, 0x3FE, 0x3FF)}
AUTHORIZATION_REFUND: int = 12_500
# The slots of the Council contract from which on it lists the voted values.
BLOCK_REWARD_SLOT, REWARD_SPLIT_SLOT = 4 << 32, 5 << 32
VOTED_VALUES_MAX: int = 1000


class Execution:
    """The `run_` methods return the first broken rule, or None."""

    def __init__(self, genesis: Genesis, header: Header, state: State) -> None:
        if genesis.economy:
            raise Unverifiable("the chain has an economy, which changes the execution of every block")
        self.genesis: Genesis = genesis
        self.header: Header = header
        self.state: State = state
        self.gas_used: int = 0
        self.bloom: int = 0
        self.receipts: list[bytes] = []

    def run_block(self, era: Era, block: Block, parent_extension: Extension) -> str | None:
        self._begin_block(era.record_starting(self.header.number))
        self.state.finish_step(0)
        for index, transaction in enumerate(block.transactions(), 1):
            if rule := self.run_transaction(transaction, index):
                return rule
        self._end_block()
        self.state.finish_step(len(block.body) + 1)
        return first_broken(
            ("gasUsed", self.header.gas_used == self.gas_used),
            ("logsBloom", self.header.logs_bloom == self.bloom.to_bytes(256, "big")),
            ("receiptsRoot", self.header.receipts_root == list_root(self.receipts)),
            ("accessListRoot", block.extension.access_list_root == list_root(self.state.access_list())),
            ("nextCouncil", not block.extension.next_council),
            ("gasLimit", block.extension.gas == parent_extension.gas),
        ) or first_broken(("stateRoot", self.header.state_root == self.state.update_tries()))

    def run_transaction(self, transaction: Transaction, index: int) -> str | None:
        sender = sender_of(transaction)
        assert sender, "check_transaction comes first"
        if transaction.gas > self.header.gas_limit - self.gas_used:
            return "blockGas"
        blob_gas = len(transaction.blob_hashes) * GAS_PER_BLOB
        cost_max = int(transaction.fields.value) + transaction.gas * transaction.fee_cap + blob_gas * transaction.blob_fee_cap
        if rule := first_broken(
            ("nonce", self.state.access(sender, NONCE) == transaction.nonce),
            ("balance", self.state.load(sender, BALANCE) >= cost_max),
            ("senderNotEOA", self._is_eoa(sender)),
        ):
            return rule
        if self._has_changed_key(sender):
            raise Unverifiable(f"the sender 0x{sender.hex()} has one of Klaytn's account keys")

        price = min(transaction.fee_cap, self.header.base_fee + transaction.tip_cap)
        self.state.add(sender, NONCE, 1)
        self.state.add(sender, BALANCE, -transaction.gas * price - blob_gas * blob_base_fee(self.genesis, self.header))
        gas_used, output = self._call(transaction, sender, price)
        self.state.add(sender, BALANCE, (transaction.gas - gas_used) * price)
        self.state.add(self.header.beneficiary, BALANCE, gas_used * (price - self.header.base_fee))
        for address in output.accounts_to_delete:
            self.state.destroy(address)
        self.state.finish_step(index)

        bloom, logs = logs_bloom(output.logs), [[log.address, log.topics, bytes(log.data)] for log in output.logs]
        self.gas_used += gas_used
        self.bloom |= int.from_bytes(bloom, "big")
        self.receipts.append(to_item(transaction.type) + encode([output.error is None, self.gas_used, bloom, logs]))
        return None

    def _call(self, transaction: Transaction, sender: bytes, price: int) -> tuple[int, Any]:
        """Returns the gas used, and the output of the EVM."""
        fields = transaction.fields
        intrinsic_gas, gas_floor = map(int, calculate_intrinsic_cost(fields))
        listed = getattr(fields, "access_list", ())
        warm = {self.header.beneficiary, *ALWAYS_WARM, *(entry.account for entry in listed)}
        refund = sum(self._authorize(one, warm) for one in getattr(fields, "authorizations", ()))
        if fields.to:
            self.state.accessed_accounts |= load_callee(self.state, fields.to)
        context = vm.TransactionEnvironment(
            origin=sender, gas_price=Uint(price), gas=Uint(transaction.gas - intrinsic_gas), access_list_addresses=warm,
            access_list_storage_keys={(entry.account, slot) for entry in listed for slot in entry.slots},
            transient_storage=TransientStorage(), blob_versioned_hashes=transaction.blob_hashes, authorizations=(),
            index_in_block=None, tx_hash=None)
        output = process_message_call(prepare_message(block_environment(self.genesis, self.header, self.state), context, fields))
        spent = transaction.gas - int(output.gas_left)
        return max(spent - min(spent // 5, refund + int(output.refund_counter)), gas_floor), output

    def _authorize(self, authorization: Any, warm: set[bytes]) -> int:
        """EIP-7702 with the additional check of the key slot. Returns the gas refund."""
        if int(authorization.chain_id) not in (0, self.genesis.rules.chain_id) or authorization.nonce == NONCE_MAX:
            return 0
        try:
            authority = recover_authority(authorization)
        except InvalidSignatureError:
            return 0
        warm.add(authority)
        nonce = self.state.access(authority, NONCE)
        if not self._is_eoa(authority) or authorization.nonce != nonce or self._has_changed_key(authority):
            return 0
        refund = AUTHORIZATION_REFUND if self.state.exists(authority) else 0
        code = EOA_DELEGATION_MARKER + authorization.address if any(authorization.address) else b""
        self.state.write(authority, CODE, self.state.parent.add_code(code))
        self.state.add(authority, NONCE, 1)
        return refund

    def _is_eoa(self, address: bytes) -> bool:
        code = self.state.code(address)
        return not code or bool(is_valid_delegation(code))

    def _has_changed_key(self, address: bytes) -> bool:
        return self.state.load(ACCOUNT_KEYS, STORAGE, 256 * int.from_bytes(address, "big")) != 0

    def _system_call(self, target: bytes) -> None:
        self.state.access(target)
        self.state.load(SYSTEM_CALLER)
        if keccak(self.state.code(target)) != CODE_HASHES.get(target, keccak(b"\xfe")):
            raise Unverifiable(f"the system contract 0x{target.hex()} has other code")

    def _begin_block(self, record: Record | None) -> None:
        header = self.header
        self._system_call(BEACON_ROOTS)
        self.state.write(BEACON_ROOTS, STORAGE, header.timestamp, slot=header.timestamp % HISTORY_SLOTS)
        self.state.write(BEACON_ROOTS, STORAGE, 0, slot=header.timestamp % HISTORY_SLOTS + HISTORY_SLOTS)
        self._system_call(HISTORY)
        self.state.write(HISTORY, STORAGE, int.from_bytes(header.parent_hash, "big"), slot=(header.number - 1) % HISTORY_SLOTS)
        if record:
            self._system_call(COUNCIL)
            self._store_council(Council(record.council).validators)

    def _store_council(self, validators: list[Validator]) -> None:
        count, voters = self.state.access(COUNCIL, STORAGE, 0), {}
        if count > VALIDATORS_MAX:
            raise Unverifiable(f"the Council contract has {count} validators")
        for start in range(FIRST_VALIDATOR_SLOT, FIRST_VALIDATOR_SLOT + 4 * count, 4):
            x, y, _, voter = (self.state.access(COUNCIL, STORAGE, slot) for slot in range(start, start + 4))
            voters[x, y] = voter % 2**160
        if voters.keys() == {halves(one.public_key) for one in validators}:
            return
        words = [word for one in validators for word in validator_words(one, voters.get(halves(one.public_key), 0))]
        for slot, word in enumerate(words + [0] * (4 * count - len(words)), FIRST_VALIDATOR_SLOT):
            self.state.write(COUNCIL, STORAGE, word, slot)
        self.state.write(COUNCIL, STORAGE, len(validators), slot=0)

    def _end_block(self) -> None:
        rules = self.genesis.rules
        self._system_call(REWARDS)
        reward = self._voted(BLOCK_REWARD_SLOT, rules.block_reward)
        split = self._voted(REWARD_SPLIT_SLOT, rules.proposer_percent << 16 | rules.poc_percent << 8 | rules.kir_percent)
        percents = split >> 16, split >> 8 & 0xFF, split & 0xFF
        if sum(percents) != 100:
            raise Unverifiable("a cheat code has changed the split of the block reward")
        _, poc, kir = (reward * percent // 100 for percent in percents)
        for address, share in (self.header.beneficiary, reward - poc - kir), (rules.poc_fund, poc), (rules.kir_fund, kir):
            if share:
                self.state.add(address, BALANCE, share)
        self._system_call(COUNCIL)
        self._expect_zero(COUNCIL, 1)
        self._system_call(PARAMETERS)
        self._expect_zero(PARAMETERS, 1, 2, 0, 3, 4)

    def _voted(self, first_slot: int, default: int) -> int:
        """The last voted value that is in force at this height."""
        count = self.state.access(COUNCIL, STORAGE, first_slot)
        if count > VOTED_VALUES_MAX:
            raise Unverifiable(f"the council has voted {count} times on the block reward")
        for slot in reversed(range(first_slot + 1, first_slot + 2 * count, 2)):
            first_height, value = (self.state.access(COUNCIL, STORAGE, one) for one in (slot, slot + 1))
            if first_height <= self.header.number:
                return value
        return default

    def _expect_zero(self, address: bytes, *slots: int) -> None:
        if any(self.state.access(address, STORAGE, slot) for slot in slots):
            raise Unverifiable("a pending vote or a cheat code affects the end of the block")
