"""Tests that the irregularities of anvil's state files lose no history: a file is served whole, or refused."""

import json
import subprocess

from drop_in.state_files import BLOCK_HASH, PROBE, WithFile, block, encoded, send
from support.anvil import ONE_NODE, start_anvil
from support.client import Client, word
from support.program import program_path, run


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
        """Loads, extends and saves the state twice."""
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
        self.entries[1]["info"]["transaction_index"] = 2
        self.state["historical_states"] = {}
        self.expect_logs(self.logs)

    def test_a_block_or_transaction_that_cannot_be_served_fails_the_load(self):
        blocks, entries = self.blocks, self.entries
        unreadable = [one | {"header": one["header"] | {"miner": None}} for one in blocks]
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE)
        head = block(rpc)
        for change, cause in [
            ({"blocks": []}, "it has no blocks"), ({"blocks": [blocks[0], blocks[1], blocks[3]]}, "its block 2 is missing"),
            ({"blocks": blocks[3:], "transactions": [entries[0], entries[2]]}, "its block 1 is missing"),
            ({"blocks": [*blocks[:3], unreadable[3]]}, "header.miner"), ({"transactions": entries[1:]}, "block 1 has no receipt"),
            ({"blocks": [unreadable[0], *blocks[1:]]}, "blocks[0].header.miner"),
            ({"blocks": [blocks[0], unreadable[1], *blocks[2:]], "transactions": entries[1:]}, "blocks[1].header.miner"),
            ({"transactions": [entries[0] | {"receipt": {}}, *entries[1:]]}, "block 1: transaction"),
        ]:
            with self.subTest(cause):
                text = json.dumps(self.state | change)
                self.file.write_text(text)
                done = run("anvil", *ONE_NODE, "--state", self.file, check=False)
                self.assertEqual((done.returncode, self.file.read_text()), (1, text))
                self.assertIn(cause, done.stderr)
                self.assertIn(cause, rpc.answer("anvil_loadState", encoded(self.state | change))["error"]["message"])
                self.assertEqual((block(rpc), rpc("eth_getCode", PROBE)), (head, "0x"))
