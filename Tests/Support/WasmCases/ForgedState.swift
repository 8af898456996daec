public import Primitives
public import Wasm

/// A state that no run needs to have reached, as a liar can claim it.
public struct ForgedState {
    public var (pc, frame, pages): (Int, Int, Int) = (0, 0, WasmLimits.pages)
    /// Whether hashes stand for what is not open, or zeros.
    public var isCrowded: Bool = false
    private var leaves: [Int: Bytes] = [:]

    /// Where the regions of a space start.
    public static let (table, globals, stack, memory): (Int, Int, Int, Int) = (1 << 16, 5 << 16, 8 << 16, 32 << 16)

    public init() {}

    /// Opens the leaves that it touches.
    public mutating func write(_ bytes: Bytes, at start: Int) {
        for (address, byte) in zip(start..., bytes) {
            leaves[address / 128, default: Bytes(repeating: isCrowded ? 0xff : 0, count: 128)][address % 128] = byte
        }
    }

    public mutating func set(slot: Int, to values: UInt64...) {
        write(values.flatMap { WasmCode.fixed($0, bytes: 8).bytes }, at: Self.stack + 8 * (frame + slot))
    }

    public var witness: Bytes {
        var bytes: Bytes = [1] + [pc, frame, pages, 0].flatMap { WasmCode.fixed(UInt64($0), bytes: 4).bytes }
        func write(_ open: ArraySlice<Int>, level: Int) {
            guard let first = open.first else { return bytes += isCrowded ? Bytes(repeating: 1, count: 33) : [0] }
            bytes.append(2)
            if level == 0, let content = leaves[first]?.reversed().drop(while: { $0 == 0 }) {
                return bytes += [UInt8(content.count)] + content.reversed()
            }
            let left = open.prefix { $0 >> (level - 1) & 1 == 0 }
            write(left, level: level - 1)
            write(open[left.endIndex...], level: level - 1)
        }
        write(leaves.keys.sorted()[...], level: 22)
        return bytes
    }
}

extension WasmReplay {
    /// The state that its witness is of.
    public var pre: Hash32 {
        do { _ = try run(0, from: .zero) } catch { if case .ofAnotherState(_, let found) = error { return found } }
        return .zero
    }
}

/// An instruction of lowered code as it stands on chain.
public struct ForgedStep {
    private let code: WasmCode

    /// Numbers of operations.
    public static let (finish, constant, jump, jumpUnless, call): (Int, Int, Int, Int, Int) = (2, 4, 6, 8, 10)
    public static let (clear, grow, move, fill, paste): (Int, Int, Int, Int, Int) = (13, 18, 20, 21, 22)
    public static let (load32, store64, firstNumeric): (Int, Int, Int) = (25, 35, 36)
    public static let operations: Int = firstNumeric + NumericOpcode.all.count

    public init(_ operation: Int, mask: Int = 0xff, a: Int = 0, b: Int = 0, c: Int = 0, k: Int = 0) {
        let head = operation | mask << 8 | a << 16 | b << 32 | c << 48
        code = [.fixed(UInt64(truncatingIfNeeded: head), bytes: 8), .fixed(UInt64(truncatingIfNeeded: k), bytes: 4)]
    }

    public static func program(_ steps: [ForgedStep], constants: Bytes = []) throws(WasmError) -> WasmProgram {
        let pieces = [.fixed(UInt64(steps.count + 1), bytes: 4)] + (steps + [ForgedStep(0)]).map(\.code)
        return try WasmProgram(lowered: WasmCode(joining: pieces).bytes + constants)
    }
}
