public import Primitives

/// A variable with one element of secp256k1's field in each lane, as limbs from the least significant. It is a reference
/// into a `LaneMemory`, because Swift copies values of this size at most calls, which costs a third of the speed.
///
/// Its value is carried but not canonical: the limbs are small enough to be multiplied, and it is below twice the prime.
@safe
public struct LaneElement<Field: LaneField> {
    @usableFromInline let limbs: UnsafeMutablePointer<Field.Words>

    @inlinable @inline(always)
    init(limbs: UnsafeMutablePointer<Field.Words>) { unsafe self.limbs = limbs }

    @inlinable @inline(always)
    public subscript(limb: Int) -> Field.Words {
        get { unsafe limbs[limb] }
        nonmutating set { unsafe limbs[limb] = newValue }
    }

    @inlinable @inline(always)
    subscript(limb: Int, lane: Int) -> UInt64 {
        get { unsafe UnsafeRawPointer(limbs + limb).load(fromByteOffset: 8 &* lane, as: UInt64.self) }
        nonmutating set {
            unsafe UnsafeMutableRawPointer(limbs + limb).storeBytes(
                of: newValue, toByteOffset: 8 &* lane, as: UInt64.self)
        }
    }

    // Products are not inlined, so that the loop of a recovery fits the processor's cache of decoded instructions.

    /// This variable may be `left`, but not `right`.
    @inlinable @inline(never)
    public func set(_ left: Self, times right: Self) {
        precondition(unsafe limbs != right.limbs, "a product does not overwrite its right factor")
        Field.multiply(left, right, into: self)
    }

    @inlinable @inline(never)
    public func set(squareOf other: Self) { Field.square(other, into: self) }

    @inlinable @inline(never)
    public func set(_ left: Self, minus right: Self) { setSum { left[$0] &- right[$0] } }

    /// Sets a sum of small multiples of elements, and carries it. Each limb ends within its bits, and the last within one more.
    ///
    /// - Parameter limb: A limb of the sum in two's complement, from −30 to 400 times the range of a carried limb.
    @inlinable @inline(always)
    public func setSum(_ limb: (Int) -> Field.Words) {
        let last = Field.limbCount - 1
        // Adding 32 times the prime makes every limb positive.
        let top = limb(last) &+ Field.Words(repeating: 32 &* Field.limb(last, of: secp256k1Prime))
        // 2²⁵⁶ is 2³² + 977 modulo the prime.
        let excess = top >> Field.topBits & 0xFFFF_FFFF
        var carry = excess &* 977
        for index in 0..<last {
            var sum = limb(index) &+ Field.Words(repeating: 32 &* Field.limb(index, of: secp256k1Prime))
            if index == 32 / Field.limbBits { sum = sum &+ excess << (32 % Field.limbBits) }
            sum = sum &+ carry
            self[index] = sum & Field.limbMask
            carry = sum >> Field.limbBits
        }
        self[last] = top & (1 << UInt64(Field.topBits) - 1) &+ carry
    }

    @inlinable @inline(never)
    public func set(_ other: Self) {
        for limb in 0..<Field.limbCount { self[limb] = other[limb] }
    }

    @inlinable @inline(always)
    public func set(repeating value: UInt256) {
        for limb in 0..<Field.limbCount { self[limb] = Field.Words(repeating: Field.limb(limb, of: value)) }
    }

    @inlinable @inline(never)
    public func set(lane: Int, to value: UInt256) {
        for limb in 0..<Field.limbCount { self[limb, lane] = Field.limb(limb, of: value) }
    }

    @inlinable @inline(always)
    func set(lane: Int, from other: Self) {
        for limb in 0..<Field.limbCount { self[limb, lane] = other[limb, lane] }
    }

    /// The value of one lane, below the prime.
    @inlinable @inline(never)
    public func value(lane: Int) -> UInt256 {
        var low: UInt256 = 0
        for limb in 0..<Field.limbCount - 1 { low = low &+ UInt256(self[limb, lane]) << (limb &* Field.limbBits) }
        let top = self[Field.limbCount - 1, lane]
        let (sum, overflow) = low.addingReportingOverflow(UInt256(top) << (256 - Field.topBits))
        let isAbove = overflow || top >> Field.topBits != 0 || sum >= secp256k1Prime
        return isAbove ? sum &- secp256k1Prime : sum
    }

    /// Sets a square root in the lanes where `square` has one: its power (p + 1) / 4, since p is 3 modulo 4.
    @inlinable @inline(never)
    func set(squareRootOf square: Self, using memory: LaneMemory<Field>) {
        // In binary, the exponent is 223 ones, a zero, 22 ones and 00001100. `onesN` is the power 2ᴺ − 1.
        var memory = memory
        let ones2 = memory.next().set(square, squared: 1, times: square)
        let ones3 = memory.next().set(ones2, squared: 1, times: square)
        let ones11 = memory.next().set(ones3, squared: 3, times: ones3)
        ones11.set(ones11, squared: 3, times: ones3).set(ones11, squared: 2, times: ones2)
        let ones22 = memory.next().set(ones11, squared: 11, times: ones11)
        let ones44 = memory.next().set(ones22, squared: 22, times: ones22)
        let ones88 = memory.next().set(ones44, squared: 44, times: ones44)
        set(ones88, squared: 88, times: ones88)
        set(self, squared: 44, times: ones44)
        set(self, squared: 3, times: ones3)
        set(self, squared: 23, times: ones22)
        set(self, squared: 6, times: ones2)
        set(squareOf: self)
        set(squareOf: self)
    }

    @inlinable @inline(never) @discardableResult
    func set(_ base: Self, squared count: Int, times factor: Self) -> Self {
        set(squareOf: base)
        for _ in 1..<count { set(squareOf: self) }
        set(self, times: factor)
        return self
    }
}
