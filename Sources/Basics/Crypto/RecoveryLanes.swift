import Accelerated
import AcceleratedWide
import CurveLanes
public import Primitives

/// A signature with the digest that it signs.
public struct SignedDigest: Sendable {
    public let signature: AccountSignature
    public let digest: Hash32

    public init(_ signature: AccountSignature, digest: Hash32) {
        self.signature = signature
        self.digest = digest
    }
}

/// Recovers the signers of several signatures at once, one in each vector lane. libsecp256k1 stays the authority: the
/// lanes never call a signature invalid, and nobody may be refused or accused on their result alone.
public enum RecoveryLanes: Sendable, CaseIterable {
    case avx2
    case ifma
    /// The formulas of `ifma` without its instructions, for tests.
    case portableIFMA

    /// Nil on a processor where the library is faster.
    public static let fastest: RecoveryLanes? = [.ifma, .avx2].first(where: \.isAvailable)

    /// The library is faster for fewer signatures.
    public static let batchMin: Int = 3

    public var isAvailable: Bool {
        switch self {
        case .avx2: InstructionSet.hasAVX2
        case .ifma: InstructionSet.hasIFMA
        case .portableIFMA: true
        }
    }

    /// The signers, or nil for each signature that is left to the library.
    public func addresses(of batch: [SignedDigest]) -> [Address?] {
        keys(of: batch).map { key in key.map { Address(lastBytesOf: keccak256($0.x.hash, $0.y.hash)) } }
    }

    /// Q = (sR − zG) / r (SEC 1, section 4.1.6).
    private func keys(of batch: [SignedDigest]) -> [Secp256k1Point?] {
        precondition(isAvailable, "the processor has these lanes")
        let order = CurveOrder.value
        let places = batch.indices.filter {
            let signature = batch[$0].signature
            return !signature.r.isZero && signature.r < order && !signature.s.isZero && signature.s < order
        }
        var recoveries = zip(places, CurveOrder.inverses(of: places.map { batch[$0].signature.r })).map {
            let signature = batch[$0].signature
            return KeyRecovery(
                nonceX: signature.r, isNonceYOdd: signature.yParity,
                generatorFactor: SplitScalar(CurveOrder.product(UInt256(batch[$0].digest), order &- $1)),
                nonceFactor: SplitScalar(CurveOrder.product(signature.s, $1)))
        }
        run(&recoveries)
        var keys = [Secp256k1Point?](repeating: nil, count: batch.count)
        for (index, inverse) in CurvePrime.inverses(of: recoveries.map(\.z)).enumerated() where !inverse.isZero {
            let square = CurvePrime.product(inverse, inverse)
            let x = CurvePrime.product(recoveries[index].x, square)
            let y = CurvePrime.product(recoveries[index].y, CurvePrime.product(square, inverse))
            // A wrong carry leaves the curve. So a signature that is crafted to cause one gets the library's answer.
            let cube = CurvePrime.product(x, CurvePrime.product(x, x))
            guard CurvePrime.product(y, y) == cube.addmod(7, CurvePrime.value) else { continue }
            keys[places[index]] = Secp256k1Point(x: x, y: y)
        }
        return keys
    }

    private func run(_ recoveries: inout [KeyRecovery]) {
        let width = self == .avx2 ? Field29.laneCount : Field52<IFMA>.laneCount
        unsafe recoveries.withUnsafeMutableBufferPointer { all in
            unsafe Self.generators.withUnsafeBufferPointer { generators in
                for start in stride(from: 0, to: all.count, by: width) {
                    let group = unsafe UnsafeMutableBufferPointer(rebasing: all[start..<min(start + width, all.count)])
                    switch self {
                    case .avx2: unsafe KeyRecovery.runAccelerated(group, generators: generators)
                    case .ifma: unsafe KeyRecovery.runAcceleratedWide(group, generators: generators)
                    case .portableIFMA: unsafe KeyLanes<Field52<PortableIFMA>>.run(group, generators: generators)
                    }
                }
            }
        }
    }

    /// G, 3G, 5G and so on.
    private static let generators: [Secp256k1Point] = stride(from: 1, to: 1 << KeyRecovery.generatorDigitBits, by: 2)
        .map {
            guard let point = Secp256k1.publicKey(of: UInt256(UInt64($0)).bigEndianBytes).map(Secp256k1.serialize)
            else {
                preconditionFailure("a small number is a private key")
            }
            return Secp256k1Point(x: UInt256(bigEndian: point[..<32]), y: UInt256(bigEndian: point[32...]))
        }
}
