import ArgumentParser
import Configuration
import JSON
import Lab
import Launcher
import Primitives
import Scenarios
import Studies

/// The options with which `simulate --scenario` and `run-scenario` sweep a scenario.
struct StudyOptions: ParsableArguments {
    /// How one of the two commands runs scenarios.
    struct Runner: Sendable {
        /// The words before the scenario.
        let command: String
        let isSimulated: Bool
        var jobs: Int = 1
        let perform: @Sendable (Scenario, Int) async -> Study.Outcome
    }

    @Option(
        name: .customLong("seed"),
        help: ArgumentHelp("Random seed of the run (default: 1, or the scenario's seed).", valueName: "number"))
    var seed: UInt64?
    @Option(
        name: [.customLong("seeds"), .customLong("count")],
        help: ArgumentHelp("Number of consecutive seeds to run, starting at --seed (default: 1).", valueName: "count"))
    var seeds: UInt64?
    @Option(
        help: ArgumentHelp(
            "Run the scenario with each of these values of a key, such as links.all=50ms,200ms. Repeat it to run every "
                + "combination.", valueName: "key=a,b,c"))
    var vary: [String] = []
    @Option(help: ArgumentHelp("Write one row for each run of the scenario to this CSV file.", valueName: "file"))
    var csv: String?
    @Option(help: ArgumentHelp("Write the scenario's runs, with plots, to this HTML file.", valueName: "file"))
    var report: String?

    var needsScenario: Bool { !vary.isEmpty || csv != nil || report != nil }
    var isSweep: Bool { needsScenario || seeds != nil }

    /// Checks all combinations and the output files.
    func study(of place: String) throws -> Study {
        let outputs: [UserFile] = [csv, report].compactMap { $0.map(UserFile.init) }
        for (index, output) in outputs.enumerated() {
            try output.requireWritable()
            if let other = ([UserFile(place)] + outputs[..<index]).first(where: output.isSameFile) {
                throw ValidationError("writing \(output.path) would overwrite \(other.path)")
            }
        }
        return try Study(
            of: place, vocabulary: Feature.scenarioVocabulary, varying: vary, firstSeed: seed, seeds: seeds ?? 1)
    }

    /// After Ctrl-C, it writes the runs that have finished, if there are any.
    ///
    /// - Returns: The document is that of the first red run, or else of the first run, with `runs`.
    func sweep(_ study: Study, of place: String, with runner: Runner) async throws -> Verdict {
        let bar: ProgressBar = .init(of: study.runCount, "runs")
        let results: StudyResults = await untilInterrupted {
            await study.run(jobs: runner.jobs, progress: bar.show, perform: runner.perform)
        }
        bar.erase()
        let outcomes: [Study.Outcome] = results.runs.map(\.outcome)
        guard
            let decisive = outcomes.first(where: \.isRefuted) ?? outcomes.first(where: { !$0.isGreen })
                ?? outcomes.first
        else { return .interrupted }
        for line in results.lines + [results.summary] { say(line) }
        if let csv { try UserFile(csv).write(Array(results.csv.utf8)) }
        if let report {
            let page: String = results.report(command: command(runner.command, place), isSimulated: runner.isSimulated)
            try UserFile(report).write(Array(page.utf8))
        }
        guard results.isComplete else { return .interrupted }
        var fields: [String: JSONValue] = decisive.document.object?.dictionary ?? [:]
        fields["runs"] = results.json
        return Verdict(decisive.isGreen ? .yes : decisive.isRefuted ? .no : .unknown, fields)
    }

    /// Reports are passed on, so it has neither the program's path nor a node's URL, which may contain a token.
    private func command(_ name: String, _ place: String) -> String {
        let options: [(String, String?)] =
            vary.map { ("--vary", $0) } + [("--seed", seed.map { "\($0)" }), ("--seeds", seeds.map { "\($0)" })]
        let words: [String] = [place] + options.flatMap { name, value in value.map { [name, $0] } ?? [] }
        return "firetower \(name) \(words.map(Invocation.quoted).joined(separator: " "))"
    }
}
