"""Checks which network a command selects, and that it leaves a supervisor's processes and files alone."""

import json
import os
import subprocess
import unittest

from support.anvil import expect_no_remains
from support.client import DEADLINE, wait_until
from support.paths import temporary_folder
from support.program import program_path

ONE_NODE = ("--validators", "1", "--rangers", "0")


class Supervision(unittest.TestCase):
    def setUp(self):
        self.home, temporary = temporary_folder(self.addCleanup), temporary_folder(self.addCleanup)
        self.environment = os.environ | {"TMPDIR": str(temporary)}
        self.addCleanup(expect_no_remains, temporary)
        self.addCleanup(self.code, "reset")

    def start(self, *words, **variables):
        process = subprocess.Popen(
            [program_path(), *words],
            cwd=self.home,
            env=self.environment | variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.terminate)
        return process

    def code(self, *words, **variables):
        process = self.start(*words, **variables)
        process.communicate(timeout=DEADLINE)
        return process.returncode

    def anvil(self):
        process = self.start("anvil", "--port", "0", *ONE_NODE)
        return process, "http://" + next(line for line in process.stdout if line.startswith("Listening on")).split()[-1]

    def test_up_in_the_foreground_is_ready_until_a_signal_stops_it(self):
        self.assertEqual(self.code("ready"), 1)
        up = self.start("up", "--foreground", "--json", "--base-port", "0", *ONE_NODE)
        self.assertIn("}\n", up.stdout)
        url = json.loads((self.home / ".testnet/network.json").read_text())["nodes"][0]["rpcUrl"]
        for command, expected in [("stop", 1), ("start", 0)]:
            self.assertEqual(self.code(command, "cn1"), 0)
            self.assertEqual([self.code("ready"), self.code("ready", "--rpc-url", url)], [expected] * 2)
        self.assertEqual(self.code("logs", FIRETOWER_RPC_URL=url), 0)
        _, other = self.anvil()
        for words in ["down", "reset", "up", "stop cn1", "snapshot save one"]:
            self.assertEqual(self.code(*words.split(), FIRETOWER_RPC_URL=other), 1, words)
        self.assertEqual((self.code("ready"), up.poll()), (0, None))
        up.terminate()
        self.assertEqual((up.wait(DEADLINE), self.code("ready")), (0, 1))

    def test_the_files_of_a_node_that_runs_by_hand_are_kept(self):
        self.assertEqual(self.code("up", "--base-port", "0", *ONE_NODE), 0)
        self.assertEqual([self.code("snapshot", "save", "one"), self.code("down")], [0, 0])
        config = self.home / ".testnet/cn1/config.json"
        node, before = self.start("run", "--config", config), config.stat()
        wait_until("the node is ready", lambda: self.code("ready", FIRETOWER_CONFIG=str(config)) == 0)
        for words in ["down", "reset", "reset --force", "up --block-time 3s", "restart cn1", "snapshot restore one"]:
            self.assertEqual(self.code(*words.split()), 1, words)
        self.assertEqual((config.stat().st_ctime_ns, self.code("ready")), (before.st_ctime_ns, 0))
        node.kill()
        node.wait()
        self.assertEqual((self.code("reset", "--snapshots"), list(self.home.iterdir())), (0, []))

    def test_commands_find_the_only_anvil_of_their_directory(self):
        first, _ = self.anvil()
        self.assertEqual([self.code(word) for word in ["down", "reset", "status", "ready"]], [1, 1, 0, 0])
        second, _ = self.anvil()
        self.assertEqual((self.code("status"), list(self.home.iterdir())), (1, []))
        for process, expected in [(first, 0), (second, 1)]:
            process.kill()
            process.wait()
            self.assertEqual(self.code("status"), expected)
