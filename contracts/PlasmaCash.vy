# pragma version 0.4.3
"""
@title Plasma Cash
@notice Holds KLAY as indivisible coins, which change hands in the blocks of an operator. Only the roots of those blocks
        are on chain. docs/plasma-protocol.md describes the formats and the exit game.
@dev An entry is what one block says about one coin: the byte 0, or the byte 1 and a transfer; and then a Merkle proof.
     Entries are read in place from the call data, because copying them would cost more than verifying them.
"""

struct Coin:
    amount: uint256
    # The checkpoint: who owns the coin after block `through`, and the block that gave it to them (0: the deposit).
    owner: address
    since: uint256
    through: uint256

struct Exit:
    claimant: address
    # The block that gave the coin to the claimant, and the one that gave it to the previous owner.
    block: uint256
    parent: uint256
    parentOwner: address
    # Later blocks do not count.
    last: uint256
    # The block number times 2^64, plus the timestamp. It passes when both have.
    deadline: uint256
    # The open challenge: an earlier transfer that the claimant must show to be spent or invalid.
    challenger: address
    challengedBlock: uint256
    challengedOwner: address

struct Transfer:
    previous: uint256
    owner: address
    # The zero address if the entry has no transfer, or one that nobody has signed.
    signer: address
    # The position after the entry.
    end: uint256

event Deposited:
    coin: indexed(uint64)
    owner: indexed(address)
    amount: uint256
    start: uint64

event BlockSubmitted:
    number: indexed(uint64)
    root: bytes32

event Checkpointed:
    coin: indexed(uint64)

event ExitStarted:
    coin: indexed(uint64)
    claimant: indexed(address)

event ExitChallenged:
    coin: indexed(uint64)
    challenger: indexed(address)

event ChallengeDismissed:
    coin: indexed(uint64)
    challenger: indexed(address)

# A challenge or a response has shown a transfer, which may be from a withheld block.
event EntryRevealed:
    coin: indexed(uint64)
    block: uint64
    entry: Bytes[ENTRY_BYTES_MAX]

event ExitRefuted:
    coin: indexed(uint64)
    claimant: indexed(address)
    challenger: address

event ExitPaid:
    coin: indexed(uint64)
    claimant: indexed(address)
    amount: uint256

COINS_PER_DEPOSIT_MAX: constant(uint256) = 128
ROOTS_PER_CALL_MAX: constant(uint256) = 256
ENTRIES_PER_CALL_MAX: constant(uint256) = 300
# The previous block, the new owner, and the signature as r, s and v.
TRANSFER_BYTES: constant(uint256) = 8 + 20 + 65
ENTRY_BYTES_MAX: constant(uint256) = 1 + TRANSFER_BYTES + 8 + 64 * 32
# Nodes accept no larger transaction.
HISTORY_BYTES_MAX: constant(uint256) = 128 * 1024
BLOCK_MAX: constant(uint256) = 2**48 - 1

operator: public(immutable(address))
# In blocks and in seconds.
challengePeriod: public(immutable(uint256))
bond: public(immutable(uint256))
# The hash of an empty subtree at each level.
EMPTY: immutable(bytes32[65])

blockCount: public(uint256)
roots: public(HashMap[uint256, bytes32])
credit: public(HashMap[address, uint256])
amounts: HashMap[uint64, uint256]
# Packed by `_pack`, because each word costs 22,100 gas. A checkpoint is zero once its coin has been paid out.
checkpoints: HashMap[uint64, uint256]
claims: HashMap[uint64, uint256[5]]


@deploy
def __init__(_operator: address, _challengePeriod: uint64, _bond: uint256):
    operator = _operator
    challengePeriod = convert(_challengePeriod, uint256)
    bond = _bond
    hashes: bytes32[65] = empty(bytes32[65])
    hashes[0] = keccak256(empty(bytes32))
    for level: uint256 in range(64):
        hashes[level + 1] = keccak256(concat(hashes[level], hashes[level]))
    EMPTY = hashes


@external
@view
def coins(coin: uint64) -> Coin:
    """
    @notice The amount is 0 if the coin does not exist. The owner is the zero address once it has been paid out.
    """
    return self._coin(coin)


@external
@view
def exits(coin: uint64) -> Exit:
    """
    @notice The claimant is the zero address if no exit is open.
    """
    return self._exit(coin)


@external
@view
def verifyProof(root: bytes32, coin: uint64, leaf: bytes32, proof: Bytes[ENTRY_BYTES_MAX]):
    """
    @notice Reverts with the reason unless the proof is canonical and leads from the leaf to the root.
    """
    start: uint256 = self._start(3)
    assert self._verify(root, convert(coin, uint256), leaf, start, start + len(proof)) == start + len(proof), (
        "Plasma: bytes are left over")


@external
@payable
def deposit(salt: uint64, start: uint64, count: uint64):
    """
    @notice Splits the KLAY into `count` coins, whose histories begin after block `start`.
    @dev The identifiers follow from the arguments alone, so the same call restores the same coins after a rollback.
    """
    number: uint256 = convert(count, uint256)
    assert number != 0 and number <= COINS_PER_DEPOSIT_MAX, "Plasma: expected 1 to 128 coins"
    assert msg.value != 0 and msg.value % number == 0, "Plasma: the coins must have equal amounts above 0"
    assert convert(start, uint256) <= BLOCK_MAX, "Plasma: the start is too late"
    amount: uint256 = msg.value // number
    for index: uint256 in range(number, bound=COINS_PER_DEPOSIT_MAX):
        coin: uint64 = convert(convert(keccak256(abi_encode(msg.sender, amount, start, salt, index)), uint256) >> 192, uint64)
        assert self.amounts[coin] == 0, "Plasma: the coin exists"
        self.amounts[coin] = amount
        self._store(coin, Coin(amount=amount, owner=msg.sender, since=0, through=convert(start, uint256)))
        log Deposited(coin=coin, owner=msg.sender, amount=amount, start=start)


@external
def submitBlocks(first: uint64, hashes: DynArray[bytes32, ROOTS_PER_CALL_MAX]):
    assert msg.sender == operator, "Plasma: only the operator submits blocks"
    number: uint256 = self.blockCount
    assert convert(first, uint256) == number + 1, "Plasma: roots are append-only"
    for root: bytes32 in hashes:
        assert root != EMPTY[64], "Plasma: a block must have a transfer"
        number += 1
        self.roots[number] = root
        log BlockSubmitted(number=convert(number, uint64), root=root)
    self.blockCount = number


@external
@payable
def startExit(coin: uint64, parent: uint64, received: uint64, entries: Bytes[2 * ENTRY_BYTES_MAX]):
    """
    @notice Claims that the caller received the coin in block `received`, from someone who received it in block `parent`.
    @param entries The entries of those two blocks, without any that the checkpoint covers.
    """
    state: Coin = self._existing(coin)
    assert msg.value == bond, "Plasma: expected the bond"
    assert self.claims[coin][0] == 0, "Plasma: an exit is open"
    claim: Exit = empty(Exit)
    claim.block = convert(received, uint256)
    position: uint256 = self._start(3)
    end: uint256 = position + len(entries)
    if claim.block <= state.through:
        assert claim.block == state.since and state.owner == msg.sender, "Plasma: the checkpoint has another owner"
    else:
        claim.parent = convert(parent, uint256)
        assert claim.parent < claim.block, "Plasma: the parent must be earlier"
        earlier: Transfer = self._received(coin, state, claim.parent, position, end)
        own: Transfer = self._spend(coin, claim.block, claim.parent, earlier.owner, earlier.end, end)
        assert own.owner == msg.sender, "Plasma: the transfer is to somebody else"
        claim.parentOwner = earlier.owner
        position = own.end
    assert position == end, "Plasma: bytes are left over"
    claim.claimant = msg.sender
    claim.last = self.blockCount
    self._restart(coin, claim)
    log ExitStarted(coin=coin, claimant=msg.sender)
    if state.through >= claim.last:
        self._payExit(coin, claim)


@external
def prove(coin: uint64, first: uint64, entries: Bytes[HISTORY_BYTES_MAX]):
    """
    @notice Moves the checkpoint over the entries of block `first` and the following ones, which truncates the history.
            During an exit only the claimant may call it, and is paid once the history is complete.
    """
    self._prove(coin, convert(first, uint256), len(entries))


@internal
def _prove(coin: uint64, first: uint256, byteCount: uint256):
    state: Coin = self._existing(coin)
    assert first == state.through + 1, "Plasma: expected the block after the checkpoint"
    claim: Exit = self._exit(coin)
    last: uint256 = self.blockCount
    if claim.claimant != empty(address):
        assert msg.sender == claim.claimant, "Plasma: only the claimant proves during an exit"
        last = claim.last
    position: uint256 = self._start(2)
    end: uint256 = position + byteCount
    for _: uint256 in range(ENTRIES_PER_CALL_MAX):
        if position == end:
            break
        state.through += 1
        assert state.through <= last, "Plasma: the history is too long"
        transfer: Transfer = self._entry(coin, state.through, position, end)
        position = transfer.end
        # An operator can include anything. Only the owner's transfer counts.
        if transfer.signer == state.owner and transfer.previous == state.since:
            state.owner = transfer.owner
            state.since = state.through
    assert position == end, "Plasma: bytes are left over"
    self._store(coin, state)
    log Checkpointed(coin=coin)
    if claim.claimant == empty(address):
        return
    if state.through >= claim.block:
        assert state.since == claim.block and state.owner == claim.claimant, "Plasma: the history contradicts the exit"
    elif state.through >= claim.parent:
        assert state.since == claim.parent, "Plasma: the history contradicts the exit"
    if claim.challenger != empty(address) and claim.challengedBlock <= state.through and claim.challengedBlock != state.since:
        self._dismiss(coin, claim)
    if state.through == last:
        self._payExit(coin, claim)


@external
def challengeAfter(coin: uint64, spent: uint64, entry: Bytes[ENTRY_BYTES_MAX]):
    """
    @notice Refutes an exit with a transfer by which the claimant has spent the coin.
    """
    claim: Exit = self._open(coin)
    self._reveal(coin, spent, claim.block, claim.claimant, claim.last, entry)
    self._refute(coin, claim)


@external
def challengeBetween(coin: uint64, spent: uint64, entry: Bytes[ENTRY_BYTES_MAX]):
    """
    @notice Refutes an exit with an earlier transfer of the previous owner: the claimant's is a double spend.
    """
    claim: Exit = self._open(coin)
    assert self._coin(coin).through < claim.block, "Plasma: the claim is proven"
    self._reveal(coin, spent, claim.parent, claim.parentOwner, claim.block - 1, entry)
    self._refute(coin, claim)


@external
@payable
def challengeBefore(coin: uint64, received: uint64, entry: Bytes[ENTRY_BYTES_MAX]):
    """
    @notice Names a transfer before the exit's parent that was never spent. The exit fails unless that is answered.
    @dev One challenge at a time suffices, because a whole challenge period follows each answer.
    @param entry Empty if the checkpoint covers the block.
    """
    claim: Exit = self._open(coin)
    assert msg.value == bond, "Plasma: expected the bond"
    assert claim.challenger == empty(address), "Plasma: a challenge is open"
    number: uint256 = convert(received, uint256)
    assert number < claim.parent, "Plasma: expected a block before the parent"
    start: uint256 = self._start(2)
    earlier: Transfer = self._received(coin, self._coin(coin), number, start, start + len(entry))
    assert earlier.end == start + len(entry), "Plasma: bytes are left over"
    claim.challenger = msg.sender
    claim.challengedBlock = number
    claim.challengedOwner = earlier.owner
    self._restart(coin, claim)
    log ExitChallenged(coin=coin, challenger=msg.sender)


@external
def respond(coin: uint64, spent: uint64, entry: Bytes[ENTRY_BYTES_MAX]):
    """
    @notice Answers the open challenge with the transfer that spent the challenger's. `prove` answers it too.
    """
    claim: Exit = self._open(coin)
    assert claim.challenger != empty(address), "Plasma: no challenge is open"
    self._reveal(coin, spent, claim.challengedBlock, claim.challengedOwner, claim.parent, entry)
    self._dismiss(coin, claim)


@external
def finishExit(coin: uint64):
    """
    @notice After the challenge period: pays the claimant, or refutes the exit if a challenge is unanswered.
    """
    claim: Exit = self._open(coin)
    assert block.number >= claim.deadline >> 64 and block.timestamp >= claim.deadline % 2**64, (
        "Plasma: the challenge period is not over")
    if claim.challenger == empty(address):
        self._payExit(coin, claim)
    else:
        self._refute(coin, claim)


@external
def withdrawCredit(recipient: address):
    amount: uint256 = self.credit[msg.sender]
    self.credit[msg.sender] = 0
    raw_call(recipient, b"", value=amount)


# Storage

@internal
@pure
def _pack(account: address, first: uint256, second: uint256) -> uint256:
    return (convert(account, uint256) << 96) | (first << 48) | second


@internal
@pure
def _unpack(word: uint256) -> (address, uint256, uint256):
    return convert(word >> 96, address), (word >> 48) & BLOCK_MAX, word & BLOCK_MAX


@internal
@view
def _coin(coin: uint64) -> Coin:
    state: Coin = empty(Coin)
    state.amount = self.amounts[coin]
    state.owner, state.since, state.through = self._unpack(self.checkpoints[coin])
    return state


@internal
def _store(coin: uint64, state: Coin):
    self.checkpoints[coin] = self._pack(state.owner, state.since, state.through)


@internal
@view
def _exit(coin: uint64) -> Exit:
    claim: Exit = empty(Exit)
    if self.claims[coin][0] == 0:
        return claim
    unused: uint256 = 0
    claim.claimant, claim.block, claim.last = self._unpack(self.claims[coin][0])
    claim.parentOwner, claim.parent, unused = self._unpack(self.claims[coin][1])
    claim.deadline = self.claims[coin][2]
    claim.challenger, claim.challengedBlock, unused = self._unpack(self.claims[coin][3])
    claim.challengedOwner, unused, unused = self._unpack(self.claims[coin][4])
    return claim


@internal
def _restart(coin: uint64, claim: Exit):
    """
    @dev Stores the exit, and starts a new challenge period.
    """
    self.claims[coin] = [
        self._pack(claim.claimant, claim.block, claim.last), self._pack(claim.parentOwner, claim.parent, 0),
        ((block.number + challengePeriod) << 64) + block.timestamp + challengePeriod,
        self._pack(claim.challenger, claim.challengedBlock, 0), self._pack(claim.challengedOwner, 0, 0)]


# The exit game

@internal
@view
def _existing(coin: uint64) -> Coin:
    state: Coin = self._coin(coin)
    assert state.owner != empty(address), "Plasma: no such coin"
    return state


@internal
@view
def _open(coin: uint64) -> Exit:
    assert self.claims[coin][0] != 0, "Plasma: no exit is open"
    return self._exit(coin)


@internal
def _dismiss(coin: uint64, claim: Exit):
    log ChallengeDismissed(coin=coin, challenger=claim.challenger)
    claim.challenger = empty(address)
    self._restart(coin, claim)
    self._forfeit(msg.sender)


@internal
def _refute(coin: uint64, claim: Exit):
    """
    @dev The open challenge wins, so a claimant gains nothing by refuting its own exit.
    """
    self.claims[coin] = empty(uint256[5])
    winner: address = msg.sender
    if claim.challenger != empty(address):
        winner = claim.challenger
        self._pay(winner, bond)
    log ExitRefuted(coin=coin, claimant=claim.claimant, challenger=winner)
    self._forfeit(winner)


@internal
def _payExit(coin: uint64, claim: Exit):
    self.claims[coin] = empty(uint256[5])
    self.checkpoints[coin] = 0
    log ExitPaid(coin=coin, claimant=claim.claimant, amount=self.amounts[coin])
    self._pay(claim.claimant, self.amounts[coin] + bond)


@internal
def _forfeit(winner: address):
    """
    @dev Half of a lost bond is burned. Otherwise a thief could block a coin for free by playing both sides.
    """
    self._pay(winner, bond // 2)
    self._pay(empty(address), bond - bond // 2)


@internal
def _pay(recipient: address, amount: uint256):
    # With this little gas the recipient cannot change any state, so it cannot reenter.
    if not raw_call(recipient, b"", value=amount, gas=0, revert_on_failure=False):
        self.credit[recipient] += amount


# Entries

@internal
def _reveal(coin: uint64, spent: uint64, previous: uint256, owner: address, last: uint256, entry: Bytes[ENTRY_BYTES_MAX]):
    """
    @dev Requires that the third argument of the call is a spend of `owner` in a block after `previous`, up to `last`.
    """
    number: uint256 = convert(spent, uint256)
    assert previous < number and number <= last, "Plasma: the block does not count"
    assert self._coin(coin).through < number, "Plasma: the checkpoint covers the block"
    start: uint256 = self._start(2)
    assert self._spend(coin, number, previous, owner, start, start + len(entry)).end == start + len(entry), (
        "Plasma: bytes are left over")
    log EntryRevealed(coin=coin, block=spent, entry=entry)


@internal
@view
def _received(coin: uint64, state: Coin, number: uint256, position: uint256, end: uint256) -> Transfer:
    """
    @dev Whom a block names as the owner: according to the checkpoint if that covers it, and otherwise to the entry.
    """
    if number <= state.through:
        assert number == state.since, "Plasma: the checkpoint has another owner"
        return Transfer(previous=0, owner=state.owner, signer=empty(address), end=position)
    transfer: Transfer = self._entry(coin, number, position, end)
    assert transfer.owner != empty(address), "Plasma: the block has no transfer of the coin"
    return transfer


@internal
@view
def _spend(coin: uint64, number: uint256, previous: uint256, owner: address, position: uint256, end: uint256) -> Transfer:
    transfer: Transfer = self._entry(coin, number, position, end)
    assert transfer.signer == owner and transfer.previous == previous, "Plasma: the owner has not signed the transfer"
    return transfer


@internal
@view
def _entry(coin: uint64, number: uint256, position: uint256, end: uint256) -> Transfer:
    assert position < end, "Plasma: the entry is cut short"
    transfer: Transfer = empty(Transfer)
    head: uint256 = convert(slice(msg.data, position, 1), uint256)
    start: uint256 = unsafe_add(position, 1)
    leaf: bytes32 = EMPTY[0]
    if head != 0:
        assert head == 1, "Plasma: the entry has an unknown kind"
        assert unsafe_add(start, TRANSFER_BYTES) <= end, "Plasma: the entry is cut short"
        packed: Bytes[TRANSFER_BYTES] = slice(msg.data, start, TRANSFER_BYTES)
        leaf = keccak256(packed)
        start = unsafe_add(start, TRANSFER_BYTES)
        word: uint256 = extract32(packed, 0, output_type=uint256)
        transfer.previous = word >> 192
        transfer.owner = convert((word >> 32) % 2**160, address)
        if transfer.owner != empty(address):
            transfer.signer = ecrecover(
                keccak256(abi_encode(chain.id, self, coin, transfer.previous, transfer.owner)),
                extract32(packed, 61, output_type=uint256) % 256, extract32(packed, 28, output_type=uint256),
                extract32(packed, 60, output_type=uint256))
    transfer.end = self._verify(self.roots[number], convert(coin, uint256), leaf, start, end)
    return transfer


@internal
@view
def _verify(root: bytes32, coin: uint256, leaf: bytes32, start: uint256, end: uint256) -> uint256:
    """
    @return The position after the proof.
    """
    assert unsafe_add(start, 8) <= end, "Plasma: the proof is cut short"
    bitmap: uint256 = convert(slice(msg.data, start, 8), uint256)
    position: uint256 = unsafe_add(start, 8)
    hashes: bytes32[65] = EMPTY
    # The levels below the first sibling are most of the tree, and get a loop that does nothing else.
    lowest: uint256 = 64
    if bitmap != 0:
        lowest = 0
        for width: uint256 in [32, 16, 8, 4, 2, 1]:
            if bitmap << unsafe_sub(256, unsafe_add(lowest, width)) == 0:
                lowest = unsafe_add(lowest, width)
    node: bytes32 = leaf
    if leaf == hashes[0]:
        node = hashes[lowest]
    else:
        # The coin's bit of the current level is the lowest, and a 1 marks the end.
        one: uint256 = 1
        path: uint256 = coin % (one << lowest) | (one << lowest)
        for sibling: bytes32 in hashes:
            if path & 1 == 0:
                node = keccak256(abi_encode(node, sibling))
            elif path == 1:
                break
            else:
                node = keccak256(abi_encode(sibling, node))
            path >>= 1
    for level: uint256 in range(lowest, 64, bound=64):
        sibling: bytes32 = hashes[level]
        if (bitmap >> level) & 1 != 0:
            assert unsafe_add(position, 32) <= end, "Plasma: the proof is cut short"
            sibling = extract32(slice(msg.data, position, 32), 0)
            assert sibling != hashes[level], "Plasma: the proof spells out an empty sibling"
            position = unsafe_add(position, 32)
        if (coin >> level) & 1 == 0:
            node = keccak256(abi_encode(node, sibling))
        else:
            node = keccak256(abi_encode(sibling, node))
    assert node == root, "Plasma: the proof does not lead to the root"
    return position


@internal
@view
def _start(argument: uint256) -> uint256:
    """
    @dev The position in the call data of the bytes that are this argument, counted from 0.
    """
    return 36 + convert(slice(msg.data, 4 + 32 * argument, 32), uint256)
