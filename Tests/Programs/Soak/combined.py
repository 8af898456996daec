#!/usr/bin/env python3
"""Runs random combinations of features and operations on a chain tree, and checks its invariants after every step.

    scripts/soak --combined --minutes 60 [--seed N] [--features economy,child] [--only revert,drill] [--json]
    scripts/soak --combined --settings anvil,manual,court    one network with these settings, without background load
    scripts/soak --combined --settings pairs --steps 60      networks that cover every pair of settings

Exit code: 0 if every check passes, 1 if one fails, 2 for invalid usage, 130 after Ctrl-C.
"""

import argparse
import itertools
import json
import math
import pathlib
import random
import shlex
import shutil
import sys
import tempfile
import time
import traceback

import combination
import settings
import verdict
from aged_run import AgedRun
from combination import FEATURES
from commands import COMMANDS
from console import allow_interrupts, ignore_interrupts, say, show_laws
from operations import OPERATIONS
from settings_run import RefusedRun, SettingsRun
from tree_run import TreeRun
from walk import Tally

NO_FEATURES = "none"
ALL_PAIRS = "pairs"


def parse_options():
    parser = argparse.ArgumentParser(
        prog="scripts/soak", description=__doc__.split("\n")[0],
        epilog=f"Features: {', '.join(FEATURES)}. Operations: {', '.join(OPERATIONS)}. "
        f"Settings: {', '.join(settings.NAMES)}. Their operations: {', '.join(COMMANDS)}.")
    add = parser.add_argument
    add("--combined", action="store_true", required=True, help="selects this test")
    add("--minutes", type=float, help="how long to run one network after another (default: run one network)")
    add("--steps", type=int, default=25, help="steps per network (default 25)")
    add("--seed", type=int, default=random.randrange(1 << 32), help="random seed of the first network")
    add("--features", help=f"comma-separated features, or {NO_FEATURES} (default: drawn for each network)")
    add("--settings", help=f"comma-separated settings and features, or {ALL_PAIRS}")
    add("--by-url", action="store_true", help="with --settings: give commands only the URL of a random node")
    add("--aged", type=int, metavar="BLOCKS", help="with --settings timed: first seal so many blocks, with snapshots, recoveries and a repeated fault")
    add("--only", help="comma-separated operations (default: all)")
    add("--rate", type=float, default=4, help="transactions per second, over all chains (default 4)")
    add("--block-time", default="500ms", help="minimum time between blocks (default 500ms)")
    add("--node", metavar="PATH", required=True, help="the program to test, instead of building one")
    add("--dir", type=pathlib.Path, help="an empty directory for the networks (default: a temporary one)")
    add("--base-port", type=int, help="same as for `up`, for the root chain (default: any free port)")
    add("--keep", action="store_true", help="keep the networks' directories even if every check passes")
    add("--json", action="store_true", help="print the result as JSON")
    options = parser.parse_args()
    operations = COMMANDS if options.settings else OPERATIONS
    options.kinds = options.only.split(",") if options.only else list(operations)
    chosen = [] if options.settings in (None, ALL_PAIRS) else options.settings.split(",")
    if options.settings and options.features:
        parser.error("with --settings, name the features there")
    if options.by_url and not options.settings:
        parser.error("--by-url requires --settings")
    if options.aged is not None and (options.settings != "timed" or options.aged < 1 or options.only):
        parser.error("--aged requires a positive number, --settings timed, and all operations")
    for choice in settings.CHOICES:
        if len(set(choice) & set(chosen)) > 1:
            parser.error(f"--settings takes only one of {', '.join(choice)}")
    named = [] if options.features in (None, NO_FEATURES) else options.features.split(",")
    for noun, names, known in (("operation", options.kinds, operations), ("feature", named, FEATURES), ("setting", chosen, settings.NAMES)):
        if unknown := [name for name in names if name not in known]:
            parser.error(f"unknown {noun} '{unknown[0]}': expected one of {', '.join(known)}")
    options.fixed_features = None if options.features is None else combination.complete(named)
    if options.only and options.features:
        for kind in set(options.kinds) - set(combination.possible(options.kinds, options.fixed_features)):
            parser.error(f"the operation {kind} requires the feature {OPERATIONS[kind].feature}")
    if min(options.steps, options.rate, 1 if options.minutes is None else options.minutes) <= 0:
        parser.error("--minutes, --steps and --rate must be above 0")
    if options.dir and options.dir.exists() and any(options.dir.iterdir()):
        parser.error(f"{options.dir} is not empty")
    return options


def repeat_command(options, run):
    """The command that runs this network again, up to its last step."""
    words = [
        "scripts/soak", "--combined", "--seed", str(run.seed), "--settings" if options.settings else "--features",
        ",".join(run.features) or NO_FEATURES, "--steps", str(max(run.step, 1)), "--rate", f"{options.rate:g}", "--block-time", options.block_time]
    words += ["--settings", "timed", "--aged", str(options.aged)] if options.aged else []
    return shlex.join(words + ["--by-url"] * options.by_url + (["--only", options.only] if options.only else []))


def configurations(options):
    """The class of the walk and the features of each network. They continue without end if only --minutes limits them."""
    for seed in itertools.count(options.seed) if options.minutes else [options.seed]:
        if not options.settings:
            drawn = combination.draw_features(seed, options.kinds if options.only else ())
            yield TreeRun, drawn if options.fixed_features is None else options.fixed_features
            continue
        chosen = [*settings.CONFLICTS, *settings.covering(seed)] if options.settings == ALL_PAIRS else [options.settings.split(",")]
        for names in map(settings.complete, chosen):
            yield RefusedRun if settings.pairs(names) & settings.CONFLICTS.keys() else AgedRun if options.aged else SettingsRun, names


def run_network(options, seed, walk, features, folder, tally, end):
    """Returns the network's entry in the result. Its directory is kept if a check fails."""
    folder.mkdir(parents=True)
    say(f"seed {seed}, features: {', '.join(features) or NO_FEATURES}; the network is in {folder}/net")
    run = walk(options, seed, features, folder, tally)
    try:
        laws = run.run(end)
    except Exception as error:  # A bug in this script or an unforeseen response must also keep the directory.
        traceback.print_exc()
        laws = [*run.laws, verdict.all_well([f"step {run.step} ({run.kind}): {error!r}"])]
    finally:
        ignore_interrupts()
        run.stop()
        allow_interrupts()
    holds = all(law.holds is not False for law in laws)
    if holds and not options.keep:
        shutil.rmtree(folder)
    return {
        "holds": holds, "seed": seed, "features": features, "steps": run.step,
        "again": repeat_command(options, run), "laws": [law._asdict() for law in laws]}


def report(options, networks, tally):
    """`laws` and `again` are those of the last network, which is the one that failed if any did."""
    last = networks[-1]
    return {
        "holds": last["holds"], "seed": options.seed, "again": last["again"], "laws": last["laws"],
        "checks": tally.checks, "operations": {kind: tally.operations[kind] for kind in options.kinds},
        "nested": dict(sorted(tally.nested.items())),
        "features": {name: tally.features[name] for name in (settings.NAMES if options.settings else FEATURES)},
        "activity": dict(tally.activity), "leftOut": tally.left_out, "networks": networks}


def show(result):
    print(f"{verdict.counted(len(result['networks']), 'network')}, {verdict.counted(result['checks'], 'check')}")
    for title, key in (
            ("operations", "operations"), ("nested operations", "nested"), ("steps with each feature", "features"),
            ("in the final chains", "activity")):
        print(f"{title}: {', '.join(f'{name} {count:,}' for name, count in result[key].items()) or 'none'}")
    for reason in result["leftOut"]:
        print(f"skipped: {reason}")
    print(f"\nthe last network (seed {result['networks'][-1]['seed']}):")
    show_laws(result["laws"])


def main():
    options = parse_options()
    allow_interrupts()
    folder = options.dir or pathlib.Path(tempfile.mkdtemp(prefix="firetower-soak-"))
    end = time.monotonic() + (options.minutes or math.inf) * 60
    networks, tally = [], Tally()
    try:
        for seed, (walk, features) in enumerate(configurations(options), options.seed):
            networks.append(run_network(options, seed, walk, features, folder / f"seed-{seed}", tally, end))
            if not networks[-1]["holds"] or time.monotonic() >= end:
                break
    except KeyboardInterrupt:
        say("interrupted: there is no result")
        shutil.rmtree(folder, ignore_errors=True)
        sys.exit(130)
    result = report(options, networks, tally)
    if options.json:
        print(json.dumps(result, indent=2))
    else:
        show(result)
    if result["holds"] and not options.keep:
        shutil.rmtree(folder)
        return
    (folder / "verdict.json").write_text(json.dumps(result, indent=2), encoding="utf-8")
    print(f"the network's directory was kept: {folder}/seed-{seed}", file=sys.stderr)
    if not result["holds"]:
        if options.settings:
            print(f"the commands and calls so far: {folder}/seed-{seed}/commands.txt", file=sys.stderr)
        print(f"to reproduce: {result['again']}", file=sys.stderr)
        sys.exit(1)


if __name__ == "__main__":
    main()
