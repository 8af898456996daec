import ABI
import Chain
import ChainAccess
import CourtContracts
package import Primitives
import Wasm

/// Picks tasks from the market, solves them one after the other, and collects their rewards.
struct TaskSolver: Sendable {
    private enum Attempt {
        /// - Parameter reserve: What it may cost to defend the claim.
        case solved(CourtAction, reserve: UInt256)
        case exceeded(stepsMax: UInt64)
    }

    /// A task that is neither closed nor expired. The other fields are set only while it waits for a solver.
    private struct OpenTask {
        var task: MarketTask
        var job: (any BackgroundJob<Attempt>)?
        var skipReason: String?
        /// The task is postponed until the account has this much.
        var balanceNeeded: UInt256 = 0
        /// The task is postponed until its reward pays for this much gas.
        var gasNeeded: Gas = 0
        /// Runs that took too long for the task's challenge period.
        var slowRuns = 0

        mutating func dropJob() {
            job?.cancel()
            job = nil
        }

        mutating func skip(_ reason: String, _ events: inout [CourtAgentEvent]) {
            dropJob()
            skipReason = reason
            events.append(.progress("skipped task \(task.id): \(reason)"))
        }
    }

    private let settings: CourtAgentSettings
    private let solving: CourtAgentSettings.Solving
    private let market: TaskMarket
    private let jobs: any JobRunner
    /// In ascending order.
    private var open: [OpenTask] = []
    private var count: UInt64 = 0
    private var balance: UInt256 = 0
    private var depositMin: UInt256 = 0
    /// What the solver would pay per gas now.
    private var gasPrice: UInt256 = 0
    /// What it may cost to defend the most expensive of the solver's open claims.
    private var reserve: UInt256 = 0

    /// Tasks being solved, and solutions that are not in the chain yet.
    private static let jobsMax = 64
    private static let failuresMax = 8
    /// One slow run may only mean that the machine was busy for a moment.
    private static let slowRunsMax = 3
    /// Blocks and seconds that it takes to see a challenge and have the answer included.
    fileprivate static let windowMin: UInt64 = 3

    init(_ settings: CourtAgentSettings, _ solving: CourtAgentSettings.Solving, market: TaskMarket, jobs: any JobRunner)
    {
        (self.settings, self.solving, self.market, self.jobs) = (settings, solving, market, jobs)
    }

    func reason(forSkipping task: UInt64) -> String? { open.first { $0.task.id == task }?.skipReason }

    func cancelJobs() { for entry in open { entry.job?.cancel() } }

    /// - Parameter moves: The court's undecided moves at `height`.
    mutating func read(on chain: some ChainView, at height: Height, moves: [DocketEntry]) async throws(ChainError) {
        let last = max(count, try await market.count(on: chain, at: height))
        let new: [UInt64] = (count..<last).map { $0 + 1 }.filter { settings.onlyTasks?.contains($0) ?? true }
        let tasks = try await market.tasks(open.map(\.task.id) + new, on: chain, at: height)
        var updated = open + tasks.suffix(new.count).map { OpenTask(task: $0) }
        for (index, task) in tasks.enumerated() {
            updated[index].task = task
            guard task.state != .waiting else { continue }
            updated[index].dropJob()
            updated[index] = OpenTask(task: task)
        }
        (open, count) = (updated.filter { !$0.task.isClosed && $0.task.state != .expired }, last)
        guard open.contains(where: { $0.task.state == .waiting }) else { return }
        balance = try await chain.balance(of: settings.account, at: .height(height))
        let fees: FeeLevel = try await chain.fees()
        let offer: FeeOffer = FeePolicy.prompt.offer(at: fees, balance: balance)
        depositMin = CourtCall.depositMin(atBaseFee: fees.baseFee)
        gasPrice = min(offer.cap, fees.baseFee + offer.tip)
        let own = moves.map(\.move).filter { $0.owner == settings.account }
        reserve = own.map { Self.reserve($0.deposit, steps: $0.steps, segments: $0.segmentCount) }.max() ?? 0
    }

    /// A claim can be made and refuted between two reads. Its solution must not be sent again.
    mutating func didSend(_ action: CourtAction) {
        for index in open.indices where action.subject == .task(open[index].task.id) { open[index].dropJob() }
    }

    /// Returns the rewards to collect and the solutions to submit, and starts the jobs for new tasks.
    mutating func actions(
        on chain: some ChainView, at height: Height, sentBy sender: CourtActionSender, _ programs: inout ProgramCache,
        _ events: inout [CourtAgentEvent]
    ) async throws(ChainError) -> [CourtAction] {
        var actions: [CourtAction] = []
        var jobCount = open.count { $0.job != nil }
        for (index, entry) in open.enumerated() {
            let task = entry.task
            if task.solver == settings.account, let call = market.closing(task) {
                let wording = CourtAction.Wording(
                    "collect", "collected", "the reward of \(task.reward.formattedKLAY) for task \(task.id)")
                actions.append(CourtAction(subject: .task(task.id), call: call, wording: wording))
            } else if task.state == .waiting, entry.job == nil, entry.skipReason == nil, jobCount < Self.jobsMax,
                balance >= entry.balanceNeeded, task.deposit >= depositMin, task.reward >= cost(of: entry.gasNeeded)
            {
                if let reason = try await objection(to: task, on: chain, at: height) {
                    open[index].skip(reason, &events)
                } else if let program = try await programs.program(task.program, on: chain) {
                    open[index].job = startJob(task, program, input: try await market.input(of: task, on: chain))
                    jobCount += 1
                } else {
                    open[index].skip("its program is not WebAssembly", &events)
                }
            }
        }
        for claim in claims(sentBy: sender, &events) {
            if !sender.isPending(claim.subject), try await postponesAsLoss(claim, on: chain, at: height, &events) {
                continue
            }
            actions.append(claim)
        }
        return actions
    }

    private func cost(of gas: Gas) -> UInt256 {
        let (amount, overflows) = gasPrice.multipliedReportingOverflow(by: UInt256(gas))
        return overflows ? .max : amount
    }

    /// Postpones the claim's task if its reward does not pay for submitting the claim and collecting the reward.
    private mutating func postponesAsLoss(
        _ claim: CourtAction, on chain: some ChainView, at height: Height, _ events: inout [CourtAgentEvent]
    ) async throws(ChainError) -> Bool {
        // A reward that pays for two transactions of any size needs no estimate.
        guard solving.rewardMin == nil, let index = open.firstIndex(where: { claim.subject == .task($0.task.id) }),
            case let task = open[index].task, task.reward < cost(of: 2 * TransactionSender.gasMax)
        else { return false }
        var gas: Gas = try await market.finishingGasMax(of: task, on: chain, at: height)
        do throws(ChainError) { gas += try await chain.estimateGas(of: claim.call, from: settings.account) } catch {
            // The sender reports why a claim is rejected.
            if error.isUnavailable { throw error }
        }
        guard task.reward < cost(of: gas) else { return false }
        open[index].dropJob()
        open[index].gasNeeded = gas
        let (reward, fees) = task.reward.formattedKLAY(versus: cost(of: gas))
        events.append(.progress("postponed task \(task.id): its reward is \(reward), but its gas may cost \(fees)"))
        return true
    }

    private func objection(
        to task: MarketTask, on chain: some ChainView, at height: Height
    ) async throws(ChainError) -> String? {
        if let rewardMin = solving.rewardMin, task.reward < rewardMin {
            let (reward, minimum) = task.reward.formattedKLAY(versus: rewardMin)
            return "its reward of \(reward) is below the minimum of \(minimum)"
        }
        guard solving.lieAt != nil,
            try await market.hasClaim(by: settings.account, for: task, on: chain, through: height)
        else { return nil }
        return "this account has already submitted a false result for it"
    }

    private func startJob(_ task: MarketTask, _ program: WasmProgram, input: Bytes) -> any BackgroundJob<Attempt> {
        let (stepsMax, lie) = (min(task.stepsMax, settings.stepsMax), solving.lieAt)
        return jobs.start(.solving) { [market, format = settings.format] () -> Attempt in
            let run = Computation(program, input: input)
            guard let solution = run.solve(stepsMax: stepsMax, stride: task.stride, lieAt: lie) else {
                return .exceeded(stepsMax: stepsMax)
            }
            let result = "\(format.abbreviatedString(for: solution.ending)) after \(solution.steps.counted("step"))"
            let wording = CourtAction.Wording(
                "submit", "submitted", "\(lie == nil ? "a" : "a false") result for task \(task.id): \(result)")
            let call = market.solving(task, with: solution, input: input)
            return .solved(
                CourtAction(subject: .task(task.id), call: call, wording: wording),
                reserve: Self.reserve(task.deposit, steps: solution.steps, segments: solution.checkpoints.count + 1))
        }
    }

    /// The solutions whose deposits leave enough for a defence.
    private mutating func claims(sentBy sender: CourtActionSender, _ events: inout [CourtAgentEvent]) -> [CourtAction] {
        var (actions, spent, kept): ([CourtAction], UInt256, UInt256) = ([], 0, reserve)
        let started = open.indices.filter { open[$0].job != nil }
        let sent = started.filter { sender.isPending(.task(open[$0].task.id)) }
        for index in sent + started.filter({ !sent.contains($0) }) {
            guard let (action, reserve) = solution(at: index, sentBy: sender, &events) else { continue }
            let (sum, overflows) = action.call.value.addingReportingOverflow(max(kept, reserve))
            let needed = overflows ? UInt256.max : sum
            if balance - spent >= needed {
                (spent, kept) = (spent + action.call.value, max(kept, reserve))
                actions.append(action)
            } else if balance < needed {
                open[index].dropJob()
                open[index].balanceNeeded = needed
                let (required, found) = needed.formattedKLAY(versus: balance)
                events.append(
                    .warning(
                        "postponed task \(open[index].task.id): the deposit and a possible dispute need \(required), "
                            + "but \(settings.account) has \(found)"))
            }
        }
        return actions
    }

    /// Nil if the job has not finished, or if its result makes the solver skip the task.
    private mutating func solution(
        at index: Int, sentBy sender: CourtActionSender, _ events: inout [CourtAgentEvent]
    ) -> (CourtAction, reserve: UInt256)? {
        guard let (attempt, duration) = open[index].job?.poll() else { return nil }
        let task = open[index].task
        // A defence runs the program up to twice as often as solving did. Blocks may take no time, so seconds count.
        let window = Self.windowMin + UInt64((duration * 2).components.seconds)
        let reason: String
        switch attempt {
        case .exceeded(let stepsMax): reason = "the program did not finish within \(stepsMax.counted("step"))"
        case .solved where task.window < window:
            open[index].slowRuns += 1
            if task.window >= Self.windowMin, open[index].slowRuns < Self.slowRunsMax {
                open[index].dropJob()
                return nil
            }
            reason =
                "defending a claim needs a challenge period of at least \(window.grouped), but the task's is "
                + task.window.grouped
        case .solved where sender.rejectionCount(of: .task(task.id)) >= Self.failuresMax:
            reason = "the solution was rejected \(Self.failuresMax.counted("time"))"
        case .solved(let action, let reserve): return (action, reserve)
        }
        open[index].skip(reason, &events)
        return nil
    }

    /// A deposit for each halving of a segment, and one for gas.
    fileprivate static func reserve(_ deposit: UInt256, steps: UInt64, segments: Int) -> UInt256 {
        let halvings = UInt64.bitWidth - ((steps - 1) / UInt64(segments)).leadingZeroBitCount
        let (amount, overflows) = deposit.multipliedReportingOverflow(by: UInt256(UInt64(halvings + 1)))
        return overflows ? .max : amount
    }
}

extension TaskTerms {
    /// Solvers skip every task with a shorter challenge period.
    package static let solvableWindowMin: UInt64 = TaskSolver.windowMin

    /// The balance with which a solver takes a task on these terms, however many steps the program runs.
    package func solverBalanceNeeded(deposit: UInt256) -> UInt256 {
        // Up to the maximum number of segments, none is longer than the stride.
        let segmentSteps = max(stride, (stepsMax - 1) / UInt64(CourtMove.segmentsMax) + 1)
        let reserve = TaskSolver.reserve(deposit, steps: min(segmentSteps, stepsMax), segments: 1)
        let (sum, overflows) = deposit.addingReportingOverflow(reserve)
        return overflows ? .max : sum
    }
}
