"""Uses Plasma Cash on real processes, together with crashes, rollbacks, snapshots, child chains and the dashboard."""

import random
import runpy
import time

from nodes import expect
from support.client import poll_command
from support.constants import KLAY
from support.dashboard import PICTURES, Dashboard
from support.network import Network
from support.paths import REPOSITORY

request = runpy.run_path(REPOSITORY / "samples/channels/quotes.py")["request"]


class Plasma:
    def __init__(self, network):
        self.network, self.chain = network, network.nodes["cn1"]

    def run(self, *words, code=0):
        return self.network.json("plasma", *words, code=code)

    def nodes(self):
        return {node["name"]: node for node in self.run("status")}

    def owners(self):
        """By coin, once every coin is at rest and the contract holds exactly those coins."""
        def at_rest():
            coins = [coin for coin in self.run("coins") if coin["status"] != "exited"]
            held = self.chain.eth.get_balance(self.chain.web3.to_checksum_address(self.contract))
            is_covered = held == sum(int(coin["amount"]) for coin in coins)
            return is_covered and all(coin["status"] == "owned" for coin in coins) and {
                coin["id"]: coin["wallet"] for coin in coins}

        return poll_command("the coins come to rest", at_rest)

    def delete_store(self, name):
        self.run("kill", name)
        for file in (self.network.directory / f".testnet/plasma-{name}").glob("plasma.sqlite*"):
            file.unlink()
        self.run("start", name)

    def deposit(self, wallet):
        return self.run("deposit", wallet, "1")[0]["id"]


def commands_pay_and_exit(plasma):
    coins = plasma.run("deposit", "alice", "6", "--coins", 2) + plasma.run("deposit", "Alice", "5")
    paid = plasma.run("pay", "alice", "BOB", "6")
    expect(paid["accepted"] and set(paid["coins"]) == {coins[0]["id"], coins[1]["id"]}, paid)
    coin = coins[0]["id"]
    plasma.run("pay", "bob", "alice", "--coin", coin[:9].upper())
    history = plasma.run("history", "alice", coin)
    expect([one["owner"] for one in history["owners"]] == ["alice", "bob", "alice"], history)
    expect(plasma.run("truncate", "alice", coin)[0]["historyBlocks"] == 0, "the history is not truncated")
    plasma.run("pay", "alice", "bob", "--coin", coin)
    for words in (["pay", "alice", "bob", "1"], ["pay", "alice", "bob", "--coin", coin], ["pay", "alice", "alice", "5"],
                  ["pay", "alice", "operator", "5"], ["pay", "alice", "0x" + "11" * 20, "5"], ["exit", "alice", coin],
                  ["deposit", "alice", "1,000,000"], ["deposit", "alice", "1", "--coins", 3], ["add", "bob"]):
        plasma.run(*words, code=1)
    plasma.run("kill", "operator")
    account = plasma.chain.web3.to_checksum_address(plasma.nodes()["bob"]["status"]["account"])
    before = plasma.chain.eth.get_balance(account)
    expect(plasma.run("exit", "bob", coin)["amount"] == str(3 * KLAY), "the exit needs the operator")
    expect(0 < before + 3 * KLAY - plasma.chain.eth.get_balance(account) < KLAY // 20, "bob has not got the coin and the bond")
    plasma.run("start", "operator")


def concurrent_payments_use_different_coins(plasma):
    coins = {coin["id"] for coin in plasma.run("deposit", "carol", "12", "--coins", 3)}
    payments = [plasma.network.start("plasma", "pay", "carol", "bob", "4") for _ in range(4)]
    for payment in payments:
        payment.communicate()
    expect(sorted(payment.returncode for payment in payments) == [0, 0, 0, 1], "three coins have not made three payments")
    expect({plasma.owners()[coin] for coin in coins} == {"bob"}, "bob lacks a coin")


def stopped_recipient_gets_the_coin_later(plasma):
    coin = plasma.deposit("alice")
    plasma.run("kill", "bob")
    expect(not plasma.run("pay", "alice", "bob", "--coin", coin)["accepted"], "a stopped wallet has accepted")
    plasma.run("start", "bob")
    expect(plasma.owners()[coin] == "bob", "bob has not got the coin")


def bad_offers_are_refused(plasma):
    nodes, coin = plasma.nodes(), plasma.deposit("alice")
    plasma.run("pay", "alice", "bob", "--coin", coin)
    block = plasma.run("history", "bob", coin)["receivedAt"]
    plasma.run("pay", "bob", "alice", "--coin", coin)
    entry = request(f"{nodes['operator']['url']}/v1/entries", {"wanted": [{"coin": coin, "block": block}]})[1]["entries"][0]

    def offer(name, text, number=block):
        body = {"coin": coin, "owner": nodes[name]["status"]["account"], "block": number, "entries": [{"block": number, "entry": text}]}
        return request(f"{nodes[name]['url']}/v1/offers", body)[1].get("reason")

    later = block + 1
    plasma.chain.wait("carol has both roots", lambda: request(f"{nodes['carol']['url']}/v1/status")[1]["blocks"] >= later)
    reasons = [offer("carol", entry), offer("carol", entry + "00"), offer("carol", entry[:-2]), offer("carol", entry, later),
               offer("carol", "0x02" + entry[4:]), offer("carol", entry, 10**6)]
    expect(reasons == ["otherOwner", "bytesLeftOver", "cutShort", "wrongRoot", "unknownKind", "rootMissing"], reasons)
    offer("bob", entry)
    expect(plasma.owners()[coin] == "alice", "an old offer gives bob the coin again")
    expect(request(f"{nodes['operator']['url']}/v1/transfers", {"transfers": ["0x12"]})[0] == 400, "a short transfer is taken")


def rollback_loses_no_coin(plasma):
    """It goes back to before the contract."""
    before = plasma.owners()
    for name in ("operator", "alice"):
        plasma.run("kill", name)
        expect("error" in plasma.chain.web3.provider.make_request("evm_revert", [plasma.snapshot]), f"{name} is not needed")
        plasma.run("start", name)
    plasma.chain.ask("evm_revert", plasma.snapshot)
    expect(plasma.owners() == before, "the coins have other owners")
    plasma.network.run("rollback", 0, "--keep-transactions")
    expect(plasma.owners() == before, "the coins have other owners after the transactions were kept")


def rollback_needs_funds_and_challengers(plasma):
    def roll_back(block):
        return "error" not in plasma.chain.web3.provider.make_request("testnet_goOn", [{"block": hex(block)}])

    coin = plasma.run("inject", "spent-exit", "--wait")["coin"]
    topics = [plasma.chain.web3.keccak(text="ExitStarted(uint64,address)"), "0x" + coin[2:].rjust(64, "0")]
    started = plasma.chain.eth.get_logs({"fromBlock": 0, "topics": topics})[0]["blockNumber"]
    plasma.run("kill", "bob")
    expect(not roll_back(started), "the exit is open again while bob is down")
    plasma.run("start", "bob")
    expect(roll_back(started), "the rollback is refused")
    plasma.chain.wait("the second challenge", lambda: plasma.run("history", "bob", coin)["exit"] is None)
    unfunded = plasma.chain.eth.block_number
    plasma.network.run("fund", plasma.nodes()["carol"]["status"]["account"], 50_000)
    plasma.run("deposit", "carol", 40_000)
    expect(not roll_back(unfunded), "carol cannot afford her deposit again")


def snapshot_includes_the_nodes(plasma):
    before = plasma.owners()
    plasma.network.run("snapshot", "save", "earlier")
    plasma.run("pay", "alice", "bob", "5")
    plasma.network.run("snapshot", "restore", "earlier")
    expect(plasma.owners() == before, "the restored wallets have other coins")


def kills_lose_no_coin(plasma):
    plasma.run("deposit", "carol", "20", "--coins", 20)
    expected, choices, names = plasma.owners(), random.Random(1), ["alice", "bob", "carol"]
    for _ in range(plasma.kills):
        nodes = plasma.nodes()
        for name in names:
            coins = [one["id"] for one in request(f"{nodes[name]['url']}/v1/coins")[1]["coins"] if one["status"] == "owned"][:3]
            target = choices.choice([other for other in names if other != name])
            body = {"coins": coins, "target": nodes[target]["status"]["account"]}
            if request(f"{nodes[name]['url']}/v1/payments", body)[0] == 200:
                expected |= dict.fromkeys(coins, target)
        time.sleep(choices.uniform(0, 0.5))
        victim = choices.choice([*names, "operator"])
        plasma.run("kill", victim)
        plasma.run("start", victim)
    expect(plasma.owners() == expected, "a coin has the wrong owner")


def dashboard_shows_history_and_exits(plasma):
    with Dashboard() as page:
        page.open(f"{plasma.network.url}/#/controls")
        page.act("plasma deposit alice 1")
        coin = plasma.run("inject", "forged-history")["coin"]
        page.go(f"plasma/bob/{coin}")
        page.find("#plasma-exits .chip")
        page.wait("two owners and two forgeries", lambda: page.count("#plasma-history tbody tr") == 4)
        page.picture(PICTURES / "plasma.png")
        expect(plasma.network.health() == ("degraded", {"plasma.falseExit bob"}), plasma.network.health())
        plasma.run("kill", "carol")
        page.find("#health[data-findings*='plasma.down carol']")
        plasma.run("start", "carol")
        page.expect_clean_console()
    plasma.chain.ask("hardhat_mine", "0x100")
    plasma.chain.ask("evm_increaseTime", 100)
    expect(plasma.owners()[coin] == "bob", "bob has lost the coin")


def child_reset_waits_for_its_coins(plasma):
    child = ("--child", "shop")
    plasma.network.run("up", *child, "--validators", "1", "--rangers", "1", "--block-time", "250ms")
    plasma.run("up", *child, code=1)
    plasma.run("up", "--force", *child)
    poll_command("the deposits of the child chain", lambda: int(plasma.run("status", *child)[0]["status"]["balance"]) > 2 * KLAY)
    plasma.run("deposit", "alice", "1", *child)
    plasma.run("pay", "alice", "bob", "1", *child)
    reset = plasma.network.start("reset", *child)
    reset.communicate()
    expect(reset.returncode == 1, "the reset was not refused")
    plasma.run("exit", "bob", "--all", *child)
    plasma.network.run("reset", *child)


def exit_sees_the_latest_balance(plasma):
    carol = plasma.nodes()["carol"]
    coin = plasma.deposit("carol")
    plasma.network.set_balance(carol["status"]["account"], 0)
    poll_command("the empty account", lambda: plasma.nodes()["carol"]["status"]["balance"] == "0")
    plasma.run("exit", "carol", coin, code=1)
    plasma.network.set_balance(carol["status"]["account"], 100 * KLAY)
    status, answer = request(f"{carol['url']}/v1/exits", {"coins": [coin]})
    expect(status == 200, answer)
    expect(coin not in plasma.owners(), "the coin has not exited")


def coins_outlive_the_operators_store(plasma):
    count = sum(owner == "bob" for owner in plasma.owners().values())
    plasma.delete_store("operator")
    expect("plasma.storeLost operator" in plasma.network.health()[1], plasma.network.health())
    plasma.run("pay", "bob", "alice", "1", code=1)
    expect(len(plasma.run("exit", "bob", "--all")["coins"]) == count, "a coin was not paid out")


def wallet_without_its_store_takes_no_coin(plasma):
    plasma.run("add", "dave")
    plasma.delete_store("dave")
    plasma.run("pay", "alice", "dave", "--coin", plasma.deposit("alice"), code=1)
    plasma.run("deposit", "dave", "1", code=1)


def faulty_chain_is_not_trusted(plasma):
    plasma.network.run("inject", "wrong-state-root", "--wait", "30s")
    plasma.run("exit", "alice", "--all", code=1)
    poll_command("the nodes stop", lambda: not any(node["status"]["ready"] for node in plasma.nodes().values()))


def test_plasma_nodes(option):
    with Network(council=1, rangers=1, blockTime="250ms") as network:
        plasma = Plasma(network)
        plasma.kills, plasma.snapshot = option("kills", 10), plasma.chain.ask("evm_snapshot")
        other = network.start("plasma", "up")
        plasma.contract = plasma.run("up")[0]["status"]["contract"]
        other.communicate()
        plasma.run("add", "carol")
        network.check_services("plasma", plasma, [
            commands_pay_and_exit, concurrent_payments_use_different_coins, stopped_recipient_gets_the_coin_later,
            bad_offers_are_refused, rollback_loses_no_coin, rollback_needs_funds_and_challengers,
            snapshot_includes_the_nodes, kills_lose_no_coin, dashboard_shows_history_and_exits,
            child_reset_waits_for_its_coins, exit_sees_the_latest_balance, wallet_without_its_store_takes_no_coin,
            coins_outlive_the_operators_store, faulty_chain_is_not_trusted])
