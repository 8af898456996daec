package import Coordination
import Primitives
import Ranger

extension Diagnosis {
    /// The fork of the present era, whether or not it is proven.
    package var fork: ForkPoint? { knownBranches.fork }

    /// The fork, unless a known fault at or below its height explains it.
    package var branches: ForkPoint? { fork.flatMap { $0.height <= stop?.report.lastGoodHeight ?? .max ? $0 : nil } }

    /// The nodes that may be on a branch that `fork` lacks: they have not responded, or are in an earlier era.
    package var uncomparedNodes: [Survey.Node] {
        survey.nodes.filter { !isCurrent($0.name) || !knownBranches.missingHeights(of: $0).isEmpty }
    }

    /// Whether every node was compared, and all are on one branch. One that is down may hold the only copy of another.
    package var excludesFork: Bool {
        stop == nil && fork == nil && uncomparedNodes.allSatisfy { $0.process == .lost }
    }

    /// A fork that is neither proven nor ruled out. The nodes refuse snapshots and rollbacks meanwhile.
    package var openFork: OpenFork? {
        let statuses: [WatchReport] = stop?.report.cause == .fork ? [] : current.compactMap(\.status)
        return OpenFork(
            hasTwins: statuses.contains(where: \.hasTwins), sides: branches?.sides ?? [],
            uncompared: statuses.flatMap(\.uncomparedNodes).distinct)
    }

    /// Whether nodes are still proving who has signed an invalid block. The first proof may name only a quorum.
    package var isProvingSigners: Bool {
        guard let report = stop?.report, report.cause == .invalidBlock else { return false }
        return report.fault == nil
            || current.contains { ($0.isRanger || $0.status?.stopped != nil) && $0.status?.pendingEvidence != 0 }
    }

    /// Whether nodes are still finding a fork or its signers, so that a recovery might keep a guilty validator.
    package var isProvingFork: Bool {
        if branches != nil, linkRemedy == nil { return true }
        guard stop?.report.cause == .fork else { return false }
        return current.compactMap(\.status).contains { status in
            status.pendingEvidence > 0 || status.stopped.map { $0.fault == nil } ?? (linkRemedy == nil)
        }
    }
}
