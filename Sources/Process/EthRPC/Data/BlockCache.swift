package import Calls
package import Chain
import EVM
package import EthereumChain
package import Primitives
package import RPCServer
import Synchronization

/// A block with what every question about it needs again: who signed, what came of it.
package final class LoadedBlock: Sendable {
    package let block: EthereumBlock
    let inclusion: Inclusion
    let l1BlockNumber: Height?
    private let chain: any ChainReader
    private let loaded = Mutex<(senders: [Address]?, receipts: [Receipt]?)>((nil, nil))
    private let loadedOverrides: Mutex<[Override]?> = Mutex(nil)
    private let replayed = Mutex<[Outcome.Status]?>(nil)

    /// - Parameter senders: Who signed, of a block that is not of the chain.
    package init(_ block: EthereumBlock, chain: any ChainReader, profile: ChainProfile, senders: [Address]? = nil) {
        (self.block, self.chain) = (block, chain)
        inclusion = Inclusion(block.header, hash: block.hash, under: profile)
        l1BlockNumber = profile.l1BlockNumber(of: block.header)
        loaded.withLock { $0.senders = senders }
    }

    package var header: EthereumHeader { block.header }
    package var hash: Hash32 { block.hash }

    /// For a derived block, the last height of its run.
    func runEnd() throws(RPCError) -> Height? { try reading { () throws(ChainReadError) in try chain.runEnd(header) } }

    /// Without the request to mine the block. A derived block has none.
    func overrides() throws(RPCError) -> [Override] {
        if let known = loadedOverrides.withLock({ $0 }) { return known }
        let found: [Override] =
            header.extraData.isEmpty
            ? []
            : try reading { () throws(ChainReadError) in try chain.overrides(at: header.number) }.filter {
                !$0.isMining
            }
        loadedOverrides.withLock { $0 = found }
        return found
    }

    package func senders() throws(RPCError) -> [Address] {
        if let known = loaded.withLock({ $0.senders }) { return known }
        let senders = try reading { () throws(ChainReadError) in try chain.senders(of: block) }
        guard senders.count == block.transactions.count else { throw inconsistent("senders") }
        loaded.withLock { $0.senders = senders }
        return senders
    }

    package func receipts() throws(RPCError) -> [Receipt] {
        if let known = loaded.withLock({ $0.receipts }) { return known }
        let receipts = try reading { () throws(ChainReadError) in try chain.receipts(at: header.number) } ?? []
        let isOrdered = zip(receipts, receipts.dropFirst()).allSatisfy { $0.cumulativeGasUsed <= $1.cumulativeGasUsed }
        guard receipts.count == block.transactions.count, isOrdered else { throw inconsistent("receipts") }
        loaded.withLock { $0.receipts = receipts }
        return receipts
    }

    /// How each transaction has ended. No receipt tells that: `replay` is asked, once.
    func endings(by replay: () throws(RPCError) -> [Outcome.Status]) throws(RPCError) -> [Outcome.Status] {
        if let known = replayed.withLock({ $0 }) { return known }
        let endings = try replay()
        replayed.withLock { $0 = endings }
        return endings
    }

    private func inconsistent(_ what: String) -> RPCError {
        .internalError("the \(what) of block \(header.number) do not match its transactions")
    }
}

/// Runs `body` and words its failure for a caller.
package func reading<Value>(_ body: () throws(ChainReadError) -> Value) throws(RPCError) -> Value {
    do {
        return try body()
    } catch {
        throw error.inRPCTerms
    }
}

extension ChainReadError {
    package var inRPCTerms: RPCError {
        switch self {
        case .unreadable(let reason): .internalError(reason)
        case .notRetained(let reason): .server(reason)
        }
    }
}

/// The last blocks that somebody asked for, decoded. Blocks are final: only where the chain goes back are they forgotten.
package final class BlockCache: Sendable {
    private struct State {
        var blocks: [Height: LoadedBlock] = [:]
        /// Heights from the longest unused to the last used.
        var order: [Height] = []
        var transactionCount = 0
        /// How often the chain had gone back when they were read.
        var rollbackCount = 0
        /// The block of the latest entries that were read singly, and how many of them were in a row.
        var singleReads: (height: Height, count: Int) = (0, 0)

        /// Forgets what the chain has left behind since.
        mutating func heed(_ rollbacks: RollbackHistory) {
            guard rollbacks.count != rollbackCount else { return }
            if let last = rollbacks.lastKept(since: rollbackCount) {
                for height in order where height > last {
                    transactionCount -= blocks.removeValue(forKey: height)?.block.transactions.count ?? 0
                }
                order.removeAll { $0 > last }
            }
            rollbackCount = rollbacks.count
        }
    }

    /// Decoding a large block costs about as much as reading this many of its entries singly.
    private static let singleReadsMax: Int = 8

    private let chain: any ChainReader
    private let profile: ChainProfile
    private let limits: RPCLimits
    private let state = Mutex(State())

    init(chain: any ChainReader, profile: ChainProfile, limits: RPCLimits) {
        (self.chain, self.profile, self.limits) = (chain, profile, limits)
    }

    /// The block at that height, or nil above the head.
    package func block(at height: Height) throws(RPCError) -> LoadedBlock? {
        let rollbacks = chain.rollbacks
        if let known = find(height, rollbacks) { return known }
        guard let block = try reading({ () throws(ChainReadError) in try chain.block(at: height) }) else { return nil }
        let loaded = LoadedBlock(block, chain: chain, profile: profile)
        keep(loaded, readAt: rollbacks.count)
        return loaded
    }

    /// The transaction at `location`, or nil above the head. Its block is decoded only if that is cheaper.
    ///
    /// - Parameter rollbackCount: The chain's count from before `location` was read. After a further rollback, the entry
    ///   could belong to another transaction.
    func transaction(at location: TransactionLocation, foundAfter rollbackCount: Int) throws(RPCError)
        -> SealedTransaction?
    {
        if let transaction = location.transaction, shouldReadSingly(at: location.height),
            let entry = try reading({ () throws(ChainReadError) in try chain.entry(at: location) }),
            chain.rollbacks.count == rollbackCount
        {
            return SealedTransaction(transaction, at: location.index, entry, under: profile, blocks: self)
        }
        guard let block = try block(at: location.height) else { return nil }
        guard block.block.transactions.indices.contains(location.index) else {
            throw .internalError(
                "block \(location.height) has no transaction at the indexed position \(location.index)")
        }
        return SealedTransaction(block: block, index: location.index)
    }

    /// False if the block is cached, or if a client is going through its transactions one by one.
    private func shouldReadSingly(at height: Height) -> Bool {
        state.withLock { state in
            guard state.blocks[height] == nil else { return false }
            state.singleReads = (height, state.singleReads.height == height ? state.singleReads.count + 1 : 1)
            return state.singleReads.count <= Self.singleReadsMax
        }
    }

    private func find(_ height: Height, _ rollbacks: RollbackHistory) -> LoadedBlock? {
        state.withLock { state in
            state.heed(rollbacks)
            guard let known = state.blocks[height] else { return nil }
            if state.order.last != height, let place = state.order.firstIndex(of: height) {
                state.order.remove(at: place)
                state.order.append(height)
            }
            return known
        }
    }

    private func keep(_ block: LoadedBlock, readAt rollbackCount: Int) {
        let height = block.header.number
        state.withLock { state in
            guard state.blocks[height] == nil, state.rollbackCount == rollbackCount,
                chain.rollbacks.count == rollbackCount
            else { return }
            state.blocks[height] = block
            state.order.append(height)
            state.transactionCount += block.block.transactions.count
            while state.order.count > 1,
                state.order.count > limits.cachedBlocksMax || state.transactionCount > limits.cachedTransactionsMax
            {
                let oldest = state.order.removeFirst()
                state.transactionCount -= state.blocks.removeValue(forKey: oldest)?.block.transactions.count ?? 0
            }
        }
    }
}
