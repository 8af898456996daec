"""The chains of a combined soak test: how they are started, read and brought back to full strength."""

import json
import pathlib
import time
from types import SimpleNamespace

from console import say
from rpc import Callers, Refused, Silent
from testbed import Testbed, Trouble
from witness import Witness

# The limit of every wait. It is long so that a busy machine causes no false violation.
DEADLINE_SECONDS = 240
POLL_SECONDS = 0.3
READ_SECONDS = 30
CHILDREN = {"child": "shop", "grandchild": "shop/till"}


def poll(condition):
    """Returns the first true result of `condition`, or its false result at the deadline."""
    end = time.monotonic() + DEADLINE_SECONDS
    while not (result := condition()) and time.monotonic() < end:
        time.sleep(POLL_SECONDS)
    return result


def wait_until(condition, describe):
    """Like `poll`, but fails at the deadline. `describe()` then says what has not happened."""
    if result := poll(condition):
        return result
    raise Trouble(f"after {DEADLINE_SECONDS} s, {describe()}")


class Chain(Testbed):
    """One chain of the tree. `child` is its name for `--child`, or None for the root."""

    def __init__(self, node, folder, child, has_economy):
        self.child, self.label, self.has_economy = child, child or "root", has_economy
        self.witness, self.read_callers = Witness(self), Callers(READ_SECONDS)
        # The nodes that the test has killed or paused.
        self.absent = frozenset()
        # See `invariants.ChainState`.
        self.punishable, self.drills = set(), set()
        super().__init__(node, folder, None, None, None)

    def launch(self, node, folder, *_):
        """`start` launches the chain instead, so that a failure leaves the directory for inspection."""
        self.node, self.folder = node, folder

    def start(self, manifest, base_port):
        file = pathlib.Path(self.folder, f"manifest-{self.label.replace('/', '-')}.json")
        file.write_text(json.dumps(manifest, indent=2), encoding="utf-8")
        self.do("up", "--manifest", str(file), "--base-port", str(base_port or 0))
        self.refresh()

    def stop(self):
        if (self.directory / "network.json").exists() and (stopped := self.command("down")).returncode != 0:
            say(f"`down` exited with code {stopped.returncode}: {stopped.stderr.strip()}")

    @property
    def directory(self):
        names = self.child.split("/") if self.child else []
        return pathlib.Path(self.path, *(f"children/{name}" for name in names))

    def command(self, *words, patience=DEADLINE_SECONDS):
        return super().command(*words, *(("--child", self.child) if self.child else ()), patience=patience)

    def do(self, *words, patience=DEADLINE_SECONDS):
        try:
            return super().do(*words, patience=patience)
        except Trouble as trouble:
            raise Trouble(f"{self.label}: {trouble}") from None

    def present(self, role=None):
        return [node for node in self.nodes if node["name"] not in self.absent and role in (None, node["role"])]

    def read_all(self, calls):
        """The results of `calls` from one node. Rangers come first, because they never accept an invalid block."""
        errors = []

        def attempt():
            errors.clear()
            for node in [*self.present("ranger"), *self.present("council")]:
                try:
                    return [self.read_callers(node["rpcUrl"]).ask_all(calls)]
                except (Silent, Refused) as error:
                    errors.append(f"{node['name']}: {error}")
            return None

        return wait_until(attempt, lambda: f"no node of {self.label} answers {calls[0][0]}: {errors}")[0]

    def read(self, *call):
        return self.read_all([call])[0]

    def head(self):
        return int(self.read("eth_blockNumber"), 16)

    def council(self, height=None):
        """The addresses of the validators of a block, by default of the next one."""
        found = self.read("council_members", *([hex(height)] if height else []))
        return {member["address"].lower() for member in found["members"]}

    def validators(self):
        """The names of the nodes that were started as validators, by address."""
        return {node["address"].lower(): node["name"] for node in self.nodes if node["role"] == "council"}

    def has_full_council(self, height=None):
        return self.council(height) == set(self.validators())

    def health(self):
        found = self.command("status", "--check", "--json")
        if not found.stdout:
            raise Trouble(f"{self.label}: `status --check` exited with code {found.returncode}: {found.stderr.strip()}")
        report = json.loads(found.stdout)[0]["health"]
        return SimpleNamespace(
            is_healthy=found.returncode == 0, codes={finding["code"] for finding in report["findings"]},
            text=" ".join([f"{report['summary']}.", *(finding["message"] for finding in report["findings"])]))

    def wait_for_health(self, condition):
        last = None

        def holds():
            nonlocal last
            last = self.health()
            return condition(last)

        wait_until(holds, lambda: f"{self.label} is {last.text}")

    def restore_council(self):
        """Readmits validators that were slashed, and repeats membership changes that a rollback has undone."""
        self.wait_for_health(lambda health: not health.codes & {"proof.unclaimed", "chain.fault", "chain.stalled"})
        council, validators = self.council(), self.validators()
        for address, name in validators.items():
            if address not in council:
                self.do("add", "validator", name)
        for address in sorted(council - set(validators)):
            self.do("remove", address)
        self.refresh()


class Tree:
    """A root chain, and optionally a child and a grandchild."""

    def __init__(self, node, folder, features, chain=Chain):
        names = [None, *(name for feature, name in CHILDREN.items() if feature in features)]
        self.chains = [chain(node, str(folder), name, name is None and "economy" in features) for name in names]
        self.root = self.chains[0]

    def refresh(self):
        for chain in self.chains:
            chain.refresh()

    def neighbors(self, chain):
        place = self.chains.index(chain)
        return self.chains[max(place - 1, 0):place] + self.chains[place + 1:place + 2]

    def descendants(self, chain):
        return self.chains[self.chains.index(chain) + 1:]

    def restore(self):
        """Waits until every chain is healthy and has all its validators in the council."""
        for chain in self.chains:
            chain.restore_council()
        for chain in self.chains:
            chain.settle(blocks=1, patience=DEADLINE_SECONDS)
        for chain in self.chains:
            chain.wait_for_health(lambda health: health.is_healthy)
