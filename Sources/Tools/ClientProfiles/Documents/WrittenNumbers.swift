import JSON
import Primitives

/// Hex as people write it: with 0x, with 0X, or without.
enum HexText {
    static func isPrefixed(_ text: String) -> Bool { text.hasPrefix("0x") || text.hasPrefix("0X") }
    static func prefixed(_ text: String) -> String { isPrefixed(text) ? text : "0x" + text }

    /// A word of up to 64 digits; none are zero.
    static func word(_ text: String) -> UInt256? {
        let text = prefixed(text)
        return text.utf8.count == 2 ? 0 : try? UInt256(hex: text)
    }
}

extension UInt256 {
    /// Reads a whole number as JSON may write it: JavaScript and Python turn large amounts into `1e+21`.
    ///
    /// - Returns: nil for a fraction, a negative number, or one that does not fit.
    init?(wholeNumber text: String) {
        let parts = text.lowercased().split(separator: "e", maxSplits: 1, omittingEmptySubsequences: false)
        let mantissa = parts[0].split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        let fraction = mantissa.count == 2 ? mantissa[1] : ""
        // 2^256 has 78 digits.
        guard let exponent = parts.count == 2 ? Int(parts[1]) : 0, (-78...78).contains(exponent) else { return nil }
        var digits = String(mantissa[0] + fraction)
        let zeros = exponent - fraction.utf8.count
        if zeros < 0 {
            guard digits.utf8.count > -zeros, digits.suffix(-zeros).allSatisfy({ $0 == "0" }) else { return nil }
            digits.removeLast(-zeros)
        } else {
            digits += String(repeating: "0", count: zeros)
        }
        guard let word = try? UInt256(decimal: digits) else { return nil }
        self = word
    }
}

extension JSONValue {
    /// The value as a whole number: a JSON number, or a string in hex or decimal.
    var word: UInt256? {
        switch self {
        case .number(let digits): UInt256(wholeNumber: digits)
        case .string(let text):
            HexText.isPrefixed(text) || text.isEmpty ? HexText.word(text) : UInt256(wholeNumber: text)
        default: nil
        }
    }
}

extension JSONFormat<UInt256> {
    static let uint256: JSONFormat<UInt256> = .scalar(
        "a whole number below 2^256", schema: [:], parse: { $0.word }, write: { .string($0.quantity) })
}

extension JSONFormat<UInt64> {
    static let uint64: JSONFormat<UInt64> = .scalar(
        "a whole number below 2^64", schema: [:], parse: { $0.word?.asUInt64 }, write: { .quantity($0) })
}

extension JSONFormat<Bytes> {
    static let hexData: JSONFormat<Bytes> = .text(
        Bytes.form, parse: { Bytes(hexText: HexText.prefixed($0)) }, write: { $0.hex })
}

extension JSONFormat<Address> {
    static let hexAddress: JSONFormat<Address> = .text(
        Address.form, parse: { Address(hexText: HexText.prefixed($0)) }, write: { $0.hex })
}

extension JSONFormat<Hash32> {
    static let hexHash: JSONFormat<Hash32> = .text(
        Hash32.form, parse: { Hash32(hexText: HexText.prefixed($0)) }, write: { $0.hex })
}
