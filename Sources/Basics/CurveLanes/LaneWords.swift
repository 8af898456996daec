public import CMachine
public import Permutations

/// One 64-bit word for each lane. All operations work on each lane separately, and wrap.
public protocol LaneWords: BitwiseCopyable, Sendable {
    init(repeating word: UInt64)
    static func &+ (left: Self, right: Self) -> Self
    static func &- (left: Self, right: Self) -> Self
    static func &* (left: Self, right: UInt64) -> Self
    static func ^ (left: Self, right: Self) -> Self
    static func & (left: Self, right: UInt64) -> Self
    static func << (left: Self, bits: Int) -> Self
    static func >> (left: Self, bits: Int) -> Self
}

extension LaneWords {
    /// Sets the word of one lane to all ones, or else to 0.
    @inlinable @inline(always)
    mutating func setAllBits(in lane: Int, if isSet: Bool) {
        unsafe withUnsafeMutableBytes(of: &self) {
            unsafe $0.storeBytes(of: isSet ? .max : 0, toByteOffset: 8 &* lane, as: UInt64.self)
        }
    }
}

extension FourWords: LaneWords {
    @inlinable @inline(always)
    public static func &- (left: Self, right: Self) -> Self { Self(left.words &- right.words) }

    @inlinable @inline(always)
    public static func &* (left: Self, right: UInt64) -> Self { Self(left.words &* Self(repeating: right).words) }

    @inlinable @inline(always)
    public static func & (left: Self, right: UInt64) -> Self {
        Self(firetower_and(left.words, Self(repeating: right).words))
    }

    @inlinable @inline(always)
    public static func << (left: Self, bits: Int) -> Self { Self(firetower_shift_left(left.words, UInt64(bits))) }

    @inlinable @inline(always)
    public static func >> (left: Self, bits: Int) -> Self { Self(firetower_shift_right(left.words, UInt64(bits))) }

    /// The 64-bit product of the low 32 bits of both.
    @inlinable @inline(always)
    func times32(_ other: Self) -> Self { Self(firetower_multiply_32(words, other.words)) }
}

/// The eight lanes of an AVX-512 register.
public struct EightWords: LaneWords {
    public let words: SIMD8<UInt64>

    @inlinable @inline(always)
    public init(_ words: SIMD8<UInt64>) { self.words = words }

    @inlinable @inline(always)
    public init(repeating word: UInt64) { words = SIMD8(word, word, word, word, word, word, word, word) }

    @inlinable @inline(always)
    public static func &+ (left: Self, right: Self) -> Self { Self(left.words &+ right.words) }

    @inlinable @inline(always)
    public static func &- (left: Self, right: Self) -> Self { Self(left.words &- right.words) }

    @inlinable @inline(always)
    public static func &* (left: Self, right: UInt64) -> Self { Self(left.words &* Self(repeating: right).words) }

    @inlinable @inline(always)
    public static func ^ (left: Self, right: Self) -> Self { Self(firetower_wide_xor(left.words, right.words)) }

    @inlinable @inline(always)
    public static func & (left: Self, right: UInt64) -> Self {
        Self(firetower_wide_and(left.words, Self(repeating: right).words))
    }

    @inlinable @inline(always)
    public static func << (left: Self, bits: Int) -> Self {
        Self(firetower_wide_shift_left(left.words, UInt64(bits)))
    }

    @inlinable @inline(always)
    public static func >> (left: Self, bits: Int) -> Self {
        Self(firetower_wide_shift_right(left.words, UInt64(bits)))
    }
}
