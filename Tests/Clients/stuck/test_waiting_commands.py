"""Checks that each command that sends a transaction names the cause if no block includes it."""

import re
import subprocess
import threading
import time
import unittest

from support.client import wait_until
from support.constants import DEV0, STRANGER
from support.court_programs import TRAP
from support.network import Network

# Each needs a transaction on the root chain. `fund` mints, so no censor can hold it up.
COMMANDS = [
    "bridge send {token} 1 --to child --child shop",
    "channel close bob hub2 --force",
    "channel deposit alice hub1 1",
    "channel open alice bob 1",
    "channel withdraw alice hub2 1",
    "dogecoin deploy --checkpoint dogecoin/checkpoint.hex --payee neofi1wcdMutakbqrUob1ydpXAfQU8K4H1",
    f"fund {STRANGER} 1",
    "plasma deposit alice 1",
    "plasma exit bob --all",
    "reserve burn 1",
    "reserve mint 1",
    f"reserve pay {STRANGER} 1",
    "task dispute",
    "task market",
    "task post trap.wasm",
    "vote block.gaslimit 20000000",
]
CAUSES = {"halted": "has halted|sealed an invalid block|proven fault", "stalled": r"has stalled|cn1 \(stopped\)", "censored": "censored by cn1"}


class Waiting(unittest.TestCase):
    def setUp(self):
        self.network = network = self.enterContext(Network(validators=1, rangers=1, blockTime="500ms", accounts=5))
        (network.directory / "trap.wasm").write_bytes(TRAP)
        network.run("up", "--child", "shop", "--validators", 1, "--rangers", 1, "--block-time", "500ms", "--base-port", 0)
        self.token = network.json("reserve", "up")["address"]
        for line in ("example dogecoin", "reserve mint 100", "bridge deploy", "channel up", "plasma up", "plasma deposit bob 1"):
            network.run(*line.split())

    def first_complaint(self, line, cause, results):
        """Runs the command until it has named the cause."""
        start, said = time.monotonic(), []
        words = self.network.command(line.format(token=self.token).split())
        with subprocess.Popen(words, cwd=self.network.directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            for text in process.stdout:
                said.append(text)
                if re.search(CAUSES[cause], text):
                    break
            process.kill()
        results[line] = "".join(said)
        print(f"{cause}: {line.split(' {')[0][:30]}: {time.monotonic() - start:.1f} s")

    def walk(self, cause, commands):
        results = {}
        threads = [threading.Thread(target=self.first_complaint, args=(line, cause, results)) for line in commands]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual({line: text for line, text in results.items() if not re.search(CAUSES[cause], text)}, {})
        self.assertEqual([line for line, text in results.items() if " fund 0x" in text], [])
        self.assertEqual(len(results), len(commands))

    def test_on_a_halted_chain(self):
        self.network.run("inject", "hidden-mint", "--wait", "60s")
        self.walk("halted", COMMANDS)

    def test_on_a_stalled_chain(self):
        self.network.run("stop", "cn1")
        self.walk("stalled", COMMANDS)

    def test_under_censorship(self):
        chain = self.network.clients[0]
        services = [node["status"]["account"] for feature in ("channel", "plasma") for node in chain(f"{feature}_nodes")]
        voter = chain("council_members")["members"][0]["rewardAddress"]
        for account in (*chain("eth_accounts"), *services, voter):
            self.network.run("inject", "censorship", "--account", account)
        chain.pay(DEV0)
        wait_until("the report", lambda: self.network.clients[1]("ranger_conduct")[0]["observed"])
        self.walk("censored", [line for line in COMMANDS if not line.startswith("fund")])

        def blocked():
            return [one for one in chain("council_health")["findings"] if one["code"].endswith(".blocked")]

        wait_until("both kinds of service", lambda: {one["code"] for one in blocked()} >= {"channel.blocked", "plasma.blocked"}, pause=0.5)
        for finding in blocked():
            self.assertNotIn("fund", finding["advice"])
            self.assertRegex(finding["message"], CAUSES["censored"])
