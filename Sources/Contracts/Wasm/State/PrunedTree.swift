import Primitives

/// The tree of a space with some leaves open, and hashes for the rest: a tag for each node, parents first, left before right.
struct PrunedTree {
    private enum Tag: UInt8 {
        case zeros
        /// Its 32 bytes follow.
        case hash
        /// Two nodes follow; or at the bottom a length, and so many bytes of the leaf, whose others are zero.
        case open
    }

    private enum Part {
        case closed(Hash32)
        case branch
        case leaf(Int, content: Range<Int>)
    }

    private let bytes: Bytes
    /// Children first.
    private var parts: [Part] = []
    private var leafCount: Int = 0
    /// Leaves and branches: the hashes that one root takes.
    private(set) var openCount: Int = 0

    /// Reads `bytes` from `start` to their end, and hashes nothing.
    init(_ bytes: Bytes, from start: Int) throws(WitnessFlaw) {
        self.bytes = bytes
        var offset = start
        try read(level: SpaceLayout.depth, index: 0, &offset)
        guard offset == bytes.count else { throw .malformed }
    }

    private mutating func read(level: Int, index: Int, _ offset: inout Int) throws(WitnessFlaw) {
        switch Tag(rawValue: bytes[try take(1, &offset).lowerBound]) {
        case nil: throw .malformed
        case .zeros: parts.append(.closed(.zero))
        case .hash: parts.append(.closed(Hash32(bytes[try take(32, &offset)])))
        case .open where level == 0:
            let length = Int(bytes[try take(1, &offset).lowerBound])
            guard length <= SpaceLayout.leafBytes, leafCount < WasmMachine.witnessLeavesMax else { throw .malformed }
            parts.append(.leaf(index, content: try take(length, &offset)))
            (leafCount, openCount) = (leafCount + 1, openCount + 1)
        case .open:
            for side in 0..<2 { try read(level: level - 1, index: 2 * index + side, &offset) }
            parts.append(.branch)
            openCount += 1
        }
    }

    private func take(_ count: Int, _ offset: inout Int) throws(WitnessFlaw) -> Range<Int> {
        guard count <= bytes.count - offset else { throw .malformed }
        offset += count
        return offset - count..<offset
    }

    /// The open leaves, to run on.
    func space() -> SparseSpace {
        let space = SparseSpace(capacity: leafCount)
        for case .leaf(let index, let content) in parts { space.add(index, bytes[content]) }
        return space
    }

    /// With the open leaves as `space` has them now.
    func root(with space: SparseSpace) -> Hash32 {
        var hashes: [Hash32] = []
        for part in parts {
            switch part {
            case .closed(let hash): hashes.append(hash)
            case .leaf(let index, _):
                hashes.append(unsafe SpaceHash.leaf(space.view.pointer(to: index * SpaceLayout.leafBytes)))
            case .branch:
                let right = hashes.removeLast()
                hashes.append(SpaceHash.branch(hashes.removeLast(), right))
            }
        }
        return hashes[0]
    }

    /// - Parameter leaves: Those to open, in ascending order.
    static func write(
        _ space: FlatSpace, opening leaves: ArraySlice<Int>, level: Int = SpaceLayout.depth, index: Int = 0,
        to bytes: inout Bytes
    ) {
        guard !leaves.isEmpty else {
            let hash = space.hash(level, index)
            return bytes += hash == .zero ? [Tag.zeros.rawValue] : [Tag.hash.rawValue] + hash.bytes
        }
        bytes.append(Tag.open.rawValue)
        guard level > 0 else {
            var content = space.leaf(index) ?? []
            while content.last == 0 { content.removeLast() }
            return bytes += [UInt8(content.count)] + content
        }
        let left = leaves.prefix { $0 >> (level - 1) == 2 * index }
        write(space, opening: left, level: level - 1, index: 2 * index, to: &bytes)
        write(space, opening: leaves[left.endIndex...], level: level - 1, index: 2 * index + 1, to: &bytes)
    }
}
