// How the tools differ in queries, traces and subscriptions.
extension ToolProfile {
    /// Whether the node refuses the forms of parameters that the tool refuses, even if it could make sense of them.
    package var hasStrictParameters: Bool { isDevelopmentNode }
    /// Whether eth_getLogs refuses a range that starts or ends after the head. A filter may still have one.
    package var refusesFutureLogs: Bool { tool == .anvil }
    /// Whether blocks are shown without the fields of later hardforks.
    package var omitsLaterHeaderFields: Bool { tool == .anvil }

    /// Whether eth_getAccountInfo leaves out the cheat codes if it names a fork's pinned block by number or hash.
    package var hasPlainPinnedAccounts: Bool { tool == .anvil }
    /// Whether trace_transaction on a fork also finds the origin's transactions after the pinned block.
    package var tracesLaterOriginTransactions: Bool { tool == .anvil }
    /// Whether a fee history that ends in the chain's own blocks reaches back into earlier ones.
    package var joinsFeeHistories: Bool { isDevelopmentNode }

    /// Whether debug_freeOSMemory and debug_getModifiedAccountsByNumber exist, although they do nothing.
    package var acceptsIdleDebugMethods: Bool { tool == .anvil }

    /// Whether a witness has RLP headers of all blocks that BLOCKHASH can reach, and the keys of untouched accounts.
    package var hasWideWitnesses: Bool { tool == .anvil }

    /// Whether eth_config describes the hardfork as Ethereum defines it, with a fork id of zero.
    package var reportsEthereumConfig: Bool { tool == .anvil }

    /// Whether eth_fillTransaction uses the tool's defaults and names the sender, which alloy requires.
    package var fillsWithSender: Bool { tool == .anvil }

    /// Whether a block or transaction that does not exist has the error code of EIP-1474, and `pending` is invalid.
    package var hasResourceErrors: Bool { tool == .anvil }
    /// Whether the traces and the replay of an unknown block are an error instead of null.
    package var refusesUnknownBlockTraces: Bool { tool == .anvil }
    /// Whether the indices of `trace_get` must be hex strings.
    package var refusesNumericTraceIndices: Bool { tool == .anvil }
    /// Whether `trace_replayTransaction` returns null for an unknown transaction.
    package var replaysUnknownAsNull: Bool { tool == .anvil }
    /// Whether `trace_filter` without `fromBlock` starts at the latest block.
    package var filtersTracesFromLatest: Bool { tool == .anvil }
    /// Whether the trace_ methods also omit a DELEGATECALL or CALLCODE of a precompile that has no value.
    package var hidesDelegatedPrecompiles: Bool { tool == .anvil }
    /// Whether `debug_traceBlockByNumber` takes `pending` for the latest block.
    package var tracesPendingAsLatest: Bool { tool == .anvil }
    /// Whether a block that cannot be traced has an error for each of its transactions.
    package var reportsTraceErrorsPerTransaction: Bool { tool == .anvil }
    /// Whether an opcode's `memory` is present if it was requested and is empty.
    package var tracesEmptyMemory: Bool { tool == .anvil }
    /// Whether the transfer or creation of the transaction itself counts as an internal operation.
    package var listsTopLevelOperation: Bool { tool == .anvil }
    /// Whether `ots_traceTransaction` lists a call of a precompile exactly if it has a value, like the trace_ methods.
    package var listsPaidPrecompiles: Bool { tool == .anvil }

    /// Whether the pending block has a hash, a nonce and a miner. alloy cannot decode a block without them.
    package var completesPendingBlock: Bool { tool == .anvil }

    /// Whether the changes of a filter with a numeric `fromBlock` start at that block, even if it is in the past.
    package var replaysPastLogs: Bool { tool == .anvil }

    /// Whether the encoding of an unknown transaction is null instead of empty.
    package var hasNullEnvelopes: Bool { tool == .anvil }

    /// Whether `eth_coinbase` returns the coinbase that a cheat code has set.
    package var showsOverriddenCoinbase: Bool { isDevelopmentNode }
    /// Whether the uncle count of an unknown block is an error instead of null.
    package var uncleCountNeedsBlock: Bool { tool == .anvil }

    /// Whether `pending` includes the pool's transactions in eth_simulateV1 and eth_getStorageValues too.
    package var alwaysBuildsPendingState: Bool { tool == .anvil }
    /// Whether a proof of the latest state includes the cheat codes that no block has applied yet.
    package var provesCheatCodes: Bool { tool == .anvil }
    /// Whether the proof of an absent account has the hashes of empty code and storage, instead of zeros.
    package var provesAbsenceWithEmptyHashes: Bool { tool != .anvil }
    /// Whether eth_getStorageValues accepts a request that names accounts but no slots.
    package var takesEmptySlotLists: Bool { tool == .anvil }

    /// Whether a number in the beacon API is a slot as long as the block time, if one is configured.
    package var hasSlotsOfBlockTime: Bool { tool == .anvil }

    /// Whether `newHeads` delivers whole blocks.
    package var announcesWholeBlocks: Bool { tool == .anvil }
    /// Whether a subscription to `syncing` starts with the current status.
    package var announcesSyncStatus: Bool { tool == .anvil }
    /// Whether cancelling an unknown subscription returns false. If not, it is an error.
    package var toleratesUnknownSubscriptions: Bool { tool == .anvil }
}
