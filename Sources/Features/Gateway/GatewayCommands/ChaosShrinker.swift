import GatewayAgents
import GatewayService
import Primitives

/// Finds the rules, and then the single faults, without which a command passes.
final class ChaosShrinker {
    private let runner: ChaosRun
    private let seed: UInt64
    private var runCount: Int = 0
    /// The faults of the last run that has failed.
    private var disturbances: [GatewayDisturbance] = []

    private static let runsMax: Int = 40

    init(_ runner: ChaosRun, seed: UInt64) {
        (self.runner, self.seed) = (runner, seed)
    }

    func explain(_ failure: ChaosRun.Outcome, under rules: [GatewayRule]) async throws {
        tellUser("shrinking, in at most \(Self.runsMax) runs")
        guard try await !fails(under: []) else { return tellUser("the command fails without any fault too") }
        // A reorganization that never comes still delays finality.
        let suspects: [GatewayRule] = rules.filter { failure.struck.contains($0.description) || $0.fault == .reorg }
        guard !suspects.isEmpty, failure.requestCount > 0 else {
            return tellUser("no fault struck in the failed run, so no fault is the cause")
        }
        let unstable: String = "the failure did not repeat with the same seed, so it depends on timing or chance"
        guard try await fails(under: suspects) else { return tellUser(unstable) }
        let cause: [GatewayRule] = try await minimized(suspects, fails: fails)
        // A command that fails at random could have led the search anywhere.
        if cause.count < suspects.count, runCount < Self.runsMax, try await !fails(under: cause) {
            return tellUser(unstable)
        }
        tellUser("the cause: --seed \(seed) " + Self.options(cause))
        let (all, positions) = (disturbances.filter { $0.position != nil }, Set(disturbances.compactMap(\.position)))
        // A rule that strikes on no occasion, such as a lag of finality, still shapes the run.
        let constant: [GatewayRule] = cause.indices.filter { !positions.contains($0) }.map { cause[$0] }
        let few: [GatewayDisturbance] = try await minimized(all) {
            try await fails(under: constant + Self.rules(for: $0, of: cause))
        }
        if few.count < all.count {
            let narrow: String = Self.options(try constant + Self.rules(for: few, of: cause))
            tellUser(
                "it also failed under only \(few.count) of \(all.count.counted("fault")): --seed \(seed) \(narrow)")
        }
        if runCount >= Self.runsMax { tellUser("stopped after \(runCount) runs, so fewer faults may be enough") }
    }

    private func fails(under rules: [GatewayRule]) async throws -> Bool {
        guard runCount < Self.runsMax else { return false }
        runCount += 1
        let outcome: ChaosRun.Outcome = try await runner.run(rules, seed: seed, showsOutput: false)
        let result: String = outcome.code == 0 ? "passed" : "failed"
        tellUser("run \(runCount) with \(rules.count.counted("rule")) \(result)")
        if outcome.code != 0 { disturbances = outcome.disturbances }
        return outcome.code != 0
    }

    private static func options(_ rules: [GatewayRule]) -> String {
        rules.map { "--fault '\($0)'" }.joined(separator: " ")
    }

    /// Rules that strike on exactly these occasions.
    private static func rules(for disturbances: [GatewayDisturbance], of rules: [GatewayRule]) throws -> [GatewayRule] {
        try rules.indices.flatMap { position in
            try Dictionary(grouping: disturbances.filter { $0.position == position }, by: \.method).sorted {
                $0.key < $1.key
            }
            .map { try rules[position].restricted(to: $0.key, at: Array(Set($0.value.map(\.ordinal)))) }
        }
    }
}

/// Delta debugging (Zeller and Hildebrandt, 2002): a part of `units` that fails, and passes without any one of them.
func minimized<Unit>(_ units: [Unit], fails: ([Unit]) async throws -> Bool) async rethrows -> [Unit] {
    var (units, parts): ([Unit], Int) = (units, 2)
    search: while units.count > 1 {
        parts = min(parts, units.count)
        let ranges: [Range<Int>] = (0..<parts).map { $0 * units.count / parts..<($0 + 1) * units.count / parts }
        for range in ranges where try await fails(Array(units[range])) {
            (units, parts) = (Array(units[range]), 2)
            continue search
        }
        for range in ranges where parts > 2 {
            let rest: [Unit] = Array(units[..<range.lowerBound] + units[range.upperBound...])
            guard try await fails(rest) else { continue }
            (units, parts) = (rest, parts - 1)
            continue search
        }
        guard parts < units.count else { break }
        parts *= 2
    }
    return units
}
