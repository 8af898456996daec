internal import Crypto
internal import Primitives

/// Words from which wallets derive accounts (BIP-39), checked: one wrong word would silently give other accounts.
public struct Mnemonic: Hashable, Sendable {
    /// In lower case, with one space between two words: the text that wallets derive from. A derivation path follows
    /// them unless it is the default.
    public let text: String

    /// How many words there may be.
    public static let lengths = [12, 15, 18, 21, 24]

    /// Reads the words of the English list, whatever white space and letter case they were written with.
    public init(_ text: String) throws(MnemonicError) {
        let (phrase, path): (String, DerivationPath) = DerivationPath.split(
            text.lowercased().split(whereSeparator: \.isWhitespace).joined(separator: " "))
        let words = phrase.split(separator: " ")
        var numbers: [Int] = []
        for (position, word) in words.enumerated() {
            guard let number = MnemonicWords.numbers[word] else {
                throw .unknownWord(String(word), position: position + 1)
            }
            numbers.append(number)
        }
        guard Self.lengths.contains(words.count) else { throw .length(words.count) }
        guard Self.isWhole(numbers) else { throw .checksum }
        self.text = path.wallet(of: phrase)
    }

    /// New random words.
    ///
    /// - Precondition: `lengths` has `count`.
    public init(randomWords count: Int) {
        precondition(Self.lengths.contains(count), "BIP-39 has no mnemonic of this length")
        self.init(entropy: (0..<count / 3 * 4).map { _ in UInt8.random(in: .min ... .max) })
    }

    /// - Parameter entropy: Four bytes for every three words.
    init(entropy: Bytes) {
        let bits: [Int] = (entropy + [sha256(entropy).bytes[0]]).flatMap { byte in
            (0..<8).map { Int(byte >> (7 - $0) & 1) }
        }
        let numbers: [Int] = (0..<entropy.count / 4 * 3).map {
            bits[(11 * $0)...].prefix(11).reduce(0) { $0 << 1 | $1 }
        }
        text = numbers.map { MnemonicWords.all[$0] }.joined(separator: " ")
    }

    /// Whether the last bits, one for every three words, are the first ones of the hash of all others.
    private static func isWhole(_ numbers: [Int]) -> Bool {
        let bits = numbers.flatMap { number in (0..<11).map { UInt8(number >> (10 - $0) & 1) } }
        let checksumBits = numbers.count / 3
        let entropy = stride(from: 0, to: bits.count - checksumBits, by: 8).map { start in
            bits[start..<start + 8].reduce(0) { $0 << 1 | $1 }
        }
        let checksum = bits.suffix(checksumBits).reduce(0) { $0 << 1 | $1 }
        return sha256(entropy).bytes[0] >> (8 - checksumBits) == checksum
    }
}

/// Why a text is no mnemonic. Of the words only an unknown one is repeated: the others may be a secret.
public enum MnemonicError: Error, Equatable, Sendable, CustomStringConvertible {
    case length(Int)
    /// `position` counts from 1.
    case unknownWord(String, position: Int)
    case checksum

    public var description: String {
        switch self {
        case .length(let found): "expected 12, 15, 18, 21 or 24 words, found \(found)"
        case .unknownWord(let word, let position):
            "word \(position), \"\(word.prefix(40))\", is not in the BIP-39 English word list"
        case .checksum:
            "invalid checksum: a word is wrong or out of order. Copy the mnemonic again from its source, "
                + "or omit the setting to use the default \"test … junk\""
        }
    }
}
