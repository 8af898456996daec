import Lab
import Markup
import Primitives

/// One figure of all runs against the last varied key, with a series for each combination of the other keys.
struct SweepPlot {
    private struct Point {
        let series, category: String
        let value: UInt64?
        let run: Study.Run
    }

    private static let (width, height, left, right): (Int, Int, Int, Int) = (860, 340, 84, 850)
    /// Red runs without a value have a row of their own above the axis.
    private static let (missingRow, top, bottom): (Int, Int, Int) = (12, 38, 290)
    private static let (characterWidth, labelWidthMin): (Int, Int) = (8, 56)

    private let points: [Point]
    private let (series, categories): ([String], [String])
    private let key: String
    private let axis: TimeAxis

    /// Nil if no run has the figure. Without a varied key, the seed takes its place.
    init?(_ results: StudyResults, _ figure: (RunMeasurement) -> UInt64?) {
        points = results.runs.map { run in
            let texts: [String] = results.study.combinations[run.combination].values.map(\.text)
            return Point(
                series: Study.label(results.study.keys, texts.dropLast()), category: texts.last ?? "\(run.seed)",
                value: figure(run.outcome.measurement), run: run)
        }
        guard let greatest = points.compactMap(\.value).max() else { return nil }
        (series, categories) = (points.map(\.series).distinct, points.map(\.category).distinct)
        (key, axis) = (results.study.keys.last ?? "seed", TimeAxis(upTo: greatest, from: Self.bottom, to: Self.top))
    }

    /// The values of a key need not be numbers, so they are evenly spaced.
    private var slot: Double { Double(Self.right - Self.left) / Double(categories.count) }

    private func center(of category: Int) -> Int { Self.left + Int(slot * (Double(category) + 0.5)) }

    func markup(_ quantity: String) -> Markup {
        var parts: [Markup] = frame(quantity)
        let bySeries: [String: [Point]] = Dictionary(grouping: points, by: \.series)
        for (index, name) in series.enumerated() { parts += marks(of: bySeries[name] ?? [], series: index) }
        var entries: [(Symbol, String)] = series == [""] ? [] : series.enumerated().map { (.numbered($0), $1) }
        if !points.allSatisfy(\.run.outcome.isGreen) { entries.append((.cross, "red run")) }
        return "\(Symbol.legend(entries))\(Markup.picture(quantity, width: Self.width, height: Self.height, parts))"
    }

    private func frame(_ quantity: String) -> [Markup] {
        var parts: [Markup] = axis.ticks.flatMap { tick -> [Markup] in
            let y: Int = axis.position(of: tick)
            return [.gridLine(Self.left, y, Self.right, y), .label(tick.grouped, Self.left - 8, y, anchor: "end")]
        }
        let stride: Int = Int((Double(Self.labelWidthMin) / slot).rounded(.up))
        for (index, name) in categories.enumerated() where index % stride == 0 {
            let room: Int = Int(slot * Double(stride)) / Self.characterWidth
            parts.append(.label(name.shortened(to: room), center(of: index), Self.bottom + 16))
        }
        if points.contains(where: { $0.value == nil && !$0.run.outcome.isGreen }) {
            parts.append(.label("no value", Self.left - 8, Self.missingRow, anchor: "end"))
        }
        return parts + [
            .label(key, (Self.left + Self.right) / 2, Self.bottom + 38),
            "<g transform=\"rotate(-90)\">\(Markup.label("\(quantity) (ms)", -(Self.top + Self.bottom) / 2, 10))</g>\n",
        ]
    }

    /// A symbol for each run, and a line through the medians of the seeds.
    private func marks(of points: [Point], series index: Int) -> [Markup] {
        let symbol: Symbol = .numbered(index)
        // Series with equal values would hide each other.
        let shift: Int = Int(
            min(12, slot * 0.6 / Double(series.count)) * (Double(index) - Double(series.count - 1) / 2))
        let byCategory: [String: [Point]] = Dictionary(grouping: points, by: \.category)
        var (line, isJoined, marks): (String, Bool, [Markup]) = ("", false, [])
        for (place, category) in categories.enumerated() {
            let (x, points): (Int, [Point]) = (center(of: place) + shift, byCategory[category] ?? [])
            let median: UInt64? = points.compactMap(\.value).median
            if let median { line += "\(isJoined ? "L" : "M")\(x),\(axis.position(of: median))" }
            isJoined = median != nil
            for point in points where point.value != nil || !point.run.outcome.isGreen {
                let value: String = point.value.map { "\($0.grouped) ms" } ?? "no value"
                let words: [String] = [point.series, "\(key)=\(category)", "seed \(point.run.seed): \(value)"]
                marks.append(
                    (point.run.outcome.isGreen ? symbol : .cross).at(
                        x, point.value.map(axis.position) ?? Self.missingRow,
                        tooltip: words.filter { !$0.isEmpty }.joined(separator: ", ")))
            }
        }
        return ["<path d=\"\(line)\" fill=\"none\" stroke=\"\(symbol.color)\" stroke-width=\"1.5\"/>\n"] + marks
    }
}
