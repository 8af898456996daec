package import Primitives

/// What a client can be told of as it happens.
package enum Topic: Sendable {
    case heads
    /// Like `heads`, but whole blocks with the hashes of their transactions.
    case blocks
    /// The receipts of each block: of these transactions, or of all if the set is empty.
    case receipts(Set<Hash32>)
    case logs(LogFilter)
    /// Transactions that became pending: their hashes, or all of them.
    case pending(full: Bool)
    case syncing
    case faults
    case verdicts
    case rounds
    case votes

    /// Whether `event` can be news for who asked for this.
    package func tells(of event: NodeEvent) -> Bool {
        switch (self, event) {
        case (.heads, .head), (.blocks, .head), (.receipts, .head), (.syncing, .syncStatusRequested), (.logs, .head),
            (.pending, .pending), (.syncing, .syncing), (.faults, .fault),
            (.verdicts, .verdict), (.rounds, .round), (.votes, .votes):
            true
        default: false
        }
    }
}
