"""The network of the court's tests."""

from contextlib import contextmanager
from types import SimpleNamespace

from support.client_network import ClientNetwork


@contextmanager
def court_network(option):
    """Yields a test's options. Each test has its own network, because a solver takes whatever tasks are left."""
    # The tests start and kill nodes. They decide who challenges a claim, and some of their false claims must stand.
    with ClientNetwork(as_current_user=True, rangers=1, rangersChallenge=False) as network, network.logs_on_failure():
        yield SimpleNamespace(
            network=network.file, program=str(network.program), window=option("window", 5), headers=option("headers"),
            only=option("only"))
