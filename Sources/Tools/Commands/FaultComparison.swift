import FaultCatalog
import FaultProofs
import Incidents
import Launcher
import NodeAPI
import Primitives

/// Whether the faults that are known are those that a test expects.
struct FaultComparison {
    /// The faults of one chain, and the ids of those that need not be expected. Only a descendant has a name.
    /// `overrides` describes each validator's overrides that no client has requested.
    typealias Chain = (child: String?, reports: [FaultReport], excused: Set<Hash32>, overrides: [String])

    /// Faults without a proof.
    let missing: [String]
    /// Proofs that belong to none of the faults, each once.
    let surplus: [String]
    /// The expected faults in words.
    private let expected: [String]

    init(_ wanted: [ExpectedFault], _ chains: [Chain]) {
        let all: [FaultReport] = chains.flatMap(\.reports)
        let undone: Set<Hash32> = Set(all.filter(\.isUndone).map(\.id))
        let standing: [FaultReport] = all.filter { !undone.contains($0.id) }
        let overrides: [String] = chains.flatMap(\.overrides)
        expected = wanted.map {
            $0.name + ($0.isOverride || $0.isProven(by: standing) ? "" : " (undone by a rollback)")
        }
        missing = wanted.filter { $0.isOverride ? overrides.isEmpty : !$0.isProven(by: all) }.map(\.name)
        surplus =
            chains.flatMap { child, reports, excused, _ -> [String] in
                let allowed: [FaultReport] = reports.filter { report in
                    excused.contains(report.id) || wanted.contains { $0.explains(report, among: reports) }
                }
                let ids: Set<Hash32> = Set(allowed.map(\.id))
                return reports.filter { report in !ids.contains(report.id) && !allowed.contains(where: report.follows) }
                    .map {
                        report in
                        "\(report.code) at height \(report.height)\(child.map { " of \($0)" } ?? "")"
                            + (undone.contains(report.id) ? " (undone, but not injected)" : "")
                    }
            }.distinct + (wanted.contains(where: \.isOverride) ? [] : overrides)
    }

    var isMet: Bool { missing.isEmpty && surplus.isEmpty }

    /// Whether waiting for more faults cannot change the verdict.
    var isFinal: Bool { missing.isEmpty || !surplus.isEmpty }

    var text: String {
        guard !isMet else {
            return "As expected: \(expected.isEmpty ? "no fault" : expected.joined(separator: ", "))."
        }
        let parts = [("missing", missing), ("not expected", surplus)].filter { !$0.1.isEmpty }
        return "Not as expected: " + parts.map { "\($0.0): \($0.1.joined(separator: ", "))" }.joined(separator: "; ")
            + "."
    }
}

/// A fault or a rule that `--expect` names.
struct ExpectedFault {
    let name: String
    let proofs: [FaultRow.ProofSort]

    /// The one fault without a proof that can be expected, because it changes the state.
    static let inventedOverride: ExpectedFault = .init(name: "invented-override", proofs: [])

    fileprivate var isOverride: Bool { name == Self.inventedOverride.name }
    private var isFork: Bool { FaultKind(rawValue: name) == .fork }

    /// Conflicting votes come with a fork, but do not prove one.
    fileprivate func isProven(by reports: [FaultReport]) -> Bool {
        reports.contains { fits($0) && (!isFork || $0.kind == .fork) }
    }

    /// Whether the report may come of this fault. A fork explains only the votes of its own era, from its height on.
    fileprivate func explains(_ report: FaultReport, among reports: [FaultReport]) -> Bool {
        fits(report)
            && (!isFork
                || reports.contains {
                    $0.kind == .fork && $0.era == report.era && $0.height <= report.height
                })
    }

    private func fits(_ report: FaultReport) -> Bool {
        proofs.contains { $0.fits(kind: report.kind.name, rule: report.rule) }
    }
}
