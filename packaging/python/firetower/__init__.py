"""Runs Firetower networks for tests: `with firetower.running(folder) as network: ... network.url ...`."""

from __future__ import annotations

import contextlib
import dataclasses
import importlib.metadata
import json
import os
import pathlib
import shlex
import shutil
import string
import subprocess
import tempfile
import threading
import urllib.request
from collections.abc import Iterator, Sequence
from typing import Any

_ORIGIN_OPTIONS = ("-f", "--fork-url", "--rpc-url", "--fork-header")
_SECRET_OPTIONS = (*_ORIGIN_OPTIONS, "--upstream", "--header")
_FALSE = 1
_UNKNOWN = 2
# Becomes the command, and ends it when the standard input closes, so also when this process is killed.
_UNTIL_INPUT_ENDS = 'exec 3<&0; (read -r _ <&3; kill 0) >/dev/null 2>&1 & exec "$@"'


class FiretowerError(Exception):
    """A `firetower` command or a JSON-RPC call failed. The message includes its output.

    `exit_code` is that of a command, and otherwise None. After 1, a check is false, or an action is safe to repeat.
    """

    def __init__(self, message: str, exit_code: int | None = None):
        super().__init__(message)
        self.exit_code = exit_code


class UnknownOutcomeError(FiretowerError):
    """A command exited with 2: it could not check, or its action may still take effect. Do not repeat it blindly.

    `id` is what to look up. It is known if the command has sent something, and was run with `--json`.
    """

    def __init__(self, message: str, output: str = ""):
        super().__init__(message, _UNKNOWN)
        document = json.loads(output) if output.startswith("{") else {}
        self.id: str | None = document.get("id") if document.get("outcome") == "unknown" else None


# In seconds. It is longer than a node waits for a block.
_RPC_TIMEOUT = 60


@dataclasses.dataclass(frozen=True)
class Account:
    address: str
    key: str


class Network:
    """A network that runs in `folder`.

    `url` and `ws_url` are the first node's JSON-RPC endpoints, `nodes` maps each node's name (cn1, rn1) to its URL, and
    `accounts` are the funded development accounts, each with its address and private key. With shards, `router_url`,
    `router_ws_url` and `router_chain_id` are those of the router; otherwise they are None.
    """

    def __init__(self, folder: pathlib.Path):
        self.folder = folder
        words = shlex.split((folder / ".env").read_text(encoding="utf-8"), comments=True)
        facts = dict(word.split("=", 1) for word in words)
        self.url, self.ws_url, self.chain_id = facts["RPC_URL"], facts["WS_URL"], int(facts["CHAIN_ID"])
        self._root: Network = self
        self._token: str | None = facts.get("FIRETOWER_RPC_TOKEN")
        self.router_url: str | None = facts.get("ROUTER_RPC_URL")
        self.router_ws_url: str | None = facts.get("ROUTER_WS_URL")
        self.router_chain_id: int | None = int(facts["ROUTER_CHAIN_ID"]) if self.router_url else None
        names = f"{facts['COUNCIL']} {facts['RANGERS']}".split()
        self.nodes = {name: facts[f"{name.upper()}_RPC_URL"] for name in names}
        numbers = [name.removeprefix("ACCOUNT_") for name in facts if name.startswith("ACCOUNT_")]
        self.accounts = [Account(facts[f"ACCOUNT_{number}"], facts[f"PRIVATE_KEY_{number}"]) for number in numbers]

    def child(self, name: str) -> Network:
        """An existing child chain or shard, such as "shop", "shop/till" or "shard1"."""
        folder = self.folder.joinpath(*(f"children/{part}" for part in name.split("/")))
        if not (folder / ".env").exists():
            raise FiretowerError(f'there is no child chain {name}; create it with run("up", "--child", "{name}")')
        child = Network(folder)
        child._root = self._root
        return child

    def run(self, *command: str) -> str:
        """Runs a command for this network, such as `run("inject", "fork")`, and returns what it prints."""
        # pytest then shows the line of the test.
        __tracebackhide__ = True
        done = self._execute(command)
        if done.returncode != 0:
            raise _failure(command, done.returncode, done.stdout, done.stderr)
        return done.stdout

    def _execute(self, command: tuple[str, ...]) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [program(), *command, "--dir", str(self.folder)], stdin=subprocess.DEVNULL,
            capture_output=True, encoding="utf-8", check=False)

    def rpc(self, method: str, *parameters: Any, node: str | None = None) -> Any:
        """Calls a JSON-RPC method on `node` or "router", by default on the first node, and returns the result."""
        __tracebackhide__ = True
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}).encode()
        urls = self.nodes | ({"router": self.router_url} if self.router_url else {})
        url = self.url if node is None else urls[node]
        request = urllib.request.Request(url, body, {"content-type": "application/json"})
        if self._token:
            request.add_unredirected_header("authorization", f"Bearer {self._token}")
        try:
            # The nodes are local, so a proxy in the environment does not apply.
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=_RPC_TIMEOUT) as reply:
                answer = json.load(reply)
        except OSError as error:
            raise FiretowerError(f"{method}: {url} does not answer: {error}") from error
        if "error" in answer:
            raise FiretowerError(f"{method}: {answer['error']['message']}")
        return answer["result"]

    def inject(
        self, fault: str | dict[str, Any], *options: str, wait: str = "60s", colluders: int | Sequence[str] | None = None
    ) -> str:
        """Injects a fault, waits until a node has detected it, and returns the report.

        `fault` is a name or the content of a fault file. `options` are those of `inject`. `colluders` is the number or
        the names of the validators that take part. If they are too few, the attempt fails, which raises nothing.
        """
        __tracebackhide__ = True
        if colluders is not None:
            options = (*options, "--colluders", str(colluders) if isinstance(colluders, int) else _listing(colluders))
        if isinstance(fault, str):
            return self.run("inject", fault, "--wait", wait, *options)
        with tempfile.NamedTemporaryFile("w", suffix=".json", encoding="utf-8") as file:
            json.dump(fault, file)
            file.flush()
            return self.inject("custom", "--file", file.name, *options, wait=wait)

    def partition(self, *sides: Sequence[str], colluders: Sequence[str] = ()) -> dict[str, str]:
        """Cuts the links between `sides`, which are lists of node names.

        Each of `colluders` stays on the first of two sides, and its twin, a second process with its key, joins the second.
        Returns the twins' URLs by name, such as "twin-cn3".
        """
        __tracebackhide__ = True
        options = ["--colluders", _listing(colluders)] if colluders else []
        result = json.loads(self.run("partition", " / ".join(map(_listing, sides)), *options, "--json"))
        return {twin["name"]: twin["url"] for twin in result["twins"]}

    def heal(self) -> None:
        """Removes all partitions, delays and twins. If the chain has forked, the nodes then halt."""
        __tracebackhide__ = True
        self.run("heal")

    def conflicts(self) -> dict[str, Any]:
        """Compares the nodes' branches, and returns the JSON of `conflicts`. A fork sets `forked`, and raises nothing.

        Raises `UnknownOutcomeError` if a node that might have another branch could not be compared.
        """
        __tracebackhide__ = True
        command = ("conflicts", "--json")
        done = self._execute(command)
        result: dict[str, Any] = json.loads(done.stdout) if done.stdout.startswith("{") else {}
        if done.returncode != (_FALSE if result.get("forked") else 0):
            raise _failure(command, done.returncode, done.stdout, done.stderr)
        return result

    def recover(self, prefer: str | None = None, keep_validators: bool = False) -> dict[str, Any]:
        """Resumes the chain after an invalid block or a fork, and returns the JSON of `recover`.

        `prefer` names the node whose branch of a fork is kept. `keep_validators` leaves the guilty ones in the council.
        """
        __tracebackhide__ = True
        options = ([] if prefer is None else ["--prefer", prefer]) + (["--keep-validators"] if keep_validators else [])
        return json.loads(self.run("recover", *options, "--json"))

    @contextlib.contextmanager
    def gateway(self, *options: str, validated_by: int | None = None) -> Iterator[str]:
        """Runs a gateway on a free port, and yields its URL. `options` are those of `gateway`.

        With `validated_by`, it serves only the blocks that this many rangers have validated with the same hash.
        """
        __tracebackhide__ = True
        command = ("gateway", "--port", "0", *options, *([] if validated_by is None else ["--validated-by", str(validated_by)]))
        # In its own session, `kill 0` reaches nothing else, and Ctrl-C is for pytest.
        with subprocess.Popen(
            ["/bin/sh", "-c", _UNTIL_INPUT_ENDS, "firetower", program(), *command, "--dir", str(self.folder)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8", start_new_session=True,
        ) as process:
            output = ""
            while not (line := process.stdout.readline()).startswith("gateway: http"):
                if not line:
                    raise _failure(command, process.wait(), "", output)
                output += line
            # The gateway prints each request that it disturbs, and a full pipe would block it.
            reader = threading.Thread(target=process.stdout.read, daemon=True)
            reader.start()
            try:
                yield line.split()[1].removesuffix(",")
            finally:
                process.stdin.close()
                reader.join()

    def stop(self, node: str) -> None:
        """Stops a node gracefully."""
        __tracebackhide__ = True
        self.run("stop", node)

    def kill(self, node: str) -> None:
        """Ends a node with SIGKILL, as a crash would."""
        __tracebackhide__ = True
        self.run("kill", node)

    def start(self, node: str) -> None:
        """Starts a stopped node, and waits until it has caught up."""
        __tracebackhide__ = True
        self.run("start", node)

    def wait(self, timeout: str = "60s") -> dict[str, str]:
        """Waits until every reachable node and service has caught up. Returns the others' names, each with the reason."""
        __tracebackhide__ = True
        return {entry["name"]: entry["reason"] for entry in json.loads(self.run("wait", "--json", "--timeout", timeout))["absent"]}

    @contextlib.contextmanager
    def isolated(self) -> Iterator[Network]:
        """Creates a savepoint. On exit, all chains, processes, links and other run-time settings return to it."""
        savepoint = self._root.rpc("testnet_savepoint")
        try:
            yield self
        finally:
            self._root.run("restore-savepoint", savepoint)


def _listing(names: Sequence[str]) -> str:
    """A string is taken as the command line's form, such as "cn1,cn2"."""
    return names if isinstance(names, str) else ",".join(names)


def _failure(command: tuple[str, ...], exit_code: int, output: str, errors: str) -> FiretowerError:
    message = f"firetower {shlex.join(_without_secrets(command))} exited with code {exit_code}:\n{output}{errors}"
    if exit_code == _UNKNOWN:
        return UnknownOutcomeError(message, output if "--json" in command else "")
    return FiretowerError(message, exit_code)


def _without_secrets(command: tuple[str, ...]) -> list[str]:
    """The URL and the headers of a fork's origin or of a gateway's upstream may hold keys, and test reports are often public."""
    words: list[str] = []
    for before, word in zip(("", *command), command):
        name = word.partition("=")[0]
        words.append("…" if before in _SECRET_OPTIONS else name + "=…" * ("=" in word) if name in _SECRET_OPTIONS else word)
    return words


def _with_variables(options: tuple[str, ...]) -> list[str]:
    """Expands environment variables in the URL and the headers of an origin, so that no key is in a project's files."""
    try:
        return [
            string.Template(word).substitute(os.environ) if {before, word.partition("=")[0]} & set(_ORIGIN_OPTIONS) else word
            for before, word in zip(("", *options), options)]
    except KeyError as error:
        raise FiretowerError(f"the variable {error.args[0]} in the options of the fork is not set") from None
    except ValueError:
        raise FiretowerError("write $$ for a dollar sign in the options of a fork") from None


def program() -> str:
    """The path of the program that was installed together with this module."""
    # `pip install --target` moves it away from where the package's own list says.
    listed = [file.locate() for file in importlib.metadata.files("firetower") or [] if file.parts[-2:] == ("bin", "firetower")]
    for path in [*listed, pathlib.Path(__file__).parents[1] / "bin" / "firetower", shutil.which("firetower")]:
        if path and os.access(path, os.X_OK):
            return str(pathlib.Path(path).resolve())
    raise FiretowerError("cannot find the `firetower` executable that belongs to this package; reinstall the package")


# `up` and `down` belong to a shell that outlives this process: it reads a line, or the end that comes when this process
# is killed, and then ends the nodes. `echo` is in parentheses since it fails, and ends its shell, if nobody is left to
# read it.
_KEEPER = """
program=$1 folder=$2
shift 2
"$program" up --dir "$folder" "$@" >"$folder.log" 2>&1
(echo "$?")
read -r _
exec "$program" down --dir "$folder" 2>&1
"""


@contextlib.contextmanager
def running(folder: str | os.PathLike[str], *options: str) -> Iterator[Network]:
    """Starts a network on free ports in the new directory `folder`, and stops it on exit. Its logs are kept.

    `options` are passed to `firetower up`. By default, a block is made as soon as there is a transaction.
    `$VARIABLES` in `--fork-url` and `--fork-header` are expanded.
    """
    folder = pathlib.Path(folder).resolve()
    # Shards need blocks at a fixed interval.
    block_time = "500ms" if any(option.startswith("--shards") for option in options) else "0"
    keeper = subprocess.Popen(
        ["/bin/sh", "-c", _KEEPER, "firetower", program(), str(folder), "--base-port", "0", "--block-time", block_time,
         *_with_variables(options)],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8",
        # Ctrl-C is for pytest, which then ends this in order.
        start_new_session=True)
    try:
        status = keeper.stdout.readline().strip()
        if status != "0":
            said = pathlib.Path(f"{folder}.log").read_text(encoding="utf-8")
            raise FiretowerError(f"firetower up exited with code {status}:\n{said}")
        yield Network(folder)
    except BaseException:
        # What is wrong already matters more than how the nodes end.
        keeper.communicate("\n")
        raise
    said, _ = keeper.communicate("\n")
    if keeper.returncode != 0:
        raise FiretowerError(f"firetower down exited with code {keeper.returncode}:\n{said}")
