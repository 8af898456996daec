public import CMachine

/// One row of the Keccak state: the five lanes that share a y coordinate (FIPS 202 §3.1).
public struct KeccakPlane<Lane: KeccakLane>: BitwiseCopyable, Sendable {
    public var x0, x1, x2, x3, x4: Lane

    @inlinable @inline(__always)
    public init(
        x0: Lane = Lane(repeating: 0), x1: Lane = Lane(repeating: 0), x2: Lane = Lane(repeating: 0),
        x3: Lane = Lane(repeating: 0), x4: Lane = Lane(repeating: 0)
    ) {
        (self.x0, self.x1, self.x2, self.x3, self.x4) = (x0, x1, x2, x3, x4)
    }

    /// χ (FIPS 202 §3.2.4): each lane is mixed with its two right neighbours.
    @inlinable @inline(__always)
    var chi: KeccakPlane {
        KeccakPlane(
            x0: x0 ^ x2.without(x1), x1: x1 ^ x3.without(x2), x2: x2 ^ x4.without(x3), x3: x3 ^ x0.without(x4),
            x4: x4 ^ x1.without(x0))
    }
}

/// The 1600 bits of Keccak: 25 lanes in memory order, so that a sponge can treat it as an array.
public struct KeccakState<Lane: KeccakLane>: BitwiseCopyable, Sendable {
    public var y0, y1, y2, y3, y4: KeccakPlane<Lane>

    /// All zeros.
    @inlinable @inline(__always)
    public init() {
        (y0, y1, y2, y3, y4) = (KeccakPlane(), KeccakPlane(), KeccakPlane(), KeccakPlane(), KeccakPlane())
    }

    /// Keccak-f[1600] (FIPS 202 §3.3): 24 rounds.
    ///
    /// Two rounds a loop, there and back: the body still fits the micro-operation cache. Fully unrolled it is slower.
    @inlinable @inline(__always)
    public mutating func runRounds() {
        var (one, other) = (self, KeccakState())
        for pair in 0..<12 {
            let constants = KeccakConstants.rounds[pair]
            one.round(constants.even, into: &other)
            other.round(constants.odd, into: &one)
        }
        self = one
    }

    /// One round: θ, then ρ and π in one move, then χ and ι.
    @inlinable @inline(__always)
    mutating func round(_ constant: UInt64, into next: inout KeccakState) {
        keepInMemory()
        let c0 = y0.x0 ^ y1.x0 ^ y2.x0 ^ y3.x0 ^ y4.x0
        let c1 = y0.x1 ^ y1.x1 ^ y2.x1 ^ y3.x1 ^ y4.x1
        let c2 = y0.x2 ^ y1.x2 ^ y2.x2 ^ y3.x2 ^ y4.x2
        let c3 = y0.x3 ^ y1.x3 ^ y2.x3 ^ y3.x3 ^ y4.x3
        let c4 = y0.x4 ^ y1.x4 ^ y2.x4 ^ y3.x4 ^ y4.x4
        let d0 = c4 ^ rotate(c1, 1)
        let d1 = c0 ^ rotate(c2, 1)
        let d2 = c1 ^ rotate(c3, 1)
        let d3 = c2 ^ rotate(c4, 1)
        let d4 = c3 ^ rotate(c0, 1)
        keepInMemory()
        // Lane (x, y) moves to (y, 2x + 3y) and turns by its offset (FIPS 202 §3.2.2, table 2).
        next.y0 =
            KeccakPlane(
                x0: y0.x0 ^ d0, x1: rotate(y1.x1 ^ d1, 44), x2: rotate(y2.x2 ^ d2, 43),
                x3: rotate(y3.x3 ^ d3, 21), x4: rotate(y4.x4 ^ d4, 14)
            ).chi
        next.y0.x0 = next.y0.x0 ^ Lane(repeating: constant)
        next.y1 =
            KeccakPlane(
                x0: rotate(y0.x3 ^ d3, 28), x1: rotate(y1.x4 ^ d4, 20), x2: rotate(y2.x0 ^ d0, 3),
                x3: rotate(y3.x1 ^ d1, 45), x4: rotate(y4.x2 ^ d2, 61)
            ).chi
        next.y2 =
            KeccakPlane(
                x0: rotate(y0.x1 ^ d1, 1), x1: rotate(y1.x2 ^ d2, 6), x2: rotate(y2.x3 ^ d3, 25),
                x3: rotate(y3.x4 ^ d4, 8), x4: rotate(y4.x0 ^ d0, 18)
            ).chi
        next.y3 =
            KeccakPlane(
                x0: rotate(y0.x4 ^ d4, 27), x1: rotate(y1.x0 ^ d0, 36), x2: rotate(y2.x1 ^ d1, 10),
                x3: rotate(y3.x2 ^ d2, 15), x4: rotate(y4.x3 ^ d3, 56)
            ).chi
        next.y4 =
            KeccakPlane(
                x0: rotate(y0.x2 ^ d2, 62), x1: rotate(y1.x3 ^ d3, 55), x2: rotate(y2.x4 ^ d4, 39),
                x3: rotate(y3.x0 ^ d0, 41), x4: rotate(y4.x1 ^ d1, 2)
            ).chi
    }

    /// Has the compiler read lanes again where it needs them: there are more than registers, and keeping some there costs a
    /// fifth more instructions.
    @inlinable @inline(__always)
    mutating func keepInMemory() { unsafe firetower_forget(&self) }
}

@usableFromInline
enum KeccakConstants {
    /// The constants of ι (FIPS 202 §3.2.5), one pair a loop.
    @usableFromInline static let rounds: [12 of (even: UInt64, odd: UInt64)] = [
        (0x0000_0000_0000_0001, 0x0000_0000_0000_8082), (0x8000_0000_0000_808A, 0x8000_0000_8000_8000),
        (0x0000_0000_0000_808B, 0x0000_0000_8000_0001), (0x8000_0000_8000_8081, 0x8000_0000_0000_8009),
        (0x0000_0000_0000_008A, 0x0000_0000_0000_0088), (0x0000_0000_8000_8009, 0x0000_0000_8000_000A),
        (0x0000_0000_8000_808B, 0x8000_0000_0000_008B), (0x8000_0000_0000_8089, 0x8000_0000_0000_8003),
        (0x8000_0000_0000_8002, 0x8000_0000_0000_0080), (0x0000_0000_0000_800A, 0x8000_0000_8000_000A),
        (0x8000_0000_8000_8081, 0x8000_0000_0000_8080), (0x0000_0000_8000_0001, 0x8000_0000_8000_8008),
    ]
}

@inlinable @inline(__always)
func rotate<Lane: KeccakLane>(_ lane: Lane, _ offset: UInt64) -> Lane { lane.rotatedLeft(by: offset) }
