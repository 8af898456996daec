"""Tests the verdicts on faults that the chain survives: repeated ones, silence, censorship and invented overrides."""

import json
import unittest

from support.client import wait_until
from support.constants import DEV0
from support.fault_files import OSAKA_FAULTS
from support.network import Network

THIEF = "0x000000000000000000000000000000000000bad0"


class Case(unittest.TestCase):
    def start(self, **manifest):
        self.network = self.enterContext(Network(rangers=1, **manifest))
        self.connect()

    def connect(self):
        self.cn1, *_, self.ranger = self.network.clients

    def restart(self):
        self.network.run("down")
        self.network.run("up")
        self.connect()

    def inject(self, *words, wait="60s", code=0):
        return self.network.json("inject", *words, "--wait", wait, code=code)

    def mine(self, count):
        for _ in range(count):
            self.cn1("evm_mine")

    def notices(self):
        checks = self.network.json("status")[0]["health"]["findings"]
        return sorted((one["subject"], one["code"]) for one in checks if one["code"].startswith("validator."))

    def repeat_double_commit(self, proofs):
        self.network.run("inject", "double-commit", "--node", "cn2", "--repeat")
        for _ in range(proofs):
            self.mine(2)
            if int(self.ranger("ranger_status")["faults"], 16) >= proofs:
                break
        self.network.run("inject", "--cancel")
        self.mine(2)
        self.network.run("faults", "--expect", "double-commit")
        self.assertGreaterEqual(int(self.ranger("ranger_status")["droppedFaults"], 16), proofs - 256)


class Evidence(Case):
    def test_repetitions_make_room_and_positions_stay(self):
        self.start(validators=2)
        self.assertEqual(self.notices(), [])
        self.repeat_double_commit(300)
        position = self.ranger("ranger_status")["faults"]
        new = self.inject("overspend", "--level", "proposal", "--node", "cn2", "--require", "ranger")
        self.assertEqual(self.network.exit_code("faults", "--expect", "double-commit"), 1)
        before = [(one["position"], one["id"]) for one in self.ranger("ranger_getFaults")]
        self.mine(70)
        self.restart()
        self.assertEqual([(one["position"], one["id"]) for one in self.ranger("ranger_getFaults")], before)
        self.assertEqual((len(before), before[0][0]), (256, "0x0"))
        self.assertEqual([one["rule"] for one in self.ranger("ranger_getFaults", position)], ["balance"])
        self.assertEqual(self.network.json("explain", new["height"])["rounds"][0]["rejections"][0]["nodes"], ["cn1"])
        self.assertEqual(self.notices(), [("cn2", "validator.convicted")])
        self.assertEqual({node["condition"] for node in self.network.json("status", "--check")}, {"running"})
        self.network.run("rollback", 1)
        self.assertEqual(self.notices(), [])

    def test_conflicting_votes_do_not_hide_an_invalid_block_of_their_height(self):
        self.start()
        self.network.run("inject", "double-commit", "--node", "cn2", "--repeat")
        proof = self.inject("overspend", "--level", "proposal", "--node", "cn2")["proofs"][0]["id"]
        self.assertIn(proof[:10], [line[:10] for line in self.network.run("faults").splitlines()])
        causes = [one["fault"] for one in self.network.json("inject", "--status") if proof in one["proofs"]]
        self.assertEqual(causes, ["overspend"])

    def test_a_large_proof_is_fetched_also_through_another_node(self):
        self.start(validators=2)
        proof = self.inject("oversized-block")["proofs"][0]
        self.network.run("faults", "save", proof["id"], "large.proof", "--rpc-url", self.network.url)
        self.assertGreater((self.network.directory / "large.proof").stat().st_size, 8 << 20)
        self.network.run("verify-fault", "large.proof", "--genesis", self.network.folder / "genesis.json")
        self.assertEqual(self.network.json("inject", "--status")[0]["name"], "oversized-block")
        data = self.ranger("ranger_getFault", proof["id"])["proof"]
        self.assertEqual(self.cn1("ranger_submitFault", data)["id"], proof["id"])


class Observations(Case):
    def test_silence_is_a_notice_while_it_lasts(self):
        self.start()
        self.mine(12)
        self.assertEqual(self.notices(), [])
        self.network.run("inject", "silent-validator", "--node", "cn2", "--repeat")
        self.mine(14)
        wait_until("the notice", lambda: self.notices() == [("cn2", "validator.silent")])
        self.assertEqual(self.network.exit_code("status", "--check"), 0)
        self.network.run("inject", "--cancel")
        self.mine(5)
        wait_until("its end", lambda: self.notices() == [])

    def test_only_the_censor_is_reported(self):
        self.start(blockTime="600ms")
        answer = self.inject("censorship", "--node", "cn3")
        self.assertEqual((answer["verdict"], answer["culprits"], answer["convicted"]), ("observed", ["cn3"], []))
        self.assertEqual(self.notices(), [("cn3", "validator.censoring")])
        self.network.run("faults", "--expect", "none")

    def test_an_unrequested_override_fails_the_checks_until_a_rollback(self):
        def checks():
            return [self.network.exit_code("status", "--check"), self.network.exit_code("faults", "--expect", "none")]

        def after_a_block():
            self.mine(1)
            self.network.wait()
            return checks(), int(self.cn1("eth_getBalance", THIEF, "latest"), 16)

        self.start()
        self.cn1("anvil_setBalance", DEV0, hex(10**24))
        self.mine(1)
        self.network.wait()
        self.assertEqual((checks(), self.network.exit_code("faults", "--expect", "invented-override")), ([0, 0], 1))
        self.network.run("stop", "rn1")
        self.network.run("inject", "invented-override", "--node", "cn2")
        self.mine(8)
        self.assertEqual(self.cn1("eth_getBalance", THIEF, "latest"), hex(1000 * 10**18))
        self.cn1("anvil_mine", hex(1000))
        self.restart()
        wait_until("the ranger hears of it", lambda: self.notices() == [("cn2", "validator.overriding")])
        self.assertEqual(checks(), [1, 1])
        self.network.run("faults", "--expect", "invented-override")
        self.network.run("rollback", 0, "--keep-transactions")
        self.assertEqual(after_a_block(), ([0, 0], 0))
        height = self.inject("invented-override", "--node", "cn2")["height"]
        self.cn1("anvil_rollback", self.cn1.head("number") - height + 1)
        self.assertEqual(after_a_block(), ([0, 0], 0))
        self.inject("invented-override", "--node", "cn2")
        self.network.run("remove", "cn2")
        self.assertEqual(after_a_block(), ([1, 1], 1000 * 10**18))

    def test_censorship_survives_a_restart_and_ends_when_it_is_cancelled(self):
        self.start(validators=2, blockTime="200ms")
        self.assertEqual(self.inject("censorship", "--account", DEV0, wait="1ms", code=2)["verdict"], "armed")
        self.restart()
        sent = self.cn1.pay()
        wait_until("both reports", lambda: all(one["observed"] for one in self.ranger("ranger_conduct")))
        self.assertEqual({one["observed"][0]["transaction"] for one in self.ranger("ranger_conduct")}, {sent})
        self.assertEqual(self.network.health(), ("degraded", {"validator.censoring cn1", "validator.censoring cn2"}))
        self.assertIsNone(self.cn1("eth_getTransactionReceipt", sent))
        self.assertEqual(self.network.json("inject", "--cancel")["cancelled"], 1)
        wait_until("the receipt", lambda: self.cn1("eth_getTransactionReceipt", sent))
        self.network.wait()
        self.assertEqual(self.network.health(), ("healthy", set()))
        # Without a transaction, the omissions above are all that the ranger has.
        self.assertNotEqual(self.inject("censorship", "--account", DEV0, wait="1s", code=2)["verdict"], "observed")


class EveryFault(Case):
    """All on one network, behind a thousand repetitions."""

    def result(self, *words, wait):
        process = self.network.start("inject", *words, "--wait", wait, "--json")
        output, errors = process.communicate()
        self.assertIn(process.returncode, (0, 1, 2), errors)
        answer = json.loads(output)
        print(*words, answer["verdict"], process.returncode, answer["didNotHappen"] or "", flush=True)
        self.network.run("inject", "--cancel")
        if self.ranger("council_status")["stopped"]:
            self.network.run("recover", "--keep-validators")
        self.assertEqual((answer["wrongAccusations"], answer["unreadProofs"], answer["unmatchedRules"]), ([], [], []))
        if answer["attempts"] == 1:
            self.assertLessEqual(set(answer["convicted"]), set(answer["culprits"]))
        return answer

    def test_each_ends_in_a_true_verdict(self):
        self.start()
        self.cn1.pay()
        self.repeat_double_commit(1000)
        for fault in self.network.json("inject", "--list"):
            for level in fault["levels"]:
                with self.subTest(fault["name"], level=level):
                    culprit = "rn1" if fault["name"] == "lying-ranger" else "cn2"
                    answer = self.result(fault["name"], "--level", level, "--node", culprit, wait="60s")
                    self.assertTrue(answer["asExpected"], answer)
                if culprit == "rn1":
                    # This lifts the ban.
                    self.restart()
        self.assertIn("oversized-block", OSAKA_FAULTS)
        for name in OSAKA_FAULTS:
            own = self.network.json("inject", name, "--print").get("level")
            for level in [own] if own == "proposal" else ["sealed", "proposal"]:
                if self.network.exit_code("inject", name, "--level", level, "--print") == 0:
                    with self.subTest(name, level=level):
                        answer = self.result(name, "--level", level, wait="60s")
                        self.assertTrue(answer["asExpected"], answer)
        for seed in [*range(1, 51), 103, 112]:
            with self.subTest(seed=seed):
                answer = self.result("random", "--seed", seed, wait="4s")
                self.assertTrue(answer["asExpected"], answer)
