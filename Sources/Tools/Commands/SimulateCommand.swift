import ArgumentParser
import Configuration
import FaultCatalog
import JSON
import Lab
import Launcher
import Misconduct
import Primitives
import Scenarios
import Simulator
import Synchronization

/// `node simulate --seed N`: runs of the whole network, each drawn from a number.
struct SimulateCommand: CheckCommand, FormattedCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate", abstract: "Run a deterministic simulation of a network and print the result.",
        discussion: """
            The seed determines every event of a run, so the seed and the options are enough to reproduce a bug. \
            If a run fails, the command shrinks it to the smallest scenario that still fails and prints that \
            scenario; --shrink runs it. Exits with code 1 if an invariant is violated.
            """)

    @OptionGroup var options: StudyOptions
    var seed: UInt64 { options.seed ?? 1 }
    var count: UInt64 { options.seeds ?? 1 }

    @Option(help: "Number of runs in parallel, one per thread.")
    var jobs: Int = 1

    @Flag(
        name: [.customLong("collusion"), .long],
        help: "More Byzantine validators than the council tolerates collude to fork the chain.")
    var conspiracy = false

    @Flag(help: "Draw block edits and message rules, and shrink a failure to a fault file.")
    var mutate: Bool = false

    @OptionGroup var edits: FaultFileOptions

    @Flag(help: "Simulate honest nodes only.")
    var honest = false

    @Flag(
        name: [.customLong("child-chains"), .long],
        help: "Simulate a parent chain and a child chain, with transfers in both directions.")
    var family = false

    @Flag(help: "Simulate solvers and challengers that work on tasks, with crashes and a cheating solver.")
    var court = false

    @Flag(help: "Simulate payment channels, with crashes, cheats, lost messages and rollbacks.")
    var channels = false

    @Flag(help: "Simulate games of Plasma Cash, with crashes, and with thieves and a lying operator or with rollbacks.")
    var plasma = false

    @Flag(help: "Simulate shards, with moves, crashes, rollbacks and a malicious committee.")
    var shards = false
    @Flag(help: "Simulate concurrent snapshots, rollbacks, cheat codes and time jumps, with failures in each phase.")
    var coordination: Bool = false

    @Flag(
        help: "Simulate any combination of features and operations, such as rollbacks, drills and forged child blocks.")
    var combined = false
    @Option(help: ArgumentHelp("Run a feature's simulation, also one that has no flag of its own.", valueName: "name"))
    var feature: String?

    @Option(help: "With --honest: run seeds until this many blocks are sealed in total.")
    var blocks: UInt64?

    @Option(help: ArgumentHelp("Simulate this lab scenario and check its expectations.", valueName: "name or file"))
    var scenario: String?

    @Flag(help: "Print every event of the run.")
    var trace = false

    @Flag(
        name: [.customLong("shrink"), .long],
        help: "Shrink a failing run to the smallest scenario that still fails, and run that.")
    var small = false

    @Flag(name: [.customLong("fail-fast"), .long], help: "Stop at the first failure.")
    var first = false

    @Flag(
        name: [.customLong("require-coverage"), .long],
        help: "Also fail if some kind of event, such as a damaged vote log or a pair of operations, occurred in no run."
    )
    var reachAll = false

    @Flag(help: "Print only failures, progress and the summary.")
    var quiet = false
    @OptionGroup var format: FormatOptions

    /// Blocks of one run with --honest.
    static let blocksPerSeed: UInt64 = 250
    static let jobsMax = 64
    /// Failures of one command that are made small: each takes some hundred runs.
    static let smallMax = 3
    /// Seeds from one line of progress to the next.
    static let seedsPerLine: UInt64 = 1_000

    func validate() throws {
        guard count >= 1, seed.addingReportingOverflow(count - 1).overflow == false else {
            throw ValidationError("--seeds must be at least 1, and the last seed must be below 2^64")
        }
        guard (1...Self.jobsMax).contains(jobs) else {
            throw ValidationError("--jobs must be between 1 and \(Self.jobsMax)")
        }
        guard [conspiracy, honest, family].count(where: \.self) <= 1 else {
            throw ValidationError("use only one of --collusion, --honest and --child-chains")
        }
        guard !(family && (small || reachAll)) else {
            throw ValidationError("--shrink and --require-coverage cannot be combined with --child-chains")
        }
        let others = conspiracy || honest || family || small || reachAll || scenario != nil
        let protocols: [String] = [
            (court, "court"), (channels, "channels"), (plasma, "plasma"), (shards, "shards"),
            (coordination, "coordination"), (feature != nil, "feature"),
        ].filter(\.0).map(\.1)
        if let name = protocols.first, others || protocols.count > 1 {
            throw ValidationError(
                "--\(name) can only be combined with --seed, --seeds, --jobs, --trace, "
                    + "--fail-fast and --quiet")
        }
        guard !combined || !(conspiracy || honest || family || !protocols.isEmpty || small || scenario != nil) else {
            throw ValidationError(
                "--combined can only be used with --seed, --seeds, --jobs, --trace, --fail-fast, --require-coverage "
                    + "and --quiet")
        }
        guard scenario == nil || (blocks == nil && !conspiracy && !honest && !family && !small) else {
            throw ValidationError("--scenario cannot be combined with another kind of simulation, or with --shrink")
        }
        guard scenario != nil || !options.needsScenario else {
            throw ValidationError("--vary, --csv and --report require --scenario")
        }
        guard scenario == nil || !options.isSweep || !(trace || first || reachAll) else {
            throw ValidationError("a sweep cannot be combined with --trace, --fail-fast or --require-coverage")
        }
        guard !(mutate || edits.isGiven) || named.isEmpty && !conspiracy && !honest && !reachAll && scenario == nil
        else {
            throw ValidationError("--mutate, --file and --set cannot be combined with another kind of simulation")
        }
        guard blocks == nil || honest else { throw ValidationError("--blocks requires --honest") }
    }

    func verdict() async throws -> Verdict {
        if let file = scenario { return try await verdict(ofScenario: file) }
        let fault: FaultDefinition? =
            edits.isGiven
            ? try edits.definition(named: nil, seed: seed, in: nil).resolved(among: SimulatedScenario.mutationNodes)
            : nil
        let simulate: SimulationRun = try chosenRun(fault)
        let series = Series(command: self)
        let clock = ContinuousClock()
        let start = clock.now
        await withDiscardingTaskGroup { group in
            for _ in 0..<jobs {
                group.addTask {
                    while let seed = series.next() {
                        let report = await simulate(seed, trace)
                        series.add(report, at: clock.now - start)
                    }
                }
            }
        }
        let tally = series.sum
        let seconds = (clock.now - start) / .milliseconds(1) / 1_000
        if count > 1 || blocks != nil {
            say("\(tally)")
            say("\(seconds.rounded(toPlaces: 1)) s, \((Double(tally.seeds) / seconds).rounded(toPlaces: 1)) seeds/s")
        }
        if !tally.failed.isEmpty {
            say("failed seeds: \(tally.failed.map { "\($0.seed)" }.joined(separator: " "))")
            if !small, !first || mutate, named.isEmpty {
                try tally.failed.prefix(Self.smallMax).forEach { try explain($0.seed, fault) }
            }
        }
        let failed: [JSONValue] = tally.failed.map {
            ["seed": .string("\($0.seed)"), "violation": .string("\($0.violation)")]
        }
        return Verdict(
            isTrue: failed.isEmpty && (!reachAll || tally.isCovered),
            ["seeds": .integer(tally.seeds), "blocks": .integer(tally.blocks), "failed": .array(failed)])
    }

    /// The names of the simulations that the options select in place of the council's.
    private var named: [String] {
        let flags: [(Bool, String)] = [
            (family, "child-chains"), (court, "court"), (channels, "channels"), (plasma, "plasma"), (shards, "shards"),
            (coordination, "coordination"), (combined, "combined"),
        ]
        return flags.filter(\.0).map(\.1) + (feature.map { [$0] } ?? [])
    }

    private func chosenRun(_ fault: FaultDefinition?) throws -> SimulationRun {
        guard let name = named.first else {
            return { Simulation.run(scenario($0, fault), keepsTrace: $1, keepsNotes: $1) }
        }
        if name == "blobs" { return { Simulation.run(.drawnWithBlobs(from: $0), keepsTrace: $1, keepsNotes: $1) } }
        if name == "cheat-codes" { return { Simulation.runCheatCodes(seed: $0, keepsTrace: $1) } }
        if name == "colluders" { return { Simulation.runColluders(seed: $0, keepsTrace: $1) } }
        if name == "conduct" { return { Simulation.runConduct(seed: $0, keepsTrace: $1) } }
        if name == "council-changes" { return { Simulation.runCouncilChange(seed: $0, keepsTrace: $1) } }
        if name == "diagnosis" { return { Simulation.runDiagnosis(seed: $0, keepsTrace: $1) } }
        if name == "verdicts" { return { Simulation.runVerdicts(seed: $0, keepsTrace: $1) } }
        if name == "recoveries" { return { Simulation.runRecovery(seed: $0, keepsTrace: $1) } }
        if name == "coordination" { return { Simulation.runCoordination(seed: $0, keepsTrace: $1) } }
        if let prepare = Feature.installed.compactMap({ $0.simulations[name] }).first { return try prepare() }
        throw ValidationError(
            "there is no simulation \(name): expected one of \((["blobs", "cheat-codes", "colluders", "conduct", "council-changes", "diagnosis", "recoveries", "verdicts"] + Feature.installed.flatMap { $0.simulations.keys }).sorted().joined(separator: ", "))"
        )
    }

    private static func showProgress(_ line: String) { Console.complain(line + "\n") }

    /// Says what a failure needs.
    private func explain(_ seed: Seed, _ fault: FaultDefinition?) throws {
        guard let smallest = Simulation.smallest(drawn(seed, fault), progress: Self.showProgress) else { return }
        say("smallest failing scenario for seed \(seed): \(smallest)")
        say("  trace it with: \(replay(seed)) --shrink")
        guard let settings = smallest.injections.first?.custom?.settings else { return }
        let text: Bytes = JSONValue(valuesByPath: settings).json(pretty: true)
        var (path, number): (String, Int) = ("fault-\(seed).json", 1)
        // The user may have edited an earlier one.
        while System.exists(path), try UserFile(path).contents() != text {
            number += 1
            path = "fault-\(seed)-\(number).json"
        }
        try UserFile(path).write(text)
        say("  run its fault on real processes with: \(Invocation.testnet("inject --file \(path) --seed \(seed)"))")
    }

    func scenario(_ seed: Seed, _ fault: FaultDefinition? = nil) -> SimulatedScenario {
        let drawn = drawn(seed, fault)
        return small ? Simulation.smallest(drawn, progress: Self.showProgress) ?? drawn : drawn
    }

    private func drawn(_ seed: Seed, _ fault: FaultDefinition?) -> SimulatedScenario {
        if mutate || fault != nil { return .drawnMutation(from: seed, of: fault) }
        if conspiracy { return .drawnConspiracy(from: seed) }
        return honest ? .drawnHonest(from: seed, blocks: Self.blocksPerSeed) : .drawn(from: seed)
    }

    private var kind: String {
        if mutate || edits.isGiven {
            return " --mutate" + (edits.file.map { " --file \($0)" } ?? "")
                + edits.set.map { " --set '\($0)'" }.joined()
        }
        return (feature.map { "feature \($0)" } ?? named.first ?? (conspiracy ? "collusion" : honest ? "honest" : nil))
            .map {
                " --\($0)"
            } ?? ""
    }

    /// How a failing seed is run again.
    func replay(_ seed: Seed) -> String {
        Invocation.alone("simulate --seed \(seed)\(kind) --trace")
    }
}

/// The seeds of one command, handed out to threads, and what came of them.
private final class Series: Sendable {
    private struct State {
        var next: UInt64
        var left: UInt64
        var tally = SimulationTally()
    }

    private let command: SimulateCommand
    private let state: Mutex<State>

    init(command: SimulateCommand) {
        self.command = command
        let left = command.blocks == nil ? command.count : .max
        state = Mutex(State(next: command.seed, left: left))
    }

    var sum: SimulationTally { state.withLock { $0.tally } }

    func next() -> Seed? {
        state.withLock { state in
            guard state.left > 0, !command.first || state.tally.failed.isEmpty,
                state.tally.blocks < command.blocks ?? .max
            else { return nil }
            defer {
                state.left -= 1
                state.next &+= 1
            }
            return Seed(state.next)
        }
    }

    func add(_ report: SimulationReport, at time: Duration) {
        state.withLock { state in
            state.tally.add(report)
            report.trace.forEach { say($0) }
            let seed = report.scenario.seed
            if let violation = report.violation {
                say("seed \(seed): FAILED: \(violation)")
                say("  \(report.summary)")
                say("  replay with: \(command.replay(seed))")
            } else if !command.quiet {
                say("seed \(seed): \(Self.line(report))")
            }
            guard command.quiet, state.tally.seeds % SimulateCommand.seedsPerLine == 0 else { return }
            let tally = state.tally
            say(
                "\(time.components.seconds.grouped) s: \(tally.seeds.counted("seed")), \(tally.blocks.counted("block")), "
                    + "\(tally.forks.counted("fork")), \(tally.failed.count.grouped) failed")
        }
    }

    private static func line(_ report: SimulationReport) -> String {
        var parts = ["height \(report.height)", "digest \(String(report.digest, radix: 16))"]
        if report.scenario.injections.first?.fault == .custom { parts += report.figures.map(\.name) }
        if let finding = report.world.finding {
            let sort = finding.fork.isSameRound ? "in round \(finding.fork.rounds[0])" : "across rounds"
            parts.append("fork at height \(finding.fork.height) \(sort)")
            parts.append("\(finding.convicted.count) convicted (at least \(finding.wanted) required)")
        }
        return (parts + ["no invariant violated"]).joined(separator: ", ")
    }
}

extension Double {
    fileprivate func rounded(toPlaces places: Int) -> Double {
        let factor = (0..<places).reduce(1.0) { power, _ in power * 10 }
        return (self * factor).rounded() / factor
    }
}
