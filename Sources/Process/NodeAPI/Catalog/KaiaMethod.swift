package import JSON

/// The queries that Kaia has besides Ethereum's.
package enum KaiaMethod: String, CatalogMethod {
    case klay_accountCreated, klay_decodeAccountKey, klay_encodeAccountKey, klay_forkStatus, klay_gasPriceAt
    case klay_getAccountKey, klay_getBlockWithConsensusInfoByHash, klay_getBlockWithConsensusInfoByNumber
    case klay_getBlockWithConsensusInfoByNumberRange, klay_getChainConfig, klay_getCommittee, klay_getCommitteeSize
    case klay_getCouncil, klay_getCouncilSize, klay_getDecodedAnchoringTransactionByHash, klay_getParams
    case klay_getRewards, klay_getRewardsAccumulated, klay_getStakingInfo, klay_getTotalSupply
    case klay_getTransactionBySenderTxHash, klay_getTransactionReceiptBySenderTxHash, klay_isConsoleLogEnabled
    case klay_isContractAccount, klay_isParallelDBWrite, klay_isSenderTxHashIndexingEnabled, klay_lowerBoundGasPrice
    case klay_nodeAddress, klay_recoverFromMessage, klay_recoverFromTransaction, klay_rewardbase
    case klay_upperBoundGasPrice

    package static let sharedFlags: [MethodTraits.Flag] = [.awaitsNewChain]

    package var declaredTraits: MethodTraits {
        switch self {
        case .klay_decodeAccountKey, .klay_encodeAccountKey, .klay_isConsoleLogEnabled, .klay_isParallelDBWrite,
            .klay_isSenderTxHashIndexingEnabled, .klay_rewardbase:
            .init(.read)
        case .klay_nodeAddress: .init(.read, aliases: ["governance_nodeAddress"])
        case .klay_lowerBoundGasPrice: .init(.read, aliases: ["eth_lowerBoundGasPrice"])
        case .klay_upperBoundGasPrice: .init(.read, aliases: ["eth_upperBoundGasPrice"])
        // Blocks.
        case .klay_getBlockWithConsensusInfoByNumber: .init(.read, .block(0), returns: .block, flags: [.ownFormat])
        case .klay_getBlockWithConsensusInfoByHash: .init(.read, .blockHash, returns: .block, flags: [.ownFormat])
        case .klay_getBlockWithConsensusInfoByNumberRange:
            .init(.read, .block(1), flags: [.failsIfMissing, .notForwarded])
        case .klay_getCommittee, .klay_getCommitteeSize, .klay_getCouncil, .klay_getCouncilSize:
            .init(.read, .block(0), flags: [.notForwarded])
        case .klay_forkStatus, .klay_gasPriceAt, .klay_getRewards:
            .init(.read, .block(0), flags: [.failsIfMissing, .notForwarded])
        case .klay_getRewardsAccumulated:
            .init(
                .read, .block(1), flags: [.failsIfMissing, .notForwarded], aliases: ["governance_getRewardsAccumulated"]
            )
        // State.
        case .klay_getChainConfig:
            .init(
                .read, .state(0), flags: [.notForwarded],
                aliases: ["governance_getChainConfig", "governance_chainConfig"])
        case .klay_getParams:
            .init(.read, .state(0), flags: [.notForwarded], aliases: ["governance_getParams", "governance_itemsAt"])
        case .klay_getStakingInfo:
            .init(.read, .state(0), flags: [.notForwarded], aliases: ["governance_getStakingInfo"])
        case .klay_getTotalSupply: .init(.read, .state(0), flags: [.notForwarded])
        case .klay_accountCreated, .klay_getAccountKey, .klay_isContractAccount, .klay_recoverFromTransaction:
            .init(.read, .state(1), flags: [.notForwarded])
        case .klay_recoverFromMessage: .init(.read, .state(3), flags: [.notForwarded])
        // Transactions.
        case .klay_getTransactionBySenderTxHash: .init(.read, .transaction, returns: .transaction)
        case .klay_getTransactionReceiptBySenderTxHash: .init(.read, .transaction, returns: .receipt)
        case .klay_getDecodedAnchoringTransactionByHash: .init(.read, .transaction)
        }
    }
}
