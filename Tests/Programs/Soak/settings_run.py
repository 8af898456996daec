"""A walk over the commands on a network with given settings.

There is no background load, because its blocks would hide a command that waits for one. With manual mining, the walk mines
only what health asks for, so a wait of which health says nothing ends in a timeout.
"""

import concurrent.futures
import functools
import json
import os
import pathlib
import re
import shlex
import subprocess

import settings
import verdict
from accidents import plan
from commands import COMMANDS, PAYMENT, SETUP
from remote_chain import RemoteChain
from rpc import Callers
from support.court_programs import ECHO
from testbed import Trouble, end
from tree import DEADLINE_SECONDS, POLL_SECONDS, Chain, Tree, wait_until
from walk import Walk

# An account that only the origin of a fork or the state file has.
INHERITED = {"fork": "0x" + "f0" * 20, "state-file": "0x" + "5f" * 20}
# Each check reads only the latest sidecars, because a blob is 256 KB of JSON.
SIDECARS_CHECKED = 4


class SettingsRun(Walk):
    operations = COMMANDS

    def __init__(self, options, seed, features, folder, tally):
        super().__init__(options, seed, features, tally)
        chain = functools.partial(RemoteChain, self) if options.by_url else Chain
        self.folder, self.tree, self.callers = folder, Tree(options.node, folder, features, chain), Callers(DEADLINE_SECONDS)
        self.root, self.origin, self.anvil = self.tree.root, None, None
        # What each recipient must have, and the names of the validators that were told to misbehave.
        self.balances, self.culprits = {INHERITED[name]: PAYMENT for name in INHERITED if name in features}, set()
        # The sidecar of the payment to each recipient.
        self.sidecars = {}
        os.environ["FIRETOWER_CACHE"] = str(folder / "cache")

    def steps(self):
        return plan(self.seed, self.kinds)

    def note(self, *words):
        with open(self.folder / "commands.txt", "a", encoding="utf-8") as file:
            print(shlex.join(map(str, words)), file=file)

    def start(self):
        (self.folder / "echo.wasm").write_bytes(ECHO)
        if "fork" in self.features:
            (self.folder / "origin").mkdir()
            self.origin = Chain(self.options.node, str(self.folder / "origin"), None, False)
            self.origin.start({"council": 1, "rangers": 0, "automine": True, "alloc": {INHERITED["fork"]: str(PAYMENT)}}, None)
            self.origin.do("mine", "3")
        if "state-file" in self.features:
            account = {"nonce": 0, "balance": hex(PAYMENT), "code": "0x", "storage": {}}
            (self.folder / "state.json").write_text(json.dumps({"accounts": {INHERITED["state-file"]: account}}), encoding="utf-8")
            self.start_anvil()
        else:
            self.note("firetower", "up", "--manifest", "manifest-root.json")
            self.root.start(settings.manifest(self.features, self.options.block_time, self.origin_url), self.options.base_port)
        for name in self.features:
            for line in SETUP.get(name, ()):
                self.do(*line.split())
        self.tree.refresh()

    @property
    def origin_url(self):
        return self.origin and self.origin.url("cn1")

    def start_anvil(self):
        words = ["anvil", "--port", "0", "--state", "state.json", *settings.anvil_options(self.features, self.origin_url)]
        self.note("firetower", *words)
        log, link = self.folder / "anvil.log", pathlib.Path(self.root.path)
        with open(log, "w", encoding="utf-8") as file:
            self.anvil = subprocess.Popen(
                [os.path.abspath(self.options.node), *words], cwd=self.folder, stdout=file, stderr=file, start_new_session=True,
                env=os.environ | {"TMPDIR": str(self.folder.resolve())})
        wait_until(lambda: self.anvil.poll() is not None or "Listening on" in log.read_text("utf-8"), lambda: "anvil is not listening")
        if self.anvil.poll() is not None:
            raise Trouble(f"`anvil` exited with code {self.anvil.returncode}: {log.read_text('utf-8')}")
        link.unlink(missing_ok=True)
        link.symlink_to(next(self.folder.glob("firetower-*/network.json")).parent.name)
        self.root.refresh()

    def finish(self):
        if self.anvil:
            self.kind = "loading the state file"
            end(self.anvil)
            # A state file has no sidecars.
            self.sidecars.clear()
            self.start_anvil()
            self.check()

    def stop(self):
        if self.anvil and self.anvil.poll() is None:
            end(self.anvil)
        for chain in filter(None, (self.root, self.origin)):
            chain.stop()

    def ask(self, node, method, *parameters):
        self.note("#", node["name"], method, *(json.dumps(one)[:200] for one in parameters))
        return self.callers(node["rpcUrl"]).ask(method, *parameters)

    def do(self, *words):
        """Runs a command that must succeed, and returns its output."""
        self.note("firetower", *words)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            command = pool.submit(self.root.do, *map(str, words))
            while concurrent.futures.wait([command], POLL_SECONDS).not_done:
                if "manual" in self.features and words[0] not in ("down", "rollback", "recover", "wait", "status", "mine"):
                    self.follow_advice()
            return command.result()

    def follow_advice(self):
        """Mines the blocks that health asks for. Returns whether it has asked."""
        statuses = [json.loads(chain.command("status", "--json").stdout or "[]") for chain in self.tree.chains]
        findings = [one for status in statuses if status for one in status[0]["health"]["findings"] if one["code"] == "mining.blocksNeeded"]
        if counts := [int(re.search(r"mine (\d+)", finding["advice"])[1]) for finding in findings]:
            self.note("firetower", "mine", min(counts))
            # A fault or a restart may interrupt it. Whatever waits for the blocks has a deadline.
            self.root.command("mine", str(min(counts)))
        return bool(counts)

    def wait_until(self, condition, failure):
        """For what only agents or pending transactions wait for."""
        def attempt():
            return condition() or ("timed" not in self.features and self.follow_advice() and condition())

        return wait_until(attempt, lambda: f"{failure}; the network is {self.root.health().text}")

    def check(self):
        root = self.root
        if "economy" in self.features and self.kind in ("proposal", "conduct", "recover"):
            self.wait_until(lambda: "proof.unclaimed" not in root.health().codes, "a proof is not claimed")
        for address in sorted(root.validators().keys() - root.council()):
            self.do("add", "validator", root.validators()[address])
        height = json.loads(self.do("wait", "--json"))["position"]["height"]
        calls = [("eth_getBlockByNumber", height, False), ("ranger_getFaults",), *(("eth_getBalance", one, "latest") for one in self.balances)]
        hashes, accused, wrong = set(), set(), []
        for node in root.nodes:
            block, faults, *balances = self.callers(node["rpcUrl"]).ask_all(calls)
            hashes.add(block["hash"])
            accused |= {root.validators().get(address.lower()) for fault in faults for address in fault["guilty"]}
            wrong += [f"{one} has {int(found, 16)} on {node['name']}" for (one, due), found in zip(self.balances.items(), balances) if int(found, 16) != due]
        honest, health = accused - self.culprits - {None}, root.health()
        self.laws = [
            verdict.Law("all nodes have the same block", len(hashes) == 1, f"block {int(height, 16)}: {', '.join(hashes)}"),
            verdict.Law("exactly the confirmed payments are there", not wrong, f"{len(self.balances)} accounts", tuple(wrong[:5])),
            verdict.Law("no honest validator is accused", not honest, ", ".join(honest) or "none"),
            verdict.Law("the network is healthy", health.is_healthy, health.text)]
        if self.sidecars:
            self.laws.append(self.check_blobs())
        self.tally.checks += 1

    def check_blobs(self):
        due = {
            sidecar.hashes[-1]: sidecar.blobs[-1] if self.balances[recipient] else None
            for recipient, sidecar in list(self.sidecars.items())[-SIDECARS_CHECKED:]}
        wrong = [
            f"{name} is {'missing or wrong' if blob else 'still there'} on {node['name']}"
            for node in self.root.nodes for name, blob in due.items()
            if self.callers(node["rpcUrl"]).ask("anvil_getBlobByHash", name) != blob]
        return verdict.Law("all nodes serve exactly the confirmed blobs", not wrong, f"{len(due)} blobs", tuple(wrong[:5]))


class RefusedRun(SettingsRun):
    """A configuration with one of `settings.CONFLICTS`."""

    def run(self, end):
        words = [settings.CONFLICTS[pair] for pair in settings.pairs(self.features) & settings.CONFLICTS.keys()]
        try:
            self.start()
            reason = ""
        except Trouble as trouble:
            reason = str(trouble).partition("exited with code")[2]
        return [verdict.Law("the settings are refused with the reason", any(word in reason for word in words), reason or "accepted")]
