"""Runs commands and requests in a temporary directory, and keeps their outcomes as named items."""

import contextlib
import json
import os
import re
import shlex
import subprocess
import tempfile
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from eth_utils import to_checksum_address

from support.client import Client

try:
    import jsonschema
except ImportError:
    jsonschema = None

# In seconds, and long enough for a debug build on a busy machine.
TIMEOUT: int = 180
WRITTEN: re.Pattern[str] = re.compile(r".*\.(json|yaml|env)|service")


def parsed(text: str) -> Any:
    """A document, a list of the documents on separate lines, or else the text."""
    with contextlib.suppress(ValueError):
        return json.loads(text)
    with contextlib.suppress(ValueError):
        return [json.loads(line) for line in text.splitlines()] or text
    return text


def json_commands(command: dict[str, Any], path: str = "") -> Iterator[str]:
    if any(argument.get("valueName") == "json" for argument in command.get("arguments", [])):
        yield path.strip()
    for sub in command.get("subcommands", []):
        yield from json_commands(sub, f"{path} {sub['commandName']}")


class Recorder:
    """An item's name is the stage and the request. A request has `$name` in the place of a value of `variables`."""

    def __init__(self, program: Path) -> None:
        self._scratch = tempfile.TemporaryDirectory(prefix="firetower-outputs-")
        self.directory: Path = Path(self._scratch.name).resolve()
        self.program: Path = program
        self.stage: str = "start"
        self.items: dict[str, dict[str, Any]] = {}
        self.variables: dict[str, Any] = {}
        self.problems: set[str] = set()
        self.validated: int = 0
        self._covered: set[str] = {"rpc.discover"}
        self._offered: set[str] = set()
        self._references: dict[str, Any] = {}
        self._networks: set[str] = set()
        self._masks: dict[str, str] = {str(self.directory): "<directory>", str(program): "firetower"}
        self._commands: set[str] = set()

    def __enter__(self) -> "Recorder":
        # Help and advice quote the name by which the program was called.
        (self.directory / "firetower").symlink_to(self.program)
        self._commands = set(json_commands(json.loads(self.run("--experimental-dump-help")[1])["command"]))
        self._masks[self.run("--version")[1].strip()] = "<version>"
        return self

    def __exit__(self, *_: object) -> None:
        for network in self._networks:
            self.run(f"reset --force --dir {network}")
        self._scratch.cleanup()

    def document(self) -> dict[str, Any]:
        pattern = "|".join(map(re.escape, sorted(self._masks, key=len, reverse=True)))
        items = json.loads(re.sub(pattern, lambda found: self._masks[found[0]], json.dumps(self.items)))
        offered, covered = sorted(self._offered | self._commands), sorted(self._covered)
        return {"items": items, "offered": offered, "covered": covered, "problems": sorted(self.problems)}

    def keep(self, request: str, **item: Any) -> None:
        name, count = f"{self.stage} | {request}", 1
        while name in self.items:
            count += 1
            name = f"{self.stage} | {request} #{count}"
        self.items[name] = item

    def fill(self, value: Any) -> Any:
        if isinstance(value, dict):
            return {key: self.fill(item) for key, item in value.items()}
        if isinstance(value, list | tuple):
            return [self.fill(item) for item in value]
        return self.variables.get(value[1:], value) if isinstance(value, str) and value.startswith("$") else value

    @contextlib.contextmanager
    def during(self, stage: str) -> Iterator[None]:
        """A stage that fails does not stop the next one."""
        self.stage = stage
        try:
            yield
        except Exception as error:
            self.problems.add(f"stage {stage} broke off after {list(self.items)[-1:]}: {error!r}")

    def until(self, what: str, condition: Callable[[], Any]) -> None:
        end = time.monotonic() + TIMEOUT / 2
        while time.monotonic() < end:
            with contextlib.suppress(OSError, ValueError):
                if condition():
                    return
            time.sleep(0.2)
        self.problems.add(f"stage {self.stage} has waited in vain for {what}")

    def write(self, name: str, content: Any) -> None:
        (self.directory / name).write_text(json.dumps(self.fill(content)), encoding="utf-8")

    def read(self, name: str) -> Any:
        return json.loads((self.directory / name).read_text(encoding="utf-8"))

    def files(self, name: str = ".testnet", only: str = "") -> None:
        """Keeps the text and the permissions of the configuration files below this path."""
        root = self.directory / name
        self.learn(name)
        for path in [root] if root.is_file() else sorted(root.rglob("*")):
            label = name if path == root else str(path.relative_to(root))
            if WRITTEN.fullmatch(path.name) and re.search(only, label):
                self.keep(f"file {label}", text=path.read_text(encoding="utf-8"), mode=oct(path.stat().st_mode))

    def learn(self, network: str = ".testnet") -> None:
        """Defines `$cn1` as that node's URL and `$cn1.address`, and masks the address, which is random."""
        root = self.directory / network
        for path in [*root.glob("network.json"), *root.glob("children/*/network.json")]:
            for node in self.read(str(path))["nodes"]:
                name = node["name"] if path.parent == root else f"{path.parent.name}/{node['name']}"
                self.variables |= {name: node["rpcUrl"], f"{name}.address": node["address"].lower()}
                self._masks.setdefault(node["address"].lower(), f"<address of {name}>")
                self._masks.setdefault(to_checksum_address(node["address"]), f"<checksummed address of {name}>")

    @contextlib.contextmanager
    def process(self, line: str, output: int = subprocess.DEVNULL) -> Iterator[subprocess.Popen[str]]:
        words = ["./firetower", *map(str, self.fill(shlex.split(line)))]
        environment = os.environ | {"TMPDIR": str(self.directory), "FIRETOWER_CACHE": str(self.directory / "cache")}
        with subprocess.Popen(
            words,
            cwd=self.directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            text=True,
        ) as process:
            try:
                yield process
            finally:
                process.terminate()
                try:
                    process.wait(TIMEOUT)
                except subprocess.TimeoutExpired:
                    process.kill()

    def run(self, line: str) -> tuple[int | None, str, str]:
        with self.process(line, subprocess.PIPE) as process:
            try:
                output, errors = process.communicate(timeout=TIMEOUT)
            except subprocess.TimeoutExpired:
                self.problems.add(f"stage {self.stage}: `{line}` has timed out")
                return None, "", ""
            return process.returncode, output, errors

    def command(self, *lines: str) -> Any:
        """Runs each with --json, and returns the last one's output."""
        for line in lines:
            start = time.monotonic()
            code, output, errors = self.run(f"{line} --json")
            result, seconds = parsed(output), round(time.monotonic() - start, 1)
            self.keep(line, exit=code, result=result, message=errors.partition("Error: ")[2], seconds=seconds)
            if output:
                self._covered |= {name for name in self._commands if f"{line} ".startswith(f"{name} ")}
        return result

    def up(self, options: str = "", network: str = ".testnet", **manifest: Any) -> None:
        """Starts a new network. By default it has one validator and one ranger, and mines on request."""
        self._networks.add(network)
        self._references.clear()
        self.run(f"reset --force --dir {network}")
        mining = {} if manifest.keys() & {"blockTime", "like"} else {"automine": True}
        self.write("manifest.json", {"validators": 1, "rangers": 1} | mining | manifest)
        if not self.command(f"up --manifest manifest.json --base-port 0 --dir {network} {options}".strip()):
            raise RuntimeError(f"the network has not started: {list(self.items.values())[-1]}")
        self.learn(network)

    def ask(self, node: str, method: str, *parameters: Any) -> Any:
        """The result of a call that is not recorded, or None."""
        return Client(self.variables[node]).answer(method, *self.fill(parameters)).get("result")

    def methods(self, node: str) -> dict[str, Any]:
        """The methods in the node's rpc.discover, without the copies under other prefixes."""
        if node not in self._references:
            reference = self.ask(node, "rpc.discover") or {"methods": []}
            names = {method["name"] for method in reference["methods"]}
            copies = {name for name in names if re.match("kaia_|hardhat_", name)}
            copies |= {name.replace("eth_", "klay_") for name in names if name.startswith("eth_")}
            reference["methods"] = {each["name"]: each for each in reference["methods"] if each["name"] not in copies}
            self._references[node] = reference
            self._offered |= names - copies
        return self._references[node]["methods"]

    def call(self, node: str, method: str, *parameters: Any) -> Any:
        request = f"{node} {method} {json.dumps(parameters)}"
        try:
            self.methods(node)
            response = Client(self.variables[node]).answer(method, *self.fill(parameters))
        except (OSError, ValueError) as error:
            response = {"failure": repr(error)}
        self.keep(request, **{key: value for key, value in response.items() if key not in ("id", "jsonrpc")})
        if "result" in response:
            self.cover(node, method, response["result"])
        return response.get("result")

    def cover(self, node: str, method: str, result: Any) -> None:
        """Notes that the method has returned a result, and checks that against the method's schema."""
        self._covered.add(method)
        if jsonschema and (declared := self.methods(node).get(method)):
            schema = {"allOf": [declared["result"]["schema"]], "components": self._references[node].get("components")}
            self.validated += 1
            try:
                violations = list(jsonschema.Draft7Validator(schema).iter_errors(result))
            except Exception as error:
                self.problems.add(f"schema of {method}: unusable: {error!r:.200}")
                return
            if found := jsonschema.exceptions.best_match(violations):
                reason = re.sub(r"0x\w+", "0x…", found.message)
                self.problems.add(f"schema of {method}: {found.json_path}: {found.validator}: {reason[-120:]}")

    def http(self, node: str, path: str, body: Any = None) -> Any:
        """A GET, or a POST if there is a body. Of an event stream it keeps the first event."""
        url = self.variables[node] + "/".join(map(str, self.fill(path.split("/"))))
        data = body if body is None or isinstance(body, bytes) else json.dumps(self.fill(body)).encode()
        name = f"{node} GET {path}" if body is None else f"{node} POST {path} {body}"
        request = urllib.request.Request(url, data, {"content-type": "application/json", "last-event-id": "0"})
        try:
            try:
                response = urllib.request.urlopen(request, timeout=TIMEOUT / 3)
            except urllib.error.HTTPError as refusal:
                response = refusal
            with response:
                kind = response.headers.get_content_type()
                events = (line[5:] for line in response if line.startswith(b"data:"))
                result = parsed((next(events) if kind == "text/event-stream" else response.read()).decode())
        except OSError as error:
            self.keep(name, failure=repr(error))
            return None
        self.keep(name, status=response.status, type=kind, result=result)
        return result
