import Curves
import Primitives

/// A polynomial over the scalar field, with the fast Fourier transforms between its coefficients and its values.
///
/// Values are taken at `roots`, which are in bit-reversed order. Coset i of size n is `roots[i·n..<(i + 1)·n]`, the
/// solutions of Xⁿ = `roots[i]`, and its halves are the cosets 2i and 2i + 1 of size n/2. A blob is coset 0 of size
/// 4,096, its extension is coset 1, and cell i is coset i of size 64. So no transform has to permute or shift.
struct Polynomial {
    /// The constant term comes first. The count is a power of two.
    private(set) var coefficients: [BLSScalar]

    static let roots: [BLSScalar] = bitReversedPowers(of: .rootOfUnity(order: rootCount))
    private static let inverseRoots: [BLSScalar] = bitReversedPowers(of: .rootOfUnity(order: rootCount).inverse)
    private static let rootCount: Int = 2 * KZGSize.elementsPerBlob
    /// 1, 1/2, 1/4 and so on.
    private static let halves: [BLSScalar] = BLSScalar(reducing: 2).inverse.powers(rootCount.trailingZeroBitCount)

    private static func bitReversedPowers(of root: BLSScalar) -> [BLSScalar] {
        let powers: [BLSScalar] = root.powers(rootCount)
        return bitReversedIndices(rootCount).map { powers[$0] }
    }

    /// The polynomial of the lowest degree that has these values on the coset.
    init(values: [BLSScalar], coset: Int) {
        var terms: [BLSScalar] = values
        let levels: Int = terms.count.trailingZeroBitCount
        for level in 0..<levels {
            let (half, blocks) = (1 << level, terms.count >> (level + 1))
            for block in 0..<blocks {
                let factor: BLSScalar = Self.inverseRoots[2 * (coset * blocks + block)]
                for index in (2 * block * half)..<((2 * block + 1) * half) {
                    let (low, high) = (terms[index], terms[index + half])
                    (terms[index], terms[index + half]) = (low + high, (low - high) * factor)
                }
            }
        }
        let scale: BLSScalar = Self.halves[levels]
        coefficients = terms.map { $0 * scale }
    }

    func values(coset: Int) -> [BLSScalar] {
        var terms: [BLSScalar] = coefficients
        for level in (0..<terms.count.trailingZeroBitCount).reversed() {
            let (half, blocks) = (1 << level, terms.count >> (level + 1))
            for block in 0..<blocks {
                let factor: BLSScalar = Self.roots[2 * (coset * blocks + block)]
                for index in (2 * block * half)..<((2 * block + 1) * half) {
                    let (low, high) = (terms[index], terms[index + half] * factor)
                    (terms[index], terms[index + half]) = (low + high, low - high)
                }
            }
        }
        return terms
    }

    /// Divides by X - `point`, and drops the remainder.
    mutating func divide(byRootAt point: BLSScalar) {
        var carry: BLSScalar = .zero
        for index in coefficients.indices.reversed() {
            (coefficients[index], carry) = (carry, coefficients[index] + carry * point)
        }
    }

    /// Evaluates the polynomial that has `values` on coset 0, in linear time and without a division.
    ///
    /// If p(X) = e(X²) + X·o(X²), then p(z) is the value at z² of e + z·o, which has half the degree.
    static func evaluate(_ values: [BLSScalar], at point: BLSScalar) -> BLSScalar {
        var (terms, power) = (values, point)
        let levels: Int = values.count.trailingZeroBitCount
        for level in (0..<levels).reversed() {
            for index in 0..<(1 << level) {
                let (low, high) = (terms[2 * index], terms[2 * index + 1])
                terms[index] = low + high + (low - high) * inverseRoots[2 * index] * power
            }
            power = power.squared
        }
        return terms[0] * halves[levels]
    }
}

/// The numbers below `count`, a power of two, each with its bits reversed.
func bitReversedIndices(_ count: Int) -> [Int] {
    var indices: [Int] = [0]
    while indices.count < count { indices = indices.map { 2 * $0 } + indices.map { 2 * $0 + 1 } }
    return indices
}

extension BLSScalar {
    /// The first `count` powers, starting with 1.
    func powers(_ count: Int) -> [BLSScalar] {
        Array(sequence(first: .one) { $0 * self }.prefix(count))
    }
}
