package import Chain
package import ChainAccess
import ChildChainContracts
package import Primitives

/// The messages that a child chain has received from its parent, by their number and the hash of all of them.
struct Inbox {
    let count: UInt64
    let hash: Hash32

    init(count: UInt256, hash: UInt256) { (self.count, self.hash) = (count.truncatedToUInt64, hash.hash) }

    init(of child: some ChainView, from parent: UInt64, at height: Height) async throws(ChainError) {
        let lane = Lane(to: parent)
        let words = try await child.storage(
            of: SystemAddress.mailbox, [lane.receivedSlot, lane.receivedHashSlot], at: .height(height))
        self.init(count: words[0], hash: words[1])
    }
}

/// A binary search for the end of a property that the genesis block has, and block `limit` does not.
package func lastHeight(
    below limit: Height, where holds: (Height) async throws(ChainError) -> Bool
) async throws(ChainError) -> Height {
    var (good, bad): (Height, Height) = (0, limit)
    while good + 1 < bad {
        let middle: Height = good + (bad - good) / 2
        if try await holds(middle) { good = middle } else { bad = middle }
    }
    return good
}

// What a rollback of the root means for a descendant.
extension ChainLineage {
    /// The recovery record with which the child discards every block that depends on a discarded message. Nil if it
    /// has no such block.
    ///
    /// It depends only on the chains, so all nodes of the child arrive at the same record.
    package func requiredRollback(_ genesis: LineageGenesis) async throws(ChainError) -> RecoveryRecord? {
        guard let recovery = try await root.latestRecovery() else { return nil }
        // Read first: if the node rolls back during the search, it rejects a record that follows this era.
        let own = try await child.latestRecovery()
        if genesis.isShard { return try await shardRollback(with: recovery, after: own, genesis) }
        let head = try await child.height()
        guard let (suspect, hasFollowed) = try await inbox(before: recovery, at: head, genesis), suspect.count > 0,
            let reference = try await referenceHeight(after: recovery, hasFollowed: hasFollowed),
            try await !hasSent(suspect, by: reference)
        else { return nil }
        let good: Height = try await lastHeight(below: head) { height throws(ChainError) in
            try await hasSent(Inbox(of: child, from: parent.chainID, at: height), by: reference)
        }
        // The council stays as it is, because validators that have left may no longer exist. Kept transactions would
        // include the delivery of the discarded messages.
        return try await recoveryRecord(
            after: own, era: (own?.era ?? 0) + 1, keeping: good, council: child.council(sealing: .pending),
            decidedAt: recovery.decidedAt, rootEra: recovery.era, genesis)
    }

    /// A record that ends the era of `own`, and keeps no transactions.
    func recoveryRecord(
        after own: RecoveryRecord?, era: UInt64, keeping height: Height, council: Council, decidedAt: UInt64,
        rootEra: UInt64?, _ genesis: LineageGenesis
    ) async throws(ChainError) -> RecoveryRecord {
        guard let block = try await child.summary(of: .height(height)) else {
            throw .failed("cannot roll back to block \(height)", reason: "this node does not have it yet")
        }
        return RecoveryRecord(
            era: era, height: height, block: block.hash, council: council, decidedAt: decidedAt,
            keepsTransactions: false, previous: genesis.childIdentity(in: own), rootEra: rootEra)
    }

    /// The root's era that the child's mailbox knows.
    func knownRootEra(_ genesis: LineageGenesis) async throws(ChainError) -> UInt64 {
        let stored = try await child.storage(of: SystemAddress.mailbox, [RootRecoverySlots.era], at: .latest)
        return max(genesis.tree?.root?.era ?? 0, stored[0].truncatedToUInt64)
    }

    /// The messages that were proven with headers from before `recovery`. Later ones cannot have been discarded, and a
    /// lagging node of the parent may not know them yet.
    ///
    /// - Returns: Also whether the mailbox has followed `recovery`. Nil if the child knows no earlier era.
    private func inbox(
        before recovery: RecoveryRecord, at head: Height, _ genesis: LineageGenesis
    ) async throws(ChainError) -> (Inbox, hasFollowed: Bool)? {
        guard recovery.identity(of: genesis.rootIdentity).genesis != genesis.terms.identity else { return nil }
        let slots = [RootRecoverySlots.era, RootRecoverySlots.received, RootRecoverySlots.receivedHash]
        let stored = try await child.storage(of: SystemAddress.mailbox, slots, at: .height(head))
        let known = max(genesis.tree?.root?.era ?? 0, stored[0].truncatedToUInt64)
        if known < recovery.era { return (try await Inbox(of: child, from: parent.chainID, at: head), false) }
        // A node of the root that has not seen the latest rollback says nothing about it.
        return known == recovery.era ? (Inbox(count: stored[1], hash: stored[2]), true) : nil
    }

    /// A block of the parent that has all messages that survived `recovery`. Nil while the parent's node is syncing.
    private func referenceHeight(after recovery: RecoveryRecord, hasFollowed: Bool) async throws(ChainError) -> Height?
    {
        // The parent may send the same messages again, which some nodes would see and others not.
        if !hasFollowed {
            if ancestors.count == 1 { return recovery.height }
            if let own = try await parent.latestRecovery(), own.rootEra == recovery.era { return own.height }
        }
        let needed = ancestors.count == 1 ? recovery.height : try await finalHeights()[ancestors.count - 1]
        let head = try await parent.height()
        return head >= needed ? head : nil
    }

    func hasSent(_ inbox: Inbox, by height: Height) async throws(ChainError) -> Bool {
        let slot = Lane(to: child.chainID).slot(ofLetter: inbox.count)
        return try await parent.storage(of: SystemAddress.mailbox, [slot], at: .height(height))[0].hash == inbox.hash
    }
}
