"""Tests `solver` and `challenger` as processes beside a network whose rangers do not challenge."""

import contextlib
import json
import subprocess

import pytest

from court.market import CLAIMED, FINISHED, WAITING, Market
from court.networks import court_network
from support.client import poll_command, wait_until
from support.constants import GWEI

# Gas costs 1 to 2 gwei here.
MODEST_REWARD = 3_000_000 * GWEI


@pytest.fixture(scope="module", name="market")
def market_fixture(option):
    with court_network(option) as options:
        yield Market(options)


@contextlib.contextmanager
def running(market, *words):
    with subprocess.Popen(market.command(*words), stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout.readline(), f"{words} has ended"
            yield
        finally:
            process.kill()


def post(market, reward, **terms):
    return market.posted(market.send(market.owner, market.posting(**terms), reward))


def test_a_solver_takes_only_a_task_that_pays_for_its_gas(market):
    losses = [post(market, 1), post(market, MODEST_REWARD, callbackGas=5_000_000)]
    gain = post(market, MODEST_REWARD)
    with running(market, "solver", "--account", "8"):
        wait_until("a claim", lambda: market.task(gain).state == CLAIMED)
        market.pass_window()
        wait_until("the reward", lambda: market.task(gain).state == FINISHED)
    solver = market.task(gain).solver
    assert [market.task(task).state for task in losses] == [WAITING, WAITING]
    assert market.eth.get_balance(solver) > market.eth.get_balance(solver, 0)
    with running(market, "solver", "--account", "8", "--min-reward", "0"):
        wait_until("claims", lambda: all(market.task(task).state != WAITING for task in losses))


def test_every_node_knows_of_a_challenger_with_funds_while_it_runs(market):
    subject = f"task {market.post()}"

    def is_unchecked():
        report = json.loads(subprocess.run(market.command("status", "--json"), capture_output=True, check=False).stdout)
        return any((one["code"], one["subject"]) == ("task.unchecked", subject) for one in report[0]["health"]["findings"])

    poll_command("the finding", is_unchecked)
    market.node.ask("council_announceChallenger", "0x" + "11" * 20, None, True)
    market.node.ask("council_announceChallenger", market.friend.address, ["0xffff"], True)
    assert is_unchecked()
    with running(market, "challenger"):
        poll_command("no finding", lambda: not is_unchecked())
    poll_command("the finding again", is_unchecked)
