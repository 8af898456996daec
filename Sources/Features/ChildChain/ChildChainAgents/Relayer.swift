import Chain
package import ChainAccess
import ChildChainContracts
package import Crypto
package import Primitives

/// Submits a child chain's checkpoints, endorsements, fault proofs and missing blocks to its parent, and delivers
/// messages both ways.
///
/// It reads all that it has to do from the chains, so it can be killed at any time and several can run at once. It
/// never waits for a block: each duty has at most one pending transaction, and is planned again when that has a result.
package struct Relayer: Sendable {
    package struct Duty: Hashable, Sendable {
        /// Lower is more urgent.
        let rank: Int
        let isOnParent: Bool

        static let (refute, publishBlocks) = (Duty(rank: 0, isOnParent: true), Duty(rank: 1, isOnParent: true))
        static let (endorse, checkpoint) = (Duty(rank: 2, isOnParent: true), Duty(rank: 3, isOnParent: true))
        static let deliverToParent = Duty(rank: 4, isOnParent: true)
        static let updateCouncil = Duty(rank: 5, isOnParent: false)
        static let deliverToChild = Duty(rank: 6, isOnParent: false)
        static let builtIn: [Duty] = [
            refute, publishBlocks, endorse, checkpoint, deliverToParent, updateCouncil, deliverToChild,
        ]

        /// A duty that the relayer's owner plans, and passes to `perform`.
        package static func further(_ number: Int, isOnParent: Bool) -> Duty {
            Duty(rank: builtIn.count + number, isOnParent: isOnParent)
        }

        /// What is in the last good checkpoint of a frozen chain must still become final and be delivered. An
        /// unanswered request for a block would prevent that.
        var outlastsFreeze: Bool { [.publishBlocks, .checkpoint, .endorse, .deliverToParent].contains(self) }
        /// After a failure. A refutation races against the challenge period.
        var retryDelay: Duration { self == .refute ? .milliseconds(200) : .seconds(1) }
    }

    private struct DutyState {
        var pending: (id: PendingTransaction.ID, action: RelayAction, since: Duration)?
        var failure: ChainError?
        /// The position at which the duty's calls revert, and the block since which they do.
        var reverting: (position: UInt64, since: Height)?
        var retryAt = Duration.zero
    }

    private let genesis: LineageGenesis
    private let checkpointInterval: Height
    private let isRanger: Bool
    private var parentSender: TransactionSender
    private var childSender: TransactionSender
    private var gap = MissingBlockDetector()
    private var states: [Duty: DutyState] = [:]
    private var duties: [Duty] { states.keys.sorted { $0.rank < $1.rank } }

    /// A transaction that is pending for this long is reported as a problem.
    private static let pendingTimeMax = Duration.seconds(60)
    /// The same, if it is known to need more than a block.
    private static let blockedTimeMax = Duration.seconds(5)
    /// A call also reverts if another relayer was first. That one's transaction is included within this many blocks.
    private static let raceBlocksMax: Height = 3

    /// - Parameters:
    ///   - checkpointInterval: Child blocks between checkpoints while no message is waiting.
    ///   - ownsAccount: Whether only relayers use the key. They may then cancel each other's stuck transactions.
    ///   - isRanger: Whether the child is read from a ranger that the key belongs to. Only then does it endorse.
    package init(
        key: AccountKey, genesis: LineageGenesis, checkpointInterval: Height, ownsAccount: Bool = false,
        isRanger: Bool = false
    ) {
        (self.genesis, self.checkpointInterval, self.isRanger) = (genesis, checkpointInterval, isRanger)
        parentSender = TransactionSender(key: key, ownsAccount: ownsAccount)
        childSender = TransactionSender(key: key, ownsAccount: ownsAccount)
    }

    package var account: Address { parentSender.account }

    /// The number of transactions without a result.
    package var pendingCount: Int { parentSender.pending.count + childSender.pending.count }

    /// Whether a duty has failed or lacks a block, so that the next block may matter even if it is empty.
    package var isBusy: Bool {
        gap.isBehind || states.values.contains { $0.failure != nil || $0.reverting != nil }
    }

    /// How many blocks the parent may mine before the next step. Nil if no deadline is running there.
    package var parentBlocksAllowed: UInt64? { parentSender.pending.isEmpty ? nil : 1 }

    /// Why duties currently fail, each reason once.
    package var problems: [ChainError] {
        duties.compactMap { self[$0].failure }.reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
    }

    /// Collects results, and submits a transaction for each duty that needs one.
    ///
    /// - Parameter now: The time since any fixed moment.
    /// - Returns: A log line for each transaction that has succeeded.
    package mutating func step(on chains: ChainLineage<some ChainView>, at now: Duration) async -> [String] {
        let lines = await collectResults(on: chains, at: now)
        let registration: RegistryCall.Standing
        do throws(ChainError) { registration = try await linkState(of: chains) } catch {
            for duty in Duty.builtIn { self[duty].failure = error }
            return lines
        }
        if registration.isFrozen {
            // Nothing that the child still includes can become final.
            childSender.abandonPending()
            for duty in duties where !duty.isOnParent { self[duty] = DutyState() }
        }
        for duty in Duty.builtIn where isDue(duty, at: now) {
            do throws(ChainError) {
                try await carryOut(plan(duty, on: chains, registration, at: now), for: duty, on: chains, at: now)
            } catch {
                fail(duty, with: error, at: now)
            }
        }
        return lines
    }

    /// Plans a further duty and submits its transaction, unless the previous one is pending or has just failed.
    package mutating func perform(
        _ duty: Duty, on chains: ChainLineage<some ChainView>, at now: Duration,
        plan: () async throws(ChainError) -> RelayAction?
    ) async {
        guard isDue(duty, at: now) else { return }
        do throws(ChainError) { try await carryOut(plan(), for: duty, on: chains, at: now) } catch {
            fail(duty, with: error, at: now)
        }
    }

    private func isDue(_ duty: Duty, at now: Duration) -> Bool {
        self[duty].pending == nil && now >= self[duty].retryAt
    }

    private mutating func carryOut(
        _ action: RelayAction?, for duty: Duty, on chains: ChainLineage<some ChainView>, at now: Duration
    ) async throws(ChainError) {
        guard let action else { return self[duty] = DutyState() }
        try await submit(action, on: chains, at: now)
    }

    /// - Throws: While nothing may be relayed in either direction.
    private func linkState(of chains: ChainLineage<some ChainView>) async throws(ChainError) -> RegistryCall.Standing {
        let id = chains.child.chainID
        if let rollback = try await chains.requiredRollback(genesis) {
            throw .failed(
                "nothing is relayed until chain \(id) has rolled back to block \(rollback.height)",
                reason: "it has received messages that a rollback of chain \(chains.root.chainID) has discarded")
        }
        guard let registration = try await chains.parent.registration(of: id) else {
            throw .failed("nothing is relayed", reason: "chain \(id) is not registered on its parent chain")
        }
        return registration
    }

    /// The cheap first half of `step`: follows the pending transactions, and reprices or resends them if necessary.
    package mutating func collectResults(on chains: ChainLineage<some ChainView>, at now: Duration) async -> [String] {
        var lines: [String] = []
        for isParent in [true, false] {
            let waiting = duties.filter { $0.isOnParent == isParent && self[$0].pending != nil }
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
        get { states[duty] ?? DutyState() }
        set { states[duty] = newValue }
    }

    private mutating func plan(
        _ duty: Duty, on chains: ChainLineage<some ChainView>, _ registration: RegistryCall.Standing, at now: Duration
    ) async throws(ChainError) -> RelayAction? {
        guard !registration.isFrozen || duty.outlastsFreeze else { return nil }
        let planner = RelayPlanner(chains: chains, genesis: genesis)
        switch duty {
        // A shard's own agent submits and endorses its checkpoints, and its blocks cannot be demanded.
        case .publishBlocks where genesis.isShard, .endorse where genesis.isShard: return nil
        case .refute: return try await planner.refutation(by: parentSender.account)
        case .publishBlocks:
            return try await planner.blockPublication(noticing: &gap, isFrozen: registration.isFrozen, at: now)
        case .endorse: return isRanger ? try await planner.endorsement(by: parentSender.account) : nil
        case .checkpoint:
            if let action = try await planner.resumption(after: registration.era, isFrozen: registration.isFrozen) {
                return action
            }
            return genesis.isShard || registration.isFrozen
                ? nil : try await planner.checkpoint(every: checkpointInterval)
        case .deliverToParent: return try await planner.deliveryToParent()
        case .updateCouncil: return try await planner.councilUpdate()
        // The child cannot verify the root's latest seals before it knows the new council.
        default:
            let isCurrent = self[.updateCouncil].pending == nil && self[.updateCouncil].reverting == nil
            return isCurrent ? try await planner.deliveryToChild() : nil
        }
    }

    private mutating func submit(
        _ action: RelayAction, on chains: ChainLineage<some ChainView>, at now: Duration
    ) async throws(ChainError) {
        // A refutation may need a checkpoint first, and one may be pending already.
        guard self[action.duty].pending == nil else { return }
        let chain = action.duty.isOnParent ? chains.parent : chains.child
        do throws(ChainError) {
            let id =
                action.duty.isOnParent
                ? try await parentSender.submit(action.call, gasLimit: action.gasLimit, on: chain)
                : try await childSender.submit(action.call, gasLimit: action.gasLimit, on: chain)
            (self[action.duty].pending, self[action.duty].failure) = ((id, action, now), nil)
        } catch {
            guard error.rejection == .reverted else { throw error }
            noteRevert(of: action, with: error, atBlock: try await chain.height(), at: now)
        }
    }

    /// - Returns: The log line, if the transaction has succeeded.
    private mutating func finish(
        _ duty: Duty, with result: TransactionResult, on chain: UInt64, at now: Duration
    ) -> String? {
        guard let action = self[duty].pending?.action else { return nil }
        self[duty] = DutyState(reverting: self[duty].reverting)
        switch result {
        case .included(let receipt) where receipt.succeeded:
            self[duty].reverting = nil
            return action.logLine
        case .included(let receipt):
            let error = ChainError.failed(
                "a transaction failed on chain \(chain)", reason: "see transaction \(receipt.transaction.hex)")
            noteRevert(of: action, with: error, atBlock: receipt.height, at: now)
        case .dropped(let rejection): fail(duty, with: .rejected(rejection), at: now)
        // Nothing is wrong with the duty, so it is planned again at once.
        case .replaced, .rolledBack: break
        }
        return nil
    }

    /// A revert is a problem only if the duty makes no progress by any relayer.
    private mutating func noteRevert(
        of action: RelayAction, with error: ChainError, atBlock height: Height, at now: Duration
    ) {
        let known = self[action.duty].reverting
        let since = known.flatMap { $0.position == action.position ? min($0.since, height) : nil } ?? height
        self[action.duty].reverting = (action.position, since)
        self[action.duty].failure = nil
        if height - since >= Self.raceBlocksMax { fail(action.duty, with: error, at: now) }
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
