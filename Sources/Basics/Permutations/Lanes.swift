public import CMachine

/// What Keccak computes on: a word of one state, or the same word of several states.
public protocol KeccakLane: BitwiseCopyable, Sendable {
    init(repeating word: UInt64)
    static func ^ (left: Self, right: Self) -> Self
    /// The bits that `other` does not have.
    func without(_ other: Self) -> Self
    /// - Precondition: `offset` is in 1...63.
    func rotatedLeft(by offset: UInt64) -> Self
}

extension UInt64: KeccakLane {
    @inlinable @inline(__always)
    public init(repeating word: UInt64) { self = word }

    @inlinable @inline(__always)
    public func without(_ other: UInt64) -> UInt64 { ~other & self }

    @inlinable @inline(__always)
    public func rotatedLeft(by offset: UInt64) -> UInt64 { self &<< offset | self &>> (64 &- offset) }
}

/// Four words that one instruction works on, where the processor has such.
public struct FourWords: KeccakLane {
    public let words: SIMD4<UInt64>

    @inlinable @inline(__always)
    public init(_ words: SIMD4<UInt64>) { self.words = words }

    @inlinable @inline(__always)
    public init(_ first: UInt64, _ second: UInt64, _ third: UInt64, _ fourth: UInt64) {
        words = SIMD4(first, second, third, fourth)
    }

    @inlinable @inline(__always)
    public init(repeating word: UInt64) { self.init(word, word, word, word) }

    @inlinable @inline(__always)
    public static func ^ (left: FourWords, right: FourWords) -> FourWords {
        FourWords(firetower_xor(left.words, right.words))
    }

    @inlinable @inline(__always)
    public static func &+ (left: FourWords, right: FourWords) -> FourWords { FourWords(left.words &+ right.words) }

    @inlinable @inline(__always)
    public func without(_ other: FourWords) -> FourWords { FourWords(firetower_and_not(words, other.words)) }

    @inlinable @inline(__always)
    public func rotatedLeft(by offset: UInt64) -> FourWords { FourWords(firetower_rotate(words, offset)) }

    /// The same words, beginning with that at `first` (0...3).
    @inlinable @inline(__always)
    func turned(to first: Int) -> FourWords {
        FourWords(words[first], words[(first + 1) % 4], words[(first + 2) % 4], words[(first + 3) % 4])
    }
}
