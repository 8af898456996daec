import Crypto
import OffChain
package import Primitives

/// A coin's position in every block's tree. It is a hash of its deposit, so it is the same after a rollback.
package typealias CoinID = UInt64

/// Why an entry or its proof is rejected. The contract has the same reasons.
package enum ProofDefect: String, Error, CustomStringConvertible {
    case cutShort, bytesLeftOver, emptySibling, wrongRoot, unknownKind

    package var description: String {
        switch self {
        case .cutShort: "the proof is cut short"
        case .bytesLeftOver: "bytes are left over after the proof"
        case .emptySibling: "the proof spells out an empty sibling"
        case .wrongRoot: "the proof does not lead to the block's root"
        case .unknownKind: "the entry starts with neither 0 nor 1"
        }
    }
}

/// The hashes of a sparse Merkle tree of depth 64. Bit 0 of a coin decides at the leaves, which are level 0.
package enum SparseHash {
    static let depth = 64
    /// By level.
    package static let empty: [Hash32] = Array(
        sequence(first: keccak256(Hash32.zero)) { keccak256($0, $0) }.prefix(depth + 1))

    static func parent(of node: Hash32, _ sibling: Hash32, coin: CoinID, level: Int) -> Hash32 {
        coin >> level & 1 == 0 ? keccak256(node, sibling) : keccak256(sibling, node)
    }

    /// The hash after these levels, whose siblings are all empty.
    static func lift(_ node: Hash32, coin: CoinID, over levels: Range<Int>) -> Hash32 {
        let empty: [Hash32] = empty
        if node == empty[levels.lowerBound] { return empty[levels.upperBound] }
        return levels.reduce(node) { parent(of: $0, empty[$1], coin: coin, level: $1) }
    }
}

/// A path from a leaf to the root, in Loom's format: a bitmap of the siblings that are not empty, and those siblings.
package struct SparseProof: Sendable {
    /// From the leaf upward.
    private let siblings: [(level: Int, hash: Hash32)]

    init(siblings: [(level: Int, hash: Hash32)]) { self.siblings = siblings }

    /// Accepts only the one canonical encoding.
    package init(decoding bytes: ArraySlice<UInt8>) throws(ProofDefect) {
        guard bytes.count >= 8 else { throw .cutShort }
        let bitmap = UInt64(keyBytes: bytes)
        let expected: Int = 8 + 32 * bitmap.nonzeroBitCount
        guard bytes.count == expected else { throw bytes.count < expected ? .cutShort : .bytesLeftOver }
        siblings = (0..<SparseHash.depth).filter { bitmap >> $0 & 1 == 1 }.enumerated().map { index, level in
            (level, Hash32(bytes.dropFirst(8 + 32 * index).prefix(32)))
        }
        guard siblings.allSatisfy({ $0.hash != SparseHash.empty[$0.level] }) else { throw .emptySibling }
    }

    package var bytes: Bytes {
        siblings.reduce(UInt64(0)) { $0 | 1 << $1.level }.keyBytes + siblings.flatMap(\.hash.bytes)
    }

    package func verify(_ leaf: Hash32, of coin: CoinID, root: Hash32) throws(ProofDefect) {
        var (node, reached) = (leaf, 0)
        for (level, sibling) in siblings {
            node = SparseHash.lift(node, coin: coin, over: reached..<level)
            (node, reached) = (SparseHash.parent(of: node, sibling, coin: coin, level: level), level + 1)
        }
        guard SparseHash.lift(node, coin: coin, over: reached..<SparseHash.depth) == root else { throw .wrongRoot }
    }
}
