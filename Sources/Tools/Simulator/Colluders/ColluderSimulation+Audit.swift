import Chain
import EVM
import Incidents
import Node
import Primitives

// What must hold once every node has ended the recovery.
extension ColluderSimulation {
    /// It has only ever had the final chain's blocks.
    private var witness: SimulatedMachine { machine(ColluderPlan.latecomer) }

    private mutating func reportLoss(_ reason: String) { lab.world.oracle.report(.unrecovered(reason)) }

    /// Every node serves one chain, which has the block that the operator has kept.
    mutating func auditChains(keeping record: RecoveryRecord, through height: Height) {
        let final: Hash32 = lab.world.hash(at: height, of: witness.index)
        for index in lab.indices {
            let name: String = lab.world.name(index)
            let served: Height = lab.world.machines[index].node?.servedHeight ?? 0
            if served < height { reportLoss("\(name) serves block \(served), but has block \(height)") }
            if lab.world.hash(at: height, of: index) != final { reportLoss("\(name) has another block \(height)") }
            if lab.world.hash(at: record.height, of: index) != record.block {
                reportLoss("\(name) has another block \(record.height)")
            }
        }
        if lab.diagnosis.fault != nil { reportLoss("a fault is still open: \(lab.diagnosis.text)") }
    }

    /// Each confirmed transaction is on the final chain or listed, and a listed one cannot run.
    mutating func auditTransactions() {
        let included: Set<Hash32> = Set(witness.chain.flatMap(\.block.transactions).map(\.hash))
        let listed: [Hash32] = lab.indices.flatMap(lab.world.droppedTransactions)
        for transaction in confirmations.transactions {
            guard let sent = lab.world.recover(transaction.envelope) else {
                preconditionFailure("a confirmed transaction has a sender")
            }
            guard !included.contains(transaction.hash) else { continue }
            let subject: String = "the confirmed transaction \(transaction.hash.short) (nonce \(transaction.nonce))"
            guard listed.contains(transaction.hash) else { return reportLoss("\(subject) has disappeared unlisted") }
            guard let obstacle = obstacle(to: sent) else { return reportLoss("\(subject) is listed, but could run") }
            count("transactions listed because \(obstacle)")
        }
        countReplayed()
    }

    /// Why the transaction cannot follow the final chain. If a valid one was left out, then its sender's first such one
    /// has no obstacle, or else the payment that was to fund it.
    private func obstacle(to sent: SentTransaction) -> String? {
        let account: Account = lab.world.account(sent.sender, at: witness.index)
        if sent.transaction.nonce < account.nonce { return "they lost a double spend" }
        if sent.transaction.nonce > account.nonce { return "an earlier nonce is missing" }
        return account.balance < sent.transaction.value ? "their funds are gone" : nil
    }

    private mutating func countReplayed() {
        let final: [Block] = witness.chain.map(\.block)
        let discarded: Set<Hash32> = confirmations.transactions(outside: Set(final.map(\.hash)))
        let replayed: [Transaction] = final.flatMap(\.transactions).filter { discarded.contains($0.hash) }
        count("discarded transactions included again", replayed.count)
        count(
            "dependent payments included again",
            replayed.compactMap { lab.world.recover($0.envelope) }.count(where: PaymentLoad.isDependent))
        if discarded.count > PaymentLoad.poolLimits.slotsMax {
            count("\(plan.preferred == nil ? "plain recovery" : "recovery of one branch") with more than a pool takes")
        }
    }

    /// A confirmed cheat code is applied once, unless it was on the losing branch.
    mutating func auditCheatCodes() {
        let applied: [Override] = witness.chain.flatMap(\.block.extension.cheats.overrides)
        if Set(applied).count < applied.count { reportLoss("a cheat code is applied twice") }
        for side in 0..<2 {
            guard let gift = gifts[side], confirmations.overrides.contains(gift) else { continue }
            let isLost: Bool = plan.preferred.map { $0 != ColluderPlan.rangers[side] } ?? false
            let times: Int = applied.count { $0 == gift }
            if times != (isLost ? 0 : 1) {
                reportLoss("the cheat code of side \(side + 1) is applied \(times.counted("time"))")
            }
            count(isLost ? "cheat codes of a losing branch" : "cheat codes kept")
        }
    }
}
