import Chain
import Incidents
import Node
package import Plans
import Primitives

// Reads the facts for a `RecoveryPlan` from the machines, and carries the plan out.
extension World {
    /// - Parameter indices: The machines on the roster.
    func recoveryFacts(of indices: [Int]) -> RecoveryFacts {
        let diagnosis: Diagnosis = diagnosis(of: indices)
        var facts: RecoveryFacts = .init(diagnosis)
        facts.proofs = indices.filter { diagnosis.isCurrent(name($0)) }.flatMap(faultReports)
        for node in indices.compactMap({ machines[$0].node }) {
            facts.headCouncils[node.address] = node.council(at: node.tail.height + 1).members.map(\.address)
        }
        guard let leader = indices.first(where: { name($0) == diagnosis.leader?.name }) else { return facts }
        for height in facts.accusedHeights { facts.blocks[height] = machines[leader].disk.blocks.hash(at: height) }
        return facts
    }

    /// For a network whose roster has every machine.
    package func recoveryPlan(_ request: RecoveryRequest) throws(PlanRefusal) -> RecoveryPlan {
        guard let plan = try RecoveryPlan(request, recoveryFacts(of: Array(machines.indices))) else {
            throw .nothingToRecover
        }
        return plan
    }

    /// Gives the recovery record to a machine, which spreads it.
    ///
    /// - Parameter index: Nil for the plan's first coordinator.
    /// - Returns: False if the machine is off, has halted, or lacks the last block that stays.
    package mutating func carryOut(_ plan: RecoveryPlan, through index: Int? = nil) -> Bool {
        let index: Int = index ?? coordinator(of: plan)
        guard let decision = decision(for: plan, at: index) else { return false }
        submit(decision, to: index)
        return true
    }

    func coordinator(of plan: RecoveryPlan) -> Int {
        guard let index = machines.firstIndex(where: { $0.name == plan.coordinators.first }) else {
            preconditionFailure("a plan has a coordinator")
        }
        return index
    }

    func decision(for plan: RecoveryPlan, at index: Int) -> Decision? {
        let head: Height = machines[index].disk.store.tail.height
        guard plan.height <= head else { return nil }
        return decision(
            at: index, back: head - plan.height, by: Self.decider, without: plan.removed,
            keepsTransactions: plan.keepsTransactions, commonHeight: plan.branch == nil ? nil : plan.common)
    }
}
