/// A run of bytes. Wire formats, keys and values all meet here.
public typealias Bytes = [UInt8]

/// The number of a block; genesis is 0.
public typealias Height = UInt64

/// A unit of execution cost, as Ethereum's yellow paper counts it.
public typealias Gas = UInt64

/// Why a text is not the hexadecimal value that was expected.
public enum HexError: Error, Equatable, Sendable, CustomStringConvertible {
    case missingPrefix(String)
    case oddLength(Int)
    case badDigit(at: Int)
    case wrongByteCount(expected: Int, found: Int)

    public var description: String {
        switch self {
        case .missingPrefix(let text): "hex must start with 0x: \(text.prefix(24))"
        case .oddLength(let digits): "hex must have an even number of digits, found \(digits)"
        case .badDigit(let position): "not a hex digit at position \(position)"
        case .wrongByteCount(let expected, let found): "expected \(expected) bytes, found \(found)"
        }
    }
}

extension Sequence<UInt8> {
    /// Lower-case hex with the prefix 0x, two digits a byte.
    public var hex: String { Bytes(self).hexText }
}

extension Array<UInt8> {
    fileprivate var hexText: String {
        func digit(_ value: UInt8) -> UInt8 { value &+ (value < 10 ? 48 : 87) }
        var text = Bytes(repeating: UInt8(ascii: "0"), count: 2 + 2 * count)
        text[1] = UInt8(ascii: "x")
        for index in indices {
            (text[2 * index + 2], text[2 * index + 3]) = (digit(self[index] >> 4), digit(self[index] & 15))
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// Reads `text` as hex data: prefix 0x, then an even number of digits of either case.
    public init(hex text: String) throws(HexError) {
        let digits = Array(text.utf8)
        guard digits.count >= 2, digits[0] == 48, digits[1] == 120 || digits[1] == 88 else {
            throw .missingPrefix(text)
        }
        guard digits.count.isMultiple(of: 2) else { throw .oddLength(digits.count - 2) }
        self.init()
        reserveCapacity(digits.count / 2 - 1)
        for position in stride(from: 2, to: digits.count, by: 2) {
            guard let high = hexValue(digits[position]) else { throw .badDigit(at: position) }
            guard let low = hexValue(digits[position + 1]) else { throw .badDigit(at: position + 1) }
            append(high << 4 | low)
        }
    }
}

/// The value of one hex digit in ASCII, or nil.
public func hexValue(_ digit: UInt8) -> UInt8? {
    // Without branches: in a hash nobody can foresee whether a figure or a letter comes.
    let (figure, letter) = (digit &- 48, (digit | 32) &- 97)
    return min(figure / 10, letter / 6) == 0 ? (digit & 15) &+ 9 &* (digit >> 6) : nil
}

extension Bytes {
    /// The number of zero bytes. The loop is in this module because the quick build optimizes it.
    public var zeroCount: Int {
        var zeros: Int = 0
        for byte in self where byte == 0 { zeros += 1 }
        return zeros
    }
}
