"""Calls a node over JSON-RPC."""

import json
import re
import urllib.request
from http.client import HTTPException
from typing import Any

from formats import from_hex, require
from proofs import PROOF_BYTES_MAX

POLL_SECONDS: float = 0.25
TIMEOUT_SECONDS: float = 30
# A bundle in hexadecimal is the largest input.
INPUT_BYTES_MAX: int = 6 * PROOF_BYTES_MAX + 4


class NodeError(Exception):
    """A JSON-RPC call has failed."""


class Refused(NodeError):
    """The node is reachable, and has answered with an error."""


def call(url: str, method: str, *parameters: object) -> Any:
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}).encode()
    request = urllib.request.Request(url, body, {"content-type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS) as response:
            answer = dict(json.loads(response.read(INPUT_BYTES_MAX)))
    except (OSError, HTTPException, TypeError, ValueError) as error:
        raise NodeError(f"{method} at {url}: {error}") from error
    if "result" not in answer:
        raise Refused(f"{method} at {url}: {answer.get('error')}")
    return answer["result"]


def as_bytes(result: Any) -> bytes:
    require(isinstance(result, str) and re.fullmatch("0x[0-9a-fA-F]*", result) and len(result) % 2 == 0, "a result is not data")
    return from_hex(result)
