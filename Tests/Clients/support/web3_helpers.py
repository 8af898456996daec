"""Additions to nodes.py for the tests that use web3.py."""

from nodes import expect, fees


def equal(what, found, expected):
    expect(found == expected, f"{what}: {found}, expected {expected}")


def send(node, account, call):
    """Sends a transaction, whatever comes of it. Returns its receipt."""
    nonce = node.eth.get_transaction_count(account.address, "pending")
    fields = {"from": account.address, "nonce": nonce, "chainId": node.eth.chain_id, "gas": 3_000_000} | fees(node)
    transaction = call.build_transaction(fields) if hasattr(call, "build_transaction") else fields | call
    return node.receipt(node.eth.send_raw_transaction(account.sign_transaction(transaction).raw_transaction))
