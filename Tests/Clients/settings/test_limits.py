"""Tests the limits that an option, a profile or a vote can change, just below and above each, on six nodes."""

import json
import unittest

from eth_account import Account

from support.client import wait_until
from support.constants import CONTRACT, DEV0, DEV1, GWEI, STRANGER
from support.network import Network

SENDER = Account.from_key(b"\x11" * 32)
EMPTY_POOL = {"pending": "0x0", "queued": "0x0"}
# Fails unless it has as much gas as its calldata says.
NEEDS_GAS = "0x5a5f3511600857005bfe"


def returning(size):
    """Initcode for a contract of that many bytes."""
    return f"0x62{size:06x}5ff3"


class SixNodes(unittest.TestCase):
    @classmethod
    def start(cls, **manifest):
        cls.network = cls.enterClassContext(Network(alloc={SENDER.address: "1000 KLAY"}, **manifest))
        # What a ranger accepts has to reach the validators by gossip.
        cls.rpc = cls.network.clients[-1]

    def setUp(self):
        self.addCleanup(self.rpc, "evm_revert", self.rpc("evm_snapshot"))

    def tearDown(self):
        self.assertEqual((self.network.wait(), self.network.health()), ({}, ("healthy", set())))

    def send(self, **fields):
        return self.rpc.answer("eth_sendTransaction", {"from": DEV0, **fields})

    def status(self, answer):
        """The receipt's status on every node, or None if the transaction was refused."""
        if "error" in answer:
            return None
        [status] = {node.receipt(answer["result"])["status"] for node in self.network.nodes.values()}
        return status

    def send_envelope(self, size):
        fields = {
            "chainId": int(self.rpc("eth_chainId"), 16), "nonce": int(self.rpc("eth_getTransactionCount", SENDER.address, "pending"), 16),
            "to": STRANGER, "gas": 21_000 + 10 * size, "gasPrice": 2 * GWEI}
        overhead = len(SENDER.sign_transaction(fields | {"data": bytes(size)}).raw_transaction) - size
        envelope = SENDER.sign_transaction(fields | {"data": bytes(size - overhead)}).raw_transaction
        self.assertEqual(len(envelope), size)
        return self.rpc.answer("eth_sendRawTransaction", envelope.to_0x_hex())

    def check_sizes(self, envelope, code):
        self.assertEqual([self.status(self.send_envelope(envelope + more)) for more in (1, 0)], [None, 1])
        self.assertEqual([self.status(self.send(data="0x" + "00" * (2 * code + more))) for more in (1, 0)], [None, 1])
        self.assertIn("result", self.rpc.answer("eth_estimateGas", {"from": DEV0, "data": "0x" + "00" * 2 * code}))
        gas = hex(220 * code)
        self.assertEqual([self.status(self.send(data=returning(code + more), gas=gas)) for more in (1, 0)], [0, 1])

    def vote(self, name, value):
        """Mines until the block before the one in which the vote takes effect."""
        height = self.rpc.head("number") + 30
        self.network.run("vote", name, value, "--height", height)
        wait_until("the last vote is mined", lambda: self.network.everywhere("txpool_status") == {json.dumps(EMPTY_POOL)})
        self.network.wait()
        self.network.run("mine", height - 1 - self.rpc.head("number"))


class LikeGeth(SixNodes):
    @classmethod
    def setUpClass(cls):
        cls.start(limits={"poolPerSenderMax": 2, "poolTipMin": 5})

    def test_sizes(self):
        self.check_sizes(envelope=128 << 10, code=24_576)

    def test_the_limits_of_the_pool(self):
        self.assertEqual([self.status(self.send(to=STRANGER, maxPriorityFeePerGas=hex(tip))) for tip in (4, 5)], [None, 1])
        self.rpc("evm_setAutomine", False)
        answers = [self.send(to=STRANGER) for _ in range(3)]
        self.rpc("evm_mine")
        self.assertEqual(list(map(self.status, answers)), [1, 1, None])

    def test_the_first_block_with_a_voted_base_fee_takes_a_filled_in_transaction(self):
        self.vote("kip71.lowerboundbasefee", 25 * GWEI)
        self.assertLess(self.rpc.head("baseFeePerGas"), GWEI)
        self.assertEqual(self.status(self.send(to=STRANGER)), 1)

    def test_a_vote_succeeds_although_the_last_voter_cannot_pay_the_new_base_fee(self):
        self.network.run("vote", "kip71.lowerboundbasefee", 10**24)
        self.rpc("evm_mine")
        self.assertEqual(self.rpc.head("baseFeePerGas"), 10**24)

    def test_the_chain_continues_at_the_bounds_of_each_vote(self):
        for name, inside, outside in (
                ("block.gaslimit", 5_000_000, 4_999_999), ("block.gaslimit", 2**28, 2**28 + 1),
                ("kip71.upperboundbasefee", 2**128 - 1, 2**128), ("reward.mintingamount", 2**128 - 1, 2**128),
                ("reward.ratio", "100/0/0", "100/1/0"), ("istanbul.committeesize", 1, 0)):
            with self.subTest(name=name, value=inside):
                self.assertEqual(self.network.exit_code("vote", name, outside), 64)
                self.vote(name, inside)
                self.assertEqual(self.status(self.send(to=STRANGER)), 1)

    def test_a_vote_on_a_parameter_of_the_economy_names_the_missing_option(self):
        process = self.network.start("vote", "reward.minimumstake", 5)
        self.assertIn("--economy", process.communicate()[1])
        self.assertEqual(process.returncode, 1)

    def test_a_transaction_above_a_lowered_gas_limit_causes_no_blocks(self):
        self.rpc("evm_setAutomine", False)
        waiting = self.send(to=STRANGER, gas=hex(1_000_001))
        self.network.wait()
        self.rpc("evm_setBlockGasLimit", hex(1_000_000))
        self.rpc("evm_setAutomine", True)
        height = self.rpc.head("number")
        self.assertEqual(self.status({"result": self.rpc.pay(DEV1, gas=hex(1_000_000))}), 1)
        self.network.wait()
        self.assertEqual(self.rpc.head("number"), height + 1)
        self.rpc("evm_setBlockGasLimit", hex(1_000_001))
        self.assertEqual(self.status(waiting), 1)

    def test_a_block_is_proven_invalid_after_a_cheat_code_has_raised_the_gas_limit(self):
        self.rpc("evm_setBlockGasLimit", hex(10**9))
        self.network.run("mine")
        # Together they request more than the 2^28 gas that a contract would execute.
        transfers = {"insert": "transfer", "copies": 17, "set": {"gas": 16_000_000}}
        fault = {"name": "large", "transactions": [transfers], "header": {"stateRoot": "0x" + "11" * 32}, "expect": {"rule": "stateRoot"}}
        (self.network.directory / "large.json").write_text(json.dumps(fault), encoding="utf-8")
        self.network.run("inject", "custom", "--file", "large.json", "--wait", "60s")
        self.network.run("recover", "--keep-validators")


class LikeAnvil(SixNodes):
    @classmethod
    def setUpClass(cls):
        cls.start(like="anvil", gasLimit=1_000_000_000, codeBytesMax=131_072)

    def test_sizes(self):
        self.check_sizes(envelope=2 << 20, code=131_072)

    def test_a_large_transaction_survives_a_restart_and_a_resync(self):
        self.addCleanup(self.rpc, "evm_setAutomine", True)
        self.rpc("evm_setAutomine", False)
        sent = self.send_envelope(200_000)
        for command in ("down", "up", "mine", "resync rn1"):
            self.network.run(*command.split())
        self.assertEqual(self.status(sent), 1)

    def test_gas_above_the_default_cap_of_calls_is_estimated(self):
        self.rpc("anvil_setCode", CONTRACT, NEEDS_GAS)
        call = {"to": CONTRACT, "data": f"0x{200_000_000:064x}"}
        self.assertAlmostEqual(int(self.rpc("eth_estimateGas", call), 16), 200_000_000, delta=4_000_000)
        self.assertEqual(self.status(self.send(**call)), 1)

    def test_the_first_block_with_a_voted_gas_limit_takes_a_filled_in_transaction(self):
        self.rpc("anvil_setCode", CONTRACT, "0xfe")
        self.vote("block.gaslimit", 6_000_000)
        self.assertEqual(self.rpc.head("gasLimit"), 1_000_000_000)
        self.assertIsNone(self.status(self.send(to=STRANGER, gas=hex(6_000_001))))
        # A transaction that fails gets all the gas of a block.
        self.assertEqual(self.status(self.send(to=CONTRACT)), 0)

    def test_a_wrong_state_root_is_proven(self):
        self.network.run("inject", "wrong-state-root", "--wait", "60s")
        self.network.run("recover", "--keep-validators")
