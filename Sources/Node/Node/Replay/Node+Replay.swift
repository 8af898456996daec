import Chain
import Consensus
import Primitives
import Replays
import Validation

// After a rollback that keeps transactions, a node replays its queue batch by batch (Sources/Node/Replays/README.md).
extension Node {
    /// A peer that replays says so with every maintenance, so none does after this much silence.
    static var replayQuietTime: Duration { maintenancePeriod * 2 }
    /// A peer cannot keep deferred transactions undecided for longer.
    private static var replayRestMax: Duration { .seconds(60) }

    /// Whether a discarded transaction is undecided, and will be decided without a request to mine.
    package var isReplaying: Bool {
        switch replay.phase {
        case .done: false
        case .active: clock.rhythm != .byHand || ownBatch == nil
        case .resting(_, let hasDeferred): hasDeferred
        }
    }

    /// Whether some node's replay may keep proposers from taking the whole pool.
    package var isNetworkReplaying: Bool { nextReplay != nil || isPeerReplaying }

    private var isPeerReplaying: Bool {
        replay.offers.lastAnnouncement.map { now - $0 < Self.replayQuietTime } ?? false
    }

    /// Whether a replay makes the next block due.
    var isReplayDue: Bool {
        clock.rhythm != .byHand && (replay.fixedBlock != nil || ownBatch != nil || isOfferDue)
    }

    /// This node's batch for the block after the head.
    private var ownBatch: ReplayBatch? { replay.stepped?.head == tail.hash ? replay.batch : nil }

    /// What the next block has in place of the pool. Nothing overtakes the queue, so it is empty between two batches.
    var nextReplay: ReplayBatch? {
        replay.fixedBlock ?? (replay.phase == .active ? replay.batch ?? ReplayBatch() : nil)
    }

    // MARK: Steps

    /// Looks at the queue after a start or a rollback. The first step shows whether it has anything.
    mutating func beginReplay() {
        if eras.latest?.keepsTransactions == true { replay.phase = .active }
    }

    /// Asks for the next batch, once this node has all the blocks that the rollback has kept.
    mutating func stepReplay() {
        guard replay.phase == .active, !replay.isStepping, replay.stepped?.head != tail.hash, runState.isRunning,
            !isFrozen, !isCatchingUp, !isSettled(tail.height + 1)
        else { return }
        let time: UInt64 = timestamp(ofBlockWith: cheats(with: []))
        var step: ReplayStep = .init(
            block: BuildRequest(ancestry: ancestry, beneficiary: .zero, timestampMilliseconds: time))
        step.countMax = pool.limits.replayBatchMax
        step.overrides = overrides.all
        step.fillsBlock = clock.rhythm == .byHand
        step.concludes = replay.concludes
        step.wantsPreview = replay.wantsPreview
        step.heldSidecars = Set(sidecars.index.held.keys)
        replay.isStepping = true
        replay.wantsPreview = false
        emit(.replay(.step(step)))
    }

    mutating func handle(_ event: ReplayEvent) {
        switch event {
        case .stepped(let progress, let entries): stepped(progress, entries)
        case .offered(let offer, let transactions, let peer): take(offer, transactions, from: peer)
        case .fixedBlock(let transactions):
            liftDrops(of: transactions.map(\.transaction))
            replay.fixedBlock = ReplayBatch(block: transactions)
        }
        endIdleness()
    }

    private mutating func stepped(_ progress: ReplayProgress, _ entries: [OfferedTransaction?]) {
        guard replay.isStepping else { return }
        replay.isStepping = false
        replay.batch = nil
        replay.stepped = (progress.head, progress.height)
        switch progress.outcome {
        case .batch(let batch): replay.batch = batch
        case .skipped: replay.stepped = nil
        case .blocked: break
        case .resting(let hasDeferred): replay.phase = .resting(since: now, hasDeferred: hasDeferred)
        case .done: replay.phase = .done
        }
        // The drop may have come during the step, or before a crash or the rollback.
        let dropped: [Hash32] = dropped(among: replay.batch?.transactions.map(\.transaction) ?? [])
        if !dropped.isEmpty { forgetReplay(of: dropped) }
        if !progress.overrides.isEmpty { overridden(by: progress.overrides) }
        if progress.outcome.releasesPending { release(entries) } else { preview(entries) }
        announceReplay()
        if progress.head != tail.hash { stepReplay() }
        // This precedes the next step on the same head, so that many transactions that cannot run do not stall consensus.
        let postponed: [QBFT.Action] = replay.postponed
        replay.postponed = []
        perform(postponed)
        stepReplay()
    }

    /// Call this when the head has moved to `block`.
    mutating func noteReplayed(in block: Block) {
        replay.postponed = []
        // A block may have had room for only a part of the overrides that precede it.
        if !block.transactions.isEmpty || block.extension.cheats.overrides.isEmpty || overrides.all.isEmpty {
            replay.fixedBlock = nil
        }
        replay.batch?.remove(includedIn: block)
        guard replay.offers.current != nil else { return }
        let lowersFee: Bool = nextBaseFee < block.header.baseFeePerGas || block.header.excessBlobGas > 0
        replay.offers.sealed(block, lowersFee: lowersFee, at: now)
    }

    mutating func maintainReplay() {
        if case .resting(let since, _) = replay.phase, now - since >= Self.replayQuietTime, !sync.isFetching,
            !isPeerReplaying || now - since >= Self.replayRestMax
        {
            replay.phase = .active
            replay.concludes = true
        }
        if replay.batch == nil { replay.stepped = nil }
        stepReplay()
        announceReplay()
    }

    /// A client has dropped these transactions.
    mutating func forgetReplay(of hashes: [Hash32]) {
        let dropped: Set<Hash32> = Set(hashes)
        replay.fixedBlock?.remove(dropped)
        replay.offers.current?.batch.remove(dropped)
        guard replay.phase != .done || runState.isRollingBack else { return }
        emit(.replay(.forget(hashes)))
        if replay.batch?.remove(dropped) == true { replay.stepped = nil }
        stepReplay()
    }

    // MARK: The pool

    /// Shows clients the front of the queue, so that they choose later nonces. These are copies, and are not gossiped.
    private mutating func preview(_ entries: [OfferedTransaction?]) {
        let new: [Hash32] = entries.compactMap(\.?.sent.transaction.hash).filter { !pool.contains($0) }
        replay.previewed.formUnion(new)
        if !new.isEmpty { admitted(entries, from: .preview) }
    }

    /// Proposers build from the pool again, so what could not run must leave it.
    private mutating func release(_ pending: [OfferedTransaction?]) {
        for hash in replay.previewed.sorted() where pool.isCopy(hash) { _ = mempool.drop(hash) }
        replay.previewed = []
        if !pending.isEmpty { admitted(pending, from: .journal) }
    }

    // MARK: Proposals

    /// A proposer without the queue would let cheat codes and new transactions overtake it, so the next one takes its turn.
    /// Later rounds accept any block, because the chain must continue even if the validators' queues differ.
    func objection(toOrderOf candidate: QBFT.Candidate) -> String? {
        guard let batch = nextReplay, !candidate.isReproposal, candidate.round <= consensus.committee.faultTolerance
        else { return nil }
        let expected: Set<Hash32> = Set(batch.transactions.map(\.transaction.hash))
        let isOvertaken: Bool =
            !candidate.block.extension.cheats.overrides.allSatisfy(batch.carries)
            || candidate.block.transactions.contains {
                !expected.contains($0.hash) && pool.contains($0.hash) && !replay.previewed.contains($0.hash)
            }
        return isOvertaken ? "it changes the order of the kept transactions" : nil
    }
}
