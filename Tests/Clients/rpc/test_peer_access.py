"""Tests that `rpcToken` covers the peer port (docs/guides/access.md)."""

import json
import re
import unittest

from support.access import TOKEN, own_key, privileged_transactions, restart_with, transfer
from support.client import Client, mined, wait_until
from support.constants import FRIEND, KLAY, MNEMONIC
from support.network import Network
from support.ports import free_port

YEAR = 365 * 86_400


def reports_fault(node):
    return "chain.fault" in [finding["code"] for finding in node("council_health")["findings"]]


class PeerAccess(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Network(council=1, rangers=1, rpcToken=TOKEN, mnemonic=MNEMONIC))
        self.validator = Client(self.network.url, TOKEN)
        self.nodes = json.loads((self.network.folder / "network.json").read_text("utf-8"))["nodes"]

    def join(self, has_roster=False, **settings):
        """Starts a node by hand. By default, it is a ranger that the network's roster lacks, connected to both nodes."""
        network, rpc = self.network, f"127.0.0.1:{free_port()}"
        network.run("prepare", "--dir", "other", "--validators", 1, "--rangers", 0)
        if has_roster:
            # It then takes itself for a member and passes its cheat codes on, but it reaches only the peer ports.
            roster = json.loads((network.directory / "other/cn1/roster.json").read_text("utf-8"))
            members = roster["chains"][0]["nodes"]
            members[0] |= {"name": "guest", "role": "ranger", "rpc": rpc}
            members += [node | {"rpc": f"127.0.0.1:{free_port()}"} for node in self.nodes]
            (network.directory / "roster.json").write_text(json.dumps(roster), "utf-8")
        settings = {
            "name": "guest", "role": "ranger", "key": "other/cn1/key", "genesis": ".testnet/genesis.json", "data": "guest",
            "rpc": rpc, "listen": f"127.0.0.1:{free_port()}", "peers": [node["listen"] for node in self.nodes],
            "allowFaultInjection": False, "development": True,
        } | settings
        (network.directory / "guest.json").write_text(json.dumps(settings), "utf-8")
        log = self.enterContext((network.directory / "guest.log").open("w"))
        process = self.enterContext(network.start("run", "--config", "guest.json", stdout=log))
        self.guest_process = process
        self.addCleanup(process.kill)
        guest = Client(f"http://{rpc}", settings.get("rpcToken"))

        def is_connected():
            self.assertIsNone(process.poll())
            try:
                return len(guest("council_status")["peers"]) == len(settings["peers"])
            except OSError:
                return False

        wait_until("the guest's links", is_connected)
        return guest

    def pay_through(self, guest):
        """A link keeps its order, so the validator has then handled everything that the guest has sent before."""
        sent = guest("eth_sendRawTransaction", transfer(self.network, own_key(self.network)).to_0x_hex())
        self.assertEqual(mined(guest, sent), mined(self.validator, sent))

    def test_a_stranger_sends_only_ordinary_transactions(self):
        guest, hashes = self.join(has_roster=True), []
        for raw in privileged_transactions(self.network):
            hashes.append(guest("eth_sendRawTransaction", raw))
            # They share a nonce. The guest gossips each before it drops it.
            self.assertEqual(guest.answer("anvil_dropTransaction", hashes[-1])["error"]["data"], "refused")
        self.pay_through(guest)
        for sent in hashes:
            self.assertEqual(self.network.everywhere("eth_getTransactionByHash", sent), {"null"})

    def test_a_stranger_follows_cheat_codes_but_its_own_have_no_effect(self):
        guest, start = self.join(has_roster=True), self.validator.head("timestamp")
        self.validator("anvil_setBalance", FRIEND, "0x1")
        self.assertEqual(guest("eth_getBalance", FRIEND, "latest"), "0x1")
        answers = [guest.answer("anvil_setBalance", FRIEND, hex(KLAY)), guest.answer("evm_increaseTime", YEAR)]
        self.pay_through(guest)
        self.assertEqual(self.network.everywhere("eth_getBalance", FRIEND, "latest"), {'"0x1"'})
        self.assertLess(self.validator.head("timestamp"), start + YEAR)
        self.assertEqual([answer["error"]["data"] for answer in answers], ["refused"] * 2)
        self.assertEqual(guest("eth_getBalance", FRIEND, "latest"), "0x1")

    def test_a_refused_cheat_code_stays_void_without_the_token(self):
        guest = self.join(peers=[])
        self.assertEqual(guest.answer("anvil_setBalance", FRIEND, "0x7")["error"]["data"], "incomplete")
        self.guest_process.terminate()
        self.guest_process.wait()
        guest = self.join()
        self.pay_through(guest)
        restart_with(self.network, "cn1", remove=["rpcToken"])
        wait_until("the guest's links", lambda: guest("net_peerCount") == "0x2")
        self.pay_through(guest)
        self.assertEqual([node("eth_getBalance", FRIEND, "latest") for node in (self.validator, guest)], ["0x0"] * 2)

    def test_a_ranger_without_the_token_refuses_cheat_codes(self):
        guest = self.join()
        self.pay_through(guest)
        self.assertIn("rpcToken", guest.answer("anvil_setBalance", FRIEND, "0x7")["error"]["message"])
        self.assertEqual(guest("eth_getBalance", FRIEND, "latest"), "0x0")
        for raw in privileged_transactions(self.network):
            self.assertIn("rpcToken", guest.answer("eth_sendRawTransaction", raw)["error"]["message"])

    def test_a_cheat_code_is_incomplete_on_a_ranger_without_peers(self):
        guest = self.join(rpcToken=TOKEN)
        self.network.run("down")
        wait_until("the guest to be alone", lambda: guest("net_peerCount") == "0x0")
        self.assertEqual(guest.answer("anvil_setBalance", FRIEND, "0x7")["error"]["data"], "incomplete")

    def test_the_proof_of_an_outside_ranger_counts_and_it_can_follow_the_recovery(self):
        network = self.network
        self.join()
        network.run("remove", "rn1")
        self.assertFalse(network.json("recover", "--keep-validators")["recovered"])
        self.validator("evm_setIntervalMining", 1)
        network.run("inject", "wrong-state-root", "--level", "S")
        wait_until("the proof", lambda: any(fault["sealed"] for fault in self.validator("ranger_getFaults")))
        for options in [], ["--rpc-url", network.url]:
            findings = network.json("status", "--check", *options, code=1)[0]["health"]["findings"]
            self.assertIn("chain.fault", [finding["code"] for finding in findings])
        wait_until("the validator's verdict", lambda: reports_fault(self.validator))
        self.assertTrue(network.json("recover", "--keep-validators")["recovered"])
        network.run("status", "--check")

        log = network.directory / "guest.log"
        key = wait_until("the recovery key", lambda: re.search(r"deciders.*(0x\w{128})", log.read_text("utf-8")))[1]
        self.guest_process.terminate()
        self.guest_process.wait()
        guest = self.join(deciders=[key], peers=[self.nodes[0]["listen"]])
        network.wait()
        self.pay_through(guest)

    def test_a_colluder_without_a_roster_reports_the_proven_fault(self):
        self.network.run("stop", "cn1")
        colluder = self.join(
            role="council", key=".testnet/cn1/key", data=".testnet/cn1/data", peers=[self.nodes[1]["listen"]],
            allowFaultInjection=True, rpcToken=TOKEN)
        colluder("evm_setIntervalMining", 1)
        self.assertFalse(reports_fault(colluder))
        colluder("testnet_inject", {"fault": "wrong-state-root", "level": "sealed", "height": "+3"})
        wait_until("the proof", lambda: any(fault["sealed"] for fault in colluder("ranger_getFaults")))
        self.assertTrue(reports_fault(colluder))

    def test_a_ranger_with_the_token_needs_no_roster(self):
        guest = self.join(rpcToken=TOKEN)
        guest("anvil_setBalance", FRIEND, hex(KLAY))
        guest("anvil_impersonateAccount", FRIEND)
        self.assertEqual(mined(self.validator, guest.pay(FRIEND))["from"], FRIEND)

    def test_a_ranger_in_the_roster_needs_no_proof(self):
        restart_with(self.network, "rn1", remove=["rpcToken"])
        self.network.clients[1]("anvil_setBalance", FRIEND, "0x1")
        self.assertEqual(self.validator("eth_getBalance", FRIEND, "latest"), "0x1")

    def test_a_listed_ranger_needs_no_roster_of_its_own(self):
        self.network.run("stop", "rn1")
        guest = self.join(key=".testnet/rn1/key", peers=[self.nodes[0]["listen"]])
        self.pay_through(guest)
        guest("anvil_setBalance", FRIEND, "0x1")
        self.assertEqual(self.validator("eth_getBalance", FRIEND, "latest"), "0x1")

    def test_status_names_the_nodes_without_the_current_token(self):
        network = self.network

        def findings(*options, code=1):
            health = network.json("status", "--check", *options, code=code)[0]["health"]
            return {f"{one['code']} {one['subject']}" for one in health["findings"] if one["code"].startswith("token.")}

        self.assertEqual(findings(code=0), set())
        restart_with(network, "rn1", remove=["rpcToken"])
        self.assertEqual([findings(), findings("--rpc-url", network.url)], [{"token.missing rn1"}] * 2)
        restart_with(network, "rn1", rpcToken=TOKEN * 2)
        path = network.folder / "cn1/config.json"
        path.write_text(path.read_text("utf-8").replace(TOKEN, TOKEN * 2), "utf-8")
        self.assertEqual(findings(), {"token.differs cn1"})
        self.assertEqual(findings("--rpc-url", network.url), {f"token.differs chain {int(self.validator('eth_chainId'), 16)}"})
        network.run("restart", "cn1")
        self.assertEqual(findings(code=0), set())
