"""Every transaction that a recovery discards is included again, or listed with its reason."""

import json
import re
import unittest
from pathlib import Path

from colluders.forks import PAYEES, ForkCase, balance
from support.client import mined, wait_until
from support.constants import CONTRACT, DEV0, DEV1, KLAY, STRANGER

# The pool takes 1,024 transactions of one sender, and a batch of JSON-RPC has at most 1,000 calls.
BURST = 1_000
# Init code that deploys one or two zero bytes.
TINY_CONTRACT = "0x60016000f3"
LONGER_CONTRACT = "0x60026000f3"


class ReplayCase(ForkCase):
    def pay_in_bulk(self, node, senders, count, payee):
        """Confirms so many payments of 1 peb."""
        rpc, paid = self.nodes[node], balance(self.nodes[node], payee)
        nonces = {sender: int(rpc("eth_getTransactionCount", sender, "latest"), 16) for sender in senders}
        while count > 0:
            for sender in senders:
                size = min(count, BURST)
                fields = {"from": sender, "to": payee, "value": "0x1", "gas": hex(21_000), "maxFeePerGas": hex(10**12)}
                sent = rpc.batch([("eth_sendTransaction", fields | {"nonce": hex(nonces[sender] + n)}) for n in range(size)]) if size else []
                self.assertEqual([result for result in sent if not isinstance(result, str)], [])
                nonces[sender] += size
                count -= size
                paid += size
            wait_until("the payments", lambda paid=paid: balance(rpc, payee) == paid)

    def pass_on(self, node, accounts, hops):
        """Confirms payments that each need the one before. The accounts have 10,000 KLAY each."""
        rpc = self.nodes[node]
        for hop in range(hops):
            sender, payee = accounts[hop % len(accounts)], accounts[(hop + 1) % len(accounts)]
            mined(rpc, rpc.pay(sender, to=payee, value=hex(balance(rpc, sender) - 100 * KLAY), gas=hex(21_000)))

    def counts(self, result):
        return [result[key] for key in ("discardedTransactions", "keptTransactions", "undecidedTransactions", "dropped")]


class Dependencies(ReplayCase):
    def test_a_chain_of_payments_survives_a_busy_preferred_branch(self):
        self.start()
        accounts = self.nodes["cn1"]("eth_accounts")
        self.partition()
        spends = self.double_spend()
        self.pass_on("cn2", accounts[2:5], hops=12)
        expected = [round(balance(self.nodes["cn2"], account) / KLAY) for account in accounts[2:5]]
        for _ in range(12):
            self.send("cn1", ["cn1"], sender=DEV1)
        self.heal()
        result = self.network.json("recover", "--prefer", "cn1")
        self.assertEqual(self.counts(result), [13, 12, 0, [spends[1]]])
        self.assertEqual(list(result["reasons"]), [spends[1]])
        for name, rpc in self.nodes.items():
            self.assertEqual([round(balance(rpc, account) / KLAY) for account in accounts[2:5]], expected, name)
        self.assertEqual(self.counts(self.network.json("recover")), self.counts(result))

    def test_what_needs_the_loser_of_a_double_spend_is_listed(self):
        self.start()
        rich = self.nodes["cn1"]("eth_accounts")[3]
        self.partition()
        self.send("cn1", ["cn1"], sender=DEV1, nonce="0x0")
        self.send("cn1", ["cn1"], nonce="0x0")
        gift = self.send("cn2", ["cn2"], nonce="0x0", to=rich, value=hex(9_000 * KLAY))
        spent = self.send("cn2", ["cn2"], sender=rich, value=hex(15_000 * KLAY))
        creation = self.nodes["cn2"]("eth_sendTransaction", {"from": DEV1, "data": TINY_CONTRACT})
        contract = mined(self.nodes["cn2"], creation)["contractAddress"]
        deposit = self.send("cn2", ["cn2"], to=contract, value=hex(KLAY))
        self.send("cn2", ["cn2"], sender=DEV1, to=CONTRACT)
        self.heal()
        result = self.network.json("recover", "--prefer", "cn1")
        self.assertEqual(self.counts(result), [5, 1, 0, [gift, spent, creation, deposit]])
        self.assertEqual([balance(self.nodes["rn1"], account) for account in (contract, CONTRACT)], [0, 1])

    def test_a_payment_is_not_replayed_into_another_contract_and_stays_dropped(self):
        self.start()
        self.send("cn1", self.nodes, sender=DEV1)
        self.partition()
        creations = [self.nodes[name]("eth_sendTransaction", {"from": DEV0, "data": code}) for name, code in (("cn1", TINY_CONTRACT), ("cn2", LONGER_CONTRACT))]
        [contract] = {mined(self.nodes[name], sent)["contractAddress"] for name, sent in zip(("cn1", "cn2"), creations, strict=True)}
        deposit = self.send("cn2", ["cn2"], sender=DEV1, to=contract, value=hex(KLAY))
        payment = self.send("cn2", ["cn2"], sender=DEV1, to=PAYEES[0])
        self.heal()
        self.assertEqual(self.counts(self.network.json("recover", "--prefer", "cn1")), [3, 0, 0, [creations[1], deposit, payment]])
        # It takes the nonce of the deposit, so the dropped payment would be valid again.
        self.send("cn1", self.nodes, sender=DEV1, to=PAYEES[0])
        self.assertEqual(self.counts(self.network.json("rollback", 1, "--keep-transactions")), [2, 2, 0, []])
        self.assertEqual([balance(self.nodes["rn1"], account) for account in (contract, PAYEES[0])], [0, 1])


class LoneHolders(ReplayCase):
    """The twin is gone after `heal`, so only a ranger has the second branch."""

    def fork_alone(self):
        self.start(council=1)
        self.partition([["rn1"], ["rn2"]], ["cn1"])
        self.send("rn1", ["rn1"], to=PAYEES[0])
        self.pass_on("rn2", self.nodes["cn1"]("eth_accounts")[2:5], hops=4)
        self.send("rn2", ["rn2"], sender=DEV1, to=PAYEES[1])
        self.heal(["rn1", "rn2"])

    def test_the_validator_fetches_the_batches_of_a_ranger(self):
        self.fork_alone()
        self.assertEqual(self.counts(self.network.json("recover", "--keep-validators")), [6, 6, 0, []])
        self.assertEqual([balance(self.nodes["cn1"], payee) for payee in PAYEES], [1, 1])

    def test_a_stopped_ranger_leaves_the_result_open(self):
        self.fork_alone()
        self.network.run("stop", "rn2")
        self.assertEqual(self.counts(self.network.json("recover", "--keep-validators", code=2)), [1, 1, 0, []])
        self.network.run("start", "rn2")
        self.assertEqual(self.counts(self.network.json("recover")), [6, 6, 0, []])


class FollowedBlocks(ReplayCase):
    def test_a_halted_ranger_queues_the_payments_after_a_run_of_blocks(self):
        self.start(council=1, rangers=1)
        self.network.run("inject", "hidden-mint", "--wait", "60s")
        self.nodes["cn1"]("anvil_mine", 100)
        sent = self.send("cn1", ["cn1"])
        head = self.nodes["cn1"].head("number")
        wait_until("the followed blocks", lambda: int(self.nodes["rn1"]("ranger_status")["followedHeight"], 16) == head)
        self.network.run("recover", "--keep-validators")
        self.assertEqual(self.nodes["rn1"]("council_replayedTransactions", "0x0", True)["transactions"], [{"hash": sent, "status": "included"}])


class ManualMining(ReplayCase):
    def test_the_queue_survives_a_snapshot_and_a_restart_and_is_pending_until_a_block_is_mined(self):
        self.start(council=1, rangers=1)
        rpc = self.nodes["cn1"]
        rpc("evm_setAutomine", False)
        rpc("evm_mine")
        sent = []
        for _ in range(3):
            sent.append(rpc.pay())
            rpc("evm_mine")
        self.assertEqual(self.counts(self.network.json("rollback", 1, "--keep-transactions")), [3, 3, 3, []])
        self.network.run("snapshot", "save", "midway")
        self.network.run("snapshot", "restore", "midway")
        for name in self.nodes:
            self.network.run("kill", name)
        self.network.run("up")
        wait_until("the pending nonce", lambda: rpc("eth_getTransactionCount", DEV0, "pending") == "0x3")
        rpc("evm_mine")
        self.assertEqual(rpc("eth_getBlockByNumber", "0x2", False)["transactions"], sent)
        self.assertEqual(balance(rpc, STRANGER), 3)


class LargeQueues(ReplayCase):
    """Two branches with far more transactions than any pool, batch or message takes."""

    COUNT = 100_000
    HOPS = 20

    def fork_under_load(self, count, preferred):
        """Returns the number of discarded transactions, and the two halves of the double spend."""
        self.start(blockTime="200ms")
        accounts = self.nodes["cn1"]("eth_accounts")
        self.partition()
        spends = self.double_spend()
        self.paid = [100, count] if preferred else [count // 2] * 2
        self.payees = ["0x" + "e1" * 20, "0x" + "e2" * 20]
        self.pay_in_bulk("cn1", accounts[1:4], self.paid[0], self.payees[0])
        self.pay_in_bulk("cn2", accounts[4:7], self.paid[1] // 2, self.payees[1])
        self.pass_on("cn2", accounts[4:10], self.HOPS)
        self.pay_in_bulk("cn2", accounts[4:7], self.paid[1] - self.paid[1] // 2, self.payees[1])
        self.heal()
        return count + self.HOPS + (1 if preferred else 2), spends

    def check(self, result, discarded, spends):
        self.assertEqual(self.counts(result)[:3], [discarded, discarded - 1, 0])
        self.assertIn(result["dropped"], [[spend] for spend in spends])
        self.network.wait()
        for name, rpc in self.nodes.items():
            self.assertEqual([balance(rpc, payee) for payee in self.payees], self.paid, name)

    def await_replay_of(self, name):
        """Returns when the node is in the middle of its queue."""
        def has_begun():
            status = self.nodes[name].answer("council_replayStatus").get("result", {"undecided": "0x0"})
            return 0 < int(status["undecided"], 16) < int(status["discarded"], 16) * 0.9

        wait_until("the replay", has_begun, pause=0.2)

    def test_plain_recovery_with_a_killed_command(self):
        discarded, spends = self.fork_under_load(self.COUNT, preferred=None)
        command = self.network.start("recover", "--keep-validators")
        self.await_replay_of("cn2")
        command.kill()
        command.communicate()
        self.check(self.network.json("recover"), discarded, spends)

    def prefer_with_killed_nodes(self, count):
        """Returns the peak of resident KiB of a validator that replays the whole queue."""
        discarded, spends = self.fork_under_load(count, preferred="cn1")
        # A new process has none of the memory that the load has taken.
        self.network.run("restart", "cn2")
        process = Path("/proc", (self.network.folder / "cn2" / "pid").read_text(encoding="utf-8").split()[0])
        command = self.network.start("recover", "--keep-validators", "--prefer", "cn1", "--json")
        self.await_replay_of("rn2")
        # The first coordinates the recovery.
        for name in "cn1", "rn2":
            self.network.run("kill", name)
            self.network.run("start", name)
        output, errors = command.communicate()
        self.assertEqual(command.returncode, 0, errors)
        self.check(json.loads(output), discarded, spends)
        peak = int(re.search(r"VmHWM:\s*(\d+)", (process / "status").read_text(encoding="utf-8"))[1])
        self.network.run("down")
        print(f"{count} transactions: {peak} KiB", flush=True)
        return peak

    @unittest.skipUnless(Path("/proc/self/status").exists(), "needs Linux")
    def test_preferred_branch_with_killed_nodes_in_bounded_memory(self):
        # Caches of a fixed size are still filling below the smaller count.
        large, small = (self.prefer_with_killed_nodes(count) for count in (self.COUNT, self.COUNT // 2))
        self.assertLess(large, small * 1.25)
