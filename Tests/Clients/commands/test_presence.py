"""Commands do not take a node that they cannot reach for a stopped one."""

import json
import os
import pty
import subprocess
import unittest

from support.constants import FRIEND
from support.network import Network
from support.remote import Machines, Remote


def failure(network, *words):
    process = network.start(*words)
    output, errors = process.communicate()
    assert process.returncode != 0, f"{words}: {output}"
    return output + errors


class Presence(unittest.TestCase):
    def reset_on_a_terminal(self, network, answer):
        keyboard, terminal = pty.openpty()
        for descriptor in (keyboard, terminal):
            self.addCleanup(os.close, descriptor)
        os.write(keyboard, answer)
        return subprocess.run(
            network.command(["reset"]), cwd=network.directory, preexec_fn=lambda: os.login_tty(terminal), timeout=60
        ).returncode

    def test_nothing_is_known_about_a_cluster_without_a_forwarded_port(self):
        with Network(council=1, rangers=0, rpcToken=False) as network:
            network.run("up", "--child", "shop", "--validators", "1", "--rangers", "1", "--base-port", "0")
            network.run("down")
            network.run("prepare", "--kubernetes", "objects.yaml")
            for chain, service in ([], "firetower"), (["--child", "shop"], "firetower-shop"):
                self.assertEqual(network.json("status", "--check", *chain, code=2)[0]["health"]["status"], "unknown")
                for words in ["status", "--check"], ["wait"], ["fund", FRIEND, "1"], ["faults"]:
                    self.assertIn(f"port-forward service/{service} ", failure(network, *words, *chain), words)
                # Mining always starts at the root chain.
                self.assertIn("port-forward service/firetower ", failure(network, "mine", *chain))
            self.assertEqual(self.reset_on_a_terminal(network, b"\n"), 1)
            self.assertTrue((network.folder / "cn1/key").exists())
            self.assertNotIn("objects.yaml", network.run("reset"))
            self.assertFalse(network.folder.exists())

    def test_a_paused_network_is_resumed_and_a_stopped_one_is_started(self):
        with Network(council=1, rangers=0) as network:
            network.run("pause", "cn1")
            for command in "wait", "faults", "heal":
                self.assertIn("resume cn1", failure(network, command))
            network.run("down")
            self.assertNotIn("resume", failure(network, "wait"))

    def test_a_forwarded_port_may_lead_to_any_node(self):
        with Network(council=1, rangers=1, rpcToken=False) as network, Machines(network):
            network.run("prepare", "--kubernetes", "objects.yaml")
            self.assertEqual(network.wait(), {})
            path = network.folder / "network.json"
            record = json.loads(path.read_text())
            one, other = record["nodes"]
            one["rpc"], other["rpc"] = other["rpc"], one["rpc"]
            path.write_text(json.dumps(record))
            network.run("status", "--check")

    def test_a_child_whose_names_do_not_resolve_yet_is_not_down(self):
        with Network(council=1, rangers=0) as network:
            network.run("up", "--child", "shop", "--validators", "1", "--rangers", "0", "--base-port", "0")
            with Machines(network):
                path = network.directory / "cn1/cn1/roster.json"
                roster = json.loads(path.read_text())
                roster["supervisor"] = {"kind": "kubernetes"}
                # The resolver rejects so long a label without asking a name server.
                for host, code in ("127.0.0.1", 1), ("x" * 64, 2):
                    member = roster["chains"][1]["nodes"][0]
                    member["rpc"] = member["rpc"].replace("127.0.0.1", host)
                    path.write_text(json.dumps(roster))
                    Remote(network, network.url).json("status", "--check", "--child", "shop", code=code)

    def test_a_node_at_another_address_differs_from_a_stopped_one(self):
        with Network(council=2, rangers=0) as network, Machines(network) as machines:
            remote, node = Remote(network, network.url), network.nodes["cn1"]
            remote.wait()
            node.wait("cn2 is connected", lambda: node.ask("net_peerCount") == "0x1")
            path = network.directory / "cn1/cn1/roster.json"
            roster = json.loads(path.read_text())
            member = roster["chains"][0]["nodes"][1]
            member["rpc"] = member["rpc"].replace("127.0.0.1", "127.0.0.2")
            path.write_text(json.dumps(roster))
            self.assertIn("cn2 cannot be reached", failure(remote, "inject", "double-commit", "--node", "cn2"))
            machines.stop("cn2")
            node.wait("cn2 is gone", lambda: node.ask("net_peerCount") == "0x0")
            self.assertIn("cn2 is not running", failure(remote, "inject", "double-commit", "--node", "cn2"))
