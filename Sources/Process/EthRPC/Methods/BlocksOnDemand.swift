import Calls
package import Chain
import Governance
package import Primitives
package import RPCServer
import Synchronization
import Waiting

/// Waits for transactions where a chain for development makes a block for each.
final class BlocksOnDemand: Sendable {
    /// One that waits for an earlier nonce gets no block.
    private static let patience = Duration.seconds(1)
    /// For one that can be mined: a failed round or a slow validator delays its block. Clients time out after 5 s.
    private static let miningTimeout: Duration = .seconds(4)
    private static let candidatesMax: Int = 3_000

    /// What was found last, at which height, and how often the chain had gone back and the overrides had changed.
    private let known = Mutex<(moment: (Height, Int, Int), isOnDemand: Bool)?>(nil)

    /// Returns once `transactions` are in blocks, at once where blocks come by another rule.
    func settle(_ transactions: [Hash32], in context: RPCContext) async {
        guard isOnDemand(context) else { return }
        let start: ContinuousClock.Instant = .now
        await wait(for: transactions, until: start + Self.patience, in: context)
        guard .now >= start + Self.patience,
            case .changed(let next) = await context.node.nextBlock(unlessAt: nil, candidatesMax: Self.candidatesMax)
        else { return }
        let minable: Set<Hash32> = Set(next.candidates.map(\.transaction.hash))
        await wait(for: transactions.filter(minable.contains), until: start + Self.miningTimeout, in: context)
    }

    private func wait(for transactions: [Hash32], until end: ContinuousClock.Instant, in context: RPCContext) async {
        let chain = context.chain
        for hash in transactions {
            while ContinuousClock.now < end, !Task.isCancelled {
                let moves = context.events.heads.count
                let place = try? chain.location(ofTransaction: hash)
                if let place, place.height <= chain.headHeight { break }
                await context.events.heads.wait(beyond: moves, atMost: end - ContinuousClock.now)
            }
        }
    }

    /// A state that cannot be read is an error of the next question that needs it.
    func isOnDemand(_ context: RPCContext) -> Bool {
        let height = context.chain.headHeight
        let moment = (height, context.chain.rollbacks.count, context.chain.overrideVersion)
        if let known = known.withLock({ $0 }), known.moment == moment { return known.isOnDemand }
        let isOnDemand = (try? context.miningMode(at: height)) == .onDemand
        known.withLock { $0 = (moment, isOnDemand) }
        return isOnDemand
    }
}

extension ChainQueries {
    /// How a development chain mines the block after `height`.
    package func miningMode(at height: Height) throws(RPCError) -> ChainClock.Rhythm {
        try selectedMiningMode(at: height).effective
    }

    /// The mode that the user has selected, which may be paused.
    package func selectedMiningMode(at height: Height) throws(RPCError) -> ChainClock.Rhythm {
        let mode: ChainClock.Rhythm = .init(try clockWord(DevelopmentOrder.rhythmSlot, at: height))
        return mode.paused(false) == .configured ? cheatCodes.initialMining.paused(mode.isPaused) : mode
    }

    /// A word of the chain's clock, as the Development contract stores it.
    package func clockWord(_ slot: UInt256, at height: Height) throws(RPCError) -> UInt64 {
        try reading { () throws(ChainReadError) in
            try chain.storage(SystemAddress.development, slot, at: height).asUInt64 ?? 0
        }
    }
}
