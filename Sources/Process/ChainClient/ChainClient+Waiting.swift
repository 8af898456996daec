import Chain
public import ChainAccess
import Configuration
public import Crypto
public import Primitives
import Waiting

// Commands wait for their transactions. Agents do not: they call `TransactionSender.update` in their own loop.
extension ChainClient {
    /// How long a command waits for a block to include its transaction.
    public static let inclusionTimeout = Duration.seconds(60)
    private static let stallCheckInterval = Duration.seconds(1)
    /// While blocks come, only every so many checks ask all nodes, which may be under load.
    private static let liveCheckPeriod: Int = 4
    /// How often a call is submitted if other senders keep using its nonce.
    private static let submissionsMax = 10

    /// Sends a transaction and returns its receipt. A call that would revert is rejected first, with its reason.
    ///
    /// - Throws: Also if the transaction reverted in its block.
    @discardableResult
    public func send(
        _ call: ContractCall, from key: AccountKey, fees: FeePolicy = .prompt, gasLimit: Gas? = nil
    ) async throws(ChainError) -> ChainReceipt {
        let receipt = try await include(call, from: key, fees: fees, gasLimit: gasLimit)
        guard receipt.succeeded else {
            throw .failed(
                "a transaction failed on chain \(chainID)", reason: "see transaction \(receipt.transaction.hex)")
        }
        return receipt
    }

    /// The same as `send`, but also returns the receipt of a transaction that reverted.
    public func include(
        _ call: ContractCall, from key: AccountKey, fees: FeePolicy = .prompt, gasLimit: Gas? = nil
    ) async throws(ChainError) -> ChainReceipt {
        var sender = TransactionSender(key: key, fees: fees)
        var result = TransactionResult.replaced
        for _ in 0..<Self.submissionsMax where result == .replaced {
            try await sender.submit(call, gasLimit: gasLimit, on: self)
            result = try await settle(&sender)[0].result
        }
        guard case .included(let receipt) = result else {
            throw .failed("a transaction from \(key.address) was not included", reason: result.failure ?? "")
        }
        return receipt
    }

    /// Sends many transactions from one account, without waiting in between, and returns when all have succeeded.
    public func sendAll(_ calls: [ContractCall], from key: AccountKey, gasLimit: Gas) async throws(ChainError) {
        var sender = TransactionSender(key: key)
        var rest = calls.map { (call: $0, submissions: 0) }[...]
        while !rest.isEmpty {
            var sent: [PendingTransaction.ID: (call: ContractCall, submissions: Int)] = [:]
            while sender.pending.count < TransactionSender.pendingMax, let next = rest.popFirst() {
                let id = try await sender.submit(next.call, gasLimit: gasLimit, on: self)
                sent[id] = (next.call, next.submissions + 1)
            }
            for (id, result) in try await settle(&sender) {
                if result == .replaced, let entry = sent[id], entry.submissions < Self.submissionsMax {
                    rest.append(entry)
                } else if let failure = result.failure {
                    throw .failed("a transaction from \(key.address) failed", reason: failure)
                }
            }
        }
    }

    /// Runs `work`, and meanwhile reports why the chain makes no block. For waits that cannot poll a `WaitNotice`, such
    /// as a request that the node holds until the next block.
    public func reportingStalls<Value, Failure: Error>(
        during work: () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        let watcher = Task {
            var (notice, seen, checks): (WaitNotice, Height?, Int) = (WaitNotice(self), nil, 0)
            while await Poll(every: Self.stallCheckInterval).next() {
                // If no node responds, the notice says so.
                let height: Height? = try? await height()
                checks += 1
                if height == seen || height == nil || checks.isMultiple(of: Self.liveCheckPeriod) {
                    await notice.reportIfDue()
                }
                seen = height
            }
        }
        defer { watcher.cancel() }
        return try await work()
    }

    /// Waits until `sender` has no pending transaction, and reports why if that takes long.
    ///
    /// - Parameter timeout: Counted from the last result.
    public func settle(
        _ sender: inout TransactionSender, timeout: Duration = inclusionTimeout
    ) async throws(ChainError) -> [(id: PendingTransaction.ID, result: TransactionResult)] {
        var results: [(id: PendingTransaction.ID, result: TransactionResult)] = []
        var (notice, end) = (WaitNotice(self, senders: [sender.account]), ContinuousClock.now + timeout)
        defer { for entry in sender.pending { Submissions.keep(entry.transaction.hash.hex) } }
        while true {
            var silence: ChainError?
            do throws(ChainError) {
                let before: [PendingTransaction] = sender.pending
                let new = try await sender.update(on: self)
                for (id, result) in new where result.isWithoutEffect {
                    for hash in before.first(where: { $0.id == id })?.hashes ?? [] { Submissions.retract(hash.hex) }
                }
                results += new
                if !new.isEmpty { (notice, end) = (WaitNotice(self, senders: [sender.account]), .now + timeout) }
            } catch {
                // A node that restarts still has the transaction, and `update` sends it again to one that does not.
                guard error.isUnavailable else { throw error }
                silence = error
            }
            guard let first = sender.pending.first else { return results }
            guard !Task.isCancelled else { throw .cancelled }
            let reason = silence?.description ?? (first.waitReason == .inPool ? nil : first.waitReason.description)
            guard ContinuousClock.now < end else {
                let cause: String? = await obstacle(for: [sender.account])?.message ?? reason
                throw .failed(
                    "\(first.transaction.hash.hex) is still pending on chain \(chainID)",
                    reason: "no block included it within \(timeout.text)" + (cause.map { ": \($0)" } ?? ""))
            }
            await notice.waitForChange(reason)
        }
    }

    /// Checks a condition now and after each change of the chain.
    ///
    /// - Parameter senders: The accounts whose transactions the condition needs, if they are known.
    /// - Returns: False if the time ran out.
    package func wait(
        atMost timeout: Duration, for senders: [Address] = [], until condition: () async throws(ChainError) -> Bool
    ) async throws(ChainError) -> Bool {
        var notice: WaitNotice = WaitNotice(self, senders: senders)
        let end: ContinuousClock.Instant = .now + timeout
        while try await !condition() {
            guard !Task.isCancelled else { throw .cancelled }
            guard .now < end else { return false }
            await notice.waitForChange()
        }
        return true
    }

    /// The same for a condition that needs empty blocks. See `mining`.
    package func waitForBlocks(atMost timeout: Duration, until condition: () async throws(ChainError) -> Bool)
        async throws(ChainError) -> Bool
    {
        try await mining { () throws(ChainError) in try await wait(atMost: timeout, until: condition) }
    }

    /// Returns when blocks have included what these accounts have in the pool now.
    package func waitForPendingTransactions(of accounts: [Address]) async throws(ChainError) {
        for account in accounts {
            let goal: UInt64 = try await nonce(of: account, at: .pending)
            let isDone: Bool = try await wait(atMost: Self.inclusionTimeout, for: [account]) { () throws(ChainError) in
                try await nonce(of: account, at: .latest) >= goal
            }
            guard isDone else {
                throw .failed(
                    "\(account) has pending transactions on chain \(chainID)", reason: "no block has included them")
            }
        }
    }
}

extension TransactionResult {
    /// Another node may still have a transaction that this one has dropped, or lost in a rollback.
    fileprivate var isWithoutEffect: Bool {
        if case .included(let receipt) = self { !receipt.succeeded } else { self == .replaced }
    }
}
