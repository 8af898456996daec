import ABI
import Primitives

/// The format strings of console.log, with Foundry's specifiers and Hardhat's `%f`, `%j` and `%O`.
enum ConsoleFormat {
    /// Digits of the N in `%Ne`: no 256-bit number has a hundred digits.
    private static let precisionDigitsMax = 2

    /// A leading string is a format for the values after it. Values that it does not use are appended.
    static func text(of values: [ABIValue]) -> String {
        guard values.count > 1, case .string(let format) = values[0] else { return joined(values) }
        var (text, rest, unused) = ("", Array(format.unicodeScalars)[...], values.dropFirst())
        while let scalar = rest.popFirst() {
            guard scalar == "%" else {
                text.unicodeScalars.append(scalar)
                continue
            }
            let digits = rest.prefix(precisionDigitsMax).prefix { ("0"..."9").contains($0) }
            let precision = Int(String(String.UnicodeScalarView(digits)))
            if let letter = rest.dropFirst(digits.count).first, precision == nil || letter == "e",
                let formatted = unused.first.flatMap({ self.text(of: $0, letter, precision) })
            {
                text += formatted
                rest.removeFirst(digits.count + 1)
                unused.removeFirst()
            } else {
                text += "%"
                if rest.first == "%" { rest.removeFirst() }
            }
        }
        return unused.isEmpty ? text : text + (format.isEmpty ? "" : " ") + joined(Array(unused))
    }

    static func joined(_ values: [ABIValue]) -> String { values.map(plain).joined(separator: " ") }

    private static func plain(_ value: ABIValue) -> String {
        if case .string(let text) = value { text } else { value.literal }
    }

    /// Nil if `letter` is not a specifier.
    private static func text(of value: ABIValue, _ letter: Unicode.Scalar, _ precision: Int?) -> String? {
        guard "sdifoOjxe".unicodeScalars.contains(letter) else { return nil }
        switch (value, letter) {
        case (.uint(let number), "x"), (.int(let number), "x"): return number.quantity
        case (.uint, "e"), (.int, "e"): return scaled(value.literal, by: precision)
        case (_, "s"), (.uint, _), (.int, _), (.address, "x"), (.bytes, "x"): return plain(value)
        case (_, "o"), (_, "O"), (_, "j"): return "'\(plain(value))'"
        case (.bool(let flag), "d"): return flag ? "1" : "0"
        default: return "NaN"
        }
    }

    /// `number` divided by 10^`precision`, or in scientific notation without a precision.
    private static func scaled(_ number: String, by precision: Int?) -> String {
        let digits = String(number.drop { $0 == "-" })
        let places = precision ?? digits.count - 1
        let padded = String(repeating: "0", count: max(0, places + 1 - digits.count)) + digits
        var fraction = padded.suffix(places)
        while fraction.last == "0" { fraction.removeLast() }
        let (sign, exponent) = (number.hasPrefix("-") ? "-" : "", precision == nil ? "e\(places)" : "")
        return "\(sign)\(padded.dropLast(places))\(fraction.isEmpty ? "" : ".")\(fraction)\(exponent)"
    }
}
