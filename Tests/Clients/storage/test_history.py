"""Tests the log index, limited history and a stored audit on real networks."""

import json
import unittest

from eth_abi import encode
from eth_utils import keccak

from support.anvil import start_anvil
from support.client import Client, wait_until
from support.constants import DEV0, MAILBOX, STRANGER
from support.network import Network

EMITTER, OTHER = "0x" + "e1" * 20, "0x" + "e2" * 20
TOPIC = "0x" + "00" * 31 + "07"
# LOG1 with TOPIC.
CODE = "0x60075f5fa1"


def mine(node: Client, count: int) -> None:
    """Seals each block: `hardhat_mine` would derive them."""
    for _ in range(count):
        node("evm_mine")


def emit(node: Client, contract: str = EMITTER) -> str:
    node("anvil_setCode", contract, CODE)
    return str(node("eth_sendTransaction", {"from": DEV0, "to": contract}))


class Logs(unittest.TestCase):
    def test_only_blocks_with_logs_count_against_the_range_limit(self) -> None:
        network = self.enterContext(Network(council=1, rangers=0, limits={"logBlocksMax": 3}))
        [node] = network.clients
        poll = node("eth_newFilter", {"address": EMITTER})
        first = emit(node)
        mine(node, 70)
        other, second = emit(node, OTHER), emit(node)

        def senders(**query: object) -> list[str]:
            return [log["transactionHash"] for log in node("eth_getLogs", {"fromBlock": "0x0"} | query)]

        self.assertEqual(senders(address=EMITTER), [first, second])
        self.assertEqual(senders(topics=[TOPIC]), [first, other, second])
        self.assertEqual([log["transactionHash"] for log in node("eth_getFilterChanges", poll)], [first, second])
        emit(node, OTHER)
        self.assertEqual(node.answer("eth_getLogs", {"fromBlock": "0x0"})["error"]["code"], -32602)
        self.assertEqual(senders(address=EMITTER), [first, second])


class StoredAudit(unittest.TestCase):
    def test_an_audit_with_store_version_4_resumes_and_serves_its_past(self) -> None:
        """575a88c made the network and audited its 12 blocks. Each odd block calls EMITTER, which also stores the height."""
        network = self.enterContext(Network(council=1, rangers=0))
        network.replace_with_stored("575a88c-audit")
        [node] = network.clients
        follow = ["follow", node.url, "--genesis", network.folder / "genesis.json", "--dir", network.folder / "audit"]
        process = network.start(*follow, "--listen", "127.0.0.1:0", "--compare", "all")
        self.addCleanup(process.communicate)
        self.addCleanup(process.terminate)
        audit = Client(next(line for line in process.stderr if "serving JSON-RPC" in line).split()[-1])
        self.assertEqual(audit.head("number"), 12)
        node("eth_sendTransaction", {"from": DEV0, "to": EMITTER})
        wait_until("the audit has block 13", lambda: audit.head("number") == 13)
        logs = audit("eth_getLogs", {"fromBlock": "0x0", "address": EMITTER})
        self.assertEqual([int(log["blockNumber"], 16) for log in logs], list(range(1, 14, 2)))
        for block in map(hex, range(14)):
            block_hash = node("eth_getBlockByNumber", block, False)["hash"]
            self.assertEqual(audit("eth_getBlockByHash", block_hash, False)["number"], block)
            for call in (("eth_getBlockReceipts", block), ("eth_getProof", EMITTER, ["0x0"], block)):
                self.assertEqual(audit(*call), node(*call), call)


class DestroyedContracts(unittest.TestCase):
    def test_a_chain_that_a_stale_slot_has_halted_continues_syncs_and_rolls_back(self) -> None:
        """In the stored blocks 1 to 4, a counter is deployed, called, destroyed and deployed again. A call is pending."""
        network = self.enterContext(Network(council=1, rangers=1))
        network.replace_with_stored("63bff57-shanghai")
        node, _ = network.clients
        counter = node("eth_getBlockByNumber", "0x2", True)["transactions"][0]["to"]

        def values(block: str) -> set[int]:
            network.wait()
            return {int(client("eth_getStorageAt", counter, "0x0", block), 16) for client in network.clients}

        wait_until("the pending call is mined", lambda: node("eth_getTransactionCount", DEV0, "latest") == "0x5")
        network.run("resync", "rn1")
        self.assertEqual(list(map(values, ["0x1", "0x2", "0x3", "0x4", "latest"])), [{0}, {1}, {0}, {0}, {1}])
        network.run("rollback", 2)
        network.nodes["rn1"].receipt(node.pay(to=counter, value="0x0"))
        self.assertEqual((values("latest"), network.faults()), ({2}, []))


class Pruning(unittest.TestCase):
    def expect_pruned(self, node: Client, limit: int, method: str, *parameters: object) -> None:
        error = node.answer(method, *parameters)["error"]
        self.assertEqual(error["code"], -32000, method)
        self.assertRegex(error["message"], rf"\b{limit}\b.*\b{node.head('number') - limit}\b", method)

    def test_old_state_is_refused_and_the_network_continues(self) -> None:
        network = self.enterContext(Network(pruneHistory=16))
        node = network.clients[0]
        sent = emit(node)
        mine(node, 20)
        oldest = node.head("number") - 16
        for method, *parameters in [
            ("eth_getBalance", DEV0, hex(oldest - 1)), ("eth_call", {"to": EMITTER}, "0x1"),
            ("eth_getProof", DEV0, [], "0x1"), ("debug_traceTransaction", sent), ("debug_executionWitness", "0x1"),
            ("anvil_rollback", 17),
        ]:
            self.expect_pruned(node, 16, method, *parameters)
        self.assertEqual(network.exit_code("rollback", 1), 1)
        self.assertEqual(node("eth_getProof", DEV0, [], hex(oldest))["balance"], node("eth_getBalance", DEV0, "latest"))
        self.assertEqual(node("eth_getTransactionReceipt", sent)["logs"], node("eth_getLogs", {"fromBlock": "0x0"}))
        capabilities = node("eth_capabilities")
        self.assertEqual([capabilities[kind]["oldestBlock"] for kind in ("state", "logs")], [hex(oldest), "0x0"])
        recent = node("evm_snapshot")
        mine(node, 16)
        self.assertIs(node("evm_revert", recent), True)
        node("eth_sendTransaction", {"from": DEV0, "to": STRANGER, "value": "0x5"})
        self.assertEqual(network.wait(), {})
        self.assertEqual(network.everywhere("eth_getBalance", STRANGER, "latest"), {'"0x5"'})

    def test_a_snapshot_holds_its_state_also_on_a_node_that_was_down(self) -> None:
        network = self.enterContext(Network(council=1, rangers=1, pruneHistory=16))
        node, ranger = network.clients
        node.pay()
        network.run("stop", "rn1")
        snapshot = node("evm_snapshot")
        # More sealed blocks than the nodes keep below the window.
        for _ in range(6):
            node.pay()
            node("anvil_mine", hex(64))
        network.run("down")
        network.run("up")
        self.expect_pruned(ranger, 16, "eth_getBalance", DEV0, "0x1")
        for _ in range(2):
            node("anvil_mine", hex(1000))
            self.assertIs(ranger("evm_revert", snapshot), True)
            self.assertEqual(network.everywhere("eth_getBalance", STRANGER, "latest"), {'"0x1"'})

    def test_a_fault_is_proven_recovered_from_and_kept(self) -> None:
        network = self.enterContext(Network(rangers=1, pruneHistory=16))
        node, *_, ranger = network.clients
        mine(node, 20)
        network.run("inject", "wrong-state-root", "--wait", "60s", "--require", "ranger")
        network.run("recover", "--keep-validators")
        faults = {fault["id"] for fault in ranger("ranger_getFaults")}
        mine(node, 20)
        self.assertEqual(network.wait(), {})
        self.expect_pruned(ranger, 16, "eth_getBalance", DEV0, "0x1")
        self.assertTrue(faults)
        self.assertLessEqual(faults, {fault["id"] for fault in ranger("ranger_getFaults")})

    def test_an_existing_network_is_pruned_until_it_has_a_child_chain(self) -> None:
        network = self.enterContext(Network(council=1, rangers=0))
        [node] = network.clients
        mine(node, 20)
        self.assertIn("result", node.answer("eth_getBalance", DEV0, "0x1"))
        network.run("down")
        network.run("up", "--prune-history", 16)
        mine(node, 1)
        self.expect_pruned(node, 16, "eth_getBalance", DEV0, "0x1")
        network.run("up", "--child", "shop", "--validators", 1, "--rangers", 0)
        registered = node.head("number")
        mine(node, 20)
        self.assertIn("result", node.answer("eth_getBalance", DEV0, hex(registered)))

    def test_messages_reach_a_child_that_is_younger_than_the_pruned_history(self) -> None:
        network = self.enterContext(Network(council=1, rangers=0, pruneHistory=16))
        [node] = network.clients
        node("hardhat_mine", hex(1000))
        mine(node, 20)
        network.run("up", "--child", "shop", "--validators", 1, "--rangers", 1, "--base-port", 0)
        record = json.loads((network.folder / "children/shop/network.json").read_text("utf-8"))
        network.run("down", "--child", "shop")
        # Its first deposit is a round amount, and `reset` can withdraw its funds.
        owner = node("eth_accounts")[-1]
        arguments = encode(["uint64", "address", "uint64", "bytes"], [record["chainId"], owner, 0, b""])
        data = keccak(b"send(uint64,address,uint64,bytes)")[:4] + arguments
        node("eth_sendTransaction", {"from": DEV0, "to": MAILBOX, "value": "0x5", "data": "0x" + data.hex()})
        network.run("add", "validator")
        mine(node, 20)
        network.run("up")
        child = Client(record["nodes"][0]["rpcUrl"])
        wait_until("the deposit arrives", lambda: int(child("eth_getBalance", owner, "latest"), 16) % 1000 == 5)
        network.run("reset", "--child", "shop")

    def test_a_rollback_is_refused_if_another_node_has_pruned_its_state(self) -> None:
        network = self.enterContext(Network(council=1, rangers=1, pruneHistory=16))
        node, ranger = network.clients
        mine(node, 20)
        network.run("down")
        network.run("up", "--prune-history", 1000)
        network.run("resync", "cn1")
        network.wait()
        self.assertIn("result", node.answer("eth_getBalance", DEV0, "0x1"))
        self.assertEqual(node.answer("anvil_rollback", 19)["error"]["data"], "refused")
        mine(node, 1)
        self.assertEqual((network.wait(), ranger.head("number")), ({}, 21))

    def test_chains_that_need_their_history_are_refused(self) -> None:
        network = self.enterContext(Network(council=1, rangers=0, economy={}))
        network.run("down")
        self.assertEqual(network.exit_code("up", "--prune-history"), 1)
        self.assertNotIn("pruneHistory", json.loads((network.folder / "cn1/config.json").read_text("utf-8")))
        for options in (["--prune-history", "--economy"], ["--prune-history", "--shards", "2"], ["--prune-history", "15"]):
            self.assertNotEqual(network.exit_code("up", "--dir", "other", "--base-port", 0, *options), 0)
            self.assertFalse((network.directory / "other").exists())

    def test_anvil_raises_a_small_limit_to_the_minimum(self) -> None:
        _, node, _ = start_anvil(self.addCleanup, "--port", "0", "--validators", "1", "--rangers", "0", "--prune-history", "1")
        node("anvil_mine", hex(100))
        self.expect_pruned(node, 16, "eth_getBalance", DEV0, "0x1")

    def test_a_reset_starts_a_pruned_chain_again(self) -> None:
        small = ("--port", "0", "--validators", "1", "--rangers", "1")
        _, origin, _ = start_anvil(self.addCleanup, *small)
        mine(origin, 3)
        fork = {"forking": {"jsonRpcUrl": origin.url, "blockNumber": 3}}
        for options, first, parameters in (((), 0, ()), (("--fork-url", origin.url), 3, (fork,))):
            _, node, _ = start_anvil(self.addCleanup, *small, "--prune-history", "16", *options)
            for _ in range(2):
                node("eth_sendTransaction", {"from": DEV0, "to": STRANGER, "value": "0x5"})
                mine(node, 20)
                self.assertIn("error", node.answer("eth_getBalance", DEV0, hex(first + 1)))
                node("anvil_reset", *parameters)
                self.assertEqual((node.head("number"), node("eth_getBalance", STRANGER, "latest")), (first, "0x0"))
