/// A load or a store of WebAssembly.
struct MemoryAccess {
    let operation: WasmOperation
    let type: WasmType
    let bytes: Int

    var isStore: Bool { operation.rawValue >= WasmOperation.store8.rawValue }

    /// From opcode 0x28 on.
    static let all: [MemoryAccess] = rows.map(MemoryAccess.init)

    private static let rows: [(WasmOperation, WasmType, Int)] = [
        (.load32, .i32, 4), (.load64, .i64, 8), (.load32, .f32, 4), (.load64, .f64, 8),
        (.load8To32, .i32, 1), (.load8, .i32, 1), (.load16To32, .i32, 2), (.load16, .i32, 2),
        (.load8To64, .i64, 1), (.load8, .i64, 1), (.load16To64, .i64, 2), (.load16, .i64, 2),
        (.load32To64, .i64, 4), (.load32, .i64, 4),
        (.store32, .i32, 4), (.store64, .i64, 8), (.store32, .f32, 4), (.store64, .f64, 8),
        (.store8, .i32, 1), (.store16, .i32, 2), (.store8, .i64, 1), (.store16, .i64, 2), (.store32, .i64, 4),
    ]
}

/// An instruction of WebAssembly that makes a number of one or two others.
struct Arithmetic {
    let operation: WasmOperation
    let operand: WasmType
    let isBinary: Bool
    let result: WasmType

    /// From opcode 0x45 on; the saturating conversions follow.
    static let all: [Arithmetic] = (WasmOperation.i32Eqz.rawValue...UInt8.max).compactMap { number in
        guard let operation = WasmOperation(rawValue: number),
            let run = runs.last(where: { $0.first.rawValue <= number })
        else { return nil }
        return Arithmetic(operation: operation, operand: run.type, isBinary: run.count == 2, result: run.result)
    }

    /// Neighbours of one type, by the first of them.
    private static let runs: [(first: WasmOperation, count: Int, type: WasmType, result: WasmType)] = [
        (.i32Eqz, 1, .i32, .i32), (.i32Eq, 2, .i32, .i32), (.i64Eqz, 1, .i64, .i32), (.i64Eq, 2, .i64, .i32),
        (.f32Eq, 2, .f32, .i32), (.f64Eq, 2, .f64, .i32),
        (.i32Clz, 1, .i32, .i32), (.i32Add, 2, .i32, .i32), (.i64Clz, 1, .i64, .i64), (.i64Add, 2, .i64, .i64),
        (.f32Abs, 1, .f32, .f32), (.f32Add, 2, .f32, .f32), (.f64Abs, 1, .f64, .f64), (.f64Add, 2, .f64, .f64),
        (.i32Wrap, 1, .i64, .i32), (.i32TruncF32S, 1, .f32, .i32), (.i32TruncF64S, 1, .f64, .i32),
        (.i64ExtendS, 1, .i32, .i64), (.i64TruncF32S, 1, .f32, .i64), (.i64TruncF64S, 1, .f64, .i64),
        (.f32ConvertI32S, 1, .i32, .f32), (.f32ConvertI64S, 1, .i64, .f32), (.f32Demote, 1, .f64, .f32),
        (.f64ConvertI32S, 1, .i32, .f64), (.f64ConvertI64S, 1, .i64, .f64), (.f64Promote, 1, .f32, .f64),
        (.i32Reinterpret, 1, .f32, .i32), (.i64Reinterpret, 1, .f64, .i64),
        (.f32Reinterpret, 1, .i32, .f32), (.f64Reinterpret, 1, .i64, .f64),
        (.i32Extend8, 1, .i32, .i32), (.i64Extend8, 1, .i64, .i64),
        (.i32SaturateF32S, 1, .f32, .i32), (.i32SaturateF64S, 1, .f64, .i32),
        (.i64SaturateF32S, 1, .f32, .i64), (.i64SaturateF64S, 1, .f64, .i64),
    ]
}
