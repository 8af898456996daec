"""Runs the web3.py scripts of the parent folder in turn against one network, and then uses its dashboard."""

from unittest import mock

import pytest

from rpc import dashboard_checks
from support.client_network import ClientNetwork
from support.compiler import run_script
from support.paths import REPOSITORY

pytestmark = pytest.mark.series
# `roots` checks the blocks that the scripts before it filled.
SCRIPTS = ["web3_transfers", "vyper_erc20", "shuffled", "pool", "web3_tools", "web3_websocket", "roots"]


@pytest.fixture(scope="module")
def network():
    with ClientNetwork() as network:
        yield network


@pytest.mark.parametrize("script", SCRIPTS)
def test_script(network, script):
    with network.logs_on_failure(), mock.patch("sys.argv", [script, "--network", str(network.file)]):
        run_script(REPOSITORY / f"Tests/Clients/{script}.py", run_name="__main__")


def test_dashboard(network):
    """It comes last, because it breaks the chain on purpose."""
    network.check(dashboard_checks.run)
