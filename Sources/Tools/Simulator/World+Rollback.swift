package import Chain
package import Crypto
import EVM
import EconomyAgents
import Misconduct
import Node
package import Primitives
import Replays
import Validation

// The chain goes on from a block of its past: somebody decides it, and each disk goes back.
extension World {
    /// Whose decisions all machines follow.
    static let decider = SimulatedNetwork.nodeKey(999)

    /// Milliseconds since 1970.
    var wallClock: UInt64 { Self.epoch + UInt64(now.milliseconds) }

    /// The chain as machine `index` knows it.
    func spec(of index: Int) -> ChainSpec {
        var spec = origin.spec
        spec.eras = machines[index].disk.eras
        return spec
    }

    /// The council of `height`, according to the blocks of machine `index`.
    package func council(at height: Height, of index: Int) -> Council {
        origin.council(at: height, on: machines[index].disk)
    }

    /// - Returns: False if the machine is off or has halted.
    @discardableResult
    package mutating func decide(at index: Int, back blocks: Height, keepsTransactions: Bool = true) -> Bool {
        guard let decision = decision(at: index, back: blocks, by: Self.decider, keepsTransactions: keepsTransactions)
        else { return false }
        submit(decision, to: index)
        return true
    }

    mutating func submit(_ decision: Decision, to index: Int) {
        if keepsTrace { record("\(name(index)) rolls the chain back to block \(decision.recovery.height)") }
        plan(.decided(decision), for: index, at: now)
    }

    /// Tells everybody of a decision by somebody whom nobody trusts.
    mutating func usurp(at index: Int, back blocks: Height) {
        guard let decision = decision(at: index, back: blocks, by: Self.stranger) else { return }
        count(.usurper)
        send(.decisions([decision], areAll: false), to: machines[index].node?.peers.map(\.number) ?? [], from: index)
    }

    private static let stranger = SimulatedNetwork.nodeKey(998)

    /// Nil if the node is down or halted, or if the council would be empty without the validators in `guilty`.
    func decision(
        at index: Int, back blocks: Height, by key: NodePublicKey, without guilty: [Address] = [],
        keepsTransactions: Bool = true, commonHeight: Height? = nil
    ) -> Decision? {
        guard let node = machines[index].node, node.halted == nil else { return nil }
        let head = machines[index].disk.store.tail.height
        let height = head - min(blocks, head)
        let old = council(at: height + 1, of: index)
        let staying = old.members.filter { !guilty.contains($0.address) }
        guard let council = try? Council(staying, committeeSize: old.committeeSize) else { return nil }
        let isRecovery: Bool = machines.contains { $0.node?.eras == node.eras && $0.node?.isFrozen == true }
        return signed(
            node.eras.next(
                from: height, hash(at: height, of: index), council, decidedAt: wallClock,
                keepsTransactions: keepsTransactions,
                invalidHeight: node.invalidHeight(above: height, isRecovery: isRecovery), commonHeight: commonHeight),
            by: key)
    }

    package func hash(at height: Height, of index: Int) -> Hash32 {
        guard height > 0 else { return genesis.hash }
        guard let hash = machines[index].disk.blocks.hash(at: height) else {
            preconditionFailure("\(name(index)) has no block \(height)")
        }
        return hash
    }

    package func signed(_ recovery: RecoveryRecord, by key: NodePublicKey = decider) -> Decision {
        let digest = recovery.identity(of: genesis.identity).genesis
        return Decision(
            recovery, seals: [Seal(validator: key.address, signature: SimulatedScheme().sign(digest, by: key))])
    }

    /// Carries out `Action.rollBack`.
    package mutating func rollBack(by eras: Eras, at index: Int) {
        // Whoever passes a decision on can add seals to it. They neither help nor harm.
        let strange = eras.decisions.first { decision in
            !decision.seals.contains { $0.validator == Self.decider.address }
        }
        if let decision = strange {
            return oracle.report(.usurped(machine: name(index), height: decision.recovery.height))
        }
        let blocks = machines[index].disk.blocks
        let shared: Height = machines[index].disk.eras.lastShared(with: eras, head: blocks.lastHeight) {
            hash(at: $0, of: index)
        }
        let pruned: Height = machines[index].disk.history.prunedHeight
        let common: Height = eras.decisions.map { $0.recovery.lowestTarget(prunedBelow: pruned) }.max() ?? 0
        let height: Height = max(shared, blocks.block(covering: common)?.block.lastHeight ?? 0)
        guard height >= pruned else {
            return oracle.report(.unrecovered("\(name(index)) has pruned block \(height), and cannot roll back to it"))
        }
        machines[index].disk.history.rollBack(to: height)
        oracle.heed(eras)
        let (queue, served) = enqueueBlocks(above: height, by: eras, at: index)
        let pooled: Set<Bytes> = Set(machines[index].node?.keptWork(for: eras).pending.map(\.envelope) ?? [])
        machines[index].disk.journal.removeAll { !pooled.contains($0) }
        var store: SimulatedMachine.Store = state(after: height, at: index)
        store.replay = queue
        machines[index].disk.rollBack(to: store, by: eras, at: now)
        machines[index].unsynced = []
        if let votes = detection?.votes { detection?.votes = votes.filter { $0.key.machine != index } }
        milestones += 1
        if let node = machines[index].node { machines[index].run(node) }
        corrupt([index])
        // The thread that rolls back first finishes the blocks that it was asked to build in the old era.
        agenda.plan(
            .rolledBack(served: served, machine: index, life: machines[index].life),
            at: max(now, machines[index].ledgerFree) + .milliseconds(generator.pick(1...20)))
    }

    /// Tells the node that its disk has rolled back.
    mutating func beginEra(at index: Int, served: Set<UInt64>) {
        let disk: SimulatedMachine.Disk = machines[index].disk
        machines[index].stakingAgent?.rollBack()
        machines[index].disk.journal = machines[index].node?.transactionsToKeep.map(\.envelope) ?? []
        deliver(.rolledBack(disk.store.tail, disk.councils(since: genesis), served: served), to: index)
        guard machines[index].isOn else { return }
        agenda.plan(.recall(machine: index, life: machines[index].life), at: now + .milliseconds(10))
    }

    /// What the disk of machine `index` held after block `height`; executed again where nobody remembers.
    private func state(after height: Height, at index: Int) -> SimulatedMachine.Store {
        let disk = machines[index].disk
        guard height > 0 else {
            return SimulatedMachine.Store(ledger: origin.ledger, tail: ChainHead(origin.block, certificate: nil))
        }
        // Also if that block is invalid.
        if height == disk.store.tail.height { return disk.store }
        let count: Int = disk.blocks.count(through: height)
        let last: CertifiedBlock = disk.blocks[count - 1]
        precondition(last.block.lastHeight == height, "a rollback does not end inside a run")
        var (ledger, next) = (origin.ledger, 0)
        for position in (0..<count).reversed() {
            guard let known = oracle.ledger(after: disk.blocks[position].block.hash) else { continue }
            (ledger, next) = (known, position + 1)
            break
        }
        for block in disk.blocks[next..<count] {
            do {
                let parent = next == 0 ? origin.block : disk.blocks[next - 1].block
                ledger.apply(
                    try validate(
                        block.block,
                        after: Ancestry(
                            after: parent, council: origin.council(at: block.block.number, on: disk),
                            under: origin.spec.rules),
                        reading: ledger, on: spec(of: index), round: .sealed(block.certificate.round)))
                next += 1
            } catch {
                preconditionFailure("a sealed block runs again: \(error)")
            }
        }
        return SimulatedMachine.Store(
            ledger: ledger, tail: ChainHead(last.block, certificate: last.certificate), blockCount: count)
    }
}

extension SimulatedMachine.Disk {
    package mutating func rollBack(to store: SimulatedMachine.Store, by eras: Eras, at now: Duration) {
        (self.store, self.eras) = (store, eras)
        blocks.removeSubrange(store.blockCount...)
        (followed, votes, safe, silentThrough) = ([], [], [(now, store)], nil)
        (injections, overrides, requests) = ([], [], nil)
        archive.removeAll { $0.vote.height > store.tail.height }
    }
}
