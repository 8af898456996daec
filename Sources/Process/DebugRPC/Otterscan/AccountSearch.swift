import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import Primitives
import RPCServer
import Validation

/// One page of the transactions that involve an account (see `AddressEntry`), next to a height.
///
/// A page has every such transaction of the blocks that it covers. It ends before a block that cannot be searched, and the
/// request that would begin with that block fails.
struct AccountSearch {
    /// Newest first. Those of a block stay together, so they may be more than a page.
    private(set) var found: [SealedTransaction] = []
    /// Whether there is none newer than those found.
    private(set) var hasNewest: Bool = false
    /// Whether there is none older.
    private(set) var hasOldest: Bool = false

    private let address: Address
    private let context: RPCContext
    private let isForward: Bool
    private let pageSize: Int
    private let tracingTime: TimeLimit

    /// - Parameter isForward: From older blocks to newer ones.
    init(for address: Address, in context: RPCContext, isForward: Bool, pageSize: Int) {
        self.address = address
        self.context = context
        self.isForward = isForward
        self.pageSize = pageSize
        tracingTime = .after(context.limits.traceTimeout)
    }

    /// - Parameter height: The search begins next to it. Zero is the end of the chain that it moves away from.
    mutating func run(from height: Height) throws(RPCError) {
        let first: Height = context.firstIndexedHeight
        let head: Height = context.chain.headHeight
        if isForward {
            guard height + 1 >= first else { throw context.unindexedBlocks("start with blockNumber \(first - 1)") }
            hasOldest = height == 0
            hasNewest = try search(from: height + 1, through: head)
            return
        }
        hasNewest = height == 0 || height > head
        let isExhausted: Bool = try search(from: first, through: hasNewest ? head : height - 1)
        hasOldest = isExhausted && first == 1
        if found.isEmpty, !hasOldest { throw context.unindexedBlocks("no further transaction involves \(address)") }
    }

    /// - Returns: Whether it has found all in these blocks.
    private mutating func search(from first: Height, through last: Height) throws(RPCError) -> Bool {
        var first: Height = first
        var last: Height = last
        while first <= last {
            let blocks: [[AddressEntry]] = try context.indexedBlocks(
                of: address, in: first...last, isAscending: isForward, count: pageSize + 1)
            guard let reached = blocks.last?.first?.height else { break }
            for entries in blocks {
                let isFull: Bool = found.count >= pageSize
                if isFull, entries.contains(where: { $0.position != nil }) { return false }
                let matches: [SealedTransaction]
                do { matches = try transactions(of: entries) } catch {
                    // The next request begins with this block, and reports the error.
                    guard found.isEmpty else { return false }
                    throw error
                }
                if isFull, !matches.isEmpty { return false }
                found = isForward ? matches + found : found + matches
            }
            if isForward { first = reached + 1 } else { last = reached - 1 }
        }
        return true
    }

    /// The transactions that the entries of one block stand for, the last one first.
    private func transactions(of entries: [AddressEntry]) throws(RPCError) -> [SealedTransaction] {
        let height: Height = entries[0].height
        let block: LoadedBlock = try context.indexedBlock(at: height)
        var positions: Set<Int> = Set(entries.compactMap(\.position))
        if entries.contains(where: { $0.position == nil }), positions.count < block.block.transactions.count {
            guard !tracingTime.isOver else {
                let next: Height = isForward ? height - 1 : height + 1
                throw .server("tracing blocks for \(address) has timed out: continue with blockNumber \(next)")
            }
            do { positions.formUnion(try context.tracedChanges(of: address, in: block).map(\.position)) } catch {
                throw .server(
                    "block \(height) cannot be searched: \(error.message). Skip it with blockNumber \(height)")
            }
        }
        return try positions.sorted(by: >).map { position throws(RPCError) in try block.indexed(position) }
    }
}
