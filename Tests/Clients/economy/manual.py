"""Holds README.md and docs/ against a running network with an economy: the Python and the SQL in them run as they stand
there, and every method of JSON-RPC that they name is one that the nodes know.

What needs no network stands in Tests/Scripts/manual.py.
"""

import contextlib
import fnmatch
import io
import pathlib
import re
import sqlite3

from nodes import Difference, expect
from support.paths import REPOSITORY

PAGES = [REPOSITORY / "README.md", *sorted((REPOSITORY / "docs").rglob("*.md"))]
# What the manual takes for granted: what `up` gives the first node, and where.
URL, FOLDER = "http://127.0.0.1:8545", ".testnet"
# What the last line that a block of Python prints begins with or holds, by page.
SHOWN = {
    "tutorial-faults.md": ["AttributeDict"],
    "system-contracts.md": ["[3264000000000000000, "],
    "configuration.md": ["0x"],
    "economy.md": ["500000000000000000000"],
    "klaytn.md": ["TxTypeFeeDelegatedValueTransfer 31000 gas"],
    "cheat-codes.md": ["0 KLAY after the revert"],
}
# Their Python needs the installed package: the parts packages, tutorial and custom-faults run it.
INSTALLED = ("tools.md", "tutorial-bapp.md", "gateway.md", "custom-faults.md")
# Their Python needs a new network of its own, on which the transcripts run it.
TRANSCRIBED = ("blobs.md", "double-spend.md")
# Methods of other servers, of other kinds of networks and of examples, by the page that names them.
FOREIGN = {
    "contributing.md": {"council_lag"},
    "follow.md": {"debug_dumpBlock"},
    "gateway.md": {"gateway_feeSpike", "gateway_log", "gateway_reorg", "gateway_setFaults"},
    "fork.md": {"anvil_setRpcUrl"},
    "providers.md": {"anvil_setRpcUrl"},
}
# It also names absent methods. cheat_codes/test_compatibility.py checks its tables.
COMPARISON = "compatibility.md"


def blocks(page, language):
    return re.findall(rf"^```{language}\n(.*?)^```$", page.read_text(encoding="utf-8"), re.DOTALL | re.MULTILINE)


def run_python(page, node, folder):
    """Runs the blocks of a page one after the other, each by itself."""
    found, shown = blocks(page, "python"), SHOWN.get(page.name, [])
    expect(len(found) == len(shown), f"{page.name} has {len(found)} blocks of Python, not {len(shown)}")
    for block, words in zip(found, shown):
        expect(URL in block or FOLDER in block, f"a block of {page.name} names neither {URL} nor {FOLDER}")
        output = io.StringIO()
        try:
            with contextlib.redirect_stdout(output):
                exec(compile(block.replace(URL, node.url).replace(FOLDER, str(folder)), page.name, "exec"), {})
        except Exception as error:
            raise Difference(f"a block of {page.name} fails: {error!r}\n{block}") from error
        lines = output.getvalue().splitlines()
        expect(lines and words in lines[-1], f"a block of {page.name} prints {lines}")
    return len(found)


def run_sql(page, chain):
    found = blocks(page, "sql")
    for block in found:
        try:
            chain.execute(block).fetchall()
        except sqlite3.Error as error:
            raise Difference(f"a query of {page.name} fails: {error}\n{block}") from error
    return len(found)


def check_names(page, names):
    """Every method that a page names exists; `eth_x` stands for all, and `eth_get*` must match one."""
    families = {name.partition("_")[0] for name in names if "_" in name}
    for code in re.findall(r"`([^`\n]+)`", page.read_text(encoding="utf-8")):
        for name in re.findall(rf"\b(?:{'|'.join(sorted(families))})_\w+\*?", code):
            is_known = fnmatch.filter(names, name) or name in FOREIGN.get(page.name, ()) or name.endswith("_x")
            expect(is_known, f"{page.name}: no method {name}")


def run(nodes, network, options):
    folder = pathlib.Path(options.network).resolve().parent
    names = {method["name"] for method in nodes[0].ask("rpc.discover")["methods"]}
    chain = sqlite3.connect(f"file:{folder}/rn1/data/chain.sqlite?mode=ro", uri=True)
    scripts = queries = 0
    for page in PAGES:
        if page.name != COMPARISON:
            check_names(page, names)
        if page.name not in INSTALLED + TRANSCRIBED:
            scripts += run_python(page, nodes[0], folder)
        queries += run_sql(page, chain)
    print(f"manual: {scripts} pieces of Python and {queries} queries run, and the methods that it names exist")
