"""Tests that every node keeps the blobs that it should, through crashes, rollbacks, snapshots and resyncs."""

import contextlib
import itertools
import sqlite3
import unittest

from support.blob_transactions import Sidecar
from support.client import block, mined, wait_until
from support.constants import DEV0, DEV1, STRANGER
from support.network import Network

RETENTION = 12
SEEDS = itertools.count(1)


class WithBlobs(unittest.TestCase):
    network: Network

    def setUp(self):
        self.sidecars = {}

    def send(self, rpc, count=1, sender=DEV0, **fields):
        sidecar = Sidecar.of(*itertools.islice(SEEDS, count), version=len(self.sidecars) % 2)
        sent = rpc("eth_sendTransaction", {"from": sender, "to": STRANGER} | sidecar.fields() | fields)
        self.sidecars[sent] = sidecar
        return sent

    def expect_everywhere(self, *transactions):
        for node, sent in itertools.product(self.network.clients, transactions):
            mined(node, sent)
            # assertEqual would take minutes to describe a difference.
            self.assertTrue(node("anvil_getBlobsByTransactionHash", sent) == self.sidecars[sent].blobs, node.url)

    def expect_gone(self, sent):
        self.assertTrue(self.network.everywhere("anvil_getBlobByHash", self.sidecars[sent].hashes[0]) == {"null"})

    def query(self, node, statement):
        with contextlib.closing(sqlite3.connect(self.network.folder / node / "data/blobs.sqlite")) as store, store:
            return store.execute(statement).fetchall()


class Council(WithBlobs):
    @classmethod
    def setUpClass(cls):
        cls.network = cls.enterClassContext(Network(like="anvil", rangers=1, blobRetention=RETENTION))
        cls.rpc, *_, cls.ranger = cls.network.clients

    def tearDown(self):
        self.rpc("evm_setAutomine", True)
        self.assertEqual(self.network.faults(), [])

    def test_a_requested_block_has_the_blobs_that_any_node_has_just_accepted(self):
        self.rpc("evm_setAutomine", False)
        nodes = self.network.clients
        for receiver, miner in zip(nodes, nodes[1:] + nodes[:1]):
            sent = [self.send(receiver, 2), receiver.pay()]
            miner("evm_mine")
            self.assertEqual(block(miner)["transactions"], sent)
            self.expect_everywhere(sent[0])

    def test_an_acknowledged_blob_survives_the_crash_of_its_only_holder(self):
        self.rpc("evm_setAutomine", False)
        self.network.run("partition", "rn1", "/", "cn1,cn2,cn3,cn4")
        sent = self.send(self.ranger)
        self.network.run("kill", "rn1")
        self.assertIsNone(self.rpc("eth_getTransactionByHash", sent))
        self.network.run("heal")
        self.rpc("evm_setAutomine", True)
        self.network.run("start", "rn1")
        self.expect_everywhere(sent)

    def test_a_revert_restores_a_pending_blob_and_discards_a_later_one(self):
        self.rpc("evm_setAutomine", False)
        pending = self.send(self.rpc)
        for node in (self.ranger, self.rpc):
            snapshot = node("evm_snapshot")
            later = self.send(node, sender=DEV1)
            node("evm_mine")
            self.expect_everywhere(pending, later)
            self.assertTrue(node("evm_revert", snapshot))
            self.expect_gone(later)
        self.rpc("evm_mine")
        self.expect_everywhere(pending)

    def test_kept_transactions_return_with_their_blobs_also_to_a_node_that_was_down(self):
        start = self.rpc.head("number")
        sent = [self.send(self.rpc, 5) for _ in range(2)]
        self.expect_everywhere(*sent)
        self.network.run("kill", "rn1")
        self.network.run("rollback", start, "--keep-transactions")
        sent.append(self.send(self.rpc))
        self.network.run("start", "rn1")
        self.network.wait()
        self.expect_everywhere(*sent)

    def test_a_resynced_node_needs_no_expired_blob_even_after_a_revert(self):
        old, kept = self.send(self.rpc), self.send(self.rpc, 6)
        self.expect_everywhere(old, kept)
        snapshot = self.rpc("evm_snapshot")
        self.expect_everywhere(self.send(self.rpc, RETENTION - 6))
        self.assertTrue(self.rpc("evm_revert", snapshot))
        self.network.run("resync", "rn1")
        self.expect_everywhere(kept)
        for node in self.network.clients:
            self.assertIn("expired", str(node.answer("anvil_getBlobsByTransactionHash", old).get("error")))
        self.assertEqual(self.query("rn1", "SELECT count(*) FROM sidecars"), [(1,)])
        self.assertEqual(self.query("cn1", f"SELECT id FROM sidecars WHERE transaction_hash = x'{old[2:]}'"), [])

    def test_a_damaged_sidecar_is_fetched_again(self):
        sent = self.send(self.rpc)
        self.expect_everywhere(sent)
        self.query("rn1", "UPDATE sidecars SET sidecar = CAST(substr(sidecar, 1, 99) || x'ff' || substr(sidecar, 101) AS BLOB)"
                          f" WHERE transaction_hash = x'{sent[2:]}'")
        self.expect_everywhere(sent)
        self.assertIn("is damaged", self.network.run("logs", "rn1"))


class OneValidator(WithBlobs):
    def setUp(self):
        super().setUp()
        self.network = self.enterContext(Network(like="anvil", council=1, rangers=0))
        [self.rpc] = self.network.clients

    def test_blobs_follow_saved_snapshots_and_resets(self):
        mined(self.rpc, self.rpc.pay())
        self.assertEqual(list(self.network.folder.rglob("blobs.sqlite")), [])
        saved = self.send(self.rpc)
        self.expect_everywhere(saved)
        self.network.run("snapshot", "save", "one")
        later = self.send(self.rpc)
        self.network.run("snapshot", "restore", "one")
        self.network.run("up")
        self.expect_everywhere(saved)
        self.expect_gone(later)
        self.network.clients[0]("anvil_reset")
        self.expect_gone(saved)
        wait_until("the store follows", lambda: not self.query("cn1", "SELECT height FROM inclusions"))

    def test_an_impersonated_sender_without_a_sidecar_withholds_nothing(self):
        sent = self.rpc("eth_sendUnsignedTransaction", {"from": DEV1, "to": STRANGER, "blobVersionedHashes": Sidecar.of(1).hashes})
        mined(self.rpc, sent)
        self.assertIsNone(self.rpc("anvil_getBlobsByTransactionHash", sent))

    def test_a_pending_blob_outlives_the_loading_of_a_state(self):
        mined(self.rpc, self.rpc.pay())
        state = self.rpc("anvil_dumpState")
        self.rpc("evm_setAutomine", False)
        sent = self.send(self.rpc, sender=DEV1)
        self.rpc("anvil_loadState", state)
        self.rpc("evm_mine")
        self.expect_everywhere(sent)
