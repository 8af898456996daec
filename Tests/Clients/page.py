#!/usr/bin/env python3
"""Opens the page of a node in a headless Chromium and uses it as a person would.

    page.py --network .testnet/network.json

A block appears, a transaction is found by its hash and in the list of the latest, what users wrote stays text, a view
keeps up with the chain, the page outlives its own node, a network that is cut in half says so and is mended by a button,
and a fault that is injected from the page names exactly whom the rangers accuse; whoever follows the network from
outside shows it too. Buttons repair the chain, and then it says who has lost a seat: this comes last. Where the chain has
an economy, a drill accuses nobody. Pictures go to .build/page. Exits with 1 where the page does not say what it should,
or its console has an error.
"""

import json
import os
import re
import socket
import subprocess
import tempfile
from functools import partial
from pathlib import Path

from eth_account import Account
from vyper import compile_code

from browser import Browser
from nodes import Node, expect, fees, main

BUILD = Path(__file__).resolve().parents[2] / ".build"
PICTURES = BUILD / "page"
# $FIRETOWER_NODE names another build of the program.
PROGRAM = os.environ.get("FIRETOWER_NODE", BUILD / "debug" / "node")
HOSTILE = "<img src=x onerror=\"window.owned=1\"><script>window.owned=1</script>"
MALICIOUS = """
name: public(String[200])

@deploy
def __init__(name: String[200]):
    self.name = name

@view
@external
def symbol() -> String[200]:
    return self.name

@external
def refuse():
    raise self.name
"""


def send(node, account, call):
    """Sends a transaction, whatever comes of it. Returns its receipt."""
    nonce = node.eth.get_transaction_count(account.address, "pending")
    fields = {"from": account.address, "nonce": nonce, "chainId": node.eth.chain_id, "gas": 3_000_000} | fees(node)
    transaction = call.build_transaction(fields) if hasattr(call, "build_transaction") else fields | call
    return node.receipt(node.eth.send_raw_transaction(account.sign_transaction(transaction).raw_transaction))


def deploy(node, account, source, *arguments):
    compiled = compile_code(source, output_formats=["abi", "bytecode"])
    receipt = send(node, account, node.eth.contract(**compiled).constructor(*arguments))
    return node.eth.contract(address=receipt["contractAddress"], abi=compiled["abi"])


def search(page, text, expected):
    """Types into the field for searching, and waits for a view that says what is expected."""
    page.run(f"document.querySelector('#query').value = {json.dumps(text)}; document.querySelector('#search').requestSubmit()")
    return page.wait(f"{expected} in the view of {text}", lambda: (view := page.text("#view")).count(expected) and view)


def blocks_appear(page):
    def height():
        found = re.match(r"block (\d+),", page.text("#pulse"))
        return int(found[1]) if found else 0
    first = page.wait("a block", height)
    page.wait("the next block", lambda: height() > first)
    page.wait("a vote in the ring", lambda: page.run("document.querySelectorAll('.member.committed').length >= 3"))


def stakes_are_told(page, node):
    """Of each member where the chain has an economy; elsewhere the part stays hidden."""
    if "economy" in node.ask("rpc_modules"):
        count = len(node.ask("economy_status")["members"])
        rows = "document.querySelector('#books tbody')?.rows.length"
        page.wait("the stake of each member", lambda: page.run(rows) == count)
    else:
        expect(page.run("document.querySelector('#economy').hidden"), "stakes are shown, and there are none")


def drills_accuse_nobody(page, node):
    """Once whoever held one has said so."""
    if "economy" not in node.ask("rpc_modules"):
        return
    node.ask("testnet_drill")
    said = page.wait("a drill", lambda: page.text(".card.drill"))
    expect("No validator is at fault" in said and "Signed by" not in said, said)
    page.wait("nobody is red", lambda: not page.text(".member.bad .name"))


def views_hold_text_only(page, node, account):
    receipt = send(node, account, {"to": account.address, "value": 999_999_998_765_257_135})
    view = search(page, receipt["transactionHash"].to_0x_hex(), "Succeeded and final.")
    expect("0.9999 KLAY (999,999,998,765,257,135 peb)" in view, f"the amount is not exact: {view}")
    token = deploy(node, account, MALICIOUS, HOSTILE)
    search(page, token.address, HOSTILE[:100])
    refused = send(node, account, token.functions.refuse())
    view = search(page, refused["transactionHash"].to_0x_hex(), "Failed:")
    expect(HOSTILE in view, f"the reason is missing: {view}")
    search(page, str(receipt["blockNumber"]), "Signed by")
    search(page, "<b>nothing</b>", "“<b>nothing</b>”")
    expect(not page.run("'owned' in window"), "what a user wrote was run")
    expect(page.run("document.querySelectorAll('#view img, #view script, #view b').length") == 0, "it became markup")


def views_keep_up(page, node, account):
    """A transaction waits for an earlier one. Once that is there, an open view says so, and the list still has both."""
    nonce = node.eth.get_transaction_count(account.address)
    fields = {"to": account.address, "value": 1, "gas": 21000, "chainId": node.eth.chain_id} | fees(node)
    earlier, later = (account.sign_transaction(fields | {"nonce": nonce + step}) for step in range(2))
    node.eth.send_raw_transaction(later.raw_transaction)
    search(page, later.hash.to_0x_hex(), "Pending:")
    node.eth.send_raw_transaction(earlier.raw_transaction)
    page.wait("the view is told", lambda: "Succeeded and final." in page.text("#view"))
    node.reach(node.receipt(later.hash)["blockNumber"] + 12)  # More than the list of blocks has.
    page.run("location.hash = '#/'")
    for transaction in (earlier, later):
        link = f"#blocks a[href='#/tx/{transaction.hash.to_0x_hex()}']"
        page.wait("the latest transactions", partial(page.text, link))


def press(page, text):
    page.run(f"[...document.querySelectorAll('button')].find((button) => button.textContent === {json.dumps(text)}).click()")


def own_node_is_missed(page):
    """The page goes on with another node once the one that served it is killed, and says where to find it."""
    own = page.run("document.querySelector('#node').value")
    press(page, "Kill")
    said = page.wait("where to go on", lambda: (words := page.text("#incidents")).count("was loaded from") and words)
    expect(f"loaded from {own}" in said and page.run("document.querySelector('.card.absent a').href"), said)
    expect("killed" in page.text("output.done"), page.text("output"))
    press(page, f"Start {own}")
    page.wait("no trouble any more", lambda: page.text(".calm"))


def halves_are_mended(page):
    page.run("document.querySelector('#node').value = 'rn1'")
    press(page, "Isolate")
    page.wait("who checks no more", lambda: "rn1 is isolated" in page.text(".card.absent"))
    press(page, "Heal the partition")
    page.wait("no trouble any more", lambda: page.text(".calm"))
    press(page, "Partition the council")
    said = page.wait("a standstill", lambda: page.text(".card.stands"))
    expect("partitioned into 2 groups" in said, said)
    page.picture(PICTURES / "partition.png")
    press(page, "Heal the partition")
    page.wait("no trouble any more", lambda: page.text(".calm"))


def guilty_are_named(page, ranger, network):
    names = {found["address"]: found["name"] for found in network["nodes"]}

    def accused():
        faults = [fault for fault in ranger.ask("ranger_getFaults") if not fault.get("drill")]
        return {names[address] for fault in faults for address in fault["guilty"]}

    def red():
        return set(page.run("[...document.querySelectorAll('.member.bad .name')].map((name) => name.textContent)"))

    page.run("document.querySelector('#fault').value = 'wrong-reward'")
    page.click("#inject")
    page.wait("the fault is ordered", lambda: page.text("output.done"))
    said = page.wait("what the fault was", lambda: (words := page.text(".card.fault h3")).count("its reward") and words)
    page.wait("in red exactly whom the rangers accuse", lambda: red() == accused())
    expect(all(name in said for name in accused()), f"{accused()} in: {said}")
    for width, height, scheme in [(1920, 1080, "light"), (1280, 720, "dark"), (390, 844, "light")]:
        page.resize(width, height, scheme)
        page.picture(PICTURES / f"fault-{width}.png")
        expect(page.run("document.querySelector('.card.fault h3').getBoundingClientRect().bottom < innerHeight"),
               f"{width} x {height}: one has to scroll to see what went wrong")
        cut = page.run("""[...document.querySelectorAll('#home :is(button, select)')].filter((control) =>
            control.getBoundingClientRect().right > control.closest('section').getBoundingClientRect().right
        ).map((control) => control.id || control.textContent)""")
        expect(not cut, f"{width} x {height}: these do not fit: {cut}")


def seen_from_outside(page, nodes, network_file):
    """The page of a node that only follows the network from outside says the same of it."""
    with socket.socket() as probe, tempfile.TemporaryDirectory() as folder:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
        probe.close()
        command = [PROGRAM, "follow", *(node.url for node in nodes), "--rpc", f"127.0.0.1:{port}", "--patience", "2s"]
        files = ["--genesis", Path(network_file).with_name("genesis.json"), "--dir", folder]
        follower = subprocess.Popen(command + files, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            outside = Node(f"http://127.0.0.1:{port}")
            outside.wait("JSON-RPC", outside.web3.is_connected)
            page.open(outside.url)
            said = page.wait("what the fault was", lambda: page.text(".card.fault h3"))
            expect("though 3 validators sealed it" in said, said)
            page.picture(PICTURES / "outside.png")
        finally:
            follower.terminate()
            follower.wait()
        page.open(nodes[0].url)
        page.wait("the network's own page", lambda: page.text(".card.fault"))


def standstill_keeps_its_age(page, honest):
    """Who opens the page late sees how long no block has come, also where only others have the newest one."""
    def newest():
        return page.run("""import("./nodes.js").then(({ network: { latest } }) =>
            [latest.number, Date.now() / 1000 - latest.seen])""")

    liar = page.wait("who signed falsely", lambda: page.text(".member.bad .name"))
    page.run(f"document.querySelector('#node').value = {json.dumps(liar)}")
    press(page, "Pause")
    page.wait("a standstill", lambda: page.text(".card.stands"))
    height = page.wait("six seconds without a block", lambda: (found := newest())[1] > 6 and found[0])
    page.open("about:blank")
    page.open(honest.url)
    page.wait("the page anew", lambda: page.text(".card.fault"))
    age = page.wait("the newest block", lambda: (found := newest())[0] == height and found[1])
    expect(age > 5, f"after a reload block {height} seems to be {age:.1f} s old")


def chain_is_repaired(page, node):
    """By buttons: first all keep their seats, then whoever signed falsely loses it."""
    paused = page.wait("who is paused", lambda: page.text(".card.stands button"))
    press(page, paused)
    page.wait("the way out", lambda: "firetower recover" in page.text(".card.fault"))
    press(page, "Recover with all validators")
    page.wait("it was repaired", lambda: "resumed from block" in page.text(".card.settled"))
    blocks_appear(page)
    page.wait("the old story is over", lambda: not page.text(".member.bad .name") and not page.text(".card.fault"))
    if "economy" in node.ask("rpc_modules"):
        return  # There the guilty lose their seats all the same, and too few are left to be caught.
    page.run("document.querySelector('#fault').value = 'overspend'")
    page.click("#inject")
    said = page.wait("the evidence", lambda: (words := page.text(".card.fault .evidence")).count("Sender's balance") and words)
    labels = page.run("[...document.querySelectorAll('.card.fault .evidence dt')].map((label) => label.textContent)")
    expect("--genesis .testnet/genesis.json" in said and "Signed" not in labels, said)
    page.wait("the way out", lambda: "firetower recover" in page.text(".card.fault"))
    guilty = page.run("[...document.querySelectorAll('.card.fault .chip.bad')].map((chip) => chip.textContent)")
    page.click(".card.fault .buttons button")  # The first: without them.
    page.wait("who has no seat", lambda: all(name in page.text(".seats") for name in guilty))
    page.resize(1280, 720)
    page.picture(PICTURES / "repaired.png")


def badge_follows_the_health_reports(page, node):
    """A proven fault that the chain has tolerated is an incident, but the network is healthy."""
    page.wait("the earlier faults are over", lambda: not page.text(".card.fault"))
    page.run("document.querySelector('#fault').value = 'double-commit'")
    page.click("#inject")
    page.wait("the incident", lambda: page.text(".card.fault h3"))
    node.reach(node.eth.block_number + 2)
    node.wait("a healthy report", lambda: node.ask("council_health")["status"] == "healthy")
    page.wait("a healthy badge", lambda: page.text(".pulse.good"))


def run(nodes, network, options):
    account = Account.from_key(network["accounts"][8]["privateKey"])
    ranger = next(node for node in nodes if node.url == next(
        found["rpcUrl"] for found in network["nodes"] if found["role"] == "ranger"))
    with Browser() as page:
        page.open(nodes[0].url)
        blocks_appear(page)
        stakes_are_told(page, nodes[0])
        views_hold_text_only(page, nodes[0], account)
        views_keep_up(page, nodes[0], account)
        own_node_is_missed(page)
        halves_are_mended(page)
        for node in nodes:  # Whose links are still down misses its part in the fault.
            node.wait("its links are back", lambda node=node: node.web3.net.peer_count == len(network["nodes"]) - 1)
        drills_accuse_nobody(page, nodes[1])
        guilty_are_named(page, ranger, network)
        seen_from_outside(page, nodes, options.network)
        standstill_keeps_its_age(page, ranger)
        chain_is_repaired(page, ranger)
        if "economy" not in ranger.ask("rpc_modules"):
            badge_follows_the_health_reports(page, ranger)
        # The browser logs each request that the killed node has refused, and a slow browser does so long afterwards.
        killed = nodes[0].url.removeprefix("http://").rstrip("/") + "/"
        errors = [words for words in page.complaints if "ERR_CONNECTION" not in words or killed not in words]
        expect(not errors, "the console has errors:\n" + "\n".join(errors))
    print("the page shows blocks, votes, transactions and faults, and names the guilty")


if __name__ == "__main__":
    main(__doc__, run)
