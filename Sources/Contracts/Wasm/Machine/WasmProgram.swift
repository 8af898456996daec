public import Primitives

/// Lowered code and its constants. It starts on zeros, and sets up its memory, table and globals by steps like any others.
public struct WasmProgram: Sendable {
    /// Ends with `unreachable`, where every jump out of it lands.
    let code: [WasmInstruction]
    let constants: Bytes

    init(code: [WasmInstruction], constants: Bytes) { (self.code, self.constants) = (code, constants) }

    /// Validates and lowers a module that exports `run`, and imports from `WasmHost.court` alone.
    public init(module: Bytes) throws(WasmError) {
        self = try WasmLibrary(module: module, host: .court, running: "run").program
    }

    /// The price of that. A few bytes can declare locals by the ten thousand, so not all of it goes by the byte.
    public static func gas(toLower module: Bytes) -> Gas { loweringGas + Gas(module.count) * loweringGasPerByte }

    private static let loweringGas: Gas = 100_000
    private static let loweringGasPerByte: Gas = 16

    /// Reads `lowered` again. The bytes may be a liar's: whatever passes here runs safely, if not sensibly.
    public init(lowered bytes: Bytes) throws(WasmError) {
        let count = Int(UInt32(littleEndian: bytes.prefix(4)))
        let end = 4 + count * WasmInstruction.byteCount
        guard end <= bytes.count else { throw .malformed("lowered code ends too early", at: bytes.count) }
        let code = unsafe bytes.withUnsafeBytes { bytes in
            (0..<count).map { unsafe WasmInstruction(bytes, at: 4 + $0 * WasmInstruction.byteCount) }
        }
        guard code.last?.operation == .unreachable else { throw .malformed("lowered code has no end", at: end) }
        self.init(code: code, constants: Bytes(bytes[end...]))
    }

    /// As it stands on chain: the count of instructions in four bytes, the instructions, the constants.
    public var lowered: Bytes {
        var bytes = Bytes()
        bytes.append(littleEndian: UInt32(code.count))
        for instruction in code {
            bytes.append(instruction.operation.rawValue)
            bytes.append(littleEndian: instruction.mask)
            bytes.append(littleEndian: instruction.a)
            bytes.append(littleEndian: instruction.b)
            bytes.append(littleEndian: instruction.c)
            bytes.append(littleEndian: instruction.k)
        }
        return bytes + constants
    }

    /// No step writes a slot of its frame, or of the one that it opens, that is this high.
    var frameSlots: Int {
        code.reduce(0) { max($0, Int($1.a), $1.operation == .constant ? 0 : Int($1.b)) } + WasmOperation.clearedMax
    }
}

extension WasmInstruction {
    fileprivate init(_ bytes: UnsafeRawBufferPointer, at start: Int) {
        func field<Field: FixedWidthInteger & BitwiseCopyable>(_ offset: Int) -> Field {
            unsafe Field(littleEndian: bytes.loadUnaligned(fromByteOffset: start + offset, as: Field.self))
        }
        self.init(
            operation: WasmOperation(rawValue: field(0)) ?? .unreachable, mask: field(1), a: field(2), b: field(4),
            c: field(6), k: field(8))
    }
}
