"""Tests state files that need several pages of the database and several parts of a dump."""

import gzip
import json
import os
import random
import subprocess

from drop_in.state_files import WithFile, dump
from support.anvil import ONE_NODE
from support.bytecode import STORE, store
from support.client import DEADLINE, Client, word
from support.constants import CONTRACT
from support.program import program_path

EMPTY = {"nonce": 0, "balance": "0x0", "code": "0x", "storage": {}}


def text_of(part):
    return gzip.decompress(bytes.fromhex(part["text"][2:]))


class LargeState(WithFile):
    def expect(self, state, accounts):
        found = state["accounts"]
        self.assertEqual([address for address, account in accounts.items() if found.get(address) != account][:3], [])
        for keys in (found, found[CONTRACT]["storage"]):
            self.assertTrue(list(keys) == sorted(keys), "the keys ascend")

    def test_every_value_is_saved_with_progress_reports(self):
        numbers = random.Random(1)
        accounts = {f"0x{numbers.getrandbits(160):040x}": EMPTY | {"nonce": n % 2, "balance": hex(n)} for n in range(20_000)}
        slots = {word(numbers.getrandbits(numbers.choice((24, 256, 256)))): word(n + 1) for n in range(48_000)}
        accounts[CONTRACT] = EMPTY | {"code": STORE, "storage": slots, "label": "kept"}
        self.file.write_text(json.dumps({"accounts": accounts}))
        process = self.enterContext(subprocess.Popen(
            [program_path(), "anvil", *ONE_NODE, "--state", self.file, "--state-interval", "3600"],
            env=os.environ | {"TMPDIR": str(self.folder)}, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.terminate)
        rpc = Client("http://" + next(line for line in process.stdout if line.startswith("Listening on ")).split()[-1])

        # Changes in blocks that are not flushed yet, and in pending cheat codes.
        for change in (lambda slot, value: store(rpc, slot, value),
                       lambda slot, value: rpc("anvil_setStorageAt", CONTRACT, word(slot), word(value))):
            change(int(max(slots), 16), 0)
            del slots[max(slots)]
            added = numbers.getrandbits(200)
            change(added, 7)
            slots[word(added)] = word(7)
        emptied = max(address for address, account in accounts.items() if account["nonce"] == 0)
        for address, balance in [(emptied, "0x0"), ("0x" + "ff" * 20, "0x5")]:
            rpc("anvil_setBalance", address, balance)
            accounts[address] = EMPTY | {"balance": balance}

        first = rpc("testnet_dumpState")
        self.assertIsNotNone(first["next"]["slot"], "the part ends within the storage")
        # The second time, the node has only the cursor.
        for _ in range(2):
            text, part = text_of(first), first
            while part["next"]:
                part = rpc("testnet_dumpState", part["next"])
                text += text_of(part)
            self.expect(json.loads(text), accounts)
        rpc("evm_mine")
        self.expect(dump(rpc), accounts)
        process.terminate()
        _, reports = process.communicate(timeout=DEADLINE)
        self.assertEqual(process.returncode, 0, reports)
        self.assertRegex(reports, "(?s)Loading .*20,001 accounts.*cn1: loading a genesis.*Saving .*received")
        self.expect(json.loads(self.file.read_bytes()), accounts)
