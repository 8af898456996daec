import Markup
import Primitives

/// A linear axis of milliseconds, from 0 to a round number.
struct TimeAxis {
    private static let stepsMax: UInt64 = 6

    let ticks: [UInt64]
    private let pixels: (zero: Int, last: Int)

    init(upTo value: UInt64, from zero: Int, to last: Int) {
        var (step, factors): (UInt64, [Double]) = (1, [2, 2.5, 2])
        while value / step >= Self.stepsMax {
            step = UInt64(Double(step) * factors[0])
            factors.append(factors.removeFirst())
        }
        ticks = (0...value / step + 1).map { $0 * step }
        pixels = (zero, last)
    }

    func position(of value: UInt64) -> Int {
        pixels.zero + Int(Double(pixels.last - pixels.zero) * Double(value) / Double(ticks.last ?? 1))
    }
}

/// The symbol of a series. Neighbors differ in shape and in color, for readers who cannot tell colors apart.
struct Symbol {
    static let cross: Symbol = Symbol(
        color: "#cf1322", outline: "m-6,-4l2,-2l4,4l4,-4l2,2l-4,4l4,4l-2,2l-4,-4l-4,4l-2,-2l4,-4z")

    private static let colors: [String] = ["#0072b2", "#e69f00", "#009e73", "#7b52ab", "#56b4e9", "#6b5b45", "#444444"]
    private static let outlines: [String] = [
        "m-4,0a4,4 0 1 0 8,0a4,4 0 1 0 -8,0z", "m-4,-4h8v8h-8z", "m0,-5l5,9h-10z", "m0,-5l5,5l-5,5l-5,-5z",
    ]

    let color: String
    private let outline: String

    static func numbered(_ index: Int) -> Symbol {
        Symbol(color: colors[index % colors.count], outline: outlines[index % outlines.count])
    }

    /// - Parameter tooltip: What a browser shows when the pointer is over it.
    func at(_ x: Int, _ y: Int, tooltip: String) -> Markup {
        "<path d=\"M\(x),\(y)\(outline)\" fill=\"\(color)\"><title>\(tooltip)</title></path>\n"
    }

    static func legend(_ entries: [(symbol: Symbol, name: String)]) -> Markup {
        let items: [Markup] = entries.map {
            "<li><svg width=\"14\" height=\"14\" aria-hidden=\"true\">\($0.at(7, 8, tooltip: ""))</svg> \($1)</li>"
        }
        return "<ul class=\"legend\">\(items)</ul>\n"
    }
}

extension Markup {
    static func picture(_ title: String, width: Int, height: Int, _ parts: [Markup]) -> Markup {
        """
        <svg xmlns="http://www.w3.org/2000/svg" role="img" aria-label="\(title)" width="\(width)" height="\(height)" \
        viewBox="0 0 \(width) \(height)">
        \(parts)</svg>

        """
    }

    static func gridLine(_ x1: Int, _ y1: Int, _ x2: Int, _ y2: Int) -> Markup {
        "<line class=\"grid\" x1=\"\(x1)\" y1=\"\(y1)\" x2=\"\(x2)\" y2=\"\(y2)\"/>\n"
    }

    /// - Parameter y: The middle of the line of text.
    static func label(_ text: String, _ x: Int, _ y: Int, anchor: String = "middle") -> Markup {
        "<text x=\"\(x)\" y=\"\(y + 4)\" text-anchor=\"\(anchor)\">\(text)</text>\n"
    }
}

extension String {
    /// For a label with room for `count` characters.
    func shortened(to count: Int) -> String { self.count > count ? prefix(Swift.max(1, count - 1)) + "…" : self }
}
