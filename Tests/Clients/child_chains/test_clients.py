"""Looks at a chain and the one below it: on the parent's page, and by the names that Klaytn's service chains have."""

import subprocess
import sys

import pytest

from nodes import expect, rangers
from support.chain_pair import Chain, Family, parent_and_child
from support.constants import KLAY
from support.dashboard import PICTURES, Dashboard
from support.paths import REPOSITORY
from support.program import program_path


def anchor(family):
    """The node that carries the letters tells of its anchors what the parent's registry tells."""
    above, below = family.above, family.below
    relay = rangers(below.nodes, below.network)[0]
    expect(relay.ask("subbridge_getAnchoring") and not below.nodes[0].ask("subbridge_getAnchoring"), "another node anchors")
    latest = above.contract("ChainRegistry").functions.latest(below.id)
    before = above.node.wait("the child has committed", lambda: latest.call()[0])
    relay.wait("it knows of that", lambda: before <= relay.ask("subbridge_getLatestAnchoredBlockNumber") <= latest.call()[0])
    operator = above.node.web3.to_checksum_address(relay.ask("subbridge_getParentOperatorAddr"))
    expect(above.eth.get_transaction_count(operator) > 0, "its operator has sent nothing")


def watch_messages(family):
    """The dashboard shows messages in flight while no relayer runs, and then links each to its delivery or refund."""
    above, below = family.above, family.below
    with Dashboard() as page:
        def wait_in_flight(counts):
            page.find(f".edge[data-child='{below.id}'][data-in-flight='{counts}']")

        page.open(f"{above.node.url}/#/chains")
        wait_in_flight("0 0")
        below.nodes[0].ask("testnet_command", ["stop", "rn1"])
        # A mailbox accepts no messages, so the second one is refunded.
        for source, target, to in (
                (above, below, above.friend), (above, below, below.mailbox), (below, above, below.friend)):
            source.send(source.owner, source.mailbox.functions.send(target.id, to.address, 0, b""), value=KLAY)
        wait_in_flight("2 1")
        page.picture(PICTURES / "messages.png")
        below.nodes[0].ask("testnet_command", ["start", "rn1"])
        wait_in_flight("0 0")
        last = above.mailbox.functions.lane(below.id).call()[0]
        for number, chain, event in ((last - 1, below, "Delivered"), (last, above, "Returned")):
            log = chain.node.wait(event, lambda: [
                log for log in chain.mailbox.events[event].get_logs(from_block=0) if log.args.number == number])[0]
            page.go(f"chains/{above.id}/{below.id}/{number}")
            page.find(f"#message h2 a[href$='#/tx/{log.transactionHash.to_0x_hex()}']")
        page.expect_clean_console()


@pytest.fixture(scope="module")
def network():
    with parent_and_child() as network:
        yield network


@pytest.mark.series
def test_anchors_and_messages(network):
    with network.logs_on_failure():
        Family(Chain(network.file), Chain(network.child_file)).check_all([anchor, watch_messages])


@pytest.mark.series
def test_game(network):
    command = [sys.executable, "-B", REPOSITORY / "Tests/Programs/Benchmarks/game.py", "--program", program_path()]
    with network.logs_on_failure():
        subprocess.run(
            [*command, "--network", network.file, "--child", network.child_file, "--tps", "20", "--seconds", "3"], check=True)
