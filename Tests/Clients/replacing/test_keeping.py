"""Tests what a replacement of the chain keeps: access settings, evidence, and the files that it did not write."""

import json
import shutil
import signal
import subprocess
import unittest
import zipfile

from support.client import Client, mined, wait_until
from support.constants import MNEMONIC, STRANGER
from support.network import Network, mark_as_version_1

OLD_TOKEN, TOKEN = "the-token-that-has-leaked", "the-token-that-replaces-it"


def files_in(directory):
    return {path.relative_to(directory) for path in directory.rglob("*") if path.is_file()}


def accepted_tokens(url):
    return [token for token in (None, OLD_TOKEN, TOKEN) if "result" in Client(url, token).answer("testnet_callOff")]


class WithNetwork(unittest.TestCase):
    def start(self, **manifest):
        self.network = self.enterContext(Network(**{"validators": 1, "rangers": 1} | manifest))
        self.rpc = Client(self.network.url, manifest.get("rpcToken"))
        return self.network

    def change(self, **settings):
        """Starts the network with another manifest. None leaves a key out. Returns what `up` has printed."""
        self.network.run("down")
        self.network.manifest = {key: value for key, value in (self.network.manifest | settings).items() if value is not None}
        self.network.prepare_directory()
        return "".join(self.network.start("up", "--manifest", "manifest.json").communicate())

    def configuration(self, node="cn1"):
        return json.loads((self.network.folder / node / "config.json").read_text())


class Access(WithNetwork):
    def test_a_restore_keeps_the_access_settings_and_names_the_others(self):
        network = self.start(rpcOrigins=["*"], rpcHostNames=["*"], logLevel="debug", mnemonic=MNEMONIC)
        network.run("snapshot", "save", "open")
        self.change(rpcToken=TOKEN, rpcOrigins=None, rpcHostNames=["node.test"], unlockAccounts=False, logLevel="info")
        self.assertEqual(network.json("snapshot", "restore", "open")["changedSettings"], ["logLevel"])
        self.assertEqual([accepted_tokens(node.url) for node in network.clients], [[TOKEN]] * 2)
        found = self.configuration()
        self.assertEqual([found.get(key) for key in ("rpcOrigins", "rpcHostNames", "developmentAccounts", "logLevel")], [None, ["node.test"], None, "debug"])

    def test_a_revoked_token_comes_back_nowhere(self):
        network = self.start(rpcToken=OLD_TOKEN)
        network.run("up", "--child", "shop", "--validators", 1, "--rangers", 1, "--block-time", "200ms", "--base-port", 0)
        network.run("snapshot", "save", "start")
        self.change(rpcToken=TOKEN)
        self.addCleanup(network.exit_code, "reset", "--force", "--dir", "copy")
        network.run("snapshot", "restore", "start", "--to", "copy")
        network.run("snapshot", "restore", "start")
        records = [folder / chain / "network.json" for folder in (network.folder, network.directory / "copy") for chain in ("", "children/shop")]
        self.assertEqual([accepted_tokens(json.loads(record.read_text())["nodes"][0]["rpcUrl"]) for record in records], [[TOKEN]] * 4)
        live = [path for path in network.folder.rglob("*.json") if "snapshots" not in path.parts]
        self.assertEqual([path for path in live if OLD_TOKEN in path.read_text()], [])

    def test_only_false_removes_the_token(self):
        network = self.start(rpcToken=OLD_TOKEN)
        for setting, accepted in ((TOKEN, [TOKEN]), (None, [TOKEN]), (False, [None, OLD_TOKEN, TOKEN])):
            self.change(rpcToken=setting)
            self.assertEqual(accepted_tokens(network.url), accepted, setting)

    def test_a_snapshot_from_a_zip_file_gets_private_keys_and_writable_databases(self):
        network = self.start()
        mined(self.rpc, self.rpc.pay())
        network.run("snapshot", "save", "failure")
        archive = shutil.make_archive(str(network.directory / "artifact"), "zip", network.folder / "snapshots/failure")
        zipfile.ZipFile(archive).extractall(network.directory / "unzipped")
        for path in files_in(network.directory / "unzipped"):
            (network.directory / "unzipped" / path).chmod(0o444)
        network.run("snapshot", "restore", "./unzipped")
        modes = [(network.folder / "cn1" / name).stat().st_mode & 0o777 for name in ("key", "config.json", "data/chain.sqlite")]
        self.assertEqual((modes, self.rpc("eth_getBalance", STRANGER, "latest")), ([0o600, 0o600, 0o644], "0x1"))


class Evidence(WithNetwork):
    def verdicts(self, *place):
        """The exit codes of expecting no fault, and of expecting a double commit."""
        return [self.network.exit_code("faults", "--expect", name, *place) for name in ("none", "double-commit")]

    def expect_kept(self, replace):
        network = self.start(like="anvil", validators=4)
        network.run("snapshot", "save", "start")
        dump = self.rpc("anvil_dumpState")
        replace(dump)
        self.assertEqual(self.verdicts(), [0, 1])
        network.run("inject", "double-commit", "--wait", "20s", "--require", "every-ranger")
        proven = {fault["id"]: fault["guiltyNames"] for fault in network.json("faults")}
        self.assertEqual(self.verdicts(), [1, 0])
        network.run("kill", "rn1")
        replace(dump)
        network.run("up")
        for place in ((), ("--rpc-url", network.url)):
            self.assertEqual(self.verdicts(*place), [0, 0])
            kept = network.json("faults", *place)
            self.assertEqual({fault["id"]: fault["guiltyNames"] for fault in kept if fault["undone"] and fault["replaced"]}, proven)
            self.assertIn(kept[0]["guiltyNames"][0], network.run("faults", "show", kept[0]["id"][:10], *place))
            saved = network.json("faults", "save", kept[0]["id"][:10], "proof", *place)
            network.run("verify-fault", "proof", "--genesis-hash", saved["genesisHash"])

    def test_a_load_keeps_the_proofs(self):
        self.expect_kept(lambda dump: self.rpc("anvil_loadState", dump))

    def test_a_restore_keeps_the_proofs(self):
        self.expect_kept(lambda _: self.network.run("snapshot", "restore", "start"))

    def test_a_node_cannot_accuse_another_of_a_fault_on_a_replaced_chain(self):
        network = self.start(like="anvil", validators=4)
        network.run("snapshot", "save", "start")
        network.run("inject", "double-commit", "--wait", "20s", "--require", "every-ranger")
        network.run("snapshot", "restore", "start")
        for file in network.folder.glob("replaced-faults/0x*.json"):
            entry = json.loads(file.read_text())
            entry["fault"]["guilty"] = [next(address for address in network.names if address not in entry["fault"]["guilty"])]
            file.write_text(json.dumps(entry))
        self.assertEqual(self.verdicts("--rpc-url", network.url), [2, 2])

    def test_a_fault_that_the_snapshot_has_too_is_listed_once(self):
        network = self.start(like="anvil", validators=4)
        network.run("inject", "double-commit", "--wait", "20s", "--require", "every-ranger")
        proven = sorted(fault["id"] for fault in network.json("faults"))
        network.run("snapshot", "save", "after")
        network.run("snapshot", "restore", "after")
        self.assertEqual(sorted((fault["id"], "replaced" in fault) for fault in network.json("faults")), [(one, False) for one in proven])


class Directories(WithNetwork):
    """The first tests leave a directory as version 0.3.0 did when it was interrupted."""

    def setUp(self):
        self.folder = self.start(like="anvil", validators=2, rpcToken=TOKEN, mnemonic=MNEMONIC).folder
        mined(self.rpc, self.rpc.pay())
        self.network.run("snapshot", "save", "kept")
        self.network.run("down")

    def expect_refused_until_restored(self):
        if (self.folder / "network.json").exists():
            mark_as_version_1(self.folder)
        before = files_in(self.folder)
        by_hand = [["run", "--config", self.folder / "cn1/config.json"]] if (self.folder / "network.json").exists() else [["prepare", "--dir", self.folder], ["status"]]
        for words in (["up"], ["start", "cn1"], *by_hand):
            process = self.network.start(*words)
            self.assertIn("snapshot restore kept", process.communicate(timeout=60)[1], words)
            self.assertEqual(process.returncode, 1)
        self.assertEqual(files_in(self.folder), before)
        self.network.run("snapshot", "restore", "kept")
        self.assertEqual((self.rpc("eth_getBalance", STRANGER, "latest"), accepted_tokens(self.network.url)), ("0x1", [TOKEN]))

    def interrupt_restore(self, moved_away, moved_in=()):
        mark_as_version_1(self.folder)
        draft = self.folder / ".restored"
        shutil.copytree(self.folder / "snapshots/kept", draft)
        (draft / "children/shop").mkdir(parents=True)
        (draft / "old").mkdir()
        for name in moved_away:
            (self.folder / name).rename(draft / "old" / name)
        for name in moved_in:
            (draft / name).rename(self.folder / name)

    def test_an_interrupted_restore_is_undone(self):
        self.network.run("up")
        mined(self.rpc, self.rpc.pay())
        self.network.run("down")
        self.interrupt_restore(["cn1", "cn2", "genesis.json", "network.json", "rn1"], moved_in=["children", "cn2"])
        self.network.run("up")
        self.assertEqual(self.network.everywhere("eth_getBalance", STRANGER, "latest"), {'"0x2"'})
        self.assertFalse((self.folder / "children/shop").exists())

    def test_a_restore_after_an_interrupted_one_keeps_the_token_and_the_proofs(self):
        self.network.run("up")
        self.network.run("inject", "double-commit", "--wait", "20s", "--require", "every-ranger")
        proven = {fault["id"] for fault in self.network.json("faults")}
        self.network.run("down")
        self.interrupt_restore(["cn1", "cn2", "genesis.json", "network.json", "rn1"])
        self.network.run("snapshot", "restore", "kept")
        self.assertEqual((self.rpc("eth_getBalance", STRANGER, "latest"), accepted_tokens(self.network.url)), ("0x1", [TOKEN]))
        self.assertEqual({fault["id"] for fault in self.network.json("faults")}, proven)

    def test_an_interrupted_load_that_has_only_deleted(self):
        (self.folder / "cn1/next-chain").mkdir()
        shutil.copy(self.folder / "genesis.json", self.folder / "cn1/next-chain")
        shutil.rmtree(self.folder / "cn1/data")
        self.expect_refused_until_restored()

    def test_an_interrupted_load(self):
        (self.folder / "cn1/next-chain").mkdir()
        shutil.copy(self.folder / "genesis.json", self.folder / "cn1/next-chain")
        shutil.rmtree(self.folder / "cn2/data")
        (self.folder / "cn2/data").mkdir()
        (self.folder / "cn2/data/never-voted").touch()
        self.expect_refused_until_restored()

    def test_the_draft_of_a_refused_load_prevents_nothing(self):
        (self.folder / "cn1/next-chain").mkdir()
        shutil.copy(self.folder / "genesis.json", self.folder / "cn1/next-chain")
        mark_as_version_1(self.folder)
        for line in ("up", "resync cn2", "add ranger"):
            self.network.run(*line.split())
        self.rpc("evm_mine")
        dump = self.rpc("anvil_dumpState")
        self.rpc("anvil_reset")
        self.rpc("anvil_loadState", dump)
        self.assertEqual(self.network.everywhere("eth_getBalance", STRANGER, "latest"), {'"0x1"'})

    def test_an_interrupted_revert_to_an_earlier_chain(self):
        (self.folder / "earlier-chains/1/cn1").mkdir(parents=True)
        shutil.copy(self.folder / "genesis.json", self.folder / "earlier-chains/1")
        self.expect_refused_until_restored()

    def test_a_directory_with_only_a_copied_snapshot_is_restored(self):
        (self.folder / "snapshots").rename(self.network.directory / "snapshots")
        self.network.run("reset")
        self.folder.mkdir()
        (self.network.directory / "snapshots").rename(self.folder / "snapshots")
        self.network.run("snapshot", "restore", "kept")
        self.assertEqual(self.rpc("eth_getBalance", STRANGER, "latest"), "0x1")

    def test_a_lost_record(self):
        (self.folder / "network.json").unlink()
        self.expect_refused_until_restored()

    def test_up_finishes_an_interrupted_reset(self):
        (self.folder / "network.json").rename(self.folder / ".deleting")
        self.network.run("up", "--validators", 1, "--rangers", 0, "--base-port", 0)
        self.assertEqual([name for name in ("snapshots", "cn2", ".deleting") if (self.folder / name).exists()], ["snapshots"])

    def test_a_load_and_a_restore_follow_a_data_directory_that_was_moved(self):
        moved = (self.folder / "cn2/data").rename(self.network.directory / "elsewhere")
        (self.folder / "cn2/config.json").write_text(json.dumps(self.configuration("cn2") | {"data": str(moved)}))
        self.network.run("up")
        self.rpc("anvil_mine", 5)
        dump = self.rpc("anvil_dumpState")
        self.rpc("anvil_reset")
        self.rpc("anvil_loadState", dump)
        self.assertEqual((self.network.everywhere("eth_blockNumber"), (moved / ".replacement").exists()), ({'"0x6"'}, False))
        self.network.run("snapshot", "save", "moved")
        self.rpc("evm_mine")
        self.network.run("snapshot", "restore", "moved")
        self.assertEqual(self.network.everywhere("eth_blockNumber"), {'"0x6"'})


class Smaller(WithNetwork):
    def test_numbered_snapshots_outlast_a_restart_of_all_nodes(self):
        network = self.start(like="anvil")
        snapshot = self.rpc("evm_snapshot")
        mined(self.rpc, self.rpc.pay())
        network.run("down")
        network.run("up")
        self.assertEqual((self.rpc("evm_revert", snapshot), self.rpc("eth_getBalance", STRANGER, "latest")), (True, "0x0"))

    def test_an_endless_state_file_is_refused(self):
        process = self.start(rangers=0).start("anvil", "--port", 0, "--load-state", "/dev/zero")
        self.assertIn("2,147,483,648", process.communicate()[1])
        self.assertEqual(process.returncode, 1)

    def test_closing_the_terminal_ends_a_foreground_network_and_the_command_of_chaos(self):
        network = self.start(rangers=0)
        network.run("down")
        marker = network.directory / "running"
        command = f"trap 'rm {marker}; exit' TERM; touch {marker}; while :; do sleep 0.1; done"
        for words, path in [
            (["up", "--foreground"], network.folder / "cn1/pid"),
            (["chaos", "--up", "--validators 1 --rangers 0", "--", "sh", "-c", command], marker),
        ]:
            process = subprocess.Popen(
                network.command(words), cwd=network.directory, stdout=subprocess.DEVNULL, preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_DFL))
            wait_until("it has started", path.exists)
            process.send_signal(signal.SIGHUP)
            process.wait(60)
            self.assertFalse(path.exists(), words)
