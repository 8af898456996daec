"""Dogecoin's scrypt on our machine and on wasmkit, and whether the court's prices cover its time: `scripts/bench court`."""

import argparse
import json
import pathlib
import re
import resource
import shutil
import subprocess
import sys
import tempfile

import wasmtime

from compare import Oracle, unhex

TASK = pathlib.Path(__file__).resolve().parents[3] / "configs/court/dogecoin.json"
IMPORTS, FUNCTIONS, CODE = 2, 3, 10


def number(data):
    """The LEB128 that `data` starts with, and the rest."""
    end = next(index for index, byte in enumerate(data) if byte < 128) + 1
    return sum((byte & 127) << 7 * index for index, byte in enumerate(data[:end])), data[end:]


def padded(value):
    return bytes(value >> shift & 127 | (shift < 28) << 7 for shift in range(0, 35, 7))


def sections(module):
    found, rest = {}, module[8:]
    while rest:
        size, content = number(rest[1:])
        found[rest[0]], rest = content[:size], content[size:]
    return found


def standing_alone(module, bodies):
    """wasmkit's command offers no imports of ours: each becomes a function of the module, at the same index."""
    parts = sections(module)
    imports = re.findall(rb"\x05court.(\w+)\x00(.)", parts.pop(IMPORTS), re.DOTALL)
    text = "".join(f"(func {bodies[name.decode()]})" for name, _ in imports)
    code = sections(bytes(wasmtime.wat2wasm(f"(module {text})")))[CODE][1:]
    for section, first in (FUNCTIONS, b"".join(kind for _, kind in imports)), (CODE, code):
        count, others = number(parts[section])
        parts[section] = padded(count + len(imports)) + first + others
    return module[:8] + b"".join(bytes([section]) + padded(len(part)) + part for section, part in parts.items())


def wasmkit_seconds(module, given, output):
    """Less those of a process that ends at once. It cannot finish, so it divides by zero where the output is right."""
    stores = (f"(i32.store8 offset={at} (local.get 0) (i32.const {byte}))" for at, byte in enumerate(given))
    checks = (f"(i32.load8_u offset={at} (local.get 0)) i32.const {byte} i32.ne i32.or" for at, byte in enumerate(output))
    bodies = {"input_read": " ".join(stores), "finish": f"i32.const 1 i32.const 0 {' '.join(checks)} i32.div_u drop"}
    sizes = {"divide by zero": f"i32.const {len(given)}", "unreachable": "unreachable"}
    times = {trap: [] for trap in sizes}
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "alone.wasm")
        for trap, size in list(sizes.items()) * 30:
            file.write_bytes(standing_alone(module, {**bodies, "input_size": size}))
            before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
            ended = subprocess.run(["wasmkit", "run", file, "run"], capture_output=True, text=True, check=False)
            times[trap].append(sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before)
            if trap not in ended.stderr:
                sys.exit(f"expected wasmkit to end with {trap}, found: {ended.stderr}")
    return min(times["divide by zero"]) - min(times["unreachable"])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ours", required=True, help="the program wasm-trial")
    ours = parser.parse_args().ours
    task = json.loads(TASK.read_text(encoding="utf-8"))
    module, header, oracle = unhex(task["module"]), unhex(task["header"]), Oracle(counts=True)
    first, replays = subprocess.check_output([ours, "measure", task["module"], task["header"]], text=True).split("\n", 1)
    steps, output, *times = first.split()
    if oracle.run(module, header) != ({0}, unhex(output)):
        sys.exit("wasmtime has another output")
    names = "ours", "with a root every 16,384 steps", "with a root every 65,536 steps"
    rows = {name: float(time) / 1e9 for name, time in zip(names, times, strict=True)}
    if shutil.which("wasmkit"):
        rows["wasmkit"] = wasmkit_seconds(module, header, unhex(output))
    else:
        print("there is no wasmkit to compare with")
    print(f"a Dogecoin header: {oracle.instructions:,} instructions of WebAssembly, {int(steps):,} steps")
    for name, seconds in rows.items():
        rate, ratio = oracle.instructions / seconds / 1e6, seconds / rows["ours"]
        print(f"  {name:32}{seconds * 1000:6.1f} ms {rate:6.0f} M instructions/s {ratio:6.2f} of our time")
    print(replays, end="", flush=True)
    sys.exit(subprocess.call([ours, "prices"]))


if __name__ == "__main__":
    main()
