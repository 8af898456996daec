import Chain
import EVM
import Node
import Primitives
import Replays
import Validation

// The host's part in the replay of discarded blocks.
extension World {
    /// The queue of machine `index` after a rollback to `height`, and the requests to mine that were served.
    mutating func enqueueBlocks(above height: Height, by eras: Eras, at index: Int) -> (
        queue: SimulatedReplayQueue, served: Set<UInt64>
    ) {
        let disk: SimulatedMachine.Disk = machines[index].disk
        let kept: KeptWork = machines[index].node?.keptWork(for: eras) ?? KeptWork()
        guard var recorder = ReplayRecorder(from: disk.eras, to: eras, at: height, keeping: kept) else {
            return (SimulatedReplayQueue(), [])
        }
        var entries: [ReplayEntry] = []
        for sealed in disk.blocks[disk.blocks.count(through: height)...] + disk.followed {
            let isExecuted: Bool = sealed.block.number <= disk.store.tail.height
            let ledger: MemoryLedger = (isExecuted ? oracle.ledger(after: sealed.block.hash) : nil) ?? disk.store.ledger
            entries += recorder.entries(of: sealed.block, isExecuted: isExecuted) { account($0, in: ledger) }
        }
        var queue: SimulatedReplayQueue = recorder.keepsQueue ? disk.store.replay : .init()
        let pending: [ReplayEntry] = recorder.pendingEntries { account($0, in: disk.store.ledger) }
        queue.prepend(entries, before: recorder.group, pending: pending)
        return (queue, recorder.servedRequests)
    }

    private func account(_ address: Address, in ledger: MemoryLedger) -> Account? {
        readingWholeLedger { () throws(StateGap) in try ledger.account(address) }
    }

    mutating func perform(_ action: ReplayAction, of index: Int) {
        switch action {
        case .step(let step): run(step, at: index)
        case .decode(let offer, let peer):
            answer(.replay(.offered(offer, offer.envelopes.compactMap { recover($0) }, from: peer)), to: index)
        case .forget(let hashes): changeQueue(at: index) { $0.forget(hashes) }
        }
    }

    private mutating func run(_ step: ReplayStep, at index: Int) {
        let store: SimulatedMachine.Store = machines[index].disk.store
        let chain: ChainSpec = spec(of: index)
        let progress: ReplayProgress = readingWholeLedger { [recovered] () throws(StateGap) in
            try step.run(on: store.replay, reading: store.ledger, of: chain) { transaction throws(TransactionError) in
                if let known = recovered[transaction.envelope] { return known.sender }
                return try transaction.sender(under: chain.rules)
            }
        }
        if !progress.changes.isEmpty { changeQueue(at: index) { $0.apply(progress.changes) } }
        if progress.outcome.releasesPending { machines[index].disk.journal += progress.envelopes }
        let entries: [OfferedTransaction?] = progress.envelopes.map { entry(for: $0, at: index) }
        answerFromLedger(.replay(.stepped(progress, entries)), to: index)
    }

    /// The write is synced, and so are the blocks before it.
    private mutating func changeQueue(at index: Int, _ change: (inout SimulatedReplayQueue) -> Void) {
        change(&machines[index].disk.store.replay)
        machines[index].disk.safe = [(now, machines[index].disk.store)]
    }

    /// The transactions that machine `index` has listed as dropped.
    func droppedTransactions(at index: Int) -> [Hash32] {
        let included: Set<Hash32> = Set(machines[index].chain.flatMap(\.block.transactions).map(\.hash))
        return machines[index].disk.store.replay.dropped.filter { !included.contains($0) }
    }
}
