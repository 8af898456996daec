package import Primitives

/// The blocks that an agent must read to be up to date. After a rollback those are all blocks.
package struct UnreadBlocks: Sendable {
    package let head: BlockSummary
    package let heights: ClosedRange<Height>

    /// Whether the agent must forget what it has read so far.
    package var isFromStart: Bool { heights.lowerBound == 0 }

    /// The block that the agent had read, if the chain no longer has it.
    package let discarded: BlockSummary?

    /// Nil if `known` is still the latest block.
    package init?(after known: BlockSummary?, on chain: some ChainView) async throws(ChainError) {
        let head = try await chain.head()
        guard head != known else { return nil }
        var first: Height = 0
        if let known, known.height < head.height, try await chain.summary(of: .height(known.height)) == known {
            first = known.height + 1
        }
        (self.head, heights, discarded) = (head, first...head.height, first == 0 ? known : nil)
    }
}

extension ChainView {
    /// Call it after reading several things about `block`, because a rollback may have come between two requests.
    package func confirm(_ block: BlockSummary) async throws(ChainError) {
        guard try await summary(of: .height(block.height)) == block else {
            throw .unavailable(reason: "the chain was rolled back while it was read")
        }
    }
}
