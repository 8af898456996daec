public import Primitives

extension JSONValue {
    /// The document as text with sorted keys, so that equal values give equal bytes. `pretty` ends with a newline.
    ///
    /// Stored files and the keys of the fork cache are in this form, so it must not change.
    public func json(pretty: Bool = false) -> Bytes {
        var output: Bytes = []
        write(to: &output, depth: pretty ? 0 : nil)
        if pretty { output += "\n".utf8 }
        return output
    }

    /// One spelling for each number. Integers below 2^256 stay exact, and all others are rounded to a `Double`.
    static func canonical(number digits: String) -> String {
        if let integer = Int64(digits) { return String(integer) }
        guard (try? UInt256(decimal: digits)) == nil, let value = Double(digits), value.isFinite else { return digits }
        return Int64(exactly: value).map { String($0) } ?? String(value)
    }

    /// The value of a number from 2^63 to 2^256 - 1, which is an amount that was written without quotes.
    var wideInteger: UInt256? {
        guard case .number(let digits) = self, Int64(digits) == nil else { return nil }
        return try? UInt256(decimal: digits)
    }

    /// - Parameter depth: The level of indentation, or nil for compact text.
    private func write(to output: inout Bytes, depth: Int?) {
        func container(_ brackets: String, _ entries: [(key: String?, value: JSONValue)]) {
            output += brackets.utf8.prefix(1)
            for (index, entry) in entries.enumerated() {
                if index > 0 { output += ",".utf8 }
                newLine(depth.map { $0 + 1 })
                if let key = entry.key {
                    Self.write(key, to: &output)
                    output += (depth == nil ? ":" : " : ").utf8
                }
                entry.value.write(to: &output, depth: depth.map { $0 + 1 })
            }
            if entries.isEmpty, depth != nil { newLine(0) }
            newLine(depth)
            output += brackets.utf8.suffix(1)
        }
        func newLine(_ depth: Int?) {
            if let depth { output += ("\n" + String(repeating: "  ", count: depth)).utf8 }
        }
        switch self {
        case .null, .bool: output += summary.utf8
        // Every reader of amounts accepts a string, and no JSON parser rounds one.
        case .number(let digits) where wideInteger != nil: Self.write(digits, to: &output)
        case .number(let digits): output += Self.canonical(number: digits).utf8
        case .string(let text): Self.write(text, to: &output)
        case .array(let items): container("[]", items.map { (nil, $0) })
        case .object(let fields): container("{}", fields.sortedFields.map { ($0.key, $0.value) })
        }
    }

    private static let shortEscapes: [UInt8: String] = [8: "b", 9: "t", 10: "n", 12: "f", 13: "r", 34: "\"", 92: "\\"]

    private static func write(_ text: String, to output: inout Bytes) {
        output += "\"".utf8
        for unit in text.utf8 {
            if unit >= 0x20, unit != UInt8(ascii: "\""), unit != UInt8(ascii: "\\") {
                output.append(unit)
            } else {
                output += ("\\" + (shortEscapes[unit] ?? "u00" + [unit].hex.dropFirst(2))).utf8
            }
        }
        output += "\"".utf8
    }
}
