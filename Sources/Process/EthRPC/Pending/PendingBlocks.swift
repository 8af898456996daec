import Calls
import Chain
import EthereumChain
package import NodeAPI
import Primitives
package import RPCServer
import Synchronization
import Waiting

/// The pending block: made when somebody asks for it, and kept until the head or the pool changes.
///
/// On the threads that answer clients, from the disk's readers and a copy of the pool: consensus does not notice.
final class PendingBlocks: Sendable {
    private struct View {
        let context: RPCContext
        let head: Hash32
        let overrideVersion, rollbackCount: Int
        let poolVersion: UInt64
        let hasCandidates: Bool
        let madeAt: ContinuousClock.Instant
        /// What it took to make.
        let time: Duration
        /// Until then nobody asks whether the pool has changed.
        var restsUntil: ContinuousClock.Instant
    }

    private let latest = Mutex<View?>(nil)

    /// Whether the pool had transactions for the last pending block.
    var hadCandidates: Bool { latest.withLock { $0?.hasCandidates == true } }

    /// `context` over a chain whose head is the pending block; nil where the node has no pool.
    func view(over context: RPCContext) async throws(RPCError) -> RPCContext? {
        let moment = (overrides: context.chain.overrideVersion, rollbacks: context.chain.rollbacks.count)
        let head = try context.head()
        let start = ContinuousClock.now
        let (known, mayMake) = latest.withLock { latest in
            guard let known = latest, known.head == head.hash, known.overrideVersion == moment.overrides,
                known.rollbackCount == moment.rollbacks
            else { return (View?.none, true) }
            guard start >= known.restsUntil else { return (known, false) }
            // Others go on with the last one while this caller makes the next.
            if known.time > context.limits.pendingBlockShortTime { latest?.restsUntil = start + known.time }
            return (known, true)
        }
        if let known, !mayMake { return known.context }
        // The clock is part of the block too: also one of an idle pool is not kept for ever.
        let isOld = known.map { start - $0.madeAt >= context.limits.pendingBlockAgeMax } ?? true
        let report = await context.node.nextBlock(
            unlessAt: isOld ? nil : known?.poolVersion, candidatesMax: context.limits.pendingTransactionsMax)
        switch report {
        case .none: return nil
        case .unchanged:
            guard let known else { throw .server("pending block is not available") }
            return known.context
        case .changed(let next):
            // The node may have sealed a block since.
            let parent = try next.parent == head.header.number ? head : context.block(.height(next.parent))
            guard let parent else { throw .internalError("block \(next.parent) is missing") }
            return try make(next, after: parent, at: moment, in: context)
        }
    }

    private func make(
        _ next: NextBlock, after head: LoadedBlock, at moment: (overrides: Int, rollbacks: Int), in context: RPCContext
    ) throws(RPCError) -> RPCContext {
        let start = WorkClock.now
        let pending = try build(next, with: next.candidates, after: head, in: context)
        let view = context.over(PendingChain(base: context.chain, pending: pending))
        let end = ContinuousClock.now
        let time = WorkClock.now - start
        let rest = time > context.limits.pendingBlockShortTime ? time * context.limits.pendingBlockRestFactor : .zero
        latest.withLock {
            $0 = View(
                context: view, head: head.hash, overrideVersion: moment.overrides, rollbackCount: moment.rollbacks,
                poolVersion: next.poolVersion, hasCandidates: !next.candidates.isEmpty, madeAt: end, time: time,
                restsUntil: end + rest)
        }
        return view
    }
}

extension PendingBlocks {
    /// `context` over a pending block with only those transactions of `sender` whose nonces are below `nonce`.
    /// Nil if the pool has no others, so that this is the ordinary pending block.
    func view(over context: RPCContext, ofSender sender: Address, below nonce: UInt64) async throws(RPCError)
        -> RPCContext?
    {
        let report = await context.node.nextBlock(unlessAt: nil, candidatesMax: context.limits.pendingTransactionsMax)
        guard case .changed(let next) = report else { return nil }
        let own: [SentTransaction] = next.candidates.filter { $0.sender == sender && $0.transaction.nonce < nonce }
        guard own.count < next.candidates.count else { return nil }
        guard let parent = try context.block(.height(next.parent)) else {
            throw .internalError("block \(next.parent) is missing")
        }
        let pending: PendingBlock = try build(next, with: own, after: parent, in: context)
        return context.over(PendingChain(base: context.chain, pending: pending))
    }

    private func build(
        _ next: NextBlock, with candidates: [SentTransaction], after head: LoadedBlock, in context: RPCContext
    ) throws(RPCError) -> PendingBlock {
        let draft = try PendingBlockDraft(
            after: head.block, beneficiary: next.beneficiary, timestamp: next.timestamp,
            overridden: context.overridden(above: head.header.number), on: context.chain,
            under: context.profile(above: head.header.number), within: .after(context.limits.pendingBlockTimeout))
        let end = WorkClock.now + context.limits.pendingBlockTime
        do {
            return try draft.run(candidates, until: TimeLimit { WorkClock.now >= end })
        } catch {
            switch error {
            case .chain(let error): throw error.inRPCTerms
            case .outOfTime: throw .server("pending block is not available")
            }
        }
    }
}

extension RPCContext {
    /// What `reference` is looked up in: with `pending`, a chain whose head is the pending block.
    ///
    /// A node without a pool, which seals nothing, has the state of its head for a pending one.
    package func at(_ reference: BlockReference) async throws(RPCError) -> RPCContext {
        guard reference == .pending else { return self }
        return try await pending.view(over: self) ?? self
    }

    /// The pending block; nil where the node has no pool.
    func pendingBlock() async throws(RPCError) -> LoadedBlock? {
        guard let block = try await pending.view(over: self)?.head() else { return nil }
        try checkDeposits(in: block)
        return block
    }
}
