import Primitives

/// How far a ranger is behind its chain.
package struct RangerLag: Hashable, Sendable {
    private let blocks: UInt64

    /// A chain may make hundreds of blocks in a second, or one after an hour, so both limits must be exceeded.
    private static let blocksMax: UInt64 = 2
    private static let secondsMax: UInt64 = 10

    /// Nil if the lag is normal.
    package init?(blocks: UInt64, seconds: UInt64) {
        guard blocks > Self.blocksMax, seconds > Self.secondsMax else { return nil }
        self.blocks = blocks
    }

    package func finding(for ranger: String) -> HealthFinding {
        HealthFinding(
            .rangerLagging, .warning, subject: ranger, "the ranger is \(blocks.counted("block")) behind",
            advice: "It detects faults late until it has caught up. If it does not, see `firetower logs \(ranger)`.")
    }
}
