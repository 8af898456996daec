import Primitives
import Wasm

// Each action writes an instruction with the operands that it lacks, and keeps track of the types on the stack.
extension RandomProgram {
    mutating func act(on stack: inout [WasmType]) {
        actionsLeft -= 1
        let top = stack.last ?? random.oneOf(WasmType.all)
        switch random.index(below: 100) {
        case 0..<26: compute(on: &stack) { $0.operands[0] == top }
        case 26..<38:
            // Sometimes more than the lowering keeps away from their homes.
            for _ in 0..<(random.chance(6) ? 10 : 1) {
                stack.append(random.chance(40) ? top : random.oneOf(WasmType.all))
                leaf(stack[stack.count - 1])
            }
        case 38..<47: apply([top], .set(local(top)), [], &stack)
        case 47..<53: apply([top], .tee(local(top)), [top], &stack)
        case 53..<56: apply([top], .set(global: global(top)), [], &stack)
        case 56..<58: apply([top], [.nop, .drop], [], &stack)
        case 58..<61:
            take([top, top], from: &stack)
            condition()
            apply([], .select, [top], &stack)
        case 61..<71: access(&stack)
        case 71..<75: bulk(&stack)
        case 75..<79: call(&stack)
        case 79..<88 where labels.count > 1:
            let label = someLabel()
            take(labels[label], from: &stack)
            condition()
            apply([], .branchIf(labels.count - 1 - label), labels[label], &stack)
        default: nest(&stack)
        }
    }

    private mutating func apply(_ takes: [WasmType], _ code: WasmCode, _ leaves: [WasmType], _ stack: inout [WasmType])
    {
        take(takes, from: &stack)
        emit(code)
        stack += leaves
    }

    mutating func compute(on stack: inout [WasmType], where fits: (NumericOpcode) -> Bool) {
        var opcode = random.oneOf(NumericOpcode.all)
        while !fits(opcode) { opcode = random.oneOf(NumericOpcode.all) }
        let type = opcode.operands[0]
        take(opcode.operands, from: &stack)
        if opcode.divides, !dares() {
            // Shifted left, and with a bit set, it is neither 0 nor −1.
            let (shift, or): (WasmCode, WasmCode) = type == .i32 ? (0x74, 0x72) : (0x86, 0x84)
            emit(.constant(type, bits: 1), shift, .constant(type, bits: 2), or)
        }
        if opcode.truncates, !dares() {
            // By way of an integer of 30 bits.
            emit(0xfc, type == .f32 ? 0 : 2, .i32(0x3fff_ffff), .and, type == .f32 ? 0xb2 : 0xb7)
        }
        apply([], opcode.code, [opcode.result], &stack)
    }

    // MARK: Memory and table

    /// Of the loads and stores from opcode 0x28 on.
    private static let accessed: [WasmType] = [
        .i32, .i64, .f32, .f64, .i32, .i32, .i32, .i32, .i64, .i64, .i64, .i64, .i64, .i64,
        .i32, .i64, .f32, .f64, .i32, .i32, .i64, .i64, .i64,
    ]

    private mutating func access(_ stack: inout [WasmType]) {
        let index = random.index(below: Self.accessed.count)
        var offset = random.oneOf([0, 1, 3, 8, 125, 250])
        if dares() {
            emit(.i32(65_526 + random.index(below: 11)))
            offset = random.oneOf([0, 0, 0, 1, 2, 65_536, 0xffff_ffff])
        } else if random.chance(30) {
            emit(.i32(random.index(below: 256)))
        } else {
            apply([.i32], [.i32(255), .and], [], &stack)
        }
        if index < 14 { stack.append(Self.accessed[index]) } else { turn([], into: [Self.accessed[index]]) }
        emit(.byte(UInt8(0x28 + index)), 0, .number(offset))
    }

    private mutating func bulk(_ stack: inout [WasmType]) {
        switch random.index(below: 10) {
        case 0, 1, 2: emit(operands(below: 400, 400, 360), .memoryCopy)
        case 3: emit(operands(below: 500, 1000, 260), .memoryFill)
        case 4: emit(operands(below: 500, 50, Self.segmentBytes - 50), .memoryInit(dares() ? 1 : 0))
        case 5, 6:
            // Whole rounds keep each entry's type.
            let (unit, half) = (dares() ? 1 : functions.count, Self.tableRounds / 2)
            emit(operands(below: half, half, half, times: unit), random.chance(50) ? .tableCopy : .tableInit(0))
        case 7: emit(.dataDrop(dares() ? 0 : 1), .elementsDrop(dares() ? 0 : 1))
        case 8: apply([.i32], [.i32(random.oneOf([1, 3, -1])), .and, .memoryGrow], [.i32], &stack)
        default: apply([], .memorySize, [.i32], &stack)
        }
    }

    private mutating func operands(below bounds: Int..., times unit: Int = 1) -> WasmCode {
        var values = bounds.map { random.index(below: $0) * unit }
        if dares() { values[random.index(below: 3)] = random.oneOf([0, -1, 65_536 - values[2], 65_537 - values[2]]) }
        return WasmCode(joining: values.map { .i32($0) })
    }

    // MARK: Control

    /// Half of them differ from one time to the next.
    private mutating func condition(mask: Int = 1) {
        let wrap: WasmCode = 0xa7
        if random.chance(50) { emit(.get(global: Self.digest), wrap, .i32(mask), .and) } else { turn([], into: [.i32]) }
    }

    /// Seldom the function's own, which would leave much of it unseen.
    private mutating func someLabel() -> Int { random.chance(8) ? 0 : 1 + random.index(below: labels.count - 1) }

    private mutating func call(_ stack: inout [WasmType]) {
        let place = random.index(below: functions.count)
        let (index, type) = functions[place]
        guard random.chance(50) else { return apply(type.parameters, .call(index), type.results, &stack) }
        let entry = dares() ? random.index(below: 24) : place + functions.count * random.index(below: Self.tableRounds)
        apply(type.parameters, [.i32(entry), .callIndirect(type: sketch.add(type: type))], type.results, &stack)
    }

    private mutating func nest(_ stack: inout [WasmType]) {
        let parameters = Array(stack.suffix(random.index(below: 4)))
        let results = random.oneOf([parameters, someTypes(), labels[labels.count - 1]])
        let type: WasmCode =
            parameters.isEmpty && results.count < 2
            ? .byte(results.first?.rawValue ?? 0x40) : .number(sketch.index(of: WasmSignature(parameters, results)))
        stack.removeLast(parameters.count)
        let kind = random.index(below: 5)
        labels.append(kind == 0 ? parameters : results)
        switch kind {
        case 0:
            emit(.loop, type)
            if let last = parameters.last, random.chance(50) { emit(.tee(local(last))) }
            burnFuel()
        case 1, 2: emit(.block, type)
        default:
            condition()
            emit(.when, type)
            if parameters == results, random.chance(70) { break }
            body(from: parameters, to: results)
            emit(.otherwise)
        }
        body(from: parameters, to: results)
        labels.removeLast()
        apply([], .end, results, &stack)
    }

    private mutating func body(from parameters: [WasmType], to results: [WasmType]) {
        var stack = parameters
        for _ in 0..<random.index(below: 7) where actionsLeft > 0 { act(on: &stack) }
        if random.chance(25) {
            depart(&stack)
            // Code that is never reached finds whatever it wants on the stack.
            stack = random.chance(50) ? results : someTypes()
            if random.chance(50), actionsLeft > 0 { act(on: &stack) }
        }
        turn(stack, into: results)
    }

    private mutating func depart(_ stack: inout [WasmType]) {
        let label = someLabel()
        take(labels[label], from: &stack)
        if dares(), random.chance(30) { return emit(.unreachable) }
        if random.chance(50) { return emit(label == 0 ? .leave : .branch(labels.count - 1 - label)) }
        let alike = labels.indices.filter { labels[$0] == labels[label] }.map { labels.count - 1 - $0 }
        condition(mask: 3)
        emit(.branchByTable((0...random.index(below: 4)).map { _ in random.oneOf(alike) }))
    }
}
