"""Changes everything that can change at run time inside `isolated()`, and checks that nothing of it remains."""

import json
import subprocess
import unittest
from collections.abc import Callable
from typing import Any
from unittest import mock

import firetower

from support.client import Client, block, mined, wait_until, word
from support.constants import CONTRACT, DEV1, FRIEND, KLAY, STRANGER
from support.network import Network

SMALL = {"council": 1, "rangers": 1}
CHILD = ("--validators", "1", "--rangers", "1", "--block-time", "0")
UNAUTHORIZED = 4100
DAY = 86_400
MINING_GETTERS = ("anvil_getAutomine", "anvil_getIntervalMining", "anvil_getMiningPaused")

# Each cheat code that sets something, with arguments that differ from its default.
SETTERS: list[tuple[Any, ...]] = [
    ("anvil_setBalance", STRANGER, hex(KLAY)), ("anvil_addBalance", STRANGER, "0x1"), ("anvil_setNonce", STRANGER, "0x9"),
    ("anvil_setCode", CONTRACT, "0x00"), ("anvil_setStorageAt", CONTRACT, "0x1", word(1)),
    ("anvil_impersonateAccount", STRANGER), ("anvil_stopImpersonatingAccount", FRIEND), ("anvil_autoImpersonateAccount", True),
    ("evm_setAutomine", False), ("anvil_setCoinbase", STRANGER),
    ("anvil_setBlockGasLimit", hex(20_000_000)), ("evm_increaseTime", DAY), ("anvil_setBlockTimestampInterval", 7), ("evm_mine",),
    ("anvil_setNextBlockTimestamp", 4_000_000_000), ("anvil_setNextBlockPrevRandao", word(7)),
    ("anvil_setNextBlockBaseFeePerGas", "0x7"),
    # Last, because with an interval, a time jump waits for a block with the relayers' transactions.
    ("anvil_setIntervalMining", 3_600), ("anvil_setMiningPaused", True)]

# The other methods that need the token, without their namespaces.
OTHER_METHODS = {
    "changed by the tests": "setMinGasPrice setRpcUrl setClockSkew setLinks storeLinks inject",
    "like one of SETTERS": """setAccountBalance setAccountCode setAccountNonce setAccountStorageAt setPrevRandao setTime dealERC20
        setERC20Allowance setERC20Balance impersonateSignature removeBlockTimestampInterval setNextBlockParentBeaconBlockRoot
        repeatCheatCodes loadState""",
    "change only blocks, pending transactions or injections": """resend sendTransaction sendTransactionSync sendUnsignedTransaction
        sendAccountUpdate sendValueTransfer sendTransactionAsFeePayer signAndSendTransaction vote discard propose mine_detailed
        clearTxpool dropAllTransactions dropTransaction dropTransactions removePoolTransactions setHead goOn reorg reset revert
        rollback treeRevert followParent fixNextBlock proposeBlock callOff drill""",
    "change no setting": """sign signTransaction signTransactionAsFeePayer signTypedData signTypedData_v4 unlockAccount dumpState
        enableTraces setLoggingEnabled setChainId snapshot treeSnapshot savepoint buildBlock buildBlockV1 cheatCodes flushState
        suspendForReplacement command announceChallenger""",
}
COMMANDS = {
    "changed by the tests": "stop start kill pause resume restart partition delay heal skew inject add remove",
    "change only blocks or injections": """load fund mine vote rollback recover drill register relay exit bridge task solver challenger
        dogecoin reserve restore-savepoint""",
    "create or delete networks, nodes, services or their data": "up down reset prepare snapshot resync channel plasma shards",
    "change no setting of a running network": """status wait watch logs trace faults explain conflicts verify-fault fork anvil lab demo
        run-scenario contributions simulate gateway chaos example completions run apply-recovery ready import follow bench help""",
}


def listed(table: dict[str, str]) -> set[str]:
    return set(" ".join(table.values()).split())


def may_send(node: Client, sender: str) -> bool:
    """Without funds or gas, nothing is sent. The error shows whether the node has accepted the sender."""
    return "gas" in node.answer("eth_sendTransaction", {"from": sender, "to": DEV1, "gas": "0x1"})["error"]["message"]


class Isolation(unittest.TestCase):
    def start(self, *options: str, **manifest: Any) -> firetower.Network:
        self.network = self.enterContext(Network(up_options=options, **SMALL | manifest))
        self.enterContext(mock.patch.object(firetower, "program", lambda: str(self.network.program)))
        return firetower.Network(self.network.folder)

    def add_child(self, root: firetower.Network, name: str = "shop", *options: str) -> firetower.Network:
        root.run("up", "--child", name, *CHILD, *options)
        child = root.child(name)
        wait_until("the first deposits", lambda: all(self.balance(child, account.address) for account in child.accounts))
        return child

    def balance(self, chain: firetower.Network, account: str = STRANGER) -> int:
        return int(chain.rpc("eth_getBalance", account, "latest"), 16)

    def pay(self, chain: firetower.Network) -> None:
        mined(Client(chain.url), Client(chain.url).pay(DEV1))

    def observed(self, chain: firetower.Network) -> dict[str, Any]:
        """What clients see, without the savepoint's own means to read it."""
        status, first = json.loads(chain.run("status", "--json")), Client(chain.url)
        return {
            "processes": {process["name"]: process["state"] for process in status + status[0]["services"]},
            "links": first("testnet_network")["links"], "injections": first("testnet_injections"),
            "skews": [chain.rpc("testnet_clockSkew", node=node["name"]) for node in status if node["state"] == "running"],
            "account": [first(method, STRANGER, "latest") for method in ("eth_getBalance", "eth_getTransactionCount")],
            "contract": [first("eth_getCode", CONTRACT, "latest"), first("eth_getStorageAt", CONTRACT, "0x1", "latest")],
            "senders": [may_send(first, sender) for sender in (STRANGER, FRIEND, CONTRACT)],
            "mining": [first.answer(method).get("result") for method in MINING_GETTERS]}

    def saved(self, root: firetower.Network) -> dict[str, Any]:
        settings: dict[str, Any] = json.loads((root.folder / ".savepoints" / root.rpc("testnet_savepoint")).read_text())
        del settings["snapshot"]
        return settings

    def check(self, root: firetower.Network, chains: list[firetower.Network], change: Callable[[], None]) -> set[str]:
        """Returns the savepoint's settings that the test has left unchanged on all chains."""
        before, settings = [self.observed(chain) for chain in chains], self.saved(root)
        with root.isolated():
            change()
            changed = {key.split("/")[-1] for key, value in self.saved(root).items() if value != settings.get(key, value)}
        self.assertEqual([self.observed(chain) for chain in chains], before)
        self.assertEqual(self.saved(root), settings)
        return {key.split("/")[-1] for key in settings} - changed

    def check_tree(self, root: firetower.Network) -> set[str]:
        child = self.add_child(root)
        root.rpc("anvil_impersonateAccount", FRIEND)
        root.run("skew", "rn1", "--behind", "1s")
        root.run("delay", "all", "1ms")
        head = block(Client(root.url))

        def change() -> None:
            before = self.observed(root)
            for chain in (root, child):
                self.pay(chain)
            for call in SETTERS:
                root.rpc(*call)
            Client(root.url).pay(DEV1)
            root.run("inject", "double-commit", "--height", "100000")
            for chain in (root, child):
                chain.run("skew", "cn1", "--ahead", "2s")
                chain.partition(["cn1"], ["rn1"])
            root.kill("rn1")
            child.run("pause", "rn1")
            if "channel-tower" in before["processes"]:
                root.stop("tower")
            self.assertEqual([name for name, value in self.observed(root).items() if value == before[name]], [])

        unchanged = self.check(root, [root, child], change)
        for chain in (root, child):
            self.pay(chain)
            self.assertEqual(self.balance(chain), 1)
            self.assertLess(Client(chain.url).head("timestamp"), int(head["timestamp"], 16) + DAY // 2)
        latest = block(Client(root.url))
        self.assertEqual(latest["gasLimit"], head["gasLimit"])
        self.assertNotEqual(latest["miner"], STRANGER)
        self.assertNotEqual(latest["mixHash"], word(7))
        # The chains are still connected.
        wait_until("the registry has the child's era", lambda: root.rpc("council_children")[0]["era"] != "0x0")
        root.run("fund", FRIEND, "1", "--child", "shop")
        self.assertEqual(self.balance(child, FRIEND), KLAY)
        return unchanged

    def test_a_default_network_with_a_child_and_a_service(self) -> None:
        root = self.start()
        root.run("channel", "up", "--empty")
        self.assertEqual(self.check_tree(root), {"children", "members", "origin"})

    def test_a_network_like_anvil_with_a_child(self) -> None:
        self.assertEqual(self.check_tree(self.start(like="anvil")), {"children", "members", "origin", "services"})

    def test_the_origin_and_the_gas_price_of_a_fork(self) -> None:
        origin = self.enterContext(Network(council=1, rangers=0, like="anvil", hardfork="berlin"))
        root = self.start("--fork-url", origin.url, like="anvil", hardfork="berlin")
        price, file = root.rpc("eth_gasPrice"), (root.folder / "origin.json").read_text()

        def change() -> None:
            root.rpc("anvil_setMinGasPrice", 12)
            root.rpc("anvil_setRpcUrl", origin.url + "/?other")

        self.assertFalse(self.check(root, [root], change) & {"origin", "cheatCodeFiles"})
        self.assertEqual((root.rpc("eth_gasPrice"), (root.folder / "origin.json").read_text()), (price, file))

    def test_newer_nodes_and_children_are_deleted_and_a_deletion_is_an_error(self) -> None:
        root = self.start()

        def change() -> None:
            root.run("add", "validator")
            root.run("add", "ranger")
            self.add_child(root)

        self.assertFalse(self.check(root, [root], change) & {"members", "children"})
        root.run("status", "--check")
        self.pay(root)
        with self.assertRaises(firetower.FiretowerError), root.isolated():
            root.run("remove", "rn1")
            self.pay(root)
        self.assertEqual((self.balance(root), [node["name"] for node in json.loads(root.run("status", "--json"))]), (1, ["cn1"]))

    def test_a_network_with_a_token_is_isolated_also_through_its_child(self) -> None:
        root = self.start(rpcToken=True)
        with self.add_child(root).isolated():
            root.rpc("anvil_setBalance", STRANGER, "0x5")
            self.assertEqual(self.balance(root), 5)
        self.assertEqual(self.balance(root), 0)

    def test_what_was_stopped_or_cut_before_a_test_is_so_afterwards(self) -> None:
        root = self.start(rangers=2)
        root.partition(["cn1"], ["rn1"])
        root.stop("rn2")

        def change() -> None:
            root.heal()
            root.start("rn2")

        self.check(root, [root], change)

    def test_evm_revert_takes_back_the_payments_of_all_descendants_or_of_none(self) -> None:
        root = self.start(blockTime="100ms")
        chains = [root, self.add_child(root), self.add_child(root, "shop/till")]
        snapshot = root.rpc("evm_snapshot")
        for chain in chains:
            self.pay(chain)
        chains[2].stop("cn1")
        self.assertEqual(Client(root.url).answer("evm_revert", snapshot)["error"]["data"], "refused")
        lacking = root.rpc("evm_snapshot")
        chains[2].start("cn1")
        self.assertEqual(Client(root.url).answer("evm_revert", lacking)["error"]["data"], "refused")
        self.assertEqual([self.balance(chain) for chain in chains], [1, 1, 1])
        self.assertIs(root.rpc("evm_revert", snapshot, node="rn1"), True)
        self.assertEqual([self.balance(chain) for chain in chains], [0, 0, 0])

    def test_every_control_method_and_command_is_known_here(self) -> None:
        """For a new one that sets something outside the chain, add a case to `RuntimeSetting`, and change it in a test above."""
        network = self.enterContext(Network(council=1, rangers=0, like="anvil", rpcToken="0123456789abcdef" * 2))
        node = Client(network.url)
        names = [method["name"] for method in node("rpc.discover")["methods"]]
        controls = {name.partition("_")[2] for name in names if node.error_code(name) == UNAUTHORIZED}
        self.assertIn("setClockSkew", controls)
        self.assertEqual(controls - listed(OTHER_METHODS) - {call[0].partition("_")[2] for call in SETTERS}, set())
        tree = json.loads(subprocess.check_output([network.program, "--experimental-dump-help"]))["command"]
        self.assertEqual({command["commandName"] for command in tree["subcommands"] if command["shouldDisplay"]}, listed(COMMANDS))
