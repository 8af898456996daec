"""Puts files of the user into every directory of a network, and runs each command that deletes or replaces something."""

import contextlib
import os
import shutil
import signal
import unittest
from pathlib import Path

from safety.workspace import ANVIL, CHILD, Workspace, client, edit_json, mode, nodes, processes_below
from support.client import DEADLINE, mined, wait_until
from support.constants import STRANGER
from support.paths import REPOSITORY

MARKER = ".firetower-kept"
FILES = ["notes.txt", "chain.sqlite.bak", "drafts/log"]
LOOK_ALIKES = ["rn2/key", "rn2/log", "rn2/config.json", "rn2/data/chain.sqlite", "channel-ideas/log", "manifest.json.orig", ".git/HEAD"]
# The user's directories get no further files, and .replacement is wholly Firetower's.
NOT_WALKED = {"drafts", "rn2", "channel-ideas", ".git", "cn1-backup", ".replacement"}
KILL_POINTS = 4


def state_of(path):
    if path.is_symlink():
        return os.readlink(path)
    return (mode(path), path.read_bytes()) if path.is_file() else None


class WithForeignFiles(Workspace):
    def setUp(self):
        super().setUp()
        self.foreign = {}
        self.put(self.outside / "linked/log")

    def put(self, path, content=None):
        """Each file has another content, so that none can take the place of another."""
        if not os.path.lexists(path):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(f"{path}\n".encode() if content is None else content)
            self.foreign[path] = state_of(path)

    def plant(self, top=None):
        for parent, directories, _ in os.walk(top or self.folder):
            folder = Path(parent)
            # Shards have a ranger of their own with that name.
            directories[:] = [name for name in directories if name not in NOT_WALKED or (name == "rn2" and "shard" in folder.name)]
            for name in FILES:
                self.put(folder / name)
            for name, target in {"file-link": "linked/log", "directory-link": "linked"}.items():
                if not os.path.lexists(folder / name):
                    (folder / name).symlink_to(self.outside / target)
                    self.foreign[folder / name] = state_of(folder / name)

    def plant_look_alikes(self):
        for name in LOOK_ALIKES:
            self.put(self.folder / name)
        for path in (self.folder / "cn1").rglob("*"):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                self.put(self.folder / "cn1-backup" / path.relative_to(self.folder / "cn1"), path.read_bytes())

    def verify(self, action):
        lost = [str(path.relative_to(self.root)) for path, state in self.foreign.items() if state_of(path) != state]
        self.assertEqual(lost[:12], [], f"{action} has deleted or changed {len(lost)} foreign files")

    def steps(self, *lines):
        """Each command finds foreign files in all directories, including those that the previous one has created."""
        for line in lines:
            self.plant()
            outcome = self.command(line)
            self.verify(f"`{line}`")
        return outcome

    def call(self, method, *parameters):
        self.plant()
        result = client(self.folder)(method, *parameters)
        self.verify(method)
        return result

    def pay(self):
        rpc = client(self.folder)
        mined(rpc, rpc.pay())
        self.command("wait")

    def balance(self, name="cn1"):
        return int(client(self.folder, name)("eth_getBalance", STRANGER, "latest"), 16)

    def expect_only_foreign_files(self, folder):
        found = {Path(parent, name) for parent, _, names in os.walk(folder) for name in names if name != MARKER}
        self.assertEqual(sorted(str(path.relative_to(folder)) for path in found - self.foreign.keys()), [])
        self.assertEqual(processes_below(folder), [])

    def finish(self):
        self.steps("reset --force --snapshots")
        self.expect_only_foreign_files(self.folder)


class Features(WithForeignFiles):
    def test_nodes(self):
        self.up()
        self.pay()
        self.plant_look_alikes()
        self.steps("delay all 1ms", "down", "up", "restart rn1", "resync rn1", "resync cn1")
        self.assertEqual((self.balance(), self.balance("rn1")), (1, 1))
        self.steps("add ranger", "remove rn1", "add validator", "remove cn2", "add ranger")
        self.assertEqual(len(nodes(self.folder)), 3)
        self.finish()

    def test_snapshots_and_recovery(self):
        self.up()
        self.pay()
        self.plant_look_alikes()
        self.steps("snapshot save one", "snapshot save two", "inject hidden-mint --level S --wait 30s", "recover --keep-validators")
        self.pay()
        self.steps("snapshot restore one")
        self.assertEqual(self.balance(), 1)
        self.assertTrue((self.folder / "replaced-faults").is_dir())
        self.steps("rollback 0", "add ranger", "snapshot restore two", "snapshot delete two")
        self.assertEqual([snapshot["name"] for snapshot in self.json("snapshot list")], ["one"])
        # These names are taken, so a refusal is correct too.
        for line in ("snapshot save one", "snapshot save two", "snapshot save drafts", "snapshot delete drafts"):
            self.attempt(line)
            self.verify(f"`{line}`")
        self.finish()

    def test_loads_and_resets(self):
        self.up(like="anvil")
        self.plant_look_alikes()
        self.pay()
        dump = self.call("anvil_dumpState")
        self.call("anvil_impersonateAccount", STRANGER)
        self.call("anvil_reset")
        before = self.call("evm_snapshot")
        self.call("anvil_loadState", dump)
        self.assertEqual((self.balance(), (self.folder / "earlier-chains").is_dir()), (1, True))
        self.assertEqual((self.call("evm_revert", before), self.balance()), (True, 0))
        self.call("evm_snapshot")
        self.call("anvil_loadState", dump)
        self.call("anvil_reset")
        self.assertEqual(self.balance(), 0)
        self.steps("down", "up")
        self.finish()

    def test_a_fork(self):
        origin = self.start(ANVIL).listening()
        origin("anvil_mine", "0x3")
        self.up(f"--fork-url {origin.url} --no-storage-caching", like="anvil")
        self.call("anvil_reset", {"forking": {"jsonRpcUrl": origin.url, "blockNumber": 1}})
        self.steps("snapshot save one", "resync rn1")
        self.call("anvil_reset")
        self.steps("snapshot restore one")
        self.finish()

    def test_child_chains(self):
        self.up(automine=None, blockTime="100ms")
        self.steps(f"up --child shop {CHILD}", f"up --child shop/till {CHILD}", "snapshot save one", "resync rn1 --child shop")
        self.steps("reset --child shop/till --force", "snapshot restore one", "reset --child shop --force")
        self.expect_only_foreign_files(self.folder / "children/shop")
        self.steps(f"up --child shop {CHILD} --chain-id 4242", "down", "up")
        self.finish()

    def test_services(self):
        self.up(automine=None, blockTime="100ms")
        self.plant_look_alikes()
        self.steps("channel up --empty", "plasma up", "snapshot save one", "channel add alice", "channel add bob", "plasma add carol")
        self.steps("channel open alice bob 1", "channel close alice bob", "channel kill bob", "channel start bob", "plasma kill bob")
        self.steps("plasma start bob", "channel down", "plasma down", "channel up", "plasma up", "snapshot restore one")
        self.attempt("channel add ideas")
        self.verify("`channel add ideas`")
        self.finish()

    def test_shards(self):
        self.up(shards=2, automine=None, blockTime="1s")
        self.steps("snapshot save one", "shards kill-router", "up", "shards balancer off", "snapshot restore one")
        self.finish()


class WithoutForeignFiles(Features):
    """The converse: `reset` knows all that the same commands have created."""

    def put(self, path, content=None):
        pass

    def plant(self, top=None):
        pass

    def expect_only_foreign_files(self, folder):
        self.assertFalse(folder.exists(), [path.name for path in folder.rglob("*")])

    # The tours of test_secrets.py end with the same check.
    test_nodes = test_snapshots_and_recovery = test_child_chains = test_services = test_shards = None


class Reset(WithForeignFiles):
    def test_it_names_what_it_keeps_and_the_directory_stays_usable(self):
        self.up()
        self.pay()
        self.command("snapshot save one")
        self.put(self.folder / "notes.txt")
        self.assertEqual({name.rstrip("/") for name in self.json("reset")["kept"]}, {"notes.txt", "snapshots"})
        self.assertTrue((self.folder / MARKER).is_file())
        self.assertEqual([snapshot["name"] for snapshot in self.json("snapshot list")], ["one"])
        self.steps("snapshot restore one --base-port 0")
        self.assertEqual(self.balance(), 1)
        self.steps("reset", f"up --base-port 0 {self.manifest()}")
        self.assertEqual(self.balance(), 0)
        self.steps("snapshot restore one --base-port 0")
        self.assertEqual(self.balance(), 1)
        self.finish()

    def test_it_removes_a_directory_that_has_nothing_else(self):
        self.up()
        self.command("snapshot save one")
        self.command("reset")
        self.assertEqual((self.json("reset --snapshots")["kept"], self.folder.exists()), ([], False))

    def test_up_refuses_a_file_of_the_user_with_a_listed_name(self):
        self.up()
        self.steps("reset")
        for name in (".env", "genesis.json", "cn1/key"):
            self.put(self.folder / name)
            self.command(f"up --base-port 0 {self.manifest()}", 1)
            self.verify("`up`")
            self.attempt("reset")
            self.verify("`reset` without a network")
            (self.folder / name).unlink()
            del self.foreign[self.folder / name]

    def test_the_lines_of_the_user_stay_in_gitignore(self):
        self.up()
        ignore = self.folder / ".gitignore"
        ignore.write_text(f"/build\n{ignore.read_text()}*.tmp\n")
        self.put(self.folder / "notes.txt")
        self.assertEqual(self.unignored() - {ignore}, {self.folder / "notes.txt"})
        self.command("reset")
        self.assertEqual(ignore.read_text().split(), ["/build", "*.tmp"])
        self.up()
        self.assertLessEqual(self.unignored(), {ignore, self.folder / "notes.txt", self.folder / MARKER})
        self.command("reset")
        self.assertEqual(ignore.read_text().split(), ["/build", "*.tmp"])

    def test_add_skips_the_name_of_a_foreign_directory(self):
        self.up()
        self.plant_look_alikes()
        self.steps("add ranger")
        self.assertEqual(list(nodes(self.folder)), ["cn1", "rn1", "rn3"])

    def test_a_data_directory_outside_the_network(self):
        self.up()
        self.pay()
        self.command("stop rn1")
        data = (self.folder / "rn1/data").rename(self.outside / "disk")
        edit_json(self.folder / "rn1/config.json", data=str(data))
        self.command("start rn1")
        self.plant(data)
        self.steps("resync rn1")
        self.assertEqual(self.balance("rn1"), 1)
        self.steps("snapshot save one", "snapshot restore one", "remove rn1")
        self.finish()


class TemporaryNetworks(WithForeignFiles):
    def pid_files(self):
        return {*self.temporary.glob("*/cn1/pid"), *self.project.glob("measured/cn1/pid")}

    def interrupt(self, line, number=signal.SIGTERM, **options):
        """Waits until the command has started its first node, and then for its end after the signal, if any."""
        before, running = self.pid_files(), self.start(line, **options)
        wait_until("a node runs", lambda: running.has_ended() or self.pid_files() - before)
        self.assertFalse(running.has_ended(), running.outcome().text)
        [pid_file] = self.pid_files() - before
        self.plant(pid_file.parent.parent)
        if number:
            running.process.send_signal(number)
        running.process.wait(5 * DEADLINE)
        wait_until("the network has stopped", lambda: not processes_below(self.root))
        self.verify(f"`{line}`")

    def test_the_end_of_each_command(self):
        scenarios = self.project / "scenarios"
        self.put(scenarios / "kill.json", self.command("example kill").output.encode())
        self.put(scenarios / "notes.txt")
        for line in (ANVIL, "run-scenario scenarios/kill.json", "lab --scenarios scenarios", "demo consensus",
                     "chaos --up '--validators 1 --rangers 0' -- sleep 60"):
            with self.subTest(line):
                self.interrupt(line)

    @unittest.skipUnless(os.environ.get("FIRETOWER_FULL_SEARCH"), "a whole benchmark runs only with `scripts/test all`")
    def test_the_end_of_bench(self):
        self.interrupt("bench --dir measured --base-port 0 --duration 1s --probes 1", None)

    def test_the_watchdog_of_anvil(self):
        anvil = self.start(ANVIL)
        anvil.listening()
        [folder] = self.temporary.glob("firetower-*")
        self.plant(folder)
        anvil.finish(signal.SIGKILL)
        wait_until("the watchdog has ended", lambda: not processes_below(self.root))
        self.verify("the watchdog")
        self.expect_only_foreign_files(folder)

    def test_a_directory_of_the_user(self):
        self.up()
        self.pay()
        self.command("snapshot save one")
        (mine := self.project / "mine").mkdir()
        self.plant(mine)
        follow = f"follow {client(self.folder).url} --genesis .testnet/genesis.json --until 1 --listen none --dir mine"
        for line, code in {"bench --dir mine": 1, "up --dir mine --base-port 0": 1, "prepare --dir mine": 1, "reset --dir mine": 1,
                           "snapshot restore one --to mine": 1, "example dogecoin --output mine": 0, follow: 0}.items():
            self.assertEqual(min(self.attempt(line).code, 1), code, line)
            self.verify(f"`{line}`")


class Interruptions(WithForeignFiles):
    """Kills a command before some of its renames and removals, and repeats it. `scripts/test all` tries each of them."""

    def setUp(self):
        super().setUp()
        self.trap = self.preload(REPOSITORY / "Tests/Clients/replacing/trap.c") | {"TRAP": str(self.outside)}
        self.up()
        self.pay()
        self.command("snapshot save one")
        self.pay()
        self.command("down")
        self.plant_look_alikes()
        self.plant()
        self.pristine, self.planted = shutil.copytree(self.folder, self.outside / "pristine", symlinks=True), dict(self.foreign)

    def run_trapped(self, line, point):
        """Returns the exit code, and the number of calls that the command has made."""
        self.kill_nodes()
        shutil.rmtree(self.folder, ignore_errors=True)
        shutil.copytree(self.pristine, self.folder, symlinks=True)
        self.foreign = dict(self.planted)
        if line.endswith("rn1"):
            self.command("up")
        (self.outside / "calls").write_text("")
        (self.outside / "order").write_text(f"{line.removeprefix('snapshot ').split()[0]} {point} before")
        outcome = self.attempt(line, **self.trap)
        self.verify(f"`{line}`")
        return outcome.code, len((self.outside / "calls").read_text().splitlines())

    def interrupt(self, line, check):
        code, count = self.run_trapped(line, 0)
        self.assertEqual((code, count > 0), (0, True))
        sample = {1 + (count - 1) * index // KILL_POINTS for index in range(KILL_POINTS + 1)}
        codes = []
        for point in range(1, count + 1) if os.environ.get("FIRETOWER_FULL_SEARCH") else sorted(sample):
            with self.subTest(point=point, of=count):
                codes.append(self.run_trapped(line, point)[0])
                # The command fails if the first attempt has already done its work.
                self.attempt(line)
                self.verify(f"the second `{line}`")
                check()
                self.finish()
        self.assertIn(-signal.SIGKILL, codes)

    def test_reset(self):
        self.interrupt("reset --snapshots", lambda: self.expect_only_foreign_files(self.folder))

    def test_resync(self):
        self.interrupt("resync rn1", lambda: self.assertEqual(self.balance("rn1"), 2))

    def test_remove(self):
        self.interrupt("remove rn1", lambda: self.assertEqual((list(nodes(self.folder)), self.balance()), (["cn1"], 2)))

    def test_snapshot_restore(self):
        self.interrupt("snapshot restore one", lambda: self.assertEqual((self.balance(), self.balance("rn1")), (1, 1)))

    def test_snapshot_delete(self):
        def check():
            self.assertEqual(self.json("snapshot list"), [])
            self.expect_only_foreign_files(self.folder / "snapshots")

        self.interrupt("snapshot delete one", check)
