#!/usr/bin/env python3
"""Installs each file of a release in a minimal Debian without Swift, and runs the README's tour there as an ordinary user.

    clean_system.py DIR [-k archive | debian | wheel | npm | image]

DIR is the output of scripts/release, or, without the image, of scripts/package. Needs root.
"""

import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from engine import SKIPPED
from images import REPOSITORY, buildah, debian_image, run
from steps import call

NOBODY = "65534:65534"
# It is set only for the process that has just entered its own mount namespace.
ISOLATED = "FIRETOWER_CLEAN_SYSTEM_ISOLATED"
COMMAND_SECONDS_MAX = 120


class CleanSystem(unittest.TestCase):
    release: Path

    def file(self, pattern):
        files = list(self.release.glob(pattern))
        self.assertEqual(len(files), 1, f"expected one {pattern} in {self.release}, found {files}")
        return files[0]

    def create_root(self, image):
        self.container = buildah("from", "--quiet", "--pull-never", image)
        self.addCleanup(buildah, "rm", self.container)
        self.root = Path(buildah("mount", self.container))
        self.assertEqual(list(self.root.rglob("libswift*")), [])
        self.user = json.loads(buildah("inspect", self.container))["OCIv1"]["config"].get("User", NOBODY)
        self.assertNotEqual(int(self.user.split(":")[0]), 0)
        for path in ["dev/null", "dev/urandom", "proc"]:
            (self.root / path).touch()
            run("mount", "--rbind", f"/{path}", self.root / path)
            self.addCleanup(run, "umount", "--recursive", "--lazy", self.root / path)

    def as_user(self):
        """The start of a command that runs in the root. The working directory and the program follow it."""
        ports = os.environ.get("FIRETOWER_PORTS", "")
        return ["chroot", f"--userspec={self.user}", str(self.root), "env", "-i", "HOME=/tmp",
                "PATH=/usr/local/bin:/usr/bin:/bin", f"FIRETOWER_PORTS={ports}", "env", "--chdir"]

    def shell(self, line):
        return run(*self.as_user(), "/tmp", "sh", "-ec", line, stdout=subprocess.PIPE, timeout=COMMAND_SECONDS_MAX).stdout

    def expect_tour(self, program="firetower"):
        """Only the program runs in the root, which has neither curl nor Python."""
        wrapper = self.root / "enter"
        wrapper.write_text(f"""#!/bin/sh -e
            chown {self.user} . ..
            root={shlex.quote(str(self.root))}
            exec {shlex.join(self.as_user())} "${{PWD#"$root"}}" {shlex.quote(program)} "$@"
        """)
        wrapper.chmod(0o755)
        environment = os.environ | {"FIRETOWER_NODE": str(wrapper), "TMPDIR": str(self.root / "tmp")}
        run(sys.executable, REPOSITORY / "Tests/Scripts/tour.py",
            "TourTests.test_the_tour_of_the_readme_leaves_two_honest_validators", env=environment)

    def copy_archive(self):
        """Returns the path that the program will have when the user has unpacked it."""
        self.create_root(debian_image())
        archive = self.file("firetower-[0-9]*.tar.gz")
        Path(shutil.copy(archive, self.root / "tmp")).chmod(0o644)
        return f"/tmp/{archive.name.removesuffix('.tar.gz')}/firetower"

    def test_unpacking_the_archive_and_running_up_gives_block_1(self):
        program = self.copy_archive()
        self.addCleanup(self.shell, f"[ ! -e .testnet ] || {program} reset")
        start = time.monotonic()
        self.shell(f"tar -xzf firetower-*.tar.gz; {program} up --base-port 0")
        print(f"unpacking and `up` took {time.monotonic() - start:.1f} s", flush=True)
        nodes = json.loads(self.shell("cat .testnet/network.json"))["nodes"]
        blocks = [call(node["rpcUrl"], "eth_getBlockByNumber", "0x1", False) for node in nodes]
        self.assertEqual([block and block["number"] for block in blocks], 6 * ["0x1"])

    def test_the_archive_runs_the_tour(self):
        program = self.copy_archive()
        self.shell("tar -xzf firetower-*.tar.gz")
        self.expect_tour(program)

    def test_the_debian_package_runs_the_tour(self):
        self.create_root(debian_image())
        shutil.copy(self.file("*.deb"), self.root / "tmp/firetower.deb")
        install = "apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends /tmp/firetower.deb"
        buildah("run", "--isolation", "chroot", self.container, "--", "sh", "-c", install)
        self.expect_tour()

    def test_the_wheel_runs_the_tour(self):
        self.create_root(debian_image())
        run(sys.executable, "-m", "pip", "install", "--quiet", "--no-index", "--no-deps", "--root-user-action=ignore",
            "--target", self.root / "opt/wheel", self.file("*.whl"))
        self.expect_tour("/opt/wheel/bin/firetower")

    def test_the_npm_package_runs_the_tour(self):
        self.create_root(debian_image())
        run("npm", "install", "--global", "--prefix", self.root / "usr/local", "--cache", self.root / "tmp/npm", "--offline",
            "--no-audit", "--no-fund", "--no-update-notifier", self.file("*.tgz"))
        self.expect_tour()

    def test_the_image_runs_the_tour(self):
        # Debian 12's buildah does not read a compressed archive.
        with tempfile.NamedTemporaryFile() as archive:
            run("gzip", "--decompress", "--stdout", self.file("firetower-image-*.tar.gz"), stdout=archive)
            image = buildah("pull", "--quiet", f"docker-archive:{archive.name}")
        # It has two names, for Docker and for podman, and this removes both.
        self.addCleanup(buildah, "rmi", "--force", image)
        self.create_root(image)
        [entrypoint] = json.loads(buildah("inspect", self.container))["OCIv1"]["config"]["Entrypoint"]
        self.expect_tour(entrypoint)


def main():
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    if not os.environ.pop(ISOLATED, None):
        if subprocess.run(["unshare", "--mount", "true"], check=False).returncode != 0:
            print("requires root and mount namespaces")
            sys.exit(SKIPPED)
        os.environ[ISOLATED] = "1"
        os.execvp("unshare", ["unshare", "--mount", sys.executable, "-B", *sys.argv])
    # The ordinary user must be able to read what root installs.
    os.umask(0o022)
    CleanSystem.release = Path(sys.argv.pop(1)).resolve()
    unittest.main(verbosity=2)


if __name__ == "__main__":
    main()
