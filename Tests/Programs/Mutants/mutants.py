#!/usr/bin/env python3
"""Plants small mistakes in a copy of the sources, one at a time, and tells who notices them.

The mistakes stand in the *.bugs files beside this one. All are built into one program, which an environment variable
tells which of them is in force; so a build is enough for all.
"""

import argparse
import dataclasses
import os
import pathlib
import random
import re
import shutil
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
REPOSITORY = HERE.parents[2]
COPY = REPOSITORY / ".build/mutants"
COPIED = ["Package.swift", "Package.resolved", "Plugins", "Sources", "Tests", "configs", "contracts", "samples", "scripts"]
STEPS = COPY / "scripts/testing/steps.sh"
VARIABLE = "FIRETOWER_PLANTED"
# Each module has a switch of its own: so the modules need not know one another.
SWITCH = f"""#if canImport(Glibc)
    internal import Glibc
#else
    internal import Darwin
#endif

/// The number of the planted bug that is in force; 0: none.
let plantedBug: Int = unsafe getenv("{VARIABLE}").flatMap {{ unsafe Int(String(cString: $0)) }} ?? 0
"""
SIMULATED = {
    "seeds": [], "conspiracies": ["--conspiracy"], "combined": ["--combined"], "channels": ["--channels"],
    "plasma": ["--plasma"], "coordination": ["--coordination"], "mutations": ["--mutate"], "shards": ["--shards"],
    "diagnosis": ["--feature", "diagnosis"], "verdicts": ["--feature", "verdicts"], "colluders": ["--feature", "colluders"],
    "cheat-codes": ["--feature", "cheat-codes"],
    "council-changes": ["--feature", "council-changes"],
}
# Nothing that ends takes so long.
PATIENCE = 1_200


class Mistake(Exception):
    """A planted bug that does not fit the sources."""


@dataclasses.dataclass
class Bug:
    name: str
    number: int
    what: str = ""
    witness: str = "seeds"
    # By file: lines as they are, and what stands in their place.
    changes: list = dataclasses.field(default_factory=list)


def read_bugs():
    bugs = []
    for path in sorted(HERE.glob("*.bugs")):
        for part in re.split(r"^## ", path.read_text(encoding="utf-8"), flags=re.MULTILINE)[1:]:
            name, *lines = part.rstrip().split("\n")
            bug = Bug(name.strip(), len(bugs) + 1, lines[0])
            file = None
            for line in lines[1:]:
                if line.startswith("seen by "):
                    bug.witness = line.removeprefix("seen by ")
                elif line.startswith("- "):
                    if not bug.changes or bug.changes[-1][2]:
                        bug.changes.append((file, [], []))
                    bug.changes[-1][1].append(line[2:].strip())
                elif line.startswith("+ "):
                    bug.changes[-1][2].append(line[2:].strip())
                else:
                    file = line
            bugs.append(bug)
    return bugs


def planted(bugs):
    """The changed files, as lists of lines by path, with every bug behind its switch."""
    files = {}
    for bug in bugs:
        for file, old, new in bug.changes:
            if file not in files:
                files[file] = (REPOSITORY / file).read_text(encoding="utf-8").split("\n")
            lines = files[file]
            bare = [line.strip() for line in lines]
            places = [start for start in range(len(lines)) if bare[start:start + len(old)] == old]
            if len(places) != 1:
                raise Mistake(f"{bug.name}: {file} has {len(places)} places with: {old[0]}")
            switched = [line.replace("PLANTED", f"(plantedBug == {bug.number})") for line in new]
            lines[places[0]:places[0] + len(old)] = switched
    return files


def write(path, text):
    """Leaves a file alone that is so already: what is built of it stays built."""
    if path.exists() and path.read_bytes() == text:
        return
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(text)


def copy_sources(bugs):
    changed = {REPOSITORY / file: "\n".join(lines).encode() for file, lines in planted(bugs).items()}
    for path in changed.copy():
        parts = path.relative_to(REPOSITORY).parts
        module = parts[:4 if parts[1] == "Features" else 3]
        changed[REPOSITORY.joinpath(*module, "PlantedBug.swift")] = SWITCH.encode()
    wanted = set()
    for name in COPIED:
        root = REPOSITORY / name
        for path in [root] if root.is_file() else root.rglob("*"):
            if path.is_file() and path not in changed:
                changed[path] = path.read_bytes()
    for path, text in changed.items():
        target = COPY / path.relative_to(REPOSITORY)
        wanted.add(target)
        write(target, text)
        if path.exists():
            shutil.copymode(path, target)
    for name in COPIED:
        for path in (COPY / name).rglob("*"):
            if path.is_file() and path not in wanted:
                path.unlink()


def build(*step):
    if subprocess.run([STEPS, *step], stdout=sys.stderr, check=False).returncode:
        raise Mistake("the sources with the planted bugs do not build")


def run(command, bug):
    """The output and the exit code of a command with one bug in force; no code where it did not end."""
    environment = os.environ | {VARIABLE: str(bug.number if bug else 0), "SWIFT_BACKTRACE": "enable=no", "NO_COLOR": "1"}
    try:
        done = subprocess.run(
            list(map(str, command)), env=environment, cwd=COPY, capture_output=True, text=True, timeout=PATIENCE,
            check=False)
    except subprocess.TimeoutExpired:
        return "", None
    return done.stdout + done.stderr, done.returncode


def simulate(bug, witness, options):
    """Who notices `bug` in simulated networks, or None."""
    program = COPY / ".build/scripts" / ("debug" if options.quick else "release") / "node"
    output, code = run(
        [program, "simulate", "--count", options.seeds, "--jobs", options.jobs, "--first", "--quiet", *SIMULATED[witness]], bug)
    if code == 0:
        return None
    if found := re.search(r"^seed (\d+): FAILED: ([^:]+):", output, re.MULTILINE):
        return f"the law of {found[2]}, seed {found[1]}"
    return "a run without end" if code is None else f"a crash (code {code})"


def test(bug, witness):
    """The first test that fails with `bug`, or None."""
    output, code = run([STEPS, "swift_tests", "--filter", "^" + re.escape(witness)], bug)
    if code == 0:
        return None
    if code is None:
        return f"{witness}: a run without end"
    failed = re.search(r'^✘ Test (.+?) (?:recorded an issue|failed)', output, re.MULTILINE)
    return f"{witness}: {failed[1]}" if failed else f"{witness}: a crash"


def notice(bug, witness, options):
    return simulate(bug, witness, options) if witness in SIMULATED else test(bug, witness)


def choose(bugs, options):
    chosen = [
        bug for bug in bugs
        if (not options.only or bug.name in options.only) and any(file.startswith(tuple(options.under)) for file, _, _ in bug.changes)]
    if not chosen or not 0 < (options.sample or 1) <= len(chosen):
        raise Mistake(f"{len(chosen)} of them match these options")
    return random.sample(chosen, options.sample) if options.sample else chosen


def main():
    parser = argparse.ArgumentParser(prog="scripts/test mutants", description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--check", action="store_true", help="say only whether all still fit the sources")
    parser.add_argument("--only", metavar="NAME", nargs="+", action="extend", help="this one, or several of them")
    parser.add_argument("--seeds", type=int, default=3_000, help="simulated networks for each (default: %(default)s)")
    parser.add_argument("--jobs", type=int, default=os.cpu_count(), help="simulations side by side (default: %(default)s)")
    parser.add_argument("--seen-by", choices=SIMULATED, help="use this simulation for every bug")
    parser.add_argument("--under", metavar="PATH", nargs="+", default=["Sources"], help="only the bugs in these directories")
    parser.add_argument("--sample", metavar="N", type=int, help="only this many, drawn at random")
    parser.add_argument("--quick", action="store_true", help="use the quick build, and the Swift tests' seeds of CI")
    options = parser.parse_args()
    bugs = [dataclasses.replace(bug, witness=options.seen_by or bug.witness) for bug in read_bugs()]
    unknown = set(options.only or []) - {bug.name for bug in bugs}
    if unknown:
        parser.error(f"no planted bug is called {', '.join(sorted(unknown))}")
    planted(bugs)
    if options.check:
        print(f"{len(bugs)} planted bugs fit the sources")
        return 0
    chosen = choose(bugs, options)
    print("chosen:", *(bug.name for bug in chosen), flush=True)
    copy_sources(bugs)
    witnesses = sorted({bug.witness for bug in chosen})
    if not options.quick:
        os.environ["FIRETOWER_FULL_SEARCH"] = "1"
    if modules := sorted({witness.partition(".")[0] for witness in witnesses if witness not in SIMULATED}):
        build("build_tests", *modules)
    if any(witness in SIMULATED for witness in witnesses):
        build("build_quick" if options.quick else "build_release")
    for witness in witnesses:
        if found := notice(None, witness, options):
            raise Mistake(f"without any planted bug there is already this: {found}")
    unnoticed = []
    for bug in chosen:
        start = time.monotonic()
        found = notice(bug, bug.witness, options)
        print(f"{bug.name:22} {found or '*** NOT NOTICED ***'} ({time.monotonic() - start:.0f} s)", flush=True)
        if not found:
            unnoticed.append(bug)
    print(f"{len(chosen) - len(unnoticed)} of {len(chosen)} planted bugs are noticed")
    for bug in unnoticed:
        print(f"not noticed: {bug.name}. {bug.what}")
    return 1 if unnoticed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Mistake as mistake:
        sys.exit(f"planted bugs: {mistake}")
