extension Unicode.Scalar {
    /// Whether it could control a terminal, break a line or reorder the text around it.
    public var isControl: Bool {
        guard !isASCII else { return value < 0x20 || value == 0x7f }
        return switch properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator: true
        default: false
        }
    }
}

extension String {
    /// The text on one line, with escapes for control characters and for `others`.
    public func escapingControls(and others: String = "") -> String {
        unicodeScalars.reduce(into: "") { text, scalar in
            text +=
                scalar.isControl || others.unicodeScalars.contains(scalar)
                ? scalar.escaped(asASCII: true) : String(scalar)
        }
    }

    /// With JSON's escapes for all control characters but newlines and tabs, so that a JSON document keeps its value.
    public var safeForTerminal: String {
        func isUnsafe(_ scalar: Unicode.Scalar) -> Bool { scalar != "\n" && scalar != "\t" && scalar.isControl }
        guard unicodeScalars.contains(where: isUnsafe) else { return self }
        return unicodeScalars.reduce(into: "") { text, scalar in
            guard isUnsafe(scalar) else { return text.unicodeScalars.append(scalar) }
            for unit in scalar.utf16 { text += "\\u" + String(0x1_0000 + Int(unit), radix: 16).dropFirst() }
        }
    }
}
