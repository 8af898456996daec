#!/usr/bin/env python3
"""Tests which libraries scripts/install and scripts/package link statically, on systems that differ from Debian 12.

The compiler's search path, pkg-config's files and apt are stand-ins in a temporary directory. Nothing is built.
"""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
STAND_INS = """
. scripts/real-lib.sh
install_packages() { echo "$@" >>installed; if [ "$1" = libjitterentropy3-dev ]; then touch lib/libjitterentropy.a; fi; }
cc() { case $1 in -print-file-name=*) echo "$PWD/lib/${1#*=}" ;; esac; }
strip() { :; }
record_build() { mkdir -p "$(dirname "$1")" && touch "$1"; }
require_swift() { touch downloaded; }
"""


class LinkingTests(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(REPOSITORY / "scripts", self.root / "scripts")
        (self.root / "scripts/lib.sh").rename(self.root / "scripts/real-lib.sh")
        (self.root / "scripts/lib.sh").write_text(STAND_INS)
        (self.root / "lib").mkdir()
        for name in ("ssl", "crypto", "secp256k1"):
            (self.root / f"lib/lib{name}.a").touch()

    def run_script(self, script, private_libraries=""):
        (self.root / "lib/openssl.pc").write_text(
            f"Name: OpenSSL\nDescription: sample\nVersion: 3.5.5\nLibs: -lssl -lcrypto\nLibs.private: {private_libraries}\n")
        environment = os.environ | {"PKG_CONFIG_PATH": str(self.root / "lib")}
        return subprocess.run(["bash", "-euo", "pipefail", "-c", script], cwd=self.root, env=environment, check=False).returncode

    def archives(self):
        return {path.name for path in self.root.glob(".build/inside/*.a")}

    def test_an_archive_that_is_named_as_a_file_is_installed_and_linked(self):
        self.assertEqual(self.run_script(". scripts/program.sh; link_program openssl", "-l:libjitterentropy.a -ldl"), 0)
        self.assertEqual(self.archives(), {"libssl.a", "libcrypto.a", "libjitterentropy.a"})
        self.assertEqual((self.root / "installed").read_text().split(), ["libjitterentropy3-dev"])
        self.assertIn("-ljitterentropy", (self.root / ".build/inside/openssl.pc").read_text().split())

    def test_an_archive_that_cannot_be_installed_is_refused_before_the_build(self):
        self.assertEqual(self.run_script(". scripts/program.sh; link_program openssl", "-lunknown"), 1)
        self.assertFalse((self.root / ".build/scripts").exists() or (self.root / "downloaded").exists())

    def test_install_links_secp256k1_statically_only_if_the_system_has_its_archive(self):
        for archives in ({"libsecp256k1.a"}, set()):
            self.assertEqual(self.run_script("scripts/install --prefix prefix"), 0)
            self.assertEqual(self.archives(), archives)
            (self.root / "prefix/bin/firetower").unlink()
            (self.root / "lib/libsecp256k1.a").unlink(missing_ok=True)


if __name__ == "__main__":
    unittest.main()
