"""An independent ranger for Firetower's default chain, written from docs/reference/specification.md.

It needs Python 3.11 or 3.12, and `pip install ethereum-execution==2.20.0`.
The exit code is 0 if the chain or the proof is valid, 1 if it is invalid, and 2 if it could not be verified.
"""

import argparse
import json
import sys
import time
import traceback
from functools import partial
from pathlib import Path

VALID, INVALID, UNVERIFIED = range(3)

try:
    from follower import Follower
    from formats import Invalid, SealedBlock, Unverifiable, from_hex, keccak, require
    from genesis import Genesis
    from node import INPUT_BYTES_MAX, POLL_SECONDS, NodeError, call
    from proofs import Conviction, Fault, verify
    from reward import Reporter
except ImportError as missing:
    print(f"could not verify: {missing}; run `pip install ethereum-execution==2.20.0`")
    sys.exit(UNVERIFIED)

# The pause after a failure doubles up to this limit.
RETRY_SECONDS_MAX: float = 4
FAILURES_MAX: int = 8
COUNCIL_SOURCES: dict[str, str] = {
    "genesis": "the genesis",
    "history": "sealed changes of the genesis's council",
    "recoveryRecord": "a recovery record"}


def say(text: str) -> None:
    print(text, flush=True)


def show(fault: Fault, *notes: str) -> None:
    say(f"proven: {fault.kind} {fault.rule} at height {fault.height}")
    for line in (*notes, *(f"guilty: 0x{address.hex()}" for address in fault.guilty)):
        say(line)


def show_block(sealed: SealedBlock, unverified: str | None) -> None:
    block, certificate = sealed
    if unverified:
        trusted = "state root and next council" if block.extension.next_council else "state root"
        say(f"block {certificate.height} is unverified: {unverified}; taking its {trusted} on trust")
    else:
        say(f"block {certificate.height} is valid (round {certificate.round}, transactions: {len(block.body)})")


def report(genesis: Genesis, proof: bytes, directory: Path, urls: list[str]) -> None:
    conviction = verify(genesis, proof)
    show(conviction.fault)
    directory.mkdir(parents=True, exist_ok=True)
    path = directory / f"{keccak(conviction.proof).hex()[:16]}.proof"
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
    if options.start == "latest":
        follower.skip_to_latest()
        source = COUNCIL_SOURCES[follower.eras[-1].council_source(follower.height + 1)]
        say(f"starting at block {follower.height + 1}; taking the word of {options.url} for the earlier blocks, "
            f"and for the council, which comes from {source}")
    # The era of an invalid block. The ranger halts until a recovery discards that block.
    halted_in, failures, pause = None, 0, POLL_SECONDS
    while last is None or follower.height < last:
        try:
            checked = follower.height
            if era := follower.follow_record():
                say(f"era {era.number} starts at block {era.first_height}")
            elif follower.height < checked:
                say(f"a recovery keeps one branch of a fork; checking it from block {follower.height + 1}")
            era = follower.era_at(follower.height + 1)
            if era is halted_in or not (sealed := follower.fetch(follower.height + 1)):
                require(not options.once, "the node does not serve it")
                time.sleep(POLL_SECONDS)
            elif (verdict := follower.check(sealed)).proof:
                report(genesis, verdict.proof, options.proofs, options.submit_to or [options.url])
                if options.once:
                    return INVALID
                halted_in = era
            else:
                show_block(sealed, verdict.unverified)
            failures, pause = 0, POLL_SECONDS
        except (Invalid, NodeError) as error:
            # `Invalid` also occurs if the node rolls back between two calls. Without `--once`, an outage may last forever.
            if options.once or isinstance(error, Invalid):
                failures += 1
            if failures == FAILURES_MAX:
                raise Unverifiable(f"block {follower.height + 1}: {error}") from error
            if pause == POLL_SECONDS:
                say(f"retrying block {follower.height + 1}: {error}")
            time.sleep(pause)
            pause = min(2 * pause, RETRY_SECONDS_MAX)
    if follower.first_unverified:
        raise Unverifiable(f"block {follower.first_unverified} is unverified, and all later results depend on its state root")
    return VALID


def read_genesis(path: Path) -> Genesis:
    try:
        return Genesis(json.loads(path.read_bytes()))
    except Invalid as error:
        raise Unverifiable(f"{path}: {error}") from error


def read_proof(genesis: Genesis, path: Path) -> Conviction:
    with path.open("rb") as file:
        data = file.read(INPUT_BYTES_MAX)
    return verify(genesis, from_hex(data.decode()) if data.startswith(b"0x") else data)


def verify_file(genesis: Genesis, options: argparse.Namespace) -> int:
    conviction = read_proof(genesis, options.file)
    fault, source, is_trusted = conviction.fault, conviction.council_source, conviction.guilty_in_trusted_council
    if options.json:
        guilty = ["0x" + address.hex() for address in fault.guilty]
        say(json.dumps(fault._asdict() | {"guilty": guilty, "councilSource": source, "guiltyInTrustedCouncil": is_trusted}))
    else:
        show(fault, f"council: from {COUNCIL_SOURCES[source]}")
    if not is_trusted:
        raise Unverifiable("nothing shows that the signers are validators of this chain")
    return VALID


def claim(genesis: Genesis, options: argparse.Namespace) -> int:
    reporter = Reporter(genesis.rules.chain_id, partial(call, options.url), options.private_key)
    try:
        for step in reporter.claim(read_proof(genesis, options.file)):
            say(step)
    except NodeError as error:
        say(f"not claimed: {error}")
        return UNVERIFIED
    return VALID


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    commands = parser.add_subparsers(required=True, dest="command")
    following = commands.add_parser("follow", help="check every block of a chain, and prove the first invalid one")
    verifying = commands.add_parser("verify", help="verify a saved proof offline")
    claiming = commands.add_parser("claim", help="claim the reward for a saved proof, on a chain with an economy")
    for command in (following, claiming):
        command.add_argument("url", help="the JSON-RPC URL of a node")
    for command in (verifying, claiming):
        command.add_argument("file", type=Path, help="a proof or a bundle")
    following.add_argument(
        "--from", dest="start", choices=("genesis", "latest"), default="genesis", help="where to start (default: %(default)s)")
    following.add_argument("--once", action="store_true", help="exit at the node's present height, or at the first fault")
    following.add_argument("--proofs", type=Path, default="proofs", help="the directory for proofs (default: %(default)s)")
    following.add_argument("--submit-to", action="append", metavar="URL", help="a node that gets the proofs instead; repeatable")
    verifying.add_argument("--json", action="store_true", help="print the fault as JSON, and errors to standard error")
    claiming.add_argument("--private-key", type=from_hex, required=True, help="the key of the account that pays the bond and is paid")
    for command, run in (following, follow), (verifying, verify_file), (claiming, claim):
        command.set_defaults(run=run)
        command.add_argument("--genesis", type=Path, default=".testnet/genesis.json", help="the genesis file (default: %(default)s)")
    options = parser.parse_args()
    errors = sys.stderr if options.command == "verify" and options.json else sys.stdout
    try:
        return int(options.run(read_genesis(options.genesis), options))
    except (Invalid, Unverifiable, NodeError, OSError, ValueError) as error:
        # Only a file can be invalid. What a node makes up says nothing about the chain.
        if isinstance(error, Invalid) and options.command != "follow":
            print(f"refused: {error}", file=errors)
            return INVALID
        print(f"could not verify: {error}", file=errors)
    except KeyboardInterrupt:
        say("interrupted")
    except Exception as error:
        # Python would exit with 1, which is a verdict.
        traceback.print_exc()
        print(f"could not verify: {error!r}", file=errors)
    return UNVERIFIED


if __name__ == "__main__":
    sys.exit(main())
