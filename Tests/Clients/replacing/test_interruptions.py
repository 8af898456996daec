"""Kills a load, a reset, a revert and a restore before and after each rename and removal, and fails each as a full disk does.

An undisturbed run under trap.c finds those points, so new ones are covered. `scripts/test all` tries every point, and
other runs a sample that includes the commit.
"""

import contextlib
import http.client
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from support.client import Client, mined, wait_until
from support.constants import MNEMONIC, STRANGER
from support.network import Network

OLD_TOKEN, TOKEN = "the-token-that-has-leaked", "the-token-that-replaces-it"
SAMPLE_SIZE = 3
ACTIONS = ("before", "after", "full")


def contents(directory):
    return {path.relative_to(directory): path.read_bytes() for path in directory.rglob("*") if path.is_file()}


def chosen_points(count, commit):
    points = range(1, count + 1)
    if os.environ.get("FIRETOWER_FULL_SEARCH"):
        return points
    return sorted({commit - 2, commit, *points[count // (2 * SAMPLE_SIZE) :: count // SAMPLE_SIZE]})


def processes_in(directory):
    listing = subprocess.check_output(["ps", "-Aww", "-o", "pid=", "-o", "args="], text=True, errors="replace")
    return [int(line.split()[0]) for line in listing.splitlines() if f"{directory}/" in line]


@unittest.skipUnless(sys.platform == "linux", "the trap needs LD_PRELOAD and /proc")
class Interruptions(unittest.TestCase):
    def setUp(self):
        self.trap = Path(self.enterContext(tempfile.TemporaryDirectory()))
        library = self.trap / "trap.so"
        subprocess.run(["gcc", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("trap.c"), "-ldl"], check=True)
        self.enterContext(mock.patch.dict(os.environ, LD_PRELOAD=str(library), TRAP=str(self.trap), FIRETOWER_CACHE=str(self.trap)))

    def start(self, **manifest):
        self.network = self.enterContext(Network(mnemonic=MNEMONIC, **manifest))
        self.rpc = Client(self.network.url, TOKEN)

    def pay(self, peb):
        mined(self.rpc, self.rpc.pay(value=hex(peb)))

    def kill_all(self):
        for process in processes_in(self.network.folder):
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)
        wait_until("all processes have ended", lambda: not processes_in(self.network.folder))

    def attempt(self, order, operation):
        """Runs the operation on the pristine network, and returns its error and the calls that it has made."""
        self.kill_all()
        shutil.rmtree(self.network.folder)
        shutil.copytree(self.pristine, self.network.folder)
        (self.trap / "calls").write_text("")
        if self.actor != "restore":
            self.network.run("up")
        (self.trap / "order").write_text(f"{self.actor} {order}")
        error = operation()
        (self.trap / "order").unlink()
        return error, [line.strip() for line in (self.trap / "calls").read_text().splitlines()]

    def outcome(self):
        """Starts the network, checks all that holds for either chain, and returns the balance that tells them apart."""
        self.network.run("up")
        blocks = self.network.everywhere("eth_getBlockByNumber", "0x0", False)
        self.assertEqual(len(blocks), 1, blocks)
        [balance] = self.network.everywhere("eth_getBalance", STRANGER, "latest")
        # A validator that has lost its votes would now sign a height again.
        self.pay(0)
        self.assertEqual(self.network.wait(), {})
        self.assertEqual(self.network.faults(), [])
        self.assertEqual(contents(self.network.folder / "snapshots"), contents(self.pristine / "snapshots"))
        self.assertFalse((self.network.folder / ".replacement").exists())
        for record in self.network.folder.glob("**/network.json"):
            for node in json.loads(record.read_text())["nodes"]:
                answers = {one: Client(node["rpcUrl"], one).answer("testnet_callOff") for one in (None, OLD_TOKEN, TOKEN)}
                accepted = [token for token, answer in answers.items() if "result" in answer]
                self.assertEqual(accepted, [TOKEN], record)
        return int(json.loads(balance), 16)

    def interrupt(self, actor, operation, old, new, check=lambda: None):
        """`actor` is in the command line of the process that moves the files. `old` and `new` are results of `outcome`."""
        self.actor, self.pristine = actor, self.network.directory / "pristine"
        self.network.run("down")
        shutil.copytree(self.network.folder, self.pristine)
        error, calls = self.attempt("0 before", operation)
        self.assertEqual((error, self.outcome()), (None, new))
        [commit] = [number for number, call in enumerate(calls, 1) if call.startswith("rename") and call.endswith("/journal.json")]
        points = chosen_points(len(calls), commit)
        print(f"{len(points)} of {len(calls)} points; the commit is point {commit}", flush=True)
        for number in points:
            for action in ACTIONS:
                with self.subTest(number=number, action=action, call=calls[number - 1]):
                    self.check_point(number, action, operation, (old, new), check)
        self.network.run("snapshot", "restore", "kept")
        self.assertEqual(self.outcome(), 1)

    def check_point(self, number, action, operation, outcomes, check):
        error, calls = self.attempt(f"{number} {action}", operation)
        # Temporary files of SQLite make the numbers vary a little, so the calls of this run decide.
        done = calls[: number - (action != "after")]
        is_committed = any(call.startswith("rename") and call.endswith("/journal.json") for call in done)
        if action == "after":
            self.kill_all()
        if action == "full" and error is None:
            # Only a file that is of no further use could not be deleted.
            is_committed = True
        elif action == "full" and not is_committed:
            # SQLite does not pass on why it could not delete its journal.
            self.assertRegex(error, "No space left on device|disk I/O error")
        self.assertEqual(self.outcome(), outcomes[is_committed], error)
        check()

    def call(self, method, *parameters):
        def operation():
            try:
                return self.rpc.answer(method, *parameters).get("error", {}).get("message")
            except (OSError, http.client.HTTPException) as error:
                return repr(error)

        return operation


class Genesis(Interruptions):
    def setUp(self):
        super().setUp()
        self.other = Client(self.enterContext(Network(like="anvil", validators=1, rangers=0)).url)
        self.other("anvil_mine", 100)
        mined(self.other, self.other.pay(value="0x64"))
        self.start(like="anvil", validators=2, rangers=1, rpcToken=TOKEN)
        self.pay(1)
        self.network.run("snapshot", "save", "kept")
        self.pay(2)
        self.snapshot = self.rpc("evm_snapshot")
        self.load = self.call("anvil_loadState", self.other("anvil_dumpState"))

    def test_a_load(self):
        self.interrupt("cn1/config.json", self.load, old=3, new=100)

    def test_a_reset_to_another_fork(self):
        self.interrupt("cn1/config.json", self.call("anvil_reset", {"forking": {"jsonRpcUrl": self.other.url}}), old=3, new=100)

    def test_a_revert_to_the_chain_before_a_load(self):
        self.assertIsNone(self.load())
        self.interrupt("cn1/config.json", self.call("evm_revert", self.snapshot), old=100, new=3)


class Restore(Interruptions):
    def test_with_a_child_chain_channels_and_a_changed_token(self):
        self.start(validators=1, rangers=1, blockTime="100ms", rpcToken=OLD_TOKEN)
        self.network.run("up", "--child", "shop", "--validators", 1, "--rangers", 1, "--block-time", "100ms", "--base-port", 0)
        self.network.run("channel", "up")
        mined(self.rpc, Client(self.network.url, OLD_TOKEN).pay(value="0x1"))
        self.network.run("snapshot", "save", "kept")
        self.network.run("down")
        self.network.manifest["rpcToken"] = TOKEN
        self.network.prepare_directory()
        self.network.run("up", "--manifest", "manifest.json")
        self.pay(2)
        self.network.run("channel", "pay", "alice", "bob", 1)
        paid = self.channels()

        def restore():
            process = self.network.start("snapshot", "restore", "kept")
            errors = process.communicate()[1]
            return f"{process.returncode}: {errors}" if process.returncode else None

        def check_channels():
            self.assertEqual(self.channels() == paid, self.rpc("eth_getBalance", STRANGER, "latest") == "0x3")

        self.interrupt("restore", restore, old=3, new=1, check=check_channels)

    def channels(self):
        return {node["name"]: [one["net"] for one in node["status"]["channels"]] for node in self.network.json("channel", "status")}
