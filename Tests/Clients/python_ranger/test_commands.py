"""Runs the Python ranger as a program, on networks whose validators all collude."""

import json
import tempfile
import unittest
from pathlib import Path

import rlp

from python_ranger import sample
from support.client import mined, wait_until
from support.network import REAL_TIME, Network
from support.paths import REPOSITORY

RULES = {"hidden-mint": "stateRoot", "overspend": "balance", "wrong-storage-write": "accessListRoot"}
# The form of a proof.
ONE_TRANSACTION = b"\x06"
# Blocks come only with transactions, and without the cheat code that mines on request.
QUIET = {"blockTime": "0s", "emptyBlockPeriod": "3600s"}


def seal_fault(network, name):
    """Returns the height of the invalid block."""
    validator = network.clients[0]
    height = validator.head("number") + 1
    network.run("inject", name, "--height", height)
    validator.pay(to=None, data="0x6001600155")
    wait_until("the invalid block", lambda: validator.head("number") >= height)
    return height


class Verification(unittest.TestCase):
    def test_it_says_where_the_council_came_from(self):
        vectors = json.loads((REPOSITORY / "docs/reference/specification-vectors.json").read_bytes())
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "genesis.json").write_text(json.dumps(vectors["genesisFile"]))
        words = ("verify", "proof", "--genesis", "genesis.json", "--json")
        for is_trusted, expected in ((True, 0), (False, 2)):
            vector = dict(next(one for one in vectors["valid"] if one["guiltyInTrustedCouncil"] == is_trusted))
            (directory / "proof").write_text(vector.pop("proof"))
            del vector["name"]
            code, output = sample.run(directory, *words)
            self.assertEqual((code, json.loads(output)), (expected, vector))


class Collusion(unittest.TestCase):
    def test_it_alone_proves_faults_and_resumes_after_each_rollback(self):
        network = self.enterContext(Network(validators=3, rangers=0, **REAL_TIME))
        log, validator = network.directory / "ranger.log", network.clients[0]
        ranger = self.enterContext(sample.start(network.directory, "follow", network.url, stdout=self.enterContext(log.open("w"))))
        self.addCleanup(ranger.kill)
        for count, (name, rule) in enumerate(RULES.items(), 1):
            network.run("inject", name)
            wait_until("the proof", lambda: log.read_text().count("submitted") == count)
            [file] = network.directory.glob("proofs/*")
            file = file.replace(network.directory / "last.proof")
            fault = network.json("verify-fault", file, "--genesis", network.folder / "genesis.json")
            self.assertEqual((fault["rule"], {one.lower() for one in fault["guilty"]}), (rule, set(network.names)))
            height = fault["height"]
            network.run("rollback", height - 1)
            wait_until("the new block", lambda: f"block {height} is valid" in log.read_text())

        self.assertEqual(sample.run(network.directory, "follow", network.url, "--once")[0], 0)
        for suffix, code in (("\n", 0), ("00", 1)):
            (network.directory / "text").write_text(f"0x{file.read_bytes().hex()}{suffix}")
            self.assertEqual(sample.run(network.directory, "verify", "text")[0], code)
        genesis = json.loads((network.folder / "genesis.json").read_bytes())
        (network.directory / "other.json").write_text(json.dumps(genesis | {"chainId": 5}))
        self.assertEqual(sample.run(network.directory, "follow", network.url, "--genesis", "other.json")[0], 2)
        mined(validator, validator.pay(to=f"0x{0x400:040x}", gas="0x20000"))
        self.assertEqual(sample.run(network.directory, "follow", network.url, "--once")[0], 2)

    def test_it_cannot_verify_an_amsterdam_chain_and_accuses_nobody(self):
        network = self.enterContext(Network(validators=1, rangers=1, hardfork="amsterdam", **QUIET))
        validator, ranger = network.clients
        mined(validator, validator.pay())
        answers = [sample.run(network.directory, "follow", network.url, "--once")]
        seal_fault(network, "wrong-state-gas")
        [fault] = wait_until("the fault", lambda: ranger("ranger_getFaults"))
        proof = bytes.fromhex(ranger("ranger_getFault", fault["id"])["proof"][2:])
        (network.directory / "proof").write_bytes(proof)
        answers += [sample.run(network.directory, "follow", network.url), sample.run(network.directory, "verify", "proof")]
        self.assertEqual([(code, "amsterdam" in output) for code, output in answers], [(2, True)] * 3, answers)
        self.assertEqual((list(network.directory.glob("proofs/*")), len(ranger("ranger_getFaults"))), ([], 1))
        network.run("down")
        proven = network.json("verify-fault", "proof", "--genesis", network.folder / "genesis.json")
        self.assertEqual((proven["rule"], rlp.decode(proof)[1]), ("accessListRoot", ONE_TRANSACTION))

    def test_a_ranger_that_has_not_seen_the_block_accepts_the_proof(self):
        for name, rule in RULES.items():
            with self.subTest(name), Network(validators=1, rangers=1, **QUIET) as network:
                ranger = network.clients[1]
                network.wait()
                network.run("partition", "cn1", "/", "rn1")
                height = seal_fault(network, name)
                self.assertEqual((ranger("ranger_getFaults"), ranger.head("number")), ([], height - 1))
                code, output = sample.run(network.directory, "follow", network.url, "--once", "--submit-to", ranger.url)
                self.assertEqual((code, output.splitlines()[-1]), (1, f"submitted to {ranger.url}"))
                [fault] = wait_until("the fault", lambda: ranger("ranger_getFaults"))
                [file] = network.directory.glob("proofs/*")
                self.assertEqual((fault["rule"], ranger("ranger_getFault", fault["id"])["proof"]), (rule, "0x" + file.read_bytes().hex()))
