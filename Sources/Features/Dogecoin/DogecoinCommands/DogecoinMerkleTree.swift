import Primitives

/// The known part of a block's tree of transactions. Its hashes are in SHA-256's byte order.
struct DogecoinMerkleTree: Sendable {
    private let leafCount: Int
    /// The nodes by their positions, from the leaves up. Every node has its sibling and its parent.
    private var levels: [[Int: Hash32]]

    private init(leafCount: Int) throws(DogecoinFormatError) {
        guard leafCount > 0 else { throw .init("it has no transactions") }
        self.leafCount = leafCount
        levels = Array(repeating: [:], count: Int.bitWidth - (leafCount - 1).leadingZeroBitCount + 1)
    }

    init(leaves: [Hash32]) throws(DogecoinFormatError) {
        try self.init(leafCount: leaves.count)
        try fill(levels.count - 1, 0) { level, position in level == 0 ? leaves[position] : nil }
    }

    /// Reads a partial Merkle tree (BIP 37), which follows the header in the result of `gettxoutproof`.
    init(from reader: inout DogecoinReader) throws(DogecoinFormatError) {
        try self.init(leafCount: Int(reader.integer(bytes: 4)))
        var hashes: ArraySlice<Hash32> = try reader.hashes()[...]
        let flags: Bytes = try reader.string()
        var used: Int = 0
        try fill(levels.count - 1, 0) { (level, _) throws(DogecoinFormatError) in
            guard used / 8 < flags.count, !hashes.isEmpty else { throw .init("its Merkle tree is incomplete") }
            defer { used += 1 }
            return level > 0 && flags[used / 8] >> (used % 8) & 1 == 1 ? nil : hashes.removeFirst()
        }
        guard hashes.isEmpty else { throw .init("its Merkle tree has unused hashes") }
    }

    /// - Parameter given: The hash of a node, or nil to compute it from the node's children.
    @discardableResult
    private mutating func fill(
        _ level: Int, _ position: Int, given: (Int, Int) throws(DogecoinFormatError) -> Hash32?
    ) throws(DogecoinFormatError) -> Hash32 {
        let hash: Hash32
        if let known = try given(level, position) {
            hash = known
        } else {
            let left: Hash32 = try fill(level - 1, 2 * position, given: given)
            let hasRight: Bool = (2 * position + 1) << (level - 1) < leafCount
            let right: Hash32? = hasRight ? try fill(level - 1, 2 * position + 1, given: given) : nil
            // Repeating the last transactions leaves the root unchanged (CVE-2012-2459).
            guard left != right else { throw .init("it repeats a transaction") }
            hash = doubleSHA256(left.bytes + (right ?? left).bytes)
        }
        levels[level][position] = hash
        return hash
    }

    var root: Hash32? { levels.last?[0] }
    var coinbase: Hash32? { levels[0][0] }
    var leaves: [(index: Int, hash: Hash32)] { levels[0].sorted { $0.key < $1.key }.map { ($0.key, $0.value) } }

    /// The siblings on the way from one of `leaves` to the root. The last node of an odd level is its own sibling.
    func branch(of index: Int) -> [Hash32] {
        levels.dropLast().enumerated().compactMap { level, nodes in nodes[(index >> level) ^ 1] ?? nodes[index >> level]
        }
    }
}
