#!/usr/bin/env python3
"""Records a program's responses, --json output and written files, to show that a refactoring has not changed them.

    outputs.py record PROGRAM DIRECTORY [SECTION ...]    exit code 1 if a part broke off; schema violations are listed
    outputs.py compare OLD NEW                           exit code 1 for differences, 2 if only the wording differs

A recording has one file for each section. `compare` takes the sections that NEW has, and recording/comparison.py says
what may vary. Networks take their ports from FIRETOWER_PORTS. Schemas are checked if jsonschema is installed.
"""

import argparse
import json
import sys
import time
import traceback
from collections.abc import Callable
from pathlib import Path

from recording import comparison, errors, features, files, node
from recording.recorder import Recorder

SECTIONS: dict[str, Callable[[Recorder], None]] = {
    "files": files.written,
    "settings": files.refused,
    "node": node.record,
    "errors": errors.record,
    "children": features.children,
    "shards": features.shards,
    "channels": features.channels,
    "plasma": features.plasma,
    "gateway": features.gateway,
    "fork": features.fork,
    "follow": features.follow,
    "court": features.court,
    "economy": features.economy,
    "lab": features.lab,
}


def record(program: Path, directory: Path, sections: list[str]) -> int:
    directory.mkdir(parents=True, exist_ok=True)
    failed = False
    for section in sections:
        start = time.monotonic()
        with Recorder(program) as recorder:
            try:
                SECTIONS[section](recorder)
            except Exception:
                recorder.problems.add(f"the section broke off: {traceback.format_exc()}")
        (directory / f"{section}.json").write_text(json.dumps(recorder.document(), indent=1), encoding="utf-8")
        summary = f"{section}: {len(recorder.items)} items in {time.monotonic() - start:.0f} s"
        print(f"{summary}, {recorder.validated} validated", *sorted(recorder.problems), sep="\n  ", flush=True)
        failed |= any(not problem.startswith("schema") for problem in recorder.problems)
    documents = comparison.load(directory).values()
    offered, covered = ({name for each in documents for name in each[key]} for key in ("offered", "covered"))
    print("No section has a result of:", ", ".join(sorted(offered - covered)) or "(nothing is missing)")
    return int(failed)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    commands = parser.add_subparsers(dest="command", required=True)
    recording, comparing = commands.add_parser("record"), commands.add_parser("compare")
    recording.add_argument("program", type=Path)
    recording.add_argument("directory", type=Path)
    recording.add_argument("sections", nargs="*", help=", ".join(SECTIONS))
    comparing.add_argument("old", type=Path)
    comparing.add_argument("new", type=Path)
    options = parser.parse_args()
    if options.command == "compare":
        return comparison.compare(options.old, options.new)
    if unknown := set(options.sections) - set(SECTIONS):
        parser.error(f"unknown sections: {', '.join(unknown)}")
    return record(options.program.resolve(), options.directory, options.sections or list(SECTIONS))


if __name__ == "__main__":
    sys.exit(main())
