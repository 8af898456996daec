"""Small WebAssembly programs for the court."""

import json

from support.paths import REPOSITORY

# (module (func (export "run") unreachable))
TRAP = bytes.fromhex("0061736d01000000 010401600000 03020100 0707010372756e0000 0a05010300000b")
# (module (func (export "run") (loop (br 0))))
ENDLESS = bytes.fromhex("0061736d01000000 010401600000 03020100 0707010372756e0000 0a0901070003400c000b0b")
# Returns its input: (import "court" "input_size") (import "court" "input_read") (import "court" "finish") (memory 1)
# (func (export "run") (call $input_read (i32.const 0) (i32.const 0) (call $input_size)) (call $finish (i32.const 0) (call $input_size)))
ECHO = bytes.fromhex(
    "0061736d01000000 0113046000017f60037f7f7f0060027f7f00600000"
    "02360305636f7572740a696e7075745f73697a650000 05636f7572740a696e7075745f726561640001 05636f7572740666696e6973680002"
    "03020103 0503010001 0707010372756e0003 0a12011000410041001000100141001000 10020b")
COMPILED = REPOSITORY / "configs/court"


def compiled(name):
    return json.loads((COMPILED / name).read_text(encoding="utf-8"))
