#!/usr/bin/env python3
"""Checks that each name in the latest release's manual still exists, or that CHANGELOG.md lists it.

    surface.py PROGRAM           lists the names of surface.txt that are gone and not listed; exit code 1 if there are any
    surface.py PROGRAM --record  rewrites surface.txt with the names of PROGRAM that this checkout's manual shows

The changelog lists a name by setting it as code, in a section above that of the release:

    a command             `channel kill`, which includes its options and subcommands
    an option             `up --locked`, or `--locked` if no command has it any more
    a method or variable  `evm_mine`, `RPC_URL`
    an ABI entry          `Council.nodes` or `nodes()`
    a JSON field          `goesOn` or `chain.goesOn`, which includes its own fields
"""

import argparse
import json
import re
import subprocess
import sys
import tempfile
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

REPOSITORY: Path = Path(__file__).resolve().parents[2]
# The release's version, and then one name on each line.
RECORD: Path = Path(__file__).with_name("surface.txt")


def commands(command: dict[str, Any], path: str) -> Iterator[str]:
    yield f"command{path}"
    for argument in command.get("arguments", []):
        for name in argument.get("names", []):
            if name["kind"] == "long":
                yield f"option{path} --{name['name']}"
    for sub in command.get("subcommands", []):
        for name in [sub["commandName"], *sub.get("aliases", [])]:
            yield from commands(sub, f"{path} {name}")


def fields(value: Any, path: str) -> Iterator[str]:
    if isinstance(value, list):
        for item in value:
            yield from fields(item, path + "[]")
    elif isinstance(value, dict):
        for key, item in value.items():
            if item is not None and not re.fullmatch(r"0x[0-9a-fA-F]+|\d+", key):
                yield f"field {path}.{key}"
                yield from fields(item, f"{path}.{key}")


def kind(parameter: dict[str, Any]) -> str:
    inner = ",".join(map(kind, parameter.get("components", [])))
    return parameter["type"].replace("tuple", f"({inner})")


def surface(program: str) -> set[str]:
    def run(*words: str) -> str:
        return subprocess.run([program, *words], check=True, capture_output=True, text=True).stdout

    found = set(commands(json.loads(run("--experimental-dump-help"))["command"], ""))
    with tempfile.TemporaryDirectory() as home:
        folder = home + "/net"
        run("up", "--dir", folder, "--base-port", "0", "--economy", "--validators", "1", "--rangers", "1")
        try:
            record = json.loads(Path(folder, "network.json").read_text())
            found |= set(fields(record, "network.json"))
            environment = dict(re.findall(r"^(?:export )?(\w+)=['\"]?([^'\"\n]*)", Path(folder, ".env").read_text(), re.M))
            found |= {f"env {name}" for name in environment}

            def call(method: str, *parameters: Any) -> Any:
                body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}).encode()
                request = urllib.request.Request(environment["RPC_URL"], body, {"content-type": "application/json"})
                return json.load(urllib.request.urlopen(request, timeout=20)).get("result")

            found |= {"method " + method["name"] for method in call("rpc.discover")["methods"]}
            for contract in call("council_contracts"):
                for item in contract["abi"]:
                    inputs = ",".join(map(kind, item.get("inputs", [])))
                    outputs = ",".join(map(kind, item.get("outputs", [])))
                    found.add(f"abi {contract['name']} {contract['address']} {item.get('name')}({inputs})({outputs})")
            found |= set(fields(call("eth_getBlockByNumber", "0x1", True), "eth_getBlockByNumber"))
            found |= set(fields(json.loads(run("status", "--json", "--dir", folder)), "status"))
        finally:
            run("reset", "--dir", folder)
    return found


def code_spans(markdown: str) -> list[str]:
    prose = re.sub(r"^```.*?^```$", "", markdown, flags=re.DOTALL | re.MULTILINE)
    return [" ".join(span.split()) for span in re.findall(r"`([^`]+)`", prose)]


def words_of(text: str) -> set[str]:
    return set(re.findall(r"[\w-]+", text))


class Manual:
    def __init__(self, root: Path) -> None:
        pages = "\n".join(page.read_text("utf-8") for page in [root / "README.md", *root.glob("docs/**/*.md")])
        # The manual refers to these for the functions of some contracts.
        notes = "\n".join(page.read_text("utf-8") for page in root.glob("Sources/**/README.md"))
        self._words: set[str] = words_of(pages)
        self._code: set[str] = words_of(" ".join(code_spans(pages + notes)))
        # The words in each command's section of the reference.
        self._commands: dict[str, set[str]] = {"": {"--help", "--version"}}
        reference = (root / "docs/reference/commands.md").read_text("utf-8")
        for command, section in re.findall(r"^###? ([a-z -]+)\n(.*?)(?=^##|\Z)", reference, re.DOTALL | re.MULTILINE):
            *parents, last = command.split()
            for alias in [last, *re.findall(r"Also named `(.+?)`", section)]:
                self._commands[" ".join([*parents, alias])] = words_of(section)

    def shows(self, name: str) -> bool:
        category, *words = name.split()
        match category:
            case "command":
                return bool(words) and " ".join(words) in self._commands
            case "option":
                return words[-1] in self._commands.get(" ".join(words[:-1]), set())
            case "method":
                # The reference says once that each eth_ method is also a klay_ method, and each of those a kaia_ method.
                namesakes = {re.sub(r"^(klay|kaia)_", prefix, words[0]) for prefix in ("eth_", "klay_", "kaia_")}
                return any(words_of(namesake) <= self._words for namesake in namesakes)
            case "abi":
                return words[-1].partition("(")[0] in self._code
            case "env":
                # The manual shows the variables of the first account, "and so on".
                return re.sub(r"_\d+$", "_0", words[0]) in self._words
            case _:
                return words[0].rpartition(".")[2] in self._words


def is_listed(name: str, spans: set[str], current: set[str]) -> bool:
    """Whether the changelog's code spans list a name that is gone. They may also mention names that still exist."""
    category, *words = name.split()
    match category:
        case "command" | "option":
            paths = [" ".join(words[:count]) for count in range(1, len(words) + 1)]
            spellings = [path for path in paths if f"command {path}" not in current]
            if category == "option" and not any(other.endswith(f" {words[-1]}") for other in current):
                spellings.append(words[-1])
        case "abi":
            entry = words[-1].partition("(")[0]
            return any(re.fullmatch(rf"{words[0]}\.{entry}(\(.*\))?|{entry}\(.*\)", span) for span in spans)
        case "field":
            paths = [words[0][:dot.start()].removesuffix("[]") for dot in re.finditer(r"\.|$", words[0])]
            gone = [path for path in paths if not any(re.match(rf"field {re.escape(path)}\b", other) for other in current)]
            return any(f".{path}".endswith(f".{span}") for path in gone for span in spans)
        case _:
            spellings = words
    return not spans.isdisjoint(spellings)


def unlisted(names: list[str], current: set[str], changelog: str, version: str) -> list[str]:
    """The names of this version that are gone, and that no later section of the changelog lists."""
    later, heading, _ = changelog.partition(f"\n## {version}\n")
    if not heading:
        sys.exit(f"CHANGELOG.md has no section `## {version}`")
    spans = {span.removeprefix("firetower ") for span in code_spans(later)}
    return [name for name in names if name not in current and not is_listed(name, spans, current)]


def record(program: str) -> None:
    version = subprocess.check_output([program, "--version"], text=True).strip().partition("+")[0]
    names = sorted(filter(Manual(REPOSITORY).shows, surface(program)))
    RECORD.write_text("".join(f"{line}\n" for line in [version, *names]), encoding="utf-8")


def check(program: str) -> None:
    version, *names = RECORD.read_text("utf-8").splitlines()
    current = surface(program)
    if missing := unlisted(names, current, (REPOSITORY / "CHANGELOG.md").read_text("utf-8"), version):
        print(*missing, sep="\n")
        sys.exit(
            f"error: the manual of {version} shows these names, but the program lacks them. Restore them, or give the upgrade step "
            "in CHANGELOG.md. `Tests/Compatibility/surface.py --help` shows how to write each kind of name.")
    print(f"{len(current.intersection(names))} of the {len(names)} names of {version} exist, and the changelog lists any others")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--record", action="store_true")
    options = parser.parse_args()
    (record if options.record else check)(options.program)
