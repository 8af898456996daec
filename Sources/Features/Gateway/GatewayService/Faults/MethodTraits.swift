import GatewayAgents

/// What a method reads or sends, which decides the faults that cover it.
struct MethodTraits: Sendable {
    /// Where to find the block that a call is about.
    enum Anchor: Equatable {
        /// The result is the number of the latest block.
        case head
        /// A tag, number or hash, in this parameter or in that field of it.
        case parameter(Int, field: String? = nil)
        /// The first parameter has `fromBlock` and `toBlock`, or `blockHash`.
        case range
        /// The result contains the block's number.
        case result
        /// The first parameter is the hash of a transaction in the block.
        case transaction
        /// The result is the hash of a transaction in the block, or has it as `hash`.
        case resultTransaction
        /// The result is a page of Otterscan's search, with transactions of many blocks.
        case searchPage
        /// The changes of a filter or subscription, in the order of their blocks.
        case stream
    }

    /// What a node returns if it lacks the block.
    enum Absence { case null, error, pendingTransaction }

    enum Content { case logs, receipt, blockReceipts, blobs }

    /// The form of the first parameter of a method that sends.
    enum Submission { case signed, signedList, fields, replacement, feePayerFields, unsignedFields }

    var anchor: Anchor?
    var absence: Absence = .null
    var content: Content?
    var submission: Submission?
    /// The `typeInt` of what the method sends, if its name implies one.
    var klaytnType: Int?

    /// Whether a fault that depends on the kind of data applies. Nil for all other faults.
    func isCovered(by fault: GatewayFault) -> Bool? {
        switch fault {
        case .lag: anchor != nil
        case .nullReceipt: hasReceipts && submission == nil && anchor != .stream
        case .missingLogs: content == .logs || content == .blockReceipts
        case .logRange: content == .logs && anchor == .range
        case .logCount: content == .logs
        case .lostTransaction, .timeoutAfterSend: submission != nil
        case .lateBlobs, .missingBlobs: content == .blobs
        default: nil
        }
    }

    var hasReceipts: Bool { content == .receipt || content == .blockReceipts }

    /// - Parameter name: The topic of a subscription, or a method with `eth_` in place of `klay_` and `kaia_`.
    static func of(_ name: String) -> MethodTraits { byName[name] ?? MethodTraits() }

    private static let byName: [String: MethodTraits] = Dictionary(
        uniqueKeysWithValues: table.flatMap { traits, names in
            names.split(whereSeparator: \.isWhitespace).map { (String($0), traits) }
        })

    private static let table: KeyValuePairs<MethodTraits, String> = [
        // Blocks and state.
        Self(anchor: .head): "eth_blockNumber",
        Self(anchor: .result): """
        eth_getBlockByHash eth_getHeaderByHash eth_getBlockWithConsensusInfoByHash eth_getTransactionByBlockHashAndIndex
        """,
        Self(anchor: .parameter(0)): """
        eth_getBlockByNumber eth_getHeaderByNumber erigon_getHeaderByNumber eth_getBlockWithConsensusInfoByNumber
        eth_getBlockTransactionCountByNumber eth_getBlockTransactionCountByHash eth_getTransactionByBlockNumberAndIndex
        eth_getRawTransactionByBlockNumberAndIndex eth_getRawTransactionByBlockHashAndIndex debug_getRawTransactions
        eth_getUncleCountByBlockNumber eth_getUncleCountByBlockHash eth_getUncleByBlockNumberAndIndex
        eth_getUncleByBlockHashAndIndex eth_getBlockAccessList eth_getBlockAccessListRaw
        eth_getBlockAccessListByBlockNumber eth_getBlockAccessListByBlockHash
        eth_getCommittee eth_getCommitteeSize eth_getCouncil eth_getCouncilSize
        debug_traceBlockByNumber debug_traceBlockByHash trace_block trace_replayBlockTransactions trace_blockOpcodeGas
        ots_getBlockDetails ots_getBlockDetailsByHash ots_getBlockTransactions
        """,
        Self(anchor: .parameter(0), absence: .error): """
        debug_getRawBlock debug_getRawHeader debug_executionWitness debug_getBalances debug_storageRangeAt
        debug_accountInfoAt eth_gasPriceAt eth_getChainConfig eth_getParams eth_getRewards eth_getStakingInfo
        eth_getTotalSupply debug_getModifiedAccountsByNumber debug_getModifiedAccountsByHash debug_getBlockRlp
        eth_forkStatus
        """,
        Self(anchor: .parameter(1), absence: .error): """
        eth_getBalance eth_getCode eth_getTransactionCount eth_getAccount eth_getAccountInfo eth_getStorageValues
        eth_call eth_estimateGas eth_createAccessList eth_feeHistory eth_simulateV1 debug_traceCall trace_callMany
        debug_codeByHash ots_hasCode eth_accountCreated eth_getAccountKey eth_isContractAccount
        eth_recoverFromTransaction eth_getBlockWithConsensusInfoByNumberRange eth_getRewardsAccumulated
        debug_traceBlockByNumberRange
        """,
        Self(anchor: .parameter(2), absence: .error): "eth_getStorageAt eth_getProof trace_call trace_rawTransaction",
        Self(anchor: .parameter(3), absence: .error): "eth_recoverFromMessage",
        Self(anchor: .parameter(0, field: "stateBlockNumber"), absence: .error): "eth_callBundle",
        Self(anchor: .parameter(1, field: "blockNumber"), absence: .error): "eth_callMany",

        // Transactions and their traces.
        Self(anchor: .result, absence: .pendingTransaction):
            "eth_getTransactionByHash eth_getTransactionBySenderAndNonce eth_getTransactionBySenderTxHash",
        Self(anchor: .transaction):
            "trace_transaction trace_get trace_transactionOpcodeGas eth_getDecodedAnchoringTransactionByHash",
        Self(anchor: .transaction, absence: .error): """
        debug_traceTransaction trace_replayTransaction ots_traceTransaction ots_getInternalOperations
        ots_getTransactionError
        """,
        Self(anchor: .resultTransaction): "ots_getContractCreator ots_getTransactionBySenderAndNonce",
        Self(anchor: .searchPage): "ots_searchTransactionsBefore ots_searchTransactionsAfter",
        Self(anchor: .range, absence: .error): "trace_filter",

        // Receipts and logs.
        Self(anchor: .result, content: .receipt): "eth_getTransactionReceipt eth_getTransactionReceiptBySenderTxHash",
        Self(anchor: .parameter(0), content: .receipt): "debug_getRawReceipts",
        Self(anchor: .parameter(0), content: .blockReceipts): "eth_getBlockReceipts",
        Self(anchor: .range, absence: .error, content: .logs): "eth_getLogs eth_getFilterLogs",

        // Blobs.
        Self(content: .blobs): "anvil_getBlobByHash",
        Self(anchor: .transaction, content: .blobs): "anvil_getBlobsByTransactionHash",
        Self(anchor: .transaction, absence: .error, content: .blobs): "eth_getBlobSidecarByTxHash",
        Self(anchor: .parameter(0), absence: .error, content: .blobs): "eth_getBlobSidecars beacon_blobs",

        // Filters and subscriptions.
        Self(anchor: .stream): "newHeads",
        Self(anchor: .stream, content: .logs): "eth_getFilterChanges logs",
        Self(anchor: .stream, content: .blockReceipts): "transactionReceipts",

        // Sending.
        Self(submission: .signed): "eth_sendRawTransaction eth_sendRawTransactionConditional",
        Self(submission: .signedList): "eth_sendRawTransactions",
        Self(submission: .fields): "eth_sendTransaction personal_sendTransaction personal_signAndSendTransaction",
        Self(submission: .fields, klaytnType: 0x08): "personal_sendValueTransfer",
        Self(submission: .fields, klaytnType: 0x20): "personal_sendAccountUpdate",
        Self(submission: .replacement): "eth_resend",
        Self(submission: .feePayerFields): "eth_sendTransactionAsFeePayer personal_sendTransactionAsFeePayer",
        Self(submission: .unsignedFields): "eth_sendUnsignedTransaction",
        Self(content: .receipt, submission: .signed): "eth_sendRawTransactionSync",
        Self(content: .receipt, submission: .fields): "eth_sendTransactionSync",
    ]
}
