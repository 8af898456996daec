import Chain
import Incidents
import Primitives

/// Whether a council can seal blocks with the nodes and links that a diagnosis has found.
struct QuorumOutlook {
    /// What is assumed about the things that change by themselves.
    enum Assumption {
        case reported
        /// A node whose process has stopped is gone, although a peer still lists its connection.
        case worst
        /// Every node whose process runs is about to vote, and every link without an injected fault is about to connect.
        case best
    }

    private let diagnosis: Diagnosis
    private let views: [HeightView]

    init(_ diagnosis: Diagnosis, _ assumption: Assumption) {
        self.diagnosis = diagnosis
        views = zip(diagnosis.survey.nodes, diagnosis.views).map { node, reported in
            var view: HeightView = reported
            view.records = []
            if assumption == .worst, [.stopped, .lost].contains(node.process) { view.canVoteUnseen = false }
            if assumption == .best, node.process == .running || node.status != nil {
                view.canVoteUnseen = !view.hasHalted && node.status?.haltedBecause == nil
            }
            // A node outside the council connects to all validators only when it joins.
            let willConnect: Bool =
                assumption == .best || diagnosis.isInCouncil(node) == false && view.peers?.isEmpty == false
            let cut: [Address] = diagnosis.survey.nodes.filter(node.isCut).map(\.address)
            let known: [Address] = willConnect ? diagnosis.survey.nodes.map(\.address) : []
            view.peers = (view.peers.map { $0 + known } ?? (willConnect ? known : nil))?.filter { !cut.contains($0) }
            return view
        }
    }

    private var status: WatchReport { diagnosis.leader?.status ?? WatchReport() }

    /// - Throws: Unless the votes can be sealed, and the council can then seal further blocks.
    func check(_ request: CouncilChange.Request, under rules: ChainRules) throws(PlanRefusal) {
        var council: [Address] = status.council
        if case .remove(let leaving) = request, council.allSatisfy(leaving.contains) {
            throw PlanRefusal(
                leaving.count == 1 ? "it is the last validator in the council" : "no validator would remain")
        }
        guard request.changesQuorum else { return }
        try requireNextBlock()
        switch request {
        case .add(let node, let votedSize):
            let size: Int = votedSize ?? rules.committeeSizeMax
            // Among more validators that work, a committee without a quorum is less likely than before.
            if council.count > size, canVote(node, in: council + [node], size: size) { return }
            try requireEveryCommittee(of: council + [node], size: size)
        case .remove(let leaving):
            let size: Int = status.committee.count
            for node in leaving where council.contains(node) {
                let lowersRisk: Bool = council.count > size + 1 && !canVote(node, in: council, size: size)
                council.removeAll { $0 == node }
                if !lowersRisk { try requireEveryCommittee(of: council, size: size, suggestsRemoval: true) }
            }
        case .set(_, let values):
            let size: UInt64 = values.first?.asUInt64 ?? .max
            try requireEveryCommittee(of: council, size: Int(clamping: max(1, size)))
        case .addLater, .partner: break
        }
    }

    func requireNextBlock() throws(PlanRefusal) {
        guard !status.committee.isEmpty else { throw PlanRefusal("no node reports the council", remedy: .up) }
        let stall: StallDiagnosis = agreement(of: status.committee, size: status.committee.count)
        guard !stall.canAgree else { return }
        let need: String = "a block needs \(status.quorum) of \(status.committee.count.counted("vote"))"
        throw PlanRefusal("the chain has stalled, because \(need), and \(obstacles(stall))", remedy: remedy(for: stall))
    }

    /// The node with the highest block, if possible a validator on the side that seals blocks.
    func bestEntry(among nodes: [Survey.Node]) -> Survey.Node? {
        let stall: StallDiagnosis = agreement(of: status.council, size: status.committee.count)
        func rank(_ node: Survey.Node) -> (Height, Int) {
            let isCutOff: Bool = stall.unavailable.contains { $0.node == node.name }
            return (node.status?.servedHeight ?? 0, isCutOff ? 0 : diagnosis.isInCouncil(node) == true ? 2 : 1)
        }
        return nodes.max { rank($0) < rank($1) }
    }

    /// One committee without a quorum stalls the chain for good, because no round draws another.
    private func requireEveryCommittee(of council: [Address], size: Int, suggestsRemoval: Bool = false)
        throws(PlanRefusal)
    {
        let stall: StallDiagnosis = agreement(of: council, size: size)
        guard !stall.canAgree else { return }
        let count: Int = min(size, council.count)
        let need: String = "a block would need \(Committee.quorum(of: count)) of \(count.counted("vote"))"
        let when: String = count < council.count ? " as soon as a committee has too few working validators" : ""
        let removal: String = "`firetower remove \(stall.unavailable.map(\.node).joined(separator: " "))`"
        let areListed: Bool = stall.unavailable.allSatisfy { views.map(\.name).contains($0.node) }
        throw PlanRefusal(
            "the chain would stall\(when), because \(need), and \(obstacles(stall))"
                + (suggestsRemoval && areListed ? ". Either run \(removal) first, or restore the quorum" : ""),
            remedy: remedy(for: stall))
    }

    /// Any committee may contain all validators that cannot vote, so the council tolerates only as many as one committee.
    private func agreement(of council: [Address], size: Int) -> StallDiagnosis {
        let count: Int = min(size, council.count)
        let tolerated: Int = count - Committee.quorum(of: count)
        return StallDiagnosis(at: status.servedHeight + 1, of: (council, council.count - tolerated), views)
    }

    private func canVote(_ node: Address, in council: [Address], size: Int) -> Bool {
        !agreement(of: council, size: size).unavailable.contains { $0.node == views.name(of: node) }
    }

    private func obstacles(_ stall: StallDiagnosis) -> String {
        stall.unavailable.map { "\($0.node) (\($0.reason))" }.enumeration + " cannot vote"
    }

    private func remedy(for stall: StallDiagnosis) -> Remedy? {
        let missing: [Survey.Node] = diagnosis.survey.nodes.filter { stall.unavailable.map(\.node).contains($0.name) }
        if let absent = missing.first(where: { $0.status == nil && $0.process != .lost }) {
            return PlanRefusal(absence: absent).remedy
        }
        if missing.contains(where: { diagnosis.survey.nodes.contains(where: $0.isCut) }) { return .heal }
        return missing.flatMap { diagnosis.findings(about: $0.name) }.filter { $0.kind != .directoryLost }
            .compactMap(\.remedy).first
    }
}
