import Chain
import Coordination
import Crypto
import Primitives
import Testing

/// Four validators and a service, whose responses a test chooses.
private struct OperationBench {
    let council: Council
    let chain = ChainIdentity(chainID: 1, genesis: .zero)
    var stopped: Set<Int> = []
    var silent: Set<Int> = []
    var silentAfterApply: Set<Int> = []
    var heights: [Height] = [5, 5, 5, 5, 5]
    var committed: Set<Int> = []
    var objection: String?
    /// The nodes that know of twins.
    var twins: Set<Int> = []
    /// The nodes whose blocks differ from the others' above block 2.
    var forked: Set<Int> = []
    /// The time per block of nodes that stay at their heights.
    var syncing: [Int: Duration] = [:]
    /// The heights that the service reads when it is asked to catch up, before it reads the target.
    var outdatedReads: [Height] = []
    private(set) var isApplied = false
    private(set) var gate = StepGate()
    private(set) var wasPausedForPlan = false
    private(set) var now = Duration.zero

    init() throws {
        council = try Council((0..<4).map { _ in CouncilMember(publicKey: NodeKey().publicKey, rewardAddress: .zero) })
    }

    mutating func run(_ goal: OperationGoal, awaiting names: [String]? = nil) -> OperationResult {
        let nodes = council.members.enumerated().map { Participant("cn\($0 + 1)", .node($1.address, endpoint: "")) }
        let hub = Participant("hub", .dependent(stage: 1, pausesForRollback: true))
        var operation = NetworkOperation(
            goal, id: 1, among: nodes + [hub], awaiting: names, until: NetworkOperation.timeout)
        let record = Eras(chain).next(from: 2, .zero, council, decidedAt: 1, keepsTransactions: false)
        var events: [OperationEvent] = []
        while true {
            if events.isEmpty { (events, now) = ([.tick], now + NetworkOperation.tickInterval) }
            for action in operation.handle(events.removeFirst(), at: now) {
                switch action {
                case .ask(let ticket, let request):
                    if let report = answer(request, at: ticket.participant) {
                        events.append(.responded(ticket, report))
                    }
                case .check: break
                case .plan:
                    wasPausedForPlan = gate.endOfPause(at: now) != nil
                    let plan = RollbackPlan(Decision(record, seals: []), of: chain, restoring: [], removing: [])
                    events.append(objection.map { .objected($0) } ?? .planned(plan))
                case .apply:
                    (isApplied, silent) = (true, silentAfterApply)
                    events.append(.applied)
                case .finish(let result): return result
                }
            }
        }
    }

    private mutating func answer(_ request: PositionRequest, at index: Int) -> PositionReport? {
        guard !silent.contains(index) else { return nil }
        guard !stopped.contains(index) else { return PositionReport(.blocked("stopped")) }
        var report = PositionReport(
            .reached, at: request.targets.first ?? Position(chainID: 1, era: 0, eraID: .zero, height: heights[index]))
        guard index < 4 else {
            gate.updatePause(by: request, at: now)
            if !request.targets.isEmpty, !outdatedReads.isEmpty {
                let height = outdatedReads.removeFirst()
                return PositionReport(.reached, at: Position(chainID: 1, era: 0, eraID: .zero, height: height))
            }
            return report
        }
        func hash(at height: Height) -> Hash32 { Hash32(1, forked.contains(index) && height > 2 ? 1 : 0, 0, height) }
        report.node = NodeFacts(
            council.members[index].address, headHash: hash(at: heights[index]), council: VotingSet(council))
        report.node?.hasTwins = twins.contains(index)
        report.node?.blocks = request.heights.filter { $0 <= heights[index] }.map { NumberedHash(hash(at: $0), at: $0) }
        report.node?.peers = council.members.map(\.address)
        report.node?.hasCommittedNext = committed.contains(index)
        if let pace = syncing[index] {
            report.node?.syncTimePerBlock = pace
            if let target = request.targets.first, target.height > heights[index] {
                report.progress = .behind("")
                report.position?.height = heights[index]
            }
        }
        return report
    }
}

extension OperationResult {
    fileprivate var confirmation: OperationReceipt? { if case .done(let found) = self { found } else { nil } }
    fileprivate var missing: [String]? { if case .incomplete(let found) = self { found.map(\.name) } else { nil } }
    fileprivate var isRefused: Bool { if case .refused = self { true } else { false } }
}

@Suite struct NetworkOperationTests {
    @Test func `a rollback needs a quorum, and names the others`() throws {
        var bench = try OperationBench()
        bench.stopped = [2, 3]
        let refusal = bench.run(.rollback)
        #expect(refusal.isRefused && !bench.isApplied)
        bench.stopped = [3]
        #expect(bench.run(.rollback).confirmation?.absent.map(\.name) == ["cn4"])
    }

    @Test(arguments: zip([3, 4], ["cn4", "hub"]))
    func `silence is a refusal before the decision, and incomplete after it`(index: Int, name: String) throws {
        var bench = try OperationBench()
        bench.silent = [index]
        let refusal = bench.run(.rollback)
        #expect(refusal.isRefused && !bench.isApplied)
        bench = try OperationBench()
        bench.silentAfterApply = [index]
        #expect(bench.run(.rollback).missing == [name])
    }

    @Test(arguments: [nil, "no"])
    func `a service is paused while the plan is made, and no longer`(objection: String?) throws {
        var bench = try OperationBench()
        bench.objection = objection
        #expect(bench.run(.rollback).isRefused == (objection != nil))
        #expect(bench.wasPausedForPlan && bench.gate.endOfPause(at: bench.now) == nil)
    }

    @Test(arguments: [OperationGoal.barrier, .cheatCode(eraID: .zero), .snapshot, .rollback])
    func `a long sync holds up no operation`(goal: OperationGoal) throws {
        var bench = try OperationBench()
        (bench.heights, bench.syncing) = ([900, 900, 900, 5, 900], [3: .milliseconds(10)])
        // The node has the block that the rollback keeps.
        #expect(bench.run(goal).confirmation?.absent == (goal == .rollback ? [] : [Absence("cn4", reason: "syncing")]))
        #expect(bench.now == NetworkOperation.tickInterval)
    }

    @Test func `a sync is awaited if it is short, asked for, or needed for a quorum`() throws {
        func missing(_ goal: OperationGoal, _ names: [String]? = nil, pace: Int = 10, stopped: Set<Int> = []) throws
            -> [String]?
        {
            var bench = try OperationBench()
            (bench.heights, bench.syncing, bench.stopped) = (
                [900, 900, 900, 5, 900], [3: .milliseconds(pace)], stopped
            )
            return bench.run(goal, awaiting: names).missing
        }
        #expect(try missing(.barrier, pace: 1) == ["cn4"])
        #expect(try missing(.barrier, stopped: [2]) == ["cn4"])
        #expect(try missing(.connectedBarrier) == ["cn4"])
        #expect(try missing(.connectedBarrier, ["cn4"]) == ["cn4"])
        #expect(try missing(.connectedBarrier, ["cn2"]) == nil)
    }

    @Test func `a barrier asks a service again that has changed to a lagging node`() throws {
        var bench = try OperationBench()
        bench.outdatedReads = [3, 4]
        #expect(bench.run(.barrier).confirmation?.position.height == 5)
        #expect(bench.outdatedReads.isEmpty)
    }

    @Test func `a snapshot includes a block that only a stopped node may have sealed`() throws {
        var bench = try OperationBench()
        (bench.heights, bench.committed) = ([3, 5, 5, 5, 5], [1])
        #expect(bench.run(.snapshot).confirmation?.position.height == 5)
        bench.stopped = [3]
        #expect(bench.run(.snapshot).confirmation?.position.height == 6)
    }

    @Test(arguments: [0, 3])
    func `twins refuse snapshots and rollbacks at once, and no other operation`(node: Int) throws {
        for goal in [OperationGoal.snapshot, .rollback] {
            var bench = try OperationBench()
            bench.twins = [node]
            bench.silent = [1]
            #expect(bench.run(goal) == .refused(OpenFork.twins.description))
            #expect(bench.now == NetworkOperation.tickInterval && !bench.isApplied)
        }
        var bench = try OperationBench()
        bench.twins = [node]
        #expect(bench.run(.barrier).confirmation != nil && bench.run(.cheatCode(eraID: .zero)).confirmation != nil)
    }

    @Test(arguments: [OperationGoal.snapshot, .rollback], [2, 3, 5, 9] as [Height])
    func `a node on another branch refuses them, and one that only lags or leads does not`(
        goal: OperationGoal, head: Height
    ) throws {
        for forked in [[], [3]] as [Set<Int>] {
            var bench = try OperationBench()
            bench.heights[3] = head
            bench.forked = forked
            let isFork = !forked.isEmpty && head > 2
            #expect(bench.run(goal).isRefused == isFork)
            #expect(bench.isApplied == (goal == .rollback && !isFork))
        }
    }

    @Test func `a cheat code is incomplete if a quorum has missed it`() throws {
        var bench = try OperationBench()
        bench.stopped = [2, 3]
        #expect(bench.run(.cheatCode(eraID: .zero)).confirmation != nil)
        bench.stopped = [1, 2, 3]
        #expect(bench.run(.cheatCode(eraID: .zero)).missing == ["cn2", "cn3", "cn4"])
    }

    @Test func `a pause ends by itself, and a late request does not renew it`() {
        var (gate, pause, resume) = (StepGate(), PositionRequest(), PositionRequest())
        (pause.pause, resume.resume) = (7, 7)
        gate.updatePause(by: pause, at: .zero)
        #expect(gate.endOfPause(at: .zero) != nil && gate.endOfPause(at: NetworkOperation.pauseLease) == nil)
        for request in [resume, pause] { gate.updatePause(by: request, at: .zero) }
        #expect(gate.endOfPause(at: .zero) == nil)
    }
}
