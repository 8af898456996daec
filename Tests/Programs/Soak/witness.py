"""Collects what all nodes say: who was accused of what, who was told to misbehave, and the chain itself."""

import random

from rpc import Refused, Silent
from verdict import Block, Fault

FAULTS_AT_ONCE = 100
BLOCKS_AT_ONCE = 200
# Heights of the past at which all nodes are asked for their state.
PAST_HEIGHTS = 20


class Witness:
    """Listens after each fault as well: later its traces may be gone with a node that has left."""

    def __init__(self, testbed):
        self.testbed = testbed
        self.faults, self.told, self.names = {}, set(), {}

    def listen(self):
        for node in self.testbed.nodes:
            self.names[node["address"].lower()] = node["name"]
            try:
                self.listen_to(node)
            except (Silent, Refused):
                continue  # It is asked once more at the end, when all nodes have to answer.

    def listen_to(self, node):
        caller = self.testbed.ask(node["rpcUrl"])
        for order in caller.ask("testnet_injections"):
            if order["status"] == "applied":
                self.told.add((int(order["appliedHeight"], 16), node["address"].lower()))
        start = 0
        while found := caller.ask("ranger_getFaults", hex(start), hex(FAULTS_AT_ONCE)):
            for fault in found:
                guilty = tuple(address.lower() for address in fault["guilty"])
                self.faults.setdefault(fault["id"], Fault(
                    fault["id"], int(fault["height"], 16), guilty, fault["summary"], node["name"], fault["kind"],
                    fault["rule"], fault.get("block")))
            start += len(found)

    def chains(self):
        """Every block of every node up to the lowest of their heads."""
        callers = {node["name"]: self.testbed.ask(node["rpcUrl"]) for node in self.testbed.nodes}
        last = min(int(caller.ask("eth_blockNumber"), 16) for caller in callers.values())
        return {name: read_chain(caller, last) for name, caller in callers.items()}

    def states(self, accounts, contract, slots, last):
        """What each node says of the same accounts and slots, now and in the past."""
        dice = random.Random(last)
        heights = [last, *(dice.randint(1, last) for _ in range(PAST_HEIGHTS))]
        calls = [
            (method, account, hex(height)) for height in heights for account in accounts
            for method in ("eth_getBalance", "eth_getTransactionCount")]
        calls += [("eth_getStorageAt", contract, hex(slot), hex(last)) for slot in range(slots)]
        calls += [("eth_getProof", account, [], hex(last)) for account in accounts]
        answers = {}
        for node in self.testbed.nodes:
            try:
                answers[node["name"]] = self.testbed.ask(node["rpcUrl"]).ask_all(calls)
            except (Silent, Refused) as error:
                answers[node["name"]] = str(error)
        return answers

    def whereabouts(self, hash):
        """Where a transaction is that no block has."""
        found = []
        for node in self.testbed.nodes:
            try:
                if self.testbed.ask(node["rpcUrl"]).ask("eth_getTransactionByHash", hash):
                    found.append(node["name"])
            except (Silent, Refused) as error:
                found.append(f"{node['name']} ({error})")
        return f"pending on {', '.join(found)}" if found else "unknown to every node"


def read_chain(caller, last):
    blocks = []
    for start in range(0, last + 1, BLOCKS_AT_ONCE):
        heights = range(start, min(start + BLOCKS_AT_ONCE, last + 1))
        for block in caller.ask_all([("eth_getBlockByNumber", hex(height), False) for height in heights]):
            blocks.append(Block(block["hash"], tuple(block["transactions"])) if block else Block("missing", ()))
    return blocks
