import Crypto
import Primitives

extension TrieUpdate {
    /// So many nodes are copied together for hashing, which keeps them in the processor's first cache.
    private static let batchNodesMax: Int = 32

    /// Hashes new nodes from the deepest level up, several at once, and puts each hash into the node's parent.
    ///
    /// - Parameter nodes: Sorted by path, with the root. A reference from one of them to another is a placeholder.
    init(hashing unhashed: consuming [(path: TriePath, rlp: Bytes?)]) {
        var nodes: [(path: TriePath, rlp: Bytes?)] = unhashed
        var batch: [Int] = []
        var parts: [Range<Int>] = []
        var bytes: Bytes = []
        var hashes: [Hash32] = []
        var parent: Parent?
        var next: Int = nodes.count - 1
        while next > 0 {
            let depth: Int = nodes[next].path.nibbleCount
            while batch.count < Self.batchNodesMax, nodes[next].path.nibbleCount == depth {
                if let rlp = nodes[next].rlp {
                    batch.append(next)
                    parts.append(bytes.count..<bytes.count + rlp.count)
                    bytes += rlp
                }
                next -= 1
            }
            keccak256(parts, of: bytes, into: &hashes)
            for (index, hash) in zip(batch, hashes) {
                let path: TriePath = nodes[index].path
                let found: Parent =
                    parent.flatMap { $0.isBranch(above: path) ? $0 : nil } ?? Parent(of: path, in: nodes)
                nodes[found.index].rlp?.overwrite(from: found.hashStart(of: path), with: hash)
                parent = found
            }
            batch.removeAll(keepingCapacity: true)
            parts.removeAll(keepingCapacity: true)
            bytes.removeAll(keepingCapacity: true)
            hashes.removeAll(keepingCapacity: true)
        }
        guard nodes[0].path == .root, let top = nodes[0].rlp else { preconditionFailure("the root has changed") }
        self.init(root: keccak256(top), nodes: nodes)
    }
}

/// A new node that refers to other new nodes.
private struct Parent {
    let index: Int
    private let path: TriePath
    private let node: TrieNode

    /// The nearest node above `child`.
    init(of child: TriePath, in nodes: [(path: TriePath, rlp: Bytes?)]) {
        for depth in (0..<child.nibbleCount).reversed() {
            let path: TriePath = child.prefix(depth)
            let index: Int = nodes.partitionIndex(notBelow: { $0.path < path })
            guard nodes[index].path == path, let rlp = nodes[index].rlp,
                let node = TrieNode(NodeBytes(stored: rlp, hash: .zero))
            else { continue }
            self.index = index
            self.path = path
            self.node = node
            return
        }
        preconditionFailure("the parent of a new node is new")
    }

    func isBranch(above child: TriePath) -> Bool { child.nibbleCount == path.nibbleCount + 1 && child.hasPrefix(path) }

    /// Where its RLP has the hash of `child`.
    func hashStart(of child: TriePath) -> Int {
        let item: Range<Int> =
            switch node {
            case .branch(let items) where isBranch(above: child): items[Int(child[path.nibbleCount])]
            case .extension(let rest, let item) where path.appending(rest) == child: item
            default: 0..<0
            }
        precondition(item.count == 33, "a parent refers to a stored child by its hash")
        return item.lowerBound + 1
    }
}

extension Bytes {
    fileprivate mutating func overwrite(from start: Int, with hash: Hash32) {
        var target: MutableSpan<UInt8> = mutableSpan
        for offset in 0..<32 { target[start + offset] = hash[offset] }
    }
}
