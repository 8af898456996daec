"""The options of the client tests, and what pytest needs to run them.

    .venv/bin/pytest Tests/Clients/FEATURE [--program PATH]

Each feature has a folder, whose parts.toml declares its parts for scripts/test. `support` has the code that several
folders use.
"""

import os
import sys
import unittest
from pathlib import Path

import pytest

from support.program import program_path

SERIES_FAILURE = pytest.StashKey[str]()


def pytest_addoption(parser):
    add = parser.getgroup("firetower", "Firetower's client tests").addoption
    add("--program", help="the program under test (default: $FIRETOWER_NODE, or else .build/scripts/debug/node)")
    add("--kills", type=int, help="channels, plasma: random kills (default: 10); storage: kills during a flush")
    add("--seed", type=int, help="evm, gateway, python_ranger, storage: the seed of the workload")
    add("--seeds", type=int, help="channels: random runs against Raiden's contracts (default: 5)")
    add("--count", type=int, help="evm: executed transactions for each hardfork (default: 300)")
    add("--operations", type=int, help="reserve: random operations (default: 20000)")
    add("--series", action="append", choices=["faults", "features", "large"], help="dashboard: the incidents to cause")
    add("--strict-latency", action="store_true", help="dashboard: fail if an incident is named late")
    add("--window", type=int, help="court: the challenge period of tasks (default: 5)")
    add("--headers", type=Path, help="court: other Dogecoin headers than the fixture's, as .json or .json.gz")
    add("--only", choices=["headers", "bridge", "samples"], help="court: one part of the Dogecoin test")
    add("--suite-arguments", help="frameworks: arguments for the pytest of an upstream suite")


def pytest_sessionstart(session):
    # Python leaves as little as possible in the checkout.
    sys.dont_write_bytecode = True
    program = Path(session.config.getoption("program") or program_path()).resolve()
    os.environ["FIRETOWER_NODE"] = str(program)
    if not session.config.getoption("collectonly") and not (program.is_file() and os.access(program, os.X_OK)):
        raise pytest.UsageError(
            f"there is no program at {program}; build it with scripts/test, or name one with --program or FIRETOWER_NODE")


def pytest_runtest_setup(item):
    if item.get_closest_marker("series") and SERIES_FAILURE in item.parent.stash:
        pytest.skip(f"{item.parent.stash[SERIES_FAILURE]} has failed on the same network")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    if report.failed and item.get_closest_marker("series"):
        item.parent.stash[SERIES_FAILURE] = item.name
    return report


@pytest.fixture(scope="session")
def option(pytestconfig):
    """Reads an option. Its default is the caller's, because tests share options."""
    def read(name, default=None):
        value = pytestconfig.getoption(name)
        return default if value is None else value

    return read


@pytest.fixture(scope="module", autouse=True)
def module_cleanups():
    """pytest calls `setUpModule`, but ignores `unittest.addModuleCleanup`."""
    yield
    unittest.doModuleCleanups()
