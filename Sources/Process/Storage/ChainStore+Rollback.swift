public import Chain
import EVM
public import Primitives

// The chain goes on from a block of its past.
extension ChainStore {
    /// What a chain has left behind.
    public struct DiscardedBlocks: Sendable {
        public var blocks: [Block] = []
        /// If transactions are kept: the sealed blocks from an invalid one on, which this node has not executed.
        public var followed: [Block] = []
        static let followedMax: Int = 1 << 16
        /// If transactions are kept: the accounts that those blocks had changed and that had code.
        public var contracts: Set<Address> = []
        static let changedAccountsMax = 65_536
    }

    /// Goes back to the last block that the chain shares with `eras`, and keeps those decisions.
    ///
    /// Blocks above are kept aside, the latest `EraTable.leftBlocksMax` of them. Proven faults stay. It takes time and room
    /// by what those blocks have changed; a crash leaves the chain as it was or as it shall be.
    public func rollBack(by eras: Eras) throws(StorageError) -> DiscardedBlocks {
        try writeHeld()
        let change = EraChange(from: try self.eras(of: eras.genesis), to: eras)
        let (newHead, left, discarded) = try database.reading { () throws(StorageError) in
            let view = view
            let shared = try change.old.lastShared(with: change.new, head: head.height) {
                (height) throws(StorageError) in try view.hash(at: height)
            }
            let target: Height = max(shared, try view.pin()?.number ?? 0)
            guard let newHead = try view.head(endingAt: target) else { throw view.missing("block \(target)") }
            let left = try readBlocks(above: target)
            var discarded = DiscardedBlocks(blocks: left.map(\.block))
            if eras.latest?.keepsTransactions == true { try addReplayInputs(to: &discarded, above: target) }
            return (newHead, left, discarded)
        }
        try state.prepareRewind(to: newHead.height)
        let (target, flushedHeight) = (newHead.height, flushedHeight)
        let endsSnapshot: Bool = history.snapshot?.isValid(in: eras) == false
        try state.rewind(to: target) { () throws(StorageError) in
            for (block, encoded) in left {
                if let encoded { try tables.eras.keep(encoded, hash: block.hash, at: block.number) }
                guard block.number <= flushedHeight else { continue }
                try tables.logs.delete(
                    try tables.blocks.receipts(at: block.number)?.logAddresses ?? [], at: block.number)
                for (prefix, position) in block.transactions.indexEntries {
                    try tables.state.forgetTransaction(prefix: prefix, height: block.number, position: position)
                }
            }
            try tables.eras.trim()
            try tables.eras.replace(change.old.decisions, by: change.new.decisions)
            try tables.blocks.forget(above: target)
            try tables.councils.forget(above: target)
            if mayFollow { try tables.reports.forgetFollowed(through: .max >> 1) }
            try tables.votes.forget(above: target)
            if history.oldest > 0 { try tables.meta.set(.historyStart, min(history.oldest, target)) }
            if isHistoryHeld { try tables.meta.set(.historyHeld, 0) }
            if endsSnapshot { try tables.meta.set(.snapshotHold, Bytes()) }
        }
        if endsSnapshot { state.recent.window.snapshot = nil }
        knownEras = eras
        if let record = change.next, record.height == target, !mayFollow {
            knownCouncils?.begin(record)
        } else {
            knownCouncils = nil
        }
        went(backTo: newHead)
        return discarded
    }

    /// Adds what is needed to replay the discarded transactions.
    private func addReplayInputs(to discarded: inout DiscardedBlocks, above target: Height) throws(StorageError) {
        let view = view
        while discarded.followed.count < DiscardedBlocks.followedMax,
            let next = try view.followed(at: (discarded.followed.last?.lastHeight ?? head.height) + 1).first
        {
            discarded.followed.append(next.block)
        }
        var changed: [Address] = try tables.history.accountsChanged(
            above: target, through: flushedHeight, countMax: DiscardedBlocks.changedAccountsMax)
        for block in view.recent where block.height > target { changed += block.changes.accounts.map(\.address) }
        for address in Set(changed) where try view.account(address, at: stateHeight)?.hasCode == true {
            discarded.contracts.insert(address)
        }
    }

    /// The decisions that the chain has gone on by.
    public func eras(of genesis: ChainIdentity) throws(StorageError) -> Eras {
        if let knownEras { return knownEras }
        let eras = try view.eras(of: genesis)
        knownEras = eras
        return eras
    }

    /// As `StoreView.councils`.
    public func councils(since genesis: Genesis) throws(StorageError) -> ProvenCouncils {
        if let knownCouncils { return knownCouncils }
        let councils = try view.councils(since: genesis, eras(of: genesis.identity))
        knownCouncils = councils
        return councils
    }

    /// A block that the chain has left behind, as peers are sent it.
    public func leftBlock(_ hash: Hash32) throws(StorageError) -> Bytes? { try tables.eras.leftBlock(hash) }

    private typealias LeftBlock = (block: Block, encoded: Bytes?)

    private func readBlocks(above kept: Height) throws(StorageError) -> [LeftBlock] {
        let view = view
        var found: [LeftBlock] = []
        while case let height = (found.last?.block.lastHeight ?? kept) + 1, height <= head.height {
            guard let block = try view.block(at: height) else { throw view.missing("block \(height)") }
            found.append((block, try view.encodedCertifiedBlock(at: height)))
        }
        return found
    }
}

/// The recovery records that a rollback replaces, and those that replace them.
private struct EraChange {
    private(set) var old, new: Eras
    /// The only new record, if it directly follows the store's latest one.
    private(set) var next: RecoveryRecord?

    /// Leaves out the older records if only one is new. A test suite reverts thousands of times, and each revert
    /// must cost the same.
    init(from known: Eras, to eras: Eras) {
        (old, new) = (known, eras)
        guard let record = eras.latest, record.previous == known.identity.genesis,
            eras.recovery(at: record.height) == known.recovery(at: record.height), let added = eras.decision(at: .max)
        else { return }
        var replaced: [Decision] = []
        while let decision = known.decision(at: replaced.last?.recovery.height ?? .max),
            decision.recovery.height >= record.height
        {
            replaced.append(decision)
        }
        (old, new, next) = (Eras(eras.genesis), Eras(eras.genesis), record)
        // If this chain lacks the block that the new record names, it is rolled back to the record before.
        if let shared = known.decision(at: record.height) {
            old.begin(shared)
            new.begin(shared)
        }
        for decision in replaced.reversed() { old.begin(decision) }
        new.begin(added)
    }
}

extension StoreView {
    /// The decisions that the chain of `genesis` has gone on by.
    public func eras(of genesis: ChainIdentity) throws(StorageError) -> Eras {
        var eras = Eras(genesis)
        for decision in try tables.eras.decisions() { eras.begin(decision) }
        return eras
    }
}
