"""A network of four validators and a ranger: healthy, disturbed, with proven faults, and recovered."""

import contextlib
import json
from collections.abc import Iterator

from websockets.sync.client import connect

from support.constants import DEV0, DEV1, STRANGER

from .methods import CUSTOM_FAULT, TRANSFER, misuse_fields, read_all, transact
from .recorder import TIMEOUT, Recorder


def survey(r: Recorder) -> None:
    r.command("wait")
    for node in ("cn1", "rn1"):
        read_all(r, node, "(council|ranger|testnet)_(?!contracts|dumpState|listFaults)|debug_getBad")
        r.http(node, "/health")
        r.http(node, "/ready")
    r.command("status", "explain", "faults list", "inject --status", "ready --config .testnet/rn1/config.json")


@contextlib.contextmanager
def subscribed(r: Recorder, node: str, prefix: str, topic: str) -> Iterator[None]:
    """Keeps the first notification that the enclosed code causes."""
    with connect(r.variables[node].replace("http", "ws"), max_queue=None, max_size=None) as socket:
        socket.send(json.dumps({"jsonrpc": "2.0", "id": 1, "method": f"{prefix}_subscribe", "params": [topic]}))
        identifier = json.loads(socket.recv(TIMEOUT))["result"]
        r.cover(node, f"{prefix}_subscribe", identifier)
        yield
        r.keep(f"{node} notification of {topic}", result=json.loads(socket.recv(TIMEOUT / 6)))
        socket.send(json.dumps({"jsonrpc": "2.0", "id": 2, "method": f"{prefix}_unsubscribe", "params": [identifier]}))
        while "id" not in (response := json.loads(socket.recv(TIMEOUT))):
            pass
        r.keep(f"{node} {prefix}_unsubscribe", result=response)
        r.cover(node, f"{prefix}_unsubscribe", response["result"])


def healthy(r: Recorder) -> None:
    with contextlib.ExitStack() as stack:
        for topic in ("eth newHeads", "council rounds", "council votes", "ranger verdicts"):
            stack.enter_context(subscribed(r, "rn1", *topic.split()))
        transact(r)
    read_all(r, "cn1", "")
    survey(r)
    r.command("trace $transaction", f"fund {STRANGER} 1.5", "mine 2", "inject --list", "explain 1", "status --check")
    for method, *parameters in (["eth_newBlockFilter"], ["eth_newPendingTransactionFilter"], ["eth_newFilter", {}]):
        r.variables["filter"] = r.call("cn1", method, *parameters)
    for method in ("eth_getFilterChanges", "eth_getFilterLogs", "eth_uninstallFilter"):
        r.call("cn1", method, "$filter")
    for tracer in ("callTracer", "prestateTracer", "4byteTracer", "flatCallTracer"):
        r.call("cn1", "debug_traceTransaction", "$transaction", {"tracer": tracer})
    r.call("cn1", "eth_sendTransactionSync", TRANSFER)
    delegated = TRANSFER | {"typeInt": 9, "feePayer": DEV1, "gas": "0x20000"}
    r.variables["signed"] = r.call("cn1", "klay_signTransaction", delegated)["raw"]
    r.variables["delegated"] = r.call("cn1", "klay_sendTransactionAsFeePayer", "$signed")
    r.run("wait")
    for method in ("klay_getTransactionByHash", "klay_getTransactionReceipt"):
        r.call("cn1", method, "$delegated")
    r.call("cn1", "klay_getAccount", DEV0, "latest")


def requests(r: Recorder) -> None:
    fault = {
        "fault": "wrong-state-root",
        "level": "P",
        "height": "0x50",
        "round": "0x0",
        "seed": "0x1",
        "node": "$cn2.address",
    }
    misuse_fields(
        r,
        "cn1",
        "testnet_inject",
        fault | {"id": "0x7", "check": True, "absent": [], "flexible": True, "repeat": False},
    )
    r.call("cn1", "testnet_callOff")
    misuse_fields(r, "cn1", "testnet_dryRun", CUSTOM_FAULT)
    misuse_fields(r, "cn1", "testnet_goOn", {"block": "0xffff", "without": [], "keepTransactions": True})
    misuse_fields(r, "cn1", "council_position", {"targets": [], "links": [], "replay": False, "agents": False})
    link = {"node": "$cn2.address", "cut": False, "delay": "0x1", "jitter": "0x1", "loss": "0x0"}
    misuse_fields(r, "cn1", "testnet_setLinks", [link])
    r.call("cn1", "testnet_setLinks", [], "0x1")
    for skew in (-5, "0x5", 0):
        r.call("cn1", "testnet_setClockSkew", skew)
        r.call("cn1", "testnet_clockSkew")
    for words in (["heal"], ["stop", "cn9"], ["status"], []):
        r.call("cn1", "testnet_command", words)
    r.call("cn1", "testnet_repeatCheatCodes", [])
    r.call("cn1", "council_followParent")


def proven(r: Recorder, injection: str) -> None:
    r.command(f"inject {injection} --wait 90s")
    r.run("wait")
    r.variables["fault"] = r.ask("rn1", "ranger_getFaults")[-1]["id"]
    survey(r)
    r.command("faults show $fault", "faults save $fault fault.proof", "faults save $fault fault.bundle --bundle")
    r.command("verify-fault fault.bundle --genesis .testnet/genesis.json")
    for path in r.directory.glob("fault.*"):
        path.unlink()


def forked(r: Recorder) -> None:
    r.up(rangers=2)
    r.command("conflicts", "partition rn1 / rn2 --colluders cn1")
    for node, recipient in ("rn1", DEV1), ("rn2", STRANGER):
        sent = r.call(node, "eth_sendTransaction", {"from": DEV0, "to": recipient, "value": "0x1"})
        r.until("a receipt", lambda node=node, sent=sent: r.ask(node, "eth_getTransactionReceipt", sent))
    r.command("conflicts")
    r.call("rn1", "testnet_conflicts")
    r.call("rn2", "council_branch", "0x1", "0x1", [STRANGER])
    r.command("heal")
    r.until("the halt", lambda: all(r.ask(node, "council_status")["stopped"] for node in ("rn1", "rn2")))
    r.command("recover --prefer rn2 --keep-validators")


def operations(r: Recorder) -> None:
    r.up()
    r.command("mine 4", "rollback 3", "vote block.gaslimit 50000000", "vote reward.ratio 50/30/20", "vote unknown 1")
    r.call("cn1", "testnet_goOn", {"block": "0x2", "keepTransactions": True})
    r.call("cn1", "debug_setHead", "0x1")
    r.variables["snapshot"] = r.call("cn1", "evm_snapshot")
    r.call("cn1", "testnet_snapshotContent", "$snapshot")
    r.call("cn1", "evm_revert", "$snapshot")
    r.command("add validator")
    r.learn()
    r.call("cn1", "governance_vote", "istanbul.committeesize", 9)
    r.call("cn1", "istanbul_propose", "$rn1.address", True, DEV1)
    r.command("mine 2")
    read_all(r, "cn1", "governance|istanbul|council_(history|members)")
    r.call("cn1", "istanbul_discard", "$rn1.address")
    r.files(only="config|network")
    r.command("remove cn2", "pause rn1", "resume rn1", "kill rn1", "start rn1", "restart rn1", "resync rn1", "stop cn9")
    r.command("load --tps 5 --duration 1s --senders 2", "snapshot save one", "snapshot list", "snapshot restore one")
    r.command("down", "status")
    recovery = "apply-recovery --config .testnet/cn1/config.json --record recovery.json"
    r.command(f"{recovery} --from 2", f"{recovery} --sign", recovery, "reset")
    r.keep("recovery.json", result=r.read("recovery.json"))


def record(r: Recorder) -> None:
    r.up(validators=4)
    with r.during("healthy"):
        healthy(r)
    with r.during("node down"):
        r.command("stop cn4")
        survey(r)
        r.command("start cn4")
    with r.during("link faults"):
        r.command("delay cn1-cn2 20ms --jitter 5ms --seed 3", "partition cn1,cn2,cn3,rn1 / cn4", "skew cn3 --ahead 1s")
        r.files(only="links")
        survey(r)
        r.command("heal", "inject --cancel", "wait")
    with r.during("double commit"), subscribed(r, "rn1", "ranger", "faults"):
        proven(r, "double-commit --node cn2 --seed 1")
    with r.during("invalid proposal"):
        r.write("custom.json", CUSTOM_FAULT)
        r.command("inject --file custom.json --dry-run", "inject wrong-bloom --print")
        proven(r, "--file custom.json --node cn3 --seed 1")
    with r.during("invalid block"):
        proven(r, "hidden-mint --level sealed --node cn1 --seed 1")
    with r.during("recovered"):
        r.command("recover --dry-run", "recover --keep-validators")
        survey(r)
        r.call("cn1", "council_decision", "latest")
    with r.during("requests"):
        requests(r)
        r.call("cn1", "testnet_proposeBlock", CUSTOM_FAULT, "proposal")
    with r.during("fork"):
        forked(r)
    with r.during("operations"):
        operations(r)
