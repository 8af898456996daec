"""Third-party test data, which is read in place and is not part of the repository."""

import os
import sys
import unittest
from pathlib import Path

from support.paths import REPOSITORY

FIXTURES = Path(os.environ.get("FIRETOWER_FIXTURES") or REPOSITORY / "../shared/fixtures").resolve()
CASES = FIXTURES.parent / "cases"
ARE_REQUIRED = os.environ.get("FIRETOWER_REQUIRE_FIXTURES") == "1"
# The exit code that scripts/test reports as skipped.
SKIPPED = 77


def is_available(path):
    """Whether the tests that read this path can run. If not, it says so, or fails if the data is required."""
    if path.exists():
        return True
    if ARE_REQUIRED:
        raise FileNotFoundError(f"{path} is missing; set FIRETOWER_FIXTURES")
    print(f"*** NOT TESTED: {path} is missing; set FIRETOWER_FIXTURES ***", flush=True)
    return False


def skip_unless_available(path):
    return unittest.skipUnless(is_available(path), f"{path} is missing")


def exit_unless_available(path):
    if not is_available(path):
        sys.exit(SKIPPED)
