import Chain
import ChainAccess
package import CourtAgents
import CourtContracts
import Crypto
package import Primitives
package import Simulator
import Wasm

/// The solvers and challengers of a simulated network, and the court's guarantees to them.
///
/// During the fault phase they are killed, lose transactions and read nodes that lag. No fault lasts as long as a
/// challenge period, which is the condition under which the court protects an honest party.
package struct CourtParties: Sendable {
    private struct Party {
        let name: String
        let settings: CourtAgentSettings
        var isHonest = true
        /// Nil while it is down.
        var agent: CourtAgent?
        /// When it starts if it is down, and otherwise from when it may be killed.
        var nextChange = Duration.zero
    }

    /// As of the last check.
    private(set) var tasks: [MarketTask] = []
    private(set) var moves: [DocketEntry] = []
    private(set) var kills = 0
    private var parties: [Party]
    private var generator: SeededGenerator
    private let market: TaskMarket
    private let jobs: SimulatedJobRunner
    private let taskCount: Int

    /// In blocks and seconds. It covers a crash, the wait for pending transactions after it, and a network fault.
    private static let window: UInt64 = 15
    private static let downtimeMilliseconds: ClosedRange<UInt64> = 200...2_000
    private static let uptimeMin = Duration.seconds(4)

    package init(market: TaskMarket, taskCount: Int, jobs: SimulatedJobRunner, drawingFrom generator: SeededGenerator) {
        (self.market, self.taskCount, self.jobs, self.generator) = (market, taskCount, jobs, generator)
        parties = Self.drawParties(&self.generator)
    }

    // MARK: Drawing

    package static func drawTasks(countMax: UInt64, _ generator: inout SeededGenerator) -> [TaskTerms] {
        (0..<generator.pick(1...countMax)).map { index in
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

    /// Steps each agent that is running.
    ///
    /// - Parameter bestView: The node that a client with failover would use.
    package mutating func step(in world: inout World, isInFaultPhase: Bool, bestView: (World) -> SimulatedChainView?)
        async
    {
        for index in generator.shuffled(Array(parties.indices)) {
            killOrStart(index, in: &world, mayKill: isInFaultPhase)
            // Any validator may be off, behind, or in an earlier era.
            let chosen =
                isInFaultPhase && generator.chance(15)
                ? world.view(of: generator.oneOf(Array(0..<world.scenario.council))) : bestView(world)
            guard let view = chosen, let (events, failure) = await parties[index].agent?.step(on: view) else {
                continue
            }
            let name = parties[index].name
            for event in events { world.log("\(name): \(event.text(node: world.name(view.machine)))") }
            if let failure { world.log("\(name): \(failure)") }
            if isInFaultPhase, !view.submitted.isEmpty, generator.chance(20) {
                world.log("\(name) loses \(view.submitted.count.counted("transaction"))")
            } else {
                world.accept(view)
            }
        }
    }

    /// They start again in the next step, or when they were due to.
    package mutating func killAll() {
        for index in parties.indices where parties[index].agent != nil {
            (parties[index].agent, parties[index].nextChange) = (nil, .zero)
        }
    }

    private mutating func killOrStart(_ index: Int, in world: inout World, mayKill: Bool) {
        let (party, now) = (parties[index], jobs.now)
        guard now >= party.nextChange else { return }
        if party.agent == nil {
            parties[index].agent = CourtAgent(party.settings, market: market, jobs: jobs)
            parties[index].nextChange = now + Self.uptimeMin
            world.log("\(party.name) starts")
        } else if mayKill, generator.chance(4) {
            let downtime = Duration.milliseconds(generator.pick(Self.downtimeMilliseconds))
            (parties[index].agent, parties[index].nextChange) = (nil, now + downtime)
            kills += 1
            world.log("\(party.name) is killed")
        }
    }

    // MARK: Invariants

    package var challengers: [SimulatedAgentStatus] {
        parties.filter { $0.settings.solving == nil }.compactMap { party in
            party.agent.map { SimulatedAgentStatus(.challenger, party.settings.account, problem: $0.problem?.message) }
        }
    }

    /// Updates `tasks` and `moves`, and returns the first invariant that they violate.
    package mutating func check(on chain: SimulatedChainView) async -> Oracle.Violation? {
        do throws(ChainError) { return try await read(chain) } catch {
            return .courtStalled("cannot read the chain: \(error)")
        }
    }

    private mutating func read(_ chain: SimulatedChainView) async throws(ChainError) -> Oracle.Violation? {
        tasks = try await market.latest(.max, on: chain)
        moves = try await chain.allCourtMoves()
        for task in tasks where task.state == .upheld || task.state == .finished {
            let correct = RunEnding(output: try await market.input(of: task, on: chain))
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
    package var unfinished: String? {
        if tasks.count < taskCount { return "\(tasks.count) of \(taskCount.counted("task")) posted" }
        if let open = tasks.first(where: { !$0.isClosed }) { return open.summary() }
        return honestMoves.first { $0.verdict != .upheld }.map { "the deposit of move \($0.id) is still in the court" }
    }
}
