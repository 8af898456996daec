"""Checks that channel and Plasma nodes recover from interruptions, reverts and votes, and that agents report a lack of gas."""

import contextlib
import json
import unittest
import urllib.request

from web3 import Web3

from support.client import DEADLINE, poll_command, wait_until
from support.constants import GWEI, KLAY, PAST_SETTLEMENT
from support.network import REAL_TIME, Network

MONTH = 30 * 86_400
BLOCK_MILLISECONDS = 250
WITHDRAWAL = Web3.keccak(text="ChannelWithdraw(uint256,address,uint256)").to_0x_hex()


class Services(unittest.TestCase):
    """The tests of a class share one network, and can run in any order."""

    @classmethod
    def setUpClass(cls):
        cls.network = Network(council=1, rangers=0, blockTime=f"{BLOCK_MILLISECONDS}ms").__enter__()
        cls.addClassCleanup(cls.network.__exit__)
        cls.chain = cls.network.clients[0]

    def setUp(self):
        self.mine_by_the_clock()

    def mine_by_the_clock(self):
        self.chain("evm_setAutomine", False)
        self.chain("evm_setIntervalMining", BLOCK_MILLISECONDS)

    def command(self, line, code=0):
        return self.network.json(*line.split(), code=code)

    def node(self, feature, name):
        return next(node for node in self.chain(f"{feature}_nodes") if node["name"] == name)

    def status(self, feature, name):
        return self.node(feature, name)["status"]

    def channel(self, name, partner):
        return [one for one in self.status("channel", name)["channels"] if one["partner"] == partner][-1]

    def post(self, feature, name, path, **body):
        url = f"{self.node(feature, name)['url']}/v1/{path}"
        request = urllib.request.Request(url, json.dumps(body).encode(), {"content-type": "application/json"})
        urllib.request.urlopen(request, timeout=DEADLINE).close()

    def set_balance(self, feature, name, peb):
        self.chain("hardhat_setBalance", self.status(feature, name)["account"], hex(peb))

    def wait_for_problems(self, *problems):
        expected = ("degraded" if problems else "healthy", set(problems))
        wait_until(f"the health is {expected}", lambda: self.network.health() == expected)


class Payments(Services):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.network.run("channel", "up")
        cls.network.run("plasma", "up")

    def jump_a_month(self):
        snapshot = self.chain("evm_snapshot")
        self.chain("evm_increaseTime", MONTH)
        self.chain("evm_mine")
        self.network.wait()
        return snapshot

    def test_new_services_get_accounts_of_their_own(self):
        self.command("plasma add carol")
        self.command("channel add dave")
        accounts = [node["status"]["account"] for node in self.chain("channel_nodes") + self.chain("plasma_nodes")]
        accounts += self.chain("eth_accounts")
        self.assertCountEqual(accounts, set(accounts))

    def test_a_direct_partner_cannot_pay_an_invoice_again(self):
        invoice = self.command("channel invoice hub1 1")
        self.command(f"channel pay alice {invoice['invoice']}")
        before = self.channel("hub1", "bob")["net"]
        self.command(f"channel pay bob hub1 1 --id {invoice['id']}", code=1)
        self.assertEqual(self.channel("hub1", "bob")["net"], before)

    def test_a_fault_is_injected_at_the_named_hub(self):
        self.addCleanup(self.command, "channel start hub2")
        before = self.channel("bob", "hub1")["net"]
        self.command("channel inject withhold-secret --hub hub2")
        self.assertEqual(self.channel("bob", "hub1")["net"], before)

    def test_locks_from_a_discarded_future_are_removed(self):
        before, snapshot = self.channel("alice", "hub1")["spendable"], self.jump_a_month()
        self.command("channel inject jam")
        self.assertGreater(self.channel("alice", "hub1")["locks"], 0)
        self.chain("evm_revert", snapshot)
        ends = [("alice", "hub1"), ("hub1", "alice"), ("hub1", "bob"), ("bob", "hub1")]
        wait_until("the locks are removed", lambda: not any(self.channel(*end)["locks"] for end in ends))
        self.assertEqual(self.channel("alice", "hub1")["spendable"], before)
        self.assertEqual(self.command("channel pay alice bob 1")["route"], ["hub1", "bob"])

    def test_a_withdrawal_from_a_discarded_future_cannot_be_spent_twice(self):
        before, snapshot = int(self.channel("bob", "hub1")["spendable"]), self.jump_a_month()
        bob = self.status("channel", "bob")["account"]
        self.command("channel withdraw bob hub1 40")
        self.chain("hardhat_mine", PAST_SETTLEMENT)
        self.command("channel kill bob")
        self.chain("evm_revert", snapshot)
        wait_until("the hub has submitted it", lambda: self.chain("eth_getLogs", {
            "fromBlock": "0x0", "topics": [WITHDRAWAL, None, "0x" + bob[2:].zfill(64)]}))
        self.assertEqual(int(self.channel("hub1", "bob")["receivable"]), before - 40 * KLAY)
        self.command("channel start bob")
        self.command("channel withdraw bob hub1 1")
        self.assertEqual(int(self.channel("bob", "hub1")["spendable"]), before - 41 * KLAY)

    def test_a_new_balance_can_be_deposited_before_the_next_block(self):
        self.chain("evm_setAutomine", True)
        for feature, words in (("plasma", "alice"), ("channel", "alice hub2")):
            self.network.wait()
            self.set_balance(feature, "alice", 10**6 * KLAY)
            self.command(f"{feature} deposit {words} 50000")

    def test_a_watchtower_protects_only_while_it_can_pay_for_gas(self):
        self.set_balance("channel", "tower", 0)
        self.command("channel pay alice hub1 1")
        self.wait_for_problems("channel.blocked tower")
        wait_until("hub1 is not protected", lambda: not self.channel("hub1", "alice")["protected"])
        self.set_balance("channel", "tower", 100 * KLAY)
        wait_until("hub1 is protected", lambda: self.channel("hub1", "alice")["protected"])
        self.wait_for_problems()

    def test_an_operator_is_blocked_until_it_can_pay_for_gas(self):
        self.command("plasma deposit alice 3")
        self.set_balance("plasma", "operator", 0)
        with self.network.start("plasma", "pay", "alice", "bob", 3) as payment:
            self.wait_for_problems("plasma.blocked operator")
            self.set_balance("plasma", "operator", 100 * KLAY)
            errors = payment.communicate()[1]
        self.assertEqual(payment.returncode, 0, errors)
        self.wait_for_problems()


class Settlements(Services):
    """Each test closes another channel of a topology whose first `channel up` was interrupted."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        with cls.network.start("channel", "up") as first:
            wait_until("a hub is created", (cls.network.folder / "channel-hub2").exists)
            first.kill()
        cls.network.run("channel", "up")

    def send_without_mining(self, name, path, **body):
        self.chain("evm_setIntervalMining", 0)
        self.post("channel", name, path, **body)
        # Another node may have a transaction in the pool too.
        wait_until("the transaction is pending", lambda: self.has_pending_transaction(name))

    def has_pending_transaction(self, name):
        return bool(self.chain("txpool_contentFrom", self.status("channel", name)["account"])["pending"])

    def settle(self, name, partner):
        self.chain("hardhat_mine", PAST_SETTLEMENT)
        self.mine_by_the_clock()
        wait_until("the channel is settled", lambda: self.channel(name, partner)["state"] == "settled")
        return int(self.channel(name, partner)["net"])

    def test_an_interrupted_up_is_completed(self):
        channel = self.channel("bob", "hub2")
        self.assertEqual((channel["usable"], int(channel["deposit"]), int(channel["partnerDeposit"])), (True, 100 * KLAY, 100 * KLAY))

    def test_kept_transactions_do_not_put_a_close_before_a_deposit(self):
        height, alice = int(self.chain("eth_blockNumber"), 16), self.status("channel", "alice")["account"]
        # Its low tip would let the hub's close overtake alice's later transactions.
        self.chain("hardhat_impersonateAccount", alice)
        self.chain("eth_sendTransaction", {"from": alice, "to": alice, "maxPriorityFeePerGas": hex(GWEI // 2)})
        for line in ("deposit alice hub1 50", "pay alice hub1 140", "close hub1 alice --force --no-wait"):
            self.command(f"channel {line}")
        self.network.run("rollback", height, "--keep-transactions")
        wait_until("the channel is closed again", lambda: self.channel("hub1", "alice")["state"] == "closed")
        self.assertEqual(self.settle("hub1", "alice"), 140 * KLAY)

    def test_mining_the_timeout_at_once_lets_the_partner_respond(self):
        self.command("channel pay bob hub1 10")
        self.send_without_mining("bob", "channels/hub1/close", force=True)
        self.assertEqual(self.settle("hub1", "bob"), 10 * KLAY)

    def test_a_restarted_node_replaces_its_underpriced_transaction(self):
        self.send_without_mining("alice", "channels/hub2/deposit", amount="1 KLAY")
        alice = self.status("channel", "alice")["account"]
        self.command("channel kill alice")
        (deposit,) = self.chain("txpool_contentFrom", alice)["pending"].values()
        # Sent again after the vote, the deposit stays in the pool and can never pay the base fee.
        raw = self.chain("eth_getRawTransactionByHash", deposit["hash"])
        self.chain("hardhat_dropTransaction", deposit["hash"])
        self.mine_by_the_clock()
        self.network.run("vote", "kip71.lowerboundbasefee", 25 * GWEI)
        self.chain("eth_sendRawTransaction", raw)
        self.command("channel start alice")
        self.command("channel close alice hub2 --force --no-wait")
        self.assertEqual(self.settle("alice", "hub2"), 0)


class LowGasLimit(Services):
    def test_the_operator_submits_more_roots_again_than_fit_one_block(self):
        self.command("plasma up")
        self.command("plasma deposit alice 2")
        self.network.run("vote", "block.gaslimit", 5_000_000)
        snapshot = self.chain("evm_snapshot")
        self.command("plasma pay alice bob 2")
        # Each transfer, of a coin that does not exist, makes a block.
        transfer, batch, roots = "0x" + "11" * 8 + "00" * 8 + "22" * 84 + "1b", 55, 1
        for _ in range(4):
            for _ in range(batch):
                self.post("plasma", "operator", "faults", fault="include", transfer=transfer)
            roots += batch
            wait_until("the roots are submitted", lambda: self.status("plasma", "operator")["submitted"] == roots)
        self.chain("evm_revert", snapshot)
        wait_until("the roots are submitted again", lambda: self.status("plasma", "operator")["submitted"] == roots)
        wait_until("bob owns the coin", lambda: int(self.status("plasma", "bob")["owned"]) == 2 * KLAY)


class Volumes(Services):
    @contextlib.contextmanager
    def pod(self, feature, name, volume):
        """Runs a node with its records in the directory `volume`. Yields the codes of its findings once it has started."""
        config = self.network.folder / f"{feature}-{name}/config.json"
        process = self.network.start(feature, "run", "--config", config, "--data-dir", volume, stdout=None)
        codes = set()

        def has_started():
            self.assertIsNone(process.poll())
            try:
                status = self.ask(feature, name, "status")
            except OSError:
                return False
            codes.clear()
            codes.update(finding["code"] for finding in status.get("findings", []))
            return status.get("ready") or "plasma.storeLost" in codes

        try:
            wait_until(f"{name} has started", has_started)
            yield codes
        finally:
            process.kill()
            process.wait()

    def ask(self, feature, name, path):
        port = json.loads((self.network.folder / f"{feature}-{name}/ports.json").read_text("utf-8"))["api"]
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/v1/{path}", timeout=DEADLINE) as response:
            return json.load(response)

    def test_a_channel_node_notices_the_loss_of_its_volume(self):
        for line in ("up --empty", "add alice", "add bob", "kill bob"):
            self.command(f"channel {line}")
        with self.pod("channel", "bob", "channel-first"):
            self.command("channel open alice bob 5")
            wait_until("the channel is usable", lambda: self.channel("alice", "bob")["usable"])
        # Without a payment, the partner cannot reveal the loss.
        with self.pod("channel", "bob", "channel-second") as codes:
            self.assertIn("channel.logLost", codes)

    def test_a_wallet_that_has_only_received_notices_the_loss_of_its_volume(self):
        for line in ("up", "kill bob", "deposit alice 1", "pay alice bob 1"):
            self.command(f"plasma {line}")
        with self.pod("plasma", "bob", "plasma-first") as codes:
            self.assertEqual(codes, set())
            wait_until("bob owns the coin", lambda: int(self.ask("plasma", "bob", "status")["owned"]) == KLAY)
        for volume, is_lost in (("plasma-second", True), ("plasma-second", True), ("plasma-first", False)):
            with self.pod("plasma", "bob", volume) as codes:
                self.assertEqual("plasma.storeLost" in codes, is_lost, volume)


class Rangers(unittest.TestCase):
    def test_a_claim_is_blocked_until_the_ranger_can_pay_for_gas(self):
        with Network(council=4, rangers=1, economy=True, **REAL_TIME) as network:
            account = json.loads((network.folder / "network.json").read_text("utf-8"))["nodes"][-1]["rewardAddress"]
            network.set_balance(account, 0)
            network.run("inject", "double-commit", "--node", "cn4")
            poll_command("the ranger is blocked", lambda: "staking.blocked rn1" in network.health()[1])
            network.set_balance(account, 100 * KLAY)
            wait_until("it has claimed", lambda: len(network.clients[0]("klay_getCouncil", "latest")) == 3)
            poll_command("the network is healthy", lambda: network.health() == ("healthy", set()))
