import Chain
import ChainAccess
import JSON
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

    /// Asks the nodes at the same time. Nil for one that does not respond.
    package static func probe(_ clients: [RPCClient]) async -> [(chainID: UInt64, health: NodeHealth)?] {
        await withTaskGroup(of: (Int, (UInt64, NodeHealth)?).self) { group in
            for (index, client) in clients.enumerated() { group.addTask { (index, await probe(client)) } }
            var found: [(chainID: UInt64, health: NodeHealth)?] = clients.map { _ in nil }
            for await (index, result) in group { found[index] = result }
            return found
        }
    }

    private static func probe(_ client: RPCClient) async -> (UInt64, NodeHealth)? {
        let calls: [RPCRequest] = [
            RPCRequest("eth_chainId"), RPCRequest.blockNumber, RPCRequest.latestRecovery,
            RPCRequest.liveness,
        ]
        guard let answers = try? await client.batch(calls).map({ try? $0.get() }), let chainID = answers[0]?.unsigned,
            let height = answers[1]?.unsigned
        else { return nil }
        let era: UInt64 = answers[2].flatMap { try? $0.recovery()?.era } ?? 0
        return (chainID, NodeHealth(era: era, height: height, hasProvenFault: answers[3]?["stopped"]?.isNull == false))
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

    static let checkInterval = Duration.seconds(1)
    /// Longer than the default block time. An idle chain only costs a few probes: no other node is ahead then.
    static let stallTime = Duration.seconds(2)

    package init() {}

    /// Returns true, and notes the time, if a check is due.
    mutating func beginCheck(at now: Duration) -> Bool {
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
