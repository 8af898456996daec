"""Clicks the dashboard's controls and uses its explorer, on networks of its own."""

import pytest

from dashboard import verdicts
from nodes import Node, expect
from support.dashboard import PICTURES, Dashboard, open_overview
from support.explorer import check_other_chain, sponsored_fee_is_labelled, transactions_are_explained
from support.fault_files import AMSTERDAM_FAULTS, FAULT_FILES
from support.network import REAL_TIME, Network

RECIPIENT = "0x00000000000000000000000000000000000A11cE"


def payment_is_sent(page, network):
    page.go("controls")
    for recipient, amount in [("0x12", "1"), (RECIPIENT, "-1"), (RECIPIENT, "1e3")]:
        page.fill("#payee", RECIPIENT)
        page.fill("#amount", "1")
        page.find("button[data-action=pay]:enabled")
        page.fill("#payee", recipient)
        page.fill("#amount", amount)
        page.find("button[data-action=pay]:disabled")
    page.fill("#amount", "0.25")
    page.act("pay")
    expect(network.nodes["cn1"].eth.get_balance(RECIPIENT) == 25 * 10**16, "the payment has not arrived")


def edits_are_previewed(page, network):
    page.press("#headline a[href='#/controls']")
    page.find("#editor:first-child")
    for field, change, verdict, rule in [
            ("gasUsed", "+1", "provable", "gasUsed"), ("gasLimit", "+1", "valid", None),
            ("difficulty", "+1", "provable", "fixedFields"), ("difficulty", "0", "valid", None)]:
        page.fill("#field", field)
        page.fill("#change", change)
        edit = f"header.{field}={change}"
        text = page.find(f"#preview[data-edit='{edit}'][data-verdict={verdict}]")
        printed = network.json("inject", "--set", edit, "--level", "P", "--dry-run")
        expect(page.attribute("#preview", "data-rule") == printed["rule"] == rule, f"{edit}: {text}, but {printed}")
        expect((rule or "stays valid") in text, f"{edit}: {text}")
    expect(network.json("inject", "--status") == [], "a preview has injected a fault")


def every_fault_is_offered(page, network):
    node = network.nodes["cn1"]
    page.go("controls")
    page.find("#fault")
    names = {fault["fault"] for fault in node.ask("testnet_listFaults")} | FAULT_FILES.keys()
    differing = names ^ set(page.attributes("#fault option", "value"))
    expect(not differing, f"the menu and configs/faults differ in {differing}")
    expect(page.count("#fault optgroup option") == len(names) and page.count("#fault optgroup") > 1, "the menu has no groups")
    for name, file in FAULT_FILES.items():
        page.fill("#fault", name)
        page.find(f"#injection button[data-action^='inject {name} ']")
        sealed = file | {"level": "sealed", "check": True, "height": "+2"}
        is_accepted = "result" in node.web3.provider.make_request("testnet_inject", [sealed])
        can_seal = name in AMSTERDAM_FAULTS or (file.get("level") != "proposal" and is_accepted)
        levels = page.attributes("#level option", "value")
        expect(levels == (["S", "P"] if can_seal else ["P"]), f"{name} is offered at the levels {levels}")
        rule, summary = file.get("expect", {}).get("rule"), page.text("#injection .hint")
        expect(f"rule {rule}." in summary if rule else "a proof" not in summary, f"{name}: {summary}")
    page.fill("#fault", "wrong-bloom")
    page.fill("#level", "P")
    page.act("inject wrong-bloom --level P")
    node.wait("the proof", lambda: any(fault["rule"] == "logsBloom" for fault in network.faults()))


def edited_block_is_proven(page, network):
    page.go("controls")
    for selector, value in [("#field", "baseFeePerGas"), ("#change", "+1")]:
        page.fill(selector, value)
    page.picture(PICTURES / "edit-block.png")
    page.act("inject custom --level P --set header.baseFeePerGas=+1")
    network.run("faults", "--expect", "baseFee", "--wait", "60s")
    network.set_balance(RECIPIENT, 5)
    page.go(f"block/{network.nodes['cn1'].eth.block_number}")
    page.find("[data-override=balance]")


def load_is_generated(page, network):
    chain = network.nodes["cn1"].eth
    first = chain.block_number
    page.go("controls")
    page.fill("#rate", "10")
    page.act("load --tps 10 --kind transfer --duration 15s")
    page.wait("100 transactions", lambda: sum(
        map(chain.get_block_transaction_count, range(first, chain.block_number))) >= 100)


def validator_is_readmitted(page, network):
    def is_validator():
        members = network.nodes["cn1"].ask("council_members")["members"]
        return "cn4" in [network.names[member["address"]] for member in members]

    network.run("inject", "wrong-state-root", "--node", "cn4")
    page.act("recover")
    page.press(".node[data-name=cn4][data-state=observer]")
    page.act("add validator cn4")
    page.wait("cn4 is in the council", is_validator)


def child_chain_is_added(page, network):
    page.go("controls")
    page.fill("#child-name", "game")
    page.act("up --child game")
    child = network.nodes["cn1"].wait("the child", lambda: network.nodes["cn1"].ask("council_children"))[0]
    expect(child["name"] == "game", f"the child is {child}")
    page.act(f"deposit {int(child['chainId'], 16)}")


def child_transaction_is_found(page, network):
    child = Node(network.nodes["cn1"].ask("council_children")[0]["url"])
    ranger = Node(child.ask("testnet_network")["nodes"][-1]["url"])
    delivery = ranger.wait("a delivery", lambda: ranger.ask("eth_getLogs", {"fromBlock": "0x0", "address": f"0x{0x407:040x}"}))
    check_other_chain(page, delivery[0]["transactionHash"], ranger.url)
    page.open(page.attribute("#elsewhere a", "href"))
    page.find("#transaction a[href^='#/chains/']")
    page.open(f"{network.url}/#/controls")


def parent_fault_is_respected(page, network):
    """cn1 has signed the invalid block, so it still confirms transactions."""
    child = network.nodes["cn1"].ask("council_children")[0]["url"]
    network.run("inject", "wrong-state-root", "--node", "cn1")
    page.find("#health[data-status=failing]")
    page.press("button[data-action=pay]")
    page.find(".outcome.failed[data-action=pay]")
    network.run("up", "--child", "late", check=False)
    expect(len(network.nodes["cn1"].ask("council_children")) == 1, "a child was added to a faulty chain")
    page.open(child)
    page.find("#health[data-findings*='link.ancestorFault']")


def idle_chain_gets_its_fault(page, network):
    network.nodes["cn1"].ask("evm_setAutomine", True)
    page.go("controls")
    page.act("inject wrong-reward")
    page.find("#health[data-status=failing]")


def theme_is_kept(page, network):
    def background():
        return page.run("getComputedStyle(document.body).backgroundColor")

    light = background()
    page.press("#theme")
    dark = page.wait("the dark theme", lambda: background() != light and background())
    page.open(network.url)
    page.find("#health")
    expect(background() == dark, "the theme was not kept")
    page.press("#theme")


def nothing_can_be_clicked(page, _):
    for path, part in [("", "#network"), ("node/cn1", "#node-panel"), ("controls", ".heading")]:
        page.go(path)
        page.find(part)
        expect(not page.count("button[data-action]:enabled, button[data-demo]"), f"#/{path} offers an action")


SERIES = [
    ({"rangers": 1, "blockTime": "250ms"},
     [payment_is_sent, transactions_are_explained, sponsored_fee_is_labelled, theme_is_kept, load_is_generated,
      child_chain_is_added, child_transaction_is_found, parent_fault_is_respected]),
    ({"rangers": 1}, [validator_is_readmitted, idle_chain_gets_its_fault]),
    ({"rangers": 1, "automine": True}, [edits_are_previewed, edited_block_is_proven, every_fault_is_offered]),
    *verdicts.SERIES,
    ({"council": 1, "rangers": 0, "allowFaultInjection": False}, [nothing_can_be_clicked]),
]


@pytest.mark.parametrize(("manifest", "checks"), SERIES, ids=[checks[-1].__name__ for _, checks in SERIES])
def test_controls(manifest, checks):
    with Network(**REAL_TIME | manifest) as network, Dashboard() as page:
        page.check_all(network, [open_overview, *checks])
