"""Tests how forks, genesis files and state files continue an Amsterdam chain."""

import gzip
import json
import os
import types
import unittest
from unittest import mock

from support.anvil import ONE_NODE, start_anvil
from support.client import Client, block, mined, wait_until, word
from support.constants import DEV0, DEV1, STRANGER
from support.network import Network
from support.origins import Proxy
from support.paths import temporary_folder
from support.program import run

PIN, FIRST_SLOT = 2, 11_000_000
# When Sepolia activates Amsterdam.
ACTIVATION = 1_791_294_816
# What paying a new account costs under Amsterdam (EIP-8037).
NEW_ACCOUNT = 204_600
STORER, HALTER, NEWCOMER = ("0x" + byte * 20 for byte in ("c1", "c2", "a1"))
# Initcode that returns SLOTNUM, and initcode that returns 30,000 bytes of code.
SLOTNUM, LARGE = {"data": "0x4b5f5260205ff3"}, {"data": "0x6175305ff3"}
origin = Client("")


def setUpModule():
    """The block after the pinned one pays a new account, fills a slot, and halts with more gas than the cap of EIP-7825."""
    unittest.enterModuleContext(mock.patch.dict(os.environ, FIRETOWER_CACHE=str(temporary_folder(unittest.addModuleCleanup))))
    options = ["--hardfork", "amsterdam", "--chain-id", "11155111", "--order", "fifo", "--no-mining"]
    origin.url = start_anvil(unittest.addModuleCleanup, *ONE_NODE, *options)[1].url
    origin("anvil_setCode", STORER, "0x60015f55")
    origin("anvil_setCode", HALTER, "0xfe")
    for _ in range(PIN):
        origin("evm_mine")
    for to, gas in (NEWCOMER, 300_000), (STORER, 300_000), (HALTER, 20_000_000):
        origin.pay(DEV1, to=to, gas=hex(gas))
    origin("evm_mine")


def slot_at(height):
    """The slot before the last block is empty."""
    return FIRST_SLOT + height + (height > PIN)


def provider(add_cleanup, first_amsterdam=0, chain_id=11_155_111):
    """The origin as a public node whose blocks have slots. Those below `first_amsterdam` look like Osaka's."""
    def answer(method, *parameters):
        if method in ("eth_chainId", "web3_clientVersion"):
            return {"result": hex(chain_id) if method == "eth_chainId" else "Geth"}
        if not method.startswith("eth_"):
            return {"error": {"code": -32601, "message": "method not found"}}
        found = origin.answer(method, *parameters)
        if method.startswith("eth_getBlockBy") and (header := found.get("result")):
            height = int(header["number"], 16)
            header |= {"timestamp": hex(ACTIVATION + 12 * (height - first_amsterdam)), "slotNumber": hex(slot_at(height))}
            if height < first_amsterdam:
                del header["slotNumber"], header["blockAccessListHash"]
        return found

    proxy = Proxy(types.SimpleNamespace(answer=answer))
    add_cleanup(proxy.close)
    return proxy.url


def payment_gas(rpc, to=STRANGER):
    return int(mined(rpc, rpc.pay(to=to, gas=hex(300_000)))["gasUsed"], 16)


def allows_large_code(rpc):
    return "result" in rpc.answer("eth_call", LARGE | {"from": DEV0, "gas": hex(59_000_000)}, "latest")


class Case(unittest.TestCase):
    def start(self, *options, size=ONE_NODE):
        return start_anvil(self.addCleanup, *size, *map(str, options))[1]

    def fork(self, url, *options, size=ONE_NODE):
        return self.start("-f", url, "--no-storage-caching", *options, size=size)

    def assert_slot(self, rpc, slot):
        self.assertEqual((rpc.head("slotNumber"), rpc("eth_call", SLOTNUM, "latest")), (slot, word(slot)))


class Forks(Case):
    def test_any_origin_with_amsterdams_fields_is_continued_under_amsterdam(self):
        url = provider(self.addCleanup, chain_id=77)
        rpc = self.fork(f"{url}@{PIN}")
        for height in (1, PIN):
            for field in ("slotNumber", "blockAccessListHash"):
                self.assertEqual(block(rpc, height)[field], block(Client(url), height)[field])
        self.assert_slot(rpc, slot_at(PIN))
        snapshot = rpc("evm_snapshot")
        self.assertEqual(payment_gas(rpc), NEW_ACCOUNT)
        self.assert_slot(rpc, slot_at(PIN) + 1)
        rpc("anvil_mine", 1000)
        self.assert_slot(rpc, slot_at(PIN) + 1001)
        self.assertEqual(int(block(rpc, "pending")["slotNumber"], 16), slot_at(PIN) + 1002)
        dump = rpc("anvil_dumpState")
        rpc("evm_revert", snapshot)
        self.assert_slot(rpc, slot_at(PIN))
        rpc("anvil_loadState", dump)
        rpc("evm_mine")
        self.assert_slot(rpc, slot_at(PIN) + 1002)

    def test_a_fork_of_the_last_osaka_block_stays_on_osaka_and_says_so(self):
        network = temporary_folder(self.addCleanup) / "network"
        self.addCleanup(run, "reset", "--dir", network, check=False)
        for first_amsterdam, hardfork, warns in (PIN + 1, "osaka", True), (PIN + 100, "osaka", False), (PIN, "amsterdam", False):
            url = provider(self.addCleanup, first_amsterdam)
            done = run("up", "--dir", network, "--base-port", 0, "--validators", 1, "--rangers", 0, "--fork-url", f"{url}@{PIN}")
            features = json.dumps(json.loads((network / "genesis.json").read_text(encoding="utf-8")))
            self.assertEqual("amsterdam" in features, hardfork == "amsterdam")
            self.assertEqual("--hardfork amsterdam" in done.stdout + done.stderr, warns, done.stdout + done.stderr)
            run("reset", "--dir", network)

    def test_the_first_amsterdam_block_replays_with_the_origins_gas_logs_and_slot(self):
        def outcomes(rpc):
            receipts = rpc("eth_getBlockReceipts", hex(PIN + 1))
            return [(one["status"], int(one["gasUsed"], 16), [(log["topics"], log["data"]) for log in one["logs"]]) for one in receipts]

        expected, last = outcomes(origin), block(origin)["transactions"][-1]
        self.assertEqual((expected[0][1], len(expected[0][2]), expected[2][1]), (NEW_ACCOUNT, 1, 1 << 24))
        size = ["--port", "0", "--validators", "1", "--rangers", "1"]
        rpc = self.fork(provider(self.addCleanup, PIN + 1), "--fork-transaction-hash", last, size=size)
        self.assertEqual((outcomes(rpc), rpc.head("gasUsed")), (expected, origin.head("gasUsed")))
        self.assert_slot(rpc, slot_at(PIN + 1))

    def test_timed_blocks_begin_after_the_replayed_block(self):
        sent = block(origin)["transactions"]
        options = ["--fork-url", origin.url, "--fork-transaction-hash", sent[0]]
        rpc = Client(self.enterContext(Network(up_options=options, validators=1, rangers=1, blockTime="100ms", chainId=11_155_111)).url)
        self.assertEqual(block(rpc, PIN + 1)["transactions"], sent[:1])
        wait_until("two timed blocks", lambda: rpc.head("number") >= PIN + 3)

    def test_a_reset_takes_the_origins_hardfork_unless_one_was_chosen(self):
        url = provider(self.addCleanup, PIN)
        rpc = self.fork(f"{url}@{PIN - 1}", "--gas-limit", 60_000_000)
        for options, is_amsterdam in ([{"forking": {"blockNumber": PIN}}], True), ([], False):
            rpc("anvil_reset", *options)
            found = (payment_gas(rpc), allows_large_code(rpc), "slotNumber" in block(rpc))
            self.assertEqual(found, (NEW_ACCOUNT if is_amsterdam else 21_000, is_amsterdam, is_amsterdam))
        chosen = self.fork(f"{url}@{PIN - 1}", "--hardfork", "osaka")
        chosen("anvil_reset", {"forking": {"blockNumber": PIN}})
        self.assertEqual((payment_gas(chosen), "slotNumber" in block(chosen)), (21_000, False))


class Files(Case):
    def test_the_chain_of_an_amsterdam_genesis_continues_from_its_state_file(self):
        folder = temporary_folder(self.addCleanup)
        genesis = {"config": {"londonBlock": 0, "amsterdamTime": 0}, "alloc": {}, "gasLimit": hex(60_000_000)}
        (folder / "genesis.json").write_text(json.dumps(genesis), encoding="utf-8")
        rpc = self.start("--init", folder / "genesis.json")
        self.assertEqual(payment_gas(rpc), NEW_ACCOUNT)
        contract = mined(rpc, rpc("eth_sendTransaction", LARGE | {"from": DEV0, "gas": hex(59_000_000)}))["contractAddress"]
        calls = [(method, hex(height), *more) for height in (1, 2) for method, *more in (["eth_getBlockReceipts"], ["debug_getRawHeader"])]
        calls += [("eth_getCode", contract, "latest"), ("debug_traceTransaction", block(rpc, 1)["transactions"][0], {"tracer": "callTracer"})]
        expected = [rpc(*call) for call in calls]
        self.assertEqual(len(expected[4]), 2 + 2 * 30_000)
        (folder / "state.json").write_bytes(gzip.decompress(bytes.fromhex(rpc("anvil_dumpState", True)[2:])))
        options = ["--hardfork", "amsterdam", "--preserve-historical-states", "--state", str(folder / "state.json")]
        process, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, *options)
        self.assertEqual(payment_gas(rpc, STORER), NEW_ACCOUNT)
        calls.append(("eth_getBlockReceipts", "0x3"))
        expected.append(rpc(*calls[-1]))
        process.terminate()
        self.assertEqual(process.wait(), 0)
        rpc = self.start(*options)
        self.assertEqual([rpc(*call) for call in calls], expected)
        self.assertEqual(payment_gas(rpc, NEWCOMER), NEW_ACCOUNT)
        self.assert_slot(rpc, 0)
