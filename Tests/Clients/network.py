"""A network for one test. By default it mines on request, so that nothing happens unless the test causes it."""

import argparse
import json
import pathlib
import subprocess
import sys
import unittest

from anvil import DEADLINE, Client, temporary_folder

ON_REQUEST = ("--like", "anvil", "--validators", "4", "--rangers", "1")


class Network:
    program = None

    def __init__(self, add_cleanup, *options):
        self.folder = temporary_folder(add_cleanup) / "net"
        add_cleanup(self.command, "reset", "--force")
        self.succeed("up", "--base-port", "0", *(options or ON_REQUEST))

    def command(self, *words):
        return subprocess.run([self.program, *words, "--dir", self.folder], capture_output=True, text=True, timeout=2 * DEADLINE)

    def succeed(self, *words):
        done = self.command(*words)
        if done.returncode != 0:
            raise AssertionError(f"{words}: {done.stdout}{done.stderr}")
        return done.stdout

    def wait(self):
        """Passes the barrier, and returns why each absent participant has not."""
        return {entry["name"]: entry["reason"] for entry in json.loads(self.succeed("wait", "--json"))["absent"]}

    @property
    def nodes(self):
        return [Client(node["rpcUrl"]) for node in json.loads((self.folder / "network.json").read_text("utf-8"))["nodes"]]

    def everywhere(self, method, *parameters):
        """The distinct answers of all nodes."""
        return {json.dumps(node(method, *parameters)) for node in self.nodes}

    def faults(self):
        return [fault for node in self.nodes for fault in node("ranger_getFaults")]


def main(description):
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", required=True, type=pathlib.Path)
    arguments, tests = parser.parse_known_args()
    Network.program = arguments.program.resolve()
    unittest.main(argv=[sys.argv[0], *tests])
