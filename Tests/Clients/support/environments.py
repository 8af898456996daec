"""Virtual environments in .venv/tools for other projects' programs, whose dependencies exclude ours."""

import os
import subprocess
import sys
import time
import venv

from support.lazy_nodes import expect
from support.paths import REPOSITORY

ENVIRONMENTS = REPOSITORY / ".venv/tools"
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
