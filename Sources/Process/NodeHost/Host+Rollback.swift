import Chain
import ChainClient
import Coordination
import EthRPC
import Logging
import Misconduct
import NIOCore
import Node
import Primitives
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

    func store(_ replay: ReplayQueue) {
        hasStoredReplay = !replay.isEmpty
        do { try replayFile.write(replay, era: board.chain.eras.identity.genesis) } catch {
            log.error(
                "cannot save the order of the kept transactions, so a restart may change it: \(error.readableDescription)"
            )
        }
    }

    /// Carries out `Action.storeRequests`.
    func store(requests: [Hash32]) {
        do { try replayFile.write(requests: requests, era: node.eras.identity.genesis) } catch {
            post(.storageFailed(error.readableDescription))
        }
    }

    /// Carries out `Action.rollBack`.
    func rollBack(by eras: Eras) {
        let filter: ReplayFilter = node.replayFilter(for: eras)
        guard let journal, eras.latest?.keepsTransactions != true else { return rollBackStore(by: eras, filter) }
        // The journal still has mined transactions. After a crash, it would bring back those that the rollback discards.
        rewriteJournal()
        journal.loop.execute { self.rollBackStore(by: eras, filter) }
    }

    private nonisolated func rollBackStore(by eras: Eras, _ filter: ReplayFilter) {
        ledger.rollBack(by: eras, filter) { result in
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
        storeOwnSidecars(byzantine.sidecarsWithheld(from: end.blocksWithBlobs))
        staking?.rollBack()
        // What was in blocks comes first: what waited may follow on its nonces.
        let waiting = end.transactions + node.transactionsToKeep
        let isKept = board.chain.eras.latest?.keepsTransactions == true
        stranded = StrandedTransactions(
            blocksLeft: StrandedTransactions.blocksMax, contracts: isKept ? end.contracts.union(stranded.contracts) : []
        )
        var replay: ReplayQueue = .init()
        // After a fork, pending cheat codes belong to their branch, so only a node at the end of the kept one has any.
        if let record = board.chain.eras.latest, isKept, record.repeatsBlocks || end.head.height == record.height {
            replay = (record.repeatsBlocks ? end.replay : replay).followed(by: node.replay, node.pendingOverrides)
        }
        if !replay.isEmpty { store(replay) }
        handle(.rolledBack(end.head, end.councils))
        if isKept { handle(.replay(replay)) }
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
    /// What returns to the pool.
    private(set) var transactions: [Transaction] = []
    private(set) var replay: ReplayQueue = ReplayQueue()
    /// Accounts that had code in the discarded blocks.
    private(set) var contracts: Set<Address> = []
    /// The discarded blocks that have blobs. Empty unless transactions are kept.
    private(set) var blocksWithBlobs: [Block] = []

    init(head: ChainHead, councils: ProvenCouncils) { (self.head, self.councils) = (head, councils) }

    mutating func keep(_ all: ChainStore.DiscardedBlocks, _ filter: ReplayFilter, sender: (Transaction) -> Address?) {
        var discarded: ChainStore.DiscardedBlocks = all
        discarded.blocks = all.blocks.map { filter.repeatable(of: $0, sender: sender) }
        discarded.followed = all.followed.map { filter.repeatable(of: $0, sender: sender) }
        transactions = Array(discarded.blocks.lazy.flatMap(\.transactions).prefix(ReplayQueue.transactionsMax))
        contracts = discarded.contracts
        blocksWithBlobs = (discarded.blocks + discarded.followed).filter { $0.header.blobGasUsed > 0 }
        // Without their state, only the transactions show which accounts were contracts.
        var assumed: Set<Address> = contracts
        for transaction in discarded.followed.lazy.flatMap(\.transactions).prefix(ReplayQueue.transactionsMax)
        where !transaction.data.isEmpty {
            if let callee = transaction.to {
                if !transaction.value.isZero { assumed.insert(callee) }
            } else if let creator = sender(transaction) {
                assumed.insert(createAddress(sender: creator, nonce: transaction.nonce))
            }
        }
        replay = ReplayQueue(discarded.blocks + discarded.followed, contracts: assumed, sender: sender)
    }
}
