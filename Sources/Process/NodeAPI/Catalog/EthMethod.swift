package import JSON

/// The queries of Ethereum's API.
package enum EthMethod: String, CatalogMethod {
    case eth_accounts, eth_baseFee, eth_blobBaseFee, eth_blockNumber, eth_call, eth_callBundle, eth_callMany
    case eth_capabilities, eth_chainId, eth_coinbase, eth_config, eth_createAccessList, eth_estimateGas, eth_feeHistory
    case eth_fillTransaction, eth_gasPrice, eth_getAccount, eth_getAccountInfo, eth_getBalance
    case eth_getBlobSidecarByTxHash, eth_getBlobSidecars, eth_getBlockAccessList, eth_getBlockAccessListByBlockHash
    case eth_getBlockAccessListByBlockNumber, eth_getBlockAccessListRaw, eth_getBlockByHash, eth_getBlockByNumber
    case eth_getBlockReceipts, eth_getBlockTransactionCountByHash, eth_getBlockTransactionCountByNumber, eth_getCode
    case eth_getFilterChanges, eth_getFilterLogs, eth_getHashrate, eth_getHeaderByHash, eth_getHeaderByNumber
    case eth_getLogs, eth_getProof, eth_getRawTransactionByBlockHashAndIndex
    case eth_getRawTransactionByBlockNumberAndIndex, eth_getRawTransactionByHash, eth_getStorageAt
    case eth_getStorageValues, eth_getTransactionByBlockHashAndIndex, eth_getTransactionByBlockNumberAndIndex
    case eth_getTransactionByHash, eth_getTransactionBySenderAndNonce, eth_getTransactionCount
    case eth_getTransactionReceipt, eth_getUncleByBlockHashAndIndex, eth_getUncleByBlockNumberAndIndex
    case eth_getUncleCountByBlockHash, eth_getUncleCountByBlockNumber, eth_hashrate, eth_maxPriorityFeePerGas
    case eth_mining, eth_newBlockFilter, eth_newFilter, eth_newPendingTransactionFilter, eth_pendingTransactions
    case eth_protocolVersion, eth_simulateV1, eth_subscribe, eth_syncing, eth_uninstallFilter, eth_unsubscribe
    case net_listening, net_networkID, net_peerCount, net_peerCountByType, net_version
    case web3_clientVersion, web3_sha3

    package static let sharedFlags: [MethodTraits.Flag] = [.awaitsNewChain]

    package var declaredTraits: MethodTraits {
        switch self {
        case .eth_baseFee, .eth_blobBaseFee, .eth_capabilities, .eth_config, .eth_fillTransaction, .eth_gasPrice,
            .eth_getHashrate, .eth_hashrate, .eth_maxPriorityFeePerGas, .eth_mining, .eth_newBlockFilter,
            .eth_newFilter, .eth_newPendingTransactionFilter, .eth_pendingTransactions, .eth_protocolVersion,
            .eth_subscribe, .eth_syncing, .eth_uninstallFilter, .eth_unsubscribe, .net_listening, .net_networkID,
            .net_peerCount, .net_peerCountByType:
            .init(.read)
        case .eth_accounts: .init(.read, aliases: ["eth_requestAccounts", "personal_listAccounts"])
        case .eth_chainId: .init(.read, flags: [.neverNull], aliases: ["klay_chainID", "kaia_chainID"])
        case .eth_coinbase: .init(.read, aliases: ["eth_etherbase"])
        case .net_version: .init(.read, aliases: ["eth_networkId"])
        case .web3_clientVersion: .init(.read, aliases: ["klay_clientVersion", "kaia_clientVersion"])
        case .web3_sha3: .init(.read, aliases: ["klay_sha3", "kaia_sha3"])
        // Blocks.
        case .eth_blockNumber: .init(.read, .head, flags: [.neverNull])
        case .eth_getBlockByNumber: .init(.read, .block(0), returns: .block, flags: [.neverNull])
        case .eth_getBlockByHash: .init(.read, .blockHash, returns: .block, flags: [.neverNull])
        case .eth_getHeaderByNumber: .init(.read, .block(0), returns: .block, aliases: ["erigon_getHeaderByNumber"])
        case .eth_getHeaderByHash: .init(.read, .blockHash, returns: .block)
        case .eth_getBlockReceipts: .init(.read, .block(0), returns: .blockReceipts, flags: [.neverNull, .neverEmpty])
        case .eth_getBlockTransactionCountByNumber, .eth_getUncleCountByBlockNumber:
            .init(.read, .block(0), flags: [.neverNull])
        case .eth_getBlockTransactionCountByHash, .eth_getUncleCountByBlockHash:
            .init(.read, .blockHash, flags: [.neverNull])
        case .eth_getTransactionByBlockNumberAndIndex:
            .init(.read, .block(0), returns: .transaction, flags: [.indexesTransactions])
        case .eth_getTransactionByBlockHashAndIndex:
            .init(.read, .blockHash, returns: .transaction, flags: [.indexesTransactions])
        case .eth_getRawTransactionByBlockNumberAndIndex:
            .init(.read, .block(0), flags: [.encoded, .indexesTransactions])
        case .eth_getRawTransactionByBlockHashAndIndex:
            .init(.read, .blockHash, flags: [.encoded, .indexesTransactions])
        case .eth_getUncleByBlockNumberAndIndex: .init(.read, .block(0), flags: [.indexesUncles])
        case .eth_getUncleByBlockHashAndIndex: .init(.read, .blockHash, flags: [.indexesUncles])
        case .eth_getBlockAccessList, .eth_getBlockAccessListRaw, .eth_getBlockAccessListByBlockNumber:
            .init(.read, .block(0), flags: [.notForwarded])
        case .eth_getBlockAccessListByBlockHash: .init(.read, .blockHash, flags: [.notForwarded])
        case .eth_getBlobSidecars: .init(.read, .block(0), returns: .blobs, flags: [.failsIfMissing, .notForwarded])
        case .eth_feeHistory: .init(.read, .block(1), flags: [.failsIfMissing])
        // State.
        case .eth_getBalance, .eth_getCode, .eth_getTransactionCount: .init(.read, .state(1), flags: [.neverNull])
        case .eth_getStorageAt: .init(.read, .state(2), flags: [.neverNull])
        case .eth_getProof: .init(.read, .state(2))
        case .eth_call, .eth_createAccessList, .eth_estimateGas, .eth_getAccount, .eth_getAccountInfo:
            .init(.read, .state(1))
        case .eth_getStorageValues, .eth_simulateV1: .init(.read, .state(1), flags: [.notForwarded])
        case .eth_callBundle: .init(.read, .state(0, field: "stateBlockNumber"), flags: [.notForwarded])
        case .eth_callMany: .init(.read, .state(1, field: "blockNumber"), flags: [.notForwarded])
        // Transactions and logs.
        case .eth_getTransactionByHash: .init(.read, .transaction, returns: .transaction, flags: [.neverEmpty])
        case .eth_getTransactionReceipt: .init(.read, .transaction, returns: .receipt, flags: [.neverEmpty])
        case .eth_getRawTransactionByHash: .init(.read, .transaction, flags: [.encoded, .neverEmpty])
        case .eth_getBlobSidecarByTxHash:
            .init(.read, .transaction, returns: .blobs, flags: [.failsIfMissing, .notForwarded])
        case .eth_getTransactionBySenderAndNonce: .init(.read, .search, returns: .transaction)
        case .eth_getLogs: .init(.read, .range, returns: .logs, flags: [.failsIfMissing, .neverNull])
        case .eth_getFilterLogs: .init(.read, .range, returns: .logs, flags: [.failsIfMissing, .notForwarded])
        case .eth_getFilterChanges: .init(.read, .stream, returns: .logs)
        }
    }
}
