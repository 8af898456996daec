#!/usr/bin/env python3
"""Tests networks in real containers, with commands that run outside them. engine.py provides the engine.

FIRETOWER=PROGRAM Tests/Packages/containers.py [Compose | ShippedCompose | SingleContainer]... [-k NAME]
"""

import subprocess
import unittest
from pathlib import Path

from deployment_cases import LOG_LINES_MAX, PUBLISHED, CommandCase, DeploymentCase, await_blocks
from deployments import ComposeDeployment, compose
from engine import IMAGE, PROGRAM, REPOSITORY, USER, WORKDIR, address, attempt, inspect, run, with_engine
from steps import Shell, awaited, call, take_first_steps


class ContainerCase(CommandCase):
    """Each test starts with an engine that has no container."""

    def setUp(self) -> None:
        # Without the private engine, tearDown would remove the machine's own containers.
        self.assertEqual(__name__, "__main__", "run this file as a script")
        super().setUp()

    def tearDown(self) -> None:
        # The runner shows this output only for a failed test.
        for name in run("podman", "ps", "--all", "--format={{.Names}}").split():
            log = attempt("podman", "logs", f"--tail={LOG_LINES_MAX}", name)
            print(f"--- {name}\n{log.stdout}{log.stderr}")
        run("podman", "rm", "--all", "--force", "--time=0")
        run("podman", "volume", "prune", "--force")
        run("podman", "network", "prune", "--force")


class Compose(ContainerCase, DeploymentCase):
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
        self.assertEqual(refusal.returncode, 2)
        self.assertIn("rpcHostNames", refusal.stderr)

    def test_the_error_for_a_foreign_volume_names_both_users(self) -> None:
        Path.cwd().chmod(0o755)
        refusal = attempt("podman", "run", f"--volume={Path.cwd()}:{WORKDIR}", IMAGE, "prepare", "--dir", "net")
        self.assertNotEqual(refusal.returncode, 0)
        self.assertRegex(refusal.stderr, f"user 0.*user {USER}")


def main() -> int:
    suites = ["Compose", "ShippedCompose", "SingleContainer"]
    return 0 if unittest.main(defaultTest=suites, verbosity=2, buffer=True, exit=False).result.wasSuccessful() else 1


if __name__ == "__main__":
    with_engine(main)
