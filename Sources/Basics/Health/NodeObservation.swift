/// What one node knows about itself and its network, for the checks that every node runs.
package struct NodeObservation: Sendable {
    /// Another node of the same launcher.
    package struct Neighbor: Sendable {
        let name: String
        let isRanger, isBanned: Bool
        let outage: HealthFinding.Outage?

        package init(_ name: String, isRanger: Bool, outage: HealthFinding.Outage? = nil, isBanned: Bool = false) {
            (self.name, self.isRanger, self.outage, self.isBanned) = (name, isRanger, outage, isBanned)
        }
    }

    package let chainID: UInt64
    package var name = "this node"
    package var isRanger = false
    /// The last valid block, and the fault after it.
    package var fault: (lastGood: UInt64, reason: String)?
    /// The local error that has halted the node.
    package var halt: String?
    /// Set while the node is behind its peers.
    package var sync: SyncProgress?
    /// Why the next block is overdue.
    package var stall: String?
    /// Seconds since the head was made or the chain was rolled back.
    package var headAge: UInt64 = 0
    package var hasLostVotes = false
    package var neighbors: [Neighbor] = []
    package var unavailableBlobs: [UnavailableBlobs] = []
    package var isFetchingBlobs: Bool = false

    package init(chainID: UInt64) { self.chainID = chainID }

    /// Whether this node can serve clients. `/ready` reports the messages of these findings and no others, so that a
    /// problem elsewhere in the network never takes a working node out of service.
    package var readiness: HealthCheck {
        let chain = HealthFinding.subject(chain: chainID)
        let advice = "Run `firetower status` for the cause and the remedy."
        var findings: [HealthFinding] = []
        if let fault {
            let message = "halted at \(fault.lastGood): \(fault.reason)"
            findings.append(HealthFinding(.chainFault, .critical, subject: chain, message, advice: advice))
        }
        if let halt {
            findings.append(HealthFinding(.nodeHalted, .warning, subject: name, "halted: \(halt)", advice: advice))
        }
        if let sync {
            findings.append(HealthFinding(.nodeSyncing, .notice, subject: name, sync.text))
        }
        // A node that has stopped or is behind cannot tell whether the chain is live.
        if findings.isEmpty, let stall {
            findings.append(HealthFinding(.chainStalled, .critical, subject: chain, stall, advice: advice))
        }
        return HealthCheck(HealthCheck.chain, findings, inconclusive: sync.map { _ in "\(name) is catching up" })
    }

    package var checks: [HealthCheck] {
        let down = neighbors.compactMap { node in
            node.outage.map { HealthFinding.down(node.name, isRanger: node.isRanger, $0) }
        }
        var rangers = neighbors.filter { $0.isRanger && $0.isBanned }.map {
            HealthFinding.banned(ranger: $0.name, by: name)
        }
        if isRanger, let sync {
            let lag = RangerLag(blocks: sync.highest - min(sync.highest, sync.current), seconds: headAge)
            if let lag { rangers.append(lag.finding(for: name)) }
        }
        let blobs: HealthCheck? = .blobs(unavailableBlobs, isFetching: isFetchingBlobs, at: name)
        return [
            readiness, HealthCheck(HealthCheck.nodes, down + (hasLostVotes ? [.notVoting(name)] : [])),
            HealthCheck(HealthCheck.rangers, rangers),
        ] + (blobs.map { [$0] } ?? [])
    }
}
