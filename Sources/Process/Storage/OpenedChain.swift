public import Chain
internal import EVM
internal import Primitives
internal import Trie
internal import Validation

/// A chain's file, found to be whole and ours.
struct OpenedChain {
    let lock: File
    let database: Database
    let tables: Tables
    let head: ChainHead
    let stateHeight: Height
    let stateRoot: Hash32
    /// See `StateStore`.
    let lead: Height
    let interruptedFlush: Height?
    let hasVoteLog: Bool
    let hasFollowed: Bool
    let history: HistoryWindow
    let isHistoryHeld: Bool
    let conversion: StoreConversion?
}

extension ChainStore {
    /// Opens the chain of `genesis` at `path`, or makes it if there is no file. A store of an earlier version is
    /// converted (`conversion`), one of a later version is refused and left as it is.
    ///
    /// - Parameter patience: Waits, once the chain is open, where the disk refuses for now; without it that is an error.
    /// - Parameter progress: Receives lines about a conversion while it runs.
    /// - Throws: A `StorageError` that names the file, what was expected and found, and what to do.
    public static func open(
        path: String, genesis: Genesis, patience: DiskPatience<StorageError>? = nil,
        progress: @escaping (String) -> Void = { _ in }
    ) throws(StorageError) -> ChainStore {
        let identity = genesis.identity
        let lock = try lock(path)
        let database = try Database(path: path, mode: .owner)
        if try isEmpty(database) {
            try create(database, identity, GenesisState(genesis), BlockCompression(genesis), at: genesis.height) {
                (tables) throws(StorageError) in
                try tables.blocks.insert(genesis.block(), certificate: nil, receipts: [], senders: [])
            }
        }
        try checkIdentity(of: database, identity)
        try database.execute(Schema.ownerPragmas(for: database.path))
        let conversion = try Migration.run(
            on: database,
            Migration.Context(compression: { BlockCompression(genesis) }, report: Migration.Context.throttled(progress))
        )
        let tables = Tables(database)
        let (head, stateHeight, stateRoot) = try readEnds(tables)
        if genesis.rules.hardfork < .cancun {
            try StaleSlots(in: database, tables, height: stateHeight, root: stateRoot).delete(report: progress)
        }
        let opened = OpenedChain(
            lock: lock, database: database, tables: tables, head: head, stateHeight: stateHeight, stateRoot: stateRoot,
            lead: try tables.trieHistory.lead(at: stateHeight), interruptedFlush: try tables.meta.height(.flushHeight),
            hasVoteLog: try tables.meta.text(.voteLog) != nil,
            hasFollowed: try tables.reports.followedHeight() != nil,
            history: try HistoryWindow(
                oldest: tables.meta.height(.historyStart) ?? 0, snapshot: tables.meta.snapshotHold(),
                twinsEra: tables.meta.height(.twinsHold).flatMap { $0 > 0 ? $0 - 1 : nil }),
            isHistoryHeld: try tables.meta.height(.historyHeld) == 1, conversion: conversion)
        if let patience { database.patience = patience }
        return ChainStore(opened: opened)
    }

    /// - Throws: `.inUse` where another process has it.
    static func lock(_ path: String) throws(StorageError) -> File {
        do throws(FileError) {
            let lock = try File(path + ".lock", .any)
            guard try lock.lock() else { throw FileError(operation: "flock", path: path, errno: 0) }
            return lock
        } catch {
            throw error.errno == 0 ? .inUse(path: path) : .file(error)
        }
    }

    // MARK: Making

    /// Whether the file holds nothing yet: new, or its making was interrupted.
    static func isEmpty(_ database: Database) throws(StorageError) -> Bool {
        let tables = try database.text("SELECT count(*) FROM sqlite_schema")
        let application = try database.text("PRAGMA application_id")
        return tables == "0" && application == "0"
    }

    /// Makes tables, block 0 and its state, in one transaction.
    ///
    /// - Parameter height: The last one that block 0 covers.
    static func create(
        _ database: Database, _ identity: ChainIdentity, _ state: GenesisState, _ compression: BlockCompression,
        at height: Height = 0,
        writeBlock: (Tables) throws(StorageError) -> Void
    ) throws(StorageError) {
        try database.execute(Schema.ownerPragmas(for: database.path))
        try database.transaction { () throws(StorageError) in
            try database.execute(Schema.tables)
            try database.execute("PRAGMA application_id = \(Schema.applicationID)")
            let tables = Tables(database)
            try tables.meta.set(.schemaVersion, UInt64(Schema.version))
            try tables.meta.set(.chainID, identity.chainID)
            try tables.meta.set(.genesisHash, identity.genesis.hex)
            try tables.meta.set(.blockDictionary, compression.dictionary)
            try tables.meta.set(.stateHeight, height)
            try tables.meta.set(.stateRoot, state.settlement.stateRoot.hex)
            try tables.trieHistory.writeCheckpoint(at: height, root: state.settlement.stateRoot)
            try writeBlock(tables)
            try write(state, to: tables)
        }
    }

    private static func write(_ state: GenesisState, to tables: Tables) throws(StorageError) {
        for change in state.changes.accounts { try tables.state.write(change.after, at: change.address) }
        for change in state.changes.storage {
            try tables.state.write(change.after, at: change.address, change.slot)
        }
        for new in state.changes.code { try tables.state.write(new.code, of: new.hash) }
        let tries: TrieWrites = TrieWrites(
            [(nil, state.settlement.accountTrie.nodes)]
                + state.settlement.storageTries.map { ($0.owner, $0.update.nodes) })
        try tries.write(0..<tries.count, over: tables.state) { columns, _, new throws(StorageError) in
            try tables.state.write(new, at: columns)
        }
    }

    // MARK: Checking

    static func checkIdentity(of database: Database, _ identity: ChainIdentity) throws(StorageError) {
        let path = database.path
        guard try database.text("PRAGMA application_id") == "\(Schema.applicationID)" else {
            throw .notAChain(path: path, reason: "it is another program's SQLite database")
        }
        let meta = MetaTable(database)
        _ = try meta.version()
        let chainID = try meta.text(.chainID) ?? "none"
        guard chainID == "\(identity.chainID)" else {
            throw .otherChain(path: path, expected: "chain id \(identity.chainID)", found: chainID)
        }
        let hash = try meta.text(.genesisHash) ?? "none"
        guard hash == identity.genesis.hex else {
            throw .otherChain(path: path, expected: "genesis block \(identity.genesis.hex)", found: hash)
        }
    }

    /// The last block, and the block whose state is stored: both whole, and that state's root in its place.
    private static func readEnds(
        _ tables: Tables
    ) throws(StorageError) -> (head: ChainHead, stateHeight: Height, stateRoot: Hash32) {
        let (stateHeight, stateRoot) = try tables.meta.state()
        let headHeight = try tables.blocks.headHeight() ?? 0
        let view = StoreView(
            tables: tables, recent: [], flushedHeight: stateHeight, historyHeight: try tables.meta.height(.flushHeight),
            headHeight: headHeight)
        guard let head = try view.head(at: headHeight), stateHeight <= head.height else {
            throw .corrupted(
                path: tables.path, what: "meta.state_height", expected: "at most the height of the last block",
                found: "\(stateHeight)")
        }
        guard (stateHeight...head.height).contains(view.historyHeight) else {
            throw .corrupted(
                path: tables.path, what: "meta.flush_height",
                expected: "a height from \(stateHeight) to \(head.height)",
                found: "\(view.historyHeight)")
        }
        if headHeight > 0, let parent = try view.hash(at: headHeight - 1), parent != head.header.parentHash {
            throw .corrupted(
                path: tables.path, what: "block \(headHeight - 1)", expected: head.header.parentHash.hex,
                found: parent.hex)
        }
        if stateRoot != MerkleTrie.emptyRoot { _ = try StoredTries(latestIn: view).node(stateRoot, at: .root, in: nil) }
        return (head, stateHeight, stateRoot)
    }
}
