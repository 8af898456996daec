import Chain
import ChainAccess
import ChainClient
import Primitives
import ShardAgents
import Synchronization
import Waiting

// A shard learns of a jump of the root's clock some blocks later. Calls and transactions wait for that.

extension ShardRouter.State {
    /// A smaller difference may be the time that a block needs to become final.
    fileprivate static let jumpSecondsMin: UInt64 = 30

    /// Call this before the block is indexed.
    mutating func noteClock(of block: BlockSummary) {
        guard hasIsolatedMessages == true, let index, let last = index.blocks.last,
            block.timestamp > last.summary.timestamp + Self.jumpSecondsMin
        else { return }
        clockJump = (block.timestamp, Set(index.rules.numbers))
    }
}

extension ShardRouter {
    /// Gives up on a shard that has stopped, which health reports: the others must still be usable.
    func awaitClocks() async {
        let end: ContinuousClock.Instant = .now + Self.waitTimeout - .seconds(5)
        while case let (time, waiting) = state.withLock(\.clockJump), let number = waiting.first, !Task.isCancelled,
            let last = peek(\.blocks.last)
        {
            let isBehind: Bool
            do throws(ChainError) {
                let final: BlockID = .height(last.heights[Int(number) - 1])
                let offset: UInt256 = try await shard(number).storage(
                    of: SystemAddress.shards, [RootSlots.clockOffset], at: final)[0]
                isBehind =
                    try await (shard(number).summary(of: .latest)?.timestamp ?? 0) + offset.truncatedToUInt64 + State
                    .jumpSecondsMin / 2 < time
            } catch {
                isBehind = !error.isUnavailable
            }
            if isBehind, .now < end {
                _ = await indexChanges.wait(atMost: end - .now) { peek(\.head) != last.summary.height }
            } else {
                state.withLock { if $0.clockJump.time == time { $0.clockJump.shards.remove(number) } }
            }
        }
    }
}
