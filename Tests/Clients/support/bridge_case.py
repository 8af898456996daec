"""A base class for tests that run commands on a parent chain and its children."""

import json
import pathlib
import subprocess
import tempfile
import unittest

from nodes import Node
from support.client import poll_command
from support.paths import CONTRACTS, REPOSITORY
from support.program import program_path
from support.vyper_contracts import compiled

TOKEN = (REPOSITORY / "samples/token/Token.vy").read_text(encoding="utf-8")
# The wrapped ERC-721 token serves as an original too: the account that deploys it can mint.
COLLECTIBLE = (CONTRACTS / "TwinCollectible.vy").read_text(encoding="utf-8")
SMALL = ("--validators", "1", "--rangers", "1", "--base-port", "0", "--block-time", "250ms")
UNIT = 10**6
# The CREATE2 proxy: a contract on the child chain that does not accept ERC-721 tokens.
PROXY = "0x4e59b44847b379578588920cA78FbF26c0B4956C"
NOT_SENT, REFUNDED, IN_FLIGHT, USAGE = 1, 1, 2, 64


class Networks(unittest.TestCase):
    """Each subclass has a parent chain of its own."""

    @classmethod
    def setUpClass(cls):
        directory = tempfile.TemporaryDirectory(prefix="firetower-bridge-")
        cls.addClassCleanup(directory.cleanup)
        cls.directory = pathlib.Path(directory.name)
        cls.addClassCleanup(cls.firetower, "reset", "--force")
        cls.firetower("up", *SMALL)
        cls.parent = cls.node(".")
        cls.owner, cls.friend = cls.parent.eth.accounts[:2]

    @classmethod
    def start(cls, *arguments):
        return subprocess.Popen(
            [program_path(), *map(str, arguments)], cwd=cls.directory, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            encoding="utf-8")

    @classmethod
    def finish(cls, process, code=0):
        output, errors = process.communicate(timeout=180)
        if process.returncode != code:
            raise AssertionError(f"{process.args[1:]}: exit code {process.returncode}, expected {code}\n{output}{errors}")
        return output, errors

    @classmethod
    def firetower(cls, *arguments, code=0):
        return cls.finish(cls.start(*arguments), code)

    @classmethod
    def bridge(cls, *arguments, code=0):
        return json.loads(cls.firetower("bridge", *arguments, "--json", code=code)[0])

    @classmethod
    def node(cls, path, index=0):
        return Node(json.loads((cls.directory / ".testnet" / path / "network.json").read_text())["nodes"][index]["rpcUrl"])

    @classmethod
    def add_child(cls, name="game"):
        cls.firetower("up", "--child", name, *SMALL)
        return cls.node("children/" + name.replace("/", "/children/"))

    def transact(self, node, call):
        receipt = node.receipt(call.transact({"from": self.owner}))
        self.assertEqual(receipt["status"], 1)
        return receipt

    def deploy(self, node, source, *arguments):
        factory = node.eth.contract(**compiled(source))
        return factory(self.transact(node, factory.constructor(*arguments))["contractAddress"])

    def token(self, node=None):
        """1,000 GOLD with six decimals."""
        return self.deploy(node or self.parent, TOKEN, "Gold", "GOLD", 6, 1000 * UNIT)

    def balance(self, node, address, account=None):
        return node.eth.contract(address, abi=compiled(TOKEN)["abi"]).functions.balanceOf(account or self.owner).call()

    def listing(self, token, origin="parent"):
        [found] = [one for one in self.bridge("status")["tokens"] if (one["token"], one["origin"]) == (token.address, origin)]
        return found

    def refused(self, words, *arguments, code=NOT_SENT):
        """The command fails with these words, and development account 0 has sent nothing on the parent chain."""
        nonce = self.parent.eth.get_transaction_count(self.owner, "pending")
        output, errors = self.firetower("bridge", *arguments, code=code)
        self.assertIn(words, errors)
        self.assertEqual((output, self.parent.eth.get_transaction_count(self.owner, "pending")), ("", nonce))

    def settled(self):
        poll_command("no transfer is in flight", lambda: not self.bridge("status")["transfers"])
