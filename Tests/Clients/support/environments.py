"""Virtual environments in the folder `tools` of ours, such as .venv/tools, for other projects' programs, whose dependencies exclude ours."""

import os
import re
import subprocess
import sys
import time
import unittest
import venv
from pathlib import Path

from support.lazy_nodes import expect
from support.paths import REPOSITORY

ENVIRONMENTS = (REPOSITORY / ".venv" if sys.prefix == sys.base_prefix else Path(sys.prefix)) / "tools"
# A program has this long, in seconds.
TIMEOUT = 600
# Most of pip's time would go into compiling modules that are never imported. Python compiles the others on first use.
VARIABLES = os.environ | {"PYTHONDONTWRITEBYTECODE": "", "PYTHONPYCACHEPREFIX": str(ENVIRONMENTS / "bytecode")}


def execute(*words, folder=None, variables=None):
    """Runs a program that must succeed, and returns its output."""
    words = [str(word) for word in words]
    try:
        done = subprocess.run(
            words, cwd=folder, env=VARIABLES | (variables or {}), capture_output=True, text=True, timeout=TIMEOUT)
    except subprocess.TimeoutExpired as error:
        expect(False, str(error))
    expect(done.returncode == 0, f"{' '.join(words)} fails:\n{done.stdout[-8000:]}{done.stderr[-4000:]}")
    return done.stdout


def environment(pins):
    """The Python that has the packages in the file `pins`. It is created again if that file or our own Python changes."""
    # scripts/test chooses a Python that fits, if the part lists the file as one of its `pins`.
    limit = re.search(r"^# Newest Python: 3\.(\d+) (.*)", pins.read_text(encoding="utf-8"), re.MULTILINE)
    if limit and sys.version_info.minor > int(limit[1]):
        raise unittest.SkipTest(f"{pins.name} needs Python 3.{limit[1]} or older {limit[2]}")
    home = ENVIRONMENTS / pins.stem
    python, record = home / "bin/python", home / "installed"
    wanted = f"{sys.version}\n{pins.read_text(encoding='utf-8')}"
    if python.exists() and record.exists() and record.read_text(encoding="utf-8") == wanted:
        return python
    start = time.monotonic()
    venv.create(home, clear=True, symlinks=True)
    # The pins are complete, and some override what a package asks for.
    execute(sys.executable, "-m", "pip", "--python", python, "install", "--no-deps", "--no-compile", "-r", pins)
    record.write_text(wanted, encoding="utf-8")
    print(f"{pins.stem}: installed in {time.monotonic() - start:.0f} s", flush=True)
    return python
