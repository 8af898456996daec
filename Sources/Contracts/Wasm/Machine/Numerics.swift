// Where WebAssembly's arithmetic (Core, 4.3) is not Swift's.

/// What a slot can hold. Narrow values have zeros above them.
protocol SlotValue {
    init(slot: UInt64)
    var slot: UInt64 { get }
}

extension SlotValue where Self: FixedWidthInteger {
    @inline(__always) init(slot: UInt64) { self.init(truncatingIfNeeded: slot) }
    @inline(__always) var slot: UInt64 { UInt64(truncatingIfNeeded: Magnitude(truncatingIfNeeded: self)) }
}

extension UInt8: SlotValue {}
extension UInt16: SlotValue {}
extension UInt32: SlotValue {}
extension UInt64: SlotValue {}
extension Int8: SlotValue {}
extension Int16: SlotValue {}
extension Int32: SlotValue {}
extension Int64: SlotValue {}
extension Int: SlotValue {}

extension Bool: SlotValue {
    @inline(__always) init(slot: UInt64) { self = UInt32(slot: slot) != 0 }
    @inline(__always) var slot: UInt64 { self ? 1 : 0 }
}

// Processors differ in which NaN they make, and in nothing else: each result becomes the canonical one.
extension Float: SlotValue {
    @inline(__always) init(slot: UInt64) { self.init(bitPattern: UInt32(slot: slot)) }
    @inline(__always) var slot: UInt64 { bitPattern << 1 > 0xff00_0000 ? 0x7fc0_0000 : UInt64(bitPattern) }
}

extension Double: SlotValue {
    @inline(__always) init(slot: UInt64) { self.init(bitPattern: slot) }
    @inline(__always) var slot: UInt64 { bitPattern << 1 > 0xffe0 << 48 ? 0x7ff8 << 48 : bitPattern }
}

extension FixedWidthInteger {
    @inline(__always) static var topBit: Self { 1 << (bitWidth - 1) }

    @inline(__always) func rotated(left count: Self) -> Self { self &<< count | self &>> (0 &- count) }

    @inline(__always) func withTopBit(of other: Self) -> Self { self & ~.topBit | other & .topBit }

    @inline(__always) func quotient(by divisor: Self) throws(WasmTrap) -> Self {
        let (quotient, overflow) = dividedReportingOverflow(by: divisor)
        guard !overflow else { throw divisor == 0 ? .divisionByZero : .overflow }
        return quotient
    }

    @inline(__always) func remainder(by divisor: Self) throws(WasmTrap) -> Self {
        guard divisor != 0 else { throw .divisionByZero }
        return remainderReportingOverflow(dividingBy: divisor).partialValue
    }
}

/// An integer that floats are cut to. A Float goes by way of a Double, which holds it exactly.
protocol WholeNumber: FixedWidthInteger {
    init?(exactly: Double)
}

extension UInt32: WholeNumber {}
extension UInt64: WholeNumber {}
extension Int32: WholeNumber {}
extension Int64: WholeNumber {}

extension WholeNumber {
    init(cutting value: Double) throws(WasmTrap) {
        guard let whole = Self(exactly: value.rounded(.towardZero)) else { throw value.isNaN ? .notANumber : .overflow }
        self = whole
    }

    init(saturating value: Double) {
        self = Self(exactly: value.rounded(.towardZero)) ?? (value.isNaN ? 0 : value < 0 ? .min : .max)
    }
}

extension FloatingPoint {
    /// NaN wins, and −0 is below 0.
    @inline(__always) func lesser(_ other: Self) -> Self {
        isNaN || self < other || (self == other && sign == .minus) ? self : other
    }

    @inline(__always) func greater(_ other: Self) -> Self { -(-self).lesser(-other) }
}
