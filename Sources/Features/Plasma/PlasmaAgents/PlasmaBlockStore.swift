import Crypto
import OffChain
import Primitives

/// The operator's blocks as records. A tree keeps only its leaves and branches, so an entry takes about log₂(transfers)
/// reads and no memory.
struct PlasmaBlockStore: Sendable {
    /// A branch, or a leaf if its height is 0.
    private struct TreeNode: RLPCodable {
        /// The level of its hash.
        let height: UInt64
        /// Any coin below it.
        let coin: CoinID
        /// Of a leaf, the transfer. Of a branch, the hashes of its halves.
        let content: Bytes
        let left, right: UInt64

        var hash: Hash32 { keccak256(content) }

        init(height: UInt64, coin: CoinID, content: Bytes, left: UInt64 = 0, right: UInt64 = 0) {
            (self.height, self.coin, self.content, self.left, self.right) = (height, coin, content, left, right)
        }

        func encode(into encoder: inout RLPEncoder) {
            encoder.list { list in
                for number in [height, coin, left, right] { list.append(number) }
                list.append(content)
            }
        }

        init(from decoder: inout RLPDecoder) throws(RLPError) {
            var list = try decoder.list()
            (height, coin, left, right) = try (list.uint64(), list.uint64(), list.uint64(), list.uint64())
            content = try list.bytes()
            guard height <= SparseHash.depth, content.count == (height == 0 ? CoinTransfer.packedBytes : 64) else {
                throw .invalidValue(at: 0, "a tree node of height \(height) has \(content.count) bytes")
            }
        }
    }

    let records: any DurableRecords

    /// The index of a tree's top node. The others follow in preorder.
    private static let top: UInt64 = 0

    private static func key(_ block: UInt64, _ index: UInt64) -> Bytes {
        PlasmaTable.treeNode.key(block) + index.keyBytes.suffix(4)
    }

    /// The records of a new block.
    ///
    /// - Precondition: There is a transfer, and at most one for each coin.
    static func writes(of transfers: [CoinTransfer], block: UInt64) -> [(key: Bytes, value: Bytes?)] {
        var writes: [(key: Bytes, value: Bytes?)] = []
        /// - Returns: The hash of the subtree at `level`.
        func add(_ leaves: ArraySlice<CoinTransfer>, upTo level: Int) -> Hash32 {
            let (first, index) = (leaves[leaves.startIndex], writes.count)
            let height: Int = SparseHash.depth - (first.coin ^ leaves[leaves.endIndex - 1].coin).leadingZeroBitCount
            writes.append((key(block, UInt64(index)), nil))
            var node = TreeNode(height: 0, coin: first.coin, content: first.packed)
            if height > 0, let split = leaves.firstIndex(where: { $0.coin >> (height - 1) & 1 == 1 }) {
                let left: Hash32 = add(leaves[..<split], upTo: height - 1)
                let rightIndex = UInt64(writes.count)
                let right: Hash32 = add(leaves[split...], upTo: height - 1)
                node = TreeNode(
                    height: UInt64(height), coin: first.coin, content: left.bytes + right.bytes,
                    left: UInt64(index + 1),
                    right: rightIndex)
            }
            writes[index].value = node.rlp
            return SparseHash.lift(node.hash, coin: node.coin, over: height..<level)
        }
        let root: Hash32 = add(transfers.sorted { $0.coin < $1.coin }[...], upTo: SparseHash.depth)
        return writes + [(PlasmaTable.root.key(block), root.rlp)]
    }

    func root(of block: UInt64) throws(RecordFailure) -> Hash32? { try records.value(at: PlasmaTable.root.key(block)) }

    /// Nil if there is no such block.
    func entry(of coin: CoinID, in block: UInt64) throws(RecordFailure) -> CoinEntry? {
        var (index, siblings): (UInt64, [(level: Int, hash: Hash32)]) = (Self.top, [])
        for _ in 0...SparseHash.depth {
            guard let node: TreeNode = try records.value(at: Self.key(block, index)) else { break }
            let (height, fork) = (Int(node.height), SparseHash.depth - (coin ^ node.coin).leadingZeroBitCount)
            if fork > height {
                siblings.append((fork - 1, SparseHash.lift(node.hash, coin: node.coin, over: height..<fork - 1)))
                return CoinEntry(nil, SparseProof(siblings: siblings.reversed()))
            }
            guard height > 0 else {
                return CoinEntry(
                    CoinTransfer(coin, packed: node.content[...]), SparseProof(siblings: siblings.reversed()))
            }
            let isRight: Bool = coin >> (height - 1) & 1 == 1
            siblings.append((height - 1, Hash32(isRight ? node.content[..<32] : node.content[32...])))
            index = isRight ? node.right : node.left
        }
        guard siblings.isEmpty else { throw RecordFailure("the tree of block \(block) is damaged") }
        return nil
    }
}
