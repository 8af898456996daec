"""Checks that the dashboard's first screen names each kind of incident and agrees with `firetower status`.

Screenshots go to .build/page. `--series large` runs on 32 nodes instead. It prints the time from when a node reports
an incident until the headline names it. With --strict-latency, which needs an idle machine, it fails if one exceeds
two seconds.
"""

import contextlib
import subprocess
import time
import urllib.request

from nodes import Node, expect
from support.court_programs import compiled
from support.dashboard import PHONE, PICTURES, PROJECTOR, Dashboard, open_overview
from support.network import REAL_TIME, Network, verdict

LATENCY_MAX = 2
latencies = {}


def shown_health(page):
    status, findings = page.run("[health.dataset.status, health.dataset.findings]")
    return status, set(filter(None, findings.split(",")))


def expect_incident(page, network, name, kind, state, subjects, status, faulty=()):
    """Call it as soon as a node reports the incident. `subjects` is None if it does not matter whom it names."""
    start = time.monotonic()
    headline = f"#headline[data-kind='{kind}']" + (f"[data-state={state}]" if state else "")

    def is_named():
        found = page.attributes(headline, "data-subjects")
        return found and (subjects is None or set(found[0].split()) == set(" ".join(subjects).split()))

    page.wait(f"{name}: {headline} about {subjects}", is_named)
    latencies[name] = time.monotonic() - start
    print(f"{name}: named after {latencies[name]:.2f} s", flush=True)
    page.wait(f"{name}: the same health as `status`, which is {status}",
              lambda: (health := network.health())[0] == status and shown_health(page) == health)
    page.wait(f"{name}: {faulty} marked as faulty", lambda: page.nodes_in("faulty") == set(faulty))
    red = "main :is(.critical, .node.faulty), #health.failing"
    page.wait(f"{name}: red only if the network is failing", lambda: bool(page.count(red)) == (status == "failing"))
    page.expect_first_screen(name)


def wait_for_fault(network, kind, count):
    """The names of the validators that a ranger's proof of this kind accuses, and the fault."""
    ranger = network.nodes["rn1"]
    fault = ranger.wait(f"a {kind} proof", lambda: [
        one for one in ranger.ask("ranger_getFaults") if one["kind"] == kind and len(one["guilty"]) == count])[0]
    return [network.names[address] for address in fault["guilty"]], fault


def idle(page, network):
    network.nodes["cn1"].reach(5)
    open_overview(page, network)
    expect_incident(page, network, "idle", "none", None, None, "healthy")
    expect(page.nodes_in("running") == set(network.nodes), "every node must be shown as running")
    samples = int(page.attribute("#load .sparkline", "data-samples"))
    expect(samples >= 5, f"the chart must include the blocks from before the dashboard was opened, found {samples}")


def expect_one_verdict(network, status, problems):
    """`status`, and every node's JSON-RPC and metrics, report exactly this."""
    expect(network.health() == (status, problems), f"status: {network.health()}")
    for name, node in network.nodes.items():
        report = node.ask("council_health")
        expect(verdict(report) == (status, problems), f"{name}: {report}")
        expect(str(network.directory) not in str(report), f"{name} reveals its directory: {report}")
        with urllib.request.urlopen(f"{node.url}/metrics") as response:
            expect(f'firetower_health_status{{status="{status}"}} 1' in response.read().decode(), f"the metrics of {name}")


def short_reserve(page, network):
    """No node's own checks find it."""
    for words in (["up"], ["mint", 1000], ["confiscate", "EUR", 50]):
        network.run("reserve", *words)
    page.find("#health[data-status=degraded][data-findings='reserve.short EUR']")
    expect_one_verdict(network, "degraded", {"reserve.short EUR"})
    expect(verdict(network.nodes["cn1"].ask("council_nodeHealth"))[1] == set(), "cn1 has a problem of its own")
    network.run("reserve", "refill")
    page.find("#health[data-status=healthy]")


def double_vote(page, network):
    network.run("inject", "double-commit", "--node", "cn2")
    _, fault = wait_for_fault(network, "PAIR", 1)
    expect_incident(page, network, "double-vote", "vote", "harmless", ["cn2"], "healthy")
    page.go(f"consensus/{int(fault['height'], 16)}")
    page.find(".phase.commit .vote.proven")
    proposal = f".phase.proposal[data-round='{int(fault['round'], 16)}']"
    expect(page.attribute(proposal, "data-senders") == "1", "one validator has proposed")
    votes = page.find(".comparison > :first-child"), page.find(".comparison > :last-child")
    expect(sum(fault["block"] in vote for vote in votes) == 1, f"one of the votes is for {fault['block']}: {votes}")
    page.picture(PICTURES / "consensus.png")
    page.go("")


def partition(page, network):
    validators = [name for name in network.nodes if name.startswith("cn")]
    half = len(validators) // 2
    network.run("partition", ",".join(validators[:half]), "/", ",".join(validators[half:]))
    expect_incident(page, network, "partition", "partition", "active", validators[:half], "failing")
    expect_one_verdict(network, "failing", {f"chain.stalled chain {network.nodes['cn1'].eth.chain_id}"})
    expect(page.attribute(".link.cut", "data-count") == str(half * half), "the cut links must be drawn")
    page.go("consensus")
    page.find(".phase.roundChange")
    page.picture(PICTURES / "consensus-partition.png")
    page.go("")
    page.act("heal")
    page.find(".timeline [data-kind=partition][data-state=resolved]")
    # A node whose links are still down would miss its part in the next fault.
    for node in network.nodes.values():
        node.wait("its links", lambda: node.web3.net.peer_count == len(network.nodes) - 1)
    network.nodes["cn1"].reach(network.nodes["cn1"].eth.block_number + 2)


def expect_one_card(page, network, fault):
    """The proofs of an invalid block share a card, which lists what was forged."""
    page.go(f"faults/{fault['id']}")
    forged = network.json("faults", "show", fault["id"])["forgery"]["differences"]
    expected = [["balance", one["correctText"], one["signedText"]] for one in forged]
    found = [row[1:] for row in page.rows("#forgery")]
    expect(found == expected and len(found) == 2, f"expected the reward's two accounts {expected}, found {found}")
    proofs = {one["id"] for one in network.faults() if one["block"] == fault["block"]}
    page.wait("all proofs of the block", lambda: set(page.attributes("[data-proof]", "data-proof")) == proofs)
    expect(page.count("[id^=evidence-]") == 1, "one invalid block must be one card")
    page.resize(*PHONE, "light")
    page.picture(PICTURES / "forgery-phone.png")
    overflow = page.run("[...document.querySelectorAll('html, #forgery .scroll')].map((e) => e.scrollWidth - e.clientWidth)")
    expect(overflow == [0, 0], f"the card is wider than a phone by {overflow} pixels")
    page.resize(*PROJECTOR, "light")
    page.go("")


def sealed_fault(page, network):
    quorum = int(network.nodes["cn1"].ask("council_members")["quorum"], 16)
    network.run("inject", "wrong-reward")
    guilty, fault = wait_for_fault(network, "EXEC", quorum)
    expect_incident(page, network, "sealed-fault", "invalid-block", "active", guilty, "failing", faulty=guilty)
    page.wait("all honest nodes are shown as halted", lambda: page.nodes_in("halted") == set(network.nodes) - set(guilty))
    last_good = str(int(fault["height"], 16) - 1)
    heights = page.attribute("#health", "data-height"), page.text(".hub .height")
    expect(heights == (last_good, last_good), f"expected the last valid block {last_good}, found {heights}")
    expect_one_card(page, network, fault)
    page.act("recover --keep-validators")
    expect_incident(page, network, "recovery", "invalid-block", "resolved", guilty, "healthy")


def banned_ranger(page, network):
    node = network.nodes["cn1"]
    network.run("inject", "lying-ranger", "--node", "rn2")
    node.wait("the ban", lambda: node.ask("council_status")["banned"])
    expect_incident(page, network, "banned-ranger", "ban", "active", ["rn2"], "degraded")
    expect(page.nodes_in("impaired") == {"rn2"}, "only the banned ranger must be marked")


def shutdown(page, network):
    """An outage does not end because all other nodes stop too."""
    network.run("kill", "cn4")
    page.find(".timeline [data-kind=outage][data-state=active]")
    # The dashboard forgets shorter problems.
    time.sleep(2)
    network.run("down")
    page.find("#headline[data-kind='chain.down']")
    expect(not page.count(".timeline [data-kind=outage][data-state=resolved]"), "the outage is shown as resolved")


@contextlib.contextmanager
def running(network, *words):
    with network.start(*words, stdout=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.kill()


def events(node, contract, name):
    found = next(entry for entry in node.ask("council_contracts") if entry["name"] == contract)
    return node.eth.contract(address=found["address"], abi=found["abi"]).events[name].get_logs(from_block=0)


def dispute(page, network):
    """The challenge period is long, so there is no verdict while the test looks."""
    node, program = network.nodes["cn1"], compiled("dogecoin.json")
    (network.directory / "header.wasm").write_bytes(bytes.fromhex(program["module"][2:]))
    network.run("task", "post", "header.wasm", "--input", program["header"], "--checkpoint-interval", 10**9, "--challenge-period", 1000)
    with running(network, "challenger", "--bisect", 16), running(network, "solver", "--cheat"):
        node.wait("a challenge", lambda: events(node, "Court", "Challenged"))
        expect_incident(page, network, "dispute", "dispute", "active", ["account 3"], "degraded")
    page.go("court/1")
    page.find(".dispute[data-state=active] .funnel li")
    page.find("#tasks tbody")
    page.picture(PICTURES / "court.png")


def forgery(page, network):
    node = network.nodes["cn1"]
    network.run("up", "--child", "shop", "--rangers", 1, "--block-time", "500ms")
    node.wait("a checkpoint", lambda: int(node.ask("council_children")[0]["committed"], 16))
    network.run("inject", "hidden-mint", "--child", "shop")
    child = Node(node.ask("council_children")[0]["url"])
    names = {entry["address"]: entry["name"] for entry in child.ask("testnet_network")["nodes"]}
    guilty = node.wait("the rollback", lambda: events(node, "ChainRegistry", "WentBack"))[0].args.guilty
    expect_incident(page, network, "forgery", "forgery", "resolved", [names[one.lower()] for one in guilty], "healthy")
    page.go("chains")
    page.find(".edge")
    page.picture(PICTURES / "chains.png")
    page.open(child.url)
    page.find(".timeline [data-kind=invalid-block][data-state=resolved]")
    page.find(".timeline [data-kind=forgery]")
    open_overview(page, network)


def slashing(page, network):
    node = network.nodes["cn1"]
    network.run("inject", "double-commit", "--node", "cn3")
    node.wait("the slashing", lambda: events(node, "Rangers", "Convicted"))
    expect_incident(page, network, "slashing", "slashing", "resolved", ["cn3"], "healthy")
    page.wait("cn3 is not in the council", lambda: page.nodes_in("observer") == {"cn3"})
    page.go("economy")
    page.wait("a row for each validator", lambda: page.count("#stakes tbody tr") == 4)
    expect("cn3" in page.find("#slashing tbody"), "the slashing must be listed")
    page.find("#payouts .bars rect")
    page.picture(PICTURES / "economy.png")
    page.go("")


def drill(page, network):
    """Once it is disclosed, a drill accuses nobody."""
    network.nodes["cn2"].ask("testnet_drill")
    page.find("#headline[data-kind=drill][data-state=harmless]")
    expect(not page.nodes_in("faulty"), "a drill must not mark its validator")


def withheld_blob(page, network):
    """All nodes report it, which is one incident that accuses nobody."""
    network.run("inject", "withheld-blob", "--wait", "60s")
    expect_incident(page, network, "withheld-blob", "blob.unavailable", "active", list(network.nodes), "degraded")
    page.press("#headline button[data-action='inject --cancel']")
    page.find("#health[data-status=healthy]")


SERIES = {
    "faults": ({}, [idle, short_reserve, double_vote, withheld_blob, partition, sealed_fault, banned_ranger, shutdown]),
    # No ranger challenges, so that the game is the challenger's alone. An open task then degrades the health.
    "features": (
        {"rangers": 1, "rangersChallenge": False, "economy": {"epochLength": 10, "claimDelay": 4}},
        [open_overview, forgery, drill, slashing, dispute]),
    "large": ({"council": 22, "rangers": 10, "blockTime": "2s"}, [idle, double_vote, partition, sealed_fault, banned_ranger]),
}


def pytest_generate_tests(metafunc):
    metafunc.parametrize("series", metafunc.config.getoption("series") or ["faults", "features"])


def test_incidents(series, option):
    manifest, situations = SERIES[series]
    with Network(**REAL_TIME | manifest) as network, Dashboard() as page:
        page.check_all(network, situations)
    if option("strict_latency"):
        expect(max(latencies.values()) <= LATENCY_MAX, f"expected incidents to be named within {LATENCY_MAX} s, found {latencies}")
