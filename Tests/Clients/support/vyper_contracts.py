"""Compiles and deploys Vyper contracts."""

import functools

from support.compiler import compile_code
from support.paths import REPOSITORY


def source_of(name):
    return (REPOSITORY / f"contracts/{name}.vy").read_text(encoding="utf-8")


@functools.cache
def compiled(source):
    return compile_code(source, output_formats=["abi", "bytecode"])


def shipped(name):
    return compiled(source_of(name))


def deploy(node, code, *arguments):
    """From the first development account."""
    transaction = node.eth.contract(**code).constructor(*arguments).transact({"from": node.eth.accounts[0]})
    return node.eth.contract(node.receipt(transaction)["contractAddress"], abi=code["abi"])
