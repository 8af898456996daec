"""Asks scripts/python.sh which Python a part runs on."""

import functools
import subprocess
from dataclasses import dataclass
from pathlib import Path

from catalog import REPOSITORY
from scheduler import SKIPPED
from swift_parts import STEPS


class PythonError(Exception):
    """No Python can be chosen, for another reason than a package's versions."""


class NoSuitablePythonError(Exception):
    """A package exists for none of this machine's Pythons."""


@dataclass(frozen=True)
class Python:
    version: str
    executable: str
    # The virtual environment, relative to the repository.
    venv: str
    # Whether the PATH already has it as `python3`.
    is_python3: bool

    def write_launcher(self, directory: Path) -> None:
        """Writes a `python3` that starts it."""
        subprocess.run([REPOSITORY / STEPS, "write_python3", directory, self.executable], check=True)


@functools.cache
def describe(files: frozenset[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run([REPOSITORY / STEPS, "describe_python", *sorted(files)], capture_output=True, text=True, check=False)


def python_for(*files: str) -> Python:
    """The Python for these requirements files. Without files, it is the main one."""
    done = describe(frozenset(files))
    if done.returncode != 0:
        raise (NoSuitablePythonError if done.returncode == SKIPPED else PythonError)(done.stderr.strip().removeprefix("firetower: "))
    version, executable, venv, is_python3 = done.stdout.splitlines()
    return Python(version, executable, venv, is_python3 == "yes")
