# pragma version 0.4.3
# Takes KLAY, ERC-20 and ERC-721 tokens to the chain above or below, and home again.
#
# Anybody deploys one on each of two chains, and joins each to the other. From then on nobody has power over them:
# tokens move only by letters that one bridge sends to the other. A token is kept where it belongs, and its stand-in on
# the other chain is minted; a stand-in that goes home is burnt. A chain can never bring back more of a token than was
# sent to it.
#
# Whoever uses one looks first whether `partner` of both name each other, and whether the code is this.
#
# Names, types and events are those of Klaytn's bridge. The number of a letter serves as its request's nonce.

from ethereum.ercs import IERC20
from ethereum.ercs import IERC721

interface Mailbox:
    def send(neighbour: uint64, to: address, allowance: uint64, data: Bytes[8192]) -> uint64: payable
    def sender() -> (uint64, address): view
    def lane(neighbour: uint64) -> (uint64, uint64, uint256): view
    def lastWord(
        neighbour: uint64, account: address, slot: uint256, header: Bytes[HEADER_MAX],
        witness: DynArray[Bytes[NODE_MAX], NODES_MAX]) -> (bool, uint256): view
    def exitWord(line: DynArray[uint64, LINE_MAX], account: address, slot: uint256, proof: Bytes[PROOF_MAX]) -> uint256: view
    def exitPayee(line: DynArray[uint64, LINE_MAX], account: address, proof: Bytes[PROOF_MAX]) -> address: view
    def isRefundDue(
        line: DynArray[uint64, LINE_MAX], toParent: bool, number: uint64, proof: Bytes[PROOF_MAX]) -> bool: view

interface TwinToken:
    def mint(receiver: address, amount: uint256): nonpayable
    def burn(owner: address, amount: uint256): nonpayable

interface TwinCollectible:
    def mint(receiver: address, id: uint256, uri: String[1024]): nonpayable
    def restore(receiver: address, id: uint256): nonpayable
    def burn(owner: address, id: uint256): nonpayable

event Joined:
    neighbour: uint64
    partner: address

event RequestValueTransfer:
    tokenType: uint8
    sender: indexed(address)
    to: indexed(address)
    token: indexed(address)
    valueOrId: uint256
    requestNonce: uint64
    fee: uint256
    extraData: Bytes[4096]

event HandleValueTransfer:
    requestTxHash: bytes32 # Always zero: no contract knows the hash of its transaction.
    tokenType: uint8
    sender: indexed(address)
    to: indexed(address)
    token: indexed(address)
    valueOrId: uint256
    handleNonce: uint64
    lowerHandleNonce: uint64
    extraData: Bytes[4096]

# The other chain has refused a request. Where `isGivenBack` is false, `giveBack` can be tried again.
event ReturnValueTransfer:
    tokenType: uint8
    sender: indexed(address)
    token: indexed(address)
    valueOrId: uint256
    requestNonce: indexed(uint64)
    isGivenBack: bool
    reason: Bytes[256]

struct Request:
    tokenType: uint8
    sender: address
    token: address
    valueOrId: uint256
    hasFailed: bool

MAILBOX: constant(address) = 0x0000000000000000000000000000000000000407
KLAY: constant(uint8) = 0
ERC20: constant(uint8) = 1
ERC721: constant(uint8) = 2
# What a letter may spend on the other chain. The first of a token makes the stand-in there.
GREETING_GAS: constant(uint64) = 300_000
KLAY_GAS: constant(uint64) = 500_000
ERC20_GAS: constant(uint64) = 1_500_000
ERC721_GAS: constant(uint64) = 3_000_000
# Of the 200,000 that the mailbox gives when it returns a letter.
GIVING_GAS: constant(uint256) = 130_000
# A token may lack what it is asked for. A fallback that writes, like a wrapped coin's, then burns all gas of the call.
ERC165_GAS: constant(uint256) = 30_000
METADATA_GAS: constant(uint256) = 500_000
NAME_MAX: constant(uint256) = 64
URI_MAX: constant(uint256) = 1024
# What shows the state of the other chain: a header, and nodes of tries.
HEADER_MAX: constant(uint256) = 1024
NODE_MAX: constant(uint256) = 1024
NODES_MAX: constant(uint256) = 64
# Where the partner keeps `twins`, and stand-ins keep who has what.
TWINS_SLOT: constant(uint256) = 3
BALANCES_SLOT: constant(uint256) = 1
OWNERS_SLOT: constant(uint256) = 2
# Where other bridges keep what `exitTokens` reads of them.
NEIGHBOUR_SLOT: constant(uint256) = 0
PARTNER_SLOT: constant(uint256) = 1
REQUESTS_SLOT: constant(uint256) = 7
HAS_LEFT_SLOT: constant(uint256) = 8
EXITED_SLOT: constant(uint256) = 9
# A frozen chain and its descendants, and the size of a proof about them.
LINE_MAX: constant(uint256) = 9
PROOF_MAX: constant(uint256) = 65536
# What `exitTokens` pays: an ERC-20 balance, an ERC-721 token, or a transfer in transit to or from the last chain.
BALANCE: constant(uint8) = 0
ITEM: constant(uint8) = 1
DEPOSIT: constant(uint8) = 2
WITHDRAWAL: constant(uint8) = 3
# With the two words before a text.
ANSWER_MAX: constant(uint256) = URI_MAX + 64

deployer: public(immutable(address))
# Blueprints (ERC-5202) of the stand-ins.
tokenBlueprint: public(immutable(address))
collectibleBlueprint: public(immutable(address))

neighbour: public(uint64)
partner: public(address)
# Whether the partner has written. Before, it may not exist, and what is sent there would be lost.
isOpen: public(bool)
# Tokens of the other chain and their stand-ins here, and the other way round.
twins: public(HashMap[address, address])
originals: public(HashMap[address, address])
# Tokens of this chain that are on the other one.
locked: public(HashMap[address, uint256])
isKept: public(HashMap[address, HashMap[uint256, bool]])
# By the number of their letter. Those that arrive stay here, since nobody reports it.
requests: public(HashMap[uint64, Request])
# Who has taken a token home from a frozen chain.
hasLeft: public(HashMap[address, HashMap[address, bool]])
# The other claims on a token that `exitTokens` has paid.
exited: public(HashMap[address, HashMap[bytes32, bool]])
# How much of a token it has paid out of each escrow.
paidFrom: HashMap[bytes32, uint256]


@deploy
def __init__(token: address, collectible: address):
    """
    @param token Blueprint of TwinToken
    @param collectible Blueprint of TwinCollectible
    """
    assert token.is_contract and collectible.is_contract, "there is no blueprint"
    deployer = msg.sender
    tokenBlueprint = token
    collectibleBlueprint = collectible
    # If this chain is frozen, what the bridge holds belongs to its depositors and not to its creator. An older mailbox
    # lacks the function, and has no exits for contracts.
    isMarked: bool = raw_call(
        MAILBOX, abi_encode(MAILBOX, method_id=method_id("setBeneficiary(address)")), revert_on_failure=False)


# Joining

@external
def join(neighbour: uint64, partner: address):
    """Binds the bridge to its partner on a chain above or below, once and for all."""
    assert msg.sender == deployer, "only who has deployed the bridge can join it"
    assert self.partner == empty(address), "the bridge has a partner"
    assert partner not in [empty(address), MAILBOX], "this is no bridge"
    self.neighbour = neighbour
    self.partner = partner
    log Joined(neighbour=neighbour, partner=partner)
    self._greet()


@internal
def _greet():
    letter: Bytes[4] = method_id("greet()", output_type=Bytes[4])
    extcall Mailbox(MAILBOX).send(self.neighbour, self.partner, GREETING_GAS, letter)


@external
def greet():
    """The partner is there and joined to this bridge. It may have missed the first greeting, so it gets another one."""
    self._requirePartner()
    if not self.isOpen:
        self.isOpen = True
        self._greet()


# Out
#
# A token may call others while it moves. Requests exclude each other, or one could count what arrives for another one.
# What the mailbox calls is not excluded: somebody could bring letters amid a request to have them fail.

@external
@payable
@nonreentrant
def requestKLAYTransfer(to: address, amount: uint256, extraData: Bytes[4096]):
    assert msg.value == amount, "the value is not what is to be transferred"
    nonce: uint64 = self._nextNonce(to)
    letter: Bytes[8192] = abi_encode(
        nonce, msg.sender, to, extraData, method_id=method_id("handleKLAYTransfer(uint64,address,address,bytes)"))
    self._request(KLAY, to, empty(address), amount, extraData, KLAY_GAS, letter, amount)


@external
@nonreentrant
def requestERC20Transfer(token: address, to: address, amount: uint256, feeLimit: uint256, extraData: Bytes[4096]):
    """Takes what the sender has approved; stand-ins need no approval. There are no fees, whatever their limit is."""
    assert not self._isCollectible(token), "this is an ERC-721 token"
    home: address = self.originals[token]
    sent: uint256 = amount
    named: String[ANSWER_MAX] = ""
    symbol: String[ANSWER_MAX] = ""
    decimals: uint256 = 0
    if home != empty(address):
        extcall TwinToken(token).burn(msg.sender, amount)
    else:
        # Some tokens keep a part of each transfer.
        before: uint256 = staticcall IERC20(token).balanceOf(self)
        assert extcall IERC20(token).transferFrom(msg.sender, self, amount, default_return_value=True), "no transfer"
        sent = staticcall IERC20(token).balanceOf(self) - before
        self.locked[token] += sent
        named = self._text(token, method_id("name()", output_type=Bytes[4]), NAME_MAX)
        symbol = self._text(token, method_id("symbol()", output_type=Bytes[4]), NAME_MAX)
        decimals = self._number(token, method_id("decimals()", output_type=Bytes[4]), METADATA_GAS)
        if decimals > 255:
            decimals = 0
    assert sent > 0, "there is nothing to transfer"
    nonce: uint64 = self._nextNonce(to)
    letter: Bytes[8192] = abi_encode(
        nonce, msg.sender, to, home if home != empty(address) else token, home != empty(address), sent, named, symbol,
        decimals, extraData,
        method_id=method_id(
            "handleERC20Transfer(uint64,address,address,address,bool,uint256,string,string,uint8,bytes)"))
    self._request(ERC20, to, token, sent, extraData, ERC20_GAS, letter, 0)


@external
@nonreentrant
def requestERC721Transfer(token: address, to: address, id: uint256, extraData: Bytes[4096]):
    """Takes a token that the sender has approved; a stand-in needs no approval."""
    assert self._isCollectible(token), "this is no ERC-721 token"
    home: address = self.originals[token]
    named: String[ANSWER_MAX] = ""
    symbol: String[ANSWER_MAX] = ""
    uri: String[ANSWER_MAX] = ""
    if home != empty(address):
        extcall TwinCollectible(token).burn(msg.sender, id)
    else:
        extcall IERC721(token).transferFrom(msg.sender, self, id)
        assert staticcall IERC721(token).ownerOf(id) == self, "no transfer"
        self.isKept[token][id] = True
        named = self._text(token, method_id("name()", output_type=Bytes[4]), NAME_MAX)
        symbol = self._text(token, method_id("symbol()", output_type=Bytes[4]), NAME_MAX)
        uri = self._text(token, abi_encode(id, method_id=method_id("tokenURI(uint256)")), URI_MAX)
    nonce: uint64 = self._nextNonce(to)
    letter: Bytes[8192] = abi_encode(
        nonce, msg.sender, to, home if home != empty(address) else token, home != empty(address), id, named, symbol,
        uri, extraData,
        method_id=method_id(
            "handleERC721Transfer(uint64,address,address,address,bool,uint256,string,string,string,bytes)"))
    self._request(ERC721, to, token, id, extraData, ERC721_GAS, letter, 0)


@internal
@view
def _nextNonce(to: address) -> uint64:
    """The number of the next letter: asked for last, since a token that moves may send some."""
    assert self.isOpen, "the partner has not written yet"
    assert to not in [empty(address), self.partner], "nobody could use the tokens there"
    return (staticcall Mailbox(MAILBOX).lane(self.neighbour))[0] + 1


@internal
def _request(
    tokenType: uint8, to: address, token: address, valueOrId: uint256, extraData: Bytes[4096], allowance: uint64,
    letter: Bytes[8192], peb: uint256
):
    nonce: uint64 = extcall Mailbox(MAILBOX).send(self.neighbour, self.partner, allowance, letter, value=peb)
    self.requests[nonce] = Request(
        tokenType=tokenType, sender=msg.sender, token=token, valueOrId=valueOrId, hasFailed=False)
    log RequestValueTransfer(
        tokenType=tokenType, sender=msg.sender, to=to, token=token, valueOrId=valueOrId, requestNonce=nonce, fee=0,
        extraData=extraData)


# What tokens say of themselves. Whatever is missing, odd or too long is left out, and keeps no token from moving.

@internal
@view
def _text(token: address, question: Bytes[36], most: uint256) -> String[ANSWER_MAX]:
    succeeded: bool = False
    answer: Bytes[ANSWER_MAX] = b""
    succeeded, answer = raw_call(
        token, question, max_outsize=ANSWER_MAX, gas=METADATA_GAS, is_static_call=True, revert_on_failure=False)
    if not succeeded or len(answer) < 64 or convert(slice(answer, 0, 32), uint256) != 32:
        return ""
    size: uint256 = convert(slice(answer, 32, 32), uint256)
    if size == 0 or size > most or size > len(answer) - 64:
        return ""
    return convert(slice(answer, 64, size), String[ANSWER_MAX])


@internal
@view
def _number(token: address, question: Bytes[36], limit: uint256) -> uint256:
    succeeded: bool = False
    answer: Bytes[32] = b""
    succeeded, answer = raw_call(token, question, max_outsize=32, gas=limit, is_static_call=True, revert_on_failure=False)
    return convert(answer, uint256) if succeeded and len(answer) == 32 else 0


@internal
@view
def _isCollectible(token: address) -> bool:
    """By ERC-165. Both kinds have the same `transferFrom`, and one taken for the other could not leave again."""
    question: Bytes[36] = abi_encode(0x80ac58cd, method_id=method_id("supportsInterface(bytes4)"))
    return self._number(token, question, ERC165_GAS) == 1


# In

@internal
@view
def _requireSender(expected: address, reason: String[64]):
    neighbour: uint64 = 0
    account: address = empty(address)
    neighbour, account = staticcall Mailbox(MAILBOX).sender()
    assert msg.sender == MAILBOX and neighbour == self.neighbour and account == expected, reason


@internal
@view
def _requirePartner():
    self._requireSender(self.partner, "only the partner's letters can do this")


@external
@payable
def handleKLAYTransfer(nonce: uint64, sender: address, to: address, extraData: Bytes[4096]):
    self._requirePartner()
    raw_call(to, b"", value=msg.value)
    self._handled(KLAY, sender, to, empty(address), msg.value, nonce, extraData)


@external
def handleERC20Transfer(
    nonce: uint64, sender: address, to: address, token: address, isHome: bool, amount: uint256, named: String[NAME_MAX],
    symbol: String[NAME_MAX], decimals: uint8, extraData: Bytes[4096]
):
    self._requirePartner()
    here: address = token
    if isHome:
        self._release(token, to, amount)
    else:
        here = self.twins[token]
        if here == empty(address):
            here = create_from_blueprint(tokenBlueprint, named, symbol, decimals)
            self._pair(token, here)
        extcall TwinToken(here).mint(to, amount)
    self._handled(ERC20, sender, to, here, amount, nonce, extraData)


@external
def handleERC721Transfer(
    nonce: uint64, sender: address, to: address, token: address, isHome: bool, id: uint256, named: String[NAME_MAX],
    symbol: String[NAME_MAX], uri: String[URI_MAX], extraData: Bytes[4096]
):
    self._requirePartner()
    here: address = token
    if isHome:
        self._forget(token, id)
        extcall IERC721(token).safeTransferFrom(self, to, id)
    else:
        here = self.twins[token]
        if here == empty(address):
            here = create_from_blueprint(collectibleBlueprint, named, symbol)
            self._pair(token, here)
        extcall TwinCollectible(here).mint(to, id, uri)
    self._handled(ERC721, sender, to, here, id, nonce, extraData)


@internal
def _pair(token: address, twin: address):
    self.twins[token] = twin
    self.originals[twin] = token


@internal
def _release(token: address, to: address, amount: uint256):
    assert self.locked[token] >= amount, "more comes back than was sent"
    self.locked[token] -= amount
    assert extcall IERC20(token).transfer(to, amount, default_return_value=True), "no transfer"


@internal
def _forget(token: address, id: uint256):
    assert self.isKept[token][id], "the token was not sent"
    self.isKept[token][id] = False


@internal
def _handled(
    tokenType: uint8, sender: address, to: address, token: address, valueOrId: uint256, nonce: uint64,
    extraData: Bytes[4096]
):
    # Letters come in their order: all before this one have been handled or refused.
    log HandleValueTransfer(
        requestTxHash=empty(bytes32), tokenType=tokenType, sender=sender, to=to, token=token, valueOrId=valueOrId,
        handleNonce=nonce, lowerHandleNonce=nonce + 1, extraData=extraData)


# Back

@external
@payable
def letterReturned(neighbour: uint64, number: uint64, reason: Bytes[256]):
    """The mailbox says that a letter has failed. It does so once, so this must not fail, whatever the token does."""
    # Anybody can have the mailbox call this by a letter, whose sender it names. It is that itself when it returns one.
    self._requireSender(MAILBOX, "only the mailbox returns letters")
    request: Request = self.requests[number]
    # A greeting has come before the partner was joined, which will greet by itself.
    if request.sender == empty(address):
        return
    request.hasFailed = True
    if request.tokenType == KLAY:
        # A chain that lies may return less than it was sent, and the rest would be other people's.
        request.valueOrId = msg.value
    self.requests[number] = request
    isGivenBack: bool = raw_call(
        self, abi_encode(number, method_id=method_id("giveBack(uint64)")), gas=GIVING_GAS, revert_on_failure=False)
    log ReturnValueTransfer(
        tokenType=request.tokenType, sender=request.sender, token=request.token, valueOrId=request.valueOrId,
        requestNonce=number, isGivenBack=isGivenBack, reason=reason)


@external
def giveBack(number: uint64):
    """Gives the sender what a failed letter should have brought. Anybody may try again where it has not worked."""
    request: Request = self.requests[number]
    assert request.hasFailed, "no such request has failed, or its tokens are back"
    self.requests[number] = empty(Request)
    isTwin: bool = self.originals[request.token] != empty(address)
    if request.tokenType == KLAY:
        raw_call(request.sender, b"", value=request.valueOrId)
    elif request.tokenType == ERC20:
        if isTwin:
            extcall TwinToken(request.token).mint(request.sender, request.valueOrId)
        else:
            self._release(request.token, request.sender, request.valueOrId)
    elif isTwin:
        extcall TwinCollectible(request.token).restore(request.sender, request.valueOrId)
    else:
        self._forget(request.token, request.valueOrId)
        # Its sender had it before, and so is not asked.
        extcall IERC721(request.token).transferFrom(self, request.sender, request.valueOrId)


# Home from a chain that its parent has frozen
#
# It sends no letters any more, so its last good state says who has what. Anybody may show it, for anybody.

@external
@nonreentrant
def leaveERC20(
    token: address, owner: address, header: Bytes[HEADER_MAX], witness: DynArray[Bytes[NODE_MAX], NODES_MAX]
):
    assert not self.hasLeft[token][owner], "the tokens are back already"
    self.hasLeft[token][owner] = True
    twin: address = self._lastTwin(token, header, witness)
    amount: uint256 = self._lastEntry(twin, BALANCES_SLOT, convert(owner, bytes32), header, witness)
    assert amount > 0, "there were none"
    self._requirePerson(owner, header, witness)
    self._release(token, owner, amount)


@external
@nonreentrant
def leaveERC721(
    token: address, id: uint256, header: Bytes[HEADER_MAX], witness: DynArray[Bytes[NODE_MAX], NODES_MAX]
):
    twin: address = self._lastTwin(token, header, witness)
    entry: uint256 = self._lastEntry(twin, OWNERS_SLOT, convert(id, bytes32), header, witness)
    owner: address = convert(convert(entry, uint160), address)
    assert owner != empty(address), "the token was not there"
    self._requirePerson(owner, header, witness)
    self._forget(token, id)
    extcall IERC721(token).transferFrom(self, owner, id)


@internal
@view
def _lastTwin(
    token: address, header: Bytes[HEADER_MAX], witness: DynArray[Bytes[NODE_MAX], NODES_MAX]
) -> address:
    entry: uint256 = self._lastEntry(self.partner, TWINS_SLOT, convert(token, bytes32), header, witness)
    assert entry != 0, "nothing stood for the token"
    return convert(convert(entry, uint160), address)


@internal
@view
def _lastEntry(
    account: address, slot: uint256, key: bytes32, header: Bytes[HEADER_MAX],
    witness: DynArray[Bytes[NODE_MAX], NODES_MAX]
) -> uint256:
    """What a contract there had under a key."""
    return (staticcall Mailbox(MAILBOX).lastWord(self.neighbour, account, self._slot(slot, key), header, witness))[1]


@internal
@pure
def _slot(mapping: uint256, key: bytes32) -> uint256:
    return convert(keccak256(concat(convert(mapping, bytes32), key)), uint256)


@internal
@view
def _requirePerson(
    owner: address, header: Bytes[HEADER_MAX], witness: DynArray[Bytes[NODE_MAX], NODES_MAX]
):
    """The address of a contract there can be somebody else's here."""
    isContract: bool = (staticcall Mailbox(MAILBOX).lastWord(self.neighbour, owner, 0, header, witness))[0]
    assert not isContract, "they belong to a contract there"


# Forced exits for descendants of the frozen chain, for contracts, and for transfers in transit
#
# A token on a descendant is locked in an escrow, which is another bridge, on each chain between here and there.

@external
@nonreentrant
def exitTokens(
    token: address, escrows: DynArray[address, LINE_MAX - 1], kind: uint8, subject: uint256, proof: Bytes[PROOF_MAX]
):
    """
    @param token The token on this chain
    @param escrows The bridges that passed it on, from the frozen chain down. Empty for a claim on the frozen chain
    @param subject The owner of a BALANCE, the id of an ITEM, or the message number of a DEPOSIT or a WITHDRAWAL
    @param proof As for the mailbox's `leaveContract`
    """
    line: DynArray[uint64, LINE_MAX] = [self.neighbour]
    partner: address = self.partner
    wrapped: DynArray[address, LINE_MAX] = [self._wrapped(line, partner, token, proof)]
    for escrow: address in escrows:
        assert self._payee(line, escrow, proof) == MAILBOX, "this is not an escrow"
        partner = convert(self._word(line, escrow, PARTNER_SLOT, proof), address)
        child: uint64 = convert(self._word(line, escrow, NEIGHBOUR_SLOT, proof), uint64)
        line.append(child)
        twin: address = self._wrapped(line, partner, wrapped[len(wrapped) - 1], proof)
        wrapped.append(twin)

    claim: Request = self._claim(line, wrapped, escrows, partner, kind, subject, proof)
    self._recordExit(token, line, wrapped, escrows, kind, subject, proof)
    self._drawOnEscrows(token, line, wrapped, escrows, claim, proof)
    if kind == DEPOSIT:
        line.pop()
    payee: address = self._payee(line, claim.sender, proof)
    assert payee not in [empty(address), MAILBOX], "the owner is a contract without a payee"
    if claim.tokenType == ERC20:
        assert claim.valueOrId > 0, "there were none"
        self._release(token, payee, claim.valueOrId)
    else:
        self._forget(token, claim.valueOrId)
        extcall IERC721(token).transferFrom(self, payee, claim.valueOrId)


@internal
@view
def _claim(
    line: DynArray[uint64, LINE_MAX], wrapped: DynArray[address, LINE_MAX], escrows: DynArray[address, LINE_MAX - 1],
    partner: address, kind: uint8, subject: uint256, proof: Bytes[PROOF_MAX]
) -> Request:
    """What is owed, with its owner as `sender`."""
    twin: address = wrapped[len(escrows)]
    key: bytes32 = convert(subject, bytes32)
    if kind == BALANCE:
        amount: uint256 = self._word(line, twin, self._slot(BALANCES_SLOT, key), proof)
        return Request(tokenType=ERC20, sender=convert(subject, address), token=twin, valueOrId=amount, hasFailed=False)
    if kind == ITEM:
        owner: address = convert(self._word(line, twin, self._slot(OWNERS_SLOT, key), proof), address)
        return Request(tokenType=ERC721, sender=owner, token=twin, valueOrId=subject, hasFailed=False)

    source: DynArray[uint64, LINE_MAX] = line
    bridge: address = partner
    if kind != WITHDRAWAL:
        # This bridge's own deposits come back through `letterReturned`.
        assert kind == DEPOSIT and len(escrows) > 0, "there is no such kind of claim"
        source.pop()
        bridge = escrows[len(escrows) - 1]
        twin = wrapped[len(escrows) - 1]
    first: uint256 = self._slot(REQUESTS_SLOT, key)
    words: uint256[5] = empty(uint256[5])
    for index: uint256 in range(5):
        words[index] = self._word(source, bridge, first + index, proof)
    request: Request = Request(
        tokenType=convert(words[0], uint8), sender=convert(words[1], address), token=convert(words[2], address),
        valueOrId=words[3], hasFailed=words[4] != 0)
    assert request.tokenType in [ERC20, ERC721] and request.token == twin, "this is not a transfer of the token"
    if not request.hasFailed:
        isDue: bool = staticcall Mailbox(MAILBOX).isRefundDue(line, kind == WITHDRAWAL, convert(subject, uint64), proof)
        assert isDue, "no refund is due for this transfer"
    return request


@internal
def _recordExit(
    token: address, line: DynArray[uint64, LINE_MAX], wrapped: DynArray[address, LINE_MAX],
    escrows: DynArray[address, LINE_MAX - 1], kind: uint8, subject: uint256, proof: Bytes[PROOF_MAX]
):
    """Each escrow may have paid the claim itself, if its child was frozen first."""
    mapping: uint256 = HAS_LEFT_SLOT if kind == BALANCE else EXITED_SLOT
    key: bytes32 = convert(subject, bytes32) if kind == BALANCE else keccak256(abi_encode(kind, subject))
    upper: DynArray[uint64, LINE_MAX] = line
    for step: uint256 in range(len(escrows), bound=LINE_MAX):
        upper.pop()
        index: uint256 = len(upper) - 1
        slot: uint256 = self._slot(self._slot(mapping, convert(wrapped[index], bytes32)), key)
        assert self._word(upper, escrows[index], slot, proof) == 0, "the tokens are back already"
        key = keccak256(abi_encode(mapping, key, escrows[index]))
        mapping = EXITED_SLOT
    if mapping == HAS_LEFT_SLOT:
        assert not self.hasLeft[token][convert(subject, address)], "the tokens are back already"
        self.hasLeft[token][convert(subject, address)] = True
    else:
        assert not self.exited[token][key], "the tokens are back already"
        self.exited[token][key] = True


@internal
def _drawOnEscrows(
    token: address, line: DynArray[uint64, LINE_MAX], wrapped: DynArray[address, LINE_MAX],
    escrows: DynArray[address, LINE_MAX - 1], claim: Request, proof: Bytes[PROOF_MAX]
):
    """A descendant gets no more than each escrow holds, so that it cannot take the tokens of other users."""
    upper: DynArray[uint64, LINE_MAX] = []
    path: bytes32 = convert(token, bytes32)
    for index: uint256 in range(len(escrows), bound=LINE_MAX):
        upper.append(line[index])
        escrow: bytes32 = convert(escrows[index], bytes32)
        if claim.tokenType == ERC20:
            path = keccak256(concat(path, escrow))
            self.paidFrom[path] += claim.valueOrId
            held: uint256 = self._word(upper, wrapped[index], self._slot(BALANCES_SLOT, escrow), proof)
            assert self.paidFrom[path] <= held, "more comes back than was sent"
        else:
            slot: uint256 = self._slot(OWNERS_SLOT, convert(claim.valueOrId, bytes32))
            assert self._word(upper, wrapped[index], slot, proof) == convert(escrow, uint256), "the token was not sent"


@internal
@view
def _wrapped(line: DynArray[uint64, LINE_MAX], bridge: address, token: address, proof: Bytes[PROOF_MAX]) -> address:
    return convert(self._word(line, bridge, self._slot(TWINS_SLOT, convert(token, bytes32)), proof), address)


@internal
@view
def _word(line: DynArray[uint64, LINE_MAX], account: address, slot: uint256, proof: Bytes[PROOF_MAX]) -> uint256:
    return staticcall Mailbox(MAILBOX).exitWord(line, account, slot, proof)


@internal
@view
def _payee(line: DynArray[uint64, LINE_MAX], account: address, proof: Bytes[PROOF_MAX]) -> address:
    return staticcall Mailbox(MAILBOX).exitPayee(line, account, proof)
