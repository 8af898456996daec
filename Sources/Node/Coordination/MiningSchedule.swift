package import Chain

/// Splits a request for blocks into batches, so that no service misses a deadline inside one.
package struct MiningSchedule: Sendable {
    /// More blocks than this are mined as a run, if the chain allows it.
    package static let sealedBlocksMax: UInt64 = 64

    package private(set) var remaining: UInt64
    private let step: UInt64?
    /// How many blocks at the end are not part of a run, so that a rollback can end at any of them.
    package var sealedTail: UInt64 = 0
    /// What applies to the first block. Nil once that is requested.
    private var first: [Override.Change]?

    /// - Parameter step: Seconds between the blocks. Nil for the usual timestamps.
    package init(blocks: UInt64, secondsBetween step: UInt64?, after first: [Override.Change]) {
        (remaining, self.step, self.first) = (blocks, step, first)
    }

    /// Takes back blocks of the latest batch that were not mined.
    package mutating func takeBack(blocks: UInt64) { remaining += blocks }

    /// The overrides of the next batch. Pass a barrier before each.
    ///
    /// - Parameters:
    ///   - chainLimit: The longest batch that the chain allows.
    ///   - serviceLimit: What the barrier allows. Nil if the network has no services.
    ///   - runStep: Seconds between the blocks of a run, unless the request has named them.
    package mutating func nextBatch(chainLimit: UInt64, serviceLimit: UInt64?, runStep: UInt64) -> [Override.Change] {
        var count: UInt64 = max(1, min(remaining, chainLimit, serviceLimit ?? .max))
        defer { remaining -= count }
        let one: Override.Change = .mine(step: step, run: 0)
        if let first = first.take() {
            // What may follow depends on the pending transactions that the first block includes.
            if remaining > Self.sealedBlocksMax || serviceLimit != nil { count = 1 }
            return first + [.mine(step: nil, run: 0)] + Array(repeating: one, count: Int(count) - 1)
        }
        if count > Self.sealedBlocksMax, remaining - count < sealedTail {
            count = max(remaining - min(remaining, sealedTail), Self.sealedBlocksMax)
        }
        guard count > Self.sealedBlocksMax else { return Array(repeating: one, count: Int(count)) }
        return [.mine(step: step ?? runStep, run: count - 2), one]
    }
}
