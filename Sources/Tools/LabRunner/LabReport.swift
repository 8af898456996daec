internal import ChainClient
internal import Configuration
internal import FaultCatalog
internal import FaultProofs
internal import Incidents
public import JSON
public import Lab
internal import Launcher
internal import Load
import Primitives
internal import Scenarios

/// What came of many scenarios: the table, the summary, and the same for programs.
public struct LabReport: Sendable {
    /// One scenario and what came of it.
    public struct Row: Sendable {
        public let scenario: Scenario
        /// nil where there was no network to watch.
        public let assessment: Assessment?
        /// Why there was none.
        public let failure: String?
        public let took: Duration

        public init(_ scenario: Scenario, assessment: Assessment?, failure: String?, took: Duration) {
            (self.scenario, self.assessment, self.failure, self.took) = (scenario, assessment, failure, took)
        }

        public var isGreen: Bool { assessment?.isGreen ?? false }

        /// Why it is red.
        public var reasons: [String] { (failure.map { [$0] } ?? []) + (assessment?.reasons ?? []) }
    }

    /// A scenario that was not run, because a chain with the chosen hardfork cannot run it.
    struct Inapplicable: Sendable {
        let scenario: Scenario
        let reason: String
    }

    public private(set) var rows: [Row] = []
    var inapplicable: [Inapplicable] = []
    /// Whether it was ended by Ctrl-C or SIGTERM: then it has shown nothing about the rest.
    public internal(set) var isInterrupted = false

    public init() {}

    public mutating func add(_ row: Row) { rows.append(row) }

    // MARK: Summary

    /// Faults all of whose scenarios are green, of those that were run.
    private var faults: (green: Int, all: Int) {
        let names = Set(rows.compactMap(\.scenario.faultName))
        let green = names.filter { name in rows.filter { $0.scenario.faultName == name }.allSatisfy(\.isGreen) }
        return (green.count, names.count)
    }

    public var isGreen: Bool { !rows.isEmpty && rows.allSatisfy(\.isGreen) }

    /// From the effect of a fault that is proven to the last ranger's proof, over all rows.
    private var provenTimes: Percentiles {
        Percentiles(rows.compactMap(\.assessment).filter(\.isProven).compactMap(\.all))
    }

    /// Honest nodes that a proof accuses, over all rows.
    private var honestAccused: Int {
        rows.reduce(0) { sum, row in
            sum + (row.assessment?.wrongAccusations.count { $0.contains("which is honest") } ?? 0)
        }
    }

    public var summary: [String] {
        let times = provenTimes
        let slowest = times.value(at: 100).map { Self.milliseconds($0) } ?? "-"
        let blockTimes = Set(rows.map(\.scenario.blockTime)).sorted().map(\.text).joined(separator: ", ")
        let took = rows.reduce(Duration.zero) { $0 + $1.took }
        let omissions: [String] = inapplicable.map {
            "\($0.scenario.name) is not applicable: \($0.reason)".escapingControls()
        }
        guard !rows.isEmpty || omissions.isEmpty else { return omissions + ["no scenario was run"] }
        return omissions + [
            "\(faults.green) of \(faults.all.counted("fault")) detected or tolerated (\(rows.count { $0.isGreen }) of "
                + "\(rows.count.counted("scenario"))), \(honestAccused.counted("honest node")) accused",
            "time until every ranger had the proof, over \(times.count.counted("scenario")) with a fault proof: "
                + "maximum \(slowest), block time \(blockTimes)",
            "total time: \(took.seconds(digits: 0)) s",
        ]
    }

    // MARK: Table

    private static let titles = [
        "FAULT", "ID", "LEVEL", "DETECTED BY", "FIRST", "ALL", "PROOF", "BYTES", "VERIFY", "CONVICTED", "VERDICT",
    ]

    private func cells(_ row: Row) -> [String] {
        let assessment = row.assessment
        let proofs = assessment?.proofs ?? []
        var kinds: [String] = []
        for proof in proofs {
            let kind = proof.report.kind == .pair ? proof.report.code : proof.report.kind.name
            if !kinds.contains(kind) { kinds.append(kind) }
        }
        let verifying = proofs.compactMap(\.verifying).max()
        return [
            row.scenario.faultName ?? row.scenario.name, row.scenario.faultID ?? "-",
            row.scenario.level?.rawValue ?? "-",
            detectedBy(row), assessment?.first.map(Self.milliseconds) ?? "-",
            assessment?.all.map(Self.milliseconds) ?? "-",
            kinds.isEmpty ? "-" : kinds.joined(separator: ", "), Self.range(proofs.map(\.byteCount)),
            verifying.map { "\(Duration.decimal($0.inMilliseconds, digits: 1)) ms" } ?? "-",
            assessment.map { $0.convicted.isEmpty ? "none" : $0.convicted.joined(separator: ", ") } ?? "-",
            row.isGreen ? "green" : "RED",
        ]
    }

    private func detectedBy(_ row: Row) -> String {
        guard let detectors = row.assessment?.detectors, !detectors.isEmpty else { return "-" }
        let liars = row.scenario.steps.flatMap { step in
            if case .inject(_, _, by: .node(let name)) = step.disruption { [name] } else { [] as [String] }
        }
        let rangers = row.scenario.rangerNames.filter { !liars.contains($0) }
        guard rangers.allSatisfy(detectors.contains) else { return detectors.joined(separator: ", ") }
        let others = detectors.filter { !rangers.contains($0) }
        return others.isEmpty ? "every ranger" : "every ranger, \(others.joined(separator: ", "))"
    }

    private static func milliseconds(_ duration: Duration) -> String {
        "\(duration.milliseconds.grouped) ms"
    }

    private static func range(_ counts: [Int]) -> String {
        guard let least = counts.min(), let most = counts.max() else { return "-" }
        return least == most ? least.grouped : "\(least.grouped)–\(most.grouped)"
    }

    /// For people at a terminal.
    public var lines: [String] {
        var table = Table(titles: Self.titles)
        for row in rows { table.add(cells: cells(row)) }
        return table.lines
    }

    /// For a README.
    public var markdown: [String] {
        func escaped(_ cell: String) -> String {
            cell.escapingControls().unicodeScalars.map {
                "\\|`*_[<&~$".unicodeScalars.contains($0) ? "\\\($0)" : "\($0)"
            }
            .joined()
        }
        func line(_ cells: [String]) -> String { "| \(cells.map(escaped).joined(separator: " | ")) |" }
        let titles = Self.titles.map { $0.prefix(1) + $0.dropFirst().lowercased() }.map { String($0) }
        return [line(titles), line(titles.map { _ in "---" })] + rows.map { line(cells($0)) }
    }

    /// For programs: times in milliseconds.
    public var json: JSONValue {
        [
            "scenarios": .array(rows.map(Self.json)), "green": .bool(isGreen),
            "faultsDetected": .integer(Int64(faults.green)), "faults": .integer(Int64(faults.all)),
            "honestAccused": .integer(Int64(honestAccused)),
            "notApplicable": .array(
                inapplicable.map { ["name": .string($0.scenario.name), "reason": .string($0.reason)] }),
            "p99ToAllRangers": provenTimes.value(at: 99).map { .integer($0.milliseconds) } ?? .null,
        ]
    }

    static func json(_ proof: ProofCheck) -> JSONValue {
        [
            "id": .string(proof.id.hex), "kind": .string(proof.report.kind.name), "rule": .string(proof.report.rule),
            "bytes": .integer(Int64(proof.byteCount)),
            "verifyMicroseconds": proof.verifying.map { .integer(Int64($0.inSeconds * 1e6)) } ?? .null,
        ]
    }

    /// One row for programs.
    public static func json(_ row: Row) -> JSONValue {
        func time(_ duration: Duration?) -> JSONValue { duration.map { .integer($0.milliseconds) } ?? .null }
        let assessment = row.assessment
        return [
            "name": .string(row.scenario.name), "fault": .string(row.scenario.faultName ?? ""),
            "id": .string(row.scenario.faultID ?? ""),
            "level": .string(row.scenario.level?.rawValue ?? ""), "green": .bool(row.isGreen),
            "explanation": .texts(row.assessment?.explanation ?? []),
            "reasons": .array(row.reasons.map { .string($0) }),
            "detectedBy": .array((assessment?.detectors ?? []).map { .string($0) }),
            "first": time(assessment?.first), "all": time(assessment?.all), "took": time(row.took),
            "convicted": .array((assessment?.convicted ?? []).map { .string($0) }),
            "council": assessment?.council.map(JSONValue.texts) ?? .null,
            "refusedSteps": .array((assessment?.refusedSteps ?? []).map { .integer(Int64($0)) }),
            "proofs": .array((assessment?.proofs ?? []).map(json)),
            "findings": .array(
                (assessment?.findings ?? []).map { finding in
                    [
                        "expected": .string(finding.expectation.description), "met": .bool(finding.outcome == .met),
                        "seen": .array(
                            finding.detections.map {
                                ["by": .string($0.by), "after": .integer($0.after.milliseconds)]
                            }),
                    ]
                }),
        ]
    }
}
