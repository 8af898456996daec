public import CMachine
public import Permutations

/// Nine limbs of 29 bits in four lanes, for AVX2's products of 32 bits. Nine such products add up to less than 2⁶².
public enum Field29: LaneField {
    public typealias Words = FourWords

    @inlinable @inline(always)
    public static var limbBits: Int { 29 }

    @inlinable @inline(always)
    public static func multiply(_ a: LaneElement<Self>, _ b: LaneElement<Self>, into result: LaneElement<Self>) {
        Columns(a, b).reduce(into: result)
    }

    @inlinable @inline(always)
    public static func square(_ a: LaneElement<Self>, into result: LaneElement<Self>) {
        Columns(a, nil).reduce(into: result)
    }

    /// The 17 columns of a product. The calls are written out, because LLVM does not unroll loops of this size.
    @usableFromInline
    struct Columns {
        @usableFromInline let a: [9 of FourWords]
        /// Nil for a square.
        @usableFromInline let b: LaneElement<Field29>?

        @inlinable @inline(always)
        init(_ a: LaneElement<Field29>, _ b: LaneElement<Field29>?) {
            self.a = [a[0], a[1], a[2], a[3], a[4], a[5], a[6], a[7], a[8]]
            self.b = b
        }

        @inlinable @inline(always)
        func term(_ i: Int, _ column: Int) -> FourWords {
            let j = column - i
            guard j >= (b == nil ? i : 0), j <= 8 else { return FourWords(repeating: 0) }
            return a[i].times32(b?[j] ?? a[j])
        }

        @inlinable @inline(always)
        func sum(_ column: Int) -> FourWords {
            let first = term(0, column) &+ term(1, column) &+ term(2, column)
            let second = term(3, column) &+ term(4, column) &+ term(5, column)
            let sum = first &+ second &+ term(6, column) &+ term(7, column) &+ term(8, column)
            guard b == nil else { return sum }
            // A square has each product of different limbs twice.
            return column % 2 == 0 ? sum &+ (sum &- term(column / 2, column)) : sum &+ sum
        }

        /// Column 9 + i goes into limbs i and i + 1, because 2²⁶¹ is 31,264 + 256 × 2²⁹ modulo the prime. Both halves are
        /// carried in one pass, so that few values are alive at a time.
        @inlinable @inline(always)
        func limb(_ index: Int, carrying low: inout FourWords, _ high: inout FourWords) -> FourWords {
            // The registers have no room for `b`, so each product reads it from memory.
            if let b { unsafe firetower_forget(b.limbs) }
            high = high &+ sum(9 + index)
            let folded = high & limbMask
            let total = low &+ sum(index) &+ folded &* 31_264
            low = total >> 29 &+ folded << 8
            high = high >> 29
            return total & limbMask
        }

        @inlinable @inline(always)
        func reduce(into result: LaneElement<Field29>) {
            var low = FourWords(repeating: 0)
            var high = FourWords(repeating: 0)
            result[0] = limb(0, carrying: &low, &high)
            result[1] = limb(1, carrying: &low, &high)
            result[2] = limb(2, carrying: &low, &high)
            result[3] = limb(3, carrying: &low, &high)
            result[4] = limb(4, carrying: &low, &high)
            result[5] = limb(5, carrying: &low, &high)
            result[6] = limb(6, carrying: &low, &high)
            result[7] = limb(7, carrying: &low, &high)
            // What remains of `high` is below 2²¹, because the last limbs are below 2²⁵.
            low = low &+ sum(8) &+ high.times32(FourWords(repeating: 31_264)) &+ high << 37
            result[8] = low & 0xFF_FFFF
            // The excess has up to 38 bits. Its carry ends in limb 2, which can then exceed 2²⁹ by 2¹³.
            let excess = low >> 24
            let first = result[0] &+ excess &* 977
            let second = result[1] &+ excess << 3 &+ first >> 29
            result[0] = first & limbMask
            result[1] = second & limbMask
            result[2] = result[2] &+ second >> 29
        }
    }
}
