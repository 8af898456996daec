"""A temporary network with shards, and an audit of its supply that shares no code with the router."""

import json

from eth_abi import decode
from web3 import Web3

from nodes import Node, expect
from support.constants import MAILBOX
from support.network import Network

REGISTRY, SHARDS = (Web3.to_checksum_address(f"0x{number:040x}") for number in (0x406, 0x40A))
SENT = Web3.keccak(text="Sent(uint64,address,uint64,address,uint256,uint64,bytes,uint64)")


def view(node, contract, signature, argument, results, block="latest"):
    data = Web3.keccak(text=signature)[:4] + argument.to_bytes(32)
    return decode(results, node.eth.call({"to": contract, "data": data}, block))


class ShardedNetwork(Network):
    def __enter__(self):
        super().__enter__()
        status = self.json("shards")
        self.router, self.root = Node(status["url"]), self.nodes["rn1"]
        self.ids = {shard["shard"]: shard["chainId"] for shard in status["shards"]}
        return self

    def record(self, shard):
        return json.loads((self.directory / f".testnet/children/shard{shard}/network.json").read_text(encoding="utf-8"))

    def ranger(self, shard):
        return Node(self.record(shard)["nodes"][-1]["rpcUrl"])

    def validators(self, shard):
        return [node["name"] for node in self.record(shard)["nodes"] if node["role"] == "council"]

    def home(self, account):
        return self.router.ask("shard_locate", account)["shard"]

    def final_height(self, shard, block="latest"):
        return view(self.root, REGISTRY, "finalized(uint64)", self.ids[shard], ["uint64", "bytes32", "uint64"], block)[0]

    def forge(self, shard):
        """Returns once the reserve has finalized the forged block's height, and checks that the forgery never was."""
        guilty = self.validators(shard)
        known = {fault["id"] for fault in self.ranger(shard).ask("ranger_getFaults")}
        self.run("inject", "hidden-mint", "--level", "S", "--child", f"shard{shard}")
        fault = self.router.wait("a fault proof", lambda: next(
            (fault for fault in self.ranger(shard).ask("ranger_getFaults") if fault["id"] not in known and len(fault["guilty"]) > 1), None))
        height = int(fault["height"], 16)
        self.router.wait("the reserve's blocks to become final", lambda: self.final_height(shard) > height)
        expect(not set(guilty) & set(self.validators(shard)), f"{guilty} are still validators")
        expect(self.ranger(shard).eth.get_block(height)["hash"].to_0x_hex() != fault["block"], "the forged block is final")

    def audit(self, accounts, blocks):
        """At each of these root blocks: the escrow is the accounts' balances plus the value of the messages in flight.

        Returns the number of messages that were delivered by the last one.
        """
        rangers = {shard: self.ranger(shard) for shard in self.ids}
        sent = {(source, target): [] for source in self.ids for target in self.ids.values()}
        heights, delivered = dict.fromkeys(self.ids, 0), 0
        for block in blocks:
            total, delivered = 0, 0
            for shard, ranger in rangers.items():
                final = self.final_height(shard, block)
                for height in range(heights[shard] + 1, final + 1):
                    query = {"fromBlock": hex(height), "toBlock": hex(height), "address": MAILBOX, "topics": [SENT.to_0x_hex()]}
                    for log in ranger.ask("eth_getLogs", query):
                        sent.get((shard, int(log["topics"][1], 16)), []).append(int(log["data"][130:194], 16))
                heights[shard] = final
                calls = [("eth_getBalance", [account, hex(final)]) for account in accounts]
                total += sum(int(answer["result"], 16) for answer in ranger.web3.provider.make_batch_request(calls))
            for shard, ranger in rangers.items():
                for source, source_id in self.ids.items():
                    _, received, _ = view(ranger, MAILBOX, "lane(uint64)", source_id, ["uint64"] * 2 + ["uint256"], heights[shard])
                    values = sent[source, self.ids[shard]]
                    expect(received <= len(values), f"block {block}: shard {shard} has received what is not final")
                    total, delivered = total + sum(values[received:]), delivered + received
            escrow = self.root.eth.get_balance(SHARDS, block)
            expect(total == escrow, f"block {block}: the escrow has {escrow} peb, and the shards {total}")
        return delivered
