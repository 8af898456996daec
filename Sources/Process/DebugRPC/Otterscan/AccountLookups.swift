import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import Primitives
import RPCServer
import Validation

// Queries of the index by address.
extension RPCContext {
    /// The sealed transaction of `sender` with that nonce. If a cheat code has made the nonce repeat, it is the latest one.
    func transaction(of sender: Address, nonce: UInt64) throws(RPCError) -> Hash32? {
        let head: Height = chain.headHeight
        if let entry = try entries(AddressQuery(sender, in: 0...head, .nonce(nonce), count: 1)).first,
            let position = entry.position
        {
            return try indexedBlock(at: entry.height).indexed(position).transaction.hash
        }
        guard firstIndexedHeight > 1, try nonce < account(sender, at: head)?.nonce ?? 0 else { return nil }
        throw unindexedBlocks("\(sender) has sent no later transaction with nonce \(nonce)")
    }

    /// Who created the contract at `address`, and in which transaction, the last time if there were several. Nil if there
    /// is no contract, or the genesis or a cheat code has put it there.
    func creation(of address: Address) throws(RPCError) -> (transaction: Hash32, creator: Address)? {
        let head: Height = chain.headHeight
        guard case let code = try code(of: account(address, at: head)), !code.isEmpty, !isDelegation(code) else {
            return nil
        }
        let own: [AddressEntry] = try entries(AddressQuery(address, in: 0...head, .creations, count: .max))
        if let entry = own.first(where: { $0.position != nil }), let position = entry.position {
            let block: LoadedBlock = try indexedBlock(at: entry.height)
            let found: SealedTransaction = try block.indexed(position)
            let sender: Address = try block.senders()[position]
            if found.transaction.to == nil, createAddress(sender: sender, nonce: found.transaction.nonce) == address {
                return (found.transaction.hash, sender)
            }
        }
        // Only a trace names the contract that has created another.
        let unknown: [AddressEntry] = try entries(
            AddressQuery(AddressEntry.anyAccount, in: 0...head, .untraced, count: .max))
        let time: TimeLimit = .after(limits.traceTimeout)
        for entry in own + unknown {
            guard !time.isOver else { throw .timeout }
            let block: LoadedBlock = try indexedBlock(at: entry.height)
            for case (let position, let creator?) in try tracedChanges(of: address, in: block).reversed() {
                return (block.block.transactions[position].hash, creator)
            }
        }
        guard firstIndexedHeight > 1 else { return nil }
        throw unindexedBlocks("no later transaction has created \(address)")
    }

    /// Block 0 has no transactions.
    var firstIndexedHeight: Height { max(1, chain.oldestIndexed) }

    /// The error for a query that reaches below `firstIndexedHeight`.
    func unindexedBlocks(_ detail: String) -> RPCError {
        let reason: String = origin == nil ? "were not executed here" : "are the origin's"
        return .server("blocks up to \(firstIndexedHeight - 1) \(reason) and cannot be searched; \(detail)")
    }

    /// The next blocks that may involve an account, each as its entries. Empty if there are none.
    func indexedBlocks(of address: Address, in heights: ClosedRange<Height>, isAscending: Bool, count: Int)
        throws(RPCError) -> [[AddressEntry]]
    {
        let own: [AddressEntry] = try entries(
            AddressQuery(address, in: heights, isAscending: isAscending, count: count))
        // Beyond the last of a full result, the account may have further entries.
        var covered: ClosedRange<Height> = heights
        if own.count >= count, let last = own.last?.height {
            covered = isAscending ? heights.lowerBound...last : last...heights.upperBound
        }
        let unknown: [AddressEntry] = try entries(
            AddressQuery(AddressEntry.anyAccount, in: covered, .untraced, isAscending: isAscending, count: .max))
        return Dictionary(grouping: own + unknown, by: \.height).sorted { ($0.key < $1.key) == isAscending }.map(
            \.value)
    }

    func indexedBlock(at height: Height) throws(RPCError) -> LoadedBlock {
        guard let block = try blocks.block(at: height) else { throw .internalError("block \(height) is missing") }
        return block
    }

    /// The transactions of a block that have changed an account, according to their traces.
    func tracedChanges(of address: Address, in block: LoadedBlock) throws(RPCError)
        -> [(position: Int, creator: Address?)]
    {
        var found: [(position: Int, creator: Address?)] = []
        try visitCalls(in: block) { position, calls in
            for change in calls.outermost.changedAccounts(by: block.block.transactions[position])
            where change.address == address { found.append((position, change.creator)) }
            return true
        }
        return found
    }

    private func entries(_ query: AddressQuery) throws(RPCError) -> [AddressEntry] {
        try reading { () throws(ChainReadError) in try chain.entries(query) }
    }
}

extension LoadedBlock {
    /// The transaction that an entry names. A rollback may have replaced the block, and then the call is repeated.
    func indexed(_ position: Int) throws(RPCError) -> SealedTransaction {
        guard position < block.transactions.count else {
            throw .internalError("block \(header.number) has no transaction \(position)")
        }
        return SealedTransaction(block: self, index: position)
    }
}
