public import Chain
public import Primitives
public import Validation

/// Asks the host for the next batch of the queue, on the state of the head.
public struct ReplayStep: Sendable {
    /// The next block, without transactions and overrides.
    public let block: BuildRequest
    /// The number of entries that it reads.
    public var countMax: Int = ReplayBatch.countMax
    /// The node's pending overrides.
    public var overrides: [Override] = []
    /// Whether one block takes as much as it can, because blocks are mined manually.
    public var fillsBlock: Bool = false
    /// Whether the deferred transactions have their last turn, because nothing that could help them is left.
    public var concludes: Bool = false
    /// Whether the result lists the transactions that clients should see as pending.
    public var wantsPreview: Bool = false
    /// The transactions whose blobs the node has.
    public var heldSidecars: Set<Hash32> = []

    public init(block: BuildRequest) { self.block = block }
}

/// The result of a `ReplayStep`.
public struct ReplayProgress: Sendable {
    public enum Outcome: Sendable {
        /// A block is due for this.
        case batch(ReplayBatch)
        /// None of the entries that were tried can run. The next step takes later ones.
        case skipped
        /// The next transaction waits for the origin of a fork.
        case blocked
        /// Only deferred and pending transactions are left.
        case resting(hasDeferred: Bool)
        case done

        /// Whether `envelopes` has the transactions that were pending.
        public var releasesPending: Bool {
            switch self {
            case .batch, .skipped, .blocked: false
            case .resting, .done: true
            }
        }
    }

    /// The block on whose state the step has run.
    public let head: Hash32
    public let height: Height
    public var outcome: Outcome = .skipped
    /// They become pending now.
    public var overrides: [Override] = []
    /// Transactions for the pool: a preview while the replay lasts, and afterwards those that were pending.
    public var envelopes: [Bytes] = []
    /// The host stores these before it answers.
    public var changes: [ReplayChange] = []

    init(of step: ReplayStep) {
        head = step.block.ancestry.parentHash
        height = step.block.ancestry.height - 1
    }
}

extension ReplayStep {
    /// Tries the front of the queue. It reads one page of it, so its time and memory do not depend on the queue's length.
    public func run<Store: ReplayStore, Ledger: LedgerReader>(
        on store: Store, reading ledger: Ledger, of chain: ChainSpec,
        sender: (Transaction) throws(TransactionError) -> Address
    ) throws(Store.Failure) -> ReplayProgress where Store.Failure == Ledger.Failure {
        var progress: ReplayProgress = .init(of: self)
        let trial: ReplayTrial<Ledger> = .init(step: self, ledger: ledger, chain: chain)
        if let page = try QueuePage(.waiting, of: store, countMax: countMax) {
            let hasWork: Bool = try trial.run(page, sender: sender, into: &progress)
            if hasWork, wantsPreview {
                let pending: [ReplayEntry] = try QueuePage(.pending, of: store, countMax: countMax)?.entries ?? []
                let shown: [ReplayEntry] = page.entries.filter { !$0.isOverride && !$0.traits.contains(.unrequested) }
                progress.envelopes = (shown + pending).map(\.content)
            }
            if hasWork { return progress }
        }
        let deferred: QueuePage? = try QueuePage(.deferred, of: store, countMax: countMax)
        if concludes, let deferred {
            _ = try trial.run(deferred, sender: sender, into: &progress)
            return progress
        }
        // The pool's limits bound their number.
        let pending: [ReplayEntry] = try store.entries(in: .pending, countMax: .max, bytesMax: .max)
        try trial.release(pending, into: &progress)
        let isDone: Bool = concludes || deferred == nil && pending.isEmpty
        progress.outcome = isDone ? .done : .resting(hasDeferred: deferred != nil)
        return progress
    }
}

/// The first entries of one state.
struct QueuePage {
    let entries: [ReplayEntry]
    /// The last entry of that state in the whole queue.
    let last: ReplayEntry

    /// Nil if there are none.
    init?<Store: ReplayStore>(_ state: ReplayEntry.State, of store: Store, countMax: Int) throws(Store.Failure) {
        guard let last = try store.lastEntry(in: state) else { return nil }
        self.last = last
        entries = try store.entries(in: state, countMax: countMax, bytesMax: ReplayBatch.bytesMax)
    }
}
