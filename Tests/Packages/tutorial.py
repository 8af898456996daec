#!/usr/bin/env python3
"""Runs docs/start/tutorial-bapp.md from the page itself, in an empty directory, with a wheel in a fresh virtual environment.

    tutorial.py --wheel dist/firetower-*.whl
    tutorial.py --program .build/scripts/debug/node        makes a wheel of that executable first
    tutorial.py --program PROGRAM --ranger                 runs docs/guides/python-ranger.md instead

Every `sh` block runs in one shell. Every `python` block is saved under the name that the text before it gives, and must be
run by a later command. A `text` block is how the output of the preceding commands must end; "…" stands for any text.
packages.py runs the same with the released wheel.
"""

import argparse
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
PAGE = REPOSITORY / "docs/start/tutorial-bapp.md"
RANGER_PAGE = REPOSITORY / "docs/guides/python-ranger.md"
SECONDS_MAX = 600
MARK = "--- end of block ---"
# The only deviation from the page: networks take free ports, so that the test can run beside others.
PRELUDE = """
set -e -o pipefail
firetower() { if [ "$1" = up ]; then command firetower "$@" --base-port 0; else command firetower "$@"; fi; }
"""
# Alice's balances after each step. They are listed here so that the page cannot lose a check unnoticed.
BALANCES = ["100 GOLD, 0 KLAY", "90 GOLD, 0 KLAY", "25 GOLD, 0 KLAY", "5 GOLD, 0 KLAY", "85 GOLD, 0.99…"]


def expect(condition, message):
    if not condition:
        raise AssertionError(message)


def read_page(page):
    """The page as steps: [shell commands, the expected end of their output or None]."""
    text, steps, position = page.read_text(encoding="utf-8"), [], 0
    blocks = list(re.finditer(r"^```(\w*)\n(.*?)^```$", text, re.DOTALL | re.MULTILINE))
    expect(2 * len(blocks) == text.count("```"), "the page has a code block that this test cannot read")
    for block in blocks:
        language, code = block.groups()
        if language == "sh":
            steps.append([code, None])
        elif language == "python":
            [name] = re.findall(r"Save this as `(.+?)`", text[position:block.start()])
            expect(f"python {name}" in text[block.end():], f"no command runs {name}")
            steps.append([f"printf %s {shlex.quote(code)} > {name}\n", None])
        else:
            expect(language == "text", f"cannot run a block in {language!r}")
            steps[-1][1] = code
        position = block.end()
    shown = [output.splitlines()[-1] for _, output in steps if output]
    expect(page != PAGE or shown == BALANCES, f"the page shows the balances {shown}")
    return steps


def run(wheel, directory, wrap=lambda *command: list(command), page=PAGE):
    """Follows the tutorial in `directory`, and returns its output. `wrap` turns a command into the one that is started."""
    steps = read_page(page)
    script = PRELUDE + "".join(f"{commands}echo {shlex.quote(MARK)}\n" for commands, _ in steps)
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"} | {"WHEEL": str(wheel)}
    with tempfile.TemporaryFile("w+", encoding="utf-8") as log:
        try:
            code = subprocess.run(
                wrap("bash", "-c", script), cwd=directory, env=environment, stdin=subprocess.DEVNULL, stdout=log,
                stderr=subprocess.STDOUT, timeout=SECONDS_MAX, check=False).returncode
        finally:
            is_left = (directory / ".testnet").exists()
            if is_left:
                subprocess.run(wrap(directory / "venv/bin/firetower", "reset", "--force"), cwd=directory, check=False)
        log.seek(0)
        outputs = log.read().split(MARK + "\n")
    expect(code == 0, f"exit code {code} from\n{steps[min(len(outputs), len(steps)) - 1][0]}{outputs[-1]}")
    for (commands, expected), output in zip(steps, outputs):
        pattern = ".*".join(map(re.escape, (expected or "").split("…")))
        expect(re.search(rf"^{pattern}\Z", output, re.MULTILINE), f"{commands}printed\n{output}instead of\n{expected}")
    expect(not is_left, "the tutorial leaves its network behind")
    return "".join(outputs)


def make_wheel(program, directory):
    """A wheel as scripts/package makes it, but around an existing executable and for this machine only."""
    source = shutil.copytree(REPOSITORY / "packaging/python", directory / "source")
    (source / "licenses").mkdir()
    shutil.copy(REPOSITORY / "LICENSE", source / "licenses/firetower")
    subprocess.run([sys.executable, "-m", "venv", directory / "builder"], check=True)
    facts = {"FIRETOWER_PROGRAM": str(program), "FIRETOWER_VERSION": "0", "FIRETOWER_PLATFORM": "any"}
    subprocess.run(
        [directory / "builder/bin/pip", "wheel", "--quiet", "--disable-pip-version-check", "--no-deps", "--wheel-dir",
         directory, source], env=os.environ | facts, check=True)
    [wheel] = directory.glob("*.whl")
    return wheel


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("--wheel", type=pathlib.Path)
    source.add_argument("--program", type=pathlib.Path)
    parser.add_argument("--verbose", action="store_true", help="print the output of the commands")
    parser.add_argument("--ranger", action="store_true", help="run the guide to the Python ranger")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="firetower-tutorial-") as name:
        directory = pathlib.Path(name)
        wheel = options.wheel.resolve() if options.wheel else make_wheel(options.program.resolve(), directory)
        (directory / "empty").mkdir()
        try:
            output = run(wheel, directory / "empty", page=RANGER_PAGE if options.ranger else PAGE)
        except AssertionError as error:
            sys.exit(f"{parser.prog}: {error}")
    print(output if options.verbose else "", "tutorial: every command ran, and all results are right", sep="")


if __name__ == "__main__":
    main()
