import Primitives

/// An amount in whole tokens as a user types it: "250", "0.5", "1,000.25".
struct TokenAmount: Sendable, CustomStringConvertible {
    let description: String
    private let whole: String
    /// The digits after the point, without trailing zeros.
    private let fraction: String

    /// Nil unless `text` is a positive decimal number. A comma must separate thousands, so that a decimal comma is refused
    /// rather than misread.
    init?(_ text: String) {
        let parts = text.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        let digits = parts[0].filter { $0 != "," }
        var fraction = parts.count == 2 ? parts[1] : "0"
        guard !digits.isEmpty, !fraction.isEmpty, (digits + fraction).allSatisfy({ $0.isASCII && $0.isNumber }),
            (digits + fraction).contains(where: { $0 != "0" }),
            digits == parts[0] || (try? UInt256(decimal: String(digits)))?.grouped == String(parts[0])
        else { return nil }
        while fraction.last == "0" { fraction.removeLast() }
        (description, whole, self.fraction) = (text, String(digits), String(fraction))
    }

    /// How many decimals a token needs to represent the amount.
    var decimals: Int { fraction.count }

    /// In a token's smallest unit. Nil if the token has too few decimals, or the result exceeds 256 bits.
    func baseUnits(decimals: Int) -> UInt256? {
        guard decimals >= fraction.count else { return nil }
        let digits = whole + fraction + String(repeating: "0", count: decimals - fraction.count)
        return try? UInt256(decimal: String(digits.drop { $0 == "0" }))
    }
}
