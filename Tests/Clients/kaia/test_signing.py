"""Checks firetower.klaytn and firetower.fee_delegation against the examples of Klaytn's documentation. Needs no network."""

import gzip
import json
import subprocess
import sys
import types
import unittest
from dataclasses import replace

from eth_keys.datatypes import PrivateKey
from eth_utils import decode_hex, encode_hex
from firetower import klaytn
from firetower.fee_delegation import sign_as_fee_payer, sign_as_sender

from support.fixtures import FIXTURES, skip_unless_available
from support.paths import REPOSITORY

FIXTURE = FIXTURES / "klaytn/tx_types.json.gz"
KEY, ADDRESS = "0x" + "11" * 32, "0x" + "22" * 20
# The published signing hashes of the types with a shared fee, as in Tests/Blocks/ChainTests/KlaytnVectorTests.swift.
SHARED_HASHES = {
    0x0A: "0f7d520cd00034299b36004c21b571263dbb9a77edbd5920c4136f7f74050d9d",
    0x12: "50eef45abe0743dce17e40db185d1d85607245a545f7517a52b90f3673aff689",
    0x22: "706ba7cd01e44008077a2abeafc3aacd64cbf210f49c64983f295a2e4cc03216",
    0x2A: "000db9e2246975d7242e2fb45279ff42bc0269e544e3b1589ea78e760775cc2c",
    0x32: "1eeea77acecdd102a070ead80a00f388e039c11d813e6d4a63ec90bd0186b210",
    0x3A: "eccd1585e8e105bc034a72190c3e9312b5407736686aa0d34b1ad75320871014",
    0x4A: "d79dbb964bee2d3807e214a247141a1fcb066a67de99e90750aac4a2a0b776de",
}


def chain(code=b""):
    """A stand-in for web3.py on chain 1, where every address has this code."""
    return types.SimpleNamespace(eth=types.SimpleNamespace(chain_id=1, gas_price=1, get_code=lambda _: code))


@skip_unless_available(FIXTURE)
class PublishedExamples(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        groups = json.loads(gzip.decompress(FIXTURE.read_bytes()))
        found = [one for group in groups.values() for name, one in group.items() if name != "TxTypeLegacyTransaction"]
        cls.examples = [(one, klaytn.decode(decode_hex(one["TxHashRLP"]))) for one in found]
        # One example leaves out the fee payer's private key, which is the same in all of them.
        [cls.payer_key] = {one["FeePayerPrivateKey"] for one in found if "FeePayerPrivateKey" in one}

    def test_they_cover_every_type_without_a_shared_fee(self):
        self.assertEqual(sorted([*(one.type for _, one in self.examples), *SHARED_HASHES]), sorted(klaytn.TYPES))

    def test_each_is_signed_and_encoded_byte_for_byte(self):
        payer = PrivateKey(decode_hex(self.payer_key))
        for example, decoded in self.examples:
            with self.subTest(type=decoded.type):
                self.assertEqual(encode_hex(decoded.fields["from"]), example["From:"].lower())
                own = klaytn.Transaction(decoded.type, decoded.fields).signed(1, PrivateKey(decode_hex(example["PrivateKey"])))
                if own.is_delegated:
                    own = own.paid_by(decode_hex(example["FeePayer:"]), 1, payer)
                self.assertEqual(
                    [encode_hex(own.raw), own.hash, encode_hex(own.sender_raw), own.sender_hash],
                    [example[name] for name in ("TxHashRLP", "TxHash", "SenderTxHashRLP", "SenderTxHash")])

    def test_a_shared_fee_signs_the_published_hash(self):
        key = PrivateKey(decode_hex(KEY))
        for _, decoded in self.examples:
            if digest := SHARED_HASHES.get(decoded.type + 1):
                changes = {"nonce": 18, "feeRatio": 88} if decoded.kind == klaytn.ANCHOR else {"feeRatio": 30}
                [(_, r, s)] = klaytn.Transaction(decoded.type + 1, decoded.fields | changes).signed(1, key).signatures
                self.assertEqual((r, s), key.sign_msg_hash(bytes.fromhex(digest)).rs, hex(decoded.type + 1))

    def test_the_high_level_functions_give_the_same_bytes(self):
        # Klaytn's example of a deployment names an address, which this chain does not accept.
        kinds = {klaytn.TRANSFER, klaytn.MEMO, klaytn.EXECUTE}
        for example, decoded in self.examples:
            if not decoded.is_delegated or decoded.kind not in kinds:
                continue
            with self.subTest(type=decoded.type):
                fields, w3 = decoded.fields, chain(b"\0" if decoded.kind == klaytn.EXECUTE else b"")
                request = {name: fields[name] for name in ("nonce", "gas", "gasPrice", "value")}
                request |= {"to": encode_hex(fields["to"]), "from": example["From:"], "data": fields.get("input", b"")}
                raw = sign_as_sender(w3, request, example["PrivateKey"])
                self.assertEqual(encode_hex(raw), example["SenderTxHashRLP"])
                paid = sign_as_fee_payer(w3, raw, self.payer_key, address=example["FeePayer:"])
                self.assertEqual(encode_hex(paid), example["TxHashRLP"])


class BadInput(unittest.TestCase):
    def test_a_malformed_request_is_explained(self):
        good = {"to": ADDRESS, "nonce": 0, "gas": 31_000}
        for request, key, words in [
            (good | {"maxFeePerGas": 1}, KEY, "unknown fields: maxFeePerGas"),
            (good | {"feeRatio": 100}, KEY, "expected 1 to 99, found 100"),
            (good | {"value": -1}, KEY, "value: expected an integer that is not negative, found -1"),
            ({"nonce": 0}, KEY, "found neither"),
            (good, KEY[:-2], "32 bytes, found 31"),
        ]:
            with self.subTest(words), self.assertRaisesRegex(ValueError, words):
                sign_as_sender(chain(), request, key)

    def test_a_fee_payer_signs_only_fee_delegated_transactions(self):
        delegated = klaytn.decode(sign_as_sender(chain(), {"to": ADDRESS, "nonce": 0, "gas": 31_000}, KEY))
        for raw in (b"", b"\x02\xc0", delegated.sender_raw[:-1], replace(delegated, type=klaytn.TRANSFER).raw):
            with self.subTest(raw), self.assertRaises(ValueError):
                sign_as_fee_payer(chain(), raw, KEY)


class Dependencies(unittest.TestCase):
    def import_without_packages(self, module):
        return subprocess.run(
            [sys.executable, "-B", "-S", "-c", f"import {module}"], cwd=REPOSITORY / "packaging/python", env={},
            capture_output=True, text=True, check=False)

    def test_the_package_itself_needs_none(self):
        self.assertEqual(self.import_without_packages("firetower").stderr, "")

    def test_a_missing_extra_is_named(self):
        for module in ("firetower.klaytn", "firetower.fee_delegation"):
            self.assertIn("[klaytn]", self.import_without_packages(module).stderr)
