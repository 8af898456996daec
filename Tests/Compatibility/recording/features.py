"""One section for each feature: its commands, methods and HTTP routes after some activity."""

from typing import Any

from support.constants import DEV0, DEV1, STRANGER
from support.court_programs import ECHO, TRAP
from support.ports import free_port

from .files import SCENARIO, outcome
from .methods import misuse_all, mutations, read_all, transact
from .recorder import Recorder

TREE: str = "council_(children|parent|health|nodeHealth|position|status)|subbridge|testnet_(network|wait$)|shard"


def children(r: Recorder) -> None:
    r.up(rangers=0)
    with r.during("reserve"):
        r.variables["token"] = r.command("reserve up")["address"]
        r.command("reserve mint 100", "reserve pay 20 10", "reserve burn 5", "reserve check")
        r.command("reserve confiscate EUR 5", "reserve status", "reserve check", "reserve refill")
    with r.during("child"):
        r.command("up --child shop --validators 1 --rangers 1")
        r.files(only="children")
        r.command("bridge status", "bridge deploy", "bridge send $token 25 --to child")
        r.command("bridge send $token 5 --to parent", "bridge send $token 999 --to parent")
        r.command(f"fund {STRANGER} 1 --child shop", "wait", "bridge status", "status", "status --child shop")
        for node in ("cn1", "shop/cn1", "shop/rn1"):
            read_all(r, node, TREE)
        r.call("shop/cn1", "council_followParent")
    key = r.directory / "payer.key"
    key.touch(0o600)
    key.write_text(r.read(".testnet/network.json")["accounts"][1]["privateKey"], encoding="utf-8")
    with r.during("frozen"):
        r.command("inject wrong-state-root --child shop --level sealed --seed 1")
        r.until("the child to freeze", lambda: r.run("wait") and "It is frozen" in r.run("status")[1])
        r.command("wait", "bridge status", f"exit --parent $cn1 --child-url $shop/rn1 --key payer.key {DEV0}")
        read_all(r, "cn1", "council_children")
    with r.during("by hand"):
        parent = r.read(".testnet/children/shop/genesis.json")["rules"]["parent"]
        r.write("child.json", {"validators": 1, "rangers": 1, "chainId": 77, "parent": parent, "parentNode": "$cn1"})
        outcome(r, "prepare --dir manual --manifest child.json")
        r.command("register --parent $cn1 --genesis manual/genesis.json --key payer.key", "reset --child shop --force")
        r.files(only="deleted")
        r.files("manual")


def shards(r: Recorder) -> None:
    r.up(shards=2, rangers=0, blockTime="1s")
    r.files(only="router|shard1/(rn1|manifest|genesis)|^.env")
    r.variables["router"] = r.command("shards status")["url"]
    with r.during("active"):
        transact(r, "router")
        r.command(
            f"fund {STRANGER} 2", f"shards locate {DEV1}", f"shards move {DEV1} --to 1", f"shards move {DEV1} --to 2"
        )
        r.command(f"shards pin {DEV1}", f"shards pin {DEV1} --undo", "shards balancer off", "trace $transaction")
        r.command("wait", "shards status", "status")
        for node in ("cn1", "shard1/rn1"):
            read_all(r, node, TREE)
        # The router has no rpc.discover.
        read_all(r, "router", "shard|net|web3|txpool|council_(health|status)|eth_(?!.*Block|.*Header)", listed_by="cn1")
        r.call("router", "eth_getBlockByHash", "$blockHash", True)
        r.call("router", "eth_getBlockReceipts", "$blockHash")
        for parameters in ([DEV0], [], ["nonsense"], [DEV0, "latest"]):
            r.call("router", "shard_locate", *parameters)
            r.call("shard1/rn1", "shard_slotCount", *parameters)
        r.call("router", "shard_followRoot")
        r.http("router", "/health")
        r.http("router", "/ready")
    with r.during("arguments"):
        misuse_all(r, "router", "shard|eth_(getBalance|call|getLogs|sendRawTransaction$)", listed_by="cn1")
    with r.during("router down"):
        r.command("shards kill-router", "shards status")


def start_services(r: Recorder, feature: str, options: str) -> None:
    r.up(rangers=0)
    r.variables |= {service["name"]: service["url"] for service in r.command(f"{feature} up {options}")}


def survey_services(r: Recorder, feature: str, names: list[str]) -> None:
    r.command("wait", f"{feature} status", "status")
    read_all(r, "cn1", feature)
    for name in names:
        for path in ("/v1/status", "/health", "/ready", "/openapi.json", "/v1/unknown"):
            r.http(name, path)
        r.http(name, "/v1/position", {"targets": []})


def misuse_routes(r: Recorder, node: str, routes: dict[str, dict[str, Any]]) -> None:
    for path, body in routes.items():
        for changed in (body, b"{", [], *(each for _, each in mutations(body))):
            r.http(node, f"/v1/{path}", changed)


def channels(r: Recorder) -> None:
    start_services(r, "channel", "")
    with r.during("active"):
        r.command("channel pay alice hub1 1 --id 5", "channel pay alice bob 1", "channel pay alice bob 5000")
        r.command("channel invoice bob 2 --memo tea", "channel deposit alice hub1 3", "channel withdraw alice hub1 1")
        r.variables |= r.http("bob", "/v1/invoices", {"amount": "0.5 KLAY", "memo": "tea"})
        r.http("alice", "/v1/payments", {"invoice": "$invoice", "via": "hub1"})
        survey_services(r, "channel", ["alice", "hub1", "tower"])
        r.http("bob", "/v1/invoices/$id")
        for path in ("payments/5", "payments/6", "payments/x", "invoices/6", "events"):
            r.http("alice", f"/v1/{path}")
    with r.during("routes"):
        for path, body in (("deposit", {"amount": "5"}), ("withdraw", {"amount": "2"}), ("close", {"force": False})):
            r.http("bob", f"/v1/channels/hub2/{path}", body)
            r.run("wait")
        r.command("channel add carol --role hub --flat-fee 0.01 --fee-rate 5", "channel open carol hub1 5")
        r.files(only="channel-")
        r.http("bob", "/v1/channels", {"partner": "carol", "deposit": "1 KLAY"})
        r.command("wait", "channel close carol hub1", "channel kill carol", "channel status", "channel start carol")
    with r.during("arguments"):
        much = "999999 KLAY"
        misuse_routes(
            r,
            "alice",
            {
                "channels": {"partner": "hub1", "deposit": much},
                "channels/bob/deposit": {"amount": much},
                "channels/bob/withdraw": {"amount": much},
                "channels/bob/close": {"force": True},
                "payments": {"target": "hub1", "amount": much, "id": 5},
                "invoices": {"amount": "1", "memo": "a"},
                "faults": {"fault": "none", "hub": "hub1", "target": "bob"},
                "position": {"targets": []},
            },
        )
        r.http("alice", "/v1/payments", {"invoice": "nonsense"})
        for path in ("deposit", "withdraw"):
            r.http("alice", f"/v1/channels/hub1/{path}", {"amount": much})
    with r.during("fault"):
        r.command("channel inject old-balance", "channel down")


def plasma(r: Recorder) -> None:
    start_services(r, "plasma", "")
    with r.during("active"):
        r.command("plasma deposit alice 10 --coins 5", "plasma pay alice bob 4", "plasma pay alice bob 1", "wait")
        r.variables["coin"] = r.http("alice", "/v1/coins")["coins"][0]["id"]
        r.command("plasma coins", "plasma history alice $coin")
        survey_services(r, "plasma", ["alice", "bob", "operator"])
        for path in ("coins/$coin", "coins/0x0000000000000001", "coins/x", "events/0", "events/x"):
            r.http("alice", f"/v1/{path}")
        r.http("operator", "/v1/entries", {"wanted": [{"coin": "$coin", "block": 1}]})
    with r.during("routes"):
        r.variables["payee"] = r.http("bob", "/v1/status")["account"]
        r.http("alice", "/v1/payments", {"target": "$payee", "coins": ["$coin"]})
        r.until(
            "the payment", lambda: r.run("wait") and r.variables["coin"] not in r.run("plasma coins alice --json")[1]
        )
        r.http("alice", "/v1/coins/$coin")
        r.command("plasma truncate bob $coin", "plasma exit alice --all", "plasma add carol", "plasma kill carol")
        r.command("plasma status", "plasma start carol")
        r.files(only="plasma-")
    with r.during("fault"):
        r.command("plasma inject double-spend")
    with r.during("arguments"):
        coin = "0x0000000000000001"
        misuse_routes(
            r,
            "alice",
            {
                "payments": {"target": DEV1, "coins": [coin]},
                "exits": {"coins": [coin], "force": False},
                "truncations": {"coins": [coin]},
                "faults": {"fault": "none"},
                "offers": {"coin": coin, "owner": DEV1, "block": 1, "entries": [{"block": 1, "entry": "0x00"}]},
                "deposits": {"amount": "999999 KLAY", "coins": 1},
            },
        )
        misuse_routes(
            r,
            "operator",
            {
                "transfers": {"transfers": ["0x00"]},
                "entries": {"wanted": [{"coin": coin, "block": 1}]},
                "faults": {"fault": "include", "transfer": "0x00"},
            },
        )
        r.http("operator", "/v1/faults", {"fault": "none"})
        r.command("plasma down")


def gateway(r: Recorder) -> None:
    r.up(rangers=0)
    port = free_port()
    r.variables["gateway"] = f"http://127.0.0.1:{port}"
    r.command("gateway faults", "gateway faults flaky", "mine 5")
    with r.process(f"gateway --port {port} --seed 1"):
        r.until("the gateway", lambda: r.ask("gateway", "eth_chainId") and r.read(".testnet/gateway.json"))
        r.files(only="gateway")
        transact(r, "gateway")
        query = {"jsonrpc": "2.0", "id": 1, "method": "eth_getLogs", "params": [{"fromBlock": "0x0"}]}
        faults = ["rate-limit at=1", "bad-gateway methods=eth_get*", "log-range limit=2", "batch-limit limit=1"]
        for fault in [*faults, "log-range limit=2 like=quicknode", "missing-logs", "lag blocks=2 duration=600s"]:
            with r.during(fault):
                r.command(f"gateway set --fault '{fault}' --seed 1")
                r.http("gateway", "/", query)
                r.http("gateway", "/", [query, query | {"id": 2}])
                r.command("gateway status", "gateway log")
        with r.during("methods"):
            r.call("cn1", "gateway_status")
            r.command("status", "gateway set --seed 1", "gateway reorg --depth 1 --transactions keep", "wait")
            calls = {"status": [], "log": [0], "position": [{"targets": []}], "reorg": [1, "keep"]}
            for name, good in (calls | {"feeSpike": [2, "600s"], "setFaults": ["lag blocks=1", 1]}).items():
                r.call("gateway", f"gateway_{name}", *good)
                for index in range(len(good) + 1):
                    for wrong in ("nonsense", -1, [1]):
                        r.call("gateway", f"gateway_{name}", *good[:index], wrong, *good[index + 1 :])
            r.command("gateway fee-spike --factor 2 --delay 600s")
            r.http("gateway", "/health")
            r.http("gateway", "/ready")


def fork(r: Recorder) -> None:
    r.up(network="origin", rangers=0, like="anvil")
    r.variables["origin"] = r.variables["cn1"]
    r.command(f"fund {STRANGER} 500 --dir origin", "mine 2 --dir origin")
    settings = {"blockNumber": 1, "headers": ["X-Test: 1"], "offline": False, "cache": "cache.sqlite"}
    settings |= {"stateByNumber": True, "timeout": "30s", "retries": 2, "retryBackoff": "50ms"}
    with r.during("options"):
        r.up(
            "--fork-url $origin --fork-block-number 2 --fork-header 'X-Test: 2' --fork-chain-id 8 --no-storage-caching"
            " --fork-state-by-number --retries 3 --fork-retry-backoff 70",
            rangers=0,
        )
        r.files()
    with r.during("keys"):
        r.up(fork=settings | {"url": "$origin"}, like="anvil")
        r.files()
        transact(r)
        r.command(f"fund {STRANGER} 25", "wait", "status", "fork export export.sqlite")
        read_all(r, "cn1", "anvil|eth_get|council_(status|health)|testnet_(?!list)|fork")
        r.call("cn1", "anvil_reset", {"forking": {"jsonRpcUrl": "$origin", "blockNumber": 2}})
        read_all(r, "cn1", "anvil_(nodeInfo|metadata)")
        r.call("cn1", "anvil_setRpcUrl", "$origin")
        r.files(only="origin")
        r.run("down")
    # `prepare` refuses every fork, but only after it has read the settings.
    for label, changed in mutations(settings):
        r.stage = f"fork{label}"
        r.write("manifest.json", {"validators": 1, "rangers": 0, "fork": changed | {"url": "$origin"}})
        code, _, errors = r.run("prepare --manifest manifest.json --dir prepared")
        r.keep("prepare", exit=code, accepted="cannot fork" in errors, message=errors)


def follow(r: Recorder) -> None:
    r.up()
    transact(r)
    port = free_port()
    r.variables["follower"] = f"http://127.0.0.1:{port}"
    line, methods = "follow $cn1 --genesis .testnet/genesis.json", "ranger|council_(status|health|nodeHealth|members)"
    outcome(r, f"{line} --dir once --listen none --until 2")
    with r.process(f"{line} --listen 127.0.0.1:{port}"):
        with r.during("agreeing"):
            r.until("block 2", lambda: r.ask("follower", "eth_blockNumber") == "0x2")
            read_all(r, "follower", methods)
            r.http("follower", "/health")
        with r.during("finding"):
            r.command("inject wrong-state-root --level sealed --seed 1 --wait 60s")
            r.until("a finding", lambda: r.ask("follower", "ranger_findings"))
            read_all(r, "follower", methods)
            r.http("follower", "/health")


def court(r: Recorder) -> None:
    r.up(rangers=0)
    (r.directory / "echo.wasm").write_bytes(ECHO)
    (r.directory / "trap.wasm").write_bytes(TRAP)
    r.command("task run echo.wasm --input 0x01", "task run echo.wasm --input-text a --text", "task run trap.wasm")
    r.command(
        "task market", "task post echo.wasm --input 0x01 --challenge-period 8 --solve", "task dispute --bisect 64"
    )
    r.command("task post trap.wasm --deadline 10", "task list", "mine 12", "task close 3", "task close 9", "task list")
    r.command("status")


def economy(r: Recorder) -> None:
    r.up(validators=4, economy={"epochLength": 20, "proposerPart": 20})
    methods = "economy|governance|klay_get(Rewards|Staking|Total|ChainConfig)|council_(members|contracts)"
    transact(r)
    read_all(r, "rn1", methods)
    with r.during("drill"):
        r.command("drill cn1", "wait", "faults list")
    with r.during("slashed"):
        r.command("inject wrong-state-root --node cn2 --level proposal --seed 1 --wait 60s")
        r.until("the slashing", lambda: r.run("mine 2") and r.run("wait") and "slashed by" in r.run("status")[1])
        r.command("mine 20", "wait", "status")
        read_all(r, "rn1", methods)
        r.call("cn1", "testnet_drill")
        r.command("down", "contributions --epoch 0", "contributions --epoch 0 --node rn1")


def lab(r: Recorder) -> None:
    (r.directory / "scenarios").mkdir()
    step = {"do": "inject", "expect": [{"see": "flagged", "kinds": ["EXEC"], "guilty": "sealers", "within": "60s"}]}
    small = {"validators": 1, "blockTime": "500ms", "timeout": "120s", "steps": [step]}
    r.write("scenarios/sample.json", SCENARIO | small)
    r.command(
        "simulate --seed 1 --honest --blocks 5 --jobs 1", "simulate --scenario scenarios/sample.json --seed 1 --jobs 1"
    )
    r.command("run-scenario scenarios/sample.json", "lab --scenarios scenarios")
