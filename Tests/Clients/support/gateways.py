"""Starts a gateway for a test or a benchmark."""

import contextlib
import subprocess
import tempfile
from pathlib import Path

from support.client import wait_until
from support.lazy_nodes import LazyNode, expect


def announced_url(log):
    lines = Path(log.name).read_text(encoding="utf-8").splitlines()
    return next((line.split()[1].rstrip(",") for line in lines if line.startswith("gateway: ")), None)


@contextlib.contextmanager
def gateway(program, *options, directory=None):
    """Yields a client that never retries."""
    with tempfile.NamedTemporaryFile("w+", encoding="utf-8") as log:
        process = subprocess.Popen([program, "gateway", "--port", "0", *options], cwd=directory, stdout=log)
        try:
            wait_until("the gateway's URL", lambda: process.poll() is not None or announced_url(log))
            expect(announced_url(log), f"the gateway exited with code {process.returncode}")
            client = LazyNode(announced_url(log), retries=False)
            client.pid = process.pid
            yield client
        finally:
            process.terminate()
            process.wait()
