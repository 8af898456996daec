"""Deploys the token bridge of contracts on a chain and one below it, and moves tokens both ways.

KLAY, ERC-20 and ERC-721 tokens go down, up and home. Some are refused and come back, some misbehave, a false partner
asks for more than it was sent, and strangers try what only the bridges may do. Prints each check that holds. Fails
at the first that does not, or if a ranger has found a fault.
"""

from eth_utils import keccak

from bridge.odd_token import ODD_TOKEN
from nodes import expect, fees, rangers
from support.chain_pair import CALL_GAS, Chain, Family, join, parent_and_child
from support.constants import KLAY, MAILBOX, NOBODY
from support.paths import CONTRACTS, REPOSITORY

TOKEN = REPOSITORY / "Tests/Clients/Token.vy"
# As long as a name can be that a stand-in has too.
ART = "Art that has been made for nothing but trying bridges, honestly.".ljust(64, ".")
# Klaytn's events, which its tools find by the hashes of these.
REQUESTED = "RequestValueTransfer(uint8,address,address,address,uint256,uint64,uint256,bytes)"
HANDLED = "HandleValueTransfer(bytes32,uint8,address,address,address,uint256,uint64,uint64,bytes)"


FALSE_PARTNER = """
# Stands where a bridge should be: takes nothing, and says what it is told to.

interface Mailbox:
    def send(neighbour: uint64, to: address, allowance: uint64, data: Bytes[4096]) -> uint64: payable

@external
def say(neighbour: uint64, to: address, data: Bytes[4096]):
    extcall Mailbox(0x0000000000000000000000000000000000000407).send(neighbour, to, 1_000_000, data)

@external
@payable
def __default__():
    raise "I take nothing"
"""


COLLECTOR = """
# Takes collectibles.

@external
def onERC721Received(operator: address, sender: address, id: uint256, data: Bytes[32]) -> bytes4:
    return 0x150b7a02
"""


def sum_up(chain, other, token):
    """What people have of a token on the other chain is what is locked on its own."""
    locked = chain.bridge.functions.locked(token.address).call()
    held = token.functions.balanceOf(chain.bridge.address).call()
    supply = other.stand_in(token).functions.totalSupply().call()
    expect(locked == held == supply, f"{locked} are locked, the bridge has {held}, and {supply} stand for them")
    return locked


def move_tokens(family):
    """ERC-20 tokens go to the other chain with their name, change hands there, and come home."""
    chains = ((family.above, family.below), (family.below, family.above))
    for chain, other in chains:
        chain.token = chain.deploy(TOKEN.read_text(encoding="utf-8"), f"Token of {chain.id}", "TOK", 1000)
        chain.send(chain.deployer, chain.token.functions.approve(chain.bridge.address, 600))
        receipt = chain.send(chain.deployer, chain.bridge.functions.requestERC20Transfer(
            chain.token.address, other.owner.address, 600, 0, b"hello"))
        expect(receipt["logs"][-1]["topics"][0] == keccak(text=REQUESTED), "Klaytn's tools do not know the event")
    family.settle()
    for chain, other in chains:
        twin = other.stand_in(chain.token)
        found = [getattr(twin.functions, name)().call() for name in ("name", "symbol", "decimals", "totalSupply")]
        expect(found == [f"Token of {chain.id}", "TOK", 18, 600], f"the stand-in says {found}")
        expect(
            other.bridge.events.HandleValueTransfer().topic == "0x" + keccak(text=HANDLED).hex(),
            "Klaytn's tools do not know the event")
        [event] = [found for found in other.told("HandleValueTransfer") if found["valueOrId"] == 600]
        expect(
            (event["tokenType"], event["to"], event["token"], event["valueOrId"], event["extraData"])
            == (1, other.owner.address, twin.address, 600, b"hello"), f"the event says {event}")
        other.send(other.owner, twin.functions.transfer(other.friend.address, 250))
        other.refuse("insufficient", other.bridge.functions.requestERC20Transfer(
            twin.address, chain.stranger.address, 251, 0, b""), other.friend)
        other.send(other.friend, other.bridge.functions.requestERC20Transfer(
            twin.address, chain.stranger.address, 200, 0, b""))
    family.settle()
    for chain, other in chains:
        expect(chain.token.functions.balanceOf(chain.stranger.address).call() == 200, "200 tokens have not come home")
        expect(sum_up(chain, other, chain.token) == 400, "another number of tokens than 400 is still away")


def move_klay(family):
    """KLAY goes both ways, and comes back from a contract that does not take it."""
    chains = ((family.above, family.below), (family.below, family.above))
    before = {}
    for chain, other in chains:
        before[other] = other.eth.get_balance(other.stranger.address)
        functions = chain.bridge.functions
        chain.refuse("not what is to be", functions.requestKLAYTransfer(other.stranger.address, 5, b""), chain.owner, 4)
        chain.send(chain.owner, functions.requestKLAYTransfer(other.stranger.address, KLAY, b""), KLAY)
        receipt = chain.send(chain.friend, functions.requestKLAYTransfer(other.token.address, 2 * KLAY, b""), 2 * KLAY)
        before[chain, "friend"] = chain.eth.get_balance(chain.friend.address, receipt["blockNumber"])
    family.settle()
    for chain, _ in chains:
        expect(chain.eth.get_balance(chain.stranger.address) == before[chain] + KLAY, "1 KLAY has not come")
        expect(
            chain.eth.get_balance(chain.friend.address) == before[chain, "friend"] + 2 * KLAY, "2 KLAY are not back")
        expect(chain.eth.get_balance(chain.bridge.address) == 0, "the bridge has kept KLAY")
        event = chain.told("ReturnValueTransfer")[-1]
        expect(
            (event["tokenType"], event["sender"], event["isGivenBack"]) == (0, chain.friend.address, True),
            f"the event says {event}")


def move_collectibles(family):
    """ERC-721 tokens go to the other chain with their URI, and come home; who refuses one, does not get it."""
    chains = ((family.above, family.below), (family.below, family.above))
    source = (CONTRACTS / "TwinCollectible.vy").read_text(encoding="utf-8")
    for chain, other in chains:
        # Deployed by a person, the stand-in is a token like any other, which that person mints.
        chain.art = chain.deploy(source, ART, "ART")
        collector = other.deploy(COLLECTOR)
        art, bridge = chain.art.functions, chain.bridge
        for id, uri in ((6, "x" * 1024), (7, "ipfs://seven"), (8, "ipfs://eight"), (9, "ipfs://nine")):
            chain.send(chain.deployer, art.mint(chain.owner.address, id, uri))
        chain.send(chain.owner, art.setApprovalForAll(bridge.address, True))
        chain.refuse("is an ERC-721", bridge.functions.requestERC20Transfer(
            chain.art.address, other.friend.address, 7, 0, b""), chain.owner)
        chain.refuse("is no ERC-721", bridge.functions.requestERC721Transfer(
            chain.token.address, other.friend.address, 7, b""), chain.deployer)
        chain.refuse("somebody else's", bridge.functions.requestERC721Transfer(
            chain.art.address, other.friend.address, 7, b""), chain.stranger)
        # The first letter is as long as one can be. A token contract does not take collectibles.
        for id, receiver, data in (
            (6, collector.address, b"\xff" * 4096), (7, other.friend.address, b""), (8, other.token.address, b""),
            (9, other.friend.address, b""),
        ):
            chain.send(chain.owner, bridge.functions.requestERC721Transfer(chain.art.address, receiver, id, data))
    family.settle()
    for chain, other in chains:
        twin = other.stand_in(chain.art, "TwinCollectible.vy")
        expect(twin.functions.name().call() == ART, "the stand-in has another name")
        expect(twin.functions.tokenURI(6).call() == "x" * 1024, "the long URI has not come")
        expect(twin.functions.ownerOf(7).call() == other.friend.address, "the collectible has not come")
        expect(twin.functions.tokenURI(7).call() == "ipfs://seven", "the collectible has another URI")
        expect(chain.art.functions.ownerOf(8).call() == chain.owner.address, "the refused collectible is not back")
        returned = [event["valueOrId"] for event in chain.told("ReturnValueTransfer")]
        expect(8 in returned, "nothing tells that it is back")
        for id, receiver in ((7, chain.stranger.address), (9, chain.token.address)):
            other.send(other.friend, other.bridge.functions.requestERC721Transfer(twin.address, receiver, id, b""))
    family.settle()
    for chain, other in chains:
        twin = other.stand_in(chain.art, "TwinCollectible.vy")
        expect(chain.art.functions.ownerOf(7).call() == chain.stranger.address, "the collectible has not come home")
        other.refuse("no such token", twin.functions.ownerOf(7), other.friend)
        expect(twin.functions.ownerOf(9).call() == other.friend.address, "what home has refused is not back")
        expect(twin.functions.tokenURI(9).call() == "ipfs://nine", "it is back without its URI")
        expect(chain.art.functions.balanceOf(chain.bridge.address).call() == 2, "the bridge has not kept just two")


def move_odd_tokens(family):
    """Tokens that keep a part, return nothing, have no proper name or refuse to move are neither doubled nor lost."""
    above, below = family.above, family.below
    odd = above.deploy(ODD_TOKEN)
    request = above.bridge.functions.requestERC20Transfer(odd.address, below.owner.address, 1000, 0, b"")
    above.send(above.deployer, odd.functions.nest(above.bridge.address))
    above.refuse("", request, above.deployer)
    above.send(above.deployer, odd.functions.nest(NOBODY))
    above.send(above.deployer, request)
    family.settle()
    twin = below.stand_in(odd)
    found = [getattr(twin.functions, name)().call() for name in ("name", "symbol", "decimals")]
    expect(found == ["", "", 0], f"the stand-in says {found}")
    expect(sum_up(above, below, odd) == 900, "another number than what has arrived stands for it")
    above.send(above.deployer, odd.functions.shut(True))
    below.send(below.owner, below.bridge.functions.requestERC20Transfer(twin.address, above.owner.address, 300, 0, b""))
    family.settle()
    event = below.told("ReturnValueTransfer")[-1]
    expect(event["isGivenBack"] and b"closed on Sundays" in event["reason"], f"the event says {event}")
    expect(sum_up(above, below, odd) == 900, "what could not go home is not back")


def resist_a_false_partner(family):
    """A chain that lies gets what was brought to it, and nothing else; what it refuses can be fetched later."""
    above, below = family.above, family.below
    liar, bridge = below.deploy(FALSE_PARTNER), above.deploy_bridge()
    above.send(above.deployer, bridge.functions.join(below.id, liar.address))

    def say(name, *arguments):
        data = bridge.encode_abi(name, arguments)
        below.send(below.stranger, liar.functions.say(above.id, bridge.address, data))

    def claim(amount):
        people = below.stranger.address, above.stranger.address
        say("handleERC20Transfer", 1, *people, odd.address, True, amount, "", "", 0, b"")

    say("greet")
    family.settle()
    odd = above.deploy(ODD_TOKEN)
    request = bridge.functions.requestERC20Transfer(odd.address, below.owner.address, 1000, 0, b"")
    above.send(above.deployer, request)
    claim(901)
    family.settle()
    expect(odd.functions.balanceOf(above.stranger.address).call() == 0, "more came back than was sent")
    event = above.told("ReturnValueTransfer", bridge)[-1]
    expect(event["isGivenBack"] and b"I take nothing" in event["reason"], f"the event says {event}")
    expect(odd.functions.balanceOf(bridge.address).call() == 0, "the refused tokens are not back")
    # The token does not move when the letter comes back. Anybody can have it done later, once.
    # `shut` waits in the pool for the request's nonce, so it runs before the refund.
    nonce = above.eth.get_transaction_count(above.deployer.address)
    shut = odd.functions.shut(True).build_transaction({"gas": CALL_GAS, "nonce": nonce + 1} | fees(above.node))
    queued = above.eth.send_raw_transaction(above.deployer.sign_transaction(shut).raw_transaction)
    above.send(above.deployer, request)
    expect(above.node.receipt(queued)["status"] == 1, "the token is not shut")
    family.settle()
    event = above.told("ReturnValueTransfer", bridge)[-1]
    expect(not event["isGivenBack"], f"the event says {event}")
    again = bridge.functions.giveBack(event["requestNonce"])
    above.refuse("closed on Sundays", again, above.stranger)
    above.send(above.deployer, odd.functions.shut(False))
    above.send(above.stranger, again)
    above.refuse("no such request", again, above.stranger)
    expect(odd.functions.balanceOf(bridge.address).call() == 0, "the refused tokens are not back")


def resist_strangers(family):
    """Nobody but the bridges mints, burns, releases or returns, neither by calls nor by letters."""
    chains = ((family.above, family.below), (family.below, family.above))
    before = {}
    for chain, other in chains:
        thief, functions = chain.stranger, chain.bridge.functions
        home = (1, thief.address, thief.address, chain.token.address, True, 100, "", "", 0, b"")
        art = (1, thief.address, thief.address, chain.art.address, True, 9, "", "", "", b"")
        request = chain.told("RequestValueTransfer")[0]["requestNonce"]
        for call in (
            functions.greet(), functions.handleERC20Transfer(*home), functions.handleERC721Transfer(*art),
            functions.handleKLAYTransfer(1, thief.address, thief.address, b""),
        ):
            chain.refuse("only the partner's letters", call, thief)
        chain.refuse("only the mailbox", functions.letterReturned(other.id, request, b""), thief)
        chain.refuse("no such request has failed", functions.giveBack(request), thief)
        twin = chain.stand_in(other.token).functions
        chain.refuse("only the bridge mints", twin.mint(thief.address, 1), thief)
        chain.refuse("only the bridge burns", twin.burn(chain.owner.address, 1), thief)
        before[chain] = sum_up(chain, other, chain.token)
        for name, arguments in (
            ("handleERC20Transfer", home), ("handleERC721Transfer", art), ("letterReturned", (other.id, request, b""))
        ):
            data = chain.bridge.encode_abi(name, arguments)
            other.send(other.stranger, other.mailbox.functions.send(chain.id, chain.bridge.address, 1_000_000, data))
    family.settle()
    for chain, other in chains:
        expect(sum_up(chain, other, chain.token) == before[chain], "a stranger's letter has moved tokens")
        letters = [e for e in chain.told("Delivered", chain.mailbox) if e["to"] == chain.bridge.address]
        expect(not any(letter["succeeded"] for letter in letters[-3:]), "a stranger's letter has not failed")


def add_up(family):
    """All tokens are where they belong or with the bridge, and for each of those one stands on the other chain."""
    for chain, other in ((family.above, family.below), (family.below, family.above)):
        locked, twin = sum_up(chain, other, chain.token), other.stand_in(chain.token)
        for place, token, expected in ((chain, chain.token, 1000 - locked), (other, twin, locked)):
            people = place.deployer, place.owner, place.friend, place.stranger
            found = sum(token.functions.balanceOf(account.address).call() for account in people)
            expect(found == expected, f"people on chain {place.id} have {found} tokens, expected {expected}")


def resist_false_returns(family):
    """Nobody has the mailbox of the other chain say that a letter has failed which has arrived."""
    above, below = family.above, family.below
    above.send(above.deployer, above.token.functions.approve(above.bridge.address, 1))
    above.send(above.deployer, above.bridge.functions.requestERC20Transfer(
        above.token.address, below.owner.address, 1, 0, b""))
    family.settle()
    request = above.told("RequestValueTransfer")[-1]["requestNonce"]
    data = above.bridge.encode_abi("letterReturned", (below.id, request, b"forged"))
    letter = below.mailbox.encode_abi("send", (above.id, above.bridge.address, 200_000, data))
    above.send(above.stranger, above.mailbox.functions.send(below.id, MAILBOX, 1_000_000, letter))
    family.settle()
    returned = [event["requestNonce"] for event in above.told("ReturnValueTransfer")]
    expect(
        request not in returned,
        f"letter {request} has arrived, and its tokens were given back as well: a letter to the mailbox of chain "
        f"{below.id} had that send another one in its own name")
    sum_up(above, below, above.token)


def leave(family):
    """Where the parent has frozen the child, people take home the tokens that they had there, each once."""
    above, below = family.above, family.below
    [ranger] = rangers(below.nodes, below.network)
    below.node.ask("testnet_command", ["inject", "hidden-mint", "--level", "S"])
    registry = above.contract("ChainRegistry").functions
    above.node.wait("the child is frozen", lambda: registry.child(below.id).call()[5])
    [height] = above.node.wait("its last good block counts", lambda: {
        registry.latest(below.id).call()[0]} & {registry.finalized(below.id).call()[0]})
    header = ranger.ask("debug_getRawHeader", hex(height))

    def witness(*places):
        nodes = set()
        for account, slot in places:
            proof = ranger.eth.get_proof(account, [slot], height)
            nodes |= {bytes(node) for node in proof["accountProof"] + proof["storageProof"][0]["proof"]}
        return header, list(nodes)

    def entry(slot, key):
        return int.from_bytes(keccak(slot.to_bytes(32) + int(key).to_bytes(32)))

    def shown(token, twin, slot, key, owner):
        return witness(
            (below.bridge.address, entry(3, int(token.address, 16))), (twin.address, entry(slot, key)), (owner, 0))

    bridge = above.bridge.functions
    for account in (above.owner, above.friend):
        twin = below.stand_in(above.token)
        there = twin.functions.balanceOf(account.address).call(block_identifier=height)
        expect(there > 0, f"{account.address} had nothing to lose")
        before = above.token.functions.balanceOf(account.address).call()
        call = bridge.leaveERC20(
            above.token.address, account.address, *shown(above.token, twin, 1, int(account.address, 16), account.address))
        above.send(above.stranger, call)
        above.refuse("back already", call, above.stranger)
        expect(above.token.functions.balanceOf(account.address).call() == before + there, "the tokens are not home")
    art = below.stand_in(above.art, "TwinCollectible.vy")
    for id, owner in ((9, above.friend.address), (6, None)):
        owner = owner or art.functions.ownerOf(id).call(block_identifier=height)
        call = bridge.leaveERC721(above.art.address, id, *shown(above.art, art, 2, id, owner))
        if id == 6:
            above.refuse("belong to a contract", call, above.stranger)
            continue
        above.send(above.stranger, call)
        above.refuse("was not sent", call, above.stranger)
        expect(above.art.functions.ownerOf(id).call() == owner, "the collectible is not home")


CHECKS = (
    join, move_tokens, move_klay, move_collectibles, move_odd_tokens, resist_a_false_partner, resist_strangers,
    add_up, resist_false_returns,
)


def test_bridge_contracts():
    with parent_and_child() as network, network.logs_on_failure():
        family = Family(Chain(network.file), Chain(network.child_file))
        family.check_all(CHECKS)
        leave(family)
