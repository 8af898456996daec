import Chain
import ChainAccess
import ChainClient
import CourtAgents
import CourtService
import Crypto
import Primitives

/// A solver and a challenger that work on a single task (`task post --solve`).
///
/// They run inside the calling process, so they cannot outlive it. They ignore all other tasks and claims, because they
/// would not stay to defend a deposit there.
struct TaskWorkers: Sendable {
    struct Outcome: Sendable {
        var task: MarketTask
        /// Why the solver did not take the task, if that ended the wait.
        var refusal: String?
        /// False if a worker had to be stopped, and may still have a deposit in the court.
        var isSettled = true
    }

    private enum Event: Sendable {
        case followed(MarketTask)
        /// Nil if the worker was cancelled.
        case workerEnded(CourtAgent.Completion?)
        case timedOut
    }

    /// The development accounts that a network funds by default.
    static let accountCount: UInt32 = 10
    /// Lower accounts are the defaults of `task post`, `solver` and `challenger`, which may be running too.
    private static let firstSpareAccount = 4
    private static let workerCount = 2

    private let market: MarketClient
    private let keys: [AccountKey]

    /// Selects the accounts. Call it before posting, so that no reward is locked in a task that cannot be worked on.
    ///
    /// - Parameter accounts: The development accounts, in order.
    init(
        for terms: TaskTerms, on market: MarketClient, accounts: [AccountKey]
    ) async throws(ChainError) {
        let needed = terms.solverBalanceNeeded(deposit: try await terms.deposit(on: market.chain))
        var funded: [(index: Int, key: AccountKey)] = []
        for (index, key) in accounts.enumerated() where key.address != market.payer.address {
            if try await market.chain.balance(of: key.address) >= needed { funded.append((index, key)) }
        }
        guard funded.count >= Self.workerCount else {
            throw .failed(
                "cannot start a solver and a challenger",
                reason: "expected \(Self.workerCount) development accounts besides the task owner's with at least "
                    + "\(needed.formattedKLAY) each, found \(funded.count). Fund more accounts, or lower --deposit")
        }
        let spare = funded.filter { $0.index >= Self.firstSpareAccount }
        (self.market, keys) = (market, (spare.count >= Self.workerCount ? spare : funded).map(\.key))
    }

    /// Runs until the task is closed and both workers have their deposits back, or until the timeout or cancellation.
    ///
    /// - Parameters:
    ///   - report: Receives each change of the task's state.
    ///   - log: Receives the workers' progress, and the errors after which they retry.
    func work(
        on task: MarketTask, timeout: Duration, format: ResultFormat, report: @escaping @Sendable (MarketTask) -> Void,
        log: @escaping @Sendable (String) -> Void
    ) async throws(ChainError) -> Outcome {
        let workers = ["solver", "challenger"].enumerated().map { position, role in
            // Consecutive tasks get different accounts, so that concurrent commands do not compete for nonces.
            let key = keys[((Int(clamping: task.id - 1) % keys.count) * Self.workerCount + position) % keys.count]
            let prefixed: @Sendable (String) -> Void = { log("\(role): \($0)") }
            var worker = CourtAgentSettings(key: key, solving: position == 0 ? CourtAgentSettings.Solving() : nil)
            (worker.onlyTask, worker.stepsMax, worker.format) = (task.id, task.stepsMax, format)
            return CourtDaemon(worker, nodes: market.chain.addresses, log: prefixed, warn: prefixed)
        }
        return try await withTaskGroup(of: Result<Event, ChainError>.self) { group in
            func start(_ work: @escaping @Sendable () async throws(ChainError) -> Event) {
                group.addTask {
                    do throws(ChainError) { return .success(try await work()) } catch { return .failure(error) }
                }
            }
            start { () throws(ChainError) in
                .followed(try await market.follow(task, timeout: timeout, report: report))
            }
            for worker in workers { start { () throws(ChainError) in .workerEnded(try await worker.run()) } }
            start {
                await pause(timeout)
                return .timedOut
            }
            return await Self.collect(from: &group, Outcome(task: task))
        }.get()
    }

    private static func collect(
        from group: inout TaskGroup<Result<Event, ChainError>>, _ initial: Outcome
    ) async -> Result<Outcome, ChainError> {
        var (outcome, running, failure) = (initial, workerCount + 1, ChainError?.none)
        while let event = await group.next() {
            running -= 1
            switch event {
            case .success(.followed(let task)): outcome.task = task
            case .success(.workerEnded(.settled?)): break
            case .success(.workerEnded(nil)): outcome.isSettled = false
            case .success(.workerEnded(.skipped(let reason)?)):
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
