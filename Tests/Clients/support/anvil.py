"""Starts the program under the name anvil, and checks that it leaves nothing behind."""

import os
import subprocess

from support.client import Client, wait_until
from support.paths import temporary_folder
from support.program import program_path

ONE_NODE = ["--port", "0", "--validators", "1", "--rangers", "0"]


def processes_naming(folder):
    """The command lines that contain the path of `folder`."""
    lines = subprocess.run(["ps", "-A", "-ww", "-o", "args="], capture_output=True, text=True, check=True).stdout
    return [line for line in lines.splitlines() if f"{folder}/" in line]


def expect_no_remains(temporary):
    """Waits until nothing is left of the networks that had this $TMPDIR, except for those that anvil keeps as unsaved."""
    def are_removed() -> bool:
        return all((folder / "unsaved-state").exists() for folder in temporary.glob("firetower-*")) and not processes_naming(temporary)

    wait_until("the network is removed", are_removed)


def start_anvil(add_cleanup, *options):
    """Returns the process, a client, and the $TMPDIR, once the line that tools wait for has been printed."""
    link, temporary = temporary_folder(add_cleanup) / "anvil", temporary_folder(add_cleanup)
    link.symlink_to(program_path())
    process = subprocess.Popen([link, *options], env=os.environ | {"TMPDIR": str(temporary)}, stdout=subprocess.PIPE, text=True)
    add_cleanup(expect_no_remains, temporary)
    add_cleanup(process.communicate)
    add_cleanup(process.kill)
    for line in process.stdout:
        if line.startswith("Listening on "):
            return process, Client(f"http://{line.split()[-1]}"), temporary
    raise AssertionError(f"anvil exited with code {process.wait()}")
