internal import Advocacy
internal import Chain
internal import Configuration
internal import Dispatch
internal import Primitives
internal import SystemContracts
internal import Wasm

/// Picks tasks of the market, solves them one after the other, and asks for their rewards.
final class SolverDesk {
    private enum Attempt {
        case solved(CourtDeed, reserve: UInt256)
        case unfit(String)
    }

    private let party: CourtParty
    private let wishes: CourtParty.Solving
    private let shelf: ProgramShelf
    private let queue = DispatchQueue(label: "solver")
    /// Those that are not closed or expired.
    private var tasks: [MarketTask] = []
    private var count: UInt64 = 0
    private var balance: UInt256 = 0
    private var depositMin: UInt256 = 0
    /// What the costliest of its open claims may take to defend.
    private var reserve: UInt256 = 0
    // The next three are by task, and know only tasks that wait.
    private var attempts: [UInt64: Chore<Attempt>] = [:]
    private var declined: [UInt64: String] = [:]
    private var balancesNeeded: [UInt64: UInt256] = [:]

    /// Tasks in work, and solutions that are not in the chain yet.
    private static let attemptsMax = 64
    private static let failuresMax = 8
    /// Blocks and seconds in which a challenge is seen and its answer sealed.
    private static let windowMin: UInt64 = 3

    init(for party: CourtParty, _ wishes: CourtParty.Solving, _ shelf: ProgramShelf) {
        (self.party, self.wishes, self.shelf) = (party, wishes, shelf)
    }

    func read(_ market: TaskMarket, _ docket: OpenDocket, at height: Height) async throws(TestnetError) {
        let last = max(count, try await market.count(at: height))
        let ids: [UInt64] = tasks.map(\.id) + (count..<last).map { $0 + 1 }.filter { party.onlyTask ?? $0 == $0 }
        tasks = try await market.tasks(ids, at: height).filter { !$0.isClosed && $0.state != .expired }
        count = last
        let waiting = Set(tasks.filter { $0.state == .waiting }.map(\.id))
        attempts = attempts.filter { waiting.contains($0.key) }
        balancesNeeded = balancesNeeded.filter { waiting.contains($0.key) }
        declined = declined.filter { waiting.contains($0.key) }
        guard !waiting.isEmpty else { return }
        balance = try await market.end.balance(of: party.account, at: height)
        depositMin = try await market.end.askCourt(CourtCall.depositMin, at: height)
        let own = docket.entries.map(\.move).filter { $0.owner == party.account }
        reserve = own.map { Self.reserve($0.deposit, steps: $0.steps, segments: $0.segmentCount) }.max() ?? 0
    }

    func reason(forSkipping task: UInt64) -> String? { declined[task] }

    /// A claim can be made and fall between two looks: its solution must not be sent again.
    func forget(_ done: [CourtDeed]) {
        for case .task(let id) in done.map(\.matter) { attempts[id] = nil }
    }

    func deeds(on market: TaskMarket, _ tray: DeedTray, at height: Height) async throws(TestnetError) -> [CourtDeed] {
        var deeds: [CourtDeed] = []
        for task in tasks {
            if task.solver == party.account, let call = task.closing {
                let action = CourtDeed.Action(
                    "collect", "collected", "the reward of \(task.reward.formattedKLAY) for task \(task.id)")
                deeds.append(CourtDeed(matter: .task(task.id), contract: market.address, data: call, action: action))
            } else if task.state == .waiting, attempts[task.id] == nil, attempts.count < Self.attemptsMax,
                declined[task.id] == nil, balance >= balancesNeeded[task.id] ?? 0, task.deposit >= depositMin
            {
                try await begin(task, market, height)
            }
        }
        return deeds + claims(tray)
    }

    private func begin(_ task: MarketTask, _ market: TaskMarket, _ height: Height) async throws(TestnetError) {
        guard task.reward >= wishes.rewardMin else {
            let (reward, minimum) = task.reward.formattedKLAY(versus: wishes.rewardMin)
            return decline(task.id, "its reward of \(reward) is below the minimum of \(minimum)")
        }
        if wishes.lieAt != nil, try await market.hasClaimed(party.account, task, through: height) {
            return decline(task.id, "this account has already submitted a false result for it")
        }
        guard let program = try await shelf.program(task.program, from: market.end) else {
            return decline(task.id, "its program is not WebAssembly")
        }
        let input = try await market.input(of: task)
        try TaskQuestion.check(input)
        attempts[task.id] = Chore(on: queue) { [party] in Self.solve(task, of: market.address, program, input, party) }
    }

    private static func solve(
        _ task: MarketTask, of market: Address, _ program: WasmProgram, _ input: Bytes, _ party: CourtParty
    ) -> Attempt {
        let (start, stepsMax, lie) = (ContinuousClock.now, min(task.stepsMax, party.stepsMax), party.solving?.lieAt)
        guard
            let solution = Computation(program, input: input).solve(stepsMax: stepsMax, stride: task.stride, lieAt: lie)
        else { return .unfit("the program did not finish within \(stepsMax.counted("step"))") }
        // A defence runs the program up to twice as often as this did. Blocks may take no time, so only seconds count.
        let window = windowMin + UInt64(2 * (ContinuousClock.now - start).inSeconds)
        guard task.window >= window else {
            return .unfit(
                "defending a claim needs a challenge period of at least \(window.grouped), but the task's is "
                    + "\(task.window.grouped)"
            )
        }
        let result = "\(party.format.abbreviatedString(for: solution.ending)) after \(solution.steps.counted("step"))"
        let deed = CourtDeed(
            matter: .task(task.id), contract: market, data: task.solving(with: solution, on: input),
            value: task.deposit,
            action: CourtDeed.Action(
                "submit", "submitted", "\(lie == nil ? "a" : "a false") result for task \(task.id): \(result)"))
        return .solved(
            deed, reserve: reserve(task.deposit, steps: solution.steps, segments: solution.checkpoints.count + 1))
    }

    /// The solutions whose deposits leave enough for a defence.
    private func claims(_ tray: DeedTray) -> [CourtDeed] {
        var (deeds, spent, kept): ([CourtDeed], UInt256, UInt256) = ([], 0, reserve)
        let ids = attempts.keys.sorted()
        let sent = ids.filter { tray.isUnderWay(.task($0)) }
        for id in sent + ids.filter({ !sent.contains($0) }) {
            switch attempts[id]?.value {
            case nil: continue
            case .unfit(let reason)?: decline(id, reason)
            case .solved? where tray.failures(of: .task(id)) >= Self.failuresMax:
                decline(id, "the solution was rejected \(Self.failuresMax.counted("time"))")
            case .solved(let deed, let reserve)?:
                let (sum, isBeyond) = deed.value.addingReportingOverflow(max(kept, reserve))
                let needed = isBeyond ? UInt256.max : sum
                if balance - spent >= needed {
                    (spent, kept) = (spent + deed.value, max(kept, reserve))
                    deeds.append(deed)
                } else if balance < needed {
                    (attempts[id], balancesNeeded[id]) = (nil, needed)
                    let (required, found) = needed.formattedKLAY(versus: balance)
                    party.complain(
                        "postponed task \(id): the deposit and a possible dispute need \(required), "
                            + "but \(party.account) has \(found)")
                }
            }
        }
        return deeds
    }

    /// The balance with which a solver takes a task on these terms, however many steps the program runs.
    static func balanceNeeded(for terms: TaskTerms, deposit: UInt256) -> UInt256 {
        // Up to the maximum number of segments, none is longer than the stride.
        let segmentSteps = max(terms.stride, (terms.stepsMax - 1) / UInt64(CourtMove.segmentsMax) + 1)
        let reserve = reserve(deposit, steps: min(segmentSteps, terms.stepsMax), segments: 1)
        let (sum, overflows) = deposit.addingReportingOverflow(reserve)
        return overflows ? .max : sum
    }

    /// A deposit for each halving of a segment, and one for gas.
    private static func reserve(_ deposit: UInt256, steps: UInt64, segments: Int) -> UInt256 {
        let halvings = UInt64.bitWidth - ((steps - 1) / UInt64(segments)).leadingZeroBitCount
        let (amount, isBeyond) = deposit.multipliedReportingOverflow(by: UInt256(UInt64(halvings + 1)))
        return isBeyond ? .max : amount
    }

    private func decline(_ id: UInt64, _ reason: String) {
        attempts[id] = nil
        declined[id] = reason
        party.tell("skipped task \(id): \(reason)")
    }
}
