#!/usr/bin/env python3
"""Runs the worked examples of the manual as they are written, and compares their output with the page.

    transcripts.py [--show] [PAGE or DIRECTORY ...]

An example is a `sh` or `python` block that a `text` block follows directly. The examples of a page run in order, in one
empty directory and one network namespace, so they can use the default ports. The `text` block is stdout and stderr together.
Hashes, addresses, times and the width of spaces are ignored, and a line `...` stands for any number of lines.

Comments on the lines before a block control it:

    <!-- run -->             runs a block whose output the page does not show
    <!-- file: NAME -->      saves a block of any language as a file
    <!-- exit: 1 -->         the block must end with this exit code instead of 0
    <!-- varies: REGEX -->   also ignores these matches in the output, such as heights on a chain with timed blocks
    <!-- until: TEXT -->     leaves the block running, as in a second terminal, once it has printed TEXT
    <!-- cluster -->         runs a block only beside the Kubernetes cluster of Tests/Packages/kubelet.py

--show prints what each block has written. $FIRETOWER_NODE selects another build of the program.
"""

import argparse
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
from typing import NamedTuple

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
PROGRAM = pathlib.Path(os.environ.get("FIRETOWER_NODE", REPOSITORY / ".build/scripts/debug/node")).resolve()
STEP_SECONDS_MAX = 240
POLL_SECONDS = 0.05
SKIPPED = 77
# The shell stays as process 1, which collects orphans. All processes of a page end with it.
ISOLATED = [
    "unshare", "--map-root-user", "--net", "--pid", "--fork", "--mount-proc", "--kill-child",
    "bash", "-c", 'ip link set lo up && "$@"; exit $?', "bash"]
BLOCK = re.compile(r"((?:^<!-- [^\n]* -->\n)*)^```(\w*)\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?", re.DOTALL | re.MULTILINE)
HASH = r'\b(?:0x[0-9a-fA-F]{40,}|0x[0-9a-f]{8}\b(?![…"])|0x[0-9a-fA-F]+…[0-9a-fA-F]*|[0-9a-f]{64})'
TIME = r"\b(?:\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d(?:\.\d+)?Z?|\b\d[\d.,]* ?(?:[µm]?s|seconds?)\b"
# Variables and the working directory carry over to the next block, as in a terminal.
PROLOGUE = """
[ ! -f "$0" ] || . "$0"
trap '{ export -p; printf "cd %q\\n" "$PWD"; } >"$0"' EXIT
set -ae
"""


class Block(NamedTuple):
    line: int
    language: str
    code: str
    output: str | None
    options: dict[str, str]


def blocks(text):
    """The blocks of a page that are run or saved."""
    for match in BLOCK.finditer(text):
        options = dict(re.findall(r"<!-- (\w+)(?:: (.*))? -->", match[1]))
        if unknown := options.keys() - {"run", "file", "exit", "varies", "until", "cluster"}:
            raise ValueError(f"unknown instructions before a block: {sorted(unknown)}")
        if options or (match[2] in ("sh", "python") and match[4] is not None):
            yield Block(text.count("\n", 0, match.start()) + 1, match[2], match[3], match[4], options)


def normalized(text, varies):
    masked = re.sub("|".join(filter(None, (HASH, TIME, varies))), "#", text, flags=re.MULTILINE)
    return [" ".join(line.split()) for line in masked.splitlines() if line.strip()]


def matches(shown, printed, varies=None):
    pattern = "".join(r"(?:.*\n)*" if line == "..." else re.escape(line + "\n") for line in normalized(shown, varies))
    return re.fullmatch(pattern, "".join(line + "\n" for line in normalized(printed, varies))) is not None


def execute(block, folder):
    """Returns the exit code, which is None while the block still runs, and its output."""
    name, until, log = block.options.get("file"), block.options.get("until"), folder / f"{block.line}.log"
    if name:
        script = 'mkdir -p "$(dirname "$2")"; printf %s "$1" >"$2"'
    else:
        script = 'python -c "$1"' if block.language == "python" else block.code
    with log.open("wb") as file:
        process = subprocess.Popen(
            ["bash", "-c", PROLOGUE + script, folder / "variables", block.code, name or ""], cwd=folder / "work",
            stdin=subprocess.DEVNULL, stdout=file, stderr=file)
    deadline = time.monotonic() + STEP_SECONDS_MAX
    while process.poll() is None and time.monotonic() < deadline and not (until and until.encode() in log.read_bytes()):
        time.sleep(POLL_SECONDS)
    return process.poll(), log.read_text("utf-8").replace(f"{folder}/work/", "")


def run_page(page, folder, shows, has_cluster):
    """Returns whether every example of the page holds."""
    for name in ("bin", "work/scripts"):
        (folder / name).mkdir(parents=True)
    (folder / "bin/firetower").symlink_to(PROGRAM)
    # The real script would build the program first.
    script = folder / "work/scripts/testnet"
    script.write_text('#!/bin/sh\nFIRETOWER_TESTNET=$0 exec firetower "$@"\n', encoding="utf-8")
    script.chmod(0o755)
    os.environ |= {
        "PATH": os.pathsep.join([str(folder / "bin"), os.path.dirname(sys.executable), os.environ["PATH"]]),
        "PYTHONPATH": str(REPOSITORY / "packaging/python"), "PYTHONUNBUFFERED": "1", "TMPDIR": str(folder),
        "FIRETOWER_CACHE": str(folder / "cache")}
    holds = True
    for block in blocks(page.read_text("utf-8")):
        if "cluster" in block.options and not has_cluster:
            continue
        code, printed = execute(block, folder)
        until, place = block.options.get("until"), f"{page.name}:{block.line}"
        has_worked = code is None and until in printed if until else code == int(block.options.get("exit", 0))
        if not has_worked:
            print(f"FAIL: {place}: {'timeout' if code is None else f'exit code {code}'}\n{block.code}{printed}")
            return False
        if block.output is not None and not matches(block.output, printed, block.options.get("varies")):
            print(f"FAIL: {place}: the output differs from the page. It was:\n{printed}")
            holds = False
        elif shows:
            print(f"{place}:\n{printed}")
    return holds


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--show", action="store_true")
    parser.add_argument("--isolated-in", type=pathlib.Path, help=argparse.SUPPRESS)
    parser.add_argument("--cluster", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("paths", nargs="*", type=pathlib.Path, default=[REPOSITORY / "README.md", REPOSITORY / "docs"])
    options = parser.parse_args()
    if options.isolated_in:
        return 0 if run_page(options.paths[0], options.isolated_in, options.show, options.cluster) else 1
    if sys.platform != "linux" or subprocess.run([*ISOLATED, "true"], check=False).returncode:
        print("requires Linux, `ip`, and permission to create namespaces")
        return SKIPPED
    pages = [page for path in options.paths for page in (sorted(path.rglob("*.md")) if path.is_dir() else [path])]
    codes = []
    for page in (page for page in pages if any(blocks(page.read_text("utf-8")))):
        begin = time.monotonic()
        with tempfile.TemporaryDirectory() as folder:
            words = [*ISOLATED, sys.executable, __file__, "--isolated-in", folder, page, *["--show"] * options.show]
            codes.append(subprocess.run(words, check=False).returncode)
        print(f"{page.name}: {'FAILED' if codes[-1] else 'passed'} in {time.monotonic() - begin:.0f} s", flush=True)
    return int(any(codes)) if codes else "these pages have no example"


if __name__ == "__main__":
    sys.exit(main())
