import Coordination
package import Health
package import Primitives

/// The part of a diagnosis that is about the chain, for `status --json` and `council_health`.
package struct ChainCondition: Sendable {
    /// What keeps the chain or some of its nodes from working, the most severe first.
    package enum Cause: String, Sendable, CaseIterable {
        /// No node runs.
        case down
        /// A quorum has sealed an invalid block, or two blocks at one height.
        case fault
        /// Nodes have a local error, such as a full disk.
        case halted
        case votesLost
        case partition
        /// Nodes are stopped, paused or silent.
        case processes
        case unknown
    }

    package var isLive: Bool = false
    /// Nil if nothing is wrong.
    package var cause: Cause?
    package var height: Height?
    package var headTime: UInt64?
    package var headAge: UInt64?
    package var eraID: Hash32?
    package var rolledBackAt: UInt64?
    package var stop: StopReport?
    package var canRemoveSigners: Bool = false
    package var text: String = ""

    package init() {}
}

extension Diagnosis {
    package var cause: ChainCondition.Cause? {
        let found: ChainCondition.Cause? = ChainCondition.Cause.allCases.first { cause in
            findings.contains { $0.cause == cause }
        }
        if mayBeCutOff { return found == .fault ? .fault : .unknown }
        return isLive ? found : found ?? (stall?.canAgree == true ? .unknown : .partition)
    }

    package var condition: ChainCondition {
        var condition: ChainCondition = .init()
        (condition.isLive, condition.cause, condition.height, condition.text) = (isLive, cause, head, text)
        (condition.headTime, condition.headAge) = (leader?.status?.headTime, headAge)
        (condition.eraID, condition.rolledBackAt) = (leader?.status?.eraID, leader?.status?.clock.rolledBackAt)
        (condition.stop, condition.canRemoveSigners) = (stop?.report, canRemoveSigners)
        return condition
    }

    /// The findings as health checks. They replace each node's own checks of the same names.
    package var checks: [HealthCheck] {
        let summary: String = text
        func check(_ name: String, inconclusive: String?) -> HealthCheck {
            HealthCheck(
                name, findings.filter { $0.check == name }.map { $0.health(summary: summary) },
                inconclusive: inconclusive)
        }
        guard cause != .down else { return [check(HealthCheck.chain, inconclusive: nil)] }
        let missing: [String] = survey.isRosterCopy ? unlistedMembers.map(\.hex) : []
        let outdated: String? =
            missing.isEmpty ? nil : "the roster is out of date, and lacks \(missing.enumeration) of the council"
        let rangers: [Survey.Node] = survey.nodes.filter(\.isRanger)
        let rangerCheck: HealthCheck = check(HealthCheck.rangers, inconclusive: gap(in: rangers))
        return [
            check(HealthCheck.chain, inconclusive: gap(in: survey.nodes) ?? forkDoubt),
            check(HealthCheck.nodes, inconclusive: gap(in: survey.nodes) ?? outdated),
        ] + (rangers.isEmpty && rangerCheck.findings.isEmpty && rangerCheck.inconclusive == nil ? [] : [rangerCheck])
    }

    /// Why a fork is not ruled out, unless a finding shows one.
    package var forkDoubt: String? { branches == nil ? openFork?.description.printable(atMost: 600) : nil }

    /// Why these nodes could not all be checked, unless a problem says so.
    private func gap(in nodes: [Survey.Node]) -> String? {
        if mayBeCutOff { return outOfReach }
        let names: [String] = nodes.filter { reach(of: $0) == .peersOnly }.map(\.name)
        return names.isEmpty ? nil : "running, but not reachable by JSON-RPC: \(names.enumeration)"
    }
}
