import Chain
import ChainAccess
import ChildChainAgents
import Crypto
import Health
import Node
import Primitives
import Simulator

/// The agents between one child chain and its parent: what `ParentLink` runs in each node, and a separate relayer.
struct SimulatedLink: Sendable {
    /// What a node of the child keeps in memory.
    private struct NodeAgents {
        var life = 0
        var start = Duration.zero
        var follower = ParentFollower()
        /// Only the first ranger has these two.
        var relayer: Relayer?
        var monitor: LinkMonitor?
        var problem: LinkMonitor.Problem?
        var nextSample = Duration.zero
    }

    /// The child's position in the tree.
    let level: Int
    private let genesis: LineageGenesis
    private let corruption: UInt64
    private var nodes: [NodeAgents]
    private var carelessRelayer: Relayer?
    private var generator: SeededGenerator

    private static let checkpointInterval: Height = 10
    private static let sampleInterval = Duration.seconds(1)

    /// - Precondition: Every chain has a running node.
    init(level: Int, in worlds: [World], _ plan: CombinedPlan, seed: UInt64) async {
        (self.level, corruption, generator) = (level, plan.corruption, SeededGenerator(seed: seed))
        let views = worlds[...level].compactMap { $0.clientView() }
        do throws(ChainError) {
            genesis = try await LineageGenesis(of: ChainLineage(ancestors: views.dropLast(), child: views[level]))
        } catch {
            preconditionFailure("the child's genesis names its parent: \(error)")
        }
        nodes = worlds[level].machines.map { _ in NodeAgents() }
        guard plan.hasCarelessRelayer else { return }
        let key = TreeAccounts.relayers[level - 1][1]
        carelessRelayer = Relayer(key: key, genesis: genesis, checkpointInterval: 1, ownsAccount: true)
    }

    var endorser: Address { TreeAccounts.relayers[level - 1][0].address }

    /// The relayer in the child's ranger.
    var relayer: Relayer? { nodes.lazy.compactMap(\.relayer).first }

    /// The `parent` health check of the child's ranger. Nil while that is down.
    func health(in worlds: [World], at now: Duration) -> HealthCheck? {
        let ranger = worlds[level].ranger
        guard worlds[level].machines[ranger].life == nodes[ranger].life else { return nil }
        return nodes[ranger].monitor?.check(at: now - nodes[ranger].start)
    }

    mutating func step(in worlds: inout [World], at now: Duration) async {
        for index in nodes.indices where worlds[level].machines[index].isOn {
            if worlds[level].machines[index].life != nodes[index].life { start(index, in: worlds, at: now) }
            guard index == worlds[level].ranger || generator.chance(30) else { continue }
            guard let chains = lineage(in: worlds, child: worlds[level].view(of: index)) else {
                nodes[index].problem = .disconnected("no node of an ancestor responds")
                continue
            }
            await step(node: index, on: chains, in: &worlds, at: now)
        }
        let machines = Array(worlds[level].machines.indices)
        guard var relayer = carelessRelayer, generator.chance(40),
            let chains = lineage(in: worlds, child: worlds[level].view(ofFurthest: machines))
        else { return }
        await relay(&relayer, named: "relayer", on: chains, in: &worlds, at: now)
        carelessRelayer = relayer
    }

    private mutating func start(_ index: Int, in worlds: [World], at now: Duration) {
        let child = worlds[level]
        nodes[index] = NodeAgents(life: child.machines[index].life, start: now)
        guard index == child.ranger else { return }
        nodes[index].relayer = Relayer(
            key: TreeAccounts.relayers[level - 1][0], genesis: genesis, checkpointInterval: Self.checkpointInterval,
            ownsAccount: true, isRanger: true)
        nodes[index].monitor = LinkMonitor(
            chainID: child.genesis.rules.chainID, parentID: worlds[level - 1].genesis.rules.chainID,
            childBlockTime: child.scenario.blockTime)
    }

    private func lineage(in worlds: [World], child: SimulatedChainView?) -> ChainLineage<SimulatedChainView>? {
        let ancestors = worlds[..<level].compactMap { $0.clientView() }
        return ancestors.count == level ? child.map { ChainLineage(ancestors: ancestors, child: $0) } : nil
    }

    private mutating func step(
        node index: Int, on chains: ChainLineage<SimulatedChainView>, in worlds: inout [World], at now: Duration
    ) async {
        let (name, known) = (worlds[level].name(index), nodes[index].problem)
        var mayRelay = false
        nodes[index].problem = nil
        do throws(ChainError) {
            switch try await nodes[index].follower.step(on: chains, genesis, at: now) {
            case .waitForRegistration: nodes[index].problem = .unregistered
            case .rollBack(let next): worlds[level].plan(.decided(worlds[level].signed(next)), for: index, at: now)
            case .frozen: (nodes[index].problem, mayRelay) = (.frozen, true)
            case .proceed(let published):
                if let published { worlds[level].plan(.found(published), for: index, at: now) }
                mayRelay = true
            }
        } catch {
            nodes[index].problem = .failing(error.description)
            if nodes[index].problem != known { worlds[level].record("\(name): parent chain: \(error)") }
        }
        if now >= nodes[index].nextSample, nodes[index].monitor != nil { await sample(index, on: chains, at: now) }
        guard mayRelay, var relayer = nodes[index].relayer else { return }
        await relay(&relayer, named: name, on: chains, in: &worlds, at: now)
        nodes[index].relayer = relayer
    }

    private mutating func sample(_ index: Int, on chains: ChainLineage<SimulatedChainView>, at now: Duration) async {
        var problem = nodes[index].problem ?? nodes[index].relayer?.problems.first.map { .failing($0.description) }
        var progress: LinkProgress?
        do throws(ChainError) {
            progress = try await LinkProgress(of: chains, checkpointInterval: Self.checkpointInterval)
        } catch {
            problem = problem ?? .failing(error.description)
        }
        let uptime = now - nodes[index].start
        nodes[index].monitor?.record(progress, problem: problem, at: uptime)
        nodes[index].nextSample = now + Self.sampleInterval
    }

    private mutating func relay(
        _ relayer: inout Relayer, named name: String, on chains: ChainLineage<SimulatedChainView>,
        in worlds: inout [World], at now: Duration
    ) async {
        let known = relayer.problems
        let lines = await relayer.step(on: chains, at: now)
        for line in lines + relayer.problems.filter({ !known.contains($0) }).map(\.description) {
            worlds[level].log("\(name): \(line)")
        }
        for (target, view) in [(level - 1, chains.parent), (level, chains.child)] {
            let transactions = view.submitted.map(\.transaction)
            for transaction in transactions where generator.chance(corruption) {
                sendCorrupted(transaction, in: &worlds[target])
            }
            worlds[target].accept(view)
        }
    }

    /// Sends a copy of `original` in which one byte of the arguments is changed.
    private mutating func sendCorrupted(_ original: Transaction, in world: inout World) {
        // A relayer cancels a stuck transaction with an empty transfer.
        guard original.data.count > 4 else { return }
        var call = ContractCall(to: original.to, data: original.data)
        call.data[Int(generator.pick(4...UInt64(call.data.count - 1)))] ^= UInt8(generator.pick(1...255))
        world.send(call, gas: original.gasLimit, from: TreeAccounts.attacker)
    }
}
