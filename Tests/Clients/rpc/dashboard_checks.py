"""Uses the dashboard in a headless Chromium as a person would: the explorer, the node actions, faults and recovery.

It breaks the chain on purpose and removes validators, so it must be the last test on its network. The tests in
the folder `dashboard` check the first screen and the other actions. Screenshots go to .build/page.
"""

import json
import subprocess
import tempfile
from pathlib import Path

from eth_account import Account

from nodes import Node, expect, fees, rangers
from support.compiler import compile_code
from support.dashboard import PHONE, PICTURES, PROJECTOR, Dashboard
from support.paths import REPOSITORY
from support.ports import free_port
from support.program import program_path
from support.web3_helpers import send

# $FIRETOWER_NODE names another build of the program.
HOSTILE = "<img src=x onerror=\"window.owned=1\"><script>window.owned=1</script>"
MALICIOUS = """
event Transfer:
    sender: indexed(address)
    receiver: indexed(address)
    amount: uint256

event Noted:
    text: String[200]
    numbers: int128[2]

name: public(String[200])
balanceOf: public(HashMap[address, uint256])

@deploy
def __init__(name: String[200]):
    self.name = name
    self.balanceOf[msg.sender] = 1234
    log Transfer(sender=empty(address), receiver=msg.sender, amount=1234)

@view
@external
def symbol() -> String[200]:
    return self.name

@external
def refuse():
    raise self.name

@external
def relay(target: address, data: Bytes[100]):
    raw_call(target, data)
    log Noted(text=self.name, numbers=[-7, 8])
"""


def deploy(node, account, source, *arguments):
    compiled = compile_code(source, output_formats=["abi", "bytecode"])
    receipt = send(node, account, node.eth.contract(**compiled).constructor(*arguments))
    return node.eth.contract(address=receipt["contractAddress"], abi=compiled["abi"])


def search(page, text, selector):
    """Submits the search box, and returns the text of the element that the view must have."""
    page.fill("#query", text)
    page.run("document.querySelector('#search').requestSubmit()")
    return page.find(selector)


def show_transaction(page, transaction, state):
    page.go("explorer")
    search(page, transaction.to_0x_hex(), f"[data-hash='{transaction.to_0x_hex()}'][data-state={state}]")
    return page.text("#view")


def wait_until_healthy(page):
    page.find("#health[data-status=healthy]")
    page.wait("no active incident", lambda: not page.count("[data-state=active]"))


def blocks_appear(page):
    page.find("#health")
    first = int(page.attribute("#health", "data-height"))
    page.wait("the next block", lambda: int(page.attribute("#health", "data-height")) > first)
    page.find(".node[data-proposer]")


def every_view_has_a_url(page, node):
    page.find("#views a[href='#/court'][hidden]")
    paths = page.tabs()
    expect(paths == ["", "consensus", "faults", "explorer", "controls"], f"the tabs are {paths}")
    parts = ["#network", ".phase.commit", "#findings", "#latest table", "#fault", "#tasks"]
    for path, part in zip([*paths, "court"], parts):
        page.open(f"{node.url}/#/{path}")
        page.find(part)
        expect(path in page.tabs(), f"the open view #/{path} has no tab")
        page.picture(PICTURES / f"view-{path or 'overview'}.png")
        page.resize(*PHONE)
        page.wait("the phone's width", lambda: page.run("screen.width") == PHONE[0])
        page.expect_fit(PHONE[0])
        page.resize(*PROJECTOR)
    for path in ["economy", "block/x", "block/999999999", "tx/0x1", "address/%zz", "consensus/-1", "faults/0xno"]:
        page.go("faults")
        page.find("#findings")
        page.go(path)
        page.find("#not-found")


def keyboard_selects_a_node(page):
    page.go("")
    page.find(".node")
    page.run("document.querySelector('.node[data-name=cn1]').focus()")
    for key, code in [("Tab", 9), ("Enter", 13)]:
        for kind in ["keyDown", "keyUp"]:
            page.command("Input.dispatchKeyEvent", type=kind, key=key, windowsVirtualKeyCode=code)
    page.find("#node-panel[data-key=cn2]:focus")
    page.picture(PICTURES / "node.png")


def chain_data_stays_text(page, node, account):
    receipt = send(node, account, {"to": account.address, "value": 999_999_998_765_257_135})
    view = show_transaction(page, receipt["transactionHash"], "succeeded")
    expect("0.999999998765257135 KLAY" in view and "account 8" in view, f"inexact or unnamed: {view}")

    def expect_text(text):
        page.wait(f"{text} as text", lambda: text in page.text("#view"))
        expect(not page.run("'owned' in window") and not page.count("#view :is(img, script, b)"), "it became markup")

    token = deploy(node, account, MALICIOUS, HOSTILE)
    search(page, token.address, "#account")
    expect_text(HOSTILE)
    show_transaction(page, send(node, account, token.functions.refuse())["transactionHash"], "failed")
    expect_text(HOSTILE)
    search(page, str(receipt["blockNumber"]), "#signers a")
    search(page, "<b>nothing</b>", "#not-found")
    expect_text("<b>nothing</b>")
    return token


def tokens_are_listed(page, node, account, token):
    source = (REPOSITORY / "contracts/TwinCollectible.vy").read_text(encoding="utf-8")
    collectible = deploy(node, account, source, "Animals", "ANIMAL")
    minted = send(node, account, collectible.functions.mint(account.address, 77, ""))
    search(page, "account 8", f"[data-token='{token.address.lower()}'][data-balance='1234']")
    expect("#77" in page.find(f"[data-token='{collectible.address.lower()}'][data-balance='1']"), "NFT 77 is missing")
    page.find(f"#history a[href='#/tx/{minted['transactionHash'].to_0x_hex()}']")
    page.picture(PICTURES / "account.png")


def drop(page, name, text):
    page.run(f"""{{
        const dataTransfer = new DataTransfer();
        dataTransfer.items.add(new File([{json.dumps(text)}], {json.dumps(name)}));
        document.body.dispatchEvent(new DragEvent('drop', {{dataTransfer, bubbles: true, cancelable: true}}));
    }}""")


def calls_are_decoded(page, node, account, token):
    """A call to a system contract is decoded at once, and one to the user's contract once its ABI is dropped."""
    council = next(contract for contract in node.ask("council_contracts") if contract["name"] == "Council")
    inner = node.eth.contract(abi=council["abi"]).encode_abi("isMember", [account.address])
    receipt = send(node, account, token.functions.relay(council["address"], inner))
    show_transaction(page, receipt["transactionHash"], "succeeded")
    page.find(f".calls ul li[data-to='{council['address']}'] [data-name=isMember]")
    expect(page.text(".calls ul .result").endswith("false"), f"isMember returns false: {page.text('.calls')}")
    expect(not page.count("[data-name=relay]"), "the call was decoded without its ABI")
    drop(page, "Token.json", json.dumps({"abi": token.abi}))
    page.find(".calls [data-name=relay]")
    event = page.find("#events [data-name=Noted]")
    expect(HOSTILE in event and "[-7, 8]" in event, event)
    page.picture(PICTURES / "transaction.png")
    drop(page, "broken.json", '[{"type": "function"}]')
    expect("broken.json" in page.find("#abis .error") and page.count("#abis tbody tr") == 1, "only one ABI is valid")


def results_are_shown(page, node, account, token):
    """The ABI of `token` is known by now, and its strings stay text."""
    identity = f"0x{4:040x}"
    for call, result in [
            (token.functions.balanceOf(account.address), "1,234"), (token.functions.name(), f"“{HOSTILE}”"),
            ({"to": identity, "data": "0xc0ffee"}, "0xc0ffee")]:
        show_transaction(page, send(node, account, call)["transactionHash"], "succeeded")
        expect(page.find(".calls .result") == result, page.text(".calls"))
    show_transaction(page, send(node, account, token.functions.refuse())["transactionHash"], "failed")
    page.find(".calls [data-name=Error]")
    expect(not page.count(".calls .result"), "revert data is shown as a result")


def search_accepts_common_forms(page, node, account):
    def destination(text):
        page.go("faults")
        page.find("#findings")
        search(page, text, "#block, #transaction, #account, #matches, #not-found")
        return page.run("location.hash").removeprefix("#/")

    token = deploy(node, account, MALICIOUS, "Gold").address
    receipt = send(node, account, {"to": account.address})
    height, block, sent = receipt["blockNumber"], receipt["blockHash"].hex(), receipt["transactionHash"].hex()
    for text, path in [
            (hex(height), f"block/{height}"), (f"#{height}", f"block/{height}"), ("earliest", "block/0"),
            (block, f"block/0x{block}"), (sent.upper(), f"tx/0x{sent}"), ("1" * 40, f"address/0x{'1' * 40}"),
            ("GOLD", f"address/{token.lower()}"), ("0x", "search/0x")]:
        expect((found := destination(text)) == path, f"{text}: expected {path}, found {found}")
    first = int(destination("latest").removeprefix("block/"))
    namesake = deploy(node, account, MALICIOUS, "Gold").address
    second = int(destination("latest").removeprefix("block/"))
    expect(height <= first < second, f"after block {height}, the latest was {first} and then {second}")
    destination("GOLD")
    links = page.attributes("#matches a", "href")
    expect(links == [f"#/address/{one.lower()}" for one in (namesake, token)], f"two tokens have the symbol: {links}")


def views_keep_up(page, node, account):
    """A transaction waits for an earlier one. An open view shows when it is sealed, and the list keeps both."""
    nonce = node.eth.get_transaction_count(account.address, "pending")
    fields = {"to": account.address, "value": 1, "gas": 21000, "chainId": node.eth.chain_id} | fees(node)
    earlier, later = (account.sign_transaction(fields | {"nonce": nonce + step}) for step in range(2))
    node.eth.send_raw_transaction(later.raw_transaction)
    show_transaction(page, later.hash, "pending")
    node.eth.send_raw_transaction(earlier.raw_transaction)
    page.find("[data-hash][data-state=succeeded]")
    node.reach(node.receipt(later.hash)["blockNumber"] + 15)  # More than the strip of blocks has.
    page.go("explorer")
    for transaction in (earlier, later):
        page.find(f"#latest a[href='#/tx/{transaction.hash.to_0x_hex()}']")


def act_on(page, name, action):
    page.go("")
    page.press(f".node[data-name={name}]")
    page.press(f"#node-panel button[data-action^='{action} {name}']")
    page.wait_for_success(page.wait("the result", lambda: page.attribute(".outcome", "data-action")))


def dashboard_outlives_its_node(page, nodes):
    act_on(page, "cn1", "kill")
    page.find("#headline[data-kind=outage][data-subjects=cn1]")
    page.find("#moved a")
    other = page.attribute("#moved a", "href").rstrip("/")
    expect(other in [node.url for node in nodes[1:]], f"the dashboard cannot be reloaded from {other}")
    page.act("start cn1")
    wait_until_healthy(page)
    act_on(page, "rn2", "restart")
    wait_until_healthy(page)


def links_are_cut_and_healed(page):
    act_on(page, "rn1", "partition")
    page.find("#headline.warning[data-kind=partition][data-subjects=rn1]")
    page.act("heal")
    wait_until_healthy(page)
    page.go("controls")
    page.act("partition cn1,cn2 / cn3,cn4")
    page.go("")
    title = page.find("#headline.critical[data-kind=partition] h1")
    expect("stalled" in title and "halted" not in page.text(".hub"), f"a partition halts no node: {title}")
    page.act("heal")
    wait_until_healthy(page)


def inject(page, nodes, fault, level="", culprit=""):
    for node in nodes:  # A node whose links are still down would miss its part in the fault.
        node.wait("its links", lambda: node.web3.net.peer_count == len(nodes) - 1)
    page.go("controls")
    for selector, value in [("#fault", fault), ("#level", level), ("#culprit", culprit)]:
        page.fill(selector, value)
    action = f"inject {fault}" + (f" --level {level}" if level else "") + (f" --node {culprit}" if culprit else "")
    command = page.find(f"button[data-action='{action}'] + code")
    expect(command == f"firetower {action}", command)
    page.act(action)
    page.go("")


def level_and_culprit_are_chosen(page, nodes):
    inject(page, nodes, "nonce-replay", "P", "cn3")
    page.find("#headline[data-kind=invalid-block][data-state=harmless][data-subjects=cn3]")
    wait_until_healthy(page)


def forged_values(ranger):
    """Empty until the halted ranger has its proof, and the signers have told it what they changed."""
    fault = ranger.ask("council_status")["stopped"]["fault"]
    forgery = fault and ranger.ask("ranger_explainFault", fault).get("forgery")
    return forgery["differences"] if forgery else []


def guilty_are_named(page, nodes, ranger, names):
    inject(page, nodes, "wrong-reward")
    halt = ranger.wait("it halts", lambda: ranger.ask("council_status")["stopped"])
    signers = {names[address] for address in halt["signers"]}
    page.wait("exactly the signers are marked", lambda: page.nodes_in("faulty") == signers)
    forged = ranger.wait("it knows what was forged", lambda: forged_values(ranger))[0]
    page.wait("the balance that was signed", lambda: page.text(".figure .wrong p") == forged["signedText"])
    expect(page.text(".figure p") == forged["correctText"] != forged["signedText"], page.text(".figure"))
    expect(all(name in page.text("#headline h1") for name in signers), page.text("#headline h1"))
    for width, height in [(1920, 1080), (1280, 720)]:
        page.resize(width, height)
        page.picture(PICTURES / f"fault-{width}.png")
        expect(page.run("headline.getBoundingClientRect().bottom < innerHeight"), f"{width}: the headline is cut off")
        page.expect_fit(width)
    page.resize(*PROJECTOR)
    return signers


def follower_shows_the_fault(page, nodes, network_file):
    """The dashboard of a node that audits the network from outside reports the same block."""
    with tempfile.TemporaryDirectory() as folder:
        port = free_port()
        command = [program_path(), "follow", *(node.url for node in nodes), "--listen", f"127.0.0.1:{port}", "--timeout", "2s"]
        files = ["--genesis", Path(network_file).with_name("genesis.json"), "--dir", folder]
        follower = subprocess.Popen(command + files, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            outside = Node(f"http://127.0.0.1:{port}")
            outside.wait("JSON-RPC", outside.web3.is_connected)
            page.open(outside.url)
            title = page.find("#headline[data-kind=finding] h1")
            expect(title and any(title in finding["sentence"] for finding in outside.ask("ranger_findings")), title)
            page.find(".timeline [data-kind=finding]")
            page.picture(PICTURES / "outside.png")
            page.press("#headline a")
            page.find("#evidence")
        finally:
            follower.terminate()
            follower.wait()
    page.open(nodes[0].url)


def stall_keeps_its_age(page, honest, faulty):
    """A dashboard that is opened late shows how long ago the last block came, even if only other nodes have it."""
    def latest():
        return page.run("""import("./network.js").then(({ network: { latest } }) =>
            [latest.height, Date.now() / 1000 - latest.seenAt])""")

    page.find(".node")
    act_on(page, faulty, "pause")
    page.find("#health[data-findings*='chain.stalled']")
    height = page.wait("six seconds without a block", lambda: (found := latest())[1] > 6 and found[0])
    page.open(honest.url)
    page.find("#headline[data-kind=invalid-block]")
    age = page.wait("the latest block", lambda: (found := latest())[0] == height and found[1])
    expect(age > 5, f"after a reload, block {height} seems to be {age:.1f} s old")
    page.act(f"resume {faulty}")


def chain_is_recovered(page, nodes):
    """First with all validators, and after a second fault without its signers."""
    command = page.find("button[data-action='recover --keep-validators'] + code")
    expect(command == "firetower recover --keep-validators", command)
    page.act("recover --keep-validators")
    page.find(".timeline [data-kind=invalid-block][data-state=resolved]")
    wait_until_healthy(page)
    blocks_appear(page)
    expect(not page.nodes_in("faulty"), "a resolved fault must not mark its signers")
    inject(page, nodes, "overspend")
    page.wait("three signers", lambda: len(page.nodes_in("faulty")) == 3)
    guilty = page.nodes_in("faulty")
    page.press("#headline .story a")
    expect("--genesis .testnet/genesis.json" in page.find("[id^=evidence] .action code"), "no verify-fault command")
    expect(page.text("[id^=evidence] .wrong h3") == "Sender's balance", "a balance is not a signed value")
    page.picture(PICTURES / "evidence.png")
    page.act("recover")
    page.go("")
    page.wait("the signers are not in the council", lambda: page.nodes_in("observer") == guilty)
    page.picture(PICTURES / "recovered.png")


def run(nodes, network, options):
    account = Account.from_key(network["accounts"][8]["privateKey"])
    names = {node["address"].lower(): node["name"] for node in network["nodes"]}
    ranger = rangers(nodes, network)[0]
    with Dashboard() as page:
        page.open(nodes[0].url)
        blocks_appear(page)
        token = chain_data_stays_text(page, nodes[0], account)
        tokens_are_listed(page, nodes[0], account, token)
        calls_are_decoded(page, nodes[0], account, token)
        results_are_shown(page, nodes[0], account, token)
        search_accepts_common_forms(page, nodes[0], account)
        views_keep_up(page, nodes[0], account)
        every_view_has_a_url(page, nodes[0])
        keyboard_selects_a_node(page)
        dashboard_outlives_its_node(page, nodes)
        links_are_cut_and_healed(page)
        level_and_culprit_are_chosen(page, nodes)
        signers = guilty_are_named(page, nodes, ranger, names)
        follower_shows_the_fault(page, nodes, options.network)
        stall_keeps_its_age(page, ranger, min(signers))
        chain_is_recovered(page, nodes)
        page.expect_clean_console()
    print("the dashboard shows blocks, transactions and faults, and its actions work")
