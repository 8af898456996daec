#!/usr/bin/env python3
"""Runs docs/features/dogecoin.md in an empty directory, with nothing on the PATH but an installed wheel's command.

    dogecoin_page.py --wheel dist/firetower-*.whl

packages.py runs the same with the released wheel, and with the checkout and the toolchain hidden.
"""

import argparse
import pathlib
import runpy
import subprocess
import sys
import tempfile

from tutorial import PRELUDE, REPOSITORY, SECONDS_MAX, expect

PAGE = REPOSITORY / "docs/features/dogecoin.md"
TRANSCRIPTS = runpy.run_path(str(REPOSITORY / "Tests/Scripts/transcripts.py"))


def run(program, directory, wrap=lambda *command: list(command)):
    """`wrap` turns a command into the one that is started."""
    text = PAGE.read_text(encoding="utf-8")
    blocks = list(TRANSCRIPTS["blocks"](text))
    expect(len(blocks) == text.count("```sh") > 0, "the page has commands that are not run")
    with tempfile.TemporaryDirectory() as path:
        pathlib.Path(path, "firetower").symlink_to(program)
        try:
            for block in blocks:
                done = subprocess.run(
                    wrap("bash", "-c", f'PATH="$0"{PRELUDE}{block.code}', path), cwd=directory, stdin=subprocess.DEVNULL,
                    stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=SECONDS_MAX, check=False)
                report = f"{block.code}exited with {done.returncode} and printed\n{done.stdout}"
                expect(done.returncode == int(block.options.get("exit", 0)), report)
                expect(block.output is None or TRANSCRIPTS["matches"](block.output, done.stdout), report)
        finally:
            if (directory / ".testnet").exists():
                subprocess.run(wrap(program, "reset", "--force"), cwd=directory, check=False)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--wheel", required=True)
    wheel = parser.parse_args().wheel
    with tempfile.TemporaryDirectory() as environment, tempfile.TemporaryDirectory() as empty:
        subprocess.run([sys.executable, "-m", "venv", environment], check=True)
        subprocess.run([f"{environment}/bin/pip", "install", "--quiet", "--disable-pip-version-check", wheel], check=True)
        run(pathlib.Path(environment, "bin/firetower"), pathlib.Path(empty))
    print(f"{PAGE.name}: every command printed what the page shows")
