"""Tests what keeps a network cheap to run: log rotation, and temporary networks without disk syncs."""

import json
import os
import re
import subprocess
import unittest
from pathlib import Path
from unittest import mock

from support.anvil import start_anvil
from support.client import DEADLINE, Client
from support.constants import STRANGER
from support.network import Network
from support.program import program_path

LIMIT = 4096


class Logs(unittest.TestCase):
    def test_a_log_is_bounded_and_a_follower_misses_no_line(self):
        self.enterContext(mock.patch.dict(os.environ, FIRETOWER_LOG_BYTES=str(LIMIT)))
        network = self.enterContext(Network(council=1, rangers=0))
        [node] = network.clients
        follower = self.enterContext(network.start("logs", "cn1", "--follow", "--lines", 1))
        self.addCleanup(follower.kill)
        follower.stdout.readline()
        for _ in range(150):
            node("evm_mine")
            sealed = next(found for line in follower.stdout if (found := re.search(r"sealed (\d+)", line)))
            self.assertEqual(int(sealed[1]), node.head("number"))
        sizes = {path.name: path.stat().st_size for path in (network.folder / "cn1").glob("log*")}
        self.assertEqual(sorted(sizes), ["log", "log.1"])
        self.assertLessEqual(max(sizes.values()), LIMIT)
        self.assertEqual(len(network.run("logs", "cn1", "--lines", 25).splitlines()), 25)
        self.assertEqual(network.json("restart", "cn1")["state"], "running")

    def test_a_bad_limit_is_refused(self):
        network = self.enterContext(Network(council=1, rangers=0))
        network.run("stop", "cn1")
        with mock.patch.dict(os.environ, FIRETOWER_LOG_BYTES="16 MB"):
            self.assertEqual(network.exit_code("start", "cn1"), 1)


@unittest.skipUnless(Path("/proc").is_dir(), "reads the environment of other processes")
class Syncs(unittest.TestCase):
    @staticmethod
    def exempt_directory(node_folder):
        pid = (node_folder / "pid").read_text("utf-8").split()[0]
        variables = dict(entry.split("=", 1) for entry in Path(f"/proc/{pid}/environ").read_text("utf-8").split("\0") if entry)
        return variables.get("FIRETOWER_TEMPORARY_DIRECTORY")

    def test_a_network_that_stays_is_synced(self):
        self.assertIsNone(self.exempt_directory(self.enterContext(Network(council=1, rangers=0)).folder / "cn1"))

    def test_a_temporary_network_survives_kills_without_syncs(self):
        _, rpc, temporary = start_anvil(self.addCleanup, "--port", "0", "--rangers", "1")
        [folder] = temporary.glob("firetower-*")
        self.assertEqual(self.exempt_directory(folder / "cn2"), str(folder))
        nodes = [Client(node["rpcUrl"]) for node in json.loads((folder / "network.json").read_text("utf-8"))["nodes"]]
        for count, name in enumerate(["cn2", "cn3", "cn1"], start=1):
            snapshot = rpc("evm_snapshot")
            rpc.pay(value="0x100")
            self.assertIs(rpc("evm_revert", snapshot), True)
            rpc.pay()
            for verb in ("kill", "start"):
                subprocess.run([program_path(), verb, name, "--dir", folder], capture_output=True, timeout=DEADLINE, check=True)
            self.assertEqual({node("eth_getBalance", STRANGER, "latest") for node in nodes}, {hex(count)})
        self.assertEqual([fault for node in nodes for fault in node("ranger_getFaults")], [])
