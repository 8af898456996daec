"""Groups with one validator, in which the chain, the request or the genesis grows."""

from breadth.testnet import Endpoint, Testnet
from breadth.trial import Job, Trial, expect
from breadth.workloads import (
    EMITTER,
    FITS_CACHE,
    ONE_NODE,
    TRANSACTIONS_PER_BLOCK,
    TRANSFER,
    address,
    fill_chain,
    fill_storage,
    isolated_test,
    set_balance,
    storing,
    transactions,
    with_accounts,
)
from large_state import words
from storage import CONTRACT
from support.constants import DEV0, DEV1, FRIEND, STRANGER

# A state dump is sent as one request.
REQUEST_BYTES_MAX = 300 << 20
PAGE = 25
CALLS_PER_SIMULATED_BLOCK = 8
# Larger numbers of blocks are derived instead of sealed.
SEALED_BLOCKS_MAX = 60
# A query returns at most 10,000 logs, and every second transaction has one.
BLOCKS_PER_LOG_QUERY = 20_000 // TRANSACTIONS_PER_BLOCK


def chain(trial: Trial) -> None:
    """queries, cheat codes and commands on a growing chain"""
    network = trial.start(ONE_NODE | {"limits": {"requestBytesMax": REQUEST_BYTES_MAX}})
    node = network.client()
    fill_storage(node, trial.size)
    receipt = node("eth_getTransactionReceipt", fill_chain(node, trial.size)[1])
    network.wait_until_idle()
    state_queries(trial, node, receipt["blockNumber"])
    history_queries(trial, node, receipt["transactionHash"], receipt["blockNumber"], receipt["logs"][0]["topics"][0])
    trial.repeat("$ trace", lambda: network.run("trace", receipt["transactionHash"]))
    test_loop(trial, network)
    whole_chain(trial, network)


def state_queries(trial: Trial, node: Endpoint, old: str) -> None:
    for note, block in (("head", "latest"), ("old block", old)):
        for method in ("eth_getBalance", "eth_getTransactionCount", "eth_getCode", "eth_getAccount"):
            trial.method(node, method, DEV0, block, note=note)
        for method in ("eth_call", "eth_estimateGas", "eth_createAccessList", "debug_traceCall"):
            trial.method(node, method, storing(0, 4), block, note=note)
        trial.method(node, "eth_getStorageAt", CONTRACT, "0x1", block, note=note)
        trial.method(node, "eth_getProof", CONTRACT, [words(1)], block, note=note)
    trial.method(node, "debug_storageRangeAt", hex(node.height()), 0, CONTRACT, "0x", PAGE)
    trial.method(node, "debug_getBalances", job=Job.LINEAR, reason=FITS_CACHE)
    for method in (
        "eth_gasPrice", "eth_maxPriorityFeePerGas", "txpool_content", "council_health", "council_scores", "ranger_status",
        "anvil_nodeInfo", "anvil_metadata",
    ):
        trial.method(node, method)
    for path in ("/metrics", "/ready", "/"):
        trial.repeat(f"GET {path}", lambda: node.get(path))


def history_queries(trial: Trial, node: Endpoint, transaction: str, block: str, topic: str) -> None:
    for method in (
        "eth_getTransactionByHash", "eth_getTransactionReceipt", "klay_getTransactionReceipt",
        "klay_getTransactionBySenderTxHash", "debug_traceTransaction", "trace_transaction", "ots_traceTransaction",
    ):
        trial.method(node, method, transaction)
    for method in (
        "eth_getBlockReceipts", "eth_getBlockAccessList", "debug_getRawBlock", "debug_traceBlockByNumber", "trace_block",
        "debug_getModifiedAccountsByNumber", "klay_getBlockWithConsensusInfoByNumber",
        "klay_getRewards", "council_certificate",
    ):
        trial.method(node, method, block)
    # Under anvil's profile, a witness lists every address.
    trial.method(node, "debug_executionWitness", block, job=Job.LINEAR)
    head = hex(node.height())
    all_blocks = {"fromBlock": "0x0", "toBlock": head}
    trial.method(node, "eth_getBlockByNumber", block, True)
    trial.method(node, "eth_feeHistory", "0x4", head, [50])
    trial.method(node, "eth_getLogs", all_blocks | {"topics": [topic]}, note="one topic", job=Job.LINEAR)
    trial.method(node, "eth_getLogs", all_blocks | {"address": FRIEND}, note="no match")
    trial.repeat("eth_getLogs, all logs", lambda: all_logs(node), Job.LINEAR, reason=FITS_CACHE)
    trial.method(node, "trace_filter", all_blocks | {"toAddress": [FRIEND]}, job=Job.LINEAR)
    trial.step("klay_getRewardsAccumulated, first call", lambda: node("klay_getRewardsAccumulated", "0x1", head), Job.LINEAR, reason=FITS_CACHE)
    trial.method(node, "klay_getRewardsAccumulated", "0x1", head, job=Job.LINEAR)
    trial.method(node, "eth_getTransactionBySenderAndNonce", DEV1, "0x1")
    trial.method(node, "ots_searchTransactionsBefore", DEV1, 0, PAGE)
    # Like a search for a topic, it has to look at every block.
    trial.method(node, "ots_searchTransactionsBefore", STRANGER, 0, PAGE, note="unused account", job=Job.LINEAR)
    trial.method(node, "ots_getContractCreator", CONTRACT)


def all_logs(node: Endpoint) -> None:
    """In as few queries as a node allows."""
    head = node.height()
    for first in range(0, head + 1, BLOCKS_PER_LOG_QUERY):
        node("eth_getLogs", {"address": EMITTER, "fromBlock": hex(first), "toBlock": hex(min(head, first + BLOCKS_PER_LOG_QUERY - 1))})


def test_loop(trial: Trial, network: Testnet) -> None:
    """What a test suite does between and in its tests."""
    node, package = network.client(), network.package()

    def mine_and_revert() -> None:
        snapshot = node("evm_snapshot")
        node("evm_mine")
        node.revert(snapshot)

    trial.repeat("send", lambda: node.transact(TRANSFER))
    trial.repeat("anvil_setBalance", lambda: set_balance(node))
    trial.method(node, "anvil_setStorageAt", CONTRACT, words(1), words(2))
    trial.method(node, "evm_increaseTime", 1)
    trial.method(node, "evm_mine")
    trial.repeat("snapshot, mine and revert", mine_and_revert)
    # The replaced blocks are empty, whichever rows have run.
    node("anvil_mine", "0x2")
    trial.method(node, "anvil_reorg", 2, [])
    trial.repeat("Python rpc", lambda: package.rpc("eth_blockNumber"))
    trial.repeat("Python wait", package.wait)
    trial.repeat("Python isolated", lambda: isolated_test(package))
    trial.queries(network, "status", "status --check", "ready", "explain", "faults", "logs", "wait", "mine", "fund 1 5")


def whole_chain(trial: Trial, network: Testnet) -> None:
    """Operations that copy, replay or discard the chain, and restarts, which should not."""
    node = network.client()
    dump = trial.step("anvil_dumpState", lambda: node("anvil_dumpState"), Job.LINEAR)
    trial.commands(network, "snapshot save one", job=Job.LINEAR)
    trial.queries(network, "snapshot list")
    trial.commands(network, "restart cn1")
    trial.commands(network, "add ranger", "resync rn1", job=Job.LINEAR)
    network.wait_until_idle()
    trial.commands(network, "remove rn1", "down", "up")
    trial.commands(network, "snapshot restore one", job=Job.LINEAR)
    trial.repeat(
        "$ snapshot delete one", lambda: network.run("snapshot", "delete", "one"), Job.LINEAR,
        undo=lambda: network.run("snapshot", "save", "one"))
    trial.step("anvil_reset", lambda: node("anvil_reset"), Job.LINEAR)
    trial.step("anvil_loadState", lambda: node("anvil_loadState", dump), Job.LINEAR)
    trial.commands(network, "reset", job=Job.LINEAR)


def requests(trial: Trial) -> None:
    """requests with many calls, slots or overrides, and a full transaction pool"""
    network = trial.start(ONE_NODE)
    large_requests(trial, network.client())
    pending_work(trial, network.client())
    trial.repeat("$ logs -n", lambda: network.run("logs", "-n", trial.size // 2), Job.LINEAR)


def large_requests(trial: Trial, node: Endpoint) -> None:
    transfers = [TRANSFER | {"to": address(number)} for number in range(trial.size)]
    blocks = [{"calls": transfers[first:first + CALLS_PER_SIMULATED_BLOCK]} for first in range(0, trial.size, CALLS_PER_SIMULATED_BLOCK)]
    slots, writes = [words(number) for number in range(trial.size)], storing(0, trial.size // 3)

    def linear(method: str, *parameters: object, note: str = "") -> None:
        trial.method(node, method, *parameters, note=note, job=Job.LINEAR)

    linear("eth_simulateV1", {"blockStateCalls": blocks}, note="many blocks")
    linear("eth_simulateV1", {"blockStateCalls": [{"calls": transfers[::2]}]}, note="many calls")
    linear("eth_callMany", [{"transactions": transfers}])
    linear("trace_callMany", [[call, ["trace", "stateDiff"]] for call in transfers[::2]])
    linear("eth_call", TRANSFER, "latest", {CONTRACT: {"stateDiff": dict.fromkeys(slots, words(1))}}, note="many overrides")
    for method in ("eth_call", "eth_estimateGas", "eth_createAccessList", "debug_traceCall"):
        linear(method, writes, "latest", note="many writes")
    for tracer in ("callTracer", "prestateTracer"):
        linear("debug_traceCall", writes, "latest", {"tracer": tracer}, note=tracer)
    linear("trace_call", writes, ["vmTrace", "stateDiff"], "latest")
    linear("eth_getProof", CONTRACT, slots[::2], "latest")
    linear("eth_getStorageValues", {CONTRACT: slots[::2]}, "latest")
    trial.repeat("batch of reads", lambda: node.batch("eth_getBalance", [[call["to"], "latest"] for call in transfers]), Job.LINEAR)
    linear("anvil_mine", hex(min(SEALED_BLOCKS_MAX, max(1, trial.size // 20))), note="sealed")
    trial.method(node, "anvil_mine", hex(100 * trial.size), note="derived")


def pending_work(trial: Trial, node: Endpoint) -> None:
    node.batch("anvil_setBalance", [[address(number), "0x1"] for number in range(trial.size)])
    trial.method(node, "eth_call", TRANSFER, "latest", note="pending cheat codes")
    trial.method(node, "evm_snapshot", note="pending cheat codes", job=Job.LINEAR)
    trial.step("evm_mine, pending cheat codes", lambda: node("evm_mine"), Job.LINEAR)
    node("evm_setAutomine", False)
    pending = transactions(node, trial.size)
    trial.step("batch of sends into the pool", lambda: node.batch("eth_sendTransaction", pending), Job.LINEAR)
    expect(int(node("txpool_status")["pending"], 16) == trial.size, "the pool lacks transactions")
    trial.method(node, "txpool_content", job=Job.LINEAR)
    trial.method(node, "txpool_status")
    trial.method(node, "eth_getBlockByNumber", "pending", False, note="pending", job=Job.LINEAR)
    trial.method(node, "eth_getTransactionCount", DEV0, "pending", note="pending")
    trial.method(node, "eth_sendTransaction", TRANSFER, note="full pool")
    trial.method(node, "evm_snapshot", note="full pool", job=Job.LINEAR)
    trial.step("evm_mine, full pool", lambda: node("evm_mine"), Job.LINEAR)


def genesis(trial: Trial) -> None:
    """commands and methods on a network with a large genesis"""
    manifest = with_accounts(trial.size)
    network = trial.step("$ up, new", lambda: trial.start(manifest), Job.LINEAR)
    node = network.client()
    trial.queries(network, "status", "explain", "faults", "logs", "wait", "mine", "fund 1 5", "inject --status")
    for method in ("council_health", "testnet_network", "evm_mine", "anvil_reset"):
        trial.method(node, method)
    trial.repeat("GET /metrics", lambda: node.get("/metrics"))
    trial.commands(network, "restart cn1", "down", "up")
