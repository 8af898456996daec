"""A network with many accounts, and the two rows of storage.py that need one.

One validator creates the accounts alone. The other four nodes get copies of its store, instead of executing its blocks.
"""

import contextlib
import itertools
import json
import os
import pathlib
import shutil
import sqlite3
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from cheats import Client
from network import Failure, random_base_port
from usage import cpu_seconds, profiled, sampling

PAYER = "0x" + "c7" * 20
# Sends 1 peb to the address keccak256(i), for each i from the first word of the calldata up to the second.
# These are the addresses of `load --recipients`.
PAYER_CODE = "0x5f355b805f525f5f5f5f600160205f205ff150600101806020351160025700"
PAYMENTS_PER_BLOCK = 5_000
PAYMENTS_GAS = 200_000_000
# The gas limit must not be what limits the rate.
LOAD_MANIFEST = {"gasLimit": 600_000_000, "logLevel": "warning", "allowFaultInjection": False}
# Osaka would limit the gas of a transaction.
MANIFEST = LOAD_MANIFEST | {
    "council": 1, "rangers": 4, "hardfork": "prague", "alloc": {PAYER: {"balance": hex(10**18), "code": PAYER_CODE}}}
# A start may include a migration.
START_SECONDS = 900
HEAD_POLL_SECONDS = 0.025
LOAD_SHARE = 0.7


def words(*numbers: int) -> str:
    return "0x" + "".join(f"{number:064x}" for number in numbers)


class StoredNetwork:
    """A network's directory, and the program that runs it."""

    def __init__(self, program: str, folder: pathlib.Path) -> None:
        self.program, self.folder = program, folder

    def run(self, *arguments: object) -> None:
        command = [self.program, *map(str, arguments), "--dir", self.folder]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Failure(f"{arguments[0]}: {done.stdout}{done.stderr}")

    @contextlib.contextmanager
    def running(self, manifest: dict[str, Any] | None = None, *options: str) -> Iterator[int]:
        """Creates the network if there is a manifest. Yields the process id of cn1."""
        file = self.folder.with_suffix(".json")
        try:
            if manifest:
                file.write_text(json.dumps(manifest))
                self.run("up", "--manifest", file, "--base-port", 0, *options)
            else:
                self.run("up", "--base-port", random_base_port(), *options)
            yield self.pid("cn1")
        finally:
            file.unlink(missing_ok=True)
            if (self.folder / "network.json").exists():
                self.run("down")

    @property
    def settings(self) -> dict[str, Any]:
        return json.loads((self.folder / "cn1/config.json").read_text())

    def pid(self, name: str) -> int:
        return int((self.folder / name / "pid").read_text().split()[0])

    def client(self) -> Client:
        return Client(f"http://{self.settings['rpc']}")

    @contextlib.contextmanager
    def alone(self) -> Iterator[subprocess.Popen[bytes]]:
        """Runs cn1 without a block time, as a child process, whose CPU time can still be read after its exit."""
        file, log = self.folder / "cn1/alone.json", self.folder / "cn1/log"
        file.write_text(json.dumps(self.settings | {"blockTime": "0s", "emptyBlockPeriod": "3600s"}))
        command = [self.program, "run", "--config", file]
        with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as node:
            try:
                self.client().wait_for_start(node, START_SECONDS)
                yield node
            except (Failure, ConnectionError) as error:
                raise Failure(f"{error}\n{log.read_text()}") from error
            finally:
                node.terminate()
        with contextlib.closing(sqlite3.connect(f"file:{self.folder}/cn1/data/chain.sqlite?mode=ro", uri=True)) as store:
            [(lag,)] = store.execute("SELECT (SELECT max(height) FROM blocks) - value FROM meta WHERE key = 'state_height'")
        if lag or node.returncode:
            raise Failure(f"the node exited with code {node.returncode}, and the state of {lag} blocks is not written")

    def pay(self, accounts: int, payments: int) -> None:
        """A contract pays one account after another, so that signatures play no part."""
        rpc = self.client()
        call = {"from": rpc("eth_accounts")[0], "to": PAYER, "gas": hex(PAYMENTS_GAS)}
        for done in range(0, payments, PAYMENTS_PER_BLOCK):
            rpc.transact(call | {"data": words(done % accounts, done % accounts + PAYMENTS_PER_BLOCK)}, poll_seconds=0.05)

    def load(self, generator: str, rate: float, seconds: int, *options: str) -> float:
        """Returns the transfers per second. A rate of 0 is the maximum. Falling short of a rate is a result."""
        command = [generator, "load", "--json", "--dir", self.folder, "--tps", str(rate), "--duration", f"{seconds}s"]
        done = subprocess.run([*command, *options], capture_output=True, text=True, check=False)
        report = json.loads(done.stdout or "{}")
        if not report.get("included") or report["failed"]:
            raise Failure(f"load: {done.stdout}{done.stderr}")
        if done.returncode != 0:
            print(f"  the load fell short: {report}")
        return report["perSecond"]

    def share_chain(self) -> None:
        """Gives the stopped rangers copies of cn1's store."""
        for data in self.folder.glob("rn*/data"):
            for file in data.glob("*.sqlite*"):
                file.unlink()
            for file in self.folder.glob("cn1/data/*.sqlite*"):
                shutil.copy(file, data)
        os.sync()

    def copy(self, folder: pathlib.Path, program: str) -> "StoredNetwork":
        shutil.copytree(self.folder, folder)
        # Otherwise the kernel would write the copy during the measurement.
        os.sync()
        return StoredNetwork(program, folder)


def build(program: str, parent: pathlib.Path, accounts: int) -> StoredNetwork:
    """Reuses the network of an earlier run, if `parent` has a complete one."""
    folder = parent / f"accounts-{accounts}"
    if not folder.exists():
        network = StoredNetwork(program, parent / f"incomplete-{os.getpid()}")
        parent.mkdir(parents=True, exist_ok=True)
        with network.running(MANIFEST):
            pass
        with network.alone() as node, profiled(f"creating {accounts:,} accounts", node.pid):
            network.pay(accounts, accounts)
        network.folder.rename(folder)
    return StoredNetwork(program, folder)


def migrate(network: StoredNetwork) -> None:
    start = time.monotonic()
    with network.alone() as node:
        print(f"  first start, with any migration: {time.monotonic() - start:.1f} s; {cpu_seconds(node.pid):.1f} CPU seconds")


def change_cost(network: StoredNetwork, accounts: int, changes: int) -> float:
    """CPU seconds for each change. All state is on disk at the start and at the end, so no writing escapes."""
    with network.alone() as node:
        before = cpu_seconds(node.pid)
        with profiled(f"{changes:,} changes", node.pid):
            network.pay(accounts, changes)
        with profiled("final flush", node.pid):
            node.terminate()
            os.waitid(os.P_PID, node.pid, os.WEXITED | os.WNOWAIT)
        return (cpu_seconds(node.pid) - before) / changes


def watch_load(network: StoredNetwork, generator: str, rate: float, seconds: int, accounts: int) -> tuple[float, float, int]:
    """Returns the transfers per second, the longest time that cn1 reported the same head, and the round changes."""
    rpc = network.client()
    first_seen: dict[int, float] = {}

    def look() -> None:
        first_seen.setdefault(int(rpc("eth_blockNumber"), 16), time.monotonic())

    with sampling(look, HEAD_POLL_SECONDS):
        reached = network.load(generator, rate, seconds, "--recipients", str(accounts))
    gap = max(later - earlier for earlier, later in itertools.pairwise([*first_seen.values(), time.monotonic()]))
    heights = range(min(first_seen) + 1, max(first_seen) + 1)
    return reached, gap, sum(int(rpc("council_certificate", hex(height))["round"], 16) for height in heights)


def block_gaps(network: StoredNetwork, generator: str, accounts: int, seconds: int) -> dict[str, float]:
    network.share_chain()
    with network.running() as pid:
        for name in ("rn1", "rn2", "rn3"):
            network.run("add", "validator", name)
        with profiled("cn1 at the maximum rate", pid):
            maximum, gap_at_maximum, rounds_at_maximum = watch_load(network, generator, 0, seconds, accounts)
    # The second load pays the same accounts, which must not be cached.
    with network.running() as pid, profiled(f"cn1 at {LOAD_SHARE:.0%} of it", pid):
        rate, gap, rounds = watch_load(network, generator, LOAD_SHARE * maximum, seconds, accounts)
    return {
        f"longest gap, {accounts:,} accounts, {LOAD_SHARE:.0%} load, s": gap, "  round changes": rounds, "  transfers/s": rate,
        "  longest gap at the maximum rate, s": gap_at_maximum, "  round changes at the maximum rate": rounds_at_maximum,
        "  maximum rate, transfers/s": maximum}
