#!/usr/bin/env python3
"""docker/compose.yaml and what `prepare --kubernetes` writes, held to what Docker Compose and Kubernetes take.

    python Tests/Packages/manifests.py PROGRAM
"""

import json
import pathlib
import subprocess
import sys
import tempfile

import kubernetes_validate
import yaml

from engine import COMPOSE

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
# Releases between which nothing that is used has changed.
KUBERNETES = ["1.27", kubernetes_validate.latest_version()]


def compose_services():
    """The services as Docker Compose understands them: it refuses what its specification does not know."""
    command = [COMPOSE, "--file", REPOSITORY / "docker/compose.yaml", "config", "--format", "json"]
    return json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)["services"]


def kubernetes_objects(path):
    """All objects in the file, each valid by the schema of its kind."""
    objects = list(yaml.safe_load_all(path.read_text()))
    for made in objects:
        for version in KUBERNETES:
            kubernetes_validate.validate(made, version, strict=True)
    return objects


def check_shards(program):
    """Every host that a configuration names is a Service, and the router's Secret has every file that it mounts."""
    with tempfile.TemporaryDirectory(prefix="firetower-manifests-") as folder:
        path = pathlib.Path(folder, "kubernetes.yaml")
        command = [program, "prepare", "--shards", "2", "--dir", f"{folder}/net", "--kubernetes", path]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        objects = {(made["kind"], made["metadata"]["name"]): made for made in kubernetes_objects(path)}
    assert sum(kind == "StatefulSet" for kind, _ in objects) == 6 + 2 * 11 + 1, list(objects)
    settings = json.loads(objects["Secret", "shard2-rn1"]["stringData"]["config.json"])
    siblings = json.loads(objects["ConfigMap", "firetower-shard2-genesis"]["data"]["shard-nodes.json"])
    for address in [*settings["peers"], settings["parentNode"], *siblings[0]["nodes"], "router"]:
        assert ("Service", address.removeprefix("http://").partition(":")[0]) in objects, address
    (volume,) = objects["StatefulSet", "shards-router"]["spec"]["template"]["spec"]["volumes"]
    assert {item["key"] for item in volume["secret"]["items"]} == set(objects["Secret", "shards-router"]["stringData"])


def main(program):
    check_shards(program)
    services = compose_services()
    with tempfile.TemporaryDirectory(prefix="firetower-manifests-") as folder:
        path = pathlib.Path(folder, "kubernetes.yaml")
        command = [program, "prepare", "--dir", f"{folder}/net", "--kubernetes", path]
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        objects = kubernetes_objects(path)
        key = pathlib.Path(folder, "net/cn1/key").read_text()
        genesis = pathlib.Path(folder, "net/genesis.json").read_text()
    kinds = [made["kind"] for made in objects]
    assert kinds.count("StatefulSet") == kinds.count("Secret") == 6, kinds
    # Byte by byte what the folder has.
    assert objects[0]["data"]["genesis.json"] == genesis
    assert objects[1]["stringData"]["key"] == key
    print(f"{len(services)} services are valid by Compose, {len(objects)} objects by Kubernetes {KUBERNETES[-1]}")


if __name__ == "__main__":
    main(*sys.argv[1:])
