#!/usr/bin/env python3
"""What programs can rely on: commands, flags, JSON-RPC methods, contract ABIs, fields of JSON answers.

    surface.py PROGRAM               prints the surface of PROGRAM as JSON
    surface.py PROGRAM OLD.json...   lists what these files have and PROGRAM lacks; exit code 1 if anything
    surface.py PROGRAM Tests/Stores  the same for the surface.json of each release
"""
import json
import re
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any


def flags(command: dict[str, Any], path: str) -> Iterator[str]:
    yield f"command{path}"
    for argument in command.get("arguments", []):
        for name in argument.get("names", []):
            if name["kind"] == "long":
                yield f"flag{path} --{name['name']}"
    for sub in command.get("subcommands", []):
        for name in [sub["commandName"], *sub.get("aliases", [])]:
            yield from flags(sub, f"{path} {name}")


def members(value: Any, path: str) -> Iterator[str]:
    if isinstance(value, list):
        for item in value:
            yield from members(item, path + "[]")
    elif isinstance(value, dict):
        for key, item in value.items():
            if item is not None and not re.fullmatch(r"0x[0-9a-fA-F]+|\d+", key):
                yield f"member {path}.{key}"
                yield from members(item, f"{path}.{key}")


def kind(parameter: dict[str, Any]) -> str:
    inner = ",".join(map(kind, parameter.get("components", [])))
    return parameter["type"].replace("tuple", f"({inner})")


def surface(program: str) -> list[str]:
    def run(*words: str) -> str:
        return subprocess.run([program, *words], check=True, capture_output=True, text=True).stdout

    found = set(flags(json.loads(run("--experimental-dump-help"))["command"], ""))
    with tempfile.TemporaryDirectory() as home:
        folder = home + "/net"
        run("up", "--dir", folder, "--base-port", "0", "--economy", "--council", "1", "--rangers", "1")
        try:
            record = json.loads(Path(folder, "network.json").read_text())
            found |= set(members(record, "network.json"))
            environment = dict(re.findall(r"^(?:export )?(\w+)=['\"]?([^'\"\n]*)", Path(folder, ".env").read_text(), re.M))
            found |= {f"env {name}" for name in environment}

            def call(method: str, *parameters: Any) -> Any:
                body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}).encode()
                request = urllib.request.Request(environment["RPC_URL"], body, {"content-type": "application/json"})
                return json.load(urllib.request.urlopen(request, timeout=20)).get("result")

            found |= {"method " + method["name"] for method in call("rpc.discover")["methods"]}
            for contract in call("council_contracts"):
                for item in contract["abi"]:
                    inputs = ",".join(map(kind, item.get("inputs", [])))
                    outputs = ",".join(map(kind, item.get("outputs", [])))
                    found.add(f"abi {contract['name']} {contract['address']} {item.get('name')}({inputs})({outputs})")
            found |= set(members(call("eth_getBlockByNumber", "0x1", True), "eth_getBlockByNumber"))
            found |= set(members(json.loads(run("status", "--json", "--dir", folder)), "status"))
        finally:
            run("reset", "--dir", folder)
    return sorted(found)


if __name__ == "__main__":
    now = surface(sys.argv[1])
    if len(sys.argv) == 2:
        print(json.dumps(now, indent=0))
        sys.exit()
    files = [file for path in map(Path, sys.argv[2:]) for file in list(path.glob("*/surface.json")) or [path]]
    old = {name for file in files for name in json.loads(file.read_text())}
    gone = sorted(old - set(now))
    print(*gone, f"{len(old) - len(gone)} of {len(old)} kept", sep="\n")
    sys.exit(bool(gone))
