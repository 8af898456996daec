public import Chain
public import EVM
public import Primitives
internal import Trie
public import Validation

/// A block of another network, as the tables hold it.
public struct ForeignBlock: Sendable {
    public let hash: Hash32
    /// The encoding whose keccak256 is `hash`: some networks leave the seals out of it.
    public let header: Bytes
    /// The RLP list of its transactions.
    public let transactions: Bytes
    /// RLP of [ommers, withdrawals], the latter only from Shanghai on.
    public let rest: Bytes
    /// The header's extra data, where `header` has another.
    public let seals: Bytes?

    public init(hash: Hash32, header: Bytes, transactions: Bytes, rest: Bytes, seals: Bytes?) {
        (self.hash, self.header, self.transactions) = (hash, header, transactions)
        (self.rest, self.seals) = (rest, seals)
    }
}

/// The chain of another network in the tables that rangers have for their own.
///
/// Its blocks can be had again from where they came, so they are written together with the state that they lead to: what
/// a crash takes is fetched anew. Owned by one thread; others read through `reader()`.
public final class ForeignStore {
    /// SQLite's own page cache: enough for the upper pages of those indexes, and many of the lower ones.
    private static let cacheKiB = 64 << 10

    public let path: String
    private let lock: File
    private let state: StateStore
    private var waiting: [Row] = []

    /// A block that the file does not have yet.
    private struct Row {
        let block: ForeignBlock
        let facts: BlockTables.Facts
        let receipts: [Receipt]
        let senders: [Address]
        /// Only a Firetower block can change the council, or be the first under a recovery record.
        var nextCouncil: Council?
        var decision: Decision?
    }

    /// Opens the chain at `path`, or makes it where there is no file.
    ///
    /// - Parameters:
    ///   - genesis: Its first block, which `accounts` is the state of.
    ///   - start: The height of that state, which is above 0 if the chain continues a state file.
    ///   - progress: Receives lines about the conversion of an earlier version's file.
    /// - Throws: A `StorageError` that names the file, what was expected and found.
    public init(
        path: String, chainID: UInt64, genesis: ForeignBlock, accounts: [GenesisAccount], at start: Height = 0,
        progress: @escaping (String) -> Void = { _ in }
    ) throws(StorageError) {
        self.path = path
        let identity = ChainIdentity(chainID: chainID, genesis: genesis.hash)
        lock = try ChainStore.lock(path)
        let database = try Database(path: path, mode: .owner)
        let compression = BlockCompression(dictionary: genesis.header)
        if try ChainStore.isEmpty(database) {
            try ChainStore.create(database, identity, GenesisState(holding: accounts), compression, at: start) {
                (tables) throws(StorageError) in
                try Self.write(
                    Row(
                        block: genesis, facts: .init(height: 0, timestampMilliseconds: 0, gasUsed: 0), receipts: [],
                        senders: []),
                    to: tables)
            }
        }
        try ChainStore.checkIdentity(of: database, identity)
        try database.execute(Schema.ownerPragmas + "PRAGMA cache_size = -\(Self.cacheKiB);")
        _ = try Migration.run(
            on: database, Migration.Context(compression: { compression }, report: Migration.Context.throttled(progress))
        )
        let tables = Tables(database)
        let (height, root) = try tables.meta.state()
        try StaleSlots(in: database, tables, height: height, root: root).delete(report: progress)
        state = StateStore(database, tables, height: height, root: root, lead: try tables.trieHistory.lead(at: height))
    }

    /// The last block, whose state is at hand.
    public var height: Height { state.height }
    /// The last block that readers see, and that a crash leaves.
    public var writtenHeight: Height { state.flushedHeight }
    /// How many accounts there are after block `writtenHeight`. Goes over all of them.
    public func accountCount() throws(StorageError) -> UInt64 {
        let count = state.database.prepare("SELECT count(*) FROM account_rows")
        return try count.first { (row) throws(StorageError) in row.uint64(0) } ?? 0
    }
    /// The state after the last block. Good until the next one.
    public var ledger: HashedLedger<StoredLedger> {
        HashedLedger(state.ledger) { [self] height throws(StorageError) in
            guard let hash = try hash(at: height) else { throw .unknownHeight(height, head: state.height) }
            return hash
        }
    }

    /// The same for a Firetower chain, whose state has the block hashes, including those from before its genesis.
    package var councilLedger: StoredLedger { state.ledger }

    public func reader() throws(StorageError) -> StoreReader {
        try StoreReader(path: path, recent: state.recent)
    }

    /// Whether so much waits that `flush` should write it.
    public var isFlushDue: Bool { state.isFlushDue(after: Self.pendingBlocksMax, bytesMax: Self.pendingBytesMax) }

    /// Blocks that wait at most. More than in `ChainStore`: what a crash takes is fetched again, and the pages of the
    /// indexes over hashes, which a few blocks touch all over the file, are written less often.
    public static let pendingBlocksMax = 8_192
    /// Bytes of state changes that wait at most.
    private static let pendingBytesMax = 16 << 20

    /// Takes the next block and the state after it. Both wait for `flush`.
    ///
    /// - Parameter timestamp: In seconds since 1970.
    public func append(
        _ block: ForeignBlock, _ transactions: [Transaction], timestamp: UInt64, gasUsed: Gas, receipts: [Receipt],
        senders: [Address], changes: StateChanges, settlement: Settlement, nextCouncil: Council? = nil,
        beginning decision: Decision? = nil
    ) throws(StorageError) {
        let facts = BlockTables.Facts(
            height: state.height + 1,
            timestampMilliseconds: timestamp.multipliedReportingOverflow(by: 1000).partialValue, gasUsed: gasUsed)
        waiting.append(
            Row(
                block: block, facts: facts, receipts: receipts, senders: senders, nextCouncil: nextCouncil,
                decision: decision))
        var addresses: BlockAddresses = .init(at: facts.height, transactions, senders: senders, receipts: receipts)
        addresses.add(untraced: changes.accounts)
        state.adopt(RecentBlock(facts.height, transactions, receipts, changes, settlement, addresses.entries))
    }

    /// Writes what waits, and with it what its owner needs to go on from there.
    public func flush(with note: Bytes) throws(StorageError) {
        try state.flush { () throws(StorageError) in
            for row in waiting { try Self.write(row, to: state.tables) }
            try state.tables.meta.set(.note, note.hex)
        }
        waiting = []
    }

    /// What the last `flush` was given; nil before the first.
    public func note() throws(StorageError) -> Bytes? {
        guard let text = try state.tables.meta.text(.note) else { return nil }
        do { return try Bytes(hex: text) } catch {
            throw .corrupted(path: path, what: "meta.note", expected: "bytes in hex", found: text)
        }
    }

    /// Block `height`; nil above the last.
    public func block(at height: Height) throws(StorageError) -> ForeignBlock? {
        guard height > writtenHeight else { return try state.view(upTo: writtenHeight).foreignBlock(at: height) }
        return height <= state.height ? waiting[Int(height - writtenHeight) - 1].block : nil
    }

    /// The hash of block `height`; nil above the last.
    public func hash(at height: Height) throws(StorageError) -> Hash32? {
        guard height > writtenHeight else { return try state.tables.blocks.hash(at: height) }
        return height <= state.height ? waiting[Int(height - writtenHeight) - 1].block.hash : nil
    }

    private static func write(_ row: Row, to tables: Tables) throws(StorageError) {
        let block = row.block
        try tables.blocks.insert(
            .init(hash: block.hash, header: block.header, extension: block.rest, certificate: block.seals),
            body: block.transactions, row.facts, receipts: row.receipts, senders: row.senders)
        if let council = row.nextCouncil { try tables.councils.insert(council, after: row.facts.height) }
        if let decision = row.decision { try tables.eras.begin(decision) }
    }
}

// What only a Firetower chain has. All of it concerns the written blocks.
extension ForeignStore {
    private var view: StoreView { state.view(upTo: writtenHeight) }

    package func eras(of genesis: ChainIdentity) throws(StorageError) -> Eras { try view.eras(of: genesis) }

    package func councils(since genesis: Genesis, _ eras: Eras) throws(StorageError) -> ProvenCouncils {
        try view.councils(since: genesis, eras)
    }

    package func certifiedBlock(at height: Height) throws(StorageError) -> CertifiedBlock {
        guard let block = try view.block(at: height), let certificate = try view.certificate(at: height) else {
            throw view.missing("block \(height)")
        }
        return CertifiedBlock(block: block, certificate: certificate)
    }

    /// Adds those changes that the file lacks.
    package func addCouncilChanges(_ history: CouncilHistory) throws(StorageError) {
        guard !history.steps.isEmpty else { return }
        let known: Set<Height> = Set(try view.councilChanges(countMax: .max).map(\.height))
        try state.database.transaction { () throws(StorageError) in
            for step in history.steps where !known.contains(step.sealed.header.number) {
                guard let council = step.extension.nextCouncil else { continue }
                try state.tables.councils.insert(council, after: step.sealed.header.number)
            }
        }
    }

    /// Deletes the blocks above `target`, their state and their recovery records, in one transaction with the new note.
    ///
    /// - Parameter decision: The record under which the chain continues from `target`, if there is one.
    package func rollBack(to target: Height, beginning decision: Decision?, with note: Bytes) throws(StorageError) {
        precondition(waiting.isEmpty, "blocks are flushed before a rollback")
        let before: StoreView = view
        let tables: Tables = state.tables
        try state.rewind(to: target) { () throws(StorageError) in
            try before.deleteIndexEntries(above: target)
            try tables.blocks.forget(above: target)
            try tables.councils.forget(above: target)
            try tables.eras.forget(from: target)
            if let decision { try tables.eras.begin(decision) }
            try tables.meta.set(.note, note.hex)
        }
    }
}
