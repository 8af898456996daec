"""A pytest plugin that starts the servers which a suite expects to be running. They end with the process namespace."""

import pathlib
import shlex
import shutil
import subprocess
import time

import pytest

# In seconds.
DEADLINE = 60
# PostgreSQL refuses to run as root, which we are in the namespace.
AS_OTHER_USER = ["unshare", "--map-user=1", "--map-group=1"]


def start(command, log, ready):
    """Returns when the server has printed `ready`."""
    with log.open("w") as output:
        server = subprocess.Popen(command, stdout=output, stderr=subprocess.STDOUT)
    deadline = time.monotonic() + DEADLINE
    while ready not in log.read_text(encoding="utf-8"):
        if server.poll() is not None or time.monotonic() > deadline:
            pytest.exit(f"{log.stem} did not start:\n{log.read_text(encoding='utf-8')}")
        time.sleep(0.1)


def start_database(folder):
    # Debian does not put the server on the PATH.
    postgres = shutil.which("postgres") or max(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres"), default=None)
    if not postgres:
        pytest.exit("PostgreSQL is not installed")
    initdb = pathlib.Path(postgres).with_name("initdb")
    options = ["--username=postgres", "--auth=trust", "--no-locale", "--encoding=UTF8", "--no-sync"]
    subprocess.run([*AS_OTHER_USER, initdb, *options, folder], check=True, stdout=subprocess.DEVNULL)
    # With mmap, a killed server leaves no shared memory in /dev/shm.
    options = ["--unix_socket_directories=", "--dynamic_shared_memory_type=mmap", "--fsync=off"]
    start([*AS_OTHER_USER, postgres, "-D", folder, *options], folder.with_suffix(".log"), "ready to accept connections")


def pytest_addoption(parser):
    parser.addoption("--suite-anvil", type=shlex.split, help="start anvil with these options")
    parser.addoption("--suite-postgres", action="store_true", help="start PostgreSQL")


def pytest_sessionstart(session):
    options, home = session.config.option, pathlib.Path.home()
    if options.suite_postgres:
        start_database(home / "postgres")
    if options.suite_anvil:
        start(["anvil", *options.suite_anvil], home / "anvil.log", "Listening on")
