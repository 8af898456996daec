"""Checks that what users give is not ignored, and that clients can read what nodes serve."""

import json
import resource
import signal
import subprocess
import unittest
import urllib.request
from pathlib import Path

from eth_keys.datatypes import Signature

from support.client import DEADLINE, Client, block, mined, request
from support.constants import CONTRACT, DEV0, KLAY, STRANGER
from support.network import Network

CALLS_ITSELF = "0x5f5f5f5f5f305af100"
DEPTH_MAX = 1024


class Input(unittest.TestCase):
    def test_a_manifest_takes_amounts_as_options_do(self):
        with Network(validators=1, rangers=0, accountBalance="1,500 ether") as network:
            self.assertEqual(int(network.clients[0]("eth_getBalance", DEV0), 16), 1500 * KLAY)
            self.assertEqual(network.exit_code("status", "--rpc-url", network.url.rpartition(":")[2]), 0)

    def test_up_starts_nothing_if_a_large_network_would_run_out_of_files(self):
        with Network(validators=1, rangers=0) as network:
            words = network.command(("up", "--dir", "large", "--validators", 100, "--base-port", 0))
            up = subprocess.run(
                ["sh", "-c", 'ulimit -n 256 && exec "$@"', "sh", *words], cwd=network.directory, capture_output=True, text=True, check=False)
            self.assertIn("256", up.stderr)
            self.assertEqual((up.returncode, (network.directory / "large").exists()), (1, False))


class Output(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Network(validators=1, rangers=0, blockTime="100ms"))

    def test_a_viewer_ends_when_its_reader_has_gone(self):
        for words in (["watch"], ["logs", "--follow"]):
            with self.subTest(words), self.network.start(*words) as process:
                process.stdout.readline()
                process.stdout.close()
                self.assertIn(process.wait(DEADLINE), (0, -signal.SIGPIPE))

    @unittest.skipUnless(Path("/dev/full").exists(), "this system has no /dev/full")
    def test_a_command_whose_output_is_lost_does_its_work_and_fails(self):
        with Path("/dev/full").open("w", encoding="utf-8") as full:
            done = subprocess.run(
                self.network.command(["fund", STRANGER, "1", "--json"]), cwd=self.network.directory, stdout=full,
                stderr=subprocess.DEVNULL, check=False)
        self.assertEqual((done.returncode, int(self.network.clients[0]("eth_getBalance", STRANGER), 16)), (2, KLAY))


class Impersonation(unittest.TestCase):
    def test_a_decoder_accepts_the_signature_and_a_fork_reads_the_transaction(self):
        origin = self.enterContext(Network(validators=1, rangers=0, like="anvil", autoImpersonate=True))
        rpc = origin.clients[0]
        rpc("anvil_setBalance", STRANGER, hex(KLAY))
        sent = mined(rpc, rpc.pay(STRANGER))["transactionHash"]
        served = rpc("eth_getBlockByNumber", "latest", True)["transactions"][0]
        self.assertEqual(Signature(vrs=[int(served[key], 16) for key in "vrs"]).s, 1)
        fork = self.enterContext(Network(up_options=("--fork-url", origin.url), validators=1, rangers=0, like="anvil"))
        self.assertEqual(fork.clients[0]("eth_getRawTransactionByHash", sent), rpc("eth_getRawTransactionByHash", sent))


class SmallStacks(unittest.TestCase):
    def setUp(self):
        # glibc gives each thread this limit as its stack. It is that of macOS.
        limits = resource.getrlimit(resource.RLIMIT_STACK)
        resource.setrlimit(resource.RLIMIT_STACK, (512 << 10, limits[1]))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_STACK, limits)
        gas = 10**12
        self.network = self.enterContext(
            Network(validators=1, rangers=0, like="anvil", hardfork="shanghai", gasLimit=gas))
        self.rpc = Client(self.network.url)
        self.rpc("anvil_setCode", CONTRACT, CALLS_ITSELF)
        self.call = {"from": DEV0, "to": CONTRACT, "gas": hex(gas)}
        self.sent = mined(self.rpc, self.rpc("eth_sendTransaction", self.call))["transactionHash"]

    def served(self, method, *parameters):
        """The response as text, because it is too deep for Python's parser."""
        body = json.dumps(request(method, *parameters)).encode()
        with urllib.request.urlopen(urllib.request.Request(self.rpc.url, body, {"content-type": "application/json"}), timeout=DEADLINE) as reply:
            return reply.read().decode()

    def test_every_trace_survives_the_deepest_call(self):
        # The outermost call, and one more that fails for its depth.
        self.assertEqual(len(self.rpc("trace_transaction", self.sent)), DEPTH_MAX + 2)
        number, kinds = block(self.rpc)["number"], ["trace", "vmTrace", "stateDiff"]
        tracers = [{}] + [{"tracer": f"{name}Tracer"} for name in ("4byte", "call", "erc7562", "flatCall", "noop", "prestate")]
        tracers += [{"tracer": "callTracer", "tracerConfig": {"withLog": True}}, {"tracer": "muxTracer", "tracerConfig": {"callTracer": {}}}]
        calls = [("debug_traceTransaction", self.sent, tracer) for tracer in tracers] + [
            ("debug_traceCall", self.call, "latest", {"tracer": "callTracer"}),
            ("debug_traceBlockByNumber", number, {"tracer": "callTracer"}),
            ("trace_block", number),
            ("trace_call", self.call, kinds),
            ("trace_filter", {"fromBlock": number, "toBlock": number}),
            ("trace_replayTransaction", self.sent, kinds),
            ("trace_replayBlockTransactions", number, kinds),
            ("trace_transactionOpcodeGas", self.sent),
            ("ots_traceTransaction", self.sent),
            ("ots_getInternalOperations", self.sent),
            ("ots_searchTransactionsBefore", CONTRACT, 0, 10),
            ("anvil_dumpState",),
        ]
        for call in calls:
            self.assertRegex(self.served(*call)[:60], '"result":', call[0])
        self.assertEqual(self.network.run("trace", self.sent).count("::"), DEPTH_MAX + 2)
        self.assertEqual(self.network.run("trace", self.sent, "--json").count('"steps"'), DEPTH_MAX + 2)
        self.assertTrue(self.rpc("anvil_loadState", self.rpc("anvil_dumpState")))
        self.assertEqual(len(self.rpc("trace_transaction", self.sent)), DEPTH_MAX + 2)
