"""Uses payment channels on real processes, together with crashes, rollbacks, snapshots and the dashboard."""

import contextlib
import http.client
import itertools
import json
import random
import runpy
import subprocess
import sys
import threading
import time

from web3 import Web3

from nodes import expect
from support.client import poll_command
from support.constants import KLAY, PAST_SETTLEMENT
from support.dashboard import PICTURES, Dashboard
from support.network import Network
from support.paths import REPOSITORY

SAMPLE = REPOSITORY / "samples/channels/quotes.py"
request = runpy.run_path(SAMPLE)["request"]
NAMES = ["alice", "bob", "hub1", "hub2", "tower"]
PROXY_CREATOR = Web3.to_checksum_address("0x3fab184622dc19b6109349b94811493bf2a45362")
identifiers = itertools.count(1)


class Channels:
    def __init__(self, network):
        self.network, self.chain = network, network.nodes["cn1"]

    def run(self, *words, code=0):
        return self.network.json("channel", *words, code=code)

    def nodes(self):
        return {node["name"]: node for node in self.run("status")}

    def channels(self):
        return {(name, channel["partner"]): channel
                for name, node in self.nodes().items() for channel in (node["status"] or {"channels": []})["channels"]}

    def nets(self):
        """By node, once no payment is on its way and both ends of every channel agree."""
        def at_rest():
            channels = self.channels()
            return len(channels) == 8 and all(
                one["state"] in ("open", "settled") and not one["pending"] and one["usable"] == (one["state"] == "open")
                and int(one["net"]) == -int(channels[partner, name]["net"])
                for (name, partner), one in channels.items()) and channels

        channels = poll_command("the channels come to rest", at_rest)
        return {name: sum(int(one["net"]) for (owner, _), one in channels.items() if owner == name) for name in NAMES}

    def wait_for_nets(self, **expected):
        def are_reached():
            nets = self.nets()
            return all(nets[name] == net for name, net in expected.items())

        poll_command(f"the results {expected}", are_reached)


def commands_pay(channels):
    paid = channels.run("pay", "alice", "BOB", "1", "--id", 77)
    expect((paid["route"], paid["fee"]) == (["hub1", "bob"], str(KLAY * 4 // 996)), paid)
    expect(channels.run("pay", "alice", "bob", "1", "--id", 77) == paid, "the same id gives another result")
    channels.run("pay", "alice", "bob", "2", "--id", 77, code=1)
    invoice = channels.run("invoice", "bob", "0.5", "--memo", "<b>tea</b>")["invoice"]
    for _ in range(2):
        channels.run("pay", "alice", invoice)
    expect(channels.run("pay", "hub2", invoice, code=1)["failures"][0]["reason"] == "invoicePaid", "it is paid twice")
    failed = channels.run("pay", "alice", "bob", "100", code=1)
    expect({(one["hop"], one["reason"]) for one in failed["failures"]} == {("alice", "insufficientBalance")}, failed)
    channels.wait_for_nets(bob=3 * KLAY // 2)
    expect(channels.run("withdraw", "bob", "hub1", "101")["spendable"] == str(KLAY // 2), "the withdrawal is not deducted")
    expect(channels.run("deposit", "bob", "hub1", "50")["deposit"] == str(150 * KLAY), "the deposit has not risen")
    for words in (["withdraw", "bob", "hub1", "99"], ["open", "alice", "hub1", "1"], ["pay", "tower", "bob", "1"],
                  ["pay", "alice", "carol", "1"], ["deposit", "alice", "hub1", "1,000,000"], ["add", "bob"],
                  ["open", "alice", "tower", "1"]):
        channels.run(*words, code=1)


def start_ends_a_fault(channels):
    request(f"{channels.nodes()['hub1']['url']}/v1/faults", {"fault": "disappear"})
    channels.run("start", "hub1")
    expect(channels.run("pay", "bob", "alice", "0.1")["route"] == ["hub1", "alice"], "hub1 has disappeared")


def started_hub_is_usable_at_once(channels):
    urls = [channels.nodes()[name]["url"] for name in ("alice", "bob")]

    def are_synced_and_usable():
        return [one[key] for url in urls for one in request(f"{url}/v1/status")[1]["channels"]
                if one["partner"] == "hub1" for key in ("synced", "usable")]

    channels.run("kill", "hub1")
    poll_command("the links are lost", lambda: not any(are_synced_and_usable()))
    channels.run("start", "hub1")
    expect(are_synced_and_usable() == [True] * 4, "start has returned too early")


def stopped_tower_protects_nothing(channels):
    channels.run("kill", "tower")
    poll_command("no protection", lambda: not any(one["protected"] for one in channels.channels().values()))
    channels.run("start", "tower")
    poll_command("protection", lambda: all(one["protected"] for one in channels.channels().values()))


def rolls_back(channels, block, keeps=False):
    return "error" not in channels.chain.web3.provider.make_request("testnet_goOn", [{"block": hex(block), "keepTransactions": keeps}])


def rollback_needs_funds_on_the_child(channels, child):
    def alice():
        return channels.run("status", *child)[0]["status"]

    before = channels.chain.eth.block_number
    # It sends a message to the child, which therefore follows a rollback to before it.
    channels.network.run("bridge", "deploy")
    amount = int(alice()["balance"]) // KLAY + 100
    channels.network.run("fund", alice()["account"], 200, *child)
    after = channels.chain.eth.block_number
    channels.run("deposit", "alice", "bob", amount, *child)
    expect(not any(rolls_back(channels, before, keeps) for keeps in (False, True)), "alice cannot afford her deposit again")
    expect(rolls_back(channels, after), "a rollback that leaves the child as it is was refused")


def rollback_does_not_count_on_withdrawals(channels):
    before = channels.chain.eth.block_number
    for hub in ("hub1", "hub2"):
        for verb in ("deposit", "withdraw"):
            channels.run(verb, "alice", hub, 6_000)
    expect(not rolls_back(channels, before), "alice cannot afford both deposits if a withdrawal has expired")


def deposit_sees_the_latest_balance(channels):
    """Each request follows a change of the balance sooner than the node polls the chain."""
    hub = channels.nodes()["hub1"]
    for balance, code in [(0, "insufficientFunds"), (1_000 * KLAY, None)] * 4:
        channels.network.set_balance(hub["status"]["account"], balance)
        answer = request(f"{hub['url']}/v1/channels/bob/deposit", {"amount": "1 KLAY"})[1]
        expect(answer.get("error", {}).get("code") == code, f"with {balance} peb: {answer}")
        channels.nets()


def unfunded_deposit_is_reported(channels):
    """A kept deposit comes before a later cheat code that takes the KLAY, but one that is sent again comes after it."""
    def codes():
        return [one["code"] for one in channels.nodes()["bob"]["status"]["findings"]]

    nets, account, before = channels.nets(), channels.nodes()["bob"]["status"]["account"], channels.chain.eth.block_number
    channels.network.set_balance(account, 30_000 * KLAY)
    channels.run("deposit", "bob", "hub2", 20_000)
    channels.network.set_balance(account, KLAY)
    expect(rolls_back(channels, before, keeps=True), "the rollback was refused")
    expect(codes() == [], f"after the rollback: {codes()}")
    channels.chain.ask("evm_setAutomine", False)
    channels.network.set_balance(account, 30_000 * KLAY)
    manual = channels.chain.eth.block_number
    channels.chain.ask("evm_setIntervalMining", 250)
    channels.run("deposit", "bob", "hub2", 20_000)
    expect(rolls_back(channels, manual), "the second rollback was refused")
    channels.chain.ask("anvil_setBalance", account, hex(KLAY))
    channels.chain.ask("evm_setIntervalMining", 250)
    poll_command("the finding", lambda: codes() == ["channel.depositUnfunded"])
    advice = next(text for text in channels.network.run("channel", "status").split("`")[1::2] if " fund " in text)
    subprocess.run(advice.replace("AMOUNT", "30000"), shell=True, check=True, cwd=channels.network.directory)
    channels.wait_for_nets(**nets)


def child_reset_waits_for_its_channels(channels):
    child = ("--child", "shop")
    channels.network.run("up", *child, "--validators", "1", "--rangers", "1", "--block-time", "250ms")
    channels.run("up", "--empty", *child, code=1)
    channels.run("up", "--empty", "--force", *child)
    for name in ("alice", "bob"):
        channels.run("add", name, *child)

    def balance():
        return int(channels.run("status", *child)[0]["status"]["balance"])

    poll_command("the deposits of the child chain", lambda: balance() > 2 * KLAY)
    channels.run("open", "alice", "bob", "1", *child)
    reset = channels.network.start("reset", *child)
    reset.communicate()
    expect(reset.returncode == 1 and balance() > KLAY, "the reset was not refused, or has emptied a node's account")
    rollback_needs_funds_on_the_child(channels, child)
    channels.run("close", "alice", "bob", *child)
    channels.network.run("reset", *child)


def api_is_described_and_guarded(channels):
    url = channels.nodes()["alice"]["url"]
    schemas = request(f"{url}/openapi.json")[1]["components"]["schemas"]
    stream = http.client.HTTPConnection(url.removeprefix("http://"), timeout=60)
    stream.request("GET", "/v1/events")
    events = stream.getresponse()
    _, payment = request(f"{url}/v1/payments", {"target": "hub2", "amount": "5"})
    event = next(found for line in events if line.startswith(b"data: ")
                 if (found := json.loads(line[6:]))["kind"] == "paymentSucceeded")
    stream.close()
    expect((event["payment"], event["amount"]) == (payment["id"], "5"), event)
    status, invoice = request(f"{url}/v1/status")[1], request(f"{url}/v1/invoices", {"amount": "1"})[1]
    for name, value in {"Status": status, "Channel": status["channels"][0], "Payment": payment, "Invoice": invoice,
                        "Event": event}.items():
        schema = schemas[name]
        expect(set(schema["required"]) <= set(value) <= set(schema["properties"]), f"{name} is not as described: {value}")
    good = json.dumps({"target": "hub2", "amount": "5"})
    for code, body, headers in [
            (415, good, {"Origin": "https://example.org"}), (403, good, {"Host": "example.org"}), (400, "{", {}),
            (400, '{"target": "hub2", "amount": "0"}', {}), (400, '{"target": "hub2", "ammount": "5"}', {}),
            (400, '{"invoice": "klay:0x12"}', {}), (413, " " * 20_000, {})]:
        connection = http.client.HTTPConnection(url.removeprefix("http://"), timeout=60)
        connection.request("POST", "/v1/payments", body, headers)
        expect(connection.getresponse().status == code, f"expected {code} for {body[:50]} with {headers}")
        connection.close()
    expect(channels.channels()["alice", "hub2"]["net"] == "-5", "a refused request has paid")


def sample_sells_a_quote(channels):
    nodes, before = channels.nodes(), channels.nets()["bob"]
    with subprocess.Popen([sys.executable, SAMPLE, "serve", nodes["bob"]["url"], "--port", "0"], stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL, text=True) as server:
        try:
            port = server.stdout.readline().split()[-1]
            subprocess.run([sys.executable, SAMPLE, "buy", nodes["alice"]["url"], "--port", port], check=True)
            offer = request(f"http://127.0.0.1:{port}/")[1]
            expect(request(f"http://127.0.0.1:{port}/{offer['id']}")[0] == 402, "an unpaid invoice buys a quote")
        finally:
            server.kill()
    channels.wait_for_nets(bob=before + KLAY // 100)


def rollback_needs_the_depositors(channels):
    channels.run("kill", "alice")
    for keeps in (False, True):
        expect(not rolls_back(channels, 0, keeps), "alice's deposits were discarded, although she may never make them again")
    channels.run("start", "alice")


def kept_deposits_wait_for_the_contracts(channels):
    """The creator of the deployment proxy has no KLAY yet, so the deposits are valid transactions before it is."""
    before = channels.nets()
    deposits = channels.chain.eth.get_logs({"fromBlock": 0, "topics": [Web3.keccak(text="Deposit(address,uint256)")]})
    token = deposits[0]["address"]
    held = channels.chain.eth.get_balance(token)
    channels.network.run("rollback", 0, "--keep-transactions")
    channels.wait_for_nets(**before)
    channels.chain.wait("the same KLAY in the token", lambda: channels.chain.eth.get_balance(token) == held)


def rollback_costs_nothing(channels):
    """It goes back to before the contracts."""
    before = channels.nets()
    channels.chain.ask("evm_revert", channels.snapshot)
    channels.run("kill", "alice")
    poll_command("alice's deposit", lambda: channels.channels()["hub1", "alice"]["partnerDeposit"] == str(100 * KLAY))
    channels.run("start", "alice")
    poll_command("the nodes notice", lambda: all(
        node["status"]["counts"].get("channelRolledBack") for name, node in channels.nodes().items()
        if name not in ("alice", "tower")))
    channels.wait_for_nets(**before)
    expect(channels.channels()["bob", "hub1"]["deposit"] == str(150 * KLAY), "a deposit was not made again")

    def reports_only_fees_on_chain():
        bob, eth = channels.nodes()["bob"]["status"], channels.chain.eth
        receipts = [receipt for number in range(eth.block_number + 1) for receipt in eth.get_block_receipts(number)]
        own = [receipt for receipt in receipts if receipt["from"].lower() == bob["account"].lower()]
        prepaid = sum(eth.get_transaction(one["transactionHash"])["value"] for one in own if one["to"] == PROXY_CREATOR)
        return int(bob["gasSpent"]) == prepaid + sum(receipt["gasUsed"] * receipt["effectiveGasPrice"] for receipt in own)

    poll_command("bob to forget the fees of discarded transactions", reports_only_fees_on_chain)


def snapshot_includes_the_nodes(channels):
    before = channels.nets()
    channels.network.run("snapshot", "save", "earlier")
    channels.run("pay", "alice", "bob", "3")
    channels.network.run("snapshot", "restore", "earlier")
    expect(channels.nets() == before, "the restored nodes have other balances")
    channels.network.run("down")
    expect(not any(node["status"] for node in channels.nodes().values()), "`down` has left a channel node running")
    channels.network.run("up")
    channels.wait_for_nets(**before)


@contextlib.contextmanager
def payments_in_both_directions(channels):
    """Yields the amounts and the fees that each has paid so far. Clients repeat each request until they have its result."""
    is_over, paid = threading.Event(), {"alice": 0, "bob": 0}
    urls = {name: node["url"] for name, node in channels.nodes().items()}
    fees = dict(paid)

    def keep_paying(payer, target):
        while not is_over.is_set():
            body, status = {"target": target, "amount": "1000", "id": 1000 + next(identifiers)}, None
            while status not in (200, 422):
                time.sleep(0.005)
                try:
                    status, payment = request(f"{urls[payer]}/v1/payments", body)
                except (OSError, http.client.HTTPException):
                    urls[payer] = channels.nodes()[payer]["url"]
            if status == 200:
                paid[payer] += 1000
                fees[payer] += int(payment["fee"])

    payers = [threading.Thread(target=keep_paying, args=pair, daemon=True) for pair in (("alice", "bob"), ("bob", "alice"))]
    for payer in payers:
        payer.start()
    try:
        yield paid, fees
    finally:
        is_over.set()
    for payer in payers:
        payer.join(60)
    expect(min(paid.values()) > 0 and not any(payer.is_alive() for payer in payers), f"payments are stuck after {paid}")


def snapshot_during_payments_is_consistent(channels):
    """A log that is copied before its partner's would be outdated, and its node would stop signing."""
    before = channels.nets()
    with payments_in_both_directions(channels) as (paid, _):
        channels.chain.wait("payments", lambda: min(paid.values()) > 0)
        channels.network.run("snapshot", "save", "busy")
    channels.network.run("snapshot", "restore", "busy")
    nets = channels.nets()
    earned = [nets[hub] - before[hub] for hub in ("hub1", "hub2")]
    expect(min(earned) >= 0 and sum(earned) > 0, f"a hub lacks its fees: {before}, then {nets}")
    for payer, target in (("alice", "bob"), ("bob", "alice")):
        channels.run("pay", payer, target, "0.1")


def kills_lose_nothing(channels):
    before, choices = channels.nets(), random.Random(1)
    with payments_in_both_directions(channels) as (paid, fees):
        for _ in range(channels.kills):
            time.sleep(choices.uniform(0.02, 0.3))
            name = choices.choice(NAMES)
            channels.run("kill", name)
            channels.run("start", name)
    channels.wait_for_nets(
        alice=before["alice"] + paid["bob"] - paid["alice"] - fees["alice"],
        bob=before["bob"] + paid["alice"] - paid["bob"] - fees["bob"])
    nets = channels.nets()
    expect(all(nets[hub] >= before[hub] for hub in ("hub1", "hub2")), f"a hub has lost money: {before}, then {nets}")
    print(f"{channels.kills} kills during {sum(paid.values()) // 1000} payments: every balance is exact")


def dashboard_shows_them(channels):
    with Dashboard() as page:
        page.open(f"{channels.network.url}/#/controls")
        page.act("channel pay alice bob 1")
        page.go("channels")
        page.find("#channel-payments tbody tr")
        page.wait("four channels", lambda: page.count(".channel[data-state=open]") == 4)
        page.picture(PICTURES / "channels.png")
        page.go("search/TokenNetwork")
        page.wait("a decoded call", lambda: "fundChannel" in page.text("#transactions"))
        page.go("channels")
        channels.run("kill", "hub2")
        page.find(".channel-node.down[data-name=hub2]")
        page.find("#health[data-findings='channel.down hub2']")
        expect(channels.network.health() == ("degraded", {"channel.down hub2"}), channels.network.health())
        page.go("")
        page.expect_first_screen("channel-down")
        channels.run("start", "hub2")
        page.expect_clean_console()


def lost_log_is_reported(channels):
    """Bob's partner closes for him. What Bob has been paid is then on chain, and the payout takes the timeout."""
    channels.run("pay", "hub2", "bob", "2")
    channels.run("kill", "bob")
    for file in (channels.network.directory / ".testnet/channel-bob").glob("channels.sqlite*"):
        file.unlink()
    channels.run("start", "bob")
    poll_command("the finding", lambda: "channel.logLost bob" in channels.network.health()[1])
    findings = json.loads(channels.network.run("status", "--json", check=False))[0]["health"]["findings"]
    named = " ".join(one["message"] for one in findings if one["code"] == "channel.logLost")
    expect("hub1" in named and "hub2" in named, f"a channel is not named: {findings}")
    expect(channels.run("pay", "bob", "hub2", "1", code=1)["failures"][0]["reason"] == "logLost", "bob still pays")
    net = int(channels.channels()["hub2", "bob"]["net"])
    channels.run("close", "bob", "hub2", "--no-wait")
    channels.chain.wait("bob's answer", lambda: channels.nodes()["bob"]["status"]["counts"].get("closeAnswered"))
    # The chain has had a child, so it seals each of these blocks. One request for all of them would have a time limit.
    channels.network.run("mine", str(int(PAST_SETTLEMENT, 16)))
    channels.chain.ask("evm_increaseTime", 500)
    settled = channels.run("close", "bob", "hub2")
    expect(int(settled["net"]) == -net, f"expected {-net}, found {settled}")


def faulty_chain_is_not_trusted(channels):
    channels.network.run("inject", "wrong-state-root", "--wait", "30s")
    channels.run("close", "alice", "hub1", code=1)
    poll_command("the nodes stop", lambda: not any(node["status"]["ready"] for node in channels.nodes().values()))


def test_channel_nodes(option):
    with Network(council=1, rangers=1, blockTime="250ms") as network:
        channels = Channels(network)
        channels.kills, channels.snapshot = option("kills", 10), channels.chain.ask("evm_snapshot")
        channels.run("up")
        network.check_services("channel", channels, [
            commands_pay, api_is_described_and_guarded, start_ends_a_fault, stopped_tower_protects_nothing,
            started_hub_is_usable_at_once, sample_sells_a_quote, rollback_needs_the_depositors, rollback_costs_nothing,
            kept_deposits_wait_for_the_contracts, snapshot_includes_the_nodes, kills_lose_nothing,
            snapshot_during_payments_is_consistent, dashboard_shows_them, child_reset_waits_for_its_channels,
            rollback_does_not_count_on_withdrawals, unfunded_deposit_is_reported, deposit_sees_the_latest_balance,
            lost_log_is_reported, faulty_chain_is_not_trusted])
