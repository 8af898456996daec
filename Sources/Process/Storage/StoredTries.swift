internal import Chain
internal import Crypto
internal import Primitives
internal import Trie

/// The tries as the file has them, at one of their checkpoints.
struct StoredTries: TrieNodeSource {
    /// The nodes of the bucket that was read last, which a descent asks for next. They are found by their hashes, so
    /// they are valid for any state.
    final class LastBucket {
        fileprivate var path: TriePath = .root
        fileprivate var nodes: [(hash: Hash32, rlp: Bytes)] = []

        fileprivate func node(_ hash: Hash32, at wanted: TriePath) -> Bytes? {
            guard wanted.prefix(path.nibbleCount) == path else { return nil }
            return nodes.last { $0.hash == hash }?.rlp
        }
    }

    /// Probing so many segments of the history costs about as much as hashing a bucket.
    private static let segmentsPerBucket: Int = 8

    private let tables: Tables
    /// The moment of the checkpoint; nil for the latest one, of which nothing has changed.
    private let past: Height?
    private let lastBucket: LastBucket

    /// The tries at the flushed height.
    init(latestIn view: StoreView, lastBucket: LastBucket = LastBucket()) throws(StorageError) {
        tables = view.tables
        self.lastBucket = lastBucket
        let height: Height = view.flushedHeight
        past = try height < view.historyHeight ? height + tables.trieHistory.lead(at: height) : nil
    }

    init(at checkpoint: TrieHistoryTables.Checkpoint, in view: StoreView) {
        tables = view.tables
        lastBucket = LastBucket()
        past = checkpoint.height < view.historyHeight ? checkpoint.moment : nil
    }

    /// It is the row at `path`, or in a bucket at that path or above. Only the hash tells, because a row that has no
    /// earlier version may still be younger than the checkpoint.
    func node(_ hash: Hash32, at path: TriePath, in owner: Hash32?) throws(StorageError) -> Bytes {
        if let node = lastBucket.node(hash, at: path) { return node }
        for depth in (0...path.nibbleCount).reversed() {
            let key: TrieKey = TrieKey(owner, path.prefix(depth))
            let columns: TrieColumns = key.columns
            let latest: Bytes? = try tables.state.node(at: columns)
            if let latest, try isCheaperThanHistory(latest), let node = find(hash, at: path, in: latest, at: key.path) {
                return node
            }
            guard let past, let row = try tables.trieHistory.node(at: columns, past, latest: latest) else { continue }
            if let node = find(hash, at: path, in: row, at: key.path) { return node }
        }
        throw .corrupted(
            path: tables.path, what: "trie node of \(owner?.short ?? "accounts")", expected: hash.hex, found: "none")
    }

    /// Whether to hash a current row first. If it is unchanged, that saves a probe of every later segment.
    private func isCheaperThanHistory(_ row: Bytes) throws(StorageError) -> Bool {
        guard let past, TrieBucket.isBucket(row) else { return true }
        return try tables.trieHistory.hasSegments(after: past, moreThan: Self.segmentsPerBucket)
    }

    private func find(_ hash: Hash32, at path: TriePath, in row: Bytes, at rowPath: TriePath) -> Bytes? {
        guard let bucket = TrieBucket(row, at: rowPath) else { return keccak256(row) == hash ? row : nil }
        lastBucket.path = rowPath
        lastBucket.nodes = bucket.nodes()
        return lastBucket.node(hash, at: path)
    }
}
