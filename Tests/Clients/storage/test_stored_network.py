"""Resumes networks that the latest five releases stored. The Swift suite "A stored network" has those of earlier versions."""

import gzip
import json
import unittest

from support.blob_transactions import Sidecar
from support.client import Client, block
from support.constants import DEV1
from support.network import Network
from support.paths import STORES

# The blob in block 3 of the network of c70c1216.
BLOB = Sidecar.of(0)


def restricted(found, recorded):
    """`found` without the fields that were added after the recording."""
    if isinstance(found, dict) and isinstance(recorded, dict):
        return {key: restricted(value, recorded[key]) for key, value in found.items() if key in recorded}
    if isinstance(found, list) and isinstance(recorded, list) and len(found) == len(recorded):
        return list(map(restricted, found, recorded))
    return found


def stored(release, name):
    return json.loads((STORES / release / name).read_text(encoding="utf-8"))


class Case(unittest.TestCase):
    def resume(self, release, answers, rangers=1):
        """Starts the network. `answers` has the number of calls in the validator's recording and in the ranger's."""
        self.release = release
        self.network = self.enterContext(Network(council=4, rangers=rangers))
        self.network.replace_with_stored(release)
        self.validator, self.ranger = (self.network.clients[index] for index in (0, 4))
        # The recordings are filed under their ports. If there is only one, it is valid for both nodes.
        recordings = json.loads(gzip.decompress((STORES / release / "expected.json.gz").read_bytes()))
        for node, port, count in zip((self.validator, self.ranger), (min(recordings), max(recordings)), answers, strict=True):
            self.assertEqual(len(recordings[port]["answers"]), count)
            for call in recordings[port]["answers"]:
                self.assertEqual(restricted(node(call["method"], *call["params"]), call["result"]), call["result"], call["params"])
            self.assertLessEqual(set(recordings[port]["faults"]), {fault["id"] for fault in self.ranger("ranger_getFaults")})
        self.check_index_by_address()

    def check_index_by_address(self):
        blocks = (self.ranger("eth_getBlockByNumber", hex(height), True) for height in range(1, 9))
        for sent in (one for found in blocks for one in found["transactions"][:2]):
            self.assertEqual(self.ranger("ots_getTransactionBySenderAndNonce", sent["from"], sent["nonce"]), sent["hash"])
            page = self.ranger("ots_searchTransactionsAfter", sent["to"] or sent["from"], int(sent["blockNumber"], 16) - 1, 1)
            self.assertIn(sent["hash"], [one["hash"] for one in page["txs"]])

    def use_channels_and_coins(self, bobs_klay=4):
        network, off_chain = self.network, stored(self.release, "off-chain.json")
        self.assertCountEqual(off_chain["channels"], [
            [node["name"], channel["partner"], channel["net"], channel["deposit"]]
            for node in network.json("channel", "up") for channel in node["status"].get("channels", [])])
        network.run("channel", "pay", "alice", "bob", 1)
        network.run("plasma", "up")
        self.assertCountEqual(off_chain["coins"], [
            [coin["id"], coin["wallet"], coin["amount"], coin["status"]] for coin in network.json("plasma", "coins")])
        self.assertEqual(network.json("plasma", "exit", "bob", "--all")["amount"], str(bobs_klay * 10**18))

    def seal_a_transaction(self):
        # A network with a token has a private mnemonic, and a restored snapshot may get a new token.
        lines = (self.network.folder / ".env").read_text(encoding="utf-8").splitlines()
        token = dict(line.split("=", 1) for line in lines if "=" in line).get("FIRETOWER_RPC_TOKEN")
        validator = Client(self.validator.url, token)
        sent = validator.pay(validator("eth_accounts")[0])
        self.assertEqual(self.network.nodes["rn1"].receipt(sent)["status"], 1)
        return sent

    def restore_snapshot(self, height):
        """Restores `early`, which was saved at this height."""
        sent, saved = self.seal_a_transaction(), block(self.ranger, height)["hash"]
        self.network.run("snapshot", "restore", "early", "--base-port", self.network.url.rpartition(":")[2])
        self.assertEqual(block(self.ranger, height)["hash"], saved)
        self.assertIsNone(self.ranger("eth_getTransactionReceipt", sent))

    def injections(self):
        return [[one["id"], one["name"], one["verdict"]] for one in self.network.json("inject", "--status")]

    def check_recovery(self, height):
        """`height` is the first block after the recovery."""
        for node in self.network.clients:
            self.assertEqual([node("council_decision", hex(one)) is not None for one in (height - 1, height)], [False, True])


class LatestRelease(Case):
    def test_blocks_faults_injections_two_recoveries_and_a_snapshot_are_kept(self):
        self.resume("04c75311", answers=(150, 158), rangers=2)
        self.assertCountEqual(self.injections(), stored(self.release, "injections.json"))
        self.check_recovery(height=16)
        # A second recovery has kept block 18.
        self.assertEqual(len({self.ranger("council_decision", hex(height)) for height in (18, 19)}), 2)

        # The snapshot was saved before the injections.
        self.restore_snapshot(height=3)
        self.assertEqual(self.injections(), [])
        self.seal_a_transaction()


class EarlierReleases(Case):
    def check_blob(self):
        [versioned_hash] = self.ranger("eth_getBlockByNumber", hex(3), True)["transactions"][0]["blobVersionedHashes"]
        self.assertEqual([versioned_hash], BLOB.hashes)
        for node in self.network.clients:
            self.assertTrue(node("anvil_getBlobByHash", versioned_hash) == BLOB.blobs[0], node.url)

    def test_d1baa94e_keeps_blocks_faults_injections_channels_coins_and_a_snapshot(self):
        self.resume("d1baa94e", answers=(148, 152), rangers=2)
        injections = stored(self.release, "injections.json")
        self.assertCountEqual(self.injections(), injections)
        self.check_recovery(height=9)
        self.use_channels_and_coins(bobs_klay=2)
        # That release stored the votes of a faulty height without times.
        report = self.network.directory / "report.html"
        explanation = self.network.json("explain", 9, "--report", report)
        self.assertIn(explanation["discarded"][0]["proofs"][0], report.read_text(encoding="utf-8"))
        self.assertEqual(explanation["discarded"][0]["rounds"][0]["votes"][0]["commits"], ["cn2", "cn3", "cn4"])
        self.assertIsNone(self.network.json("explain", 2)["timing"]["finalityMs"])

        # The snapshot was saved before the injections.
        self.restore_snapshot(height=7)
        self.assertEqual(self.injections(), [])
        self.seal_a_transaction()

    def test_c70c1216_keeps_blocks_faults_injections_a_blob_channels_coins_and_a_snapshot(self):
        self.resume("c70c1216", answers=(150, 150), rangers=2)
        # A restarted ranger has no observations, so censorship that was observed has only occurred (docs/reference/injections.md).
        # The chain itself shows a missed turn, which that release did not look for.
        changed = {"censorship": "occurred", "silent-proposer": "observed"}
        injections = [
            [number, name, changed.get(name, verdict)] for number, name, verdict in stored(self.release, "injections.json")]
        self.assertCountEqual(self.injections(), injections)
        self.check_blob()
        self.check_recovery(height=8)
        self.use_channels_and_coins()

        # The snapshot was saved after the recovery, and before the censorship.
        self.restore_snapshot(height=8)
        self.assertCountEqual(self.injections(), [one for one in injections if one[1] != "censorship"])
        self.check_blob()
        self.check_recovery(height=8)
        self.seal_a_transaction()

    def test_52e008e_keeps_blocks_faults_channels_and_coins(self):
        self.resume("52e008e", answers=(206, 206))
        self.use_channels_and_coins()
        self.seal_a_transaction()

    def test_5d1ee48_keeps_blocks_faults_channels_coins_and_a_snapshot(self):
        self.resume("5d1ee48", answers=(262, 262))
        self.use_channels_and_coins()
        self.restore_snapshot(height=76)


class UnfinishedReplays(unittest.TestCase):
    """Each network was stopped after `rollback 1 --keep-transactions`, with manual mining. The second payment needs the
    first, and the third needs a cheat code."""

    def test_they_continue(self):
        for release in "04c75311-replay", "schema7":
            with self.subTest(release), Network(council=1, rangers=1) as network:
                network.replace_with_stored(release)
                self.assertEqual(network.json("recover")["undecidedTransactions"], 3)
                network.clients[0]("evm_mine")
                receipts = [network.clients[1]("eth_getTransactionReceipt", sent) for sent in stored(release, "discarded.json")]
                self.assertEqual([(one["status"], one["blockNumber"]) for one in receipts], [("0x1", "0x2")] * 2 + [("0x1", "0x3")])
                self.assertEqual(list(network.folder.glob("*/data/replay.rlp")), [])


class StoreVersion8(unittest.TestCase):
    """A contract's slots were written and cleared over several flushes and a rollback, which has split buckets of its trie."""

    def test_old_proofs_stay_after_a_further_block(self):
        answers = json.loads(gzip.decompress((STORES / "schema8/expected.json.gz").read_bytes()))["answers"]
        self.assertEqual(len(answers), 12)
        with Network(council=1, rangers=1) as network:
            network.replace_with_stored("schema8")
            self.assertEqual(network.nodes["rn1"].receipt(network.clients[0].pay(DEV1))["status"], 1)
            for node in network.clients:
                node("testnet_flushState")
                for call in answers:
                    self.assertEqual(node(call["method"], *call["params"]), call["result"], call["params"])


class EscrowRefunds(unittest.TestCase):
    """A forced exit has refunded 8 KLAY that account 1 had sent through the bridge of a child's reward token."""

    def test_the_blocks_replay_under_the_amendment(self):
        with Network(council=1, rangers=1) as network:
            network.replace_with_stored("escrow-refunds")
            network.run("resync", "rn1")
            network.nodes["rn1"].reach(int(network.clients[0]("eth_blockNumber"), 16))
            self.assertEqual(int(network.clients[1]("eth_getBalance", DEV1, hex(56)), 16), 9_999_999_934_817_525_335_812)
            self.assertEqual(network.clients[1]("ranger_getFaults"), [])


class IntervalIncreases(unittest.TestCase):
    """With a timestamp interval of 10 seconds, block 2 has applied a time increase of 1,000."""

    def test_the_block_replays_under_the_amendment(self):
        with Network(council=1, rangers=1) as network:
            network.replace_with_stored("interval-increases")
            network.run("resync", "rn1")
            network.nodes["rn1"].reach(2)
            ranger = network.clients[1]
            first, second = (int(block(ranger, number)["timestamp"], 16) for number in (1, 2))
            self.assertEqual((second - first, ranger("ranger_getFaults")), (1_010, []))

    def test_a_chain_without_the_amendment_refuses_what_it_would_ignore(self):
        with Network(council=1, rangers=1) as network:
            network.replace_with_stored("role-removal")
            rpc = network.clients[0]

            def step(*call):
                """The seconds from the head to the block that follows the call."""
                before = rpc.head("timestamp")
                rpc(*call)
                rpc("evm_mine")
                return rpc.head("timestamp") - before

            rpc("evm_setAutomine", False)
            rpc("evm_setIntervalMining", 0)
            rpc("evm_increaseTime", 1_000)
            self.assertEqual(rpc.error_code("anvil_setBlockTimestampInterval", 10), -32000)
            self.assertGreaterEqual(step("eth_chainId"), 1_000)
            self.assertEqual(step("anvil_setBlockTimestampInterval", 10), 10)

            height = rpc.head("number")
            for call in ("evm_increaseTime", 1_000), ("anvil_increaseTime", 1), ("anvil_mine", 2, 1_000):
                self.assertEqual(rpc.error_code(*call), -32000, call)
            self.assertEqual((rpc.head("number"), step("evm_increaseTime", 0)), (height, 10))
            for method, expected in ("evm_setTime", 1_010), ("evm_setNextBlockTimestamp", 1_000):
                self.assertEqual(step(method, rpc.head("timestamp") + 1_000), expected, method)
            dump = {"accounts": {}, "block": {"timestamp": rpc.head("timestamp") + 1_000}}
            self.assertEqual(step("anvil_loadState", "0x" + json.dumps(dump).encode().hex()), 1_010)
            rpc("anvil_removeBlockTimestampInterval")
            self.assertGreaterEqual(step("evm_increaseTime", 1_000), 1_000)


class ForkOfArbitrum(unittest.TestCase):
    """In block 13 of an offline fork, a transaction has logged the gas of a call of the warm ArbSys, with 19 for other opcodes."""

    def test_the_block_replays_under_its_rules(self):
        with Network(council=1, rangers=1) as network:
            network.replace_with_stored("fork-arbitrum")
            network.run("resync", "rn1")
            network.nodes["rn1"].reach(14)
            ranger = network.clients[1]
            [receipt] = ranger("eth_getBlockReceipts", hex(13))
            self.assertEqual((int(receipt["logs"][0]["data"], 16), ranger("ranger_getFaults")), (100 + 803 + 19, []))


class ForkWithDeposits(unittest.TestCase):
    """An offline fork under Amsterdam has replayed block 1,000,000 in slot 11,000,000. Its two deposits mint 100 and 1 peb, and
    the first fails because it cannot pay its value."""

    def test_the_block_replays_under_its_rules(self):
        with Network(council=1, rangers=1) as network:
            network.replace_with_stored("fork-deposits")
            network.run("resync", "rn1")
            network.clients[0]("evm_mine")
            network.nodes["rn1"].reach(1_000_001)
            ranger = network.clients[1]
            self.assertEqual([receipt["status"] for receipt in ranger("eth_getBlockReceipts", hex(1_000_000))], ["0x0", "0x1"])
            self.assertEqual(ranger("eth_getBalance", "0x" + "5e" * 20, "latest"), hex(100))
            self.assertEqual((block(ranger, 1_000_001)["slotNumber"], ranger("ranger_getFaults")), (hex(11_000_001), []))
