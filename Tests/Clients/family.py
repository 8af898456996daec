#!/usr/bin/env python3
"""Looks at a chain and the one below it: on the parent's page, and by the names that Klaytn's service chains have.

    family.py --network .testnet/network.json --child .testnet/children/shop/network.json
"""

from bridge import KLAY, main
from browser import Browser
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


def watch_letters(family):
    """The page shows letters on their way for as long as nobody carries them."""
    above, below = family.above, family.below
    with Browser() as browser:
        browser.open(above.node.url)
        browser.wait("all letters have come", lambda: "none in transit" in browser.text("#family"))
        below.nodes[0].ask("testnet_command", ["stop", "rn1"])
        for source, target in ((above, below), (above, below), (below, above)):
            source.send(source.owner, source.mailbox.functions.send(target.id, source.friend.address, 0, b""), value=KLAY)
        browser.wait("letters wait", lambda: "in transit: 2 to the child, 1 to the parent" in browser.text("#family"))
        below.nodes[0].ask("testnet_command", ["start", "rn1"])
        browser.wait("they have come", lambda: "none in transit" in browser.text("#family"))


if __name__ == "__main__":
    main(__doc__, (anchor, watch_letters))
