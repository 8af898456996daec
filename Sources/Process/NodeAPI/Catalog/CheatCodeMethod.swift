package import JSON

/// The methods of anvil and Hardhat. An alias may answer in the dialect of its own tool.
package enum CheatCodeMethod: String, CatalogMethod {
    case anvil_addBalance, anvil_autoImpersonateAccount, anvil_dealERC20, anvil_dropAllTransactions
    case anvil_dropTransaction, anvil_dumpState, anvil_getAutomine, anvil_getBlobByHash
    case anvil_getBlobsByTransactionHash, anvil_getGenesisTime, anvil_getIntervalMining, anvil_getLastBlockWallTime
    case anvil_impersonateAccount, anvil_impersonateSignature, anvil_increaseTime, anvil_loadState, anvil_metadata
    case anvil_mine, anvil_mine_detailed, anvil_nodeInfo, anvil_removeBlockTimestampInterval
    case anvil_removePoolTransactions, anvil_reorg, anvil_reset, anvil_rollback, anvil_setBalance
    case anvil_setBlockGasLimit, anvil_setBlockTimestampInterval, anvil_setChainId, anvil_setCode, anvil_setCoinbase
    case anvil_setERC20Allowance, anvil_setIntervalMining, anvil_setLoggingEnabled, anvil_setMinGasPrice
    case anvil_setNextBlockBaseFeePerGas, anvil_setNextBlockParentBeaconBlockRoot, anvil_setNextBlockPrevRandao
    case anvil_setNextBlockTimestamp, anvil_setNonce, anvil_setRpcUrl, anvil_setStorageAt, anvil_setTime
    case anvil_getMiningPaused, anvil_setMiningPaused, anvil_stopImpersonatingAccount
    case evm_mine, evm_revert, evm_setAutomine, evm_setIntervalMining, evm_snapshot

    package var declaredTraits: MethodTraits {
        switch self {
        case .anvil_getGenesisTime, .anvil_getIntervalMining, .anvil_getLastBlockWallTime, .anvil_nodeInfo: .init(.read)
        case .anvil_getMiningPaused: .init(.read)
        case .anvil_setMiningPaused: .init(.control)
        case .anvil_getAutomine: .init(.read, aliases: ["hardhat_getAutomine"])
        case .anvil_metadata: .init(.read, aliases: ["hardhat_metadata"])
        case .anvil_getBlobByHash: .init(.read, returns: .blobs)
        case .anvil_getBlobsByTransactionHash: .init(.read, .transaction, returns: .blobs, flags: [.notForwarded])
        case .anvil_impersonateSignature, .anvil_removeBlockTimestampInterval, .anvil_removePoolTransactions,
            .anvil_reorg, .anvil_rollback, .anvil_setBlockTimestampInterval, .anvil_setChainId,
            .anvil_setERC20Allowance, .anvil_setIntervalMining, .anvil_setNextBlockParentBeaconBlockRoot,
            .anvil_setRpcUrl, .evm_mine, .evm_setIntervalMining:
            .init(.control)
        case .anvil_addBalance: .init(.control, aliases: ["hardhat_addBalance", "tenderly_addBalance"])
        case .anvil_autoImpersonateAccount: .init(.control, aliases: ["hardhat_autoImpersonateAccount"])
        case .anvil_dealERC20: .init(.control, aliases: ["hardhat_dealERC20", "anvil_setERC20Balance"])
        case .anvil_dropAllTransactions: .init(.control, aliases: ["hardhat_dropAllTransactions", "debug_clearTxpool"])
        case .anvil_dropTransaction: .init(.control, aliases: ["hardhat_dropTransaction"])
        case .anvil_dumpState: .init(.control, aliases: ["hardhat_dumpState"])
        case .anvil_impersonateAccount: .init(.control, aliases: ["hardhat_impersonateAccount"])
        case .anvil_increaseTime: .init(.control, aliases: ["evm_increaseTime"])
        case .anvil_loadState: .init(.control, aliases: ["hardhat_loadState"])
        case .anvil_mine: .init(.control, aliases: ["hardhat_mine"])
        case .anvil_mine_detailed: .init(.control, aliases: ["evm_mine_detailed"])
        case .anvil_reset: .init(.control, aliases: ["hardhat_reset"])
        case .anvil_setBalance:
            .init(.control, aliases: ["hardhat_setBalance", "evm_setAccountBalance", "tenderly_setBalance"])
        case .anvil_setBlockGasLimit: .init(.control, aliases: ["evm_setBlockGasLimit"])
        case .anvil_setCode: .init(.control, aliases: ["hardhat_setCode", "evm_setAccountCode"])
        case .anvil_setCoinbase: .init(.control, aliases: ["hardhat_setCoinbase"])
        case .anvil_setLoggingEnabled: .init(.control, aliases: ["hardhat_setLoggingEnabled", "anvil_enableTraces"])
        case .anvil_setMinGasPrice: .init(.control, aliases: ["hardhat_setMinGasPrice"])
        case .anvil_setNextBlockBaseFeePerGas: .init(.control, aliases: ["hardhat_setNextBlockBaseFeePerGas"])
        case .anvil_setNextBlockPrevRandao: .init(.control, aliases: ["hardhat_setPrevRandao", "anvil_setPrevRandao"])
        case .anvil_setNextBlockTimestamp: .init(.control, aliases: ["evm_setNextBlockTimestamp"])
        case .anvil_setNonce: .init(.control, aliases: ["hardhat_setNonce", "evm_setAccountNonce"])
        case .anvil_setStorageAt: .init(.control, aliases: ["hardhat_setStorageAt", "evm_setAccountStorageAt"])
        case .anvil_setTime: .init(.control, aliases: ["evm_setTime"])
        case .anvil_stopImpersonatingAccount: .init(.control, aliases: ["hardhat_stopImpersonatingAccount"])
        case .evm_revert: .init(.control, aliases: ["anvil_revert"])
        case .evm_setAutomine: .init(.control, aliases: ["anvil_setAutomine"])
        case .evm_snapshot: .init(.control, aliases: ["anvil_snapshot"])
        }
    }
}
