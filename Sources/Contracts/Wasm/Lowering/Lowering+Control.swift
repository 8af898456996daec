// Blocks, branches and calls. Wherever two ways meet, all operands are at home.
extension Lowering {
    mutating func open(_ opcode: UInt8) throws(WasmError) {
        let signature = try blockType()
        let condition = opcode == 0x04 ? try popSlot(.i32) : nil
        settleAll()
        try lineUp(signature.parameters)
        var scope = Scope(signature: signature, height: stack.count)
        if opcode == 0x03 { scope.head = writer.label() }
        if let condition { scope.otherwise = writer.emit(WasmInstruction(.jumpUnless, b: condition)) }
        scopes.append(scope)
        push(all: signature.parameters)
    }

    private mutating func blockType() throws(WasmError) -> WasmSignature {
        switch reader.next ?? 0 {
        case 0x40:
            _ = try reader.byte()
            return WasmSignature()
        case 0x41...0x7f: return WasmSignature([], [try reader.type()])
        default:
            let index = Int(try reader.leb128(bits: 33, isSigned: true))
            guard module.types.indices.contains(index) else { throw reader.invalid("there is no type \(index)") }
            return module.types[index]
        }
    }

    mutating func lowerElse() throws(WasmError) {
        var scope = try close()
        guard let otherwise = scope.otherwise else { throw reader.malformed("an else has no if") }
        scope.exits.append(writer.emit(WasmInstruction(.jump)))
        writer.land(otherwise)
        (scope.otherwise, scope.isDead) = (nil, false)
        scopes.append(scope)
        push(all: scope.signature.parameters)
    }

    mutating func lowerEnd() throws(WasmError) {
        let scope = try close()
        if let otherwise = scope.otherwise {
            guard scope.signature.parameters == scope.signature.results else {
                throw reader.invalid("an if without else must leave what it takes")
            }
            writer.land(otherwise)
        }
        for exit in scope.exits { writer.land(exit) }
        push(all: scope.signature.results)
    }

    private mutating func close() throws(WasmError) -> Scope {
        try lineUp(scopes[scopes.count - 1].signature.results)
        let scope = scopes.removeLast()
        guard stack.count == scope.height else { throw reader.invalid("operands are left over") }
        return scope
    }

    // MARK: Branches

    /// The index of the scope that a branch names.
    mutating func target() throws(WasmError) -> Int {
        try scopes.count - 1 - reader.index(below: scopes.count, of: "label")
    }

    mutating func branch(to scope: Int) throws(WasmError) {
        carry(try pop(all: scopes[scope].carried), to: scope)
        die()
    }

    mutating func branchIf() throws(WasmError) {
        let (scope, condition) = (try target(), try popSlot(.i32))
        let operands = try pop(all: scopes[scope].carried)
        if operands.isEmpty {
            aim(writer.emit(WasmInstruction(.jumpIf, b: condition)), at: scope)
        } else {
            let past = writer.emit(WasmInstruction(.jumpUnless, b: condition))
            carry(operands, to: scope)
            writer.land(past)
        }
        for operand in operands { push(operand.type, at: operand.place) }
    }

    mutating func branchByTable() throws(WasmError) {
        var targets: [Int] = []
        for _ in try 0...reader.number() { targets.append(try target()) }
        let (index, carried) = (try popSlot(.i32), scopes[targets[0]].carried)
        let operands = try pop(all: carried)
        writer.emit(WasmInstruction(.skip, b: index, k: targets.count - 1))
        let jumps = targets.map { _ in writer.emit(WasmInstruction(.jump)) }
        // Where the operands are copied for each scope.
        var ramps: [Int: Int] = [:]
        for (jump, scope) in zip(jumps, targets) {
            if let ramp = ramps[scope] {
                writer.aim(jump, at: ramp)
                continue
            }
            guard scopes[scope].carried == carried else { throw reader.invalid("the labels of a table differ in type") }
            if operands.isEmpty {
                aim(jump, at: scope)
            } else {
                ramps[scope] = writer.label()
                writer.land(jump)
                carry(operands, to: scope)
                try writer.checkSize()
            }
        }
        die()
    }

    /// Operands only move down, so the lowest goes first.
    private mutating func carry(_ operands: [Operand], to scope: Int) {
        spend(operands.count)
        for (index, operand) in operands.enumerated() { copy(operand, to: home(scopes[scope].height + index)) }
        aim(writer.emit(WasmInstruction(.jump)), at: scope)
    }

    private mutating func aim(_ jump: Int, at scope: Int) {
        if let head = scopes[scope].head { writer.aim(jump, at: head) } else { scopes[scope].exits.append(jump) }
    }

    // MARK: Calls

    mutating func call() throws(WasmError) {
        let function = try module.index(of: .function, &reader)
        try call(.call, module.signature(of: function), k: function)
    }

    mutating func callIndirect() throws(WasmError) {
        let type = try reader.index(below: module.types.count, of: "type")
        // One byte in 1.0; clang and rustc pad it to five.
        _ = try module.index(of: .table, &reader)
        try call(.callIndirect, module.types[type], entry: popSlot(.i32), k: module.typeIDs[type])
    }

    /// The arguments are the start of the new frame, and the results are found there.
    private mutating func call(
        _ operation: WasmOperation, _ signature: WasmSignature, entry: Int = 0, k: Int
    ) throws(WasmError) {
        try lineUp(signature.parameters)
        writer.emit(WasmInstruction(operation, a: top, b: signature.linkSlot, c: entry, k: k))
        push(all: signature.results)
    }
}
