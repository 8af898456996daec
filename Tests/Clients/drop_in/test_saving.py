"""Tests that saving and loading a state neither loses work nor passes on a wrong chain."""

import json
import os
import signal
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http.client import HTTPException

from drop_in.state_files import WithFile, block, dump, encoded, history, send
from support.anvil import ONE_NODE, expect_no_remains, start_anvil
from support.bytecode import store
from support.client import DEADLINE, Client, wait_until
from support.constants import DEV0, DEV1, STRANGER
from support.origins import WithOrigin
from support.paths import temporary_folder
from support.ports import free_port
from support.program import program_path, run


class Saving(WithFile):
    def launch(self, validators=1, wrapper=()):
        """Returns as soon as the port is open, as test frameworks do."""
        port, temporary = free_port(), temporary_folder(self.addCleanup)
        options = ["-q", "-p", str(port), "--validators", str(validators), "--rangers", "1", "--state", self.file]
        self.process = subprocess.Popen(
            [*wrapper, program_path(), "anvil", *options], env=os.environ | {"TMPDIR": str(temporary)},
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        self.addCleanup(expect_no_remains, temporary)
        self.addCleanup(self.process.communicate)
        self.addCleanup(self.process.kill)

        def is_open():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        wait_until("the port is open", is_open)
        return Client(f"http://127.0.0.1:{port}")

    def test_a_signal_during_the_start_saves(self):
        for count in range(1, 4):
            send(self.launch(), to=STRANGER, value="0x1")
            self.assertEqual(self.stop()["accounts"][STRANGER]["balance"], hex(count))
        self.launch(validators=4)
        self.assertEqual(self.stop()["best_block_number"], 3)

    def test_a_path_with_a_final_slash_is_a_directory_that_is_created(self):
        folder = temporary_folder(self.addCleanup) / "states/first"
        process, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--state", f"{folder}/")
        rpc("evm_mine")
        process.terminate()
        self.assertEqual(process.wait(DEADLINE), 0)
        self.assertEqual(json.loads((folder / "state.json").read_bytes())["best_block_number"], 1)

    def test_a_hangup_saves_unless_it_is_ignored(self):
        # The test itself may run under nohup.
        self.addCleanup(signal.signal, signal.SIGHUP, signal.signal(signal.SIGHUP, signal.SIG_DFL))
        send(self.start(), to=DEV1)
        self.process.send_signal(signal.SIGHUP)
        self.assertEqual(self.process.wait(DEADLINE), 0)
        rpc = self.launch(wrapper=["nohup"])
        self.process.send_signal(signal.SIGHUP)
        self.assertRaises(subprocess.TimeoutExpired, self.process.wait, 2)
        self.assertEqual(send(rpc, to=DEV1)["blockNumber"], "0x2")

    def test_only_a_changed_chain_replaces_the_file_of_another_process(self):
        for cheats, balance, warning in [(False, "0x1", "it is kept"), (False, "0x2", "it is kept"), (True, "0x9", "replaces it")]:
            rpc, first = self.launch(), self.process
            send(self.start(), to=STRANGER, value="0x1")
            self.stop()
            if cheats:
                rpc("anvil_setBalance", STRANGER, 9)
            self.process = first
            self.assertEqual(self.stop()["accounts"][STRANGER]["balance"], balance)
            self.assertIn(warning, first.stderr.read())

    def test_the_version_of_another_process_is_kept_beside_the_file(self):
        running = [(self.launch(), self.process) for _ in range(3)]
        saved, warnings = [], []
        for rpc, process in running:
            send(rpc, to=STRANGER, value=hex(len(saved) + 1))
            self.process = process
            saved.append(self.stop())
            warnings.append(process.stderr.read())
        for number in (1, 2):
            side = self.folder / f"state.json.displaced-{number}"
            self.assertIn(side.name, warnings[number])
            self.assertEqual(json.loads(side.read_bytes()), saved[number - 1])

    def test_the_console_says_once_that_a_load_has_replaced_a_transaction(self):
        rpc = self.launch()
        send(rpc, to=DEV1)
        packed = rpc("anvil_dumpState")
        for _ in range(2):
            rpc("anvil_reset")
            send(rpc, to=STRANGER)
            self.assertIs(rpc("anvil_loadState", packed), True)
        rpc("anvil_reset")
        self.stop()
        self.assertEqual(self.process.stderr.read().count("1 transaction is in replaced blocks"), 1)

    def test_blocks_before_paris_stay_the_same(self):
        for options in (["berlin"], ["london"]):
            with self.subTest(options):
                self.file.unlink(missing_ok=True)
                rpc = self.start("--hardfork", *options)
                send(rpc, to=DEV1)
                rpc("anvil_mine", 100_000)
                heights = [0, 1, 2, 50_000, 100_000, 100_001]
                expected = history(rpc, heights)
                self.stop()
                rpc = self.start("--hardfork", *options)
                self.assertEqual(history(rpc, heights), expected)
                self.assertEqual("baseFeePerGas" in block(rpc), "london" in options)
                self.stop()


class RunningNetworks(WithFile):
    def test_a_forged_state_is_neither_dumped_nor_loaded_over(self):
        network, nodes = self.up("--like", "anvil", "--rangers", "1")
        rpc = nodes["cn1"]
        send(rpc, to=STRANGER, value="0x1")
        run("inject", "custom", "--node", "cn1", "--set", f"state.0.address={STRANGER}", "--set", "state.0.balance=+1000",
            "--wait", f"{DEADLINE}s", "--dir", network)
        self.assertIn("proven a fault", str(rpc.answer("anvil_dumpState").get("error")))
        valid = dump(nodes["rn1"])
        self.assertEqual(valid["accounts"][STRANGER]["balance"], "0x1")
        for node in (rpc, nodes["rn1"]):
            for state in (valid, {"accounts": {}}):
                self.assertIn("the chain has halted", node.answer("anvil_loadState", encoded(state))["error"]["message"])
        run("recover", "--keep-validators", "--dir", network)
        self.assertEqual(dump(rpc)["accounts"][STRANGER]["balance"], "0x1")
        self.assertIs(rpc("anvil_loadState", encoded(valid)), True)

    def test_another_node_acknowledges_nothing_that_a_load_loses(self):
        _, nodes = self.up("--like", "anvil", "--rangers", "1")
        rpc, other, pool = nodes["rn1"], nodes["cn2"], self.enterContext(ThreadPoolExecutor(1))
        rpc("evm_setAutomine", False)
        load, answer = pool.submit(rpc, "anvil_loadState", rpc("anvil_dumpState")), {}
        # The node that loads stops after its last check, and before the others.
        while not load.done() and "result" in rpc.answer("rpc_modules"):
            pass
        with suppress(OSError, HTTPException):
            answer = other.answer("eth_sendTransaction", {"from": DEV0, "to": STRANGER, "value": "0x1", "gas": "0x5208", "nonce": "0x0"})
        self.assertIs(load.result(), True)
        other.pay(DEV1)
        other("evm_mine")
        self.assertEqual(other("eth_getBalance", STRANGER), hex(1 + ("result" in answer)), answer)

    def test_a_snapshot_has_the_height_of_the_loaded_chain(self):
        network, nodes = self.up("--like", "anvil", "--validators", "1", "--rangers", "0")
        rpc = nodes["cn1"]
        rpc("anvil_mine", 3)
        rpc("anvil_loadState", rpc("anvil_dumpState"))
        self.assertIn("at block 3", run("snapshot", "save", "loaded", "--dir", network).stdout)


class AdvancedOrigin(WithFile, WithOrigin):
    def test_an_unpinned_fork_returns_to_the_base_of_its_file(self):
        rpc = self.start("--fork-url", self.proxy.url)
        rpc("anvil_mine", 1_000)
        for blocks in (1, 2_000):
            store(rpc, 1, blocks)
            heights = [5, 6, 7, rpc.head("number")]
            expected, head = history(rpc, heights), block(rpc)
            self.stop()
            self.origin("anvil_mine", blocks)
            rpc = self.start("--fork-url", self.proxy.url)
            self.assertEqual(history(rpc, heights), expected)
            self.expect_continuation(rpc, head)

    def test_transactions_on_another_parent_are_refused(self):
        rpc = self.start("--fork-url", f"{self.proxy.url}@4")
        for _ in range(4):
            send(rpc, to=STRANGER, value="0x1")
        state = self.stop()
        done = run("anvil", *ONE_NODE, "--state", self.file, "--fork-url", f"{self.proxy.url}@5", check=False)
        self.assertEqual((done.returncode, json.loads(self.file.read_bytes())), (1, state))
        self.assertIn("does not descend from block 5 of the fork's origin", done.stderr)

    def test_empty_blocks_of_another_parent_are_kept_but_not_served(self):
        rpc = self.start("--fork-url", f"{self.proxy.url}@4")
        rpc("anvil_setBalance", STRANGER, 4)
        rpc("anvil_mine", 4)
        state = self.stop()
        for _ in range(2):
            rpc = self.start("--fork-url", f"{self.proxy.url}@5")
            blocks = [block(rpc, height) for height in range(4, 9)]
            self.assertEqual([one["parentHash"] for one in blocks[1:]], [one["hash"] for one in blocks[:-1]])
            self.assertEqual(rpc("eth_getBalance", STRANGER), "0x4")
            self.expect_continuation(rpc, block(rpc))
            self.assertEqual(self.stop()["blocks"][:4], state["blocks"])
