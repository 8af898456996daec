"""The nodes share one verdict for their metrics, and it agrees with `status`."""

import re
import signal
import unittest
import urllib.request

from support.client import DEADLINE, wait_until
from support.network import Network
from support.remote import Machines


class SharedVerdict(unittest.TestCase):
    def setUp(self):
        self.network = self.enterContext(Network(validators=4, rangers=1, like="anvil"))
        self.rpc = self.network.clients[0]
        self.expect_everywhere(("healthy", set()))

    def scrape(self, name):
        with urllib.request.urlopen(f"{self.network.nodes[name].url}/metrics", timeout=DEADLINE) as response:
            return response.read().decode()

    def verdict(self, name):
        text = self.scrape(name)
        problems = re.findall(r'^firetower_health_finding{code="(.*?)",severity="(?!notice)\w+",subject="(.*?)"}', text, re.M)
        return re.search(r'^firetower_health_status{status="(\w+)"} 1', text, re.M)[1], {" ".join(one) for one in problems}

    def expect_everywhere(self, expected):
        for name in self.network.nodes:
            wait_until(f"{expected} in the metrics of {name}", lambda name=name: self.verdict(name) == expected, pause=0.2)

    def expect_status_everywhere(self):
        def agree():
            expected = self.network.health()
            return all(self.verdict(name) == expected for name in self.network.nodes)

        wait_until("all metrics agree with status", agree, pause=0.2)

    def calls(self, name, method):
        return sum(map(int, re.findall(rf'^firetower_rpc_requests_total{{method="{method}".*}} (\d+)', self.scrape(name), re.M)))

    def test_scrapes_share_a_survey(self):
        def surveys_for_ten_scrapes():
            before = self.calls("rn1", "council_nodeHealth")
            for name in [*self.network.nodes] * 2:
                self.scrape(name)
            return self.calls("rn1", "council_nodeHealth") - before

        # A busy machine may let the verdict expire during one attempt.
        wait_until("ten scrapes with at most one survey", lambda: surveys_for_ten_scrapes() <= 1)
        self.assertGreater(self.calls("cn1", "council_recentHealth"), 0)

    def test_council_health_is_never_reused(self):
        before = self.calls("rn1", "council_nodeHealth")
        for _ in range(5):
            self.rpc("council_health")
        self.assertGreaterEqual(self.calls("rn1", "council_nodeHealth") - before, 5)

    def test_the_next_scrape_shows_a_node_that_is_down(self):
        for name, command, undo in [("cn1", "stop", "start"), ("cn1", "pause", "resume"), ("cn3", "pause", "resume")]:
            with self.subTest(name, command=command):
                self.network.run(command, name)
                for other in self.network.nodes.keys() - {name}:
                    self.assertIn(f"validator.down {name}", self.verdict(other)[1])
                self.network.run(undo, name)
                self.expect_everywhere(("healthy", set()))

    def test_without_process_ids_a_frozen_or_stopped_first_node_is_shown(self):
        def expect_down():
            wait_until("cn1 is down in the metrics", lambda: "validator.down cn1" in self.verdict("cn3")[1], pause=0.2)

        with Machines(self.network) as machines:
            self.expect_everywhere(("healthy", set()))
            self.assertGreater(self.calls("cn1", "council_recentHealth"), 0)
            machines.processes["cn1"].send_signal(signal.SIGSTOP)
            try:
                expect_down()
            finally:
                machines.processes["cn1"].send_signal(signal.SIGCONT)
            self.expect_everywhere(("healthy", set()))
            machines.stop("cn1")
            expect_down()

    def test_a_partition_of_the_first_node_is_shown(self):
        self.network.run("partition", "cn1", "/", "cn2", "cn3", "cn4", "rn1")
        self.assertNotEqual(self.network.health()[0], "healthy")
        self.expect_status_everywhere()

    def test_a_fault_of_the_first_node_is_shown_until_the_recovery(self):
        self.network.run("inject", "wrong-state-root", "--node", "cn1", "--wait", "60s")
        self.assertIn("chain.fault chain 31337", self.network.health()[1])
        self.expect_status_everywhere()
        self.network.run("recover", "--keep-validators")
        for name in self.network.nodes:
            self.assertNotIn("chain.fault chain 31337", self.verdict(name)[1])
        self.expect_status_everywhere()

    def test_no_verdict_outlasts_a_revert_a_load_or_a_reset(self):
        self.rpc.pay()
        snapshot, state = self.rpc("evm_snapshot"), self.rpc("anvil_dumpState")
        self.rpc.pay()
        for change in [("evm_revert", snapshot), ("anvil_loadState", state), ("anvil_reset",)]:
            with self.subTest(change[0]):
                for _ in range(3):
                    self.rpc("council_health")
                before = self.calls("rn1", "council_nodeHealth")
                self.rpc(*change)
                self.network.wait()
                # The count includes the survey for this scrape, and starts from 0 if the node has restarted.
                self.assertNotIn(self.calls("rn1", "council_nodeHealth"), (0, before))
                self.expect_everywhere(("healthy", set()))

    def test_a_node_of_another_network_gets_no_verdict(self):
        self.assertIsNone(self.rpc("council_recentHealth", f"0x{1:040x}", f"0x{0:064x}"))
