"""Groups for the ways in which applications reach a network: the gateway, WebSocket, and temporary networks."""

import contextlib

import firetower
from firetower.chaos import running_chaos

from breadth.testnet import Endpoint, Testnet, execute
from breadth.trial import Job, Trial, expect
from breadth.workloads import EMITTER, FITS_CACHE, ONE_NODE, TRANSFER, fill_chain, transactions
from calls import started
from large_state import words
from support.constants import DEV0
from support.subscribers import Subscriber, subscriber

TRANSACTIONS_PER_READ = 10
TRANSACTIONS_PER_SUBSCRIPTION = 10
FIRST_POLLS = "the first polls also fetch the last 64 blocks, and the small chain has fewer"


def gateway(trial: Trial) -> None:
    """requests through the gateway and its controls, on a growing chain"""
    network = trial.start(ONE_NODE)
    node = network.client()
    hashes = fill_chain(node, trial.size)
    network.wait_until_idle()
    url = trial.step("Python gateway", lambda: trial.cleanup.enter_context(network.package().gateway()))
    proxy, all_logs = Endpoint(url), {"fromBlock": "0x0", "address": EMITTER}
    reads = [[one] for one in hashes[:trial.size // TRANSACTIONS_PER_READ]]
    trial.method(proxy, "eth_getBalance", DEV0, "latest")
    trial.method(proxy, "eth_getLogs", all_logs, job=Job.LINEAR, reason=FITS_CACHE)
    trial.method(proxy, "eth_getFilterLogs", proxy("eth_newFilter", all_logs), job=Job.LINEAR, reason=FITS_CACHE)
    trial.method(proxy, "eth_getFilterChanges", proxy("eth_newBlockFilter"), reason=FIRST_POLLS)
    trial.repeat("batch of receipts", lambda: proxy.batch("eth_getTransactionReceipt", reads), Job.LINEAR)
    trial.repeat("send", lambda: proxy.transact(TRANSFER))
    with subscriber(url) as client:
        heads = client("eth_subscribe", "newHeads")
        trial.repeat("mine until the new head arrives", lambda: (node("evm_mine"), client.take(heads)), reason=FIRST_POLLS)
    trial.commands(network, "gateway set --fault 'lag blocks=2 rate=50%' --seed 1")
    trial.repeat("batch of balances with a lag", lambda: proxy.batch("eth_getBalance", [[DEV0, "latest"]] * len(reads)), Job.LINEAR)
    trial.queries(network, "gateway status")
    trial.queries(network, "gateway log", job=Job.LINEAR)
    node("anvil_mine", "0x3")
    trial.commands(network, "gateway set --fault 'finality-lag blocks=3'", "gateway reorg --depth 2", "gateway fee-spike")


def websocket(trial: Trial) -> None:
    """many connections, many subscriptions, and blocks with many notifications"""
    network = trial.start(ONE_NODE)
    network.client()("evm_setAutomine", False)
    many_subscribers(trial, network)
    count = TRANSACTIONS_PER_SUBSCRIPTION * trial.size
    full_block(trial, network, ["logs", {"address": EMITTER}], count, notifications=count // 2)
    full_block(trial, network, ["newPendingTransactions", True], count, notifications=count)
    # A block's receipts come in one message, which the client limits to 1 MiB.
    full_block(trial, network, ["transactionReceipts"], trial.size, notifications=1)


def full_block(trial: Trial, network: Testnet, parameters: list[object], count: int, notifications: int) -> None:
    node = network.client()
    with subscriber(network.package().ws_url) as client:
        subscription = client("eth_subscribe", *parameters)

        def deliver() -> None:
            node.batch("eth_sendTransaction", transactions(node, count))
            node("evm_mine")
            client.take(subscription, notifications)

        trial.repeat(f"a full block for a subscriber of {parameters[0]}", deliver, Job.LINEAR)


def many_subscribers(trial: Trial, network: Testnet) -> None:
    node, url = network.client(), network.package().ws_url
    with contextlib.ExitStack() as stack:
        def subscribe() -> tuple[Subscriber, str]:
            client = stack.enter_context(subscriber(url))
            return client, client("eth_subscribe", "newHeads")

        clients = trial.step("connect and subscribe", lambda: [subscribe() for _ in range(trial.size)], Job.LINEAR)
        trial.repeat(
            "a new head for each connection", lambda: (node("evm_mine"), [client.take(heads) for client, heads in clients]), Job.LINEAR)
        trial.repeat("a call beside the connections", lambda: clients[0][0]("eth_blockNumber"))
    with subscriber(url) as client:
        topics = [client("eth_subscribe", "logs", {"topics": [words(number)]}) for number in range(trial.size)]

        def emit_one() -> None:
            node("eth_sendTransaction", {"from": DEV0, "to": EMITTER, "data": words(0)})
            node("evm_mine")
            expect(client.take(topics[0])[0]["topics"] == [words(0)], "the log has another topic")

        trial.repeat("one log among many filters", emit_one, Job.LINEAR)


def launchers(trial: Trial) -> None:
    """temporary networks from their start to their end, and commands that need no network"""
    def anvil() -> None:
        with started(trial.program) as network:
            network.send()

    def running() -> None:
        with firetower.running(trial.new_path("net")) as network:
            network.rpc("eth_blockNumber")

    def chaos() -> None:
        with running_chaos() as network:
            network.rpc("eth_blockNumber")

    trial.repeat("$ anvil", anvil)
    trial.repeat("Python running", running)
    trial.repeat("Python running_chaos", chaos)
    trial.repeat("$ prepare", lambda: execute(trial.program, "prepare", "--dir", trial.new_path("net")))
    for line in ("help", "example", "completions bash", "gateway faults"):
        trial.repeat(f"$ {line}", lambda: execute(trial.program, *line.split()))
