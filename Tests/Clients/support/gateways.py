"""Starts a gateway for a test or a benchmark."""

import contextlib
import subprocess
import tempfile
from pathlib import Path

from web3 import HTTPProvider

from nodes import Node


@contextlib.contextmanager
def gateway(program, *options, directory=None):
    """Yields a client that never retries."""
    with tempfile.NamedTemporaryFile("w+", encoding="utf-8") as log:
        process = subprocess.Popen([program, "gateway", "--port", "0", *options], cwd=directory, stdout=log)
        try:
            line = Node("").wait("the gateway's URL", lambda: process.poll() or next(
                (line for line in Path(log.name).read_text(encoding="utf-8").splitlines() if line.startswith("gateway: ")), None))
            client = Node(line.split()[1].rstrip(","))
            client.web3.provider = HTTPProvider(client.url, exception_retry_configuration=None)
            client.pid = process.pid
            yield client
        finally:
            process.terminate()
            process.wait()
