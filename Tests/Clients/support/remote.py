"""Commands and nodes that share no file with their network."""

import shutil
import subprocess

from support.network import Network


class Remote(Network):
    """Runs commands in an empty directory."""

    def __init__(self, network, url):
        self.program, self.directory, self.url = network.program, network.directory / "elsewhere", url
        self.directory.mkdir(exist_ok=True)

    def start(self, command, *words, **options):
        return super().start(command, *words, "--rpc-url", self.url, **options)


class Machines:
    """Runs each node of a network from a copy of its own files."""

    def __init__(self, network):
        self.network, self.processes = network, {}

    def __enter__(self):
        self.network.run("down")
        self.network.run("prepare")
        for name in self.network.nodes:
            shutil.copytree(self.network.folder / name, self.network.directory / name / name)
            shutil.copy(self.network.folder / "genesis.json", self.network.directory / name)
            self.start(name)
        return self

    def __exit__(self, *_):
        for name in list(self.processes):
            self.stop(name)

    def start(self, name):
        self.processes[name] = self.network.start(
            "run", "--config", f"{name}/{name}/config.json", stdout=subprocess.DEVNULL
        )
        node = self.network.nodes[name]
        node.wait("it responds", node.web3.is_connected)

    def stop(self, name):
        self.processes[name].terminate()
        self.processes.pop(name).wait()
