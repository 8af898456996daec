import Chain
import ChainAccess
import Primitives

/// A transaction that a solver or challenger wants in the chain.
struct CourtAction: Sendable {
    /// At most one action for a subject is pending at a time.
    enum Subject: Hashable {
        case move(UInt64)
        case task(UInt64)
    }

    /// The wording of log lines, before and after the transaction has succeeded.
    struct Wording {
        /// "refute claim 7"
        let goal: String
        /// "refuted claim 7"
        let report: String

        init(_ verb: String, _ pastTense: String, _ object: String) {
            (goal, report) = ("\(verb) \(object)", "\(pastTense) \(object)")
        }
    }

    let subject: Subject
    let call: ContractCall
    let wording: Wording
}

/// Decides when an agent's actions are sent, and reports their results.
struct CourtActionSender: Sendable {
    /// Counts the failures of one action. It is retried with every block, and failures 1, 2, 4, 8, … are logged.
    private struct Failures {
        private(set) var count = 0
        private(set) var lastHeight: Height?
        /// The latest warning, once the action has failed too often for a lost race.
        private(set) var problem: InclusionObstacle?
        private static let racesMax: Int = 3
        /// The failures that the action itself caused, unlike a full pool or a rollback.
        var rejections = 0

        mutating func add(
            _ reason: InclusionObstacle, to action: CourtAction, at height: Height, _ events: inout [CourtAgentEvent]
        ) {
            (count, lastHeight) = (count + 1, height)
            var failure: InclusionObstacle = reason
            failure.message = "could not \(action.wording.goal): \(reason.message)"
            if count > Self.racesMax { problem = failure }
            if count.nonzeroBitCount == 1 { events.append(.warning(failure.message)) }
        }
    }

    private struct Submission {
        let action: CourtAction
        let id: PendingTransaction.ID
        /// It is held back until the agent's state includes its block. Otherwise the action would seem due again.
        var result: TransactionResult?
        var waits = Failures()
    }

    private var sender: TransactionSender
    private var submissions: [Submission] = []
    private var failures: [CourtAction.Subject: Failures] = [:]
    /// The block at which there first was something to send.
    private var firstHeight: Height?
    private var hasSent = false

    /// Urgent actions, and also others, that one step sends. Estimates take time, and a challenge may come meanwhile.
    private static let batchMax = 32
    /// Blocks to wait for transactions from before the agent's start.
    private static let leftoverBlocksMax: Height = 2

    init(_ settings: CourtAgentSettings) {
        sender = TransactionSender(key: settings.key, ownsAccount: settings.onlyTasks == nil)
    }

    var problem: InclusionObstacle? {
        sender.obstacle ?? failures.values.compactMap(\.problem).min { $0.description < $1.description }
    }

    var isIdle: Bool { submissions.isEmpty }

    func isPending(_ subject: CourtAction.Subject) -> Bool { submissions.contains { $0.action.subject == subject } }
    func rejectionCount(of subject: CourtAction.Subject) -> Int { failures[subject]?.rejections ?? 0 }

    // MARK: Results

    /// Fetches results, and keeps the pending transactions in the pool.
    mutating func update(on chain: some ChainView) async throws(ChainError) {
        for (id, result) in try await sender.update(on: chain) {
            for index in submissions.indices where submissions[index].id == id { submissions[index].result = result }
        }
    }

    /// Logs the results up to block `height`, and stops at the first action that has succeeded.
    mutating func nextSuccess(
        on chain: some ChainView, at height: Height, _ events: inout [CourtAgentEvent]
    ) async throws(ChainError) -> CourtAction? {
        for submission in submissions {
            guard var result = submission.result else { continue }
            if case .included(let receipt) = result {
                guard receipt.height <= height else { continue }
                // The agent does not notice the rollback of a block that it has never read.
                let current = try await chain.receipt(of: receipt.transaction)
                guard current?.height ?? 0 <= height else { continue }
                result = current.map { .included($0) } ?? .rolledBack
            }
            submissions.removeAll { $0.id == submission.id }
            let action = submission.action
            if case .included(let receipt) = result, receipt.succeeded {
                let cost = "block \(receipt.height), \(receipt.gasUsed.grouped) gas"
                events.append(.progress("\(action.wording.report) (\(cost))"))
                return action
            }
            guard var reason = InclusionObstacle(result, of: sender.account) else { continue }
            let hasReverted: Bool = reason.cause == .reverts
            if hasReverted { reason.message += ", possibly because another account acted first" }
            fail(action, reason, isRejection: hasReverted, at: height, &events)
        }
        return nil
    }

    /// Logs why a pending transaction needs more than the next block.
    mutating func reportWaits(at height: Height, _ events: inout [CourtAgentEvent]) {
        for pending in sender.pending where pending.waitReason != .inPool {
            guard let index = submissions.firstIndex(where: { $0.id == pending.id }),
                submissions[index].waits.lastHeight != height
            else { continue }
            let action = submissions[index].action
            submissions[index].waits.add(
                InclusionObstacle(.other, pending.waitReason.description), to: action, at: height, &events)
        }
    }

    private mutating func fail(
        _ action: CourtAction, _ reason: InclusionObstacle, isRejection: Bool, at height: Height,
        _ events: inout [CourtAgentEvent]
    ) {
        if isRejection { failures[action.subject, default: Failures()].rejections += 1 }
        failures[action.subject, default: Failures()].add(reason, to: action, at: height, &events)
    }

    // MARK: Sending

    /// - Parameters:
    ///   - urgent: These go first, whatever their gas.
    ///   - others: These fill at most half a block, because the account's next defence queues behind them.
    mutating func send(
        urgent: [CourtAction], others: [CourtAction], on chain: some ChainView, at head: BlockSummary,
        _ events: inout [CourtAgentEvent]
    ) async throws(ChainError) {
        let wanted = (urgent + others).map(\.subject)
        failures = wanted.reduce(into: [:]) { [failures] kept, subject in kept[subject] = failures[subject] }
        guard !wanted.isEmpty, try await !awaitsLeftovers(on: chain, at: head.height) else { return }
        try await send(urgent, gasMax: .max, on: chain, at: head, &events)
        // Half of the sender's capacity stays free for urgent actions.
        guard sender.pending.count < TransactionSender.pendingMax / 2 else { return }
        try await send(others, gasMax: head.gasLimit / 2, on: chain, at: head, &events)
    }

    /// A killed agent's move may still be pending, and the court would accept the same move twice, with two deposits.
    private mutating func awaitsLeftovers(on chain: some ChainView, at height: Height) async throws(ChainError) -> Bool
    {
        let first = firstHeight ?? height
        firstHeight = first
        guard !hasSent, height < first + Self.leftoverBlocksMax else { return false }
        let included = try await chain.nonce(of: sender.account, at: .height(height))
        return try await included < chain.nonce(of: sender.account, at: .pending)
    }

    private mutating func send(
        _ actions: [CourtAction], gasMax: Gas, on chain: some ChainView, at head: BlockSummary,
        _ events: inout [CourtAgentEvent]
    ) async throws(ChainError) {
        var gas: Gas = sender.pending.reduce(0) { $0 + $1.transaction.gasLimit }
        var estimated: [(action: CourtAction, gas: Gas)] = []
        // All estimates come first: with each transaction in its pool, the node has more to execute for the next.
        for action in actions where !isPending(action.subject) && failures[action.subject]?.lastHeight != head.height {
            guard gas < gasMax, estimated.count < Self.batchMax else { break }
            do throws(ChainError) {
                let needed = try await sender.gasLimit(for: action.call, on: chain)
                estimated.append((action, min(needed, head.gasLimit)))
                gas += needed
            } catch {
                // An action that is rejected must not hold up the others.
                guard !error.isUnavailable else { throw error }
                fail(
                    action, .init(error, of: sender.account), isRejection: !error.isTemporary, at: head.height, &events)
            }
        }
        for (action, gas) in estimated {
            do throws(ChainError) {
                let id = try await sender.submit(action.call, gasLimit: gas, on: chain)
                submissions.append(Submission(action: action, id: id))
                hasSent = true
            } catch {
                guard !error.isUnavailable else { throw error }
                fail(
                    action, .init(error, of: sender.account), isRejection: !error.isTemporary, at: head.height, &events)
            }
        }
    }
}

extension ChainError {
    /// Whether the node may accept the same request later.
    fileprivate var isTemporary: Bool { [.poolFull, .syncing, .stopped].contains(rejection) }
}
