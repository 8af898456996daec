import Crypto
public import Primitives

/// All values below one path of a trie, without the nodes above them. It takes less than half the room of those nodes.
///
/// The encoding is the byte 1, with which no node begins, and a record for each value in the order of the keys: the
/// value's length in one byte, the key without the whole bytes of the path, and the value.
public struct TrieBucket {
    /// With its key, a bucket of this size is the largest row that SQLite keeps within a page of an index.
    static let bytesMax: Int = 940

    private static let marker: UInt8 = 1
    /// Set in the length of a value that is stored without `plainAccountEnd`.
    private static let abbreviated: UInt8 = 0x80
    /// The storage root and the code hash of an account that has neither.
    private static let plainAccountEnd: Bytes = MerkleTrie.emptyRoot.rlp + keccak256(Bytes()).rlp

    private let path: TriePath
    private let bytes: Bytes
    private var records: [(key: TriePath, range: Range<Int>)] = []

    /// Whether `row` has a bucket rather than a node.
    public static func isBucket(_ row: Bytes) -> Bool { row.first == marker }

    /// Nil unless `bytes` are a bucket that can stand at `path`.
    public init?(_ bytes: Bytes, at path: TriePath) {
        guard Self.isBucket(bytes), bytes.count > 1 else { return nil }
        self.path = path
        self.bytes = bytes
        let prefix: TriePath = path.prefix(path.nibbleCount & ~1)
        var start: Int = 1
        records.reserveCapacity(bytes.count / (2 + Self.keyBytes(at: path)))
        while start < bytes.count {
            let keyEnd: Int = start + 1 + Self.keyBytes(at: path)
            let end: Int = keyEnd + Int(bytes[start] & ~Self.abbreviated)
            guard end > keyEnd, end <= bytes.count, let rest = TriePath(key: bytes[start + 1..<keyEnd]) else {
                return nil
            }
            let key: TriePath = prefix.appending(rest)
            guard key.hasPrefix(path), records.last.map({ $0.key < key }) ?? true else { return nil }
            records.append((key, start..<end))
            start = end
        }
    }

    /// The nodes that it stands for, except for inline ones. The node at its own path is the last.
    public func nodes() -> [(hash: Hash32, rlp: Bytes)] {
        var nodes: [(hash: Hash32, rlp: Bytes)] = []
        nodes.reserveCapacity(2 * records.count)
        MerkleTrie.forEachNode(above: records.map(\.key.key), depth: path.nibbleCount) { index, value in
            let range: Range<Int> = records[index].range
            value.appendRaw(bytes[range.dropFirst(1 + Self.keyBytes(at: path))])
            if bytes[range.lowerBound] & Self.abbreviated != 0 { value.appendRaw(Self.plainAccountEnd) }
        } visit: { hash, rlp in
            nodes.append((hash, rlp))
        }
        return nodes
    }

    private static func keyBytes(at path: TriePath) -> Int { 32 - path.nibbleCount / 2 }

    /// Makes the bucket for a path. Values are appended in the order of their keys.
    struct Encoder {
        private(set) var bytes: Bytes = [marker]
        private let keyBytes: Int

        init(at path: TriePath) {
            keyBytes = TrieBucket.keyBytes(at: path)
            bytes.reserveCapacity(bytesMax)
        }

        /// - Returns: False if it does not fit.
        mutating func append(_ value: ArraySlice<UInt8>, at key: TriePath) -> Bool {
            let endCount: Int = plainAccountEnd.count
            let isPlain: Bool = value.count > endCount && value.suffix(endCount) == plainAccountEnd[...]
            let stored: ArraySlice<UInt8> = isPlain ? value.dropLast(endCount) : value
            guard stored.count < abbreviated, bytes.count + 1 + keyBytes + stored.count <= bytesMax else {
                return false
            }
            bytes.append(UInt8(stored.count) | (isPlain ? abbreviated : 0))
            bytes += key.key.bytes.suffix(keyBytes)
            bytes += stored
            return true
        }

        /// Copies the values below `path` from a bucket that stands no deeper than the new one.
        ///
        /// - Returns: False if there are none, or they do not fit.
        mutating func append(below path: TriePath, from old: TrieBucket) -> Bool {
            let first: Int = old.records.partitionIndex(notBelow: { $0.key.precedes(path) })
            let dropped: Int = TrieBucket.keyBytes(at: old.path) - keyBytes
            let before: Int = bytes.count
            for (key, range) in old.records[first...] {
                guard key.hasPrefix(path) else { break }
                bytes.append(old.bytes[range.lowerBound])
                bytes += old.bytes[range.dropFirst(1 + dropped)]
            }
            return bytes.count > before && bytes.count <= bytesMax
        }
    }
}
