import Calls
import Crypto
import EthRPC
import JSON
import Primitives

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
