"""Tests `ranger_submitFault` with proofs that the network has not seen."""

import json
import shutil
import unittest

import rlp
from Crypto.PublicKey import ECC
from eth_utils import keccak

from support.client import mined, wait_until
from support.network import Network
from support.paths import REPOSITORY

VECTORS = json.loads((REPOSITORY / "docs/reference/specification-vectors.json").read_text("utf-8"))
INVALID, NOT_YET = -32602, -32000


def bundle(proof: str, *genesis: str) -> str:
    decoded = [rlp.decode(bytes.fromhex(item[2:])) for item in (proof, *genesis)]
    return "0x" + bytes(rlp.encode([b"firetower/fault-bundle/1", decoded[0], decoded[1:], []])).hex()


def unseen_fault(network, blocks_before=0):
    """Has an invalid block sealed, and returns its fault after restoring the files from before."""
    network.run("down")
    shutil.copytree(network.folder, network.directory / "before")
    network.run("up")
    for _ in range(blocks_before):
        mined(network.clients[0], network.clients[0].pay())
    network.run("inject", "hidden-mint", "--height", "+1", "--wait", "60s")
    ranger = network.clients[-1]
    wait_until("the proof", lambda: any(fault["sealed"] for fault in ranger("ranger_getFaults")))
    fault = ranger("ranger_getFault", next(one["id"] for one in ranger("ranger_getFaults") if one["sealed"]))
    network.run("down")
    shutil.rmtree(network.folder)
    (network.directory / "before").rename(network.folder)
    network.run("up")
    return fault


def invented_fault(node, stamp):
    """A stranger's two commits, in an era whose recovery record makes that stranger the council. Its private key is 1."""
    order, point = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551, ECC.construct(curve="P-256", d=1).pointQ
    public, r = int(point.x).to_bytes(32) + int(point.y).to_bytes(32), int(point.x)
    chain, genesis = int(node("eth_chainId"), 16), bytes.fromhex(node("eth_getBlockByNumber", "0x0", False)["hash"][2:])
    record = [1, 0, genesis, [[public, bytes(20)]], stamp, 0, genesis]
    identity = keccak(rlp.encode([b"firetower/continuation/1", chain, genesis, record]))

    def signed(block):
        vote = [2, 1, 0, block, []]
        s = (int.from_bytes(keccak(rlp.encode([b"firetower/vote/2", chain, identity, *vote]))) + r) % order
        return [vote, keccak(public)[12:], r.to_bytes(32) + min(s, order - s).to_bytes(32)]

    return "0x" + bytes(rlp.encode([2, 0, signed(b"a" * 32), signed(b"b" * 32), record])).hex()


class UndoneFaults(unittest.TestCase):
    def verdicts(self, cause):
        """The exit codes of `--expect none` after a rollback, and then after the chain was replaced."""
        network = self.enterContext(Network(validators=1, rangers=1))
        network.run("snapshot", "save", "start")
        cause(network)
        codes = []
        for words in (("rollback", 0), ("snapshot", "restore", "start")):
            network.run(*words)
            codes.append(network.exit_code("faults", "--expect", "none"))
        return codes

    def test_an_injected_one_is_excused(self):
        self.assertEqual(self.verdicts(lambda network: network.run("inject", "hidden-mint", "--wait", "60s")), [0, 0])

    def test_any_other_counts(self):
        def submit(network):
            proof = unseen_fault(network)["proof"]
            network.clients[0]("evm_mine")
            network.clients[-1]("ranger_submitFault", proof)
            wait_until("the halt", lambda: all(node("council_status")["stopped"] for node in network.clients))

        self.assertEqual(self.verdicts(submit), [1, 1])


class ChildChains(unittest.TestCase):
    def test_their_faults_count(self):
        network = self.enterContext(Network(validators=1, rangers=1, blockTime="300ms"))
        network.run("up", "--child", "shop", "--validators", 4, "--rangers", 1, "--block-time", "500ms", "--base-port", 0)
        network.run("faults", "--expect", "none")
        network.run("inject", "wrong-state-root", "--level", "proposal", "--child", "shop", "--wait", "60s")
        self.assertEqual({fault["child"] for fault in network.json("faults", "--expect", "none", code=1)}, {"shop"})
        network.run("faults", "--expect", "wrong-state-root")


class InventedEras(unittest.TestCase):
    def test_verify_fault_says_that_the_council_is_the_proofs_own(self):
        network = self.enterContext(Network(validators=1, rangers=0))
        (network.directory / "proof").write_text(invented_fault(network.clients[0], 1), "utf-8")
        words = ("verify-fault", "proof", "--genesis", network.folder / "genesis.json")
        verdict = network.json(*words, code=2)
        self.assertEqual((verdict["councilSource"], verdict["guiltyInTrustedCouncil"]), ("recoveryRecord", False))

    def test_a_thousand_proofs_change_nothing_before_or_after_a_recovery(self):
        network = self.enterContext(Network(validators=1, rangers=1))
        listed = []
        for _ in range(2):
            for node in network.clients:
                codes = {node.error_code("ranger_submitFault", invented_fault(node, stamp)) for stamp in range(250)}
                self.assertEqual((codes, node("ranger_status")["rejectedReports"]), ({NOT_YET}, "0x0"))
            self.assertEqual([one["id"] for one in network.faults()], listed)
            self.assertEqual(network.health(), ("healthy", set()))
            network.run("inject", "hidden-mint", "--wait", "60s")
            network.run("recover", "--keep-validators")
            wait_until("the same proofs on both nodes", lambda: len({
                frozenset(one["id"] for one in node("ranger_getFaults")) for node in network.clients}) == 1)
            self.assertGreater(len(network.faults()), len(listed))
            listed = [one["id"] for one in network.faults()]


class Submission(unittest.TestCase):
    def test_only_a_valid_proof_is_stored_and_gossiped(self):
        network = self.enterContext(Network(validators=1, rangers=1))
        fault = unseen_fault(network)
        validator, ranger = network.clients
        proof = fault["proof"]
        self.assertEqual((network.faults(), validator.head("number") + 1), ([], int(fault["height"], 16)))

        wrong_witness = proof[:-2] + f"{int(proof[-2:], 16) ^ 1:02x}"
        for invalid in ("0x", proof + "00", wrong_witness, bundle(proof, VECTORS["genesisRlp"])):
            self.assertEqual(validator.error_code("ranger_submitFault", invalid), INVALID)
        # More refusals than there are places for proofs that are being verified.
        self.assertEqual({validator.error_code("ranger_submitFault", wrong_witness) for _ in range(20)}, {INVALID})
        self.assertEqual(validator.error_code("ranger_submitFault", VECTORS["valid"][0]["proof"]), NOT_YET)
        self.assertEqual(network.faults(), [])

        accepted = validator("ranger_submitFault", bundle(proof, validator("council_genesis")))
        self.assertEqual((accepted["id"], accepted["rule"], accepted["guilty"]), (fault["id"], "stateRoot", fault["guilty"]))
        self.assertEqual(validator("ranger_submitFault", proof), accepted)
        wait_until("the ranger to halt", lambda: ranger("ranger_status").get("stopped"))
        network.run("down")
        network.run("up", check=False)
        self.assertEqual([one["id"] for one in network.faults()], [fault["id"]] * 2)

    def test_a_proof_from_a_history_that_no_node_has_shows_a_fork(self):
        network = self.enterContext(Network(validators=1, rangers=1))
        fault = unseen_fault(network, blocks_before=1)
        for _ in range(3):
            mined(network.clients[0], network.clients[0].pay(value="0x2"))
        network.clients[1]("ranger_submitFault", fault["proof"])
        for node in network.clients:
            wait_until("the halt", lambda: node("council_status")["stopped"])
            stop = node("council_status")["stopped"]
            self.assertEqual((stop["cause"], stop["height"]), ("fork", fault["height"]))
        network.run("recover", "--keep-validators")
        self.assertEqual(mined(network.clients[0], network.clients[0].pay())["status"], "0x1")
