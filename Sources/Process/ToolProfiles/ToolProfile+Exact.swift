// What `--exact` changes about requests, snapshots and blocks.
extension ToolProfile {
    /// Whether a call that offers less than the base fee runs without a price. If not, it is refused.
    package var waivesLowCallPrices: Bool { skipsCallChecks && !isExact }
    /// Whether eth_getLogs refuses a range that starts or ends after the head. A filter may still have one.
    package var refusesFutureLogs: Bool { isExact }
    /// Whether the node refuses the forms of parameters that the tool refuses, even if it could make sense of them.
    package var hasStrictParameters: Bool { hasExactOption }
    /// Whether snapshots are numbered from 0, and a revert uses up its snapshot and all later ones.
    package var numbersSnapshots: Bool { hasExactOption }
    /// Whether a revert leaves the mining mode as it is.
    package var revertKeepsMiningMode: Bool { isExact }
    /// Whether eth_getAccountInfo leaves out the cheat codes if it names a fork's pinned block by number or hash.
    package var hasPlainPinnedAccounts: Bool { isExact }
    /// Whether trace_transaction on a fork also finds the origin's transactions after the pinned block.
    package var tracesLaterOriginTransactions: Bool { isExact }
    /// Whether blocks are shown without the fields of later hardforks.
    package var omitsLaterHeaderFields: Bool { isExact }
}
