package import Chain
import Consensus
import Coordination
package import Primitives

/// A client's drop that this node has added to its log.
package struct DropTicket: Sendable {
    let entries: [TransactionDrop]
    let serial: UInt64
    let eraID: Hash32
    /// `Node.expectedHeight` at that time.
    let height: Height
}

/// What a client may be told about its drop.
package enum DropStatus: Hashable, Sendable {
    /// Too few validators have stored it, or a block that they had voted on before is still undecided.
    case open
    /// No block above this node's head includes the transactions, unless a client sends them again.
    case final
    case failed(String)
}

// Drops spread and are stored like overrides. A validator that has one votes for no new block with that transaction.
extension Node {
    package var drops: [TransactionDrop] { overrides.drops.all }

    /// The entries that drop these transactions, for `Event.dropped`.
    package func numbered(dropping hashes: [Hash32]) -> [TransactionDrop] {
        let id: UInt64 = overrides.dropID(by: address, at: time.unixMilliseconds)
        return hashes.map { TransactionDrop(id: id, transaction: $0) }
    }

    /// Call this right after `Event.dropped`.
    package func ticket(for entries: [TransactionDrop]) -> DropTicket {
        DropTicket(entries: entries, serial: overrides.serial, eraID: eras.identity.genesis, height: expectedHeight)
    }

    /// A drop is final once every quorum has a validator that has stored it before voting on any block above the head.
    ///
    /// - Precondition: This node has stored the drop.
    package func status(of ticket: DropTicket) -> DropStatus {
        guard eras.identity.genesis == ticket.eraID else { return .failed("the chain was rolled back during the call") }
        var refusing: Set<Address> = Set(peers(confirming: ticket.serial, expectingAtMost: tail.height))
        if ticket.height <= tail.height { refusing.insert(address) }
        guard !VotingSet(council(at: tail.height + 1)).hasQuorum(without: refusing) else {
            return isFrozen || runState.isHalted ? .failed("the chain has halted") : .open
        }
        let isOutdated: Bool = ticket.entries.contains { entry in
            overrides.drops[entry.transaction].map { $0.id > entry.id && $0.isLifted } ?? true
        }
        return isOutdated ? .failed("another node has a later request for the same transaction") : .final
    }

    /// Takes drops from a client or from the disk, and asks all peers to confirm.
    mutating func dropped(_ entries: [TransactionDrop]) {
        // Peers get transactions and cheat codes in the order in which clients have sent them.
        flushGossip()
        guard !entries.isEmpty else { return }
        take(drops: entries)
        overrides.mark(entries.map(\.id))
        requestConfirmations()
    }

    /// Returns whether any is new.
    @discardableResult
    mutating func take(drops entries: [TransactionDrop]) -> Bool {
        let added: [TransactionDrop] = overrides.add(drops: entries)
        guard !added.isEmpty else { return false }
        emit(.keepDrops(added))
        let hashes: [Hash32] = added.map(\.transaction).filter(overrides.drops.isDropped)
        for hash in hashes { _ = mempool.drop(hash) }
        if !hashes.isEmpty { forgetReplay(of: hashes) }
        return true
    }

    /// Ends the drops of transactions that a client has sent again, or that a block has included.
    mutating func liftDrops(of transactions: some Sequence<Transaction>) {
        guard !overrides.drops.isEmpty else { return }
        if take(drops: transactions.compactMap { overrides.drops[$0.hash]?.lifted }) { requestConfirmations() }
    }

    /// The hashes of those that are dropped.
    package func dropped(among transactions: some Sequence<Transaction>) -> [Hash32] {
        overrides.drops.isEmpty ? [] : transactions.map(\.hash).filter(overrides.drops.isDropped)
    }

    /// A block that a quorum has prepared may be sealed already, so it is never refused.
    func objection(toDropsIn candidate: QBFT.Candidate) -> String? {
        guard !candidate.isReproposal else { return nil }
        return dropped(among: candidate.block.transactions).first.map { "a cheat code has dropped transaction \($0)" }
    }
}
