#!/usr/bin/env python3
"""The decisions of scripts/release, in a repository whose build, container tools and tour are stand-ins."""

import os
import pathlib
import platform
import shutil
import subprocess
import tempfile
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
SCRIPTS = {
    "scripts/lib.sh": f'. "{REPOSITORY}/scripts/lib.sh"; enter_repository() {{ :; }}; install_dependencies() {{ :; }}',
    "scripts/package": 'mkdir -p "$2" && cd "$2" && touch firetower-1.2.3-linux-cpu.tar.gz firetower-1.2.3.tgz',
    ".venv/bin/python": "test ! -e broken",
    "bin/unshare": "true",
    "bin/buildah": 'touch "$(dirname "$2")/image.tar"',
    "Sources/Basics/Primitives/Release.swift": '    package static let version = "1.2.3"',
}


class ReleaseTests(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.output = self.root / "dist/release"
        self.checksums = self.output / f"SHA256SUMS-{platform.machine()}"
        for name, text in (SCRIPTS | {"bin/git": 'echo "$TAG"'}).items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(f"#!/bin/sh\n{text}\n")
            (self.root / name).chmod(0o755)
        shutil.copy(REPOSITORY / "scripts/release", self.root / "scripts")

    def release(self, code, tag="v1.2.3"):
        environment = os.environ | {"PATH": f"{self.root}/bin:{os.environ['PATH']}", "TAG": tag}
        result = subprocess.run(["scripts/release"], cwd=self.root, env=environment, capture_output=True, text=True)
        self.assertEqual(result.returncode, code, result.stderr)

    def test_every_file_has_a_checksum_and_the_architecture_in_its_name(self):
        self.release(0)
        subprocess.run(["sha256sum", "--check", "--quiet", self.checksums], cwd=self.output, check=True)
        self.assertCountEqual(
            self.checksums.read_text().split()[1::2],
            ["firetower-1.2.3-linux-cpu.tar.gz", "firetower-image-1.2.3-linux-cpu.tar.gz", "firetower-npm-1.2.3-linux-cpu.tgz"])

    def test_a_failed_tour_leaves_the_files_without_checksums(self):
        (self.root / "broken").touch()
        self.release(1)
        self.assertEqual((len(os.listdir(self.output)), self.checksums.exists()), (3, False))

    def test_the_tag_of_another_version_is_refused_before_the_build(self):
        self.release(1, tag="v1.2.4")
        self.assertFalse(self.output.exists())

    def test_files_of_an_earlier_run_do_not_get_into_a_release(self):
        self.output.mkdir(parents=True)
        (self.output / "firetower-old.whl").touch()
        self.release(1)
        self.assertEqual(os.listdir(self.output), ["firetower-old.whl"])


if __name__ == "__main__":
    unittest.main()
