public import Primitives
public import Wasm

/// An instruction on numbers, with its type as the specification's index of instructions has it.
public struct NumericOpcode: Sendable {
    /// Those behind the prefix are 0xfc00 and up.
    public let number: Int
    public let operands: [WasmType]
    public let result: WasmType

    public var code: WasmCode { number > 0xff ? [0xfc, .number(number & 0xff)] : .byte(UInt8(number)) }

    var divides: Bool { (0x6d...0x70).contains(number) || (0x7f...0x82).contains(number) }
    var truncates: Bool { (0xa8...0xab).contains(number) || (0xae...0xb1).contains(number) }

    public static let all: [NumericOpcode] = rows.flatMap { first, last, operands, result in
        (first...last).map { NumericOpcode(number: $0, operands: operands, result: result) }
    }

    private static let rows: [(Int, Int, [WasmType], WasmType)] = [
        (0x45, 0x45, [.i32], .i32), (0x46, 0x4f, [.i32, .i32], .i32), (0x50, 0x50, [.i64], .i32),
        (0x51, 0x5a, [.i64, .i64], .i32), (0x5b, 0x60, [.f32, .f32], .i32), (0x61, 0x66, [.f64, .f64], .i32),
        (0x67, 0x69, [.i32], .i32), (0x6a, 0x78, [.i32, .i32], .i32), (0x79, 0x7b, [.i64], .i64),
        (0x7c, 0x8a, [.i64, .i64], .i64), (0x8b, 0x91, [.f32], .f32), (0x92, 0x98, [.f32, .f32], .f32),
        (0x99, 0x9f, [.f64], .f64), (0xa0, 0xa6, [.f64, .f64], .f64), (0xa7, 0xa7, [.i64], .i32),
        (0xa8, 0xa9, [.f32], .i32), (0xaa, 0xab, [.f64], .i32), (0xac, 0xad, [.i32], .i64), (0xae, 0xaf, [.f32], .i64),
        (0xb0, 0xb1, [.f64], .i64), (0xb2, 0xb3, [.i32], .f32), (0xb4, 0xb5, [.i64], .f32), (0xb6, 0xb6, [.f64], .f32),
        (0xb7, 0xb8, [.i32], .f64), (0xb9, 0xba, [.i64], .f64), (0xbb, 0xbb, [.f32], .f64), (0xbc, 0xbc, [.f32], .i32),
        (0xbd, 0xbd, [.f64], .i64), (0xbe, 0xbe, [.i32], .f32), (0xbf, 0xbf, [.i64], .f64), (0xc0, 0xc1, [.i32], .i32),
        (0xc2, 0xc4, [.i64], .i64), (0xfc00, 0xfc01, [.f32], .i32), (0xfc02, 0xfc03, [.f64], .i32),
        (0xfc04, 0xfc05, [.f32], .i64), (0xfc06, 0xfc07, [.f64], .i64),
    ]
}

extension WasmType {
    static let all: [WasmType] = [.i32, .i64, .f32, .f64]

    /// Makes an i64 with the bits of such a value.
    var widening: WasmCode {
        switch self {
        case .i32: 0xad
        case .i64: []
        case .f32: [0xbc, 0xad]
        case .f64: 0xbd
        }
    }

    /// The bits of the nearest float of this type.
    public func bits(of value: Double) -> UInt64 { self == .f32 ? UInt64(Float(value).bitPattern) : value.bitPattern }
}

extension SeededGenerator {
    public mutating func index(below count: Int) -> Int { Int(next() % UInt64(count)) }

    public mutating func noise(_ count: Int) -> Bytes { (0..<count).map { _ in UInt8(next() >> 56) } }

    /// The bits of a value, mostly at or beside an edge of some instruction.
    public mutating func edge(of type: WasmType) -> UInt64 {
        if chance(25) { return next() }
        let (power, beside) = (oneOf([0, 1, 5, 6, 7, 15, 24, 31, 32, 53, 63, 64]), oneOf([0, 0, 1, UInt64.max]))
        if type == .i32 || type == .i64 { return (oneOf([1, UInt64.max]) << power) &+ beside }
        let special = oneOf([0, 0.5, 1.5, 2.5, 1e-40, 0x1p-1030, Double.infinity, .nan])
        let size = chance(50) ? special : Double(sign: .plus, exponent: power, significand: 1)
        return type.bits(of: chance(50) ? size : -size) &+ beside
    }
}
