"""Holds every command to the conventions in docs/reference/commands.md."""

import collections
import json
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.constants import FRIEND, KLAY
from support.network import Network
from support.program import program_path

USAGE = 64
WITHOUT_RESULT = {
    # These run until they are stopped.
    "anvil", "watch", "run", "relay", "solver", "challenger", "import", "follow", "channel run", "plasma run", "shards run",
    "gateway run",
    # These print a file, a text for people, or another program's output.
    "logs", "example", "completions", "demo", "bench", "chaos", "help",
}
# Always a destination, an interval, the feature, and validators, but each command has its own kind of value.
SEVERAL_VALUES = {"to", "checkpoint-interval", "shards", "colluders"}


def run(*words, cwd=None):
    return subprocess.run(
        ["firetower", *map(str, words)], executable=program_path(), cwd=cwd, capture_output=True, text=True, check=False)


def leaves(command, path=""):
    for child in command.get("subcommands", []):
        if child["shouldDisplay"]:
            name = f"{path} {child['commandName']}".strip()
            yield from leaves(child, name) if child.get("subcommands") else [(name, child)]


def options(command):
    return {one["preferredName"]["name"]: one for one in command["arguments"] if one["shouldDisplay"] and "preferredName" in one}


class Tree(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.commands = dict(leaves(json.loads(run("--experimental-dump-help").stdout)["command"]))

    def test_every_command_with_a_result_has_json(self):
        self.assertEqual({name for name, command in self.commands.items() if "json" not in options(command)}, WITHOUT_RESULT)

    def test_an_option_takes_one_kind_of_value(self):
        kinds = collections.defaultdict(dict)
        for path, command in self.commands.items():
            for name, option in options(command).items() if path != "anvil" else []:
                kinds[name][option["valueName"] if option["kind"] == "option" else None] = path
        self.assertEqual({name: found for name, found in kinds.items() if len(found) > 1 and name not in SEVERAL_VALUES}, {})
        self.assertEqual({kind for name in ("timeout", "wait", "duration") for kind in kinds[name]}, {"time"})
        self.assertEqual(kinds.keys() & {"rpc", "seconds"}, set())

    def test_help_shows_each_option_and_an_optional_time_for_wait(self):
        for path, command in self.commands.items():
            if path != "help":
                text = run(*path.split(), "--help").stdout
                self.assertCountEqual(re.findall(r"^  (?:-\w, )?--([\w-]+)(?:[ ,]|$)", text, re.M), options(command), path)
                self.assertEqual("--wait [<time>]" in text, "wait" in options(command), path)

    def test_long_help_starts_with_the_common_options(self):
        for name, first in {"up": "validators", "prepare": "validators", "anvil": "port", "inject": "list", "simulate": "seed"}.items():
            start = "\n".join(run(name, "--help").stdout.splitlines()[:12])
            self.assertEqual(re.findall(r"COMMON OPTIONS:\n  (?:-\w, )?--([\w-]+)", start), [first], name)

    def test_only_the_full_help_has_the_node_limits(self):
        for name in ("up", "run"):
            short = run(name, "--help").stdout
            self.assertNotIn("callGasMax", short)
            self.assertIn(f"`firetower help {name} --all`", short)
            self.assertIn("callGasMax 50000000", run("help", name, "--all").stdout)
            self.assertIn("callGasMax 50000000", self.commands[name]["discussion"])

    def test_an_unknown_command_gets_the_grouped_list(self):
        result, overview = run("zebra"), run("--help").stdout
        self.assertEqual((result.returncode, result.stdout), (USAGE, ""))
        self.assertEqual(result.stderr, "Error: `firetower` has no command zebra.\n\n" + overview[overview.index("DAILY"):])

    def test_one_screen_names_every_command(self):
        short, names = run("--help").stdout, {path.split()[0] for path in self.commands} - {"help"}
        self.assertLessEqual(len(short.splitlines()), 45)
        self.assertLessEqual(names, set(re.findall(r"[\w-]+", short)))
        self.assertLessEqual(names, set(re.findall(r"^  ([\w-]+)", run("help", "all").stdout, re.M)))

    def test_a_time_without_a_unit_is_explained(self):
        for line in ("up --block-time 2", "delay all 200", "inject fork --wait 10", "inject fork --wait=10"):
            result = run(*line.split())
            self.assertEqual(result.returncode, USAGE, line)
            self.assertIn("250ms", result.stderr, line)

    def test_a_common_mistake_names_the_right_form(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "scenario.json").write_text(run("example", "hidden-mint").stdout, encoding="utf-8")
        refused = {
            "up --port 9000": "--base-port", "up --nodes 7": "--validators", "up -n 7": "--validators", "up 7": "--validators",
            "up --host 0.0.0.0": "rpcHost", "up -b 2": "--block-time 2s", "anvil --block-time 2s": "without a unit",
            "up cn1": "start cn1`", "start": " up`", "stop": " down`", "down cn1": "stop cn1`", "kill cn1 cn2 cn3": "kill cn3`",
            "run --role ranger": "prepare", "demo faults": "dashboard"}
        failing = {
            "inject mint.json": "--file mint.json", "inject --set gasUsed=1 --print": "header.gasUsed",
            "inject --set nothing=1 --print": "transactions", "inject --file scenario.json --print": "run-scenario"}
        for line, form in (refused | failing).items():
            with self.subTest(line):
                result = run(*line.split(), cwd=directory)
                self.assertEqual(result.returncode, USAGE if line in refused else 1)
                self.assertIn(form, result.stderr)

    def test_a_removed_name_is_refused(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        for line in (
            "testnet status", f"faucet {FRIEND} 1", "rewind 1", "leave", "continue", "fork replace", "add council",
            "bench --seconds 1", "up --council 1", "up --lock-accounts", "reset --now", "inject --call-off", "recover --keep",
            "solver --lie", "challenger --game 2", "channel up --timeout 100",
        ):
            with self.subTest(line):
                self.assertEqual(run(*line.split(), cwd=directory).returncode, USAGE)
        self.assertEqual(list(Path(directory).iterdir()), [])

    def test_prepare_takes_the_numbers_of_nodes(self):
        result = run("prepare", "--validators", 2, "--rangers", 1, "--json", cwd=self.enterContext(tempfile.TemporaryDirectory()))
        self.assertEqual([node["name"] for node in json.loads(result.stdout)["nodes"]], ["cn1", "cn2", "rn1"])

    def test_a_changed_setting_reaches_the_shards(self):
        with tempfile.TemporaryDirectory() as folder:
            configurations = []
            for changes in ({}, {"unlockAccounts": False, "logLevel": "debug", "recoverByItself": True}):
                Path(folder, "manifest.json").write_text(json.dumps({"shards": 2, **changes}))
                result = run("prepare", "--manifest", "manifest.json", "--dir", "net", cwd=folder)
                self.assertEqual(result.returncode, 0, result.stderr)
                configurations.append(json.loads(Path(folder, "net/children/shard2/rn1/config.json").read_text()))
        before, after = configurations
        del before["developmentAccounts"]
        self.assertEqual(after, {**before, "logLevel": "debug"})

    def test_another_parent_chain_is_refused(self):
        parent = {"identity": "0x" + "11" * 32, "council": "0x" + "22" * 32, "committeeSizeMax": 4}
        with tempfile.TemporaryDirectory() as folder:
            accepted = []
            for chain in (9, 9, 8, 9):
                Path(folder, "manifest.json").write_text(json.dumps({"parent": {"chainId": chain, **parent}}))
                accepted.append(run("prepare", "--manifest", "manifest.json", "--dir", "net", cwd=folder).returncode == 0)
        self.assertEqual(accepted, [True, True, False, True])

    def test_several_nodes_join_the_council_unless_one_is_misspelled(self):
        with Network(validators=1, rangers=2) as network:
            self.assertEqual(network.exit_code("add", "validator", "rn1", "rn9"), 1)
            self.assertEqual(len(network.clients[0]("klay_getCouncil", "latest")), 1)
            self.assertEqual([node["name"] for node in network.json("add", "validator", "rn1", "rn2")["added"]], ["rn1", "rn2"])
            network.run("mine")
            self.assertEqual(len(network.clients[0]("klay_getCouncil", "latest")), 3)


class Running(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.network = Network(validators=4, rangers=1, blockTime="250ms").__enter__()
        cls.addClassCleanup(cls.network.__exit__)

    def command(self, line, code=0):
        return self.network.json(*line.split(), code=code)

    def test_amounts_have_units_and_accounts_have_numbers(self):
        self.network.run("fund", FRIEND, "5 peb")
        self.assertEqual(int(self.command(f"fund {FRIEND} 1ether")["balance"]), KLAY + 5)
        self.assertEqual(self.command("fund 3 1")["address"], self.command("up")["accounts"][3]["address"])

    def test_a_subdirectory_finds_the_network_but_cannot_delete_it(self):
        below = self.network.directory / "src/deep"
        below.mkdir(parents=True)
        self.assertEqual(run("reset", cwd=below).returncode, 1)
        self.assertEqual(len(json.loads(run("status", "--json", cwd=below).stdout)), 5)
        own = json.loads(run("prepare", "--chain-id", 7, "--accounts", 2, "--balance", "3ether", "--json", cwd=below).stdout)
        self.assertEqual((own["chainId"], [int(one["balance"]) for one in own["accounts"]]), (7, [3 * KLAY] * 2))
        self.command("up --chain-id 7", code=1)

    def test_json_reports_what_was_done(self):
        states = [self.command(f"{verb} cn4")["state"] for verb in ("stop", "start", "pause", "resume", "kill", "restart")]
        self.assertEqual(states, ["stopped", "running", "paused", "running", "stopped", "running"])
        self.assertEqual(self.command("partition cn1 / rn1")["cut"], ["cn1-rn1"])
        self.assertEqual(self.command("heal")["absent"], [])
        self.assertEqual([self.command("snapshot save one")], self.command("snapshot list"))
        load = self.command("load --tps 10 --duration 1s --senders 2")
        self.assertEqual((load["success"], load["included"]), (True, load["sent"]))
        self.assertFalse(self.command("recover")["recovered"])

    def test_load_pays_its_recipients_in_turn(self):
        load = self.command("load --tps 20 --duration 1s --senders 4 --recipients 3")
        self.network.wait()
        node = self.network.clients[0]
        addresses = ["0x" + node("web3_sha3", f"0x{number:064x}")[-40:] for number in range(3)]
        balances = [int(node("eth_getBalance", address, "latest"), 16) for address in addresses]
        self.assertEqual((sum(balances), all(balances)), (load["included"], True))
        self.assertEqual(self.network.exit_code("load", "--kind", "erc20", "--recipients", 3), USAGE)

    def test_a_failed_verdict_has_json_and_its_exit_code(self):
        self.command("inject --wait double-commit --node cn2 --require every-ranger")
        [fault, *_] = self.network.faults()
        saved = self.command(f"faults save {fault['id']} proof --bundle")
        [guilty] = self.command(f"verify-fault proof --genesis-hash {saved['genesisHash']}")["guilty"]
        self.assertEqual(self.network.names[guilty.lower()], "cn2")
        self.assertFalse(self.command(f"verify-fault proof --genesis-hash {fault['id']}", code=1)["success"])

    def test_a_revert_reason_cannot_control_the_terminal(self):
        text, contract = "no\x1b[31m\nforged\u202e".encode(), FRIEND[:-1] + "f"
        self.network.clients[0]("anvil_setCode", contract, f"0x6064600a5f3960645ffd08c379a0{32:064x}{len(text):064x}{text.hex():0<64}")
        self.network.clients[0]("evm_mine")
        errors = run("load", "--kind", "call", "--to", contract, "--duration", "1s", "--senders", 1, cwd=self.network.directory).stderr
        self.assertIn("forged", errors)
        self.assertNotRegex(errors, "\x1b|\u202e|\nforged")
        self.assertNotIn("\x1b", run("logs", "\x1b[2J", cwd=self.network.directory).stderr)

    def test_bash_completes_nodes_and_faults(self):
        (self.network.directory / "firetower").symlink_to(program_path())
        for command, start, expected in (("kill", "r", "rn1"), ("inject", "hidden-m", "hidden-mint")):
            script = f"""PATH=$PWD:$PATH; source <(firetower completions bash)
                COMP_WORDS=(firetower {command} {start}) COMP_CWORD=2 COMP_LINE="firetower {command} {start}"; COMP_POINT=${{#COMP_LINE}}
                _firetower firetower {start} {command}; echo "${{COMPREPLY[@]}}" """
            result = subprocess.run(["bash", "-c", script], cwd=self.network.directory, capture_output=True, text=True, check=False)
            self.assertEqual(result.stdout.split(), [expected], result.stderr)

    def test_a_scenario_file_can_have_any_name(self):
        (self.network.directory / "mine.JSON").write_text(run("example", "overspend").stdout, encoding="utf-8")
        self.assertTrue(self.command("simulate --scenario mine.JSON")["success"])
