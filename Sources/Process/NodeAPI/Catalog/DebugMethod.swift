package import JSON

/// The queries of debuggers and explorers.
package enum DebugMethod: String, CatalogMethod {
    case debug_accountInfoAt, debug_codeByHash, debug_dbGet, debug_decodeConsoleLog, debug_executionWitness
    case debug_freeOSMemory, debug_getBadBlocks, debug_getBalances, debug_getBlockRlp, debug_getConsoleLogs
    case debug_getModifiedAccountsByHash, debug_getModifiedAccountsByNumber, debug_getRawBlock, debug_getRawHeader
    case debug_getRawReceipts, debug_getRawTransaction, debug_getRawTransactions, debug_storageRangeAt
    case debug_traceBlock, debug_traceBlockByHash, debug_traceBlockByNumber, debug_traceBlockByNumberRange
    case debug_traceCall, debug_traceTransaction
    case ots_getApiLevel, ots_getBlockDetails, ots_getBlockDetailsByHash, ots_getBlockTransactions
    case ots_getContractCreator, ots_getInternalOperations, ots_getTransactionBySenderAndNonce, ots_getTransactionError
    case ots_hasCode, ots_searchTransactionsAfter, ots_searchTransactionsBefore, ots_traceTransaction
    case trace_block, trace_blockOpcodeGas, trace_call, trace_callMany, trace_filter, trace_get, trace_rawTransaction
    case trace_replayBlockTransactions, trace_replayTransaction, trace_transaction, trace_transactionOpcodeGas
    case txpool_content, txpool_contentFrom, txpool_inspect, txpool_status

    package var declaredTraits: MethodTraits {
        switch self {
        case .debug_dbGet, .debug_decodeConsoleLog, .debug_freeOSMemory, .debug_getBadBlocks, .debug_getConsoleLogs,
            .ots_getApiLevel, .txpool_content, .txpool_contentFrom, .txpool_inspect, .txpool_status:
            .init(.read)
        // Blocks.
        case .debug_traceBlock: .init(.read, returns: .traces)
        case .debug_traceBlockByNumber, .trace_block, .trace_blockOpcodeGas, .trace_replayBlockTransactions:
            .init(.read, .block(0), returns: .traces)
        case .debug_traceBlockByHash: .init(.read, .blockHash, returns: .traces)
        case .debug_traceBlockByNumberRange:
            .init(.read, .block(1), returns: .traces, flags: [.failsIfMissing, .notForwarded])
        case .debug_getRawBlock, .debug_getRawHeader: .init(.read, .block(0), flags: [.encoded, .failsIfMissing])
        case .debug_getRawReceipts: .init(.read, .block(0), returns: .rawReceipts, flags: [.encoded, .neverEmpty])
        case .debug_getRawTransactions: .init(.read, .block(0), flags: [.encoded, .neverEmpty])
        case .debug_accountInfoAt: .init(.read, .block(0), flags: [.failsIfMissing])
        case .debug_executionWitness, .debug_getBlockRlp, .debug_getModifiedAccountsByNumber, .debug_storageRangeAt:
            .init(.read, .block(0), flags: [.failsIfMissing, .notForwarded])
        case .debug_getModifiedAccountsByHash: .init(.read, .blockHash, flags: [.failsIfMissing, .notForwarded])
        case .ots_getBlockDetails, .ots_getBlockTransactions: .init(.read, .block(0), flags: [.ownFormat])
        case .ots_getBlockDetailsByHash: .init(.read, .blockHash, flags: [.ownFormat])
        case .trace_filter: .init(.read, .range, flags: [.failsIfMissing, .notForwarded])
        // State.
        case .debug_getBalances: .init(.read, .state(0), flags: [.notForwarded])
        case .debug_codeByHash, .ots_hasCode: .init(.read, .state(1), flags: [.notForwarded])
        case .debug_traceCall, .trace_callMany: .init(.read, .state(1), returns: .traces)
        case .trace_call, .trace_rawTransaction: .init(.read, .state(2), returns: .traces)
        // Transactions.
        case .debug_getRawTransaction: .init(.read, .transaction, flags: [.encoded, .neverEmpty])
        case .debug_traceTransaction, .trace_replayTransaction:
            .init(.read, .transaction, returns: .traces, flags: [.failsIfMissing])
        case .trace_transaction, .trace_transactionOpcodeGas: .init(.read, .transaction, returns: .traces)
        case .trace_get: .init(.read, .transaction)
        case .ots_getInternalOperations, .ots_getTransactionError, .ots_traceTransaction:
            .init(.read, .transaction, flags: [.failsIfMissing])
        case .ots_getContractCreator, .ots_getTransactionBySenderAndNonce:
            .init(.read, .search, returns: .transactionHash)
        case .ots_searchTransactionsAfter, .ots_searchTransactionsBefore: .init(.read, .search, returns: .searchPage)
        }
    }
}
