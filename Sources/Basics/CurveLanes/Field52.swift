public import CMachine

/// The two operations of AVX-512 IFMA. Each multiplies the low 52 bits of `a` and `b`, and adds 52 bits of the product.
public protocol Multiplier52 {
    static func addLow(_ sum: EightWords, _ a: EightWords, _ b: EightWords) -> EightWords
    static func addHigh(_ sum: EightWords, _ a: EightWords, _ b: EightWords) -> EightWords
}

/// The instructions themselves. They trap outside the module `AcceleratedWide`.
public enum IFMA: Multiplier52 {
    @inlinable @inline(always)
    public static func addLow(_ sum: EightWords, _ a: EightWords, _ b: EightWords) -> EightWords {
        EightWords(firetower_add_low_52(sum.words, a.words, b.words))
    }

    @inlinable @inline(always)
    public static func addHigh(_ sum: EightWords, _ a: EightWords, _ b: EightWords) -> EightWords {
        EightWords(firetower_add_high_52(sum.words, a.words, b.words))
    }
}

/// The same results on any processor, so that every machine tests the formulas of `Field52`.
public enum PortableIFMA: Multiplier52 {
    @inline(never)
    public static func addLow(_ sum: EightWords, _ a: EightWords, _ b: EightWords) -> EightWords {
        sum &+ half(from: 0, a, b)
    }

    @inline(never)
    public static func addHigh(_ sum: EightWords, _ a: EightWords, _ b: EightWords) -> EightWords {
        sum &+ half(from: 52, a, b)
    }

    @inline(always)
    private static func half(from bit: UInt128, _ a: EightWords, _ b: EightWords) -> EightWords {
        let mask: UInt64 = 1 << 52 - 1
        var half = SIMD8<UInt64>()
        for lane in 0..<8 {
            let product = UInt128(a.words[lane] & mask) &* UInt128(b.words[lane] & mask)
            half[lane] = UInt64(truncatingIfNeeded: product &>> bit) & mask
        }
        return EightWords(half)
    }
}

/// Five limbs of 52 bits in eight lanes. The multiplier ignores higher bits, so no limb of a carried value may have any.
public enum Field52<Multiplier: Multiplier52>: LaneField {
    public typealias Words = EightWords
    @usableFromInline typealias Columns = [10 of EightWords]

    @inlinable @inline(always)
    public static var limbBits: Int { 52 }

    // The calls for the rows are written out, because LLVM does not unroll nested loops of this size.
    @inlinable @inline(always)
    public static func multiply(_ a: LaneElement<Self>, _ b: LaneElement<Self>, into result: LaneElement<Self>) {
        var columns = Columns(repeating: EightWords(repeating: 0))
        addRow(0, of: a, b, from: 0, to: &columns)
        addRow(1, of: a, b, from: 0, to: &columns)
        addRow(2, of: a, b, from: 0, to: &columns)
        addRow(3, of: a, b, from: 0, to: &columns)
        addRow(4, of: a, b, from: 0, to: &columns)
        reduce(&columns, into: result)
    }

    @inlinable @inline(always)
    public static func square(_ a: LaneElement<Self>, into result: LaneElement<Self>) {
        var columns = Columns(repeating: EightWords(repeating: 0))
        addRow(0, of: a, a, from: 1, to: &columns)
        addRow(1, of: a, a, from: 2, to: &columns)
        addRow(2, of: a, a, from: 3, to: &columns)
        addRow(3, of: a, a, from: 4, to: &columns)
        for column in 1..<9 { columns[column] = columns[column] &+ columns[column] }
        for i in 0..<5 { add(a[i], times: a[i], to: &columns, at: 2 * i) }
        reduce(&columns, into: result)
    }

    @inlinable @inline(always)
    static func addRow(
        _ i: Int, of a: LaneElement<Self>, _ b: LaneElement<Self>, from first: Int, to columns: inout Columns
    ) {
        for j in first..<5 { add(a[i], times: b[j], to: &columns, at: i + j) }
    }

    @inlinable @inline(always)
    static func add(_ a: EightWords, times b: EightWords, to columns: inout Columns, at column: Int) {
        columns[column] = Multiplier.addLow(columns[column], a, b)
        columns[column + 1] = Multiplier.addHigh(columns[column + 1], a, b)
    }

    /// Column 5 + i goes into limbs i and i + 1, because 2²⁶⁰ is 16 × (2³² + 977) modulo the prime.
    @inlinable @inline(always)
    static func reduce(_ columns: inout Columns, into result: LaneElement<Self>) {
        let factor = EightWords(repeating: 0x10_0000_3D10)
        // The last column stays below 2⁴⁷, because the last limbs are below 2⁴⁹.
        for column in 5..<9 { columns[column + 1] = columns[column + 1] &+ columns[column] >> 52 }
        let lowest = columns[5]
        columns[5] = EightWords(repeating: 0)
        add(lowest, times: factor, to: &columns, at: 0)
        for column in 6..<10 { add(columns[column], times: factor, to: &columns, at: column - 5) }
        add(columns[5], times: factor, to: &columns, at: 0)
        result.setSum { columns[$0] }
    }
}
