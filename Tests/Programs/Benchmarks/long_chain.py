"""Stopped networks with long chains of nearly empty blocks, for the rows of aging.py. One validator seals them."""

import os
import pathlib
import time
from collections.abc import Callable

from large_state import StoredNetwork
from network import Failure
from usage import profiled

EMITTER = "0x" + "e1" * 20
# The code is LOG0 without data.
MANIFEST = {"council": 1, "blockTime": "200ms", "alloc": {EMITTER: {"balance": "0x0", "code": "0x5f5fa0"}}}
BLOCKS_PER_LOG = 100
POLL_SECONDS = 0.02
STALL_SECONDS = 60


def wait_for_height(height: Callable[[], str], target: int) -> None:
    """Waits for as long as the height rises."""
    known, since = -1, time.monotonic()
    while (now := int(height(), 16)) < target:
        if now > known:
            known, since = now, time.monotonic()
        elif time.monotonic() - since > STALL_SECONDS:
            raise Failure(f"the node has stalled at block {now} of {target}")
        time.sleep(POLL_SECONDS)


def seal_valid(network: StoredNetwork, blocks: int) -> None:
    with network.running(MANIFEST | {"rangers": 0}):
        pass
    with network.running(None, "--block-time", "1ms") as pid, profiled(f"sealing {blocks:,} blocks", pid):
        rpc = network.client()
        call = {"from": rpc("eth_accounts")[0], "to": EMITTER, "gas": hex(30_000)}
        for target in range(BLOCKS_PER_LOG, blocks + 1, BLOCKS_PER_LOG):
            rpc("eth_sendTransaction", call)
            wait_for_height(lambda: rpc("eth_blockNumber"), target)


def seal_invalid(network: StoredNetwork, blocks: int) -> None:
    """The validator continues after an invalid block, and the ranger follows its seals."""
    with network.running(MANIFEST | {"rangers": 1}):
        network.run("inject", "wrong-state-root", "--wait", "30s")
    with network.running(None, "--block-time", "1ms") as pid, profiled(f"sealing {blocks:,} invalid blocks", pid):
        rpc = network.client()
        wait_for_height(lambda: rpc("eth_blockNumber"), blocks)


def build(program: str, parent: pathlib.Path, blocks: int, is_valid: bool = True) -> StoredNetwork:
    """Reuses the network of an earlier run, if `parent` has a complete one."""
    folder = parent / f"{'valid' if is_valid else 'invalid'}-{blocks}"
    if not folder.exists():
        network = StoredNetwork(program, parent / f"incomplete-{os.getpid()}")
        parent.mkdir(parents=True, exist_ok=True)
        (seal_valid if is_valid else seal_invalid)(network, blocks)
        network.folder.rename(folder)
    return StoredNetwork(program, folder)
