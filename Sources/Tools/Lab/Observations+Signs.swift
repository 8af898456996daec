public import FaultCatalog
public import Incidents
import Primitives

// Runners report the nodes' notices and accounts of conduct. Both become signs, with the time at which they were first seen.
extension Observations {
    public struct Sign: Sendable, Hashable {
        public let node: String
        public let at: Duration
        public let sign: FaultSign
    }

    /// What makes a sign new: another process of its node, or for a notice, a later step.
    struct SignKey: Sendable, Hashable {
        let node: String
        let starts: Int
        let step: Int?
        let sign: FaultSign
    }

    public mutating func tell(_ sign: FaultSign, at node: String) {
        let key: SignKey = .init(
            node: node, starts: startCount(of: node), step: sign.notice == nil ? nil : acts.count, sign: sign)
        guard knownSigns.count <= Self.entriesMax, knownSigns.insert(key).inserted else { return }
        add(Sign(node: node, at: now, sign: sign), to: \.signs)
        if acts.contains(where: { !$0.isConfirmed }) { followInjections() }
    }

    /// Does nothing during the wait for an injected fault, which can be long.
    public mutating func tell(_ report: NodeConduct) {
        guard acts.last.map({ $0.effect != nil }) ?? true, !conduct.contains(report) else { return }
        conduct = conduct.filter { $0.node != report.node } + [report]
        for seen in MergedConduct(conduct).signs {
            if let node = name(of: seen.witness) { tell(seen.sign, at: node) }
        }
    }

    /// The verdict on the injection of a step.
    public func judgment(of act: Act) -> Judgment? { outcome(of: act).map { Judgment($0, evidence(since: act)) } }

    /// Proofs that the runner has found invalid do not count.
    public func evidence(since act: Act) -> FaultEvidence {
        let refused: [Hash32] = proofs.filter { $0.refusal != nil }.map(\.id)
        var evidence: FaultEvidence = .init(nodes: nodes.map { ($0.name, $0.address) })
        evidence.heads = heads
        evidence.proofs = faults.compactMap { observed in
            refused.contains(observed.report.id)
                ? nil : address(of: observed.report.holder).map { (observed.report, $0) }
        }
        let arrivals: [Sign] = signs.filter { $0.sign.notice == .blobArrived }
        evidence.signs = signs.compactMap { seen in
            let hasEnded: Bool =
                seen.sign.notice == .blobUnavailable
                && arrivals.contains { $0.node == seen.node && $0.sign.block == seen.sign.block && $0.at >= seen.at }
            return seen.at < act.at || hasEnded ? nil : address(of: seen.node).map { .init(seen.sign, by: $0) }
        }
        return evidence
    }
}
