#!/usr/bin/env python3
"""Drops the packets of four validators with nftables, including their DNS queries, in namespaces of its own.

Every node must notice, and blocks must resume afterwards. The times are printed, not asserted.
"""

import argparse
import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from contextlib import closing, suppress
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

BRIDGE = "10.77.0.1"
ADDRESSES = {f"cn{number}": f"10.77.0.1{number}" for number in range(1, 5)}
BASE_PORT = 8545
DEADLINE_SECONDS = 120
ISOLATED = ["unshare", "--map-root-user", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
# Only this script's JSON-RPC requests pass.
DROP = f"""table ip outage {{
    chain input {{
        type filter hook input priority 0; policy drop;
        ip saddr {BRIDGE} ip protocol tcp accept
    }}
}}"""


def run(*command: str | Path) -> None:
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def serve_names(server: socket.socket) -> None:
    """Answers A queries for the nodes' names, and all other queries with no records."""
    while True:
        query, client = server.recvfrom(512)
        question = query[12 : query.index(0, 12) + 5]
        address = ADDRESSES.get(question[1 : 1 + question[0]].decode()) if question[-3] == 1 else None
        record = bytes.fromhex("c00c 0001 0001 00000000 0004") + socket.inet_aton(address) if address else b""
        header = query[:2] + bytes.fromhex(f"8180 0001 {bool(record):04x} 0000 0000")
        server.sendto(header + question + record, client)


def create_namespaces(folder: Path) -> None:
    run("mount", "-t", "tmpfs", "tmpfs", folder)
    (folder / "resolv.conf").write_text(f"nameserver {BRIDGE}\n", encoding="utf-8")
    run("mount", "--bind", folder / "resolv.conf", "/etc/resolv.conf")
    target = Path("/etc/resolv.conf").resolve()
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    if target.is_relative_to("/run"):
        target.parent.mkdir(parents=True, exist_ok=True)
        target.symlink_to(folder / "resolv.conf")
    commands = ["link set lo up", "link add hub up type bridge", f"address add {BRIDGE}/24 dev hub"]
    for name, address in ADDRESSES.items():
        commands += [
            f"netns add {name}",
            f"link add {name} up master hub type veth peer name eth0 netns {name}",
            f"-n {name} address add {address}/24 dev eth0",
            f"-n {name} link set eth0 up",
            f"-n {name} link set lo up",
        ]
    for command in commands:
        run("ip", *command.split())
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind((BRIDGE, 53))
    threading.Thread(target=serve_names, args=[server], daemon=True).start()


def ask(name: str, method: str) -> Any:
    with closing(HTTPConnection(ADDRESSES[name], BASE_PORT, timeout=DEADLINE_SECONDS)) as connection:
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": []})
        connection.request("POST", "/", body, {"content-type": "application/json", "host": "localhost"})
        return json.load(connection.getresponse())["result"]


def numbers(method: str) -> list[int]:
    return [int(ask(name, method), 16) for name in ADDRESSES]


def seconds_until(what: str, condition: Callable[[], bool]) -> float:
    start = time.monotonic()
    while time.monotonic() - start < DEADLINE_SECONDS:
        with suppress(ConnectionRefusedError):
            if condition():
                return time.monotonic() - start
        time.sleep(0.1)
    sys.exit(f"timed out waiting until {what}")


def firewall(rules: str) -> None:
    for name in ADDRESSES:
        run("ip", "netns", "exec", name, "nft", rules)


def start_nodes(folder: Path, programs: list[Path], manifest: dict[str, Any]) -> list[subprocess.Popen[bytes]]:
    """The nodes end with this process, which is the first of its PID namespace."""
    manifest = manifest | {"rangers": 0, "basePort": BASE_PORT, "hosts": {name: name for name in ADDRESSES}}
    (folder / "manifest.json").write_text(json.dumps(manifest), encoding="utf-8")
    run(programs[0], "prepare", "--manifest", folder / "manifest.json", "--dir", folder / "net")
    nodes = []
    for name, program in zip(ADDRESSES, programs, strict=True):
        with (folder / f"{name}.log").open("w") as log:
            config = folder / "net" / name / "config.json"
            settings = json.loads(config.read_text(encoding="utf-8")) | {"rpc": f"{ADDRESSES[name]}:{BASE_PORT}"}
            config.write_text(json.dumps(settings), encoding="utf-8")
            command = ["ip", "netns", "exec", name, str(program), "run", "--config", str(config)]
            nodes.append(subprocess.Popen(command, stdout=log, stderr=log))
    return nodes


def check_outage(seconds: float) -> None:
    seconds_until("all nodes are connected", lambda: min(numbers("net_peerCount")) == len(ADDRESSES) - 1)
    seconds_until("there is a block", lambda: min(numbers("eth_blockNumber")) > 0)
    firewall(DROP)
    noticed = seconds_until("no node has a peer", lambda: max(numbers("net_peerCount")) == 0)
    time.sleep(max(0, seconds - noticed))
    height = max(numbers("eth_blockNumber"))
    firewall("delete table ip outage")
    resumed = seconds_until("every node has a new block", lambda: min(numbers("eth_blockNumber")) > height)
    print(f"outage of {max(seconds, noticed):.0f} s: noticed in {noticed:.1f} s, resumed in {resumed:.1f} s")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", required=True, type=Path)
    parser.add_argument("--outages", nargs="+", type=float, default=[0], help="minimum durations, in seconds")
    arguments = parser.parse_args()
    folder = os.environ.get("DEAD_LINKS_FOLDER")
    if folder is None or os.getpid() != 1:
        with tempfile.TemporaryDirectory(prefix="firetower-test-") as scratch:
            environment = os.environ | {"DEAD_LINKS_FOLDER": scratch}
            sys.exit(subprocess.call([*ISOLATED, sys.executable, *sys.argv], env=environment))
    create_namespaces(Path(folder))
    start_nodes(Path(folder), [arguments.program.resolve()] * len(ADDRESSES), {"blockTime": "1s"})
    for seconds in arguments.outages:
        check_outage(seconds)


if __name__ == "__main__":
    main()
