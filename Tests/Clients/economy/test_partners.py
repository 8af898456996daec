"""Approves and removes service partners with `vote`, and compares their rewards with their use."""

import json
import unittest

from eth_account import Account

from support.constants import KLAY
from support.dashboard import Dashboard
from support.network import Network

EPOCH = 50
ECONOMY = {"economy": {"epochLength": EPOCH}}
SMALL = {"council": 1, "rangers": 0}
# Deploys a contract that counts its calls.
COUNTER = "0x675f546001015f55005f5260086018f3"


class Partners(unittest.TestCase):
    def start(self, **manifest):
        self.network = self.enterContext(Network(**manifest))
        self.node = self.network.nodes["cn1"]
        self.eth = self.node.eth
        self.accounts = self.eth.accounts

    def mined(self, sent):
        receipt = self.node.receipt(sent)
        self.assertEqual(receipt["status"], 1)
        return receipt

    def deploy(self, author):
        return self.mined(self.eth.send_transaction({"from": author, "data": COUNTER}))["contractAddress"]

    def register(self, service, author):
        entry = next(one for one in self.node.ask("council_contracts") if one["name"] == "Contributions")
        contract = self.eth.contract(entry["address"], abi=entry["abi"])
        self.mined(contract.functions.registerService(service, 0).transact({"from": author}))

    def use(self, service, *users):
        """Returns the fees."""
        receipts = [self.mined(self.eth.send_transaction({"from": user, "to": service})) for user in users]
        return sum(receipt["gasUsed"] * receipt["effectiveGasPrice"] for receipt in receipts)

    def end_epoch(self):
        """Returns the budget and the amounts by service, after comparing them with the payees' balances."""
        epoch = self.eth.block_number // EPOCH
        last = (epoch + 1) * EPOCH
        self.node.ask("anvil_mine", hex(last - self.eth.block_number))
        share = self.node.ask("economy_contributions", hex(epoch))["services"]
        checksum = self.node.web3.to_checksum_address
        for payment in share["payments"]:
            before, after = (self.eth.get_balance(checksum(payment["account"]), height) for height in (last - 1, last))
            self.assertEqual(after - before, int(payment["amount"], 16))
        return int(share["pot"], 16), {checksum(one["service"]): int(one["amount"], 16) for one in share["payments"]}

    def refused(self, text, *words):
        process = self.network.start("vote", *words)
        self.assertIn(text, " ".join(process.communicate()[1].split()))
        self.assertNotEqual(process.returncode, 0)

    def test_rewards_follow_use_through_a_rollback_and_a_restart(self):
        self.start(**ECONOMY, rangers=1)
        network, authors, users = self.network, self.accounts[1:4], self.accounts[4:7]
        game, shop, own = map(self.deploy, authors)
        # These calls precede the registration or approval, so neither the chain nor the recount may count them.
        self.use(shop, users[1])
        self.use(own, users[1])
        self.register(game, authors[0])
        self.register(own, authors[2])
        self.use(game, users[0])
        self.assertEqual(network.json("vote", "poc.addpartner", game)["payee"], authors[0])
        network.run("vote", "PoC.AddPartner", f"{shop}/{Account.create().address}")
        self.use(shop, users[0], users[0])
        for user in users[1:]:
            signed = self.node.ask(
                "klay_signTransaction", {"typeInt": 49, "from": user, "to": game, "value": "0x0", "input": "0x00"})
            self.mined(self.node.ask(
                "klay_sendTransactionAsFeePayer", {"senderRawTransaction": signed["raw"], "feePayer": authors[0]}))
        wealth = self.eth.get_balance(authors[2])
        refund = self.use(own, authors[2]) // 2
        before = self.eth.block_number
        self.assertLess(before, EPOCH - 4)

        network.run("vote", "poc.removepartner", shop)
        budget, paid = self.end_epoch()
        self.assertEqual(paid, {game: budget - refund, own: refund})
        # The idle nodes have too few blocks to have flushed their state by themselves.
        network.wait()
        for name in ("cn1", "rn1"):
            payments = network.json("contributions", "--node", name)["groups"][1]["payments"]
            self.assertEqual({one["service"]: int(one["amount"]) for one in payments}, paid)
        self.assertIn(int(self.node.ask("testnet_flushState"), 16), range(EPOCH, self.eth.block_number + 1))
        network.run("rollback", before)
        budget, paid = self.end_epoch()
        self.assertEqual(paid, {game: (budget - refund) * 3 // 4, shop: (budget - refund) // 4, own: refund})
        self.assertGreater(paid[shop], KLAY)
        self.assertLess(self.eth.get_balance(authors[2]), wealth)
        self.assertEqual(network.faults(), [])

        network.run("down")
        payments = network.json("contributions", "--node", "rn1")["groups"][1]["payments"]
        self.assertEqual(
            [(one["service"], one["users"], one["basis"], int(one["amount"])) for one in payments],
            [(game, 3, "partner", paid[game]), (shop, 1, "partner", paid[shop]),
             (own, 1, "feeCap", refund)])
        self.assertRegex(network.run("contributions"), r"(?s)partner: 3/4 of .*partner: 1/4 of .*capped at half")
        network.run("up")
        self.use(shop, users[0])
        budget, paid = self.end_epoch()
        self.assertEqual(paid, {game: 0, shop: budget})

    def test_single_votes_need_a_majority_and_a_recovery_keeps_the_partner(self):
        self.start(**ECONOMY, rangers=1)
        service = self.deploy(self.accounts[1])
        self.register(service, self.accounts[1])
        # Each validator earns the gas for its vote.
        self.node.ask("anvil_mine", "0x4")
        for count, name in enumerate(("cn1", "cn2", "cn3")):
            motions = [(one["Key"], one["Value"], len(one["agreeing"])) for one in self.node.ask("governance_votes")]
            self.assertEqual(motions, [("poc.addpartner", service.lower(), count)] if count else [])
            self.mined(self.network.nodes[name].ask("governance_vote", "poc.addpartner", service))
        self.use(service, self.accounts[2])
        self.node.ask("anvil_mine", hex(EPOCH - 4 - self.eth.block_number))
        self.network.run("inject", "wrong-state-root", "--height", EPOCH, "--wait", "60s")
        self.refused("invalid block", "poc.removepartner", service)
        self.refused("invalid block", "reward.mintingamount", "9")
        self.network.run("recover")
        self.node = self.network.nodes["rn1"]
        self.node.ask("evm_mine")
        share = self.node.ask("economy_contributions", "0x0")["services"]
        self.assertEqual([(one["basis"], one["amount"]) for one in share["payments"]], [("partner", share["pot"])])

    def test_without_fees_only_partners_earn_and_the_dashboard_says_why(self):
        self.start(**ECONOMY, **SMALL, baseFeePerGas=0)
        services = []
        for author in self.accounts[1:3]:
            services.append(self.deploy(author))
            self.register(services[-1], author)
            self.mined(self.eth.send_transaction({"from": author, "to": services[-1], "gasPrice": 0}))
        for _ in range(2):
            self.network.run("vote", "poc.addpartner", services[0])
        budget, paid = self.end_epoch()
        self.assertEqual(paid, {services[0]: budget, services[1]: 0})
        with Dashboard() as page:
            page.open(self.network.url)
            page.go("economy")
            reasons = [row[2] for row in page.rows("#payments") if row[0] == "Services"]
            self.assertRegex("\n".join(reasons), "; partner: 1/1 of .*\n.*; not a partner: capped")
            self.assertEqual([row[2] for row in page.rows("#partners")], ["1"])
            page.expect_clean_console()

    def test_a_refused_vote_names_its_cause(self):
        self.start(**ECONOMY, **SMALL)
        author, other = self.accounts[1:3]
        service = self.deploy(author)
        self.refused("is not a contract", "poc.addpartner", author)
        self.refused("is not a registered service", "poc.addpartner", service)
        self.refused("is not a partner", "poc.removepartner", service)
        self.refused("the address of a contract", "poc.addpartner", "shop")
        self.refused("takes no --height", "poc.addpartner", service, "--height", "+5")
        self.network.run("vote", "poc.addpartner", f"{service}/{author}")
        self.refused("is already a partner", "poc.addpartner", f"{service}/{other}")

    def test_other_chains_have_no_partners(self):
        for manifest, reason in (
            ({"children": True}, "without an economy"),
            (ECONOMY | {"features": {"servicePartners": False}}, "without the servicePartners amendment"),
        ):
            self.start(**manifest, **SMALL)
            # A chain without an economy has the amendment, so that it accepts the genesis of one with an economy.
            genesis = (self.network.folder / "genesis.json").read_text(encoding="utf-8")
            self.assertEqual("servicePartners" in genesis, "amendment" not in reason)
            self.assertNotIn("Partner", json.dumps(self.node.ask("council_contracts")))
            self.refused(reason, "poc.addpartner", self.accounts[0])
