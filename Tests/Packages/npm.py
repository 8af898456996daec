#!/usr/bin/env python3
"""Installs the npm package from its tarball in an empty directory, offline, and runs `node --test` and tsc there."""

import argparse
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
SUITE = REPOSITORY / "Tests/Packages/npm"
PAGES = {"readme": REPOSITORY / "packaging/npm/README.md", "manual": REPOSITORY / "docs/start/tools.md"}


def pack(program: pathlib.Path, directory: pathlib.Path) -> pathlib.Path:
    """A tarball as scripts/package makes it, but around an existing executable."""
    (directory / "licenses").mkdir()
    shutil.copy(REPOSITORY / "LICENSE", directory / "licenses/firetower")
    words = [REPOSITORY / "packaging/npm/pack", program, "0.0.0+1", directory / "licenses", directory]
    return pathlib.Path(subprocess.check_output(words, text=True).strip())


def check(tarball: pathlib.Path, directory: pathlib.Path, prefix: list[str]) -> None:
    """`prefix` goes before each command."""
    project, temporary = directory / "my project", directory / "user's tmp"
    project.mkdir()
    temporary.mkdir()
    environment = os.environ | {"TMPDIR": str(temporary), "npm_config_cache": str(directory / "cache")}

    def run(*command: str) -> None:
        if subprocess.run([*prefix, *command], cwd=project, env=environment, check=False).returncode != 0:
            sys.exit(f"npm.py: this command failed: {' '.join(command)}")

    # The checkout, which may contain the tarball, can be hidden from the commands.
    copy = shutil.copy(tarball, project)
    run("npm", "install", "--prefix", ".", "--offline", "--no-audit", "--no-fund", "--no-update-notifier", str(copy))
    # Without this field, npm would install the package on Alpine, where the program cannot start.
    if json.loads((project / "node_modules/firetower/package.json").read_text(encoding="utf-8")).get("libc") != ["glibc"]:
        sys.exit("npm.py: the package does not require glibc")
    shutil.copytree(SUITE, project, dirs_exist_ok=True)
    for name, page in PAGES.items():
        blocks = re.findall(r"^```js\n(.*?)^```$", page.read_text(encoding="utf-8"), re.DOTALL | re.MULTILINE)
        [example] = [block for block in blocks if 'from "firetower"' in block]
        (project / f"{name}.test.mjs").write_text(example, encoding="utf-8")
    run("tsc", "--noEmit", "--strict", "--target", "es2022", "--module", "node16", "types.mts", "types.cts")
    # One file at a time, to limit the number of networks.
    for file in sorted(project.glob("*.test.mjs")):
        run("node", "--test", "--test-reporter=spec", file.name)
    if left := [path.name for path in temporary.glob("firetower-*")]:
        sys.exit(f"npm.py: the tests left these directories behind: {', '.join(left)}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    source = parser.add_mutually_exclusive_group(required=True)
    source.add_argument("--package", type=pathlib.Path, help="the output directory of scripts/package")
    source.add_argument("--program", type=pathlib.Path, help="pack this executable instead")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="firetower-npm-") as name:
        directory = pathlib.Path(name)
        if options.program:
            check(pack(options.program.resolve(), directory), directory, [])
        else:
            # Importing it requires the toolchain, which `alone` hides together with the checkout.
            from packages import alone, exit_unless_isolation_works

            exit_unless_isolation_works()
            tarballs = sorted(options.package.glob("firetower-*.tgz"), key=os.path.getmtime)
            if not tarballs:
                parser.error(f"{options.package} has no npm tarball")
            check(tarballs[-1], directory, alone(is_user=False))


if __name__ == "__main__":
    main()
