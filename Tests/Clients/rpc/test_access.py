"""Tests `rpcToken` and hardened nodes (docs/guides/access.md)."""

import base64
import contextlib
import functools
import http.client
import json
import os
import re
import socket
import unittest
from unittest import mock

from eth_account import Account
from websockets.sync.client import connect

from support.access import TOKEN, own_key, privileged_transactions, restart_with, transfer
from support.blob_transactions import Sidecar
from support.client import DEADLINE, Client
from support.constants import MNEMONIC, STRANGER
from support.dashboard import Dashboard, open_overview
from support.gateways import gateway
from support.network import Network

BEARER = f"Bearer {TOKEN}"
UNAUTHORIZED, UNKNOWN_METHOD, INVALID_ARGUMENT = 4100, -32601, -32602
# The server declares what each method does. These patterns say independently what must be protected.
CONTROLS = re.compile(
    r"(anvil|hardhat|evm|tenderly|personal|testnet)_|\w+_(sign|sendTransaction|sendUnsigned|resend)"
    r"|(debug_(setHead|clearTxpool)|council_(announceChallenger|followParent)|governance_vote|istanbul_(propose|discard))$"
)
READS = re.compile(
    r"(anvil|hardhat)_(get(Automine|GenesisTime|IntervalMining|LastBlockWallTime|MiningPaused)|metadata|nodeInfo)$"
    r"|anvil_getBlob(ByHash|sByTransactionHash)$|personal_(ecRecover|listAccounts)$"
    r"|testnet_(clockSkew|conflicts|dryRun|explain|injection\w+|listFaults|network|snapshotContent|timings|wait|waitForEvent)$"
    r"|testnet_selectTransactions$"
)


def is_protected(method):
    return bool(CONTROLS.match(method)) and not READS.match(method)


def call(method, *parameters):
    return {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}


def probe(method):
    """No method takes named parameters, so a permitted call fails without any effect."""
    return call(method) | {"params": {}}


def code(response):
    return response.get("error", {}).get("code")


class Transports(unittest.TestCase):
    """Each transport is a function from a request to its response, over one connection."""

    def http(self, url, authorization=None):
        host, port = url.removeprefix("http://").split(":")
        # At the first request, because the server closes a new connection that stays silent.
        connection = functools.cache(lambda: self.enterContext(socket.create_connection((host, int(port)), DEADLINE)))

        def send(request, authorization=authorization, target="POST /"):
            body, header = json.dumps(request), f"Authorization: {authorization}\r\n" if authorization else ""
            link = connection()
            # In one piece, so that the server takes its shortcut for a repeated head.
            link.sendall(
                f"{target} HTTP/1.1\r\nHost: {host}\r\n{header}Content-Length: {len(body)}\r\n\r\n{body}".encode()
            )
            with contextlib.closing(http.client.HTTPResponse(link)) as response:
                response.begin()
                return json.load(response)

        return send

    def websocket(self, url, authorization=None):
        headers = {"Authorization": authorization} if authorization else {}
        link = self.enterContext(connect(url.replace("http", "ws"), additional_headers=headers, proxy=None))
        return lambda request: link.send(json.dumps(request)) or json.loads(link.recv(DEADLINE))

    def ipc(self, path, token):
        link = self.enterContext(socket.socket(socket.AF_UNIX))
        link.settimeout(DEADLINE)
        link.connect(str(path))
        lines = self.enterContext(link.makefile())
        return lambda request: (
            link.sendall(json.dumps(request | {"token": token}).encode()) or json.loads(lines.readline())
        )

    def relay(self, url, member, authorization=None):
        send = self.http(url, authorization)
        return lambda request: send(call("council_relay", member, request))["result"]["response"]

    def methods(self, url):
        names = [method["name"] for method in Client(url)("rpc.discover")["methods"]]
        self.assertLessEqual({"kaia_sendTransaction", "hardhat_setBalance", "eth_call"}, set(names))
        return names

    def assert_refuses(self, send, names, expected, refusal=UNAUTHORIZED):
        self.assertEqual({name for name in names if code(send(probe(name))) == refusal}, set(expected))

    def assert_refuses_privileged_transactions(self, network, send, refusal):
        for raw in privileged_transactions(network):
            requests = [call(f"eth_sendRawTransaction{kind}", raw) for kind in ("", "Sync", "Conditional")]
            for request in [*requests, call("kaia_sendRawTransaction", raw), call("klay_sendRawTransactions", [raw])]:
                self.assertEqual(code(send(request)), refusal, request)
        signed = transfer(network, own_key(network)).to_0x_hex()
        self.assertEqual(send(call("eth_sendRawTransactionSync", signed))["result"]["status"], "0x1")


class Token(Transports):
    @classmethod
    def setUpClass(cls):
        cls.network = cls.enterClassContext(Network(council=1, rangers=1, rpcToken=TOKEN, mnemonic=MNEMONIC))
        restart_with(cls.network, "rn1", ipc="ipc")
        cls.url = cls.network.nodes["rn1"].url

    def test_every_method_on_every_transport(self):
        table = self.methods(self.url)
        for token, names in [(None, table), (TOKEN[:-1], ["eth_chainId", "eth_sign"]), (TOKEN, table)]:
            bearer = token and f"Bearer {token}"
            basic = token and "Basic " + base64.b64encode(f"anybody:{token}".encode()).decode()
            batch = self.http(self.url, bearer)
            transports = {
                "HTTP": self.http(self.url, bearer),
                "password": self.http(self.url, basic),
                "batch": lambda request, batch=batch: batch([call("eth_chainId"), request, request])[2],
                "WebSocket": self.websocket(self.url, bearer),
                "IPC": self.ipc(self.network.folder / "rn1/ipc", token),
            }
            for name, send in transports.items():
                with self.subTest(transport=name, token=token):
                    self.assert_refuses(send, names, [] if token == TOKEN else filter(is_protected, names))

    def test_a_connection_does_not_keep_the_token(self):
        send = self.http(self.url)
        for header in [BEARER, BEARER, None, None, BEARER, BEARER.upper(), "Basic !", "Bearer", TOKEN, BEARER]:
            expected = INVALID_ARGUMENT if header == BEARER else UNAUTHORIZED
            self.assertEqual(code(send(probe("anvil_impersonateAccount"), header)), expected, header)

    def test_open_methods_give_no_control(self):
        provider = self.enterContext(gateway(self.network.program, directory=self.network.directory))
        for send in (self.http(self.url), self.relay(self.url, "cn1"), self.http(provider.url)):
            self.assert_refuses_privileged_transactions(self.network, send, UNAUTHORIZED)
            self.assertEqual(code(send(call("council_position", {"pause": "0x1"}))), UNAUTHORIZED)
        unsigned = privileged_transactions(self.network)[0]
        self.assertIsNone(code(self.http(self.url, BEARER)(call("klay_sendRawTransactions", [unsigned]))))

    def test_the_gateway_does_not_lend_its_token(self):
        names = self.methods(self.url)
        own = ["council_relay", "gateway_setFaults", "gateway_reorg", "gateway_feeSpike", "eth_futureMethod"]
        provider = self.enterContext(gateway(self.network.program, directory=self.network.directory))
        for transport in (self.http, self.websocket):
            self.assert_refuses(transport(provider.url), names + own, [*filter(is_protected, names), *own])
            self.assertIsNone(code(transport(provider.url, BEARER)(call("evm_mine"))))
        self.assertEqual(code(self.http(provider.url)([call("eth_chainId"), call("evm_mine")])[1]), UNAUTHORIZED)
        self.network.run("gateway", "reorg")

    def test_a_signed_blob_transaction_needs_no_token_at_the_gateway(self):
        provider = Client(self.enterContext(gateway(self.network.program, directory=self.network.directory)).url)
        raw = Sidecar.of(1).signed(Account.create().key, int(provider("eth_chainId"), 16), 0)
        self.assertIn("insufficient funds", provider.answer("eth_sendRawTransaction", raw)["error"]["message"])

    def test_the_token_is_not_sent_to_a_given_upstream(self):
        self.enterContext(mock.patch.dict(os.environ, FIRETOWER_RPC_TOKEN=TOKEN))
        provider = self.enterContext(gateway(self.network.program, "--upstream", self.url))
        self.assertEqual(code(self.http(provider.url)(call("gateway_setFaults", ""))), UNAUTHORIZED)
        self.assertEqual(code(self.http(provider.url, BEARER)(call("evm_mine"))), UNAUTHORIZED)

    def test_the_relay_does_not_lend_its_token(self):
        anonymous, authorized = self.relay(self.url, "cn1"), self.relay(self.url, "cn1", BEARER)
        for name in filter(is_protected, self.methods(self.url)):
            self.assertIn(code(anonymous(probe(name))), (UNAUTHORIZED, UNKNOWN_METHOD), name)
        responses = anonymous([call("evm_mine"), call("eth_chainId") | {"id": 2}])
        self.assertEqual({response["id"]: code(response) for response in responses}, {1: UNAUTHORIZED, 2: None})
        self.assertIsNone(code(authorized(call("evm_mine"))))
        never = ["testnet_command", "council_relay", "eth_sign", "kaia_sendTransaction", "governance_vote"]
        self.assert_refuses(authorized, never, never, UNKNOWN_METHOD)

    def test_commands_and_nodes_find_the_token(self):
        self.network.run("fund", STRANGER, 1)
        self.assertIsNone(code(self.http(self.url, BEARER)(call("anvil_dropAllTransactions"))))
        self.network.run("status", "--rpc-url", self.url)
        self.assertNotEqual(self.network.exit_code("fund", STRANGER, 1, "--rpc-url", self.url), 0)
        self.network.run("fund", STRANGER, 1, "--rpc-url", self.url.replace("//", f"//user:{TOKEN}@"))
        with mock.patch.dict(os.environ, FIRETOWER_RPC_TOKEN=TOKEN):
            self.network.run("fund", STRANGER, 1, "--rpc-url", self.url)
        self.assertEqual(self.network.nodes["cn1"].eth.get_balance(STRANGER), 3 * 10**18)

    def test_an_invalid_token_is_refused_and_not_shown(self):
        for token in ("too-short", f"{TOKEN} with spaces"):
            (self.network.directory / "invalid.json").write_text(json.dumps({"rpcToken": token}), "utf-8")
            process = self.network.start("prepare", "--dir", "invalid", "--manifest", "invalid.json")
            output = "".join(process.communicate())
            self.assertNotEqual(process.returncode, 0)
            self.assertIn("rpcToken", output)
            self.assertNotIn(token, output)

    def test_the_token_stays_secret(self):
        for path in self.network.folder.rglob("*"):
            if path.is_file() and TOKEN.encode() in path.read_bytes():
                self.assertIn(path.name, (".env", "config.json", "manifest.json"))
                self.assertEqual(path.stat().st_mode & 0o077, 0, path)
        roster = json.dumps(Client(self.url)("council_roster"))
        self.assertNotIn(own_key(self.network).hex(), roster)
        self.assertNotIn(TOKEN, roster + self.network.run("up", "--json") + self.network.run("status", "--json"))


class Hardened(Transports):
    def test_a_node_with_development_off_refuses_control(self):
        network = self.enterContext(Network(council=1, rangers=1, unlockAccounts=False))
        url, mint = network.nodes["rn1"].url, call("anvil_setBalance", STRANGER, "0x1")
        self.assertIsNone(code(self.http(url)(mint)))
        restart_with(network, "rn1", allowFaultInjection=False, development=True)
        self.assertIsNone(code(self.http(url)(mint)))
        restart_with(network, "rn1", remove=["development"])
        names = [name for name in self.methods(network.url) if is_protected(name)]
        for send in (self.http(url), self.websocket(url, BEARER), self.relay(url, "cn1")):
            self.assert_refuses(send, names, names, UNKNOWN_METHOD)
            self.assert_refuses_privileged_transactions(network, send, UNKNOWN_METHOD)
        # It still follows the drops of other nodes.
        Client(network.url)("evm_setAutomine", False)
        queued = Client(url)("eth_sendRawTransaction", transfer(network, own_key(network)).to_0x_hex())
        Client(network.url)("anvil_dropAllTransactions")
        self.assertIsNone(Client(url)("eth_getTransactionByHash", queued))

    def test_the_relay_grants_nothing_that_its_node_lacks(self):
        network = self.enterContext(Network(council=1, rangers=1))
        url, mint = network.nodes["rn1"].url, call("anvil_setBalance", STRANGER, "0x1")
        restart_with(network, "rn1", allowFaultInjection=False, development=True)
        self.assertIsNone(code(self.http(url)(mint)))
        self.assertEqual(code(self.relay(url, "cn1")(call("testnet_callOff"))), UNKNOWN_METHOD)
        restart_with(network, "cn1", rpcToken=TOKEN)
        self.assertEqual(code(self.relay(url, "cn1")(mint)), UNAUTHORIZED)


class Features(Transports):
    def assert_guarded(self, url, token=TOKEN):
        self.assertEqual(code(self.http(url)(probe("eth_sign"))), UNAUTHORIZED)
        self.assertEqual(code(self.http(url, f"Bearer {token}")(probe("eth_sign"))), INVALID_ARGUMENT)

    def assert_rolls_back(self, network, url):
        send = self.http(url, BEARER)
        snapshot = send(call("evm_snapshot"))["result"]
        network.run("fund", STRANGER, 1)
        self.assertEqual(send(call("evm_revert", snapshot)), {"jsonrpc": "2.0", "id": 1, "result": True})
        self.assertEqual(network.wait(), {})

    def test_channel_and_plasma_nodes(self):
        network = self.enterContext(Network(council=1, rangers=1, rpcToken=TOKEN))
        for line in (
            "channel up",
            "channel pay alice bob 1",
            "plasma up",
            "plasma deposit alice 2",
            "plasma pay alice bob 2",
        ):
            network.run(*line.split())
        for service in Client(network.url)("channel_nodes") + Client(network.url)("plasma_nodes"):
            self.assertIsNotNone(service["status"])
            for route in ["faults", "position"] + ["payments"] * (service["name"] == "alice"):
                self.assertEqual(code(self.http(service["url"])({}, target=f"POST /v1/{route}")), "unauthorized")
        self.assert_rolls_back(network, network.url)

    def test_children_and_added_nodes_inherit_the_token_and_its_change(self):
        network = self.enterContext(Network(council=1, rangers=0, rpcToken=TOKEN))
        network.run("add", "ranger")
        child = network.json("up", "--child", "shop", "--validators", 1, "--rangers", 0, "--block-time", "250ms")
        urls = [network.clients[1].url, child["nodes"][0]["rpcUrl"]]
        for url in urls:
            self.assert_guarded(url)
        self.assert_rolls_back(network, network.url)
        network.run("down")
        (network.directory / "manifest.json").write_text(
            json.dumps(network.manifest | {"rpcToken": TOKEN * 2}), "utf-8"
        )
        network.run("up", "--manifest", "manifest.json")
        for url in urls:
            self.assert_guarded(url, TOKEN * 2)

    def test_shards_and_their_router(self):
        network = self.enterContext(Network(shards=2, council=1, rangers=1, blockTime="2s", rpcToken=TOKEN))
        router = network.json("shards")["url"]
        self.assert_rolls_back(network, router)
        authorized = self.http(router, BEARER)
        names = [*self.methods(network.url), "shard_locate"]
        names = [name for name in names if code(authorized(probe(name))) != UNKNOWN_METHOD]
        for transport in (self.http, self.websocket):
            self.assert_refuses(transport(router), names, filter(is_protected, names))
        for url in (router, Client(network.url)("shard_nodes")[0]["nodes"][0]):
            self.assert_guarded(url)

    def test_the_dashboard_asks_for_the_token(self):
        network = self.enterContext(Network(council=1, rangers=1, blockTime="500ms", rpcToken=TOKEN))
        page = self.enterContext(Dashboard())
        open_overview(page, network)
        page.go("controls")
        page.fill("#payee", STRANGER)
        page.fill("#amount", "1")
        self.assertEqual(page.count("dialog"), 0)
        page.press("button[data-action=pay]")
        for dialog, token in [("dialog", "wrong"), ("dialog[data-wrong]", TOKEN)]:
            page.fill(f"{dialog} input", token)
            page.press(f"{dialog} .primary")
        page.wait_for_success("pay")
        page.act("pay")
        self.assertEqual(network.nodes["cn1"].eth.get_balance(STRANGER), 2 * 10**18)
        page.expect_clean_console()
