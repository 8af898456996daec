#!/usr/bin/env python3
"""Tests the tools that read upstream's own layout, on small files of our own (docs/internals/testing.md).

    CONVERSATIONS=TOOL FIRETOWER_NODE=PROGRAM upstream_layouts.py
"""

import base64
import gzip
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

FORKS = ["homestead", "eip150", "eip155", "eip158", "byzantium", "constantinople", "petersburg", "istanbul", "berlin", "london"]
GENESIS = {"config": {"chainId": 7} | {f"{fork}Block": 0 for fork in FORKS}, "gasLimit": "0x1000000", "difficulty": "0x1", "alloc": {}}
USAGE_ERROR = 64


def openrpc(result_type):
    return json.dumps({"methods": [{"name": "eth_blockNumber", "result": {"schema": {"type": result_type}}}]})


def exchange(method, *parameters, comment="a comment", **answer):
    request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}
    return f"// {comment}\n>> {json.dumps(request)}\n<< {json.dumps({'jsonrpc': '2.0', 'id': 1} | answer)}\n"


class Case(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text, encoding="utf-8")


class ExecutionAPIs(Case):
    def setUp(self):
        super().setUp()
        self.write("openrpc.json", openrpc("string"))
        self.write("tests/README.md", "This file is no method's directory.")
        self.write("tests/genesis.json", json.dumps(GENESIS))
        self.write("tests/chain.rlp", "")
        self.write("tests/eth_chainId/exact.io", exchange("eth_chainId", result="0x7"))
        self.write("tests/eth_blockNumber/form.io", exchange("eth_blockNumber", comment="speconly: any height", result="0x99"))

    def play(self, fixtures, *options):
        """The exit code, and the numbers of identical files, of all files, and of those with known and unknown differences."""
        tool, node = (Path(os.environ[name]).resolve() for name in ("CONVERSATIONS", "FIRETOWER_NODE"))
        done = subprocess.run(
            [tool, "--node", node, "--fixtures", fixtures, *options], cwd=self.root, stdout=subprocess.PIPE, text=True, check=False)
        return done.returncode, [int(number) for number in re.findall(r"\d+", done.stdout.partition(":")[2])[:4]]

    def test_a_checkout_and_its_tests_directory_are_accepted(self):
        for fixtures in (self.root, ".", "tests", "tests/"):
            self.assertEqual(self.play(fixtures), (0, [2, 2, 0, 0]), fixtures)

    def test_a_different_answer_fails(self):
        self.write("tests/eth_chainId/exact.io", exchange("eth_chainId", result="0x8"))
        self.assertEqual(self.play("."), (1, [1, 2, 0, 1]))

    def test_the_named_document_replaces_the_checkouts(self):
        (self.root / "other.json.gz").write_bytes(gzip.compress(openrpc("object").encode()))
        self.assertEqual(self.play(".", "--openrpc", "other.json.gz"), (1, [1, 2, 0, 1]))

    def test_a_missing_document_or_chain_is_a_usage_error(self):
        self.assertEqual(self.play("tests/eth_chainId"), (USAGE_ERROR, []))
        (self.root / "openrpc.json").unlink()
        self.assertEqual(self.play("."), (USAGE_ERROR, []))

    def test_an_older_error_code_is_excused_only_if_no_recording_has_block_timestamps(self):
        self.write("tests/eth_getStorageAt/key.io", exchange(
            "eth_getStorageAt", "0x" + "11" * 20, "0xnothex", "latest", error={"code": -32000, "message": ""}))
        self.assertEqual(self.play(".", "--only", "eth_getStorageAt"), (0, [0, 1, 1, 0]))
        self.write("tests/eth_getLogs/newer.io", exchange("eth_getLogs", {}, result=[{"blockTimestamp": "0x1"}]))
        self.assertEqual(self.play(".", "--only", "eth_getStorageAt"), (1, [0, 1, 0, 1]))


@unittest.skipUnless(shutil.which("wast2json"), "wast2json is missing; install WABT")
class WebAssemblySpec(Case):
    def pack(self):
        command = [sys.executable, Path(__file__).resolve().with_name("pack_wasm_tests.py"), "core", "packed"]
        return subprocess.run(command, cwd=self.root, check=False).returncode

    def test_nan_assertions_are_kept_and_malformed_text_is_dropped(self):
        self.write("core/sample.wast", "\n".join([
            '(module (func (export "widen") (param f32) (result f64) (f64.promote_f32 (local.get 0))))',
            '(assert_return_canonical_nan (invoke "widen" (f32.const nan)))',
            '(assert_return_arithmetic_nan (invoke "widen" (f32.const nan:0x1)))',
            '(assert_malformed (module quote "(func") "unexpected token")',
            '(assert_malformed (module binary "abc") "unexpected end")']))
        self.assertEqual(self.pack(), 0)
        pack = json.loads(gzip.decompress((self.root / "packed/wasm/mvp/sample.json.gz").read_bytes()))
        self.assertEqual([(command["line"], command["type"], command.get("expected")) for command in pack["commands"]], [
            (1, "module", None),
            (2, "assert_return", [{"type": "f64", "value": "nan:canonical"}]),
            (3, "assert_return", [{"type": "f64", "value": "nan:arithmetic"}]),
            (5, "assert_malformed", None)])
        self.assertEqual(base64.b64decode(pack["modules"][pack["commands"][-1]["filename"]]), b"abc")
        self.assertTrue((self.root / "packed/MANIFEST.md").exists())

    def test_a_failed_conversion_writes_nothing(self):
        self.write("core/broken.wast", "(module")
        self.assertEqual(self.pack(), 1)
        self.assertFalse((self.root / "packed").exists())

    def test_an_existing_directory_is_not_overwritten(self):
        self.write("core/sample.wast", "(module)")
        self.write("packed/MANIFEST.md", "kept")
        self.assertEqual(self.pack(), 2)
        self.assertEqual((self.root / "packed/MANIFEST.md").read_text(encoding="utf-8"), "kept")


if __name__ == "__main__":
    unittest.main()
