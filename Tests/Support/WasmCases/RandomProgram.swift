public import Primitives
import Wasm

/// A valid program drawn from a seed. It ends on any input, after some hundred or thousand steps, and seldom by a trap.
///
/// Values that nothing else takes go into a digest. The output has that, the globals, and the memory that is in use.
public struct RandomProgram {
    var random: SeededGenerator
    var sketch = ModuleSketch()
    /// Such a one leaves out some of the guards against traps.
    let isReckless: Bool
    /// The drawn functions. The table has them in turn, again and again.
    var functions: [(index: Int, type: WasmSignature)] = []

    // Of the function that is being written.
    var code = Bytes()
    var locals: [WasmType] = []
    /// What a branch carries, from the function's own label inwards.
    var labels: [[WasmType]] = []
    var actionsLeft: Int = 0

    /// Globals: one of each type that changes, one of each that does not, and these.
    static let (digest, fuel) = (8, 9)
    /// The function that takes an i64 into the digest.
    static let mixer = 3
    static let tableRounds = 10
    static let segmentBytes = 200

    public static func module(seed: UInt64) -> Bytes {
        var random = SeededGenerator(seed: SeededGenerator.mix(seed))
        let isReckless = random.chance(25)
        var program = RandomProgram(random: random, isReckless: isReckless)
        program.declare()
        for function in program.functions { program.write(function.type) }
        return program.finished()
    }

    private mutating func declare() {
        for isMutable in [true, false] {
            for type in WasmType.all { sketch.add(global: type, bits: random.edge(of: type), isMutable: isMutable) }
        }
        sketch.add(global: .i64, bits: 1)
        sketch.add(global: .i32, bits: 0)
        let (add, multiply, rotate): (WasmCode, WasmCode, WasmCode) = (0x7c, 0x7e, 0x89)
        let mixing: WasmCode = [
            .get(0), .get(global: Self.digest), add, .constant(.i64, bits: 0x9e37_79b9_7f4a_7c15), multiply,
            .constant(.i64, bits: 29), rotate, .set(global: Self.digest),
        ]
        sketch.add(function: mixing, WasmSignature([.i64]))
        for index in 0...random.index(below: 2) {
            functions.append((sketch.nextFunction + index, WasmSignature(someTypes(), someTypes())))
        }
        let entries: [Int?] = (0..<Self.tableRounds).flatMap { _ in functions.map(\.index) }
        sketch.table = WasmSize(least: entries.count + 1, most: nil)
        sketch.add(elements: entries + (random.chance(50) ? [nil] : []))
        sketch.add(elements: entries, at: 0)
        sketch.memory = WasmSize(least: 1, most: 1 + random.index(below: 4))
        sketch.add(data: random.noise(Self.segmentBytes))
        sketch.add(data: random.noise(Self.segmentBytes), at: random.index(below: 64))
    }

    private mutating func write(_ type: WasmSignature) {
        let own = random.shuffled(WasmType.all + someTypes())
        (code, locals, labels, actionsLeft) = ([], type.parameters + own, [type.results], 44 / functions.count)
        burnFuel()
        for local in type.parameters.count..<locals.count where random.chance(70) {
            emit(constant(locals[local]), .set(local))
        }
        var stack: [WasmType] = []
        while actionsLeft > 0 { act(on: &stack) }
        for local in locals.indices where random.chance(50) { emit(.get(local), mixing(locals[local])) }
        turn(stack, into: type.results)
        sketch.add(function: WasmCode(bytes: code), type, locals: own.map { (1, $0) })
    }

    /// `run` calls each function a few times, on what the earlier calls have left.
    private mutating func finished() -> Bytes {
        (code, locals) = ([], [])
        emit(.i32(300, 0), .inputSize, .i32(255), .and, .inputRead, .i32(4), .set(0), .loop, .plain)
        for function in functions {
            emit(.i32(12), .set(global: Self.fuel))
            for type in function.type.parameters { leaf(type) }
            emit(.call(function.index))
            for type in function.type.results.reversed() { emit(mixing(type)) }
        }
        emit(.get(0), .i32(1), .subtract, .tee(0), .branchIf(0), .end, .memorySize, mixing(.i32))
        for (index, type) in WasmType.all.enumerated() {
            emit(.i32(768 + 8 * index), .get(global: index), type.widening, .store64)
        }
        emit(.i32(800), .get(global: Self.digest), .store64, .i32(808, 65_528), .load64, .store64)
        emit(.i32(0, 816), .finish)
        return sketch.running(WasmCode(bytes: code), locals: [(1, .i32)])
    }

    // MARK: Pieces

    mutating func emit(_ pieces: WasmCode...) { for piece in pieces { code += piece.bytes } }

    mutating func dares() -> Bool { isReckless && random.chance(25) }

    mutating func someTypes() -> [WasmType] {
        let choices = random.chance(40) ? [random.oneOf(WasmType.all)] : WasmType.all
        return (0..<random.oneOf([0, 0, 1, 1, 2, 3])).map { _ in random.oneOf(choices) }
    }

    func mixing(_ type: WasmType) -> WasmCode { [type.widening, .call(Self.mixer)] }

    mutating func constant(_ type: WasmType) -> WasmCode { .constant(type, bits: random.edge(of: type)) }

    mutating func local(_ type: WasmType) -> Int {
        random.oneOf(locals.indices.filter { [locals] in locals[$0] == type })
    }

    func global(_ type: WasmType) -> Int { Int(WasmType.i32.rawValue - type.rawValue) }

    /// Functions and loops start with this, so all of them end.
    mutating func burnFuel() {
        emit(.get(global: Self.fuel), .isZero, .when, .plain)
        for type in labels[0] { leaf(type) }
        emit(.leave, .end, .get(global: Self.fuel), .i32(1), .subtract, .set(global: Self.fuel))
    }

    /// One value by one instruction.
    mutating func leaf(_ type: WasmType) {
        if !locals.isEmpty, random.chance(55) { return emit(.get(local(type))) }
        emit(random.chance(70) ? constant(type) : .get(global: global(type) + random.oneOf([0, 0, 4])))
    }

    /// Has `types` on top, as many of them as possible from `stack`, which no longer counts them.
    mutating func take(_ types: [WasmType], from stack: inout [WasmType]) {
        let kept = (0...types.count).last { stack.suffix($0) == types.prefix($0) } ?? 0
        stack.removeLast(kept)
        for type in types[kept...] {
            guard actionsLeft > 0, random.chance(25) else {
                leaf(type)
                continue
            }
            var own: [WasmType] = []
            actionsLeft -= 1
            compute(on: &own) { $0.result == type }
        }
    }

    mutating func turn(_ stack: [WasmType], into types: [WasmType]) {
        var stack = stack
        while !types.starts(with: stack) { emit(mixing(stack.removeLast())) }
        take(types, from: &stack)
    }
}
