"""Groups about councils, their faults, and studies of them."""

import json
import pathlib

from breadth.testnet import Endpoint, execute
from breadth.trial import Job, Trial, expect
from breadth.workloads import AUTOMINE, CONTRACTS, TRANSFER, isolated_test, set_balance, transactions
from support.constants import DEV1, FRIEND, STRANGER
from support.subscribers import subscriber

VOTES = "every validator checks every vote, which is quadratic in validators"
LINKS = "every validator has a link to every other, which is quadratic in validators"
SCENARIO_BLOCKS = 5
SCENARIO_SPARE_SECONDS = 30
REGIONS = "virginia,london,frankfurt"
FORKED = 1


def council(trial: Trial) -> None:
    """commands and methods in a growing network with one ranger, and a block time of 0"""
    manifest = {"council": trial.size - 1, "rangers": 1, "blockTime": "0"}
    network = trial.step("$ up, new", lambda: trial.start(manifest), Job.LINEAR, reason=LINKS)
    node, package = network.client(), network.package()
    trial.repeat("send", lambda: node.transact(TRANSFER), Job.LINEAR, reason=VOTES)
    trial.method(node, "evm_mine", job=Job.LINEAR, reason=VOTES)
    trial.repeat("anvil_setBalance", lambda: set_balance(node), Job.LINEAR)
    trial.repeat("snapshot and revert", lambda: node.revert(node("evm_snapshot")), Job.LINEAR, reason=LINKS)
    for method in ("council_health", "council_conduct", "council_scores", "testnet_network", "testnet_explain"):
        trial.method(node, method, job=Job.LINEAR)
    trial.repeat("GET /metrics", lambda: node.get("/metrics"), Job.LINEAR)
    trial.repeat("GET /ready", lambda: node.get("/ready"))
    trial.queries(network, "status", "explain", "faults", "logs", "wait", "inject --status", job=Job.LINEAR)
    trial.queries(network, "logs cn1")
    trial.queries(network, "fund 1 5", job=Job.LINEAR, reason=VOTES)
    trial.repeat("Python isolated", lambda: isolated_test(package), Job.LINEAR, reason=VOTES)
    trial.commands(network, "delay all 1ms", "partition cn1 / rn1", "heal", "skew rn1 --ahead 1ms", "pause rn1", job=Job.LINEAR)
    trial.step("cheat code with a paused node", lambda: set_balance(node), Job.LINEAR)
    trial.step("send with a paused node", lambda: node.transact(TRANSFER), Job.LINEAR, reason=VOTES)
    trial.step("$ status with a paused node", lambda: network.run("status"), Job.LINEAR)
    trial.commands(network, "resume rn1", "restart rn1", "restart cn1", "kill rn1", "start rn1", job=Job.LINEAR)
    trial.step("Python stop and start", lambda: (package.stop("rn1"), package.start("rn1")), Job.LINEAR)
    trial.commands(network, "snapshot save one", job=Job.LINEAR, reason=LINKS)
    trial.step("Python inject", lambda: package.inject("wrong-state-root"), Job.LINEAR, reason=VOTES)
    trial.queries(network, "faults show", job=Job.LINEAR)
    trial.commands(network, "recover --keep-validators", "rollback 1", job=Job.LINEAR, reason=VOTES)
    trial.commands(network, "down", job=Job.LINEAR)
    trial.commands(network, "up", job=Job.LINEAR, reason=LINKS)


def faults(trial: Trial) -> None:
    """the proof of an invalid block with many transactions, and the recovery"""
    network = trial.start(AUTOMINE | CONTRACTS | {"council": 4, "rangers": 1})
    node = network.client()
    node("evm_setAutomine", False)
    height = json.loads(trial.step("$ inject", lambda: network.run("inject", "wrong-state-root", "--json")))["height"]
    node.batch("evm_mine", [[]] * (height - 1 - node.height()))
    node.batch("eth_sendTransaction", transactions(node, trial.size))
    with subscriber(network.package().nodes["rn1"]) as ranger:
        proven = ranger("ranger_subscribe", "faults")
        _, [fault] = trial.step("mine until the fault is proven", lambda: (node("evm_mine"), ranger.take(proven)), Job.LINEAR)
    trial.queries(network, "faults", "explain", "status")
    trial.queries(network, "faults show", job=Job.LINEAR)
    file = trial.new_path("proof")
    trial.step("$ faults save", lambda: network.run("faults", "save", fault["id"], file), Job.LINEAR)
    trial.repeat("$ verify-fault", lambda: execute(trial.program, "verify-fault", file, "--genesis", network.genesis), Job.LINEAR)
    trial.commands(network, "recover", job=Job.LINEAR)


def colluders(trial: Trial) -> None:
    """a fork by two of four validators, `conflicts`, `recover --prefer` and `gateway --validated-by`"""
    network = trial.start({"council": 4, "rangers": 2, "blockTime": "0"})
    package = network.package()
    trial.step("$ conflicts, no fork", lambda: network.run("conflicts"))
    trial.commands(network, "inject fork --colluders cn4 --wait")
    gateway = Endpoint(trial.step(
        "Python gateway(validated_by=2)", lambda: trial.cleanup.enter_context(package.gateway(validated_by=2))))
    trial.repeat("send behind --validated-by 2", lambda: gateway.transact(TRANSFER))
    trial.commands(network, "partition cn1,rn1 / cn2,rn2 --colluders cn3,cn4")

    def spend_twice() -> None:
        for name, recipient in (("cn1", FRIEND), ("cn2", STRANGER)):
            node = network.client(name)
            for _ in range(trial.size):
                node.transact(TRANSFER | {"from": DEV1, "to": recipient})

    trial.step("sends on both branches", spend_twice, Job.LINEAR)
    trial.method(gateway, "eth_getBlockByNumber", "latest", False, note="behind --validated-by 2 in a fork")
    trial.repeat("$ conflicts", lambda: network.run("conflicts", exit_code=FORKED), Job.LINEAR)
    trial.repeat("Python conflicts", lambda: expect(package.conflicts()["forked"], "there is no fork"), Job.LINEAR)
    trial.step("Python heal", package.heal)
    trial.commands(network, "recover --prefer cn2 --keep-validators", job=Job.LINEAR)
    trial.step("Python partition with colluders", lambda: package.partition(["cn1", "rn1"], ["cn2", "rn2"], colluders=["cn3", "cn4"]))


def scenario(trial: Trial, blocks: int = SCENARIO_BLOCKS, **settings: object) -> pathlib.Path:
    progress = {"see": "progress", "blocks": blocks, "within": f"{blocks + SCENARIO_SPARE_SECONDS}s"}
    content = {"name": "breadth", "summary": "An honest council makes progress.", "steps": [{"do": "nothing", "expect": [progress]}]}
    return trial.file("scenario.json", json.dumps(content | settings))


def studies(trial: Trial) -> None:
    """the simulator with many validators or blocks, and sweeps with many runs and their reports"""
    def simulate(name: str, *options: object, reason: str | None = None) -> None:
        trial.repeat(f"$ simulate {name}", lambda: execute(trial.program, "simulate", *options), Job.LINEAR, reason=reason)

    simulate("--scenario, many validators", "--scenario", scenario(trial, council=trial.size), reason=VOTES)
    simulate("--scenario, many blocks", "--scenario", scenario(trial, blocks=trial.size))
    sweep = ("--scenario", scenario(trial), "--vary", "links.all=20ms,50ms", "--seeds", trial.size // 2)
    simulate("--vary", *sweep)
    simulate("--vary --csv --report", *sweep, "--csv", trial.new_path("runs.csv"), "--report", trial.new_path("runs.html"))


def regions(trial: Trial) -> None:
    """a network in three regions, its timings, an incident report, and a sweep on processes"""
    network = trial.step("$ up --regions", lambda: trial.start({"council": 4, "rangers": 1, "blockTime": "0"}, "--regions", REGIONS))
    node = network.client()
    trial.repeat("send", lambda: node.transact(TRANSFER))
    trial.method(node, "testnet_timings")
    trial.commands(network, "inject wrong-state-root --wait")
    trial.repeat("$ explain --report", lambda: network.run("explain", "--report", trial.new_path("incident.html")))
    network.run("down")
    file = scenario(trial, blockTime="100ms")
    trial.repeat("$ run-scenario --vary --report", lambda: execute(
        trial.program, "run-scenario", file, "--vary", "links.all=1ms,5ms", "--report", trial.new_path("runs.html")))
