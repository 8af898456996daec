#!/usr/bin/env python3
"""Converts the .wast files of WebAssembly/spec at the tag wg-1.0 into the form that WasmTests reads.

    pack_wasm_tests.py SPEC/test/core NEW_DIRECTORY

It needs wast2json from WABT. Set FIRETOWER_FIXTURES to the new directory (docs/internals/testing.md).
"""

import argparse
import base64
import gzip
import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

LATER_FEATURES: list[str] = ["saturating-float-to-int", "sign-extension", "simd", "multi-value", "bulk-memory", "reference-types"]
# wast2json no longer knows these assertions. It converts them as traps, for which it also records the result's type.
NAN_ASSERTION: re.Pattern[bytes] = re.compile(rb"^\(assert_return_(canonical|arithmetic)_nan\s+(\(invoke .*\))\)", re.MULTILINE)


def restore_nan_assertion(command: dict[str, Any]) -> dict[str, Any]:
    if command["type"] != "assert_trap" or not command["text"].startswith("nan:"):
        return command
    expected = [result | {"value": command["text"]} for result in command["expected"]]
    return {"type": "assert_return", "line": command["line"], "action": command["action"], "expected": expected}


def convert(script: Path) -> dict[str, Any]:
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        (scratch / script.name).write_bytes(NAN_ASSERTION.sub(rb'(assert_trap \2 "nan:\1")', script.read_bytes()))
        output = scratch / f"{script.stem}.json"
        options = [f"--disable-{feature}" for feature in LATER_FEATURES]
        if subprocess.run(["wast2json", *options, script.name, "-o", output.name], cwd=scratch, check=False).returncode != 0:
            sys.exit(f"error: wast2json cannot convert {script}")
        # Malformed text tests a parser of the text format, which Firetower does not have.
        commands = [
            restore_nan_assertion(command) for command in json.loads(output.read_bytes())["commands"]
            if command.get("module_type") != "text"]
        files = [command["filename"] for command in commands if "filename" in command]
        return {"commands": commands, "modules": {file: base64.b64encode((scratch / file).read_bytes()).decode() for file in files}}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("source", type=Path, help="the directory with the .wast files")
    parser.add_argument("destination", type=Path, help="the fixtures directory to create")
    options = parser.parse_args()
    scripts = sorted(options.source.glob("*.wast"))
    if not scripts:
        parser.error(f"{options.source} contains no .wast file")
    if options.destination.exists():
        parser.error(f"{options.destination} already exists")
    if not shutil.which("wast2json"):
        parser.error("wast2json is missing; install WABT (the Debian package wabt)")
    packs = {script.stem: convert(script) for script in scripts}
    directory = options.destination / "wasm/mvp"
    directory.mkdir(parents=True)
    for name, pack in packs.items():
        (directory / f"{name}.json.gz").write_bytes(gzip.compress(json.dumps(pack).encode()))
    # The Swift tests recognize a fixtures directory by this file.
    Path(f"{options.destination}/MANIFEST.md").write_text(f"wasm/mvp was converted from {options.source}.\n", encoding="utf-8")
    print(f"converted {len(packs)} files with {sum(len(pack['commands']) for pack in packs.values()):,} commands")


if __name__ == "__main__":
    main()
