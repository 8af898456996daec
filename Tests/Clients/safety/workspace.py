"""A temporary project directory in which the tests of this folder run commands."""

import contextlib
import functools
import json
import os
import shlex
import signal
import stat
import subprocess
import sys
import tempfile
import unittest
from dataclasses import dataclass

from support.client import DEADLINE, Client, wait_until
from support.namespaces import skip_unless_allowed
from support.paths import temporary_folder
from support.program import program_path, run

SMALL = {"validators": 1, "rangers": 1, "automine": True}
CHILD = "--validators 1 --rangers 1 --block-time 200ms --base-port 0"
ANVIL = "anvil --port 0 --validators 1 --rangers 0"
PUBLIC_MNEMONIC = "test " * 11 + "junk"
PRIVATE_MNEMONIC = "legal winner thank year wave sausage worth useful legal winner thank yellow"
# The command after this prefix has a network namespace of its own, so it can reach no other machine.
ISOLATED = ("unshare", "--user", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh")


@dataclass
class Outcome:
    code: int
    output: str
    errors: str

    @property
    def text(self):
        return self.output + self.errors


@functools.cache
def commands():
    """The value name of each option, or None for a flag, by command. It includes the hidden commands."""
    def leaves(command, path):
        for child in command.get("subcommands", []):
            name = f"{path} {child['commandName']}".strip()
            yield from leaves(child, name) if child.get("subcommands") else [(name, child["arguments"])]

    tree = json.loads(run("--experimental-dump-help").stdout)["command"]
    return {
        name: {one["preferredName"]["name"]: one["valueName"] if one["kind"] == "option" else None
               for one in arguments if "preferredName" in one}
        for name, arguments in leaves(tree, "")}


def command_of(line):
    words = line.split()
    return " ".join(words[:2]) if " ".join(words[:2]) in commands() else words[0]


def mode(path):
    return stat.S_IMODE(path.stat().st_mode)


def variables(folder):
    """The contents of a network's .env."""
    return dict(word.split("=", 1) for word in shlex.split((folder / ".env").read_text(), comments=True))


def nodes(folder):
    return {node["name"]: node for node in json.loads((folder / "network.json").read_text())["nodes"]}


def client(folder, name="cn1", token=None):
    return Client(nodes(folder)[name]["rpcUrl"], token)


def edit_json(path, **changes):
    path.write_text(json.dumps(json.loads(path.read_text()) | changes))


def processes_below(folder):
    """The ids of the processes whose command lines name a path in this folder."""
    listing = subprocess.check_output(["ps", "-Aww", "-o", "pid=", "-o", "args="], text=True, errors="replace")
    return [int(line.split()[0]) for line in listing.splitlines() if f"{folder}/" in line]


class Running:
    """A command whose output goes to files, so that it never waits for a reader."""

    def __init__(self, words, folder, environment):
        self.streams = [tempfile.TemporaryFile() for _ in range(2)]  # noqa: SIM115
        self.process = subprocess.Popen(
            words, cwd=folder, env=environment, stdin=subprocess.PIPE, stdout=self.streams[0], stderr=self.streams[1])
        self.process.stdin.close()

    def outcome(self):
        texts = [os.pread(stream.fileno(), os.fstat(stream.fileno()).st_size, 0) for stream in self.streams]
        return Outcome(self.process.returncode, *(text.decode(errors="replace") for text in texts))

    def has_ended(self):
        return self.process.poll() is not None

    def wait_for(self, text=""):
        """Waits until the command has ended or has printed a line with this text, and returns that line."""
        def found():
            return next((line for line in self.outcome().text.splitlines(True) if text in line and line.endswith("\n")), "")

        wait_until(f"{self.process.args[1:]} prints {text!r}", lambda: self.has_ended() or found())
        return found()

    def listening(self):
        """A client of this anvil."""
        line = self.wait_for("Listening on ")
        if not line:
            raise AssertionError(f"anvil has ended: {self.outcome()}")
        return Client(f"http://{line.split()[-1]}")

    def finish(self, number=None):
        if number:
            self.process.send_signal(number)
        wait_until(f"{self.process.args[1:]} ends", self.has_ended, pause=0.005)
        return self.outcome()

    def close(self):
        self.process.kill()
        self.process.wait(DEADLINE)
        for stream in self.streams:
            stream.close()


class Workspace(unittest.TestCase):
    """Commands run in `project`. `outside` has the user's other files, and `temporary` is $TMPDIR."""

    maxDiff = None

    def setUp(self):
        self.root = temporary_folder(self.addCleanup)
        self.project, self.outside, self.temporary = (self.root / name for name in ("project", "outside", "temporary"))
        for folder in (self.project, self.outside, self.temporary):
            folder.mkdir()
        self.folder = self.project / ".testnet"
        inherited = {name: value for name, value in os.environ.items()
                     if not name.upper().endswith("_PROXY") and not name.startswith("FIRETOWER_RPC_")}
        self.environment = inherited | {"TMPDIR": str(self.temporary), "FIRETOWER_CACHE": str(self.temporary / "cache")}
        self.addCleanup(os.umask, os.umask(0o022))
        self.addCleanup(self.kill_nodes)

    def kill_nodes(self):
        """Does without `reset`, which is under test."""
        def none_is_left():
            found = processes_below(self.root)
            for process in found:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(process, signal.SIGKILL)
            return not found

        wait_until("all processes of the test have ended", none_is_left)

    def require_isolation(self):
        skip_unless_allowed(*ISOLATED, "true")

    def preload(self, source):
        """Compiles a library, and returns the variable with which a command and its descendants load it."""
        if sys.platform != "linux":
            self.skipTest("requires LD_PRELOAD and /proc")
        library = self.outside / f"{source.stem}.so"
        subprocess.run(["gcc", "-shared", "-fPIC", "-o", library, source, "-ldl"], check=True)
        return {"LD_PRELOAD": str(library)}

    def start(self, line, prefix=(), **environment):
        running = Running([*prefix, program_path(), *shlex.split(line)], self.project, self.environment | environment)
        self.addCleanup(running.close)
        return running

    def attempt(self, line, **options):
        running = self.start(line, **options)
        with contextlib.closing(running):
            return running.finish()

    def command(self, line, code=0, **options):
        outcome = self.attempt(line, **options)
        self.assertEqual(outcome.code, code, f"{line}:\n{outcome.text}")
        return outcome

    def json(self, line, **options):
        return json.loads(self.command(f"{line} --json", **options).output)

    def manifest(self, **settings):
        """Writes a small network's manifest outside the project, and returns the option that names it."""
        path = self.outside / "manifest.json"
        path.write_text(json.dumps({key: value for key, value in (SMALL | settings).items() if value is not None}))
        return f"--manifest {path}"

    def up(self, options="", **settings):
        return self.command(f"up --base-port 0 {self.manifest(**settings)} {options}")

    def unignored(self):
        """The files of the project that `git add --all` would stage."""
        repository = self.outside / "git"
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        if not repository.exists():
            subprocess.run(["git", "init", "--quiet", "--bare", repository], env=environment, check=True)
        listing = subprocess.check_output(
            ["git", "--git-dir", repository, "--work-tree", ".", "ls-files", "-z", "--others", "--exclude-per-directory=.gitignore"],
            cwd=self.project, env=environment, text=True)
        return {self.project / name for name in listing.split("\0") if name}
