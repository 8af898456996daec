"""A parent chain and its child through web3.py, with the token bridge between them."""

import json
from contextlib import contextmanager

from eth_account import Account
from web3 import Web3
from web3.exceptions import ContractLogicError

from nodes import Node, expect, fees, rangers, validated
from support.client_network import ClientNetwork
from support.compiler import compile_code
from support.constants import KLAY, NOBODY
from support.paths import CONTRACTS

# More than any call here uses that is to fail.
CALL_GAS = 2_000_000


class Chain:
    """A network, people there, and the bridge on it."""

    def __init__(self, path):
        with open(path, encoding="utf-8") as file:
            self.network = json.load(file)
        self.nodes = [Node(node["rpcUrl"]) for node in self.network["nodes"]]
        self.node, self.eth = self.nodes[0], self.nodes[0].eth
        expect(self.node.web3.is_connected(), f"{self.node.url} does not answer")
        self.id, self.first = self.eth.chain_id, self.eth.block_number
        self.deployer, self.owner, self.friend, self.stranger = (
            Account.from_key(account["privateKey"]) for account in self.network["accounts"][:4])
        self.mailbox = self.contract("Mailbox")
        self.node.wait("the accounts have money", lambda: all(
            self.eth.get_balance(a.address) > 10 * KLAY
            for a in (self.deployer, self.owner, self.friend, self.stranger)))

    def contract(self, name):
        """One that the chain itself has."""
        [found] = [entry for entry in self.node.ask("council_contracts") if entry["name"] == name] or [None]
        expect(found, f"{self.node.url} has no {name}: there is no chain above or below")
        return self.eth.contract(address=Web3.to_checksum_address(found["address"]), abi=found["abi"])

    def sign(self, account, transaction):
        transaction |= {"chainId": self.id, "nonce": self.eth.get_transaction_count(account.address, "pending")}
        signed = account.sign_transaction(transaction)
        receipt = self.node.receipt(self.eth.send_raw_transaction(signed.raw_transaction))
        expect(receipt["status"] == 1, f"{account.address} has failed with {transaction}")
        return receipt

    def send(self, account, call, value=0):
        """The receipt of a call, with the gas that the node estimates."""
        return self.sign(account, call.build_transaction({"from": account.address, "value": value} | fees(self.node)))

    def deploy(self, source, *arguments):
        code = compile_code(source, output_formats=["abi", "bytecode"])
        receipt = self.send(self.deployer, self.eth.contract(**code).constructor(*arguments))
        return self.eth.contract(address=receipt["contractAddress"], abi=code["abi"])

    def blueprint(self, name):
        code = compile_code((CONTRACTS / name).read_text(encoding="utf-8"), output_formats=["blueprint_bytecode"])
        return self.sign(
            self.deployer, {"data": code["blueprint_bytecode"], "value": 0, "gas": 5_000_000} | fees(self.node)
        )["contractAddress"]

    def deploy_bridge(self):
        return self.deploy(
            (CONTRACTS / "TokenBridge.vy").read_text(encoding="utf-8"), self.blueprint("TwinToken.vy"),
            self.blueprint("TwinCollectible.vy"))

    def stand_in(self, token, name="TwinToken.vy"):
        """What stands here for a token of the other chain."""
        address = self.bridge.functions.twins(token.address).call()
        expect(address != NOBODY, f"nothing stands for {token.address} on chain {self.id}")
        abi = compile_code((CONTRACTS / name).read_text(encoding="utf-8"), output_formats=["abi"])["abi"]
        return self.eth.contract(address=address, abi=abi)

    def refuse(self, words, call, account, value=0):
        """Whoever tries a call that must fail is told why."""
        try:
            found = call.call({"from": account.address, "value": value, "gas": CALL_GAS})
        except ContractLogicError as error:
            expect(words in str(error.message), f"{call} says {error.message!r}, and nothing of {words!r}")
        else:
            expect(False, f"{call} is not refused, but answers {found}; expected {words!r}")

    def told(self, event, contract=None):
        """What the bridge has said since the script began, oldest first."""
        logs = getattr((contract or self.bridge).events, event)().get_logs(from_block=self.first)
        return [log["args"] for log in logs]

    def lane(self, other):
        sent, received, _ = self.mailbox.functions.lane(other.id).call()
        return sent, received


class Family:
    """A chain and the one below it."""

    def __init__(self, above, below):
        self.above, self.below = above, below

    def settle(self):
        """Returns when all letters have come, also those that answer others."""
        def is_settled():
            before, there = self.above.lane(self.below), self.below.lane(self.above)
            return before == there[::-1] and before == self.above.lane(self.below)

        self.above.node.wait("all letters have come", is_settled)

    def check_all(self, checks):
        """Runs the checks in turn. Afterwards, no ranger of either chain may have found a fault."""
        for check in checks:
            check(self)
            print(check.__doc__, flush=True)
        for chain in (self.above, self.below):
            validated(rangers(chain.nodes, chain.network), chain.eth.block_number)


def join(family):
    """Only the deployer joins a bridge to its partner, once, and nothing leaves before the partner has written."""
    above, below = family.above, family.below
    above.bridge, below.bridge = above.deploy_bridge(), below.deploy_bridge()
    for chain, other in ((above, below), (below, above)):
        functions = chain.bridge.functions
        call = functions.join(other.id, other.bridge.address)
        chain.refuse("only who has deployed", call, chain.stranger)
        chain.refuse("has not written", functions.requestKLAYTransfer(chain.owner.address, 1, b""), chain.owner, 1)
        chain.send(chain.deployer, call)
        chain.refuse("has a partner", call, chain.deployer)
        # So that the first greeting comes too early.
        family.settle()
    for chain in (above, below):
        expect(chain.bridge.functions.isOpen().call(), f"the bridge on chain {chain.id} is not open")


@contextmanager
def parent_and_child():
    """Yields a network with the child `shop`. The child has one validator, so that one invalid block freezes it."""
    with ClientNetwork(council=1, rangers=1) as network:
        network.run("up", "--child", "shop", "--validators", 1, "--rangers", 1, "--base-port", 0, "--block-time", "250ms")
        network.child_file = network.folder / "children/shop/network.json"
        yield network
