"""The pytest fixture `firetower_chaos`: a new network behind a gateway with faults, as `firetower chaos` starts it."""

from __future__ import annotations

import contextlib
import os
import pathlib
import random
import shlex
import subprocess
import sys
from collections.abc import Generator, Iterator
from typing import Any

import pytest

from . import FiretowerError, Network, program

# The command of `firetower chaos`. It ends when its input does, so also when pytest is killed.
_KEEPER = 'printf "%s\\n" "$CHAOS_DIR" "$RPC_URL" "$CHAOS_SEED"; read -r _; exit 0'
# Tells a repetition of a test to use the network and the faults of the `firetower chaos` that runs it.
_SHRINKING = "FIRETOWER_CHAOS_SHRINKING"
_SHOWN_FAULTS_MAX = 15
# The gateway and the options of each test that is running, by its id.
_RUNS: dict[str, tuple[Chaos, list[str]]] = {}
# The ids of those that have passed.
_PASSED: set[str] = set()
# The exit code of `firetower chaos` if no request or no fault has occurred.
_NOT_CHECKED = 125


class Chaos(Network):
    """`url`, `ws_url` and `rpc` lead to the gateway. `nodes` and `rpc(node=...)` bypass it."""

    def __init__(self, folder: str, url: str, seed: str) -> None:
        super().__init__(pathlib.Path(folder))
        self.node_url: str = self.url
        self.url, self.ws_url, self.seed = url, "ws" + url.removeprefix("http"), int(seed)

    def set_faults(self, *lines: str) -> None:
        """Replaces the faults by these lines of a profile, or by the built-in profile of that name."""
        self.rpc("gateway_setFaults", "\n".join(lines))

    def log(self) -> list[dict[str, Any]]:
        """The latest requests that a fault has disturbed, oldest first."""
        return list(self.rpc("gateway_log"))


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("firetower")
    group.addoption("--chaos-profile", action="append", default=[], help="A profile for firetower_chaos. Repeatable.")
    group.addoption("--chaos-seed", type=int, help="The seed for firetower_chaos (default: random).")
    group.addoption("--chaos-shrink", action="store_true", help="After a failure, find the faults that cause it.")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "chaos(*profiles, faults=[], seed=None): the faults of firetower_chaos")


def _options(request: pytest.FixtureRequest) -> list[str]:
    """The options of `firetower chaos` for this test."""
    def marked(*profiles: str, faults: str | list[str] | None = None, seed: int | None = None) -> list[str]:
        seeds = [request.config.getoption("--chaos-seed"), seed, random.SystemRandom().randint(1, 999_999)]
        return [
            *(f"--profile={name}" for name in request.config.getoption("--chaos-profile") or profiles),
            *(f"--fault={line}" for line in ([faults] if isinstance(faults, str) else faults or [])),
            *(word for option in request.config.getini("firetower_options") for word in ("--up", option)),
            f"--seed={next(one for one in seeds if one is not None)}"]

    marker = request.node.get_closest_marker("chaos")
    return marked(*marker.args, **marker.kwargs) if marker else marked()


@contextlib.contextmanager
def running_chaos(*options: str) -> Iterator[Chaos]:
    """Starts a network and a gateway, and removes both on exit. `options` are those of `firetower chaos`."""
    # Its own session keeps Ctrl-C for pytest, which then ends it in order.
    keeper = subprocess.Popen(
        [program(), "chaos", *options, "--", "/bin/sh", "-c", _KEEPER], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        stderr=subprocess.PIPE, encoding="utf-8", start_new_session=True)
    assert keeper.stdout is not None
    try:
        facts = [keeper.stdout.readline().removesuffix("\n") for _ in range(3)]
        if all(facts):
            yield Chaos(*facts)
    finally:
        errors = keeper.communicate()[1]
    if keeper.returncode != 0 or not all(facts):
        raise FiretowerError(f"firetower chaos exited with code {keeper.returncode}:\n{errors}", keeper.returncode)


@pytest.fixture
def firetower_chaos(request: pytest.FixtureRequest) -> Iterator[Chaos]:
    """A new network for this test, behind a gateway with the faults of its `chaos` marker."""
    if os.environ.get(_SHRINKING):
        yield Chaos(os.environ["CHAOS_DIR"], os.environ["RPC_URL"], os.environ["CHAOS_SEED"])
        return
    options = _options(request)
    try:
        with running_chaos(*options) as chaos:
            _RUNS[request.node.nodeid] = (chaos, options)
            yield chaos
    except FiretowerError as error:
        # A test that has failed or was skipped has no reason to meet its faults.
        has_ended_early = request.node.nodeid in _RUNS and request.node.nodeid not in _PASSED
        if not (has_ended_early and error.exit_code == _NOT_CHECKED):
            pytest.fail(str(error), pytrace=False)
    finally:
        _RUNS.pop(request.node.nodeid, None)
        _PASSED.discard(request.node.nodeid)


def _shrink(item: pytest.Item, options: list[str]) -> str:
    test = f"{item.path}::{item.nodeid.partition('::')[2]}"
    done = subprocess.run(
        [program(), "chaos", *options, "--shrink", "--", sys.executable, "-m", "pytest", "-p", "no:cacheprovider", test],
        cwd=item.config.invocation_params.dir, env={**os.environ, _SHRINKING: "1"}, stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, encoding="utf-8", check=False)
    if done.returncode == 0:
        return "cannot shrink: the test has passed when it was repeated, so the failure also depends on timing"
    return done.stderr[max(0, done.stderr.find("chaos: shrinking")):].strip()


# The older style of wrapper, because pytest loads this module in every project, whatever its version.
@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    report = (yield).get_result()
    if report.passed and report.when == "call" and item.nodeid in _RUNS:
        _PASSED.add(item.nodeid)
    if report.failed and item.nodeid in _RUNS:
        chaos, options = _RUNS[item.nodeid]
        try:
            lines = [entry["text"] for entry in chaos.log()[-_SHOWN_FAULTS_MAX:]] or ["no request was disturbed"]
        except FiretowerError as error:
            lines = [f"cannot read the gateway's log: {error}"]
        lines.append(f"repeat it with: pytest --chaos-seed {chaos.seed} {shlex.quote(item.nodeid)}")
        shrinks = item.config.getoption("--chaos-shrink")
        lines.append(_shrink(item, options) if shrinks else "add --chaos-shrink to find the cause")
        report.sections.append(("firetower chaos", "\n".join(lines)))
