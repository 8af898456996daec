import ABI
import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import Crypto
import Misconduct
import Node
package import Primitives
import ShardAgents
import ShardContracts
package import Simulator

extension Simulation {
    /// Runs a root and its shards with the agents that ship: transfers, calls and moves, under crashes, partitions and
    /// rollbacks. In most runs the committee of shard 1 forges a block or stalls, at times with a lying ranger or while the
    /// root's blocks are full.
    package static func runShards(seed: Seed, keepsTrace: Bool = false) async -> SimulationReport {
        var run = await ShardSimulation(seed: seed, keepsTrace: keepsTrace)
        while run.violation == nil, await run.step() {}
        var report = SimulationReport(seed: seed, worlds: run.worlds, named: ["root"] + run.shardNames)
        report.plan = run.description
        report.figures = run.figures
        return report
    }
}

package struct ShardSimulation: Sendable, CustomStringConvertible {
    enum Attack: CaseIterable { case none, stall, forgery }

    /// What a node of a shard keeps in memory.
    private struct NodeAgents {
        var life: Int = -1
        var follower = ParentFollower()
        var agent: ShardAgent?
    }

    let cast: ShardCast
    /// The root, then the shards.
    package var worlds: [World] = []
    private(set) var audit: ShardAudit
    var attack: Attack
    let hasLyingRanger: Bool
    let hasFullBlocks: Bool
    let ownsRoot: Bool
    package var generator: SeededGenerator
    package private(set) var now: Duration = .zero
    /// The height of shard 1 at which its committee was told to misbehave, in that era.
    var attacked: (height: Height, era: Hash32)?
    private var lineages: [LineageGenesis] = []
    private var nodes: [[NodeAgents]] = []
    private var quietSince: Duration?
    package private(set) var hasSettled: Bool = false

    package static let busyPhase: Duration = .seconds(16)
    private static let (interval, blockTime): (Duration, Duration) = (.milliseconds(250), .milliseconds(500))
    private static let (quietTime, timeout): (Duration, Duration) = (.seconds(5), .seconds(200))

    package init(seed: Seed, keepsTrace: Bool) async {
        var generator = SeededGenerator(seed: seed.value ^ 0x5_4a2d)
        let cast = ShardCast(
            shards: UInt8(generator.pick(2...4)), rootCouncil: 4, features: generator.chance(25) ? [.economy] : [])
        await self.init(cast, below: nil, drawingFrom: generator, keepsTrace: keepsTrace)
    }

    /// - Parameter root: That of a combined run, which disturbs it by itself. Nil to start one.
    package init(_ cast: ShardCast, below root: World?, drawingFrom source: SeededGenerator, keepsTrace: Bool) async {
        var generator: SeededGenerator = source
        (self.cast, ownsRoot) = (cast, root == nil)
        attack = generator.chance(65) ? .forgery : generator.chance(25) ? .stall : .none
        hasLyingRanger = attack == .forgery && generator.chance(50)
        hasFullBlocks = root == nil && generator.chance(35)
        (audit, self.generator) = (ShardAudit(cast.rules), generator)
        if let root { worlds = [root] }
        for (level, genesis) in ([cast.root] + cast.rules.numbers.map(cast.genesis)).enumerated().dropFirst(
            worlds.count)
        {
            var scenario = SimulatedScenario(seed: Seed(self.generator.next()))
            scenario.rangers = level == 0 ? 1 : ShardCast.rangers.count + (level == 1 ? ShardCast.reserve.count : 0)
            (scenario.transfers, scenario.safetyPhase) = (0, Self.busyPhase)
            scenario.blockTime = root?.scenario.blockTime ?? Self.blockTime
            var world = World(scenario, on: SimulatedNetwork.Origin(genesis, hasElectedCouncil: true))
            (world.keepsTrace, world.keepsNotes) = (keepsTrace, false)
            worlds.append(world)
        }
        for world in worlds.dropFirst() {
            guard let root = worlds[0].clientView(), let own = world.clientView(),
                // A failure traps below.
                let lineage = try? await LineageGenesis(of: ChainLineage(ancestors: [root], child: own))
            else { preconditionFailure("every chain starts with running nodes") }
            lineages.append(lineage)
            nodes.append(world.machines.map { _ in NodeAgents() })
        }
    }

    package var violation: Oracle.Violation? { worlds.lazy.compactMap(\.oracle.violation).first }

    package var shardNames: [String] { cast.rules.numbers.map { "shard\($0)" } }

    package var agents: [SimulatedAgentStatus] {
        zip(nodes, ShardCast.rangerKeys).flatMap { nodes, keys in
            zip(nodes[ShardCast.rangers], keys).compactMap { node, key in
                node.agent.map { SimulatedAgentStatus(.shard, key.address, problem: $0.problems.first?.description) }
            }
        }
    }

    var figures: [(name: String, count: UInt64)] {
        let isContained: Bool = worlds[1].oracle.wrongHeight != nil && violation == nil
        let counts: [(String, Int)] = [
            ("messages delivered", audit.messagesDelivered), ("moves", audit.index.placement.moves.count),
            ("forgeries contained", isContained ? 1 : 0),
            ("of those with a lying ranger and full blocks", isContained && hasLyingRanger && hasFullBlocks ? 1 : 0),
            ("reserves in office", worlds[1].oracle.eras.latest?.council == ShardCast.reserveCouncil ? 1 : 0),
        ]
        return counts.map { ($0, UInt64($1)) }
    }

    package var description: String {
        "\(cast.rules.count) shards, attack: \(attack)" + (hasLyingRanger ? ", a lying ranger" : "")
            + (hasFullBlocks ? ", full blocks" : "")
    }

    /// A step of a combined run, which lends its root.
    package mutating func step(below root: inout World) async {
        swap(&root, &worlds[0])
        hasSettled = await !step()
        swap(&root, &worlds[0])
    }

    /// The shards' part of `snapshot restore`.
    package mutating func restore(_ saved: ShardSimulation) {
        for level in worlds.indices.dropFirst() { worlds[level].restore(saved.worlds[level], at: now) }
        (nodes, attacked) = (nodes.map { $0.map { _ in NodeAgents() } }, saved.attacked)
    }

    /// - Returns: False when the run is over.
    package mutating func step() async -> Bool {
        now += Self.interval
        for level in worlds.indices {
            _ = worlds[level].run(until: now)
            worlds[level].now = now
        }
        if let violation = audit.follow(worlds) { worlds[0].oracle.report(violation) }
        operate()
        if now < Self.busyPhase { disturb() }
        for number in cast.rules.numbers {
            for index in nodes[Int(number) - 1].indices where worlds[Int(number)].machines[index].isOn {
                await step(node: index, of: number)
            }
        }
        guard now >= Self.busyPhase else { return true }
        guard let unfinished else {
            quietSince = quietSince ?? now
            guard now - (quietSince ?? now) >= Self.quietTime else { return true }
            if let violation = audit.finalViolation { worlds[0].oracle.report(violation) }
            return false
        }
        quietSince = nil
        if now >= Self.timeout { worlds[0].oracle.report(.unrecovered(unfinished)) }
        return true
    }

    private var unfinished: String? {
        guard audit.messagesInFlight == 0 else { return "\(audit.messagesInFlight.counted("message")) between shards" }
        guard audit.openTransactions == 0 else {
            return "\(audit.openTransactions.counted("transaction")) without a receipt"
        }
        if let move = audit.index.placement.moves.first(where: { $0.arrivedAt == nil }) {
            return "the move of \(move.owner.short)"
        }
        for (number, final) in zip(cast.rules.numbers, audit.index.blocks.last?.heights ?? []) {
            let world: World = worlds[Int(number)]
            let open = world.oracle.sealedBlocks.dropFirst(Int(final))
            let isBusy: Bool = open.contains {
                $0.block.transactions.contains { !$0.isRootUpdate }
            }
            let isStalled: Bool =
                !world.machines[ShardCast.validators].contains(where: \.isOn) && world.oracle.eras.latest == nil
            if world.oracle.needsRecovery || isBusy || isStalled || open.count > 16 {
                return "shard \(number) has blocks that are not final"
            }
        }
        let progress: [Height] = audit.index.statistics.progress.map { $0?.height ?? 0 }
        return progress.allSatisfy { $0 + 16 > audit.index.head } ? nil : "a shard makes no progress"
    }

    /// What `ParentLink` and the shard's agent do in one node.
    private mutating func step(node index: Int, of number: UInt8) async {
        let (level, isRanger) = (Int(number), ShardCast.rangers.contains(index))
        guard isRanger || generator.chance(25) else { return }
        var node: NodeAgents = nodes[level - 1][index]
        defer { nodes[level - 1][index] = node }
        if node.life != worlds[level].machines[index].life {
            node = NodeAgents(life: worlds[level].machines[index].life)
            if isRanger {
                node.agent = ShardAgent(
                    key: ShardCast.rangerKeys[level - 1][index - ShardCast.rangers.lowerBound],
                    genesis: lineages[level - 1])
            }
        }
        guard let root = worlds[0].clientView(), var own = worlds[level].view(of: index) else { return }
        do throws(ChainError) {
            let chains = ChainLineage(ancestors: [root], child: own)
            if case .rollBack(let next) = try await node.follower.step(on: chains, lineages[level - 1], at: now) {
                return worlds[level].plan(.decided(worlds[level].signed(next)), for: index, at: now)
            }
        } catch {
            worlds[level].record("\(worlds[level].name(index)): parent chain: \(error)")
        }
        guard var agent = node.agent else { return }
        // It endorses whatever the committee has sealed.
        if hasLyingRanger, level == 1, index == ShardCast.rangers.lowerBound, worlds[1].oracle.needsRecovery {
            own = worlds[1].view(ofFurthest: Array(ShardCast.validators)) ?? own
        }
        let shards = cast.rules.numbers.map {
            $0 == number ? own : worlds[Int($0)].view(ofFurthest: Array(ShardCast.rangers))
        }
        let world = ShardSurroundings(chains: ChainLineage(ancestors: [root], child: own), shards: shards) {
            [own] contract throws(ChainError) in
            // All that the counter ever writes.
            let slots: [UInt256] = [0] + ShardCast.wallets.map { UInt256($0.address) }
            return zip(slots, try own.storage(of: contract, slots, at: .latest)).filter { !$1.isZero }.map(\.0)
        }
        let known: [ChainError] = agent.problems
        let lines: [String] = await agent.step(in: world, at: now)
        for line in lines + agent.problems.filter({ !known.contains($0) }).map(\.description) {
            worlds[level].log("\(worlds[level].name(index)): \(line)")
        }
        node.agent = agent
        worlds[0].accept(root)
        worlds[level].accept(own)
    }
}
