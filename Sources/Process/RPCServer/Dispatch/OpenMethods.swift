/// The methods that need no token, because they neither control the network nor sign.
///
/// Every other name is protected, so a new method or alias stays closed until it is listed here. Nodes, the router and
/// the gateway share the list. `council_position`, `council_relay` and the methods that submit raw transactions also
/// check their arguments.
package enum OpenMethods {
    package static func contains(_ method: String) -> Bool { names.contains(method) }

    private static let names: Set<String> = byNamespace.reduce(into: ["rpc.discover"]) { names, entry in
        for namespace in [entry.key] + aliases[entry.key, default: []] {
            names.formUnion(entry.value.map { "\(namespace)_\($0)" })
        }
    }

    private static let aliases: [String: [String]] = ["eth": ["klay", "kaia"], "klay": ["kaia"]]

    private static let byNamespace: [String: [String]] = [
        "anvil": [
            "getAutomine", "getGenesisTime", "getIntervalMining", "getLastBlockWallTime", "metadata", "nodeInfo",
        ],
        "channel": ["nodes"],
        "council": [
            "certificate", "children", "contracts", "decision", "genesis", "health", "heightRecords", "history",
            "links",
            "members", "nodeHealth", "notices",
            "parent", "position", "proposer", "publicKey", "relay", "roster", "roundSummary", "scores", "sealedBlock",
            "skipEmptyBlocks",
            "status", "storedFaults",
            "subscribe", "unsubscribe", "waitForChange",
        ],
        "debug": [
            "accountInfoAt", "codeByHash", "dbGet", "freeOSMemory", "getModifiedAccountsByNumber",
            "decodeConsoleLog", "executionWitness", "getBadBlocks", "getBalances", "getConsoleLogs", "getRawBlock",
            "getRawHeader", "getRawReceipts", "getRawTransaction", "getRawTransactions", "storageRangeAt", "traceBlock",
            "traceBlockByHash", "traceBlockByNumber", "traceCall", "traceTransaction",
            "getBlockRlp", "getModifiedAccountsByHash", "traceBlockByNumberRange",
        ],
        "economy": ["contributions", "status"],
        "erigon": ["getHeaderByNumber"],
        "eth": [
            "accounts", "baseFee", "blobBaseFee", "blockNumber", "call", "callBundle", "callMany", "capabilities",
            "chainId", "coinbase",
            "config", "createAccessList", "estimateGas", "feeHistory", "fillTransaction", "gasPrice", "getAccount",
            "getAccountInfo", "getBalance", "getBlockAccessList", "getBlockAccessListByBlockHash",
            "getBlockAccessListByBlockNumber", "getBlockAccessListRaw", "getBlockByHash", "getBlockByNumber",
            "getBlockReceipts",
            "getBlockTransactionCountByHash", "getBlockTransactionCountByNumber", "getCode", "getFilterChanges",
            "getFilterLogs", "getHeaderByHash", "getHeaderByNumber", "getLogs", "getProof",
            "getRawTransactionByBlockHashAndIndex", "getRawTransactionByBlockNumberAndIndex", "getRawTransactionByHash",
            "getStorageAt", "getStorageValues", "getTransactionByBlockHashAndIndex",
            "getTransactionByBlockNumberAndIndex", "getTransactionByHash", "getTransactionBySenderAndNonce",
            "getTransactionCount", "getTransactionReceipt", "getUncleByBlockHashAndIndex",
            "getUncleByBlockNumberAndIndex", "getUncleCountByBlockHash", "getUncleCountByBlockNumber", "hashrate",
            "maxPriorityFeePerGas", "mining", "networkId", "newBlockFilter", "newFilter", "newPendingTransactionFilter",
            "pendingTransactions", "protocolVersion", "requestAccounts", "sendRawTransaction",
            "sendRawTransactionConditional", "sendRawTransactionSync", "simulateV1", "subscribe", "syncing",
            "uninstallFilter", "unsubscribe", "etherbase", "getHashrate", "lowerBoundGasPrice", "upperBoundGasPrice",
            "getBlobSidecarByTxHash", "getBlobSidecars",
        ],
        "fork": ["status"],
        "gateway": ["log", "position", "status"],
        "governance": [
            "chainConfig", "getChainConfig", "getParams", "getRewardsAccumulated", "getStakingInfo", "itemsAt",
            "myVotes", "nodeAddress", "votes",
        ],
        "hardhat": ["getAutomine", "metadata"],
        "istanbul": [
            "candidates", "getDemotedValidators", "getDemotedValidatorsAtHash", "getTimeout", "getValidators",
            "getValidatorsAtHash",
        ],
        "klay": [
            "accountCreated", "chainID", "clientVersion", "decodeAccountKey", "encodeAccountKey", "gasPriceAt",
            "getAccountKey", "getBlockWithConsensusInfoByHash", "getBlockWithConsensusInfoByNumber",
            "getBlockWithConsensusInfoByNumberRange", "getChainConfig", "getCommittee", "getCommitteeSize",
            "getCouncil", "getCouncilSize", "getDecodedAnchoringTransactionByHash", "getParams", "getRewards",
            "getRewardsAccumulated", "getStakingInfo", "getTotalSupply", "getTransactionBySenderTxHash",
            "getTransactionReceiptBySenderTxHash", "isContractAccount", "isSenderTxHashIndexingEnabled",
            "nodeAddress", "recoverFromMessage", "recoverFromTransaction", "rewardbase",
            "sendRawTransactions", "sha3", "forkStatus", "isConsoleLogEnabled", "isParallelDBWrite",
        ],
        "net": ["listening", "networkID", "peerCount", "peerCountByType", "version"],
        "ots": [
            "getApiLevel", "getBlockDetails", "getBlockDetailsByHash", "getBlockTransactions", "getContractCreator",
            "getInternalOperations", "getTransactionBySenderAndNonce", "getTransactionError", "hasCode",
            "searchTransactionsAfter", "searchTransactionsBefore", "traceTransaction",
        ],
        "plasma": ["history", "nodes"],
        "ranger": [
            "conduct", "explainFault", "findings", "getBadBlocks", "getFault", "getFaults", "status", "subscribe",
            "unsubscribe",
            "verdict",
        ],
        "rpc": ["modules"],
        "shard": ["followRoot", "locate", "nodes", "slotCount", "status"],
        "subbridge": [
            "getAnchoring", "getAnchoringPeriod", "getChildOperatorAddr", "getLatestAnchoredBlockNumber",
            "getParentOperatorAddr",
        ],
        "testnet": [
            "clockSkew", "dryRun", "explain", "injectionRecords", "injectionStatus", "injections", "listFaults",
            "network", "snapshotContent", "wait", "waitForEvent",
        ],
        "trace": [
            "block", "blockOpcodeGas", "call", "callMany", "filter", "get", "rawTransaction", "replayBlockTransactions",
            "replayTransaction", "transaction", "transactionOpcodeGas",
        ],
        "txpool": ["content", "contentFrom", "inspect", "status"],
        "web3": ["clientVersion", "sha3"],
    ]
}
