"""Tests the migration to directory version 2, and the check that one release runs a network."""

import http.server
import json
import shutil
import signal
import threading
import unittest

from replacing.test_interruptions import ACTIONS, Interruptions, contents
from support.client import Client, mined
from support.constants import STRANGER
from support.network import Network, mark_as_version_1


def read(path):
    return json.loads(path.read_text(encoding="utf-8"))


def edit(path, **fields):
    path.write_text(json.dumps(read(path) | fields), encoding="utf-8")


class Killed(Interruptions):
    def unpack(self, store):
        self.start(validators=1, rangers=0)
        self.network.unpack(store)
        self.pristine = shutil.copytree(self.network.folder, self.network.directory / "pristine")

    def trapped(self, order, *words):
        """Runs a command on the stored network, and returns its exit code and its renames."""
        shutil.rmtree(self.network.folder)
        shutil.copytree(self.pristine, self.network.folder)
        (self.trap / "calls").write_text("")
        (self.trap / "order").write_text(order)
        code = self.network.exit_code(*words)
        (self.trap / "order").unlink()
        return code, (self.trap / "calls").read_text().splitlines()

    def files(self):
        return {path: data for path, data in contents(self.network.folder).items() if ".draft-" not in path.name}

    def check_every_write(self, store, chains):
        self.unpack(store)
        _, writes = self.trapped("status 0 before", "status")
        migrated = self.files()
        records = [json.loads(data) for path, data in migrated.items() if path.name == "network.json"]
        self.assertEqual([record["version"] for record in records], [2] * chains)
        self.assertNotIn(b"idlePeriod", b"".join(data for path, data in migrated.items() if path.parts[0] != "snapshots" and path.name == "config.json"))
        self.assertGreater(len(writes), 2 * chains)
        for point in range(1, len(writes) + 1):
            for action in ACTIONS:
                with self.subTest(write=writes[point - 1].strip(), action=action):
                    code, _ = self.trapped(f"status {point} {action}", "status")
                    self.assertEqual(code, 1 if action == "full" else -signal.SIGKILL)
                    self.network.exit_code("status")
                    self.assertEqual(self.files(), migrated)

    def test_a_network_with_services(self):
        self.check_every_write("d1baa94e", chains=1)

    def test_a_child_chain(self):
        self.check_every_write("a156e17", chains=2)

    def test_shards(self):
        self.check_every_write("7908b38", chains=3)

    def test_a_restored_snapshot(self):
        self.unpack("d1baa94e")
        restore = ("snapshot", "restore", "early", "--base-port", 0)

        def first_block():
            [block] = self.network.everywhere("eth_getBlockByNumber", "0x1", False)
            self.network.run("down")
            return block, read(self.network.folder / "network.json")["version"]

        code, calls = self.trapped("restore 0 before", *restore)
        expected = first_block()
        self.assertEqual((code, expected[1]), (0, 2))
        last = next(point for point, call in enumerate(calls, 1) if "next/network.json.draft" in call)
        for point in range(1, last + 1):
            with self.subTest(write=calls[point - 1].strip()):
                self.assertEqual(self.trapped(f"restore {point} after", *restore)[0], -signal.SIGKILL)
                self.network.run(*restore)
                self.assertEqual(first_block(), expected)
                self.assertEqual(contents(self.network.folder / "snapshots"), contents(self.pristine / "snapshots"))


class Settings(unittest.TestCase):
    def test_an_idle_period_becomes_the_empty_block_period_if_it_had_an_effect(self):
        for block_time, stored, expected in (
            ("0s", {"idlePeriod": "90s"}, "90s"),
            ("0s", {"idlePeriod": "1s"}, None),
            ("0s", {"idlePeriod": "90s", "emptyBlockPeriod": "20s"}, "20s"),
            ("250ms", {"idlePeriod": "90s"}, None),
        ):
            with self.subTest(stored), Network(validators=1, rangers=0, blockTime=block_time) as network:
                network.run("down")
                files = [network.folder / "cn1/config.json", network.folder / "manifest.json"]
                for file in files:
                    edit(file, exact=True, **stored)
                    file.chmod(0o644)
                mark_as_version_1(network.folder)
                network.run("up")
                for file in files:
                    self.assertEqual(read(file).get("emptyBlockPeriod"), expected)
                    self.assertEqual((read(file).keys() & {"exact", "idlePeriod"}, file.stat().st_mode & 0o777), (set(), 0o600))

    def test_a_removed_key_is_refused_in_a_current_directory(self):
        with Network(validators=1, rangers=0) as network:
            network.run("down")
            edit(network.folder / "cn1/config.json", idlePeriod="90s")
            self.assertEqual(network.exit_code("up"), 1)


class OtherRelease(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Network(validators=1, rangers=1))
        self.rpc = Client(self.network.url)
        self.version = self.network.run("--version").strip().partition("+")[0]

    def refusal(self, *words, code=1):
        process = self.network.start(*words)
        errors = process.communicate()[1]
        self.assertEqual(process.returncode, code, words)
        return errors

    def test_only_down_reset_and_logs_work_while_it_runs(self):
        mined(self.rpc, self.rpc.pay())
        record = self.network.folder / "network.json"
        for release, mark in (("0.4.0", lambda: mark_as_version_1(record.parent)), ("9.9.9", lambda: edit(record, release="9.9.9"))):
            mark()
            before = record.read_bytes()
            for words in (["status"], ["up"], ["fund", STRANGER, "1"], ["restart", "rn1"], ["snapshot", "save", "x"]):
                errors = self.refusal(*words)
                self.assertEqual([part for part in (release, self.version, "down`", "up`") if part not in errors], [], errors)
            self.network.run("logs")
            self.network.run("down")
            self.assertEqual(record.read_bytes(), before)
            self.network.run("up")
            self.assertEqual(read(record)["release"], self.version)
            self.assertEqual(self.network.everywhere("eth_getBalance", STRANGER, "latest"), {'"0x1"'})
        mark_as_version_1(record.parent)
        self.network.run("reset")
        self.assertFalse(record.exists())

    def test_a_network_that_is_selected_by_its_url_is_refused(self):
        roster = self.rpc("council_roster")
        self.assertEqual(roster.pop("release"), self.version)

        class OldNode(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                body = json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": roster}).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), OldNode))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        errors = self.refusal("wait", "--rpc-url", f"http://127.0.0.1:{server.server_port}", code=2)
        self.assertEqual([part for part in ("0.4.0", self.version) if part not in errors], [], errors)
        self.network.run("wait", "--rpc-url", self.network.url)
