"""Fuzzes every kind of file that users write. Each must be accepted or refused quickly and in little memory.

FUZZ_FILES sets the number of files of each kind, FUZZ_BYTES their largest size, and FUZZ_SEED the first seed.
"""

import contextlib
import json
import os
import resource
import shutil
import subprocess
import unittest
import urllib.error
import urllib.request

from limits.hostile_files import FAULT, GATEWAY_RULES, MANIFEST, SCENARIO, Draw
from support.client import DEADLINE, Client
from support.gateways import gateway
from support.network import Network

FIRST_SEED, SIZE_MAX = int(os.environ.get("FUZZ_SEED", "1")), int(os.environ.get("FUZZ_BYTES", "500000"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("FUZZ_FILES", "60")))
MEMORY_MAX = 2 << 30
# Of the processor's time, which other tests do not change.
SECONDS_MAX = 2
ERROR_BYTES_MAX = 20_000


def limit():
    resource.setrlimit(resource.RLIMIT_AS, (MEMORY_MAX, MEMORY_MAX))
    resource.setrlimit(resource.RLIMIT_CPU, (DEADLINE, DEADLINE))
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def processor_seconds(pid):
    with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
        fields = file.read().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class LimitedNetwork(Network):
    def start(self, *words, stdout=subprocess.PIPE):
        return subprocess.Popen(self.command(words), cwd=self.directory, stdout=stdout, stderr=stdout, text=True, preexec_fn=limit)


@unittest.skipUnless(os.path.exists("/proc/self/stat"), "it needs Linux's limits and /proc")
class Files(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(LimitedNetwork(validators=1, rangers=0))
        self.node = int((self.network.folder / "cn1/pid").read_text().split()[0])
        self.file = self.network.directory / "files/input.json"
        self.file.parent.mkdir()

    def attempt(self, content, words):
        """The exit code, the output, and the processor's time in the command and the node."""
        self.file.write_bytes(content)
        shutil.rmtree(self.network.directory / "other", ignore_errors=True)
        before = processor_seconds(self.node)
        with open(self.network.directory / "output", "w+b") as output:
            _, status, usage = os.wait4(self.network.start(*words, stdout=output).pid, 0)
            output.seek(0)
            seconds = usage.ru_utime + usage.ru_stime + processor_seconds(self.node) - before
            return os.waitstatus_to_exitcode(status), output.read().decode(errors="replace"), seconds

    def fuzz(self, sample, *words, code=0, afterwards=lambda content: None):
        """`code` is that of a valid file."""
        found, output, _ = self.attempt((sample if isinstance(sample, str) else json.dumps(sample)).encode(), words)
        self.assertEqual((found, self.file.name in output and "line" in output), (code, False), output)
        slowest = 0
        for seed in SEEDS:
            draw = Draw(seed, SIZE_MAX)
            content = draw.rules() if isinstance(sample, str) else draw.document(sample)
            with self.subTest(seed=seed, size=len(content)):
                found, output, seconds = self.attempt(content, words)
                slowest = max(slowest, seconds)
                self.assertIn(found, (0, 1, 2, 64), output[:500])
                self.assertLess(seconds, SECONDS_MAX, output[:200])
                self.assertLess(len(output), ERROR_BYTES_MAX, output[:200])
                afterwards(content)
        print(f"{words[0]}: at most {slowest:.2f} s")
        rpc = Client(self.network.url)
        height = rpc.head("number")
        rpc("evm_mine")
        self.assertEqual(rpc.head("number"), height + 1)

    def test_manifests(self):
        self.fuzz(MANIFEST, "prepare", "--dir", "other", "--manifest", self.file)

    def test_scenarios(self):
        # The lab reads all files before it looks for the name.
        self.fuzz(SCENARIO, "lab", "--scenarios", self.file.parent, "absent", code=64)

    def test_an_error_about_a_long_value_is_short(self):
        scenario = SCENARIO | {"steps": [*SCENARIO["steps"], {"do": "kill", "nodes": ["x" * 100_000]}]}
        _, output, _ = self.attempt(json.dumps(scenario).encode(), ("lab", "--scenarios", self.file.parent, "absent"))
        self.assertIn("x" * 1_000, output)
        self.assertLess(len(output), ERROR_BYTES_MAX)

    def test_fault_files(self):
        def send_to_node(content):
            body = b'{"jsonrpc": "2.0", "id": 1, "method": "testnet_dryRun", "params": [' + content + b"]}"
            before = processor_seconds(self.node)
            # The node may close the connection before it has read a request that is too large.
            with contextlib.suppress(urllib.error.URLError, ConnectionError):
                urllib.request.urlopen(urllib.request.Request(self.network.url, body, {"content-type": "application/json"}), timeout=DEADLINE).read()
            self.assertLess(processor_seconds(self.node) - before, SECONDS_MAX)

        self.fuzz(FAULT, "inject", "--file", self.file, "--dry-run", afterwards=send_to_node)

    def test_gateway_rules(self):
        with gateway(self.network.program, directory=self.network.directory) as running:
            self.fuzz(GATEWAY_RULES, "gateway", "set", "--url", running.url, "--profile", self.file)

    def test_node_configurations(self):
        sample = json.loads((self.network.folder / "cn1/config.json").read_text()) | {"peers": ["127.0.0.1:1"], "rpcHostNames": ["node.test"]}
        # It reads the configuration, and then fails to find the key beside it.
        self.fuzz(sample, "apply-recovery", "--config", self.file, "--record", "absent", "--sign", code=1)


class FaultBudget(unittest.TestCase):
    def test_each_total_is_accepted_up_to_its_limit(self):
        rpc = Client(self.enterContext(Network(validators=1, rangers=0)).url)
        transfers = {"insert": "transfer", "copies": 256, "set": {"gas": "21000"}}
        for key, item, count in [
            ("transactions", {"insert": "transfer", "set": {"input": f"{4 << 20}*0x00"}}, 3),
            ("transactions", {"insert": "transfer", "copies": 4, "set": {"input": f"{1 << 20}*0x00"}}, 3),
            ("transactions", transfers, 16),
            ("transactions", {"insert": "transfer", "set": {"gas": hex(1 << 27), "to": FAULT["state"][0]["address"]}}, 2),
            ("state", {"address": FAULT["state"][0]["address"], "code": f"{1 << 17}*0x00"}, 96),
            ("state", FAULT["state"][0], 8192),
        ]:
            with self.subTest(item):
                answers = [rpc.answer("testnet_dryRun", {"level": "proposal", key: [item] * number}) for number in (count, count + 1)]
                self.assertEqual(["result" in answer for answer in answers], [True, False], answers)
