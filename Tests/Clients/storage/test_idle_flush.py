"""Tests what SQL queries see on a chain that has become idle."""

import unittest

from storage.state_model import opened
from support.client import mined, wait_until
from support.constants import STRANGER
from support.network import Network


class IdleChain(unittest.TestCase):
    def query(self, text, *parameters):
        with opened(self.network.folder / "cn1") as store:
            return store.execute(text, parameters).fetchall()

    def state_height(self):
        return int(self.query("SELECT value FROM meta WHERE key = 'state_height'")[0][0])

    def pay(self, **manifest):
        self.network = self.enterContext(Network(validators=1, rangers=0, **manifest))
        self.rpc = self.network.clients[0]
        mined(self.rpc, self.rpc.pay(to=STRANGER, value="0x5"))

    def await_payment(self):
        account = bytes.fromhex(STRANGER[2:])
        wait_until("the balance", lambda: self.query("SELECT balance FROM accounts WHERE address = ?", account) == [(b"\5",)])

    def test_the_tables_reach_the_last_block_also_after_a_crash(self):
        self.pay()
        self.network.run("kill", "cn1")
        self.network.run("start", "cn1")
        self.await_payment()
        self.rpc("evm_mine")
        wait_until("the state of the head", lambda: self.state_height() == self.rpc.head("number"))

    def test_periodic_empty_blocks_neither_delay_nor_cause_a_flush(self):
        self.pay(blockTime="250ms")
        self.await_payment()
        flushed = self.state_height()
        # A flush that is only due to the number of blocks comes at 64.
        self.assertLess(flushed, 64)
        wait_until("three more seconds of blocks", lambda: self.rpc.head("number") >= flushed + 12)
        self.assertEqual(self.state_height(), flushed)
