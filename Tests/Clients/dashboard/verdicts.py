"""Checks of what the dashboard says about validators, votes and repeated faults. test_controls.py runs them.

Each check also looks at the view without its fault.
"""

import json

from nodes import expect
from support.dashboard import PHONE, PICTURES, PROJECTOR

VALIDATORS = ["cn1", "cn2", "cn3", "cn4"]
TWIN = {"messages": [{
    "node": "proposer", "when": {"kind": "proposal", "round": 0, "to": ["proposer+1", "proposer+2"]},
    "do": {"set": {"twin": True}}}]}


def picture(page, name):
    page.resize(*PHONE)
    page.wait("the phone's width", lambda: page.run("screen.width") == PHONE[0])
    page.expect_fit(PHONE[0])
    page.resize(PROJECTOR[0], 1500)
    page.picture(PICTURES / f"{name}.png")
    page.resize(*PROJECTOR)


def marked(page, mark):
    """The validators whose row in the table of conduct has this attribute."""
    page.find("#conduct tbody")
    return set(page.attributes(f"#conduct tr:has([{mark}]) [data-name]", "data-name"))


def wait_for_marks(page, mark, *names):
    page.go("consensus")
    page.wait(f"exactly {names} have {mark}", lambda: marked(page, mark) == set(names))


def open_height(page, network, height):
    network.nodes["cn2"].reach(height + 2)
    page.go(f"consensus/{height}")
    page.find(f"#sequence [data-height='{height}']")


def voters(page, phase):
    """For each block, the validators with a dot in this phase of the diagram."""
    blocks = page.attributes(f"{phase} [data-block]", "data-block")
    return {block: page.attributes(f"{phase} [data-block='{block}'] .vote", "data-name") for block in blocks}


def inject(network, rule, *words):
    """Returns the ranger's proof."""
    ranger = network.nodes["rn1"]
    start = ranger.ask("ranger_status")["faults"]
    network.run("inject", *words)
    return ranger.wait(f"a proof of {rule}", lambda: [
        fault for fault in ranger.ask("ranger_getFaults", start) if fault["rule"] == rule])[0]


def honest_validators_are_unmarked(page, network):
    network.nodes["cn1"].reach(20)
    wait_for_marks(page, "data-observed")
    expect(not marked(page, "data-proven"), page.text("#conduct"))
    page.wait("a prepare of each validator", lambda: list(voters(page, ".phase.prepare").values()) == [VALIDATORS])
    page.find(".phase.prepare .count.enough")
    expect(not page.count("#eras"), "nothing was discarded")
    if "rn1" in network.nodes:
        page.wait("the ranger's account", lambda: "rn1" in page.text("#conduct h2"))
    page.go("")
    page.find("#headline[data-kind=none]")
    expect(page.nodes_in("running") == set(network.nodes), "no node must be marked")


def silence_is_observed(page, network):
    """The silent validator is the node that serves the dashboard."""
    network.run("inject", "silent-validator", "--node", "cn1", "--repeat")
    wait_for_marks(page, "data-observed=silence", "cn1")
    expect(not marked(page, "data-proven"), "silence convicts nobody")
    open_height(page, network, network.nodes["cn2"].eth.block_number)
    picture(page, "silent-validator")
    drawn = set(page.attributes(":is(.prepare, .commit) .vote", "data-name"))
    expect(drawn == set(VALIDATORS[1:]), f"the diagram has votes of {drawn}")
    expect(not any("cn1" in cell for row in page.rows("#rounds") for cell in row[2:]), page.text("#rounds"))
    page.go("")
    page.find(".timeline [data-kind='validator.silent'][data-state=active][data-subjects=cn1]")
    page.wait("only cn1 is marked", lambda: page.nodes_in("observed") == {"cn1"})
    page.expect_first_screen("silence")
    network.run("inject", "--cancel")
    wait_for_marks(page, "data-observed=silence")


def stall_is_diagnosed_by_the_nodes(page, network):
    """The outage alone does not stall the chain, so the headline must name the silence too."""
    network.run("inject", "silent-validator", "--node", "cn1", "--repeat")
    wait_for_marks(page, "data-observed=silence", "cn1")
    network.run("kill", "cn4")
    wait_for_marks(page, "data-state=down", "cn4")
    page.go("")
    page.wait("the diagnosis", lambda: "silent-validator" in page.text("#headline.critical"))
    page.expect_first_screen("stall")
    page.go("consensus")
    page.wait("the explanation", lambda: "silent-validator" in page.text("#height-explanation"))
    picture(page, "stalled-height")
    network.run("inject", "--cancel")
    network.run("kill", "cn3")
    page.go("")
    page.wait("a diagnosis without the injection", lambda: "silent-validator" not in page.find(
        "#headline.critical[data-subjects='cn3 cn4']"))


def censorship_is_observed(page, network):
    page.go("controls")
    page.fill("#fault", "censorship")
    page.act("send censored")
    node = network.nodes["cn1"]
    account = node.eth.accounts[1]
    node.wait("the uncensored transaction", lambda: node.eth.get_transaction_count(account) == 1)
    wait_for_marks(page, "data-observed=censorship")
    page.go("controls")
    page.act("inject censorship")
    page.wait("all validators censor", lambda: is_left_out(node, account))
    wait_for_marks(page, "data-observed=censorship", *VALIDATORS)
    expect(not marked(page, "data-proven"), "censorship convicts nobody")
    page.find(f"#conduct a[href='#/address/{account.lower()}']")
    picture(page, "censorship")
    page.go("")
    page.find(".timeline [data-kind='validator.censoring'][data-state=active]")
    expect("healthy" not in page.text("#health"), "the badge contradicts the incident")
    page.find("#headline button[data-action='inject --cancel']")
    page.expect_first_screen("censorship")
    page.go("controls")
    page.act("inject --cancel")
    node.wait("the censored transaction", lambda: not has_pending(node, account))


def skipped_turns_are_on_every_page(page, network):
    page.go("controls")
    for selector, value in [("#fault", "silent-proposer"), ("#culprit", "cn3")]:
        page.fill(selector, value)
    expect(not page.count(".timeline [data-kind^=injection]"), "nothing was injected")
    page.press("#repeat")
    page.act("inject silent-proposer --node cn3 --repeat")
    page.wait("a second turn", lambda: len(network.json("inject", "--status")[0]["occurrences"]) > 1)
    page.act("inject --cancel")
    page.wait("the end", lambda: not network.json("inject", "--status")[0]["armed"])
    network.nodes["cn1"].ask("evm_setAutomine", True)
    network.run("inject", "too-few-seals", "--node", "cn2", "--wait", "60s")
    height = network.json("inject", "--status")[1]["occurrences"][-1]
    for node in network.clients:
        page.open(node.url)
        expect("cn3" in page.find(f".timeline [data-kind=round] a[href='#/consensus/{height}']"), "the turn has no name")
        page.wait("both injections", lambda: page.count(".timeline [data-kind='injection.observed']") == 2)
        expect("cn2" in page.find(".timeline [data-kind=tooFewSeals]"), "the notice names no sender")
    page.go("consensus")
    page.find(f".strip a[href$='/{height}'][data-round='1']")


def has_pending(node, account):
    return node.eth.get_transaction_count(account, "pending") > node.eth.get_transaction_count(account)


def is_left_out(node, account):
    """Whether a new transaction outlasts a turn of each validator. An injection starts a few blocks ahead."""
    node.eth.send_transaction({"from": account, "to": account})
    node.reach(node.eth.block_number + len(VALIDATORS) + 1)
    return has_pending(node, account)


def censors_are_chosen(page, _):
    page.go("controls")
    page.fill("#fault", "censorship")
    for account, state in [("0x12", "disabled"), ("0x" + "ab" * 20, "enabled"), ("-1", "disabled"), ("2", "enabled")]:
        page.fill("#censored", account)
        page.find(f"button[data-action='inject censorship --account {account}']:{state}")
    for name in VALIDATORS:
        page.click(f"#censors [value={name}]")
    page.find("#injection button.primary:disabled")
    for name in ["cn1", "cn3"]:
        page.click(f"#censors [value={name}]")
    picture(page, "censorship-form")
    page.act("inject censorship --account 2 --node cn1,cn3")
    page.act("inject --cancel")


def discarded_height_is_shown(page, network):
    fault = inject(network, "stateRoot", "wrong-state-root")
    height, block = int(fault["height"], 16), f"[data-block='{fault['block']}']"
    page.go("")
    page.act("recover --keep-validators")
    open_height(page, network, height)
    page.find("#eras")
    expect(not page.count(f"{block}, .vote.proven"), "the current record has the discarded block")
    # The proof as the dashboard has it until it learns of the rollback.
    arguments = json.dumps([{"height": height, "era": 1, "isDiscarded": False}, fault])
    expect(not page.run(f"import('./height-record.js').then((m) => m.isFaultOf(...{arguments}))"), "the new era has the fault")
    page.press("#eras a")
    page.find("#sequence [data-discarded]")
    page.find(f".phase.commit {block} .vote.proven")
    sealed = page.find(f"#rounds [data-title=Result] {block}")
    expect(all(network.names[signer] in sealed for signer in fault["guilty"]), sealed)
    picture(page, "discarded-height")


def split_is_no_quorum(page, network):
    (network.directory / "twin.json").write_text(json.dumps(TWIN), encoding="utf-8")
    fault = inject(network, "E6", "--file", "twin.json", "--wait", "60s")
    open_height(page, network, int(fault["height"], 16))
    phase = ".phase.prepare[data-round='0']"
    prepares = voters(page, phase)
    picture(page, "split-vote")
    expect([len(names) for names in prepares.values()] == [2, 2], f"the prepares are {prepares}")
    expect(not page.count(f"{phase} .count.enough"), "a 2-2 split is drawn as a quorum")
    colors = page.run(f'[...document.querySelectorAll("{phase} circle")].map((e) => getComputedStyle(e).fill)')
    expect(len(set(colors)) == 2, f"the votes have the colors {colors}")
    for block, names in prepares.items():
        cell = page.text(f"#rounds tr:first-child [data-title=Prepares] [data-block='{block}']")
        expect([name for name in VALIDATORS if name in cell] == names, f"the table has {cell}, the diagram {names}")
    page.find(".phase.commit:not([data-round='0']) .count.enough")
    culprit = network.names[fault["guilty"][0]]
    wait_for_marks(page, "data-proven", culprit)
    page.press("#conduct [data-proven] a")
    page.find(f"#headline[data-subjects={culprit}]")
    page.go("")
    page.wait(f"{culprit} is marked as convicted", lambda: page.nodes_in("convicted") == {culprit})


def repetitions_hide_no_fault(page, network):
    ranger = network.nodes["rn1"]
    earlier = inject(network, "gasUsed", "wrong-gas-used", "--level", "P", "--node", "cn2", "--wait", "60s")
    page.go("faults")
    page.find("#omitted[data-dropped='0'][hidden]")
    network.run("inject", "double-commit", "--node", "cn2", "--repeat")
    # More than a page, so that paging by count would read a page twice.
    for _ in range(100):
        if int(ranger.ask("ranger_status")["droppedFaults"], 16) > 64:
            break
        ranger.reach(ranger.eth.block_number + 5)
    network.run("inject", "--cancel")
    later = inject(network, "logsBloom", "wrong-bloom", "--level", "P", "--node", "cn2", "--wait", "60s")
    for is_reloaded in [False, True]:
        if is_reloaded:
            page.open(f"{network.url}/#/faults")
        for fault in [earlier, later]:
            title = f"invalid block {int(fault['height'], 16):,},"
            page.wait(title, lambda title=title: title in page.text("#incidents"))
        page.wait("the number dropped", lambda: page.attribute("#omitted:not([hidden])", "data-dropped") == str(
            int(ranger.ask("ranger_status")["droppedFaults"], 16)) != "0")
    picture(page, "repetitions")
    paged = page.run(f"import('./faults.js').then((m) => m.listFaults('{ranger.url}', 0))")["listed"]
    expect(paged == ranger.ask("ranger_getFaults"), "the pages must have each of the ranger's faults once")


def limit_drops_repetitions_first(page, _):
    for items, kept in [
            ("a1 a2 b1", "a1 a2 b1"), ("a1 b1 b2 b3 b4 c1", "a1 b1 b4 c1"), ("a1 a2 b1 b2 b3 b4", "a1 a2 b1 b4"),
            ("a1 b1 c1 d1 d2", "a1 b1 c1 d1"), ("a1 b1 c1 d1 e1", "b1 c1 d1 e1")]:
        found = page.run(f"import('./repetitions.js').then((m) => m.limitRepetitions({items.split()}, 4, (s) => s[0]))")
        expect(found == kept.split(), f"of {items}, expected {kept}, found {found}")


SERIES = [
    ({"rangers": 1, "blockTime": "500ms"}, [skipped_turns_are_on_every_page]),
    ({"rangers": 0, "blockTime": "250ms"},
     [honest_validators_are_unmarked, silence_is_observed, stall_is_diagnosed_by_the_nodes]),
    ({"rangers": 1, "blockTime": "250ms"},
     [honest_validators_are_unmarked, censorship_is_observed, censors_are_chosen, split_is_no_quorum,
      discarded_height_is_shown, repetitions_hide_no_fault, limit_drops_repetitions_first]),
]
