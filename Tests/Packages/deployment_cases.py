"""The tests that containers.py runs under Compose, and kubelet.py under Kubernetes."""

import json
import os
import re
import tempfile
import unittest
import urllib.request
from abc import ABC, abstractmethod
from pathlib import Path
from typing import Any
from unittest import mock

from deployments import Deployment
from engine import PROGRAM, attempt, run
from steps import awaited, call

LOG_LINES_MAX: int = 15
PUBLISHED: str = "http://127.0.0.1:8545"


def height(url: str) -> int:
    return int(call(url, "eth_blockNumber"), 16)


def await_blocks(url: str) -> None:
    """Waits for two blocks, because one may already have been on its way."""
    target = height(url) + 2
    awaited(f"block {target} at {url}", lambda: height(url) >= target)


def await_peers(url: str, count: int) -> None:
    awaited(f"{count} peers at {url}", lambda: call(url, "net_peerCount") == hex(count))


class CommandCase(unittest.TestCase):
    """Each test starts in an empty directory."""

    def setUp(self) -> None:
        os.chdir(tempfile.mkdtemp())
        self.selection: list[str] = ["--rpc-url", PUBLISHED]

    def firetower(self, line: str, code: int = 0) -> str:
        return run(PROGRAM, *line.split(), *self.selection, code=code)

    def result(self, line: str, code: int = 0) -> Any:
        return json.loads(self.firetower(f"{line} --json", code))

    def council(self) -> set[str]:
        return {node["name"] for node in self.result("status") if node["hasSeat"]}

    def expect_healthy(self) -> None:
        self.assertEqual(self.result("wait")["absent"], [])
        self.firetower("status --check")


class DeploymentCase(CommandCase, ABC):
    """What must work under every supervisor."""

    kind: type[Deployment]

    def setUp(self) -> None:
        super().setUp()
        self.network: Deployment = self.kind(Path(tempfile.mkdtemp(suffix="net")))
        self.selection = self.network.selection

    def firetower(self, line: str, code: int = 0) -> str:
        """A command that has only a URL needs the generated token and mnemonic, as in the guide."""
        file = self.network.directory / ".env"
        text = file.read_text(encoding="utf-8") if file.exists() else ""
        secrets = re.findall(r'^(?:export )?(FIRETOWER_RPC_TOKEN|FIRETOWER_MNEMONIC)="?([^"\n]*)', text, re.MULTILINE)
        with mock.patch.dict(os.environ, secrets):
            return super().firetower(line, code)

    @abstractmethod
    def expect_readiness_after_fault(self, guilty: set[str]) -> None:
        """Checks the probes of the generated file while the honest nodes have halted."""

    def test_the_tour_of_the_readme_leaves_two_honest_validators(self) -> None:
        self.network.deploy(validators=7)
        self.expect_healthy()
        validators = self.council()
        answer = self.result("inject wrong-state-root --node cn1 --wait 30s --require every-ranger")
        guilty = set(answer["convicted"])
        self.assertEqual((answer["verdict"], len(validators), len(guilty)), ("proven", 7, 5), answer)
        self.assertIn("cn1", guilty)

        [proof] = [fault for fault in call(self.network.url("rn1"), "ranger_getFaults") if len(fault["guilty"]) == 5]
        self.assertEqual((proof["kind"], proof["rule"]), ("EXEC", "stateRoot"))
        self.firetower("faults --expect wrong-state-root")
        self.firetower(f"faults show {proof['id']}")
        self.firetower(f"faults save {proof['id']} fault.proof")
        run(PROGRAM, "verify-fault", "fault.proof", "--genesis", self.network.directory / "genesis.json")
        health = self.result("status --check", code=1)[0]["health"]
        self.assertIn("chain.fault", [finding["code"] for finding in health["findings"]])
        self.expect_readiness_after_fault(guilty)

        recovery = self.result("recover")
        self.assertEqual((set(recovery["removed"]), recovery["height"]), (guilty, answer["height"] - 1))
        self.assertEqual(self.council(), validators - guilty)
        urls = [self.network.url(node) for node in self.network.ports]
        [block] = {call(url, "eth_getBlockByNumber", hex(answer["height"]), False)["hash"] for url in urls}
        self.assertNotIn(block, answer["blocks"])
        await_blocks(self.network.url("rn2"))
        for node in self.network.ports:
            awaited(f"{node} is ready again", lambda: self.network.is_ready(node))

    def test_commands_work_without_stopped_containers_which_return_at_new_addresses(self) -> None:
        self.network.deploy(validators=4)
        self.expect_healthy()
        old_urls = {node: self.network.url(node) for node in ("cn4", "rn2")}
        for node in old_urls:
            self.network.stop(node)
        status = self.result("status --check", code=1)
        self.assertEqual({node["name"] for node in status if node["state"] != "running"}, set(old_urls))
        for health in (status[0]["health"], call(self.network.url("cn2"), "council_health")):
            findings = {(finding["code"], finding["subject"]) for finding in health["findings"]}
            self.assertLessEqual({("validator.down", "cn4"), ("ranger.down", "rn2")}, findings)
        self.assertEqual(len(self.result("wait")["absent"]), 2)
        self.assertEqual(self.result("inject double-commit --node cn2 --wait 30s")["convicted"], ["cn2"])
        self.firetower("faults --expect double-commit --skip-unreadable")
        self.firetower("partition cn1,cn2,cn3 / rn1")
        await_peers(self.network.url("rn1"), 0)
        self.firetower("heal")

        for node, old_url in old_urls.items():
            self.network.start(node)
            self.assertNotEqual(self.network.url(node), old_url)
        for node in old_urls:
            await_peers(self.network.url(node), 5)
        self.expect_healthy()

    def test_an_added_validator_signs_blocks(self) -> None:
        self.network.deploy(validators=4)
        self.expect_healthy()
        self.network.deploy(validators=5)
        self.assertEqual(self.council(), {"cn1", "cn2", "cn3", "cn4"})
        self.firetower("add validator cn5")
        self.assertEqual(self.council(), {"cn1", "cn2", "cn3", "cn4", "cn5"})
        self.expect_healthy()
        # The quorum is four of five, so every block now needs cn5.
        self.network.stop("cn2")
        await_blocks(self.network.url("rn1"))

    def test_a_new_token_reaches_every_running_node(self) -> None:
        self.selection = ["--dir", str(self.network.directory)]
        Path("manifest.json").write_text(json.dumps({"validators": 1, "rangers": 1, "rpcToken": "the-first-token-of-this-test"}))
        self.firetower("prepare --manifest manifest.json")
        self.network.deploy(validators=1)
        Path("manifest.json").write_text(json.dumps({"validators": 1, "rangers": 1, "rpcToken": "a-token-for-this-test"}))
        self.firetower("prepare --manifest manifest.json")
        self.network.deploy(validators=1)
        body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "evm_mine"}).encode()
        for node in self.network.ports:
            request = urllib.request.Request(self.network.url(node), body, {"content-type": "application/json"})
            with urllib.request.urlopen(request, timeout=30) as response:
                self.assertEqual(json.load(response).get("error", {}).get("code"), 4100, node)
        self.firetower("mine")

    def test_child_chains_and_services_join_a_running_network_with_a_token(self) -> None:
        self.selection = ["--dir", str(self.network.directory)]
        manifest = {"validators": 1, "rangers": 1, "accounts": 2, "rpcToken": "a-token-for-this-test"}
        Path("manifest.json").write_text(json.dumps(manifest))
        self.firetower("prepare --manifest manifest.json")
        self.network.deploy(validators=1)
        self.expect_healthy()
        self.firetower("up --child shop", code=1)
        for child in ("shop", "shop/till"):
            self.firetower(f"prepare --child {child} --validators 1 --rangers 1")
            self.network.deploy(validators=1)
            # A new pod connects, and relays its first message, only after the others' names have begun to resolve.
            check = [PROGRAM, "status", "--check", "--child", child, *self.selection]
            awaited(f"{child} is healthy", lambda: attempt(*check).returncode == 0)

        self.firetower("channel up", code=1)
        self.firetower("plasma up", code=1)
        self.network.deploy(validators=1)
        for line in ("channel up", "channel pay alice bob 1", "plasma up", "plasma deposit alice 1"):
            self.firetower(line)
        self.network.stop("plasma-alice")
        health = self.result("status --check", code=1)[0]["health"]
        self.assertIn("plasma.down", [finding["code"] for finding in health["findings"]])
        self.network.start("plasma-alice")
        self.firetower("plasma pay alice bob 1")
        self.expect_healthy()

    def test_dropped_packets_stall_the_chain_until_they_pass_again(self) -> None:
        self.network.deploy(validators=4)
        self.expect_healthy()
        near, far = ["cn1", "cn2", "rn1"], ["cn3", "cn4", "rn2"]
        # Both directions are dropped on arrival, so that no sender gets an error.
        for side, others in ((near, far), (far, near)):
            rule = f"ip saddr {{ {', '.join(map(self.network.address, others))} }} drop"
            for node in side:
                self.network.nft(
                    node, f"table inet cut {{ chain incoming {{ type filter hook input priority 0; {rule}; }}; }}"
                )
        for node in self.network.ports:
            await_peers(self.network.url(node), 2)
        stalled_at = height(self.network.url("cn1"))
        health = self.result("status --check", code=1)[0]["health"]
        self.assertIn("chain.stalled", [finding["code"] for finding in health["findings"]])
        self.assertEqual(height(self.network.url("cn1")), stalled_at)

        for node in near + far:
            self.network.nft(node, "delete table inet cut")
        for node in self.network.ports:
            await_peers(self.network.url(node), 5)
        await_blocks(self.network.url("rn2"))
        self.expect_healthy()
        self.firetower("faults --expect none")
