"""A disk of its own for one node, small enough to fill."""

import contextlib
import errno
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

# Set where this process may mount: it then has a view of the file system of its own, and mounts end with it.
MARK = "FIRETOWER_SOAK_MOUNTS"
ROOM_BYTES = 24 << 20
# The node's data moves into memory for the time.
DATA_BYTES_MAX = 1 << 30


class MountError(Exception):
    """Mounting or unmounting has failed."""


def namespace_command():
    """The prefix with which a command may mount, even without root. Empty if this machine does not allow that."""
    if not shutil.which("unshare"):
        return []
    unshare = ["unshare", "--mount"] if os.geteuid() == 0 else ["unshare", "--user", "--map-root-user", "--mount"]
    with tempfile.TemporaryDirectory() as folder:
        tried = subprocess.run([*unshare, "mount", "-t", "tmpfs", "tmpfs", folder], capture_output=True, check=False)
    return [*unshare, "env", f"{MARK}=yes"] if tried.returncode == 0 else []


def enter_own_view():
    """Starts this script again in a mount namespace, or returns if that is impossible."""
    if not can_mount() and (prefix := namespace_command()):
        os.execvp(prefix[0], [*prefix, sys.executable, *sys.argv])


def can_mount():
    return MARK in os.environ


def byte_count(folder):
    """What a folder takes on disk. Files may come and go meanwhile."""
    total = 0
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                total += os.lstat(os.path.join(parent, name)).st_blocks * 512
    return total


def run(*command):
    found = subprocess.run(command, capture_output=True, text=True, check=False)
    if found.returncode != 0:
        raise MountError(f"{' '.join(command)}: {found.stderr.strip()}")


@contextlib.contextmanager
def small_disk(data):
    """While the node is stopped: puts its data on a small disk, and back at the end."""
    size = byte_count(data) + ROOM_BYTES
    with tempfile.TemporaryDirectory(dir=data.parent) as aside:
        copy = pathlib.Path(aside, "data")
        shutil.copytree(data, copy)
        run("mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", str(data))
        try:
            shutil.copytree(copy, data, dirs_exist_ok=True)
            yield
        finally:
            shutil.rmtree(copy)
            shutil.copytree(data, copy)
            run("umount", str(data))
            shutil.rmtree(data)
            shutil.copytree(copy, data)


def fill(file):
    """Writes until there is no room at all; returns how many bytes that took."""
    written = 0
    with open(file, "wb", buffering=0) as stream:
        # A last gap shorter than a page would leave room for a vote.
        for size in (1 << 20, 4096, 1):
            try:
                while True:
                    written += stream.write(bytes(size))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
    return written
