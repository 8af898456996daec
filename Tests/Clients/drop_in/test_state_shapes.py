"""Tests that the irregularities of anvil's state files neither prevent a start nor lose history."""

import json
import subprocess

from drop_in.state_files import BLOCK_HASH, PROBE, WithFile, block, send
from support.anvil import ONE_NODE
from support.client import Client, word
from support.program import program_path


def logs(rpc):
    return rpc("eth_getLogs", {"fromBlock": "0x0", "toBlock": "0x3"})


class Shapes(WithFile):
    def setUp(self):
        super().setUp()
        rpc = self.start()
        rpc("anvil_setCode", PROBE, BLOCK_HASH)
        for height in range(3):
            send(rpc, to=PROBE, data=word(height))
        self.logs, self.state = logs(rpc), self.stop()
        self.blocks, self.entries = self.state["blocks"], self.state["transactions"]
        self.assertEqual(len(self.logs), 3)

    def expect_logs(self, expected):
        """Loads, extends and saves the state twice. Returns what the first start has printed."""
        self.file.write_text(json.dumps(self.state))
        command, printed = [program_path(), "anvil", *ONE_NODE, "--state", self.file], ""
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.addCleanup(self.process.communicate)
        self.addCleanup(self.process.kill)
        for line in self.process.stdout:
            printed += line
            if line.startswith("Listening on "):
                break
        self.assertIn("Listening on ", printed)
        for height in (4, 5):
            rpc = Client(f"http://{printed.split()[-1]}") if height == 4 else self.start()
            self.assertEqual((logs(rpc), send(rpc, to=PROBE)["blockNumber"]), (expected, hex(height)))
            self.assertEqual([block(rpc, log["blockNumber"])["hash"] for log in expected], [log["blockHash"] for log in expected])
            saved = self.stop()
            self.assertEqual((saved["blocks"][:len(self.blocks)], saved["transactions"][:3]), (self.blocks, self.entries))
        return printed

    def test_a_replaced_block_does_not_become_the_head(self):
        for height, change in [(3, {"mixHash": word(5)}), (3, {"timestamp": "0x5"}), (0, {"timestamp": "0x6"})]:
            self.blocks.append({"header": self.blocks[height]["header"] | change, "transactions": [], "ommers": []})
        self.expect_logs(self.logs)

    def test_a_block_keeps_its_hash_if_the_next_names_the_genesis(self):
        self.blocks[3]["header"]["parentHash"] = self.blocks[1]["header"]["parentHash"]
        self.expect_logs(self.logs)

    def test_wide_gas_limits_and_skipped_indexes_are_read(self):
        bodies = self.blocks[2]["transactions"]
        self.blocks[2]["header"]["gasLimit"] = bodies[0]["transaction"]["gas"] = hex(10**20)
        bodies.append({"transaction": bodies[0]["transaction"] | {"hash": word(9)}})
        self.entries[1]["info"]["transaction_index"] = 2
        self.state["historical_states"] = {}
        self.assertIn("1 transaction is without a receipt", self.expect_logs(self.logs))

    def test_unreadable_blocks_are_reported_and_kept(self):
        del self.blocks[3]["header"]["miner"], self.entries[0]["receipt"]["status"]
        self.assertRegex(self.expect_logs(self.logs[1:2]), r"2 blocks cannot be read.*blocks\[3\].header.miner")
