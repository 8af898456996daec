public import Chain
public import Primitives

// Queries that are built from the requirements, and so are the same for every view.
extension ChainView {
    /// The latest block.
    public func head() async throws(ChainError) -> BlockSummary {
        guard let head = try await summary(of: .latest) else {
            throw .malformed("chain \(chainID) has no latest block")
        }
        return head
    }

    /// For a view that has no cheaper way.
    public func height() async throws(ChainError) -> Height { try await head().height }

    /// The recovery record that started the current era. Nil if the chain was never rolled back.
    public func latestRecovery() async throws(ChainError) -> RecoveryRecord? {
        try await recoveryRecord(at: .pending)?.recovery
    }

    public func balance(of account: Address) async throws(ChainError) -> UInt256 {
        try await balance(of: account, at: .latest)
    }

    /// The return data of one call.
    public func call(_ contract: Address, _ data: Bytes, at block: BlockID = .latest) async throws(ChainError) -> Bytes
    {
        try await call([ContractCall(to: contract, data: data)], at: block)[0]
    }

    /// A view of a single node has no others.
    public func rebroadcast(_ transaction: Transaction) async {}

    /// Nil if no block includes the transaction.
    public func receipt(of transaction: Hash32) async throws(ChainError) -> ChainReceipt? {
        try await progress(of: .zero, transactions: [transaction]).receipts.first
    }

    /// Reads the logs of any number of blocks, in ranges that a node accepts.
    ///
    /// - Parameters:
    ///   - backwards: Whether later ranges come first.
    ///   - consume: Receives the logs of each range, oldest first, and returns false to stop.
    public func readLogs(
        matching query: LogQuery, in heights: ClosedRange<Height>, backwards: Bool = false,
        _ consume: ([ChainLog]) throws(ChainError) -> Bool
    ) async throws(ChainError) {
        var (rest, count) = (heights.lowerBound..<heights.upperBound + 1, LogPaging.firstBlocks)
        while !rest.isEmpty {
            let range: Range<Height> = backwards ? rest.suffix(count) : rest.prefix(count)
            let found: [ChainLog]
            do throws(ChainError) {
                found = try await logs(matching: query, in: ClosedRange(range))
            } catch {
                // The response may have been too large.
                guard count > 1, case .rejected = error else { throw error }
                count = max(1, count / 8)
                continue
            }
            guard try consume(found) else { return }
            if found.count < LogPaging.logsTarget { count = min(2 * count, LogPaging.blocksMax) }
            rest = backwards ? rest.dropLast(range.count) : rest.dropFirst(range.count)
        }
    }

    /// All matching logs of any number of blocks, oldest first.
    public func allLogs(
        matching query: LogQuery, in heights: ClosedRange<Height>
    ) async throws(ChainError) -> [ChainLog] {
        var all: [ChainLog] = []
        try await readLogs(matching: query, in: heights) { found in
            all += found
            return true
        }
        return all
    }
}

private enum LogPaging {
    static let firstBlocks = 4
    static let blocksMax = 1_000
    /// The range stops growing once a response has this many logs.
    static let logsTarget = 1_000
}
