package import Chain
import Coordination
import Governance
package import Incidents
package import Primitives

/// The plan for a vote of the council. It is refused if the chain would stall because of the result.
package struct CouncilChange: Sendable {
    package enum Request: Sendable {
        /// - Parameter committeeSize: The size that a vote has set, or nil. A diagnosis shows it only in a larger council.
        case add(Address, committeeSize: Int?)
        /// Asked before a node is created or prepared for the council.
        case addLater
        /// One after the other, in this order.
        case remove([Address])
        case set(ChainParameter, [UInt256])
        case partner
    }

    /// The longest time for which a new diagnosis is worth waiting while a request `isUnsettled`.
    package static let settlingTimeMax: Duration = .seconds(10)

    /// The node that gets the votes, and tells when the change is in force. Nil if there is nothing to vote on.
    package let entry: String?
    /// Why there is nothing to vote on, or nil. A command then succeeds, but a scenario's step fails.
    package let redundancy: String?

    /// - Parameter hasTwins: Whether a partition runs colluders on both of its sides.
    package init(_ request: Request, under rules: ChainRules, hasTwins: Bool, in diagnosis: Diagnosis)
        throws(PlanRefusal)
    {
        let outlook: QuorumOutlook = .init(diagnosis, .reported)
        let others: [Survey.Node] = diagnosis.current.filter { !request.subjects.prefix(1).contains($0.address) }
        guard !others.isEmpty || Self.removesIdleRangers(request, in: diagnosis) else {
            throw PlanRefusal("no other node is responding; see `firetower status`", remedy: .up)
        }
        redundancy = Self.redundancy(of: request, in: diagnosis)
        guard redundancy == nil else {
            entry = nil
            return
        }
        try Self.requireSupport(for: request, under: rules)
        // Only one side would seal the votes, which can itself fork the chain.
        if let fork = OpenFork(hasTwins: hasTwins, sides: diagnosis.branches?.sides ?? []) {
            throw PlanRefusal(fork.description)
        }
        try Self.requireSoundChain(diagnosis)
        try outlook.check(request, under: rules)
        entry = outlook.bestEntry(among: others)?.name
    }

    /// Whether the answer depends on something that changes by itself: a node that is starting, a link that is being
    /// restored, or a connection whose end a peer has not noticed.
    package static func isUnsettled(_ request: Request, under rules: ChainRules, in diagnosis: Diagnosis) -> Bool {
        func passes(_ assumption: QuorumOutlook.Assumption) -> Bool {
            do { try QuorumOutlook(diagnosis, assumption).check(request, under: rules) } catch { return false }
            return true
        }
        guard diagnosis.leader != nil, diagnosis.fault == nil, redundancy(of: request, in: diagnosis) == nil else {
            return false
        }
        return passes(.worst) != passes(.best)
    }

    /// Checks the network once the change is in force, because nodes and links may have failed during the vote.
    package static func confirm(_ request: Request, in diagnosis: Diagnosis) throws(PlanRefusal) {
        try requireSoundChain(diagnosis)
        if request.changesQuorum { try QuorumOutlook(diagnosis, .best).requireNextBlock() }
    }

    private static func redundancy(of request: Request, in diagnosis: Diagnosis) -> String? {
        let council: [Address] = diagnosis.leader?.status?.council ?? []
        let names: String = request.subjects.map(diagnosis.views.name).enumeration
        return switch request {
        case .add(let node, _): council.contains(node) ? "\(names) is already in the council" : nil
        case .remove(let nodes): nodes.contains(where: council.contains) ? nil : "\(names) is not in the council"
        case .addLater, .set, .partner: nil
        }
    }

    /// If the network is down, only the roster tells who is in the council.
    private static func removesIdleRangers(_ request: Request, in diagnosis: Diagnosis) -> Bool {
        guard case .remove(let leaving) = request else { return false }
        return diagnosis.survey.nodes.allSatisfy {
            leaving.contains($0.address) ? $0.isRanger : [.stopped, .lost].contains($0.process)
        } && leaving.allSatisfy(diagnosis.survey.nodes.map(\.address).contains)
    }

    private static func requireSupport(for request: Request, under rules: ChainRules) throws(PlanRefusal) {
        func lacking(_ kind: String) -> PlanRefusal {
            PlanRefusal(
                "this chain was created without \(kind) votes; to start over with a new chain: `firetower reset`")
        }
        switch request {
        case .add, .addLater, .remove:
            guard rules.hasCouncilVotes else { throw lacking("membership") }
        case .set(let parameter, let values):
            guard rules.hasParameterVotes else { throw lacking("parameter") }
            if values != [0], let reason = parameter.objection(under: rules) { throw PlanRefusal(reason) }
        case .partner:
            if let reason = PartnerChange.obstacle(under: rules) { throw PlanRefusal(reason) }
        }
    }

    /// The signers of an invalid block keep counting votes, on a branch that a recovery will discard.
    private static func requireSoundChain(_ diagnosis: Diagnosis) throws(PlanRefusal) {
        guard let fault = diagnosis.fault else { return }
        throw PlanRefusal(
            "the council has sealed an invalid block or a fork, so results on this chain cannot be trusted",
            remedy: fault.remedy)
    }
}

extension CouncilChange.Request {
    /// The nodes that join or leave.
    var subjects: [Address] {
        switch self {
        case .add(let node, _): [node]
        case .remove(let nodes): nodes
        case .addLater, .set, .partner: []
        }
    }

    /// Other votes can wait in the pool of a stalled chain, because they cannot harm it when it resumes.
    var changesQuorum: Bool {
        switch self {
        case .add, .addLater, .remove: true
        case .set(let parameter, _): parameter == .committeeSize
        case .partner: false
        }
    }
}
