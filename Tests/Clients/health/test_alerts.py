"""Runs Prometheus with the unchanged files of `firetower example monitoring`, and checks which alerts each fault fires."""

import json
import subprocess
import time
import unittest
import urllib.parse
import urllib.request

from support.client import DEADLINE, wait_until
from support.constants import DEV0
from support.network import Network
from support.ports import free_port

ALERT_SECONDS_MAX = 180
# These take longer than the `for` of any rule about a node.
QUIET_SCRAPES = 8
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def convicted(names):
    return [f"ValidatorConvicted {name}" for name in names]


def alert_names(series):
    return sorted(f"{labels['alertname']} {labels.get('subject', '')}".strip() for labels in series)


class Alerts(unittest.TestCase):
    # If set, transfers are sent through this node during every wait.
    sender = None

    def start(self, **manifest):
        self.network = self.enterContext(Network(validators=4, rangers=2, **manifest))
        self.network.run("example", "monitoring")
        self.folder = self.network.directory / "monitoring"
        self.write_targets()
        self.address = f"127.0.0.1:{free_port()}"
        log = self.folder / "log"
        with log.open("wb") as file:
            process = self.enterContext(subprocess.Popen(
                ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={self.address}"],
                cwd=self.folder, stdout=file, stderr=file))
        self.addCleanup(process.kill)
        wait_until("Prometheus", lambda: process.poll() is not None or b"Server is ready" in log.read_bytes(), pause=0.2)
        self.assertIsNone(process.poll(), log.read_text("utf-8"))

    def write_targets(self):
        nodes = json.loads((self.network.folder / "network.json").read_bytes())["nodes"]
        self.names = {node["name"] for node in nodes}
        targets = [{"targets": [node["rpc"]], "labels": {"node": node["name"]}} for node in nodes]
        (self.folder / "targets.json").write_text(json.dumps(targets), encoding="utf-8")

    def get(self, path, **parameters):
        with DIRECT.open(f"http://{self.address}/api/v1/{path}?{urllib.parse.urlencode(parameters)}", timeout=DEADLINE) as response:
            return json.load(response)["data"]

    def query(self, expression):
        return [series["metric"] for series in self.get("query", query=expression)["result"]]

    def state(self, since, scrapes):
        rules = [rule for group in self.get("rules")["groups"] for rule in group["rules"]]
        alerts = [alert for rule in rules for alert in rule.get("alerts", [])]
        window = max(1, int((time.monotonic() - since) * 1000))
        return {
            "rules": {rule.get("lastError") or rule["health"] for rule in rules},
            "scraped": {labels["node"] for labels in self.query(f"up == 1 and sum_over_time(up[{window}ms]) >= {scrapes}")},
            **{state: alert_names(one["labels"] for one in alerts if one["state"] == state) for state in ("pending", "firing")}}

    def wait_for_alerts(self, *alerts, down=(), scrapes=1):
        """Waits until exactly these fire and none is pending, with all rules evaluated and all running nodes scraped again."""
        expected = {"rules": {"ok"}, "scraped": self.names - set(down), "pending": [], "firing": sorted(alerts)}
        since = time.monotonic()
        while (state := self.state(since, scrapes)) != expected:
            if time.monotonic() - since > ALERT_SECONDS_MAX:
                self.fail(f"expected {expected}, found {state}\n{self.network.run('status', check=False)}")
            if self.sender:
                self.sender.pay()
            time.sleep(0.5)

    def expect_only(self, *alerts, **options):
        """Also checks that no other alert has fired at any time."""
        self.wait_for_alerts(*alerts, **options)
        self.assertEqual(set(alert_names(self.query('ALERTS{alertstate="firing"}[1h]'))) - set(alerts), set())

    def expect_end_after(self, *command):
        self.network.run(*command)
        self.write_targets()
        self.wait_for_alerts()

    def inject(self, *words):
        """Returns the faulty validators."""
        return self.network.json("inject", *words, "--wait", "60s")["culprits"]

    def test_an_honest_network_fires_nothing(self):
        self.start(blockTime="1s")
        self.network.clients[-1].pay()
        # The chain's time is not the clock of a node.
        self.network.clients[0]("evm_increaseTime", 3600)
        self.expect_only(scrapes=QUIET_SCRAPES)

    def test_an_idle_network_with_a_token_fires_nothing_until_it_is_stopped(self):
        self.start(rpcToken="not-known-to-prometheus")
        self.expect_only(scrapes=QUIET_SCRAPES)
        self.network.run("down")
        self.wait_for_alerts(*(f"ScrapeFailing {name}" for name in self.names), down=self.names)

    def test_a_sealed_invalid_block_fires_until_the_recovery(self):
        self.start(blockTime="1s")
        signers = self.inject("wrong-state-root")
        self.assertEqual(len(signers), 3)
        self.expect_only("InvalidBlockSealed", *convicted(signers))
        self.expect_end_after("recover")

    def test_a_fork_fires_until_the_recovery(self):
        self.start(blockTime="1s")
        signers = self.inject("fork")
        self.assertEqual(len(signers), 2)
        self.expect_only("ChainForked", *convicted(signers))
        self.expect_end_after("recover")

    def test_a_double_vote_fires_until_the_validator_is_removed(self):
        self.start(blockTime="1s")
        self.inject("double-commit", "--node", "cn2")
        self.expect_only("ValidatorConvicted cn2")
        self.expect_end_after("remove", "cn2")

    def test_silence_fires_while_it_lasts(self):
        self.start(blockTime="1s")
        self.network.run("inject", "silent-validator", "--node", "cn4", "--repeat")
        self.expect_only("ValidatorSilent cn4")
        self.expect_end_after("inject", "--cancel")

    def test_censorship_fires_while_it_lasts(self):
        self.start(blockTime="1s")
        self.network.run("inject", "censorship", "--node", "cn3", "--account", DEV0)
        self.sender = self.network.clients[-1]
        self.expect_only("ValidatorCensoring cn3")
        self.expect_end_after("inject", "--cancel")

    def test_skewed_clocks_fire_until_they_are_corrected(self):
        self.start(blockTime="1s")
        self.network.run("skew", "cn3", "--ahead", "60s")
        self.network.run("skew", "rn1", "--behind", "10s")
        self.expect_only("ClockSkewed cn3", "ValidatorFailingTurns cn3", "ClockSkewed rn1")
        self.expect_end_after("inject", "--cancel")

    def test_a_stall_fires_until_there_is_a_quorum(self):
        self.start(blockTime="1s")
        self.network.run("pause", "cn1")
        self.network.run("kill", "cn2")
        self.expect_only("ChainStalled", "ValidatorDown cn1", "ValidatorDown cn2", down=["cn1", "cn2"])
        self.network.run("resume", "cn1")
        self.expect_end_after("start", "cn2")

    def test_a_dead_ranger_fires_until_it_is_started(self):
        self.start(blockTime="1s")
        self.network.run("kill", "rn2")
        self.expect_only("RangerDown rn2", down=["rn2"])
        self.expect_end_after("start", "rn2")
