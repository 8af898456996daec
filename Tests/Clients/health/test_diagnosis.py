"""`status`, `explain`, `council_health` and the dashboard report the same findings, by directory and by URL."""

import json
import shutil
import subprocess
import tempfile
import unittest
from contextlib import suppress
from pathlib import Path

from support.client import Client, block, mined, wait_until
from support.constants import DEV0, DEV1
from support.dashboard import Dashboard
from support.network import Network
from support.ports import free_port

CHAIN = "chain 31337"
# `explain` reports only these.
DIAGNOSIS_CHECKS = {"chain", "nodes", "rangers"}


def labels(findings):
    return {f"{finding['code']} {finding['subject']}" for finding in findings}


def summary(report):
    return report["status"], labels(report["findings"])


class SecondProcess:
    """Runs a copy of a stopped node's files on other ports, without the launcher."""

    def __init__(self, network, name, peers=None):
        self.network = network
        self.folder = Path(tempfile.mkdtemp(dir=network.directory), name)
        shutil.copytree(network.folder / name, self.folder, ignore=shutil.ignore_patterns("pid", "log"))
        shutil.copy(network.folder / "genesis.json", self.folder.parent)
        file = self.folder / "config.json"
        settings = json.loads(file.read_bytes())
        settings |= {key: f"127.0.0.1:{free_port()}" for key in ("listen", "rpc", "webSocket")}
        file.write_text(json.dumps(settings | {"peers": peers or settings["peers"]}), encoding="utf-8")
        self.listen, self.rpc = settings["listen"], Client(f"http://{settings['rpc']}")

    def __enter__(self):
        with (self.folder / "log").open("wb") as log:
            command = self.network.command(["run", "--config", self.folder / "config.json"])
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        try:
            wait_until(f"the second process of {self.folder.name}", self.responds)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait()

    def responds(self):
        with suppress(OSError):
            return "result" in self.rpc.answer("eth_blockNumber")
        return False


class Readers(unittest.TestCase):
    """Four validators and two rangers. The readers that take a URL ask rn1."""

    @classmethod
    def setUpClass(cls):
        cls.page = cls.enterClassContext(Dashboard())

    def start(self):
        self.network = self.enterContext(Network(validators=4, rangers=2, chainId=31337))
        self.rpc = {name: Client(node.url) for name, node in self.network.nodes.items()}
        self.addresses = {name: address for address, name in self.network.names.items()}
        self.by_url = ("--rpc-url", self.rpc["rn1"].url)
        self.network.run("mine", 1)
        self.network.wait()
        self.page.open(self.rpc["rn1"].url)

    def badge(self):
        read = "(({status, findings, notices}) => [status, `${findings},${notices}`])"
        status, listed = self.page.run(f"{read}(document.querySelector('#health')?.dataset ?? {{}})")
        return status, set(listed.split(",")) - {""}

    def await_equal(self, reader, read, expected):
        try:
            wait_until(f"{reader} reports {expected}", lambda: read() == expected, pause=0.2)
        except AssertionError as error:
            self.fail(f"{error}; it now reports {read()}")

    def expect(self, status, *findings):
        """Checks every reader, and returns the nodes of `status --json` by name."""
        expected = (status, set(findings))
        # Peers notice a change of a link only after the command has returned, and the dashboard polls.
        self.await_equal("council_health", lambda: summary(self.rpc["rn1"]("council_health")), expected)
        # A paused node costs each command one timeout, so they run at the same time.
        commands = [(name, "--json", *place) for name in ("status", "explain") for place in ((), self.by_url)]
        processes = [self.network.start(*words) for words in commands]
        outputs = [process.communicate() for process in processes]
        self.assertEqual([process.returncode for process in processes], [0] * len(commands), outputs)
        local, remote, *explanations = (json.loads(output) for output, _ in outputs)
        self.assertEqual([summary(nodes[0]["health"]) for nodes in (local, remote)], [expected] * 2)
        diagnosed = labels(one for one in local[0]["health"]["findings"] if one["check"] in DIAGNOSIS_CHECKS)
        self.assertEqual([labels(one["findings"]) for one in explanations], [diagnosed] * 2)
        self.await_equal("the dashboard", self.badge, expected)
        return {node["name"]: node for node in local}

    def remedies(self):
        return {one["code"]: one.get("remedy") for one in self.rpc["rn1"]("council_health")["findings"]}

    def cut_off(self, name):
        self.network.run("partition", name, "/", ",".join(other for other in self.rpc if other != name))

    def peers(self, rpc):
        return {self.network.names[peer.lower()] for peer in rpc("council_status")["peers"]}

    def test_outages(self):
        self.start()
        run = self.network.run
        self.expect("healthy")

        run("stop", "cn4")
        self.expect("degraded", "validator.down cn4")
        self.assertEqual(self.remedies(), {"validator.down": "start cn4"})

        run("stop", "cn3")
        self.expect("failing", f"chain.stalled {CHAIN}", "validator.down cn3", "validator.down cn4")
        run("up")

        run("pause", "cn4")
        self.expect("degraded", "validator.down cn4")
        self.assertEqual(self.remedies(), {"validator.down": "resume cn4"})
        run("resume", "cn4")

        self.cut_off("cn2")
        self.expect("degraded", "validator.cutOff cn2")
        self.assertEqual(self.remedies(), {"validator.cutOff": "heal"})
        run("heal")

        run("stop", "cn3")
        run("stop", "cn4")
        run("recover", "--without", "cn3,cn4")
        self.expect("healthy", "observer.down cn3", "observer.down cn4")

    def test_an_invalid_block_and_a_missed_recovery(self):
        self.start()
        network, rn1 = self.network, self.rpc["rn1"]
        network.run("inject", "hidden-mint", "--node", "cn1", "--wait", "30s")
        convicted = [f"validator.convicted {name}" for name in ("cn1", "cn2", "cn3")]
        self.expect("failing", f"chain.fault {CHAIN}", *convicted)
        self.assertEqual(self.remedies()["chain.fault"], "recover")

        wait_until("rn2 has halted", lambda: self.rpc["rn2"]("council_status")["stopped"])
        self.cut_off("rn2")
        network.run("recover", "--keep-validators")
        receipt = mined(rn1, rn1.pay())
        self.expect("degraded", "node.missedRollback rn2", "ranger.cutOff rn2", *convicted)

        def state():
            return block(rn1)["hash"], rn1("council_status")["eraId"], len(rn1("council_members")["members"])

        before = state()
        self.assertEqual(before[::2], (receipt["blockHash"], 4))
        for place in ((), self.by_url):
            self.assertFalse(network.json("recover", *place)["recovered"])
        self.assertEqual(state(), before)

        for name in self.rpc.keys() - {"rn2"}:
            network.run("stop", name)
        for place in ((), ("--rpc-url", self.rpc["rn2"].url)):
            self.assertNotEqual(network.exit_code("recover", *place), 0, place)
            self.assertEqual(self.rpc["rn2"]("council_status")["era"], "0x0", place)
        network.run("up")
        network.run("heal")
        self.expect("healthy", *convicted)
        self.assertEqual(state(), before)

    def test_keys_in_other_processes(self):
        self.start()
        network = self.network
        network.run("snapshot", "save", "before")
        for name in ("cn4", "rn2"):
            network.run("stop", name)
        moved, twin = SecondProcess(network, "cn4"), SecondProcess(network, "rn2")
        network.run("start", "rn2")

        with moved:
            self.expect("unknown", "node.elsewhere cn4")
            self.assertNotEqual(network.exit_code("start", "cn4"), 0)
            network.run("stop", "cn3")
            network.run("up")
            self.assertRaises(OSError, self.rpc["cn4"], "eth_blockNumber")
            for command in ("resync cn4", "snapshot restore before"):
                self.assertNotEqual(network.exit_code(*command.split()), 0)
            network.run("down")
            network.run("up")
            self.assertRaises(OSError, self.rpc["cn4"], "eth_blockNumber")
            # The quorum needs both the restarted and the moved validator.
            network.run("stop", "cn2")
            mined(self.rpc["rn1"], self.rpc["rn1"].pay())
        # Moving back includes the vote log.
        shutil.rmtree(network.folder / "cn4/data")
        shutil.copytree(moved.folder / "data", network.folder / "cn4/data")
        network.run("up")

        with twin:
            self.expect("healthy", "node.keyClash rn2")
        self.assertEqual(network.faults(), [])

    def test_two_sealed_branches(self):
        """cn3 and cn4 run twice, and seal one block with cn1 and another with cn2."""
        self.start()
        network, rpc = self.network, self.rpc

        def cut(node, *names):
            node("testnet_setLinks", [{"node": self.addresses[name], "cut": True} for name in names])

        for name in ("cn3", "cn4"):
            network.run("stop", name)
        entries = [json.loads((network.folder / name / "config.json").read_bytes())["listen"] for name in ("cn2", "rn2")]
        third = SecondProcess(network, "cn3", entries)
        fourth = SecondProcess(network, "cn4", [*entries, third.listen])
        network.run("up")
        for name in ("cn1", "cn3", "cn4", "rn1"):
            cut(rpc[name], "cn2", "rn2")
        for name in ("cn2", "rn2"):
            cut(rpc[name], "cn1", "rn1")
        with third, fourth:
            for twin in (third, fourth):
                cut(twin.rpc, "cn1", "rn1")
            wait_until("the second side has a quorum", lambda: (
                self.peers(rpc["cn2"]) == {"cn3", "cn4", "rn2"} and "cn4" in self.peers(third.rpc)))
            receipts = [mined(rpc[ranger], rpc[validator].pay(sender))
                        for validator, ranger, sender in [("cn1", "rn1", DEV0), ("cn2", "rn2", DEV1)]]
        self.assertEqual([receipt["blockNumber"] for receipt in receipts], ["0x2"] * 2)

        self.expect("failing", f"chain.fault {CHAIN}", "validator.cutOff cn2", "ranger.cutOff rn2")
        self.assertEqual(self.remedies()["chain.fault"], "heal")
        for place in ((), self.by_url):
            self.assertEqual(network.exit_code("wait", *place), 1)
            for words in (["recover"], ["faults", "--expect", "none"]):
                self.assertNotEqual(network.exit_code(*words, *place), 0, (words, place))
        self.assertEqual([block(rpc[name])["hash"] for name in ("rn1", "rn2")], [one["blockHash"] for one in receipts])

        network.run("heal")
        for name in ("rn1", "rn2"):
            proofs = wait_until("a proof of the fork", lambda: [
                one for one in rpc[name]("ranger_getFaults") if one["kind"] == "FORK"])
            self.assertEqual({network.names[one.lower()] for one in proofs[0]["guilty"]}, {"cn3", "cn4"})
            self.assertEqual(proofs[0]["height"], "0x2")
        self.assertLessEqual(max(node.head("number") for node in rpc.values()), 2)
