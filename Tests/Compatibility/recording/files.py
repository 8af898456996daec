"""The files that `prepare`, `up` and `anvil` write, and what commands make of mistakes in settings."""

import shutil
from typing import Any

from support.constants import CONTRACT, DEV0, STRANGER
from support.ports import free_port

from . import REPOSITORY
from .methods import HASH, mutations
from .recorder import Recorder

MNEMONIC: str = "abandon " * 11 + "about"
# The settings that a stopped network can change, and that config.json has too.
NODE: dict[str, Any] = {
    "blockTime": "1500ms",
    "emptyBlockPeriod": "20s",
    "logLevel": "debug",
    "rpcHostNames": ["node.test"],
    "rpcOrigins": ["https://app.test"],
    "allowFaultInjection": False,
    "allowUnprotected": False,
    "recoverByItself": True,
    "rangersChallenge": True,
    "rulesChange": {"version": 10, "height": 5000},
    "like": "hardhat",
    "automine": False,
    "mixedMining": True,
    "autoImpersonate": True,
    "transactionOrder": "fifo",
    "slotsPerEpoch": 3,
    "suggestedTip": "5",
    "limits": {
        "poolSlotsMax": 640,
        "poolQueuedMax": 33,
        "poolPerSenderMax": 16,
        "poolQueuedLifetime": "90s",
        "poolReplacementPercent": 25,
        "poolTipMin": 2,
        "callGasMax": 1000000,
        "callTimeout": "2500ms",
        "logBlocksMax": 77,
    },
}
CHAIN: dict[str, Any] = {
    "chainId": 4242,
    "gasLimit": 45000000,
    "baseFeePerGas": "7",
    "mnemonic": MNEMONIC,
    "accounts": 3,
    "accountBalance": "12345.5 KLAY",
    "blockReward": "1.5 KLAY",
    "committeeSizeMax": 5,
    "development": True,
    "alloc": {STRANGER: "5 KLAY", CONTRACT: {"balance": "0x10", "nonce": 2, "code": "0x00", "storage": {HASH: HASH}}},
    "rewardSplit": {"proposer": 50, "pocFund": 30, "kirFund": 20},
    "codeBytesMax": 30000,
    "children": False,
    "klaytnTransactions": False,
    "hardfork": "prague",
    "timestamp": 1700000000,
    "unlockAccounts": False,
    "economy": {
        "minimumStake": 500,
        "rangerBond": "20 KLAY",
        "withdrawalDelay": "60s",
        "epochLength": 50,
        "claimDelay": 7,
        "findSplit": "60/30/10",
        "contributionSplit": "10/20/30/40",
        "proposerPart": "20/80",
    },
}
# These exclude others, or need other machines. The sections fork and children have `fork` and `parentNode`.
PREPARED: dict[str, Any] = {
    "validators": 2,
    "rangers": 1,
    "basePort": 21000,
    "hosts": "{node}.test",
    "rpcHost": "0.0.0.0",
    "court": False,
    "shards": 2,
    "pruneHistory": 200,
    "features": {"safeSlashing": {"version": 1, "parameters": {}}},
    "parent": {"chainId": 9, "identity": HASH, "council": HASH, "committeeSizeMax": 4, "line": [9]},
}
OPTIONS: str = (
    f"--validators 1 --rangers 1 --chain-id 99 --gas-limit 9000000 --accounts 2 --balance 7000 --mnemonic '{MNEMONIC}'"
    " --hardfork cancun"
)
ANVIL_OPTIONS: dict[str, str] = {
    "defaults": "--validators 1 --rangers 0",
    "options": f"{OPTIONS} --host 127.0.0.1 --ipc a.ipc --allow-origin https://app.test --fund-accounts {STRANGER}:5"
    " --timestamp 1700000000 --number 3 --auto-impersonate --block-base-fee-per-gas 9 --disable-min-priority-fee"
    " --enable-tx-gas-limit --code-size-limit 40000 --disable-default-create2-deployer --block-time 600 --mixed-mining"
    " --order fifo --slots-in-an-epoch 2 --prune-history 64",
    "init": "--validators 1 --rangers 0 --like hardhat --init geth.json --no-mining --disable-block-gas-limit"
    " --disable-code-size-limit",
}
SCENARIO: dict[str, Any] = {
    "name": "sample",
    "summary": "A sample.",
    "fault": "wrong-state-root",
    "level": "S",
    "validators": 4,
    "rangers": 1,
    "blockTime": "1s",
    "seed": 2,
    "traffic": "none",
    "timeout": "30s",
    "gasLimit": 45000000,
    "steps": [
        {"after": "1s", "do": "delay", "links": "cn4", "by": "20ms", "jitter": "5ms"},
        {
            "height": 3,
            "do": "inject",
            "by": "proposer",
            "expect": [{"see": "flagged", "kinds": ["EXEC"], "guilty": "sealers", "within": "10s"}],
        },
    ],
}


def prepare(r: Recorder, stage: str, options: str, manifest: Any = None, only: str = "") -> None:
    with r.during(f"prepare {stage}"):
        shutil.rmtree(r.directory / "prepared", ignore_errors=True)
        if manifest is not None:
            r.write("manifest.json", manifest)
            options += " --manifest manifest.json"
        outcome(r, f"prepare --dir prepared {options}")
        r.files("prepared", only)


def outcome(r: Recorder, line: str) -> None:
    code, _, errors = r.run(line)
    r.keep(line.split()[0], exit=code, message=errors if code else "")


def written(r: Recorder) -> None:
    for command in ("up", "prepare", "anvil", "run"):
        r.keep(f"{command} --help", text=r.run(f"{command} --help")[1])
    r.command("prepare --dir prepared")
    r.files("prepared")
    for name in ("default", "containers", "council-of-seven"):
        prepare(r, name, f"--manifest '{REPOSITORY}/configs/{name}.json'")
    prepare(r, "every key", "", NODE | CHAIN | {"council": 1})
    prepare(r, "options over keys", OPTIONS, NODE | CHAIN)
    prepare(r, "containers with shards", "--validators 1 --containers --shards 2")
    prepare(r, "kubernetes", f"{OPTIONS} --kubernetes prepared/objects.yaml --image image:1", NODE | CHAIN)
    prepare(r, "kubernetes shards", "--validators 1 --shards 2 --kubernetes prepared/objects.yaml")
    prepare(r, "named hosts", "", {"council": 1, "rangers": 1, "hosts": {"cn1": "a.test", "rn1": "b.test"}})
    for key, value in (NODE | CHAIN | PREPARED).items():
        prepare(r, f"only {key}", "", {"validators": 1, "rangers": 1, "accounts": 1, key: value})
    resumed(r)
    genesis = {"config": {"chainId": 5}, "gasLimit": "0x989680", "baseFeePerGas": "0x3", "coinbase": DEV0}
    r.write("geth.json", genesis | {"timestamp": "0x6553f100", "alloc": {STRANGER: {"balance": "0x5"}}})
    for name, options in ANVIL_OPTIONS.items():
        earlier = set(r.directory.rglob("network.json"))
        r.variables["port"] = free_port()
        with r.during(f"anvil {name}"), r.process(f"anvil -p $port --config-out {name}.json {options}") as process:
            r.until("anvil", lambda: process.poll() is not None or r.read(f"{name}.json"))
            [record] = set(r.directory.rglob("network.json")) - earlier
            r.files(str(record.parent))
            r.files(f"{name}.json")


def resumed(r: Recorder) -> None:
    with r.during("up with every key"):
        r.up(**NODE, **CHAIN)
        r.files()
    with r.during("up with options"):
        r.up(f"{OPTIONS} --block-time 2s --locked --economy --children --like anvil")
        r.files()
    with r.during("up with few keys"):
        r.up(chainId=31337, gasLimit=30000000, baseFeePerGas="0")
    changes = {
        "keys": ("--manifest next.json", NODE | {"unlockAccounts": False, "pruneHistory": 200, "accounts": 10}),
        "nothing": ("", {}),
        "options": ("--block-time 3s --like anvil --prune-history 300", {}),
        "fewer keys": ("--manifest next.json", {"automine": True}),
    } | {key: ("--manifest next.json", {"automine": True, key: value}) for key, value in CHAIN.items()}
    for name, (options, manifest) in changes.items():
        with r.during(f"up again with {name}"):
            r.run("down")
            r.write("next.json", {"validators": 1, "rangers": 1} | manifest)
            r.command(f"up {options}")
            r.files(only="manifest|config|network")
    r.run("down")


def refused(r: Recorder) -> None:
    small = {"validators": 1, "rangers": 0, "accounts": 1}
    for key, value in (NODE | CHAIN | PREPARED).items():
        tool = {"like": "anvil"} if key in ("slotsPerEpoch", "suggestedTip") else {}
        for label, manifest in mutations({key: value}):
            if manifest.keys() == {key}:
                prepare(r, label, "", small | tool | manifest, only="^(manifest|genesis|cn1/config)")
    others = [{key: value} for key in ("council", "fork", "parentNode", "unknown") for value in (None, 7, [])]
    others += [{key: 0} for key, value in (NODE | CHAIN | PREPARED).items() if type(value) is int]
    others += [{"court": False, "rangersChallenge": True}, {"emptyBlockPeriod": "1ms"}, {"hosts": {"cn9": "a.test"}}]
    for manifest in others:
        prepare(r, str(manifest), "", small | manifest, only="^(manifest|cn1/config)")
    for text in ("", "[]", "{", '{"rangers": 1, "rangers": 2}', '{"rangers": 1, // comment\n}', '{"rangers": 1.0}'):
        (r.directory / "text.json").write_text(text, encoding="utf-8")
        prepare(r, repr(text), "--manifest text.json", only="^manifest")
    prepare(
        r, "for config.json", "", small | NODE | {"limits": {"poolTipMin": 2}, "economy": True, "development": True}
    )
    further = {"announce": "a.test:1", "otherRpc": ["127.0.0.1:1"], "ipc": "a", "clockOffset": 5, "deciders": []}
    # This command reads the files, opens no socket, and then fails because the record is missing.
    check = "apply-recovery --config prepared/cn1/config.json --record missing.json"
    for label, changed in mutations(r.read("prepared/cn1/config.json") | further):
        r.stage = f"config.json {label}"
        r.write("prepared/cn1/config.json", changed)
        errors = r.run(check)[2]
        r.keep("apply-recovery", accepted="missing.json" in errors, message=errors)
    for label, changed in mutations(SCENARIO):
        r.stage = f"scenario {label}"
        r.write("scenario.json", changed)
        outcome(r, "simulate --scenario scenario.json --seed 1 --jobs 1")
