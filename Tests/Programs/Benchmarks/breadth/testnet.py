"""The program under test: its commands, its networks and their JSON-RPC."""

import http.client
import pathlib
import select
import subprocess

import firetower

from breadth.processes import descendants
from calls import Anvil
from cheats import Client
from large_state import StoredNetwork
from network import Failure, Unsupported

COMMAND_SECONDS_MAX = 300
USAGE_ERROR = 64
OUTPUT_CHARACTERS_SHOWN = 600


def execute(program: str, *arguments: object, exit_code: int = 0) -> str:
    """Runs a command that must exit with this code, and returns its standard output."""
    done = subprocess.run(
        [program, *map(str, arguments)], stdin=subprocess.DEVNULL, capture_output=True, text=True,
        timeout=COMMAND_SECONDS_MAX, check=False)
    if done.returncode != exit_code:
        output = (done.stdout + done.stderr)[-OUTPUT_CHARACTERS_SHOWN:]
        kind = Unsupported if done.returncode == USAGE_ERROR else Failure
        raise kind(f"{arguments[0]} exited with code {done.returncode}: {output}")
    return done.stdout


class Endpoint(Client):
    """A client that survives the restart of its server."""

    def request(self, verb: str, path: str, body: bytes | None = None) -> http.client.HTTPResponse:
        # An idle connection is readable only if the server has closed it.
        if self.connection.sock and select.select([self.connection.sock], [], [], 0)[0]:
            self.connection.close()
        return super().request(verb, path, body)

    def get(self, path: str) -> str:
        response = self.request("GET", path)
        text = response.read().decode()
        if response.status != http.HTTPStatus.OK:
            raise Failure(f"GET {path}: status {response.status}: {text[:OUTPUT_CHARACTERS_SHOWN]}")
        return text

    def height(self) -> int:
        return int(self("eth_blockNumber"), 16)


class Testnet(StoredNetwork):
    def run(self, *arguments: object, exit_code: int = 0) -> str:
        return execute(self.program, *arguments, "--dir", self.folder, exit_code=exit_code)

    def package(self) -> firetower.Network:
        """The network as the Python package presents it."""
        return firetower.Network(self.folder)

    def client(self, node: str = "cn1") -> Endpoint:
        return Endpoint(self.package().nodes[node])

    @property
    def genesis(self) -> pathlib.Path:
        return self.folder / "genesis.json"

    def wait_until_idle(self) -> None:
        """Keeps the background work of a large setup, such as writing the state, out of the first rows."""
        Anvil(self.settings["rpc"], 0, list(descendants())).wait_until_idle()
