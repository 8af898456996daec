import Chain
import Incidents
import Lab
import Node
import Plans
import Primitives
import Ranger

// The commands `recover` and `rollback`.
extension LabRun {
    struct RollbackOrder {
        /// The last block to keep.
        let height: Height
        /// The machine that has this block, and gets the record first.
        let machine: Int
        var keepsTransactions: Bool = false
    }

    var hasTwins: Bool { !partition.colluders.isEmpty }

    var recoveryFacts: RecoveryFacts {
        var facts: RecoveryFacts = world.recoveryFacts(of: indices)
        facts.hasTwins = hasTwins
        return facts
    }

    /// What `recover` would do now.
    func recoveryPlan(_ request: RecoveryRequest) throws(PlanRefusal) -> RecoveryPlan {
        guard let plan = try RecoveryPlan(request, recoveryFacts) else { throw .nothingToRecover }
        return plan
    }

    /// Nodes halt a moment after the fault has become visible, and `recover` waits for their proofs too.
    mutating func awaitProofs(for request: RecoveryRequest) {
        func isReady(_ facts: RecoveryFacts) -> Bool {
            facts.diagnosis.current.contains { $0.status?.stopped != nil } && facts.isComplete(for: request)
        }
        let deadline: Duration = time + World.proofPatience
        while time < deadline, !isReady(recoveryFacts) {
            advance()
            observe()
        }
    }

    /// Runs the network until every node has the first new block.
    ///
    /// - Returns: Why it could not be done, or nil.
    mutating func carryOut(_ step: Int, _ makePlan: (LabRun) throws(PlanRefusal) -> RecoveryPlan) -> String? {
        let plan: RecoveryPlan
        do { plan = try makePlan(self) } catch { return error.reason }
        let machine: Int = world.coordinator(of: plan)
        guard let decision = world.decision(for: plan, at: machine) else {
            return "\(world.name(machine)) has halted, or has no block \(plan.height)"
        }
        return spread(decision, from: machine, common: plan.branch == nil ? nil : plan.common, step)
    }

    func decision(for order: RollbackOrder) throws(PlanRefusal) -> Decision {
        let head: Height = world.machines[order.machine].disk.store.tail.height
        guard order.height <= head else { throw PlanRefusal("there is no block \(order.height)") }
        guard
            let decision = world.decision(
                at: order.machine, back: head - order.height, by: World.decider,
                keepsTransactions: order.keepsTransactions)
        else { throw PlanRefusal("the node has halted") }
        return decision
    }

    /// Runs the network until every node has the first new block.
    ///
    /// - Returns: Why it could not be done, or nil.
    mutating func rollBack(_ order: RollbackOrder, _ step: Int) -> String? {
        do { return spread(try decision(for: order), from: order.machine, common: nil, step) } catch {
            return error.reason
        }
    }

    private mutating func spread(_ decision: Decision, from machine: Int, common: Height?, _ step: Int) -> String? {
        let height: Height = decision.recovery.height
        hasSubmitted = true
        world.plan(.decided(decision), for: machine, at: world.now)
        func hasResumed(_ disk: SimulatedMachine.Disk) -> Bool {
            disk.eras.latest == decision.recovery && disk.store.tail.height > height
        }
        while !indices.allSatisfy({ hasResumed(world.machines[$0].disk) }) {
            guard seen.now <= scenario.patience else { return "the nodes do not agree on block \(height + 1)" }
            advance()
        }
        if !decision.recovery.keepsTransactions { world.resumeTransfers(at: machine) }
        seen.tellRollback(to: height, common: common, byStep: step)
        for (place, index) in indices.enumerated() {
            progress[place].blocks = min(progress[place].blocks, world.machines[index].chain.count(through: height))
            progress[place].faults = 0
            world.hasNews[index] = true
        }
        return nil
    }
}
