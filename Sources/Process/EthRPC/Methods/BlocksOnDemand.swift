import Calls
package import Chain
import Governance
package import Primitives
package import RPCServer
import Synchronization

/// Waits for transactions where a chain for development makes a block for each.
final class BlocksOnDemand: Sendable {
    /// One that waits for an earlier nonce gets no block.
    private static let patience = Duration.seconds(1)

    /// What was found last, at which height, and how often the chain had gone back and the overrides had changed.
    private let known = Mutex<(moment: (Height, Int, Int), isOnDemand: Bool)?>(nil)

    /// Returns once `transactions` are in blocks, at once where blocks come by another rule.
    func settle(_ transactions: [Hash32], in context: RPCContext) async {
        guard isOnDemand(context) else { return }
        let chain = context.chain
        let end = ContinuousClock.now + Self.patience
        for hash in transactions {
            while ContinuousClock.now < end, !Task.isCancelled {
                let moves = context.events.heads.moves
                let place = try? chain.location(ofTransaction: hash)
                if let place, place.height <= chain.headHeight { break }
                await context.events.heads.wait(beyond: moves, atMost: end - ContinuousClock.now)
            }
        }
    }

    /// A state that cannot be read is an error of the next question that needs it.
    func isOnDemand(_ context: RPCContext) -> Bool {
        let height = context.chain.headHeight
        let moment = (height, context.chain.rewinds.count, context.chain.overrideVersion)
        if let known = known.withLock({ $0 }), known.moment == moment { return known.isOnDemand }
        let isOnDemand = (try? context.miningMode(at: height)) == .onDemand
        known.withLock { $0 = (moment, isOnDemand) }
        return isOnDemand
    }
}

extension RPCContext {
    /// How a development chain mines the block after `height`.
    package func miningMode(at height: Height) throws(RPCError) -> ChainClock.Rhythm {
        let mode = ChainClock.Rhythm(try clockWord(DevelopmentOrder.rhythmSlot, at: height))
        return mode == .configured ? cheatCodes.initialMining : mode
    }

    /// A word of the chain's clock, as the Development contract stores it.
    package func clockWord(_ slot: UInt256, at height: Height) throws(RPCError) -> UInt64 {
        try reading { () throws(ChainReadError) in
            try chain.storage(SystemAddress.development, slot, at: height).asUInt64 ?? 0
        }
    }
}
