public import Primitives

/// A point of secp256k1 other than infinity.
public struct Secp256k1Point: BitwiseCopyable, Hashable, Sendable {
    public let x: UInt256
    public let y: UInt256

    @inlinable @inline(always)
    public init(x: UInt256, y: UInt256) {
        self.x = x
        self.y = y
    }
}

/// A scalar as k₁ + λk₂, where λ multiplies a point's x by β (the GLV method). Each half is a number e below 2¹³⁰ that
/// stands for 2e − (2¹³⁰ − 1). So each window of w bits is an odd digit between −2ʷ and 2ʷ, and no lane skips an addition.
public struct SplitScalar: BitwiseCopyable, Sendable {
    public let plain: UInt256
    public let timesLambda: UInt256

    @inlinable @inline(always)
    public static var bitCount: Int { 130 }

    public init(plain: UInt256, timesLambda: UInt256) {
        self.plain = plain
        self.timesLambda = timesLambda
    }

    /// - Returns: The digit's place among the odd numbers 1, 3, 5 and so on, and its sign.
    @inlinable @inline(always)
    func digit(at bit: Int, width: Int, isTimesLambda: Bool) -> (index: Int, isNegative: Bool) {
        let half = 1 << (width - 1)
        let window = Int(truncatingIfNeeded: ((isTimesLambda ? timesLambda : plain) >> bit).limb0)
        let isNegative = window & half == 0
        return ((isNegative ? ~window : window) & (half - 1), isNegative)
    }
}

/// The work of one lane: the public key aG + bR, where R is the point of a signature's nonce.
public struct KeyRecovery: BitwiseCopyable, Sendable {
    public let nonceX: UInt256
    public let isNonceYOdd: Bool
    public let generatorFactor: SplitScalar
    public let nonceFactor: SplitScalar
    /// The key in Jacobian coordinates. `z` stays 0 if the curve has no R, or if an addition has met equal or opposite points.
    public var x: UInt256 = 0
    public var y: UInt256 = 0
    public var z: UInt256 = 0

    /// The width of the generator's digits. Its table has the first 2⁹ odd multiples.
    @inlinable @inline(always)
    public static var generatorDigitBits: Int { 10 }

    public init(nonceX: UInt256, isNonceYOdd: Bool, generatorFactor: SplitScalar, nonceFactor: SplitScalar) {
        self.nonceX = nonceX
        self.isNonceYOdd = isNonceYOdd
        self.generatorFactor = generatorFactor
        self.nonceFactor = nonceFactor
    }
}
