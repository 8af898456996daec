#!/usr/bin/env python3
"""Tests networks on a real kubelet, with commands that run outside the pods. cluster.py provides the cluster.

FIRETOWER=PROGRAM Tests/Packages/kubelet.py [Guide | Pods]... [-k NAME]
"""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request
from base64 import b64decode
from contextlib import suppress
from pathlib import Path
from typing import Any

from cluster import IMAGE, with_cluster
from deployment_cases import LOG_LINES_MAX, CommandCase, DeploymentCase
from deployments import Deployment
from engine import PROGRAM, REPOSITORY, attempt, run
from steps import awaited

KUBECTL: list[str] = ["kubectl", "-n", "firetower"]


def kubectl(*words: object) -> str:
    return run(*KUBECTL, *words)


def get(*words: str) -> Any:
    return json.loads(kubectl("get", *words, "-o", "json"))


def endpoints(service: str) -> set[str]:
    """The nodes to which a Service sends clients."""
    slices = get("endpointslices", "-l", f"kubernetes.io/service-name={service}")["items"]
    listed = [endpoint for item in slices for endpoint in item["endpoints"] or []]
    return {endpoint["targetRef"]["name"].removesuffix("-0") for endpoint in listed if endpoint["conditions"]["ready"]}


def resolve(node: str) -> str | None:
    """The answer of the cluster's DNS, whose cache the pods share."""
    try:
        return socket.gethostbyname(f"{node}.firetower.svc.cluster.local")
    except socket.gaierror:
        return None


class PodDeployment(Deployment):
    """Commands get one forwarded port of cn1, and can resolve no node's name."""

    image = IMAGE

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.selection = ["--rpc-url", "http://127.0.0.1:8545"]
        self.forwards: list[subprocess.Popen[bytes]] = []
        run("kubectl", "create", "namespace", "firetower")
        run("kubectl", "label", "namespace", "firetower", "pod-security.kubernetes.io/enforce=restricted")

    def deploy(self, validators: int) -> None:
        self.prepare("--kubernetes", validators)
        self.apply()
        kubectl("rollout", "status", "statefulset")
        # A change of a pod makes the kubelet deliver its Secret at once. The guide's test has the usual delay.
        kubectl("annotate", "pods", "--all", "--overwrite", f"applied={time.time()}")
        for pod in get("pods")["items"]:
            name = pod["metadata"]["name"].removesuffix("-0")
            self.await_name(name)
            volume = Path("/var/lib/kubelet/pods", pod["metadata"]["uid"], "volumes/kubernetes.io~secret/node")
            if roster := get("secret", name)["data"].get("roster.json"):
                awaited(
                    "the pod has its roster", lambda: (volume / "roster.json").read_bytes() == b64decode(roster), 180
                )
        self.forward()

    def await_name(self, node: str) -> None:
        address = self.address(node)
        awaited(f"the name {node} leads to its pod", lambda: resolve(node) == address)

    def apply(self) -> None:
        kubectl("apply", "--server-side", "-f", self.file)

    def forward(self) -> None:
        self.end_forwards()
        for service in get("services")["items"]:
            name, port = service["metadata"]["name"], service["spec"]["ports"][0]["port"]
            if name.startswith(("cn1", "channel-", "plasma-")):
                self.forward_to(name, f"{port}")

    def forward_to(self, service: str, ports: str) -> None:
        log = self.folder / f"forward-{service}.log"
        with log.open("wb") as file:
            self.forwards.append(subprocess.Popen([*KUBECTL, "port-forward", f"service/{service}", ports], stdout=file))
        awaited(f"a port of {service} is forwarded", lambda: "Forwarding from" in log.read_text())

    def end_forwards(self) -> None:
        while self.forwards:
            self.forwards[-1].kill()
            self.forwards.pop().wait()

    def address(self, node: str) -> str:
        return get("pod", f"{node}-0")["status"]["podIP"]

    def process(self, node: str) -> str:
        container = get("pod", f"{node}-0")["status"]["containerStatuses"][0]["containerID"].rpartition("/")[2]
        return dict(line.split()[:2] for line in run("ctr", "-n", "k8s.io", "tasks", "list").splitlines())[container]

    def stop(self, node: str) -> None:
        kubectl("scale", "statefulset", node, "--replicas=0")
        kubectl("wait", "--for=delete", f"pod/{node}-0", "--timeout=120s")
        awaited(f"the name {node} is gone", lambda: resolve(node) is None)

    def start(self, node: str) -> None:
        kubectl("scale", "statefulset", node, "--replicas=1")
        kubectl("rollout", "status", f"statefulset/{node}")
        self.await_name(node)
        self.forward()

    def is_ready(self, node: str) -> bool:
        return node in endpoints("firetower")


class ClusterCase(CommandCase):
    def setUp(self) -> None:
        # Without the private cluster, tearDown would delete a namespace of the user's own.
        self.assertEqual(__name__, "__main__", "run this file as a script")
        super().setUp()

    def tearDown(self) -> None:
        # The runner shows this output only for a failed test.
        print(kubectl("get", "pods", "-o", "wide"))
        print(
            attempt(*KUBECTL, "logs", "-l", "app.kubernetes.io/part-of", "--prefix", f"--tail={LOG_LINES_MAX}").stdout
        )
        run("kubectl", "delete", "namespace", "firetower", "--ignore-not-found")


class Guide(ClusterCase):
    def test_every_command_works_as_written_and_the_last_ones_leave_nothing(self) -> None:
        page, script = REPOSITORY / "docs/guides/containers.md", REPOSITORY / "Tests/Scripts/transcripts.py"
        text = page.read_text().partition("\n## Kubernetes\n")[2]
        self.assertEqual(text.count("```sh"), 1 + text.count("<!-- cluster -->"), "a block of the guide is not run")
        command = [sys.executable, script, "--show", "--cluster", "--isolated-in", tempfile.mkdtemp(), page]
        with subprocess.Popen(command, start_new_session=True) as guide:
            code = guide.wait()
        # The second terminal is still open, unless the guide has failed before it.
        with suppress(ProcessLookupError):
            os.killpg(guide.pid, signal.SIGKILL)
        self.assertEqual(code, 0)
        awaited("nothing is left", lambda: not get("all,secret,pdb,pvc")["items"])


class Pods(ClusterCase, DeploymentCase):
    kind = PodDeployment
    network: PodDeployment

    def tearDown(self) -> None:
        self.network.end_forwards()
        super().tearDown()

    def expect_readiness_after_fault(self, guilty: set[str]) -> None:
        honest = set(self.network.ports) - guilty
        awaited("the Service has exactly the honest pods", lambda: endpoints("firetower") == honest)
        for node in self.network.ports:
            probe = get("pod", f"{node}-0")["spec"]["containers"][0]["livenessProbe"]["httpGet"]
            with urllib.request.urlopen(self.network.url(node) + probe["path"], timeout=10) as response:
                self.assertEqual((response.status, endpoints(node)), (200, {node}))

    def test_commands_work_through_any_pod_and_know_nothing_without_one(self) -> None:
        self.selection = ["--dir", str(self.network.directory)]
        self.network.deploy(validators=1)
        self.network.end_forwards()
        self.firetower("status --check", code=2)
        # The Service may lead the port of cn1 to another node.
        self.network.forward_to("rn1", f"8545:{self.network.ports['rn1']}")
        self.expect_healthy()
        for command in ("down", "reset"):
            refusal = attempt(PROGRAM, command, *self.selection)
            self.assertNotEqual(refusal.returncode, 0, refusal.stdout)
            self.assertIn("kubectl", refusal.stderr)

    def test_a_fault_is_injected_into_a_pod_that_has_just_been_replaced(self) -> None:
        self.network.deploy(validators=4)
        self.expect_healthy()
        kubectl("rollout", "restart", "statefulset/cn2")
        kubectl("rollout", "status", "statefulset/cn2")
        self.assertEqual(self.result("inject double-commit --node cn2 --wait 30s")["convicted"], ["cn2"])

    def test_no_validator_can_be_evicted_after_a_recovery_until_there_are_four_again(self) -> None:
        def await_budget(validators: int, evictions: int) -> None:
            wanted = {"expectedPods": validators, "currentHealthy": validators, "disruptionsAllowed": evictions}
            self.network.apply()
            awaited(f"the budget {wanted}", lambda: wanted.items() <= get("pdb", "firetower-council")["status"].items())

        self.selection = ["--dir", str(self.network.directory)]
        self.network.deploy(validators=4)
        self.expect_healthy()
        await_budget(validators=4, evictions=1)
        self.firetower("inject wrong-state-root --wait 30s")
        removed = self.result("recover")["removed"]
        await_budget(validators=1, evictions=0)
        self.firetower(f"add validator {' '.join(removed)}")
        await_budget(validators=4, evictions=1)


def main() -> int:
    tests = unittest.main(defaultTest=["Guide", "Pods"], verbosity=2, buffer=True, exit=False)
    return 0 if tests.result.wasSuccessful() else 1


if __name__ == "__main__":
    with_cluster(main)
