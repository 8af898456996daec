import RPCServer

/// The methods of Kaia's API that a node may lack, and why (docs/features/klaytn.md). The first match counts.
let unsupportedKaiaMethods: [UnsupportedMethods] = chainRefusals + governanceRefusals + debugRefusals + operatorRefusals

/// Both arguments are separated by white space, and each name is refused in each namespace.
private func refusing(_ namespaces: String, _ names: String, _ reason: String) -> UnsupportedMethods {
    let methods: [String] = namespaces.split(separator: " ").flatMap { namespace in
        names.split(whereSeparator: \.isWhitespace).map { "\(namespace)_\($0)" }
    }
    return UnsupportedMethods(methods, because: reason)
}

private let withoutKlaytnTypes: String = "this chain was created without Klaytn's transaction types"

private let chainRefusals: [UnsupportedMethods] = [
    refusing("klay kaia", "estimateComputationCost", "only gas limits execution on this chain; use klay_estimateGas"),
    refusing("klay kaia", "getBlsInfos", "validators have no BLS keys; council_members lists the validators"),
    refusing(
        "klay kaia", "getActiveAddressFromRegistry getAllRecordsFromRegistry",
        "system contracts have fixed addresses instead of a registry; use council_contracts"),
    refusing("klay kaia", "getCypressCredit getMainnetCredit", "the credits contract exists only on Kaia's mainnet"),
    refusing("klay kaia", "getNodesByState", "validators have no states besides membership; use klay_getCouncil"),
    refusing("klay kaia governance", "getCFS getPFS", "the chain keeps no failure scores; use council_scores"),
    refusing("klay kaia eth", "submitTransaction", "only Kaia's console has this name; use klay_sendRawTransaction"),
    refusing("eth", "getWork submitWork submitHashrate", "there is no proof of work"),
    refusing("auction", "*", "there is no auction of block space; offer a higher tip, or simulate with eth_simulateV1"),
    refusing("debug", "isGaslessTx gaslessInfo", "there are no gasless swaps; use fee delegation"),
    // These exist on most chains.
    refusing("klay kaia eth", "getBlobSidecars getBlobSidecarByTxHash", "the chain has no blob transactions"),
    refusing("eth", "pendingTransactions resend", "this chain has no cheat codes; use the klay_ method of this name"),
    refusing(
        "klay kaia",
        """
        signTransactionAsFeePayer sendTransactionAsFeePayer sendRawTransactions
        getAccount getAccountKey encodeAccountKey decodeAccountKey recoverFromTransaction recoverFromMessage
        getTransactionBySenderTxHash getTransactionReceiptBySenderTxHash isSenderTxHashIndexingEnabled
        getDecodedAnchoringTransactionByHash
        """, withoutKlaytnTypes),
    refusing("personal", "signTransactionAsFeePayer sendTransactionAsFeePayer", withoutKlaytnTypes),
]

private let governanceRefusals: [UnsupportedMethods] = [
    refusing(
        "governance", "idxCache idxCacheFromDb itemCacheFromDb status pendingChanges",
        "votes are transactions, and are not collected from headers by epoch; "
            + "use governance_votes and governance_getParams"),
    refusing(
        "governance", "showTally myVotingPower totalVotingPower",
        "votes have no weights; use governance_votes and klay_getCouncilSize"),
    refusing("governance", "getContractParams", "there is no GovParam contract; use governance_getParams"),
    refusing(
        "istanbul", "getSnapshot getSnapshotAtHash",
        "the council is stored in a contract, not in snapshots; use istanbul_getValidators and governance_votes"),
]

private let debugRefusals: [UnsupportedMethods] = [
    refusing("debug", "dumpBlock", "the state is dumped in anvil's format; use anvil_dumpState or debug_getBalances"),
    refusing(
        "debug", "dumpStateTrie getModifiedStorageNodesByNumber startCollectingTrieStats",
        "nodes do not list trie nodes; use eth_getProof or debug_storageRangeAt"),
    refusing(
        "debug", "preimage", "nodes do not record preimages; debug_storageRangeAt returns slots with their hashes"),
    refusing("debug", "printBlock", "it prints Go's data structures; use klay_getBlockByNumber"),
    refusing("debug", "seedHash", "there is no proof of work"),
    refusing(
        "debug", "traceBadBlock standardTraceBadBlockToFile",
        "only sealed blocks are traced; use debug_getBadBlocks and ranger_explainFault"),
    refusing(
        "debug", "traceBlockFromFile standardTraceBlockToFile",
        "traces do not use the node's files; use debug_traceBlock or debug_traceBlockByHash"),
    refusing("debug", "traceChain subscribe unsubscribe", "traces are not streamed; use debug_traceBlockByNumberRange"),
    refusing(
        "debug", "chaindbCompact chaindbProperty startWarmUp startContractWarmUp stopWarmUp",
        "it tunes Kaia's database and trie cache, and nodes use SQLite"),
    refusing(
        "debug", "verbosity verbosityByName verbosityByID vmodule backtraceAt setVMLogTarget writeVMLog",
        "logging is configured at the start; set logLevel in the manifest, and read firetower logs"),
    refusing(
        "debug",
        """
        metrics stacks gcStats memStats freeOSMemory setGCPercent startPProf stopPProf isPProfRunning cpuProfile
        startCPUProfile stopCPUProfile goTrace startGoTrace stopGoTrace blockProfile setBlockProfileRate
        writeBlockProfile mutexProfile setMutexProfileFraction writeMutexProfile writeMemProfile
        """, "it inspects Go's runtime; a node serves its metrics at /metrics"),
    refusing("debug", "setHead", "this node cannot roll the network back; use firetower rollback on the root chain"),
]

private let operatorRefusals: [UnsupportedMethods] = [
    refusing(
        "personal", "newAccount importRawKey replaceRawKey lockAccount listWallets openWallet deriveAccount",
        "nodes have no keystore, only unlocked development accounts; "
            + "sign in the client, or use anvil_impersonateAccount"),
    refusing("admin", "nodeInfo peers", "nodes do not use Kaia's peer protocol; use council_status and council_links"),
    refusing("admin", "addPeer removePeer", "the network manages its links; use firetower add, remove or partition"),
    refusing(
        "admin", "exportChain importChain importChainFromString",
        "blocks do not have Kaia's encoding; use anvil_dumpState and anvil_loadState"),
    refusing("admin", "*", "nodes are not administered through JSON-RPC; use the manifest and firetower status"),
    refusing(
        "mainbridge subbridge", "*",
        "child chains use built-in contracts instead of bridge nodes and operators; "
            + "use council_children, council_parent and firetower bridge"),
    refusing("chaindatafetcher", "*", "nodes do not export to Kafka; use klay_subscribe or klay_getBlockReceipts"),
]
