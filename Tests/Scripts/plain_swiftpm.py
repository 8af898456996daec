#!/usr/bin/env python3
"""Builds the package as a Swift developer does, with plain SwiftPM and its plugin, and runs the README's tour with the result.

    plain_swiftpm.py native|swiftbuild
"""

import os
import pathlib
import subprocess
import sys

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
TOUR = ["Tests/Scripts/tour.py", "TourTests.test_the_tour_of_the_readme_leaves_two_honest_validators"]


def main(system):
    build = ["swift", "build", "--build-system", system, "--scratch-path", f".build/plain-{system}"]
    subprocess.run(build, cwd=REPOSITORY, check=True)
    products = subprocess.check_output([*build, "--show-bin-path"], cwd=REPOSITORY, text=True).strip()
    subprocess.run([sys.executable, *TOUR], cwd=REPOSITORY, env=os.environ | {"FIRETOWER_NODE": f"{products}/node"}, check=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
