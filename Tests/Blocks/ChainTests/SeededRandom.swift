import Primitives

/// The same numbers for the same seed, everywhere.
struct SeededRandom: RandomNumberGenerator {
    private var generator: SeededGenerator

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
    }

    mutating func next() -> UInt64 { generator.next() }

    mutating func bytes(_ count: Int) -> Bytes {
        (0..<count).map { _ in UInt8(truncatingIfNeeded: next()) }
    }

    mutating func hash() -> Hash32 { Hash32(next(), next(), next(), next()) }

    /// Zero now and then, for zeros have encodings of their own.
    mutating func word() -> UInt256 {
        switch next() % 4 {
        case 0: 0
        case 1: UInt256(next() % 300)
        case 2: UInt256(next())
        default: UInt256(hash())
        }
    }

    mutating func address() -> Address { Address(bytes(20)) }

    mutating func count(upTo max: Int) -> Int { Int(next() % UInt64(max + 1)) }

    mutating func flag() -> Bool { next() & 1 == 0 }
}
