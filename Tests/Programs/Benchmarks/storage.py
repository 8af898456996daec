#!/usr/bin/env python3
"""Measures what storing and reading the state costs. Linux only.

Each phase prints the node's peak memory and CPU time by thread. A table of medians follows at the end.
With --baseline, two programs run in turn, and the table has their ratios.
"""

import argparse
import contextlib
import gzip
import hashlib
import json
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

import large_state
from calls import ONE_VALIDATOR, SETTLE_SECONDS, Anvil, started
from comparison import Figures, compare, parse_rows, row_parser
from large_state import LOAD_MANIFEST, PAYMENTS_PER_BLOCK, StoredNetwork, words
from network import Failure
from usage import Usage, profiled

CONTRACT = "0x" + "c0" * 20
# Stores the third word of the calldata in the slots from the first word up to the second.
FILLER_CODE = "0x5f355b6040358155600101806020351160025700"
# Returns the sum of the slots from the first word of the calldata up to the second.
SUMMER_CODE = "0x5f5f355b8054820191506001018060203511600357505f5260205ff3"
SLOTS_PER_BLOCK = 600
GROWING_BLOCKS = 135
SLOTS_PER_CALL = 1_000
CALLS = 30
# After so many further blocks, a block's state is on disk.
FLUSH_BLOCKS = 130
WARM_UP_SENDS = 8
SENDS = 256
STARTS = 5
IDLE_SECONDS = 0.5


def fill(anvil: Anvil, blocks: int) -> list[float]:
    """Sets new slots to 1, and returns the milliseconds that each block took."""
    anvil.rpc("anvil_setCode", CONTRACT, FILLER_CODE)
    call, taken = {"from": anvil.sender, "to": CONTRACT, "gas": hex(16_000_000)}, []
    for first in range(0, blocks * SLOTS_PER_BLOCK, SLOTS_PER_BLOCK):
        start = time.perf_counter()
        anvil.rpc.transact(call | {"data": words(first, first + SLOTS_PER_BLOCK, 1)})
        taken.append(1e3 * (time.perf_counter() - start))
    return taken


class Rows:
    """Each row measures one program once."""

    def __init__(self, options: argparse.Namespace, scratch: pathlib.Path) -> None:
        self.options, self.scratch = options, scratch
        self.migrated: dict[str, StoredNetwork] = {}

    def build(self) -> StoredNetwork:
        """The baseline builds the large state, because only the newer program can open the other's store."""
        options = self.options
        return large_state.build(options.baseline or options.node, options.keep or self.scratch, options.accounts)

    @contextlib.contextmanager
    def large_network(self, program: str) -> Iterator[StoredNetwork]:
        if program not in self.migrated:
            network = self.build().copy(pathlib.Path(tempfile.mkdtemp(dir=self.scratch), "net"), program)
            large_state.migrate(network)
            self.migrated[program] = network
        with tempfile.TemporaryDirectory(dir=self.scratch) as folder:
            yield self.migrated[program].copy(pathlib.Path(folder, "net"), program)

    def pause(self, program: str) -> Figures:
        """the slowest block against the median, with 600 new slots in each"""
        with started(program, *ONE_VALIDATOR) as anvil, profiled(f"{GROWING_BLOCKS} blocks", anvil.node):
            taken = fill(anvil, GROWING_BLOCKS)
        slowest, median = max(taken), statistics.median(taken)
        return {"slowest block against the median": slowest / median, "  slowest, ms": slowest, "  median, ms": median}

    def gap(self, program: str) -> Figures:
        """the longest gap between 1 s blocks with a large state, at the program's maximum rate and at 70% of it"""
        with self.large_network(program) as network:
            return large_state.block_gaps(network, self.options.node, self.options.accounts, self.options.seconds)

    def change(self, program: str) -> Figures:
        """CPU time per changed account in a large state, including all writing"""
        with self.large_network(program) as network:
            cost = large_state.change_cost(network, self.options.accounts, self.options.changes)
        return {f"CPU time per change, {self.options.accounts:,} accounts, µs": 1e6 * cost}

    def reads(self, program: str) -> Figures:
        """SQLite read transactions for one send (needs a C compiler)"""
        library, counter = self.scratch / "read_transactions.so", self.scratch / "read_transactions"
        if not library.exists():
            source = pathlib.Path(__file__).with_name("read_transactions.c")
            flags = ["-shared", "-fPIC", "-lsqlite3", "-ldl"]
            subprocess.run([shutil.which("cc") or "clang", source, "-o", library, *flags], check=True)
        counter.write_bytes(bytes(8))

        def count_after(sends: int) -> int:
            for _ in range(sends):
                anvil.send()
            time.sleep(SETTLE_SECONDS)
            return int.from_bytes(counter.read_bytes(), sys.byteorder)

        with started(program, *ONE_VALIDATOR, LD_PRELOAD=str(library), READ_TRANSACTIONS=str(counter)) as anvil:
            before = count_after(WARM_UP_SENDS)
            if not before or str(library) not in pathlib.Path(f"/proc/{anvil.node}/maps").read_text():
                raise Failure("nothing was counted: the program must link SQLite dynamically")
            return {"read transactions for a send and its receipt": (count_after(SENDS) - before) / SENDS}

    def call(self, program: str) -> Figures:
        """CPU time of an eth_call that reads 1,000 slots"""

        def read(first: int) -> None:
            total = anvil.call("eth_call", {"to": CONTRACT, "data": words(first, first + SLOTS_PER_CALL)}, "latest")
            if int(total, 16) != SLOTS_PER_CALL:
                raise Failure(f"the slots add up to {total}")

        with started(program, *ONE_VALIDATOR) as anvil:
            fill(anvil, CALLS * SLOTS_PER_CALL // SLOTS_PER_BLOCK)
            anvil.rpc("anvil_setCode", CONTRACT, SUMMER_CODE)
            for _ in range(FLUSH_BLOCKS):
                anvil.rpc("evm_mine")
            anvil.measure_idling(IDLE_SECONDS)
            firsts = iter(range(0, CALLS * SLOTS_PER_CALL, SLOTS_PER_CALL))
            with profiled(f"{2 * CALLS} calls", anvil.node):
                unread, same = anvil.cost(lambda: read(next(firsts)), CALLS), anvil.cost(lambda: read(0), CALLS)
        return {
            "CPU time of a call, µs per slot": 1e3 * unread / SLOTS_PER_CALL,
            "  for slots that were read before": 1e3 * same / SLOTS_PER_CALL}

    def send(self, program: str) -> Figures:
        """CPU time of a send and its receipt, with one validator"""
        with started(program, *ONE_VALIDATOR) as anvil:
            anvil.measure_idling(IDLE_SECONDS)
            anvil.cost(anvil.send, WARM_UP_SENDS)
            with profiled(f"{SENDS} sends", anvil.node):
                return {"CPU time of a send, one validator, ms": anvil.cost(anvil.send, SENDS)}

    def load_and_dump(self, program: str, count: int) -> tuple[float, float, float, float]:
        """Returns the seconds and the CPU seconds of a start with a state file, and then those of a dump."""
        accounts = {
            "0x" + hashlib.sha256(b"%d" % number).hexdigest()[:40]:
                {"nonce": 0, "balance": hex(number + 1), "code": "0x", "storage": {}}
            for number in range(count)}
        file = self.scratch / "state.json"
        file.write_text(json.dumps({"accounts": accounts}))
        with started(program, *ONE_VALIDATOR, "--load-state", str(file)) as anvil:
            # Writing that continues in the background is part of the load, and not of the dump.
            anvil.wait_until_idle()
            loaded = anvil.cpu()
            print(f"  loading {count:,} accounts: {anvil.start_seconds:.1f} s; {Usage(anvil.node, since_start=True)}")
            with profiled("dumping them", anvil.node):
                start = time.perf_counter()
                packed = anvil.call("anvil_dumpState")
                seconds, dumped = time.perf_counter() - start, anvil.cpu()
        found = json.loads(gzip.decompress(bytes.fromhex(packed[2:])))["accounts"]
        if any(found.get(address, {}).get("balance") != account["balance"] for address, account in accounts.items()):
            raise Failure("the dump differs from the file that was loaded")
        return anvil.start_seconds, loaded / 1e3, seconds, (dumped - loaded) / 1e3

    def files(self, program: str) -> Figures:
        """a start with --load-state against one with a tenth of the accounts, and anvil_dumpState"""
        count = self.options.file_accounts
        _, empty_cpu, _, _ = self.load_and_dump(program, 0)
        small, small_cpu, _, _ = self.load_and_dump(program, count // 10)
        large, large_cpu, dump, dump_cpu = self.load_and_dump(program, count)
        return {
            "loading a file ten times as large, factor": large / small,
            "  in CPU time, less that of an empty file": (large_cpu - empty_cpu) / (small_cpu - empty_cpu),
            f"  {count // 10:,} accounts, s": small, f"  {count:,} accounts, s": large,
            f"dumping {count:,} accounts, s": dump, "  CPU time, s": dump_cpu}

    def transfers(self, program: str) -> Figures:
        """transfers per second on a small state, with four validators and a ranger"""
        with tempfile.TemporaryDirectory(dir=self.scratch) as folder:
            network = StoredNetwork(program, pathlib.Path(folder, "net"))
            with network.running(LOAD_MANIFEST | {"rangers": 1}) as pid, profiled("cn1", pid):
                return {"transfers/s on a small state": network.load(self.options.node, 0, max(1, self.options.seconds // 4))}

    def start(self, program: str) -> Figures:
        """the time until `anvil` listens, with six nodes"""
        taken, used = [], []
        for _ in range(STARTS):
            with started(program) as anvil:
                taken.append(1e3 * anvil.start_seconds)
                used.append(anvil.at_start)
        return {"start of six nodes, ms": statistics.median(taken), "  CPU time, ms": statistics.median(used)}


# The rows, and their default numbers of rounds.
ROUNDS = {
    Rows.pause: 3, Rows.gap: 1, Rows.change: 1, Rows.reads: 1, Rows.call: 1, Rows.send: 3, Rows.files: 1, Rows.transfers: 3,
    Rows.start: 3}
ROWS = {row.__name__: row for row in ROUNDS}


def parse() -> argparse.Namespace:
    parser = row_parser("storage", __doc__, ROWS)
    parser.add_argument("--prepare", action="store_true", help="only build the large state for --keep")
    parser.add_argument("--accounts", type=int, default=1_000_000, help="the size of the large state (default %(default)s)")
    parser.add_argument("--changes", type=int, default=210_000, help="for `change` (default %(default)s)")
    parser.add_argument("--file-accounts", type=int, default=200_000, help="for `files` (default %(default)s)")
    parser.add_argument(
        "--seconds", type=int, default=40, help="for each load of `gap`; `transfers` takes a quarter (default %(default)s)")
    options = parse_rows(parser, ROWS)
    if options.accounts % PAYMENTS_PER_BLOCK or options.changes % PAYMENTS_PER_BLOCK:
        parser.error(f"--accounts and --changes must be multiples of {PAYMENTS_PER_BLOCK}")
    if options.prepare and not options.keep:
        parser.error("--prepare needs --keep")
    return options


def main() -> None:
    options = parse()
    if options.prepare:
        print(f"the large state is in {Rows(options, options.keep).build().folder}")
    else:
        compare(options, Rows, ROUNDS)


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(str(failure))
