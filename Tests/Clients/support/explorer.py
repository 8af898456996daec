"""The checks of the dashboard's explorer. dashboard/test_controls.py and shards/test_clients.py run them."""

import warnings
from decimal import Decimal

from nodes import expect, fees
from support.compiler import compile_code
from support.dashboard import PHONE, PICTURES, PROJECTOR

# It would reverse the text after it, and clear a terminal.
HOSTILE, ESCAPED = "a\u202eb\x1b[2J", r"a\u{202E}b\u{1B}[2J"
TILL = """
event Transfer:
    sender: indexed(address)
    receiver: indexed(address)
    amount: uint256

total: uint256

@external
def pay(receiver: address, amount: uint256, note: String[40]):
    self.total += amount
    print(note, amount, hardhat_compat=True)
    log Transfer(sender=msg.sender, receiver=receiver, amount=amount)

@external
def refuse(reason: String[40]):
    raise reason
"""


def in_klay(peb):
    return f"{(Decimal(peb) / 10**18).normalize():,f} KLAY"


def fee_of(receipt):
    return in_klay(receipt["gasUsed"] * receipt["effectiveGasPrice"])


def show(page, receipt):
    """Opens a transaction, and returns its facts."""
    sent = receipt["transactionHash"].to_0x_hex()
    page.go(f"tx/{sent}")
    page.find(f"[data-hash='{sent}']")
    return page.facts("#transaction")


def listed(page):
    return [href.removeprefix("#/tx/") for href in page.attributes("#transactions td:first-child a", "href")]


def check_transactions(page, node):
    """`node` serves the open dashboard."""
    sender, receiver = node.eth.accounts[4:6]
    with warnings.catch_warnings(action="ignore"):  # Vyper warns about `print`.
        compiled = compile_code(TILL, output_formats=["abi", "bytecode"])
    options = {"from": sender, "gas": 500_000}
    created = node.receipt(node.eth.contract(**compiled).constructor().transact(options))
    till = node.eth.contract(address=created["contractAddress"], abi=compiled["abi"]).functions
    paid = node.receipt(till.pay(receiver, 1234, HOSTILE).transact(options))
    refused = node.receipt(till.refuse(HOSTILE).transact(options))

    facts = show(page, paid)
    time = page.run(f"new Date({node.eth.get_block(paid['blockNumber'])['timestamp']}000).toLocaleString()")
    expect(facts["Time"].startswith(time) and facts["From"].startswith(sender.lower()), facts)
    expect(facts["Fee"] == fee_of(paid) and facts["Gas used"].startswith(f"{paid['gasUsed']:,} of 500,000"), facts)
    expect(page.find("#console li") == f"{ESCAPED} 1234", page.text("#console"))
    expect(["slot 0x0", "0", "1,234"] in [row[1:] for row in page.rows("#changes")], page.rows("#changes"))
    page.wait("the token transfer", lambda: page.rows("#transfers")[0][1:] == ["1,234", "account 4", "account 5"])
    page.command("Emulation.setFocusEmulationEnabled", enabled=True)  # Only a page with the focus may copy.
    page.run("addEventListener('copy', () => (window.copied = getSelection().toString()))")
    click = f"document.querySelector('[aria-label=\"Copy {sender.lower()}\"]').click()"
    page.command("Runtime.evaluate", expression=click, userGesture=True)
    expect(page.run("window.copied") == sender.lower(), f"copied {page.run('window.copied')!r}")
    for size in (PHONE, PROJECTOR):
        page.resize(*size)
        page.picture(PICTURES / f"explorer-{size[0]}.png")
        page.expect_fit(size[0])

    show(page, refused)
    expect(ESCAPED in page.find("#transaction [data-name=Error]"), page.text("#transaction"))
    expect(not {"\u202e", "\x1b"} & set(page.text("body")), "a control character has reached the page")

    hashes = [receipt["transactionHash"].to_0x_hex() for receipt in (refused, paid, created)]
    page.go(f"address/{created['contractAddress']}")
    page.wait("the contract's transactions", lambda: listed(page) == hashes)
    expect(["failed" in row[0] for row in page.rows("#transactions")] == [True, False, False], page.rows("#transactions"))
    page.go(f"address/{sender}/{paid['blockNumber']}")
    page.wait("the sender's earlier transactions", lambda: listed(page)[:2] == hashes[1:])
    page.go("explorer")
    page.find(f"#latest a[href='#/tx/{hashes[0]}']")
    return hashes


def transactions_are_explained(page, network):
    check_transactions(page, network.nodes["cn1"])


def sponsored_fee_is_labelled(page, network):
    node = network.nodes["cn1"]
    payer, sender, recipient = node.eth.accounts[7:10]
    signed = node.ask("klay_signTransaction", {
        "typeInt": 9, "from": sender, "to": recipient, "value": "0x1", "gas": hex(100_000),
        "nonce": hex(node.eth.get_transaction_count(sender)), "gasPrice": hex(fees(node)["maxFeePerGas"])})
    sent = node.ask("klay_sendTransactionAsFeePayer", {"feePayer": payer, "senderRawTransaction": signed["raw"]})
    receipt = node.receipt(sent)
    facts = show(page, receipt)
    expect(facts["Fee"] == f"{fee_of(receipt)} sponsored" and facts["Fee payer"].startswith(payer.lower()), facts)
    changes = {row[0]: row[3] for row in page.rows("#changes") if row[1] == "balance"}
    expect(changes["account 7"].endswith(f"− {fee_of(receipt)}"), changes)
    page.go(f"address/{payer}")
    page.wait("the fee payer's transactions", lambda: listed(page) == [sent])
    _, _, change, cause = page.rows("#history")[0]
    expect(change == f"− {fee_of(receipt)}" and cause.startswith("sponsored the fee of"), page.rows("#history"))


def check_other_chain(page, sent, url):
    """A search finds a transaction of the related chain at `url`."""
    page.go(f"search/{sent}")
    page.find(f"#elsewhere a[href='{url}/#/tx/{sent}']")
