import Misconduct
import Primitives

extension Simulation {
    /// The least of `scenario` that still breaks the same promise, found by leaving out one thing after another.
    ///
    /// - Parameter runsMax: Runs that it may take; what was found until then counts.
    /// - Parameter progress: Gets a line whenever a smaller scenario fails too.
    /// - Returns: nil if `scenario` breaks none.
    public static func smallest(
        _ scenario: SimulatedScenario, runsMax: Int = 400, progress: (String) -> Void = { _ in }
    ) -> SimulatedScenario? {
        guard let law = run(scenario, keepsNotes: false).violation?.law else { return nil }
        var (smallest, runs) = (scenario, 0)
        var isSmaller = true
        while isSmaller {
            isSmaller = false
            for step in SimulatedScenario.reductions {
                // What could be left out once may be left out again.
                for candidate in step(smallest) where runs < runsMax && candidate != smallest {
                    runs += 1
                    guard run(candidate, keepsNotes: false).violation?.law == law else { continue }
                    (smallest, isSmaller) = (candidate, true)
                    progress("shrinking: run \(runs) of at most \(runsMax) has found a smaller failure")
                    break
                }
            }
        }
        return smallest
    }
}

extension SimulatedScenario {
    /// Ways to make a scenario smaller, each with what comes into question, the greatest steps first.
    fileprivate static let reductions: [@Sendable (SimulatedScenario) -> [SimulatedScenario]] = [
        { $0.without(\.accidents) }, { $0.without(\.handovers) }, { $0.without(\.injections) },
        { $0.withSmallerFault }, { $0.without(\.traitors) }, { $0.without(\.garblers) },
        { $0.with(\.transfers, [0, $0.transfers / 2, max(0, $0.transfers - 1)]) },
        { $0.with(\.loss, [0]) }, { $0.with(\.duplication, [0]) }, { $0.with(\.clockSkew, [0]) },
        { $0.with(\.losesLatestBlocks, [false]) }, { $0.with(\.transferTime, [.zero]) },
        { $0.with(\.delay, [1...1, 1...5]) }, { $0.withFewerRangers },
        { $0.with(\.safetyPhase, [$0.safetyPhase / 2, $0.safetyPhase * 3 / 4]) },
    ]

    private func with<Value>(_ path: WritableKeyPath<Self, Value>, _ values: [Value]) -> [SimulatedScenario] {
        values.map { value in
            var scenario = self
            scenario[keyPath: path] = value
            return scenario
        }
    }

    /// Without all items, without each half, quarter and so on, and without each single one.
    private func without<Element>(_ path: WritableKeyPath<Self, [Element]>) -> [SimulatedScenario] {
        let items = self[keyPath: path]
        var scenarios: [SimulatedScenario] = []
        var length = items.count
        while length > 0 {
            for start in stride(from: 0, to: items.count, by: length) {
                var left = items
                left.removeSubrange(start..<min(start + length, items.count))
                scenarios += with(path, [left])
            }
            length /= 2
        }
        return scenarios
    }

    /// Nothing may speak of the last ranger then.
    private var withFewerRangers: [SimulatedScenario] {
        guard rangers > 0, accidents.isEmpty, handovers.isEmpty, garblers.isEmpty, conspiracy == nil else { return [] }
        return with(\.rangers, [rangers - 1])
    }
}
