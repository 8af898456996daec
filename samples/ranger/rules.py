"""The four groups of block rules that need no state. Each `check_` function returns the first broken rule, or None.

A function that has to skip a rule still checks the others, and raises `Unverifiable` if none of them is broken.
"""

from typing import NamedTuple

from ethereum.exceptions import InvalidSignatureError
from ethereum.forks.osaka.transactions import calculate_intrinsic_cost, recover_sender
from ethereum.utils.numeric import taylor_exponential
from ethereum_types.numeric import U64, Uint

from formats import (
    MIB,
    NONCE_MAX,
    PROPOSAL,
    SET_BASE_FEE,
    SET_GAS_LIMIT,
    SET_PREV_RANDAO,
    ZERO_HASH,
    Block,
    Extension,
    GasSettings,
    Header,
    Transaction,
    Unverifiable,
    Vote,
    encode,
    hash_of,
)
from genesis import FIXED_FIELDS, RULES_VERSION, Genesis, Rules
from tries import EMPTY_ROOT, list_root
from votes import Era, proposer, seed

GAS_PER_BLOB: int = 131_072
BLOB_BASE_COST: int = 8192
BLOBS_PER_TRANSACTION_MAX: int = 6
# The blob base fee is a power of e. With a higher exponent it approaches 2²⁵⁶.
BLOB_FEE_EXPONENT_MAX: int = 100
BLOCK_BYTES_MAX: int = 8 * MIB


class Signers(NamedTuple):
    """The validators that have signed a header, and their commit or proposal."""

    vote: Vote
    addresses: list[bytes]


def first_broken(*checks: tuple[str, bool]) -> str | None:
    return next((rule for rule, holds in checks if not holds), None)


def check_header(era: Era, header: Header, extension: Extension, signers: Signers) -> str | None:
    vote = signers.vote
    council, committee = era.council(vote.height), era.committee(vote.height, header.parent_hash)
    record = era.record_starting(vote.height)
    known_parent = record.block if record else era.genesis.hash if vote.height == 1 else None
    prev_randao = header.prev_randao if extension.overrides(SET_PREV_RANDAO) else seed(header.parent_hash, header.number)
    fixed = header._replace(prev_randao=prev_randao, optional_beacon_root=ZERO_HASH, **FIXED_FIELDS)
    proposers = [proposer(committee, vote.height, round) for round in range(min(vote.round + 1, len(committee)))]
    rule = first_broken(
        ("number", header.number == vote.height),
        ("parentHash", known_parent in (None, header.parent_hash)),
        ("proposer", vote.kind != PROPOSAL or signers.addresses == [proposer(committee, vote.height, vote.round).address]),
        ("extraData", extension.is_bound_to(header)),
        ("fixedFields", header == fixed and header.blob_gas_used % GAS_PER_BLOB == 0),
        ("fixedFields", header.blob_gas_used == 0 or header.transactions_root != EMPTY_ROOT),
        ("fixedFields", extension.version == extension.lowest_version),
        ("nextCouncil", extension.council_hash == council.hash != hash_of(extension.next_council or [])),
        ("timestamp", header.timestamp == extension.milliseconds // 1000),
        ("gasUsed", header.gas_used <= header.gas_limit),
        ("proposer", header.beneficiary in (extension.cheats.coinbase or [one.reward_address for one in proposers])))
    if not rule and extension.cheats.overrides:
        raise Unverifiable("the block has cheat codes")
    return rule


def is_next_gas_limit(genesis: Genesis, parent: Header, voted: GasSettings, gas_limit: int) -> bool:
    if voted.gas_limit:
        return [gas_limit] == voted.gas_limit
    if genesis.economy:
        return gas_limit == parent.gas_limit
    bound = max(parent.gas_limit // genesis.rules.gas_limit_divisor, 1)
    return abs(gas_limit - parent.gas_limit) < bound and gas_limit >= genesis.rules.gas_limit_min


def next_base_fee(rules: Rules, parent: Header, voted: GasSettings) -> int:
    """EIP-1559, within the voted bounds."""
    target = parent.gas_limit // rules.elasticity
    if target == 0 or parent.base_fee >= 2**192:
        raise Unverifiable("the parent's gas limit or base fee is too extreme for EIP-1559")
    change = parent.base_fee * abs(parent.gas_used - target) // target // rules.base_fee_denominator
    fee = parent.base_fee + (max(change, 1) if parent.gas_used > target else -change)
    return min([max([fee, *voted.base_fee_min]), *voted.base_fee_max])


def blob_base_fee(genesis: Genesis, header: Header) -> int:
    fraction = genesis.blobs["baseFeeUpdateFraction"]
    if header.excess_blob_gas > BLOB_FEE_EXPONENT_MAX * fraction:
        raise Unverifiable("the excess blob gas is too high for EIP-4844")
    return int(taylor_exponential(Uint(1), Uint(header.excess_blob_gas), Uint(fraction)))


def next_excess_blob_gas(genesis: Genesis, parent: Header) -> int:
    """EIP-4844 and EIP-7918."""
    target, maximum = genesis.blobs["target"], genesis.blobs["max"]
    excess = parent.excess_blob_gas + parent.blob_gas_used - target * GAS_PER_BLOB
    if excess < 0 or parent.number == 0:
        return 0
    if BLOB_BASE_COST * parent.base_fee > GAS_PER_BLOB * blob_base_fee(genesis, parent):
        return parent.excess_blob_gas + parent.blob_gas_used * (maximum - target) // maximum
    return excess


def check_succession(era: Era, header: Header, extension: Extension, parent: Header, parent_extension: Extension) -> str | None:
    if parent_extension.rules_version:
        raise Unverifiable("the parent changes the chain rules")
    genesis, record = era.genesis, era.record_starting(header.number)
    voted, run_length = parent_extension.gas, parent_extension.run_length
    new_council = record.council if record else parent_extension.next_council
    rule = first_broken(
        ("parentHash", header.parent_hash == parent_extension.last_hash(parent)),
        ("number", header.number == parent.number + run_length + 1),
        ("nextCouncil", extension.council_hash == (hash_of(new_council) if new_council else parent_extension.council_hash)),
        ("overrides", extension.cheats.parent_run == run_length),
        ("timestamp", extension.milliseconds > parent_extension.milliseconds),
        ("gasLimit", extension.overrides(SET_GAS_LIMIT) or is_next_gas_limit(genesis, parent, voted, header.gas_limit)),
        ("baseFee", extension.overrides(SET_BASE_FEE) or header.base_fee == next_base_fee(genesis.rules, parent, voted)),
        ("fixedFields", run_length > 0 or header.excess_blob_gas == next_excess_blob_gas(genesis, parent)),
        ("rulesVersion", not extension.rules_version or extension.rules_version > RULES_VERSION))
    if not rule and (extension.has_cheats or parent_extension.has_lasting_cheats):
        raise Unverifiable("cheat codes affect the block")
    return rule


def check_body(genesis: Genesis, block: Block) -> str | None:
    blobs = sum(len(transaction.blob_hashes) for transaction in block.transactions())
    return first_broken(
        ("extraData", block.extension.is_bound_to(block.header)),
        ("blockSize", len(encode(block)) <= BLOCK_BYTES_MAX),
        ("transactionsRoot", block.header.transactions_root == list_root(block.envelopes())),
        ("fixedFields", block.header.blob_gas_used == blobs * GAS_PER_BLOB),
        ("blobs", blobs <= genesis.blobs["max"]))


def sender_of(transaction: Transaction) -> bytes | None:
    fields = transaction.fields
    if fields.s == 0 and transaction.y_parity == 0 and 0 < int(fields.r) <= 2**160:
        raise Unverifiable("a transaction has an impersonated sender, which is a cheat code")
    try:
        return bytes(recover_sender(U64(transaction.chain_id or 0), fields))
    except InvalidSignatureError:
        return None


def check_transaction(genesis: Genesis, header: Header, transaction: Transaction) -> str | None:
    rules, fields, blobs = genesis.rules, transaction.fields, transaction.blob_hashes
    return first_broken(
        ("chainID", transaction.chain_id in (None, rules.chain_id)),
        ("transactionGasLimit", transaction.gas <= rules.transaction_gas_max),
        ("initCode", fields.to != b"" or len(fields.data) <= 2 * rules.code_bytes_max),
        ("intrinsicGas", transaction.gas >= int(max(calculate_intrinsic_cost(fields)))),
        ("feeCap", transaction.fee_cap >= max(transaction.tip_cap, header.base_fee)),
        ("nonce", transaction.nonce < NONCE_MAX),
        ("blockGas", transaction.gas <= header.gas_limit),
        ("transactionKind", transaction.type != 3 or len(blobs) > 0),
        ("blobs", len(blobs) <= min(BLOBS_PER_TRANSACTION_MAX, genesis.blobs["max"]) and all(one[0] == 1 for one in blobs)),
        ("blobs", not blobs or transaction.blob_fee_cap >= blob_base_fee(genesis, header)),
        ("authorizations", transaction.type != 4 or len(fields.authorizations) > 0),
        ("transactionSignature", sender_of(transaction) is not None))
