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
    private var declined: Set<UInt64> = []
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
        let ids: [UInt64] = tasks.map(\.id) + (count..<last).map { $0 + 1 }
        tasks = try await market.tasks(ids, at: height).filter { !$0.isClosed && $0.state != .expired }
        count = last
        let waiting = Set(tasks.filter { $0.state == .waiting }.map(\.id))
        attempts = attempts.filter { waiting.contains($0.key) }
        balancesNeeded = balancesNeeded.filter { waiting.contains($0.key) }
        declined.formIntersection(waiting)
        guard !waiting.isEmpty else { return }
        balance = try await market.end.balance(of: party.account, at: height)
        depositMin = try await market.end.askCourt(CourtCall.depositMin, at: height)
        let own = docket.entries.map(\.move).filter { $0.owner == party.account }
        reserve = own.map { Self.reserve($0.deposit, steps: $0.steps, segments: $0.segmentCount) }.max() ?? 0
    }

    /// A claim can be made and fall between two looks: its solution must not be sent again.
    func forget(_ done: [CourtDeed]) {
        for case .task(let id) in done.map(\.matter) { attempts[id] = nil }
    }

    func deeds(on market: TaskMarket, _ tray: DeedTray, at height: Height) async throws(TestnetError) -> [CourtDeed] {
        var deeds: [CourtDeed] = []
        for task in tasks {
            if task.solver == party.account, let call = task.closing {
                let words = "finishes task \(task.id) and gets \(task.reward.inKLAY)"
                deeds.append(CourtDeed(matter: .task(task.id), contract: market.address, data: call, words: words))
            } else if task.state == .waiting, attempts[task.id] == nil, attempts.count < Self.attemptsMax,
                !declined.contains(task.id), balance >= balancesNeeded[task.id] ?? 0, task.deposit >= depositMin
            {
                try await begin(task, market, height)
            }
        }
        return deeds + claims(tray)
    }

    private func begin(_ task: MarketTask, _ market: TaskMarket, _ height: Height) async throws(TestnetError) {
        guard task.reward >= wishes.rewardMin else { return decline(task.id, "it pays only \(task.reward.inKLAY)") }
        if wishes.lieAt != nil, try await market.hasClaimed(party.account, task, through: height) {
            return decline(task.id, "one lie about it is enough")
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
        else { return .unfit("it has not ended after \(stepsMax.withCommas) steps") }
        // A defence runs the program up to twice as often as this did. Blocks may take no time, so only seconds count.
        let window = windowMin + UInt64(2 * (ContinuousClock.now - start).inSeconds)
        guard task.window >= window else {
            return .unfit("a defence needs a window of \(window), and it has \(task.window)")
        }
        let deed = CourtDeed(
            matter: .task(task.id), contract: market, data: task.solving(with: solution, on: input),
            value: task.deposit,
            words:
                "\(lie == nil ? "solves" : "lies about") task \(task.id): \(solution.ending.brief) after \(solution.steps.withCommas) steps"
        )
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
                decline(id, "its solution was refused \(Self.failuresMax) times")
            case .solved(let deed, let reserve)?:
                let (sum, isBeyond) = deed.value.addingReportingOverflow(max(kept, reserve))
                let needed = isBeyond ? UInt256.max : sum
                if balance - spent >= needed {
                    (spent, kept) = (spent + deed.value, max(kept, reserve))
                    deeds.append(deed)
                } else if balance < needed {
                    (attempts[id], balancesNeeded[id]) = (nil, needed)
                    party.complain(
                        "puts off task \(id): deposit and defence take \(needed.inKLAY), and \(party.account) has \(balance.inShort)"
                    )
                }
            }
        }
        return deeds
    }

    /// A deposit for each halving of a segment, and one for gas.
    private static func reserve(_ deposit: UInt256, steps: UInt64, segments: Int) -> UInt256 {
        let halvings = UInt64.bitWidth - ((steps - 1) / UInt64(segments)).leadingZeroBitCount
        let (amount, isBeyond) = deposit.multipliedReportingOverflow(by: UInt256(UInt64(halvings + 1)))
        return isBeyond ? .max : amount
    }

    private func decline(_ id: UInt64, _ reason: String) {
        attempts[id] = nil
        declined.insert(id)
        party.tell("leaves task \(id): \(reason)")
    }
}
