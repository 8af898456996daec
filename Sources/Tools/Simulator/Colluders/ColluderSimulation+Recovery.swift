import Chain
import Incidents
import Node
import Plans
import Primitives
import Ranger

// The operator waits for the proof and recovers, whichever nodes are absent at that moment.
extension ColluderSimulation {
    /// Whether some node still has discarded transactions to decide.
    var isReplaying: Bool { lab.indices.contains { lab.world.machines[$0].node?.isReplaying == true } }

    /// What `heal` and `recover` wait for. `--prefer` also needs its node to have halted at the fork.
    private var isProven: Bool {
        let diagnosis: Diagnosis = lab.diagnosis
        guard diagnosis.stop?.report.fault != nil, !diagnosis.isProvingFork else { return false }
        return plan.preferred.map { name in diagnosis.current.contains { $0.name == name && $0.status?.stopped != nil }
        }
            ?? true
    }

    /// Seals of different rounds convict nobody without the round changes, which nodes keep only for a while. With a drawn
    /// committee, one side can stall before the colluders have sealed any height of both branches in one round.
    private var hasLostVotesOfFork: Bool {
        guard plan.isDrawn, let fork = lab.world.oracle.fork, !fork.isSameRound else { return false }
        return lab.indices.contains { lab.world.machines[$0].chain.lastHeight > fork.height + VoteArchive.heightsMax }
    }

    mutating func recover() {
        guard pass(until: \.isProven), let stop = lab.diagnosis.stop?.report else {
            return fail("the fault was not proven: \(lab.diagnosis.text)")
        }
        if let fork = lab.world.oracle.fork, fork.height != stop.height {
            fail("the fork at height \(fork.height) was proven at \(stop.height)")
        }
        // The oracle reports every conviction of an honest validator.
        if stop.signers.count < plan.needed, hasLostVotesOfFork {
            count("fork across rounds whose votes have expired")
        } else if stop.signers.count < plan.needed {
            fail("only \(stop.signers.count) of \(plan.needed) are convicted")
        }
        guard let record = applyRecovery() else { return }
        count(plan.preferred == nil ? "plain recovery" : "recovery of one branch")
        lab.world.agenda.plan(.restart(machine: lab.index(of: ColluderPlan.latecomer)), at: lab.world.now + .seconds(2))
        begin(.recovery)
        pass(atMost: .milliseconds(100))
        begin(.replay)
        let kept: RecoveryRecord =
            rollBackAgain(after: record).flatMap { $0.height < record.height ? $0 : nil } ?? record
        endOutages()
        let hasSettled: Bool = pass { run in
            let world: World = run.lab.world
            return !run.isReplaying
                && run.lab.indices.allSatisfy { index in
                    world.machines[index].node?.eras == world.oracle.eras
                        && world.machines[index].chain.lastHeight >= world.oracle.eras.latest?.height ?? 0
                }
        }
        guard hasSettled else { return fail("the recovery has not ended on every node: \(lab.diagnosis.text)") }
        let goal: Height = awaitNewBlocks(at: lab.indices)
        if isSound { auditChains(keeping: kept, through: goal) }
        if isSound { auditCheatCodes() }
        if isSound { auditTransactions() }
    }

    /// Repeats the command if the node that gets the record crashes before it has stored it.
    private mutating func applyRecovery() -> RecoveryRecord? {
        while isSound, pass(until: \.isProven) {
            let request: RecoveryRequest = .init(
                keepsValidators: !lab.diagnosis.canRemoveSigners, preferred: plan.preferred)
            do {
                let recovery: RecoveryPlan = try lab.recoveryPlan(request)
                let coordinator: Int = lab.world.coordinator(of: recovery)
                guard let decision = lab.world.decision(for: recovery, at: coordinator) else {
                    fail("\(lab.world.name(coordinator)) cannot write the recovery record")
                    return nil
                }
                audit(decision.recovery, keepsValidators: request.keepsValidators)
                if let record = submit(decision, to: coordinator) { return record }
            } catch {
                fail("the recovery was refused: \(error.reason)")
            }
        }
        fail("the fault is no longer proven: \(lab.diagnosis.text)")
        return nil
    }

    /// Compares the record with what has really happened, before any node follows it.
    private mutating func audit(_ record: RecoveryRecord, keepsValidators: Bool) {
        let firstBad: Height = lab.world.oracle.fork?.height ?? lab.world.oracle.wrongHeight ?? 0
        let expected: Height = plan.preferred.map { machine($0).chain.lastHeight } ?? max(firstBad, 1) - 1
        if record.height != expected { fail("the recovery keeps the blocks up to \(record.height), not \(expected)") }
        for signer in lab.diagnosis.stop?.report.signers ?? []
        where (record.council.member(signer) != nil) != keepsValidators {
            fail("the recovery \(keepsValidators ? "removes" : "keeps") the convicted \(signer.short)")
        }
    }

    /// `rollback --keep-transactions` through a node that has followed the recovery.
    private mutating func rollBackAgain(after record: RecoveryRecord) -> RecoveryRecord? {
        guard let (blocks, delay) = plan.events.lateRollback else { return nil }
        pass(atMost: delay)
        let followers: [SimulatedMachine] = lab.running.map { lab.world.machines[$0] }.filter {
            $0.node?.eras.latest == record && $0.node?.isRollingBack == false && $0.chain.lastHeight >= record.height
        }
        guard let leader = followers.max(by: { $0.chain.lastHeight < $1.chain.lastHeight }) else { return nil }
        guard let next = rollBack(blocks: blocks, at: leader.index) else { return nil }
        count("rollback \(isReplaying ? "during the replay" : "after the recovery")")
        if next.height < record.height { count("rollback below the recovery") }
        return next
    }
}
