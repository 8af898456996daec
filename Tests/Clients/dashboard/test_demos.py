"""Steps through the dashboard's demos by clicking, each on a network of its own."""

import json

import pytest

from nodes import Node, expect
from support.constants import KLAY
from support.dashboard import PICTURES, Dashboard, open_overview
from support.network import REAL_TIME, Network


class Steps:
    def __init__(self, page, name):
        self.page, self.position = page, 0
        page.go("controls")
        page.press(f"button[data-demo={name}]")

    def next(self, action):
        """Clicks the step's button, whose action must start with this text."""
        button = f"#demo[data-step='{self.position}'] button[data-action^='{action}']"
        self.page.find(f"{button}:enabled")
        self.page.press(button)
        self.page.wait_for_success(self.page.wait("a result", lambda: self.page.attribute(".outcome", "data-action")))
        self.position += 1

    def show(self):
        self.page.press(f"#demo[data-step='{self.position}'] button.primary")
        self.position += 1

    def close(self):
        self.page.find(f"#demo[data-step='{self.position}']")
        expect(self.page.count("#demo button") == 1, "the demo has more steps")
        self.page.press("#demo button")


def consensus(page, network):
    def shown_height():
        page.find("#height-explanation")
        page.find("#demo .lesson:not([hidden])")
        return network.nodes["rn1"].ask("testnet_explain", hex(int(page.run("location.hash").split("/")[-1])))

    steps = Steps(page, "consensus")
    expect(page.attributes("button[data-demo]", "data-demo")[0] == "consensus", "another demo is listed first")
    steps.next("explain")
    expect(shown_height()["ending"] == "sealed", "the normal round has sealed no block")
    steps.next("inject silent-proposer")
    expect(len(shown_height()["rounds"]) > 1, "there was no round change")
    steps.next("inject equivocating-proposer")
    page.wait("two proposals", lambda: any(len(one["blocks"]) == 2 for one in shown_height()["rounds"]))
    steps.next("partition")
    page.find("#health[data-findings*='chain.stalled']")
    steps.next("heal")
    eth = network.nodes["rn1"].eth
    steps.next("inject censorship")
    expect(eth.get_transaction_count(eth.accounts[1]) == 0, "the censored transfer is in a block")
    steps.next("inject --cancel")
    page.wait("the transfer", lambda: eth.get_transaction_count(eth.accounts[1]) == 1)
    for fault, ending in {"fork": "forked", "hidden-mint": "invalid"}.items():
        steps.next(f"inject {fault}")
        expect(shown_height()["ending"] == ending, f"the block that is shown is not {ending}")
        page.picture(PICTURES / f"demo-{fault}.png")
        steps.next("recover")
    page.wait("a healthy network", lambda: network.health()[0] == "healthy")
    steps.close()


def faults(page, network):
    steps = Steps(page, "faults")
    steps.next("inject double-commit")
    page.find("#headline[data-state=harmless]")
    steps.next("partition")
    page.find("#health[data-findings*='chain.stalled']")
    steps.next("heal")
    page.find("#health[data-status=healthy]")
    # A node whose links are still down would miss its part in the fault.
    for node in network.nodes.values():
        node.wait("its links", lambda: node.web3.net.peer_count == len(network.nodes) - 1)
    steps.next("inject wrong-reward")
    page.find("#health[data-findings*='chain.fault']")
    steps.next("recover")
    page.wait("a healthy network", lambda: network.health()[0] == "healthy")
    steps.close()


def court(page, network):
    def task(number):
        return next(one for one in json.loads(network.run("task", "list", "--json")) if one["task"] == number)

    steps = Steps(page, "truebit")
    expect("court" not in page.tabs(), "the unused court has a tab")
    steps.next("post")
    page.go("")
    page.find("#network")
    page.wait("the court's tab", lambda: "court" in page.tabs())
    steps.next("cheat")
    page.find("#headline[data-kind=dispute][data-state=resolved][data-subjects='account 3']")
    page.picture(PICTURES / "demo.png")
    steps.next("solve")
    page.wait("the end of the challenge period", lambda: task(1)["state"] == "upheld")
    steps.next("close")
    expect(task(1)["output"] == "0x" + b"hello".hex(), f"the result is wrong: {task(1)}")
    steps.next("task dispute")
    page.go("court/2")
    page.find(".dispute[data-verdict=refuted] .replayed[data-steps='1']")
    expect(page.count(".dispute .challenged") > 2, "the game has too few rounds")
    page.picture(PICTURES / "game.png")
    page.wait("the honest solver's result", lambda: task(2)["state"] == "finished")
    expect(task(2)["output"].startswith("0x" + "00" * 32), f"the header is not found valid: {task(2)}")
    steps.close()


def economy(page, network):
    node = network.nodes["cn1"]
    contracts = {
        one["name"]: node.eth.contract(address=one["address"], abi=one["abi"]) for one in node.ask("council_contracts")}
    earned = contracts["Staking"].functions.earned("0x" + "00" * 20, node.eth.accounts[0])

    def epochs():
        return [node.ask("economy_contributions", hex(epoch)) for epoch in range(
            int(node.ask("economy_status")["epoch"], 16))]

    steps = Steps(page, "economy")
    steps.next("delegate")
    steps.next("service")
    page.wait("the service is paid", lambda: any(epoch["services"]["payments"] for epoch in epochs()))
    steps.next("inject double-commit")
    steps.next("copy")
    expect(len(contracts["Rangers"].events.Convicted.get_logs(from_block=0)) == 1, "expected one slashing")
    steps.next("partition")
    steps.next("drill")
    page.wait("a flagged drill", lambda: contracts["Rangers"].events.DrillFlagged.get_logs(from_block=0))
    steps.next("heal")
    due = page.wait("a reward for the staker", earned.call)
    before = node.eth.get_balance(node.eth.accounts[0])
    steps.next("collect")
    gained = node.eth.get_balance(node.eth.accounts[0]) - before
    expect(gained > due - KLAY // 100, f"expected a reward of {due} less gas, found {gained}")
    steps.close()


def child_chains(page, network):
    parent = network.nodes["cn1"]
    account = parent.eth.accounts[0]
    steps = Steps(page, "service-chain")
    steps.next("up --child shop")
    child = Node(parent.wait("the child", lambda: parent.ask("council_children"))[0]["url"])
    steps.next("up --child shop/till")
    child.wait("the grandchild", lambda: child.ask("council_children"))
    steps.next("deposit")
    steps.next("forge")
    page.find("#headline[data-kind=forgery]")
    # The headline reports the parent's decision, which the child follows later.
    child.wait("the rollback", lambda: child.ask("council_status")["clock"]["wentBackAt"])
    steps.show()
    page.wait("a healthy network", lambda: network.health()[0] != "failing")
    before = parent.eth.get_balance(account)
    steps.next("withdraw")
    page.wait("the withdrawal", lambda: parent.eth.get_balance(account) == before + 5 * KLAY)
    steps.close()


DEMOS = {
    consensus: {"rangers": 1},
    faults: {"rangers": 1},
    court: {"council": 1, "rangers": 1, "blockTime": "250ms"},
    economy: {"blockTime": "250ms", "economy": {"epochLength": 20}},
    child_chains: {"council": 1, "rangers": 1},
}


@pytest.mark.parametrize("demo", DEMOS)
def test_demo(demo):
    with Network(**REAL_TIME | DEMOS[demo]) as network, Dashboard() as page:
        page.check_all(network, [open_overview, demo])
