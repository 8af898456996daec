public import Primitives

/// Keeps one trie as rows by path. A row is a node, or a `TrieBucket` that replaces all nodes from its path down.
public protocol TrieRowStore<Failure> {
    associatedtype Failure: Error & Sendable

    func row(at path: TriePath) throws(Failure) -> Bytes?
    /// - Parameter old: The row that is there now, which differs from `new`. Nil is no row.
    func replace(_ old: Bytes?, by new: Bytes?, at path: TriePath) throws(Failure)
    /// The error for a row that begins like a bucket and is none.
    func malformedBucket(at path: TriePath) -> Failure
}

/// Turns the changed nodes of one trie into changed rows, from the top down and without hashing.
///
/// A subtree becomes a bucket if it fits and all its values are at hand, and a bucket that outgrows its size is split.
/// So the rows depend on the trie's past. Any mixture is valid, including one without buckets.
///
/// After each step, all unchanged nodes can be read. Starting over after any step leads to the same rows.
public struct TrieRowChanges {
    /// Each node comes before those below it.
    private let changes: [(path: TriePath, rlp: Bytes?)]

    /// - Parameter nodes: As in `TrieUpdate`, in any order, and possibly with nodes that are the same as before.
    public init(_ nodes: [(path: TriePath, rlp: Bytes?)]) {
        changes = nodes.sorted { $0.path.precedesInPreorder($1.path) }
    }

    /// The number of changed nodes.
    public var count: Int { changes.count }

    /// Writes the changes from `range.lowerBound` on, which is 0 or an earlier result.
    ///
    /// - Returns: Where to continue. It is above `range.upperBound` if that lies within a bucket.
    public func write<Store: TrieRowStore>(_ range: Range<Int>, to store: Store) throws(Store.Failure) -> Int {
        var index: Int = range.lowerBound
        while index < range.upperBound { index = try step(index, store) }
        return index
    }

    private func step<Store: TrieRowStore>(_ index: Int, _ store: Store) throws(Store.Failure) -> Int {
        let path: TriePath = changes[index].path
        let row: Bytes? = try store.row(at: path)
        guard let rlp = changes[index].rlp else {
            if row != nil { try store.replace(row, by: nil, at: path) }
            return index + 1
        }
        let old: TrieBucket? = try store.bucket(in: row, at: path)
        let node: NodeBytes = NodeBytes(stored: rlp, hash: .zero)
        var encoder: TrieBucket.Encoder = .init(at: path)
        var next: Int = index + 1
        guard collect(node, at: path, next: &next, old: old, into: &encoder) else {
            if row != rlp { try store.replace(row, by: rlp, at: path) }
            try moveDown(old, below: node, at: path, store)
            return index + 1
        }
        if row != encoder.bytes { try store.replace(row, by: encoder.bytes, at: path) }
        next = index + 1
        while next < count, changes[next].path.hasPrefix(path) {
            if old == nil { try store.set(nil, at: changes[next].path) }
            next += 1
        }
        return next
    }

    /// Gives the stored children of a node that has become a row their part of the bucket that had their values.
    private func moveDown<Store: TrieRowStore>(
        _ old: TrieBucket?, below node: NodeBytes, at path: TriePath, _ store: Store
    ) throws(Store.Failure) {
        switch TrieNode(node) {
        case .branch(let items):
            guard let old else { return }
            for slot in 0..<16 where node.isHash(at: items[slot]) {
                try store.copy(old, to: path.appending(UInt8(slot)))
            }
        case .extension(let rest, let item):
            // The extension may have absorbed the top node of a bucket.
            let child: TriePath = path.appending(rest)
            var old: TrieBucket? = old
            for depth in path.nibbleCount + 1..<child.nibbleCount {
                guard let row = try store.row(at: child.prefix(depth)) else { continue }
                if old == nil { old = try store.bucket(in: row, at: child.prefix(depth)) }
                try store.replace(row, by: nil, at: child.prefix(depth))
            }
            if let old, node.isHash(at: item) { try store.copy(old, to: child) }
        case .leaf, nil:
            return
        }
    }

    /// Appends the values below a new node. Those of unchanged subtrees come from `old`.
    ///
    /// - Parameter next: The first change that comes after the nodes visited so far.
    /// - Returns: False if they do not fit, or some are in other rows.
    private func collect(
        _ node: NodeBytes, at path: TriePath, next: inout Int, old: TrieBucket?, into encoder: inout TrieBucket.Encoder
    ) -> Bool {
        func collectChild(_ item: Range<Int>, at path: TriePath) -> Bool {
            if case .inline(let child) = node.child(at: item) {
                return collect(child, at: path, next: &next, old: old, into: &encoder)
            }
            while next < count, changes[next].path.precedesInPreorder(path) { next += 1 }
            guard next < count, changes[next].path == path, let rlp = changes[next].rlp else {
                return old.map { encoder.append(below: path, from: $0) } ?? false
            }
            return collect(NodeBytes(stored: rlp, hash: .zero), at: path, next: &next, old: old, into: &encoder)
        }
        switch TrieNode(node) {
        case .leaf(let rest, let value):
            return encoder.append(node.bytes[value], at: path.appending(rest))
        case .extension(let rest, let item):
            return collectChild(item, at: path.appending(rest))
        case .branch(let items):
            for slot in 0..<16 where items[slot].count > 1 {
                guard collectChild(items[slot], at: path.appending(UInt8(slot))) else { return false }
            }
            return true
        case nil:
            preconditionFailure("an update has only valid nodes")
        }
    }
}

extension TrieRowStore {
    fileprivate func set(_ new: Bytes?, at path: TriePath) throws(Failure) {
        let old: Bytes? = try row(at: path)
        if old != new { try replace(old, by: new, at: path) }
    }

    fileprivate func bucket(in row: Bytes?, at path: TriePath) throws(Failure) -> TrieBucket? {
        guard let row, TrieBucket.isBucket(row) else { return nil }
        guard let bucket = TrieBucket(row, at: path) else { throw malformedBucket(at: path) }
        return bucket
    }

    /// Makes a bucket of the values that `old` has below `path`, if it has any.
    fileprivate func copy(_ old: TrieBucket, to path: TriePath) throws(Failure) {
        var encoder: TrieBucket.Encoder = .init(at: path)
        if encoder.append(below: path, from: old) { try set(encoder.bytes, at: path) }
    }
}
