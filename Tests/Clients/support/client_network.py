"""A network for stock clients: it makes blocks by the clock, and its nodes have no privileges."""

import json
import os
import re
import shutil
import subprocess
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

from nodes import Node, expect
from support.network import Network


def copy_program(program, folder):
    """The quick build needs Swift's runtime, and also looks for it beside itself."""
    if shutil.which("ldd"):
        libraries = subprocess.run(["ldd", program], capture_output=True, text=True, check=False).stdout
        for library in map(Path, re.findall(r" => (.*) \(0x", libraries)):
            if "/lib/swift/" in str(library) or library.parent == program.parent:
                shutil.copyfile(library, folder / library.name).chmod(0o644)
    copy = shutil.copyfile(program, folder / program.name)
    copy.chmod(0o755)
    return copy


class ClientNetwork(Network):
    """If root runs the tests, the nodes run as `nobody`, because some system calls treat root differently."""

    def __init__(self, as_current_user=False, **manifest):
        super().__init__(blockTime="250ms", **manifest)
        self.changes_user = os.geteuid() == 0 and not as_current_user

    def __exit__(self, error_type=None, *_):
        try:
            if error_type is None:
                self.run("reset")
        finally:
            super().__exit__()

    @property
    def file(self):
        return self.folder / "network.json"

    def prepare_directory(self):
        super().prepare_directory()
        if not self.changes_user:
            return
        for path in (self.directory, self.directory / "manifest.json"):
            shutil.chown(path, "nobody")
        # That user may be unable to read the checkout or the toolchain.
        if self.exit_code("--help") != 0:
            self.program = copy_program(self.program, self.directory)

    def command(self, words):
        prefix = ["runuser", "-u", "nobody", "--", "env", f"HOME={self.directory}"] if self.changes_user else []
        return prefix + super().command(words)

    @contextmanager
    def logs_on_failure(self):
        try:
            yield
        except (Exception, SystemExit) as error:
            error.add_note(self.run("logs", "-n", 20, check=False))
            raise

    def check(self, run):
        """Calls `run(nodes, record, options)`. `record` is the content of network.json, and `options.network` its path."""
        record = json.loads(self.file.read_text(encoding="utf-8"))
        nodes = [Node(node["rpcUrl"]) for node in record["nodes"]]
        with self.logs_on_failure():
            for node in nodes:
                expect(node.web3.is_connected(), f"{node.url} does not answer")
            run(nodes, record, SimpleNamespace(network=str(self.file)))
