"""Forks one network again and again, and checks that web3.py behind `--validated-by 2` sees only what stays.

FIRETOWER_FORK_SEEDS is the number of seeds (default: 200), and --seed is the first one.
"""

import asyncio
import contextlib
import os
import random

import requests
from web3 import AsyncWeb3, HTTPProvider, Web3, WebSocketProvider
from web3.exceptions import TransactionNotFound

from support.client import DEADLINE, Client, block, mined, wait_until
from support.constants import DEV1
from support.gateways import gateway
from support.network import Network
from support.program import program_path

SEEDS = int(os.environ.get("FIRETOWER_FORK_SEEDS", "200"))
KINDS = {"http block", "http receipt", "http log", "ws block", "ws receipt", "ws log", "newHeads", "logs", "filter"}


def logging(topic):
    """Creation code that emits one log."""
    return f"0x60{topic:02x}5f5fa1"


async def resolved(value):
    return await value if asyncio.iscoroutine(value) else value


class Watcher:
    """An application that believes all that it reads, over HTTP and WebSocket."""

    def __init__(self, url, socket):
        self.http, self.socket = Web3(HTTPProvider(url)), socket
        self.filter = self.http.eth.filter({})
        # Each is the kind of the data, and the number and hash of its block.
        self.seen = set()

    def note(self, kind, item):
        number, block_hash = (item["number"], item["hash"]) if "number" in item else (item["blockNumber"], item["blockHash"])
        if block_hash is not None:
            self.seen.add((kind, number, block_hash.to_0x_hex()))

    async def listen(self):
        async for message in self.socket.socket.process_subscriptions():
            self.note("newHeads" if "number" in message["result"] else "logs", message["result"])

    async def look(self, transactions, since):
        for name, eth in ("http", self.http.eth), ("ws", self.socket.eth):
            head = await resolved(eth.get_block("finalized"))
            self.note(f"{name} block", await resolved(eth.get_block("latest")))
            self.note(f"{name} block", head)
            for log in await resolved(eth.get_logs({"fromBlock": min(since, head["number"])})):
                self.note(f"{name} log", log)
            for sent in transactions:
                with contextlib.suppress(TransactionNotFound):
                    self.note(f"{name} block", await resolved(eth.get_transaction(sent)))
                    self.note(f"{name} receipt", await resolved(eth.get_transaction_receipt(sent)))
        for log in self.filter.get_new_entries():
            self.note("filter", log)

    def discarded(self, node):
        hashes = {number: (block(node, number) or {}).get("hash") for number in {number for _, number, _ in self.seen}}
        return {entry for entry in self.seen if hashes[entry[1]] != entry[2]}


@contextlib.asynccontextmanager
async def watcher(url):
    async with AsyncWeb3(WebSocketProvider(url.replace("http", "ws"))) as socket:
        result = Watcher(url, socket)
        await socket.eth.subscribe("newHeads")
        await socket.eth.subscribe("logs", {})
        listening = asyncio.create_task(result.listen())
        try:
            yield result
        finally:
            listening.cancel()


class Forks:
    def __init__(self, network, safe, naive):
        self.network, self.safe, self.naive = network, safe, naive
        self.nodes = {name: Client(node.url) for name, node in network.nodes.items()}
        # The seeds in which the client without the option has seen a discarded block.
        self.controls = 0

    async def run(self, *words):
        await asyncio.to_thread(self.network.run, *words)

    async def split(self, sides, colluders):
        await self.run("partition", ",".join(sides[0]), "/", ",".join(sides[1]), "--colluders", ",".join(colluders))

    async def heal(self):
        await self.run("heal")

    async def recover(self, preferred):
        await self.run("recover", "--keep-validators", *(["--prefer", preferred] if preferred else []))

    async def look(self, transactions, since):
        for one in self.safe, self.naive:
            await one.look(transactions, since)

    def is_ready(self):
        return requests.get(self.safe.http.provider.endpoint_uri + "/ready", timeout=DEADLINE).ok

    def settle(self):
        """Sends through the gateway, waits until every node has that block, and returns its number."""
        eth = self.safe.http.eth
        sent = eth.send_transaction({"from": eth.accounts[0], "data": logging(0xFF)})
        receipt = eth.wait_for_transaction_receipt(sent, timeout=DEADLINE, poll_latency=0.02)
        self.nodes["cn1"]("testnet_wait")
        return receipt["blockNumber"]

    def double_spend(self, sides, count):
        """Returns the receipts of each side, once its ranger has them."""
        first, receipts = int(self.nodes["cn1"]("eth_getTransactionCount", DEV1, "latest"), 16), ([], [])
        for nonce in range(first, first + count):
            fields = {"from": DEV1, "gas": hex(100_000), "nonce": hex(nonce)}
            sent = [self.nodes[validator]("eth_sendTransaction", fields | {"data": logging(side)})
                    for side, (validator, _) in enumerate(sides)]
            for side, (_, ranger) in enumerate(sides):
                receipts[side].append(mined(self.nodes[ranger], sent[side]))
        return receipts

    async def check(self, seed, since):
        """Returns the number of a block after the recovery."""
        draw = random.Random(seed)
        validators, rangers = draw.sample(["cn1", "cn2", "cn3", "cn4"], 4), draw.sample(["rn1", "rn2"], 2)
        sides, honest = list(zip(validators[:2], rangers, strict=True)), validators[:2] + rangers
        preferred = draw.choice([None, draw.choice(honest)])

        await self.split(sides, validators[2:])
        receipts = self.double_spend(sides, draw.randint(1, 2))
        transactions = [receipt["transactionHash"] for side in receipts for receipt in side]
        await self.look(transactions, since)
        assert not self.is_ready(), "/ready must fail while the rangers are on different branches"
        await self.heal()
        wait_until("the halt", lambda: all(self.nodes[name]("council_status")["stopped"] for name in honest))
        await self.look(transactions, since)
        recovery = asyncio.create_task(self.recover(preferred))
        while not recovery.done():
            await self.safe.look(transactions, since)
            # Reads that meet the rollback half done are the point, so there is no event to wait for.
            await asyncio.wait([recovery], timeout=0.1)
        await recovery
        last = self.settle()
        wait_until("/ready", self.is_ready)

        node = self.nodes["rn1"]
        kept = [receipt for sent in transactions if (receipt := node("eth_getTransactionReceipt", sent))]
        assert len(kept) == len(receipts[0]), f"one transaction of each pair must stay: {kept}"
        if preferred:
            assert kept == receipts[0 if preferred in sides[0] else 1], f"the branch of {preferred} must stay: {kept}"
        wanted = {(kind, int(receipt["blockNumber"], 16), receipt["blockHash"]) for receipt in kept for kind in KINDS}
        async with asyncio.timeout(DEADLINE):
            await self.look(transactions, since)
            while not wanted <= self.safe.seen:
                await self.safe.look(transactions, since)
        assert not self.safe.discarded(node), f"seen behind --validated-by 2: {self.safe.discarded(node)}"
        # The control reads from rn1.
        if preferred not in sides[rangers.index("rn1")]:
            assert {"http block", "http receipt", "ws log"} <= {kind for kind, _, _ in self.naive.discarded(node)}
            self.controls += 1
        # The newest block stays on record, so that the next seed shows it if its recovery goes back too far.
        self.safe.seen = {max(self.safe.seen, key=lambda entry: entry[1])}
        self.naive.seen.clear()
        return last

    async def check_all(self, seeds):
        since = self.settle()
        for seed in seeds:
            try:
                since = await self.check(seed, since)
            except Exception as error:
                error.add_note(f"repeat it with FIRETOWER_FORK_SEEDS=1 and --seed {seed}")
                raise
        assert self.controls or len(seeds) < 10, "without the option, the client must see a discarded block"


def test_clients_see_only_what_stays(option):
    async def run(network, safe_url, naive_url):
        async with watcher(safe_url) as safe, watcher(naive_url) as naive:
            await Forks(network, safe, naive).check_all(range(first, first + SEEDS))

    first = option("seed", 1)
    with (
        Network(rangers=2, blockTime="0", emptyBlockPeriod="60m") as network,
        gateway(program_path(), "--validated-by", "2", directory=network.directory) as safe,
        gateway(program_path(), "--upstream", network.nodes["rn1"].url) as naive,
    ):
        asyncio.run(run(network, safe.url, naive.url))
