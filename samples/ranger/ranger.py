"""An independent ranger for Firetower's default chain, written from docs/reference/specification.md.

It needs Python 3.11 or 3.12, and `pip install ethereum-execution==2.20.0`.
The exit code is 0 if the chain or the proof is valid, 1 if it is invalid, and 2 if it could not be verified.
"""

import argparse
import json
import sys
import time
import traceback
import urllib.request
from functools import partial
from http.client import HTTPException
from pathlib import Path
from typing import Any

VALID, INVALID, UNVERIFIED = range(3)

try:
    from follower import Follower
    from formats import Invalid, Unverifiable, from_hex, keccak, require
    from genesis import Genesis
    from proofs import PROOF_BYTES_MAX, Fault, verify
except ImportError as missing:
    print(f"could not verify: {missing}; run `pip install ethereum-execution==2.20.0`")
    sys.exit(UNVERIFIED)

POLL_SECONDS: float = 0.25
TIMEOUT_SECONDS: float = 30
FAILURES_MAX: int = 40
# A bundle in hexadecimal is the largest input.
INPUT_BYTES_MAX: int = 6 * PROOF_BYTES_MAX + 4


class NodeError(Exception):
    """A JSON-RPC call has failed."""


def call(url: str, method: str, *parameters: str) -> Any:
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}).encode()
    request = urllib.request.Request(url, body, {"content-type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS) as response:
            answer = json.loads(response.read(INPUT_BYTES_MAX))
    except (OSError, HTTPException, ValueError) as error:
        raise NodeError(f"{method} at {url}: {error}") from error
    if "result" not in answer:
        raise NodeError(f"{method} at {url}: {answer.get('error')}")
    return answer["result"]


def say(text: str) -> None:
    print(text, flush=True)


def show(fault: Fault) -> None:
    say(f"proven: {fault.kind} {fault.rule} at height {fault.height}")
    for address in fault.guilty:
        say(f"guilty: 0x{address.hex()}")


def report(genesis: Genesis, proof: bytes, directory: Path, urls: list[str]) -> None:
    show(verify(genesis, proof))
    directory.mkdir(parents=True, exist_ok=True)
    path = directory / f"{keccak(proof).hex()[:16]}.proof"
    path.write_bytes(proof)
    say(f"saved {path}")
    for url in urls:
        try:
            call(url, "ranger_submitFault", "0x" + proof.hex())
            say(f"submitted to {url}")
        except NodeError as error:
            say(f"not submitted: {error}")


def follow(genesis: Genesis, options: argparse.Namespace) -> int:
    follower = Follower(genesis, partial(call, options.url))
    if from_hex(follower.rpc("council_genesis") or "") != genesis.encoded:
        raise Unverifiable("the node has another genesis")
    last = int(follower.rpc("eth_blockNumber"), 16) if options.once else None
    # The era of an invalid block. The ranger halts until a recovery discards that block.
    halted_in, failures = None, 0
    while last is None or follower.height < last:
        try:
            for era in follower.follow_records():
                say(f"era {era.number} starts at block {era.first_height}")
            era = follower.era_at(follower.height + 1)
            if era is halted_in or not (sealed := follower.fetch(follower.height + 1)):
                require(not options.once, "the node does not serve it")
                time.sleep(POLL_SECONDS)
            elif proof := follower.check(sealed):
                report(genesis, proof, options.proofs, options.submit_to or [options.url])
                if options.once:
                    return INVALID
                halted_in = era
            else:
                say(f"block {follower.height} is valid (round {sealed.certificate.round}, transactions: {len(sealed.block.body)})")
            failures = 0
        except (Invalid, NodeError, Unverifiable) as error:
            # The first two also occur while a node restarts, or if it rolls back between two calls.
            failures += 1
            if isinstance(error, Unverifiable) or failures == FAILURES_MAX:
                raise Unverifiable(f"block {follower.height + 1}: {error}") from error
            time.sleep(POLL_SECONDS)
    return VALID


def verify_file(genesis: Genesis, options: argparse.Namespace) -> int:
    with options.file.open("rb") as file:
        data = file.read(INPUT_BYTES_MAX)
    if data.startswith(b"0x"):
        data = from_hex(data.decode())
    try:
        show(verify(genesis, data))
    except Invalid as error:
        say(f"refused: {error}")
        return INVALID
    return VALID


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(required=True, dest="command")
    following = commands.add_parser("follow", help="check every block of a chain, and prove the first invalid one")
    following.add_argument("url", help="the JSON-RPC URL of a node")
    following.add_argument("--once", action="store_true", help="exit at the node's present height, or at the first fault")
    following.add_argument("--proofs", type=Path, default="proofs", help="the directory for proofs (default: %(default)s)")
    following.add_argument("--submit-to", action="append", metavar="URL", help="a node that gets the proofs instead; repeatable")
    verifying = commands.add_parser("verify", help="verify a saved proof offline")
    verifying.add_argument("file", type=Path, help="a proof or a bundle")
    for command in (following, verifying):
        command.add_argument("--genesis", type=Path, default=".testnet/genesis.json", help="the genesis file (default: %(default)s)")
    options = parser.parse_args()
    try:
        genesis = Genesis(json.loads(options.genesis.read_bytes()))
        return follow(genesis, options) if options.command == "follow" else verify_file(genesis, options)
    except (Unverifiable, NodeError, OSError, ValueError) as error:
        say(f"could not verify: {error}")
    except KeyboardInterrupt:
        say("interrupted")
    except Exception as error:
        # Python would exit with 1, which is a verdict.
        traceback.print_exc()
        say(f"could not verify: {error!r}")
    return UNVERIFIED


if __name__ == "__main__":
    sys.exit(main())
