public import Chain
public import Primitives

/// What the next block replays.
public struct ReplayBatch: Sendable {
    /// The limits of one batch, and so of all that a node has of its queue in memory.
    public static let countMax: Int = 4_096
    public static let bytesMax: Int = 4 << 20

    public var transactions: [SentTransaction] = []
    /// A transaction to one of these accounts is left out while the account has no code.
    public var contracts: Set<Address> = []
    /// The pending overrides up to this id come before the transactions.
    public var lastOverride: UInt64 = 0
    /// Whether nothing is waiting behind it.
    public var isLast: Bool = false

    public init() {}

    /// One block with these transactions, after all overrides that are pending by then.
    public init(block transactions: [SentTransaction]) {
        self.transactions = transactions
        lastOverride = .max
    }

    /// A request to mine waits for the last batch.
    public func carries(_ entry: Override) -> Bool {
        if case .mine(_, run: 0) = entry.change, isLast { true } else { entry.id <= lastOverride }
    }

    /// Returns whether the block has any of its transactions.
    @discardableResult
    public mutating func remove(includedIn block: Block) -> Bool { remove(Set(block.transactions.map(\.hash))) }

    /// Returns whether it had any of them.
    @discardableResult
    public mutating func remove(_ hashes: Set<Hash32>) -> Bool {
        let count: Int = transactions.count
        transactions.removeAll { hashes.contains($0.transaction.hash) }
        return transactions.count < count
    }
}
