import Chain
public import Crypto
public import Primitives

/// Sends the transactions of one account on one chain, and follows each until its result is known.
///
/// It assigns nonces, raises the fees when the base fee passes them, sends a transaction again if the node lacks it (as
/// after a failover), and notices rollbacks. It never waits: its owner calls `update` regularly.
public struct TransactionSender: Sendable {
    public let account: Address
    /// In ascending order of nonce.
    public private(set) var pending: [PendingTransaction] = []
    /// The era that was seen last. It changes when the chain is rolled back.
    public var era: UInt64 { eras.era }

    private let key: AccountKey
    private let policy: FeePolicy
    /// Nil unless it owns the account.
    private let blockedBlocksMax: Height?
    private var submitted: UInt64 = 0
    private var updates: UInt64 = 0
    private var eras: EraTracker = .init()
    /// The foreign nonce that holds up `pending`, and the height at which that was first seen.
    private var blocked: (nonce: UInt64, since: Height)?
    /// The fees of the last attempt to cancel that nonce.
    private var cancellation: (nonce: UInt64, fees: FeeOffer)?
    /// The latest calls that have run out of gas, oldest first.
    private var underestimated: [ContractCall] = []

    /// The gas limit of a transaction (EIP-7825).
    public static let gasMax: Gas = 1 << 24
    public static let pendingMax = 256
    /// Attempts to find a free nonce while other senders use the same account.
    static let nonceAttemptsMax = 10
    /// Blocks after which an owner cancels a foreign transaction that holds up its own.
    static let blockedBlocksMax: Height = 8
    /// A transaction that the node did not accept is offered again in every update whose number is a multiple of this.
    static let retryPeriod: UInt64 = 8
    /// Blocks that may pass a transaction over before it is offered to other nodes.
    static let rebroadcastBlocks: Height = 4
    private static let underestimatedMax: Int = 16
    /// Enough for a typical duty, such as answering the close of a channel.
    private static let dutyGas: Gas = 300_000
    /// Blocks after which a pending transaction is an `obstacle`.
    static let overdueBlocks: Height = 12

    /// - Parameters:
    ///   - ownsAccount: Whether nobody else sends from the account. A stuck transaction that an earlier process left in
    ///     the pool is then cancelled.
    ///   - hasDeadlines: Whether that must happen as soon as two blocks have passed it over.
    public init(
        key: AccountKey, fees policy: FeePolicy = .prompt, ownsAccount: Bool = false, hasDeadlines: Bool = false
    ) {
        (self.key, account, self.policy) = (key, key.address, policy)
        blockedBlocksMax = !ownsAccount ? nil : hasDeadlines ? 2 : Self.blockedBlocksMax
    }

    /// Why the first pending transaction has been passed over for many blocks. Its owner reports that as a health finding.
    public private(set) var obstacle: InclusionObstacle?
    /// The head at which that was found.
    private var obstacleHeight: Height?

    /// Why an agent with this balance could not act when a duty arises. Nil if it could.
    public static func shortage(of account: Address, balance: UInt256, baseFee: UInt256) -> InclusionObstacle? {
        guard !baseFee.isZero, balance / UInt256(dutyGas) < FeeOffer(price: baseFee, tip: FeePolicy.tip).cap else {
            return nil
        }
        return .funds(
            of: account, "\(account) has \(balance.formattedKLAY), which does not pay for the gas of a transaction")
    }

    /// A gas limit for `call`, a quarter above the estimate, or twice that if the call has run out of gas before.
    ///
    /// A call that would revert throws, with its reason.
    public func gasLimit(for call: ContractCall, on chain: some ChainView) async throws(ChainError) -> Gas {
        do throws(ChainError) {
            let estimate: Gas = try await chain.estimateGas(of: call, from: account)
            // A higher estimate shows that the chain allows more, as Amsterdam does for new state (EIP-8037).
            let ceiling: Gas =
                estimate > Self.gasMax ? min(try await chain.head().gasLimit, Gas(UInt32.max)) : Self.gasMax
            let limit: Gas = min(ceiling, estimate) * 5 / 4
            return min(ceiling, underestimated.contains(call) ? 2 * limit : limit)
        } catch {
            guard case .rejected = error, case let balance = try await chain.balance(of: account), balance < call.value
            else { throw error }
            let (needed, found) = call.value.formattedKLAY(versus: balance)
            throw .unaffordable("\(account) cannot pay \(needed)", reason: "its balance is \(found)")
        }
    }

    /// The balance that is left to send after reserving the fees for `gas`.
    public func spendable(reserving gas: Gas, on chain: some ChainView) async throws(ChainError) -> UInt256 {
        let balance = try await chain.balance(of: account)
        let cost = policy.offer(at: try await chain.fees(), balance: balance).cap * UInt256(gas)
        return balance > cost ? balance - cost : 0
    }

    /// Signs `call` with the next free nonce and submits it. If this throws, nothing was sent.
    ///
    /// - Parameter gasLimit: Nil to estimate it. It is lowered to the gas limit of a block.
    @discardableResult
    public mutating func submit(
        _ call: ContractCall, gasLimit: Gas? = nil, on chain: some ChainView
    ) async throws(ChainError) -> PendingTransaction.ID {
        guard pending.count < Self.pendingMax else {
            throw .failed("cannot send from \(account)", reason: "\(Self.pendingMax) transactions are pending already")
        }
        var gas: Gas = if let gasLimit { gasLimit } else { try await self.gasLimit(for: call, on: chain) }
        let balance = try await chain.balance(of: account)
        let fees = policy.offer(at: try await chain.fees(), balance: balance)
        var attempts = 0
        while true {
            attempts += 1
            let progress = try await chain.progress(of: account, transactions: [])
            if pending.isEmpty || progress.era > era { eras = EraTracker(era: progress.era) }
            var nonce = progress.pendingNonce
            while pending.contains(where: { $0.nonce == nonce }) { nonce += 1 }
            let transaction = sign(call, nonce: nonce, gasLimit: gas, fees: fees, on: chain)
            do throws(ChainError) {
                try await chain.submit(transaction)
            } catch {
                let isNonceUsed = [.alreadyKnown, .nonceTooLow, .nonceTaken].contains(error.rejection)
                if isNonceUsed, attempts < Self.nonceAttemptsMax { continue }
                if error.rejection == .aboveBlockGasLimit, case let limit = try await chain.head().gasLimit, limit < gas
                {
                    gas = limit
                    continue
                }
                if balance.isZero, error.rejection == .insufficientFunds {
                    throw .unaffordable(
                        "\(account) has no KLAY on chain \(chain.chainID) to pay for gas", reason: "\(error)")
                }
                // Without a response the node may have it, so it must be followed like any other.
                guard error.isUnavailable else { throw error }
            }
            return track(call, transaction)
        }
    }

    /// Stops following the pending transactions. A block may still include them.
    public mutating func abandonPending() { (pending, obstacle) = ([], nil) }

    private mutating func track(_ call: ContractCall, _ transaction: Transaction) -> PendingTransaction.ID {
        submitted += 1
        let entry = PendingTransaction(id: .init(number: submitted), call: call, transaction: transaction, era: era)
        pending.insert(entry, at: pending.firstIndex { $0.nonce > entry.nonce } ?? pending.endIndex)
        return entry.id
    }

    private func sign(
        _ call: ContractCall, nonce: UInt64, gasLimit: Gas, fees: FeeOffer, on chain: some ChainView
    ) -> Transaction {
        .signed(
            Transaction.Content(call, chainID: chain.chainID, nonce: nonce, gasLimit: gasLimit, fees: fees), by: key)
    }

    /// Checks the pending transactions, and sends again or reprices those that need it.
    ///
    /// - Returns: The results that have become known, each exactly once. If this throws, no result is lost.
    public mutating func update(
        on chain: some ChainView
    ) async throws(ChainError) -> [(id: PendingTransaction.ID, result: TransactionResult)] {
        guard !pending.isEmpty else { return [] }
        updates += 1
        var progress = try await chain.progress(of: account, transactions: [])
        let used = pending.filter { $0.nonce < progress.nonce }
        if !used.isEmpty { progress = try await chain.progress(of: account, transactions: used.flatMap(\.hashes)) }
        guard eras.accept(era: progress.era) else { return [] }
        let fees = used.count < pending.count ? try await chain.fees() : nil
        // The council may have lowered the gas limit below that of a transaction which blocks pass over.
        let isPassedOver: Bool = fees != nil && (pending[0].firstSince ?? progress.head) + 1 < progress.head
        let gasMax: Gas = isPassedOver ? try await chain.head().gasLimit : .max

        var results: [(id: PendingTransaction.ID, result: TransactionResult)] = []
        var remaining: [PendingTransaction] = []
        for var entry in pending {
            var result: TransactionResult?
            if entry.nonce < progress.nonce {
                // The receipts of a nonce that was used between the two reads come with the next update.
                if used.contains(where: { $0.id == entry.id }) {
                    result = progress.receipts.first { entry.hashes.contains($0.transaction) }.map { .included($0) }
                    if result == nil, !entry.hashes.contains(where: progress.unfinished.contains) { result = .replaced }
                }
            } else if entry.era != era, entry.nonce >= progress.pendingNonce {
                result = .rolledBack
            } else if let fees {
                result = await keepInPool(&entry, progress, fees, gasMax: gasMax, on: chain)
            }
            if case .included(let receipt) = result { noteGasUse(of: entry, receipt) }
            if let result { results.append((entry.id, result)) } else { remaining.append(entry) }
        }
        pending = remaining
        if let fees { await unblock(progress, fees, on: chain) }
        await noteObstacle(at: progress.head, on: chain)
        return results
    }

    private mutating func noteObstacle(at head: Height, on chain: some ChainView) async {
        guard let first = pending.first else { return obstacle = nil }
        let since: Height = min(head, first.firstSince ?? head)
        pending[0].firstSince = since
        guard head - since >= Self.overdueBlocks else { return obstacle = nil }
        guard obstacle == nil || obstacleHeight != head else { return }
        obstacleHeight = head
        var found: InclusionObstacle =
            if case .notAccepted(let error) = first.waitReason {
                InclusionObstacle(error, of: account)
            } else {
                await chain.obstacle(for: [account], sending: first.transaction)
                    ?? InclusionObstacle(.other, first.waitReason.description)
            }
        found.message = "\(first.transaction.hash.hex) is still pending: \(found.message)"
        obstacle = found
    }

    /// An inner call that runs out of gas leaves each caller a 64th of its gas (EIP-150), so some remains unused.
    private mutating func noteGasUse(of entry: PendingTransaction, _ receipt: ChainReceipt) {
        underestimated.removeAll { $0 == entry.call }
        guard !receipt.succeeded, receipt.gasUsed >= entry.transaction.gasLimit / 8 * 7 else { return }
        underestimated = (underestimated + [entry.call]).suffix(Self.underestimatedMax)
    }

    /// Makes sure that the node has `entry` with a fee cap that covers the base fee, and a gas limit that fits.
    private func keepInPool(
        _ entry: inout PendingTransaction, _ progress: AccountProgress, _ level: FeeLevel, gasMax: Gas,
        on chain: some ChainView
    ) async -> TransactionResult? {
        let (isMissing, isOutdated) = (
            entry.nonce >= progress.pendingNonce, entry.fees.cap < level.baseFee || entry.transaction.gasLimit > gasMax
        )
        guard isMissing || isOutdated else {
            entry.waitReason = .inPool
            // A node can receive blocks through a peer, and still be unable to pass transactions on to validators.
            let offeredAt = entry.offeredAt ?? progress.head
            let isOverdue = progress.head >= offeredAt + Self.rebroadcastBlocks
            entry.offeredAt = isOverdue ? progress.head : offeredAt
            if isOverdue { await chain.rebroadcast(entry.transaction) }
            return nil
        }
        guard entry.waitReason == .inPool || updates.isMultiple(of: Self.retryPeriod) else { return nil }
        var transaction = entry.transaction
        if isOutdated {
            // Replacing what fits into no block needs no higher fees, which the account may be unable to pay.
            let fees: FeeOffer =
                entry.fees.cap >= level.baseFee
                ? entry.fees : policy.offer(at: level, balance: .max).replacing(entry.fees)
            transaction = sign(
                entry.call, nonce: entry.nonce, gasLimit: min(transaction.gasLimit, gasMax), fees: fees, on: chain)
        }
        var failure: ChainError?
        do throws(ChainError) { try await chain.submit(transaction) } catch { failure = error }
        if failure?.rejection == .alreadyKnown { failure = nil }
        if isOutdated, failure?.isUnavailable ?? true { entry.reprice(to: transaction) }
        entry.waitReason = failure.map { .notAccepted($0) } ?? .inPool
        guard isMissing, case .rejected(let rejection) = failure, [.insufficientFunds, .other].contains(rejection.kind)
        else { return nil }
        return .dropped(rejection)
    }

    /// Notices a foreign nonce that holds up the pending transactions. An owner fills it with an empty transfer.
    private mutating func unblock(_ progress: AccountProgress, _ level: FeeLevel, on chain: some ChainView) async {
        guard let first = pending.first, progress.nonce < first.nonce else { return blocked = nil }
        let since = blocked.flatMap { $0.nonce == progress.nonce ? $0.since : nil } ?? progress.head
        blocked = (progress.nonce, since)
        // Until a block has passed it over, the foreign transaction is merely earlier in the queue.
        guard progress.head > since || progress.pendingNonce <= progress.nonce else { return }
        var reason = WaitReason.behind(nonce: progress.nonce, account: account)
        if let blockedBlocksMax, progress.head >= since + blockedBlocksMax {
            // Its fees are unknown, but each attempt doubles the offer until the pool accepts it.
            let offer: FeeOffer =
                cancellation.flatMap { $0.nonce == progress.nonce ? $0.fees : nil }
                ?? policy.offer(at: level, balance: .max)
            let fees =
                offer.cap.isZero ? offer : FeeOffer(tip: offer.tip * 2, cap: offer.cap * 2, isLegacy: level.isLegacy)
            let empty = ContractCall(to: account)
            blocked = (progress.nonce, progress.head)
            do throws(ChainError) {
                try await chain.submit(
                    sign(empty, nonce: progress.nonce, gasLimit: GasAllowance.transfer.execution, fees: fees, on: chain)
                )
            } catch {
                reason = .notAccepted(error)
                if error.rejection == .nonceTaken, fees.cap >> 128 == 0 { cancellation = (progress.nonce, fees) }
            }
        }
        for index in pending.indices { pending[index].waitReason = reason }
    }
}
