"""Tests that `rpcToken` covers the peer port (docs/guides/access.md)."""

import json
import subprocess
import unittest

from support.access import TOKEN, own_key, privileged_transactions, restart_with, transfer
from support.client import Client, mined, wait_until
from support.constants import FRIEND, KLAY
from support.network import Network
from support.ports import free_port

YEAR = 365 * 86_400


class PeerAccess(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Network(council=1, rangers=1, rpcToken=TOKEN))
        self.validator = Client(self.network.url, TOKEN)

    def join(self, **settings):
        """Starts a ranger that is in no roster, and connects it to both nodes."""
        network, rpc = self.network, f"127.0.0.1:{free_port()}"
        network.run("prepare", "--dir", "other", "--validators", 1, "--rangers", 0)
        nodes = json.loads((network.folder / "network.json").read_text("utf-8"))["nodes"]
        settings |= {
            "name": "guest", "role": "ranger", "key": "other/cn1/key", "genesis": ".testnet/genesis.json", "data": "guest",
            "rpc": rpc, "listen": f"127.0.0.1:{free_port()}", "peers": [node["listen"] for node in nodes],
            "allowFaultInjection": False,
        }
        (network.directory / "guest.json").write_text(json.dumps(settings), "utf-8")
        process = self.enterContext(network.start("run", "--config", "guest.json", stdout=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        guest = Client(f"http://{rpc}", settings.get("rpcToken"))

        def is_connected():
            self.assertIsNone(process.poll())
            try:
                return len(guest("council_status")["peers"]) == len(nodes)
            except OSError:
                return False

        wait_until("the guest's links", is_connected)
        return guest

    def pay_through(self, guest):
        """A link keeps its order, so the validator has then handled everything that the guest has sent before."""
        sent = guest("eth_sendRawTransaction", transfer(self.network, own_key(self.network)).to_0x_hex())
        self.assertEqual(mined(guest, sent), mined(self.validator, sent))

    def test_a_stranger_sends_only_ordinary_transactions(self):
        guest, hashes = self.join(), []
        for raw in privileged_transactions(self.network):
            hashes.append(guest("eth_sendRawTransaction", raw))
            # They share a nonce. The guest gossips each before it drops it.
            guest("anvil_dropAllTransactions")
        self.pay_through(guest)
        for sent in hashes:
            self.assertEqual(self.network.everywhere("eth_getTransactionByHash", sent), {"null"})

    def test_a_stranger_follows_cheat_codes_but_its_own_have_no_effect(self):
        guest, start = self.join(), self.validator.head("timestamp")
        self.validator("anvil_setBalance", FRIEND, "0x1")
        self.assertEqual(guest("eth_getBalance", FRIEND, "latest"), "0x1")
        answers = [guest.answer("anvil_setBalance", FRIEND, hex(KLAY)), guest.answer("evm_increaseTime", YEAR)]
        self.pay_through(guest)
        self.assertEqual(self.network.everywhere("eth_getBalance", FRIEND, "latest"), {'"0x1"'})
        self.assertLess(self.validator.head("timestamp"), start + YEAR)
        self.assertEqual([answer["error"]["data"] for answer in answers], ["incomplete"] * 2)

    def test_a_ranger_with_the_token_needs_no_roster(self):
        guest = self.join(rpcToken=TOKEN)
        guest("anvil_setBalance", FRIEND, hex(KLAY))
        guest("anvil_impersonateAccount", FRIEND)
        self.assertEqual(mined(self.validator, guest.pay(FRIEND))["from"], FRIEND)

    def test_a_ranger_in_the_roster_needs_no_proof(self):
        restart_with(self.network, "rn1", remove=["rpcToken"])
        self.network.clients[1]("anvil_setBalance", FRIEND, "0x1")
        self.assertEqual(self.validator("eth_getBalance", FRIEND, "latest"), "0x1")

    def test_status_names_the_nodes_without_the_current_token(self):
        network = self.network

        def findings(*options):
            health = network.json("status", "--check", *options)[0]["health"]
            return {f"{one['code']} {one['subject']}" for one in health["findings"] if one["code"].startswith("token.")}

        self.assertEqual(findings(), set())
        restart_with(network, "rn1", remove=["rpcToken"])
        self.assertEqual([findings(), findings("--rpc-url", network.url)], [{"token.missing rn1"}] * 2)
        restart_with(network, "rn1", rpcToken=TOKEN * 2)
        path = network.folder / "cn1/config.json"
        path.write_text(path.read_text("utf-8").replace(TOKEN, TOKEN * 2), "utf-8")
        self.assertEqual(findings(), {"token.differs cn1"})
        self.assertEqual(findings("--rpc-url", network.url), {f"token.differs chain {int(self.validator('eth_chainId'), 16)}"})
        network.run("restart", "cn1")
        self.assertEqual(findings(), set())
