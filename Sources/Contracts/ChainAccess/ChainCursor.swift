package import Chain
package import Primitives

/// What has happened on a chain since a `ChainCursor` last advanced.
package struct ChainUpdate: Sendable {
    package let head: BlockSummary
    /// The blocks to read. They start at the genesis in the first update and after a rollback, because no consumer can
    /// undo single blocks.
    package let committed: ClosedRange<Height>
    /// The last block that the consumer had read, if the chain no longer has it.
    package let rolledBack: BlockSummary?

    /// Whether the consumer must forget what it has read so far.
    package var isFromStart: Bool { committed.lowerBound == 0 }
}

/// Tells one consumer which blocks were committed, and whether blocks that it has read were rolled back.
///
/// This is the deterministic half of following a chain: `ChainFollower` or the simulator decides when a step runs, and the
/// step asks its cursor what has changed. An update is returned again until the consumer passes it to `advance(by:)`, so a
/// step that fails halfway misses no block and no rollback.
///
/// After a failover, the new node may be behind the cursor. That is not a rollback, and the cursor waits for the node.
package struct ChainCursor: Sendable {
    /// The last block that the consumer has read.
    package private(set) var head: BlockSummary?
    /// The record that started the current era. It changes without an update if a rollback keeps `head`.
    package private(set) var recovery: RecoveryRecord?
    private var eras: EraTracker
    /// The era in which `head` was last seen in the chain.
    private var eraOfHead: UInt64 = 0

    package init(laggingReadsMax: Int = EraTracker.defaultLaggingReadsMax) {
        eras = EraTracker(laggingReadsMax: laggingReadsMax)
    }

    package var era: UInt64 { eras.era }

    /// Whether the node was behind the cursor at the latest `poll`.
    package var isNodeBehind: Bool { eras.isNodeBehind }

    /// Returns nil if there is no new block, or if the node is behind.
    package mutating func poll(_ chain: some ChainView) async throws(ChainError) -> ChainUpdate? {
        // The era is read first, so the head is of this era or a later one.
        let record: RecoveryRecord? = try await chain.latestRecovery()
        let (era, latest): (UInt64, BlockSummary) = (record?.era ?? 0, try await chain.head())
        // That does not hold after a failover between the two requests.
        if era != eraOfHead, try await chain.latestRecovery() != record { throw .rolledBackWhileReading }
        var isShorter: Bool = era <= eraOfHead && latest.height < head?.height ?? 0
        // A node that has halted at a proven fault will not catch up. The blocks above its head are invalid.
        do { if isShorter { isShorter = try await chain.haltProof() == nil } } catch {
            guard error.rejection == .unknownMethod else { throw error }
        }
        guard eras.accept(era: era, isShorter: isShorter) else { return nil }
        recovery = record
        guard latest != head else {
            // A router shows the new era before it has dropped the discarded blocks.
            if latest.height <= record?.height ?? .max { eraOfHead = era }
            return nil
        }
        guard let head, head.height < latest.height, try await chain.contains(head) else {
            guard try await chain.latestRecovery() == record else { throw .rolledBackWhileReading }
            return ChainUpdate(head: latest, committed: 0...latest.height, rolledBack: head)
        }
        return ChainUpdate(head: latest, committed: head.height + 1...latest.height, rolledBack: nil)
    }

    /// Like `poll`, but throws while the node is behind. It is for a step that continues with other requests.
    package mutating func next(on chain: some ChainView) async throws(ChainError) -> ChainUpdate? {
        let update: ChainUpdate? = try await poll(chain)
        guard !isNodeBehind else { throw .unavailable(reason: "the node is behind the blocks that were already read") }
        return update
    }

    /// Records that the consumer has applied the result of the latest `poll`.
    package mutating func advance(by update: ChainUpdate) { (head, eraOfHead) = (update.head, era) }

    /// Makes the next update start at the genesis, unless `advance(by:)` is called before.
    package mutating func rewind() { head = nil }
}

extension ChainView {
    package func contains(_ block: BlockSummary) async throws(ChainError) -> Bool {
        try await summary(of: .height(block.height)) == block
    }

    /// Call it after reading several things about `block`, because a rollback may have come between two requests.
    package func confirm(_ block: BlockSummary) async throws(ChainError) {
        guard try await contains(block) else { throw .rolledBackWhileReading }
    }
}

extension ChainError {
    fileprivate static let rolledBackWhileReading: ChainError = .unavailable(
        reason: "the chain was rolled back while it was read")
}
