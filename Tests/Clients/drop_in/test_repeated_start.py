"""Tests that starts with one --timestamp have the same block 0, and are still different networks."""

import json
import re
import unittest

import rlp
from Crypto.PublicKey import ECC
from eth_utils import keccak

from support.anvil import ONE_NODE, start_anvil
from support.client import block, mined
from support.constants import DEV1, STRANGER
from support.paths import temporary_folder
from support.program import run

INVALID = -32602
COMMIT = 2
P256_ORDER = 0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551


def first_commit(rpc):
    """The signed vote that has sealed block 1."""
    _, (height, round_, block_hash, [seal]) = rlp.decode(bytes.fromhex(rpc("council_sealedBlock", "0x1")[2:]))
    return [[COMMIT, height, round_, block_hash, []], *seal]


def conflict(*votes):
    return "0x" + bytes(rlp.encode([2, 0, *sorted(votes, key=lambda signed: signed[0][3])])).hex()


def second_commit(rpc, temporary):
    """A commit for another block at height 1, signed with the validator's key for this network. The nonce is 1."""
    [file] = temporary.glob("firetower-*/cn1/key")
    vote, validator, _ = first_commit(rpc)
    vote[3] = b"b" * 32
    identity = bytes.fromhex(rpc("fork_status")["genesisHash"][2:])
    digest = keccak(rlp.encode([b"firetower/vote/2", int(rpc("eth_chainId"), 16), identity, *vote]))
    r = int(ECC.construct(curve="P-256", d=1).pointQ.x)
    s = (int.from_bytes(digest) + r * int(file.read_text(encoding="utf-8"), 16)) % P256_ORDER
    return [vote, validator, r.to_bytes(32) + min(s, P256_ORDER - s).to_bytes(32)]


class RepeatedStart(unittest.TestCase):
    def start(self, *options):
        _, rpc, temporary = start_anvil(self.addCleanup, *ONE_NODE, "--timestamp", "1700000000", *options)
        return rpc, temporary

    def test_the_votes_of_one_run_convict_nobody_in_another(self):
        (first, temporary), (second, _) = self.start(), self.start()
        genesis = block(first, 0)
        self.assertEqual(block(second, 0), genesis)
        for rpc, recipient in (first, DEV1), (second, STRANGER):
            mined(rpc, rpc.pay(to=recipient))
            self.assertEqual(block(rpc, 1)["parentHash"], genesis["hash"])
        ours, theirs = first_commit(first), first_commit(second)
        self.assertEqual((ours[0][:3], ours[1]), (theirs[0][:3], theirs[1]), "one validator, height and round")
        self.assertNotEqual(ours[0][3], theirs[0][3])
        for rpc in first, second:
            self.assertEqual(rpc.error_code("ranger_submitFault", conflict(ours, theirs)), INVALID)

        # A real equivocation counts only in its own run.
        proof = conflict(ours, second_commit(first, temporary))
        self.assertEqual(second.error_code("ranger_submitFault", proof), INVALID)
        self.assertEqual(second("ranger_getFaults"), [])
        file, codes = temporary_folder(self.addCleanup) / "bundle", []
        for rpc in first, second:
            items = [rlp.decode(bytes.fromhex(item[2:])) for item in (proof, rpc("council_genesis"))]
            file.write_bytes(rlp.encode([b"firetower/fault-bundle/1", items[0], items[1:], []]))
            codes.append(run("verify-fault", file, "--genesis-hash", rpc("fork_status")["genesisHash"], check=False).returncode)
        self.assertEqual(codes, [0, 1])
        accepted = first("ranger_submitFault", proof)
        self.assertEqual([fault["id"] for fault in first("ranger_getFaults")], [accepted["id"]])

        # A reset of a fork writes the genesis again, and its validators sign the same heights.
        identity = second("fork_status")["genesisHash"]
        second("anvil_reset", {"forking": {"jsonRpcUrl": first.url, "blockNumber": 0}})
        second("anvil_reset")
        self.assertEqual(block(second, 0), genesis)
        self.assertNotEqual(second("fork_status")["genesisHash"], identity)

    def test_a_private_mnemonic_keeps_the_node_keys_private(self):
        keys = {next(self.start(*options)[1].glob("firetower-*/cn1/key")).read_bytes() for options in ([], ["--mnemonic-random"])}
        self.assertEqual(len(keys), 2)

    def test_a_genesis_file_gives_its_slot_and_the_node_names_its_release(self):
        file = temporary_folder(self.addCleanup) / "genesis.json"
        genesis = {"config": {"londonBlock": 0, "amsterdamTime": 0}, "alloc": {}, "number": 3, "slotNumber": "0x64", "gasLimit": "0x0"}
        file.write_text(json.dumps(genesis), encoding="utf-8")
        rpc, _ = self.start("--init", file)
        rpc("evm_mine")
        self.assertEqual([block(rpc, number)["slotNumber"] for number in (3, 4)], [hex(100), hex(101)])
        self.assertEqual(rpc.head("gasLimit"), 30_000_000)
        [release] = re.findall(r"follows\s+anvil\s+(\d+\.\d+\.\d+)", run("anvil", "--help").stdout)
        self.assertEqual([rpc("web3_clientVersion").split("/")[1], rpc("anvil_metadata")["clientSemver"]], [f"v{release}", release])
