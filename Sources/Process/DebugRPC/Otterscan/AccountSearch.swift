import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import Primitives
import RPCServer

/// Looks for the transactions of an account, block by block away from a height, until a page is full.
///
/// It finds those that the account sent, received or paid the fee of, that created it, in which it emitted a log, and in
/// which a contract called it in a block that changed its nonce, balance or code.
struct AccountSearch {
    /// Newest first. All that a block has come together, so these may be more than a page.
    private(set) var found: [SealedTransaction] = []
    /// Whether there is none newer than those found.
    private(set) var hasNewest = false
    /// Whether there is none older.
    private(set) var hasOldest = false
    /// What was not looked at, and because of which limit; nil where everything was.
    private(set) var notice: String?

    private let address: Address
    private let context: RPCContext
    private let isForward: Bool
    private let pageSize: Int
    /// The blocks whose transactions and states are known.
    private let known: ClosedRange<Height>

    /// - Parameter isForward: From older blocks to newer ones.
    init(for address: Address, in context: RPCContext, isForward: Bool, pageSize: Int) {
        (self.address, self.context, self.isForward, self.pageSize) = (address, context, isForward, pageSize)
        let oldest = context.chain.oldestState
        known = oldest...max(oldest, context.chain.headHeight)
        if oldest > 0 { notice = "blocks up to \(oldest) were not searched: their history is not available" }
    }

    /// - Parameter height: The search begins beside it; with 0 at the end of the chain that it goes away from.
    mutating func run(from height: Height) throws(RPCError) {
        // The state of the first known block is known, but not how it came about.
        let (first, last) = (known.lowerBound + 1, known.upperBound)
        let start = isForward ? max(height &+ 1, first) : height == 0 ? last : min(height - 1, last)
        if isForward { hasOldest = start == first } else { hasNewest = start == last }
        let (blocksMax, timeout) = (context.limits.searchBlocksMax, context.limits.searchTimeout)
        // Half the time for the first blocks leaves the other half for what is far away.
        let (nearTime, time) = (TimeLimit.after(timeout / 2), TimeLimit.after(timeout))
        var (next, count, readsAll) = (first <= start && start <= last ? start : nil, 0, true)
        while let current = next {
            guard !time.isOver else { return try stop(at: current, after: start) }
            let matches = try transactions(at: current)
            guard matches.isEmpty || found.count < pageSize else { return }
            found = isForward ? matches + found : found + matches
            count += 1
            if readsAll, count >= blocksMax || nearTime.isOver {
                readsAll = false
                let limit = count >= blocksMax ? "searchBlocksMax" : "searchTimeout"
                notice = "beyond block \(current), only blocks that changed the account were searched (\(limit))"
            }
            next = try readsAll ? neighbour(of: current) : change(beyond: current)
        }
        if isForward { hasNewest = true } else { hasOldest = true }
    }

    private mutating func stop(at height: Height, after start: Height) throws(RPCError) {
        guard !Task.isCancelled else { throw .timeout }
        let time = "\(context.limits.searchTimeout.goText) (searchTimeout)"
        notice = "the search timed out at block \(height) after \(time)"
        guard found.isEmpty else { return }
        let further = isForward ? height - 1 : height + 1
        throw .server(
            "no transaction of \(address) found within \(time), starting at block \(start): continue with "
                + "blockNumber \(further)")
    }

    /// The next block that may have transactions.
    private func neighbour(of height: Height) throws(RPCError) -> Height? {
        let (first, last): (Height, Height) =
            isForward ? (height + 1, known.upperBound) : (known.lowerBound + 1, height - 1)
        guard first <= last else { return nil }
        return try reading { () throws(ChainReadError) in
            try context.chain.heightWithTransactions(in: first...last, isLowest: isForward)
        }
    }

    /// The next block that changed the account.
    private func change(beyond height: Height) throws(RPCError) -> Height? {
        let start = isForward ? height : height - 1
        let account = try context.account(address, at: start)
        let distance = try leastDistance(isForward ? known.upperBound - start : start - known.lowerBound) {
            distance throws(RPCError) in
            try context.account(address, at: isForward ? start + distance : start - distance) != account
        }
        return distance.map { isForward ? start + $0 : start - $0 + 1 }
    }

    private func hasChanged(at height: Height) throws(RPCError) -> Bool {
        try context.account(address, at: height) != context.account(address, at: height - 1)
    }

    /// False if the block need not be decoded.
    private func mayInvolveAccount(_ header: EthereumHeader) throws(RPCError) -> Bool {
        let activity: BlockActivity = try context.activity(of: header)
        if activity.mayHaveParty(address) || header.logsBloom.mayContain(address) { return true }
        return try activity.runsCode ? hasChanged(at: header.number) : false
    }

    /// Those of a block, the last one first.
    private mutating func transactions(at height: Height) throws(RPCError) -> [SealedTransaction] {
        let header = try reading { () throws(ChainReadError) in try context.chain.header(at: height) }
        guard try header.map(mayInvolveAccount) != false else { return [] }
        guard let block = try context.blocks.block(at: height) else {
            throw .internalError("block \(height) is missing")
        }
        let (senders, receipts) = (try block.senders(), try block.receipts())
        let mayHaveLogs = block.header.logsBloom.mayContain(address)
        var (places, callsOthers, gasBefore) = (Set<Int>(), false, Gas(0))
        for (index, transaction) in block.block.transactions.enumerated() {
            let receipt = receipts[index]
            var isParty = false
            transaction.forEachParty(sender: senders[index]) { isParty = isParty || $0 == address }
            if isParty || mayHaveLogs && receipt.logs.contains(where: { $0.address == address }) {
                places.insert(index)
            } else if receipt.cumulativeGasUsed - gasBefore > GasSchedule.transaction {
                callsOthers = true
            }
            gasBefore = receipt.cumulativeGasUsed
        }
        // Running a block again is dear: only where the account changed, and code ran that may have changed it.
        if callsOthers, try hasChanged(at: height) {
            do {
                try context.eachCall(in: block) { index, call in
                    if call.reaches(address) { places.insert(index) }
                }
            } catch {
                guard error.code == RPCError.responseTooLarge.code else { throw error }
                notice = "block \(height) has too many internal calls to search (traceCallsMax)"
            }
        }
        return places.sorted(by: >).map { SealedTransaction(block: block, index: $0) }
    }
}

extension CallTracer.Call {
    fileprivate func reaches(_ address: Address) -> Bool {
        from == address || to == address || calls.contains { $0.reaches(address) }
    }
}
