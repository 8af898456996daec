import Configuration
internal import FaultCatalog
internal import FaultProofs
package import Incidents
package import JSON
package import NodeAPI
internal import Primitives

// What commands print of faults.
extension Reports {
    /// One line for each incident, with the id that `faults show` takes. The unresolved one comes first.
    package static func faults(
        _ reports: [FaultReport], of injections: [InjectionOutcome], _ network: any NetworkView
    ) -> [String] {
        let observers = FaultLab(network).observers
        let isUnguarded = !observers.contains { $0.role == .ranger }
        let caution =
            isUnguarded
            ? [
                "No ranger \(network.absence(of: network.record.rangers)), so this list comes from the validators. They do not prove every "
                    + "invalid block; \(network.command("logs")) shows the blocks that they reject."
            ] : []
        guard !reports.isEmpty else {
            return ["No fault is known to \(observers.map(\.name).enumeration)."] + caution
        }
        var table = Table("ID", "KNOWN TO", "PROOF", "FAULT")
        let incidents: [[FaultReport]] = incidents(reports, of: injections)
        for proofs in incidents {
            let report: FaultReport = proofs[0]
            let rangers: [String] = network.record.nodes.map(\.name).filter { name in
                proofs.contains { $0.holder == name && $0.covers(report) }
            }

            table.add(
                String(report.id.hex.prefix(10)), rangers.joined(separator: ", "),
                WatchFrame.cut(report.proofName, 60),
                WatchFrame.cut(network.record.nodes.naming(text(ofIncident: proofs)), 400))
        }
        let command: String = network.command("faults show \(incidents[0][0].id.hex.prefix(10))")
        return table.lines + ["", "\(command) explains \(incidents.count == 1 ? "it" : "the first one")."] + caution
    }

    static func text(ofIncident proofs: [FaultReport]) -> String {
        let others: [Height] = proofs.map(\.height).distinct.filter { $0 != proofs[0].height }.sorted()
        guard let first = others.first else { return proofs[0].labeledHeadline }
        let heights: String =
            others.count > listedHeightsMax
            ? "\(others.count.grouped) other heights from \(first) on" : others.map { "\($0)" }.enumeration
        return "\(proofs[0].labeledHeadline) (also proven at \(heights))"
    }

    private static let listedHeightsMax: Int = 8

    /// One line for each node that has dropped proofs.
    package static func droppedProofs(_ statuses: [NodeStatus]) -> [String] {
        statuses.compactMap { status in
            guard let count = status.ranger?.droppedFaults, count > 0 else { return nil }
            return
                "\(status.node.name) has dropped \(count.counted("proof")) of repeated faults. It keeps the first and the latest ones."
        }
    }

    /// Each has its most severe proof first. The conflicting votes of a fork belong to the fork.
    ///
    /// Nodes keep the records of only a few turns of an injection, so a long series of one fault is one incident too.
    static func incidents(_ reports: [FaultReport], of injections: [InjectionOutcome]) -> [[FaultReport]] {
        var incidents: [[FaultReport]] = []
        let turns: [[InjectionOutcome]] = injections.map(\.turns)
        var causes: [Hash32: Int] = [:]
        for report in reports where causes[report.id] == nil && !report.isDrill {
            causes[report.id] = turns.firstIndex { $0.contains { $0.covers(report) && !$0.culprits.isEmpty } }
        }
        let isLasting: [FaultSeries: Bool] = Dictionary(grouping: reports, by: FaultSeries.init).mapValues {
            !$0[0].isSealed && Set($0.map(\.height)).count > listedHeightsMax
        }
        var lasting: [FaultSeries: Int] = [:]
        for report in reports.ranked {
            let series: FaultSeries = .init(report)
            let index: Int? =
                lasting[series]
                ?? incidents.lastIndex { proofs in
                    let first: FaultReport = proofs[0]
                    if let cause = causes[report.id], cause == causes[first.id] { return true }
                    return first.covers(report)
                        || first.kind == .fork && report.kind == .pair && first.height == report.height
                            && first.era == report.era
                }
            if let index { incidents[index].append(report) } else { incidents.append([report]) }
            if isLasting[series] == true, case let place = index ?? incidents.count - 1,
                !incidents[place][0].isSealed
            {
                lasting[series] = place
            }
        }
        return incidents
    }

    /// The faults that can be injected, and what their levels mean.
    package static func faultKinds(_ kinds: [FaultDescription]) -> [String] {
        var table = Table("FAULT", "LEVELS", "PROOF", "WHAT HAPPENS")
        for kind in kinds {
            table.add(
                kind.name, kind.row.levels.map(\.rawValue).joined(separator: ", "), kind.row.proofName ?? "-",
                kind.row.summary)
        }
        return table.lines + [""] + levels
    }

    private static let proofKinds: [String: String] = [
        "PAIR": "conflicting votes", "HEADER": "invalid header", "BODY": "invalid body", "EXEC": "wrong execution",
        "JUSTIFICATION": "unjustified proposal", "FORK": "two sealed blocks", "BLOB": "wrong blob",
    ]

    /// Words before codes: "wrong execution (EXEC stateRoot)". A rule that only repeats the kind is left out.
    package static func proofName(kind: String, rule: String) -> String {
        let code: String = kind.lowercased() == rule.lowercased() ? kind : "\(kind) \(rule)"
        return proofKinds[kind].map { "\($0) (\(code))" } ?? code
    }

    /// What the levels of faults mean, one line each.
    public static let levels: [String] = FaultLevel.injectable.map { "\($0.rawValue)  \($0.name): \($0.summary)" }
}

extension FaultReport {
    var proofName: String { Reports.proofName(kind: kind.name, rule: rule) }

    /// For `faults --json`: counts are plain numbers, and the holder and the guilty have their names.
    package func listedJSON(_ name: (String) -> String) -> JSONValue {
        Self.listedFormat.write(self)
            .setting(["ranger": .string(holder), "guiltyNames": .texts(guilty.map { name($0.hex) })])
    }
}

/// What the repetitions of one fault have in common.
private struct FaultSeries: Hashable {
    let rule: String
    let guilty: [Address]
    let isSealed: Bool
    let isDrill, isDiscarded: Bool

    init(_ report: FaultReport) {
        rule = report.rule
        guilty = report.guilty
        isSealed = report.isSealed
        isDrill = report.isDrill
        isDiscarded = report.isDiscarded
    }
}
