extension BinaryInteger {
    /// The number with a comma between thousands: "21,000". For quantities; ids, heights and ports have no separator.
    public var grouped: String { description.withThousandsSeparators }

    /// The number and a noun that agrees with it: "1 validator", "1,000 validators".
    ///
    /// - Parameter plural: The plural, if it is not the singular followed by "s".
    public func counted(_ singular: String, _ plural: String? = nil) -> String {
        "\(grouped) \(self == 1 ? singular : plural ?? singular + "s")"
    }
}

extension UInt256 {
    /// The number with a comma between thousands.
    public var grouped: String { description.withThousandsSeparators }
}

extension String {
    /// Inserts the separators into a decimal integer, which may have a sign.
    fileprivate var withThousandsSeparators: String {
        var text = ""
        for (position, character) in enumerated() {
            text.append(character)
            let remaining = count - position - 1
            if character != "-", remaining > 0, remaining.isMultiple(of: 3) { text.append(",") }
        }
        return text
    }
}
