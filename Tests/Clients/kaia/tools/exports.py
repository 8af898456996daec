"""Runs each export of klaytn-etl-cli, and compares its files with what was sent. Nobody else may send meanwhile."""

import json
import pathlib
import tempfile

from eth_utils import keccak, to_hex

from kaia.tools.traffic import SUPPLY, Traffic
from nodes import Difference, expect

BLOCK_GROUP = ["blocks", "transactions", "receipts", "logs", "token-transfers"]
TRACE_GROUP = ["traces", "contracts", "tokens"]
# Commands with the tables that they write. Some read the files of those before them.
COMMANDS = [
    ("export_blocks_and_transactions {range}", ["blocks", "transactions"]),
    ("export_receipts_and_logs --transactions transactions.json", ["receipts", "logs"]),
    ("export_token_transfers {range}", ["token-transfers"]),
    ("export_tokens --token-addresses tokens.txt", ["tokens"]),
    ("export_traces {range} --enrich false", ["traces"]),
    ("export_traces {range} --enrich true", ["traces"]),
    ("export_block_group {range} --enrich false", BLOCK_GROUP),
    ("export_block_group {range} --enrich true", BLOCK_GROUP),
    ("export_trace_group {range} --enrich false", TRACE_GROUP),
    ("export_trace_group {range} --enrich true", TRACE_GROUP),
]
# These fail with any node: they make their job for contracts without one of its arguments.
BROKEN = ["export_contracts --receipts receipts.json --output none.json", "export_all --start {first} --end {last}"]


def block_row(block):
    return {
        "hash": to_hex(block.hash), "number": block.number, "transaction_count": len(block.transactions),
        "gas_used": block.gasUsed, "reward_address": block.miner.lower()}


def receipt_row(sent):
    names = {"hash": "transaction_hash", "tx_type": "type_name", "tx_type_int": "type_int"}
    return {names.get(name, name): value for name, value in sent.items()} | {"status": 1}


def log_row(transfer):
    parties = ["0x" + transfer[name][2:].zfill(64) for name in ("from_address", "to_address")]
    return {
        "transaction_hash": transfer["transaction_hash"], "address": transfer["token_address"],
        "topics": [to_hex(keccak(text="Transfer(address,address,uint256)")), *parties],
        "data": f"0x{transfer['value']:064x}"}


def trace_row(sent):
    return {
        "transaction_hash": sent["hash"], "from_address": sent["from_address"], "value": sent["value"],
        "trace_type": "create" if "Deploy" in sent["tx_type"] else "call", "status": 1}


def tables(node, traffic):
    """By table, the column that tells its rows apart, and the rows that it must have."""
    token = {"name": "Ember", "symbol": "EMB", "decimals": 18, "total_supply": SUPPLY}
    return {
        "blocks": ("hash", [block_row(node.eth.get_block(height)) for height in traffic.heights]),
        "transactions": ("hash", traffic.transactions),
        "receipts": ("transaction_hash", [receipt_row(one) for one in traffic.transactions]),
        "logs": ("transaction_hash", [log_row(one) for one in traffic.transfers]),
        "token-transfers": ("transaction_hash", traffic.transfers),
        "traces": ("transaction_hash", [trace_row(one) for one in traffic.transactions]),
        "contracts": ("address", [{"address": one, "bytecode": traffic.code, "is_erc20": True} for one in traffic.tokens]),
        "tokens": ("address", [token | {"address": one} for one in traffic.tokens]),
    }


def compare(file, key, wanted):
    expect(file.exists(), f"{file.name} was not written")
    rows = [json.loads(line) for line in file.read_text(encoding="utf-8").splitlines()]
    expect(len(rows) == len(wanted), f"{file.name} has {len(rows)} rows, not {len(wanted)}")
    found = {row[key]: row for row in rows}
    for row in wanted:
        for column, value in row.items():
            exported = found.get(row[key], {}).get(column)
            expect(exported == value, f"{file.name}: {column} of {row[key]} is {exported!r}, not {value!r}")


def export(tool, words, folder, wanted):
    for table in wanted:
        (folder / f"{table}.json").unlink(missing_ok=True)
        words = [*words, f"--{table}-output" if len(wanted) > 1 else "--output", folder / f"{table}.json"]
    tool(words, folder)
    for table, (key, rows) in wanted.items():
        compare(folder / f"{table}.json", key, rows)


def fails_by_itself(tool, words, folder):
    try:
        tool(words, folder)
    except Difference as difference:
        expect("missing 1 required positional argument: 'web3'" in str(difference), str(difference))
    else:
        raise Difference(f"{words[0]} works now: compare what it writes")


def command_line(command, traffic):
    first, last = traffic.heights[0], traffic.heights[-1]
    words = command.format(range=f"--start-block {first} --end-block {last}", first=first, last=last).split()
    # Without a provider it would ask a public host.
    return [*words, "--provider-uri", traffic.node.url]


def check(tool, node, sender, payer):
    """`tool(words, folder)` runs klaytn-etl."""
    traffic = Traffic(node, sender, payer)
    wanted, failures = tables(node, traffic), []
    with tempfile.TemporaryDirectory() as path:
        folder = pathlib.Path(path)
        (folder / "tokens.txt").write_text("\n".join(traffic.tokens), encoding="utf-8")
        for command, written in COMMANDS:
            words = command_line(command, traffic)
            try:
                export(tool, words, folder, {table: wanted[table] for table in written})
            except Difference as difference:
                failures.append(f"{' '.join(words)}: {difference}")
        expect(not failures, "\n".join(failures))
        for command in BROKEN:
            fails_by_itself(tool, command_line(command, traffic), folder)
