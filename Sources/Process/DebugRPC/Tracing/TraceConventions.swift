import RPCServer
import ToolProfiles

// How anvil's traces differ from those of geth and Erigon (docs/reference/traces.md).
extension ToolProfile {
    /// Whether a block or transaction that does not exist has the error code of EIP-1474, and `pending` is invalid.
    var hasResourceErrors: Bool { tool == .anvil }
    /// Whether `trace_block` for an unknown block is an error instead of null.
    var refusesUnknownBlockTraces: Bool { isExact }
    /// Whether the indices of `trace_get` must be hex strings.
    var refusesNumericTraceIndices: Bool { isExact }
    /// Whether `trace_replayTransaction` returns null for an unknown transaction.
    var replaysUnknownAsNull: Bool { tool == .anvil }
    /// Whether `trace_filter` without `fromBlock` starts at the latest block.
    var filtersTracesFromLatest: Bool { isExact }
    /// Whether the trace_ methods also omit a DELEGATECALL or CALLCODE of a precompile that has no value.
    var hidesDelegatedPrecompiles: Bool { tool == .anvil }
    /// Whether a block that cannot be traced has an error for each of its transactions.
    var reportsTraceErrorsPerTransaction: Bool { tool == .anvil }
    /// Whether an opcode's `memory` is present if it was requested and is empty.
    var tracesEmptyMemory: Bool { tool == .anvil }
    /// Whether the transfer or creation of the transaction itself counts as an internal operation.
    var listsTopLevelOperation: Bool { tool == .anvil }
    /// Whether `ots_traceTransaction` gives a value for static and delegate calls too.
    var tracesEveryCallValue: Bool { tool == .anvil }
    /// Whether page 0 of `ots_getBlockTransactions` has the first transactions, and not the last.
    var pagesBlocksFromStart: Bool { isExact }

    /// The error for a block or transaction that does not exist, with this tool's code.
    func missing(_ error: RPCError) -> RPCError {
        hasResourceErrors ? RPCError(code: -32001, message: error.message) : error
    }
}
