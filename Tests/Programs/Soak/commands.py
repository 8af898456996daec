"""The operations of a walk over settings. Each takes the `SettingsRun` and its own random generator."""

import json

import settings
from accidents import LeftOut
from operations import PROVABLE_CONDUCT, VOTES, Operation
from rpc import Refused
from support.blob_transactions import Sidecar
from support.gateways import gateway
from testbed import Trouble
from traffic import message_fields

PAYMENT = 5
# No command sends from this development account by default.
SENDER = 9
BLOCK_FAULTS = ("wrong-state-root", "overspend", "hidden-mint", "wrong-gas-used", "wrong-base-fee", "wrong-gas-limit")
SETUP = {
    "court": ["task market"], "child": ["up --child shop --validators 1 --rangers 1 --base-port 0"],
    "channels": ["channel up --settlement-timeout 16"], "plasma": ["plasma up --challenge-period 8"],
    "reserve": ["reserve up", "reserve mint 100"]}
OUTAGES = {"kill": "start", "stop": "start", "pause": "resume", "partition": "heal"}


def require(holds, failure):
    if not holds:
        raise Trouble(failure)


def new_account(dice):
    return "0x" + dice.randbytes(20).hex()


def send(run, node, fields, method="eth_sendTransaction"):
    sent = run.ask(node, method, {"from": run.root.record["accounts"][SENDER]["address"], **fields})
    receipt = run.wait_until(lambda: run.callers(node["rpcUrl"]).ask("eth_getTransactionReceipt", sent), f"{sent} has no receipt")
    require(receipt["status"] == "0x1", f"{sent} has failed")
    if run.options.by_url:
        # The node that makes the trace may not have the block yet.
        run.do("wait")
        require(json.loads(run.do("trace", sent, "--json"))["success"], f"the trace of {sent} shows a failure")


def new_sidecar(dice, count):
    return Sidecar.of(*(dice.getrandbits(64) for _ in range(count)), version=dice.randrange(2))


def pay(run, dice, node=None, method="eth_sendTransaction", blob_count=1, **fields):
    """With blobs, each plain payment has a sidecar, so reverts, outages and new nodes meet them too."""
    recipient = new_account(dice)
    if settings.sends_blobs(run.features) and not fields:
        run.sidecars[recipient] = new_sidecar(dice, blob_count)
        fields = run.sidecars[recipient].fields()
    send(run, node or dice.choice(run.root.present()), {"to": recipient, "value": hex(PAYMENT), **fields}, method)
    run.balances[recipient] = PAYMENT
    return recipient


def blobs(run, dice):
    if settings.sends_blobs(run.features):
        return pay(run, dice, blob_count=dice.randint(2, 6))
    try:
        pay(run, dice, **new_sidecar(dice, 1).fields())
    except Refused as error:
        require("support" in str(error), f"blobs are refused for another reason: {error}")
        return "refused"
    raise Trouble("a chain without blobs has accepted one")


def large(run, dice):
    return pay(run, dice, data="0x" + "00" * (130_000 if {"geth", "kaia"} & set(run.features) else 300_000))


def fund(run, dice):
    run.do("fund", recipient := new_account(dice), f"{PAYMENT} peb", "--root-only")
    run.balances[recipient] = PAYMENT


def load(run, dice):
    kinds = ["transfer"] if "shards" in run.features else ["transfer", "erc20", *["fee-delegated"] * ("klaytn" in run.features)]
    run.do("load", "--tps", 10, "--duration", "1s", "--senders", 2, "--kind", dice.choice(kinds))


def time_jump(run, dice):
    run.ask(dice.choice(run.root.present()), "evm_increaseTime", dice.choice([60, 86_400]))
    run.do("mine")


def mine(run, dice):
    # With these features, every block is sealed.
    is_slow = {"economy", "court", "child", "shards"} & set(run.features)
    run.ask(dice.choice(run.root.present()), "anvil_mine", hex(20 if is_slow else dice.choice([20, 1_000])))


def revert(run, dice):
    snapshot = run.ask(dice.choice(run.root.present()), "evm_snapshot")
    run.balances[pay(run, dice)] = 0
    dice.choice([mine, time_jump])(run, dice)
    require(run.ask(dice.choice(run.root.present()), "evm_revert", snapshot) is True, "evm_revert has returned false")


def rewind(run, dice):
    # The block includes the pending cheat codes.
    height = json.loads(run.do("mine", "--json"))["height"]
    recipient, keeps = pay(run, dice), dice.random() < 0.5 and "shards" not in run.features
    run.do("rollback", height, *["--keep-transactions"] * keeps)
    run.balances[recipient] = PAYMENT * keeps
    if keeps:
        run.wait_until(lambda: run.root.read("eth_getBalance", recipient, "latest") != "0x0", "a kept payment is missing")


def inject(run, *words):
    run.culprits |= set(json.loads(run.do("inject", *words, "--wait", "60s", "--json"))["convicted"])
    if run.options.by_url:
        require(json.loads(run.do("faults", "--json")), "the fault is not listed")
        run.do("explain")
    return words[0]


def proposal(run, dice):
    if "council-1" in run.features:
        raise LeftOut("the only validator seals its own proposal")
    return inject(run, dice.choice(BLOCK_FAULTS), "--level", "proposal")


def conduct(run, dice):
    return inject(run, "double-commit" if "council-1" in run.features else dice.choice(PROVABLE_CONDUCT))


def recover(run, dice):
    fault = inject(run, dice.choice(BLOCK_FAULTS), "--level", "sealed")
    require("chain.fault" in run.root.health().codes, "health does not report the sealed fault")
    run.do("recover", "--keep-validators")
    return fault


def outage(run, dice):
    """Performs another operation while one node is out."""
    root, command = run.root, dice.choice(sorted(OUTAGES))
    name = dice.choice(root.names("ranger" if "council-1" in run.features else None))
    others = ",".join(other for other in root.names() if other != name)
    root.absent = frozenset([name])
    run.do(command, name, *["/", others] * (command == "partition"))
    run.perform(kind := dice.choice(["pay", "fund", "time-jump", "vote"]), dice, "outage")
    run.do(OUTAGES[command], *[name] * (command != "partition"))
    root.absent = frozenset()
    return f"{kind} after {command} {name}"


def stall(run, dice):
    validators = run.root.names("council")
    names = dice.sample(validators, (len(validators) + 1) // 2)
    for name in names:
        run.do("stop", name)
    require("chain.stalled" in run.root.health().codes, "health does not report the missing quorum")
    run.do("up")
    pay(run, dice)
    run.root.wait_for_health(lambda health: health.is_healthy)


def restart(run, dice):
    run.do("restart", dice.choice(run.root.names()))


def resync(run, dice):
    run.do("resync", dice.choice(run.root.names("ranger")))


def restart_tree(run, dice):
    if run.anvil:
        raise LeftOut("the network ends with `anvil`")
    run.do("down")
    run.do("up")


def vote(run, dice):
    has_base_fee = not set(settings.BEFORE_LONDON) & set(run.features)
    name = dice.choice(sorted(name for name in VOTES if has_base_fee or "basefee" not in name))
    run.do("vote", name, value := dice.choice(VOTES[name]))
    return f"{name} {value}"


def members(run, dice):
    before = run.root.names()
    run.do("add", dice.choice(["validator", "ranger"]))
    run.root.refresh()
    pay(run, dice)
    run.do("remove", name := next(name for name in run.root.names() if name not in before))
    run.root.refresh()
    return name


def task(run, dice):
    data = "0x" + dice.randbytes(4).hex()
    found = json.loads(run.do("task", "post", run.folder.resolve() / "echo.wasm", "--input", data, "--solve", "--challenge-period", 4, "--json"))
    require(found["output"] == data, f"the task's result is {found['output']}")


def drill(run, dice):
    run.culprits.add(name := dice.choice(run.root.names("council")))
    run.do("drill", name)


def message(run, dice):
    source, target = dice.sample(run.tree.chains, 2)
    sender, recipient = run.root.record["accounts"][SENDER]["address"], new_account(dice)
    run.wait_until(lambda: source.read("eth_getBalance", sender, "latest") != "0x0", "the first deposit has not arrived")
    fields = message_fields(target.id, recipient, PAYMENT)
    send(run, dice.choice(source.nodes), {"to": fields["to"], "data": "0x" + fields["data"].hex(), "value": hex(PAYMENT)})
    run.wait_until(lambda: int(target.read("eth_getBalance", recipient, "latest"), 16) == PAYMENT, "a message has not arrived")
    return f"to {target.label}"


def klaytn_transfer(run, dice):
    return pay(run, dice, method="klay_sendTransaction", typeInt=8)


def channel_payment(run, dice):
    run.do("channel", "pay", *dice.sample(["alice", "bob"], 2), "0.1")


def channel_close(run, dice):
    run.do("channel", "open", "alice", "bob", 1)
    run.do("channel", "close", "alice", "bob", *["--force"] * (dice.random() < 0.5))


def plasma(run, dice):
    run.do("plasma", "deposit", "alice", 1)
    run.do("plasma", "pay", "alice", "bob", 1)
    require(json.loads(run.do("plasma", "exit", "bob", "--all", "--json"))["amount"] == str(10**18), "the exit has paid another amount")


def reserve(run, dice):
    require(json.loads(run.do("reserve", "pay", new_account(dice), 1, "--json"))["recipientBalance"] == str(10**18), "the payment is missing")


def shard_transfer(run, dice):
    router, recipient = {"name": "router", "rpcUrl": json.loads(run.do("shards", "--json"))["url"]}, new_account(dice)
    send(run, router, {"to": recipient, "value": hex(PAYMENT)})
    require(int(run.ask(router, "eth_getBalance", recipient, "latest"), 16) == PAYMENT, "the router does not show the payment")


def through_gateway(run, dice):
    with gateway(run.options.node, "--dir", run.root.path) as client:
        return pay(run, dice, {"name": "gateway", "rpcUrl": client.url})


COMMANDS = {
    **{
        operation.__name__.replace("_", "-"): Operation(operation) for operation in (
            pay, large, fund, load, time_jump, mine, revert, rewind, proposal, conduct, recover, outage, stall, restart, resync,
            restart_tree, vote, members)},
    "task": Operation(task, "court"), "drill": Operation(drill, "economy"), "message": Operation(message, "child"),
    "klaytn-transfer": Operation(klaytn_transfer, "klaytn"), "channel-payment": Operation(channel_payment, "channels"),
    "channel-close": Operation(channel_close, "channels"), "plasma": Operation(plasma, "plasma"),
    "reserve": Operation(reserve, "reserve"), "shard-transfer": Operation(shard_transfer, "shards"),
    "gateway": Operation(through_gateway, "gateway"), "blobs": Operation(blobs, "blobs"),
}
