#!/usr/bin/env python3
"""Looks at a chain and the one below it: on the parent's page, and by the names that Klaytn's service chains have.

    family.py --network .testnet/network.json --child .testnet/children/shop/network.json
"""

from bridge import KLAY, main
from dashboard import PICTURES, Dashboard
from nodes import expect, rangers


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


if __name__ == "__main__":
    main(__doc__, (anchor, watch_messages))
