"""Tests wrong and withheld blobs on real processes: verdicts, health, proofs and slashing."""

import json
import unittest

from support.blob_transactions import Sidecar
from support.client import poll_command, wait_until
from support.constants import STRANGER
from support.network import Network


def inject(network, *words):
    return network.json("inject", *words, "--wait", "60s")


def unavailable(node):
    return [int(entry["height"], 16) for entry in node("council_status")["unavailableBlobs"]]


def verdicts(network):
    return {entry["height"]: entry["verdict"] for entry in network.json("inject", "--status")}


class BlobFaults(unittest.TestCase):
    def withhold(self, network):
        answer = inject(network, "withheld-blob", "--level", "sealed", "--require", "every-ranger")
        self.assertEqual((answer["verdict"], answer["level"], answer["convicted"]), ("unavailable", "A", []))
        return answer["height"]

    def test_a_withheld_blob_is_unavailable_until_it_is_released_or_rolled_back(self):
        with Network(rangers=1) as network:
            validator, *_, ranger = network.clients
            # This blob has no sidecar either, and must never be reported.
            validator("anvil_setBalance", STRANGER, hex(10**20))
            validator("anvil_impersonateAccount", STRANGER)
            validator("eth_sendTransactionSync", {"from": STRANGER, "to": STRANGER, "blobVersionedHashes": Sidecar.of(1).hashes})
            first = self.withhold(network)
            status, problems = network.health()
            self.assertEqual(status, "degraded")
            self.assertIn("blob.unavailable rn1", problems)
            self.assertIn("rn1", network.json("explain", first)["blobsUnavailableTo"])
            self.assertEqual([entry["verdict"] for entry in network.json("inject", "--status")], ["unavailable"])

            snapshot = validator("evm_snapshot")
            second = self.withhold(network)
            self.assertEqual(unavailable(ranger), [first, second])
            validator("evm_revert", snapshot)
            self.assertEqual(unavailable(ranger), [first])

            network.run("down")
            network.run("up", "--manifest", "manifest.json")
            self.assertNotEqual(network.health()[0], "healthy")
            ranger = network.clients[-1]
            wait_until("the restarted ranger reports it", lambda: unavailable(ranger) == [first])
            [blob] = ranger("council_status")["unavailableBlobs"][0]["versionedHashes"]
            self.assertEqual(network.json("inject", "--cancel")["cancelled"], 1)
            poll_command("the blob arrives", lambda: network.health() == ("healthy", set()))
            self.assertEqual(len(ranger("anvil_getBlobByHash", blob)), 2 + 2 * 131_072)
            self.assertEqual({entry["verdict"] for entry in network.json("inject", "--status")}, {"occurred"})
            self.assertEqual(network.faults(), [])

    def test_a_rollback_that_keeps_transactions_releases_a_discarded_blob(self):
        with Network(rangers=1) as network:
            validator, *_, ranger = network.clients
            kept = self.withhold(network)
            # Empty blocks lower the base fee and are not replayed, so the replay has a higher one.
            network.run("mine", 3)
            [withheld] = validator("eth_getBlockByNumber", hex(self.withhold(network)), True)["transactions"]
            later = validator("eth_sendTransactionSync", {"from": withheld["from"], "to": STRANGER})["transactionHash"]
            network.run("rollback", kept, "--keep-transactions")
            wait_until("the later transaction runs again", lambda: ranger("eth_getTransactionReceipt", later))
            self.assertEqual(ranger("eth_getTransactionReceipt", withheld["hash"])["blockNumber"], hex(kept + 1))
            self.assertEqual(len(ranger("anvil_getBlobByHash", withheld["blobVersionedHashes"][0])), 2 + 2 * 131_072)
            self.assertEqual(unavailable(ranger), [kept])

    def test_a_restored_snapshot_has_the_records_of_injections(self):
        with Network(council=1, rangers=1) as network:
            height = self.withhold(network)
            network.run("inject", "withheld-blob", "--height", 50)
            network.run("snapshot", "save", "withheld")
            network.run("snapshot", "restore", "withheld")
            wait_until("the ranger reports the blob", lambda: unavailable(network.clients[-1]) == [height])
            self.assertEqual(verdicts(network), {height: "unavailable", 50: "cancelled"})

    def test_a_resynced_validator_keeps_the_records_of_injections(self):
        with Network(council=1, rangers=1) as network:
            height = self.withhold(network)
            network.run("inject", "--cancel")
            poll_command("the blob arrives", lambda: verdicts(network) == {height: "occurred"})
            network.run("resync", "cn1")
            self.assertEqual(verdicts(network), {height: "occurred"})

    def test_only_a_signed_wrong_blob_convicts_its_proposer(self):
        with Network(rangers=1) as network:
            for fault, level in ("withheld-blob", "P"), ("unsigned-wrong-blob", "A"):
                answer = inject(network, fault, "--level", level)
                self.assertEqual((answer["verdict"], network.faults()), ("observed", []))
                network.wait()
            for level in "P", "A":
                answer = inject(network, "wrong-blob", "--level", level, "--node", "cn2", "--require", "every-ranger")
                self.assertEqual((answer["verdict"], answer["convicted"]), ("proven", ["cn2"]))
            self.assertIn("cn2 signed a wrong blob", network.run("explain", answer["height"]))
            self.assertIsNone(network.clients[-1]("council_status")["stopped"])
            network.run("faults", "save", answer["proofs"][0]["id"], "proof", "--bundle")
            network.run("down")
            verdict = network.json("verify-fault", "proof", "--genesis", network.folder / "genesis.json")
            self.assertEqual((verdict["kind"], verdict["sealed"]), ("BLOB", False))
            self.assertEqual([network.names[address.lower()] for address in verdict["guilty"]], ["cn2"])

    def test_a_signed_wrong_blob_is_slashed(self):
        settings = {"rangers": 1, "economy": True, "blockTime": "400ms"}
        with Network(**settings) as network:
            step = {"do": "inject", "fault": "wrong-blob", "level": "A", "by": "cn3"}
            step["expect"] = [{"see": "slashed", "nodes": ["cn3"], "within": "60s"}]
            scenario = {"name": "blob", "summary": "", "steps": [step]} | settings
            (network.directory / "slashing.json").write_text(json.dumps(scenario), encoding="utf-8")
            findings = network.json("run-scenario", "slashing.json", "--rpc-url", network.url)["findings"]
            self.assertEqual([finding["met"] for finding in findings], [True])
