#!/usr/bin/env python3
"""Tests networks in real containers, with commands that run outside them. engine.py provides the engine.

FIRETOWER=PROGRAM Tests/Packages/containers.py [Compose | Pods | ShippedCompose | SingleContainer]... [-k NAME]
"""

import json
import os
import subprocess
import tempfile
import unittest
from abc import ABC, abstractmethod
from pathlib import Path
from typing import Any

from deployments import ComposeDeployment, Deployment, PodDeployment, compose
from engine import IMAGE, PROGRAM, REPOSITORY, USER, WORKDIR, address, attempt, inspect, nft, run, with_engine
from steps import Shell, awaited, call, take_first_steps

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


class ContainerCase(unittest.TestCase):
    """Each test starts in an empty directory, with an engine that has no container."""

    def setUp(self) -> None:
        # Without the private engine, tearDown would remove the machine's own containers.
        self.assertEqual(__name__, "__main__", "run this file as a script")
        os.chdir(tempfile.mkdtemp())
        self.selection: list[str] = ["--rpc-url", PUBLISHED]

    def tearDown(self) -> None:
        # The runner shows this output only for a failed test.
        for name in run("podman", "ps", "--all", "--format={{.Names}}").split():
            log = attempt("podman", "logs", f"--tail={LOG_LINES_MAX}", name)
            print(f"--- {name}\n{log.stdout}{log.stderr}")
        run("podman", "rm", "--all", "--force", "--time=0")
        run("podman", "volume", "prune", "--force")
        run("podman", "network", "prune", "--force")

    def firetower(self, line: str, code: int = 0) -> str:
        return run(PROGRAM, *line.split(), *self.selection, code=code)

    def result(self, line: str, code: int = 0) -> Any:
        return json.loads(self.firetower(f"{line} --json", code))

    def council(self) -> set[str]:
        return {node["name"] for node in self.result("status") if node["hasSeat"]}

    def expect_healthy(self) -> None:
        self.assertEqual(self.result("wait")["absent"], [])
        self.firetower("status --check")


class DeploymentCase(ContainerCase, ABC):
    """What must work under every supervisor."""

    kind: type[Deployment]

    def setUp(self) -> None:
        super().setUp()
        self.network: Deployment = self.kind(Path(tempfile.mkdtemp(suffix="net")))
        self.selection = self.network.selection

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
            self.assertEqual(self.network.stop(node), 0)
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
        self.network.deploy(validators=5)
        self.assertEqual(self.council(), {"cn1", "cn2", "cn3", "cn4"})
        self.firetower("add validator cn5")
        self.assertEqual(self.council(), {"cn1", "cn2", "cn3", "cn4", "cn5"})
        self.expect_healthy()
        # The quorum is four of five, so every block now needs cn5.
        self.assertEqual(self.network.stop("cn2"), 0)
        await_blocks(self.network.url("rn1"))

    def test_child_chains_and_services_join_a_running_network_with_a_token(self) -> None:
        self.selection, self.network.forwarded = ["--dir", str(self.network.directory)], ("cn1", "channel-", "plasma-")
        manifest = {"validators": 1, "rangers": 1, "accounts": 2, "rpcToken": "a-token-for-this-test"}
        Path("manifest.json").write_text(json.dumps(manifest))
        self.firetower("prepare --manifest manifest.json")
        self.network.deploy(validators=1)
        self.firetower("up --child shop", code=1)
        for child in ("shop", "shop/till"):
            self.firetower(f"prepare --child {child} --validators 1 --rangers 1")
            self.network.deploy(validators=1)
            self.firetower(f"status --check --child {child}")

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
        near, far = ([self.network.container(node) for node in side.split()] for side in ("cn1 cn2 rn1", "cn3 cn4 rn2"))
        # Both directions are dropped on arrival, so that no sender gets an error.
        for side, others in ((near, far), (far, near)):
            rule = f"ip saddr {{ {', '.join(map(address, others))} }} drop"
            for container in side:
                nft(container, f"table inet cut {{ chain incoming {{ type filter hook input priority 0; {rule}; }}; }}")
        for node in self.network.ports:
            await_peers(self.network.url(node), 2)
        stalled_at = height(self.network.url("cn1"))
        health = self.result("status --check", code=1)[0]["health"]
        self.assertIn("chain.stalled", [finding["code"] for finding in health["findings"]])
        self.assertEqual(height(self.network.url("cn1")), stalled_at)

        for container in near + far:
            nft(container, "delete table inet cut")
        for node in self.network.ports:
            await_peers(self.network.url(node), 5)
        await_blocks(self.network.url("rn2"))
        self.expect_healthy()
        self.firetower("faults --expect none")


class Compose(DeploymentCase):
    kind = ComposeDeployment

    def expect_readiness_after_fault(self, guilty: set[str]) -> None:
        for node in set(self.network.ports) - guilty:
            awaited(f"the halted {node} is unhealthy", lambda: not self.network.is_ready(node))

    def test_a_network_of_the_launcher_keeps_its_child_chain_and_its_coins(self) -> None:
        small = "--validators 1 --rangers 1"
        for line in (f"up {small}", f"up {small} --child shop", "plasma up", "plasma deposit alice 1"):
            self.firetower(line)
        self.firetower(f"prepare --compose {self.network.file}", code=1)
        self.firetower("down")
        self.network.deploy(validators=1)
        self.firetower("plasma pay alice bob 1")
        self.firetower("status --check --child shop")
        self.expect_healthy()

    def test_down_and_reset_are_refused_while_containers_run(self) -> None:
        self.network.deploy(validators=1)
        key = self.network.directory / "cn1/key"
        for command in ("down", "reset"):
            refusal = attempt(PROGRAM, command, *self.selection)
            self.assertNotEqual(refusal.returncode, 0, refusal.stdout)
            self.assertIn("docker compose", refusal.stderr)
        self.assertTrue(key.exists())
        await_blocks(PUBLISHED)
        compose(self.network.file, "down", "--volumes")
        self.firetower("reset")
        self.assertFalse(key.exists())


class Pods(DeploymentCase):
    kind = PodDeployment
    network: PodDeployment

    def expect_readiness_after_fault(self, guilty: set[str]) -> None:
        awaited("the Service has no guilty pod", lambda: not self.network.endpoints("firetower") & guilty)
        self.assertEqual(self.network.endpoints("firetower"), set(self.network.ports) - guilty)
        for node in self.network.ports:
            self.assertTrue(self.network.probe(node, "livenessProbe"), node)
            self.assertEqual(self.network.endpoints(node), {node})

    def test_down_is_refused_with_a_kubectl_command(self) -> None:
        self.network.deploy(validators=1)
        refusal = attempt(PROGRAM, "down", "--dir", self.network.directory)
        self.assertNotEqual(refusal.returncode, 0, refusal.stdout)
        self.assertIn("kubectl", refusal.stderr)


class ShippedCompose(ContainerCase):
    def test_commands_work_inside_and_outside_and_the_volume_keeps_the_chain(self) -> None:
        file = REPOSITORY / "docker/compose.yaml"

        def inside(line: str, code: int = 0) -> None:
            compose(file, "exec", "-T", "cn1", "firetower", *line.split(), "--dir", "net", code=code)

        compose(file, "up", "--no-build", "--wait")
        self.expect_healthy()
        inside("status --check")
        inside("load --tps 20 --duration 2s")
        inside("inject double-commit --wait 30s")
        self.firetower("faults --expect double-commit")
        inside("down", code=1)
        inside("reset", code=1)

        block = call(PUBLISHED, "eth_getBlockByNumber", "latest", False)
        compose(file, "down")
        compose(file, "up", "--no-build", "--wait")
        await_blocks(PUBLISHED)
        for port in range(8545, 8551):
            stored = call(f"http://127.0.0.1:{port}", "eth_getBlockByNumber", block["number"], False)
            self.assertEqual(stored["hash"], block["hash"])


class SingleContainer(ContainerCase):
    def start(self, *arguments: str) -> None:
        options = [
            "--name=chain",
            "--hostname=chain",
            "--publish=127.0.0.1:8545:8545",
            "--stop-timeout=30",
            "--network=jobs",
        ]
        run("podman", "network", "create", "jobs")
        run("podman", "run", "--detach", '--health-cmd=["firetower", "ready"]', *options, *arguments)
        awaited("the container is healthy", self.is_healthy)

    def is_healthy(self) -> bool:
        return attempt("podman", "healthcheck", "run", "chain").returncode == 0

    def expect_clean_stop(self) -> None:
        self.assertEqual(inspect("chain", "{{.State.Status}}"), "running")
        run("podman", "stop", "chain")
        self.assertEqual(inspect("chain", "{{.State.ExitCode}}"), "0")

    def test_up_stays_as_the_first_process(self) -> None:
        def begin(line: str) -> subprocess.Popen[str]:
            command = ["podman", "exec", "chain", "sh", "-c", line]
            return subprocess.Popen(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

        self.start(IMAGE, "up")
        take_first_steps(self, PUBLISHED, Shell(self, begin))
        self.expect_clean_stop()

    def test_up_stays_in_the_foreground_under_an_init_process(self) -> None:
        self.start("--init", IMAGE, "up", "--foreground")
        self.expect_healthy()
        self.assertEqual(self.result("inject wrong-state-root --wait 30s")["verdict"], "proven")
        self.assertFalse(self.is_healthy())
        self.firetower("recover")
        awaited("the container is healthy again", self.is_healthy)
        self.expect_clean_stop()

    def test_another_container_reaches_it_only_by_its_host_name(self) -> None:
        self.start(IMAGE, "up", "--validators=1")
        run("podman", "run", "--network=jobs", "--env=FIRETOWER_RPC_URL=http://chain:8545", IMAGE, "wait")
        alias = f"--add-host=unlisted:{address('chain')}"
        refusal = attempt("podman", "run", "--network=jobs", alias, IMAGE, "wait", "--rpc-url=http://unlisted:8545")
        self.assertEqual(refusal.returncode, 1)
        self.assertIn("rpcHostNames", refusal.stderr)

    def test_the_error_for_a_foreign_volume_names_both_users(self) -> None:
        Path.cwd().chmod(0o755)
        refusal = attempt("podman", "run", f"--volume={Path.cwd()}:{WORKDIR}", IMAGE, "prepare", "--dir", "net")
        self.assertNotEqual(refusal.returncode, 0)
        self.assertRegex(refusal.stderr, f"user 0.*user {USER}")


def main() -> int:
    suites = ["Compose", "Pods", "ShippedCompose", "SingleContainer"]
    return 0 if unittest.main(defaultTest=suites, verbosity=2, buffer=True, exit=False).result.wasSuccessful() else 1


if __name__ == "__main__":
    with_engine(main)
