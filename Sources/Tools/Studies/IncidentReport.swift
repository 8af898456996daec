import FaultCatalog
import FaultProofs
package import Incidents
import Markup
import Primitives

/// The HTML report of one height.
package struct IncidentReport {
    private static let (width, left, right, top, rowHeight): (Int, Int, Int, Int, Int) = (860, 190, 830, 46, 18)
    private static let labelLengthMax: Int = 26
    private static let events: [(symbol: Symbol, name: String, time: @Sendable (HeightTiming.Row) -> UInt64?)] = [
        (.numbered(0), "first proposal", { $0.proposal }), (.numbered(1), "quorum of prepares", { $0.prepares }),
        (.numbered(2), "sealed block", { $0.seal }), (.cross, "fault proof", { $0.proof }),
    ]

    private let explanation: HeightExplanation
    private let injections: [InjectionOutcome]

    /// - Parameter injections: Of any height.
    package init(_ explanation: HeightExplanation, injections: [InjectionOutcome]) {
        self.explanation = explanation
        self.injections = injections.flatMap(\.turns).filter {
            $0.injection.height == explanation.height && $0.miss == nil
        }
    }

    package var html: String {
        let injected: [Markup] = injections.map { outcome in
            let culprits: String = names(outcome.culprits)
            return """
                <p>Injected\(outcome.isDiscarded ? " before a rollback" : ""): \
                <strong>\(outcome.injection.name ?? outcome.injection.fault)</strong>\(culprits.isEmpty ? "" : ", by \(culprits)").\
                \(outcome.hasOccurred ? "" : " No culprit has confirmed that it occurred.")</p>

                """
        }
        let discarded: [Markup] = explanation.discarded.filter { $0.kept == nil }.map {
            section(" in era \($0.era), which a rollback has discarded", $0.proofs, explanation.timing(inEra: $0.era))
        }
        let body: Markup = """
            \(injected)<pre>\(explanation.lines.joined(separator: "\n"))</pre>
            \(section("", explanation.proofs, explanation.timing))\(discarded)
            """
        return ReportPage.html(title: "Block \(explanation.height.grouped)", body)
    }

    private func names(_ addresses: [Address]) -> String {
        addresses.map(explanation.views.name).joined(separator: ", ")
    }

    private func section(_ era: String, _ proofs: [FaultReport], _ timing: HeightTiming) -> Markup {
        let table: Markup = ReportPage.table(
            ["Proof", "Kind", "Rule", "Convicted"],
            proofs.map { ([$0.id.hex, "\($0.kind)", $0.rule, $0.guilty.isEmpty ? "nobody" : names($0.guilty)], false) })
        let proven: Markup = proofs.isEmpty ? "" : "<h2>Fault proofs\(era)</h2>\n\(table)"
        guard !timing.rows.isEmpty else {
            return "\(proven)<h2>Times\(era)</h2>\n<p>No node has recorded when this height was proposed.</p>\n"
        }
        let times: [(String, UInt64?)] = [
            ("a validator has a quorum of prepares", timing.quorum),
            ("a quorum of the committee has the sealed block", timing.finality),
            ("every running ranger has the sealed block", timing.rangers),
            ("every running ranger has a fault proof", timing.detection),
        ]
        return """
            \(proven)<h2>Times\(era)</h2>
            \(ReportPage.table(["From the first proposal until", "Time"], times.map { ([$0, $1.map { "\($0.grouped) ms" } ?? "-"], false) }))
            <p>A dash means that the event has not occurred, or that a node whose times it needs has stopped or restarted since.</p>
            <h2>Timeline\(era)</h2>
            \(Symbol.legend(Self.events.map { ($0.symbol, $0.name) }))\(timeline(timing))
            """
    }

    /// Its rows are in the order of the explanation's views.
    private func timeline(_ timing: HeightTiming) -> Markup {
        let (rows, origin): ([HeightTiming.Row], String) = (
            timing.rows, timing.start == nil ? "first known receipt of a proposal" : "first proposal"
        )
        let latest: UInt64 = rows.flatMap { row in Self.events.compactMap { $0.time(row) } }.max() ?? 0
        let axis: TimeAxis = .init(upTo: latest, from: Self.left, to: Self.right)
        let bottom: Int = Self.top + rows.count * Self.rowHeight
        var parts: [Markup] = [.label("Time since the \(origin) (ms)", (Self.left + Self.right) / 2, 10)]
        for tick in axis.ticks {
            let x: Int = axis.position(of: tick)
            parts += [
                .label(tick.grouped, x, Self.top - 14), .gridLine(x, Self.top, x, bottom),
                .label(tick.grouped, x, bottom + 14),
            ]
        }
        for (index, (row, view)) in zip(rows, explanation.views).enumerated() {
            let y: Int = Self.top + index * Self.rowHeight + Self.rowHeight / 2
            let notes: String = [row.region, view.absence].compactMap(\.self).joined(separator: ", ")
            let name: String = notes.isEmpty ? row.node : "\(row.node) (\(notes))"
            parts += [
                .label(name.shortened(to: Self.labelLengthMax), Self.left - 14, y, anchor: "end"),
                .gridLine(Self.left, y, Self.right, y),
            ]
            // A proof often comes with the proposal or the seal, and its cross must not hide them.
            for (symbol, event, time) in Self.events.reversed() {
                guard let time = time(row) else { continue }
                parts.append(
                    symbol.at(axis.position(of: time), y, tooltip: "\(name): \(event) after \(time.grouped) ms"))
            }
        }
        return .picture("Timeline of each node", width: Self.width, height: bottom + 28, parts)
    }
}
