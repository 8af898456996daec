/// What a lowered instruction does. `a`, `b` and `c` are slots of the frame, and `y` is the second operand.
///
/// The numbers stand in programs on chain: new cases go to the end.
enum WasmOperation: UInt8 {
    case unreachable
    /// Ends the run without output; with the `b` bytes of memory from `a` on.
    case stop, finish
    /// a = b; a = the 64 bits of c, b and k; a = b where slot k is not zero, else c.
    case copy, constant, select
    /// To k: always, where b is not zero, where it is.
    case jump, jumpIf, jumpUnless
    /// Over b instructions, at most k.
    case skip
    /// The new frame starts at a, and has the way back in its slot b. To k; to entry c of the table, which must be of type k.
    case call, callIndirect
    /// By the way in slot b.
    case leave
    /// Zeros for k slots from a on, at most `clearedMax`.
    case clear
    case globalGet, globalSet, inputSize, memorySize
    /// By b pages, to at most k.
    case memoryGrow
    /// Traps where a + b is above y.
    case within
    /// Target, source and count stand from slot a on. These do as much as lies in one leaf, and run again until nothing is
    /// left. The source is an address, a byte, or a place in the constants.
    case move, fill, paste
    /// a = what is at b + k.
    case load8, load16, load32, load64, load8To32, load16To32, load8To64, load16To64, load32To64
    /// What is at b + k = c.
    case store8, store16, store32, store64

    // a = b, y. In the order of WebAssembly's opcodes 0x45 to 0xc4, and 0xfc 0 to 7.
    case i32Eqz, i32Eq, i32Ne, i32LtS, i32LtU, i32GtS, i32GtU, i32LeS, i32LeU, i32GeS, i32GeU
    case i64Eqz, i64Eq, i64Ne, i64LtS, i64LtU, i64GtS, i64GtU, i64LeS, i64LeU, i64GeS, i64GeU
    case f32Eq, f32Ne, f32Lt, f32Gt, f32Le, f32Ge
    case f64Eq, f64Ne, f64Lt, f64Gt, f64Le, f64Ge
    case i32Clz, i32Ctz, i32Popcnt, i32Add, i32Sub, i32Mul, i32DivS, i32DivU, i32RemS, i32RemU
    case i32And, i32Or, i32Xor, i32Shl, i32ShrS, i32ShrU, i32Rotl, i32Rotr
    case i64Clz, i64Ctz, i64Popcnt, i64Add, i64Sub, i64Mul, i64DivS, i64DivU, i64RemS, i64RemU
    case i64And, i64Or, i64Xor, i64Shl, i64ShrS, i64ShrU, i64Rotl, i64Rotr
    case f32Abs, f32Neg, f32Ceil, f32Floor, f32Trunc, f32Nearest, f32Sqrt
    case f32Add, f32Sub, f32Mul, f32Div, f32Min, f32Max, f32Copysign
    case f64Abs, f64Neg, f64Ceil, f64Floor, f64Trunc, f64Nearest, f64Sqrt
    case f64Add, f64Sub, f64Mul, f64Div, f64Min, f64Max, f64Copysign
    case i32Wrap, i32TruncF32S, i32TruncF32U, i32TruncF64S, i32TruncF64U
    case i64ExtendS, i64ExtendU, i64TruncF32S, i64TruncF32U, i64TruncF64S, i64TruncF64U
    case f32ConvertI32S, f32ConvertI32U, f32ConvertI64S, f32ConvertI64U, f32Demote
    case f64ConvertI32S, f64ConvertI32U, f64ConvertI64S, f64ConvertI64U, f64Promote
    case i32Reinterpret, i64Reinterpret, f32Reinterpret, f64Reinterpret
    case i32Extend8, i32Extend16, i64Extend8, i64Extend16, i64Extend32
    case i32SaturateF32S, i32SaturateF32U, i32SaturateF64S, i32SaturateF64U
    case i64SaturateF32S, i64SaturateF32U, i64SaturateF64S, i64SaturateF64U

    static let clearedMax: Int = 4
}

/// One step's worth of code. Operands stand in fixed slots, so a step touches a few words and no stack pointer.
struct WasmInstruction {
    var operation: WasmOperation
    /// The second operand is `slot c & mask | k`, with k signed: a slot or a constant, without a branch.
    var mask: Int8 = 0
    var a: UInt16
    var b: UInt16
    var c: UInt16
    var k: UInt32

    /// The fields in their order, little-endian.
    static let byteCount: Int = 12
}

extension WasmInstruction {
    init(_ operation: WasmOperation, a: Int = 0, b: Int = 0, c: Int = 0, k: Int = 0) {
        self.init(operation: operation, a: UInt16(a), b: UInt16(b), c: UInt16(c), k: UInt32(truncatingIfNeeded: k))
    }

    init(_ operation: WasmOperation, a: Int, b: Int, slot: Int) {
        self.init(operation, a: a, b: b, c: slot)
        mask = -1
    }

    /// - Precondition: `constant` fits 32 bits with a sign.
    init(_ operation: WasmOperation, a: Int, b: Int, constant: Int) {
        self.init(operation, a: a, b: b, c: b, k: constant)
    }

    init(a: Int, bits: UInt64) {
        self.init(.constant, a: a, b: Int(bits >> 32 & 0xffff), c: Int(bits >> 48), k: Int(bits & 0xffff_ffff))
    }
}
