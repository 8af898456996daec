package import Primitives

/// A point of BLS12-381's first group, for other modules, which cannot specialize the generic arithmetic.
package struct BLSPoint: Equatable, Sendable {
    fileprivate let point: AffinePoint<G1<BLS12>>

    private init(_ point: AffinePoint<G1<BLS12>>) { self.point = point }

    package static var generator: BLSPoint { BLSPoint(BLS12.generator) }

    /// - Parameter isTrusted: Skips the subgroup check, which is most of the work. Only for constants.
    package init(compressed bytes: Bytes, isTrusted: Bool = false) throws(CurveError) {
        let size: Int = AffinePoint<G1<BLS12>>.compressedBytes
        guard bytes.count == size else { throw .wrongByteCount(expected: size, found: bytes.count) }
        point = try AffinePoint(compressed: bytes[...], at: 0, isTrusted: isTrusted)
    }

    package var compressed: Bytes { point.compressed }

    /// The sum of the points, each times its factor.
    package static func sum(of points: [BLSPoint], times factors: [BLSScalar]) -> BLSPoint {
        precondition(points.count == factors.count, "each point needs one factor")
        let terms: [ScaledPoint<G1<BLS12>>] = zip(points, factors).flatMap { $0.point.scaled(by: $1.number) }
        return BLSPoint(JacobianPoint.sum(of: terms).affine)
    }
}

/// A secret number s, known only as the point s·G2 of the second group, and prepared for pairings.
package struct HiddenScalar: Sendable {
    private let lines: PreparedLines<BLS12>

    private init(lines: PreparedLines<BLS12>) { self.lines = lines }

    /// The secret of Ethereum's trusted setup.
    package static var tau: HiddenScalar { HiddenScalar(lines: KZGSetup.tau) }

    /// Reads s·G2 in the encoding of EIP-2537.
    package init(point bytes: Bytes) throws(CurveError) {
        let size: Int = 256
        guard bytes.count == size else { throw .wrongByteCount(expected: size, found: bytes.count) }
        lines = PreparedLines(try AffinePoint<G2<BLS12>>(memberOf: bytes[...], at: 0))
    }

    /// Whether `product` is s times `point`.
    package func multiplies(_ point: BLSPoint, into product: BLSPoint) -> Bool {
        multiplies(point.point, into: product.point)
    }

    /// Checks e(product, -G2)·e(point, s·G2) = 1.
    func multiplies(_ point: AffinePoint<G1<BLS12>>, into product: AffinePoint<G1<BLS12>>) -> Bool {
        var terms: [(point: AffinePoint<G1<BLS12>>, lines: PreparedLines<BLS12>)] = []
        if !product.isInfinity { terms.append((product, KZGSetup.negatedGenerator)) }
        if !point.isInfinity { terms.append((point, lines)) }
        return terms.isEmpty || BLS12.finalExponentiation(BLS12.millerLoop(&terms)) == .one
    }
}
