internal import Chain
internal import Primitives

/// Facts about the file, by name.
final class MetaTable {
    enum Key: String {
        case schemaVersion = "schema_version"
        case chainID = "chain_id"
        case genesisHash = "genesis_hash"
        /// The height whose state the state tables hold.
        case stateHeight = "state_height"
        /// The root of that state as it was computed: a lax council may have sealed a header that names another.
        case stateRoot = "state_root"
        /// Present while a flush is under way: the `stateHeight` that it leads to.
        case flushHeight = "flush_height"
        /// Present once a vote log has been made beside this chain.
        case voteLog = "vote_log"
        /// What whoever follows another network's chain has to remember.
        case note
        /// See `BlockCompression`.
        case blockDictionary = "block_dictionary"
        /// `HistoryWindow.oldest`. Absent if history was never limited.
        case historyStart = "history_start"
        /// The lowest height whose state can still be computed. It trails `historyStart`.
        case prunedHeight = "pruned_height"
        /// 1 while a fault suspends pruning.
        case historyHeld = "history_held"
        /// `HistoryWindow.snapshot` as RLP. Absent or empty if there is none.
        case snapshotHold = "snapshot_hold"
        /// One more than `HistoryWindow.twinsEra`. Absent or 0 if there is none.
        case twinsHold = "twins_hold"
        /// The number of slots that `StaleSlots` has deleted. Absent until it has run.
        case staleSlots = "stale_slots"
        /// How many faults were stored by releases that never dropped one. Absent if all were.
        case pinnedFaults = "pinned_faults"
    }

    private let read: Statement
    private let write, delete, readRecords: Statement
    let path: String

    init(_ database: Database) {
        path = database.path
        read = database.prepare("SELECT value FROM meta WHERE key = ?1")
        readRecords = database.prepare("SELECT value FROM meta WHERE key GLOB 'fault_height_*'")
        delete = database.prepare("DELETE FROM meta WHERE key = ?1")
        write = database.prepare("INSERT OR REPLACE INTO meta(key, value) VALUES (?1, ?2)")
    }

    func text(_ key: Key) throws(StorageError) -> String? {
        read.bind(1, key.rawValue)
        return try read.first { (row) throws(StorageError) in row.text(0) }
    }

    func height(_ key: Key) throws(StorageError) -> Height? {
        read.bind(1, key.rawValue)
        return try read.first { (row) throws(StorageError) in row.uint64(0) }
    }

    func bytes(_ key: Key) throws(StorageError) -> Bytes? { try read.bind(1, key.rawValue).first { $0.bytes(0) } }

    /// Which version of the tables the file has.
    func version() throws(StorageError) -> Int {
        let found = try text(.schemaVersion) ?? "none"
        guard let version = Int(found), version >= Migration.oldestVersion else {
            throw .unknownVersion(path: path, oldest: Migration.oldestVersion, found: found)
        }
        guard version <= Schema.version else { throw .newerVersion(path: path, newest: Schema.version, found: version) }
        return version
    }

    /// See `StoreView.flushedHeight` and `StoreView.historyHeight`.
    func stateHeights() throws(StorageError) -> (flushed: Height, history: Height) {
        let flushed: Height = try height(.stateHeight) ?? 0
        return (flushed, try height(.flushHeight) ?? flushed)
    }

    /// Which state the state tables hold.
    func state() throws(StorageError) -> (height: Height, root: Hash32) {
        guard let height = try height(.stateHeight) else {
            throw .corrupted(path: path, what: "meta.state_height", expected: "a height", found: "none")
        }
        let root = try text(.stateRoot) ?? "none"
        do { return (height, try Hash32(hex: root)) } catch {
            throw .corrupted(path: path, what: "meta.state_root", expected: "a hash", found: root)
        }
    }

    /// What is stored beside a proof, because it is not part of the proof's bytes.
    enum FaultAttachment: String, CaseIterable {
        case history, authority, injection

        fileprivate func key(_ fault: Hash32) -> String { "fault_\(rawValue)_\(fault.hex)" }
    }

    /// Nil if the fault needs none, or an earlier release has stored the fault.
    func attachment<Value: RLPDecodable>(_ kind: FaultAttachment, ofFault id: Hash32) throws(StorageError) -> Value? {
        read.bind(1, kind.key(id))
        guard let text = try read.first({ (row) throws(StorageError) in row.text(0) }) else { return nil }
        do { return try Value(rlp: Bytes(hex: text)) } catch {
            throw .corrupted(
                path: path, what: "meta.\(kind.key(id))", expected: "a proof's \(kind.rawValue)", found: "\(error)")
        }
    }

    func set(_ value: some RLPEncodable, _ kind: FaultAttachment, ofFault id: Hash32) throws(StorageError) {
        try write.bind(1, kind.key(id)).bind(2, value.rlp.hex).run()
    }

    func removeAttachments(ofFault id: Hash32) throws(StorageError) {
        for kind in FaultAttachment.allCases { try delete.bind(1, kind.key(id)).run() }
    }

    func setRecord(_ record: Bytes?, ofHeight height: Height, inEra era: UInt64) throws(StorageError) {
        let key: String = "fault_height_\(era)_\(height)"
        if let record { try write.bind(1, key).bind(2, record).run() } else { try delete.bind(1, key).run() }
    }

    func heightRecords() throws(StorageError) -> [Bytes] {
        var records: [Bytes] = []
        try readRecords.rows { row in
            records.append(row.bytes(0))
            return true
        }
        return records
    }

    func forgery(ofBlock hash: Hash32) throws(StorageError) -> Bytes? {
        try read.bind(1, "forgery_\(hash.hex)").first { $0.bytes(0) }
    }

    func setForgery(_ forgery: Bytes, ofBlock hash: Hash32) throws(StorageError) {
        try write.bind(1, "forgery_\(hash.hex)").bind(2, forgery).run()
    }

    func remove(_ key: Key) throws(StorageError) { try delete.bind(1, key.rawValue).run() }

    func set(_ key: Key, _ value: String) throws(StorageError) {
        try write.bind(1, key.rawValue).bind(2, value).run()
    }

    func set(_ key: Key, _ value: Bytes) throws(StorageError) {
        try write.bind(1, key.rawValue).bind(2, value).run()
    }

    func set(_ key: Key, _ value: UInt64) throws(StorageError) {
        try write.bind(1, key.rawValue).bind(2, value).run()
    }
}
