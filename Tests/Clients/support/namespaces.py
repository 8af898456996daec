"""Linux namespaces, which an ordinary container refuses even to root."""

import subprocess
import unittest


def skip_unless_allowed(*command):
    """`command` does nothing, in the namespaces that a test needs."""
    try:
        tried = subprocess.run(command, capture_output=True, text=True, errors="replace", check=False)
    except FileNotFoundError as error:
        raise unittest.SkipTest(f"requires {error.filename}") from error
    if tried.returncode != 0:
        raise unittest.SkipTest(f"requires permission to create namespaces: {tried.stderr.strip()}")
