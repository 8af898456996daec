"""Runs a small suite in each unmodified test framework, which finds the program on its PATH under the name anvil.

Each suite uses snapshots, time travel, impersonation and revert messages, first with all nodes and then with one validator
killed. A framework gets the environment .venv/tools/NAME with what suites/NAME.txt pins.
Fails if a test fails, or if a process or a directory of the network remains.
"""

import json
import os
import pathlib
import shutil
import tempfile
import time

import pytest

from nodes import expect
from support.anvil import expect_no_remains
from support.compiler import compile_code
from support.environments import environment, execute
from support.ports import free_port
from support.program import program_path

FOLDER = pathlib.Path(__file__).resolve().with_name("suites")


def write_bytecode(project):
    """The frameworks would look for a compiler on the internet."""
    built = compile_code((FOLDER / "Vault.vy").read_text(encoding="utf-8"), output_formats=["abi", "bytecode"])
    contract = {"contractName": "Vault", "abi": built["abi"], "deploymentBytecode": {"bytecode": built["bytecode"]}}
    (project / "contracts/Vault.json").write_text(json.dumps(contract), encoding="utf-8")


def prepare_brownie(project):
    # In the home directory, because Brownie 1.22 fails on a project's "cmd_settings". Only the port is not its default.
    settings = {"port": free_port(), "gas_limit": 12_000_000, "accounts": 10, "base_fee": 0}
    network = {"name": "Anvil", "id": "development", "cmd": "anvil", "host": "http://127.0.0.1", "cmd_settings": settings}
    (project.parent / ".brownie").mkdir()
    path = project.parent / ".brownie/network-config.yaml"
    path.write_text(json.dumps({"live": [], "development": [network]}), encoding="utf-8")
    return ["brownie", "test"], 4


def prepare_ape(project):
    settings = {"foundry": {"host": f"http://127.0.0.1:{free_port()}"}}
    (project / "ape-config.yaml").write_text(json.dumps(settings), encoding="utf-8")
    return ["ape", "test", "--network", "ethereum:local:foundry"], 4


def prepare_wake(_):
    return ["wake", "test"], 2


# Each function writes a project's settings, and returns the command that tests it and the number of tests.
FRAMEWORKS = {"brownie": prepare_brownie, "ape": prepare_ape, "wake": prepare_wake}


def check(name, program, home):
    tools, project = environment(FOLDER / f"{name}.txt").parent, home / "project"
    for folder in (home / "bin", home / "tmp", project / "contracts", project / "tests"):
        folder.mkdir(parents=True)
    (home / "bin/anvil").symlink_to(program)
    shutil.copy(FOLDER / f"{name}_suite.py", project / "tests/test_vault.py")
    write_bytecode(project)
    (command, *arguments), count = FRAMEWORKS[name](project)
    variables = {"HOME": str(home), "TMPDIR": str(home / "tmp"), "PATH": f"{home / 'bin'}:{os.environ['PATH']}"}
    start = time.monotonic()
    output = execute(tools / command, *arguments, folder=project, variables=variables)
    expect(f"{count} passed" in output, f"expected {count} tests to pass:\n{output}")
    expect_no_remains(home / "tmp")
    print(f"{name}: {count} tests passed in {time.monotonic() - start:.0f} s", flush=True)


@pytest.mark.parametrize("name", FRAMEWORKS)
def test_framework(name):
    with tempfile.TemporaryDirectory() as home:
        check(name, program_path(), pathlib.Path(home).resolve())
