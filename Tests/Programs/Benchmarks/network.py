"""A test network of its own for each benchmark, and JSON-RPC without a library."""

import json
import pathlib
import random
import shutil
import subprocess
import tempfile
import urllib.request


class Failure(Exception):
    """Something did not work; nothing was measured."""


class Unsupported(Failure):
    """The program lacks a command, an option or a method, as an earlier build may."""


def random_base_port():
    return 20_000 + random.randrange(600) * 16


class Network:
    """Processes in a temporary folder: a council of four and two rangers unless told otherwise.

    `folder` and `base_port` name other places than those that chance finds, `settings` are further words of `up`.
    """

    def __init__(self, node, block_time="1s", council=4, rangers=2, folder=None, base_port=None, settings=()):
        self.node = node
        self.folder = folder or tempfile.mkdtemp(prefix="firetower-bench-")
        for _ in range(1 if base_port else 5):
            base = base_port or random_base_port()
            found = self.command(
                "up", "--base-port", str(base), "--block-time", block_time, "--validators", str(council), "--rangers",
                str(rangers), *settings)
            if found.returncode == 0:
                break
            self.reset()
        else:
            shutil.rmtree(self.folder, ignore_errors=True)
            raise Failure(f"the network did not come up: {found.stderr}{found.stdout}")
        self.record = json.loads(pathlib.Path(self.path, "network.json").read_text(encoding="utf-8"))

    @property
    def path(self):
        return f"{self.folder}/net"

    def command(self, *words):
        """Runs a command on this network; returns the finished process."""
        command = [self.node, words[0], "--dir", self.path, *words[1:]]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def json(self, *words):
        """Runs a command of the program on this network; returns its JSON."""
        done = subprocess.run([self.node, *words, "--json", "--dir", self.path], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Failure(f"{' '.join(words)}: {done.stderr}")
        return json.loads(done.stdout)

    def url(self, name):
        return next(node["rpcUrl"] for node in self.record["nodes"] if node["name"] == name)

    def pid(self, name):
        return int(pathlib.Path(self.path, name, "pid").read_text(encoding="utf-8").split()[0])

    def reset(self):
        if pathlib.Path(self.path).exists():
            self.command("reset")

    def remove(self):
        self.reset()
        shutil.rmtree(self.folder, ignore_errors=True)


def ask(url, method, *parameters):
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}).encode()
    request = urllib.request.Request(url, body, {"content-type": "application/json"})
    with urllib.request.urlopen(request, timeout=30) as answer:
        found = json.load(answer)
    if "result" not in found:
        raise Failure(f"{method}: {found.get('error')}")
    return found["result"]
