"""Tests `firetower bridge` on networks of its own: transfers, refunds, bad input, restarts, rollbacks and a frozen child."""

import signal

from eth_account import Account

from bridge.odd_token import ODD_TOKEN
from support.bridge_case import COLLECTIBLE, IN_FLIGHT, NOT_SENT, PROXY, REFUNDED, TOKEN, UNIT, USAGE, Networks
from support.client import poll_command
from support.paths import CONTRACTS
from support.vyper_contracts import compiled

NOT_A_TOKEN = "@external\ndef nothing():\n    pass\n"

# Two blueprints of wrapped tokens, and the contract that creates the bridge.
CONTRACTS_PER_CHAIN = 3


class Transfers(Networks):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.child = cls.add_child()
        cls.address = cls.bridge("deploy")["address"]

    def test_an_erc20_token_goes_to_the_child_and_back(self):
        token = self.token()
        sent = self.bridge("send", token.address, "12.5", "--to", "child", "--recipient", self.friend)
        wrapped = sent["destinationToken"]
        self.assertEqual((sent["state"], sent["amount"]), ("delivered", "12500000"))
        self.assertEqual(self.balance(self.child, wrapped, self.friend), 12_500_000)
        self.bridge("send", wrapped, "2", "--to", "parent", "--account", 1)
        # The original's address stands for the wrapped token.
        self.assertIn("0.5 GOLD", self.firetower("bridge", "send", token.address, "0.5", "--to", "parent", "--account", 1)[0])
        self.assertEqual(self.balance(self.parent, token.address, self.friend), 2_500_000)
        listing = self.listing(token)
        self.assertEqual((listing["wrappedToken"], listing["locked"]), (wrapped, "10000000"))
        self.assertRegex(self.firetower("bridge", "status")[0], rf"{token.address} +{wrapped} +10 GOLD")

    def test_a_token_of_the_child_goes_to_the_parent(self):
        # Account 0's contracts would have the same addresses as its tokens on the parent chain.
        self.owner = self.friend
        self.child.wait("account 1 has KLAY", lambda: self.child.eth.get_balance(self.friend))
        token = self.token(self.child)
        sent = self.bridge("send", token.address, "1,000", "--to", "parent", "--account", 1)
        self.assertEqual(self.balance(self.parent, sent["destinationToken"]), 1000 * UNIT)
        self.assertEqual(self.listing(token, "child")["locked"], str(1000 * UNIT))

    def test_a_token_whose_fallback_writes_costs_ordinary_gas(self):
        # Like a wrapped coin, it takes every call that it does not know for a deposit.
        source = TOKEN + "\n\ndeposits: uint256\n\n@external\n@payable\ndef __default__():\n    self.deposits += 1\n"
        token = self.deploy(self.parent, source, "Wrapped KLAY", "WKLAY", 6, 1000 * UNIT)
        self.transact(self.parent, token.functions.approve(self.address, UNIT))
        abi = compiled((CONTRACTS / "TokenBridge.vy").read_text(encoding="utf-8"))["abi"]
        request = self.parent.eth.contract(self.address, abi=abi).functions.requestERC20Transfer(
            token.address, self.owner, UNIT, 0, b"")
        receipt = self.parent.receipt(request.transact({"from": self.owner, "gas": 2**24}))
        self.assertEqual(receipt["status"], 1)
        self.assertLess(receipt["gasUsed"], 600_000)
        self.settled()

    def test_an_allowance_is_used_or_raised(self):
        token = self.token()
        self.transact(self.parent, token.functions.approve(self.address, 3 * UNIT))
        self.assertNotIn("Approved", self.firetower("bridge", "send", token.address, 2, "--to", "child")[0])
        self.assertIn("Approved", self.firetower("bridge", "send", token.address, 2, "--to", "child")[0])
        self.assertEqual(token.functions.allowance(self.owner, self.address).call(), 0)

    def test_concurrent_transfers_of_one_account_all_arrive(self):
        token = self.token()
        for sending in [self.start("bridge", "send", token.address, amount, "--to", "child") for amount in (4, 3, 2)]:
            self.finish(sending)
        self.assertEqual(self.listing(token)["locked"], str(9 * UNIT))

    def test_an_erc721_token_goes_and_returns_or_is_refunded(self):
        art = self.deploy(self.parent, COLLECTIBLE, "Art", "ART")
        self.transact(self.parent, art.functions.mint(self.owner, 7, "seven"))
        self.refused("pass --id", "send", art.address, 1, "--to", "child")
        self.refused("no token with that id", "send", art.address, "--id", 8, "--to", "child")
        self.refused(f"its owner is {self.owner}", "send", art.address, "--id", 7, "--to", "child", "--account", 1)
        refund = self.bridge("send", art.address, "--id", 7, "--to", "child", "--recipient", PROXY, code=REFUNDED)
        self.assertEqual((refund["state"], art.functions.ownerOf(7).call()), ("refunded", self.owner))
        wrapped = self.bridge("send", art.address, "--id", 7, "--to", "child")["destinationToken"]
        self.assertEqual(self.listing(art)["lockedIds"], ["7"])
        self.bridge("send", wrapped, "--id", 7, "--to", "parent", "--recipient", self.friend)
        self.assertEqual((self.listing(art)["lockedIds"], art.functions.ownerOf(7).call()), ([], self.friend))

    def test_a_token_with_a_fee_reports_what_arrives_and_why_it_is_refunded(self):
        odd = self.deploy(self.parent, ODD_TOKEN)
        sent = self.bridge("send", odd.address, 100, "--to", "child")
        self.assertEqual((sent["amount"], self.balance(self.child, sent["destinationToken"])), ("90", 90))
        self.transact(self.parent, odd.functions.shut(True))
        _, errors = self.firetower("bridge", "send", sent["destinationToken"], 40, "--to", "parent", code=REFUNDED)
        self.assertRegex(errors, "closed on Sundays.*refunded 40 ")
        self.assertEqual(self.balance(self.child, sent["destinationToken"]), 90)

    def test_a_refund_that_the_token_refuses_stays_listed_until_it_is_paid(self):
        # This token moves only in transactions of its owner or its deployer, and so not in the relayer's.
        source = COLLECTIBLE.replace(
            "    self._move(msg.sender, sender, receiver, id)\n",
            "    assert sender == tx.origin or tx.origin == bridge\n    self._move(msg.sender, sender, receiver, id)\n", 1)
        art = self.deploy(self.parent, source, "Art", "ART")
        self.transact(self.parent, art.functions.mint(self.owner, 1, ""))
        sent = self.bridge("send", art.address, "--id", 1, "--to", "child", "--recipient", PROXY, code=REFUNDED)
        self.assertEqual([sent["state"], *(one["state"] for one in self.bridge("status")["transfers"])], 2 * ["refundFailed"])
        abi = compiled((CONTRACTS / "TokenBridge.vy").read_text(encoding="utf-8"))["abi"]
        self.transact(self.parent, self.parent.eth.contract(self.address, abi=abi).functions.giveBack(sent["message"]))
        self.assertEqual((self.bridge("status")["transfers"], art.functions.ownerOf(1).call()), ([], self.owner))

    def test_an_account_without_klay_can_only_send_from_the_child(self):
        token, user, key = self.token(), Account.create(), self.directory / "user.key"
        key.touch(0o600)
        key.write_text(user.key.to_0x_hex())
        self.bridge("send", token.address, 5, "--to", "child", "--recipient", user.address)
        self.bridge("send", token.address, 5, "--to", "parent", "--key", key)
        order = ("send", token.address, 5, "--to", "child", "--key", key)
        self.refused(f"fund {user.address}", *order)
        self.firetower("fund", user.address, "0.000000001")
        self.refused(f"fund {user.address}", *order)
        self.firetower("fund", user.address, 1)
        self.assertEqual(self.bridge(*order)["sender"], user.address)

    def test_bad_input_sends_nothing(self):
        token, other = self.token().address, self.deploy(self.parent, NOT_A_TOKEN).address
        for words, code, arguments in [
            ("has 1,000 GOLD, and the transfer needs 1,000.5 GOLD", NOT_SENT, [token, "1000.5"]),
            ("needs 1,000,000,001 base units", NOT_SENT, [token, "1000.000001"]),
            ("insufficient balance", NOT_SENT, [token, "9" * 90]),
            ("6 decimals, found 7", NOT_SENT, [token, "0.0000001"]),
            ("no contract at that address", NOT_SENT, [self.friend, 1]),
            ("no balanceOf", NOT_SENT, [other, 1]),
            ("not an ERC-721 token", NOT_SENT, [token, "--id", 1]),
            ("cannot send to", NOT_SENT, [token, 1, "--recipient", self.address]),
            ("cannot send to", NOT_SENT, [token, 1, "--recipient", "0x" + "00" * 20]),
            ("no child chain named other", NOT_SENT, [token, 1, "--child", "other"]),
            ("missing.key", NOT_SENT, [token, 1, "--key", "missing.key"]),
            *(("positive amount", USAGE, [token, amount]) for amount in ("0", "0.0", "1,5", "1e3", "", ".", "1.", "1.2.3")),
            ("found neither", USAGE, [token]),
            ("found both", USAGE, [token, 1, "--id", 1]),
            ("expected an address", USAGE, ["GOLD", 1]),
        ]:
            with self.subTest(arguments):
                self.refused(words, "send", *arguments, "--to", "child", code=code)
        self.refused("--recipient", "send", token, 1, "--to", self.friend, code=USAGE)
        self.refused("pass --to child", "send", token, 1, "--to", "parent")

    def test_a_transfer_survives_a_killed_relayer(self):
        token = self.token()
        wrapped = self.bridge("send", token.address, 10, "--to", "child")["destinationToken"]
        poll_command("earlier messages have arrived", lambda: not self.bridge("status")["parent"]["incomingMessages"])
        # The relayer must not deliver this transfer before it is killed.
        self.firetower("pause", "rn1", "--child", "game")
        sending = self.start("bridge", "send", wrapped, 3, "--to", "parent")
        self.assertIn("Sent 3 GOLD", sending.stdout.readline())
        self.firetower("kill", "rn1", "--child", "game")
        late = self.bridge("send", token.address, 1, "--to", "child", "--timeout", "1s", code=IN_FLIGHT)
        self.assertEqual(late["state"], "inFlight")
        self.assertIn("start rn1", late["problem"])
        status = self.bridge("status")
        self.assertEqual([(one["to"], one["state"]) for one in status["transfers"]], [("child", "inFlight"), ("parent", "inFlight")])
        self.assertEqual([status[side]["incomingMessages"] for side in ("parent", "child")], [1, 1])
        interrupted = self.start("bridge", "send", wrapped, 2, "--to", "parent")
        interrupted.stdout.readline()
        interrupted.send_signal(signal.SIGINT)
        self.assertIn("do not send it again", self.finish(interrupted, IN_FLIGHT)[1])
        self.firetower("start", "rn1", "--child", "game")
        self.finish(sending)
        self.settled()
        self.assertEqual((self.balance(self.parent, token.address), self.balance(self.child, wrapped)), (994 * UNIT, 6 * UNIT))

    def test_a_transfer_survives_down_and_up(self):
        token = self.token()
        wrapped = self.bridge("send", token.address, 10, "--to", "child")["destinationToken"]
        self.bridge("send", wrapped, 4, "--to", "parent", "--timeout", "0", code=IN_FLIGHT)
        self.firetower("down")
        self.assertIn("parent chain is not running", self.firetower("bridge", "status", code=NOT_SENT)[1])
        self.firetower("up")
        self.firetower("down", "--child", "game")
        self.refused("up --child game", "send", token.address, 1, "--to", "child")
        self.firetower("up", "--child", "game")
        self.settled()
        self.bridge("send", wrapped, 1, "--to", "parent")
        self.assertEqual((self.balance(self.parent, token.address), self.balance(self.child, wrapped)), (995 * UNIT, 5 * UNIT))


class Deployment(Networks):
    def test_it_is_resumable_and_each_child_has_its_own_bridge(self):
        self.refused("no child chain", "deploy")
        child, token = self.add_child(), self.token()
        order = ("send", token.address, 1, "--to", "child")
        self.assertEqual(self.bridge("status")["state"], "notDeployed")
        self.refused("no bridge on the parent chain", *order)
        self.refused("cannot pay for gas", "deploy", "--account", 50)

        # Without the child's validator, the deployment cannot finish before it is killed.
        ranger = self.node("children/game", 1)
        ranger.wait("account 0 has KLAY", lambda: ranger.eth.get_balance(self.owner))
        self.firetower("stop", "cn1", "--child", "game")
        sent = ranger.eth.get_transaction_count(self.owner) + CONTRACTS_PER_CHAIN
        deploying = self.start("bridge", "deploy")
        self.addCleanup(deploying.kill)
        ranger.wait("all deployments are pending", lambda: ranger.eth.get_transaction_count(self.owner, "pending") == sent)
        poll_command("the parent has the bridge", lambda: self.bridge("status")["state"] == "incomplete")
        deploying.kill()
        deploying.communicate()
        self.refused("no bridge on the child chain", *order)
        self.firetower("start", "cn1", "--child", "game")
        child.wait("the killed command's transactions", lambda: child.eth.get_transaction_count(self.owner) == sent)
        nonces = [node.eth.get_transaction_count(self.owner) for node in (self.parent, child)]
        first = self.bridge("deploy")
        self.assertEqual((first["state"], first["parent"]["created"], first["child"]["rpcUrl"]), ("open", False, child.url))
        self.assertEqual([node.eth.get_transaction_count(self.owner) for node in (self.parent, child)], nonces)

        shop = self.add_child("shop")
        self.refused("several child chains (game, shop)", *order)
        shop.wait("account 1 has KLAY", lambda: shop.eth.get_balance(self.friend))
        self.firetower("stop", "rn1", "--child", "shop")
        waiting = ("bridge", "deploy", "--child", "shop", "--account", 1, "--timeout", "1s")
        self.assertIn("start rn1", self.firetower(*waiting, code=IN_FLIGHT)[1])
        self.refused("not open yet", *order, "--child", "shop")
        self.firetower("start", "rn1", "--child", "shop")
        self.assertNotEqual(self.bridge("deploy", "--child", "shop")["address"], first["address"])
        self.bridge(*order, "--child", "shop")

        # Its only validator signs a bad block, so the parent freezes the chain.
        self.firetower("inject", "hidden-mint", "--level", "S", "--child", "shop")
        poll_command("the child is frozen", lambda: "frozen" in (self.bridge("status", "--child", "shop")["problem"] or ""))
        self.refused("frozen", *order, "--child", "shop")
        self.refused("frozen", "deploy", "--child", "shop")


class ConcurrentDeployment(Networks):
    def test_one_block_deploys_all_and_a_failed_deployment_is_sent_again(self):
        child = self.add_child()
        child.wait("account 0 has KLAY", lambda: child.eth.get_balance(self.owner))
        self.parent.ask("anvil_setCode", PROXY, child.ask("eth_getCode", PROXY, "latest"))
        self.parent.ask("evm_mine")
        self.parent.ask("evm_setIntervalMining", 0)
        chains = (self.parent, child)
        goals = [node.eth.get_transaction_count(self.owner) + CONTRACTS_PER_CHAIN for node in chains]
        deploying = self.start("bridge", "deploy")
        self.addCleanup(deploying.kill)
        poll_command("both chains have all deployments, without a block on the parent",
                     lambda: [node.eth.get_transaction_count(self.owner, "pending") for node in chains] == goals)

        # Another transaction takes the nonce of the first blueprint, so the bridge that needs it reverts.
        nonce, fee = goals[0] - CONTRACTS_PER_CHAIN, 10**13
        self.parent.eth.send_transaction({
            "from": self.owner, "to": self.friend, "nonce": nonce, "gas": 21_000, "maxFeePerGas": fee, "maxPriorityFeePerGas": fee})
        self.parent.ask("evm_mine")
        self.assertEqual(self.parent.eth.get_transaction_count(self.owner), goals[0])
        self.parent.ask("evm_setIntervalMining", 250)
        self.finish(deploying)
        self.assertEqual(self.bridge("status")["state"], "open")
        self.assertEqual([node.eth.get_transaction_count(self.owner) for node in chains], [goals[0] + 2, goals[1]])


class InvalidBlocks(Networks):
    def test_status_reports_an_invalid_block_on_the_parent(self):
        self.add_child()
        self.bridge("deploy")
        self.assertIsNone(self.bridge("status")["problem"])
        self.firetower("inject", "wrong-state-root", "--wait", "30s")
        self.assertIn("invalid block", self.bridge("status")["problem"])


class Rollbacks(Networks):
    def setUp(self):
        self.child = self.add_child()
        self.addCleanup(self.firetower, "reset", "--force", "--child", "game")
        self.order = ("send", self.token().address, 1, "--to", "child")

    def test_evm_revert_takes_back_tokens_on_both_chains(self):
        self.bridge("deploy")
        snapshot = self.parent.ask("evm_snapshot")
        wrapped = self.bridge(*self.order)["destinationToken"]
        self.assertTrue(self.parent.ask("evm_revert", snapshot))
        self.assertEqual((self.child.eth.get_code(wrapped), self.balance(self.parent, self.order[1])), (b"", 1000 * UNIT))
        self.assertEqual(self.bridge(*self.order)["state"], "delivered")
        self.assertEqual(self.balance(self.child, wrapped), UNIT)

    def test_a_bridge_that_evm_revert_has_removed_can_be_deployed_again(self):
        snapshot = self.parent.ask("evm_snapshot")
        self.bridge("deploy")
        self.assertTrue(self.parent.ask("evm_revert", snapshot))
        self.refused("bridge deploy", *self.order)
        self.bridge("deploy")
        self.assertEqual(self.bridge(*self.order)["state"], "delivered")

    def test_a_new_child_of_the_same_name_has_no_bridge(self):
        self.bridge("deploy")
        self.firetower("reset", "--child", "game")
        self.add_child()
        self.refused("no bridge", *self.order)
        self.bridge("deploy")
        self.bridge(*self.order)

    def test_nothing_is_sent_after_restoring_a_snapshot_without_the_bridge(self):
        self.firetower("snapshot", "save", "early")
        self.bridge("deploy")
        self.firetower("snapshot", "restore", "early")
        self.assertEqual(self.bridge("status")["state"], "notDeployed")
        self.refused("no bridge", *self.order)
