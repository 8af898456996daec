package import ChainAccess
import CourtContracts
package import Primitives

/// A solver or a challenger (tasks.md).
///
/// It reads everything from the chain or computes it again, so it may be killed at any time. A step waits neither for a
/// block nor for a computation.
package struct CourtAgent: Sendable {
    /// Why an agent with `onlyTasks` has nothing left to do.
    package enum Completion: Hashable, Sendable {
        /// The tasks are closed, and none of the agent's deposits remains in their disputes.
        case settled
        /// The solver will not solve the open tasks, and no other solver has a claim on them.
        case skipped(reason: String)
    }

    private let settings: CourtAgentSettings
    private let market: TaskMarket
    private let jobs: any JobRunner

    // The state below is valid only while the chain grows: a rollback gives the numbers of moves and tasks to others.
    private var actions: CourtActionSender
    private var disputes: DisputeTracker
    private var solver: TaskSolver?
    private var docket = OpenDocket()
    private var programs = ProgramCache()
    private var cursor: ChainCursor = .init()
    /// Whether everything was read at the cursor's head. A failed request can leave a part behind.
    private var isUpToDate = false
    /// With `onlyTasks`: those tasks, and every claim that was seen for them.
    private var tasks: [MarketTask] = []
    private var claims: Set<UInt64> = []

    package init(_ settings: CourtAgentSettings, market: TaskMarket, jobs: any JobRunner) {
        (self.settings, self.market, self.jobs) = (settings, market, jobs)
        actions = CourtActionSender(settings)
        disputes = DisputeTracker(settings, jobs: jobs)
        solver = settings.solving.map { TaskSolver(settings, $0, market: market, jobs: jobs) }
    }

    /// The claims that it has found to be false since the last call.
    package mutating func takeFalseClaims() -> [FalseClaim] {
        defer { disputes.falseClaims = [] }
        return disputes.falseClaims
    }

    /// Whether a move is being computed. The next step should then come soon.
    package var isComputingMove: Bool { disputes.isComputing }

    /// How many blocks may pass before its next step. Nil if no challenge period is running.
    package var blocksAllowed: UInt64? {
        actions.isIdle
            ? moves.filter { $0.verdict == .open }.map { max(1, $0.move.window / Self.stepsPerPeriod) }.min() : 1
    }

    private static let stepsPerPeriod: UInt64 = 16

    /// Whether a challenger has nothing to do until the court gets a new move or the chain is rolled back.
    package var isIdle: Bool {
        solver == nil && isUpToDate && !cursor.isNodeBehind && actions.isIdle && !disputes.isComputing
            && !moves.contains { $0.verdict == .open || $0.move.owner == settings.account }
    }

    /// Nil while there is work left, and always for an agent that works on all tasks.
    package var completion: Completion? {
        guard !tasks.isEmpty, isUpToDate, actions.isIdle, !moves.contains(where: { $0.move.owner == settings.account })
        else {
            return nil
        }
        let open: [MarketTask] = tasks.filter { !$0.isClosed }
        if open.isEmpty { return .settled }
        // A cheating solver skips a task after its own claim, and leaves it to an honest one.
        let reasons: [String] = open.filter { $0.claim == 0 || settings.solving?.lieAt == nil }
            .compactMap { solver?.reason(forSkipping: $0.id) }
        return reasons.count == open.count ? .skipped(reason: reasons[0]) : nil
    }

    /// The undecided moves that concern this agent.
    private var moves: [DocketEntry] {
        settings.onlyTasks == nil ? docket.entries : docket.entries.filter { claims.contains($0.move.root) }
    }

    /// Reads the chain and sends what is due. It needs no clock, because its retries are counted in blocks.
    ///
    /// - Parameter isAwaited: Whether a barrier waits for this step, as one does before each jump of the clock.
    /// - Returns: What happened, and the error that ended the step early. The next step resumes after any error.
    package mutating func step(on chain: some ChainView, isAwaited: Bool = false) async -> (
        events: [CourtAgentEvent], failure: ChainError?
    ) {
        var events: [CourtAgentEvent] = []
        do throws(ChainError) {
            try await advance(on: chain, isAwaited: isAwaited, &events)
            return (events, nil)
        } catch {
            return (events, error)
        }
    }

    private mutating func advance(on chain: some ChainView, isAwaited: Bool, _ events: inout [CourtAgentEvent])
        async throws(ChainError)
    {
        // Results first, so that the head is not older than they are.
        try await actions.update(on: chain)
        guard let head = try await followHead(on: chain, &events) else { return }
        if !isUpToDate { try await read(on: chain, at: head.height) }
        if isAwaited { disputes.hurry() }
        while let action = try await actions.nextSuccess(on: chain, at: head.height, &events) {
            disputes.didSend(action)
            solver?.didSend(action)
        }
        actions.reportWaits(at: head.height, &events)
        let replies = try await disputes.actions(on: chain, at: head, &programs, &events)
        let others = try await solver?.actions(on: chain, at: head.height, sentBy: actions, &programs, &events) ?? []
        try await actions.send(urgent: replies, others: others, on: chain, at: head, &events)
    }

    /// Moves to the latest block, and discards all state if the previous one was rolled back.
    ///
    /// - Returns: Nil if the node is behind what the agent has seen.
    private mutating func followHead(
        on chain: some ChainView, _ events: inout [CourtAgentEvent]
    ) async throws(ChainError) -> BlockSummary? {
        guard let update = try await cursor.poll(chain) else { return cursor.isNodeBehind ? nil : cursor.head }
        if let discarded = update.rolledBack {
            events.append(.reloaded(discarded: discarded.height))
            disputes.cancelJobs()
            solver?.cancelJobs()
            var fresh: CourtAgent = .init(settings, market: market, jobs: jobs)
            fresh.cursor = cursor
            self = fresh
        }
        cursor.advance(by: update)
        isUpToDate = false
        return update.head
    }

    private mutating func read(on chain: some ChainView, at height: Height) async throws(ChainError) {
        try await docket.read(on: chain, at: height)
        if let ids = settings.onlyTasks, try await market.count(on: chain, at: height) >= ids.max() ?? 0 {
            tasks = try await market.tasks(ids, on: chain, at: height)
            claims.formUnion(tasks.map(\.claim))
        }
        disputes.update(moves)
        try await solver?.read(on: chain, at: height, moves: docket.entries)
        isUpToDate = true
    }
}

/// A line for the log of a `CourtAgent`.
package enum CourtAgentEvent: Hashable, Sendable {
    case progress(String)
    case warning(String)
    /// The agent has discarded its state, because this block is no longer in the chain.
    case reloaded(discarded: Height)

    /// - Parameter node: The node that the agent reads.
    package func text(node: String) -> String {
        switch self {
        case .progress(let text), .warning(let text): text
        case .reloaded(let height): "reloading all state: block \(height) at \(node) was rolled back"
        }
    }
}

extension CourtAgent {
    /// Why it cannot make a move that is due.
    package var problem: InclusionObstacle? { actions.problem }
}
