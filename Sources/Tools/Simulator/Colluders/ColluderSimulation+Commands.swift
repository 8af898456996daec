import Chain
import Coordination
import Incidents
import LinkModel
import Node
import Plans
import Primitives

// `heal` and `rollback`, coordinated by the `NetworkOperation` that nodes run, and the nodes' review of their history.
extension ColluderSimulation {
    private enum Outcome {
        /// Nobody has objected to a rollback.
        case approved(Decision, isRecovery: Bool)
        case ended(OperationResult)
        /// The coordinator has stopped.
        case interrupted
    }

    /// The barrier of `heal` must end, whatever the sides have done.
    mutating func awaitHeal() {
        guard let coordinator = lab.running.first(where: { !outages.concerns(lab.world.name($0)) }) else { return }
        switch coordinate(.connectedBarrier, at: coordinator) {
        case .ended(.done): count("heal completed")
        case let outcome: fail("heal has not completed: \(outcome)")
        }
    }

    /// `rollback --keep-transactions`.
    ///
    /// - Returns: The record, unless the rollback is refused or would end a proven fault.
    mutating func rollBack(blocks: Int, at coordinator: Int) -> RecoveryRecord? {
        let outcome: Outcome = coordinate(.rollback, at: coordinator, discarding: blocks)
        guard case .approved(let decision, isRecovery: false) = outcome else { return nil }
        return submit(decision, to: coordinator)
    }

    /// A rollback would erase the other branch together with the evidence.
    mutating func tryRollback(_ situation: String) {
        guard let coordinator = lab.running.first else { return }
        switch coordinate(.rollback, at: coordinator, discarding: 1) {
        case .approved(_, isRecovery: false): fail("a rollback was accepted \(situation)")
        case .ended(.refused): count("rollback refused \(situation)")
        default: break
        }
    }

    /// Nil if the node has not stored the record.
    mutating func submit(_ decision: Decision, to index: Int) -> RecoveryRecord? {
        lab.world.record("\(lab.world.name(index)) rolls the chain back to block \(decision.recovery.height)")
        lab.world.deliver(.decided(decision), to: index)
        return lab.world.machines[index].disk.eras.latest == decision.recovery ? decision.recovery : nil
    }

    private mutating func coordinate(_ goal: OperationGoal, at coordinator: Int, discarding blocks: Int = 0) -> Outcome
    {
        let members: [Int] = [coordinator] + lab.indices.filter { $0 != coordinator }
        let participants: [Participant] = members.map { index in
            let machine: SimulatedMachine = lab.world.machines[index]
            return Participant(machine.name, .node(machine.address, endpoint: machine.settings.listen))
        }
        var operation: NetworkOperation = .init(
            goal, id: 0, among: participants, until: lab.time + NetworkOperation.timeout)
        var isRecovery: Bool = false
        while isSound, lab.running.contains(coordinator) {
            var actions: [OperationAction] = operation.handle(.tick, at: lab.time)
            while !actions.isEmpty {
                switch actions.removeFirst() {
                case .ask(let ticket, let request):
                    let report: PositionReport = report(of: members[ticket.participant], on: request)
                    actions += operation.handle(.responded(ticket, report), at: lab.time)
                // Every request is answered at once.
                case .check: break
                case .plan(let endsFault):
                    isRecovery = endsFault
                    actions += operation.handle(planRollback(of: blocks, at: coordinator), at: lab.time)
                case .apply(let plan): return .approved(plan.decision, isRecovery: isRecovery)
                case .finish(let result): return .ended(result)
                }
            }
            pass(atMost: NetworkOperation.tickInterval)
        }
        return .interrupted
    }

    private func planRollback(of blocks: Int, at index: Int) -> OperationEvent {
        let height: Height = lab.world.machines[index].chain.dropLast(blocks).last?.block.lastHeight ?? 0
        do {
            let decision: Decision = try lab.decision(
                for: .init(height: height, machine: index, keepsTransactions: true))
            return .planned(RollbackPlan(decision, of: lab.world.genesis.identity, restoring: [], removing: []))
        } catch {
            return .objected(error.reason)
        }
    }

    /// What the node says, and what its host adds.
    private mutating func report(of index: Int, on request: PositionRequest) -> PositionReport {
        guard lab.running.contains(index), let node = lab.world.machines[index].node else {
            return PositionReport(.blocked("stopped or paused"))
        }
        let cut: [Int] = lab.indices.filter { lab.world.fault(from: index, to: $0)?.isCut == true }
        var report: PositionReport = node.report(on: request, cut: cut.map { lab.world.machines[$0].address })
        report.node?.oldestState = lab.world.machines[index].disk.history.window.forRollback.oldest
        report.node?.hasTwins = hasTwins
        report.node?.blocks += node.storedHeights(in: request).compactMap { height in
            lab.world.machines[index].chain.hash(at: height).map { NumberedHash($0, at: height) }
        }
        if case .behind = report.progress {
            if !request.links.isEmpty { lab.world.deliver(.linksAwaited(request.links), to: index) }
            lab.world.plan(.foundBehind, for: index, at: lab.world.now)
        }
        return report
    }

    // MARK: Pruning

    private var hasTwins: Bool { !lab.partition.colluders.isEmpty }

    /// Nodes hold their history when they learn of twins, and later decide for themselves when to release it.
    mutating func reviewHistories() {
        guard plan.events.historyLimit != nil else { return }
        for index in lab.running {
            let machine: SimulatedMachine = lab.world.machines[index]
            let era: UInt64 = machine.disk.eras.latest?.era ?? 0
            var window: HistoryWindow = machine.disk.history.window
            switch window.reviewTwins(areRunning: hasTwins, in: era, hasHalted: machine.node?.standstill != nil) {
            case .keep: if hasTwins { window.twinsEra = era }
            case .renew: window.twinsEra = era
            case .release: window.twinsEra = nil
            case .releaseUnlessForked: if lab.diagnosis.excludesFork { window.twinsEra = nil }
            }
            if window != machine.disk.history.window { lab.world.machines[index].disk.history.window = window }
        }
    }
}
