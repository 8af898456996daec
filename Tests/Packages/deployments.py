"""Runs what `prepare` writes: the interface of a supervisor, and Compose on the engine of engine.py."""

import json
from abc import ABC, abstractmethod
from pathlib import Path

from engine import IMAGE, PROGRAM, address, attempt, inspect, run
from steps import awaited


class Deployment(ABC):
    """A network with one container for each node."""

    # The options by which a command outside the containers finds the network.
    selection: list[str]
    image: str = IMAGE

    def __init__(self, folder: Path) -> None:
        self.folder: Path = folder
        self.directory: Path = folder / "net"
        self.file: Path = folder / "deployment.yaml"

    @property
    def ports(self) -> dict[str, int]:
        """The JSON-RPC port of each node."""
        nodes = json.loads((self.directory / "network.json").read_text())["nodes"]
        return {node["name"]: int(node["rpc"].rpartition(":")[2]) for node in nodes}

    def prepare(self, option: str, validators: int) -> None:
        run(
            PROGRAM,
            "prepare",
            "--dir",
            self.directory,
            "--validators",
            validators,
            "--image",
            self.image,
            option,
            self.file,
        )

    def url(self, node: str) -> str:
        """The container's own address, at which a test checks what the commands report."""
        return f"http://{self.address(node)}:{self.ports[node]}"

    def nft(self, node: str, rules: str) -> None:
        """Changes the packet filter of a running container."""
        run("nsenter", "--net", "--target", self.process(node), "nft", rules)

    @abstractmethod
    def stop(self, node: str) -> None:
        """Waits until the node has exited."""

    @abstractmethod
    def start(self, node: str) -> None:
        """Waits until the node is ready."""

    @abstractmethod
    def deploy(self, validators: int) -> None:
        """Creates or extends the network, and waits until every node is ready."""

    @abstractmethod
    def address(self, node: str) -> str:
        """The IP address of the node's container."""

    @abstractmethod
    def process(self, node: str) -> str:
        """The process id of the node."""

    @abstractmethod
    def is_ready(self, node: str) -> bool:
        """Runs the check that the generated file specifies."""


def compose(file: Path, *arguments: str, code: int = 0) -> str:
    return run("docker-compose", "--file", file, *arguments, code=code)


class ComposeDeployment(Deployment):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.selection = ["--dir", str(self.directory)]

    def deploy(self, validators: int) -> None:
        self.prepare("--compose", validators)
        compose(self.file, "up", "--wait")

    def container(self, node: str) -> str:
        return compose(self.file, "ps", "--all", "--quiet", node)

    def address(self, node: str) -> str:
        return address(self.container(node))

    def process(self, node: str) -> str:
        return inspect(self.container(node), "{{.State.Pid}}")

    def stop(self, node: str) -> None:
        run("podman", "stop", self.container(node))
        code = inspect(self.container(node), "{{.State.ExitCode}}")
        assert code == "0", f"{node} exited with {code}"

    def start(self, node: str) -> None:
        run("podman", "start", self.container(node))
        awaited(f"{node} is ready", lambda: self.is_ready(node))

    def is_ready(self, node: str) -> bool:
        return attempt("podman", "healthcheck", "run", self.container(node)).returncode == 0
