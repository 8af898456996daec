"""Tests Otterscan's methods in anvil's place."""

from drop_in.state_files import WithFile
from drop_in.tracing_cases import (
    DELEGATECALL,
    DESTRUCTOR,
    STATICCALL,
    SharedNode,
    calling,
    deploy,
    deploying,
    send,
    start,
)
from support.bytecode import REVERTER
from support.client import word
from support.constants import CREATE2_DEPLOYER, DEV0, DEV1, STRANGER

TRANSFER, SELF_DESTRUCT, CREATE, CREATE2 = range(4)


def operations(rpc, receipt):
    found = rpc("ots_getInternalOperations", receipt["transactionHash"])
    return [(one["type"], one["from"], one["to"], one["value"]) for one in found]


class Otterscan(SharedNode):
    def test_operations_include_that_of_the_transaction_itself(self):
        rpc = self.rpc
        self.assertEqual(operations(rpc, send(rpc, to=DEV1, value="0x5")), [(TRANSFER, DEV0, DEV1, "0x5")])
        receipt = send(rpc, data=deploying("0x00"))
        self.assertEqual(operations(rpc, receipt), [(CREATE, DEV0, receipt["contractAddress"], "0x0")])
        salted = word(1) + "00"
        created = rpc("eth_call", {"to": CREATE2_DEPLOYER, "data": salted})
        receipt = send(rpc, to=self.install(calling(CREATE2_DEPLOYER)), data=salted)
        self.assertEqual(operations(rpc, receipt), [(CREATE2, CREATE2_DEPLOYER, created, "0x0")])
        self.assertEqual(operations(rpc, send(rpc, to=self.install(REVERTER), value="0x5")), [])

    def test_a_self_destruct_is_an_operation_before_and_after_cancun(self):
        for fork in ["london", "cancun"]:
            with self.subTest(fork):
                rpc = start(self.addCleanup, "--hardfork", fork)
                contract = deploy(rpc, DESTRUCTOR, value="0x5")
                self.assertEqual(operations(rpc, send(rpc, to=contract)), [(SELF_DESTRUCT, contract, DEV0, "0x5")])

    def test_static_and_delegate_calls_have_no_value(self):
        leaf = self.install("60015ff3")  # Returns one zero byte.
        middle = self.install(calling(DEV1, value=5), calling(leaf, DELEGATECALL))
        self.rpc("anvil_setBalance", middle, "0x5")
        root = self.install(calling(leaf, STATICCALL), calling(middle))
        names = ["type", "depth", "from", "to", "value", "output"]
        self.assertEqual(self.rpc("ots_traceTransaction", self.send(to=root, value="0x3", data="0xab")), [
            dict(zip(names, row), input="0xab") for row in [
                ("CALL", 0, DEV0, root, "0x3", "0x"), ("STATICCALL", 1, root, leaf, None, "0x00"),
                ("CALL", 1, root, middle, "0x0", "0x"), ("CALL", 2, middle, DEV1, "0x5", "0x"),
                ("DELEGATECALL", 2, middle, leaf, None, "0x00")]])

    def test_a_call_of_a_precompile_is_listed_if_it_has_a_value(self):
        identity = f"0x{4:040x}"
        root = self.install(calling(identity), calling(identity, DELEGATECALL), calling(identity, value=2))
        self.rpc("anvil_setBalance", root, "0x2")
        trace = self.rpc("ots_traceTransaction", self.send(to=root))
        self.assertEqual([(call["to"], call["value"]) for call in trace], [(root, "0x0"), (identity, "0x2")])

    def test_only_a_reverted_transaction_has_error_data(self):
        for target, data in [(self.install(REVERTER), "0xabcdef01"), (DEV1, "0x")]:
            self.assertEqual(self.rpc("ots_getTransactionError", self.send(to=target, data="0xabcdef01", gas=None)), data)

    def test_a_contract_has_code_and_a_creator_from_its_block_on(self):
        receipt = send(self.rpc, data=deploying("0x00"))
        contract, height = receipt["contractAddress"], int(receipt["blockNumber"], 16)
        self.assertEqual([self.rpc("ots_hasCode", contract, number) for number in (height - 1, height)], [False, True])
        self.assertEqual(self.rpc("ots_getContractCreator", contract), {"hash": receipt["transactionHash"], "creator": DEV0})

    def test_the_pages_of_a_block_start_at_its_end(self):
        rpc, receipts = self.rpc, self.mine_together(*[{"to": DEV1}] * 5)
        height, hashes = rpc.head("number"), [receipt["transactionHash"] for receipt in receipts]
        self.assertEqual(rpc("ots_getApiLevel"), 8)
        self.assertEqual([rpc("erigon_getHeaderByNumber", number)["number"] for number in (0, height)], ["0x0", hex(height)])
        for details in [rpc("ots_getBlockDetails", height), rpc("ots_getBlockDetailsByHash", receipts[0]["blockHash"])]:
            self.assertEqual(details["block"]["transactionCount"], 5)
        for direction, beyond, expected in [("Before", 2**64 - 1, hashes[::-1]), ("After", height - 1, hashes[::-1]), ("After", 2**64 - 1, [])]:
            self.assertEqual([one["hash"] for one in rpc(f"ots_searchTransactions{direction}", DEV0, beyond, 1)["txs"]], expected)
        for number, expected in [(0, hashes[3:]), (1, hashes[1:3]), (2, hashes[:1]), (3, []), (2**62, [])]:
            page = rpc("ots_getBlockTransactions", height, number, 2)
            self.assertEqual(page["fullblock"]["transactionCount"], 5)
            self.assertEqual([one["hash"] for one in page["fullblock"]["transactions"]], expected)
            self.assertEqual([one["transactionHash"] for one in page["receipts"]], expected)

    def test_an_account_is_searched_in_both_directions(self):
        rpc = start(self.addCleanup, "--number", "20")
        hashes = [send(rpc, to=DEV1)["transactionHash"] for _ in range(5)]
        self.assertEqual([rpc("ots_getTransactionBySenderAndNonce", DEV0, hex(nonce)) for nonce in range(6)], [*hashes, None])
        for direction, edge, pages in [("Before", -1, [[4, 3], [2, 1], [0]]), ("After", 0, [[1, 0], [3, 2], [4]])]:
            height = 0
            for nonces in pages:
                page = rpc(f"ots_searchTransactions{direction}", DEV0, height, 2)
                self.assertEqual([one["hash"] for one in page["txs"]], [hashes[nonce] for nonce in nonces])
                self.assertEqual((page["firstPage"], page["lastPage"]), (4 in nonces, 0 in nonces))
                height = int(page["txs"][edge]["blockNumber"], 16)


class Index(WithFile):
    def fill(self, rpc):
        """Returns a function that reads what the index says, and its expected result."""
        payer = send(rpc, data=deploying("0x" + calling(STRANGER, value=1)), value="0x9")
        paid = send(rpc, to=payer["contractAddress"])["transactionHash"]

        def read(rpc):
            pages = [rpc(f"ots_searchTransactions{direction}", STRANGER, 0, 25) for direction in ("Before", "After")]
            return ([([one["hash"] for one in page["txs"]], page["firstPage"], page["lastPage"]) for page in pages],
                    rpc("ots_getContractCreator", payer["contractAddress"]),
                    [rpc("ots_getTransactionBySenderAndNonce", DEV0, nonce) for nonce in (1, 2)])

        return read, ([([paid], True, True)] * 2, {"hash": payer["transactionHash"], "creator": DEV0}, [paid, None])

    def test_it_outlives_a_rollback_and_a_restart(self):
        rpc = self.start()
        read, expected = self.fill(rpc)
        snapshot = rpc("evm_snapshot")
        send(rpc, to=STRANGER)
        rpc("testnet_flushState")
        rpc("evm_revert", snapshot)
        self.assertEqual(read(rpc), expected)
        self.stop()
        rpc = self.start()
        self.assertEqual(read(rpc), expected)

    def test_it_needs_neither_earlier_states_nor_saved_traces(self):
        rpc = self.start("--prune-history", "16")
        read, expected = self.fill(rpc)
        for _ in range(20):
            rpc("evm_mine")
        self.assertIn("error", rpc.answer("eth_getBalance", STRANGER, "0x2"))
        self.assertEqual(read(rpc), expected)
        rpc("testnet_flushState")
        self.assertEqual([entry["info"]["traces"] for entry in self.stop()["transactions"]], [[], []])
        self.assertEqual(read(self.start()), expected)
