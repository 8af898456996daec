internal import Chain
public import ChainClient
internal import Configuration
public import Crypto
internal import Primitives
internal import SystemContracts

/// A solver and a challenger that work on a single task (`task post --solve`).
///
/// They run inside the calling process, so they cannot outlive it. They ignore all other tasks and claims, because they
/// would not stay to defend a deposit there.
public struct TaskWorkers: Sendable {
    public struct Outcome: Sendable {
        public internal(set) var task: MarketTask
        /// Why the solver did not take the task, if that ended the wait.
        public internal(set) var refusal: String?
        /// False if a worker had to be stopped, and may still have a deposit in the court.
        public internal(set) var isSettled = true
    }

    private enum Event: Sendable {
        case followed(MarketTask)
        case workerEnded(CourtParty.Ending)
        case timedOut
    }

    /// The development accounts that a network funds by default.
    public static let accountCount: UInt32 = 10
    /// Lower accounts are the defaults of `task post`, `solver` and `challenger`, which may be running too.
    private static let firstSpareAccount = 4
    private static let workerCount = 2

    private let market: TaskMarket
    private let nodes: [RPCAddress]
    private let keys: [AccountKey]

    /// Selects the accounts. Call it before posting, so that no reward is locked in a task that cannot be worked on.
    ///
    /// - Parameter accounts: The development accounts, in order.
    public init(
        for terms: TaskTerms, on market: TaskMarket, nodes: [RPCAddress], accounts: [AccountKey]
    ) async throws(TestnetError) {
        let needed = SolverDesk.balanceNeeded(for: terms, deposit: try await market.deposit(for: terms))
        var funded: [(index: Int, key: AccountKey)] = []
        for (index, key) in accounts.enumerated() where key.address != market.end.key?.address {
            if try await market.end.balance(of: key.address) >= needed { funded.append((index, key)) }
        }
        guard funded.count >= Self.workerCount else {
            throw .operation(
                "cannot start a solver and a challenger",
                reason: "expected \(Self.workerCount) development accounts besides the task owner's with at least "
                    + "\(needed.formattedKLAY) each, found \(funded.count). Fund more accounts, or lower --deposit")
        }
        let spare = funded.filter { $0.index >= Self.firstSpareAccount }
        (self.market, self.nodes, keys) = (market, nodes, (spare.count >= Self.workerCount ? spare : funded).map(\.key))
    }

    /// Runs until the task is closed and both workers have their deposits back, or until the timeout or cancellation.
    ///
    /// - Parameters:
    ///   - report: Receives each change of the task's state.
    ///   - log: Receives the workers' progress, and the errors after which they retry.
    public func work(
        on task: MarketTask, timeout: Duration, format: ResultFormat, report: @escaping @Sendable (MarketTask) -> Void,
        log: @escaping @Sendable (String) -> Void
    ) async throws(TestnetError) -> Outcome {
        let workers = ["solver", "challenger"].enumerated().map { position, role in
            // Consecutive tasks get different accounts, so that concurrent commands do not compete for nonces.
            let key = keys[((Int(clamping: task.id - 1) % keys.count) * Self.workerCount + position) % keys.count]
            let prefixed: @Sendable (String) -> Void = { log("\(role): \($0)") }
            var worker = CourtParty(nodes, key: key, tell: prefixed, complain: prefixed)
            (worker.onlyTask, worker.stepsMax, worker.format) = (task.id, task.stepsMax, format)
            if position == 0 { worker.solving = CourtParty.Solving(rewardMin: 0, lieAt: nil) }
            return worker
        }
        return try await withTaskGroup(of: Result<Event, TestnetError>.self) { group in
            func start(_ work: @escaping @Sendable () async throws(TestnetError) -> Event) {
                group.addTask {
                    do throws(TestnetError) { return .success(try await work()) } catch { return .failure(error) }
                }
            }
            start { () throws(TestnetError) in
                .followed(try await market.follow(task, within: timeout, orAt: nodes, tell: report))
            }
            for worker in workers { start { () throws(TestnetError) in .workerEnded(try await worker.work()) } }
            start {
                await pause(timeout)
                return .timedOut
            }
            return await Self.collect(from: &group, Outcome(task: task))
        }.get()
    }

    private static func collect(
        from group: inout TaskGroup<Result<Event, TestnetError>>, _ initial: Outcome
    ) async -> Result<Outcome, TestnetError> {
        var (outcome, running, failure) = (initial, workerCount + 1, TestnetError?.none)
        while let event = await group.next() {
            running -= 1
            switch event {
            case .success(.followed(let task)): outcome.task = task
            case .success(.workerEnded(.settled)): break
            case .success(.workerEnded(.cancelled)): outcome.isSettled = false
            case .success(.workerEnded(.skipped(let reason))):
                outcome.refusal = reason
                group.cancelAll()
            case .success(.timedOut): group.cancelAll()
            // Cancellation can abort a request, which is not the cause to report.
            case .failure where group.isCancelled: outcome.isSettled = false
            case .failure(let error):
                failure = error
                group.cancelAll()
            }
            // Only the timer is left.
            if running == 0 { group.cancelAll() }
        }
        return failure.map { .failure($0) } ?? .success(outcome)
    }
}
