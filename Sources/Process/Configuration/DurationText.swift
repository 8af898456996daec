import Primitives

extension Duration {
    /// Longer durations in settings are typing errors: one day.
    public static let settingMax = Duration.seconds(86_400)

    /// Reads a whole number and its unit: "250ms", "1s", "2m", "3h", "1d"; "0" needs no unit.
    ///
    /// - Returns: nil for anything else, and beyond `settingMax`.
    public init?(text: String) {
        if text == "0" {
            self = .zero
            return
        }
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        guard let count = Int64(digits), count <= 86_400_000 else { return nil }
        let duration: Duration
        switch text[digits.endIndex...] {
        case "ms": duration = .milliseconds(count)
        case "s": duration = .seconds(count)
        case "m": duration = .seconds(60 * count)
        case "h": duration = .seconds(3_600 * count)
        case "d": duration = .seconds(86_400 * count)
        default: return nil
        }
        guard duration <= Self.settingMax else { return nil }
        self = duration
    }

    /// Whole milliseconds, rounded down; settings below a millisecond do not exist.
    public var wholeMilliseconds: UInt64 { UInt64(Swift.max(0, milliseconds)) }

    /// The shortest text that `init(text:)` reads back, for whole milliseconds.
    public var text: String {
        let milliseconds = wholeMilliseconds
        return milliseconds.isMultiple(of: 1000) ? "\(milliseconds / 1000)s" : "\(milliseconds)ms"
    }
}

extension Duration {
    /// Seconds with so many decimal digits, rounded half up.
    public func seconds(digits: Int) -> String {
        Self.decimal(inSeconds, digits: digits)
    }

    public var inSeconds: Double {
        let (seconds, attoseconds) = components
        return Double(seconds) + Double(attoseconds) / 1e18
    }

    public var inMilliseconds: Double { inSeconds * 1000 }

    /// `value` with so many decimal digits.
    public static func decimal(_ value: Double, digits: Int) -> String {
        guard value.isFinite else { return "-" }
        var scale: Int64 = 1
        for _ in 0..<digits { scale *= 10 }
        let scaled = Int64((abs(value) * Double(scale)).rounded())
        let sign = value < 0 && scaled > 0 ? "-" : ""
        guard digits > 0 else { return "\(sign)\(scaled)" }
        let fraction = String(scaled % scale)
        return "\(sign)\(scaled / scale)." + String(repeating: "0", count: digits - fraction.count) + fraction
    }
}
