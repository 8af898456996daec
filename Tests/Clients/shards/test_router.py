"""Checks that the shards' router behaves like a node of one chain, and refuses what it cannot do."""

import itertools
import unittest

from eth_account import Account
from eth_account.messages import encode_defunct, encode_typed_data
from web3 import Web3
from web3.utils import get_create_address

from support.client import Client
from support.constants import KLAY
from support.network import REAL_TIME
from support.sharded import ShardedNetwork
from support.vyper_contracts import compiled, deploy

DAY = 86_400
REFUSED = -32000
RECORDER = """
credit: public(uint256)
time: public(uint256)
height: public(uint256)
previous: public(bytes32)

@external
@payable
def __default__():
    self.credit += msg.value
    self.time = block.timestamp
    self.height = block.number
    self.previous = blockhash(block.number - 1)

@external
@payable
def pay_back():
    send(msg.sender, msg.value)
"""


class Router(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.network = ShardedNetwork(shards=2, council=1, rangers=1, **REAL_TIME).__enter__()
        cls.addClassCleanup(cls.network.__exit__)
        cls.router, cls.client = cls.network.router, Client(cls.network.router.url)
        cls.near, *others = cls.router.eth.accounts
        cls.far, cls.mover, *_ = (one for one in others if cls.network.home(one) != cls.network.home(cls.near))
        cls.recorder = deploy(cls.router, compiled(RECORDER))

    def send(self, sender, to, **fields):
        return self.client("eth_sendTransaction", {"from": sender, "to": to} | fields)

    def confirm(self, *hashes):
        receipts = [self.router.receipt(one) for one in hashes]
        self.assertEqual({receipt["status"] for receipt in receipts}, {1}, receipts)
        return receipts

    def test_messages_and_typed_data_are_signed(self):
        typed = {
            "types": {"EIP712Domain": [{"name": "chainId", "type": "uint256"}], "Note": [{"name": "text", "type": "string"}]},
            "primaryType": "Note", "domain": {"chainId": self.router.eth.chain_id}, "message": {"text": "tea"}}
        for method, content, message in (
                ("eth_sign", "0x1234", encode_defunct(hexstr="0x1234")),
                ("eth_signTypedData_v4", typed, encode_typed_data(full_message=typed))):
            self.assertEqual(Account.recover_message(message, signature=self.client(method, self.far, content)), self.far)
            self.assertEqual(self.client.error_code(method, self.recorder.address, content), REFUSED)

    def test_unsupported_transaction_types_are_refused(self):
        authorization = {"chainId": "0x0", "address": self.far, "nonce": "0x0", "yParity": "0x0", "r": "0x1", "s": "0x1"}
        nonce = self.router.eth.get_transaction_count(self.near, "pending")
        for fields in (
                {"type": "0x4", "authorizationList": [authorization]}, {"authorizationList": [authorization]},
                {"type": "0x9", "feePayer": self.far}, {"feePayer": self.far}):
            with self.subTest(fields):
                request = {"from": self.near, "to": self.far, "gas": hex(100_000)} | fields
                self.assertEqual(self.client.error_code("eth_sendTransaction", request), REFUSED)
        self.assertEqual(self.router.eth.get_transaction_count(self.near, "pending"), nonce)

    def test_too_much_data_is_refused_only_if_it_crosses(self):
        for sender, size, code in ((self.far, 16_000, None), (self.far, 16_001, REFUSED), (self.near, 16_001, None)):
            with self.subTest(sender=sender, size=size):
                request = {"from": sender, "to": self.recorder.address, "data": "0x" + "01" * size}
                self.assertEqual(self.client.error_code("eth_estimateGas", request), code)

    def test_an_access_list_is_kept(self):
        entries = [{"address": self.recorder.address.lower(), "storageKeys": ["0x" + "00" * 32]}]
        sent = {kind: self.send(sender, self.recorder.address, type=kind, accessList=entries, **fees)
                for sender, kind, fees in ((self.near, "0x1", {"gasPrice": "0x0"}), (self.far, "0x2", {}))}
        self.confirm(*sent.values())
        for kind, one in sent.items():
            found = self.client("eth_getTransactionByHash", one)
            self.assertEqual((found["type"], found["accessList"]), (kind, entries))

    def test_the_estimate_suffices_and_no_tip_is_taken(self):
        senders, price = (self.near, self.far), hex(250 * 10**9)
        before = [self.router.eth.get_balance(one) for one in senders]
        receipts = self.confirm(*(
            self.send(sender, self.recorder.address, data=self.recorder.encode_abi("pay_back"), value=hex(KLAY), **fees)
            for sender in senders for fees in ({"gasPrice": price}, {"maxFeePerGas": price, "maxPriorityFeePerGas": price})))
        self.assertEqual([self.router.eth.get_balance(one) for one in senders], before)
        self.assertEqual({receipt["effectiveGasPrice"] for receipt in receipts}, {0})

    def test_a_pending_transaction_is_known_while_its_sender_moves(self):
        payee, sent = Account.create().address, []
        with self.network.start("shards", "move", self.mover, "--to", self.network.home(self.near)) as move:
            while move.poll() is None:
                sent.append(self.send(self.mover, payee, value="0x1", gas=hex(21_000)))
                self.assertNotIn(None, [self.client("eth_getTransactionByHash", one) for one in sent])
                self.router.reach(self.router.eth.block_number + 1)
        self.assertEqual(move.returncode, 0)
        self.confirm(*sent)
        self.assertEqual(self.router.eth.get_balance(payee), len(sent))

    def test_a_shard_refuses_a_sender_of_another_shard(self):
        node = Client(self.client("shard_locate", self.near)["url"])
        request = {"from": self.far, "to": self.near, "gas": hex(21_000)}
        self.assertEqual(node.error_code("eth_sendTransaction", request), REFUSED)

    def test_contracts_see_a_time_jump_and_the_routers_block_hashes(self):
        eth, functions = self.router.eth, self.recorder.functions
        later = eth.get_block("latest")["timestamp"] + DAY
        self.network.root.ask("evm_increaseTime", DAY)
        self.router.wait("a block after the jump", lambda: eth.get_block("latest")["timestamp"] >= later)
        receipt, = self.confirm(self.send(self.near, self.recorder.address))
        self.assertAlmostEqual(functions.time().call(), eth.get_block(receipt["blockNumber"])["timestamp"], delta=60)
        self.assertEqual(functions.previous().call(), eth.get_block(functions.height().call() - 1)["hash"])

    def test_a_call_to_a_new_contract_runs_its_code(self):
        """The contract's address first belongs to the caller's shard, which could take the call for a payment."""
        for nonce in itertools.count(self.router.eth.get_transaction_count(self.near, "pending")):
            address = Web3.to_checksum_address(get_create_address(self.near, nonce))
            if self.network.home(address) == self.network.home(self.far):
                break
            self.send(self.near, self.near)
        creation = self.send(self.near, None, data=compiled(RECORDER)["bytecode"])
        self.router.wait("the contract's code", lambda: self.router.eth.get_code(address))
        self.confirm(self.send(self.far, address, value=hex(KLAY), gas=hex(200_000)), creation)
        credit = self.router.eth.contract(address, abi=self.recorder.abi).functions.credit().call()
        self.assertEqual((credit, self.router.eth.get_balance(address)), (KLAY, KLAY))
