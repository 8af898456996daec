import Chain
import Crypto
import EthRPC
import Logging
import Misconduct
import NIOCore
import Node
import Primitives
import Ranger
import Storage
import Validation

// The chain goes on from a block of its past: the disk first, then the node.
extension Host {
    /// Carries out `Action.rollBack`.
    func rollBack(by eras: Eras) {
        ledger.rollBack(by: eras) { result in
            switch result {
            case .failure(let failure): self.post(.storageFailed("the rollback failed: \(failure)"))
            case .success(let end): self.beginVotes(of: eras, after: end)
            }
        }
    }

    /// Nothing is signed in the new era before its vote log has begun.
    private nonisolated func beginVotes(of eras: Eras, after end: RolledBackChain) {
        let rollBack = { @Sendable in self.loop.execute { self.assumeIsolated { $0.rolledBack(after: end) } } }
        guard let votes else { return rollBack() }
        votes.begin(era: eras.identity.genesis) { failure in
            if let failure { self.post(.storageFailed(failure)) } else { rollBack() }
        }
    }

    /// The orders that this node was given to misbehave are forgotten with the blocks.
    private func rolledBack(after end: RolledBackChain) {
        forgetMisconduct()
        staking?.rollBack()
        // What was in blocks comes first: what waited may follow on its nonces.
        let waiting = end.transactions + node.transactionsToKeep
        let isKept = board.chain.eras.latest?.keepsTransactions == true
        stranded = StrandedTransactions(
            blocksLeft: StrandedTransactions.blocksMax, contracts: isKept ? end.contracts.union(stranded.contracts) : []
        )
        let overrides = end.overrides + (isKept ? node.pendingOverrides : [])
        handle(.rolledBack(end.head, end.councils))
        if !overrides.isEmpty { handle(.overridden(overrides)) }
        rewriteOverrides()
        guard !waiting.isEmpty else { return rewriteJournal() }
        // Until the pool has them, nothing else holds them over a crash.
        noteInJournal(waiting)
        recall(waiting.map(\.envelope))
    }
}

/// Where a chain has gone back to.
struct RolledBackChain: Sendable {
    let head: ChainHead
    let councils: ProvenCouncils
    /// What waits for a block again.
    let transactions: [Transaction]
    let overrides: [Override]
    /// Accounts that had code in the discarded blocks.
    let contracts: Set<Address>
}

/// Takes the whole network back, as JSON-RPC asks for it, in the name of whoever launched it.
struct HostEras: RollbackService {
    let host: Host
    let board: Board
    let readers: StoreReaderPool
    /// What the network's nodes trust.
    let key: NodeKey
    /// nil where no launcher has started this node.
    let neighbours: (any LaunchedNetwork)?
    let extensions: [NodeExtension]

    /// Peers that are slower than this are left to follow when they can.
    private static let patience = Duration.seconds(5)
    private static let interval = Duration.milliseconds(1)

    func rollBack(by order: RollbackRequest) async -> Result<RecoveryRecord, FaultRefusal> {
        if let reason = problem(endingAt: order.height) { return .failure(FaultRefusal(reason)) }
        let proposal: ProposedRollback = ProposedRollback(
            height: order.height, keepsTransactions: order.keepsTransactions,
            keptHeight: { try await extensions.compactMap(\.keptHeight).first?($0, order.height) })
        for objection in extensions.compactMap(\.rollbackObjection) {
            guard let reason = await objection(proposal) else { continue }
            return .failure(FaultRefusal(reason))
        }
        let result = await rollBack(by: order)
        if case .success = result {
            for hook in extensions.compactMap(\.afterRollback) { await hook() }
        }
        return result
    }

    /// A run of derived blocks is sealed as a whole, so the chain cannot end inside it.
    private func problem(endingAt height: Height) -> String? {
        do throws(StorageError) {
            let run = try readers.read { (view) throws(StorageError) in try view.run(containing: height + 1) }
            return run.map {
                "blocks \($0.header.number) to \($0.height) were mined as one run, which cannot be split: roll back to "
                    + "block \($0.header.number - 1) or block \($0.height)"
            }
        } catch {
            return "cannot read block \(height): \(error)"
        }
    }

    private func rollBack(by order: RollbackRequest) async -> Result<RecoveryRecord, FaultRefusal> {
        let council = await host.moment { $0.council(at: order.height + 1) }.answer
        let without = order.without + (await gone(from: council))
        let staying = council.members.filter { !without.contains($0.address) }
        guard let next = try? Council(staying, committeeSize: council.committeeSize) else {
            return .failure(
                FaultRefusal("the council would be empty: use `recover --keep` to keep all validators"))
        }
        let genesis = board.chain.genesis.identity
        let recovery = await host.moment { node in
            node.eras.next(
                from: order.height, order.block, next, decidedAt: order.decidedAt ?? WallClock.milliseconds,
                keepsTransactions: order.keepsTransactions)
        }.answer
        await host.handle(.decided(Decision(recovery, of: genesis, by: [key])))
        let end = ContinuousClock.now + Self.patience
        while ContinuousClock.now < end, !Task.isCancelled {
            let (latest, isOfOneEra) = await host.moment { ($0.eras.latest, $0.isOfOneEra) }.answer
            if latest == recovery, isOfOneEra { return .success(recovery) }
            if let latest, latest.era >= recovery.era, latest != recovery {
                return .failure(FaultRefusal("another rollback happened at the same time: try again"))
            }
            // It fails only where this task is cancelled, which ends the loop.
            try? await Task.sleep(for: Self.interval)
        }
        let latest = await host.moment { $0.eras.latest }.answer
        guard latest == recovery else {
            return .failure(FaultRefusal("this node could not roll back: see its log"))
        }
        return .success(recovery)
    }
}

extension HostEras {
    /// Members of that time whose nodes the launcher has removed since, keys and all. Without them the chain would wait for
    /// votes that nobody can cast.
    private func gone(from council: Council) async -> [Address] {
        guard let neighbours else { return [] }
        // Somebody else may run a member too: it is connected then.
        let there = neighbours.addresses + (await host.moment { $0.peers.map(\.address) }.answer)
        return council.members.map(\.address).filter { !there.contains($0) }
    }
}

/// Goes on by itself once a bad block is sealed, where the configuration says so: all honest nodes decide the same.
struct SelfRecovery {
    let eras: HostEras
    let log: Logger

    /// Proofs of all who signed the block have come by then, mostly. Whoever is convicted later keeps its seat.
    private static let grace = Duration.milliseconds(500)

    func begin() {
        Task {
            // Whoever is convicted in this time loses its seat as well. It fails only where this task is cancelled, which
            // nobody does.
            try? await Task.sleep(for: Self.grace)
            await recover()
        }
    }

    private func recover() async {
        guard let (height, stop) = await eras.host.moment({ $0.standstill }).answer else { return }
        do {
            let found = try eras.readers.read { (view) throws(StorageError) in try view.head(endingAt: height) }
            guard let head = found else { return }
            var order = RollbackRequest(
                height: height, block: head.hash, without: stop.guilty, keepsTransactions: true)
            order.decidedAt = head.extension.timestampMilliseconds
            let outcome = await eras.rollBack(by: order)
            // Another node may know of more guilty ones: one of the two decisions holds for all.
            guard await eras.host.moment({ $0.standstill }).answer != nil else {
                return log.notice("the network recovered automatically from block \(height)")
            }
            if case .failure(let refusal) = outcome { log.error("automatic recovery failed: \(refusal.message)") }
        } catch {
            log.error("automatic recovery failed: \(error)")
        }
    }
}
