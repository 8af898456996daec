"""The program under test."""

import os
import pathlib
import subprocess

from support.client import DEADLINE
from support.paths import REPOSITORY


def program_path():
    """pytest's option --program sets the variable."""
    return pathlib.Path(os.environ.get("FIRETOWER_NODE") or REPOSITORY / ".build/scripts/debug/node").resolve()


def run(*words, check=True):
    done = subprocess.run([program_path(), *map(str, words)], capture_output=True, text=True, timeout=2 * DEADLINE, check=False)
    if check and done.returncode:
        raise AssertionError(f"{words[0]} exited with code {done.returncode}:\n{done.stdout}{done.stderr}")
    return done
