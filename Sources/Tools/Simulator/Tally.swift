import Primitives

/// What many runs came to.
public struct SimulationTally: Sendable {
    public private(set) var seeds: UInt64 = 0
    /// Seeds whose oracles did not hold, in the order of running; all of them.
    public private(set) var failed: [(seed: Seed, violation: Oracle.Violation)] = []
    /// Sealed blocks, and how often rangers validated one.
    public private(set) var blocks: UInt64 = 0
    public private(set) var rangerBlocks: UInt64 = 0
    /// Blocks whose validity was checked apart from the machines.
    public private(set) var checkedBlocks: UInt64 = 0
    /// Faults that machines recorded, and accusations of validators that did not lie: by proofs or by the vote book.
    public private(set) var faults: UInt64 = 0
    public private(set) var honestAccused: UInt64 = 0
    /// Forks between blocks sealed in one round, and in two.
    public private(set) var sameRoundForks: UInt64 = 0
    public private(set) var crossRoundForks: UInt64 = 0
    /// Over all forks: validators that the votes convict.
    public private(set) var convicted: UInt64 = 0
    /// The fewest that a fork convicted beyond 2q − n, by the votes.
    public private(set) var leastSurplus: Int?
    /// By rule, over all forks, how many were convicted by it first; in ascending order of rule.
    public private(set) var rules: [(rule: String, count: UInt64)] = []
    /// Forks of which rangers had heard enough to convict 2q − n; how many of those all rangers did convict, and the
    /// fewest beyond 2q − n that a ranger convicted there.
    public private(set) var provableForks: UInt64 = 0
    public private(set) var provenForks: UInt64 = 0
    public private(set) var leastRangerSurplus: Int?
    /// How often runs were where, by `Reach`.
    public private(set) var reached = [UInt64](repeating: 0, count: Reach.allCases.count)
    /// Forks without a connected ranger: nobody could be asked.
    public private(set) var forksWithoutRanger: UInt64 = 0
    /// Nil unless the runs were combined ones.
    private var pairs: PairCoverage?
    private var figures: [(name: String, count: UInt64)] = []

    public init() {}

    public var forks: UInt64 { sameRoundForks + crossRoundForks }

    /// Adds one run.
    public mutating func add(_ report: SimulationReport) {
        seeds += 1
        for world in [report.world] + report.descendants {
            blocks += UInt64(world.oracle.sealedBlocks.count)
            rangerBlocks += world.rangerBlocks
            checkedBlocks += UInt64(world.oracle.checkedCount)
            faults += UInt64(world.oracle.faults.count)
            for (index, count) in world.reached.enumerated() { reached[index] += count }
        }
        for figure in report.figures {
            if let index = figures.firstIndex(where: { $0.name == figure.name }) {
                figures[index].count += figure.count
            } else {
                figures.append(figure)
            }
        }
        if let (features, operations) = report.combination {
            pairs = pairs ?? PairCoverage()
            pairs?.add(features: features, operations: operations)
        }
        if let violation = report.violation {
            failed.append((report.scenario.seed, violation))
            if case .honestAccused = violation { honestAccused += 1 }
        }
        if let finding = report.world.finding { add(finding) }
    }

    private mutating func add(_ finding: ForkFinding) {
        if finding.fork.isSameRound { sameRoundForks += 1 } else { crossRoundForks += 1 }
        convicted += UInt64(finding.convicted.count)
        leastSurplus = Swift.min(leastSurplus ?? .max, finding.convicted.count - finding.wanted)
        for rule in finding.rules { count(rule, 1) }
        guard let proven = finding.leastProven else {
            forksWithoutRanger += 1
            return
        }
        guard finding.provableByRangers >= finding.wanted else { return }
        provableForks += 1
        if proven >= finding.wanted { provenForks += 1 }
        leastRangerSurplus = Swift.min(leastRangerSurplus ?? .max, proven - finding.wanted)
    }

    private mutating func count(_ rule: String, _ number: UInt64) {
        if let index = rules.firstIndex(where: { $0.rule == rule }) {
            rules[index].count += number
        } else {
            rules.append((rule, number))
            rules.sort { $0.rule < $1.rule }
        }
    }
}

extension SimulationTally {
    /// Whether every situation occurred, or for combined runs every pair of features and operations.
    public var isCovered: Bool { pairs?.missing.isEmpty ?? unreached.isEmpty }

    /// Where no run has been.
    public var unreached: [Reach] { Reach.allCases.filter { reached[$0.rawValue] == 0 } }
}

extension SimulationTally: CustomStringConvertible {
    public var description: String {
        var lines = [
            "seeds \(seeds.grouped), failed \(failed.count.grouped)",
            "blocks \(blocks.grouped), checked independently \(checkedBlocks.grouped), "
                + "validated by rangers \(rangerBlocks.grouped)",
            "faults recorded \(faults.grouped), honest validators accused \(honestAccused.grouped)",
        ]
        lines += Reach.allCases.filter { reached[$0.rawValue] > 0 }.map { "  \($0) \(reached[$0.rawValue].grouped)" }
        let counts: [String] = figures.map { "\($0) \($1.grouped)" }
        if let pairs { return (lines + counts.sorted() + pairs.lines).joined(separator: "\n") }
        if !counts.isEmpty { return (lines + counts).joined(separator: "\n") }
        if !unreached.isEmpty { lines.append("not covered: " + unreached.map { "\($0)" }.joined(separator: ", ")) }
        guard forks > 0 else { return (lines + ["forks 0"]).joined(separator: "\n") }
        lines.append(
            "forks \(forks.grouped): in one round \(sameRoundForks.grouped), across rounds \(crossRoundForks.grouped)")
        let byRule = rules.map { "\($0.rule) \($0.count.grouped)" }.joined(separator: ", ")
        lines.append(
            "validators convicted by their votes \(convicted.grouped) (\(byRule)), "
                + "smallest margin above 2q-n \(leastSurplus?.grouped ?? "-")")
        lines.append(
            "forks provable by rangers \(provableForks.grouped), proven \(provenForks.grouped), "
                + "smallest margin above 2q-n \(leastRangerSurplus?.grouped ?? "-"); "
                + "forks without a ranger \(forksWithoutRanger.grouped)")
        return lines.joined(separator: "\n")
    }
}
