import Calls
import Chain
import Governance
import Primitives
import RPCServer
import Synchronization

/// Waits for transactions where a chain for development makes a block for each.
final class BlocksOnDemand: Sendable {
    /// One that waits for an earlier nonce gets no block.
    private static let patience = Duration.seconds(1)
    private static let interval = Duration.milliseconds(2)

    /// What was found last, at which height, and how often the chain had gone back then.
    private let known = Mutex<(height: Height, rewindCount: Int, isOnDemand: Bool)?>(nil)

    /// Returns once `transactions` are in blocks, at once where blocks come by another rule.
    func settle(_ transactions: [Hash32], on chain: any ChainReader) async {
        guard isOnDemand(chain) else { return }
        let end = ContinuousClock.now + Self.patience
        for hash in transactions {
            while ContinuousClock.now < end, !Task.isCancelled {
                let place = try? chain.location(ofTransaction: hash)
                if let place, place.height <= chain.headHeight { break }
                // It fails only where this task is cancelled, which ends the loop.
                try? await Task.sleep(for: Self.interval)
            }
        }
    }

    /// A state that cannot be read is an error of the next question that needs it.
    private func isOnDemand(_ chain: any ChainReader) -> Bool {
        let (height, rewindCount) = (chain.headHeight, chain.rewinds.count)
        if let known = known.withLock({ $0 }), known.height == height, known.rewindCount == rewindCount {
            return known.isOnDemand
        }
        let word = try? chain.storage(SystemAddress.development, DevelopmentOrder.rhythmSlot, at: height)
        let isOnDemand = word == UInt256(ChainClock.Rhythm.onDemand.number)
        known.withLock { $0 = (height, rewindCount, isOnDemand) }
        return isOnDemand
    }
}
