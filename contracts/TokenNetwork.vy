# pragma version 0.4.3
"""
@title Token network
@notice Payment channels for one ERC-20 token, with the interface and the signed messages of Raiden 0.50.
@dev It differs from Raiden in two ways, which docs/channel-protocol.md explains:
     A deadline or timeout is a block number times 2^64 plus a number of seconds, and passes only when both have.
     A channel's identifier follows from its participants and from how many channels they have had.
"""

from ethereum.ercs import IERC20

interface SecretRegistry:
    def getSecretRevealMoment(secrethash: bytes32) -> uint256: view

event ChannelOpened:
    channel_identifier: indexed(uint256)
    participant1: indexed(address)
    participant2: indexed(address)

event ChannelNewDeposit:
    channel_identifier: indexed(uint256)
    participant: indexed(address)
    total_deposit: uint256

event ChannelWithdraw:
    channel_identifier: indexed(uint256)
    participant: indexed(address)
    total_withdraw: uint256

event ChannelClosed:
    channel_identifier: indexed(uint256)
    closing_participant: indexed(address)
    nonce: indexed(uint256)
    balance_hash: bytes32

event NonClosingBalanceProofUpdated:
    channel_identifier: indexed(uint256)
    closing_participant: indexed(address)
    nonce: indexed(uint256)
    balance_hash: bytes32

event ChannelSettled:
    channel_identifier: indexed(uint256)
    participant1: address
    participant1_amount: uint256
    participant1_locksroot: bytes32
    participant2: address
    participant2_amount: uint256
    participant2_locksroot: bytes32

event ChannelUnlocked:
    channel_identifier: indexed(uint256)
    receiver: indexed(address)
    sender: indexed(address)
    locksroot: bytes32
    unlocked_amount: uint256
    returned_tokens: uint256

event DeprecationSwitch:
    new_value: bool

struct WithdrawInput:
    participant: address
    total_withdraw: uint256
    withdrawable_until: uint256
    participant_signature: Bytes[65]
    partner_signature: Bytes[65]

struct SettleInput:
    participant: address
    transferred_amount: uint256
    locked_amount: uint256
    locksroot: bytes32

# One participant's part of a channel. The balance proof is one that this participant has signed.
struct Side:
    deposit: uint256
    withdrawn: uint256
    balance_hash: bytes32
    nonce: uint256

# The locks that one participant had sent when the channel was settled.
struct Escrow:
    locksroot: bytes32
    amount: uint256

# The values of getChannelState.
UNKNOWN: constant(uint256) = 0
OPEN: constant(uint256) = 1
CLOSED: constant(uint256) = 2
SETTLED: constant(uint256) = 3
REMOVED: constant(uint256) = 4

# The kinds of signed messages.
BALANCE_PROOF: constant(uint256) = 1
UPDATE: constant(uint256) = 2
WITHDRAWAL: constant(uint256) = 3

LOCK_BYTES: constant(uint256) = 96
LOCKS_MAX: constant(uint256) = 160
SEQUENCE: constant(uint256) = 2**32 - 1
SECONDS: constant(uint256) = 2**64 - 1

token: public(immutable(IERC20))
secret_registry: public(immutable(SecretRegistry))
settle_timeout: public(immutable(uint256))

controller: public(address)
safety_deprecation_switch: public(bool)
channel_participant_deposit_limit: public(uint256)
token_network_deposit_limit: public(uint256)
channel_counter: public(uint256)

# The latest channel of a pair, by its identifier without the sequence number. From the lowest bit:
# 32 the sequence number, 8 OPEN, CLOSED or 0, 8 whether the lower address has closed it, 128 settleable_after.
pairs: HashMap[uint256, uint256]
sides: HashMap[uint256, HashMap[address, Side]]
escrows: HashMap[bytes32, Escrow]


@deploy
def __init__(
    _token_address: IERC20, _secret_registry: SecretRegistry, _settle_timeout: uint256, _controller: address,
    _channel_participant_deposit_limit: uint256, _token_network_deposit_limit: uint256
):
    assert _token_address.address.is_contract, "the token is not a contract"
    assert _secret_registry.address.is_contract, "the secret registry is not a contract"
    assert _settle_timeout > 0 and _settle_timeout & ~(SEQUENCE << 64 | SEQUENCE) == 0, "invalid timeout"
    assert _controller != empty(address), "invalid controller"
    assert _channel_participant_deposit_limit > 0, "invalid deposit limit"
    assert _token_network_deposit_limit >= _channel_participant_deposit_limit, "invalid deposit limit"
    token = _token_address
    secret_registry = _secret_registry
    settle_timeout = _settle_timeout
    self.controller = _controller
    self.channel_participant_deposit_limit = _channel_participant_deposit_limit
    self.token_network_deposit_limit = _token_network_deposit_limit


# Opening and deposits

@external
def openChannel(participant1: address, participant2: address) -> uint256:
    return self._open(participant1, participant2)


@external
def openChannelWithDeposit(participant1: address, participant2: address, participant1_total_deposit: uint256) -> uint256:
    channel: uint256 = self._open(participant1, participant2)
    self._deposit(channel, participant1, participant1_total_deposit, participant2)
    return channel


@external
def setTotalDeposit(channel_identifier: uint256, participant: address, total_deposit: uint256, partner: address):
    """@notice Raises the participant's deposit. The caller pays."""
    assert not self.safety_deprecation_switch, "the network is deprecated"
    self._require(channel_identifier, participant, partner, OPEN)
    self._deposit(channel_identifier, participant, total_deposit, partner)


@internal
def _open(one: address, other: address) -> uint256:
    assert not self.safety_deprecation_switch, "the network is deprecated"
    assert staticcall token.balanceOf(self) < self.token_network_deposit_limit, "the network's deposit limit is reached"
    key: uint256 = self._pair_key(one, other)
    pair: uint256 = self.pairs[key]
    assert pair < SEQUENCE, "the participants already have a channel"
    self.pairs[key] = OPEN << 32 | (pair + 1)
    self.channel_counter += 1
    channel: uint256 = key << 32 | (pair + 1)
    log ChannelOpened(channel_identifier=channel, participant1=one, participant2=other)
    return channel


@internal
def _deposit(channel: uint256, participant: address, total: uint256, partner: address):
    before: uint256 = self.sides[channel][participant].deposit
    assert total > before, "the total deposit must rise"
    assert total <= self.channel_participant_deposit_limit, "the participant's deposit limit is exceeded"
    held: uint256 = staticcall token.balanceOf(self)
    assert held + (total - before) <= self.token_network_deposit_limit, "the network's deposit limit is exceeded"
    assert total <= max_value(uint256) - self.sides[channel][partner].deposit, "the deposits overflow"
    self.sides[channel][participant].deposit = total
    log ChannelNewDeposit(channel_identifier=channel, participant=participant, total_deposit=total)
    assert extcall token.transferFrom(msg.sender, self, total - before, default_return_value=True), "transfer failed"


# Withdrawals that both participants have signed

@external
def setTotalWithdraw(
    channel_identifier: uint256, participant: address, total_withdraw: uint256, withdrawable_until: uint256,
    participant_signature: Bytes[65], partner_signature: Bytes[65]
):
    self._withdraw(channel_identifier, WithdrawInput(
        participant=participant, total_withdraw=total_withdraw, withdrawable_until=withdrawable_until,
        participant_signature=participant_signature, partner_signature=partner_signature))


@external
def setTotalWithdraw2(channel_identifier: uint256, withdraw_data: WithdrawInput):
    self._withdraw(channel_identifier, withdraw_data)


@external
def cooperativeSettle(channel_identifier: uint256, data1: WithdrawInput, data2: WithdrawInput):
    """@notice Ends a channel at once, with two withdrawals that add up to its deposits."""
    channel: uint256 = channel_identifier
    self._require(channel, data1.participant, data2.participant, OPEN)
    deposits: uint256 = self.sides[channel][data1.participant].deposit + self.sides[channel][data2.participant].deposit
    assert data1.total_withdraw + data2.total_withdraw == deposits, "the totals differ from the deposits"
    due1: uint256 = self._amount_due(channel, data1, data2.participant)
    due2: uint256 = self._amount_due(channel, data2, data1.participant)
    # Before any transfer, because a token may call back.
    self._remove(channel, data1.participant, data2.participant)
    self._pay_withdrawal(channel, data1.participant, data1.total_withdraw, due1)
    self._pay_withdrawal(channel, data2.participant, data2.total_withdraw, due2)
    log ChannelSettled(
        channel_identifier=channel,
        participant1=data1.participant, participant1_amount=data1.total_withdraw, participant1_locksroot=empty(bytes32),
        participant2=data2.participant, participant2_amount=data2.total_withdraw, participant2_locksroot=empty(bytes32))


@internal
def _withdraw(channel: uint256, request: WithdrawInput):
    partner: address = self._cosigner(channel, request)
    self._require(channel, request.participant, partner, OPEN)
    before: uint256 = self.sides[channel][request.participant].withdrawn
    assert request.total_withdraw > before, "the total withdrawal must rise"
    deposits: uint256 = self.sides[channel][request.participant].deposit + self.sides[channel][partner].deposit
    assert request.total_withdraw + self.sides[channel][partner].withdrawn <= deposits, "the deposits are exceeded"
    self.sides[channel][request.participant].withdrawn = request.total_withdraw
    self._pay_withdrawal(channel, request.participant, request.total_withdraw, request.total_withdraw - before)


@internal
@view
def _amount_due(channel: uint256, request: WithdrawInput, partner: address) -> uint256:
    """@dev A participant that has already withdrawn its total needs no signatures."""
    before: uint256 = self.sides[channel][request.participant].withdrawn
    assert request.total_withdraw >= before, "more has been withdrawn already"
    if request.total_withdraw > before:
        assert self._cosigner(channel, request) == partner, "the partner has not signed the withdrawal"
    return request.total_withdraw - before


@internal
@view
def _cosigner(channel: uint256, request: WithdrawInput) -> address:
    assert not self._has_reached(self._now(), request.withdrawable_until), "the withdrawal has expired"
    digest: bytes32 = keccak256(concat(
        b"\x19Ethereum Signed Message:\n200", self._header(WITHDRAWAL, channel), convert(request.participant, bytes20),
        convert(request.total_withdraw, bytes32), convert(request.withdrawable_until, bytes32)))
    assert self._signer(digest, request.participant_signature) == request.participant, "the participant has not signed"
    return self._signer(digest, request.partner_signature)


@internal
def _pay_withdrawal(channel: uint256, participant: address, total: uint256, amount: uint256):
    if amount > 0:
        log ChannelWithdraw(channel_identifier=channel, participant=participant, total_withdraw=total)
        self._pay(participant, amount)


# Closing without the partner

@external
def closeChannel(
    channel_identifier: uint256, non_closing_participant: address, closing_participant: address, balance_hash: bytes32,
    nonce: uint256, additional_hash: bytes32, non_closing_signature: Bytes[65], closing_signature: Bytes[65]
):
    """@notice Starts the settlement timeout, with the partner's balance proof. A nonce of 0 means that there is none."""
    channel: uint256 = channel_identifier
    self._require(channel, closing_participant, non_closing_participant, OPEN)
    proof: Bytes[96] = concat(balance_hash, convert(nonce, bytes32), additional_hash)
    countersigner: address = self._countersigner(BALANCE_PROOF, channel, proof, non_closing_signature, closing_signature)
    assert countersigner == closing_participant, "the closing participant has not signed"
    if nonce > 0:
        self._store_proof(channel, non_closing_participant, proof, non_closing_signature)
    is_lower: uint256 = convert(self._is_lower(closing_participant, non_closing_participant), uint256)
    deadline: uint256 = self._now() + settle_timeout
    self.pairs[channel >> 32] = deadline << 48 | is_lower << 40 | CLOSED << 32 | (channel & SEQUENCE)
    log ChannelClosed(
        channel_identifier=channel, closing_participant=closing_participant, nonce=nonce, balance_hash=balance_hash)


@external
def updateNonClosingBalanceProof(
    channel_identifier: uint256, closing_participant: address, non_closing_participant: address, balance_hash: bytes32,
    nonce: uint256, additional_hash: bytes32, closing_signature: Bytes[65], non_closing_signature: Bytes[65]
):
    """@notice Submits the closing participant's balance proof. Anyone who has the countersignature may call it."""
    channel: uint256 = channel_identifier
    self._require(channel, closing_participant, non_closing_participant, CLOSED)
    assert self._has_closed(channel, closing_participant, non_closing_participant), "the other participant has closed"
    assert balance_hash != empty(bytes32), "the balance proof is empty"
    proof: Bytes[96] = concat(balance_hash, convert(nonce, bytes32), additional_hash)
    countersigner: address = self._countersigner(UPDATE, channel, proof, closing_signature, non_closing_signature)
    assert countersigner == non_closing_participant, "the non-closing participant has not signed"
    self._store_proof(channel, closing_participant, proof, closing_signature)
    log NonClosingBalanceProofUpdated(
        channel_identifier=channel, closing_participant=closing_participant, nonce=nonce, balance_hash=balance_hash)


@internal
def _store_proof(channel: uint256, signer: address, proof: Bytes[96], signature: Bytes[65]):
    digest: bytes32 = keccak256(concat(b"\x19Ethereum Signed Message:\n212", self._header(BALANCE_PROOF, channel), proof))
    assert self._signer(digest, signature) == signer, "the balance proof has a wrong signature"
    nonce: uint256 = extract32(proof, 32, output_type=uint256)
    assert nonce > self.sides[channel][signer].nonce, "the nonce must rise"
    self.sides[channel][signer].nonce = nonce
    self.sides[channel][signer].balance_hash = extract32(proof, 0)


@internal
@view
def _countersigner(
    kind: uint256, channel: uint256, proof: Bytes[96], signature: Bytes[65], countersignature: Bytes[65]
) -> address:
    digest: bytes32 = keccak256(concat(b"\x19Ethereum Signed Message:\n277", self._header(kind, channel), proof, signature))
    return self._signer(digest, countersignature)


# Settlement

@external
def settleChannel(
    channel_identifier: uint256,
    participant1: address, participant1_transferred_amount: uint256, participant1_locked_amount: uint256,
    participant1_locksroot: bytes32,
    participant2: address, participant2_transferred_amount: uint256, participant2_locked_amount: uint256,
    participant2_locksroot: bytes32
):
    """@notice Pays out a closed channel. Participant 2 must be the one with the higher transferred plus locked amount."""
    self._settle(
        channel_identifier,
        SettleInput(
            participant=participant1, transferred_amount=participant1_transferred_amount,
            locked_amount=participant1_locked_amount, locksroot=participant1_locksroot),
        SettleInput(
            participant=participant2, transferred_amount=participant2_transferred_amount,
            locked_amount=participant2_locked_amount, locksroot=participant2_locksroot))


@external
def settleChannel2(channel_identifier: uint256, participant1_settlement: SettleInput, participant2_settlement: SettleInput):
    self._settle(channel_identifier, participant1_settlement, participant2_settlement)


@internal
def _settle(channel: uint256, payee: SettleInput, payer: SettleInput):
    """@dev It first counts every lock as paid, and then holds the locked amounts back from their receivers."""
    self._require(channel, payee.participant, payer.participant, CLOSED)
    deadline: uint256 = self.pairs[channel >> 32] >> 48
    assert self._has_reached(self._now(), deadline + 1), "the settlement timeout has not passed"
    self._require_contents(channel, payee)
    self._require_contents(channel, payer)
    sent: uint256 = self._add(payer.transferred_amount, payer.locked_amount)
    returned: uint256 = self._add(payee.transferred_amount, payee.locked_amount)
    assert sent >= returned, "the participants are in the wrong order"

    deposit: uint256 = self.sides[channel][payee.participant].deposit
    withdrawn: uint256 = self.sides[channel][payee.participant].withdrawn
    funds: uint256 = (
        deposit + self.sides[channel][payer.participant].deposit - withdrawn - self.sides[channel][payer.participant].withdrawn)
    payee_share: uint256 = min(funds, max(self._add(deposit, sent - returned), withdrawn) - withdrawn)
    held_for_payee: uint256 = min(payee_share, payer.locked_amount)
    held_for_payer: uint256 = min(funds - payee_share, payee.locked_amount)
    payee_amount: uint256 = payee_share - held_for_payee
    payer_amount: uint256 = funds - payee_share - held_for_payer

    self._remove(channel, payee.participant, payer.participant)
    self._hold(channel, payer, payee.participant, held_for_payee)
    self._hold(channel, payee, payer.participant, held_for_payer)
    log ChannelSettled(
        channel_identifier=channel,
        participant1=payee.participant, participant1_amount=payee_amount, participant1_locksroot=payee.locksroot,
        participant2=payer.participant, participant2_amount=payer_amount, participant2_locksroot=payer.locksroot)
    self._pay(payee.participant, payee_amount)
    self._pay(payer.participant, payer_amount)


@internal
@view
def _require_contents(channel: uint256, given: SettleInput):
    stored: bytes32 = self.sides[channel][given.participant].balance_hash
    if stored != empty(bytes32) or given.transferred_amount != 0 or given.locked_amount != 0:
        found: bytes32 = keccak256(abi_encode(given.transferred_amount, given.locked_amount, given.locksroot))
        assert found == stored, "the amounts do not match the balance proof"


@internal
def _hold(channel: uint256, sender: SettleInput, receiver: address, amount: uint256):
    if amount > 0:
        self.escrows[self._escrow_key(channel, sender.participant, receiver)] = Escrow(locksroot=sender.locksroot, amount=amount)


@internal
def _remove(channel: uint256, one: address, other: address):
    self.pairs[channel >> 32] = channel & SEQUENCE
    for participant: address in [one, other]:
        self.sides[channel][participant].deposit = 0
        self.sides[channel][participant].withdrawn = 0
        if self.sides[channel][participant].nonce != 0:
            self.sides[channel][participant].nonce = 0
            self.sides[channel][participant].balance_hash = empty(bytes32)


@external
def unlock(channel_identifier: uint256, receiver: address, sender: address, locks: Bytes[LOCKS_MAX * LOCK_BYTES]):
    """@notice After settlement, pays the locks whose secrets were registered in time, and returns the rest."""
    key: bytes32 = self._escrow_key(channel_identifier, sender, receiver)
    escrow: Escrow = self.escrows[key]
    assert escrow.amount > 0, "nothing is locked"
    assert len(locks) % LOCK_BYTES == 0 and keccak256(locks) == escrow.locksroot, "the locks do not match the locksroot"
    self.escrows[key] = empty(Escrow)
    earned: uint256 = 0
    for index: uint256 in range(len(locks) // LOCK_BYTES, bound=LOCKS_MAX):
        start: uint256 = unsafe_mul(index, LOCK_BYTES)
        revealed: uint256 = staticcall secret_registry.getSecretRevealMoment(extract32(locks, unsafe_add(start, 64)))
        if revealed != 0 and not self._has_reached(revealed, extract32(locks, start, output_type=uint256)):
            earned = self._add(earned, extract32(locks, unsafe_add(start, 32), output_type=uint256))
    earned = min(earned, escrow.amount)
    log ChannelUnlocked(
        channel_identifier=channel_identifier, receiver=receiver, sender=sender, locksroot=escrow.locksroot,
        unlocked_amount=earned, returned_tokens=escrow.amount - earned)
    self._pay(receiver, earned)
    self._pay(sender, escrow.amount - earned)


# The controller can stop new deposits and lift their limits. It cannot touch a channel.

@external
def deprecate():
    assert msg.sender == self.controller, "only the controller may call this"
    assert not self.safety_deprecation_switch, "the network is deprecated"
    self.safety_deprecation_switch = True
    log DeprecationSwitch(new_value=True)


@external
def removeLimits():
    assert msg.sender == self.controller, "only the controller may call this"
    self.channel_participant_deposit_limit = max_value(uint256)
    self.token_network_deposit_limit = max_value(uint256)


@external
def changeController(new_controller: address):
    assert msg.sender == self.controller, "only the controller may call this"
    self.controller = new_controller


# Views

@external
@view
def getChannelIdentifier(participant: address, partner: address) -> uint256:
    """@return The pair's channel that is not settled, or 0."""
    key: uint256 = self._pair_key(participant, partner)
    pair: uint256 = self.pairs[key]
    return key << 32 | pair & SEQUENCE if pair > SEQUENCE else 0


@external
@view
def getChannelState(channel_identifier: uint256, participant1: address, participant2: address) -> uint8:
    channel: uint256 = channel_identifier
    state: uint256 = self._state(channel)
    if state == UNKNOWN and channel & SEQUENCE != 0 and channel & SEQUENCE <= self.pairs[channel >> 32] & SEQUENCE:
        sent: uint256 = self.escrows[self._escrow_key(channel, participant1, participant2)].amount
        received: uint256 = self.escrows[self._escrow_key(channel, participant2, participant1)].amount
        state = REMOVED if sent | received == 0 else SETTLED
    return convert(state, uint8)


@external
@view
def getChannelParticipantInfo(
    channel_identifier: uint256, participant: address, partner: address
) -> (uint256, uint256, bool, bytes32, uint256, bytes32, uint256):
    """@return Deposit, withdrawn, whether it has closed, balance hash, nonce, and its locksroot and locked amount."""
    side: Side = self.sides[channel_identifier][participant]
    escrow: Escrow = self.escrows[self._escrow_key(channel_identifier, participant, partner)]
    has_closed: bool = self._state(channel_identifier) == CLOSED and self._has_closed(channel_identifier, participant, partner)
    return side.deposit, side.withdrawn, has_closed, side.balance_hash, side.nonce, escrow.locksroot, escrow.amount


@external
@view
def channels(channel_identifier: uint256) -> uint8:
    return convert(self._state(channel_identifier), uint8)


@external
@view
def settleable_after(channel_identifier: uint256) -> uint256:
    if self._state(channel_identifier) != CLOSED:
        return 0
    deadline: uint256 = self.pairs[channel_identifier >> 32] >> 48
    return deadline if settle_timeout > SECONDS else deadline & SECONDS


@external
@view
def getParticipantsHash(participant: address, partner: address) -> bytes32:
    return self._pair_hash(participant, partner)


@external
@view
def getUnlockIdentifier(channel_identifier: uint256, sender: address, receiver: address) -> bytes32:
    return self._escrow_key(channel_identifier, sender, receiver)


@external
@view
def chain_id() -> uint256:
    return chain.id


# Shared checks

@internal
@view
def _require(channel: uint256, one: address, other: address, state: uint256):
    assert channel >> 32 == self._pair_key(one, other), "the channel has other participants"
    if state == OPEN:
        assert self._state(channel) == OPEN, "the channel is not open"
    else:
        assert self._state(channel) == CLOSED, "the channel is not closed"


@internal
@view
def _state(channel: uint256) -> uint256:
    pair: uint256 = self.pairs[channel >> 32]
    return pair >> 32 & 255 if pair & SEQUENCE == channel & SEQUENCE else UNKNOWN


@internal
@view
def _has_closed(channel: uint256, participant: address, partner: address) -> bool:
    return (self.pairs[channel >> 32] >> 40 & 1 == 1) == self._is_lower(participant, partner)


@internal
@pure
def _is_lower(one: address, other: address) -> bool:
    return convert(one, uint256) < convert(other, uint256)


@internal
@pure
def _pair_hash(one: address, other: address) -> bytes32:
    assert one != other and one != empty(address) and other != empty(address), "invalid participants"
    if self._is_lower(one, other):
        return keccak256(concat(convert(one, bytes20), convert(other, bytes20)))
    return keccak256(concat(convert(other, bytes20), convert(one, bytes20)))


@internal
@pure
def _pair_key(one: address, other: address) -> uint256:
    return convert(self._pair_hash(one, other), uint256) >> 32


@internal
@pure
def _escrow_key(channel: uint256, sender: address, receiver: address) -> bytes32:
    return keccak256(concat(convert(channel, bytes32), convert(sender, bytes20), convert(receiver, bytes20)))


@internal
@view
def _header(kind: uint256, channel: uint256) -> Bytes[116]:
    return concat(convert(self, bytes20), convert(chain.id, bytes32), convert(kind, bytes32), convert(channel, bytes32))


@internal
@view
def _signer(digest: bytes32, signature: Bytes[65]) -> address:
    assert len(signature) == 65, "a signature has 65 bytes"
    v: uint256 = convert(slice(signature, 64, 1), uint256)
    signer: address = ecrecover(digest, v + 27 if v < 27 else v, extract32(signature, 0), extract32(signature, 32))
    assert signer != empty(address), "invalid signature"
    return signer


@internal
@view
def _now() -> uint256:
    return block.number << 64 | block.timestamp


@internal
@pure
def _has_reached(moment: uint256, deadline: uint256) -> bool:
    return moment >> 64 >= deadline >> 64 and moment & SECONDS >= deadline & SECONDS


@internal
@pure
def _add(one: uint256, other: uint256) -> uint256:
    """@dev Saturates, so that no signed amount can make settlement revert."""
    return one + min(other, max_value(uint256) - one)


@internal
def _pay(receiver: address, amount: uint256):
    if amount > 0:
        assert extcall token.transfer(receiver, amount, default_return_value=True), "transfer failed"
