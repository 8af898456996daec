import Primitives

/// The sealed blocks that nodes have shown, indexed so that no question scans the whole run.
struct BlockLog: Sendable, Hashable {
    typealias Block = Observations.Block

    /// One node's blocks of one era, in the order in which they were seen.
    struct Track: Sendable, Hashable {
        fileprivate(set) var blocks: [Block] = []
        /// The greatest height up to each of them.
        fileprivate var peaks: [Height] = []

        var head: Height? { peaks.last }

        /// Leaves out the blocks that were seen before the first one of at least this height.
        func blocks(from height: Height) -> ArraySlice<Block> { blocks[firstIndex { peaks[$0] >= height }...] }

        func head(at time: Duration) -> Height? { peaks[..<firstIndex { blocks[$0].at > time }].last }

        private func firstIndex(where isPast: (Int) -> Bool) -> Int {
            var (low, high): (Int, Int) = (0, blocks.count)
            while low < high {
                let middle: Int = (low + high) / 2
                if isPast(middle) { high = middle } else { low = middle + 1 }
            }
            return low
        }
    }

    private struct Sight: Hashable {
        /// The number of a node, or of an era.
        let place: Int
        let height: Height
        let hash: Hash32
    }

    /// By node, and then by era.
    private var tracks: [[Track]]
    private var (knownToNodes, knownInEras): (Set<Sight>, Set<Sight>) = ([], [])
    /// The first sight of each block in each era.
    private(set) var distinct: [Block] = []

    init(nodes: Int) { tracks = Array(repeating: [], count: nodes) }

    subscript(node: Int, era era: Int) -> Track { era < tracks[node].count ? tracks[node][era] : Track() }

    func tracks(of node: Int) -> [Track] { tracks[node] }

    /// Returns false if the node has shown the block before.
    mutating func add(_ block: Block, of node: Int) -> Bool {
        guard knownToNodes.insert(Sight(place: node, height: block.height, hash: block.hash)).inserted else {
            return false
        }
        while tracks[node].count <= block.era { tracks[node].append(Track()) }
        let peak: Height = max(block.height, tracks[node][block.era].head ?? 0)
        tracks[node][block.era].blocks.append(block)
        tracks[node][block.era].peaks.append(peak)
        if knownInEras.insert(Sight(place: block.era, height: block.height, hash: block.hash)).inserted {
            distinct.append(block)
        }
        return true
    }
}
