public import Primitives

/// An account's key as it stands in the storage of `SystemAddress.accountKeys` (architecture.md D18): two bytes of length,
/// then its encoding, in the slots from 256 × address on. A legacy key takes none.
public struct StoredKey: Hashable, Sendable {
    private var words: [UInt256]

    public static let legacy = StoredKey(.legacy)

    private static let lengthBytes = 2

    /// - Precondition: The key has passed `check`.
    public init(_ key: KlaytnKey) {
        let encoding: Bytes = key == .legacy ? [] : key.encoding
        let bytes = [UInt8(encoding.count >> 8), UInt8(encoding.count & 0xff)] + encoding + Hash32.zero.bytes
        words = (0..<Self.wordCount(encoding.count)).map { UInt256(bigEndian: bytes[32 * $0..<32 * $0 + 32]) }
    }

    /// Reads the key of `account`, and no more slots than it takes.
    public init<Failure: Error>(
        of account: Address, reading word: (_ slot: UInt256) throws(Failure) -> UInt256
    ) throws(Failure) {
        let first = try word(Self.slot(of: account))
        words = first.isZero ? [] : [first]
        while !first.isZero, words.count < Self.wordCount(Self.length(in: first)) {
            words.append(try word(Self.slot(of: account, words.count)))
        }
    }

    /// The first of an account's slots is zero exactly where its key is the legacy one.
    public static func slot(of account: Address, _ index: Int = 0) -> UInt256 {
        UInt256(account) << 8 | UInt256(UInt64(index))
    }

    /// Whose key a slot belongs to; nil where nobody's.
    public static func owner(of slot: UInt256) -> Address? {
        (slot >> 168).isZero ? Address(lastBytesOf: (slot >> 8).hash) : nil
    }

    public var isLegacy: Bool { self[0].isZero }

    /// Words that are no key, as a genesis or an order to a chain for development can write them, let nobody sign.
    public var key: KlaytnKey {
        guard !isLegacy else { return .legacy }
        let length = Self.length(in: self[0])
        let bytes = (0..<Self.wordCount(length)).flatMap { self[$0].bigEndianBytes }
        return (try? KlaytnKey(encoding: Bytes(bytes.dropFirst(Self.lengthBytes).prefix(length)))) ?? .fail
    }

    /// What is to be written so that `account` has this key in the place of `old`, of which nothing stays.
    public func writes(for account: Address, replacing old: StoredKey) -> [(slot: UInt256, word: UInt256)] {
        (0..<max(words.count, old.words.count)).map { (Self.slot(of: account, $0), self[$0]) }
    }

    /// Takes over what was written into one of its account's slots.
    public mutating func note(_ word: UInt256, in slot: UInt256) {
        let index = Int(slot.hash[31])
        while words.count <= index { words.append(0) }
        words[index] = word
    }

    /// The word in the slot with this index.
    public subscript(index: Int) -> UInt256 { index < words.count ? words[index] : 0 }

    private static func length(in first: UInt256) -> Int {
        min(Int(first.hash[0]) << 8 | Int(first.hash[1]), KlaytnKey.encodedBytesMax)
    }

    private static func wordCount(_ length: Int) -> Int { length == 0 ? 0 : (lengthBytes + length + 31) / 32 }
}
