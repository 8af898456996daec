# pragma version 0.4.3
# Mints a token for payments on Dogecoin. It has the work of headers checked on the task market, and follows the chain
# with the most work from a checkpoint. A sample, and one way only: docs/features/dogecoin.md lists what it does not
# check. After a change, run samples/court/build.py.
#
# Hashes of blocks are as explorers show them. Those in Merkle trees are as SHA-256 gives them, which is the reverse.

interface Market:
    def post(
        program: bytes32, input: Bytes[HEADER_MAX], stepsMax: uint64, stride: uint64, deposit: uint256, window: uint64,
        deadline: uint64, callbackGas: uint64) -> uint64: payable
    def result(task: uint64) -> (uint8, Bytes[1024]): view
    # The state is the first word of the answer.
    def task(task: uint64) -> uint8: view

interface Court:
    def depositMin() -> uint256: view

interface Token:
    def mint(receiver: address, amount: uint256): nonpayable

# How headers are checked. `program` is samples/court/dogecoin.c; solvers have `patience` blocks. While
# `deposit` is below the court's minimum, which rises with the fees, tasks ask for twice that minimum.
struct Terms:
    market: address
    program: bytes32
    deposit: uint256
    window: uint64
    patience: uint64

# The output of that program.
struct Finding:
    verdict: uint256
    hash: bytes32
    previous: bytes32
    merkleRoot: bytes32
    target: uint256
    workHash: bytes32

struct Offer:
    sponsor: address
    reward: uint256

# The checkpoint has height 1, an unknown block 0. `jump` is an ancestor by which `_ancestor` takes short cuts.
struct Block:
    height: uint256
    chainWork: uint256
    previous: bytes32
    jump: bytes32
    merkleRoot: bytes32

event Linked:
    hash: indexed(bytes32)
    height: uint256

event Minted:
    transaction: indexed(bytes32)
    receiver: indexed(address)
    amount: uint256

COURT: constant(address) = 0x0000000000000000000000000000000000000409
HEADER_MAX: constant(uint256) = 16_384
TRANSACTION_MAX: constant(uint256) = 8_192
SCRIPT_MAX: constant(uint256) = 67
BRANCH_MAX: constant(uint256) = 20
# Three for each bit of a height.
JUMPS_MAX: constant(uint256) = 192
# Enough for the longest header, and few enough for segments of the market's usual stride.
STEPS_MAX: constant(uint64) = 2**24
CALLBACK_GAS: constant(uint64) = 300_000
CANCELLED: constant(uint8) = 6
# OP_RETURN and a push of 20 bytes.
NAMES_RECEIVER: constant(Bytes[2]) = x"6a14"

terms: public(immutable(Terms))
token: public(immutable(address))
script: public(immutable(Bytes[SCRIPT_MAX]))
workMin: public(immutable(uint256))
confirmationsMin: public(immutable(uint256))
offers: public(HashMap[uint64, Offer])
blocks: public(HashMap[bytes32, Block])
tip: public(bytes32)
isMinted: public(HashMap[bytes32, bool])


@deploy
def __init__(
    checking: Terms, tokenBlueprint: address, payee: Bytes[SCRIPT_MAX], checkpoint: bytes32, work: uint256, depth: uint256
):
    assert depth > 0, "a payment needs a confirmation"
    terms = checking
    token = create_from_blueprint(tokenBlueprint, "Dogecoin", "DOGE", convert(8, uint8))
    script = payee
    workMin = work
    confirmationsMin = depth
    self.blocks[checkpoint].height = 1
    self.blocks[checkpoint].jump = checkpoint
    self.tip = checkpoint


# Headers

@external
@payable
def submit(header: Bytes[HEADER_MAX]) -> uint64:
    """Posts a header with its auxpow as a task, and the value as the reward."""
    minimum: uint256 = staticcall Court(COURT).depositMin()
    deposit: uint256 = terms.deposit if terms.deposit >= minimum else 2 * minimum
    task: uint64 = extcall Market(terms.market).post(
        terms.program, header, STEPS_MAX, 0, deposit, terms.window, convert(block.number, uint64) + terms.patience,
        CALLBACK_GAS, value=msg.value)
    self.offers[task] = Offer(sponsor=msg.sender, reward=msg.value)
    return task


@external
def refund(task: uint64, receiver: address):
    """The market returns the reward of a cancelled task to this contract; its sponsor fetches it here."""
    offer: Offer = self.offers[task]
    assert msg.sender == offer.sponsor, "nothing of this task is yours"
    assert staticcall Market(terms.market).task(task) == CANCELLED, "the task is not cancelled"
    self.offers[task] = empty(Offer)
    raw_call(receiver, b"", value=offer.reward)


@external
def onResult(task: uint64, status: uint8, output: Bytes[1024]):
    assert msg.sender == terms.market, "only the market tells results"
    self._link(status, output)


@external
def link(task: uint64):
    """For a header whose task was finished before that of the previous one. Tells why a header is refused, too."""
    # Others choose their own program, and a window in which nobody can object.
    assert self.offers[task].sponsor != empty(address), "the task is not the bridge's"
    status: uint8 = 0
    output: Bytes[1024] = b""
    status, output = staticcall Market(terms.market).result(task)
    self._link(status, output)


@internal
def _link(status: uint8, output: Bytes[1024]):
    assert status == 0, "the program has trapped"
    found: Finding = abi_decode(output, Finding)
    assert found.verdict == 0, "the header does not hold"
    # 2^256 / (target + 1), the hashes that a miner expects to try.
    work: uint256 = ~found.target // (found.target + 1) + 1
    assert work >= workMin, "the header has too little work"
    assert self.blocks[found.hash].height == 0, "the block is linked already"
    previous: Block = self.blocks[found.previous]
    assert previous.height > 0, "the previous block is unknown"
    self.blocks[found.hash] = Block(
        height=previous.height + 1, chainWork=previous.chainWork + work, previous=found.previous,
        jump=self._jumpAfter(found.previous), merkleRoot=found.merkleRoot)
    if previous.chainWork + work > self.blocks[self.tip].chainWork:
        self.tip = found.hash
    log Linked(hash=found.hash, height=previous.height + 1)


@internal
@view
def _jumpAfter(previous: bytes32) -> bytes32:
    """Two jumps of one length merge. So any ancestor is few jumps away, and a change of chains rewrites nothing."""
    near: bytes32 = self.blocks[previous].jump
    far: bytes32 = self.blocks[near].jump
    return far if self.blocks[previous].height + self.blocks[far].height == 2 * self.blocks[near].height else previous


@internal
@view
def _ancestor(height: uint256) -> bytes32:
    """The block of the best chain at a height, or the tip where there is none so high."""
    hash: bytes32 = self.tip
    for _: uint256 in range(JUMPS_MAX):
        if self.blocks[hash].height <= height:
            break
        jump: bytes32 = self.blocks[hash].jump
        hash = jump if self.blocks[jump].height >= height else self.blocks[hash].previous
    return hash


@internal
@view
def _confirmations(hash: bytes32) -> uint256:
    height: uint256 = self.blocks[hash].height
    if height == 0 or self._ancestor(height) != hash:
        return 0
    return self.blocks[self.tip].height - height + 1


@external
@view
def confirmations(hash: bytes32) -> uint256:
    """1 for the tip, 0 for a block that is not in the best chain."""
    return self._confirmations(hash)


# Payments

@external
def mint(
    hash: bytes32, payment: Bytes[TRANSACTION_MAX], index: uint256, branch: DynArray[bytes32, BRANCH_MAX],
    coinbaseHashedOnce: bytes32, coinbaseBranch: DynArray[bytes32, BRANCH_MAX]
):
    """Mints what a transaction in block `hash` pays to the script, for whom it names. Anybody may bring it."""
    assert self._confirmations(hash) >= confirmationsMin, "the block has too few confirmations"
    # The tree does not tell a transaction of 64 bytes from two hashes. So an inner node could pass for a payment,
    assert len(payment) != 64, "64 bytes may be an inner node"
    # and a payment could hang below a real transaction. But nothing hangs to the left below the coinbase: that would
    # take a preimage of its first half, which is mostly zeros. So the coinbase shows how deep the tree is.
    root: bytes32 = self.blocks[hash].merkleRoot
    assert self._root(sha256(coinbaseHashedOnce), 0, coinbaseBranch) == root, "the coinbase is not in the block"
    assert len(branch) == len(coinbaseBranch), "the transaction is not as deep as the coinbase"
    id: bytes32 = sha256(sha256(payment))
    assert self._root(id, index, branch) == root, "the transaction is not in the block"
    assert not self.isMinted[id], "the payment is minted already"
    self.isMinted[id] = True
    receiver: address = empty(address)
    amount: uint256 = 0
    receiver, amount = self._read(payment)
    assert amount > 0, "the transaction pays the bridge nothing"
    assert receiver != empty(address), "the transaction names no receiver"
    extcall Token(token).mint(receiver, amount)
    log Minted(transaction=id, receiver=receiver, amount=amount)


@internal
@pure
def _root(leaf: bytes32, index: uint256, branch: DynArray[bytes32, BRANCH_MAX]) -> bytes32:
    for sibling: bytes32 in branch:
        leaf = sha256(sha256(concat(leaf, sibling) if index % 2 == 0 else concat(sibling, leaf)))
        index //= 2
    return leaf


@internal
@view
def _read(transaction: Bytes[TRANSACTION_MAX]) -> (address, uint256):
    """The first receiver that is named, and the sum of all outputs to the script."""
    at: uint256 = 4
    count: uint256 = 0
    length: uint256 = 0
    count, at = self._count(slice(transaction, at, 3), at)
    for _: uint256 in range(count, bound=TRANSACTION_MAX):
        # An input: what it spends in 36 bytes, a script, a sequence number in 4.
        length, at = self._count(slice(transaction, at + 36, 3), at + 36)
        at += length + 4
    receiver: address = empty(address)
    amount: uint256 = 0
    count, at = self._count(slice(transaction, at, 3), at)
    for _: uint256 in range(count, bound=TRANSACTION_MAX):
        paid: Bytes[8] = slice(transaction, at, 8)
        length, at = self._count(slice(transaction, at + 8, 3), at + 8)
        if keccak256(slice(transaction, at, length)) == keccak256(script):
            amount += self._littleEndian(paid)
        elif receiver == empty(address) and length == 22 and slice(transaction, at, 2) == NAMES_RECEIVER:
            receiver = convert(convert(slice(transaction, at + 2, 20), bytes20), address)
        at += length
    assert at + 4 == len(transaction), "the transaction is malformed"
    return receiver, amount


@internal
@pure
def _count(head: Bytes[3], at: uint256) -> (uint256, uint256):
    """A count of one or three bytes, and where it ends. Longer ones count more than a transaction here holds."""
    first: uint256 = convert(slice(head, 0, 1), uint256)
    if first < 253:
        return first, at + 1
    assert first == 253, "the transaction is malformed"
    return self._littleEndian(slice(head, 1, 2)), at + 3


@internal
@pure
def _littleEndian(digits: Bytes[8]) -> uint256:
    number: uint256 = 0
    for place: uint256 in range(len(digits), bound=8):
        number |= convert(slice(digits, place, 1), uint256) << (8 * place)
    return number
