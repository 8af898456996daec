"""Tests that every method of Kaia's API answers or is refused with a reason, and the results that Kaia adds."""

import datetime
import itertools
import json
import unittest

from eth_utils import keccak
from websockets.sync.client import connect

from support.anvil import start_anvil
from support.client import DEADLINE, Client, wait_until
from support.constants import CONTRACT, DEV0, DEV1, STRANGER
from support.paths import temporary_folder
from support.program import run

KLAY, GWEI = 10**18, 10**9
ZERO, DEAD = f"0x{0:040x}", f"0x{0xDEAD:040x}"
ONE_NODE = ("--validators", "1", "--rangers", "0")
TRANSFER = {"from": DEV0, "to": STRANGER, "value": "0x1"}
KLAYTN_FIELDS = {"reward", "blockScore", "timestampFoS", "governanceData", "voteData"}
# The methods of Kaia's node, console and OpenAPI files, by namespaces.
ANSWERED = {
    "eth klay kaia": """
        accounts blockNumber call chainId createAccessList estimateGas feeHistory gasPrice getBalance getBlockByHash
        getBlockByNumber getBlockReceipts getBlockTransactionCountByHash getBlockTransactionCountByNumber getCode
        getFilterChanges getFilterLogs getHeaderByHash getHeaderByNumber getLogs getProof
        getRawTransactionByBlockHashAndIndex getRawTransactionByBlockNumberAndIndex getRawTransactionByHash getStorageAt
        getTransactionByBlockHashAndIndex getTransactionByBlockNumberAndIndex getTransactionByHash getTransactionCount
        getTransactionReceipt lowerBoundGasPrice maxPriorityFeePerGas newBlockFilter newFilter newPendingTransactionFilter
        pendingTransactions protocolVersion resend sendRawTransaction sendTransaction sign signTransaction subscribe syncing
        uninstallFilter unsubscribe upperBoundGasPrice getBlobSidecarByTxHash getBlobSidecars""",
    "eth": """
        blobBaseFee coinbase config etherbase fillTransaction getHashrate getUncleByBlockHashAndIndex
        getUncleByBlockNumberAndIndex getUncleCountByBlockHash getUncleCountByBlockNumber hashrate mining""",
    "klay kaia": """
        accountCreated chainID clientVersion decodeAccountKey encodeAccountKey forkStatus gasPriceAt getAccount getAccountKey
        getBlockWithConsensusInfoByHash getBlockWithConsensusInfoByNumber getBlockWithConsensusInfoByNumberRange getCommittee
        getCommitteeSize getCouncil getCouncilSize getDecodedAnchoringTransactionByHash getRewards getTotalSupply
        getTransactionBySenderTxHash getTransactionReceiptBySenderTxHash isConsoleLogEnabled isContractAccount
        isParallelDBWrite isSenderTxHashIndexingEnabled recoverFromMessage recoverFromTransaction rewardbase
        sendRawTransactions sendTransactionAsFeePayer sha3 signTransactionAsFeePayer""",
    "governance klay kaia": "getChainConfig getParams getRewardsAccumulated getStakingInfo nodeAddress",
    "governance": "chainConfig itemsAt myVotes vote votes",
    "istanbul": """
        candidates discard getDemotedValidators getDemotedValidatorsAtHash getTimeout getValidators getValidatorsAtHash propose""",
    "net": "listening networkID peerCount peerCountByType version",
    "txpool": "content inspect status",
    "debug": """
        getBadBlocks getBlockRlp getModifiedAccountsByHash getModifiedAccountsByNumber setHead storageRangeAt traceBlock
        traceBlockByHash traceBlockByNumber traceBlockByNumberRange traceCall traceTransaction""",
    "personal": """
        ecRecover listAccounts sendAccountUpdate sendTransaction sendTransactionAsFeePayer sendValueTransfer sign
        signAndSendTransaction signTransaction signTransactionAsFeePayer unlockAccount""",
}
REFUSED = {
    "eth klay kaia": "submitTransaction",
    "eth": "getWork submitHashrate submitWork",
    "klay kaia": """
        estimateComputationCost getActiveAddressFromRegistry getAllRecordsFromRegistry getBlsInfos getCFS getCypressCredit
        getNodesByState getPFS""",
    "governance": """
        getCFS getContractParams getPFS idxCache idxCacheFromDb itemCacheFromDb myVotingPower pendingChanges showTally status
        totalVotingPower""",
    "istanbul": "getSnapshot getSnapshotAtHash",
    "debug": """
        backtraceAt blockProfile chaindbCompact chaindbProperty cpuProfile dumpBlock dumpStateTrie freeOSMemory gaslessInfo
        gcStats getModifiedStorageNodesByNumber goTrace isGaslessTx isPProfRunning memStats metrics mutexProfile preimage
        printBlock seedHash setBlockProfileRate setGCPercent setMutexProfileFraction setVMLogTarget stacks
        standardTraceBadBlockToFile standardTraceBlockToFile startCPUProfile startCollectingTrieStats startContractWarmUp
        startGoTrace startPProf startWarmUp stopCPUProfile stopGoTrace stopPProf stopWarmUp traceBadBlock traceBlockFromFile
        traceChain verbosity verbosityByID verbosityByName vmodule writeBlockProfile writeMemProfile writeMutexProfile
        writeVMLog""",
    "personal": "deriveAccount importRawKey listWallets lockAccount newAccount openWallet replaceRawKey",
    # These namespaces are refused as a whole, so a few names stand for all.
    "admin": "addPeer datadir exportChain nodeConfig nodeInfo peers startHTTP startSpamThrottler",
    "mainbridge": "convertChildChainBlockHashToParentChainTxHash nodeInfo",
    "subbridge": "anchoring deployBridge registerToken",
    "auction": "submitBid subscribe",
    "chaindatafetcher": "status",
}


def names(table):
    return [f"{space}_{name}" for spaces, listed in table.items() for space in spaces.split() for name in listed.split()]


def amounts(result):
    return {name: int(value, 16) for name, value in result.items()}


def refusal(rpc, *call):
    return rpc.answer(*call)["error"]["message"]


class WithNetwork(unittest.TestCase):
    options: tuple[str, ...] = ()

    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder(cls.addClassCleanup) / "net"
        cls.addClassCleanup(run, "reset", "--dir", cls.folder, check=False)
        run("up", "--dir", cls.folder, "--base-port", "0", *cls.options)
        cls.nodes = [Client(node["rpcUrl"]) for node in json.loads((cls.folder / "network.json").read_text("utf-8"))["nodes"]]
        cls.rpc = cls.nodes[0]
        cls.rpc("evm_setAutomine", True)

    def receipt(self, sent):
        wait_until("a receipt", lambda: self.rpc("klay_getTransactionReceipt", sent))
        receipt = self.rpc("klay_getTransactionReceipt", sent)
        self.assertEqual(receipt["status"], "0x1")
        return receipt

    def sweep(self):
        listed = {method["name"]: method for method in self.rpc("rpc.discover")["methods"]}
        for name in names(ANSWERED):
            needs_arguments = any(parameter["required"] for parameter in listed[name]["params"])
            self.assertEqual(self.rpc.error_code(name), -32602 if needs_arguments else None, name)
        for name in names(REFUSED):
            error = self.rpc.answer(name, *range(4))["error"]
            self.assertEqual(error["code"], -32601, name)
            self.assertRegex(error["message"], f"^the method {name} is not supported: .{{20}}")
            alternatives = {word.strip(",;") for word in error["message"].split(": ", 1)[1].split() if "_" in word}
            self.assertLessEqual(alternatives, listed.keys(), name)
        self.assertIn("does not exist", refusal(self.rpc, "kaia_nothing"))


class Default(WithNetwork):
    options = ("--economy", *ONE_NODE)

    def test_every_method_answers_or_gives_a_reason(self):
        self.sweep()

    def test_only_klaytn_headers_have_the_fields_of_klaytn_blocks(self):
        with connect(self.rpc.url.replace("http", "ws"), proxy=None) as socket:
            families, heads = ("eth", "klay", "kaia"), {}
            socket.send(json.dumps([{"jsonrpc": "2.0", "id": each, "method": f"{each}_subscribe", "params": ["newHeads"]} for each in families]))
            socket.recv(DEADLINE)
            self.rpc("evm_mine")
            while len(heads) < len(families):
                message = json.loads(socket.recv(DEADLINE))
                heads[message["method"].split("_")[0]] = message["params"]["result"]
        for family, head in heads.items():
            self.assertEqual(head, self.rpc(f"{family}_getHeaderByHash", head["hash"]))
            self.assertLessEqual(head.items(), self.rpc(f"{family}_getBlockByNumber", head["number"], False).items())
            for block in (head, self.rpc(f"{family}_getBlockByNumber", "pending", False)):
                self.assertEqual(KLAYTN_FIELDS & block.keys(), set() if family == "eth" else KLAYTN_FIELDS)
        self.assertIn("the block does not exist", refusal(self.rpc, "klay_getHeaderByNumber", "0xffffffff"))

    def checked_supply(self):
        head = self.rpc("eth_blockNumber")
        supply = amounts(self.rpc("klay_getTotalSupply", head))
        self.assertEqual(supply["burntFee"], self.rpc("klay_getRewardsAccumulated", "0x0", head)["totalBurntTxFee"])
        balances = amounts(self.rpc("debug_getBalances", head))
        self.assertEqual(supply["totalSupply"] + supply["zeroBurn"] + supply["deadBurn"], sum(balances.values()))
        self.assertEqual((supply["zeroBurn"], supply["deadBurn"]), (balances.get(ZERO, 0), balances.get(DEAD, 0)))
        return supply

    def test_burn_totals_follow_cheat_codes_rollbacks_and_restarts(self):
        rpc, fees = self.rpc, []
        for price in (1_000 * GWEI, 2_000 * GWEI):
            snapshot, before = rpc("evm_snapshot"), self.checked_supply()
            self.receipt(rpc.pay(to=DEAD, value="0x7", gasPrice=hex(price)))
            rpc("anvil_mine", 70)
            self.receipt(rpc.pay(to=ZERO, value="0x9"))
            rpc("anvil_setBalance", DEAD, "0x2")
            self.checked_supply()
            rpc("evm_mine")
            after = self.checked_supply()
            self.assertEqual((after["deadBurn"], after["otherBurn"] - before["otherBurn"]), (2, 5))
            fees.append(after["burntFee"])
            rpc("evm_revert", snapshot)
        self.assertLess(*fees)
        self.receipt(rpc.pay())
        run("restart", "cn1", "--dir", self.folder)
        self.assertGreater(self.checked_supply()["burntFee"], 0)

    def test_resending_changes_only_the_price_and_the_gas(self):
        rpc, price = self.rpc, 500 * GWEI
        rpc("evm_setAutomine", False)
        self.addCleanup(rpc, "evm_setAutomine", True)
        priced = {"from": DEV0, "gasPrice": hex(price)}
        for request in [
            priced | TRANSFER, TRANSFER | {"maxFeePerGas": hex(price), "data": "0x01"}, priced | TRANSFER | {"accessList": []},
            priced | TRANSFER | {"typeInt": 0x0A, "feePayer": DEV1, "feeRatio": 30}, priced | {"typeInt": 0x20, "key": "0x01c0"},
            priced | {"typeInt": 0x28, "value": "0x0", "input": "0x00"}, priced | {"typeInt": 0x38},
        ]:
            first = rpc("kaia_sendTransaction", request)
            [pending] = [each for each in rpc("kaia_pendingTransactions") if each["from"] == DEV0]
            self.assertEqual(pending["hash"], first)
            self.assertIn("missing transaction nonce", refusal(rpc, "kaia_resend", request))
            self.assertIn("not found", refusal(rpc, "kaia_resend", pending | {"value": "0x5"}, hex(2 * price)))
            self.assertIn("underpriced", refusal(rpc, "kaia_resend", pending, hex(price - 1)))
            rpc("klay_resend", request | {"nonce": pending["nonce"]}, hex(2 * price), hex(200_000))
            sent = rpc("kaia_resend", pending, hex(3 * price))
            replaced = rpc("kaia_getTransactionByHash", sent)
            self.assertEqual((replaced["gasPrice"], replaced["gas"]), (hex(3 * price), hex(200_000)))
            for field in ("typeInt", "nonce", "to", "value", "input", "key", "feePayer", "feeRatio"):
                self.assertEqual(replaced.get(field), pending.get(field), field)
            rpc("evm_mine")
            self.receipt(sent)
            self.assertIsNone(rpc("kaia_getTransactionByHash", first))
            self.assertIn("not found", refusal(rpc, "kaia_resend", pending, hex(4 * price)))

    def test_personal_methods_use_the_development_accounts(self):
        rpc = self.rpc
        self.assertIs(rpc("personal_unlockAccount", rpc("personal_listAccounts")[0], "", 300), True)
        self.assertIn("unknown account", refusal(rpc, "personal_unlockAccount", STRANGER, ""))
        self.assertEqual(rpc("personal_ecRecover", "0x01", rpc("personal_sign", "0x01", DEV1, "")), DEV1)
        self.assertEqual(rpc.error_code("personal_ecRecover", "0x01", "0x02"), -32602)
        signed = rpc("personal_signTransaction", TRANSFER | {"typeInt": 9, "feePayer": DEV1}, "")["tx"]
        for name, request, kind in [
            ("sendTransactionAsFeePayer", signed, 9), ("sendValueTransfer", TRANSFER, 8),
            ("sendAccountUpdate", {"from": DEV0, "key": "0x01c0"}, 0x20), ("sendTransaction", TRANSFER | {"typeInt": 8}, 8),
        ]:
            self.assertEqual(self.receipt(rpc(f"personal_{name}", request, "any"))["typeInt"], kind)

    def test_debug_methods_agree_with_the_blocks(self):
        rpc, options = self.rpc, {"tracer": "callTracer"}
        # It stores the block number.
        rpc("anvil_setCode", CONTRACT, "0x435f55")
        first, last = self.receipt(rpc.pay(DEV1)), self.receipt(rpc.pay(to=CONTRACT, value="0x0"))
        low, high = int(first["blockNumber"], 16), int(last["blockNumber"], 16)
        for changed in (rpc("debug_getModifiedAccountsByNumber", high), rpc("debug_getModifiedAccountsByHash", first["blockHash"], last["blockHash"])):
            self.assertEqual({DEV0, DEV1, STRANGER, CONTRACT} & set(changed), {DEV0, CONTRACT})
        traces = rpc("debug_traceBlockByNumberRange", low, high, options)
        self.assertEqual(list(traces), [str(height) for height in range(low, high + 1)])
        expected = rpc("debug_traceBlockByNumber", hex(high), options)
        self.assertEqual(traces[str(high)], {"block": hex(high), "hash": last["blockHash"], "traces": expected})
        self.assertEqual("0x" + rpc("debug_getBlockRlp", high), rpc("debug_getRawBlock", hex(high)))
        self.assertIn("expected a range", refusal(rpc, "debug_traceBlockByNumberRange", high, low))
        self.assertIn("must be before", refusal(rpc, "debug_getModifiedAccountsByNumber", high, low))


class LikeKaia(WithNetwork):
    options = ("--economy", "--like", "kaia", "--validators", "4", "--rangers", "1")

    def test_every_method_answers_or_gives_a_reason(self):
        self.sweep()

    def test_nodes_know_their_peers_and_the_committers(self):
        rpc, ranger = self.rpc, self.nodes[-1]
        self.assertEqual(rpc("net_networkID"), int(rpc("net_version")))
        self.assertCountEqual([node("governance_nodeAddress") for node in self.nodes[:4]], rpc("kaia_getCouncil"))
        wait_until("the links", lambda: {"cn": 3, "en": 1, "total": 4} in [node("net_peerCountByType") for node in self.nodes])
        self.assertEqual(ranger("net_peerCountByType").keys(), {"cn", "total"})
        height = self.receipt(rpc.pay())["blockNumber"]
        wait_until("the ranger", lambda: ranger("eth_getHeaderByNumber", height))
        for node in (rpc, ranger):
            block = node("kaia_getBlockWithConsensusInfoByNumber", height)
            self.assertGreaterEqual(len(set(block["committers"]) & set(block["committee"])), 3)
            self.assertLessEqual(set(block["committers"]), {seal["validator"] for seal in node("council_certificate", height)["seals"]})
        self.assertEqual(rpc("kaia_getBlockWithConsensusInfoByNumber", 0)["committers"], [])
        self.assertEqual(refusal(rpc, "kaia_getBlockByNumber", 99_999, False), "the block does not exist (block number: 99999)")
        self.assertIn("block hash", refusal(rpc, "kaia_getHeaderByHash", "0x" + "ab" * 32))

    def test_rewards_are_exact_numbers_and_the_supply_is_counted_as_in_kaia(self):
        rpc = self.rpc
        height = int(self.receipt(rpc.pay(to=DEAD, value="0x7", gasPrice=hex(500 * GWEI + 1)))["blockNumber"], 16)
        rewards, total = rpc("kaia_getRewards", height), rpc("governance_getRewardsAccumulated", 0, height)
        self.assertIs(type(rewards["minted"]), int)
        self.assertEqual(sum(rewards["rewards"].values()), rewards["minted"] + rewards["totalFee"] - rewards["burntFee"])
        time = datetime.datetime.fromtimestamp(int(rpc("kaia_getHeaderByNumber", height)["timestamp"], 16), datetime.UTC)
        self.assertEqual((total["lastBlock"], total["lastBlockTime"]), (height, f"{time:%Y-%m-%d %H:%M:%S} +0000 UTC"))
        supply = amounts(rpc("kaia_getTotalSupply", height))
        self.assertEqual(supply["totalSupply"], sum(amounts(rpc("debug_getBalances", hex(height))).values()) - 7)
        self.assertEqual(supply["totalSupply"], supply["totalMinted"] - supply["totalBurnt"])
        self.assertEqual(supply["totalBurnt"], total["totalBurntTxFee"] + 7)

    def test_stakes_are_those_before_the_block(self):
        rpc = self.rpc
        info = rpc("kaia_getStakingInfo")
        node, owner, contract, stake = (info[f"council{name}"][0] for name in ("NodeAddrs", "RewardAddrs", "StakingAddrs", "StakingAmounts"))
        rpc("anvil_setBalance", owner, hex(3 * stake * KLAY))
        rpc("anvil_impersonateAccount", owner)
        data = "0x" + keccak(text="delegate(address)")[:4].hex() + node[2:].zfill(64)
        height = int(self.receipt(rpc.pay(owner, to=contract, data=data, value=hex(2 * stake * KLAY)))["blockNumber"], 16)
        rpc("evm_mine")
        self.assertEqual(rpc("kaia_getStakingInfo", height), info | {"blockNum": height - 1})
        after = rpc("kaia_getStakingInfo", height + 1)
        stakes = after["councilStakingAmounts"]
        self.assertEqual(stakes[0], 3 * stake)
        self.assertEqual(after["gini"], round(sum(abs(a - b) for a, b in itertools.combinations(stakes, 2)) / 4 / sum(stakes), 2))
        self.assertEqual((after["PoCAddr"], after["KIRAddr"]), (after["kifAddr"], after["kefAddr"]))

    def test_parameters_and_votes_have_the_names_of_kaia(self):
        rpc = self.rpc
        parameters, config = rpc("governance_getParams"), rpc("kaia_getChainConfig")
        for section in ("kip71", "reward"):
            for name, value in config["governance"][section].items():
                self.assertEqual(str(parameters[f"{section}.{name.lower()}"]), str(value), name)
        self.assertEqual(parameters["kip71.lowerboundbasefee"], 25 * GWEI)
        # The validator may not have earned the fee of its vote yet.
        self.receipt(rpc.pay(to=rpc("kaia_rewardbase"), value=hex(10 * KLAY)))
        height = int(self.receipt(rpc("governance_vote", "istanbul.committeesize", 7))["blockNumber"], 16)
        [vote] = rpc("governance_myVotes")
        self.assertEqual((vote["Key"], vote["Value"], vote["Casted"]), ("istanbul.committeesize", 7, True))
        self.assertNotIn("value", vote)
        self.assertEqual([rpc("governance_votes", height - 1), rpc("governance_votes", height)], [[], [vote]])


class Pruned(WithNetwork):
    options = ("--prune-history", "16", *ONE_NODE)

    def test_parameters_do_not_need_the_state_of_their_block(self):
        self.rpc("anvil_mine", 40)
        self.assertIsNotNone(self.rpc.error_code("klay_getBalance", DEV0, "0x2"))
        self.assertEqual(self.rpc("klay_getParams", "0x2"), self.rpc("klay_getParams"))


class Anvil(unittest.TestCase):
    def test_hard_forks_follow_the_evm_version_and_only_own_transactions_are_pending(self):
        _, rpc, _ = start_anvil(self.addCleanup, "--port", "0", *ONE_NODE, "--hardfork", "cancun", "--no-mining")
        status, config = rpc("kaia_forkStatus", "latest"), rpc("kaia_getChainConfig")
        self.assertEqual((status["ChainID"], status["IsCancun"], status["IsPrague"]), (31337, True, False))
        self.assertEqual((config["cancunCompatibleBlock"], config.get("pragueCompatibleBlock")), (0, None))
        rpc("anvil_setBalance", STRANGER, hex(KLAY))
        rpc("eth_sendUnsignedTransaction", {"from": STRANGER, "to": DEV0})
        own = rpc.pay()
        self.assertEqual([each["hash"] for each in rpc("klay_pendingTransactions")], [own])
        self.assertIn("Tempo", refusal(rpc, "anvil_dealTIP20"))
