public import Chain
import Crypto
public import EVM
public import Primitives

/// What a node has in memory when it rolls back. A stopped node has none of it.
public struct KeptWork: Sendable {
    /// The transactions of the pool.
    public var pending: [Transaction] = []
    /// The hashes of the transactions, and the digests of the overrides, that clients or peers have sent to this node.
    public var requested: Set<Hash32> = []
    /// The ids of the overrides in valid blocks that no client has requested.
    public var unrequestedOverrides: Set<UInt64> = []
    /// The ids of the pending requests to mine.
    public var miningRequests: Set<UInt64> = []
    /// A parent chain orders a rollback only after a conviction, and its record names no invalid block.
    public var isChildChain: Bool = false

    public init() {}
}

/// Turns the blocks that a rollback discards into entries of the replay queue, one block at a time.
public struct ReplayRecorder: Sendable {
    /// Of the contracts that followed blocks have created, only so many are remembered.
    private static let createdMax: Int = 65_536

    /// False if the node has missed a rollback that dropped everything. Only the pool is kept then.
    public let keepsQueue: Bool
    /// Whether the rollback follows the node's own era. If not, no command can have reported that era's last replay.
    public let isInSequence: Bool
    /// The requests to mine that the discarded blocks have served. A halted node still has them as pending.
    public private(set) var servedRequests: Set<UInt64> = []
    /// The group of the next entry.
    public private(set) var group: UInt64 = 0
    private let kept: KeptWork
    private let lastKeptHeight: Height
    private let invalidHeight: Height
    private let keepsOverrides: Bool
    private var created: Set<Address> = []

    /// Nil if the rollback keeps no transactions.
    ///
    /// - Parameter height: Of the last block that this node keeps.
    public init?(from old: Eras, to new: Eras, at height: Height, keeping kept: KeptWork) {
        guard let latest = new.latest, latest.keepsTransactions else { return nil }
        var records: [RecoveryRecord] = [latest]
        isInSequence = latest.previous == old.identity.genesis
        if !isInSequence {
            let known: Set<RecoveryRecord> = Set(old.decisions.map(\.recovery))
            records = new.decisions.map(\.recovery).filter { !known.contains($0) }
        }
        self.kept = kept
        lastKeptHeight = height
        keepsQueue = records.allSatisfy(\.keepsTransactions)
        keepsOverrides = records.allSatisfy { $0.keepsOverrides(above: height) }
        invalidHeight = records.compactMap { kept.isChildChain ? $0.height + 1 : $0.invalidHeight }.min() ?? .max
    }

    /// - Parameter account: An account after this block, or after the last one that the node executed.
    public mutating func entries<Failure>(
        of block: Block, isExecuted: Bool, account: (Address) throws(Failure) -> Account?
    ) throws(Failure) -> [ReplayEntry] {
        guard keepsQueue else { return [] }
        let all: [Override] = block.extension.cheats.overrides
        // The request for the invalid block itself was pending when the chain halted, and is kept (rollback-rules.md).
        if block.number > lastKeptHeight + 1 {
            servedRequests.formUnion(all.map(\.id).filter(kept.miningRequests.contains))
        }
        // Overrides have no signature, so the signers of an invalid block can invent them.
        let isTrusted: Bool = block.number < invalidHeight
        let overrides: [Override] = all.filter {
            keepsOverrides && !$0.isMining && !kept.unrequestedOverrides.contains($0.id)
                && (isTrusted || kept.requested.contains($0.requestDigest))
        }
        var entries: [ReplayEntry] = overrides.map { ReplayEntry($0, group: group) }
        for transaction in block.transactions {
            let code: Hash32? = try codeHash(calledBy: transaction, account)
            var traits: ReplayEntry.Traits = code == nil ? [] : .needsCode
            if !isExecuted { traits.formUnion(presumedCodeTrait(of: transaction)) }
            if !isTrusted, !kept.requested.contains(transaction.hash) { traits.insert(.unrequested) }
            if transaction.maxFeePerGas < block.header.baseFeePerGas { traits.insert(.underpriced) }
            entries.append(ReplayEntry(transaction, group: group, traits: traits))
            if isExecuted, !transaction.value.isZero { entries[entries.count - 1].codeHash = code }
        }
        // The lasting overrides of an empty block join the next one.
        if !block.transactions.isEmpty || overrides.contains(where: { !$0.isLasting }) { group += 1 }
        return entries
    }

    /// - Parameter account: An account before the rollback.
    public func pendingEntries<Failure>(account: (Address) throws(Failure) -> Account?) throws(Failure) -> [ReplayEntry]
    {
        try kept.pending.map { transaction throws(Failure) in
            let needsCode: Bool = try codeHash(calledBy: transaction, account) != nil
            return ReplayEntry(transaction, group: group, state: .pending, traits: needsCode ? .needsCode : [])
        }
    }

    /// Nil if the recipient has no code.
    private func codeHash<Failure>(calledBy transaction: Transaction, _ account: (Address) throws(Failure) -> Account?)
        throws(Failure) -> Hash32?
    {
        guard let recipient = transaction.to, let found = try account(recipient), found.hasCode else { return nil }
        return found.codeHash
    }

    /// A halted node has only followed the block, so nothing but the transactions shows which accounts were contracts.
    private mutating func presumedCodeTrait(of transaction: Transaction) -> ReplayEntry.Traits {
        if transaction.to.map(created.contains) == true { return .needsCode }
        guard !transaction.data.isEmpty else { return [] }
        guard transaction.to == nil else { return transaction.value.isZero ? [] : .needsCode }
        // A transaction without a valid signature creates nothing.
        if created.count < Self.createdMax, let creator = try? transaction.recoverSender() {
            created.insert(createAddress(sender: creator, nonce: transaction.nonce))
        }
        return []
    }
}

extension RecoveryRecord {
    /// Whether a node that rolls back to `height` keeps its cheat codes. Those of a fork's losing branch are discarded.
    public func keepsOverrides(above height: Height) -> Bool {
        keepsTransactions && (commonHeight == nil || height == self.height)
    }
}

extension Override {
    /// It covers the change too, because signers can use the id of a real request.
    public var requestDigest: Hash32 { keccak256(rlp) }
}
