import Chain
import ChainAccess
import CourtAgents
import CourtContracts
import Crypto
public import Primitives
import Wasm

/// Runs the solver and the challenger that ship on a network with faults, and checks the court's guarantees.
///
/// Agents are killed, lose transactions and read nodes that lag. No fault lasts as long as a challenge period, which is
/// the condition under which the court protects an honest party.
struct CourtSimulation: Sendable {
    private struct Party {
        let name: String
        let settings: CourtAgentSettings
        var isHonest = true
        /// Nil while it is down.
        var agent: CourtAgent?
        /// When it starts if it is down, and otherwise from when it may be killed.
        var nextChange = Duration.zero
    }

    private(set) var network: CourtNetwork
    /// As of the last check.
    private(set) var tasks: [MarketTask] = []
    private(set) var moves: [DocketEntry] = []
    private(set) var kills = 0
    private var parties: [Party]
    private var generator: SeededGenerator
    private let taskCount: Int

    /// Faults are injected for this long.
    private static let faultPhase = Duration.seconds(20)
    private static let timeout = Duration.seconds(300)
    /// In blocks and seconds. It covers a crash, the wait for pending transactions after it, and a network fault.
    private static let window: UInt64 = 15
    private static let downtimeMilliseconds: ClosedRange<UInt64> = 200...2_000
    private static let uptimeMin = Duration.seconds(4)
    private static let stepsPerCheck = 5

    private init(seed: Seed, marketCode: Bytes) {
        var generator = SeededGenerator(seed: seed.value ^ 0xc0_0127)
        let terms = Self.drawTasks(&generator)
        network = CourtNetwork(
            Self.drawScenario(seed, &generator), marketCode: marketCode, tasks: terms,
            loops: UInt8(generator.pick(1...8)))
        (parties, taskCount) = (Self.drawParties(&generator), terms.count)
        self.generator = generator
    }

    /// Runs until every task is closed and no honest party has a deposit in the court, or an invariant is violated.
    static func run(seed: Seed, marketCode: Bytes, keepsTrace: Bool = false) async -> CourtSimulation {
        var simulation = CourtSimulation(seed: seed, marketCode: marketCode)
        simulation.network.world.keepsTrace = keepsTrace
        while simulation.violation == nil, simulation.isInFaultPhase || simulation.unfinished != nil {
            for _ in 0..<stepsPerCheck { await simulation.step() }
            await simulation.check()
        }
        return simulation
    }

    var violation: Oracle.Violation? { network.world.oracle.violation }
    private var isInFaultPhase: Bool { network.now < Self.faultPhase }

    // MARK: Drawing

    private static func drawScenario(_ seed: Seed, _ generator: inout SeededGenerator) -> SimulatedScenario {
        var scenario = SimulatedScenario(seed: seed)
        (scenario.council, scenario.rangers) = (generator.oneOf([1, 4, 4]), Int(generator.pick(0...1)))
        (scenario.transfers, scenario.safetyPhase) = (0, faultPhase)
        scenario.blockTime = .milliseconds(generator.oneOf([500, 1_000]))
        scenario.delay = 1...generator.oneOf([5, 20, 100])
        (scenario.loss, scenario.duplication) = (generator.oneOf([0, 1, 5]), generator.oneOf([0, 10]))
        scenario.accidents = (0..<generator.pick(0...3)).map { _ in scenario.drawAccident(&generator) }
        if generator.chance(30) {
            let time = Duration.milliseconds(generator.pick(3_000...15_000))
            scenario.accidents.append(Accident(.goneBack(machine: 0, blocks: generator.pick(1...4)), at: time))
        }
        return scenario
    }

    private static func drawTasks(_ generator: inout SeededGenerator) -> [TaskTerms] {
        (0..<generator.pick(1...3)).map { index in
            var terms = TaskTerms()
            (terms.window, terms.stride) = (window, generator.oneOf([8, terms.stepsMax]))
            // No solver can finish this one, so it expires.
            if index > 0, generator.chance(20) { (terms.stepsMax, terms.deadline) = (1, window) }
            return terms
        }
    }

    private static func drawParties(_ generator: inout SeededGenerator) -> [Party] {
        var parties = [
            Party(name: "solver", settings: CourtAgentSettings(key: CourtNetwork.account(1), solving: .init()))
        ]
        if generator.chance(75) {
            let place = generator.next()
            let solving = CourtAgentSettings.Solving(lieAt: { place % $0 + 1 })
            let settings = CourtAgentSettings(key: CourtNetwork.account(2), solving: solving)
            parties.append(Party(name: "cheater", settings: settings, isHonest: false))
            // Otherwise the honest solver would win most races for a task.
            parties[0].nextChange = .seconds(generator.pick(0...12))
        }
        for number in 1...Int(generator.pick(1...2)) {
            var settings = CourtAgentSettings(key: CourtNetwork.account(2 + number))
            settings.parts = generator.oneOf([nil, 2, 4, 16])
            parties.append(Party(name: "challenger \(number)", settings: settings))
        }
        return parties
    }

    // MARK: Running

    private mutating func step() async {
        await network.advance()
        for index in generator.shuffled(Array(parties.indices)) {
            killOrStart(index)
            let name = parties[index].name
            guard let view = chooseView(), let (events, failure) = await parties[index].agent?.step(on: view) else {
                continue
            }
            for event in events { network.record("\(name): \(event.text(node: network.world.name(view.machine)))") }
            if let failure { network.record("\(name): \(failure)") }
            if isInFaultPhase, !view.submitted.isEmpty, generator.chance(20) {
                network.record("\(name) loses \(view.submitted.count.counted("transaction"))")
            } else {
                network.world.accept(view)
            }
        }
    }

    private mutating func killOrStart(_ index: Int) {
        let (party, now) = (parties[index], network.now)
        guard now >= party.nextChange else { return }
        if party.agent == nil {
            (parties[index].agent, parties[index].nextChange) = (
                network.startAgent(party.settings), now + Self.uptimeMin
            )
            network.record("\(party.name) starts")
        } else if isInFaultPhase, generator.chance(4) {
            let downtime = Duration.milliseconds(generator.pick(Self.downtimeMilliseconds))
            (parties[index].agent, parties[index].nextChange) = (nil, now + downtime)
            kills += 1
            network.record("\(party.name) is killed")
        }
    }

    /// Usually the best node. Sometimes any validator, which may be off, behind, or in an earlier era.
    private mutating func chooseView() -> SimulatedChainView? {
        guard isInFaultPhase, generator.chance(15) else { return network.view() }
        return network.world.view(of: generator.oneOf(Array(0..<network.world.scenario.council)))
    }

    // MARK: Invariants

    private mutating func check() async {
        do throws(ChainError) {
            if let view = network.view(), let violation = try await read(view) {
                network.world.oracle.report(violation)
            }
        } catch {
            network.world.oracle.report(.courtStalled("cannot read the chain: \(error)"))
        }
        if violation == nil, network.now >= Self.timeout, let unfinished {
            network.world.oracle.report(.courtStalled(unfinished))
        }
    }

    /// Updates `tasks` and `moves`, and returns the first invariant that they violate.
    private mutating func read(_ chain: SimulatedChainView) async throws(ChainError) -> Oracle.Violation? {
        tasks = try await network.market.latest(.max, on: chain)
        moves = try await network.moves(on: chain)
        for task in tasks where task.state == .upheld || task.state == .finished {
            let correct = RunEnding(output: try await network.market.input(of: task, on: chain))
            // The last state of a claim is the root of its result.
            let isCorrect = moves[Int(task.claim) - 1].move.states.last == correct.root
            guard isCorrect, task.result ?? correct == correct else { return .falseResult(task: task.id) }
        }
        return honestMoves.first { $0.verdict == .fallen }.map { .depositLost(move: $0.id, by: $0.move.owner) }
    }

    private var honestMoves: [DocketEntry] {
        moves.filter { entry in parties.contains { $0.isHonest && $0.settings.account == entry.move.owner } }
    }

    /// What the run is still waiting for. Nil if nothing.
    private var unfinished: String? {
        if tasks.count < taskCount { return "\(tasks.count) of \(taskCount.counted("task")) posted" }
        if let open = tasks.first(where: { !$0.isClosed }) { return open.summary() }
        return honestMoves.first { $0.verdict != .upheld }.map { "the deposit of move \($0.id) is still in the court" }
    }
}

extension Simulation {
    /// Runs solvers and challengers, one of which may cheat, on a network with faults.
    ///
    /// - Parameter marketCode: The creation code of contracts/TaskMarket.vy.
    public static func runCourt(seed: Seed, marketCode: Bytes, keepsTrace: Bool = false) async -> SimulationReport {
        let world = await CourtSimulation.run(seed: seed, marketCode: marketCode, keepsTrace: keepsTrace).network.world
        return SimulationReport(
            scenario: world.scenario, violation: world.oracle.violation,
            height: Height(world.oracle.sealedBlocks.count),
            digest: world.digest, trace: world.trace, faultsRecorded: world.oracle.faults.count, world: world)
    }
}
