import Crypto
public import Primitives

extension MerkleTrie {
    /// The root of a trie that holds exactly `entries`, computed from nothing.
    ///
    /// - Precondition: keys are distinct and values are not empty. Keys may have any length.
    public static func root(of entries: [(key: Bytes, value: Bytes)]) -> Hash32 {
        let sorted = entries.sorted { $0.key.lexicographicallyPrecedes($1.key) }
        return RootWriter.root(of: sorted.map(\.key), keeping: nil) { $1.appendRaw(sorted[$0].value) }
    }

    /// The same for a state or storage trie. Its keys are hashes, which need no memory of their own.
    ///
    /// - Parameter write: Writes the value for the key at an index of `keys`.
    public static func root(ofHashed keys: [Hash32], write: @escaping (Int, inout RLPEncoder) -> Void) -> Hash32 {
        var sorted: [HashedKey] = keys.indices.map { HashedKey(hash: keys[$0], position: $0) }
        sorted.sort { $0.hash < $1.hash }
        return RootWriter.root(of: sorted, keeping: nil) { [sorted] in write(sorted[$0].position, &$1) }
    }

    /// Visits the stored nodes of a subtree, its top last.
    ///
    /// - Parameter keys: All keys of the subtree, ascending. They share their first `depth` nibbles.
    static func forEachNode(
        above keys: [Hash32], depth: Int, write: @escaping (Int, inout RLPEncoder) -> Void,
        visit: @escaping (Hash32, Bytes) -> Void
    ) {
        let sorted: [HashedKey] = keys.indices.map { HashedKey(hash: keys[$0], position: $0) }
        _ = RootWriter.root(of: sorted, depth: depth, keeping: visit, write: write)
    }

    /// The root of a list: a trie whose keys are the RLP of the positions 0, 1, 2, …, as for the
    /// transactions and receipts of a block.
    ///
    /// - Precondition: values are not empty.
    public static func orderedRoot(_ values: [Bytes]) -> Hash32 {
        orderedRoot(count: values.count) { $1.appendRaw(values[$0]) }
    }

    /// The same where `write` gives the value of each position, so that none needs memory of its own.
    ///
    /// - Parameter keep: Sees each node that is found by its hash, the root included.
    public static func orderedRoot(
        count: Int, keeping keep: ((Hash32, Bytes) -> Void)? = nil, write: @escaping (Int, inout RLPEncoder) -> Void
    ) -> Hash32 {
        // 1 to 127 encode as themselves, 0 as 0x80, larger ones behind a length: this order is sorted.
        let keys = (0..<count).map { PositionKey(position: $0 < 128 ? ($0 + 1) % min(count, 128) : $0) }
        return RootWriter.root(of: keys, keeping: keep) { write(keys[$0].position, &$1) }
    }
}

private protocol NibbleKey {
    var count: Int { get }
    subscript(index: Int) -> UInt8 { get }
}

extension NibbleKey {
    var nibbleCount: Int { 2 * count }
    func nibble(_ index: Int) -> UInt8 { index & 1 == 0 ? self[index >> 1] >> 4 : self[index >> 1] & 15 }
}

extension Array: NibbleKey where Element == UInt8 {}

private struct HashedKey: NibbleKey {
    let hash: Hash32
    let position: Int

    var count: Int { 32 }

    subscript(index: Int) -> UInt8 { hash[index] }
}

/// The bytes of a position's RLP.
private struct PositionKey: NibbleKey {
    let position: Int

    var count: Int { position < 128 ? 1 : 1 + (71 - position.leadingZeroBitCount) / 8 }

    subscript(index: Int) -> UInt8 {
        index == 0 && !(1..<128).contains(position)
            ? 0x7f + UInt8(count) : UInt8(truncatingIfNeeded: position >> (8 * (count - 1 - index)))
    }
}

/// Writes each node inside its parent, and puts its hash in its place where it is too long to stay: one buffer holds the
/// way from the root to one leaf with the siblings along it, which are hashed together.
private struct RootWriter<Key: NibbleKey> {
    private let keys: [Key]
    private let keep: ((Hash32, Bytes) -> Void)?
    private let write: (Int, inout RLPEncoder) -> Void
    private var value = RLPEncoder()
    private var path = Bytes()
    /// The children that are being replaced by their hashes: their bytes, those that are too long, and their hashes.
    private var children: Bytes = []
    private var long: [Range<Int>] = []
    private var hashes: [Hash32] = []

    /// - Parameter keys: In ascending order.
    static func root(
        of keys: [Key], depth: Int = 0, keeping keep: ((Hash32, Bytes) -> Void)?,
        write: @escaping (Int, inout RLPEncoder) -> Void
    ) -> Hash32 {
        guard !keys.isEmpty else { return MerkleTrie.emptyRoot }
        var (writer, out) = (RootWriter(keys: keys, keep: keep, write: write), RLPEncoder(capacity: 960))
        writer.node(of: keys.indices, depth: depth, &out)
        let root = keccak256(out.bytes)
        keep?(root, out.bytes)
        return root
    }

    /// The keys of `group` share their first `depth` nibbles.
    private mutating func node(of group: Range<Int>, depth: Int, _ out: inout RLPEncoder) {
        let (first, last) = (keys[group.lowerBound], keys[group.upperBound - 1])
        let end = min(first.nibbleCount, last.nibbleCount)
        let fork = group.count == 1 ? end : (depth..<end).first { first.nibble($0) != last.nibble($0) } ?? end
        out.list { out in
            guard group.count == 1 || fork > depth else { return branches(of: group, depth: depth, &out) }
            appendPath(first, depth..<fork, isLeaf: group.count == 1, &out)
            if group.count == 1 { appendValue(group.lowerBound, &out) } else { reference(to: group, depth: fork, &out) }
        }
    }

    private mutating func branches(of group: Range<Int>, depth: Int, _ out: inout RLPEncoder) {
        // The one key that ends here sorts before those that go on.
        let hasValue = keys[group.lowerBound].nibbleCount == depth
        var rest = hasValue ? group.dropFirst() : group
        precondition(keys[rest.lowerBound].nibbleCount > depth, "the keys of a trie are distinct")
        let start = out.bytes.count
        var ends = [16 of Int](repeating: start)
        for slot in 0..<16 {
            let part = rest.prefix { keys[$0].nibble(depth) == slot }
            rest = part.upperBound..<rest.upperBound
            if part.isEmpty { out.append(Bytes()) } else { node(of: part, depth: depth + 1, &out) }
            ends[slot] = out.bytes.count
        }
        replaceByReferences(from: start, ends, &out)
        if hasValue { appendValue(group.lowerBound, &out) } else { out.append(Bytes()) }
    }

    private mutating func reference(to group: Range<Int>, depth: Int, _ out: inout RLPEncoder) {
        let start = out.bytes.count
        node(of: group, depth: depth, &out)
        replaceByReferences(from: start, [out.bytes.count], &out)
    }

    /// - Parameter ends: Where each of the nodes ends that `out` has from `start` on.
    private mutating func replaceByReferences<let count: Int>(
        from start: Int, _ ends: [count of Int], _ out: inout RLPEncoder
    ) {
        func child(_ index: Int) -> Range<Int> { (index == 0 ? 0 : ends[index - 1] - start)..<ends[index] - start }
        children.removeAll(keepingCapacity: true)
        long.removeAll(keepingCapacity: true)
        hashes.removeAll(keepingCapacity: true)
        children += out.bytes[start...]
        out.removeAll(from: start)
        for index in 0..<count where child(index).count >= 32 { long.append(child(index)) }
        keccak256(long, of: children, into: &hashes)
        var next = 0
        for index in 0..<count {
            guard child(index).count >= 32 else {
                out.appendRaw(children[child(index)])
                continue
            }
            keep?(hashes[next], Bytes(children[child(index)]))
            out.append(hashes[next])
            next += 1
        }
    }

    private mutating func appendValue(_ index: Int, _ out: inout RLPEncoder) {
        value.removeAll()
        write(index, &value)
        precondition(!value.bytes.isEmpty, "a trie holds no empty values")
        out.append(value.bytes)
    }

    /// The hex-prefix form (yellow paper, appendix C) of the nibbles `range` of `key`.
    private mutating func appendPath(_ key: Key, _ range: Range<Int>, isLeaf: Bool, _ out: inout RLPEncoder) {
        let isOdd = range.count & 1 == 1
        let flag: UInt8 = (isLeaf ? 2 : 0) | (isOdd ? 1 : 0)
        path.removeAll(keepingCapacity: true)
        path.append(flag << 4 | (isOdd ? key.nibble(range.lowerBound) : 0))
        for index in stride(from: range.lowerBound + (isOdd ? 1 : 0), to: range.upperBound, by: 2) {
            path.append(index & 1 == 0 ? key[index >> 1] : key.nibble(index) << 4 | key.nibble(index + 1))
        }
        out.append(path)
    }
}
