public import Primitives

/// What JSON-RPC writes as one string of hex, read in place: a block has thousands of digits.
public protocol HexReadable {
    /// What is expected, in words.
    static var form: String { get }

    /// - Parameter digits: What stands behind 0x, in ASCII.
    /// - Returns: Nil where that is no value of this form.
    @unsafe init?(digits: UnsafeBufferPointer<UInt8>)
}

extension HexReadable {
    /// The value in `text`, which begins with 0x; nil where it has another form.
    @inlinable public init?(hexText text: String) {
        let read = unsafe text.utf8.withContiguousStorageIfAvailable { unsafe Self(prefixed: $0) }
        // Only strings that other runtimes have made are not in one piece.
        guard let value = unsafe read ?? Bytes(text.utf8).withUnsafeBufferPointer({ unsafe Self(prefixed: $0) }) else {
            return nil
        }
        self = value
    }

    @inlinable @unsafe init?(prefixed text: UnsafeBufferPointer<UInt8>) {
        guard text.count >= 2, unsafe text[0] == UInt8(ascii: "0"), unsafe text[1] | 0x20 == UInt8(ascii: "x") else {
            return nil
        }
        unsafe self.init(digits: UnsafeBufferPointer(rebasing: text[2...]))
    }
}

extension Hash32: HexReadable {
    public static var form: String { "32 bytes in hex" }

    @unsafe public init?(digits: UnsafeBufferPointer<UInt8>) {
        guard digits.count == 64, let word0 = unsafe sixteenDigits(digits, at: 0),
            let word1 = unsafe sixteenDigits(digits, at: 16), let word2 = unsafe sixteenDigits(digits, at: 32),
            let word3 = unsafe sixteenDigits(digits, at: 48)
        else { return nil }
        self.init(word0, word1, word2, word3)
    }
}

extension Address: HexReadable {
    public static var form: String { "20 bytes in hex" }

    @unsafe public init?(digits: UnsafeBufferPointer<UInt8>) {
        guard digits.count == 40, let word0 = unsafe sixteenDigits(digits, at: 0),
            let word1 = unsafe sixteenDigits(digits, at: 16), let word2 = unsafe eightDigits(digits, at: 32)
        else { return nil }
        self.init(word0: word0, word1: word1, word2: word2)
    }
}

extension Array: HexReadable where Element == UInt8 {
    public static var form: String { "bytes in hex" }

    @unsafe public init?(digits: UnsafeBufferPointer<UInt8>) {
        guard digits.count.isMultiple(of: 2) else { return nil }
        let count = digits.count / 2
        var isHex = true
        unsafe self.init(unsafeUninitializedCapacity: count) { bytes, filled in
            var index = 0
            while index + 4 <= count, let word = unsafe eightDigits(digits, at: 2 * index) {
                unsafe UnsafeMutableRawBufferPointer(bytes)
                    .storeBytes(of: word.bigEndian, toByteOffset: index, as: UInt32.self)
                index += 4
            }
            while index < count, let high = unsafe hexValue(digits[2 * index]),
                let low = unsafe hexValue(digits[2 * index + 1])
            {
                unsafe bytes.initializeElement(at: index, to: high << 4 | low)
                index += 1
            }
            (filled, isHex) = (index, index == count)
        }
        guard isHex else { return nil }
    }
}

/// A quantity. Some nodes write it with leading zeros, or zero as "0x".
extension UInt64: HexReadable {
    public static var form: String { "a 64-bit hex number" }

    @unsafe public init?(digits: UnsafeBufferPointer<UInt8>) {
        self = 0
        for index in digits.indices {
            guard self >> 60 == 0, let nibble = unsafe hexValue(digits[index]) else { return nil }
            self = self << 4 | UInt64(nibble)
        }
    }
}

extension UInt256: HexReadable {
    public static var form: String { "a 256-bit hex number" }

    @unsafe public init?(digits: UnsafeBufferPointer<UInt8>) {
        if digits.count == 64 {
            guard let word = unsafe Hash32(digits: digits) else { return nil }
            self.init(word)
            return
        }
        self.init(0)
        for index in digits.indices {
            guard limb3 >> 60 == 0, let nibble = unsafe hexValue(digits[index]) else { return nil }
            limb3 = limb3 << 4 | limb2 >> 60
            limb2 = limb2 << 4 | limb1 >> 60
            limb1 = limb1 << 4 | limb0 >> 60
            limb0 = limb0 << 4 | UInt64(nibble)
        }
    }
}

@unsafe private func sixteenDigits(_ digits: UnsafeBufferPointer<UInt8>, at index: Int) -> UInt64? {
    guard let high = unsafe eightDigits(digits, at: index), let low = unsafe eightDigits(digits, at: index + 8) else {
        return nil
    }
    return UInt64(high) << 32 | UInt64(low)
}

/// The number that the eight digits from `index` on are, or nil if one of them is none.
///
/// All eight are looked at together, a byte each. A sum carries into a byte's highest bit where the byte is at least
/// so much; letters are worth nine more than their lowest four bits.
@unsafe private func eightDigits(_ digits: UnsafeBufferPointer<UInt8>, at index: Int) -> UInt32? {
    let text = unsafe UInt64(
        bigEndian: UnsafeRawBufferPointer(digits).loadUnaligned(fromByteOffset: index, as: UInt64.self))
    let each: UInt64 = 0x0101_0101_0101_0101
    let ascii = text & (0x7f * each)
    let lower = ascii | 0x20 * each
    let isNumber = (ascii + 0x50 * each) & ~(ascii + 0x46 * each)
    let isLetter = (lower + 0x1f * each) & ~(lower + 0x19 * each)
    guard (isNumber | isLetter) & ~text & (0x80 * each) == 0x80 * each else { return nil }
    var value = ascii & (0x0f * each) + (isLetter >> 7 & each) * 9
    value = (value | value >> 4) & 0x00ff_00ff_00ff_00ff
    value = (value | value >> 8) & 0x0000_ffff_0000_ffff
    return UInt32(truncatingIfNeeded: value | value >> 16)
}
