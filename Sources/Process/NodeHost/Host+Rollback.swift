import Chain
import ChainClient
import Coordination
import EthRPC
import Logging
import Misconduct
import NIOCore
import Node
import Primitives
import Replays
import Storage
import Validation

// A rollback changes the disk first, and then the node.
extension Host {
    /// Returns whether the node has accepted the record.
    func apply(_ plan: RollbackPlan) -> Bool {
        guard !node.isRollingBack else { return false }
        handle(.decided(plan.decision, restoring: plan.restoring))
        return node.isRollingBack
    }

    /// Carries out `Action.storeRequests`.
    func store(requests: [Hash32]) {
        do { try requestsFile.write(requests, era: node.eras.identity.genesis) } catch {
            post(.storageFailed(error.readableDescription))
        }
    }

    /// Carries out `Action.rollBack`.
    func rollBack(by eras: Eras) {
        let kept: KeptWork = node.keptWork(for: eras)
        guard let journal else { return rollBackStore(by: eras, keeping: kept) }
        // The journal still has mined transactions. After a crash, it would bring back those that the rollback discards.
        rewriteJournal()
        journal.loop.execute { self.rollBackStore(by: eras, keeping: kept) }
    }

    private nonisolated func rollBackStore(by eras: Eras, keeping kept: KeptWork) {
        ledger.rollBack(by: eras, keeping: kept) { result in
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
        // A kept transaction cannot run again without its blob, and would leave a gap in its sender's nonces.
        storeOwnSidecars(byzantine.sidecarsWithheld(from: end.discarded.withBlobs))
        staking?.rollBack()
        let waiting: [Transaction] = node.transactionsToKeep
        handle(.rolledBack(end.head, end.councils, served: end.discarded.servedRequests))
        board.events.stateChanged()
        rewriteOverrides()
        guard !waiting.isEmpty else { return rewriteJournal() }
        // Until the pool has them, nothing else holds them over a crash.
        noteInJournal(waiting)
        recall(waiting.map(\.envelope))
    }
}

/// A store after a rollback.
struct RolledBackChain: Sendable {
    let head: ChainHead
    let councils: ProvenCouncils
    let discarded: ChainStore.DiscardedBlocks
}
