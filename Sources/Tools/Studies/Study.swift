import Configuration
package import JSON
package import Lab
import Primitives
package import Scenarios

/// A scenario for each combination of the varied keys, and the seeds to run each with.
package struct Study: Sendable {
    package struct Combination: Sendable {
        /// One for each varied key.
        var values: [(text: String, json: JSONValue)] = []
        package let scenario: Scenario
    }

    /// What a runner reports about one run.
    package struct Outcome: Sendable {
        let reasons: [String]
        let measurement: RunMeasurement
        package let isRefuted: Bool
        /// What `--json` prints for this run alone.
        package let document: JSONValue

        /// - Parameter assessment: Nil if the run could not start.
        package init(_ assessment: Assessment?, reasons: [String], document: JSONValue) {
            (self.reasons, self.document) = (reasons, document)
            (measurement, isRefuted) = (assessment?.measurement ?? .init(), assessment?.isRefuted == true)
        }

        package var isGreen: Bool { reasons.isEmpty }
    }

    package struct Run: Sendable {
        /// An index of `combinations`.
        let combination: Int
        let seed: UInt64
        package let outcome: Outcome
    }

    static let runsMax: Int = 10_000

    let keys: [String]
    /// The first key varies slowest.
    package let combinations: [Combination]
    let seedCount: Int

    package var runCount: Int { combinations.count * seedCount }

    /// Reads and checks every combination.
    ///
    /// - Parameters:
    ///   - place: A file, or the name of a built-in scenario.
    ///   - firstSeed: Nil for the scenario's own.
    package init(
        of place: String, vocabulary: ScenarioVocabulary = .init(), varying options: [String], firstSeed: UInt64?,
        seeds: UInt64
    ) throws {
        var variations: [Variation] = []
        for option in options {
            let variation: Variation = try .init(option)
            if let earlier = variations.first(where: variation.overwrites) {
                throw StudyError("--vary \(variation.key) would overwrite --vary \(earlier.key)")
            }
            variations.append(variation)
        }
        guard (1...Double(Self.runsMax)).contains(variations.reduce(Double(seeds)) { $0 * Double($1.values.count) })
        else {
            throw StudyError("--vary and --seeds must give 1 to \(Self.runsMax.grouped) runs")
        }
        (keys, seedCount) = (variations.map(\.key), Int(seeds))
        // Only an unchanged file gives errors with line numbers.
        let all: [Combination] =
            variations.isEmpty
            ? [Combination(scenario: try Scenario(at: place, vocabulary: vocabulary))]
            : try Self.combinations(of: variations, in: place, vocabulary)
        combinations = try all.map { combination in
            var scenario: Scenario = combination.scenario
            scenario.seed = firstSeed ?? scenario.seed
            guard !scenario.seed.addingReportingOverflow(seeds - 1).overflow else {
                throw StudyError("the last seed must be below 2^64")
            }
            return Combination(values: combination.values, scenario: scenario)
        }
    }

    private static func combinations(
        of variations: [Variation], in place: String, _ vocabulary: ScenarioVocabulary
    ) throws -> [Combination] {
        let original: JSONValue = try Scenario.document(at: place)
        let choices: [[String]] = variations.reduce([[]]) { choices, variation in
            choices.flatMap { earlier in variation.values.map { earlier + [$0] } }
        }
        return try choices.map { texts in
            var document: JSONValue = original
            let values: [(String, JSONValue)] = try zip(variations, texts).map { ($1, try $0.apply($1, to: &document)) }
            let name: String = "\(place) with \(label(variations.map(\.key), texts))"
            return Combination(
                values: values, scenario: try Scenario(document: document, file: name, vocabulary: vocabulary))
        }
    }

    static func label(_ keys: [String], _ texts: some Sequence<String>) -> String {
        zip(keys, texts).map { "\($0)=\($1)" }.joined(separator: ", ")
    }

    /// Performs all runs, `jobs` at a time, until the task is cancelled.
    ///
    /// - Parameters:
    ///   - progress: Gets the number of runs that have finished.
    ///   - perform: Gets the scenario with its seed, and the number of the run, from 1.
    /// - Returns: Only the runs that have finished before a cancellation, in an order that `jobs` does not affect.
    package func run(
        jobs: Int, progress: (Int) -> Void = { _ in }, perform: @escaping @Sendable (Scenario, Int) async -> Outcome
    ) async -> StudyResults {
        var runs: [Run?] = Array(repeating: nil, count: runCount)
        await withTaskGroup(of: (Int, Run?).self) { group in
            var (started, finished): (Int, Int) = (0, 0)
            while finished < runCount {
                progress(finished)
                while started < min(runCount, finished + jobs), !Task.isCancelled {
                    group.addTask { [index = started] in (index, await run(index, perform)) }
                    started += 1
                }
                guard let (index, run) = await group.next() else { return }
                runs[index] = run
                finished += 1
            }
        }
        return StudyResults(study: self, runs: runs.compactMap(\.self))
    }

    private func run(_ index: Int, _ perform: (Scenario, Int) async -> Outcome) async -> Run? {
        var scenario: Scenario = combinations[index / seedCount].scenario
        scenario.seed += UInt64(index % seedCount)
        let outcome: Outcome = await perform(scenario, index + 1)
        return Task.isCancelled ? nil : Run(combination: index / seedCount, seed: scenario.seed, outcome: outcome)
    }
}
