import Chain
import Primitives

extension Simulation {
    /// Runs a chain tree with any combination of features and operations.
    package static func runCombined(seed: Seed, contracts: SimulatedContracts, keepsTrace: Bool = false) async
        -> SimulationReport
    {
        let run = await CombinedSimulation.run(CombinedPlan(seed: seed), contracts: contracts, keepsTrace: keepsTrace)
        var report = run.report
        report.combination = (run.plan.features, run.operations.done)
        return report
    }

    /// Runs a root and a child, with Byzantine nodes in either council, and users who send KLAY in both directions.
    public static func runChildChains(seed: Seed, keepsTrace: Bool = false) async -> SimulationReport {
        await CombinedSimulation.run(CombinedPlan(childChainsFrom: seed), keepsTrace: keepsTrace).report
    }
}

extension CombinedSimulation {
    fileprivate var report: SimulationReport {
        let names: [String] = Array(["root", "child", "grandchild"].prefix(worlds.count)) + (shards?.shardNames ?? [])
        var report = SimulationReport(
            seed: plan.seed, worlds: worlds + (shards?.worlds.dropFirst() ?? []), named: names)
        report.plan = plan.description + (shards.map { "; \($0)" } ?? "")
        return report
    }
}

extension SimulationReport {
    /// Of a root and the chains below it.
    init(seed: Seed, worlds: [World], named names: [String]) {
        var scenario = worlds[0].scenario
        scenario.seed = seed
        // What happened on all chains, in the order of time.
        let lines = zip(names, worlds).flatMap { name, world in
            world.trace.map { line in
                let parts = line.split(separator: " ms  ", maxSplits: 1)
                return (time: Int(parts[0]) ?? 0, text: "\(parts[0]) ms  \(name): \(parts.dropFirst().joined())")
            }
        }
        let trace = lines.enumerated().sorted { ($0.element.time, $0.offset) < ($1.element.time, $1.offset) }
        self.init(
            scenario: scenario, violation: worlds.lazy.compactMap(\.oracle.violation).first,
            height: Height(worlds[0].oracle.sealedBlocks.count), digest: worlds.reduce(0) { $0 ^ $1.digest },
            trace: trace.map(\.element.text), faultsRecorded: worlds[0].oracle.faults.count, world: worlds[0])
        descendants = Array(worlds.dropFirst())
    }
}
