"""Runs random programs on our machine and on wasmtime, which must end alike: `scripts/test wasm`."""

import argparse
import collections
import subprocess
import sys

import wasmtime
from wasmtime import FuncType, TrapCode, ValType

# Our statuses for each of wasmtime's traps. It has one for all that is beyond a table, where we tell calls from copies.
STATUSES = {
    TrapCode.UNREACHABLE: {1},
    TrapCode.MEMORY_OUT_OF_BOUNDS: {2},
    TrapCode.TABLE_OUT_OF_BOUNDS: {2, 6},
    TrapCode.INTEGER_DIVISION_BY_ZERO: {3},
    TrapCode.INTEGER_OVERFLOW: {4},
    TrapCode.BAD_CONVERSION_TO_INTEGER: {5},
    TrapCode.INDIRECT_CALL_TO_NULL: {6},
    TrapCode.BAD_SIGNATURE: {7},
}
FUEL = 1 << 40


class Finished(Exception):
    """The program has handed out its output."""


class Oracle:
    """wasmtime with the court's three functions."""

    def __init__(self, counts=False):
        config = wasmtime.Config()
        config.cranelift_opt_level = "none"
        config.parallel_compilation = False
        config.consume_fuel = counts
        # The Python class has no property for it.
        wasmtime._ffi.wasmtime_config_cranelift_nan_canonicalization_set(config.ptr(), True)
        self.counts, self.instructions, self.input = counts, 0, b""
        self.engine = wasmtime.Engine(config)
        self.linker = wasmtime.Linker(self.engine)
        for function, takes, leaves in (self.input_size, 0, 1), (self.input_read, 3, 0), (self.finish, 2, 0):
            kind = FuncType([ValType.i32() for _ in range(takes)], [ValType.i32() for _ in range(leaves)])
            self.linker.define_func("court", function.__name__, kind, function, access_caller=True)

    def input_size(self, _caller):
        return len(self.input)

    def input_read(self, caller, target, offset, count):
        if count:
            caller["memory"].write(caller, self.input[offset : offset + count], target)

    def finish(self, caller, start, count):
        raise Finished(bytes(caller["memory"].read(caller, start, start + count)))

    def run(self, code, given):
        """The statuses that fit its ending, and the output."""
        self.input = given
        with wasmtime.Store(self.engine) as store, wasmtime.Module(self.engine, code) as module:
            if self.counts:
                store.set_fuel(FUEL)
            try:
                self.linker.instantiate(store, module).exports(store)["run"](store)
                ending = {0}, b""
            except Finished as finished:
                ending = {0}, finished.args[0]
            except wasmtime.Trap as trap:
                ending = STATUSES[trap.trap_code], b""
            if self.counts:
                self.instructions = FUEL - store.get_fuel()
            return ending


def unhex(text):
    return bytes.fromhex(text.removeprefix("0x"))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ours", required=True, help="the program wasm-trial")
    parser.add_argument("--seed", type=int, default=1, help="of the first program")
    parser.add_argument("count", type=int, nargs="?", default=2000)
    options = parser.parse_args()
    oracle, endings, total = Oracle(), collections.Counter(), 0
    command = [options.ours, "programs", str(options.seed), str(options.count)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as ours:
        for line in ours.stdout:
            seed, module, given, steps, status, output = line.split()
            statuses, expected = oracle.run(unhex(module), unhex(given))
            if int(status) not in statuses or unhex(output) != expected:
                sys.exit(
                    f"expected status {statuses} with 0x{expected.hex()}, found {status} with {output}\n"
                    f"again: scripts/test wasm 1 --seed {seed}"
                )
            endings[int(status)] += 1
            total += int(steps)
    if ours.returncode or sum(endings.values()) != options.count:
        sys.exit(f"our side ended with code {ours.returncode} after {sum(endings.values())} programs")
    statuses = dict(sorted(endings.items()))
    print(f"wasmtime agrees on {options.count:,} programs of {total:,} steps; by status: {statuses}")


if __name__ == "__main__":
    main()
