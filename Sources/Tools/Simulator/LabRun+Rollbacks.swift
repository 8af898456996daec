import Chain
import Incidents
import Lab
import Node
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
        var guilty: [Address] = []
        var commonHeight: Height?
    }

    struct RollbackRefusal: Error {
        let reason: String
    }

    /// - Returns: Why it could not be done, or nil.
    mutating func recover(keepingValidators: Bool, preferring preferred: String?, _ step: Int) -> String? {
        // Nodes halt a moment after the fault has become visible, and `recover` waits for their proofs too.
        let deadline: Duration = time + World.proofPatience
        while time < deadline,
            !running.contains(where: { world.machines[$0].node?.standstill != nil }) || diagnosis.isProvingFork
        {
            advance()
            observe()
        }
        do {
            return rollBack(try recovery(keepingValidators: keepingValidators, preferring: preferred), step)
        } catch {
            return error.reason
        }
    }

    /// What ends the fault that the nodes report now.
    func recovery(keepingValidators: Bool, preferring preferred: String?) throws(RollbackRefusal) -> RollbackOrder {
        guard let (stop, witness) = diagnosis.stop else {
            throw RollbackRefusal(reason: "no node has halted because of a fault")
        }
        let guide: Int = index(of: preferred ?? witness.name)
        let head: Height = world.machines[guide].disk.store.tail.height
        guard preferred == nil || stop.cause == .fork && head >= stop.height else {
            throw RollbackRefusal(reason: "\(world.name(guide)) has no branch of a proven fork")
        }
        return RollbackOrder(
            height: preferred == nil ? stop.lastGoodHeight : head, machine: guide, keepsTransactions: true,
            guilty: keepingValidators ? [] : stop.signers, commonHeight: preferred == nil ? nil : stop.lastGoodHeight)
    }

    func decision(for order: RollbackOrder) throws(RollbackRefusal) -> Decision {
        let head: Height = world.machines[order.machine].disk.store.tail.height
        guard order.height <= head else { throw RollbackRefusal(reason: "there is no block \(order.height)") }
        guard
            let decision = world.decision(
                at: order.machine, back: head - order.height, by: World.decider, without: order.guilty,
                keepsTransactions: order.keepsTransactions, commonHeight: order.commonHeight)
        else { throw RollbackRefusal(reason: "the node has halted, or no validator would be left in the council") }
        return decision
    }

    /// Runs the network until every node has the first new block.
    ///
    /// - Returns: Why it could not be done, or nil.
    mutating func rollBack(_ order: RollbackOrder, _ step: Int) -> String? {
        let decision: Decision
        do { decision = try self.decision(for: order) } catch { return error.reason }
        let height: Height = order.height
        world.plan(.decided(decision), for: order.machine, at: world.now)
        func hasResumed(_ disk: SimulatedMachine.Disk) -> Bool {
            disk.eras.latest == decision.recovery && disk.store.tail.height > height
        }
        while !indices.allSatisfy({ hasResumed(world.machines[$0].disk) }) {
            guard seen.now <= scenario.patience else { return "the nodes do not agree on block \(height + 1)" }
            advance()
        }
        if !order.keepsTransactions { world.resumeTransfers(at: order.machine) }
        seen.tellRollback(to: height, common: order.commonHeight, byStep: step)
        for (place, index) in indices.enumerated() {
            progress[place].blocks = min(progress[place].blocks, world.machines[index].chain.count(through: height))
            progress[place].faults = 0
            world.hasNews[index] = true
        }
        return nil
    }
}
