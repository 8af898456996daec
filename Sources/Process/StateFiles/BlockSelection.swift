import Calls
import Chain
import Crypto
import EthRPC
import EthereumChain
import JSON
import Primitives

/// Which of a chain's own blocks have transactions. It lets periodic dumps read each empty block only once.
struct TransactionHeights: Sendable {
    /// In ascending order.
    private(set) var heights: [Height] = []
    /// The last block that was read, and earlier ones from which reading continues after a rollback.
    private var marks: [(height: Height, hash: Hash32)] = []

    private static let markDistance: Height = 1_024

    /// Reads the blocks from `first` to `last` that are new to it. Returns false if the time was not enough.
    mutating func update(from first: Height, to last: Height, of chain: any ChainReader, within limit: TimeLimit?)
        throws(ChainReadError) -> Bool
    {
        while let mark = marks.last {
            if mark.height <= chain.headHeight, try chain.hash(ofBlockAt: mark.height) == mark.hash { break }
            marks.removeLast()
        }
        var next: Height = marks.last.map { $0.height + 1 } ?? first
        heights.removeSubrange(heights.index(from: next)...)
        while next <= last {
            let height: Height = min(try chain.emptyRun(at: next)?.upperBound ?? next, last)
            guard let block = try chain.block(at: height) else {
                throw .notRetained("block \(height) was rolled back during the dump: start again")
            }
            if !block.transactions.isEmpty { heights.append(height) }
            if let mark = marks.last, mark.height / Self.markDistance == height / Self.markDistance {
                marks.removeLast()
            }
            marks.append((height, block.hash))
            next = height + 1
            if limit?.isOver == true { break }
        }
        return next > last
    }
}

/// The blocks of a loaded file that a dump keeps however old they are.
struct LastingBlocks: Sendable {
    /// Of the chain's blocks with transactions or a historical state, in ascending order.
    private(set) var heights: [Height] = []
    /// The indexes of the items that are not part of the chain.
    private(set) var otherItems: [UInt64] = []

    init(of chain: ArchivedChain?) throws(ChainReadError) {
        guard let chain else { return }
        var served: Set<Hash32> = []
        for (index, height) in chain.heights.enumerated() {
            let (item, hash): (JSONValue, Hash32) = try chain.archive.item(at: height)
            served.insert(keccak256(item.dumpText))
            let hasState: Bool = try chain.archive.value(StateArchive.Key.state(after: hash)) != nil
            guard hasState || item["transactions"]?.array?.isEmpty == false else { continue }
            // A derived run takes its times and its state from the block before it.
            if item[DumpedBlock.hashKey] != nil, index > 0 { heights.append(chain.heights[index - 1]) }
            heights.append(height)
        }
        var index: UInt64 = 0
        while let item = try chain.archive.value(StateArchive.Key.item(index, of: .blocks)) {
            if !served.contains(keccak256(item)) { otherItems.append(index) }
            index += 1
        }
    }
}

extension [Height] {
    /// In an ascending array, the index of the first height that is not below `height`.
    func index(from height: Height) -> Int {
        var (low, high): (Int, Int) = (0, count)
        while low < high {
            let middle: Int = (low + high) / 2
            if self[middle] < height { low = middle + 1 } else { high = middle }
        }
        return low
    }

    func first(from height: Height) -> Height? { self[index(from: height)...].first }
}
