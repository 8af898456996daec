"""Groups for the commands that check another network's chain."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator

from breadth.testnet import Endpoint, execute
from breadth.trial import Job, Trial, expect
from breadth.workloads import ONE_NODE, fill_chain
from network import Failure
from support.constants import STRANGER

TRANSACTIONS_PER_BLOCK = 10


def follow(trial: Trial) -> None:
    """an audit of a network, whose node's CPU time counts too"""
    network = trial.start(ONE_NODE)
    node = network.client()
    fill_chain(node, trial.size * TRANSACTIONS_PER_BLOCK, TRANSACTIONS_PER_BLOCK)
    network.wait_until_idle()

    def audit(folder: pathlib.Path, *options: str) -> None:
        execute(
            trial.program, "follow", network.package().url, "--genesis", network.genesis, "--until", node.height(),
            "--listen", "none", "--dir", folder, *options)

    folder = trial.new_path("audit")
    trial.step("$ follow", lambda: audit(folder), Job.LINEAR)
    node("evm_mine")
    trial.step("$ follow, resuming for one block", lambda: audit(folder))
    trial.repeat("$ follow --compare all", lambda: audit(trial.new_path("audit"), "--compare", "all"), Job.LINEAR)


@contextlib.contextmanager
def serving(program: str, chain: pathlib.Path, genesis: pathlib.Path) -> Iterator[Endpoint]:
    command = [program, "import", "--trust-seals", chain, "--genesis", genesis, "--listen", "127.0.0.1:0"]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as process:
        try:
            output = ""
            for line in process.stderr or []:
                if "serving JSON-RPC on port" in line:
                    yield Endpoint(f"http://127.0.0.1:{line.split()[-1]}")
                    return
                output += line
            raise Failure(f"import exited with code {process.wait()}: {output}")
        finally:
            process.terminate()


def imported(trial: Trial) -> None:
    """`import` of an Ethereum chain, and queries of it"""
    # Importing eth_account takes over a second, and only this group needs it.
    from breadth.ethereum_chain import exported_chain

    genesis, blocks = exported_chain(trial.size, TRANSACTIONS_PER_BLOCK)
    files = trial.file("chain.rlp", blocks), trial.file("genesis.json", json.dumps(genesis))
    node = trial.step("$ import", lambda: trial.cleanup.enter_context(serving(trial.program, *files)), Job.LINEAR)
    expect(node.height() == trial.size, "the imported chain is incomplete")
    transaction = node("eth_getBlockByNumber", "0x1", False)["transactions"][0]
    for note, block in (("head", "latest"), ("old block", "0x1")):
        trial.method(node, "eth_getBalance", STRANGER, block, note=note)
        trial.method(node, "eth_getProof", STRANGER, [], block, note=note)
    for method in ("eth_getTransactionReceipt", "debug_traceTransaction"):
        trial.method(node, method, transaction)
    trial.method(node, "eth_getLogs", {"fromBlock": "0x0"}, job=Job.LINEAR)
