package import Primitives

/// A number modulo the order r of BLS12-381's groups: an element of a blob, or a factor of a point.
package struct BLSScalar: Field {
    package static let byteCount: Int = 32

    /// The number times 2^256, below r.
    private var limbs: FourLimbs

    @inline(__always) private static var modulus: FourLimbs { FourLimbs(BLS12.order) }

    /// 2^512 mod r.
    private static var radixSquared: FourLimbs {
        FourLimbs(0xc999_e990_f3f2_9c6d, 0x2b6c_edcb_8792_5c23, 0x05d3_1496_7254_398f, 0x0748_d9d9_9f59_ff11)
    }

    private init(montgomery limbs: FourLimbs) { self.limbs = limbs }

    private init(canonical number: FourLimbs) {
        self = BLSScalar(montgomery: number) * BLSScalar(montgomery: Self.radixSquared)
    }

    package init(reducing number: UInt256) { self.init(canonical: FourLimbs(number % BLS12.order)) }

    /// Reads 32 bytes from `start`. Nil if the number is not below r.
    package init?(bigEndian bytes: ArraySlice<UInt8>, at start: Int) {
        let number = FourLimbs(bigEndian: bytes, at: start)
        guard number < Self.modulus else { return nil }
        self.init(canonical: number)
    }

    package var number: UInt256 {
        let plain: FourLimbs = (self * BLSScalar(montgomery: FourLimbs(low: 1))).limbs
        return UInt256(limbs: plain.l0, plain.l1, plain.l2, plain.l3)
    }

    package static var zero: BLSScalar { BLSScalar(montgomery: .zero) }
    package static var one: BLSScalar { BLSScalar(canonical: FourLimbs(low: 1)) }
    package var isZero: Bool { limbs.isZero }
    package var doubled: BLSScalar { self + self }
    package var squared: BLSScalar { self * self }

    /// By Fermat's little theorem, because `inverted` needs two spare bits and r leaves one.
    package var inverse: BLSScalar { power(FourLimbs(BLS12.order - 2)) }

    /// The primitive root of unity that EIP-4844 derives from the generator 7.
    ///
    /// - Precondition: `order` is a power of two, at most 2^32.
    package static func rootOfUnity(order: Int) -> BLSScalar {
        BLSScalar(reducing: 7).power(FourLimbs(BLS12.order - 1).divided(by: UInt64(order)))
    }

    package static func + (left: BLSScalar, right: BLSScalar) -> BLSScalar {
        let sum: FourLimbs = left.limbs &+ right.limbs
        let (reduced, borrow) = sum.subtracting(modulus)
        return BLSScalar(montgomery: sum.selected(if: borrow, else: reduced))
    }

    package static func - (left: BLSScalar, right: BLSScalar) -> BLSScalar {
        let (difference, borrow) = left.limbs.subtracting(right.limbs)
        return BLSScalar(montgomery: difference &+ modulus.selected(if: borrow, else: .zero))
    }

    package static prefix func - (value: BLSScalar) -> BLSScalar { .zero - value }

    @inline(never)
    package static func * (left: BLSScalar, right: BLSScalar) -> BLSScalar {
        BLSScalar(
            montgomery: .montgomeryProduct(left.limbs, right.limbs, modulus: modulus, inverse: 0xffff_fffe_ffff_ffff))
    }
}

extension FourLimbs {
    @inline(__always)
    fileprivate init(_ number: UInt256) { self.init(number.limb0, number.limb1, number.limb2, number.limb3) }
}
