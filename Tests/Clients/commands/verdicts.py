"""The table of test_verdicts.py: every check with each of its answers, and every action with each of its outcomes.

In a script, `# CODE` is the exit code of a line; a line without one must give 0. The names in braces are properties of
`World` in test_verdicts.py.
"""

import zlib
from dataclasses import dataclass

from support.constants import STRANGER

# Commands whose exit code only says whether they have run.
OTHERS = {
    "anvil", "apply-recovery", "bench", "bridge status", "challenger", "completions", "delay", "dogecoin status", "down", "example",
    "explain", "faults save", "faults show", "fork export", "heal", "help", "kill", "logs", "partition", "pause", "prepare", "relay",
    "reserve status", "reset", "restart", "restore-savepoint", "resume", "resync", "run", "skew", "solver", "start", "stop",
    "task list", "trace", "up", "watch",
    *(f"channel {name}" for name in ("down", "invoice", "kill", "run", "start", "status")),
    *(f"gateway {name}" for name in ("faults", "fee-spike", "log", "reorg", "run", "set", "status")),
    *(f"plasma {name}" for name in ("coins", "down", "history", "kill", "run", "start", "status", "watch")),
    *(f"shards {name}" for name in ("balancer", "locate", "run", "status")),
    *(f"snapshot {name}" for name in ("delete", "list", "restore", "save")),
}

CHECKS = {
    "channel inject", "chaos", "conflicts", "contributions", "demo", "dogecoin submit", "dogecoin verify", "drill", "faults list",
    "follow", "import", "inject", "lab", "load", "plasma inject", "ready", "reserve check", "run-scenario", "simulate", "status",
    "task dispute", "task post", "task run", "verify-fault", "wait",
}

# The exit codes that a check does not have.
MISSING_CODES = {
    ("chaos", 2): "It gives 125, because it passes on the code of its command.",
    ("ready", 2): "Docker reserves 2.",
}

ONE_NODE = "--up '--validators 1 --rangers 0'"
PAYEE = "neofi1wcdMutakbqrUob1ydpXAfQU8K4H1"
DEPLOY_DOGECOIN = f"dogecoin deploy --checkpoint dogecoin/checkpoint.hex --payee {PAYEE} --challenge-period 4"
FOLLOW = "follow {url} --genesis .testnet/genesis.json --until {head} --listen none --timeout 1s --dir {fresh}"
LOAD = "load --tps 10 --duration 200ms --senders 2"

WITHOUT_NETWORK = f"""
    task run echo.wasm
    task run trap.wasm  # 1
    task run missing.wasm  # 2
    dogecoin verify dogecoin/checkpoint.hex
    dogecoin verify dogecoin/forged.hex  # 1
    dogecoin verify missing.hex  # 2
    simulate --scenario true/scenario.json
    simulate --scenario false/scenario.json  # 1
    simulate --scenario missing.json  # 2
    run-scenario true/scenario.json
    run-scenario false/scenario.json  # 1
    run-scenario true/scenario.json --executable /bin/false  # 2
    lab --scenarios true
    lab --scenarios false  # 1
    lab --scenarios true --executable /bin/false  # 2
    demo consensus
    demo consensus --step  # 1
    demo consensus --executable /bin/false  # 2
    chaos --fault 'latency delay=1ms' {ONE_NODE} -- {{python}} request.py 0
    chaos --fault 'latency delay=1ms' {ONE_NODE} -- {{python}} request.py 1  # 1
    chaos --fault 'latency delay=1ms' {ONE_NODE} -- true  # 125
"""

# A line that serves is stopped as soon as it does.
IMPORT = """
    import --trust-seals {chain} --genesis {chain_genesis} --listen 127.0.0.1:0
    import --trust-seals {forged_chain} --genesis {chain_genesis} --listen 127.0.0.1:0  # 1
    import --trust-seals missing.rlp --genesis {chain_genesis} --listen 127.0.0.1:0  # 2
"""

# On four validators and a ranger.
CONSENSUS = f"""
    status --check
    ready
    wait
    {LOAD}
    {FOLLOW}
    faults list --expect none
    inject --file valid.json --wait 1s --require ranger
    inject --file valid.json --dry-run
    inject --file invalid.json --dry-run  # 1
    stop rn1
    status --check  # 1
    faults list --expect none  # 2
    inject --file valid.json --wait 1s --require ranger  # 2
    start rn1
    inject --file invalid.json --wait 30s  # 1
    faults list --expect none  # 1
    conflicts
    faults save {{fault}} fault.proof --bundle
    verify-fault fault.proof --genesis .testnet/genesis.json
    verify-fault {{forged_proof}} --genesis .testnet/genesis.json  # 1
    verify-fault fault.proof  # 2
    down
    status --check --rpc-url {{url}}  # 2
    wait  # 2
    conflicts  # 2
    {LOAD}  # 2
    follow {{url}} --genesis .testnet/genesis.json --until 1 --listen none --timeout 1s  # 2
"""

# On one validator and a ranger.
INVALID_BLOCK = f"""
    inject hidden-mint --level sealed --wait 30s
    fund {STRANGER} 1  # 1
    ready  # 1
    wait  # 1
    {LOAD}  # 1
    {FOLLOW}  # 1
    recover --keep-validators
    ready
    {LOAD}
"""

# On four validators and a ranger.
FORK = """
    inject double-commit --wait 30s
    faults list --expect fork  # 1
    inject fork --wait 30s
    faults list --expect fork  # 1
    faults list --expect fork double-commit
    conflicts  # 1
    wait  # 1
"""

# On a chain with an economy that mines on request.
EPOCH_LENGTH = 20
ECONOMY = f"""
    contributions  # 2
    drill
    mine {EPOCH_LENGTH}
    contributions
    contributions --epoch {{miscounted_epoch}}  # 1
    stop rn1
    drill  # 1
    stop cn1
    drill  # 2
"""

COURT = f"""
    task post echo.wasm --challenge-period 4 --solve
    task post trap.wasm --challenge-period 4 --solve  # 1
    task post echo.wasm --challenge-period 4 --wait 5s  # 2
    task dispute
    {DEPLOY_DOGECOIN}
    dogecoin submit dogecoin/headers.hex --no-solve --timeout 100ms  # 2
    dogecoin submit dogecoin/headers.hex
    dogecoin submit dogecoin/forged.hex  # 1
    reserve up
    reserve mint 10
    reserve check
    reserve confiscate USD 1
    reserve check  # 1
    down
    reserve check  # 2
    task dispute  # 2
"""

# Without a ranger. Account 5 challenges the claims of the first task.
CENSORED_COURT = """
    inject censorship --account 5
    task dispute --bisect 2  # 1
"""

SERVICES = """
    channel up --settlement-timeout 20
    channel inject old-balance --wait
    plasma up --challenge-period 10
    plasma inject spent-exit --wait
    inject censorship --account {account[channel tower]}
    channel inject old-balance --hub hub2 --wait  # 1
    inject censorship --account {account[plasma bob]}
    plasma inject spent-exit --wait  # 1
    stop cn1
    channel inject old-balance --wait 1s  # 2
    plasma inject spent-exit --wait 1s  # 2
"""

SCRIPTS = [WITHOUT_NETWORK, IMPORT, CONSENSUS, INVALID_BLOCK, FORK, ECONOMY, COURT, CENSORED_COURT, SERVICES]

# For a line: a pattern of its output, and another line to run as soon as that appears.
INTERVENTIONS = {
    # A fork contradicts the first step, which has not begun yet.
    "demo consensus --step": (r"Dashboard: (\S+)", "inject fork --wait 30s --rpc-url {0}"),
    # Once the court has decided, the challenger may end.
    "task dispute --bisect 2": ("task 1 is finished", "inject --cancel"),
}


@dataclass
class Action:
    line: str
    # A line that gives 1 on a live chain.
    refused: str
    # The exit codes that `line` may give on a stalled chain.
    stalled: tuple[int, ...] = (2,)
    # The line that gives 0 after the chain has resumed, if that is not `line`.
    afterwards: str | None = None


def request(line, refused):
    """A channel node may refuse on a stalled chain.

    It refuses to withdraw or close if it has not read the chain lately, which `test_refused_requests` covers. It refuses to open
    or deposit if it cannot read its balance in time, which `test_requests_refused_for_an_unknown_balance` covers.
    """
    may_refuse = line.startswith("channel ")
    return Action(f"{line} --id {zlib.crc32(line.encode())}", refused, stalled=(1, 2) if may_refuse else (2,))


NO_KLAY = "--account 15"

CHILD = "up --child shop --validators 1 --rangers 1 --block-time 500ms --base-port 0"

# Each stage has its own network of two validators: a script that prepares it, and the actions, which run together.
STAGES = {
    "deployments": (CHILD, [
        Action(f"fund {STRANGER} 1", f"fund {STRANGER} 1 --child missing"),
        Action("mine 2", "mine 2 --child missing"),
        Action("vote block.gaslimit 90000000", "vote block.gaslimit 90000000 --child missing"),
        Action("reserve up", "reserve up --child missing"),
        Action("task market --account 1", f"task market {NO_KLAY}"),
        Action("bridge deploy --account 2", f"bridge deploy {NO_KLAY}"),
        Action("register --parent {url} --genesis {new_genesis} --key {key}", "register --parent {url} --genesis missing.json --key {key}"),
        Action("channel up", "channel up --child missing"),
        Action("plasma up", "plasma up --child missing"),
    ]),
    "payments": (f"""
        {CHILD}
        reserve up
        reserve mint 100
        bridge deploy
        channel up
        plasma up
        plasma deposit bob 3 --coins 3
        plasma pay bob alice 3
        task post echo.wasm --deadline 6
    """, [
        Action("reserve mint 1", "reserve mint 1 --child shop"),
        Action("reserve burn 1", "reserve burn 1000"),
        Action(f"reserve pay {STRANGER} 1", f"reserve pay {STRANGER} 1000"),
        Action("reserve refill", "reserve refill --child shop"),
        Action("bridge send {token} 1 --to child", "bridge send {token} 1000 --to child"),
        Action("task close 1 --account 1", "task close 2"),
        Action(f"{DEPLOY_DOGECOIN} --account 2", f"{DEPLOY_DOGECOIN} {NO_KLAY}"),
        request("channel open alice bob 1", "channel open alice nobody 1"),
        request("channel deposit alice hub1 1", "channel deposit alice bob 1"),
        request("channel withdraw bob hub1 1", "channel withdraw bob hub1 100000"),
        request("channel close bob hub2", "channel close bob alice"),
        Action("channel add carol", "channel add alice", stalled=(0,), afterwards="channel add erin"),
        request("plasma deposit bob 1", "plasma deposit nobody 1"),
        request("plasma pay alice bob 1", "plasma pay bob alice 100"),
        Action("plasma truncate alice {coins[1]}", "plasma truncate bob {coins[1]}"),
        Action("plasma exit alice {coins[2]}", "plasma exit bob {coins[2]}"),
        Action("plasma add dave", "plasma add alice", stalled=(0,), afterwards="plasma add erin"),
    ]),
    "claims": (f"""
        {CHILD}
        reserve up
        reserve mint 100
        channel up
        {DEPLOY_DOGECOIN}
        dogecoin submit dogecoin/headers.hex
        inject wrong-state-root --child shop --level sealed --wait 30s
    """, [
        Action("reserve confiscate JPY 1", "reserve confiscate JPY 1000000"),
        Action("dogecoin mint dogecoin/block.hex", "dogecoin mint dogecoin/checkpoint.hex"),
        Action("dogecoin refund", "dogecoin refund --child shop", stalled=(0,)),
        Action("exit --parent {url} --child-url {frozen_url} --key {key}", "exit --parent {url} --child-url {url} --key {key}"),
        Action("channel pay alice bob 1", "channel pay alice bob 100000", stalled=(0,)),
    ]),
    "council": ("", [
        Action("recover", "recover --without cn9", stalled=(1,)),
        Action("add validator", "add validator cn9", stalled=(1,)),
        Action("remove cn1", "remove cn9", stalled=(1,), afterwards="remove cn2"),
        Action("rollback 2", "rollback 1000000", stalled=(1,)),
    ]),
    "shards": ("", [
        Action("shards pin 1", "shards pin 1 --child missing"),
        Action("shards move 2 --to {other_shard}", "shards move 2 --to 1 --child missing"),
    ]),
}
