import Chain
package import ChainAccess
package import Crypto
package import Primitives

/// Submits a child chain's checkpoints, fault proofs and missing blocks to its parent, and delivers messages both ways.
///
/// It reads all that it has to do from the chains, so it can be killed at any time and several can run at once. It
/// never waits for a block: each duty has at most one pending transaction, and is planned again when that has a result.
package struct Relayer: Sendable {
    /// In the order of urgency.
    enum Duty: Int, CaseIterable {
        case refute, publishBlocks, checkpoint, deliverToParent, updateCouncil, deliverToChild

        var isOnParent: Bool { self != .updateCouncil && self != .deliverToChild }
        /// After a failure. A refutation races against the challenge period.
        var retryDelay: Duration { self == .refute ? .milliseconds(200) : .seconds(1) }
    }

    private struct DutyState {
        var pending: (id: PendingTransaction.ID, logLine: String?, since: Duration)?
        var failure: ChainError?
        var retryAt = Duration.zero
    }

    private let genesis: LineageGenesis
    private let checkpointInterval: Height
    private var parentSender: TransactionSender
    private var childSender: TransactionSender
    private var gap = MissingBlockDetector()
    /// By the raw value of the duty.
    private var duties = Duty.allCases.map { _ in DutyState() }

    /// A transaction that is pending for this long is reported as a problem.
    private static let pendingTimeMax = Duration.seconds(60)
    /// The same, if it is known to need more than a block.
    private static let blockedTimeMax = Duration.seconds(5)

    /// - Parameters:
    ///   - checkpointInterval: Child blocks between checkpoints while no message is waiting.
    ///   - ownsAccount: Whether only relayers use the key. They may then cancel each other's stuck transactions.
    package init(key: AccountKey, genesis: LineageGenesis, checkpointInterval: Height, ownsAccount: Bool = false) {
        (self.genesis, self.checkpointInterval) = (genesis, checkpointInterval)
        parentSender = TransactionSender(key: key, ownsAccount: ownsAccount)
        childSender = TransactionSender(key: key, ownsAccount: ownsAccount)
    }

    /// The number of transactions without a result.
    package var pendingCount: Int { parentSender.pending.count + childSender.pending.count }

    /// Why duties currently fail, each reason once.
    package var problems: [ChainError] {
        duties.compactMap(\.failure).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
    }

    /// Collects results, and submits a transaction for each duty that needs one.
    ///
    /// - Parameter now: The time since any fixed moment.
    /// - Returns: A log line for each transaction that has succeeded.
    package mutating func step(on chains: ChainLineage<some ChainView>, at now: Duration) async -> [String] {
        let lines = await collectResults(on: chains, at: now)
        for duty in Duty.allCases where self[duty].pending == nil && now >= self[duty].retryAt {
            do throws(ChainError) {
                if let action = try await plan(duty, on: chains, at: now) {
                    try await submit(action, on: chains, at: now)
                }
                self[duty].failure = nil
            } catch {
                fail(duty, with: error, at: now)
            }
        }
        return lines
    }

    /// The cheap first half of `step`: follows the pending transactions, and reprices or resends them if necessary.
    package mutating func collectResults(on chains: ChainLineage<some ChainView>, at now: Duration) async -> [String] {
        var lines: [String] = []
        for isParent in [true, false] {
            let waiting = Duty.allCases.filter { $0.isOnParent == isParent && self[$0].pending != nil }
            let chain = isParent ? chains.parent : chains.child
            do throws(ChainError) {
                let results =
                    isParent ? try await parentSender.update(on: chain) : try await childSender.update(on: chain)
                for duty in waiting {
                    if let result = results.first(where: { $0.id == self[duty].pending?.id })?.result {
                        if let line = finish(duty, with: result, on: chain.chainID, at: now) { lines.append(line) }
                    } else {
                        self[duty].failure = delay(of: duty, on: chain.chainID, at: now)
                    }
                }
            } catch {
                for duty in waiting { self[duty].failure = error }
            }
        }
        return lines
    }

    private subscript(duty: Duty) -> DutyState {
        get { duties[duty.rawValue] }
        set { duties[duty.rawValue] = newValue }
    }

    private mutating func plan(
        _ duty: Duty, on chains: ChainLineage<some ChainView>, at now: Duration
    ) async throws(ChainError) -> RelayAction? {
        let planner = RelayPlanner(chains: chains, genesis: genesis)
        switch duty {
        case .refute: return try await planner.refutation(by: parentSender.account)
        case .publishBlocks: return try await planner.blockPublication(noticing: &gap, at: now)
        case .checkpoint: return try await planner.checkpoint(every: checkpointInterval)
        case .deliverToParent: return try await planner.deliveryToParent()
        case .updateCouncil: return try await planner.councilUpdate()
        // The child cannot verify the root's latest seals before it knows the new council.
        case .deliverToChild: return self[.updateCouncil].pending == nil ? try await planner.deliveryToChild() : nil
        }
    }

    private mutating func submit(
        _ action: RelayAction, on chains: ChainLineage<some ChainView>, at now: Duration
    ) async throws(ChainError) {
        // A refutation may need a checkpoint first, and one may be pending already.
        guard self[action.duty].pending == nil else { return }
        let id =
            action.duty.isOnParent
            ? try await parentSender.submit(action.call, on: chains.parent)
            : try await childSender.submit(action.call, on: chains.child)
        self[action.duty].pending = (id, action.logLine, now)
    }

    /// - Returns: The log line, if the transaction has succeeded.
    private mutating func finish(
        _ duty: Duty, with result: TransactionResult, on chain: UInt64, at now: Duration
    ) -> String? {
        let line = self[duty].pending?.logLine
        self[duty] = DutyState()
        switch result {
        case .included(let receipt) where receipt.succeeded: return line
        case .included(let receipt):
            let reason = "see transaction \(receipt.transaction.hex)"
            fail(duty, with: .failed("a transaction failed on chain \(chain)", reason: reason), at: now)
        case .dropped(let rejection): fail(duty, with: .rejected(rejection), at: now)
        // Nothing is wrong with the duty, so it is planned again at once.
        case .replaced, .rolledBack: break
        }
        return nil
    }

    private mutating func fail(_ duty: Duty, with error: ChainError, at now: Duration) {
        self[duty].failure = error
        self[duty].retryAt = now + duty.retryDelay
    }

    /// Why the duty's transaction is overdue. Nil if it is not.
    private func delay(of duty: Duty, on chain: UInt64, at now: Duration) -> ChainError? {
        guard let pending = self[duty].pending,
            let entry = (duty.isOnParent ? parentSender : childSender).pending.first(where: { $0.id == pending.id }),
            now - pending.since >= (entry.waitReason == .inPool ? Self.pendingTimeMax : Self.blockedTimeMax)
        else { return nil }
        return .failed(
            "\(entry.transaction.hash.hex) is still pending on chain \(chain)", reason: entry.waitReason.description)
    }
}
