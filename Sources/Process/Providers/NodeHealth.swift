package import Primitives

/// How far a node has followed its chain.
package struct NodeHealth: Hashable, Sendable {
    package let era: UInt64
    package let height: Height
    /// Whether it has stopped because the council sealed an invalid block or a fork.
    package let hasProvenFault: Bool

    package init(era: UInt64, height: Height, hasProvenFault: Bool = false) {
        (self.era, self.height, self.hasProvenFault) = (era, height, hasProvenFault)
    }

    /// A later era wins over any height: the blocks of an earlier one may have been discarded.
    package func isAhead(of other: NodeHealth) -> Bool { (era, height) > (other.era, other.height) }

    /// The index of the node to switch to. Nil to stay with `current`, which is nil if it does not respond.
    ///
    /// Validators that sealed an invalid block continue while honest nodes stop. A node that has stopped for a proven
    /// fault therefore wins over every node of its era that is further ahead.
    package static func best(of others: [NodeHealth], toReplace current: NodeHealth?) -> Int? {
        guard let era = (others + (current.map { [$0] } ?? [])).map(\.era).max() else { return nil }
        if let current, current.era == era, current.hasProvenFault { return nil }
        if let stopped = others.firstIndex(where: { $0.era == era && $0.hasProvenFault }) { return stopped }
        guard let best = others.indices.max(by: { others[$1].isAhead(of: others[$0]) }) else { return nil }
        return current.map(others[best].isAhead) ?? true ? best : nil
    }
}

/// Decides when to check the current node, and whether it has made no progress for too long.
package struct StallDetector {
    private var lastCheck: Duration?
    private var lastProgress: (health: NodeHealth, time: Duration)?

    package static let checkInterval = Duration.seconds(1)
    /// Longer than the default block time. An idle chain only costs a few probes: no other node is ahead then.
    package static let stallTime = Duration.seconds(2)

    package init() {}

    /// Returns true, and notes the time, if a check is due.
    package mutating func beginCheck(at now: Duration) -> Bool {
        guard lastCheck.map({ now - $0 >= Self.checkInterval }) ?? true else { return false }
        lastCheck = now
        return true
    }

    package mutating func isStalled(_ health: NodeHealth, at now: Duration) -> Bool {
        guard let lastProgress, lastProgress.health == health else {
            self.lastProgress = (health, now)
            return false
        }
        return now - lastProgress.time >= Self.stallTime
    }
}
