"""Runs what `prepare` writes on the engine of engine.py: a Compose file, or the pods of Kubernetes objects."""

import json
import os
import urllib.error
import urllib.request
from abc import ABC, abstractmethod
from pathlib import Path
from typing import Any

from engine import IMAGE, PROGRAM, address, attempt, inspect, run
from manifests import kubernetes_objects
from steps import awaited

Object = dict[str, Any]


class Deployment(ABC):
    """A network with one container for each node."""

    # The options by which a command outside the containers finds the network.
    selection: list[str]

    def __init__(self, folder: Path) -> None:
        self.folder: Path = folder
        self.directory: Path = folder / "net"
        self.file: Path = folder / "deployment.yaml"
        # The prefixes of the pods whose own ports are forwarded. Compose publishes all ports.
        self.forwarded: tuple[str, ...] = ()

    @property
    def ports(self) -> dict[str, int]:
        """The JSON-RPC port of each node."""
        nodes = json.loads((self.directory / "network.json").read_text())["nodes"]
        return {node["name"]: int(node["rpc"].rpartition(":")[2]) for node in nodes}

    def prepare(self, option: str, validators: int) -> None:
        run(
            PROGRAM, "prepare", "--dir", self.directory, "--validators", validators, "--image", IMAGE, option, self.file
        )

    def url(self, node: str) -> str:
        """The container's own address, at which a test checks what the commands report."""
        return f"http://{address(self.container(node))}:{self.ports[node]}"

    def stop(self, node: str) -> int:
        """Returns the node's exit code."""
        run("podman", "stop", self.container(node))
        return int(inspect(self.container(node), "{{.State.ExitCode}}"))

    def start(self, node: str) -> None:
        run("podman", "start", self.container(node))
        awaited(f"{node} is ready", lambda: self.is_ready(node))

    @abstractmethod
    def deploy(self, validators: int) -> None:
        """Creates or extends the network, and waits until every node is ready."""

    @abstractmethod
    def container(self, node: str) -> str:
        """The name of the node's container."""

    @abstractmethod
    def is_ready(self, node: str) -> bool:
        """Runs the check that the generated file specifies."""


def compose(file: Path, *arguments: str, code: int = 0) -> str:
    return run("docker-compose", "--file", file, *arguments, code=code)


class ComposeDeployment(Deployment):
    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.selection = ["--dir", str(self.directory)]

    def deploy(self, validators: int) -> None:
        self.prepare("--compose", validators)
        compose(self.file, "up", "--wait")

    def container(self, node: str) -> str:
        return compose(self.file, "ps", "--all", "--quiet", node)

    def is_ready(self, node: str) -> bool:
        return attempt("podman", "healthcheck", "run", self.container(node)).returncode == 0


class PodDeployment(Deployment):
    """Runs each pod as a container with its specified arguments, mounts and security context.

    This class does the kubelet's work, because `podman kube play` needs cgroups. Commands get one port of cn1, as from
    `kubectl port-forward`, and can resolve no node's name.
    """

    FORWARDED: str = "127.0.0.1:18545"
    NETWORK: str = "pods"

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.selection = ["--rpc-url", f"http://{self.FORWARDED}"]
        self.objects: dict[tuple[str, str], Object] = {}
        self.templates: dict[str, Object] = {}
        run("podman", "network", "create", self.NETWORK)

    def deploy(self, validators: int) -> None:
        self.prepare("--kubernetes", validators)
        self.objects = {(item["kind"], item["metadata"]["name"]): item for item in kubernetes_objects(self.file)}
        for (kind, name), item in self.objects.items():
            if kind == "StatefulSet":
                self.apply(name, item["spec"]["template"])
        for name in self.templates:
            awaited(f"{name} is ready", lambda: self.is_ready(name))

    def container(self, node: str) -> str:
        return node

    def is_ready(self, node: str) -> bool:
        return self.probe(node, "readinessProbe")

    def probe(self, node: str, kind: str) -> bool:
        [container] = self.templates[node]["spec"]["containers"]
        request = container[kind]["httpGet"]
        [port] = [port["containerPort"] for port in container["ports"] if port["name"] == request["port"]]
        url = f"http://{address(node)}:{port}{request['path']}"
        try:
            with urllib.request.urlopen(url, timeout=container[kind]["timeoutSeconds"]):
                return True
        except urllib.error.HTTPError as error:
            error.close()
            return False

    def endpoints(self, service: str) -> set[str]:
        """The pods to which a Service would send clients."""
        spec = self.objects["Service", service]["spec"]
        return {
            name
            for name, template in self.templates.items()
            if spec["selector"].items() <= template["metadata"]["labels"].items()
            and (spec.get("publishNotReadyAddresses") or self.is_ready(name))
        }

    def apply(self, name: str, template: Object) -> None:
        """As in Kubernetes, a running pod sees changed files, and is replaced only if its template has changed."""
        pod = template["spec"]
        [container] = pod["containers"]
        options = [self.mount(name, pod, mount) for mount in container["volumeMounts"]]
        if self.templates.get(name) == template:
            return
        self.templates[name] = template
        security = pod["securityContext"] | container["securityContext"]
        options += [f"--user={security['runAsUser']}:{security['runAsGroup']}", f"--group-add={security['fsGroup']}"]
        options += [f"--cap-drop={capability}" for capability in security["capabilities"]["drop"]]
        options += [f"--env={variable['name']}={variable['value']}" for variable in container.get("env", [])]
        if security["readOnlyRootFilesystem"]:
            options += ["--read-only", "--read-only-tmpfs=false"]
        if not security["allowPrivilegeEscalation"]:
            options.append("--security-opt=no-new-privileges")
        if name == "cn1":
            options.append(f"--publish={self.FORWARDED}:{self.ports[name]}")
        if name.startswith(self.forwarded):
            port = container["ports"][0]["containerPort"]
            options.append(f"--publish=127.0.0.1:{port}:{port}")
        options += [f"--name={name}", f"--hostname={name}-0", f"--network={self.NETWORK}"]
        options.append(f"--stop-timeout={pod.get('terminationGracePeriodSeconds', 30)}")
        run("podman", "run", "--detach", "--replace", *options, container["image"], *container["args"])

    def mount(self, name: str, pod: Object, mount: Object) -> str:
        """Writes a volume, which belongs to root and to the pod's fsGroup. Returns the option that mounts it."""
        folder = self.folder / "volumes" / name / mount["name"]
        folder.mkdir(parents=True, exist_ok=True)
        os.chown(folder, 0, pod["securityContext"]["fsGroup"])
        folder.chmod(0o2775)
        # A volume that the pod does not list is a persistent volume claim.
        volume = next((volume for volume in pod["volumes"] if volume["name"] == mount["name"]), {})
        if source := volume.get("secret"):
            write_files(folder, self.objects["Secret", source["secretName"]]["stringData"], source)
        elif source := volume.get("configMap"):
            write_files(folder, self.objects["ConfigMap", source["name"]]["data"], source)
        return f"--volume={folder}:{mount['mountPath']}:{'ro' if mount.get('readOnly') else 'rw'}"


def write_files(folder: Path, texts: dict[str, str], source: Object) -> None:
    """Replaces each file atomically, because a node may be reading it."""
    for item in source.get("items", [{"key": key, "path": key} for key in texts]):
        temporary, path = folder / "..new", folder / item["path"]
        temporary.write_text(texts[item["key"]])
        temporary.chmod(source.get("defaultMode", 0o644))
        path.parent.mkdir(parents=True, exist_ok=True)
        temporary.replace(path)
