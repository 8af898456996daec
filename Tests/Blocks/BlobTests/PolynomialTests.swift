import Curves
import Fixtures
import Primitives
import Testing

@testable import KZG

@Suite struct PolynomialTests {
    private func numbers(_ count: Int) -> [UInt256] {
        var source = SeededNumbers(seed: 81)
        return (0..<count).map { _ in UInt256(limbs: source.next(), source.next(), source.next(), source.next()) }
    }

    @Test func `scalars compute like integers modulo the order`() {
        let order = UInt256(bigEndian: KZGPrecompile.output.suffix(32))
        // Scalars are stored times 2^256, so the second list has the extreme limbs.
        let edges: [BLSScalar] = [0, 1, 2, order - 1, order - 2, .max].map(BLSScalar.init(reducing:))
        let stored: [BLSScalar] = edges.map { $0 * (BLSScalar(reducing: .max) + .one).inverse }
        let samples: [BLSScalar] = edges + stored + numbers(20).map(BLSScalar.init(reducing:))
        for left in samples {
            #expect(left * left.inverse == (left.isZero ? .zero : .one))
            for right in samples {
                #expect((left * right).number == left.number.mulmod(right.number, order))
                #expect((left + right).number == (left.number + right.number) % order)
                #expect(left - right + right == left)
            }
        }
    }

    @Test(arguments: [0, 1, 127])
    func `the transforms agree with direct evaluation`(coset: Int) {
        let values: [BLSScalar] = numbers(64).map(BLSScalar.init(reducing:))
        let polynomial = Polynomial(values: values, coset: coset)
        let points: ArraySlice<BLSScalar> = Polynomial.roots[(64 * coset)...].prefix(64)
        let direct: [BLSScalar] = points.map { x in polynomial.coefficients.reversed().reduce(.zero) { $0 * x + $1 } }
        #expect(direct == values)
        #expect(polynomial.values(coset: coset) == values)
        #expect(points.map { Polynomial.evaluate(polynomial.values(coset: 0), at: $0) } == values)
    }
}
