"""Injects, lists and recovers faults by URL alone: under the launcher, with nodes that share no file, and through a liar."""

import http.server
import json
import signal
import threading
import time
import unittest
import urllib.request
from contextlib import contextmanager, suppress

from support.network import Network
from support.remote import Machines, Remote


@contextmanager
def liar(url, edit):
    """The URL of a proxy that passes each JSON object of a response through `edit`."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            request = urllib.request.Request(url, self.rfile.read(int(self.headers["content-length"])))
            with urllib.request.urlopen(request) as response:
                body = json.dumps(json.load(response, object_hook=edit)).encode()
            # A command that has found the lie does not wait for its other responses.
            with suppress(ConnectionError):
                self.wfile.write(
                    b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body)
                )

    class Server(http.server.ThreadingHTTPServer):
        request_queue_size = 64

    with Server(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def replacing(key, change):
    return lambda value: value | {key: change(value[key])} if value.get(key) else value


class ByURL(unittest.TestCase):
    def test_a_culprit_cannot_accuse_the_honest(self):
        with Network(rangers=1) as network:
            remote = Remote(network, network.url)
            guilty = remote.json("inject", "wrong-state-root", "--node", "cn1", "--wait", "10s")["convicted"]
            (honest,) = [address for address, name in network.names.items() if name not in [*guilty, "rn1"]]
            lies = [
                (lambda value: value, [0, 0, 0]),
                (replacing("guilty", lambda _: [honest]), [2, 1, 1]),
                (replacing("evidence", lambda proof: proof[:-2]), [2, 1, 1]),
                (lambda value: value | {"signers": [honest]} if "lastGoodHeight" in value else value, [0, 0, 1]),
                (replacing("genesisHash", lambda _: "0x" + "11" * 32), [2, 1, 1]),
            ]
            commands = [["faults", "--expect", "wrong-state-root"], ["explain"], ["recover", "--dry-run"]]
            for edit, codes in lies:
                with liar(network.url, edit) as url:
                    self.assertEqual([Remote(network, url).exit_code(*words) for words in commands], codes)
            with liar(network.url, replacing("nodes", lambda nodes: nodes[1:])) as url:
                removed = Remote(network, url).json("recover", "--dry-run")["removed"]
                self.assertEqual(sorted(network.names.get(name.lower(), name) for name in removed), guilty)
            self.assertEqual(remote.json("recover")["removed"], guilty)
            self.assertEqual(*(sorted({fault["id"] for fault in way.json("faults")}) for way in (remote, network)))
            remote.run("faults", "save", remote.json("faults")[0]["id"], "proof", "--bundle")
            self.assertEqual(
                network.exit_code("verify-fault", "elsewhere/proof", "--genesis", ".testnet/genesis.json"), 0
            )

    def test_a_proof_may_take_longer_than_a_small_call(self):
        with Network(rangers=1) as network:
            proof = network.json("inject", "overspend", "--level", "proposal", "--wait", "10s")["proofs"][0]["id"]
            with liar(network.url, replacing("evidence", lambda evidence: time.sleep(6) or evidence)) as url:
                Remote(network, url).run("faults", "save", proof, "proof")
            network.run("verify-fault", "elsewhere/proof", "--genesis", ".testnet/genesis.json")

    def test_a_proof_that_only_stopped_nodes_have_is_no_success(self):
        with Network() as network:
            network.run("stop", "rn2")
            remote = Remote(network, network.url)
            self.assertEqual(remote.exit_code("faults", "--expect", "none"), 0)
            remote.run("inject", "double-commit", "--wait", "10s")
            network.run("down")
            network.run("start", "rn2")
            self.assertEqual(Remote(network, network.nodes["rn2"].url).exit_code("faults", "--expect", "none"), 2)

    def test_nodes_that_share_no_file(self):
        with Network(rangers=1) as network, Machines(network) as machines:
            remote, late = Remote(network, network.url), network.nodes["cn4"]
            self.assertEqual(remote.wait(), {})
            # Only a ranger's log shows this fault.
            remote.run("inject", "too-few-seals", "--wait", "10s")
            machines.stop("cn4")
            self.assertEqual(list(remote.wait()), ["cn4"])
            remote.run("inject", "double-commit", "--node", "cn2", "--wait", "10s")
            # cn4 may have the only proof of another fault.
            self.assertEqual(remote.exit_code("faults", "--expect", "double-commit"), 2)
            self.assertEqual(remote.exit_code("faults", "--expect", "none"), 1)
            remote.run("faults", "--expect", "double-commit", "--skip-unreadable")
            remote.run("delay", "cn1-cn4", "20ms")
            Remote(network, network.nodes["rn1"].url).run("delay", "cn2-cn4", "30ms")
            machines.start("cn4")
            faults = late.wait("it has the link faults", lambda: late.ask("council_links")["faults"])
            self.assertEqual([(link["one"], link["delay"]) for link in faults], [("cn1", 20), ("cn2", 30)])
            self.assertEqual(remote.json("heal")["absent"], [])
            self.assertEqual(remote.json("rollback", 1)["absent"], [])
            self.assertEqual(network.everywhere("eth_blockNumber"), {'"0x1"'})
            try:
                for process in machines.processes.values():
                    process.send_signal(signal.SIGSTOP)
                self.assertEqual([network.exit_code(command) for command in ("down", "reset")], [1, 1])
            finally:
                for process in machines.processes.values():
                    process.send_signal(signal.SIGCONT)
