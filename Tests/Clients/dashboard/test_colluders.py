"""Chooses colluders in the dashboard, and follows their faults to the recovery."""

from collections.abc import Callable

import pytest

from dashboard.verdicts import picture
from nodes import expect
from support.dashboard import PHONE, PICTURES, PROJECTOR, Dashboard, open_overview
from support.network import REAL_TIME, Network

Check = Callable[[Dashboard, Network], None]

KLAY = 10**18
PAYEES = {"cn1": "0x" + "11" * 20, "cn2": "0x" + "22" * 20}
SPLIT = "partition cn1,rn1 / cn2,rn2 --colluders cn3,cn4"


def choose(page: Dashboard, boxes: str, *names: str) -> None:
    """Checks exactly these validators."""
    page.find(f"{boxes} input")
    for name in page.attributes(f"{boxes} input", "value"):
        box = f"{boxes} [value={name}]"
        if page.count(f"{box}:checked") != (name in names):
            page.click(box)


def thresholds_are_shown(page: Dashboard, _: Network) -> None:
    page.go("controls")
    for fault, level, needed in [("wrong-reward", "S", 3), ("fork", "F", 2)]:
        page.fill("#fault", fault)
        page.fill("#level", level)
        for count in (needed - 1, needed):
            names = [f"cn{index + 1}" for index in range(count)]
            choose(page, "#colluders", *names)
            page.find(f"#colluders [data-needed='{needed}'][data-enough={str(count == needed).lower()}]")
            page.find(f"button[data-action='inject {fault} --colluders {','.join(names)}']:enabled")
    page.fill("#culprit", "cn4")
    page.find("#injection button.primary:disabled")
    page.fill("#culprit", "")
    page.fill("#fault", "wrong-reward")
    page.fill("#level", "P")
    page.find("button[data-action='inject wrong-reward --level P']")
    expect(not page.count("#colluders"), "a proposal takes no colluders")
    page.fill("#level", "S")
    choose(page, "#twins", "cn4")
    page.find("#twins [data-needed='2'][data-enough=false]")
    choose(page, "#twins", "cn1", "cn2", "cn3", "cn4")
    page.find("button[data-action='partition rn1 / rn2 --colluders cn1,cn2,cn3,cn4']:enabled")
    picture(page, "colluder-forms")


def too_few_colluders_fail(page: Dashboard, network: Network) -> None:
    choose(page, "#colluders", "cn1", "cn2")
    page.press("button[data-action='inject wrong-reward --colluders cn1,cn2']")
    page.find(".outcome:not(.running)")
    expect("needs 3 colluders" in page.text(".outcome.done"), page.text(".outcome"))
    expect([one["verdict"] for one in network.json("inject", "--status")] == ["failed"], "the verdicts differ")
    for size in (PHONE, PROJECTOR):
        page.resize(*size)
        page.run("scrollTo(0, document.body.scrollHeight)")
        page.picture(PICTURES / f"outcome-{size[0]}.png")
        footer, bar = page.run("['footer', '#outcome'].map((s) => document.querySelector(s).getBoundingClientRect().toJSON())")
        expect(footer["bottom"] <= bar["top"] + 1, f"the result at {bar} covers the footer at {footer}")
    page.go("")
    page.find(".timeline [data-kind='injection.failed']")
    picture(page, "failed-attempt")


def invalid_block_is_pinned(page: Dashboard, network: Network) -> None:
    """cn1 serves the dashboard, and keeps building on the block."""
    page.go("controls")
    choose(page, "#colluders", "cn1", "cn2", "cn3")
    page.act("inject wrong-reward --colluders cn1,cn2,cn3")
    ranger = network.nodes["rn1"]
    stop = ranger.wait("the halt", lambda: (ranger.ask("council_status")["stopped"] or {}).get("fault"))
    height = int(ranger.ask("council_status")["stopped"]["height"], 16)
    page.go(f"faults/{stop}")
    page.wait("the name of the proposer's account", lambda: "cn1's account" in "".join(
        page.run("[...document.querySelectorAll('[id^=evidence-] > p')].map((e) => e.textContent)")))
    picture(page, "named-account")
    page.go("explorer")
    page.find(f".strip a:first-child[data-pinned][href='#/block/{height}']")
    picture(page, "pinned-block")
    page.go("")
    page.act("recover --keep-validators")
    page.go("explorer")
    page.wait("a strip without the pin", lambda: page.count(".strip a") and not page.count("[data-pinned]"))


def finality_includes_the_proposal(page: Dashboard, network: Network) -> None:
    """A block takes three hops, also when the dashboard is served by a ranger."""
    page.open(network.nodes["rn1"].url)
    page.find("#headline[data-state=resolved]")
    network.run("delay", "all", "100ms")
    page.wait("three hops", lambda: float(page.find("#finality strong").split()[0].replace(",", "").replace("–", "0")) >= 300)
    network.run("heal")


def expect_conflicts(page: Dashboard, network: Network) -> None:
    conflicts = network.json("conflicts", code=1)
    page.find("#conflicts > #double-spends:first-child[data-count='1']")
    [(sender, nonce, *hashes)] = page.rows("#double-spends")
    found = [sender, int(nonce), [text.removesuffix("Copy") for text in hashes]]
    expect(found == ["account 0", 0, conflicts["doubleSpends"][0]["transactions"]], f"{found}, but {conflicts}")
    nodes = [names.split() for names in page.attributes("#branches > div", "data-nodes")]
    expect(nodes == [branch["nodes"] for branch in conflicts["branches"]], f"{nodes}, but {conflicts}")
    balances = [row[1:] for row in page.rows("#balances")]
    expect(["5 KLAY", "0 KLAY"] in balances and ["0 KLAY", "5 KLAY"] in balances, f"the balances are {balances}")


def twins_fork_the_chain(page: Dashboard, network: Network) -> None:
    page.go("controls")
    choose(page, "#twins", "cn3", "cn4")
    page.act(SPLIT)
    for name, payee in PAYEES.items():
        node = network.nodes[name]
        node.receipt(node.eth.send_transaction({"from": node.eth.accounts[0], "to": payee, "value": 5 * KLAY}))
    # The second side sees the twins in place of the colluders.
    for name in ("cn2", "cn1"):
        page.open(network.nodes[name].url)
        page.find("#headline[data-kind='chain.fault'][data-subjects='cn3 cn4']")
        page.wait("the colluders are marked", lambda: page.nodes_in("twinned") == {"cn3", "cn4"})
        expect_conflicts(page, network)
    expect(not page.count("button[data-action^=recover]"), "nothing can be recovered before the proof")
    expect(not page.count(".timeline [data-kind='node.keyClash']"), "a twin is reported as an accident")
    picture(page, "twins")
    page.go("node/cn3")
    expect("twin-cn3" in page.facts("#node-panel")["Twin"], page.text("#node-panel"))
    page.go("")
    page.act("heal")


def branch_is_kept(page: Dashboard, network: Network) -> None:
    page.find("#headline[data-kind=fork][data-state=active]")
    page.find("#branches button[data-action='recover --prefer cn1']:enabled")
    expect_conflicts(page, network)
    picture(page, "fork")
    page.resize(*PHONE, "dark")
    page.run("document.querySelector('#conflicts').scrollIntoView()")
    page.picture(PICTURES / "fork-phone.png")
    page.resize(*PROJECTOR)
    page.act("recover --prefer cn2")
    balances = [network.nodes["cn1"].eth.get_balance(payee) for payee in PAYEES.values()]
    expect(balances == [0, 5 * KLAY], f"only the payment on the branch of cn2 must stay, found {balances}")
    page.wait("the resolution", lambda: "One branch was kept" in page.text("#headline[data-kind=fork][data-state=resolved]"))
    page.wait("the colluders have left the council", lambda: page.nodes_in("observer") == {"cn3", "cn4"})
    groups = page.run("import('./fault-incidents.js').then((m) => m.faultGroups().map(([f]) => [Number(f.height), f.kind]))")
    expect(max(groups)[1] == "FORK", f"the conflicting votes above the fork must be part of its incident: {groups}")
    expect(not page.count("#conflicts"), "the branches are still shown")
    picture(page, "kept-branch")


SERIES: list[list[Check]] = [
    [thresholds_are_shown, too_few_colluders_fail, invalid_block_is_pinned, finality_includes_the_proposal],
    [twins_fork_the_chain, branch_is_kept],
]


@pytest.mark.parametrize("checks", SERIES, ids=["inject", "partition"])
def test_colluders(checks: list[Check]) -> None:
    with Network(**REAL_TIME, rangers=2) as network, Dashboard() as page:
        page.check_all(network, [open_overview, *checks])
