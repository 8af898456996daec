"""Checks health, readiness, barriers and the dashboard of nodes that share no file, through one node's port."""

import json
import re
import select
import signal
import socket
import socketserver
import threading
import unittest
from contextlib import contextmanager, suppress
from urllib.parse import urlsplit

import requests

from support.constants import FRIEND
from support.dashboard import Dashboard
from support.network import Network, verdict
from support.remote import Machines, Remote


def serving(network, names):
    return {name for name in names if requests.get(f"{network.nodes[name].url}/serving", timeout=30).ok}


@contextmanager
def ingress(url):
    """Serves a node only below /chain/, and removes that prefix."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with suppress(ConnectionError), socket.create_connection(("127.0.0.1", urlsplit(url).port)) as node:
                while data := (source := select.select([self.request, node], [], [])[0][0]).recv(65536):
                    if source is node:
                        self.request.sendall(data)
                    elif re.match(rb"(GET|POST) /(?!chain/)", data):
                        return
                    else:
                        node.sendall(re.sub(rb"^(GET|POST) /chain/", rb"\1 /", data))

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_address[1]}/chain/"
        finally:
            server.shutdown()


class OwnFiles(unittest.TestCase):
    def test_stopped_nodes_count_as_under_the_launcher(self):
        def check():
            expected = ("degraded", {"validator.down cn4", "ranger.down rn1"})
            self.assertEqual(remote.wait(), {"cn4": "stopped", "rn1": "stopped"})
            self.assertEqual([network.health(), remote.health(), verdict(node.ask("council_health"))], [expected] * 3)
            self.assertEqual(verdict(node.ask("council_nodeHealth")), expected)
            node.ask("anvil_setBalance", FRIEND, "0x1")
            snapshot = node.ask("evm_snapshot")
            node.ask("anvil_setBalance", FRIEND, "0x2")
            node.ask("anvil_dropAllTransactions")
            self.assertTrue(network.nodes["cn2"].ask("evm_revert", snapshot))
            self.assertEqual(network.nodes["cn3"].ask("eth_getBalance", FRIEND, "latest"), "0x1")

        with Network(rangers=1) as network:
            remote, node = Remote(network, network.url), network.nodes["cn1"]
            for name in ("cn4", "rn1"):
                network.run("stop", name)
            check()
            with Machines(network) as machines:
                remote.wait()
                remote.run("status", "--check")
                for name in ("cn4", "rn1"):
                    machines.stop(name)
                check()

    def test_a_ranger_that_the_roster_lacks_is_only_a_notice(self):
        with Network(council=1, rangers=2) as network, Machines(network):
            remote, node = Remote(network, network.url), network.nodes["cn1"]
            remote.wait()
            remote.run("status", "--check")
            path = network.directory / "cn1/cn1/roster.json"
            roster = json.loads(path.read_text())
            ranger = roster["chains"][0]["nodes"].pop()
            path.write_text(json.dumps(roster))
            for report in (remote.json("status", "--check")[0]["health"], node.ask("council_health")):
                self.assertEqual(verdict(report), ("healthy", set()))
                unlisted = [one["subject"].lower() for one in report["findings"] if one["code"] == "ranger.unlisted"]
                self.assertEqual(unlisted, [ranger["address"].lower()])

    def test_only_honest_nodes_serve_after_a_sealed_fault(self):
        with Network(rangers=1) as network, Machines(network) as machines:
            remote, names = Remote(network, network.url), set(network.nodes)
            remote.wait()
            self.assertEqual(serving(network, names), names)
            guilty = set(remote.json("inject", "wrong-state-root", "--wait", "10s")["convicted"])
            for name in names - guilty:
                node = network.nodes[name]
                node.wait("it has halted", lambda node=node: node.ask("council_status")["stopped"])
            self.assertEqual(serving(network, names), names - guilty)
            for name in names - guilty:
                machines.stop(name)
            self.assertEqual(serving(network, guilty), set())
            for name in names - guilty:
                machines.start(name)
            self.assertEqual(remote.try_wait(), (1, {}))
            Remote(network, network.nodes["rn1"].url).run("recover", "--keep-validators")
            self.assertEqual(serving(network, names), names)

    def test_a_node_runs_commands_only_for_a_client_with_the_token(self):
        def command(words, **token):
            request = {"jsonrpc": "2.0", "id": 1, "method": "testnet_command", "params": [words], **token}
            return requests.post(network.url, json=request, timeout=30).json()

        token = "a-token-for-this-test"
        with Network(council=1, rangers=1, rpcToken=token) as network, Machines(network):
            self.assertIn("error", command(["delay", "all", "5ms"]))
            self.assertEqual(command(["delay", "all", "5ms"], token=token)["result"]["exitCode"], "0x0")
            self.assertEqual(len(network.nodes["rn1"].ask("council_links")["faults"]), 1)
            self.assertIn("error", command(["stop", "rn1"], token=token))


class Silence(unittest.TestCase):
    def test_a_frozen_node_is_named(self):
        with Network(rangers=1) as network, Machines(network) as machines:
            remote = Remote(network, network.url)
            remote.wait()
            machines.processes["cn4"].send_signal(signal.SIGSTOP)
            try:
                self.assertEqual(remote.health(), ("degraded", {"validator.down cn4"}))
                self.assertEqual(list(remote.wait()), ["cn4"])
                network.nodes["cn1"].ask("evm_snapshot")
            finally:
                machines.processes["cn4"].send_signal(signal.SIGCONT)

    def test_peers_without_reachable_ports_are_not_down(self):
        with Network(rangers=1) as network, Machines(network):
            remote, node = Remote(network, network.url), network.nodes["cn1"]
            remote.wait()
            path = network.directory / "cn1/cn1/roster.json"
            roster = json.loads(path.read_text())
            for member in roster["chains"][0]["nodes"]:
                member["rpc"] = member["rpc"].replace("127.0.0.1", "127.0.0.2")
            path.write_text(json.dumps(roster))
            self.assertEqual([remote.health(), verdict(node.ask("council_health"))], [("unknown", set())] * 2)
            self.assertEqual(node.ask("testnet_wait")["absent"], [])
            self.assertTrue(node.ask("evm_revert", node.ask("evm_snapshot")))


class OnePort(unittest.TestCase):
    def test_the_dashboard_works_below_a_path(self):
        with Network(council=1, rangers=1) as network, ingress(network.url) as url, Dashboard() as page:
            page.open(url)
            page.wait("all nodes run", lambda: page.nodes_in("running") == set(network.nodes))
            page.find("#health[data-status=healthy]")
            page.expect_clean_console()

    def test_the_dashboard_lists_rangers_and_injects(self):
        with Network(rangers=1, blockTime="500ms") as network, Machines(network) as machines, Dashboard() as page:
            url = network.nodes["cn2"].url
            Remote(network, url).wait()
            page.open(url)
            page.wait("all nodes run", lambda: page.nodes_in("running") == set(network.nodes))
            page.go("controls")
            page.act("inject wrong-reward")
            page.go("")
            page.act("recover --keep-validators")
            page.wait("all nodes run again",
                      lambda: page.nodes_in("running") | page.nodes_in("convicted") == set(network.nodes))
            machines.stop("rn1")
            page.wait("the ranger is missed", lambda: "rn1" not in page.nodes_in("running"))
            asked = page.run("performance.getEntriesByType('resource').map((entry) => new URL(entry.name).origin)")
            self.assertEqual(set(asked), {url})
            page.expect_clean_console()
