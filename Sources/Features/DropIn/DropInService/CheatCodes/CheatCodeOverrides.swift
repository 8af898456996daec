import Calls
import Chain
import EthRPC
import EthereumChain
import Governance
import Primitives
import RPCServer
import Validation
import Waiting

// A cheat code is a pending override. Chains that were created without overrides get a transaction instead.
extension DevelopmentChain {
    /// How long a change of the mining mode waits for a block that was already proposed.
    private static var underWayTimeout: Duration { .seconds(2) }

    /// Returns once every running node shows the changes.
    func apply(_ changes: Override.Change...) async throws(RPCError) { try await apply(changes) }

    func apply(_ changes: [Override.Change]) async throws(RPCError) {
        let endsFastMining: Bool = try endsFastMining(changes)
        if endsFastMining || changes.contains(where: \.movesClock) { try await waitForUrgentTransactions() }
        guard let service = cheatCodes.overrides else {
            try await carryOut(changes.map { (change) throws(RPCError) in try DevelopmentOrder(change) })
            return
        }
        let settings = OverriddenSettings(changes.map { Override(id: 0, $0) })
        var reschedules = settings.miningMode != nil || settings.timestamp != nil
        if reschedules { reschedules = try !miningMode(at: chain.headHeight).waits }
        try await submit(changes, to: service)
        // A timed block may have been proposed just before. It must not seem to come after the cheat code.
        // A stalled chain seals none, and the cheat code is in effect all the same.
        guard reschedules, case let height = await service.heightUnderWay(), height > chain.headHeight else { return }
        if await waitForHead(height, atMost: Self.underWayTimeout) { try await submit([], to: service) }
    }

    /// Whether the changes set the mining mode while blocks come faster than seconds. The blocks of a deadline may have
    /// passed then, and afterwards no block may come before a jump of the clock.
    private func endsFastMining(_ changes: [Override.Change]) throws(RPCError) -> Bool {
        guard changes.contains(where: { if case .miningMode = $0 { true } else { false } }) else { return false }
        switch try miningMode(at: chain.headHeight) {
        case .byHand: return false
        case .every(let milliseconds): return milliseconds < 1_000
        case .configured, .onDemand: return true
        }
    }

    /// A deadline passes only when its block and its second both have, and mining stops for the blocks. A jump of the
    /// clock therefore endangers only what services must send right now.
    func waitForUrgentTransactions() async throws(RPCError) {
        guard try await cheatCodes.barrier?.waitForServices() == 1, try miningMode(at: chain.headHeight) != .byHand
        else { return }
        try await cheatCodes.barrier?.waitForTransactions()
        guard case .changed(let next) = await node.nextBlock(unlessAt: nil, candidatesMax: Self.urgentTransactionsMax)
        else { return }
        var pending: ArraySlice<Hash32> = next.candidates.map(\.transaction.hash)[...]
        let areIncluded: Bool = await events.heads.wait(atMost: Self.orderPatience) {
            while let hash = pending.first, await node.pendingTransaction(hash) == nil { pending.removeFirst() }
            return pending.isEmpty
        }
        guard areIncluded else {
            throw .server(
                "nothing was changed: a service has a deadline, and no block has included its transaction")
        }
    }

    private static var urgentTransactionsMax: Int { 1_024 }

    /// Throws unless a block of this chain may carry each of the changes.
    func check(_ changes: [Override.Change]) throws(RPCError) {
        guard case .own(let spec) = profile.rules else { return }
        if let problem = changes.lazy.compactMap(spec.rules.problem).first { throw .server(problem) }
    }

    /// - Returns: The ids of the overrides.
    @discardableResult
    func submit(_ changes: [Override.Change], to service: any OverrideService) async throws(RPCError) -> [UInt64] {
        try check(changes)
        try readOrigin(for: changes)
        return try await service.submit(changes)
    }

    /// Submits the pending transactions of a snapshot again.
    ///
    /// - Parameter droppingInvalid: Whether the state may be another one, in which the pool rightly refuses some.
    func restoreTransactions(of work: PendingWork, droppingInvalid: Bool = false) async throws(RPCError) {
        guard !work.envelopes.isEmpty else { return }
        var sent: [SentTransaction] = []
        do throws(TransactionError) {
            for envelope in work.envelopes {
                let transaction = try Transaction(envelope: envelope)
                sent.append(SentTransaction(transaction, from: try sending.sender(of: transaction)))
            }
        } catch {
            throw .internalError("the snapshot contains an invalid transaction: \(error)")
        }
        for (entry, fate) in zip(sent, await node.submit(sent)) where !droppingInvalid {
            let hash = entry.transaction.hash
            guard case .failure(let refusal) = fate, try await sending.envelope(of: hash) == nil else { continue }
            // Another client may have used the nonce since the rollback.
            guard try await sending.nextNonce(of: entry.sender) <= entry.transaction.nonce else { continue }
            throw .server(
                "reverted, but the pending transaction \(hash) was not restored: \(refusal.message)")
        }
        try await apply([])
    }
}

extension DevelopmentOrder {
    fileprivate init(_ change: Override.Change) throws(RPCError) {
        switch change {
        case .balance(let address, let peb): self = .setBalance(address, peb)
        case .addedBalance(let address, let peb): self = .addBalance(address, peb)
        case .nonce(let address, let nonce): self = .setNonce(address, nonce)
        case .code(let address, let code): self = .setCode(address, code)
        case .storage(let address, let slot, let value): self = .setStorage(address, slot: slot, value: value)
        case .miningMode(let mode): self = .setRhythm(mode)
        case .timeIncrease(let seconds): self = .increaseTime(seconds: seconds)
        case .timestamp(let seconds): self = .setNextTimestamp(seconds: seconds)
        default: throw .server("this chain was created without overrides")
        }
    }
}

extension Override.Change {
    var movesClock: Bool {
        switch self {
        case .timeIncrease, .timestamp: true
        default: false
        }
    }
}
