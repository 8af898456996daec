package import ChainAccess
package import Crypto
package import Primitives

/// A transaction that a node needs. It is derived from the chain's state, so it stays due until that shows its effect.
package struct ScheduledCall<Purpose: Hashable & Sendable>: Sendable {
    package let purpose: Purpose
    package let call: ContractCall
    /// An upper bound. An estimate runs all pending transactions, so with this one is made only after a failure.
    package var gasLimit: Gas?
    /// Calls that work only after this one, and can therefore not be estimated. They are sent with it.
    package var sequel: [(call: ContractCall, gasLimit: Gas)] = []

    package init(purpose: Purpose, call: ContractCall) { (self.purpose, self.call) = (purpose, call) }
}

/// Sends the calls that are due, with one transaction at a time for each purpose. It stores nothing.
package struct CallScheduler<Purpose: Hashable & Sendable>: Sendable {
    private struct Attempt: Sendable {
        var transactions: [PendingTransaction.ID] = []
        /// The call is not sent again before the agent has read this block.
        var notBefore: Height = 0
        var failures = 0
        /// Of the latest transaction that failed, until it is reported.
        var unreportedFailure: InclusionObstacle?
        /// Why it keeps failing.
        var problem: InclusionObstacle?
        /// What its transaction sends to the creator of the CREATE2 proxy, for that one's gas.
        var proxyFunding: UInt256 = 0
    }

    /// What its transactions have cost, without those that a rollback has discarded.
    package var gasSpent: UInt256 { costs.total }
    /// Whether a call is pending, or due and not known to keep failing.
    package var isSending: Bool {
        attempts.values.contains { !$0.transactions.isEmpty || $0.failures < Self.failuresUntilWarning }
    }

    /// Why the account cannot pay for gas. Nil if it can.
    package private(set) var shortage: InclusionObstacle?
    /// Why the node cannot perform its duties.
    package var problems: [InclusionObstacle] {
        if let shortage { return [shortage] }
        let all: Set<InclusionObstacle> = Set(
            attempts.values.compactMap(\.problem) + [sender.obstacle].compactMap(\.self))
        return Array(all.sorted { $0.description < $1.description }.prefix(Self.problemsMax))
    }

    private static var problemsMax: Int { 4 }
    private var balance: UInt256 = 0
    private var costs = TransactionCosts()

    private let proxy: DeploymentProxy
    private var sender: TransactionSender
    private var attempts: [Purpose: Attempt] = [:]

    /// Nodes race for some calls, and the loser's fails. A call that fails this often is reported.
    private static var failuresUntilWarning: Int { 4 }

    package init(key: AccountKey, proxy: DeploymentProxy) {
        (sender, self.proxy) = (TransactionSender(key: key, ownsAccount: true, hasDeadlines: true), proxy)
    }

    /// Collects results. Call it before reading the chain, so that what is read is not older than they are.
    package mutating func update(on chain: some ChainView) async throws(ChainError) {
        try await costs.review(for: sender.account, on: chain)
        for (id, result) in try await sender.update(on: chain) {
            guard let purpose = attempts.first(where: { $0.value.transactions.contains(id) })?.key else { continue }
            attempts[purpose]?.transactions.removeAll { $0 == id }
            if case .included(let receipt) = result {
                attempts[purpose]?.notBefore = receipt.height
                costs.note(receipt, prepaying: attempts[purpose]?.proxyFunding ?? 0)
            }
            guard let failure = InclusionObstacle(result, of: sender.account) else {
                attempts[purpose]?.problem = nil
                continue
            }
            attempts[purpose]?.failures += 1
            attempts[purpose]?.unreportedFailure = failure
        }
    }

    /// Reads the account's balance. Call it in every step, because a cheat code changes that without a block.
    package mutating func readBalance(after head: BlockSummary, on chain: some ChainView) async throws(ChainError)
        -> UInt256
    {
        let found: UInt256 = try await chain.balance(of: sender.account, at: .height(head.height))
        for (purpose, attempt) in attempts where found > balance && attempt.problem != nil {
            attempts[purpose]?.notBefore = 0
        }
        (balance, shortage) = (
            found, TransactionSender.shortage(of: sender.account, balance: found, baseFee: head.baseFee)
        )
        return found
    }

    package mutating func noteRollback() {
        costs.noteRollback()
        for purpose in attempts.keys { attempts[purpose]?.notBefore = 0 }
    }

    /// Submits those calls that are not pending already, in their order, as far as the sender has room.
    ///
    /// - Parameter height: The block from whose state the calls were derived.
    /// - Returns: The calls that keep failing, and why.
    package mutating func submit(
        _ calls: [ScheduledCall<Purpose>], asOf height: Height, on chain: some ChainView
    ) async throws(ChainError) -> [(purpose: Purpose, reason: String)] {
        let due = Set(calls.map(\.purpose))
        attempts = attempts.filter { !$0.value.transactions.isEmpty || due.contains($0.key) }
        var warnings: [(purpose: Purpose, reason: String)] = []
        for call in calls where sender.pending.count < TransactionSender.pendingMax {
            var attempt = attempts[call.purpose] ?? Attempt()
            guard attempt.transactions.isEmpty, height >= attempt.notBefore else { continue }
            defer { attempts[call.purpose] = attempt }
            attempt.proxyFunding = 0
            if attempt.failures >= Self.failuresUntilWarning, let failure = attempt.unreportedFailure.take() {
                warnings.append((call.purpose, failure.message))
                attempt.problem = failure
            }
            do throws(ChainError) {
                if call.call.to == proxy.own, try await chain.code(of: proxy.own, at: .latest).isEmpty {
                    try await restoreProxy(&attempt, on: chain)
                } else {
                    try await send(
                        call, gasLimit: attempt.failures == 0 ? call.gasLimit : nil, &attempt.transactions, on: chain)
                }
            } catch {
                guard !error.isUnavailable else { throw error }
                attempt.failures += 1
                if attempt.failures >= Self.failuresUntilWarning { warnings.append((call.purpose, error.description)) }
                // With automine there may be no further block, and so no further attempt.
                if attempt.failures >= Self.failuresUntilWarning
                    || ![.reverted, .poolFull, .syncing].contains(error.rejection)
                {
                    attempt.problem = InclusionObstacle(error, of: sender.account)
                }
            }
            if attempt.transactions.isEmpty { attempt.notBefore = height + 1 }
        }
        return warnings
    }

    private mutating func send(
        _ due: ScheduledCall<Purpose>, gasLimit: Gas?, _ sent: inout [PendingTransaction.ID], on chain: some ChainView
    ) async throws(ChainError) {
        let gasLimit: Gas = if let gasLimit { gasLimit } else { try await sender.gasLimit(for: due.call, on: chain) }
        // If a rollback has just removed the contract, the call would succeed as a plain transfer.
        if let contract = due.call.to, !due.call.value.isZero, try await chain.code(of: contract, at: .latest).isEmpty {
            throw .unavailable(reason: "the chain was rolled back, and has no contract at \(contract)")
        }
        sent.append(try await sender.submit(due.call, gasLimit: gasLimit, on: chain))
        for (call, gasLimit) in due.sequel { sent.append(try await sender.submit(call, gasLimit: gasLimit, on: chain)) }
    }

    /// A rollback may also have removed the CREATE2 proxy. Its creator must be funded, and its transaction sent again.
    private mutating func restoreProxy(_ attempt: inout Attempt, on chain: some ChainView) async throws(ChainError) {
        let balance: UInt256 = try await chain.balance(of: proxy.creator, at: .latest)
        if let transfer = try await proxy.funding(on: chain) {
            // Another node may be funding it, and nobody can take a surplus back.
            guard try await chain.balance(of: proxy.creator, at: .pending) == balance else { return }
            attempt.proxyFunding = transfer.value
            return attempt.transactions.append(try await sender.submit(transfer, on: chain))
        }
        do throws(ChainError) { try await chain.submit(proxy.creation) } catch {
            guard error.rejection == .alreadyKnown else { throw error }
        }
    }
}

/// The sum of an account's fees. After a rollback it asks for the receipts of the latest transactions again.
private struct TransactionCosts: Sendable {
    /// Oldest first. A discarded transaction has no cost.
    private var recent: [(hash: Hash32, cost: UInt256?, prepaid: UInt256)] = []
    private var earlier: UInt256 = 0
    private var reviewsLeft: Int = 0

    private static let recentMax: Int = 256
    /// A rollback that keeps transactions needs some blocks to include them again.
    private static let reviewsMax: Int = 100

    var total: UInt256 { recent.compactMap(\.cost).reduce(earlier, +) }

    /// - Parameter amount: What the transaction has sent for another account's fee. Nil if that was noted before.
    mutating func note(_ receipt: ChainReceipt, prepaying amount: UInt256? = nil) {
        let prepaid: UInt256 = amount ?? recent.first { $0.hash == receipt.transaction }?.prepaid ?? 0
        recent.removeAll { $0.hash == receipt.transaction }
        recent.append((receipt.transaction, UInt256(receipt.gasUsed) * receipt.gasPrice + prepaid, prepaid))
        if recent.count > Self.recentMax { earlier += recent.removeFirst().cost ?? 0 }
    }

    mutating func noteRollback() { reviewsLeft = Self.reviewsMax }

    mutating func review(for account: Address, on chain: some ChainView) async throws(ChainError) {
        guard reviewsLeft > 0 else { return }
        let isFirst: Bool = reviewsLeft == Self.reviewsMax
        let hashes: [Hash32] = recent.filter { isFirst || $0.cost == nil }.map(\.hash)
        guard !hashes.isEmpty else { return reviewsLeft = 0 }
        let progress: AccountProgress = try await chain.progress(of: account, transactions: hashes)
        if isFirst { recent = recent.map { ($0.hash, nil, $0.prepaid) } }
        for receipt in progress.receipts { note(receipt) }
        reviewsLeft -= 1
    }
}
