"""Scripts that together use every command.

A line must exit with 0, unless it ends with `# exits CODE`. A line with `# until TEXT` is stopped once it has printed the
text. The names in braces are properties of `Values` in test_secrets.py.
"""

from dataclasses import dataclass

from safety.workspace import CHILD, command_of
from support.constants import STRANGER

NOT_USED = {
    "bench": "It measures a network of its own, which has no secret.",
    "demo": "It runs a network of its own, which has no secret.",
    "lab": "It runs networks of its own, which have no secret.",
    "remove-after": "Only temporary networks start it, and the command line that anvil gives it is searched.",
}


@dataclass
class Step:
    line: str
    code: int = 0
    until: str | None = None

    @property
    def command(self):
        return command_of(self.line)


def steps(script):
    for text in script.strip().splitlines():
        line, _, note = (part.strip() for part in text.partition("#"))
        kind, _, value = note.partition(" ")
        yield Step(line, int(value) if kind == "exits" else 0, value if kind == "until" else None)


# On a fork, which has all secrets, but cannot have an economy or child chains.
FORK = f"""
    up
    status
    ready
    wait
    fund {STRANGER} 1
    trace {{transaction}}
    mine 2
    explain
    conflicts
    watch  # until
    load --tps 10 --duration 200ms --senders 2
    vote block.gaslimit 90000000
    rollback 5
    restore-savepoint {{savepoint}}
    delay all 1ms
    partition cn1 / rn1
    heal
    skew rn1 --ahead 1s
    inject --cancel
    pause rn1
    resume rn1
    kill rn1
    start rn1
    restart rn1
    resync rn1
    add ranger
    remove rn2
    inject hidden-mint --level S --wait 30s
    status --check  # exits 1
    faults list
    faults show
    faults save {{fault}} {{proof}} --bundle
    verify-fault {{proof}} --genesis .testnet/genesis.json
    recover --keep-validators
    fork export export.sqlite
    snapshot save one
    snapshot list
    snapshot restore one --to copy
    down --dir copy
    snapshot restore one
    logs -n 1000
    stop rn1
    run --config .testnet/rn1/config.json  # until
    down
    prepare
    apply-recovery --config .testnet/cn1/config.json --record recovery.json --from 5
    snapshot delete one
    reset
"""

FEATURES = f"""
    up --child shop {CHILD}
    status --child shop
    reserve up
    reserve mint 10
    reserve pay 11 1
    reserve burn 1
    reserve confiscate USD 1
    reserve check  # exits 1
    reserve refill
    reserve status
    bridge deploy
    bridge send {{coin}} 1 --to child
    bridge status
    task market
    task run {{program}}
    task post {{program}} --challenge-period 2
    task list
    task close 1  # exits 1
    solver  # until
    challenger  # until
    dogecoin deploy --checkpoint {{samples}}/checkpoint.hex --payee neofi1wcdMutakbqrUob1ydpXAfQU8K4H1
    dogecoin verify {{samples}}/checkpoint.hex
    dogecoin submit {{samples}}/headers.hex --no-solve --timeout 100ms  # exits 2
    dogecoin mint {{samples}}/block.hex  # exits 1
    dogecoin refund
    dogecoin status
    task dispute  # until
    drill
    contributions --epoch 1000  # exits 2
    register --parent {{url}} --genesis {{new_genesis}} --key {{key}}
    relay --parent {{url}} --child-url {{child_url}} --key {{key}}  # until
    snapshot save one
    inject wrong-state-root --child shop --level S
    exit --parent {{url}} --child-url {{frozen_url}} --key {{key}}
    reset --child shop --force
"""

SERVICES = """
    channel up --empty
    channel add alice
    channel add bob
    channel open alice bob 5
    channel deposit alice bob 1
    channel invoice bob 1
    channel pay alice bob 1
    channel withdraw alice bob 1
    channel status
    channel inject jam --hub bob  # exits 2
    channel close alice bob
    channel kill alice
    channel run --config .testnet/channel-alice/config.json  # until
    channel start alice
    plasma up
    plasma add carol
    plasma deposit alice 2 --coins 2
    plasma pay alice bob 1
    plasma coins
    plasma history bob {plasma_coin}
    plasma truncate bob --all
    plasma exit bob --all --no-wait
    plasma inject overwritten-root
    plasma status
    plasma watch  # until
    plasma kill carol
    plasma run --config .testnet/plasma-carol/config.json  # until
    plasma start carol
    snapshot save one
    logs -n 1000
    channel down
    plasma down
"""

SHARDS = """
    shards status
    shards locate 1
    shards pin 1
    shards move 1 --to 2
    shards balancer off
    snapshot save one
    shards kill-router
    shards run --config .testnet/shards-router/config.json  # until
    up
"""

# Beside a running `gateway run`.
GATEWAY = """
    gateway faults
    gateway status
    gateway reorg --depth 1
    gateway fee-spike --delay 1ms
    gateway set --profile flaky
    gateway log
"""

OTHERS = """
    help up
    completions bash
    example default
    simulate --honest
    run-scenario {scenario} --rpc-url {url}
    follow {url} --genesis .testnet/genesis.json --until 1 --listen none
    import --trust-seals {chain} --genesis .testnet/genesis.json --listen 127.0.0.1:0  # exits 2
    chaos --up '--validators 1 --rangers 0 {manifest}' --fork-url {provider} --fork-header {header} -- true  # exits 125
    anvil --port 0 --validators 1 --rangers 1 --mnemonic {mnemonic} --fork-url {provider} --fork-header {header}  # until Listening on
"""

GATEWAY_RUN = "gateway run --port 0  # until"
ALL_STEPS = [step for script in (FORK, FEATURES, SERVICES, SHARDS, GATEWAY, GATEWAY_RUN, OTHERS) for step in steps(script)]
