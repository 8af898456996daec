"""A network for one test. Without a `blockTime` it mines on request, so that nothing happens unless the test causes it."""

import json
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from support.client import DEADLINE, Client
from support.lazy_nodes import LazyNode, expect
from support.paths import STORES
from support.program import program_path

# For tests that need blocks to come by the clock.
REAL_TIME = {"blockTime": "500ms"}


def verdict(report):
    """The status of a health report, and the code and subject of each problem."""
    problems = [finding for finding in report["findings"] if finding["severity"] != "notice"]
    return report["status"], {f"{finding['code']} {finding['subject']}" for finding in problems}


def mark_as_version_1(folder):
    """Gives a directory the record that releases up to 0.4.0 wrote."""
    record = json.loads((folder / "network.json").read_text(encoding="utf-8"))
    del record["release"]
    (folder / "network.json").write_text(json.dumps(record | {"version": 1}), encoding="utf-8")


class Network:
    """A network in a temporary directory, on free ports."""

    def __init__(self, program=None, up_options=(), **manifest):
        self.program, self.up_options = Path(program or program_path()).resolve(), up_options
        self.manifest = manifest if manifest.keys() & {"blockTime", "like"} else {"automine": True} | manifest

    def __enter__(self):
        self.scratch = tempfile.TemporaryDirectory(prefix="firetower-test-")
        self.directory = Path(self.scratch.name)
        self.folder = self.directory / ".testnet"
        try:
            self.prepare_directory()
            self.run("up", "--manifest", "manifest.json", "--base-port", 0, *self.up_options)
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        record = json.loads((self.folder / "network.json").read_text(encoding="utf-8"))
        self.nodes = {node["name"]: LazyNode(node["rpcUrl"]) for node in record["nodes"]}
        self.names = {node["address"].lower(): node["name"] for node in record["nodes"]}
        self.url = self.nodes["cn1"].url
        return self

    def __exit__(self, *_):
        self.exit_code("reset", "--force", "--snapshots")
        self.scratch.cleanup()

    def prepare_directory(self):
        (self.directory / "manifest.json").write_text(json.dumps(self.manifest), encoding="utf-8")

    def unpack(self, name):
        """Replaces this network with one of Tests/Stores, and starts nothing."""
        self.run("reset")
        unpacked = self.directory / "unpacked"
        subprocess.run([sys.executable, "-m", "tarfile", "-e", STORES / name / "network.tar.xz", unpacked], check=True)
        (unpacked / "sample" if (unpacked / "sample").exists() else unpacked).rename(self.folder)

    def replace_with_stored(self, name):
        """Resumes a network of Tests/Stores on this one's ports, because an existing network gets no free ports by itself."""
        self.unpack(name)
        self.run("up", "--base-port", self.url.rpartition(":")[2])

    def command(self, words):
        return [self.program, *map(str, words)]

    def start(self, *words, stdout=subprocess.PIPE):
        return subprocess.Popen(self.command(words), cwd=self.directory, stdout=stdout, stderr=stdout, text=True)

    def exit_code(self, *words):
        return self.start(*words, stdout=subprocess.DEVNULL).wait()

    def run(self, *words, check=True):
        process = self.start(*words)
        output, errors = process.communicate()
        expect(process.returncode == 0 or not check, f"{words}: exit code {process.returncode}: {output}{errors}")
        return output

    def json(self, *words, code=0):
        process = self.start(*words, "--json")
        output, errors = process.communicate()
        expect(process.returncode == code, f"{words}: exit code {process.returncode}: {output}{errors}")
        return json.loads(output or "null")

    def set_balance(self, account, peb):
        """Services see the change only once a block has it."""
        self.nodes["cn1"].ask("anvil_setBalance", account, hex(peb))
        self.nodes["cn1"].ask("evm_mine")

    def check_services(self, feature, subject, checks):
        """Runs the checks in turn. A failure reports the status and the logs of the feature's services."""
        for check in checks:
            start = time.monotonic()
            try:
                check(subject)
            except Exception as error:
                logs = sorted(self.directory.glob(f".testnet/{feature}-*/log"))
                lines = [line for log in logs for line in log.read_text(encoding="utf-8").splitlines()[-12:]]
                error.add_note("\n".join([f"in {check.__name__}", self.run(feature, "status", check=False), *lines]))
                raise
            print(f"{check.__name__}: {time.monotonic() - start:.0f} s", flush=True)

    def health(self):
        """The status, and the code and subject of each problem, according to `firetower status`."""
        return verdict(json.loads(self.run("status", "--json", check=False))[0]["health"])

    def wait(self):
        """Passes the barrier, and returns why each absent participant has not."""
        return {entry["name"]: entry["reason"] for entry in self.json("wait")["absent"]}

    def try_wait(self):
        """The exit code of `wait`, and its absent participants."""
        process = self.start("wait", "--json")
        output = process.communicate(timeout=DEADLINE)[0]
        return process.returncode, {entry["name"]: entry["reason"] for entry in json.loads(output)["absent"]}

    @property
    def clients(self):
        """Plain JSON-RPC clients of the present nodes."""
        return [Client(node["rpcUrl"]) for node in json.loads((self.folder / "network.json").read_text("utf-8"))["nodes"]]

    def everywhere(self, method, *parameters):
        """The distinct answers of all nodes."""
        return {json.dumps(node(method, *parameters), sort_keys=True) for node in self.clients}

    def faults(self):
        return [fault for node in self.clients for fault in node("ranger_getFaults")]
