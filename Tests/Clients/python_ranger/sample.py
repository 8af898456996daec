"""Makes samples/ranger importable, and runs it as a program."""

import importlib
import site
import subprocess
import sys

from support.environments import VARIABLES, environment
from support.paths import REPOSITORY

SAMPLE = REPOSITORY / "samples/ranger"


def packages():
    return next(environment(REPOSITORY / "Tests/Clients/evm/execution-specs.txt").parents[1].glob("lib/*/site-packages"))


def load(name):
    """Imports a module of this folder that needs the sample's packages, which collecting the tests must not install.

    The sample patches `ethereum-execution`, so the tests in ../evm cannot run afterwards in the same process.
    """
    site.addsitedir(packages())
    site.addsitedir(SAMPLE)
    return importlib.import_module(f"python_ranger.{name}")


def start(directory, *words, stdout=subprocess.PIPE):
    return subprocess.Popen(
        [sys.executable, SAMPLE / "ranger.py", *words], cwd=directory, stdout=stdout, text=True,
        env=VARIABLES | {"PYTHONPATH": str(packages())})


def run(directory, *words):
    """The exit code and the output."""
    process = start(directory, *words)
    output = process.communicate()[0]
    return process.returncode, output
