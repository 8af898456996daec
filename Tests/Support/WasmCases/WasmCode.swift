public import Primitives
public import Wasm

/// A piece of a module in the binary format. A number is one byte, and a list its pieces in a row.
public struct WasmCode: Sendable, ExpressibleByIntegerLiteral, ExpressibleByArrayLiteral {
    public var bytes: Bytes

    public init(bytes: Bytes) { self.bytes = bytes }
    public init(joining pieces: [WasmCode]) { bytes = pieces.reduce(into: []) { $0 += $1.bytes } }
    public init(integerLiteral byte: UInt8) { bytes = [byte] }
    public init(arrayLiteral pieces: WasmCode...) { self.init(joining: pieces) }

    public func times(_ count: Int) -> Self { Self(joining: Array(repeating: self, count: count)) }

    // MARK: Values

    public static func byte(_ byte: UInt8) -> Self { Self(bytes: [byte]) }

    /// LEB128 with a sign. What is not negative reads the same without one.
    public static func number(_ value: Int) -> Self {
        var (bytes, rest) = (Bytes(), value)
        while rest < -64 || rest >= 64 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        return Self(bytes: bytes + [UInt8(rest & 0x7f)])
    }

    public static func list(_ items: [WasmCode]) -> Self { [.number(items.count), Self(joining: items)] }
    public static func sized(_ bytes: Bytes) -> Self { [.number(bytes.count), Self(bytes: bytes)] }

    /// The lowest bytes of `bits`, little-endian.
    public static func fixed(_ bits: UInt64, bytes count: Int) -> Self {
        Self(bytes: (0..<count).map { UInt8(truncatingIfNeeded: bits >> (8 * $0)) })
    }

    // MARK: Instructions

    public static func constant(_ type: WasmType, bits: UInt64) -> Self {
        switch type {
        case .i32: [0x41, .number(Int(Int32(truncatingIfNeeded: bits)))]
        case .i64: [0x42, .number(Int(truncatingIfNeeded: bits))]
        case .f32: [0x43, .fixed(bits, bytes: 4)]
        case .f64: [0x44, .fixed(bits, bytes: 8)]
        }
    }

    public static func i32(_ values: Int...) -> Self {
        Self(joining: values.map { constant(.i32, bits: UInt64(truncatingIfNeeded: $0)) })
    }

    public static func get(_ local: Int) -> Self { [0x20, .number(local)] }
    public static func set(_ local: Int) -> Self { [0x21, .number(local)] }
    public static func tee(_ local: Int) -> Self { [0x22, .number(local)] }
    public static func get(global: Int) -> Self { [0x23, .number(global)] }
    public static func set(global: Int) -> Self { [0x24, .number(global)] }
    public static func branch(_ depth: Int) -> Self { [0x0c, .number(depth)] }
    public static func branchIf(_ depth: Int) -> Self { [0x0d, .number(depth)] }
    public static func call(_ function: Int) -> Self { [0x10, .number(function)] }
    public static func callIndirect(type: Int) -> Self { [0x11, .number(type), 0] }
    public static func memoryInit(_ segment: Int) -> Self { [0xfc, 8, .number(segment), 0] }
    public static func dataDrop(_ segment: Int) -> Self { [0xfc, 9, .number(segment)] }
    public static func tableInit(_ segment: Int) -> Self { [0xfc, 12, .number(segment), 0] }
    public static func elementsDrop(_ segment: Int) -> Self { [0xfc, 13, .number(segment)] }

    /// The last one is for all higher indices.
    public static func branchByTable(_ depths: [Int]) -> Self {
        [0x0e, .number(depths.count - 1), Self(joining: depths.map(number))]
    }

    public static let (unreachable, nop, leave, drop, select): (Self, Self, Self, Self, Self) = (0, 1, 0x0f, 0x1a, 0x1b)
    public static let (block, loop, when, otherwise, end): (Self, Self, Self, Self, Self) = (2, 3, 4, 5, 0x0b)
    /// The type of a block that takes and leaves nothing.
    public static let plain: Self = 0x40
    /// Of 32 bits.
    public static let (isZero, add, subtract, and): (Self, Self, Self, Self) = (0x45, 0x6a, 0x6b, 0x71)
    public static let (load64, store64): (Self, Self) = ([0x29, 0, 0], [0x37, 0, 0])
    public static let (memorySize, memoryGrow): (Self, Self) = ([0x3f, 0], [0x40, 0])
    public static let (memoryCopy, memoryFill): (Self, Self) = ([0xfc, 10, 0, 0], [0xfc, 11, 0])
    public static let tableCopy: Self = [0xfc, 14, 0, 0]
    /// Calls of what every `ModuleSketch` imports.
    public static let (inputSize, inputRead, finish): (Self, Self, Self) = (.call(0), .call(1), .call(2))
}
