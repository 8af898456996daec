"""The pytest fixtures `firetower` and `firetower_isolated`. pytest loads this plugin automatically."""

from collections.abc import Iterator

import pytest

from . import FiretowerError, Network, running


def pytest_addoption(parser):
    parser.addini("firetower_options", "Options of `firetower up` for the fixture, such as: --rangers 1", type="args")


@pytest.fixture(scope="session")
def firetower(request, tmp_path_factory):
    """A network for the whole test session: `firetower.url` is its JSON-RPC URL, `firetower.accounts` are funded."""
    folder = tmp_path_factory.mktemp("firetower") / "network"
    try:
        with running(folder, *request.config.getini("firetower_options")) as network:
            yield network
    except FiretowerError as error:
        pytest.fail(str(error), pytrace=False)


@pytest.fixture
def firetower_isolated(firetower: Network) -> Iterator[Network]:
    """The session's network, restored after the test: its chains and all their run-time settings."""
    with firetower.isolated():
        yield firetower
