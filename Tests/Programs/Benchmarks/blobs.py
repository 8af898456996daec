#!/usr/bin/env python3
"""Compares the CPU time of verifying blob sidecars with ckzg's, in turn and on the same random blobs.

Both sides verify one batch on one thread. For version 1, this includes computing the cells. Each figure is the
shortest of all rounds. "First use" includes loading the trusted setup.
"""

import argparse
import functools
import importlib.resources
import random
import subprocess
import sys
import tempfile
import time
import timeit

import ckzg
import rlp

SETUP = importlib.resources.files("eth_account") / "typed_transactions/blob_transactions/kzg_trusted_setup.txt"
MODULUS = 0x73EDA753299D7D483339D80809A1D80553BDA402FFFE5BFEFFFFFFFF00000001
ELEMENTS, CELLS, BLOBS_MAX, RUNS = 4096, 128, 6, 3


def commit(setup, version, blob):
    commitment = ckzg.blob_to_kzg_commitment(blob, setup)
    if version == 0:
        return [blob, commitment, [ckzg.compute_blob_kzg_proof(blob, commitment, setup)]]
    return [blob, commitment, ckzg.compute_cells_and_kzg_proofs(blob, setup)[1]]


def verify(setup, version, sidecar):
    blobs = [blob for blob, _, _ in sidecar]
    commitments = [commitment for _, commitment, own in sidecar for _ in own]
    proofs = [proof for _, _, own in sidecar for proof in own]
    if version == 0:
        valid = ckzg.verify_blob_kzg_proof_batch(b"".join(blobs), b"".join(commitments), b"".join(proofs), setup)
    else:
        cells = [cell for blob in blobs for cell in ckzg.compute_cells(blob, setup)]
        valid = ckzg.verify_cell_kzg_proof_batch(commitments, list(range(CELLS)) * len(blobs), cells, proofs, setup)
    if not valid:
        sys.exit("ckzg refuses its own proofs")


def compare(options, name, sidecar, reference, *flags):
    first, ours, theirs = [], [], []
    with tempfile.NamedTemporaryFile() as file:
        file.write(rlp.encode(sidecar))
        file.flush()
        for _ in range(options.rounds):
            output = subprocess.check_output([options.ours, "blobs", file.name, "--runs", str(1 + RUNS), *flags])
            cold, *warm = map(float, output.split())
            first.append(cold)
            ours += warm
            theirs += timeit.repeat(reference, timer=time.thread_time, repeat=RUNS, number=1)
    figures = "".join(f"{min(seconds) * 1000:>14.1f}" for seconds in (first, ours, theirs))
    print(f"{name:<30}{len(sidecar):>6}{figures}{min(ours) / min(theirs):>8.2f}", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ours", required=True, help="the benchmarks program")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    setup, dice = ckzg.load_trusted_setup(str(SETUP), 0), random.Random(1)
    blobs = [b"".join(dice.randrange(MODULUS).to_bytes(32, "big") for _ in range(ELEMENTS)) for _ in range(BLOBS_MAX)]
    print(f"{'operation':<30}{'blobs':>6}{'first use, ms':>14}{'ours, ms':>14}{'ckzg, ms':>14}{'ratio':>8}")
    for version in 0, 1:
        full = [commit(setup, version, blob) for blob in blobs]
        for sidecar in full[:1], full:
            compare(options, f"verify a sidecar, version {version}", sidecar, functools.partial(verify, setup, version, sidecar))
    compute = functools.partial(commit, setup, 0, blobs[0])
    compare(options, "compute commitment and proof", [compute()], compute, "--compute")


if __name__ == "__main__":
    main()
