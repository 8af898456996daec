/// Hashes of keys, mixed with secrets of this process: whoever picks addresses and slots cannot make them collide.
///
/// The secrets are those of the standard library's `Hasher`, by which filling a table takes four times as long. Nothing
/// depends on them but where in a table a key lies, which nobody sees.
public struct KeyHash: Sendable {
    @usableFromInline let secret0, secret1, secret2, secret3: UInt64

    public static let ofThisProcess: KeyHash = KeyHash()

    private init() {
        func secret(_ number: UInt64) -> UInt64 { UInt64(truncatingIfNeeded: number.hashValue) }
        (secret0, secret1, secret2, secret3) = (secret(0), secret(1), secret(2), secret(3))
    }

    /// Its high half is the better one.
    @inlinable @inline(__always)
    public func hash(_ address: Address) -> UInt64 {
        fold(fold(address.word0 ^ secret0, address.word1 ^ secret1) ^ UInt64(address.word2), secret2)
    }

    /// - Parameter owner: Tells equal words apart, such as the slots of two accounts.
    @inlinable @inline(__always)
    public func hash(_ word: UInt256, of owner: UInt64 = 0) -> UInt64 {
        let low = fold(word.limb0 ^ secret0, word.limb1 ^ secret1)
        let high = fold(word.limb2 ^ secret2, word.limb3 ^ secret3)
        return fold(low ^ owner, high ^ secret2)
    }

    /// `hash` for the table that has this seed, good in all its bits.
    @inlinable @inline(__always)
    func spread(_ hash: UInt64, seed: Int) -> Int {
        Int(truncatingIfNeeded: fold(hash ^ UInt64(truncatingIfNeeded: seed), 0x9E37_79B9_7F4A_7C15))
    }

    /// Both halves of the product, one over the other.
    @inlinable @inline(__always)
    func fold(_ left: UInt64, _ right: UInt64) -> UInt64 {
        let (high, low) = left.multipliedFullWidth(by: right)
        return high ^ low
    }
}

/// A key that `Set` and `Dictionary` find by `KeyHash`.
public protocol QuicklyHashed: Hashable {
    func hash(by keys: KeyHash) -> UInt64
}

extension QuicklyHashed {
    @inlinable
    public func hash(into hasher: inout Hasher) { hasher.combine(hash(by: .ofThisProcess)) }

    /// What tables ask. Without it they would ask `hash(into:)`, and be right, but slower.
    @inlinable
    public func _rawHashValue(seed: Int) -> Int {  // swift-format-ignore: NoLeadingUnderscores
        let keys = KeyHash.ofThisProcess
        return keys.spread(hash(by: keys), seed: seed)
    }
}

extension Address: QuicklyHashed {
    @inlinable
    public func hash(by keys: KeyHash) -> UInt64 { keys.hash(self) }
}

extension UInt256: QuicklyHashed {
    @inlinable
    public func hash(by keys: KeyHash) -> UInt64 { keys.hash(self) }
}

extension Hash32: QuicklyHashed {
    @inlinable
    public func hash(by keys: KeyHash) -> UInt64 { keys.hash(UInt256(self)) }
}
