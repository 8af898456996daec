import Chain
import Coordination
package import Incidents
package import Primitives
import Ranger

/// What `recover` or `rollback` does (docs/reference/rollback-rules.md). The launcher and the simulator only carry it out.
package struct RecoveryPlan: Sendable {
    /// What the plan was made from.
    package let diagnosis: Diagnosis
    /// Nil for a rollback on request, and for a chain that has only lost its quorum.
    package private(set) var fault: ChainFault?
    /// The last block that stays on every node.
    package let common: Height
    /// The node whose blocks above `common` stay too, and its head.
    package private(set) var branch: (node: String, head: Height)?
    /// The validators that leave the council.
    package private(set) var removed: [Address] = []
    /// Whether the transactions of the discarded blocks run again.
    package private(set) var keepsTransactions: Bool = true
    /// The names of the nodes that roll back at once. The others follow when they reach one of these.
    package let side: [String]
    package private(set) var warnings: [String] = []

    /// A ranger that is further behind may not have reached an invalid block yet.
    private static let rangerLagMax: Height = 64

    /// The last block that is kept.
    package var height: Height { branch?.head ?? common }

    /// The names of the nodes that can sign and spread the recovery record, the most suitable first.
    package var coordinators: [String] {
        if let branch { return [branch.node] }
        let nodes: [Survey.Node] = diagnosis.current.filter { side.contains($0.name) }
        let able: [Survey.Node] = nodes.filter {
            $0.status?.haltedBecause == nil && $0.status?.headHeight ?? 0 >= common
        }
        return (able.filter { !removed.contains($0.address) } + able + nodes).map(\.name).distinct
    }

    /// `rollback`. The node that coordinates it checks the height.
    package init(rollingBackTo height: Height, keepsTransactions: Bool, _ facts: RecoveryFacts) throws(PlanRefusal) {
        try Self.checkThatRollbackIsAllowed(facts)
        diagnosis = facts.diagnosis
        side = try Self.largestSide(in: diagnosis)
        common = height
        self.keepsTransactions = keepsTransactions
    }

    /// `recover`. Nil if there is nothing to recover from.
    package init?(_ request: RecoveryRequest, _ facts: RecoveryFacts) throws(PlanRefusal) {
        try Self.checkThatRollbackIsAllowed(facts)
        diagnosis = facts.diagnosis
        try Self.checkThatFaultsShow(in: diagnosis, lost: request.lost)
        fault = ChainFault(facts)
        if let name = request.preferred { branch = (name, try Self.keptHead(of: name, fault, facts)) }
        guard fault != nil || !request.lost.isEmpty else { return nil }
        side = try Self.largestSide(in: diagnosis)
        if let fault {
            common = fault.lastGood
            removed = try Self.leavingValidators(after: fault, request, facts)
            try checkRemainingCouncil(after: fault, request, facts)
        } else {
            // The signers of an invalid block keep it, and the honest nodes may be the lost ones.
            let invalid: Height? = facts.accusations.filter { facts.blocks[$0.height] == $0.block }.map(\.height).min()
            common = invalid.map { $0 - 1 } ?? diagnosis.head ?? 0
            removed = facts.ordered(request.lost)
            try checkLostQuorum(facts)
            if let invalid { warnings.append("block \(invalid) is proven to be invalid, so it is not kept") }
        }
        warnings += absenceWarnings
    }

    /// Why a rollback that has begun cannot complete, and how to change that. Nil if it can.
    package static func obstacle(after diagnosis: Diagnosis) -> String? {
        guard diagnosis.stall?.canAgree == false else { return nil }
        return "the remaining council has no quorum.\n\(diagnosis.text)\n"
            + "The rollback then completes automatically, so you need not repeat this command."
    }

    // MARK: Whether the network can decide

    private static func checkThatRollbackIsAllowed(_ facts: RecoveryFacts) throws(PlanRefusal) {
        let diagnosis: Diagnosis = facts.diagnosis
        if diagnosis.survey.hasParent {
            throw PlanRefusal(
                "a child chain cannot roll back on its own, because its parent chain would reject its checkpoints. After "
                    + "an invalid block the parent chain orders the rollback; `status` on the parent chain shows its progress"
            )
        }
        if let fork = OpenFork(hasTwins: facts.hasTwins, sides: diagnosis.branches?.sides ?? []) {
            throw PlanRefusal(fork.description)
        }
        // Such a rollback could seal no block, and would compete with a recovery that only the validators know.
        if diagnosis.stop != nil, facts.isRelayed, !diagnosis.reachesCouncil {
            throw PlanRefusal("no validator responds. \(diagnosis.text)")
        }
    }

    /// Validators that have sealed an invalid block report nothing. Unless a node has halted, only a ranger that is up to
    /// date, or else all nodes together, show that no fault is missed.
    private static func checkThatFaultsShow(in diagnosis: Diagnosis, lost: [Address]) throws(PlanRefusal) {
        guard diagnosis.stop?.witness.status?.stopped == nil else { return }
        if let (ranger, validated) = diagnosis.bestWitness, let head = diagnosis.head {
            guard head - validated > rangerLagMax else { return }
            throw PlanRefusal(
                "the chain may be invalid: \(ranger) has checked only \(validated) of \(head) blocks; run `firetower wait`"
            )
        }
        if let ranger = diagnosis.survey.nodes.first(where: { $0.isRanger && $0.status != nil }) {
            throw PlanRefusal(
                "the chain may be invalid: \(ranger.name) has not checked the blocks of the present era; "
                    + "see `firetower status`")
        }
        let silent: [String] = diagnosis.survey.nodes.filter {
            $0.status == nil && !lost.contains($0.address) && (lost.isEmpty || $0.process != .lost)
        }.map(\.name)
        guard silent.isEmpty else {
            throw PlanRefusal("a node may have halted: no response from \(silent.enumeration); see `firetower status`")
        }
    }

    // MARK: Blocks

    private static func keptHead(of name: String, _ fault: ChainFault?, _ facts: RecoveryFacts) throws(PlanRefusal)
        -> Height
    {
        guard let fault, fault.isFork else { throw PlanRefusal("the chain has no proven fork") }
        if let follower = facts.follower {
            throw PlanRefusal("\(follower) may have acted on the other branch, so recover without --prefer")
        }
        if let absent = facts.diagnosis.survey.nodes.first(where: { $0.name == name && $0.status == nil }) {
            throw PlanRefusal(absence: absent)
        }
        if let height = fault.invalidHeight {
            throw PlanRefusal("a block at height \(height) is proven invalid, so recover without --prefer")
        }
        guard let status = facts.diagnosis.current.first(where: { $0.name == name })?.status, status.stopped != nil
        else { throw PlanRefusal("\(name) has not halted at the fork; see `firetower status`") }
        guard status.headHeight > fault.lastGood else {
            throw PlanRefusal("\(name) has no block of either branch; see `firetower conflicts`")
        }
        return status.headHeight
    }

    // MARK: The council

    private static func leavingValidators(after fault: ChainFault, _ request: RecoveryRequest, _ facts: RecoveryFacts)
        throws(PlanRefusal) -> [Address]
    {
        let lost: [Address] = facts.ordered(request.lost)
        guard !request.keepsValidators else { return lost }
        guard fault.unproven.isEmpty else {
            throw PlanRefusal(
                "no proof convicts \(facts.names(of: fault.unproven).enumeration); ask through another node, or "
                    + adviceToKeepSigners(without: lost, facts))
        }
        return (fault.signers + lost).distinct
    }

    /// A council that is empty, or whose keys are all lost, could neither seal a block nor be replaced. A validator that
    /// has only stopped completes the recovery when it starts.
    private func checkRemainingCouncil(after fault: ChainFault, _ request: RecoveryRequest, _ facts: RecoveryFacts)
        throws(PlanRefusal)
    {
        // The votes on a kept branch stay in force.
        let keeper: Survey.Node? = diagnosis.current.first { $0.name == branch?.node }
        let council: [Address] = keeper.flatMap { facts.headCouncils[$0.address] } ?? fault.council
        let rest: [Address] = council.filter { !removed.contains($0) }
        let gone: [Address] = diagnosis.survey.nodes.filter {
            rest.contains($0.address) && $0.process == .lost && diagnosis.reach(of: $0) == .absent
        }.map(\.address)
        guard rest.allSatisfy(gone.contains) else { return }
        let lost: [Address] = facts.ordered(request.lost + gone)
        let reason: String =
            gone.isEmpty
            ? "no validator would be left in the council"
            : "the council would have only \(facts.names(of: gone).enumeration), whose files are gone"
        guard !council.allSatisfy(lost.contains) else { throw PlanRefusal(reason) }
        throw PlanRefusal("\(reason); \(Self.adviceToKeepSigners(without: lost, preferring: branch?.node, facts))")
    }

    private static func adviceToKeepSigners(
        without lost: [Address], preferring node: String? = nil, _ facts: RecoveryFacts
    ) -> String {
        let without: String = lost.isEmpty ? "" : " --without \(facts.names(of: lost).joined(separator: ","))"
        let prefer: String = node.map { " --prefer \($0)" } ?? ""
        return "run `firetower recover --keep-validators\(without)\(prefer)` to keep the signers"
    }

    /// Without a fault, validators are removed only if the chain has stalled, and the others then have a quorum.
    private func checkLostQuorum(_ facts: RecoveryFacts) throws(PlanRefusal) {
        guard !diagnosis.isLive else {
            let names: String = facts.names(of: removed).joined(separator: " ")
            throw PlanRefusal("the chain is live, so run `firetower remove \(names)`")
        }
        let council: [Address] = diagnosis.leader?.status?.council ?? []
        if let outsider = facts.names(of: removed.filter { !council.contains($0) }).first {
            throw PlanRefusal("\(outsider) is not in the council")
        }
        let rest: [Address] = council.filter { !removed.contains($0) }
        guard !rest.isEmpty else { throw PlanRefusal("no validator would be left in the council") }
        let missing: [String] = diagnosis.survey.nodes.filter {
            rest.contains($0.address) && !side.contains($0.name) && diagnosis.reach(of: $0) != .peersOnly
        }.map(\.name)
        guard rest.count - missing.count >= Committee.quorum(of: rest.count) else {
            throw PlanRefusal(
                "the others would have no quorum either, because they cannot reach \(missing.enumeration)")
        }
    }

    // MARK: The nodes

    /// Of the groups of responding nodes that no injected fault divides, the one with the most validators. It has a node of
    /// the present era.
    private static func largestSide(in diagnosis: Diagnosis) throws(PlanRefusal) -> [String] {
        var groups: [[Survey.Node]] = []
        for node in diagnosis.survey.nodes where node.status != nil {
            func isLinked(_ group: [Survey.Node]) -> Bool { group.contains { !$0.isCut(from: node) } }
            groups = groups.filter { !isLinked($0) } + [groups.filter(isLinked).joined() + [node]]
        }
        let largest: [Survey.Node]? = groups.filter { $0.contains { diagnosis.isCurrent($0.name) } }
            .max { $0.count { !$0.isRanger } < $1.count { !$0.isRanger } }
        guard let largest else { throw PlanRefusal("no node responds", remedy: .up) }
        return largest.map(\.name)
    }

    private var absenceWarnings: [String] {
        var warnings: [String] = []
        if fault == nil, !diagnosis.survey.nodes.contains(where: { $0.isRanger && side.contains($0.name) }) {
            warnings.append("warning: no ranger is running, so only the remaining validators vouch for their blocks")
        }
        let absences: [String] = diagnosis.survey.nodes.filter {
            !$0.isRanger && $0.status == nil && !removed.contains($0.address)
        }.map { PlanRefusal(absence: $0).reason }
        if !removed.isEmpty, !absences.isEmpty {
            warnings.append("warning: the smaller council may make no block, because \(absences.enumeration)")
        }
        return warnings
    }
}

extension PlanRefusal {
    /// For a caller to which a recovery without a plan is a failure.
    package static let nothingToRecover: PlanRefusal = .init("no node has halted because of a fault")
}
