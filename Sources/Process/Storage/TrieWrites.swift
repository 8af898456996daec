internal import Primitives
internal import Trie

/// Changed nodes of any number of tries, numbered in about the order of their rows.
struct TrieWrites {
    /// Writes a row that differs from the one in the file. Nil is no row.
    typealias Replace = (_ columns: TrieColumns, _ old: Bytes?, _ new: Bytes?) throws(StorageError) -> Void

    private var tries: [(owner: Hash32?, changes: TrieRowChanges, numbers: Range<Int>)] = []

    init(_ nodes: [TrieKey: Bytes?]) {
        var byOwner: [Hash32?: [(path: TriePath, rlp: Bytes?)]] = [:]
        for (key, node) in nodes { byOwner[key.owner, default: []].append((key.path, node)) }
        self.init(byOwner.map { ($0.key, $0.value) })
    }

    init(_ nodes: [(owner: Hash32?, nodes: [(path: TriePath, rlp: Bytes?)])]) {
        for (owner, changed) in nodes.sorted(by: { $0.owner ?? .zero < $1.owner ?? .zero }) {
            tries.append((owner, TrieRowChanges(changed), count..<count + changed.count))
        }
    }

    var count: Int { tries.last?.numbers.upperBound ?? 0 }

    /// See `TrieRowChanges.write`.
    @discardableResult
    func write(_ range: Range<Int>, over state: StateTables, by replace: @escaping Replace) throws(StorageError) -> Int
    {
        var next: Int = range.lowerBound
        let first: Int = tries.partitionIndex(notBelow: { $0.numbers.upperBound <= next })
        for (owner, changes, numbers) in tries[first...] {
            guard next < range.upperBound else { break }
            let part: Range<Int> = next - numbers.lowerBound..<min(range.upperBound - numbers.lowerBound, changes.count)
            next = try numbers.lowerBound + changes.write(part, to: Rows(owner: owner, state: state, write: replace))
        }
        return next
    }

    private struct Rows: TrieRowStore {
        let owner: Hash32?
        let state: StateTables
        let write: Replace

        func row(at path: TriePath) throws(StorageError) -> Bytes? { try state.node(TrieKey(owner, path)) }

        func replace(_ old: Bytes?, by new: Bytes?, at path: TriePath) throws(StorageError) {
            try write(TrieKey(owner, path).columns, old, new)
        }

        func malformedBucket(at path: TriePath) -> StorageError {
            .corrupted(
                path: state.path, what: "row \(path) in the trie of \(owner?.short ?? "accounts")",
                expected: "a bucket", found: "other bytes")
        }
    }
}
