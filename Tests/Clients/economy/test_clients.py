"""Runs stock clients in turn against one network with an economy."""

import pytest

from economy import bookkeeping, manual, shop
from support.client_network import ClientNetwork

pytestmark = pytest.mark.series


@pytest.fixture(scope="module")
def network():
    # Short epochs, so that a client sees one end and gets its stake back.
    with ClientNetwork(economy={"epochLength": 20, "withdrawalDelay": 10}) as network:
        yield network


def test_bookkeeping(network):
    network.check(bookkeeping.run)


def test_manual(network):
    network.check(manual.run)


def test_shop(network):
    network.check(shop.run)
