"""Tests `up` in directories that lack what a local disk has."""

import os
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

from support.paths import temporary_folder
from support.program import run


@unittest.skipUnless(sys.platform == "linux", "it replaces functions of glibc")
class SharedFolders(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder(self.addCleanup)

    def imitate_share(self, *options):
        library = self.folder / "share.so"
        subprocess.run(["cc", "-shared", "-fPIC", *options, "-o", library, Path(__file__).with_name("shared_folder.c")], check=True)
        self.enterContext(mock.patch.dict(os.environ, LD_PRELOAD=str(library)))

    def up(self, network):
        self.addCleanup(run, "reset", "--dir", network, check=False)
        return run("up", "--dir", network, "--base-port", 0, "--validators", 1, "--rangers", 0, check=False)

    def expect_refusal(self, network):
        done = self.up(network)
        self.assertEqual((done.returncode, "--dir" in done.stderr, network.exists()), (1, True, False), done.stderr)

    def test_a_network_runs_where_no_directory_can_be_synced(self):
        self.imitate_share()
        done = self.up(self.folder / "network")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_no_network_is_created_without_shared_memory_mapping(self):
        self.imitate_share("-DNO_MAPPING")
        self.expect_refusal(self.folder / "network")

    def test_no_network_is_created_at_a_path_that_sqlite_cannot_open(self):
        self.expect_refusal(self.folder.joinpath(*["d" * 200] * 3))
