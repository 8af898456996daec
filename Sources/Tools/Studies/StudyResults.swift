import Incidents
package import JSON
import Lab
import Launcher
import NodeAPI
import Primitives

/// The runs of a sweep as rows: for the terminal, as CSV and as JSON.
package struct StudyResults: Sendable {
    private static let columns: [(name: String, value: @Sendable (Study.Run) -> JSONValue)] = [
        ("seed", { .integer($0.seed) }),
        ("green", { .bool($0.outcome.isGreen) }),
        figure("blocks") { UInt64($0.heights.count) },
        figure("roundChanges") { $0.roundChanges },
        figure("finalityMedianMs") { $0.finalityMedian },
        figure("finalityMaxMs") { $0.finalityMax },
        figure("intervalMedianMs") { $0.intervalMedian },
        figure("detectionFirstMs") { $0.detectionFirst },
        figure("detectionAllMs") { $0.detectionAll },
        ("reason", { $0.outcome.reasons.first.map(JSONValue.string) ?? .null }),
    ]

    private static func figure(
        _ name: String, _ value: @escaping @Sendable (RunMeasurement) -> UInt64?
    ) -> (name: String, value: @Sendable (Study.Run) -> JSONValue) {
        (name, { value($0.outcome.measurement).map { .integer($0) } ?? .null })
    }

    let study: Study
    package let runs: [Study.Run]

    package var isComplete: Bool { runs.count == study.runCount }

    package var summary: String {
        let missing: String = isComplete ? "" : ", interrupted before \(study.runCount - runs.count) more had finished"
        return "\(runs.count { $0.outcome.isGreen }.grouped) of \(runs.count.counted("run")) green\(missing)"
    }

    var titles: [String] { study.keys + Self.columns.map(\.name) }

    /// Empty where the value is unknown.
    func cells(of run: Study.Run) -> [String] {
        study.combinations[run.combination].values.map(\.text)
            + Self.columns.map { $0.value(run) }.map {
                $0.isNull ? "" : $0.string ?? String(decoding: $0.json(), as: UTF8.self)
            }
    }

    package var json: JSONValue {
        .array(
            runs.map { run in
                let values: [JSONValue] =
                    study.combinations[run.combination].values.map(\.json) + Self.columns.map { $0.value(run) }
                let heights: JSONObject.Member = .init("heights", .array(run.outcome.measurement.heights.map(\.json)))
                return .object(JSONObject(zip(titles, values).map(JSONObject.Member.init) + [heights]))
            })
    }

    /// RFC 4180.
    package var csv: String {
        ([titles] + runs.map(cells)).map { $0.map(Self.csvField).joined(separator: ",") + "\r\n" }.joined()
    }

    /// An apostrophe keeps a spreadsheet from reading text as a formula. A number with a sign is none.
    static func csvField(_ text: String) -> String {
        let first: Unicode.Scalar? = text.unicodeScalars.first { !$0.properties.isWhitespace }
        let isFormula: Bool = first.map("=+-@＝＋－＠".unicodeScalars.contains) == true && Int(text) == nil
        let scalars: String.UnicodeScalarView = ((isFormula ? "'" : "") + text).unicodeScalars
        // Spreadsheets in many countries split fields at semicolons.
        guard scalars.contains(where: "\",;\t\r\n".unicodeScalars.contains) else { return String(scalars) }
        return "\"\(scalars.map { $0 == "\"" ? "\"\"" : String($0) }.joined())\""
    }

    /// A table with one line for each combination, whose times are medians over its seeds.
    package var lines: [String] {
        var table: Table = .init(
            titles: study.keys + ["green", "finality", "interval", "round changes", "detection", "reason"])
        for (index, runs) in Dictionary(grouping: runs, by: \.combination).sorted(by: { $0.key < $1.key }) {
            func median(_ figure: (RunMeasurement) -> UInt64?, _ unit: String = " ms") -> String {
                runs.compactMap { figure($0.outcome.measurement) }.median.map { $0.grouped + unit } ?? "-"
            }
            let figures: [String] = [
                "\(runs.count { $0.outcome.isGreen }) of \(runs.count)", median(\.finalityMedian),
                median(\.intervalMedian), median({ $0.roundChanges }, ""), median(\.detectionAll),
            ]
            table.add(
                cells: study.combinations[index].values.map(\.text) + figures
                    + runs.flatMap(\.outcome.reasons).prefix(1))
        }
        return table.lines
    }
}
