import ArgumentParser
import Chain
package import ChainAccess
import ChainClient
import Commands
import Configuration
package import CourtAgents
import CourtService
package import Crypto
import Launcher
import Primitives
import Waiting

/// A solver and a challenger that work on given tasks (`task post --solve`, `task dispute`, `dogecoin submit`).
///
/// They run inside the calling process, so they cannot outlive it. They ignore all other tasks and claims, because they
/// would not stay to defend a deposit there.
package struct TaskWorkers: Sendable {
    private enum Role: String {
        case solver, challenger
        case cheater = "cheating solver"
    }

    package struct Outcome: Sendable {
        var tasks: [MarketTask]
        /// Why the solver did not take the task, if that ended the wait.
        package var refusal: String?
        /// False if a worker had to be stopped, and may still have a deposit in the court.
        var isSettled = true
    }

    private enum Event: Sendable {
        case followed([MarketTask])
        /// Nil if the worker was cancelled.
        case workerEnded(CourtAgent.Completion?)
        case timedOut
    }

    /// The development accounts that a network funds by default.
    private static let accountCount: UInt32 = 10
    /// Lower accounts are the defaults of `task post`, `solver` and `challenger`, which may be running too.
    private static let firstSpareAccount = 4
    /// How long the workers may take by default, in addition to the challenge period.
    package static let defaultTimeout = Duration.seconds(600)

    private let market: MarketClient
    private let roles: [Role]
    private let parts: UInt64?
    private let keys: [AccountKey]

    /// Selects the accounts. Call it before posting, so that no reward is locked in a task that cannot be worked on.
    ///
    /// - Parameters:
    ///   - cheats: Whether a cheating solver claims each task first.
    ///   - parts: If set, the challenger bisects a false claim into this many parts per round.
    package init(
        for terms: TaskTerms, on market: MarketClient, wallet: HDWallet, cheats: Bool = false,
        bisecting parts: UInt64? = nil
    ) async throws {
        let accounts: [AccountKey] = try (0..<Self.accountCount).map { try wallet.account($0) }
        let roles: [Role] = [.solver, .challenger] + (cheats ? [.cheater] : [])
        let needed = terms.solverBalanceNeeded(deposit: try await terms.deposit(on: market.chain))
        var funded: [(index: Int, key: AccountKey)] = []
        for (index, key) in accounts.enumerated() where key.address != market.payer.address {
            if try await market.chain.balance(of: key.address) >= needed { funded.append((index, key)) }
        }
        guard funded.count >= roles.count else {
            throw ChainError.failed(
                "cannot start a solver and a challenger",
                reason: "expected \(roles.count) development accounts besides the task owner's with at least "
                    + "\(needed.formattedKLAY) each, found \(funded.count). Fund more accounts, or lower --deposit")
        }
        let spare = funded.filter { $0.index >= Self.firstSpareAccount }
        (self.market, keys) = (market, (spare.count >= roles.count ? spare : funded).map(\.key))
        (self.roles, self.parts) = (roles, parts)
    }

    /// Runs until the task is closed and the workers have their deposits back, or until the timeout or Ctrl-C.
    ///
    /// - Parameter report: Receives each change of the task's state.
    /// - Returns: The latest state of the task, and the reason if the wait ended early without a result.
    func run(
        on task: MarketTask, at place: CourtPlaceOptions, timeout: Duration, format: ResultFormat,
        report: @escaping @Sendable (MarketTask) -> Void
    ) async throws -> (task: MarketTask, problem: String?) {
        // Standard output has only the task's states, for scripts that read it.
        let log: @Sendable (String) -> Void = { Console.complain("\($0)\n") }
        let (outcome, isInterrupted) = try await interruptible { () throws(TestnetError) in
            let outcome = try await onChain { () throws(ChainError) in
                try await market.chain.mining { () throws(ChainError) in
                    try await work(on: [task], timeout: timeout, format: format, report: report, log: log, warn: log)
                }
            }
            return (outcome, Task.isCancelled)
        }
        if let refusal = outcome.refusal { return (outcome.tasks[0], "the solver skipped the task (\(refusal))") }
        if !outcome.isSettled {
            log(
                "The solver and the challenger were stopped early, so a deposit may still be in the court. If a claim "
                    + "was submitted, run `\(place.command("task close \(task.id)"))` after its challenge "
                    + "period to return the deposit and pay the reward.")
        }
        if isInterrupted { throw Verdict.interrupted }
        return (outcome.tasks[0], nil)
    }

    private func settings(of role: Role, key: AccountKey) -> CourtAgentSettings {
        var settings = CourtAgentSettings(key: key)
        // The task's owner has asked for these solvers, so they work for any reward.
        switch role {
        case .solver: settings.solving = CourtAgentSettings.Solving(rewardMin: 0)
        case .cheater: settings.solving = CourtAgentSettings.Solving(rewardMin: 0, lieAt: { $0 / 2 })
        case .challenger: settings.parts = parts
        }
        return settings
    }

    /// Runs until the tasks are closed, or until the timeout or cancellation.
    ///
    /// - Precondition: There is a task.
    package func work(
        on tasks: [MarketTask], timeout: Duration, format: ResultFormat,
        report: @escaping @Sendable (MarketTask) -> Void,
        log: @escaping @Sendable (String) -> Void, warn: @escaping @Sendable (String) -> Void
    ) async throws(ChainError) -> Outcome {
        let workers = roles.enumerated().map { position, role in
            // Consecutive tasks get different accounts, so that concurrent commands do not compete for nonces.
            let key = keys[((Int(clamping: tasks[0].id - 1) % keys.count) * roles.count + position) % keys.count]
            var worker = settings(of: role, key: key)
            (worker.onlyTasks, worker.stepsMax, worker.format) = (
                tasks.map(\.id), tasks.map(\.stepsMax).reduce(0, max), format
            )
            return CourtDaemon(
                worker, nodes: market.chain.addresses, log: { log("\(role.rawValue): \($0)") },
                warn: { warn("\(role.rawValue): \($0)") })
        }
        return try await withTaskGroup(of: Result<Event, ChainError>.self) { group in
            func start(_ work: @escaping @Sendable () async throws(ChainError) -> Event) {
                group.addTask {
                    do throws(ChainError) { return .success(try await work()) } catch { return .failure(error) }
                }
            }
            start { () throws(ChainError) in
                .followed(try await market.follow(all: tasks, timeout: timeout, report: report))
            }
            for (role, worker) in zip(roles, workers) {
                start { () throws(ChainError) in
                    if role == .solver, roles.contains(.cheater) {
                        for task in tasks { try await market.waitForClaim(on: task) }
                    }
                    return .workerEnded(try await worker.run())
                }
            }
            start {
                // This is the timeout of the other tasks.
                await pause(timeout)
                return .timedOut
            }
            return await collect(from: &group, Outcome(tasks: tasks))
        }.get()
    }

    private func collect(
        from group: inout TaskGroup<Result<Event, ChainError>>, _ initial: Outcome
    ) async -> Result<Outcome, ChainError> {
        var (outcome, running, failure) = (initial, roles.count + 1, ChainError?.none)
        while let event = await group.next() {
            running -= 1
            switch event {
            case .success(.followed(let tasks)): outcome.tasks = tasks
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
