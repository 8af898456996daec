"""Tests forced exits of tokens and of contracts' funds from a frozen chain and from its child."""

import json

from eth_abi import encode
from eth_utils import keccak
from web3.exceptions import ContractLogicError

from support.bridge_case import COLLECTIBLE, IN_FLIGHT, PROXY, UNIT, Networks
from support.constants import KLAY, MAILBOX, NOBODY
from support.paths import CONTRACTS
from support.vyper_contracts import compiled

REGISTRY = "0x0000000000000000000000000000000000000406"
SHOP, TILL = "shop", "shop/till"
# Its storage begins like a bridge's.
VAULT = """
neighbour: uint64
partner: address

@deploy
@payable
def __init__(beneficiary: address, neighbour: uint64, partner: address):
    self.neighbour = neighbour
    self.partner = partner
    if beneficiary != empty(address):
        raw_call(convert(1031, address), abi_encode(beneficiary, method_id=method_id("setBeneficiary(address)")))
"""
BALANCE, DEPOSIT = 0, 2


def bridge_abi():
    return compiled((CONTRACTS / "TokenBridge.vy").read_text(encoding="utf-8"))["abi"]


def slot(*words):
    return int.from_bytes(keccak(b"".join((int(word, 16) if isinstance(word, str) else word).to_bytes(32) for word in words)))


def named_slot(name, key):
    return int.from_bytes(keccak(name + key))


class Tree(Networks):
    """Account 0 has sent 100 GOLD to shop, and 40 of them on to till."""

    def setUp(self):
        self.shop = self.add_child(SHOP)
        self.till = self.add_child(TILL)
        self.upper, self.lower = (self.bridge("deploy", "--child", name)["address"] for name in (SHOP, TILL))
        self.gold = self.token()
        self.on_shop = self.send(SHOP, self.gold.address, 100)["destinationToken"]
        self.on_till = self.send(TILL, self.on_shop, 40)["destinationToken"]
        self.key = self.directory / "payer.key"
        self.key.touch(0o600)
        self.key.write_text(json.loads((self.directory / ".testnet/network.json").read_text())["accounts"][2]["privateKey"])

    def send(self, child, token, *what, to="child", code=0):
        return self.bridge("send", token, *what, "--to", to, "--child", child, code=code)

    def registry(self, node):
        [abi] = [one["abi"] for one in node.ask("council_contracts") if one["name"] == "ChainRegistry"]
        return node.eth.contract(REGISTRY, abi=abi).functions

    def checkpoint(self, parent, child, view):
        """Waits until the child's current block has a checkpoint that is `latest` or `finalized`."""
        height, query = child.eth.block_number, self.registry(parent)[view](child.eth.chain_id)
        parent.wait(f"block {height} is {view}", lambda: query.call()[0] >= height)

    def freeze(self, parent, child, name):
        self.checkpoint(parent, child, "latest")
        self.firetower("inject", "hidden-mint", "--level", "S", "--child", name)
        query = self.registry(parent).child(child.eth.chain_id)
        parent.wait(f"{name} is frozen", lambda: query.call()[5])

    def exit(self, parent, child, *accounts, code=0):
        self.firetower("exit", "--parent", parent.url, "--child-url", child.url, "--key", self.key, *accounts, code=code)

    def vault(self, node, gold, beneficiary=NOBODY, klay=0):
        """A contract with KLAY and tokens."""
        factory = node.eth.contract(**compiled(VAULT))
        creation = factory.constructor(beneficiary, self.till.eth.chain_id, self.lower)
        address = node.receipt(creation.transact({"from": self.owner, "value": klay * KLAY}))["contractAddress"]
        token = node.eth.contract(self.on_shop if node is self.shop else self.on_till, abi=self.gold.abi)
        self.transact(node, token.functions.transfer(address, gold * UNIT))
        return address

    def request_klay(self, node, bridge, amount, to):
        """Development account 1 sends KLAY through a bridge."""
        request = node.eth.contract(bridge, abi=bridge_abi()).functions.requestKLAYTransfer(to, amount * KLAY, b"")
        self.assertEqual(node.receipt(request.transact({"from": self.friend, "value": amount * KLAY}))["status"], 1)

    def gold_of(self, account):
        return self.balance(self.parent, self.gold.address, account) / UNIT

    def assert_rejected(self, reason, escrow, kind, subject):
        """The root's bridge rejects a claim on till, whose proof is built here without the command."""
        shop_id, till_id = self.shop.eth.chain_id, self.till.eth.chain_id
        upper = self.registry(self.parent).finalized(shop_id).call()[0]
        lower = self.registry(self.shop).finalized(till_id).call(block_identifier=upper)[0]
        ring = named_slot(b"child", till_id.to_bytes(32))
        nodes = set()
        for node, height, account, slots in [
            (self.shop, upper, REGISTRY, [ring, *(ring + 16 + 4 * place + word for place in range(64) for word in (0, 1))]),
            (self.shop, upper, MAILBOX, [named_slot(b"beneficiary", bytes.fromhex(escrow[2:]))]),
            (self.shop, upper, self.upper, [slot(3, self.gold.address)]),
            (self.shop, upper, self.on_shop, [slot(1, escrow)]),
            (self.shop, upper, escrow, [0, 1, slot(slot(8, self.on_shop), subject), *(slot(7, subject) + i for i in range(5))]),
            (self.till, lower, MAILBOX, [named_slot(b"lane", shop_id.to_bytes(32)) + 1]),
            (self.till, lower, self.lower, [slot(3, self.on_shop)]),
            (self.till, lower, self.on_till, [slot(1, subject)]),
            (self.till, lower, self.owner, []),
        ]:
            proof = node.eth.get_proof(account, slots, height)
            nodes |= {bytes(one) for part in [proof["accountProof"], *(s["proof"] for s in proof["storageProof"])] for one in part}
        headers = [bytes.fromhex(node.ask("debug_getRawHeader", hex(at))[2:]) for node, at in ((self.shop, upper), (self.till, lower))]
        proof = encode(["bytes[]", "bytes[]", "address", "uint64", "uint64", "bytes"], [headers, list(nodes), NOBODY, 0, 0, b""])
        bridge = self.parent.eth.contract(self.upper, abi=bridge_abi())
        with self.assertRaisesRegex(ContractLogicError, reason):
            bridge.functions.exitTokens(self.gold.address, [escrow], kind, subject, proof).call()


class FrozenParent(Tree):
    def test_everything_reaches_the_root_once(self):
        art = self.deploy(self.parent, COLLECTIBLE, "Art", "ART")
        for number in (1, 2, 3):
            self.transact(self.parent, art.functions.mint(self.owner, number, ""))
            wrapped = self.send(SHOP, art.address, "--id", number)["destinationToken"]
        self.send(TILL, wrapped, "--id", 1)
        delivered = self.send(TILL, self.on_shop, 1)["message"]
        heir = "0x" + "00" * 19 + "99"
        created, named = self.vault(self.till, 3, klay=2), self.vault(self.shop, 5, heir, klay=1)
        false_escrow = self.vault(self.shop, 0, MAILBOX)

        # Without endorsements no message reaches a parent. These stay in transit: a refund, a withdrawal and a deposit
        # between shop and till, and the refund of a withdrawal that the root rejects.
        late = ("--timeout", "0")
        klay = [node.eth.get_balance(self.friend) for node in (self.parent, self.shop, self.till)]
        self.transact(self.shop, self.registry(self.shop).setRangers(self.till.eth.chain_id, [heir]))
        self.request_klay(self.shop, self.lower, 1, to=created)
        self.send(TILL, wrapped, "--id", 2, "--recipient", PROXY, *late, code=IN_FLIGHT)
        self.till.wait("it is rejected", lambda: self.bridge("status", "--child", TILL)["transfers"][-1]["state"] == "refunding")
        self.request_klay(self.till, self.lower, 2, to=self.friend)
        self.send(TILL, self.on_till, 7, *late, to="parent", code=IN_FLIGHT)
        self.checkpoint(self.shop, self.till, "latest")
        self.firetower("stop", "rn1", "--child", TILL)
        self.transact(self.shop, self.registry(self.shop).setRangers(self.till.eth.chain_id, []))
        self.send(TILL, self.on_shop, 9, *late, code=IN_FLIGHT)
        self.request_klay(self.shop, self.lower, 4, to=self.friend)
        last = self.registry(self.shop).latest(self.till.eth.chain_id)
        self.shop.wait("it is final", lambda: self.registry(self.shop).finalized(self.till.eth.chain_id).call() == last.call())
        self.transact(self.parent, self.registry(self.parent).setRangers(self.shop.eth.chain_id, [heir]))
        self.send(SHOP, wrapped, "--id", 3, "--recipient", self.gold.address, *late, to="parent", code=IN_FLIGHT)
        self.request_klay(self.shop, self.upper, 8, to=self.gold.address)
        self.freeze(self.parent, self.shop, SHOP)
        self.transact(self.parent, self.registry(self.parent).setRangers(self.shop.eth.chain_id, []))

        for _ in range(2):
            self.exit(self.shop, self.till, self.owner, self.friend)
            self.assertEqual(self.gold_of(self.owner), 900 + 41 - 3 + 9)
            self.assertEqual(self.parent.eth.get_balance(self.friend), klay[0] + klay[2] + (1 + 4) * KLAY)
        self.assertEqual([art.functions.ownerOf(number).call() for number in (1, 2, 3)], [self.owner, self.owner, self.upper])
        self.assert_rejected("back already", self.lower, BALANCE, int(self.owner, 16))
        self.assert_rejected("no refund is due", self.lower, DEPOSIT, delivered)
        self.assert_rejected("more comes back", false_escrow, BALANCE, int(self.owner, 16))
        self.assert_rejected("not an escrow", named, BALANCE, int(self.owner, 16))

        before = self.parent.eth.get_balance(self.owner)
        self.exit(self.shop, self.till, created)
        self.assertEqual((self.parent.eth.get_balance(self.owner) - before, self.gold_of(self.owner)), (2 * KLAY, 950))
        self.firetower("reset", "--child", SHOP)
        self.assertEqual((self.gold_of(self.owner), self.gold_of(heir), self.parent.eth.get_balance(heir)), (995, 5, KLAY))
        self.assertEqual(art.functions.ownerOf(3).call(), self.owner)
        self.assertAlmostEqual(self.parent.eth.get_balance(self.friend), sum(klay), delta=KLAY // 100, msg="less the fees of `reset`")


class BothFrozen(Tree):
    def test_nothing_is_paid_twice_and_nothing_is_deleted_silently(self):
        before_deposit = self.parent.eth.block_number
        # A contract that no transaction has created, and that names no beneficiary.
        self.send(SHOP, self.gold.address, 6, "--recipient", PROXY)
        self.freeze(self.shop, self.till, TILL)
        self.exit(self.shop, self.till, self.owner)
        self.assertEqual(self.balance(self.shop, self.on_shop), 100 * UNIT)
        self.freeze(self.parent, self.shop, SHOP)
        self.firetower("rollback", before_deposit, "--keep-transactions", code=1)
        self.exit(self.shop, self.till, self.owner)
        self.assert_rejected("back already", self.lower, BALANCE, int(self.owner, 16))
        self.exit(self.parent, self.shop, PROXY, code=1)
        # The second attempt finds no KLAY and no stake, but still the tokens.
        for _ in range(2):
            self.assertIn(PROXY.lower(), self.firetower("reset", "--child", SHOP, code=1)[1].lower())
        self.assertEqual(self.gold_of(self.owner), 994)
