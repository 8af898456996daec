#!/usr/bin/env python3
"""Runs a client script of the latest release, unchanged from git, against today's program and Python package.

    scripts/test released-clients      all of them
    scripts/test released-anvil        one

A script that fails here shows that users' scripts would fail too. The only acceptable causes are that it relied on a wrong
result of the release, or on text for people. List such a failure in EXPECTED_DIFFERENCES.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

REPOSITORY = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(REPOSITORY / "Tests/Clients"))

from support import fixtures  # noqa: E402

RELEASE = "c70c1216"
PRINT_COMMAND = """
import json, pathlib, sys, plan
[part] = [part for part in plan.Plan(pathlib.Path(sys.argv[1])).selection([sys.argv[2]]) if part.name == sys.argv[2]]
print(json.dumps(part.command))
"""


class Difference(NamedTuple):
    part: str
    # A regular expression for the report of one failed test: its name, and the assertion that fails.
    failure: str
    # What the release answered, and why that was allowed to change.
    reason: str


EXPECTED_DIFFERENCES: list[Difference] = [
    Difference(
        "off-chain-recovery", r"test_a_restarted_node_replaces_its_underpriced_transaction.*txpool_status.*'0x0' == '0x0'",
        "A transaction below a voted minimum base fee stayed pending, and blocked all later ones of its sender."),
    Difference(
        "off-chain-recovery", r"test_kept_transactions_do_not_put_a_close.*status\(\"channel\", \"alice\"\).*'NoneType'",
        "This test needs alice, whom the test of the underpriced transaction kills and now does not start again."),
    Difference(
        "web3-clients", r"test_dashboard.*not within \d+ s: the reward that was due and paid",
        "The dashboard showed a stolen reward as due and paid. It now shows the correct and the signed balance."),
]
# The line above the report of a failed test, in the output of unittest and of pytest.
REPORT_START = re.compile(r"^={70}\n(?=FAIL: |ERROR: )|^_+ (?=[^_ ].* _+$)", re.MULTILINE)


def failures(code, output):
    """The report of each failed test. A script without a test framework ends at its first failure."""
    if code == 0:
        return []
    # The summary of pytest repeats all failures, so it would make the last report match any of them.
    reports = REPORT_START.split(output.partition("= short test summary info =")[0])[1:]
    return reports or [f"exit code {code}\n{output}"]


def problems(reports, expected):
    """Failures that are not listed, and listed ones that no longer occur."""
    def matches(difference, report):
        return re.search(difference.failure, report, re.DOTALL)

    unlisted = [report for report in reports if not any(matches(one, report) for one in expected)]
    stale = [one for one in expected if not any(matches(one, report) for report in reports)]
    return [
        *(f"error: a script of {RELEASE} no longer works: {report.splitlines()[0]}" for report in unlisted),
        *(f"error: an expected difference did not occur: {one.failure}" for one in stale)]


def check_out(tree):
    git = ["git", "-C", REPOSITORY]
    if subprocess.run([*git, "cat-file", "-e", f"{RELEASE}^{{commit}}"], check=False).returncode != 0:
        print(f"this checkout lacks commit {RELEASE}; a shallow clone gets it with `git fetch --unshallow`")
        sys.exit(fixtures.SKIPPED)
    subprocess.run(["tar", "-x", "-C", tree], input=subprocess.check_output([*git, "archive", RELEASE]), check=True)
    # The Python package is under test, like the program.
    shutil.rmtree(tree / "packaging/python")
    (tree / "packaging/python").symlink_to(REPOSITORY / "packaging/python")
    # This environment is not .venv if the scripts' packages need an older Python.
    (tree / ".venv").symlink_to(sys.prefix)
    os.environ["FIRETOWER_PYTHON"] = sys.executable


def run(part, tree):
    directory = Path(os.environ["FIRETOWER_NODE"]).parent
    command = subprocess.check_output([sys.executable, "-c", PRINT_COMMAND, directory, part], cwd=tree / "scripts/testing")
    variables = {"FIRETOWER_FIXTURES": str(fixtures.FIXTURES)}
    done = subprocess.run(
        json.loads(command), cwd=tree, env=os.environ | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
        text=True, errors="replace", check=False)
    print(done.stdout, end="")
    if done.returncode == fixtures.SKIPPED:
        sys.exit(done.returncode)
    return failures(done.returncode, done.stdout)


def main(part):
    with tempfile.TemporaryDirectory(prefix="release-") as tree:
        # Some scripts run the nodes as another user.
        Path(tree).chmod(0o755)
        check_out(Path(tree))
        reports = run(part, Path(tree))
    expected = [one for one in EXPECTED_DIFFERENCES if one.part == part]
    if found := problems(reports, expected):
        sys.exit("\n".join(found))
    for one in expected:
        print(f"*** differs from {RELEASE}: {one.reason} ***")


if __name__ == "__main__":
    main(*sys.argv[1:])
