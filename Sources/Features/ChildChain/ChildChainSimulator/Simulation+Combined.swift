import Chain
import Primitives
import ShardSimulator
public import Simulator

extension Simulation {
    /// Runs a chain tree with any combination of features and operations.
    package static func runCombined(seed: Seed, contracts: SimulatedContracts, keepsTrace: Bool = false) async
        -> SimulationReport
    {
        let run = await CombinedSimulation.run(CombinedPlan(seed: seed), contracts: contracts, keepsTrace: keepsTrace)
        var report = run.report
        report.figures = run.figures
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
