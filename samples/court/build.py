#!/usr/bin/env python3
"""Regenerates the compiled contracts and programs in configs, which the executable embeds.

    python samples/court/build.py [court|bridge|channels|dogecoin|plasma|reserve]

Run it after changing one of their sources. It needs Vyper 0.4.3; the court's files also need clang and wasm-ld.
"""

import argparse
import json
import pathlib
import subprocess
import tempfile
from collections.abc import Callable
from typing import Any

from vyper import compile_code

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
COMPILED = REPOSITORY / "configs/court"
BRIDGE = REPOSITORY / "configs/bridge/contracts.json"
REWARDS = REPOSITORY / "configs/bridge/rewards.json"
CHANNELS = REPOSITORY / "configs/channels/contracts.json"
CHANNEL_FORMATS = dict.fromkeys(["SecretRegistry", "TokenNetwork", "WrappedKLAY"], "bytecode")
DOGECOIN_BRIDGE = REPOSITORY / "configs/dogecoin/contracts.json"
PLASMA = REPOSITORY / "configs/plasma/contracts.json"
RESERVE = REPOSITORY / "configs/reserve/contracts.json"
# The wrapped tokens are deployed as blueprints (ERC-5202), from which the bridge creates one for each token.
BRIDGE_FORMATS = {
    "BridgeDeployer": "bytecode", "TokenBridge": "bytecode", "TwinCollectible": "blueprint_bytecode",
    "TwinToken": "blueprint_bytecode",
}
CLANG = [
    "clang", "--target=wasm32", "-O2", "-mbulk-memory", "-ffreestanding", "-nostdlib", "-Wall", "-Wextra", "-Werror",
    "-Wl,--no-entry,--export=run,--stack-first,--strip-all",
]
# The demo needs a real header where there are no fixtures.
HEADER = (
    "0x03006200f1f6e1ddb572d25473f6d8d2740b08ad5d0f8d285edd24b2b877b4de04b23b037a1ae8d4"
    "d70345c9cea8999d2c2460c48ad373a8218a31cb5b367658e71022e30d3b2956ffff0f1eea660000"
)
HEADER_SOURCE = "Dogecoin header from test/headers/dogeHeaders.txt of dogethereum/dogethereum-contracts at 3b198151 (MIT)"


def market() -> dict[str, Any]:
    source = (REPOSITORY / "contracts/TaskMarket.vy").read_text(encoding="utf-8")
    return compile_code(source, output_formats=["abi", "bytecode"])


def creation_codes(formats: dict[str, str]) -> dict[str, str]:
    """Any change of a contract's code moves it to a new address."""
    sources = {name: (REPOSITORY / f"contracts/{name}.vy").read_text(encoding="utf-8") for name in formats}
    return {name: compile_code(sources[name], output_formats=[form])[form] for name, form in formats.items()}


def bridge() -> dict[str, str]:
    return creation_codes(BRIDGE_FORMATS)


def rewards() -> dict[str, str]:
    """The runtime code of a reward token and its bridge. The chain rules fix their hashes (RewardContracts.swift)."""
    codes = creation_codes(dict.fromkeys(["RewardToken", "TokenBridge"], "bytecode_runtime"))
    # The bridge's three immutables are zero: it has no deployer, and no blueprints with which to wrap other tokens.
    codes["TokenBridge"] += "00" * 3 * 32
    return codes


def channels() -> dict[str, str]:
    return creation_codes(CHANNEL_FORMATS)


def plasma() -> dict[str, str]:
    return creation_codes({"PlasmaCash": "bytecode"})


def reserve() -> dict[str, str]:
    return creation_codes(dict.fromkeys(["BasketToken", "Reserve"], "bytecode"))


def dogecoin_bridge() -> dict[str, str]:
    return creation_codes(dict.fromkeys(["DogeBridge", "DogeBridgeList"], "bytecode"))


def dogecoin() -> dict[str, str]:
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "dogecoin.wasm")
        subprocess.run([*CLANG, "samples/court/dogecoin.c", "-o", file], cwd=REPOSITORY, check=True)
        module = file.read_bytes()
    # Only the same compiler must give the same bytes.
    compiler = subprocess.check_output([CLANG[0], "--version"], text=True).splitlines()[0]
    return {"module": "0x" + module.hex(), "compiler": compiler, "header": HEADER, "source": HEADER_SOURCE}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    makers: dict[pathlib.Path, Callable[[], dict[str, Any]]] = {
        COMPILED / "dogecoin.json": dogecoin, COMPILED / "TaskMarket.json": market, BRIDGE: bridge, CHANNELS: channels,
        PLASMA: plasma, RESERVE: reserve, DOGECOIN_BRIDGE: dogecoin_bridge, REWARDS: rewards}
    parser.add_argument("only", nargs="?", choices=sorted({path.parent.name for path in makers}), help="a directory of configs")
    only = parser.parse_args().only
    for path, make in makers.items():
        if only in (None, path.parent.name):
            path.write_text(json.dumps(make(), indent=1) + "\n", encoding="utf-8")
            print("wrote", path.relative_to(REPOSITORY))


if __name__ == "__main__":
    main()
