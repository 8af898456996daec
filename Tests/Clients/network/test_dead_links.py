"""Runs dead_links.py, which needs a process of its own because it enters namespaces."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from network.dead_links import ISOLATED
from support import namespaces
from support.program import program_path


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("dpkg"), reason="requires root on Debian or Ubuntu")
def test_nodes_notice_dropped_packets_and_resume():
    namespaces.skip_unless_allowed(*ISOLATED, "true")
    subprocess.run([sys.executable, Path(__file__).with_name("dead_links.py"), "--program", program_path()], check=True)
