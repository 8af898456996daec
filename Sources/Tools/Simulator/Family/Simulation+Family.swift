import Chain
import Primitives

extension Simulation {
    /// Runs a chain and one below it, with liars in either council, and people who send money to and fro.
    ///
    /// - Returns: What became of the child.
    public static func runFamily(seed: Seed, keepsTrace: Bool = false) async -> SimulationReport {
        let family = await Family.run(seed: seed, keepsTrace: keepsTrace)
        var scenario = family.child.scenario
        scenario.seed = seed
        return SimulationReport(
            scenario: scenario, violation: family.violation, height: family.child.sight().height,
            digest: family.parent.digest ^ family.child.digest, trace: family.wholeTrace,
            faultsRecorded: family.child.oracle.faults.count, world: family.child)
    }
}

extension Family {
    /// What happened on both chains and between them, in the order of time.
    fileprivate var wholeTrace: [String] {
        let lines = [("", trace), ("parent: ", parent.trace), ("child: ", child.trace)].flatMap { name, lines in
            lines.map { line in
                let parts = line.split(separator: " ms  ", maxSplits: 1)
                return (time: Int(parts[0]) ?? 0, text: "\(parts[0]) ms  \(name)\(parts.dropFirst().joined())")
            }
        }
        return lines.enumerated().sorted { ($0.element.time, $0.offset) < ($1.element.time, $1.offset) }
            .map(\.element.text)
    }
}
