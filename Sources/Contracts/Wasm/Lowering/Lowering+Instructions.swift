import Primitives

// WebAssembly's opcodes (Core, 5.4), and those of them that go straight on.
extension Lowering {
    mutating func lowerInstruction() throws(WasmError) {
        let opcode = try reader.byte()
        switch opcode {
        case 0x00:
            writer.emit(WasmInstruction(.unreachable))
            die()
        case 0x01: break
        case 0x02...0x04: try open(opcode)
        case 0x05: try lowerElse()
        case 0x0b: try lowerEnd()
        case 0x0c: try branch(to: target())
        case 0x0d: try branchIf()
        case 0x0e: try branchByTable()
        case 0x0f: try branch(to: 0)
        case 0x10: try call()
        case 0x11: try callIndirect()
        case 0x1a: _ = try pop(nil)
        case 0x1b: try select()
        case 0x20...0x22: try accessLocal(writes: opcode != 0x20, reads: opcode != 0x21)
        case 0x23, 0x24: try accessGlobal(writes: opcode == 0x24)
        case 0x28...0x3e: try access(MemoryAccess.all[Int(opcode) - 0x28])
        case 0x3f:
            try memoryIndex()
            push(.i32, madeBy: WasmInstruction(.memorySize, a: top))
        case 0x40:
            try memoryIndex()
            let pages = try popSlot(.i32)
            push(.i32, madeBy: WasmInstruction(.memoryGrow, a: top, b: pages, k: module.pagesMax))
        case 0x41...0x44:
            let (type, bits) = try reader.constant(after: opcode)
            push(type, at: .constant(bits))
        case 0x45...0xc4: try compute(Arithmetic.all[Int(opcode) - 0x45])
        case 0xfc: try lowerPrefixed(reader.number())
        default: throw unknown([opcode].hex)
        }
    }

    private func unknown(_ opcode: String) -> WasmError {
        reader.malformed(
            "there is no opcode \(opcode): compile without SIMD, threads, exceptions, references and tail calls")
    }

    private mutating func select() throws(WasmError) {
        let (condition, second) = (try popSlot(.i32), try pop(nil))
        let first = try pop(second.type)
        push(
            first.type, madeBy: WasmInstruction(.select, a: top, b: slot(of: first), c: slot(of: second), k: condition))
    }

    private mutating func accessLocal(writes: Bool, reads: Bool) throws(WasmError) {
        let (type, slot) = try local()
        if writes {
            let value = try pop(type)
            settleAll(reading: slot)
            if value.place != .slot(value.home) || !writer.redirect(value.home, to: slot) { copy(value, to: slot) }
        }
        if reads { push(type, at: .slot(slot)) }
    }

    private mutating func accessGlobal(writes: Bool) throws(WasmError) {
        let index = try module.index(of: .global, &reader)
        let global = module.globals[index]
        switch (writes, global.isMutable) {
        case (false, false): push(global.type, at: .constant(global.bits))
        case (false, true): push(global.type, madeBy: WasmInstruction(.globalGet, a: top, k: index))
        case (true, false): throw reader.invalid("global \(index) cannot change")
        case (true, true): writer.emit(WasmInstruction(.globalSet, b: try popSlot(global.type), k: index))
        }
    }

    private mutating func compute(_ arithmetic: Arithmetic) throws(WasmError) {
        let second = arithmetic.isBinary ? try pop(arithmetic.operand) : nil
        let (operation, first) = (arithmetic.operation, try popSlot(arithmetic.operand))
        let instruction =
            if let constant = second?.immediate {
                WasmInstruction(operation, a: top, b: first, constant: constant)
            } else {
                WasmInstruction(operation, a: top, b: first, slot: second.map { slot(of: $0) } ?? first)
            }
        push(arithmetic.result, madeBy: instruction)
    }

    // MARK: Memory

    private func requireMemory() throws(WasmError) {
        guard module.memory != nil else { throw reader.invalid("there is no memory") }
    }

    private mutating func memoryIndex() throws(WasmError) {
        try reader.expect(0, "memory 0")
        try requireMemory()
    }

    private mutating func access(_ access: MemoryAccess) throws(WasmError) {
        let (alignment, offset) = (try reader.number(), try reader.number())
        try requireMemory()
        guard alignment <= access.bytes.trailingZeroBitCount else {
            throw reader.invalid("\(access.bytes) bytes are aligned to more than their size")
        }
        if access.isStore {
            let (value, address) = (try popSlot(access.type), try popSlot(.i32))
            writer.emit(WasmInstruction(access.operation, b: address, c: value, k: offset))
        } else {
            let address = try popSlot(.i32)
            push(access.type, madeBy: WasmInstruction(access.operation, a: top, b: address, k: offset))
        }
    }

    private mutating func lowerPrefixed(_ opcode: Int) throws(WasmError) {
        switch opcode {
        case 0...7: try compute(Arithmetic.all[0xc5 - 0x45 + opcode])
        case 8, 9:
            let index = try reader.index(below: module.announcedData ?? 0, of: "announced data segment")
            let length = module.lengthGlobal(ofData: index)
            guard opcode == 8 else { return writer.set(global: length, to: 0, through: top) }
            try memoryIndex()
            try transfer(to: .memory, from: .segment(start: module.data[index].start, length: length))
        case 10:
            for _ in 0..<2 { try memoryIndex() }
            try transfer(to: .memory, from: .memory)
        case 11:
            try memoryIndex()
            try transfer(to: .memory, from: nil)
        case 12, 13:
            let index = try reader.index(below: module.elements.count, of: "segment of elements")
            let length = module.lengthGlobal(ofElements: index)
            guard opcode == 12 else { return writer.set(global: length, to: 0, through: top) }
            _ = try module.index(of: .table, &reader)
            try transfer(to: module.tableRegion, from: .segment(start: module.elements[index].start, length: length))
        case 14:
            for _ in 0..<2 { _ = try module.index(of: .table, &reader) }
            try transfer(to: module.tableRegion, from: module.tableRegion)
        default: throw unknown("0xfc \(opcode)")
        }
    }

    private mutating func transfer(to target: CodeWriter.Region, from source: CodeWriter.Region?) throws(WasmError) {
        try lineUp([.i32, .i32, .i32])
        writer.transfer(to: target, from: source, at: top)
    }
}

extension Lowering.Operand {
    /// Where it is a constant that fits into an instruction.
    fileprivate var immediate: Int? {
        guard case .constant(let bits) = place else { return nil }
        let short = Int(Int32(truncatingIfNeeded: bits))
        return type == .i32 || type == .f32 || UInt64(truncatingIfNeeded: short) == bits ? short : nil
    }
}
