"""Vyper with a cache on disk. Compiling one contract takes up to several seconds."""

import functools
import hashlib
import importlib.metadata
import json
import re
import runpy
import uuid
from unittest import mock

from support.paths import REPOSITORY

CACHE = REPOSITORY / ".build/vyper-cache"
# Every entry has all of these, so that tests which ask for different ones share a compilation.
FORMATS = {"abi", "blueprint_bytecode", "bytecode", "bytecode_runtime", "layout", "method_identifiers"}
# Any import except one of the interfaces that come with the compiler.
FILE_IMPORT = re.compile(r"^(import\b|from\b(?! ethereum\.ercs ))", re.MULTILINE)


@functools.cache
def version():
    return importlib.metadata.version("vyper")


def run_compiler(source, formats):
    import vyper.compiler

    return vyper.compiler.compile_code(source, output_formats=formats)


def compile_code(source, output_formats):
    """Like Vyper's function. A source that imports files is never cached, because they could change."""
    if FILE_IMPORT.search(source):
        return run_compiler(source, output_formats)
    formats = sorted(FORMATS.union(output_formats))
    key = hashlib.sha256(json.dumps([version(), formats, source]).encode()).hexdigest()
    file = CACHE / f"{key}.json"
    try:
        output = json.loads(file.read_bytes())
    except (FileNotFoundError, ValueError):
        output = run_compiler(source, formats)
        CACHE.mkdir(parents=True, exist_ok=True)
        # Tests run side by side, and none may read half an entry.
        partial = CACHE / f"{uuid.uuid4()}.partial"
        partial.write_text(json.dumps(output), encoding="utf-8")
        partial.replace(file)
    return {name: output[name] for name in output_formats}


def run_script(path, run_name=None):
    """Runs a script that imports `compile_code` from Vyper itself, with the cache. Returns its global names."""
    with mock.patch("vyper.compile_code", compile_code):
        return runpy.run_path(str(path), run_name=run_name)


def build_script():
    """The global names of the script that generates the contracts which the program embeds."""
    return run_script(REPOSITORY / "samples/court/build.py")
