"""Checks that configs/court and configs/bridge match their sources, and that the Dogecoin program enforces each rule.

Needs no network: wasmtime runs the module that is shipped beside one that is compiled now, and they must agree.
"""

import contextlib
import json
import unittest

import wasmtime

from support import doge_miner as doge
from support.compiler import build_script
from support.doge_miner import MARK, header, merge, mine

BUILD = build_script()
STALE = "run samples/court/build.py"
ENGINE = wasmtime.Engine()
CHILD = header(doge.MERGED)


class Finished(Exception):
    """How `finish` never returns."""


def shipped(name):
    return json.loads((BUILD["COMPILED"] / name).read_text(encoding="utf-8"))


def run(module, data):
    store, linker, word, output = wasmtime.Store(ENGINE), wasmtime.Linker(ENGINE), wasmtime.ValType.i32(), bytearray()

    def read(destination, offset, length):
        assert offset + length <= len(data)
        if length:
            exports["memory"].write(store, data[offset:offset + length], destination)

    def finish(start, length):
        output.extend(exports["memory"].read(store, start, start + length))
        raise Finished

    linker.define_func("court", "input_size", wasmtime.FuncType([], [word]), lambda: len(data))
    linker.define_func("court", "input_read", wasmtime.FuncType([word] * 3, []), read)
    linker.define_func("court", "finish", wasmtime.FuncType([word] * 2, []), finish)
    with store, contextlib.suppress(Finished):
        exports = linker.instantiate(store, module).exports(store)
        exports["run"](store)
    return bytes(output)


class CourtFileTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shipped, cls.fresh = shipped("dogecoin.json"), BUILD["dogecoin"]()
        cls.modules = [wasmtime.Module(ENGINE, doge.unhex(file["module"])) for file in (cls.shipped, cls.fresh)]

    def output(self, data):
        old, new = (run(module, data) for module in self.modules)
        self.assertEqual(old, new, STALE)
        return old

    def expect(self, verdict, *inputs):
        self.assertEqual([verdict] * len(inputs), [doge.VERDICTS[self.output(data)[31]] for data in inputs])

    def test_the_market_is_what_its_source_gives(self):
        self.assertTrue(shipped("TaskMarket.json") == BUILD["market"](), STALE)

    def test_the_bridge_contracts_match_their_sources(self):
        self.assertTrue(json.loads(BUILD["BRIDGE"].read_text(encoding="utf-8")) == BUILD["bridge"](), STALE)
        self.assertTrue(json.loads(BUILD["REWARDS"].read_text(encoding="utf-8")) == BUILD["rewards"](), STALE)

    def test_the_module_is_what_its_source_gives(self):
        if self.shipped["compiler"] != self.fresh["compiler"]:
            self.skipTest("another clang: the other tests compare what the two modules do")
        self.assertTrue(self.shipped == self.fresh, STALE)

    def test_the_header_of_the_demo_holds(self):
        self.expect("holds", doge.unhex(self.shipped["header"]))

    def test_other_peoples_headers_are_judged_rightly(self):
        for record in doge.fixture("headers.json.gz") or self.skipTest("no fixture"):
            doge.expect_judged(record, self.output(doge.input_of(record)))

    def test_scrypt_gives_other_peoples_values(self):
        # Any 80 bytes can stand as the parent.
        orphan = merge(CHILD)[:-80]
        for vector in doge.fixture("scrypt.json.gz") or self.skipTest("no fixture"):
            self.assertEqual(doge.unhex(vector["output"]), self.output(orphan + doge.unhex(vector["input"]))[160:][::-1])

    def test_a_coinbase_may_have_any_length(self):
        # All paddings of SHA-256, and both forms of a count.
        lengths = [*range(180, 244), 65_000]
        self.expect("holds", *(merge(CHILD, lambda commitment: bytes(n) + MARK + commitment) for n in lengths))

    def test_no_byte_may_be_missing_or_left_over(self):
        whole = merge(CHILD)
        self.expect("malformed", *(whole[:length] for length in range(len(whole)) if length != 80))
        self.expect("malformed", whole + b"\0", mine(header()) + b"\0", merge(header()))
        self.expect("missing", mine(CHILD))

    def test_counts_have_their_shortest_form(self):
        ones = [b"\xfd\1\0", b"\xfe\1\0\0\0", b"\xff\1" + bytes(7)]
        self.expect("malformed", *(merge(CHILD, write=lambda raw: raw[:4] + one + raw[5:]) for one in ones))

    def test_witnesses_are_no_part_of_the_coinbases_id(self):
        for verdict, flags in (("holds", b"\0\1"), ("malformed", b"\0\3")):
            self.expect(verdict, merge(CHILD, write=lambda raw: raw[:4] + flags + raw[4:-4] + b"\1\3abc" + raw[-4:]))

    def test_a_coinbase_has_an_input(self):
        self.expect("malformed", merge(CHILD, write=lambda raw: raw[:4] + b"\0\1\0\0" + raw[-4:]))

    def test_the_chain_id_is_the_headers_and_not_its_parents(self):
        self.expect("holds", mine(header(1)), mine(header(2)))
        self.expect("chain", mine(header(3)), merge(header(0x630104)), merge(CHILD, version=doge.PLAIN))

    def test_the_coinbase_is_the_parents_first_transaction(self):
        self.expect("coinbase", merge(CHILD, position=1), merge(CHILD, write=lambda raw: raw[:-1] + b"\1"))

    def test_the_commitment_has_one_place(self):
        for verdict, before, after in [
            ("holds", bytes(20), b""), ("commitment", bytes(21), b""), ("commitment", MARK + b"\0", b""),
            ("commitment", MARK, MARK), ("commitment", MARK + MARK, b""), ("commitment", b"", MARK),
        ]:
            self.expect(verdict, merge(CHILD, lambda commitment: before + commitment + after))
        self.expect("commitment", merge(CHILD, lambda commitment: commitment + MARK + commitment))

    def test_the_commitment_is_whole_and_to_this_header(self):
        self.expect("commitment", merge(CHILD, lambda commitment: MARK + commitment[:-1]))
        self.expect("commitment", CHILD[:-1] + b"\1" + merge(CHILD)[80:])

    def test_the_tree_of_chains_has_one_slot_for_dogecoin(self):
        self.expect("holds", merge(CHILD, depth=0), merge(CHILD, depth=30))
        self.expect("commitment", merge(CHILD, depth=31), merge(CHILD, slots=16))
        self.expect("index", *(merge(CHILD, shift=shift) for shift in (1, 8, 2**31)))

    def test_a_target_is_positive_and_fits_a_word(self):
        wrong = [0x20000000, 0x0100FFFF, 0x007FFFFF, 0x20FFFFFF, 0x21010000, 0x22000100, 0x23000001, 0xFF7FFFFF]
        self.expect("target", *(header(bits=bits) for bits in wrong))
        for bits, target in {0x01123456: 0x12, 0x1B0404CB: 0x0404CB << 192, 0x220000FF: 0xFF << 248}.items():
            self.assertEqual(target.to_bytes(32, "big"), self.output(header(bits=bits))[128:160])

    def test_the_work_of_a_merged_header_is_its_parents(self):
        whole = merge(mine(CHILD))
        self.expect("pow", mine(header(), meets=False), whole[:-80] + mine(whole[-80:], doge.EASY, meets=False))
        self.expect("holds", merge(mine(CHILD, meets=False)))
