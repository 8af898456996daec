"""Tests logs, filters and subscriptions under anvil's name, over HTTP, WebSocket and IPC."""

import unittest

from support.anvil import start_anvil
from support.constants import DEV0, DEV1, STRANGER
from support.paths import temporary_folder
from support.subscribers import ipc_subscriber, subscriber

ONE_NODE = ("--port", "0", "--validators", "1", "--rangers", "0")
# Logs the call data, with the topics 7 and the caller.
RUNTIME = "365f5f37336007365fa2"
# Does the same, and deploys that code.
CREATION = f"0x{RUNTIME}69{RUNTIME}5f52600a6016f3"
EVENT, UNKNOWN = f"0x{7:064x}", "0x" + "ab" * 32


def topic(address):
    return f"0x{int(address, 16):064x}"


def removed(logs):
    return [log | {"removed": True} for log in logs]


class WithEmitter(unittest.TestCase):
    OPTIONS = ONE_NODE

    @classmethod
    def setUpClass(cls):
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, *cls.OPTIONS)

    def setUp(self):
        self.rpc("evm_setAutomine", True)
        self.socket = self.enterContext(subscriber(self.rpc.url))
        heads = self.socket("eth_subscribe", "newHeads")
        self.creation = self.socket("eth_sendTransactionSync", {"from": DEV0, "data": CREATION})
        # Later subscriptions must not hear of this block.
        while self.socket.take(heads)[0]["hash"] != self.creation["blockHash"]:
            pass
        self.address = self.creation["contractAddress"]
        self.own = {"address": self.address}

    def emit(self, data="0x01", **fields):
        [log] = self.rpc("eth_sendTransactionSync", {"from": DEV0, "to": self.address, "data": data, **fields})["logs"]
        self.assertEqual((log["data"], log["removed"]), (data, False))
        return log

    def changes(self, identifier):
        return self.rpc("eth_getFilterChanges", identifier)


class Queries(WithEmitter):
    def test_logs_are_found_by_topic_range_and_block_hash(self):
        log, _ = self.emit(), self.emit(**{"from": DEV1})
        for topics in ([None, topic(DEV0)], [EVENT, topic(DEV0), None, None]):
            query = self.own | {"topics": topics}
            self.assertEqual(self.rpc("eth_getLogs", query | {"fromBlock": "0x0"}), [*self.creation["logs"], log])
            self.assertEqual(self.rpc("eth_getLogs", query | {"blockHash": self.creation["blockHash"]}), self.creation["logs"])

    def test_logs_of_manually_mined_blocks_are_those_of_the_receipts(self):
        expected = self.rpc("eth_getLogs", {"fromBlock": "0x0"})
        self.rpc("evm_setAutomine", False)
        for _ in range(10):
            sent = self.rpc.pay(to=self.address)
            self.rpc("evm_mine")
            expected.append(*self.rpc("eth_getTransactionReceipt", sent)["logs"])
        self.assertEqual(self.rpc("eth_getLogs", {"fromBlock": "earliest"}), expected)

    def test_an_unknown_block_and_a_reversed_range_are_errors(self):
        self.assertEqual(self.rpc.answer("eth_getLogs", {"blockHash": UNKNOWN})["error"], {"code": -32000, "message": "unknown block"})
        self.assertEqual(self.rpc.error_code("eth_getLogs", {"fromBlock": "0x1", "toBlock": "0x0"}), -32602)

    def test_filters_report_each_change_once(self):
        blocks, logs = self.rpc("eth_newBlockFilter"), self.rpc("eth_newFilter", self.own)
        over_socket = self.socket("eth_newFilter", self.own)
        for count in (0, 2, 0, 1):
            emitted = [self.emit() for _ in range(count)]
            self.assertEqual((self.changes(logs), self.socket("eth_getFilterChanges", over_socket)), (emitted, emitted))
            hashes = [self.rpc("eth_getBlockByNumber", log["blockNumber"], False)["hash"] for log in emitted]
            self.assertEqual((self.changes(blocks), [log["blockHash"] for log in emitted]), (hashes, hashes))

    def test_a_filter_starts_at_its_first_block(self):
        logs = [*self.creation["logs"], self.emit()]
        spans = [({"fromBlock": "earliest"}, 0), ({"fromBlock": "0x0", "toBlock": "0xffff"}, 0), ({"fromBlock": "latest"}, 2), ({}, 2)]
        filters = [(self.rpc("eth_newFilter", self.own | span), first) for span, first in spans]
        logs.append(self.emit())
        for identifier, first in filters:
            self.assertEqual((self.changes(identifier), self.changes(identifier)), (logs[first:], []))
        for identifier, _ in filters[:2]:
            self.assertEqual(self.rpc("eth_getFilterLogs", identifier), logs)

    def test_a_filter_on_a_fork_starts_in_the_origin(self):
        _, fork, _ = start_anvil(self.addCleanup, *ONE_NODE, "--fork-url", self.rpc.url, "--no-storage-caching")
        identifier = fork("eth_newFilter", self.own | {"fromBlock": "0x0"})
        self.assertEqual(fork("eth_getFilterChanges", identifier), self.creation["logs"])
        receipt = fork("eth_sendTransactionSync", {"from": DEV0, "to": self.address})
        self.assertEqual(fork("eth_getFilterChanges", identifier), receipt["logs"])

    def test_unknown_and_unsuitable_filters_are_not_found(self):
        blocks, pending, gone = self.rpc("eth_newBlockFilter"), self.rpc("eth_newPendingTransactionFilter", False), self.rpc("eth_newBlockFilter")
        self.assertEqual([self.rpc("eth_uninstallFilter", one) for one in (gone, gone, UNKNOWN[:34])], [True, False, False])
        for method, identifier in [("Logs", blocks), ("Logs", pending), ("Changes", gone), ("Changes", UNKNOWN[:34])]:
            self.assertEqual(self.rpc.answer(f"eth_getFilter{method}", identifier)["error"]["message"], "filter not found")


class Subscriptions(WithEmitter):
    OPTIONS = ("--port", "0")

    def test_logs_are_those_of_the_receipts_for_any_sender(self):
        identifiers = [self.socket("eth_subscribe", "logs", self.own | {"topics": topics}) for topics in ([], [EVENT], [EVENT, None, None, None])]
        self.rpc("anvil_setBalance", STRANGER, hex(10**18))
        self.rpc("anvil_impersonateAccount", STRANGER)
        logs = [self.emit(), self.emit(gasPrice=hex(10**10)), self.emit(**{"from": STRANGER})]
        for identifier in identifiers:
            self.assertEqual(self.socket.take(identifier, 3), logs)

    def test_a_revert_removes_logs(self):
        stream, watched = self.socket("eth_subscribe", "logs", self.own), self.rpc("eth_newFilter", self.own)
        snapshot, logs = self.rpc("evm_snapshot"), [self.emit()]
        self.assertEqual((self.socket.take(stream), self.changes(watched)), (logs, logs))
        self.assertTrue(self.rpc("evm_revert", snapshot))
        self.assertEqual((self.socket.take(stream), self.changes(watched)), (removed(logs), removed(logs)))

    def test_a_reorganization_removes_logs_before_it_adds_others(self):
        stream, watched = self.socket("eth_subscribe", "logs", self.own), self.rpc("eth_newFilter", self.own)
        logs = [self.emit("0x01"), self.emit("0x02")]
        self.assertEqual((self.socket.take(stream, 2), self.changes(watched)), (logs, logs))
        self.rpc("anvil_reorg", 2, [[{"from": DEV0, "to": self.address, "input": "0x03"}, 0]])
        _, new = self.rpc("eth_getLogs", self.own | {"fromBlock": "0x0"})
        self.assertEqual((new["data"], new["blockNumber"], new["removed"]), ("0x03", logs[0]["blockNumber"], False))
        self.assertNotEqual(new["blockHash"], logs[0]["blockHash"])
        self.assertEqual((self.socket.take(stream, 3), self.changes(watched)), ([*removed(logs), new],) * 2)

    def test_receipts_come_by_block_for_all_or_chosen_transactions(self):
        self.rpc("evm_setAutomine", False)
        everything = self.socket("eth_subscribe", "transactionReceipts")
        self.rpc("evm_mine")
        sent = [self.rpc.pay(to=self.address) for _ in range(2)]
        never, chosen, empty = (
            self.socket("eth_subscribe", "transactionReceipts", {"transactionHashes": hashes}) for hashes in ([UNKNOWN], sent[1:], []))
        self.rpc("anvil_mine", 1000)
        receipts = [self.rpc("eth_getTransactionReceipt", one) for one in sent]
        self.assertEqual([self.socket.take(one)[0] for one in (everything, empty, chosen)], [receipts, receipts, receipts[1:]])
        self.assertEqual(self.socket.received(never), [])
        self.assertEqual([self.socket("eth_unsubscribe", never) for _ in range(2)], [True, False])
        for options in (True, {"transactionHashes": UNKNOWN}, {"transactionHashes": ["0x1"]}, {"transactionHashes": [UNKNOWN] * 5_000}):
            self.assertEqual(self.socket.error_code("eth_subscribe", "transactionReceipts", options), -32602)

    def test_each_subscriber_to_syncing_gets_the_status_once(self):
        first, second = (self.socket("eth_subscribe", "syncing") for _ in range(2))
        self.assertEqual((self.socket.take(first), self.socket.take(second), self.socket.received(first)), ([False], [False], []))

    def test_a_head_is_a_whole_block(self):
        heads, log = self.socket("eth_subscribe", "newHeads"), self.emit()
        self.assertEqual(self.socket.take(heads), [self.rpc("eth_getBlockByHash", log["blockHash"], False)])


class Transports(unittest.TestCase):
    def numbers(self, socket, identifier, count):
        return [int(head["number"], 16) for head in socket.take(identifier, count)]

    def test_websocket_and_ipc_answer_calls_and_follow_an_interval(self):
        path = temporary_folder(self.addCleanup) / "node.ipc"
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--ipc", path)
        sockets = [self.enterContext(subscriber(rpc.url)), self.enterContext(ipc_subscriber(path))]
        for socket in sockets:
            self.assertEqual(socket("eth_blockNumber"), "0x0")
            self.assertEqual({socket("eth_getBalance", account, "latest") for account in socket("eth_accounts")}, {hex(10**22)})
        streams = [(socket, socket("eth_subscribe", "newHeads")) for socket in sockets]
        rpc("anvil_setIntervalMining", 1)
        self.assertEqual([self.numbers(*stream, 3) for stream in streams], [[1, 2, 3]] * 2)

    def test_a_client_can_subscribe_before_the_first_timed_block(self):
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE, "--block-time", "600")
        with subscriber(rpc.url) as socket:
            heads = socket("eth_subscribe", "newHeads")
            rpc("evm_mine")
            self.assertEqual(self.numbers(socket, heads, 1), [1])

    def test_no_head_is_skipped_when_blocks_come_quickly(self):
        _, rpc, _ = start_anvil(self.addCleanup, *ONE_NODE)
        with subscriber(rpc.url) as socket:
            heads = socket("eth_subscribe", "newHeads")
            for number in range(1, 1001):
                socket("evm_mine")
                self.assertEqual(self.numbers(socket, heads, 1), [number])
