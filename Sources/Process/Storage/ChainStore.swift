public import Chain
internal import EVM
public import Primitives
internal import Trie
public import Validation

/// The chain of one node in one SQLite file, and the only way onto disk for blocks.
///
/// Blocks are the log: each is on the medium when `append` returns. The state is a cache of executing them: it is
/// kept in memory, and written some blocks at a time. So after a crash the file's state may lag its blocks by at
/// most `pendingBlocksMax`; the owner executes those again (`reapply`) before it appends.
///
/// Owned by one thread. Other threads read through `reader()`.
public final class ChainStore {
    /// The state is written at the latest after this many blocks: so many are executed again after a crash.
    public static let pendingBlocksMax = 64
    /// A flush begins at the latest when so many bytes of changes wait in memory, and ends before as many have gathered again.
    /// A flush of a large state touches most
    /// pages of its tables whatever its size, so a larger one costs less per change.
    public static let pendingBytesMax = 64 << 20
    /// The same for transactions, which limits the time of re-execution after a crash.
    public static let pendingTransactionsMax: Int = 32_768
    /// Trie nodes kept in memory because they were read or written lately, in bytes.
    public static let cachedTrieBytesMax = 16 << 20
    /// Accounts kept in memory because they were read or written lately.
    public static let cachedAccountsMax = 16_384
    /// Words of storage kept in memory because they were read or written lately.
    public static let cachedSlotsMax = 16_384
    /// Code kept in memory because it was read lately, in bytes.
    public static let cachedCodeBytesMax: Int = 2 << 20

    /// The largest fault proof: a block with the trie nodes it reads.
    public static let faultProofBytesMax = 32 << 20

    public let path: String
    /// The last block.
    public private(set) var head: ChainHead
    /// The last block that is on the medium: `head`, unless some are held.
    public var writtenHeight: Height { held.first.map { $0.number - 1 } ?? head.height }
    /// The block whose state is at hand: `head`, except between opening after a crash and the last `reapply`.
    public var stateHeight: Height { state.height }
    /// The block whose state is in the file. Everything up to it survives without being executed again.
    public var flushedHeight: Height { state.flushedHeight }
    /// Whether a vote log was ever made beside this chain: if it is gone now, votes may be forgotten.
    public private(set) var hasVoteLog: Bool
    /// What was changed when it was opened; nil where it was of this version already.
    public let conversion: StoreConversion?

    private let lock: File
    let database: Database
    let tables: Tables
    let state: StateStore
    /// At most `pendingBlocksMax`, since they are written with the state.
    private var held: [SealedBlock] = []
    /// Whether certified blocks above the head may be stored.
    private(set) var mayFollow: Bool
    /// The decisions that stand in the file, once somebody has asked for them.
    var knownEras: Eras?
    /// The result of `councils(since:)`, until a block changes it.
    var knownCouncils: ProvenCouncils?
    /// See `holdHistory`.
    var isHistoryHeld: Bool
    /// False once the replay queue is known to have no open entry.
    var mayReplay: Bool = true

    /// Opens what `ChainStore.open` has checked.
    init(opened: OpenedChain) {
        path = opened.database.path
        lock = opened.lock
        database = opened.database
        tables = opened.tables
        head = opened.head
        state = StateStore(
            database, tables, height: opened.stateHeight, root: opened.stateRoot, lead: opened.lead,
            interruptedFlush: opened.interruptedFlush)
        hasVoteLog = opened.hasVoteLog
        conversion = opened.conversion
        mayFollow = opened.hasFollowed
        isHistoryHeld = opened.isHistoryHeld
        state.recent.window = opened.history
    }

    // MARK: Reading

    /// The state at `stateHeight`, for validating the block after it. Good until the next `append` or `reapply`.
    public var ledger: StoredLedger { state.ledger }

    /// The chain as the owner sees it, at this moment. Good until the store changes.
    public var view: StoreView { state.view(upTo: writtenHeight) }

    /// A reader for another thread, with its own connection to the file.
    public func reader() throws(StorageError) -> StoreReader {
        try StoreReader(path: path, recent: state.recent)
    }

    // MARK: Appending

    /// Puts the next block on the medium, with its certificate and receipts, and takes over its state.
    ///
    /// Either all of it happens or, after an error, nothing, and it may be tried again: so it is with everything that
    /// writes here. If the flush of the state lags, a part of it comes first: call `flushIfDue` when nobody waits.
    public func append(_ block: SealedBlock) throws(StorageError) {
        try prepare(for: block)
        let oldest = try oldestState(after: block.block)
        try write(held + [block])
        adopt(block, keepingStateFrom: oldest)
    }

    /// Takes over the next block, and leaves writing it to the next `append`, `writeHeld` or `flush`: a node that catches up
    /// then waits for the medium once for many. Until then no reader sees it, and a crash loses it.
    public func hold(_ block: SealedBlock) throws(StorageError) {
        try prepare(for: block)
        let oldest = try oldestState(after: block.block)
        state.recent.hide(above: writtenHeight)
        held.append(block)
        adopt(block, keepingStateFrom: oldest)
    }

    /// Puts the blocks that are held on the medium.
    public func writeHeld() throws(StorageError) {
        if !held.isEmpty { try write(held) }
    }

    private func prepare(for block: SealedBlock) throws(StorageError) {
        guard stateHeight == head.height else {
            throw .behind(stateHeight: stateHeight, headHeight: head.height)
        }
        let header = block.block.header
        guard header.number == head.height + 1, header.parentHash == head.hash else {
            throw .outOfOrder(
                expectedHeight: head.height + 1, expectedParent: head.hash, foundHeight: header.number,
                foundParent: header.parentHash)
        }
        try keepPace()
    }

    private func write(_ blocks: [SealedBlock]) throws(StorageError) {
        mayReplay = try database.transaction { () throws(StorageError) in
            for block in blocks {
                try tables.blocks.insert(
                    block.block, certificate: block.certificate, receipts: block.validated.receipts,
                    senders: block.validated.senders)
                if let council = block.block.extension.nextCouncil {
                    try tables.councils.insert(council, after: block.block.number)
                }
                if mayFollow { try tables.reports.forgetFollowed(through: block.block.number) }
            }
            return try settleReplay(by: blocks)
        }
        if mayFollow || blocks.contains(where: { $0.block.extension.nextCouncil != nil }) { knownCouncils = nil }
        held = []
        state.recent.hide(above: .max)
    }

    private func adopt(_ block: SealedBlock, keepingStateFrom oldest: Height) {
        head = ChainHead(block.block, certificate: block.certificate)
        state.adopt(RecentBlock(block.validated))
        state.recent.window.oldest = oldest
    }

    /// Takes over the state of a block that is stored already but whose state was lost in a crash.
    ///
    /// - Parameter block: The stored block `stateHeight` + 1, executed again on `ledger`.
    public func reapply(_ block: ValidatedBlock) throws(StorageError) {
        let height = stateHeight + 1
        guard let expected = try tables.blocks.hash(at: height) else {
            throw .unknownHeight(height, head: head.height)
        }
        guard block.number == height, block.hash == expected else {
            throw .otherBlock(height: height, expected: expected, found: block.hash)
        }
        try keepPace()
        state.recent.window.oldest = try oldestState(after: block.block)
        state.adopt(RecentBlock(block))
    }

    // MARK: Going back

    /// This block is the last one again.
    func went(backTo block: ChainHead) {
        (head, mayFollow, isHistoryHeld) = (block, false, false)
        state.recent.window.oldest = min(history.oldest, block.height)
    }

    /// Writes what waits, and ends. Without it nothing is lost: the last blocks are executed again.
    public func close() throws(StorageError) {
        try flush()
    }

    /// Lets this process open the file again while the store is still referenced. Nothing may be written afterwards.
    package func unlock() { lock.unlock() }

    // MARK: Votes and reports

    /// Remembers that a vote log exists beside this chain. To be called after it was made, before the first vote.
    public func rememberVoteLog() throws(StorageError) {
        guard !hasVoteLog else { return }
        try database.transaction { () throws(StorageError) in try tables.meta.set(.voteLog, "made") }
        hasVoteLog = true
    }

    /// Keeps a fault that was proven to this node. The node limits their number with `dropFault`.
    ///
    /// - Parameter proof: Its encoding, whose keccak is the record's id.
    /// - Returns: Whether it was new.
    public func store(
        _ fault: StoredFault, proof: Bytes, history: CouncilHistory = .empty, authority: RecoveryAuthority = .empty,
        isInjected: Bool = false
    ) throws(StorageError) -> Bool {
        guard proof.count <= Self.faultProofBytesMax else {
            throw .tooMany("bytes in a fault proof", countMax: Self.faultProofBytesMax)
        }
        return try database.transaction { () throws(StorageError) in
            if try tables.meta.height(.pinnedFaults) == nil {
                try tables.meta.set(.pinnedFaults, UInt64(tables.reports.faultCounts().total))
            }
            if !history.steps.isEmpty { try tables.meta.set(history, .history, ofFault: fault.id) }
            if authority != .empty { try tables.meta.set(authority, .authority, ofFault: fault.id) }
            if isInjected { try tables.meta.set(true, .injection, ofFault: fault.id) }
            return try tables.reports.insert(fault, proof: proof)
        }
    }

    /// Adds authorities to faults that an earlier release has stored without one.
    public func store(_ authorities: [(fault: Hash32, authority: RecoveryAuthority)]) throws(StorageError) {
        guard !authorities.isEmpty else { return }
        try database.transaction { () throws(StorageError) in
            for (id, authority) in authorities { try tables.meta.set(authority, .authority, ofFault: id) }
        }
    }

    /// Deletes a fault other than the newest. The others keep their positions.
    public func dropFault(_ id: Hash32) throws(StorageError) {
        try database.transaction { () throws(StorageError) in
            try tables.meta.removeAttachments(ofFault: id)
            try tables.reports.drop(id)
        }
    }

    /// Replaces the encoded record of a height with a fault. Nil deletes it, and a rollback does not.
    public func setRecord(_ record: Bytes?, ofHeight height: Height, inEra era: UInt64) throws(StorageError) {
        try database.transaction { () throws(StorageError) in
            try tables.meta.setRecord(record, ofHeight: height, inEra: era)
        }
    }

    public func heightRecords() throws(StorageError) -> [Bytes] { try tables.meta.heightRecords() }

    /// Keeps what is known of the state that an invalid block has signed. A rollback leaves it, like the block's proofs.
    public func setForgery(_ forgery: Bytes, ofBlock hash: Hash32) throws(StorageError) {
        try database.transaction { () throws(StorageError) in try tables.meta.setForgery(forgery, ofBlock: hash) }
    }

    /// Keeps signed votes, within the bounds of `VoteTable`. Their signatures are checked already.
    public func archive(_ votes: [SignedVote]) throws(StorageError) {
        try database.transaction { () throws(StorageError) in try tables.votes.insert(votes) }
    }

    /// Keeps certified blocks above a head that a fault has frozen, without taking them for valid.
    public func follow(_ blocks: [CertifiedBlock]) throws(StorageError) {
        for block in blocks where block.block.number <= head.height {
            throw .outOfOrder(
                expectedHeight: head.height + 1, expectedParent: head.hash, foundHeight: block.block.number,
                foundParent: block.block.header.parentHash)
        }
        try database.transaction { () throws(StorageError) in
            for block in blocks { try tables.reports.insertFollowed(block) }
        }
        (mayFollow, knownCouncils) = (true, nil)
    }
}
