import Primitives

/// What came of some steps.
struct WasmStretch {
    let registers: WasmRegisters
    let used: UInt64
    let ending: RunEnding?
}

extension WasmProgram {
    /// The one interpreter, for solver and judge. No code and no state make it leave its space.
    func run(_ count: UInt64, from registers: WasmRegisters, in space: some AddressSpace) -> WasmStretch {
        unsafe code.withUnsafeBufferPointer { code in
            unsafe constants.withUnsafeBytes { constants in
                unsafe Processor.run(count, code, constants, registers, space)
            }
        }
    }
}

/// All of its functions are inlined into one loop, and its fields become that loop's registers.
@safe private struct Processor<Space: AddressSpace> {
    let code: UnsafePointer<WasmInstruction>
    let lastPC: Int
    let constants: UnsafeRawBufferPointer
    var space: Space
    var registers: WasmRegisters
    /// Behind the instruction that runs.
    var next: UnsafePointer<WasmInstruction>

    @inline(never)
    static func run(
        _ count: UInt64, _ code: UnsafeBufferPointer<WasmInstruction>, _ constants: UnsafeRawBufferPointer,
        _ registers: WasmRegisters, _ space: Space
    ) -> WasmStretch {
        guard let start = code.baseAddress else { preconditionFailure("a program has an instruction") }
        var processor = unsafe Processor(
            code: start, lastPC: code.count - 1, constants: constants, space: space, registers: registers, next: start)
        processor.jump(to: registers.pc)
        var (left, output, status): (UInt64, Range<Int>?, UInt8) = (count, nil, 0)
        do throws(WasmTrap) {
            while left != 0 {
                left &-= 1
                if try processor.step() { continue }
                output = try processor.output()
                break
            }
        } catch {
            (output, status) = (0..<0, error.rawValue)
        }
        processor.registers.pc = processor.pc
        let space = processor.space
        let ending = output.map { RunEnding(status: status, output: $0.map { space.load($0) }) }
        return WasmStretch(registers: processor.registers, used: count - left, ending: ending)
    }

    // MARK: Operands

    @inline(__always) var now: WasmInstruction { unsafe next[-1] }
    @inline(__always) var pc: Int { unsafe next - code }
    @inline(__always) var k: Int { Int(now.k) }

    @inline(__always) subscript(slot: UInt16, plus: Int = 0) -> UInt64 {
        get { space[word: SpaceLayout.address(ofSlot: registers.frame &+ Int(slot) &+ plus)] }
        nonmutating set { space[word: SpaceLayout.address(ofSlot: registers.frame &+ Int(slot) &+ plus)] = newValue }
    }

    /// An address, an index or a count: sums of these cannot overflow.
    @inline(__always) func number(_ slot: UInt16, _ plus: Int = 0) -> Int { Int(UInt32(slot: self[slot, plus])) }

    @inline(__always) func x<Value: SlotValue>(_: Value.Type) -> Value { Value(slot: self[now.b]) }

    @inline(__always) func y<Value: SlotValue>(_: Value.Type = Value.self) -> Value {
        Value(slot: self[now.c] & Int64(now.mask).slot | Int64(Int32(bitPattern: now.k)).slot)
    }

    @inline(__always) func put(_ value: some SlotValue) { self[now.a] = value.slot }

    // MARK: Control

    @inline(__always) mutating func jump(to pc: Int) { unsafe next = code + min(pc, lastPC) }

    @inline(__always) mutating func enter(frame: Int) throws(WasmTrap) {
        guard frame <= SpaceLayout.frameMax else { throw .stackExhausted }
        registers.frame = frame
        space.willUse(frame: frame)
    }

    @inline(__always) mutating func call(_ entry: Int) throws(WasmTrap) {
        let link = registers.frame &<< 32 | pc
        try enter(frame: registers.frame &+ Int(now.a))
        self[now.b] = link.slot
        jump(to: entry)
    }

    @inline(__always) mutating func callIndirect() throws(WasmTrap) {
        let index = number(now.c)
        let entry = index < WasmLimits.tableEntries ? space[word: SpaceLayout.table + 8 * index] : 0
        guard entry >> 32 == k else { throw entry == 0 ? .noFunction : .wrongFunctionType }
        try call(Int(UInt32(slot: entry)))
    }

    @inline(__always) mutating func leave() throws(WasmTrap) {
        let link = self[now.b]
        try enter(frame: Int(link >> 32))
        jump(to: Int(UInt32(slot: link)))
    }

    // MARK: Memory

    @inline(__always) func check(_ address: Int, _ count: Int) throws(WasmTrap) {
        guard address &+ count <= SpaceLayout.memory &+ registers.pages &* SpaceLayout.pageBytes else {
            throw .outOfBounds
        }
    }

    @inline(__always) func address(ofBytes count: Int) throws(WasmTrap) -> Int {
        let address = SpaceLayout.memory &+ number(now.b) &+ k
        try check(address, count)
        return address
    }

    @inline(__always) func load<Value: AddressSpace.Number>(_: Value.Type) throws(WasmTrap) -> Value {
        space.load(try address(ofBytes: MemoryLayout<Value>.size))
    }

    @inline(__always) func store<Value: AddressSpace.Number>(_: Value.Type) throws(WasmTrap) {
        space.store(Value(truncatingIfNeeded: self[now.c]), at: try address(ofBytes: MemoryLayout<Value>.size))
    }

    @inline(__always) mutating func grow() {
        let pages = registers.pages + number(now.b)
        guard pages <= min(k, WasmLimits.pages) else { return put(UInt32.max) }
        put(registers.pages)
        registers.pages = pages
        space.grow(toPages: pages)
    }

    /// The addresses of what the instruction that has ended the run hands out.
    @inline(__always) func output() throws(WasmTrap) -> Range<Int> {
        guard now.operation == .finish else { return 0..<0 }
        let (start, count) = (SpaceLayout.memory + number(now.a), number(now.b))
        guard count <= WasmLimits.outputBytes else { throw .outputTooLong }
        try check(start, count)
        return start..<start + count
    }

    /// One step of `move`, `fill` or `paste`.
    @inline(__always) mutating func transfer() throws(WasmTrap) {
        var rest = BulkTransfer(target: number(now.a), source: number(now.a, 1), count: number(now.a, 2))
        guard rest.count > 0 else { return }
        try check(now.operation == .move ? max(rest.target, rest.source) : rest.target, rest.count)
        switch now.operation {
        case .move: rest.move(in: space)
        case .fill: rest.fill(in: space)
        default: try unsafe rest.paste(constants, in: space)
        }
        (self[now.a], self[now.a, 1], self[now.a, 2]) = (rest.target.slot, rest.source.slot, rest.count.slot)
        if rest.count > 0 { unsafe next -= 1 }
    }

    // MARK: Steps

    /// - Returns: Whether the program goes on.
    @inline(__always) mutating func step() throws(WasmTrap) -> Bool {
        unsafe next += 1
        switch now.operation {
        case .unreachable: throw .unreachable
        case .stop, .finish: return false
        case .copy, .i64Reinterpret, .f64Reinterpret: put(self[now.b])
        case .constant: put(UInt64(now.c) << 48 | UInt64(now.b) << 32 | UInt64(now.k))
        case .select: put(self[number(UInt16(truncatingIfNeeded: k)) != 0 ? now.b : now.c])
        case .jump: jump(to: k)
        case .jumpIf: if x(Bool.self) { jump(to: k) }
        case .jumpUnless: if !x(Bool.self) { jump(to: k) }
        case .skip: jump(to: pc &+ min(number(now.b), k))
        case .call: try call(k)
        case .callIndirect: try callIndirect()
        case .leave: try leave()
        case .clear: for slot in 0..<WasmOperation.clearedMax where slot < k { self[now.a, slot] = 0 }
        case .globalGet: put(space[word: SpaceLayout.address(ofGlobal: k)])
        case .globalSet: space.store(self[now.b], at: SpaceLayout.address(ofGlobal: k))
        case .inputSize: put(registers.inputBytes)
        case .memorySize: put(registers.pages)
        case .memoryGrow: grow()
        case .within: guard number(now.a) &+ number(now.b) <= y(Int.self) else { throw .outOfBounds }
        case .move, .fill, .paste: try transfer()

        case .load8: try put(load(UInt8.self))
        case .load16: try put(load(UInt16.self))
        case .load32: try put(load(UInt32.self))
        case .load64: try put(load(UInt64.self))
        case .load8To32: try put(Int32(load(Int8.self)))
        case .load16To32: try put(Int32(load(Int16.self)))
        case .load8To64: try put(Int64(load(Int8.self)))
        case .load16To64: try put(Int64(load(Int16.self)))
        case .load32To64: try put(Int64(load(Int32.self)))
        case .store8: try store(UInt8.self)
        case .store16: try store(UInt16.self)
        case .store32: try store(UInt32.self)
        case .store64: try store(UInt64.self)

        case .i32Eqz: put(x(UInt32.self) == 0)
        case .i32Eq: put(x(UInt32.self) == y(UInt32.self))
        case .i32Ne: put(x(UInt32.self) != y(UInt32.self))
        case .i32LtS: put(x(Int32.self) < y(Int32.self))
        case .i32LtU: put(x(UInt32.self) < y(UInt32.self))
        case .i32GtS: put(x(Int32.self) > y(Int32.self))
        case .i32GtU: put(x(UInt32.self) > y(UInt32.self))
        case .i32LeS: put(x(Int32.self) <= y(Int32.self))
        case .i32LeU: put(x(UInt32.self) <= y(UInt32.self))
        case .i32GeS: put(x(Int32.self) >= y(Int32.self))
        case .i32GeU: put(x(UInt32.self) >= y(UInt32.self))
        case .i32Clz: put(x(UInt32.self).leadingZeroBitCount)
        case .i32Ctz: put(x(UInt32.self).trailingZeroBitCount)
        case .i32Popcnt: put(x(UInt32.self).nonzeroBitCount)
        case .i32Add: put(x(UInt32.self) &+ y(UInt32.self))
        case .i32Sub: put(x(UInt32.self) &- y(UInt32.self))
        case .i32Mul: put(x(UInt32.self) &* y(UInt32.self))
        case .i32And: put(x(UInt32.self) & y(UInt32.self))
        case .i32Or: put(x(UInt32.self) | y(UInt32.self))
        case .i32Xor: put(x(UInt32.self) ^ y(UInt32.self))
        case .i32Shl: put(x(UInt32.self) &<< y(UInt32.self))
        case .i32ShrS: put(x(Int32.self) &>> y(Int32.self))
        case .i32ShrU: put(x(UInt32.self) &>> y(UInt32.self))
        case .i32DivS: try put(x(Int32.self).quotient(by: y()))
        case .i32DivU: try put(x(UInt32.self).quotient(by: y()))
        case .i32RemS: try put(x(Int32.self).remainder(by: y()))
        case .i32RemU: try put(x(UInt32.self).remainder(by: y()))
        case .i32Rotl: put(x(UInt32.self).rotated(left: y()))
        case .i32Rotr: put(x(UInt32.self).rotated(left: 0 &- y(UInt32.self)))

        case .i64Eqz: put(x(UInt64.self) == 0)
        case .i64Eq: put(x(UInt64.self) == y(UInt64.self))
        case .i64Ne: put(x(UInt64.self) != y(UInt64.self))
        case .i64LtS: put(x(Int64.self) < y(Int64.self))
        case .i64LtU: put(x(UInt64.self) < y(UInt64.self))
        case .i64GtS: put(x(Int64.self) > y(Int64.self))
        case .i64GtU: put(x(UInt64.self) > y(UInt64.self))
        case .i64LeS: put(x(Int64.self) <= y(Int64.self))
        case .i64LeU: put(x(UInt64.self) <= y(UInt64.self))
        case .i64GeS: put(x(Int64.self) >= y(Int64.self))
        case .i64GeU: put(x(UInt64.self) >= y(UInt64.self))
        case .i64Clz: put(x(UInt64.self).leadingZeroBitCount)
        case .i64Ctz: put(x(UInt64.self).trailingZeroBitCount)
        case .i64Popcnt: put(x(UInt64.self).nonzeroBitCount)
        case .i64Add: put(x(UInt64.self) &+ y(UInt64.self))
        case .i64Sub: put(x(UInt64.self) &- y(UInt64.self))
        case .i64Mul: put(x(UInt64.self) &* y(UInt64.self))
        case .i64And: put(x(UInt64.self) & y(UInt64.self))
        case .i64Or: put(x(UInt64.self) | y(UInt64.self))
        case .i64Xor: put(x(UInt64.self) ^ y(UInt64.self))
        case .i64Shl: put(x(UInt64.self) &<< y(UInt64.self))
        case .i64ShrS: put(x(Int64.self) &>> y(Int64.self))
        case .i64ShrU: put(x(UInt64.self) &>> y(UInt64.self))
        case .i64DivS: try put(x(Int64.self).quotient(by: y()))
        case .i64DivU: try put(x(UInt64.self).quotient(by: y()))
        case .i64RemS: try put(x(Int64.self).remainder(by: y()))
        case .i64RemU: try put(x(UInt64.self).remainder(by: y()))
        case .i64Rotl: put(x(UInt64.self).rotated(left: y()))
        case .i64Rotr: put(x(UInt64.self).rotated(left: 0 &- y(UInt64.self)))

        case .f32Eq: put(x(Float.self) == y(Float.self))
        case .f32Ne: put(x(Float.self) != y(Float.self))
        case .f32Lt: put(x(Float.self) < y(Float.self))
        case .f32Gt: put(x(Float.self) > y(Float.self))
        case .f32Le: put(x(Float.self) <= y(Float.self))
        case .f32Ge: put(x(Float.self) >= y(Float.self))
        case .f32Abs: put(x(UInt32.self).withTopBit(of: 0))
        case .f32Neg: put(x(UInt32.self) ^ UInt32.topBit)
        case .f32Copysign: put(x(UInt32.self).withTopBit(of: y()))
        case .f32Ceil: put(x(Float.self).rounded(.up))
        case .f32Floor: put(x(Float.self).rounded(.down))
        case .f32Trunc: put(x(Float.self).rounded(.towardZero))
        case .f32Nearest: put(x(Float.self).rounded(.toNearestOrEven))
        case .f32Sqrt: put(x(Float.self).squareRoot())
        case .f32Add: put(x(Float.self) + y(Float.self))
        case .f32Sub: put(x(Float.self) - y(Float.self))
        case .f32Mul: put(x(Float.self) * y(Float.self))
        case .f32Div: put(x(Float.self) / y(Float.self))
        case .f32Min: put(x(Float.self).lesser(y()))
        case .f32Max: put(x(Float.self).greater(y()))
        case .f32ConvertI32S: put(Float(x(Int32.self)))
        case .f32ConvertI32U: put(Float(x(UInt32.self)))
        case .f32ConvertI64S: put(Float(x(Int64.self)))
        case .f32ConvertI64U: put(Float(x(UInt64.self)))

        case .f64Eq: put(x(Double.self) == y(Double.self))
        case .f64Ne: put(x(Double.self) != y(Double.self))
        case .f64Lt: put(x(Double.self) < y(Double.self))
        case .f64Gt: put(x(Double.self) > y(Double.self))
        case .f64Le: put(x(Double.self) <= y(Double.self))
        case .f64Ge: put(x(Double.self) >= y(Double.self))
        case .f64Abs: put(x(UInt64.self).withTopBit(of: 0))
        case .f64Neg: put(x(UInt64.self) ^ UInt64.topBit)
        case .f64Copysign: put(x(UInt64.self).withTopBit(of: y()))
        case .f64Ceil: put(x(Double.self).rounded(.up))
        case .f64Floor: put(x(Double.self).rounded(.down))
        case .f64Trunc: put(x(Double.self).rounded(.towardZero))
        case .f64Nearest: put(x(Double.self).rounded(.toNearestOrEven))
        case .f64Sqrt: put(x(Double.self).squareRoot())
        case .f64Add: put(x(Double.self) + y(Double.self))
        case .f64Sub: put(x(Double.self) - y(Double.self))
        case .f64Mul: put(x(Double.self) * y(Double.self))
        case .f64Div: put(x(Double.self) / y(Double.self))
        case .f64Min: put(x(Double.self).lesser(y()))
        case .f64Max: put(x(Double.self).greater(y()))
        case .f64ConvertI32S: put(Double(x(Int32.self)))
        case .f64ConvertI32U: put(Double(x(UInt32.self)))
        case .f64ConvertI64S: put(Double(x(Int64.self)))
        case .f64ConvertI64U: put(Double(x(UInt64.self)))

        case .f32Demote: put(Float(x(Double.self)))
        case .f64Promote: put(Double(x(Float.self)))
        case .i32Wrap, .i64ExtendU, .i32Reinterpret, .f32Reinterpret: put(x(UInt32.self))
        case .i32Extend8: put(Int32(x(Int8.self)))
        case .i32Extend16: put(Int32(x(Int16.self)))
        case .i64Extend8: put(Int64(x(Int8.self)))
        case .i64Extend16: put(Int64(x(Int16.self)))
        case .i64Extend32, .i64ExtendS: put(Int64(x(Int32.self)))
        case .i32TruncF32S: try put(Int32(cutting: Double(x(Float.self))))
        case .i32TruncF32U: try put(UInt32(cutting: Double(x(Float.self))))
        case .i32TruncF64S: try put(Int32(cutting: x(Double.self)))
        case .i32TruncF64U: try put(UInt32(cutting: x(Double.self)))
        case .i64TruncF32S: try put(Int64(cutting: Double(x(Float.self))))
        case .i64TruncF32U: try put(UInt64(cutting: Double(x(Float.self))))
        case .i64TruncF64S: try put(Int64(cutting: x(Double.self)))
        case .i64TruncF64U: try put(UInt64(cutting: x(Double.self)))
        case .i32SaturateF32S: put(Int32(saturating: Double(x(Float.self))))
        case .i32SaturateF32U: put(UInt32(saturating: Double(x(Float.self))))
        case .i32SaturateF64S: put(Int32(saturating: x(Double.self)))
        case .i32SaturateF64U: put(UInt32(saturating: x(Double.self)))
        case .i64SaturateF32S: put(Int64(saturating: Double(x(Float.self))))
        case .i64SaturateF32U: put(UInt64(saturating: Double(x(Float.self))))
        case .i64SaturateF64S: put(Int64(saturating: x(Double.self)))
        case .i64SaturateF64U: put(UInt64(saturating: x(Double.self)))
        }
        return true
    }
}
