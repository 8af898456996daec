import Chain
import ChainClient
import Crypto
import EVM
import FaultProofs
import NIOCore
import Node
import Primitives
import Replays
import Storage
import Synchronization
import Validation
import Waiting

/// Execution and SQLite on one thread of their own, in the order in which the node asked (architecture.md D10).
///
/// Every answer comes back through a closure, from this thread. Where the disk refuses for now the store waits for it
/// (`DiskPatience`), and with it everything that was asked for later: the node sees answers that come late.
actor LedgerWorker {
    nonisolated let loop: any EventLoop
    nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe loop.executor.asUnownedSerialExecutor() }

    private let store: ChainStore
    private let board: Board
    /// Nil unless the chain is a fork.
    private let origin: (any OriginConnection)?
    /// Nil unless the chain is for development.
    private let console: ConsoleWorker?
    /// Evidence that waits for the disk: what a node stores beside the chain.
    private let votes = Backlog<SignedVote>(countMax: 1 << 15)
    private let followed = Backlog<CertifiedBlock>(countMax: 256)
    /// Blocks to build that wait. One is asked for in each round, and rounds go by while the disk refuses.
    private let builds = Atomic<Int>(0)
    private static let buildsMax = 8
    /// Rises for as long as a rollback makes progress.
    nonisolated let rollbackSteps: Atomic<Int> = .init(0)
    /// While the store holds blocks back: when they are written at the latest, and who hears if that fails.
    private var holding: (timer: Scheduled<Void>, fail: @Sendable (String) -> Void)?
    private static let holdingMax: TimeAmount = .milliseconds(50)
    private let appends: AppendWatch = AppendWatch()
    /// The number of the last append that the store was given.
    private var appended: Int = 0
    private var isFlushStepScheduled: Bool = false
    /// A step is followed by a pause this many times as long. The nodes of a machine flush at the same time, and would otherwise
    /// take all of its cores and disk bandwidth.
    private static let flushPauseFactor: Int = 3
    private static let flushPauseMax: TimeAmount = .seconds(1)
    /// When the state is written for SQL queries, unless another requested block comes first. Nil while no timer is set.
    private var idleFlushDeadline: NIODeadline?
    /// Longer than a test's pause between two transactions, because a rollback of flushed blocks has to write.
    private static let idleFlushDelay: TimeAmount = .seconds(2)
    private var isClosed: Bool = false

    init(
        store: sending ChainStore, board: Board, console: ConsoleWorker?, origin: (any OriginConnection)?,
        loop: any EventLoop
    ) {
        self.origin = origin
        self.store = store
        self.board = board
        self.console = console
        self.loop = loop
    }

    /// - Parameter isOfSync: All other work finds the blocks before it on disk.
    private nonisolated func enqueue(
        isOfSync: Bool = false, _ work: @escaping @Sendable (isolated LedgerWorker) -> Void
    ) {
        loop.execute {
            self.assumeIsolated { worker in
                if !isOfSync { worker.writeHeld() }
                work(worker)
            }
        }
    }

    nonisolated func validate(
        _ request: ValidationRequest, then answer: @escaping @Sendable (ValidationOutcome) -> Void
    ) {
        let isSealed = if case .sealed = request.purpose { true } else { false }
        enqueue(isOfSync: isSealed) { answer($0.outcome(of: request)) }
    }

    nonisolated func build(
        _ request: BuildRequest, by executor: any BlockExecutor,
        then answer: @escaping @Sendable (Result<ValidatedBlock, BuildFailure>) -> Void
    ) {
        guard builds.add(1, ordering: .relaxed).newValue <= Self.buildsMax else {
            builds.subtract(1, ordering: .relaxed)
            return answer(.failure(BuildFailure("\(Self.buildsMax) other blocks are waiting for the disk")))
        }
        enqueue { worker in
            answer(worker.built(request, by: executor))
            worker.builds.subtract(1, ordering: .relaxed)
        }
    }

    /// Makes the block the head; `fail` gets the reason if the disk refuses.
    ///
    /// - Parameters:
    ///   - isMoreComing: Whether it may be written together with those that follow.
    ///   - isSyncing: Whether the node is behind its peers.
    ///   - isPeriodic: Whether the chain seals blocks by the clock. Its empty blocks then count as idle.
    nonisolated func append(
        _ block: SealedBlock, isMoreComing: Bool, isSyncing: Bool, isPeriodic: Bool,
        orElse fail: @escaping @Sendable (String) -> Void
    ) {
        let number = appends.order()
        enqueue(isOfSync: true) { worker in
            worker.appended = number
            worker.board.willShow(block.block)
            worker.write(orElse: fail) { store in
                if isMoreComing { try store.hold(block) } else { try store.append(block) }
                if worker.unrepeatable.contains(block.hash) { try store.flush() }
                if !isMoreComing { worker.board.keepAtHand(block.validated) }
                worker.console?.appended(block.validated, isSyncing: isSyncing)
            }
            worker.scheduleFlushStep(orElse: fail)
            let isEmpty: Bool = block.block.transactions.isEmpty && block.block.extension.cheats.overrides.isEmpty
            if !isEmpty || !isPeriodic { worker.postponeIdleFlush(orElse: fail) }
        }
    }

    /// A block only moves the deadline, so a busy node sets one timer per `idleFlushDelay`, and an idle one none.
    private func postponeIdleFlush(orElse fail: @escaping @Sendable (String) -> Void) {
        let deadline: NIODeadline = .now() + Self.idleFlushDelay
        if idleFlushDeadline == nil { scheduleIdleFlush(at: deadline, orElse: fail) }
        idleFlushDeadline = deadline
    }

    private func scheduleIdleFlush(at deadline: NIODeadline, orElse fail: @escaping @Sendable (String) -> Void) {
        loop.scheduleTask(deadline: deadline) { self.assumeIsolated { $0.flushIfIdle(orElse: fail) } }
    }

    private func flushIfIdle(orElse fail: @escaping @Sendable (String) -> Void) {
        guard !isClosed, let deadline = idleFlushDeadline else { return }
        guard deadline <= .now() else { return scheduleIdleFlush(at: deadline, orElse: fail) }
        idleFlushDeadline = nil
        // A flush that is under way may not have the latest blocks.
        guard !store.isFlushDue else { return postponeIdleFlush(orElse: fail) }
        write(orElse: fail) { try $0.beginFlush() }
        scheduleFlushStep(orElse: fail)
    }

    /// Each step goes behind all work that is waiting, so none of that waits for more than one step.
    private func scheduleFlushStep(after pause: TimeAmount = .zero, orElse fail: @escaping @Sendable (String) -> Void) {
        guard !isFlushStepScheduled, !isClosed else { return }
        isFlushStepScheduled = true
        loop.scheduleTask(in: pause) { self.assumeIsolated { $0.runFlushStep(orElse: fail) } }
    }

    private func runFlushStep(orElse fail: @escaping @Sendable (String) -> Void) {
        isFlushStepScheduled = false
        guard !isClosed else { return }
        let start: NIODeadline = .now()
        write(orElse: fail) { store in
            try store.flushIfDue()
            guard store.isFlushDue else { return }
            let duration: TimeAmount = .now() - start
            scheduleFlushStep(after: min(duration * Self.flushPauseFactor, Self.flushPauseMax), orElse: fail)
        }
    }

    /// Changes the store, and shows clients the blocks that are on disk then.
    private func write(orElse fail: @escaping @Sendable (String) -> Void, _ work: (ChainStore) throws -> Void) {
        let failure = attempt { try work(store) }
        if let failure { fail(failure) }
        board.moved(to: store.writtenHeight)
        console?.written(through: store.writtenHeight)
        if store.writtenHeight == store.head.height || failure != nil {
            holding.take()?.timer.cancel()
            appends.settle(through: appended)
        } else if holding == nil {
            holding = (loop.scheduleTask(in: Self.holdingMax) { self.assumeIsolated { $0.writeHeld() } }, fail)
        }
    }

    private func writeHeld() {
        if let holding { write(orElse: holding.fail) { try $0.writeHeld() } }
    }

    /// Goes back to the last block that the chain shares with `eras`.
    nonisolated func rollBack(
        by eras: Eras, keeping kept: KeptWork,
        then answer: @escaping @Sendable (Result<RolledBackChain, StorageError>) -> Void
    ) {
        enqueue { answer($0.rolledBack(by: eras, keeping: kept)) }
    }

    private func rolledBack(by eras: Eras, keeping kept: KeptWork) -> Result<RolledBackChain, StorageError> {
        console?.drain()
        do throws(StorageError) {
            let left = try board.rollingBack { () throws(StorageError) in
                let tick: () -> Void = { self.rollbackSteps.add(1, ordering: .relaxed) }
                let left = try store.reportingProgress(to: tick) { () throws(StorageError) in
                    try store.rollBack(by: eras, keeping: kept)
                }
                board.rolledBack(to: store.head.height, by: eras)
                return left
            }
            unrepeatable = []
            console?.written(through: store.writtenHeight)
            let councils: ProvenCouncils = try store.councils(since: board.chain.genesis)
            return .success(RolledBackChain(head: store.head, councils: councils, discarded: left))
        } catch {
            return .failure(error)
        }
    }

    nonisolated func run(
        _ step: ReplayStep, then answer: @escaping @Sendable (Result<ReplayProgress, StorageError>) -> Void
    ) {
        enqueue { worker in answer(Result { () throws(StorageError) in try worker.progress(of: step) }) }
    }

    private func progress(of step: ReplayStep) throws(StorageError) -> ReplayProgress {
        let chain: ChainSpec = hostedForBuilding.spec
        let rules: ChainRules = chain.inForce(after: store.head.extension).rules
        return try store.run(step, of: chain) { transaction throws(TransactionError) in
            try transaction.sender(under: rules, knowing: board.signers)
        }
    }

    /// Runs `work` once every block that was appended before is on disk. It must only hand something on.
    nonisolated func afterAppends(_ work: @escaping @Sendable () -> Void) { appends.whenSettled(work) }

    nonisolated func follow(_ block: CertifiedBlock, orElse fail: @escaping @Sendable (String) -> Void) {
        guard followed.add([block]) else { return }
        enqueue { worker in
            if let reason = worker.attempt({ try worker.store.follow(worker.followed.take()) }) { fail(reason) }
        }
    }

    nonisolated func record(_ record: FaultRecord, orElse fail: @escaping @Sendable (String) -> Void) {
        enqueue { worker in
            let reason = worker.attempt {
                _ = try worker.store.store(
                    StoredFault(record), proof: record.proof, history: record.fault.history,
                    authority: record.authority, isInjected: record.isInjected)
                let fault: ProvenFault = record.fault
                if worker.board.chain.eras.halts(at: fault) {
                    try worker.store.holdHistory(from: max(fault.height, 1) - 1)
                }
            }
            if let reason { fail(reason) }
        }
    }

    /// Changes the store after all earlier work. `fail` gets the reason if the disk refuses.
    nonisolated func update(
        _ change: @escaping @Sendable (ChainStore) throws -> Void, orElse fail: @escaping @Sendable (String) -> Void
    ) {
        enqueue { worker in
            if let reason = worker.attempt({ try change(worker.store) }) { fail(reason) }
        }
    }

    /// - Parameter answer: Receives the reason if the disk has failed.
    nonisolated func hold(_ snapshot: SnapshotHold, then answer: @escaping @Sendable (String?) -> Void) {
        enqueue { worker in
            answer(worker.attempt { try worker.store.holdHistory(for: snapshot, in: worker.board.chain.eras) })
        }
    }

    /// Builds the proof against whoever sealed a wrong block, or nil where nobody can be convicted.
    nonisolated func prove(_ request: ProofRequest, then answer: @escaping @Sendable (FaultProof?) -> Void) {
        enqueue { answer($0.hosted.proof(for: request)) }
    }

    /// Runs `work` on the state of the head, after all that was asked for before.
    nonisolated func withHead<Value: Sendable>(
        _ work: @escaping @Sendable (HostedChain<StoredLedger>) -> Value, then answer: CheckedContinuation<Value, Never>
    ) {
        enqueue { answer.resume(returning: work($0.hostedForBuilding)) }
    }

    nonisolated func examine(
        _ request: ExaminationRequest, then answer: @escaping @Sendable (ExaminationResult) -> Void
    ) {
        enqueue { answer($0.result(of: request)) }
    }

    private func result(of request: ExaminationRequest) -> ExaminationResult {
        guard request.parentHeight != store.head.height else { return hosted.result(of: request, after: store.head) }
        do throws(StorageError) {
            guard let parent = try store.view.head(endingAt: request.parentHeight) else {
                return .unreadable("no block ends at height \(request.parentHeight)")
            }
            if request.repeatsKnownBlock(after: parent, on: board.chain) { return .valid }
            // The limits of a flush bound the distance to the next checkpoint.
            let ledger: PastLedger = try store.view.ledger(at: request.parentHeight, undoneChangesMax: .max - 1)
            return HostedChain(board.chain, head: parent.hash, ledger: ledger).result(of: request, after: parent)
        } catch {
            return .unreadable("\(error)")
        }
    }

    nonisolated func archive(_ votes: [SignedVote], orElse fail: @escaping @Sendable (String) -> Void) {
        guard self.votes.add(votes) else { return }
        enqueue { worker in
            if let reason = worker.attempt({ try worker.store.archive(worker.votes.take()) }) { fail(reason) }
        }
    }

    /// Writes the state for readers in other processes, and returns its height.
    func flush() throws(StorageError) -> Height {
        guard !isClosed else { return store.flushedHeight }
        writeHeld()
        try store.flush()
        return store.flushedHeight
    }

    /// Writes what waits in memory.
    func close(unlocking: Bool) throws {
        defer { if unlocking { store.unlock() } }
        isClosed = true
        writeHeld()
        console?.drain()
        try store.close()
    }

    private func attempt(_ work: () throws -> Void) -> String? {
        do {
            try work()
            return nil
        } catch {
            return "\(error.readableDescription)"
        }
    }

    /// The chain as it is now, for whatever the node asks.
    private var hosted: HostedChain<StoredLedger> {
        HostedChain(board.chain, head: store.head.hash, ledger: store.ledger)
    }

    /// The same for work that can be left undone, and so does not wait for the origin of a fork.
    private var hostedForBuilding: HostedChain<StoredLedger> {
        HostedChain(board.chain.reading(origin, as: .proposer), head: store.head.hash, ledger: store.ledger)
    }

    /// Blocks that cannot be executed again from the chain alone: their state is written at once.
    private var unrepeatable: [Hash32] = []

    private func outcome(of request: ValidationRequest) -> ValidationOutcome {
        if !request.executor.isRepeatable { unrepeatable.append(request.block.hash) }
        let outcome = request.outcome(knowing: board.signers, hosted.outcome)
        if case .invalid = outcome { writeHeld() }
        return outcome
    }

    private func built(
        _ request: BuildRequest, by executor: any BlockExecutor
    ) -> Result<ValidatedBlock, BuildFailure> {
        let begin = WorkClock.now
        let result = hostedForBuilding.block(for: request, by: executor) { _ in WorkClock.now - begin }
        if !executor.isRepeatable, case .success(let block) = result { unrepeatable.append(block.hash) }
        return result
    }
}
