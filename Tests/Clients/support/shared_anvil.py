"""A base class for tests that share one anvil network."""

import json
import unittest

from websockets.sync.client import connect

from support.anvil import ONE_NODE, start_anvil
from support.client import DEADLINE, Client, request


class Socket(Client):
    def __init__(self, connection):
        super().__init__(None)
        self.connection = connection

    def answer(self, method, *parameters):
        self.connection.send(json.dumps(request(method, *parameters)))
        return self.receive()

    def receive(self):
        return json.loads(self.connection.recv(DEADLINE))


class SharedNetwork(unittest.TestCase):
    """Every test starts at block 0 of one network."""

    options = tuple(ONE_NODE)

    @classmethod
    def setUpClass(cls):
        _, cls.rpc, _ = start_anvil(cls.addClassCleanup, *cls.options)

    def setUp(self):
        # A revert keeps the mining mode.
        if self.rpc("anvil_getAutomine"):
            self.addCleanup(self.rpc, "evm_setAutomine", True)
        self.addCleanup(self.rpc, "evm_revert", self.rpc("evm_snapshot"))

    def socket(self):
        return Socket(self.enterContext(connect(self.rpc.url.replace("http", "ws"))))

    def mine(self):
        self.rpc("evm_mine")
        return self.rpc("eth_getBlockByNumber", "latest", False)["transactions"]

    def counts(self):
        status = self.rpc("txpool_status")
        return int(status["pending"], 16), int(status["queued"], 16)

    def known(self, *hashes):
        return [self.rpc("eth_getTransactionByHash", sent) is not None for sent in hashes]
