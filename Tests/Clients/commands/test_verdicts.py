"""Runs the table in verdicts.py: exit code 0 is true or done, 1 is false or never done, and 2 is not known."""

import functools
import itertools
import json
import re
import runpy
import shlex
import subprocess
import sys
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from commands import verdicts
from commands.test_conventions import leaves
from support.client import Client, poll_command, wait_until
from support.constants import STRANGER
from support.court_programs import ECHO, TRAP
from support.fixtures import FIXTURES, skip_unless_available
from support.network import Network
from support.paths import REPOSITORY
from support.program import program_path

CHAIN = FIXTURES / "rpc/all-forks-2026-07"
DEV3_KEY = "0x7c852118294e51e653712a81e05800f419141751be58f605c371e15141b007a6"
CONTRIBUTIONS = f"0x{0x405:040x}"
REQUEST = """import os, sys, urllib.request
body = b'{"jsonrpc": "2.0", "id": 1, "method": "eth_chainId"}'
urllib.request.urlopen(urllib.request.Request(os.environ["RPC_URL"], body, {"content-type": "application/json"}))
sys.exit(int(sys.argv[1]))"""
VALID, INVALID = ({"level": "proposal", "header": {"gasUsed": change}, "expect": {"rule": "none"}} for change in ("+0", "+1"))


def steps(script):
    for text in script.strip().splitlines():
        line, _, code = text.partition("#")
        yield line.strip(), int(code or 0)


def scenario(expectation):
    step = {"do": "heal", "expect": [expectation]}
    return json.dumps({"name": "heal", "summary": "Heals.", "council": 1, "rangers": 1, "blockTime": "200ms", "steps": [step]})


def flipped(data, index):
    return data[:index] + bytes([data[index] ^ 1]) + data[index:][1:]


class World:
    """A directory with the files of the table, and the values of its placeholders."""

    python, chain, chain_genesis = sys.executable, CHAIN / "chain.rlp", CHAIN / "genesis.json"

    def __init__(self, directory, network=None):
        self.directory, self.network, self.chain_ids = directory, network, itertools.count(4242)
        for name, content in {
            "echo.wasm": ECHO, "trap.wasm": TRAP, "request.py": REQUEST, "valid.json": json.dumps(VALID), "invalid.json": json.dumps(INVALID),
            "true/scenario.json": scenario({"see": "progress", "blocks": 1, "within": "60s"}),
            "false/scenario.json": scenario({"see": "progress", "blocks": 1000, "within": "1s"}),
        }.items():
            self.file(name, content)
        self.run("example dogecoin")

    def __getitem__(self, name):
        return getattr(self, name)

    def file(self, name, content):
        (self.directory / name).parent.mkdir(exist_ok=True)
        (self.directory / name).write_bytes(content if isinstance(content, bytes) else content.encode())
        return name

    def words(self, line):
        return [program_path(), *shlex.split(line.format_map(self))]

    def run(self, line):
        """The exit code, the output and the errors."""
        start = time.monotonic()
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        with subprocess.Popen(self.words(line), cwd=self.directory, text=True, **pipes) as process:
            if line in verdicts.INTERVENTIONS:
                pattern, other = verdicts.INTERVENTIONS[line]
                self.run(other.format(*next(filter(None, map(re.compile(pattern).search, process.stdout))).groups()))
            if line.startswith("import") and any("serving JSON-RPC" in text for text in process.stderr):
                process.terminate()
            output, errors = process.communicate()
        print(f"{time.monotonic() - start:5.1f} s, exit code {process.returncode}: {line}", flush=True)
        return process.returncode, output, errors

    def json(self, line):
        return json.loads(self.run(line + " --json")[1])

    url = property(lambda self: self.network.url)
    rpc = property(lambda self: Client(self.url))
    head = property(lambda self: self.rpc.head("number"))
    fresh = property(lambda self: tempfile.mkdtemp(dir=self.directory) + "/audit")
    fault = property(lambda self: self.network.faults()[0]["id"])
    forged_proof = property(lambda self: self.file("forged.proof", flipped((self.directory / "fault.proof").read_bytes(), -1)))
    forged_chain = property(lambda self: self.file("forged.rlp", flipped(self.chain.read_bytes(), 100)))
    token = functools.cached_property(lambda self: self.json("reserve status")["address"])
    coins = functools.cached_property(lambda self: [coin["id"] for coin in self.json("plasma coins alice")])
    other_shard = functools.cached_property(lambda self: 3 - self.json("shards locate 2")["shard"])

    @property
    def miscounted_epoch(self):
        """Credits a validator with seals that no block has, in the contract's count for the present epoch."""
        rpc, length = self.rpc, verdicts.EPOCH_LENGTH
        epoch, paid = self.head // length, self.json("contributions")["groups"][0]["payments"][0]["account"]
        count, points = (int(rpc("web3_sha3", key), 16) for key in ("0x1400", "0x1500" + paid[2:]))
        for slot, value in (count, epoch << 128 | 1), (points, epoch << 128 | 1000):
            rpc("anvil_setStorageAt", CONTRIBUTIONS, hex(slot), f"0x{value:064x}")
        self.run(f"mine {length}")
        return epoch

    @property
    def key(self):
        (self.directory / self.file("key", DEV3_KEY)).chmod(0o600)
        return "key"

    @property
    def account(self):
        kinds = [kind for kind in ("channel", "plasma") if any(self.network.folder.glob(f"{kind}-*"))]
        nodes = {f"{kind} {node['name']}": node["status"] for kind in kinds for node in self.rpc(f"{kind}_nodes")}
        return {name: status["account"] for name, status in nodes.items() if status}

    @property
    def new_genesis(self):
        genesis = json.loads((self.network.folder / "children/shop/genesis.json").read_text())
        return self.file("genesis.json", json.dumps(genesis | {"chainId": next(self.chain_ids)}))

    @functools.cached_property
    def frozen_url(self):
        wait_until("the child is frozen", lambda: any(child["frozen"] for child in self.rpc("council_children")))
        return json.loads((self.network.folder / "children/shop/network.json").read_text())["nodes"][-1]["rpcUrl"]

    def state(self):
        """What the actions can change, after all that was sent has had time to take effect."""
        rpc, start = self.rpc, self.rpc.head("number")
        wait_until("more blocks", lambda: rpc.head("number") > start + 4)
        places = [self.json(f"shards locate {one}") for one in (1, 2) if (self.network.folder / "shards-router").exists()]
        accounts = [*rpc("eth_accounts"), *self.account.values(), STRANGER]
        return {
            "accounts": {one: [rpc(method, one, "latest") for method in ("eth_getTransactionCount", "eth_getBalance")] for one in accounts},
            "council": [member["address"] for member in rpc("council_members")["members"]],
            "files": sorted(path.name for path in self.network.folder.iterdir() if path.is_dir()),
            "gas limit": rpc.head("gasLimit"),
            "shards": [(place["shard"], place["isPinned"]) for place in places],
        }


class Table(unittest.TestCase):
    def world(self, **manifest):
        if not manifest:
            return World(Path(self.enterContext(tempfile.TemporaryDirectory())))
        network = self.enterContext(Network(**{"validators": 1, "rangers": 1} | manifest))
        return World(network.directory, network)

    def assert_code(self, line, result, *codes):
        with self.subTest(line):
            self.assertIn(result[0], codes, (result[1] + result[2])[-2000:])

    def follow(self, script, world):
        for line, code in steps(script):
            self.assert_code(line, world.run(line), code)


class Completeness(Table):
    def test_every_command_is_in_the_table(self):
        commands = dict(leaves(json.loads(self.world().run("--experimental-dump-help")[1])["command"]))

        def name(line):
            return next(name for name in commands if f"{line} ".startswith(f"{name} "))

        actions = {name(action.line) for _, stage in verdicts.STAGES.values() for action in stage}
        self.assertCountEqual([*verdicts.CHECKS, *actions, *verdicts.OTHERS], commands)
        shown = {(name(line), code) for script in verdicts.SCRIPTS for line, code in steps(script)}
        self.assertEqual({(check, code) for check in verdicts.CHECKS for code in (0, 1, 2)} - shown, verdicts.MISSING_CODES.keys())


class Checks(Table):
    def test_without_a_network(self):
        self.follow(verdicts.WITHOUT_NETWORK, self.world())

    @skip_unless_available(CHAIN)
    def test_import(self):
        self.follow(verdicts.IMPORT, self.world())

    def test_consensus(self):
        self.follow(verdicts.CONSENSUS, self.world(validators=4, blockTime="500ms"))

    def test_invalid_block(self):
        self.follow(verdicts.INVALID_BLOCK, self.world(blockTime="300ms"))

    def test_fork(self):
        self.follow(verdicts.FORK, self.world(validators=4, blockTime="500ms"))

    def test_the_signer_of_an_invalid_block_is_not_ready(self):
        world = self.world(blockTime="300ms")
        self.follow("ready --rpc-url {url}\ninject hidden-mint --level sealed --wait 30s", world)
        poll_command("the signer has the proof", lambda: world.run("ready --rpc-url {url}")[0] == 1)

    def test_economy(self):
        self.follow(verdicts.ECONOMY, self.world(economy={"epochLength": verdicts.EPOCH_LENGTH}))


class FeatureChecks(Table):
    def test_court(self):
        self.follow(verdicts.COURT, self.world(blockTime="250ms"))

    def test_censored_court(self):
        self.follow(verdicts.CENSORED_COURT, self.world(rangers=0, blockTime="250ms"))

    def test_a_task_whose_transaction_reverts_has_no_id_to_look_up(self):
        world = self.world(blockTime="250ms")
        market = world.json("task market")["address"]
        # The code returns nothing to a read of the counter, and reverts for the longer call that posts.
        world.rpc("anvil_setCode", market, "0x36600410600857005b5f5ffd")
        code, output, _ = world.run("task post echo.wasm --json")
        self.assertEqual((code, output), (2, ""), "the id of the transaction that has deployed the program is reported")

    def test_services(self):
        self.follow(verdicts.SERVICES, self.world(blockTime="200ms"))


class Actions(Table):
    def on_stalled_chain(self, world, actions):
        """Runs the actions together while a validator is paused, and returns the id of each unknown outcome."""
        lines = [action.line.format_map(world) + " --json" for action in actions]
        world.network.run("pause", "cn2")
        with ThreadPoolExecutor(len(lines) or 1) as pool:
            results = list(pool.map(world.run, lines))
        world.network.run("resume", "cn2")
        for action, result in zip(actions, results, strict=True):
            self.assert_code(action.line + " (stalled)", result, *action.stalled)
        outputs = {action.line: output for action, (code, output, _) in zip(actions, results, strict=True) if code == 2}
        return {line: json.loads(output or "{}").get("id") for line, output in outputs.items()}

    def walk(self, stage, **manifest):
        (script, actions), world = verdicts.STAGES[stage], self.world(validators=2, blockTime="400ms", **manifest)
        self.follow(script, world)
        before = world.state()
        for action in actions:
            self.assert_code(action.refused, world.run(action.refused), 1)
        self.on_stalled_chain(world, [action for action in actions if action.stalled == (1,)])
        self.assertEqual(world.state(), before, "something has happened after exit code 1")

        ids = self.on_stalled_chain(world, [action for action in actions if action.stalled != (1,)])
        self.assertEqual([line for line, found in ids.items() if not found], [], "an unknown outcome has no id")
        if ids:
            poll_command("the effect of what was unknown", lambda: world.state() != before)
        else:
            self.assertEqual(world.state(), before)

        self.follow("\n".join(action.afterwards or action.line for action in actions), world)
        before = world.state()
        self.follow("\n".join(action.line for action in actions if " --id " in action.line), world)
        self.assertEqual(world.state(), before, "a request with a used id has had an effect")

    def test_refused_requests(self):
        """A channel node refuses if it cannot read the chain. Only the API gets that far if no node responds."""
        world = self.world(blockTime="400ms")
        self.follow("channel up --settlement-timeout 20", world)
        request = runpy.run_path(REPOSITORY / "samples/channels/quotes.py")["request"]
        url = next(node["url"] for node in world.json("channel status") if node["name"] == "bob") + "/v1/channels"

        def nodes():
            return [node["status"] for node in world.json("channel status") if node["role"] == "user"]

        def state():
            return world.state(), [[(one["id"], one["state"], one["deposit"], one["net"]) for one in node["channels"]] for node in nodes()]

        before = state()
        self.follow("pause cn1\npause rn1", world)
        poll_command("the nodes notice the outage", lambda: not any(node["ready"] for node in nodes()))
        for path, body in {"/hub1/withdraw": {"amount": "1 KLAY"}, "/hub2/close": {"force": False}}.items():
            self.assertEqual(request(url + path, body)[1]["error"]["code"], "chainUnavailable")
        self.follow("resume cn1\nresume rn1", world)
        poll_command("the nodes read the chain again", lambda: all(node["ready"] for node in nodes()))
        self.assertEqual(state(), before, "something has happened after a refusal")

    def test_requests_refused_for_an_unknown_balance(self):
        """On a stalled chain, this refusal depends on timing. It is certain if no node responds, but then only the API gets that far."""
        world = self.world(blockTime="400ms")
        self.follow("channel up", world)
        request = runpy.run_path(REPOSITORY / "samples/channels/quotes.py")["request"]

        def alice():
            return next(node for node in world.json("channel status") if node["name"] == "alice")

        def state():
            return world.state(), [(one["partner"], one["deposit"], one["pending"]) for one in alice()["status"]["channels"]]

        before, url = state(), alice()["url"] + "/v1/channels"
        self.follow("pause cn1\npause rn1", world)
        with ThreadPoolExecutor(2) as pool:
            bodies = {url: {"partner": "bob", "deposit": "1 KLAY"}, url + "/hub1/deposit": {"amount": "1 KLAY"}}
            codes = [body["error"]["code"] for _, body in pool.map(request, bodies, bodies.values())]
        self.assertEqual(codes, ["chainUnavailable"] * 2)
        self.follow("resume cn1\nresume rn1\nwait", world)
        self.assertEqual(state(), before, "something has happened after a refusal")

    def test_deployments(self):
        self.walk("deployments")

    def test_payments(self):
        self.walk("payments")

    def test_claims(self):
        self.walk("claims")

    def test_council(self):
        self.walk("council")

    def test_shards(self):
        self.walk("shards", shards=2)
