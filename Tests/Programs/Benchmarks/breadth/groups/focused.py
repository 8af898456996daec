"""Groups that each isolate one operation that could wait for a timer or repeat work."""

import itertools
import random
import re
import statistics
import time

from breadth.origin import delayed_origin, value_at
from breadth.testnet import Endpoint
from breadth.trial import Job, Row, Trial, expect, timed
from breadth.workloads import (
    AUTOMINE,
    FITS_CACHE,
    ONE_NODE,
    SLOT_VALUE,
    TRANSFER,
    address,
    fill_chain,
    fill_storage,
    set_balance,
    unused,
    with_accounts,
)
from large_state import words
from storage import CONTRACT, FLUSH_BLOCKS

FIVE_NODES = {"council": 4, "rangers": 1}
# A wait for a timer depends on the timer's phase, so these rows need several runs however long they take.
TIMER_RUNS = 3
RESTARTS = 7
ORIGIN_DELAY_SECONDS = 0.05
PROOFS = 20
PAGES, SLOTS_PER_PAGE = 10, 100
READS, TRANSFERS_PER_BLOCK = 100, 1_000
ACCOUNTS_PER_SIMULATED_BLOCK = 32
SCRAPED_NODES, SCRAPES = 10, 2
# As with a real scraper, what a node keeps for a moment has expired by the next round.
SCRAPE_INTERVAL_SECONDS = 3
LOG_LINES = 400


def inject(trial: Trial) -> None:
    """commands that await a block, with a block time of 0"""
    network = trial.step("$ up", lambda: trial.start(FIVE_NODES | {"blockTime": "0"}))
    node, package = network.client(), network.package()

    def inject_fault() -> None:
        network.run("inject", "wrong-state-root", "--wait", "30s")

    def recover() -> None:
        network.run("recover", "--keep-validators")

    trial.repeat("$ inject wrong-state-root --wait", inject_fault, undo=recover, at_least=TIMER_RUNS)
    trial.repeat("Python inject", lambda: package.inject("wrong-state-root"), undo=recover)
    inject_fault()
    trial.step("$ recover --keep-validators", recover)
    trial.repeat("$ rollback", lambda: network.run("rollback", node.height() - 1), undo=lambda: node("evm_mine"), at_least=TIMER_RUNS)
    trial.commands(network, "vote block.gaslimit 40000000", "add validator", "remove cn5", "down")
    trial.step("$ up, resuming", lambda: network.run("up"))


def paused(trial: Trial) -> None:
    """a cheat code and a send while one of five nodes is stopped or paused"""
    absences(trial, AUTOMINE, "automine")
    absences(trial, {"blockTime": "0"}, "block time 0")


def absences(trial: Trial, mining: dict[str, str], mode: str) -> None:
    network = trial.start(mining | FIVE_NODES)
    node = network.client()
    for command, opposite, state in (("stop", "start", "stopped"), ("pause", "resume", "paused")):
        # Each action meets a new absence, because the nodes adapt to an old one.
        for name, action in (("cheat code", lambda: set_balance(node)), ("send", lambda: node.transact(TRANSFER))):
            network.run(command, "rn1")
            trial.step(f"first {name} with a {state} node, {mode}", action)
            trial.repeat(f"{name} with a {state} node, {mode}", action, at_least=TIMER_RUNS)
            network.run(opposite, "rn1")
    network.run("down")


def restart(trial: Trial) -> None:
    """`restart` of a validator and of a ranger, among two validators and four rangers"""
    network = trial.start(AUTOMINE | {"council": 2, "rangers": 4})
    rangers = itertools.cycle(name for name in network.package().nodes if name.startswith("rn"))
    trial.repeat("$ restart cn1", lambda: network.run("restart", "cn1"), at_least=RESTARTS)
    trial.repeat("$ restart of a ranger", lambda: network.run("restart", next(rangers)), at_least=RESTARTS)


def fork(trial: Trial) -> None:
    """batches of reads on a fork whose origin answers after 50 ms"""
    origin = trial.cleanup.enter_context(delayed_origin())
    network = trial.step("$ up --fork-url", lambda: trial.start(
        AUTOMINE | {"council": 1, "rangers": 0}, "--fork-url", origin.url, "--no-storage-caching"))
    node = network.client()
    node("eth_getBalance", CONTRACT, "latest")
    origin.delay = ORIGIN_DELAY_SECONDS

    def read(method: str, keys: list[str], *before: str) -> None:
        found = node.batch(method, [[*before, key, "latest"] for key in keys])
        expect([int(value, 16) for value in found] == [value_at(key) for key in keys], f"{method} returns wrong values")

    def new_keys() -> list[str]:
        return [address(next(unused)) for _ in range(trial.size)]

    trial.repeat("batch of slots", lambda: read("eth_getStorageAt", new_keys(), CONTRACT), Job.LINEAR)
    trial.repeat("batch of accounts", lambda: read("eth_getBalance", new_keys()), Job.LINEAR)
    origin.delay, cached = 0, new_keys()
    read("eth_getBalance", cached)
    trial.repeat("batch of cached accounts", lambda: read("eth_getBalance", cached), Job.LINEAR)
    trial.repeat("send", lambda: node.transact(TRANSFER))
    trial.repeat("$ fork export", lambda: network.run("fork", "export", trial.new_path("cache")), Job.LINEAR)


def proofs(trial: Trial) -> None:
    """proofs at a block after which many slots have changed"""
    network = trial.start(ONE_NODE)
    node = network.client()
    old = fill_storage(node, trial.size)[0]["blockNumber"]
    node.batch("evm_mine", [[]] * FLUSH_BLOCKS)
    network.wait_until_idle()

    def prove(block: str, count: int) -> None:
        found = node.batch("eth_getProof", [[CONTRACT, [words(slot)], block] for slot in range(count)])
        expect(all(int(one["storageProof"][0]["value"], 16) == SLOT_VALUE for one in found), "a proof has a wrong value")

    trial.step("first old proof", lambda: prove(old, 1), reason="it undoes all changes since that block")
    trial.repeat(f"{PROOFS} further old proofs", lambda: prove(old, PROOFS))
    trial.repeat(f"{PROOFS} proofs at the head", lambda: prove("latest", PROOFS))
    trial.method(node, "eth_getAccount", CONTRACT, old, note="old block")


def pages(trial: Trial) -> None:
    """pages of debug_storageRangeAt"""
    network = trial.start(ONE_NODE)
    node = network.client()
    fill_storage(node, trial.size)
    node("evm_mine")
    block = node("eth_getBlockByNumber", "latest", False)["hash"]
    network.wait_until_idle()

    def read(key: str, count: int) -> str:
        for _ in range(count):
            page = node("debug_storageRangeAt", block, 0, CONTRACT, key, SLOTS_PER_PAGE)
            expect(len(page["storage"]) == SLOTS_PER_PAGE, "a page is incomplete")
            key = page["nextKey"]
        return key

    second = trial.step("first page", lambda: read("0x", 1), reason="it sorts all slots by their hashes")
    trial.repeat(f"{PAGES} further pages", lambda: read(second, PAGES))


def receipts(trial: Trial) -> None:
    """random receipts and transactions, in blocks of 1,000"""
    network = trial.start(ONE_NODE)
    node, choice = network.client(), random.Random(1)
    hashes = fill_chain(node, trial.size, TRANSFERS_PER_BLOCK, with_logs=False)
    network.wait_until_idle()

    def read(method: str, field: str) -> None:
        wanted = choice.sample(hashes, READS)
        expect([one[field] for one in node.batch(method, [[one] for one in wanted])] == wanted, f"{method} returns others")

    trial.repeat(f"{READS} receipts", lambda: read("eth_getTransactionReceipt", "transactionHash"), reason=FITS_CACHE)
    trial.repeat(f"{READS} transactions", lambda: read("eth_getTransactionByHash", "hash"), reason=FITS_CACHE)


def simulation(trial: Trial) -> None:
    """eth_simulateV1 of blocks that each change 32 accounts"""
    node = trial.start(ONE_NODE).client()
    blocks = [{
        "stateOverrides": {address(next(unused)): {"balance": "0x1"} for _ in range(ACCOUNTS_PER_SIMULATED_BLOCK)},
        "calls": [TRANSFER]} for _ in range(trial.size)]

    def simulate() -> None:
        roots = {block["stateRoot"] for block in node("eth_simulateV1", {"blockStateCalls": blocks}, "latest")}
        expect(len(roots) == trial.size, "simulated blocks share a state root")

    trial.repeat("eth_simulateV1", simulate, Job.LINEAR)


def start(trial: Trial) -> None:
    """`start` of a node that has its database and a large genesis"""
    network = trial.start(with_accounts(trial.size))
    network.run("stop", "cn1")
    trial.repeat("$ start cn1", lambda: network.run("start", "cn1"), undo=lambda: network.run("stop", "cn1"), at_least=TIMER_RUNS)


def metrics(trial: Trial) -> None:
    """the JSON-RPC calls that scraping /metrics of all ten nodes causes"""
    network = trial.start(AUTOMINE | {"council": SCRAPED_NODES - 1, "rangers": 1})
    nodes = [Endpoint(url) for url in network.package().nodes.values()]

    def scrape() -> int:
        """Returns the calls that the nodes have served so far."""
        text = "".join(node.get("/metrics") for node in nodes)
        return sum(map(int, re.findall(r"^firetower_rpc_requests_total\S* (\d+)", text, re.MULTILINE)))

    # A node counts the calls of later nodes' scrapes only in the next round, so the first round is the reference.
    before, runs = scrape(), []
    for _ in range(SCRAPES):
        time.sleep(SCRAPE_INTERVAL_SECONDS)
        runs.append(timed(scrape))
    figures = {key: statistics.mean(run[key] for _, run in runs) for key in runs[0][1]}
    trial.record(Row("scrape of all nodes", Job.CONSTANT, None), figures | {"calls": (runs[-1][0] - before) / SCRAPES})


def logs(trial: Trial) -> None:
    """`logs` of all nodes and of one"""
    network = trial.start(AUTOMINE | {"council": trial.size - 1, "rangers": 1})
    validator = network.client()("testnet_network")["nodes"][0]["address"]
    names = list(network.package().nodes)
    network.run("down")
    for name in names:
        with (network.folder / name / "log").open("a") as log:
            log.writelines(
                f"2026-01-01T00:00:00.000Z info {name}: block {height} {words(height)} proposed by {validator}\n"
                for height in range(LOG_LINES))
    trial.queries(network, "logs", job=Job.LINEAR)
    trial.queries(network, f"logs cn1 -n {LOG_LINES}")


def journal(trial: Trial) -> None:
    """a batch of anvil_setBalance under `up`, which syncs to the disk"""
    node = trial.start(ONE_NODE).client()
    trial.repeat(
        "batch of anvil_setBalance", lambda: node.batch("anvil_setBalance", [[address(next(unused)), "0x1"] for _ in range(trial.size)]),
        Job.LINEAR, undo=lambda: node("evm_mine"))


def bridge(trial: Trial) -> None:
    """`bridge deploy` with a child chain that has the default block time"""
    network = trial.start(ONE_NODE)
    network.run("up", "--child", "shop", "--validators", 1, "--rangers", 0)
    trial.commands(network, "bridge deploy")
