import Chain
import FaultCatalog
import FaultProofs
import Primitives

// How the reports of several nodes, or of several proofs, relate to each other.
extension FaultReport {
    /// Nodes may have different proofs of one fault, and keep none against a proposer that has also sealed the block.
    package func covers(_ other: FaultReport) -> Bool {
        (height, era, isDrill, isReplaced) == (other.height, other.era, other.isDrill, other.isReplaced)
            && (kind == other.kind || block == other.block && kind != .pair && (other.kind != .pair || isSealed))
            && Set(guilty).isSuperset(of: other.guilty)
    }

    /// The same report, which counts as injected if another node says so. A culprit knows more than a bystander.
    package func marked(by others: [FaultReport]) -> FaultReport {
        var report: FaultReport = self
        report.isInjected = isInjected || others.contains { $0.isInjected && $0.covers(self) }
        return report
    }

    /// A round change can name only one of two commits, so after a double commit it also proves amnesia.
    package func follows(from cause: FaultReport) -> Bool {
        rule == Contradiction.amnesia.rawValue && cause.covers(self)
            && FaultKind.doubleCommit.proofs.contains { $0.fits(kind: cause.kind.name, rule: cause.rule) }
    }

    fileprivate var rank: [UInt64] {
        let severity: UInt64 = kind == .fork ? 2 : isSealed ? 1 : 0
        return [haltsChain ? 1 : 0, era, height, severity, UInt64(guilty.count)]
    }
}

extension [FaultReport] {
    /// Faults that halt the chain come first, then the latest ones, and at one height the most severe.
    package var ranked: [FaultReport] { sorted { $1.rank.lexicographicallyPrecedes($0.rank) } }

    /// The first report of each proof. Two nodes' reports of one proof are not equal.
    package var onePerProof: [FaultReport] {
        var ids: Set<Hash32> = []
        return filter { ids.insert($0.id).inserted }
    }
}
