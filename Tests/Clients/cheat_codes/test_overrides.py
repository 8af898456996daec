"""Tests cheat codes as overrides on real networks, together with restarts, rollbacks, faults and an economy."""

import concurrent.futures
import gzip
import json
import subprocess
import unittest

from support.client import DEADLINE, block, mined, wait_until, word
from support.constants import CONTRACT, DEV0, DEV1, STRANGER
from support.network import Network
from support.program import program_path

# Returns slot 0.
READER = "0x5f545f5260205ff3"
# Stores the hash of the block that the calldata names in slot 0, and logs.
HASH_KEEPER = "0x5f35405f555f5fa0"
REWARDS, DEVELOPMENT, STAKING = (f"0x{number:040x}" for number in range(0x401, 0x404))


def balance(rpc, account=STRANGER, at="latest"):
    return int(rpc("eth_getBalance", account, at), 16)


def supply(rpc, at="latest"):
    return sum(int(peb, 16) for peb in rpc("debug_getBalances", at).values())


def ask_rewards(rpc, signature, arguments="", at="latest"):
    """The first word of the Rewards contract's answer."""
    selector = rpc("web3_sha3", "0x" + signature.encode().hex())[:10]
    return int(rpc("eth_call", {"to": REWARDS, "data": selector + arguments}, at)[:66], 16)


def minted(rpc):
    return ask_rewards(rpc, "minted(uint64)", word(rpc.head("number"))[2:])


class Start(unittest.TestCase):
    def test_up_returns_once_a_rollback_would_reach_every_node(self):
        for _ in range(3):
            network = self.enterContext(Network(like="anvil", rangers=1))
            self.assertEqual(network.everywhere("net_peerCount"), {'"0x4"'})
            network.run("down")


class Automine(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.network = cls.enterClassContext(Network(like="anvil", rangers=1, baseFeePerGas="0", blockReward="9.6 KLAY"))
        cls.nodes = cls.network.clients
        cls.rpc, cls.ranger = cls.nodes[0], cls.nodes[-1]

    def tearDown(self):
        self.assertEqual(self.network.faults(), [])
        self.rpc("evm_setAutomine", True)
        self.rpc("anvil_reset")

    def test_every_node_shows_a_cheat_code_at_once_and_the_next_block_applies_it(self):
        for number, node in enumerate(self.nodes, 1):
            node("anvil_addBalance", STRANGER, 10)
            node("anvil_setStorageAt", CONTRACT, 0, word(number))
            node("anvil_setCode", CONTRACT, READER)
            self.assertEqual([balance(other) for other in self.nodes], [10 * number] * len(self.nodes))
            self.assertEqual(self.network.everywhere("eth_call", {"to": CONTRACT}), {json.dumps(word(number))})
        self.assertEqual(self.network.everywhere("eth_blockNumber"), {'"0x0"'})
        [simulated] = self.rpc("eth_simulateV1", {"blockStateCalls": [{"calls": [{"to": CONTRACT}]}]})
        self.assertEqual(simulated["calls"][0]["returnData"], word(5))
        sent = self.ranger("eth_sendUnsignedTransaction", {"from": STRANGER, "to": CONTRACT, "value": "0x32"})
        self.assertEqual(mined(self.ranger, sent)["status"], "0x1")
        self.assertEqual(block(self.ranger, 1)["transactions"], [sent])
        self.assertEqual([balance(self.ranger), balance(self.ranger, at="0x0")], [0, 50])
        self.assertEqual(self.ranger("debug_traceTransaction", sent, {"tracer": "callTracer"})["output"], word(5))

    def test_a_batch_of_cheat_codes_has_the_results_of_single_calls(self):
        accounts = [f"0xb7{number:038x}" for number in range(300)]
        calls = [("anvil_setBalance", account, hex(peb)) for peb in (1, 2) for account in accounts]
        calls[5:5] = [("anvil_setBalance", accounts[0], "many"), ("anvil_setBalance", "0x12", "0x1"), ("anvil_setBalance",)]
        calls += [("eth_getBalance", accounts[-1]), *(("anvil_setStorageAt", CONTRACT, 0, word(value)) for value in (7, 3))]
        calls += [("anvil_setCode", CONTRACT, code) for code in ("0x00", "0x" + "00" * 2**20, READER)]
        calls += [("anvil_setCode", account, READER) for account in (accounts[1], f"0x{1:040x}", accounts[2])]
        calls += [("anvil_setBalance", account, hex(peb)) for account, peb in [(STAKING, 9), (STAKING, 4), (STRANGER, 8)]]

        def effects():
            self.assertEqual(self.network.everywhere("eth_call", {"to": CONTRACT}), {json.dumps(word(3))})
            self.rpc("evm_mine")
            return self.rpc.batch([(method, one) for method in ("eth_getBalance", "eth_getCode") for one in [*accounts, STAKING]])

        single = [self.ranger.batch([call])[0] for call in calls]
        self.assertEqual([result["code"] for result in single if isinstance(result, dict)], [-32602] * 3 + [-32000] * 3)
        state = effects()
        self.assertEqual(state[:len(accounts) + 4], ["0x2"] * len(accounts) + ["0x9", "0x", READER, READER])
        self.rpc("anvil_reset")
        self.assertEqual(self.ranger.batch(calls), single)
        self.assertEqual(effects(), state)

    def test_concurrent_cheat_codes_are_applied_once_each(self):
        def add(node):
            for number in range(20):
                node("anvil_addBalance", STRANGER, 1)
                if number % 5 == 0:
                    node("evm_mine")

        with concurrent.futures.ThreadPoolExecutor(len(self.nodes)) as pool:
            list(pool.map(add, self.nodes))
        self.rpc("evm_mine")
        self.assertEqual(self.network.everywhere("eth_getBalance", STRANGER), {json.dumps(hex(100))})
        self.assertEqual(self.network.everywhere("eth_blockNumber"), {json.dumps(hex(21))})

    def test_a_ranger_estimates_a_payment_to_the_zero_address_like_a_validator(self):
        # Creation code that passes its value on to the zero address.
        burn = {"from": DEV0, "value": "0x1", "data": "0x5f5f5f5f345f5af1"}
        self.assertEqual(self.network.everywhere("eth_estimateGas", burn), {json.dumps(self.rpc("eth_estimateGas", burn))})
        self.assertEqual(balance(self.ranger, "0x" + "00" * 20, "pending"), 0)

    def test_the_fields_of_the_next_blocks_are_set(self):
        rpc, start = self.rpc, self.rpc.head("timestamp") + 5_000
        for method, value in [
            ("anvil_setCoinbase", STRANGER), ("anvil_setBlockGasLimit", 9_000_000), ("hardhat_setPrevRandao", word(7)),
            ("anvil_setNextBlockBaseFeePerGas", 10**12), ("evm_setNextBlockTimestamp", start),
            ("anvil_setBlockTimestampInterval", 12),
        ]:
            rpc(method, value)
        fields = ["miner", "gasLimit", "baseFeePerGas", "mixHash", "timestamp"]
        expected = [STRANGER, hex(9_000_000), hex(10**12), word(7), hex(start)]
        self.assertEqual([block(self.ranger, "pending")[field] for field in fields[1:]], expected[1:])
        mined(rpc, rpc.pay())
        rpc("evm_mine")
        first, second = block(self.ranger, 1), block(self.ranger, 2)
        self.assertEqual([first[field] for field in fields], expected)
        self.assertEqual([second["miner"], second["gasLimit"], second["timestamp"]], [*expected[:2], hex(start + 12)])
        self.assertNotEqual(second["mixHash"], word(7))
        self.assertEqual([rpc("anvil_removeBlockTimestampInterval") for _ in range(2)], [True, False])

    def test_a_million_blocks_are_a_linked_chain_with_logs_hashes_and_rewards(self):
        rpc = self.rpc
        rpc("anvil_setCode", CONTRACT, HASH_KEEPER)
        logs = self.ranger("eth_newFilter", {"address": CONTRACT})
        mined(rpc, rpc.pay(to=CONTRACT))
        before = rpc.head("timestamp")
        rpc("hardhat_mine", 1_000_000, 12)
        self.assertEqual(self.network.everywhere("eth_blockNumber"), {json.dumps(hex(1_000_001))})
        self.assertIn(rpc.head("timestamp") - before - 12 * 999_999, range(DEADLINE))
        for height in [2, 3, 4, 500_000, 1_000_000, 1_000_001]:
            child, parent = block(self.ranger, height), block(self.ranger, height - 1)
            self.assertEqual(child["parentHash"], parent["hash"], height)
            self.assertEqual(self.ranger("eth_getBlockByHash", child["hash"], False), child)
        mined(rpc, rpc.pay(to=CONTRACT, data=word(999_900)))
        self.assertEqual(rpc("eth_getStorageAt", CONTRACT, "0x0"), block(rpc, 999_900)["hash"])
        rpc("evm_mine")
        for found in [rpc("eth_getLogs", {"fromBlock": "0x0", "address": CONTRACT}), self.ranger("eth_getFilterChanges", logs)]:
            self.assertEqual([int(log["blockNumber"], 16) for log in found], [1, 1_000_002])
        self.assertEqual(len(rpc("trace_filter", {"fromBlock": "0x0", "toBlock": "latest"})), 2)
        self.assertEqual(supply(rpc) - supply(rpc, "0x0"), minted(rpc))
        self.assertEqual(rpc.error_code("anvil_rollback", 1_000), -32000)
        rpc("anvil_rollback", 3)
        rpc("evm_mine")
        self.assertEqual(self.network.everywhere("eth_blockNumber"), {json.dumps(hex(1_000_001))})

    def test_pending_transactions_are_mined_before_a_run(self):
        self.rpc("evm_setAutomine", False)
        sent = [self.rpc("eth_sendTransaction", {"from": DEV0, "data": "0xfe", "gas": hex(20_000_000)}) for _ in range(3)]
        self.rpc("hardhat_mine", 1_000)
        self.assertEqual([mined(self.rpc, one)["blockNumber"] for one in sent], ["0x1", "0x2", "0x3"])
        self.assertEqual([self.rpc.head("number"), block(self.rpc, 500)["runEnd"]], [1_000, hex(999)])

    def test_a_snapshot_has_what_was_pending_and_any_node_reverts_to_it(self):
        rpc = self.rpc
        rpc("evm_setAutomine", False)
        rpc("anvil_setBalance", CONTRACT, 5)
        sent = rpc.pay()
        for node in [rpc, self.ranger]:
            snapshot = rpc("evm_snapshot")
            rpc("anvil_setBalance", CONTRACT, 6)
            later = rpc.pay(DEV1)
            rpc("evm_mine")
            self.assertEqual(sorted(block(rpc)["transactions"]), sorted([sent, later]))
            inner = rpc("evm_snapshot")
            self.assertIs(node("evm_revert", snapshot), True)
            self.assertEqual(self.network.everywhere("eth_getBalance", CONTRACT), {'"0x5"'})
            self.assertEqual([rpc.head("number"), rpc("anvil_getAutomine"), rpc("evm_revert", inner)], [0, False, False])
        rpc("evm_mine")
        self.assertEqual(block(rpc)["transactions"], [sent])

    def test_a_revert_takes_the_clock_back(self):
        rpc = self.rpc
        rpc("evm_mine")
        start, snapshot = rpc.head("timestamp"), rpc("evm_snapshot")
        rpc("evm_increaseTime", 1_000)
        ahead = rpc("evm_snapshot")
        for target, seconds in [(ahead, 1_000), (snapshot, 0)]:
            rpc("evm_increaseTime", 50_000)
            rpc("evm_mine")
            self.assertIs(rpc("evm_revert", target), True)
            rpc("evm_mine")
            self.assertIn(rpc.head("timestamp") - start - seconds, range(DEADLINE))

    def test_a_dump_is_loaded_with_its_height_and_time(self):
        rpc = self.rpc
        rpc("anvil_setCode", CONTRACT, READER)
        rpc("evm_increaseTime", 100_000)
        mined(rpc, rpc("klay_sendTransaction", {"typeInt": 32, "from": DEV1, "key": "0x03c0"}))
        rpc("anvil_mine", 100)
        rpc("anvil_setStorageAt", CONTRACT, 0, 9)
        dump, height, time = rpc("anvil_dumpState"), rpc.head("number"), rpc.head("timestamp")
        state = json.loads(gzip.decompress(bytes.fromhex(dump[2:])))
        self.assertEqual(state["accounts"][CONTRACT], {"nonce": 0, "balance": "0x0", "code": READER, "storage": {word(0): word(9)}})
        self.assertNotIn(DEVELOPMENT, state["accounts"])
        rpc("anvil_reset")
        self.assertIs(self.ranger("anvil_loadState", dump), True)
        self.assertEqual([rpc("eth_call", {"to": CONTRACT}), rpc.head("number"), rpc.head("timestamp")], [word(9), height, time])
        loaded = json.loads(gzip.decompress(bytes.fromhex(rpc("anvil_dumpState")[2:])))["accounts"]
        self.assertEqual({address: loaded[address] for address in state["accounts"]}, state["accounts"])
        self.assertEqual(rpc("klay_getAccountKey", DEV1)["keyType"], 3)
        too_high = {"accounts": {STRANGER: {"nonce": 0, "balance": "0x1", "code": "0x", "storage": {}}}, "best_block_number": 2**39}
        self.assertEqual([rpc.error_code("anvil_loadState", "0x" + json.dumps(too_high).encode().hex()), balance(rpc)], [-32000, 0])
        for damaged in [dump[:-20], "0x" + b'{"accounts": {"0x1": {}}}'.hex()]:
            self.assertEqual(rpc.error_code("anvil_loadState", damaged), -32602)

    def test_a_transaction_waits_for_more_overrides_than_one_block_takes(self):
        account = {"nonce": 1, "balance": "0x0", "code": READER, "storage": {hex(slot): "0x7" for slot in range(9_000, -1, -1)}}
        self.rpc("anvil_loadState", "0x" + json.dumps({"accounts": {CONTRACT: account}}).encode().hex())
        sent = self.rpc.pay(to=CONTRACT)
        self.assertEqual(mined(self.ranger, sent)["blockNumber"], "0x2")
        self.assertEqual(self.ranger("debug_traceTransaction", sent, {"tracer": "callTracer"})["output"], word(7))

    def test_sender_and_fee_payer_of_a_klaytn_transaction_are_impersonated(self):
        rpc = self.rpc
        transfer = {"typeInt": 9, "from": STRANGER, "to": DEV0, "value": "0x3", "feePayer": CONTRACT, "gasPrice": "0x1"}
        rpc("anvil_setBalance", STRANGER, 3)
        rpc("anvil_setBalance", CONTRACT, 10**6)
        rpc("anvil_impersonateAccount", STRANGER)
        self.assertEqual(rpc.error_code("kaia_sendTransaction", transfer), -32602)
        rpc("anvil_impersonateAccount", CONTRACT)
        done = mined(self.ranger, rpc("kaia_sendTransaction", transfer))
        self.assertEqual([done["status"], balance(self.ranger)], ["0x1", 0])
        self.assertEqual(balance(self.ranger, CONTRACT), 10**6 - int(done["gasUsed"], 16))


class Together(unittest.TestCase):
    def test_a_slow_revert_restores_automine_before_a_timed_block(self):
        network = self.enterContext(Network(council=1, rangers=1, blockTime="100ms"))
        rpc = network.clients[0]
        network.run("delay", "rn1", "200ms")
        rpc("evm_setAutomine", True)
        snapshot, height = rpc("evm_snapshot"), rpc("eth_blockNumber")
        rpc("evm_mine")
        self.assertTrue(rpc("evm_revert", snapshot))
        self.assertEqual((rpc("eth_blockNumber"), rpc("anvil_getAutomine")), (height, True))

    def test_a_value_that_races_with_an_addition_is_set_or_its_call_fails(self):
        network = self.enterContext(Network(rangers=0))
        slow, *others = network.clients
        slow("evm_setAutomine", True)
        network.run("delay", "cn1", "150ms")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for number, node in enumerate(others):
                account = f"0x{0x9900 + number:040x}"
                setting = pool.submit(slow.answer, "anvil_setBalance", account, 5)
                wait_until("the value at its node", lambda account=account: balance(slow, account))
                adding = pool.submit(node, "anvil_addBalance", account, 100)
                wait_until("a change at the other node", lambda node=node, account=account: balance(node, account))
                node.pay()
                adding.result()
                expected = (5, 105) if "result" in setting.result() else (100,)
                node("evm_mine")
                self.assertIn(network.everywhere("eth_getBalance", account), [{json.dumps(hex(peb))} for peb in expected])

    def test_load_waits_for_a_validator_that_lags(self):
        network = self.enterContext(Network(rangers=0, blockTime="250ms"))
        network.run("delay", "cn4", "400ms")
        self.assertRegex(network.run("load", "--tps", "40", "--duration", "1s", check=False), r"included +40\b")

    def test_overrides_and_runs_survive_crashes_snapshots_and_a_resync(self):
        network = self.enterContext(Network(like="anvil", rangers=1))
        rpc = network.clients[0]
        rpc("anvil_addBalance", STRANGER, 1)
        rpc("anvil_mine", 1_000)
        network.run("kill", "cn2")
        rpc("anvil_addBalance", STRANGER, 2)
        snapshot = rpc("evm_snapshot")
        network.run("snapshot", "save", "pending")
        for name in ["cn1", "cn3", "cn4", "rn1"]:
            network.run("kill", name)
        network.run("up")
        network.run("resync", "rn1")
        wait_until("every node has both", lambda: network.everywhere("eth_getBalance", STRANGER) == {'"0x3"'})
        rpc("anvil_addBalance", STRANGER, 4)
        rpc("anvil_mine", 4)
        self.assertEqual(network.everywhere("eth_getBalance", STRANGER), {'"0x7"'})
        self.assertIs(rpc("evm_revert", snapshot), True)
        self.assertEqual(balance(rpc), 3)
        rpc("anvil_addBalance", STRANGER, 8)
        network.run("snapshot", "restore", "pending")
        network.run("up")
        rpc = network.clients[0]
        rpc("anvil_mine", 4)
        self.assertEqual([balance(rpc), rpc.head("number"), network.faults()], [3, 1_004, []])

    def test_a_forged_block_after_a_run_is_proven_and_recovery_keeps_the_overrides(self):
        network = self.enterContext(Network(like="anvil", rangers=1))
        rpc = network.clients[0]
        rpc("anvil_setCoinbase", CONTRACT)
        rpc("anvil_mine", 100_000)
        rpc("anvil_addBalance", STRANGER, 5)
        network.run("inject", "hidden-mint", "--level", "sealed", "--wait", "60s")
        self.assertEqual(network.clients[-1].error_code("anvil_setBalance", STRANGER, 1), -32000)
        network.run("recover", "--keep-validators")
        rpc("evm_mine")
        self.assertEqual(network.everywhere("eth_getBalance", STRANGER), {'"0x5"'})

    def test_an_id_that_no_node_has_issued_reverts_nothing(self):
        rpc, ranger = self.enterContext(Network(council=1, rangers=1)).clients
        # The heights of one run have hashes that begin alike.
        rpc("anvil_mine", 1_000)
        start, issued = rpc.head("number"), [int(rpc("evm_snapshot"), 16)]
        rpc("anvil_setBalance", CONTRACT, 5)
        issued.append(int(rpc("evm_snapshot"), 16))
        rpc("anvil_setBalance", CONTRACT, 6)
        rpc("anvil_mine", 1_000)
        near = {one + sign * 2**bit for one in issued for bit in range(50) for sign in (1, -1)}
        wrong = sorted(one for one in near | {0, 1} if one >= 0 and one not in issued)
        self.assertEqual([one for one in wrong if rpc("evm_revert", hex(one))], [])
        self.assertEqual([rpc.head("number"), balance(rpc, CONTRACT)], [start + 1_000, 6])
        for one, peb in zip(reversed(issued), [5, 0], strict=True):
            self.assertEqual([ranger("evm_revert", hex(one)), rpc.head("number"), balance(rpc, CONTRACT)], [True, start, peb])

    def test_votes_and_commands_cope_with_runs(self):
        network = self.enterContext(Network(like="anvil", council=1, rangers=0))
        [rpc] = network.clients
        network.run("vote", "reward.mintingamount", "1000000000000000000", "--height", "5000")
        network.run("vote", "block.gaslimit", "20000000", "--height", "9000")
        start, unminted = rpc.head("number"), supply(rpc) - minted(rpc)
        rpc("anvil_mine", 10_000_000)
        self.assertEqual([rpc.head("number"), supply(rpc) - minted(rpc)], [start + 10_000_000, unminted])
        self.assertEqual([int(block(rpc, height)["gasLimit"], 16) for height in (8_999, 9_000)], [30_000_000, 20_000_000])
        follow = [program_path(), "follow", rpc.url, "--genesis", network.folder / "genesis.json", "--until", "6000", "--listen", "none"]
        done = subprocess.run([*follow, "--dir", network.folder.parent / "audit"], capture_output=True, timeout=2 * DEADLINE)
        self.assertEqual(done.returncode, 2, done.stdout + done.stderr)
        sent = rpc.pay()
        network.run("rollback", str(start), "--keep-transactions")
        self.assertEqual(mined(rpc, sent)["blockNumber"], hex(start + 1))

    def test_an_economy_accounts_for_new_money_and_seals_every_block(self):
        network = self.enterContext(Network(economy={}, council=1, rangers=1, blockTime="200ms"))
        rpc, ranger = network.clients
        for slot in range(3):
            self.assertEqual(rpc.error_code("anvil_setStorageAt", f"0x{0x401:040x}", hex(slot), word(0)), -32000)
        rpc("evm_setAutomine", True)
        rpc("anvil_setBalance", STRANGER, 10**30)
        self.assertEqual(rpc.error_code("anvil_setCoinbase", STRANGER), -32000)
        start = rpc.head("number")
        rpc("hardhat_mine", 70)
        self.assertIsNotNone(ranger("council_certificate", hex(start + 35)))
        self.assertEqual(supply(ranger, hex(start + 70)), ask_rewards(ranger, "supply()", at=hex(start + 70)))
        self.assertEqual(rpc.error_code("anvil_setBalance", STAKING, 0), -32000)
        self.assertEqual(network.faults(), [])

    def test_a_timed_chain_stays_healthy_while_its_timestamps_stand_still(self):
        network = self.enterContext(Network(council=1, rangers=0, blockTime="50ms"))
        [rpc] = network.clients
        rpc("anvil_setBlockTimestampInterval", 0)
        wait_until("the chain is far behind", lambda: int(rpc("council_status")["clock"]["behindMilliseconds"], 16) > 12_000)
        self.assertEqual(rpc("council_health")["status"], "healthy")
        network.run("status")

    def test_a_chain_without_overrides_keeps_its_transactions(self):
        [rpc] = self.enterContext(Network(council=1, rangers=0, like="anvil", features={"overrides": False})).clients
        rpc("anvil_setBalance", STRANGER, 5)
        rpc("evm_increaseTime", 1_000)
        rpc("anvil_mine", 3)
        self.assertEqual([balance(rpc), rpc.head("number"), len(block(rpc, 1)["transactions"])], [5, 5, 1])
        self.assertEqual([rpc.error_code("anvil_setCoinbase", DEV0), rpc.error_code("evm_setBlockGasLimit", 10**7)], [-32601, -32000])
