"""Derives the rules, the first council and block 0 from genesis.json."""

from hashlib import sha256
from typing import Any, NamedTuple

from coincurve import PrivateKey

from formats import (
    ZERO_HASH,
    Block,
    Council,
    Extension,
    Header,
    Unverifiable,
    Validator,
    decode,
    encode,
    from_hex,
    halves,
    hash_of,
    keccak,
    to_address,
    to_item,
)
from tries import EMPTY_ROOT, Store

RULES_VERSION: int = 11
OPERATORS: int = 64
KLAY: int = 10**18
COUNCIL, REWARDS, PARAMETERS, STAKING, RANGERS, CONTRIBUTIONS = map(to_address, range(0x400, 0x406))
ACCOUNT_KEYS: bytes = to_address(0x408)
BEACON_ROOTS: bytes = from_hex("000f3df6d732807ef1319fb7b8bb8522d0beac02")
HISTORY: bytes = from_hex("0000f90827f1c53a10cb7a02335b175320002935")
CODE_HASHES: dict[bytes, bytes] = {
    BEACON_ROOTS: from_hex("f57acd40259872606d76197ef052f3d35588dadf919ee1f0e3cb9b62d3f4b02c"),
    HISTORY: from_hex("6e49e66782037c0555897870e29fa5e552daf4719552131a0abce779daec0a5d"),
    REWARDS: keccak(b"\xfe"),
}
FIRST_VALIDATOR_SLOT: int = 256
FLAGS: set[str] = {"children", "councilVotes", "court", "development", "klaytnTransactions", "parameterVotes"}
FEATURES: set[str] = {
    "blobs", "chainTree", "isolatedMessages", "overrides", "rewardTokens", "safeSlashing", "servicePartners", "stagedProofs"}
# Older chains lack them. They change only native contracts, cheat codes and Klaytn's transaction types.
OPTIONAL_FEATURES: set[str] = {"escrowRefunds", "exactHeaders", "intervalIncreases", "roleRemoval"}
FIXED_FIELDS: dict[str, Any] = {
    "ommers_hash": hash_of([]), "difficulty": 0, "nonce": bytes(8), "withdrawals_root": EMPTY_ROOT,
    "requests_hash": sha256().digest(), "block_access_list_hash": None, "slot_number": None}


class Rules(NamedTuple):
    chain_id: int
    transaction_gas_max: int
    block_reward: int
    proposer_percent: int
    poc_percent: int
    kir_percent: int
    poc_fund: bytes
    kir_fund: bytes
    committee_size_max: int
    timestamp_drift: int
    elasticity: int
    base_fee_denominator: int
    gas_limit_divisor: int
    gas_limit_min: int
    code_bytes_max: int


class Economy(NamedTuple):
    minimum_stake: int
    ranger_bond: int
    withdrawal_delay: int
    epoch_length: int
    claim_delay: int
    find_split: list[int]
    contribution_split: list[int]
    proposer_part: int


class Allocation(NamedTuple):
    nonce: int
    balance: int
    code: bytes
    slots: list[tuple[int, int]]


def number(value: int | str) -> int:
    return int(value, 16) if isinstance(value, str) and value.startswith("0x") else int(value)


def slot_key(slot: int) -> bytes:
    return keccak(slot.to_bytes(32, "big"))


def validator_words(validator: Validator, voter: int) -> list[int]:
    """Its four slots in the Council contract."""
    return [*halves(validator.public_key), int.from_bytes(validator.reward_address, "big"), voter]


def read_rules(file: dict[str, Any]) -> Rules:
    rest = dict(file["rules"])
    split, features = rest.pop("rewardSplit"), rest.pop("features", {})
    if "amsterdam" in features:
        raise Unverifiable("this ranger cannot verify a chain with the hardfork amsterdam")
    rest.pop("economy", None)
    rules = Rules._make([
        number(file["chainId"]), number(rest.pop("transactionGasMax")), number(rest.pop("blockReward")),
        *(number(split[key]) for key in ("proposer", "pocFund", "kirFund")),
        from_hex(rest.pop("pocFund")), from_hex(rest.pop("kirFund")),
        *(number(rest.pop(key)) for key in (
            "committeeSizeMax", "timestampDriftMilliseconds", "elasticity", "baseFeeChangeDenominator",
            "gasLimitBoundDivisor", "gasLimitMin")),
        number(rest.pop("codeBytesMax", 24_576))])
    other = ({key for key in rest if rest[key] is not False} ^ FLAGS) | ((features.keys() - OPTIONAL_FEATURES) ^ FEATURES)
    for name, feature in features.items():
        if feature["version"] != 1 or ("parameters" in feature) != (name in ("blobs", "chainTree")):
            other.add(name)
    other |= file.keys() - {"chainId", "timestampMilliseconds", "gasLimit", "baseFeePerGas", "rules", "council", "alloc"}
    if other:
        raise Unverifiable(f"the chain differs from a default one in: {', '.join(sorted(other))}")
    return rules


def read_economy(fields: dict[str, Any]) -> Economy:
    return Economy._make([
        *(number(fields[key]) for key in ("minimumStake", "rangerBond", "withdrawalDelay", "epochLength", "claimDelay")),
        *([int(share) for share in fields[key].split("/")] for key in ("findSplit", "contributionSplit")),
        number(fields.get("proposerPart", -1)) + 1])


def add_economy(accounts: dict[bytes, Allocation], council: Council, economy: Economy) -> None:
    stake, count = economy.minimum_stake * KLAY, len(council.validators)
    slots = [int.from_bytes(keccak(b"\x03" + one.address + one.reward_address), "big") for one in council.validators]
    accounts[STAKING] = Allocation(1, count * stake, b"\xfe", [(0, count * stake), *((slot, stake) for slot in sorted(slots))])
    accounts[RANGERS] = accounts[CONTRIBUTIONS] = accounts[REWARDS] = Allocation(1, 0, b"\xfe", [])
    accounts[REWARDS] = Allocation(1, 0, b"\xfe", [(0, sum(one.balance for one in accounts.values()))])
    accounts[COUNCIL].slots.extend([(2**41, 1), (2**41 + 2, int.from_bytes(council.hash, "big"))])


def read_accounts(alloc: dict[str, Any], council: Council, economy: Economy | None) -> dict[bytes, Allocation]:
    accounts = {}
    for name, fields in alloc.items():
        slots = sorted((number(slot), number(value)) for slot, value in fields.get("storage", {}).items())
        accounts[from_hex(name)] = Allocation(
            number(fields.get("nonce", 0)), number(fields.get("balance", 0)), from_hex(fields.get("code", "")), slots)
    words = [word for validator in council.validators for word in validator_words(validator, 0)]
    accounts[COUNCIL] = Allocation(1, 0, b"\xfe", [(0, len(council.validators)), *enumerate(words, FIRST_VALIDATOR_SLOT)])
    for native in (0x402, 0x406, 0x407, 0x408, 0x409):
        accounts[to_address(native)] = Allocation(1, 0, b"\xfe", [])
    for operator in range(OPERATORS):
        key = PrivateKey(keccak(b"firetower/operator/%d" % operator)).public_key.format(compressed=False)
        accounts[keccak(key[1:])[12:]] = Allocation(0, 10**27, b"", [])
    if economy:
        add_economy(accounts, council, economy)
    for address, code_hash in CODE_HASHES.items():
        if address not in accounts or keccak(accounts[address].code) != code_hash:
            raise Unverifiable(f"the system contract 0x{address.hex()} has other code")
    return {address: one._replace(slots=[pair for pair in one.slots if pair[1]]) for address, one in sorted(accounts.items())}


class Genesis:
    def __init__(self, file: dict[str, Any]) -> None:
        self.rules: Rules = read_rules(file)
        self.economy: Economy | None = read_economy(file["rules"]["economy"]) if "economy" in file["rules"] else None
        features = file["rules"]["features"]
        self.blobs: dict[str, int] = {key: number(value) for key, value in features["blobs"]["parameters"].items()}
        parameters = {
            "blobs": encode(sorted((key.encode(), value) for key, value in self.blobs.items())),
            "chainTree": from_hex(features["chainTree"]["parameters"])}
        self.recovery_keys: list[bytes] = decode(parameters["chainTree"])[0]
        if self.economy:
            parameters["economy"] = encode(self.economy)
        names = sorted(FLAGS | features.keys() | parameters.keys())
        rules = [RULES_VERSION, *self.rules, [[name.encode(), 1, parameters.get(name, b"")] for name in names]]

        validators = [Validator(from_hex(one["publicKey"]), from_hex(one["rewardAddress"])) for one in file["council"]]
        self.council: Council = Council(to_item(sorted(validators, key=lambda one: one.address)))
        accounts = read_accounts(file["alloc"], self.council, self.economy)
        store, leaves = Store([]), {}
        for address, account in accounts.items():
            storage_root = store.update(EMPTY_ROOT, {slot_key(slot): encode(value) for slot, value in account.slots})
            leaves[keccak(address)] = encode([account.nonce, account.balance, storage_root, keccak(account.code)])

        milliseconds, gas_limit, base_fee = (number(file[key]) for key in ("timestampMilliseconds", "gasLimit", "baseFeePerGas"))
        extension = Extension(1, self.council.hash, EMPTY_ROOT, milliseconds)
        header = Header(
            parent_hash=ZERO_HASH, beneficiary=bytes(20), state_root=store.update(EMPTY_ROOT, leaves),
            transactions_root=EMPTY_ROOT, receipts_root=EMPTY_ROOT, logs_bloom=bytes(256), number=0, gas_limit=gas_limit,
            gas_used=0, timestamp=milliseconds // 1000, extra_data=hash_of(extension), prev_randao=ZERO_HASH,
            optional_base_fee=base_fee, optional_blob_gas_used=0, optional_excess_blob_gas=0, optional_beacon_root=hash_of(rules),
            **FIXED_FIELDS)
        self.block: Block = Block(header, [], [], [], extension)
        self.hash: bytes = hash_of(header)
        listed = [[address, *account] for address, account in accounts.items()]
        self.encoded: bytes = encode([rules, self.council.validators, milliseconds, gas_limit, base_fee, listed])
