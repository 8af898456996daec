package import ChainAccess
package import Crypto
package import OffChain
package import Primitives

/// The operator's response to a transfer. Only an entry that leads to a root on chain shows that it was included.
package enum TransferResponse: String, CaseIterable, Sendable {
    case queued, spent, unknownCoin, exitOpen, wrongSignature, busy, unavailable
}

/// Orders transfers into blocks, stores each block before it submits its root, and serves entries.
///
/// Its memory follows the number of coins. Transfers that wait for a block are not stored, because wallets repeat them.
package struct PlasmaOperator: Sendable {
    private struct Deposit: Sendable {
        let owner: Address
        let start: UInt64
    }

    struct StoredHolding: RLPDecodable {
        let coin: CoinID
        let holding: CoinHolding

        init(from decoder: inout RLPDecoder) throws(RLPError) {
            let (coin, owner, block): (CoinID, Address, UInt64) = try decoder.fields()
            (self.coin, holding) = (coin, CoinHolding(owner, since: block))
        }
    }

    package let contract: PlasmaContract
    /// The blocks in its store, and those whose roots are on chain.
    package private(set) var blockCount: UInt64
    package private(set) var submittedCount: UInt64 = 0
    package private(set) var isDeployed = false
    /// By coin: the claimant.
    package private(set) var exits: [CoinID: Address] = [:]
    /// Whether the chain has a root that the store lacks. The operator can then no longer tell who owns a coin.
    package private(set) var hasLostStore = false
    /// The transfers in its blocks since it started.
    package private(set) var transferCount: UInt64 = 0
    /// Blocks whose entries it does not serve, because of an injected fault.
    package private(set) var withheld: Set<UInt64> = []

    private let store: PlasmaBlockStore
    private var scheduler: CallScheduler<Bool>
    private var cursor: ChainCursor = .init()
    private var head: BlockSummary? { cursor.head }
    /// The coins that the contract holds.
    private var deposits: [CoinID: Deposit] = [:]
    /// Of the coins that have been transferred.
    private var holdings: [CoinID: CoinHolding] = [:]
    private var queue: [CoinID: (transfer: CoinTransfer, isValid: Bool)] = [:]

    private static let countKey: Bytes = [PlasmaTable.blockCount.rawValue]

    package init(key: AccountKey, contract: PlasmaContract, records: any DurableRecords) throws(RecordFailure) {
        (self.contract, store) = (contract, PlasmaBlockStore(records: records))
        scheduler = CallScheduler(key: key, proxy: contract.proxy)
        blockCount = try records.value(at: Self.countKey) ?? 0
        for stored: StoredHolding in try records.values(startingWith: [PlasmaTable.holding.rawValue]) {
            holdings[stored.coin] = stored.holding
        }
    }

    package var hasReadChain: Bool { head != nil }
    package var problems: [InclusionObstacle] { scheduler.problems }
    package var isSending: Bool { scheduler.isSending }
    package var coinCount: Int { deposits.count }
    package var queuedCount: Int { queue.count }

    // MARK: Requests

    package mutating func submit(_ transfer: CoinTransfer) -> TransferResponse {
        guard hasReadChain, !hasLostStore else { return .unavailable }
        guard let holding = holding(of: transfer.coin) else { return .unknownCoin }
        if let queued = queue[transfer.coin] { return queued.transfer == transfer ? .queued : .busy }
        guard transfer.previous >= holding.block else { return .spent }
        guard exits[transfer.coin] == nil else { return .exitOpen }
        guard queue.count < PlasmaLimits.transfersMax else { return .busy }
        guard transfer.spends(holding, in: contract.domain) else { return .wrongSignature }
        queue[transfer.coin] = (transfer, true)
        return .queued
    }

    /// Nil unless the contract holds the coin, and the next block is part of its history.
    private func holding(of coin: CoinID) -> CoinHolding? {
        guard let deposit = deposits[coin], deposit.start <= blockCount else { return nil }
        return holdings[coin] ?? CoinHolding(deposit.owner, since: 0)
    }

    /// Nil for a block that does not exist or is withheld.
    package func entry(of coin: CoinID, in block: UInt64) throws(RecordFailure) -> CoinEntry? {
        withheld.contains(block) ? nil : try store.entry(of: coin, in: block)
    }

    // MARK: Injected faults

    /// Makes a block at once, with the queued transfers and one that is not checked.
    ///
    /// - Returns: The block, and the coin's entry.
    package mutating func forge(
        _ transfer: CoinTransfer, withholding: Bool
    ) throws(RecordFailure) -> (block: UInt64, entry: CoinEntry?) {
        let isValid: Bool = holding(of: transfer.coin).map { transfer.spends($0, in: contract.domain) } ?? false
        queue[transfer.coin] = (transfer, isValid)
        try sealBlock()
        if withholding { withheld.insert(blockCount) }
        return (blockCount, try store.entry(of: transfer.coin, in: blockCount))
    }

    package mutating func releaseBlocks() { withheld = [] }

    // MARK: The chain

    /// - Returns: Why a transaction keeps failing.
    /// - Throws: A `ChainError`, after which it can continue, or a `RecordFailure`, after which it must not.
    package mutating func step(on chain: some ChainView) async throws -> [String] {
        try await scheduler.update(on: chain)
        let height: Height = try await follow(chain)
        if let head { _ = try await scheduler.readBalance(after: head, on: chain) }
        // One block at a time, so that the transfers of one block of the chain share a root.
        if !queue.isEmpty, submittedCount == blockCount, !hasLostStore { try sealBlock() }
        var calls: [ScheduledCall<Bool>] = []
        if !isDeployed {
            calls = [ScheduledCall(purpose: false, call: contract.proxy.call(deploying: contract.creationCode))]
        } else if submittedCount < blockCount, !hasLostStore {
            let count: Int = head?.capacity(gasEach: PlasmaLimits.rootGas, countMax: PlasmaLimits.rootsPerCallMax) ?? 1
            let roots: [Hash32] = try (submittedCount + 1...blockCount).prefix(count).map {
                guard let root = try store.root(of: $0) else {
                    throw RecordFailure("the root of block \($0) is missing")
                }
                return root
            }
            let call = ContractCall(PlasmaABI.submitBlocks, (submittedCount + 1, roots), to: contract.address)
            calls = [ScheduledCall(purpose: true, call: call)]
        }
        try store.records.commit([])
        return try await scheduler.submit(calls, asOf: height, on: chain).map(\.reason)
    }

    private mutating func sealBlock() throws(RecordFailure) {
        let (block, sealed) = (blockCount + 1, queue.values.sorted { $0.transfer.coin < $1.transfer.coin })
        var writes = PlasmaBlockStore.writes(of: sealed.map(\.transfer), block: block)
        for (transfer, isValid) in sealed where isValid {
            holdings[transfer.coin] = CoinHolding(transfer.owner, since: block)
            var record = RLPEncoder()
            record.fields(transfer.coin, transfer.owner, block)
            writes.append((PlasmaTable.holding.key(transfer.coin), record.bytes))
        }
        try store.records.commit(writes + [(Self.countKey, block.rlp)])
        (blockCount, transferCount, queue) = (block, transferCount + UInt64(sealed.count), [:])
    }

    /// - Returns: The block that it has reached.
    private mutating func follow(_ chain: some ChainView) async throws -> Height {
        guard let update = try await cursor.next(on: chain) else { return head?.height ?? 0 }
        if update.isFromStart {
            cursor.rewind()
            (isDeployed, deposits, exits, submittedCount, hasLostStore) = (false, [:], [:], 0, false)
            scheduler.noteRollback()
        }
        if !isDeployed {
            isDeployed = try await !chain.code(of: contract.address, at: .height(update.head.height)).isEmpty
        }
        // The logs are not kept. If reading fails after some have been applied, it must start over.
        var damage: RecordFailure?
        try await chain.readLogs(matching: LogQuery(contract: contract.address, topics: []), in: update.committed) {
            logs throws(ChainError) in
            for log in logs {
                cursor.rewind()
                let event = try PlasmaLog(log)
                do throws(RecordFailure) { try apply(event) } catch { damage = error }
            }
            return true
        }
        if let damage { throw damage }
        try await chain.confirm(update.head)
        cursor.advance(by: update)
        return update.head.height
    }

    private mutating func apply(_ log: PlasmaLog) throws(RecordFailure) {
        switch log {
        case .submitted(let block, let root):
            submittedCount = block
            if try store.root(of: block) != root { hasLostStore = true }
        case .deposited(let coin, let owner, _, let start): deposits[coin] = Deposit(owner: owner, start: start)
        case .started(let coin, let claimant): exits[coin] = claimant
        case .refuted(let coin, _, _): exits[coin] = nil
        case .paid(let coin, _, _): (deposits[coin], exits[coin]) = (nil, nil)
        case .checkpointed, .challenged, .dismissed, .revealed: break
        }
    }
}
