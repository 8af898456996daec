"""A council from the container image: each node a container with an address of its own. `images.py` starts this."""

import json
import os
import pathlib
import tempfile
import time
import unittest
import urllib.request

import manifests
from machine import Machine, owned, run
from steps import Shell, awaited, call, take_first_steps

USER = 999


class Council(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(tempfile.mkdtemp(prefix="council-", dir=os.environ["FIRETOWER_YARD"]))
        cls.folder.chmod(0o755)
        settings = json.loads(os.environ["FIRETOWER_IMAGE_SETTINGS"])
        cls.machine = Machine(os.environ["FIRETOWER_IMAGE_ROOT"], settings, cls.folder)

    def tearDown(self):
        for name in list(self.machine.containers):
            self.machine.stop(name)

    def volume(self, name, user=USER):
        """A new one as an engine makes it: with the owner that the folder has in the image."""
        folder = self.folder / name
        folder.mkdir()
        owned(folder, user)
        return folder

    def url(self, name, port):
        return f"http://{self.machine.addresses[name]}:{port}"

    def height(self, name, port):
        return int(call(self.url(name, port), "eth_blockNumber"), 16)

    def until_block(self, name, port, height):
        def question():
            return self.height(name, port) >= height
        try:
            awaited(f"block {height} at {name}", question)
        except AssertionError:
            print(self.machine.log(name))
            raise

    def test_compose(self):
        services = manifests.compose_services()
        volume = self.volume("compose")
        [mount] = services["cn1"]["volumes"]

        def start(name):
            service = services[name]
            self.machine.start(name, service["command"], [(volume, mount["target"])], service.get("environment"))

        def is_healthy(name):
            _, *test = services[name]["healthcheck"]["test"]
            return self.machine.execute(name, test, services[name]["environment"])[0] == 0

        def status(name):
            return json.loads(self.machine.execute(name, ["firetower", "status", "--dir", "net", "--json"])[1])

        start("prepare")
        self.assertEqual(self.machine.finish("prepare"), 0, self.machine.log("prepare"))
        nodes = {name: service["ports"][0]["target"] for name, service in services.items() if name != "prepare"}
        for name in nodes:
            start(name)
        for name in nodes:
            awaited(f"{name} is healthy", lambda name=name: is_healthy(name))

        # The one that others once shared their address with, and another one, each at a new address.
        for number, name in enumerate(["cn1", "cn2"]):
            begun = time.monotonic()
            self.assertEqual(self.machine.stop(name), 0, self.machine.log(name))
            self.assertLess(time.monotonic() - begun, 5)
            self.until_block("cn3", nodes["cn3"], self.height("cn3", nodes["cn3"]) + 2)
            self.machine.move(name, f"10.77.0.{100 + number}")
            start(name)
            awaited(f"{name} is healthy again", lambda name=name: is_healthy(name))
            awaited(f"{name} has found all others", lambda name=name: call(
                self.url(name, nodes[name]), "net_peerCount") == "0x5")
        for seen in status("cn4"):
            self.assertEqual((seen["state"], seen["error"], seen["keyClashes"]), ("running", None, []), seen)
        for words in ("load --tps 20 --duration 2s", "inject double-commit --wait 10s", "faults --expect double-commit"):
            code, said = self.machine.execute("cn1", ["firetower", *words.split(), "--dir", "net"])
            self.assertEqual(code, 0, f"{words}\n{said}")

        # A new image finds the chain of the old one.
        height = self.height("cn3", nodes["cn3"])
        for name in nodes:
            self.assertEqual(self.machine.stop(name), 0, self.machine.log(name))
        for name in ["prepare", *nodes]:
            start(name)
            if name == "prepare":
                self.assertEqual(self.machine.finish(name), 0, self.machine.log(name))
        # Process 1 ignores SIGTERM until it has a handler, so every node must be up before tearDown.
        for name, port in nodes.items():
            self.until_block(name, port, height + 2)

    def test_a_whole_network_in_one_container(self):
        self.machine.start("all", ["up", "--block-time", "250ms"], [(self.volume("all"), "/var/lib/firetower")])
        for port in range(8545, 8551):
            self.until_block("all", port, 3)
        shell = Shell(self, lambda line: self.machine.begin("all", ["sh", "-c", line]))
        take_first_steps(self, self.url("all", 8545), shell)
        self.assertEqual(self.machine.stop("all"), 0, self.machine.log("all"))
        self.assertIn("cn1 stopped", self.machine.log("all"))

    def test_a_volume_of_somebody_else_is_named(self):
        volume = self.volume("foreign", user=0)
        self.machine.start("foreign", ["prepare", "--dir", "net"], [(volume, "/var/lib/firetower")])
        self.assertNotEqual(self.machine.finish("foreign"), 0)
        self.assertRegex(self.machine.log("foreign"), "the current directory belongs to user 0, but this program runs as user 999")

    def test_kubernetes(self):
        volume = self.volume("prepared")
        arguments = ["prepare", "--dir", "net", "--kubernetes", "kubernetes.yaml"]
        self.machine.start("prepare", arguments, [(volume, "/var/lib/firetower")])
        self.assertEqual(self.machine.finish("prepare"), 0, self.machine.log("prepare"))
        objects = manifests.kubernetes_objects(volume / "kubernetes.yaml")
        by_name = {(made["kind"], made["metadata"]["name"]): made for made in objects}
        nodes = {}
        for (kind, name), made in by_name.items():
            if kind == "StatefulSet":
                [container] = made["spec"]["template"]["spec"]["containers"]
                nodes[name] = next(port["containerPort"] for port in container["ports"] if port["name"] == "rpc")
                self.start_pod(name, made["spec"]["template"]["spec"], by_name)
        for name, port in nodes.items():
            self.until_block(name, port, 2)
            awaited(f"{name} is ready", lambda name=name, port=port: urllib.request.urlopen(
                f"{self.url(name, port)}/ready", timeout=5).status == 200)

    def start_pod(self, name, pod, by_name):
        """Secrets and volumes as Kubernetes hands them to a group: root's, and open to it."""
        [container] = pod["containers"]
        group = pod["securityContext"]["fsGroup"]
        volumes = []
        for mount in container["volumeMounts"]:
            folder = self.folder / f"pod-{name}-{mount['name']}"
            folder.mkdir()
            volumes.append((folder, mount["mountPath"]))
            source = next((volume for volume in pod["volumes"] if volume["name"] == mount["name"]), {})
            files = {}
            if "secret" in source:
                files = by_name["Secret", source["secret"]["secretName"]]["stringData"]
            elif "configMap" in source:
                files = by_name["ConfigMap", source["configMap"]["name"]]["data"]
            for file, text in files.items():
                (folder / file).write_text(text)
                os.chown(folder / file, 0, group)
                (folder / file).chmod(0o440 if "secret" in source else 0o644)
            os.chown(folder, 0, group)
            folder.chmod(0o2775)
        self.machine.start(name, container["args"], volumes, is_read_only=True, group=str(group))


if __name__ == "__main__":
    run("mount", "--make-rprivate", "/")
    unittest.main(verbosity=2)
