"""Groups for the optional features: contracts with services, child chains, the economy, shards and Dogecoin."""

import functools
import json

from breadth.testnet import Endpoint, Testnet, execute
from breadth.trial import Job, Trial, expect
from breadth.workloads import ONE_NODE, TRANSFER, fill_chain, transactions
from support import doge_miner
from support.constants import DEV0, DEV1
from support.court_programs import ECHO
from support.doge_samples import DOGE, PAYEE, payment

# Features that need a block time get a short one, so that their rows show more than that time.
BLOCK_TIME = "200ms"
CHALLENGE_PERIOD = ("--challenge-period", 8)


def with_history(trial: Trial) -> Testnet:
    network = trial.start(ONE_NODE)
    fill_chain(network.client(), trial.size)
    network.wait_until_idle()
    return network


def services(trial: Trial) -> None:
    """the reserve, tasks, channels and Plasma, on a growing chain"""
    network = with_history(trial)
    trial.commands(network, "reserve up", "reserve mint 1000", "reserve pay 2 100", "reserve burn 10")
    trial.queries(network, "reserve status", "reserve check")
    module = trial.file("echo.wasm", ECHO)
    trial.repeat("$ task run", lambda: execute(trial.program, "task", "run", module, "--input", "0x01"))
    trial.step("$ task post", lambda: network.run("task", "post", module, "--input", "0x01"))
    trial.queries(network, "task list", "task market")
    trial.commands(network, "channel up")
    trial.queries(network, "channel pay alice bob 0.01", "channel status")
    trial.commands(
        network, "channel deposit alice hub1 1", "channel withdraw alice hub1 1", "channel close bob hub1", "channel down",
        "plasma up", "plasma deposit alice 10 --coins 5", "plasma pay alice bob 4")
    trial.queries(network, "plasma coins", "plasma status")
    trial.commands(network, "plasma down", "vote block.gaslimit 40000000")


def children(trial: Trial) -> None:
    """a child chain and the token bridge, below a growing chain"""
    network = with_history(trial)
    token = json.loads(network.run("reserve", "up", "--json"))["address"]
    network.run("reserve", "mint", 100)
    trial.step("$ up --child", lambda: network.run(
        "up", "--child", "shop", "--validators", 1, "--rangers", 0, "--block-time", BLOCK_TIME))
    trial.commands(network, "bridge deploy")
    trial.step("$ bridge send --to child", lambda: network.run("bridge", "send", token, 25, "--to", "child"))
    trial.queries(network, "bridge status", "status", "status --child shop", "wait")
    node = network.client()
    trial.repeat("snapshot and revert", lambda: node.revert(node("evm_snapshot")))
    trial.commands(network, "down", "up")


def economy(trial: Trial) -> None:
    """staking, a drill, slashing, a solved task and a short load, with a block time of 200 ms"""
    network = trial.step("$ up --economy", lambda: trial.start({"council": 4, "rangers": 1, "blockTime": BLOCK_TIME}, "--economy"))
    trial.queries(network, "status")
    trial.commands(network, "drill", "load --tps 100 --duration 1s --senders 10")
    module = trial.file("echo.wasm", ECHO)
    trial.step("$ task post --solve", lambda: network.run("task", "post", module, "--solve", *CHALLENGE_PERIOD))
    trial.commands(network, "inject wrong-state-root --level proposal --wait")


def shards(trial: Trial) -> None:
    """the router of two shards, with a block time of 200 ms"""
    manifest = {"council": 1, "rangers": 0, "blockTime": BLOCK_TIME}
    network = trial.step("$ up --shards 2", lambda: trial.start(manifest, "--shards", "2"))
    package = network.package()
    router = Endpoint(package.router_url)
    pending = transactions(router, trial.size, with_logs=False)

    def transfer_all() -> list[str]:
        hashes = router.batch("eth_sendTransaction", pending)
        # A receipt may overtake an earlier one.
        for one in reversed(hashes):
            router.receipt(one, poll_seconds=0.05)
        return hashes

    hashes = trial.step("transfers through the router", transfer_all, Job.LINEAR)
    trial.repeat("batch of receipts", lambda: router.batch("eth_getTransactionReceipt", [[one] for one in hashes]), Job.LINEAR)
    trial.repeat("batch of balances", lambda: router.batch("eth_getBalance", [[one["to"], "latest"] for [one] in pending]), Job.LINEAR)
    trial.method(router, "eth_getBalance", DEV0, "latest")
    trial.method(router, "eth_call", TRANSFER, "latest")
    trial.method(router, "eth_getBlockByNumber", router.receipt(hashes[0])["blockNumber"], True, job=Job.LINEAR)
    trial.method(router, "eth_getLogs", {"fromBlock": "0x0"}, job=Job.LINEAR)
    trial.method(router, "shard_locate", DEV0)
    trial.method(router, "shard_status")
    trial.repeat("Python rpc", lambda: package.rpc("eth_blockNumber", node="router"))
    trial.queries(network, "shards", "shards locate 0", "status", "wait")
    other_shard = 3 - router("shard_locate", DEV1)["shard"]
    trial.step("$ shards move", lambda: network.run("shards", "move", DEV1, "--to", other_shard))
    trial.commands(network, "shards pin 1")
    trial.step("snapshot and revert", lambda: router.revert(router("evm_snapshot")))
    trial.commands(network, "down")


@functools.cache
def dogecoin_blocks(count: int) -> list[doge_miner.Block]:
    """A checkpoint, and so many blocks after it. The first of those has as many payments."""
    blocks = [doge_miner.Block(bytes(32))]
    payments = [payment((number + 1) * DOGE) for number in range(count)]
    while len(blocks) <= count:
        blocks.append(doge_miner.Block(blocks[-1].hash, payments if len(blocks) == 1 else []))
    return blocks


def dogecoin(trial: Trial) -> None:
    """verifying and submitting headers, and minting as many payments"""
    network = trial.start(ONE_NODE)
    checkpoint, *blocks = dogecoin_blocks(trial.size)
    headers = trial.file("headers.hex", "\n".join(block.header.hex() for block in blocks))
    trial.repeat("$ dogecoin verify", lambda: execute(trial.program, "dogecoin", "verify", headers), Job.LINEAR)
    trusted, paying = trial.file("checkpoint.hex", checkpoint.header.hex()), trial.file("block.hex", blocks[0].raw.hex())
    trial.step("$ dogecoin deploy", lambda: network.run(
        "dogecoin", "deploy", "--checkpoint", trusted, "--payee", PAYEE, "--confirmations", 1, *CHALLENGE_PERIOD))
    trial.step("$ dogecoin submit", lambda: network.run("dogecoin", "submit", headers), Job.LINEAR)
    minted = trial.step("$ dogecoin mint", lambda: network.run("dogecoin", "mint", paying), Job.LINEAR)
    expect(minted.count("Minted") == trial.size, f"not every payment was minted: {minted}")
    trial.queries(network, "dogecoin status")
    trial.queries(network, "task list", "dogecoin refund", job=Job.LINEAR)
