import ArgumentParser
import Chain
import ChainClient
import Configuration
import Lab
import LabRunner
import Launcher
import Platform
import Primitives
import Scenarios
import Studies

struct RunScenarioCommand: CheckCommand {
    static let configuration = CommandConfiguration(
        commandName: "run-scenario",
        abstract: "Run one lab scenario and check its expectations.",
        discussion: """
            Starts a new network with its own directory and ports, runs the steps of the scenario, and observes every \
            node. Exits with 0 if all expectations are met, with 1 if one is not, and with 2 if the scenario could \
            not be run, as when a fault could not be injected. Stops every process that it started, even on Ctrl-C.

            With --rpc-url, it uses that network, and counts heights from the start of the run. Afterwards it heals \
            the links, cancels pending faults, and recovers the chain if the scenario has halted it.
            """)

    @Argument(help: "A scenario file (NAME.json), or the name of a built-in scenario.")
    var file: String
    @Flag(help: "Print only a JSON object with the verdict, reasons, timings and proofs.")
    var json = false
    @Flag(help: "Keep the network's directory, to inspect its logs and databases. With --rpc-url: do not clean up.")
    var keep = false
    // A variable that was exported for `status` must not turn a self-contained test against a shared network.
    @Option(
        name: .customLong("rpc-url"),
        help: ArgumentHelp(
            "Run it on the existing network of this node. $\(NetworkOptions.variable) is ignored.", valueName: "url"))
    var url: String?
    @OptionGroup var options: StudyOptions
    @OptionGroup var program: ExecutableOptions

    func verdict() async throws -> Verdict {
        if json { Console.reserveOutput() }
        let study: Study = try options.study(of: file)
        let scenario: Scenario = study.combinations[0].scenario
        if !json { say("\(scenario.name): \(scenario.summary)".escapingControls()) }
        var session: LabSession = .init([scenario], executable: try program.path(), keeps: keep)
        if let url { session.network = try await NetworkOptions.open(RPCAddress(option: "rpc-url", url)) }
        if options.isSweep { return try await sweep(study, in: session) }
        let isQuiet = json
        let report = await session.run { if !isQuiet { say($0) } }
        if json {
            for row in report.rows { sayJSON(LabReport.json(row)) }
        } else {
            for line in report.lines { say(line) }
        }
        return report.verdict
    }

    private func sweep(_ study: Study, in session: LabSession) async throws -> Verdict {
        let runner: StudyOptions.Runner = .init(command: "run-scenario", isSimulated: false) { scenario, number in
            let row: LabReport.Row = await session.row(of: scenario, number: number) { _ in }
            if keep, url == nil {
                say("kept the network of run \(number) in \(LabSession.directory(of: scenario, number))")
            }
            return Study.Outcome(row.assessment, reasons: row.reasons, document: LabReport.json(row))
        }
        let verdict: Verdict = try await options.sweep(study, of: file, with: runner)
        if json, let document = verdict.document { sayJSON(document) }
        return Verdict(verdict.kind)
    }
}

struct LabCommand: CheckCommand {
    static let configuration = CommandConfiguration(
        commandName: "lab",
        abstract: "Inject faults, each into a new network, and report which nodes detect it.",
        discussion: """
            Without names, runs all scenarios in a directory, by default the fault catalog. The other faults of \
            `inject --list` run when you name them.

            FIRST and ALL are the times from the fault to its first \
            and last detection, accurate to 10 ms. VERIFY is the time to verify the slowest proof. Exits with 0 if \
            every scenario passes (green), with 1 if one fails, and with 2 if one could not be run.
            """)

    private static let usualFolder = "configs/scenarios"

    @Argument(help: "Run only these: faults from `inject --list`, scenario names, or fault ids such as B1.")
    var names: [String] = []
    @Flag(help: "Print only a JSON object with the results of all scenarios.")
    var json = false
    @Flag(help: "Print the table as Markdown.")
    var markdown = false
    @Option(
        parsing: .upToNextOption,
        help: "The same as giving the names as arguments.")
    var only: [String] = []
    @Option(
        help: ArgumentHelp(
            "A directory of scenario files (default: configs/scenarios if it exists, otherwise the "
                + "built-in scenarios).",
            valueName: "directory"))
    var scenarios: String?
    @Option(
        help: ArgumentHelp(
            "Run every scenario under this hardfork, such as amsterdam. A scenario that cannot run under it is "
                + "reported as not applicable, and does not count.", valueName: "name"),
        transform: Self.hardfork(named:))
    var hardfork: Hardfork?
    @Flag(help: "Keep the networks' directories.")
    var keep = false
    @OptionGroup var program: ExecutableOptions

    func verdict() async throws -> Verdict {
        if json { Console.reserveOutput() }
        let folder = scenarios ?? (FileManager.default.fileExists(atPath: Self.usualFolder) ? Self.usualFolder : nil)
        let all =
            try folder.map { try Scenario.all(in: $0, vocabulary: Feature.scenarioVocabulary) } ?? Scenario.shipped()
        let chosen = try choose(from: all)
        var session: LabSession = .init(chosen, executable: try program.path(), keeps: keep)
        if let hardfork { try session.apply(hardfork) }
        let isQuiet = json
        let report = await session.run { if !isQuiet { say($0) } }
        if json {
            sayJSON(report.json)
        } else {
            say("")
            for line in markdown ? report.markdown : report.lines { say(line) }
            say("")
            for line in report.summary { say(line) }
        }
        return report.verdict
    }

    private static func hardfork(named name: String) throws -> Hardfork {
        if let hardfork = Hardfork(rawValue: name.lowercased()) { return hardfork }
        throw ValidationError("expected one of \(Hardfork.allCases.map(\.rawValue).joined(separator: ", "))")
    }

    private func choose(from all: [Scenario]) throws -> [Scenario] {
        let wanted: [String] = names + only
        guard !wanted.isEmpty else { return all }
        func matches(_ scenario: Scenario, _ name: String) -> Bool {
            scenario.name == name || scenario.faultName == name
                || scenario.faultID == name.uppercased()
        }
        let missing: [String] = wanted.filter { name in !all.contains { matches($0, name) } }
        let builtIn: [Scenario] =
            scenarios == nil && !missing.isEmpty ? try ShippedFault.labScenarios() : []
        if let stranger = missing.first(where: { name in !builtIn.contains { matches($0, name) } }) {
            let known: [String] = (all + builtIn).map(\.name)
            let hint: String =
                nearest(to: stranger, among: known).map { "did you mean \($0)?" }
                ?? "the scenarios are \(Set(known).sorted().joined(separator: ", "))"
            throw ValidationError("unknown scenario \(stranger); \(hint)")
        }
        return all.filter { scenario in wanted.contains { matches(scenario, $0) } }
            + builtIn.filter { scenario in missing.contains { matches(scenario, $0) } }
    }
}

extension LabSession {
    fileprivate init(_ scenarios: [Scenario], executable: String, keeps: Bool) {
        let hooks: ScenarioHooks = .init(membership: Feature.installed.compactMap(\.membership)) { network in
            for hook in Feature.installed.compactMap(\.afterUp) { try await hook(network, true) }
            try await ChildStarter(executable: executable).start(below: network) { _ in }
        }
        self.init(scenarios, executable: executable, keeps: keeps, hooks: hooks)
    }
}

extension LabReport {
    /// One scenario that has failed decides it, whatever became of the others.
    fileprivate var verdict: Verdict {
        if isInterrupted { return .interrupted }
        if rows.contains(where: { $0.assessment?.isRefuted == true }) { return .no }
        return isGreen ? .yes : .unknown
    }
}
