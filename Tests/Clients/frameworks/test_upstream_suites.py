"""Runs the unmodified tests in another project's source package, with the program in the place of anvil, Hardhat or geth.

A suite gets the environment .venv/tools/SUITE with what upstream/SUITE.txt pins, and a network namespace that has only
loopback. upstream/SUITE.excluded lists the tests that cannot run there. Fails unless all other tests ran and passed.
To run a part of a suite, give its pytest a test's id or other arguments: `-k moccasin --suite-arguments='-k WORD'`.
"""

import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import NamedTuple

import pytest

from nodes import Difference, expect
from support import namespaces
from support.environments import ENVIRONMENTS, VARIABLES, environment, execute
from support.program import program_path

FOLDER = pathlib.Path(__file__).resolve().with_name("upstream")
# A suite has this long, in seconds.
TIMEOUT = 3600
# The accepted reasons for an exclusion: what the test needs, or that it cannot pass on any node.
CATEGORIES = ("internet", "solc", "npm", "Ganache", "broken")


def prepare_hardhat(home, source):
    """ape-hardhat asks npx and npm about Hardhat, and then has node run the project's copy of it."""
    scripts = {"npx": "echo 2.22.17", "npm": """echo '{"dependencies": {"hardhat": {}}}'""", "node": 'exec "$@"'}
    for name, line in scripts.items():
        (home / "bin" / name).write_text(f"#!/bin/sh\n{line}\n", encoding="utf-8")
        (home / "bin" / name).chmod(0o755)
    (source / "node_modules/.bin").mkdir(parents=True)
    shutil.copy(FOLDER / "hardhat_node.py", source / "node_modules/.bin/hardhat")
    return {}


def prepare_moccasin(*_):
    """Before most commands, Moccasin has uv install the sample project's library."""
    folder = ENVIRONMENTS / "sources/snekmate-0.1.1"
    if not list(folder.glob("*.whl")):
        execute(sys.executable, "-m", "pip", "download", "--no-deps", "-d", folder, "snekmate==0.1.1")
    # With CI, Hypothesis does not fail a test because the machine is busy.
    return {"UV_OFFLINE": "1", "UV_FIND_LINKS": str(folder), "CI": "true"}


def prepare_safe(*_):
    """Some tests that send no request skip themselves without these keys."""
    return {"ENS_CLIENT_API_KEY": "unused", "SAFE_TRANSACTION_SERVICE_API_KEY": "unused"}


def adding(file, folder="."):
    """Prepares a suite by copying one of our files into its sources."""
    def prepare(_, source):
        shutil.copy(FOLDER / file, source / folder)
        return {}
    return prepare


class Suite(NamedTuple):
    # Of the source package. Its version is in the suite's pins. None if the suite is ours and drives an installed program.
    sha256: str | None
    pytest_options: tuple[str, ...] = ()
    # Takes the home directory and the unpacked package, and returns environment variables.
    prepare: Callable[[pathlib.Path, pathlib.Path], dict[str, str]] = lambda *_: {}


# The CI of safe-eth-py runs Ganache with these settings.
LIKE_GANACHE = (
    "--chain-id 1337 --gas-limit 10000000 --accounts 30 --balance 10000 "
    "--mnemonic 'myth like bonus scare over problem client lizard pioneer submit female collect'")
SUITES = {
    # test_gas_price reaches the node only if Ape did not start it. Ape still starts the nodes on other ports.
    "ape-foundry": Suite(
        "8de3a4da2c3c25ebf8882b58f3a7b907bd7ce6e98cc348ea65aa0eb7f3f255a4",
        ("--suite-anvil=--balance 100000 --steps-tracing --block-base-fee-per-gas 0 --gas-price 0",)),
    # The gas report comes last, because it leaves gas tracking on, which changes the names in a trace.
    "ape-hardhat": Suite(
        "a9f4a540e479bed281ce79a5e6dd9c16708eba0899c459d692efb6867256f753",
        ("--no-cov", "-o", "testpaths=tests/test_[!g]*.py tests/test_gas_report.py"), prepare_hardhat),
    # The ZKsync tests come first, because they would inherit the global configuration of any earlier test.
    "moccasin": Suite(
        "7898d42ce867b82556ff9c81852394faf7ffec8410e7ff4458760ba7c754f749",
        ("-o", "testpaths=tests/zksync tests/cli tests/integration tests/live tests/unit"), prepare_moccasin),
    "safe-eth-py": Suite(
        "0d11f0e9ffc9b2f9ca359b9e6216d1748c9c8339c4d2d7258435b65291e15050",
        ("--ds=safe_settings", "--suite-postgres", f"--suite-anvil={LIKE_GANACHE}"), prepare_safe),
    "web3": Suite(
        "8d898fe1909037d6269c998d27c1806ce201cf6d7e49514ad6f3e4dcc64e6e9a",
        ("-o", "addopts=", "tests/integration/go_ethereum/web3_suite.py"), adding("web3_suite.py", "tests/integration/go_ethereum")),
    "cryo": Suite(None, ("--suite-anvil=--validators 1 --rangers 0", "cryo_suite.py"), adding("cryo_suite.py")),
}


def source_package(name):
    """The suite's archive, which is downloaded once."""
    pins = (FOLDER / f"{name}.txt").read_text(encoding="utf-8").splitlines()
    pin = next(line for line in pins if line.startswith(f"{name}=="))
    folder = ENVIRONMENTS / "sources" / SUITES[name].sha256
    if not list(folder.glob("*.tar.gz")):
        folder.mkdir(parents=True, exist_ok=True)
        wanted = folder / "requirements.txt"
        wanted.write_text(f"{pin} --hash=sha256:{SUITES[name].sha256}\n", encoding="utf-8")
        execute(sys.executable, "-m", "pip", "download", "--no-deps", "--no-binary", name, "-d", folder, "-r", wanted)
    return next(folder.glob("*.tar.gz"))


def exclusions(name):
    """The ids of the excluded tests, classes and files. Each is indented, below a line "CATEGORY: reason"."""
    excluded, has_reason = [], False
    for line in (FOLDER / f"{name}.excluded").read_text(encoding="utf-8").splitlines():
        if line.startswith(" "):
            expect(has_reason, f"{line.strip()} is excluded without a reason")
            excluded.append(line.strip())
        elif line and not line.startswith("#"):
            category, _, reason = line.partition(": ")
            expect(category in CATEGORIES and reason, f"expected one of {CATEGORIES} and a reason, found: {line}")
            has_reason = True
        elif not line:
            has_reason = False
    return excluded


def isolated(command):
    """The command in its own network, IPC and process namespaces, so that everything that it starts ends with it."""
    user = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
    # The shell stays as process 1, which must reap orphans.
    shell = ["sh", "-c", 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up && "$@"; exit $?', "sh"]
    return ["unshare", *user, "--net", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc", *shell, *command]


def run_pytest(name, program, arguments, home):
    """Returns pytest's exit code and the report of upstream/suite_report.py."""
    suite, python = SUITES[name], environment(FOLDER / f"{name}.txt")
    source, report = home / "source", home / "report.json"
    for folder in (source, home / "bin", home / "tmp"):
        folder.mkdir()
    if suite.sha256:
        execute("tar", "-xf", source_package(name), "-C", source, "--strip-components=1", "--no-same-owner")
    for link in ("anvil", "firetower"):
        (home / "bin" / link).symlink_to(program)
    variables = VARIABLES | suite.prepare(home, source) | {
        "HOME": str(home), "TMPDIR": str(home / "tmp"), "PYTHONPATH": str(FOLDER), "PYTHONUNBUFFERED": "1",
        "PATH": f"{home / 'bin'}:{python.parent}:{os.environ['PATH']}",
    }
    command = [
        python, "-m", "pytest", "-p", "suite_report", "-p", "suite_servers", "--tb=short", "--disable-warnings",
        f"--suite-report={report}", *(f"--suite-exclude={test}" for test in exclusions(name)),
        *suite.pytest_options, *arguments]
    try:
        done = subprocess.run(isolated(command), cwd=source, env=variables, stdin=subprocess.DEVNULL, timeout=TIMEOUT)
    except subprocess.TimeoutExpired as error:
        raise Difference(f"the tests did not end within {TIMEOUT} s") from error
    finally:
        shutil.rmtree(f"{VARIABLES['PYTHONPYCACHEPREFIX']}{home}", ignore_errors=True)
    expect(report.exists(), f"pytest wrote no report, and exited with {done.returncode}")
    return done.returncode, json.loads(report.read_text(encoding="utf-8"))


def check(name, program, arguments, home):
    start = time.monotonic()
    status, report = run_pytest(name, program, arguments, home)
    outcomes = report["outcomes"]
    problems = [f"{outcome}: {test}" for test, outcome in outcomes.items() if outcome != "passed"]
    if not arguments:
        problems += [f"excluded, but no such test: {test}" for test in report["unmatched"]]
    passed = sum(outcome == "passed" for outcome in outcomes.values())
    print(f"{name}: {passed} of {len(outcomes)} tests passed in {time.monotonic() - start:.0f} s; {report['excluded']} excluded")
    expect(not problems, "\n".join(["not every test passed", *problems]))
    expect(status == 0 and passed > 0, f"pytest exited with {status} after {passed} tests")


@pytest.mark.parametrize("name", SUITES)
def test_suite(name, option):
    namespaces.skip_unless_allowed(*isolated(["true"]))
    with tempfile.TemporaryDirectory() as home:
        check(name, program_path(), shlex.split(option("suite_arguments", "")), pathlib.Path(home).resolve())
