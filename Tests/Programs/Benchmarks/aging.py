#!/usr/bin/env python3
"""Measures the costs that could grow with a network's age. Linux only. Overload is the row `gap` of `scripts/bench storage`.

With --baseline, two programs run in turn, and the table has their ratios.
"""

import argparse
import contextlib
import pathlib
import tempfile
import time
from collections.abc import Iterator

import long_chain
from calls import ONE_VALIDATOR, started
from cheats import STRANGER, median_ms
from comparison import Figures, compare, parse_rows, row_parser
from large_state import StoredNetwork
from network import Failure
from usage import Usage, cpu_seconds

DAY_BLOCKS = 86_400
QUERIES = 5
SNAPSHOTS = 1_000
SNAPSHOTS_MEASURED = 50
# `anvil_mine` would derive more blocks than these, instead of sealing them.
SEALED_AT_ONCE = 60
BLOCKS_PER_SAVE = 600


class Rows:
    """Each row measures one program once."""

    def __init__(self, options: argparse.Namespace, scratch: pathlib.Path) -> None:
        self.options, self.scratch = options, scratch

    @contextlib.contextmanager
    def running(self, program: str, blocks: int, is_valid: bool = True) -> Iterator[StoredNetwork]:
        """The baseline builds the chain, because only the newer program can open the other's store."""
        options = self.options
        built = long_chain.build(options.baseline or options.node, options.keep or self.scratch, blocks, is_valid)
        with tempfile.TemporaryDirectory(dir=self.scratch) as folder:
            network = built.copy(pathlib.Path(folder, "net"), program)
            with network.running(None, "--block-time", "1s"):
                yield network

    def costs(self, program: str, blocks: int) -> Figures:
        with self.running(program, blocks) as network:
            rpc, logs = network.client(), {"address": long_chain.EMITTER, "fromBlock": "0x0"}
            if len(rpc("eth_getLogs", logs)) != blocks // long_chain.BLOCKS_PER_LOG:
                raise Failure("logs are missing")
            figures = {
                "eth_getLogs, ms": median_ms(QUERIES, lambda: rpc("eth_getLogs", logs)),
                "account search, ms": median_ms(QUERIES, lambda: rpc("ots_searchTransactionsBefore", STRANGER, 0, 25))}
            start = time.monotonic()
            network.run("add", "ranger")
            return figures | {"add ranger, s": time.monotonic() - start, "cpu": cpu_seconds(network.pid("rn1"))}

    def length(self, program: str) -> Figures:
        """the sync of a new ranger, whole-chain eth_getLogs and the account search, also at a tenth of the length"""
        blocks = self.options.blocks
        short, long = self.costs(program, blocks // 10), self.costs(program, blocks)
        figures = {"CPU time to sync a nearly empty block, ms": 1e3 * long.pop("cpu") / blocks}
        for label, value in long.items():
            figures |= {label: value, f"  {label.partition(',')[0]} against a tenth of the length": value / short[label]}
        return figures

    def recover(self, program: str) -> Figures:
        """`recover` after a day of empty invalid blocks"""
        with self.running(program, DAY_BLOCKS, is_valid=False) as network:
            nodes = {"culprit": Usage(network.pid("cn1")), "ranger": Usage(network.pid("rn1"))}
            before, start = {role: usage.peak_kib for role, usage in nodes.items()}, time.monotonic()
            network.run("recover", "--keep-validators")
            figures = {"recover after a day, s": time.monotonic() - start}
            for role, usage in nodes.items():
                usage.sample()
                figures[f"  CPU time of the {role}, s"] = cpu_seconds(usage.pid) - usage.seconds_before
                figures[f"  additional memory of the {role}, MiB"] = (usage.peak_kib - before[role]) / 1024
            return figures

    def snapshots(self, program: str) -> Figures:
        """evm_snapshot after 1,000 others, against the first"""
        with started(program, *ONE_VALIDATOR) as anvil:
            first, _, last = (
                median_ms(count, lambda: anvil.rpc("evm_snapshot"), anvil.send)
                for count in (SNAPSHOTS_MEASURED, SNAPSHOTS - SNAPSHOTS_MEASURED, SNAPSHOTS_MEASURED))
        return {"evm_snapshot after 1,000 others, factor": last / first, "  the later one, ms": last}

    def file(self, program: str) -> Figures:
        """the growth of a state file, with anvil's pruning options"""
        with tempfile.TemporaryDirectory(dir=self.scratch) as folder:
            file, sizes = pathlib.Path(folder, "state.json"), []
            options = ("--state", str(file), "--prune-history", "--transaction-block-keeper", "100")
            for _ in range(2):
                with started(program, *ONE_VALIDATOR, *options) as anvil:
                    for _ in range(BLOCKS_PER_SAVE // SEALED_AT_ONCE):
                        anvil.rpc("anvil_mine", hex(SEALED_AT_ONCE))
                sizes.append(file.stat().st_size)
        return {"state file per empty block, bytes": (sizes[1] - sizes[0]) / BLOCKS_PER_SAVE}


# The rows, and their default numbers of rounds.
ROUNDS = {Rows.length: 1, Rows.recover: 1, Rows.snapshots: 3, Rows.file: 1}
ROWS = {row.__name__: row for row in ROUNDS}


def main() -> None:
    parser = row_parser("aging", __doc__, ROWS)
    parser.add_argument("--blocks", type=int, default=50_000, help="for `length` (default %(default)s)")
    compare(parse_rows(parser, ROWS), Rows, ROUNDS)


if __name__ == "__main__":
    main()
