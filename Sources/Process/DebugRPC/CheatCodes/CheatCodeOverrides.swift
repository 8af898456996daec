import Calls
import Chain
package import EthRPC
import EthereumChain
import Governance
import Primitives
package import RPCServer
import Validation

// A cheat code is a pending override. Chains that were created without overrides get a transaction instead.
extension RPCContext {
    /// More blocks than this are mined as a run of derived blocks, if the chain allows it.
    static var sealedBlocksMax: UInt64 { 64 }
    /// The most blocks of one call if each has to be sealed.
    private static var slowBlocksMax: UInt64 { 1 << 20 }
    /// Snapshot ids have room for heights below this.
    private static var heightMax: Height { 1 << 40 }
    /// How long a change of the mining mode waits for a block that was already proposed.
    private static var underWayTimeout: Duration { .seconds(2) }

    /// Returns once every running node shows the changes.
    func apply(_ changes: Override.Change...) async throws(RPCError) { try await apply(changes) }

    func apply(_ changes: [Override.Change]) async throws(RPCError) {
        guard let service = cheatCodes.overrides else {
            try await carryOut(changes.map { (change) throws(RPCError) in try DevelopmentOrder(change) })
            return
        }
        let settings = OverriddenSettings(changes.map { Override(id: 0, $0) })
        var reschedules = settings.miningMode != nil || settings.timestamp != nil
        if reschedules { reschedules = try !miningMode(at: chain.headHeight).waits }
        try await submit(changes, to: service)
        // A timed block may have been proposed just before. It must not seem to come after the cheat code.
        if reschedules { await waitForHead(await service.heightUnderWay(), atMost: Self.underWayTimeout) }
    }

    /// Mines `blocks` blocks, and returns their heights once every running node has them.
    ///
    /// - Parameters:
    ///   - step: Seconds between the blocks. Nil for the usual timestamps.
    ///   - first: What applies to the first block.
    @discardableResult
    func mine(
        _ blocks: UInt64, secondsBetween step: UInt64? = nil, after first: [Override.Change] = []
    ) async throws(RPCError) -> Range<Height> {
        guard blocks > 0 else { return 0..<0 }
        guard let service = cheatCodes.overrides else {
            if !first.isEmpty { try await apply(first) }
            return try await mineByTransaction(blocks, secondsBetween: step ?? 0)
        }
        let isRun = try blocks > Self.sealedBlocksMax ? mayDeriveBlocks() : false
        let blocksMax = isRun ? min(EmptyRun.countMax, Self.heightMax - chain.headHeight) : Self.slowBlocksMax
        guard blocks <= blocksMax else { throw .server("one call can mine at most \(blocksMax.grouped) blocks") }
        guard step ?? 0 <= Override.secondsMax / blocks else { throw .server("that is too far ahead") }
        // With automine, the call that sent a transaction has waited for its block.
        if try miningMode(at: chain.headHeight) != .onDemand { await node.awaitGossip() }
        var (changes, left) = (first + [.mine(step: nil, run: 0)], blocks - 1)
        if isRun {
            let usual: UInt64 = try miningMode(at: chain.headHeight).waits ? 1 : 0
            let interval = await service.clock().timestampInterval
            changes.append(.mine(step: step ?? interval ?? usual, run: left - 2))
            left = 1
        }
        var last: Height
        repeat {
            let count = min(left, Self.sealedBlocksMax)
            changes += [Override.Change](repeating: .mine(step: step, run: 0), count: Int(count))
            last = try await mine(by: changes, service)
            (changes, left) = ([], left - count)
        } while left > 0
        try await submit([], to: service)
        return last + 1 - min(blocks, last)..<last + 1
    }

    /// Deadlines of the court and of child chains count blocks. If they all passed at once, honest agents would lose.
    private func mayDeriveBlocks() throws(RPCError) -> Bool {
        guard case .own(let spec) = profile.rules, spec.rules.allowsEmptyRuns else { return false }
        for contract in [SystemAddress.chainRegistry, SystemAddress.court]
        where try reading({ () throws(ChainReadError) in try chain.hasStorage(contract, at: chain.headHeight) }) {
            return false
        }
        return true
    }

    /// - Returns: The height of the block that applies the last change.
    private func mine(by changes: [Override.Change], _ service: any OverrideService) async throws(RPCError) -> Height {
        let rewindCount = chain.rewinds.count
        guard let id = try await submit(changes, to: service).last else { throw .internalError("nothing to mine") }
        while true {
            let head = chain.headHeight
            if let height = await service.height(ofOverride: id), height <= head { return height }
            guard chain.rewinds.count == rewindCount else { throw .server("the chain was rolled back while mining") }
            try await waitForBlock(head + 1)
        }
    }

    @discardableResult
    private func submit(_ changes: [Override.Change], to service: any OverrideService) async throws(RPCError)
        -> [UInt64]
    {
        if case .own(let spec) = profile.rules, let problem = changes.lazy.compactMap(spec.rules.problem).first {
            throw .server(problem)
        }
        return try await service.submit(changes).orRPCError()
    }

    /// Submits the pending overrides and transactions of a snapshot again.
    package func restore(_ work: PendingWork) async throws(RPCError) {
        if !work.changes.isEmpty { try await apply(work.changes) }
        guard !work.envelopes.isEmpty else { return }
        var sent: [SentTransaction] = []
        do throws(TransactionError) {
            for envelope in work.envelopes {
                let transaction = try Transaction(envelope: envelope)
                sent.append(SentTransaction(transaction, from: try sender(of: transaction)))
            }
        } catch {
            throw .internalError("the snapshot contains an invalid transaction: \(error)")
        }
        for (entry, fate) in zip(sent, await node.submit(sent)) {
            let hash = entry.transaction.hash
            guard case .failure(let refusal) = fate, try await envelope(of: hash) == nil else { continue }
            throw .server("reverted, but the pending transaction \(hash) was not restored: \(refusal.message)")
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
