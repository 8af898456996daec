#!/usr/bin/env python3
"""Writes the references of commands, JSON-RPC, settings, metrics and faults from the program's own declarations.

Markers in each page say which parts are written. The methods come from a temporary network on free ports.
"""

import argparse
import difflib
import functools
import json
import os
import pathlib
import re
import secrets
import subprocess
import sys
import tempfile
import textwrap
import urllib.request
from collections import defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

Declaration = dict[str, Any]

REPOSITORY = pathlib.Path(__file__).resolve().parents[1]
MARKER = "<!-- scripts/references.py writes the rest of this page. -->\n"
TABLE_MARKER = "<!-- scripts/references.py writes the next table. -->\n\n"
DOCUMENTS_PAGE = "json-rpc-objects.md"
TIMEOUT_SECONDS = 120
# The long forms of other commands, and a command that only the program itself runs. Other hidden commands are listed.
OMITTED_COMMANDS = ("remove-after",)
OMITTED_OPTIONS = ("help", "version")
# The smallest network whose first node has every method.
NETWORK = ("--validators", "1", "--rangers", "1", "--economy", "--shards", "2", "--base-port", "0")
# Method prefixes by heading. Any other prefix is listed under OTHER_SECTION.
SECTIONS = {
    "Ethereum": ("eth", "txpool", "net", "web3", "personal", "rpc"),
    "Tracing, raw data and Otterscan": ("debug", "trace", "ots", "erigon"),
    "Cheat codes and snapshots": ("anvil", "evm", "hardhat"),
    "Council and rangers": ("council", "ranger"),
    "Test network and fault injection": ("testnet",),
    "Klaytn": ("klay", "kaia", "governance", "istanbul", "subbridge"),
}
OTHER_SECTION = "Features"
UNAUTHORIZED = 4100


class NodeFacts(NamedTuple):
    """What a running node says about itself."""

    methods: list[Declaration]
    # The methods that it refuses without the token.
    protected: set[str]
    metrics: str
    # The catalog's id of each built-in fault, by name.
    fault_ids: dict[str, str]


def run(program: pathlib.Path, *words: str) -> str:
    # The help texts repeat the name under which the program was started.
    result = subprocess.run(
        ["firetower", *words], executable=program, capture_output=True, encoding="utf-8", check=False,
        timeout=TIMEOUT_SECONDS, env={name: value for name, value in os.environ.items() if name != "FIRETOWER_TESTNET"})
    if result.returncode != 0:
        sys.exit(f"`firetower {' '.join(words)}` failed:\n{result.stderr}")
    return result.stdout


def inline(text: str) -> str:
    """Plain text as one line of Markdown. Code spans stay as they are."""
    return re.sub(r"(`[^`]*`)|[<*]", lambda match: match[1] or "\\" + match[0], " ".join(text.split()))


def table(headings: list[str], rows: list[list[str]]) -> str:
    lines = ["| " + " | ".join(inline(cell).replace("|", r"\|") for cell in row) + " |" for row in [headings, *rows]]
    return "\n".join([lines[0], "|---" * len(headings) + "|", *lines[1:]])


def paragraphs(discussion: str) -> Iterator[str]:
    """A paragraph of several lines is an example or a list, and keeps its layout."""
    for paragraph in filter(str.strip, discussion.split("\n\n")):
        yield f"```text\n{textwrap.dedent(paragraph).rstrip()}\n```" if "\n" in paragraph.strip() else inline(paragraph)


def spellings(argument: Declaration) -> list[str]:
    value = f"<{argument['valueName']}>" + ("..." if argument["isRepeating"] else "")
    if argument["kind"] == "positional":
        return [value]
    names = [("--" if name["kind"] == "long" else "-") + name["name"] for name in argument["names"]]
    return names if argument["kind"] == "flag" else [f"{name} {value}" for name in names]


def argument_row(argument: Declaration) -> list[str]:
    sentences = [argument.get("abstract", ""), argument.get("discussion", "")]
    if values := argument.get("allValues"):
        sentences.append("Values: " + ", ".join(f"`{value}`" for value in values) + ".")
    if argument["kind"] != "flag" and argument.get("defaultValue"):
        sentences.append(f"Default: `{argument['defaultValue']}`.")
    return [", ".join(f"`{spelling}`" for spelling in spellings(argument)), " ".join(sentences)]


def usage(path: str, command: Declaration, arguments: list[Declaration]) -> str:
    options = [one for one in arguments if one["kind"] != "positional"]
    words = ["firetower", path, *(spellings(one)[0] for one in options if not one["isOptional"])]
    if any(one["isOptional"] for one in options):
        words.append("[options]")
    for one in arguments:
        if one["kind"] == "positional":
            word = ("-- " if one.get("parsingStrategy") == "postTerminator" else "") + spellings(one)[0]
            words.append(f"[{word}]" if one["isOptional"] else word)
    if command.get("subcommands"):
        words.append("[<subcommand>]" if "defaultSubcommand" in command else "<subcommand>")
    return " ".join(words)


def command_blocks(command: Declaration, parent: str = "") -> Iterator[str]:
    path = f"{parent} {command['commandName']}".strip()
    arguments = [
        one for one in command.get("arguments", [])
        if one["shouldDisplay"] and not any(name["name"] in OMITTED_OPTIONS for name in one.get("names", []))
    ]
    sentences = [command.get("abstract", "")]
    if "defaultSubcommand" in command:
        sentences.append(f"The default subcommand is `{command['defaultSubcommand']}`.")
    yield f"{'###' if parent else '##'} {path}"
    yield inline(" ".join(sentences))
    yield f"```text\n{usage(path, command, arguments)}\n```"
    yield from paragraphs(command.get("discussion", ""))
    if arguments:
        yield table(["Argument", "Description"], [argument_row(one) for one in arguments])
    for subcommand in command.get("subcommands", []):
        yield from command_blocks(subcommand, path)


def command_reference(program: pathlib.Path) -> Iterator[str]:
    root = json.loads(run(program, "--experimental-dump-help"))["command"]
    commands = {one["commandName"]: one for one in root["subcommands"]}
    names = sorted(commands.keys() - OMITTED_COMMANDS)
    yield "## All commands"
    yield table(["Command", "Description"], [
        [f"[{name}](#{name})",
         commands[name].get("abstract", "")]
        for name in names
    ])
    for name in names:
        yield from command_blocks(commands[name])


def fetch(url: str, body: bytes | None = None) -> str:
    request = urllib.request.Request(url, body, {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=TIMEOUT_SECONDS) as response:
        return str(response.read().decode())


def call(url: str, method: str, parameters: object = ()) -> Declaration:
    request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}
    return dict(json.loads(fetch(url, json.dumps(request).encode())))


def needs_token(url: str, method: str) -> bool:
    # No method takes named parameters, so an open one fails without any effect.
    return bool(call(url, method, {}).get("error", {}).get("code") == UNAUTHORIZED)


@functools.cache
def discover(program: pathlib.Path) -> NodeFacts:
    with tempfile.TemporaryDirectory(prefix="firetower-references-") as temporary:
        directory, manifest = pathlib.Path(temporary, "network"), pathlib.Path(temporary, "manifest.json")
        manifest.write_text(json.dumps({"rpcToken": secrets.token_hex(16)}), encoding="utf-8")
        try:
            run(program, "up", "--dir", str(directory), "--manifest", str(manifest), *NETWORK)
            url = json.loads((directory / "network.json").read_bytes())["nodes"][0]["rpcUrl"]
            methods = call(url, "rpc.discover")["result"]["methods"]
            return NodeFacts(
                methods=methods, metrics=fetch(f"{url}/metrics"),
                protected={method["name"] for method in methods if needs_token(url, method["name"])},
                fault_ids={fault["fault"]: fault["id"] for fault in call(url, "testnet_listFaults")["result"]})
        finally:
            if (directory / "network.json").exists():
                run(program, "reset", "--force", "--dir", str(directory))


def is_document(schema: Declaration) -> bool:
    """A field table has a title in PascalCase. Ethereum's own objects have none, and are not described here."""
    return "properties" in schema and schema.get("title", "")[:1].isupper()


def type_text(schema: Declaration, page: str = "") -> str:
    """The type of a value in words. `page` is the one that describes the documents."""
    if is_document(schema):
        return f"[{schema['title']}]({page}#{schema['title'].lower()})"
    if "$ref" in schema:
        return re.sub(r"(?<=.)([A-Z])", r" \1", schema["$ref"].rsplit("/", 1)[1]).lower()
    if choices := schema.get("anyOf", schema.get("oneOf")):
        return " or ".join(dict.fromkeys(type_text(choice, page) for choice in choices))
    if "enum" in schema or "const" in schema:
        return ", ".join(f"`{json.dumps(value)}`" for value in schema.get("enum", [schema.get("const")]))
    for key, container in (("items", "array"), ("additionalProperties", "map")):
        if isinstance(schema.get(key), dict):
            return f"{container} of {type_text(schema[key], page)}"
    kinds = schema.get("type", "any")
    return kinds if isinstance(kinds, str) else " or ".join(kinds)


def documents(value: object) -> Iterator[Declaration]:
    if isinstance(value, dict):
        if is_document(value):
            yield value
        yield from documents(list(value.values()))
    elif isinstance(value, list):
        for item in value:
            yield from documents(item)


def document_reference(program: pathlib.Path) -> Iterator[str]:
    by_title: dict[str, Declaration] = {}
    for document in documents(discover(program).methods):
        if by_title.setdefault(document["title"], document)["properties"] != document["properties"]:
            sys.exit(f"two different documents have the title {document['title']}")
    users = {method["name"]: {document["title"] for document in documents(method)} for method in discover(program).methods}
    for title, document in sorted(by_title.items()):
        yield f"## {title}"
        yield "Used by " + ", ".join(f"`{name}`" for name in sorted(users) if title in users[name]) + "."
        yield table(["Field", "Type", "Description"], [
            [f"`{key}`" + ("" if key in document.get("required", []) else "?"), type_text(field), field.get("description", "")]
            for key, field in document["properties"].items()
        ])


def result_text(result: Declaration) -> str:
    has_document = any(documents(result["schema"]))
    return type_text(result["schema"], DOCUMENTS_PAGE) if has_document else str(result["name"])


def parameter_text(parameter: Declaration) -> str:
    document = next(documents(parameter["schema"]), None)
    name = f"[{parameter['name']}]({DOCUMENTS_PAGE}#{document['title'].lower()})" if document else parameter["name"]
    return name + ("" if parameter["required"] else "?")


def method_reference(program: pathlib.Path) -> Iterator[str]:
    methods = {method["name"]: method for method in discover(program).methods}
    # Methods that differ only in their names share a row.
    sections: dict[str, dict[tuple[str, ...], list[str]]] = {one: defaultdict(list) for one in [*SECTIONS, OTHER_SECTION]}
    for name, method in sorted(methods.items()):
        prefix, rest = re.split(r"[_.]", name, maxsplit=1)
        if (prefix == "kaia" and f"klay_{rest}" in methods) or (prefix == "klay" and f"eth_{rest}" in methods):
            continue
        heading = next((heading for heading, prefixes in SECTIONS.items() if prefix in prefixes), OTHER_SECTION)
        parameters = ", ".join(parameter_text(one) for one in method["params"])
        token = "yes" if name in discover(program).protected else ""
        sections[heading][parameters, result_text(method["result"]), token, method["summary"]].append(f"`{name}`")
    for heading, rows in sections.items():
        yield f"### {heading}"
        yield table(
            ["Method", "Parameters", "Result", "Token", "Description"], [[", ".join(names), *key] for key, names in rows.items()])


def setting_tables(program: pathlib.Path) -> Iterator[str]:
    settings = json.loads(run(program, "prepare", "--describe-settings", "--json"))
    yield table(["Key", "Default", "Changeable", "Description"], [
        [" or ".join(f"`{key}`" for key in one["keys"]), one["default"], "yes" if one["canChange"] else "no", one["description"]]
        for one in settings["manifest"]
    ])
    # Keys with the same description share a row.
    rows: dict[str, list[str]] = defaultdict(list)
    for one in settings["node"]:
        rows[one["description"]].append(f"`{one['key']}`")
    yield table(["Key of `config.json`", "Description"], [[", ".join(keys), text] for text, keys in rows.items()])


def metric_table(program: pathlib.Path) -> Iterator[str]:
    metrics = re.findall(r"^# HELP (\w+) (.*)\n# TYPE \1 (\w+)$", discover(program).metrics, re.MULTILINE)
    yield table(["Metric", "Type", "Meaning"], [[f"`{name}`", kind, inline(text)] for name, text, kind in sorted(metrics)])


def fault_table(program: pathlib.Path) -> Iterator[str]:
    ids = discover(program).fault_ids
    # The JSON form of this list lacks the proofs and the fault files.
    rows = [re.split(r" {2,}", line) for line in run(program, "inject", "--list").split("\n\n")[0].splitlines()[1:]]
    text = table(["Id", "Name", "Levels", "Proof", "What happens"], [
        [ids.get(name, ""), f"`{name}`", levels, "" if proof == "-" else proof, summary] for name, levels, proof, summary in rows
    ])
    # `table` would escape the asterisks.
    yield re.sub(r"^\| ([A-Z]\d+) ", r"| **\1** ", text, flags=re.MULTILINE)


def rewritten(name: str, old: str, blocks: list[str]) -> str:
    """The blocks replace either the rest of the page or one marked table each."""
    introduction, marker, _ = old.partition(MARKER)
    if marker:
        return introduction + marker + "".join(f"\n{block}\n" for block in blocks)
    first, *others = re.split(re.escape(TABLE_MARKER) + r"(?:\|.*\n)*", old)
    if len(others) != len(blocks):
        sys.exit(f"{name} lacks one of these lines:\n{MARKER}{TABLE_MARKER}")
    return first + "".join(f"{TABLE_MARKER}{block}\n{others[index]}" for index, block in enumerate(blocks))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--program", type=pathlib.Path, default=os.environ.get("FIRETOWER_NODE", REPOSITORY / ".build/scripts/debug/node"),
        help="the executable (default: $FIRETOWER_NODE, or the quick build)")
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if a page is out of date")
    options = parser.parse_args()
    if not options.program.is_file():
        parser.error(f"{options.program} does not exist; `scripts/testnet --version` builds the program")
    differences: list[str] = []
    pages = {
        "commands.md": command_reference, "json-rpc.md": method_reference, DOCUMENTS_PAGE: document_reference,
        "configuration.md": setting_tables, "health.md": metric_table, "faults.md": fault_table,
    }
    for name, generate in pages.items():
        page = REPOSITORY / "docs/reference" / name
        old = page.read_text(encoding="utf-8")
        new = rewritten(name, old, list(generate(options.program.resolve())))
        if options.check:
            differences += difflib.unified_diff(old.splitlines(True), new.splitlines(True), name, "the program", n=0)
        else:
            page.write_text(new, encoding="utf-8")
    if differences:
        sys.exit("".join(differences) + "The references are out of date. Run scripts/references.py.")


if __name__ == "__main__":
    main()
