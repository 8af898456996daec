"""The network that is tried: commands of the launcher with a deadline, and waiting until all nodes are well."""

import json
import os
import pathlib
import signal
import subprocess
import threading
import time

from network import Network
from rpc import Callers, Refused, Silent

# A command that takes longer hangs: `up` and `start` give up by themselves a minute after the last progress.
COMMAND_SECONDS = 180
# Nodes have this long to agree again. Whoever sent what no honest node sends is shut out for a minute.
WELL_SECONDS = 100
# One question; a node that is paused never answers.
ANSWER_SECONDS = 5


class Trouble(Exception):
    """The network did not do what it was asked to do."""


class Testbed(Network):
    """A network in a folder that may outlive it."""

    __test__ = False  # its name looks like that of a test

    def __init__(self, node, folder, base_port, manifest, shape, *settings):
        self.ask = Callers(ANSWER_SECONDS)
        self.record_lock = threading.Lock()
        # The longest that each command took, in seconds.
        self.longest = {}
        self.launch(node, folder, base_port, manifest, shape, *settings)

    def launch(self, node, folder, base_port, manifest, shape, *settings):
        try:
            super().__init__(
                node, shape.block_time, shape.council, shape.rangers, folder, base_port, ("--manifest", str(manifest), *settings))
        except BaseException:
            self.folder = folder
            self.reset()
            raise

    def selection(self, words):
        """The options by which a command finds the network, and its working directory."""
        return ["--dir", self.path], None

    def command(self, *words, patience=COMMAND_SECONDS):
        """As in `Network`, but it ends: at a deadline, and by the signal that ends this script."""
        options, directory = self.selection(words)
        command = [os.path.abspath(self.node), *words, *options]
        begin = time.monotonic()
        # In a session of its own: Ctrl-C shall reach this script, which then puts everything in order.
        process = subprocess.Popen(
            command, cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, start_new_session=True)
        try:
            output, errors = process.communicate(timeout=patience)
        except subprocess.TimeoutExpired:
            end(process)
            return subprocess.CompletedProcess(command, -1, "", f"timed out after {patience} s")
        except BaseException:
            end(process)
            raise
        finally:
            self.longest[words[0]] = max(self.longest.get(words[0], 0), time.monotonic() - begin)
        return subprocess.CompletedProcess(command, process.returncode, output, errors)

    def do(self, *words, patience=COMMAND_SECONDS):
        """A command that has to succeed; returns what it printed."""
        found = self.command(*words, patience=patience)
        if found.returncode != 0:
            said = " ".join((found.stderr.strip() or found.stdout.strip()).split())
            raise Trouble(f"`{' '.join(words)}` exited with code {found.returncode}: {said[-600:]}")
        return found.stdout

    @property
    def directory(self):
        """The directory of `network.json` and of the nodes."""
        return pathlib.Path(self.path)

    def refresh(self):
        """Learns which nodes there are now."""
        record = json.loads((self.directory / "network.json").read_text(encoding="utf-8"))
        with self.record_lock:
            self.record = record

    @property
    def nodes(self):
        with self.record_lock:
            return list(self.record["nodes"])

    def names(self, role=None):
        return [node["name"] for node in self.nodes if role in (None, node["role"])]

    @property
    def id(self):
        return self.record["chainId"]

    def name(self, address):
        return next((node["name"] for node in self.nodes if node["address"] == address), address)

    def heads(self):
        """Height and hash of each node's last block; None where it does not answer."""
        found = {}
        for node in self.nodes:
            try:
                block = self.ask(node["rpcUrl"]).ask("eth_getBlockByNumber", "latest", False)
                found[node["name"]] = (int(block["number"], 16), block["hash"]) if block else (None, "no latest block")
            except (Silent, Refused) as error:
                found[node["name"]] = None, str(error)
        return found

    def settle(self, blocks=2, patience=WELL_SECONDS):
        """Waits until all nodes have `blocks` more than the highest has now; returns after how many seconds."""
        begin, wanted = time.monotonic(), None
        while True:
            heads = self.heads()
            heights = [height for height, _ in heads.values()]
            if wanted is None and any(height is not None for height in heights):
                wanted = max(height for height in heights if height is not None) + blocks
            if wanted is not None and all(height is not None and height >= wanted for height in heights):
                return time.monotonic() - begin
            if time.monotonic() - begin > patience:
                behind = {name: height or text for name, (height, text) in heads.items()}
                status = self.command("status").stdout.strip().splitlines()
                raise Trouble(f"not every node has block {wanted} after {patience} s: {behind}; {' '.join(status[-3:])}")
            time.sleep(0.1)

    def mend(self):
        """Undoes whatever an accident that went wrong may have left. `up` starts all that do not run."""
        for node in self.nodes:
            # Without a process there is nothing to resume, and that is no trouble here.
            self.command("resume", node["name"])
        self.command("inject", "--cancel")
        self.do("up")
        self.do("heal")
        self.refresh()


def end(process):
    """Lets a command put its things in order, and ends it if it does not."""
    for number, patience in ((signal.SIGINT, 20), (signal.SIGKILL, 5)):
        try:
            os.kill(process.pid, number)
            process.communicate(timeout=patience)
            return
        except (ProcessLookupError, subprocess.TimeoutExpired):
            continue
