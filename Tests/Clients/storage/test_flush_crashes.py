"""Kills nodes while they flush their state, and fills their disk. Nothing that was confirmed may be lost.

    pytest -s Tests/Clients/storage/test_flush_crashes.py [--kills N] [--seed N]

Every kind of crash happens once, and then at random until N kills have left an unfinished flush in the database.
The seed repeats the workload, but not the moments of the kills.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import http.client
import os
import random
import shutil
import signal
import sqlite3
import subprocess
import sys
import threading
import time
import unittest
from collections.abc import Callable
from pathlib import Path

import pytest

from storage.state_model import MANIFEST, StateModel, opened
from support import disk
from support.client import DEADLINE, Client, wait_until
from support.network import Network, verdict

POLL_SECONDS = 0.001
# About how long a node takes to start and to execute its unflushed blocks again.
START_SECONDS = 0.5
# A node's state lags by at most so many blocks.
FLUSH_BLOCKS = 64
# A test fails if it sees no flush in so many blocks, or misses so many flushes in a row.
BLOCKS_MAX, MISSES_MAX = 10 * FLUSH_BLOCKS, 12
KEPT_BLOCKS = 128
# Nodes keep the state of these in addition.
INTERNAL_BLOCKS = 256
HITS = "kills that hit a flush"
OPTIONS = argparse.Namespace(kills=0, seed=random.randrange(1 << 32))


@pytest.fixture(scope="module", autouse=True)
def read_options(option) -> None:
    OPTIONS.kills, OPTIONS.seed = option("kills", OPTIONS.kills), option("seed", OPTIONS.seed)


def is_flushing(store: sqlite3.Connection) -> bool:
    return bool(store.execute("SELECT 1 FROM meta WHERE key = 'flush_height'").fetchall())


def follow_flush(store: sqlite3.Connection, commits: int) -> int:
    """Waits for so many commits, or for the end of the flush. Returns the number of commits seen."""
    versions, end = set(store.execute("PRAGMA data_version")), time.monotonic() + DEADLINE
    while len(versions) <= commits and is_flushing(store):
        if time.monotonic() > end:
            raise AssertionError(f"a flush has not ended within {DEADLINE} s")
        time.sleep(POLL_SECONDS)
        versions.update(store.execute("PRAGMA data_version"))
    return len(versions) - 1


def has_exited(pid: int) -> bool:
    """A zombie with the flag `l` still has threads, and so its file locks."""
    state = subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], capture_output=True, text=True, check=False).stdout.strip()
    return not state or (state[0] == "Z" and "l" not in state)


class WithWorkload(unittest.TestCase):
    def begin(self, **manifest: int) -> None:
        self.network = self.enterContext(Network(council=1, **MANIFEST, **manifest))
        self.dice = random.Random(f"{OPTIONS.seed} {self.id()}")
        self.rpc, self.model = Client(self.network.url), StateModel(self.dice)
        self.kept = manifest.get("pruneHistory", sys.maxsize)
        self.send()
        # The lowest height whose state must be available.
        self.oldest = self.head

    @property
    def head(self) -> int:
        return self.rpc.head("number")

    def pid(self, name: str) -> int:
        return int((self.network.folder / name / "pid").read_text("utf-8").split()[0])

    def kill(self, name: str) -> None:
        pid = self.pid(name)
        os.kill(pid, signal.SIGKILL)
        wait_until(f"{name} exits", lambda: has_exited(pid))

    def is_flushing(self, name: str = "cn1") -> bool:
        with opened(self.network.folder / name) as store:
            return is_flushing(store)

    def send(self) -> None:
        self.model.send(self.rpc)

    def send_until(self, condition: Callable[[], bool]) -> None:
        for _ in range(BLOCKS_MAX):
            self.send()
            if condition():
                return
        self.fail(f"no flush was seen in {BLOCKS_MAX} blocks")

    def finish_flushes(self) -> None:
        """An interrupted flush resumes with the next block at the latest."""
        self.send()
        wait_until("the flushes end", lambda: not any(map(self.is_flushing, self.network.nodes)))

    def recent_height(self) -> int:
        """A height with state: before, within or after the last flush."""
        head = self.head
        self.oldest = max(self.oldest, head - self.kept)
        return self.dice.randint(max(self.oldest, head - FLUSH_BLOCKS), head)

    def check(self, name: str = "cn1", receipts: int = FLUSH_BLOCKS) -> None:
        node = self.network.nodes[name]
        rpc, head = Client(node.url), self.head
        self.model.check_transactions(rpc, receipts)
        written, root = self.model.check_tables(self.network.folder / name)
        self.assertEqual(rpc("eth_getBlockByNumber", hex(written), False)["stateRoot"], root)
        for height in (head, self.recent_height(), self.dice.randint(self.oldest, head)):
            self.model.check_height(node, height)

    def restart(self, name: str = "cn1") -> None:
        self.network.run("start", name)
        if self.model.unconfirmed:
            self.send()
        self.assertEqual(self.network.wait(), {})
        self.check(name)

    def check_at_end(self) -> None:
        self.send()
        self.assertEqual(self.network.wait(), {})
        for name in self.network.nodes:
            self.check(name, receipts=sys.maxsize)
        self.assertEqual(self.network.faults(), [])
        head = self.rpc("eth_getBlockByNumber", "latest", False)
        self.network.run("down")
        for name in self.network.nodes:
            self.assertEqual(self.model.check_tables(self.network.folder / name), (int(head["number"], 16), head["stateRoot"]))
            with opened(self.network.folder / name) as store:
                # SQLite 3.40 reports NULL values that are not there in `votes`, whose key columns are not the first.
                for (table,) in store.execute("SELECT name FROM sqlite_schema WHERE type = 'table' AND name != 'votes'"):
                    self.assertEqual(store.execute(f"PRAGMA integrity_check({table})").fetchall(), [("ok",)], table)


class Kills(WithWorkload):
    def setUp(self) -> None:
        self.counts = collections.Counter[str]()
        # An estimate of the commits in one flush, so that the kills spread over all of it.
        self.flush_commits = 8

    def count_kill(self, name: str) -> bool:
        is_hit = self.is_flushing(name)
        self.counts.update({"kills": 1, HITS: int(is_hit)})
        return is_hit

    def aim(self, name: str, commits: int, firing: threading.Event, cancelled: threading.Event) -> None:
        with opened(self.network.folder / name) as store:
            while not is_flushing(store):
                if cancelled.wait(POLL_SECONDS):
                    return
            seen = follow_flush(store, commits)
            self.flush_commits = self.flush_commits + 2 if is_flushing(store) else seen
        firing.set()
        self.kill(name)

    def crash(self, name: str = "cn1") -> None:
        """Kills the node under load, and leaves it stopped with an unfinished flush."""
        for _ in range(MISSES_MAX):
            is_resumed = self.is_flushing(name)
            firing, cancelled = threading.Event(), threading.Event()
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                killer = pool.submit(self.aim, name, self.dice.randint(0, self.flush_commits) + is_resumed, firing, cancelled)
                try:
                    self.send_until(killer.done)
                except (OSError, http.client.HTTPException):
                    if name != "cn1" or not firing.is_set():
                        raise
                finally:
                    cancelled.set()
                killer.result()
            if self.count_kill(name):
                self.counts["hits of a resumed flush"] += is_resumed
                self.model.check_tables(self.network.folder / name)
                return
            self.restart(name)
        self.fail(f"{MISSES_MAX} kills in a row missed the flush")

    def roll_back(self, height: int) -> None:
        if height < self.head:
            self.network.run("rollback", height)
        self.model.discard_above(height)

    def kill_any_node(self) -> None:
        name = self.dice.choice(list(self.network.nodes))
        self.crash(name)
        self.restart(name)

    def kill_again_during_the_restart(self) -> None:
        self.crash()
        with self.network.start("run", "--config", self.network.folder / "cn1/config.json") as node:
            time.sleep(self.dice.uniform(0, START_SECONDS))
            node.kill()
        self.assertEqual(node.returncode, -signal.SIGKILL)
        # This is not counted as a hit, because the unfinished flush is that of the kill before.
        self.counts["kills"] += 1
        self.network.run("start", "cn1")
        self.crash()
        self.restart()

    def kill_then_revert(self) -> None:
        self.send()
        height, snapshot = self.head, self.rpc("evm_snapshot")
        self.kill_any_node()
        self.assertIs(self.rpc("evm_revert", snapshot), True)
        self.model.discard_above(height)
        self.oldest = min(self.oldest, height)
        self.check()
        # Discarding the snapshot's block lets pruning continue.
        self.roll_back(max(self.oldest, height - 1))

    def roll_back_during_a_flush_then_kill(self) -> None:
        self.send_until(self.is_flushing)
        height = self.recent_height()
        self.rpc("anvil_rollback", self.head - height)
        self.model.discard_above(height)
        self.kill_any_node()

    def kill_during_a_rollback(self) -> None:
        self.send_until(self.is_flushing)
        head, height = self.head, self.recent_height()
        with concurrent.futures.ThreadPoolExecutor(1) as pool, opened(self.network.folder / "cn1") as store:
            rollback = pool.submit(self.rpc, "anvil_rollback", head - height)
            follow_flush(store, self.dice.randint(1, 1 + 2 * self.flush_commits))
            self.kill("cn1")
        self.count_kill("cn1")
        self.network.run("start", "cn1")
        self.assertEqual(self.network.wait(), {})
        self.assertIn(self.head, (head, height) if rollback.exception() else (height,))
        self.model.discard_above(self.head)
        self.check()

    def roll_back_while_the_ranger_is_dead(self) -> None:
        self.crash("rn1")
        self.roll_back(self.recent_height())
        self.restart("rn1")

    def restore(self, head: int, oldest: int) -> None:
        self.network.run("snapshot", "restore", "saved")
        shutil.rmtree(self.network.folder / "snapshots/saved")
        self.model.discard_above(head)
        self.model.unconfirmed, self.oldest = None, oldest
        self.assertEqual(self.network.wait(), {})
        for name in self.network.nodes:
            self.check(name)

    def save_during_a_flush_then_kill_and_restore(self) -> None:
        self.send_until(self.is_flushing)
        self.network.run("snapshot", "save", "saved")
        head, oldest = self.head, self.oldest
        self.crash()
        self.restore(head, oldest)

    def save_and_restore_a_dead_ranger(self) -> None:
        self.crash("rn1")
        self.network.run("snapshot", "save", "saved")
        self.restore(self.head, self.oldest)

    def run_crashes(self, hits: int, first: list[Callable[[], None]]) -> None:
        common = [
            self.kill_any_node, self.kill_again_during_the_restart, self.kill_then_revert, self.kill_during_a_rollback,
            self.roll_back_during_a_flush_then_kill, self.save_during_a_flush_then_kill_and_restore]
        kinds = list(dict.fromkeys(common + first))
        try:
            while first or self.counts[HITS] < hits:
                kind = first.pop(0) if first else self.dice.choice(kinds)
                kind()
                if not first and self.dice.getrandbits(1):
                    self.finish_flushes()
                self.counts[kind.__name__.replace("_", " ")] += 1
            self.check_at_end()
        except Exception:
            for log in self.network.folder.glob("*/log"):
                print(*log.read_text("utf-8").splitlines()[-12:], sep="\n")
            raise
        finally:
            print(f"seed {OPTIONS.seed}", *(f"{label}: {count}" for label, count in self.counts.items()), sep="; ", flush=True)

    def test_a_validator_and_a_ranger_with_all_history(self) -> None:
        self.begin(rangers=1)
        self.run_crashes(OPTIONS.kills // 2, [self.roll_back_while_the_ranger_is_dead, self.save_and_restore_a_dead_ranger])

    def test_a_validator_that_prunes(self) -> None:
        self.begin(rangers=0, pruneHistory=KEPT_BLOCKS)
        first = self.head
        while self.head < first + KEPT_BLOCKS + INTERNAL_BLOCKS:
            self.rpc("anvil_mine", FLUSH_BLOCKS)
        self.run_crashes(OPTIONS.kills - OPTIONS.kills // 2, [
            self.kill_again_during_the_restart, self.roll_back_during_a_flush_then_kill, self.kill_during_a_rollback,
            self.save_during_a_flush_then_kill_and_restore, self.kill_then_revert])
        with opened(self.network.folder / "cn1") as store:
            self.assertGreater(store.execute("SELECT min(height) FROM storage_history").fetchone()[0], first, "nothing was pruned")


class Journal(WithWorkload):
    def test_a_crash_right_after_a_rollback_brings_back_no_transaction(self) -> None:
        self.begin(rangers=0)
        self.send()
        height, data = self.head - 1, self.network.folder / "cn1/data"
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            with contextlib.closing(sqlite3.connect(data / "chain.sqlite")) as store:
                store.execute("BEGIN IMMEDIATE")
                rollback = pool.submit(Client(self.network.url), "anvil_rollback", 1)
                wait_until("the rollback waits for the lock", lambda: "another program" in (data.parent / "log").read_text("utf-8"))
                # A crash at the rollback's commit would leave this.
                journal = (data / "transactions.log").read_bytes()
            rollback.result()
        self.kill("cn1")
        (data / "transactions.log").write_bytes(journal)
        self.model.discard_above(height)
        self.restart()
        self.check_at_end()


class FullDisk(WithWorkload):
    def problems(self) -> set[str]:
        return verdict(self.rpc("council_nodeHealth"))[1]

    def fail_a_flush(self, filler: Path) -> None:
        """No block is under way when the disk fills up, so the write that fails is one of state."""
        for _ in range(MISSES_MAX):
            self.send_until(self.is_flushing)
            os.kill(self.pid("cn1"), signal.SIGSTOP)
            try:
                disk.fill(filler)
            finally:
                os.kill(self.pid("cn1"), signal.SIGCONT)
            wait_until("the flush fails or ends", lambda: self.problems() or not self.is_flushing())
            if self.is_flushing():
                return
            filler.unlink()
            wait_until("the node is healthy", lambda: not self.problems())
        self.fail(f"{MISSES_MAX} flushes needed no space")

    def run_in_mount_namespace(self) -> None:
        """Runs this test in another pytest, whose mounts end with it."""
        prefix = disk.namespace_command() or self.skipTest("this machine does not allow mounting a file system")
        test = "::".join([__file__, *self.id().split(".")[-2:]])
        subprocess.run([*prefix, sys.executable, "-m", "pytest", "-qs", test, f"--seed={OPTIONS.seed}"], check=True)

    def test_a_failed_flush_shows_in_health_and_loses_nothing(self) -> None:
        if not disk.can_mount():
            self.run_in_mount_namespace()
            return
        self.begin(rangers=0)
        data = self.network.folder / "cn1/data"
        self.network.run("down")
        self.enterContext(disk.small_disk(data))
        self.addCleanup(self.network.run, "down")
        self.network.run("up")
        for is_killed in (True, False):
            self.fail_a_flush(data / "filler")
            self.assertIn("node.halted cn1", self.network.health()[1])
            self.assertRegex(self.network.run("status", check=False), "full|space")
            self.check()
            if is_killed:
                self.kill("cn1")
            (data / "filler").unlink()
            if is_killed:
                self.restart()
            wait_until("the node is healthy", lambda: not self.problems())
            self.finish_flushes()
        self.check_at_end()
